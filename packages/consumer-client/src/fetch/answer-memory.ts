/**
 * The memory of one answer, shared by the chunks in it and recycled when the last one is released. Leaving it to the
 * garbage collector costs a full collection every few answers, and lets the heap grow.
 *
 * Invariant: each holder releases it once, and does not read it afterwards.
 */
export class AnswerMemory {
  #holders = 1
  /** Returns the memory to the pool; null for an ordinary buffer. */
  #recycle: (() => void) | null = null

  /** @param recycle is called once */
  readonly onPooled = (recycle: () => void): void => {
    this.#recycle = recycle
  }

  hold(): this {
    this.#holders++
    return this
  }

  release(): void {
    if (--this.#holders === 0) this.#recycle?.()
  }
}
