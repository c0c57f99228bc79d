/**
 * Stands in for the steps that a deploy has removed, in a task whose checkpoint still lists their entries. These are all due at
 * once, so the task empties the stores before it takes any other record or entry.
 */
import { string } from '@millrace/client'
import type { AbandonedStore } from '../core/abandoned-stores.ts'
import type { Checkpoint } from '../core/checkpoint.ts'
import { addLink, linksOf } from './branch-step.ts'
import { BufferPlaces } from './buffer-place.ts'
import type { Envelope } from './envelope.ts'
import { ForwardedStep } from './repartition.ts'
import { SortStep } from './sort-step.ts'
import { toPipelineStore } from './stage.ts'
import type { Stage } from './stage.ts'
import { Step } from './step.ts'
import type { StepContext, StoreSpec } from './step.ts'

/** @returns the stage with these stores after its own */
export function withRemovedSteps(
  stage: Stage,
  abandoned: readonly AbandonedStore[],
  { places }: Checkpoint,
): Stage {
  const finder = new BufferPlaces(stage)
  const steps = abandoned.map(({ name, bufferOf }) => {
    if (bufferOf === null) return new DiscardStep(name)
    const buffer = new RemovedBuffer(bufferOf, 0)
    const links = finder.find(bufferOf, new Map(places).get(name))
    for (const link of links.length > 0 ? links : [{ step: new ReportStep(bufferOf), side: 0 }])
      addLink(buffer, link)
    buffer.keySerde = (links[0] ?? linksOf(stage.inputs[0]!)[0]!).step.keySerde
    return buffer
  })
  // A buffer that is further downstream has the older records, so it goes first.
  steps.sort((one, other) => depthOf(one) - depthOf(other))
  for (const [at, step] of steps.entries()) {
    step.firstTable = stage.stores.length + at
    step.lagMs = -Infinity
  }
  return {
    ...stage,
    stores: [...stage.stores, ...steps.map((step) => toPipelineStore(step.stores[0]!, step))],
  }
}

/** The stage behind a removed `keyBy`. Its records have lost their former key, so they are all reported. */
export function createFormerStage(topic: string, name: string, upstream: Stage): Stage {
  const step = new ForwardedStep(name)
  const report = new ReportStep(name)
  step.keySerde = report.keySerde = string()
  addLink(step, { step: report, side: 0 })
  return {
    ...upstream,
    // The topic may not have been its stage's first input, so the commits may name another input's checkpoint.
    name: `former ${topic}`,
    inputs: [{ topic, time: undefined, isTable: false, upstream, next: { step, side: 0 } }],
    outputs: [],
    repartitionTopics: [],
    hasHandlers: false,
    stores: [],
  }
}

class RemovedBuffer extends SortStep {
  /** The former grace period is unknown. With this one, a record is late only for a window that has already closed. */
  override readonly graceMs: number = Infinity
}

class ReportStep extends Step {
  onRecord(context: StepContext, record: Envelope): unknown {
    return context.reportLate(record, this.name, 'removed')
  }
}

/** Deletes windows, timers and the records of a join, so that they can't fire if their step comes back. All have a due time. */
class DiscardStep extends Step {
  override readonly stores: readonly StoreSpec[]

  constructor(store: string) {
    super(store)
    this.stores = [{ name: store }]
  }

  onRecord(): never {
    throw new Error('a record has reached a removed step')
  }

  override onDue({ draft, task }: StepContext, entryKey: string): void {
    draft.delete(task.tables[this.firstTable]!, entryKey)
  }

  override keyOf(entryKey: string): string {
    return entryKey
  }
}

/** The number of steps on the longest path from this one. */
function depthOf(step: Step): number {
  return 1 + Math.max(0, ...linksOf(step).map((link) => depthOf(link.step)))
}
