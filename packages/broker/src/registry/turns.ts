import type { CallDeadline } from './call-deadline.ts'

/** Lets calls use something one at a time, in the order in which they asked. */
export class Turns {
  readonly #waiting = new Set<() => void>()
  #isTaken = false

  /** @returns the function that ends the turn. @throws RegistryError if the call's time is up first */
  async take(deadline: CallDeadline): Promise<() => void> {
    deadline.check()
    if (this.#isTaken) {
      const { promise, resolve } = Promise.withResolvers<void>()
      this.#waiting.add(resolve)
      deadline.obstacle = 'it is busy with other calls'
      await deadline.wait(promise).catch((error: unknown) => {
        // The turn may have come in the moment of the timeout.
        if (!this.#waiting.delete(resolve)) this.#pass()
        throw error
      })
    }
    this.#isTaken = true
    return () => this.#pass()
  }

  #pass(): void {
    const [next] = this.#waiting
    this.#isTaken = next !== undefined && this.#waiting.delete(next)
    next?.()
  }
}
