/**
 * What a run with event time publishes on a diagnostics channel when it is created, so that the testkit can advance its time. Only
 * the testkit subscribes. A channel works although an application's clients and the testkit each have their own copy of this module.
 */
import type { TopicPartition } from './topic-partition.ts'

export const RUN_CHANNEL = 'millrace:run'

export interface ObservedRun {
  readonly group: string
  /** Null once the run has ended. */
  observe(): RunObservation | null
}

export interface RunObservation {
  /** Null until the run has connected. */
  readonly clusterId: string | null
  /** The topics that the run is known to read, whether or not they exist. */
  readonly topics: readonly string[]
  /** The partitions that this member processes. */
  readonly inputs: readonly ObservedInput[]
}

export interface ObservedInput extends TopicPartition {
  /** The same in all members for the inputs of one stage, which is the steps between two changes of key. */
  readonly stage: string
  /** How far the watermark of the stage's output is behind that of its input. */
  readonly lagMs: number
  /** For a repartition topic, the stage that writes it. */
  readonly fedByStage: string | null
  /** The highest event time of the partition's records. */
  readonly newestMs: number
  /** Whether the stage is known to write the topic. */
  writes(topic: string): boolean
  /** The watermark of the output in this commit metadata. */
  outputMsOf(metadata: string): number
  /** Accepts records up to this time, even if they are beyond `futureMaxMs`. */
  expectUpTo(timeMs: number): void
  /** Keeps the partition's watermark at least here, until its next record. */
  advanceTo(timeMs: number): void
}
