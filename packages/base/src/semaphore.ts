/** Runs a limited number of tasks at a time, in the order of their arrival. */
export class Semaphore {
  #free: number
  readonly #waiting = new Set<() => void>()

  constructor(count: number) {
    this.#free = count
  }

  async run<Result>(task: () => Promise<Result>): Promise<Result> {
    if (this.#free > 0) this.#free--
    else await this.#awaitRelease()
    try {
      return await task()
    } finally {
      this.#release()
    }
  }

  /** Takes a permit for work that is not one function call. @returns a function to call once, when the work has ended */
  async acquire(): Promise<() => void> {
    if (this.#free > 0) this.#free--
    else await this.#awaitRelease()
    return () => this.#release()
  }

  #awaitRelease(): Promise<void> {
    return new Promise((resolve) => void this.#waiting.add(resolve))
  }

  #release(): void {
    const [next] = this.#waiting
    if (next === undefined) this.#free++
    else {
      this.#waiting.delete(next)
      next()
    }
  }
}
