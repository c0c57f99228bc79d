/** A stage is the steps that are connected without a change of key. Each partition number of its input topics is one stream task. */
import type { StateTotals } from '@millrace/base'
import type { StoredShape } from '../core/stored-shape.ts'
import type { TimeSource } from '../time/time-settings.ts'
import type { KeyEncoder } from './key-encoder.ts'
import type { Step, StepLink, StoreSpec } from './step.ts'

export const PIPELINE_CHANGELOG = '_state'

export interface StageInput extends TimeSource {
  readonly topic: string
  /** For a repartition topic, the stage that writes it. `StagePlanner` sets this and `next`. */
  upstream: Stage | null
  /** Set for the repartition topic of a `keyBy` with a serde. */
  readonly keyEncoder?: KeyEncoder | undefined
  /** The first step. */
  next: StepLink | null
}

export interface StageStore extends StoreSpec {
  readonly step: Step
  /** The last part of the changelog topic's name. */
  readonly changelog: string
  /** Begins the keys of the store's changelog records, because all stores of a pipeline share one topic. */
  readonly keyPrefix: string
}

export interface Stage {
  /** Empty unless the stage is part of a pipeline. */
  readonly name: string
  readonly inputs: readonly StageInput[]
  /** The topics that the stage is known to write. */
  readonly outputs: readonly string[]
  readonly repartitionTopics: readonly string[]
  /** Whether the application's handlers may write further topics. */
  readonly hasHandlers: boolean
  /** Identifies the operator and its window settings in checkpoints. A task rejects state written with a different value. */
  readonly shape: StoredShape
  /** The stores of earlier steps come first. */
  readonly stores: readonly StageStore[]
  readonly checkpointStore: string
  /** How far the watermark of the stage's slowest branch is behind that of its input. */
  readonly lagMs: number
  /** The topics that only faster branches write, each with how much less it lags. */
  readonly leads: ReadonlyMap<string, number>
}

export function toPipelineStore(store: StoreSpec, step: Step): StageStore {
  return { ...store, step, changelog: PIPELINE_CHANGELOG, keyPrefix: `${store.name}/` }
}

/** See `TaskView.keepsOffsetOrder`. Two repartition topics with the same writer are two routes, as is a second change of key. */
export function keepsOffsetOrder({ inputs }: Stage): boolean {
  const writers = inputs.flatMap(({ upstream }) => upstream ?? [])
  return (
    new Set(writers).size === writers.length &&
    writers.every((writer) => writer.inputs.every(({ upstream }) => upstream === null))
  )
}

export function statisticsOf(
  { name, entriesPerKey = 1 }: StoreSpec,
  { keys, bytes }: StateTotals,
): { name: string; keys: number; bytes: number } {
  return { name, keys: Math.ceil(keys / entriesPerKey), bytes }
}
