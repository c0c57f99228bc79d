/** Watermarks as a run commits them, for tests of the tools that read them. */
import { type CommittedWatermark, formatCommitMetadata } from '../../packages/protocol/src/index.ts'

export function committedWatermark(fields: Partial<CommittedWatermark>): CommittedWatermark {
  return {
    outputMs: -Infinity,
    inputMs: -Infinity,
    reason: 'producers',
    partitionCount: 1,
    producerMs: -Infinity,
    suspectMs: -Infinity,
    newestMs: -Infinity,
    delayMs: 0,
    inputs: [],
    outputs: [],
    upstream: [],
    writers: [],
    ...fields,
  }
}

export function watermarkMetadata(fields: Partial<CommittedWatermark>): string {
  return formatCommitMetadata({ watermark: committedWatermark(fields) })
}
