/**
 * Limits the number of syncs in flight. The thread pool runs only a few at a time, and each sync queued there keeps its
 * file open. With thousands of logs, that would exceed the process's limit of open files.
 */
export class SyncTurns {
  readonly #waiting: (() => void)[] = []
  #running = 0
  readonly #max: number

  constructor(max: number) {
    this.#max = max
  }

  /** @param start runs when a slot is free, and calls `end` to release the slot */
  enter(start: (end: () => void) => void): void {
    const run = (): void => {
      this.#running++
      start(() => {
        this.#running--
        this.#waiting.shift()?.()
      })
    }
    if (this.#running < this.#max) run()
    else this.#waiting.push(run)
  }
}
