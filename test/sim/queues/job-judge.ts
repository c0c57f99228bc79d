/** Judges what `consumer.work` has done with the jobs, once the cluster is healthy. */
import { AcknowledgeType, ErrorCode } from '@millrace/protocol'
import { acknowledgementsByOffset } from './lock-judge.ts'
import type { SharePartitionHistory } from './share-history.ts'

/** One call of the handler. A call through a retry topic has the original's partition and offset. */
export interface JobStart {
  readonly partition: number
  readonly offset: number
  readonly atMs: number
  readonly process: object
}

/**
 * A worker that had the job before another one's acknowledgement was confirmed may still start it, because it can't know. Any
 * other start after the confirmation is a violation.
 * @returns a description of the first such start; null if there is none
 */
export function findRepeatedJob(history: SharePartitionHistory, starts: readonly JobStart[]): string | null {
  const acknowledgements = acknowledgementsByOffset(history)
  for (const { partition, offset, atMs, process } of starts) {
    if (partition !== history.partition) continue
    for (const { types, errorCode, receivedMs, session } of acknowledgements.get(offset) ?? []) {
      const isConfirmed = types.get(offset) === AcknowledgeType.ACCEPT && errorCode === ErrorCode.NONE
      if (!isConfirmed || receivedMs >= atMs) continue
      const hadIt = history.deliveries.some(
        (each) =>
          each.offset === offset && each.fetch.session.process === process && each.fetch.sentMs <= receivedMs,
      )
      if (session.process === process || !hadIt)
        return `${history.name}: offset ${offset} was confirmed at ${receivedMs.toFixed(1)} ms, and runs at ${atMs.toFixed(1)} ms`
    }
  }
  return null
}
