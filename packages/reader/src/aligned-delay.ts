/** Lets the periodic timers of a process fire together, because waking the process costs more than what most of them do. */

const GRID_MS = 1000
/** A timer may fire slightly early, which must not shorten the next delay by a whole step. */
const EARLY_MS = 5

/** Shortens a delay so that it ends on a whole second of the monotonic clock. Delays below two seconds stay as they are. */
export function alignedDelayMs(nowMs: number, delayMs: number): number {
  return delayMs < 2 * GRID_MS
    ? delayMs
    : delayMs + EARLY_MS - Math.floor((nowMs + delayMs + EARLY_MS) % GRID_MS)
}
