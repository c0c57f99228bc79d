/** Waits until partitions read from `latest` know their start offset. Records produced before then may be skipped. */
import { delay, partitionName } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import type { PartitionCursor } from './partition-cursor.ts'

const POLL_MS = 5
/** Limits the wait, so that a partition without a leader does not keep the application from reading the others. */
const WAIT_MS_MAX = 5_000

/** @param lookUp starts the lookups that are not in flight @throws the signal's reason */
export async function waitForEndOffsets(
  { env, warnings }: Cluster,
  cursors: () => Iterable<PartitionCursor>,
  lookUp: () => void,
  signal: AbortSignal,
): Promise<void> {
  const untilMs = env.clock.monoMs() + WAIT_MS_MAX
  for (;;) {
    const unresolved = [...cursors()].find(({ unresolvedStart: start }) => start === 'latest')
    if (unresolved === undefined) return
    if (env.clock.monoMs() >= untilMs) {
      const text = `the end of ${partitionName(unresolved)} is not known yet, so reading from 'latest' will skip the records that it gets until its leader responds`
      return warnings.warn(`end-unknown:${unresolved.topic}`, text)
    }
    lookUp()
    await delay(env.timers, POLL_MS, signal)
  }
}
