/**
 * Makes sure that a process ends although one of its threads is in a file call that never returns. JavaScript alone can't: signal
 * listeners run on the main thread, which may be the one that hangs, and `process.exit` waits for all other threads.
 *
 * On Linux, a thread of the addon ends the process. Elsewhere, the process kills itself, which needs its main thread.
 */
import { sendfileAddon } from './sendfile-addon.ts'

/** How long the process may stay after it has begun to exit. */
const EXIT_SECONDS = 2

export class ExitWatchdog {
  readonly #stallSeconds: number
  readonly #exitCode: number

  /**
   * Only for a program that owns its process. Add the listeners for SIGTERM and SIGINT first.
   * @param stallTimeoutMs how long the main thread may be blocked after one of these signals
   * @param exitCode for that case
   */
  constructor(stallTimeoutMs: number, exitCode: number) {
    // The extra seconds cover the interval between the main thread's signs of life.
    this.#stallSeconds = Math.ceil(stallTimeoutMs / 1000) + 2
    this.#exitCode = exitCode
    sendfileAddon()?.watch(this.#stallSeconds, exitCode, 0)
    process.on('exit', (code) => sendfileAddon()?.watch(EXIT_SECONDS, code, 2))
  }

  /** Call when the process begins to stop, for any reason. */
  onStopping(): void {
    const showLife = (): void => void sendfileAddon()?.watch(this.#stallSeconds, this.#exitCode, 1)
    showLife()
    setInterval(showLife, 1000).unref()
  }

  /** Call when all work is done. Ends the process with `process.exitCode`, unless it soon ends by itself. */
  onStopped(beforeExit: () => void): void {
    setTimeout(() => {
      beforeExit()
      if (sendfileAddon() === null) process.kill(process.pid, 'SIGKILL')
      process.exit()
    }, EXIT_SECONDS * 1000).unref()
  }
}
