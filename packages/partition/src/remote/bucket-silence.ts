/**
 * Notices that the bucket answers none of a shard's reads. A read takes most of a minute to fail, and work that queues
 * behind such reads would learn of it only after all of them.
 */
import type { RemoteDependencies } from './remote-dependencies.ts'

const INTERVAL_MS = 2500
const SILENT_MS_MIN = 5000

/** @param onLook called at intervals, with the time for which reads have waited without an answer; 0 if it is short */
export function watchSilence(
  { catalog, deadlines }: Pick<RemoteDependencies, 'catalog' | 'deadlines'>,
  isEnded: () => boolean,
  onLook: (silentMs: number) => void,
): void {
  let before = { ...catalog.reads }
  let silentMs = 0
  const look = (): void => {
    if (isEnded()) return
    deadlines.after(INTERVAL_MS, look)
    const { pending, answered } = catalog.reads
    const isSilent = before.pending > 0 && pending > 0 && answered === before.answered
    silentMs = isSilent ? silentMs + INTERVAL_MS : 0
    before = { pending, answered }
    onLook(silentMs >= SILENT_MS_MIN ? silentMs : 0)
  }
  deadlines.after(INTERVAL_MS, look)
}
