/**
 * Preloaded into every thread of a test node. It delays each sync by the milliseconds in the file that SYNC_DELAY_FILE
 * names. `Infinity` hangs the syncs until the file changes. A synchronous sync blocks its thread, as on a real disk, but
 * an asynchronous one does not occupy the thread pool while it waits.
 */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'

const POLL_MS = 20

const file = process.env['SYNC_DELAY_FILE']
if (file !== undefined) delaySyncs(file)

function delaySyncs(path: string): void {
  const sleeper = new Int32Array(new SharedArrayBuffer(4))
  let delayMs = 0
  let readAtMs = -Infinity

  /** @returns how long a sync that began at `startMs` waits before it checks again; 0 if it may run */
  function waitMs(startMs: number): number {
    const nowMs = performance.now()
    if (nowMs - readAtMs >= POLL_MS) {
      delayMs = fs.existsSync(path) ? Number(fs.readFileSync(path, 'utf8')) : 0
      readAtMs = nowMs
    }
    return Math.max(0, Math.min(POLL_MS, startMs + delayMs - nowMs))
  }

  for (const name of ['fsync', 'fdatasync'] as const) {
    const [sync, syncNow] = [fs[name], fs[`${name}Sync`]]
    const delayed = (descriptor: number, done: fs.NoParamCallback, startMs = performance.now()): void => {
      const ms = waitMs(startMs)
      if (ms === 0) sync(descriptor, done)
      else setTimeout(delayed, ms, descriptor, done, startMs)
    }
    const delayedNow = (descriptor: number): void => {
      const startMs = performance.now()
      for (let ms = waitMs(startMs); ms > 0; ms = waitMs(startMs)) Atomics.wait(sleeper, 0, 0, ms)
      syncNow(descriptor)
    }
    Object.assign(fs, { [name]: delayed, [`${name}Sync`]: delayedNow })
  }
  syncBuiltinESMExports()
}
