/**
 * Notices that the bucket answers none of a shard's reads. A read takes most of a minute to fail, and work that queues
 * behind such reads would learn of it only after all of them.
 */
import type { RemoteDependencies } from './remote-dependencies.ts'

const INTERVAL_MS = 5000

/** @param onLook called at intervals, with the time for which reads have waited since the last answer */
export function watchSilence(
  { catalog, deadlines }: Pick<RemoteDependencies, 'catalog' | 'deadlines'>,
  isEnded: () => boolean,
  onLook: (silentMs: number) => void,
): void {
  let { answered } = catalog.reads
  let silentMs = 0
  const look = (): void => {
    if (isEnded()) return
    deadlines.after(INTERVAL_MS, look)
    if (catalog.reads.answered !== answered) silentMs = 0
    else if (catalog.reads.pending > 0) silentMs += INTERVAL_MS
    answered = catalog.reads.answered
    onLook(silentMs)
  }
  deadlines.after(INTERVAL_MS, look)
}
