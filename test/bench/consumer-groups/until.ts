import { setTimeout as delay } from 'node:timers/promises'

const WAIT_MAX_MS = 180_000

/** @throws if `what` has not happened after three minutes */
export async function until(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
  const deadlineMs = performance.now() + WAIT_MAX_MS
  while (!(await isDone())) {
    if (performance.now() > deadlineMs) throw new Error(`waited in vain until ${what}`)
    await delay(20)
  }
}
