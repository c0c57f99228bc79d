/**
 * Where the leader's log ended, and when, for the part of it that one follower still lacks. It tells how old that follower's
 * copy is, however many fetches it is behind.
 *
 * Invariants: the marks rise in offset and in time; thinning them can make a copy look older, never newer.
 */
import type { Offset } from '@millrace/base'

const SPACING_MS = 100
const MARKS_MAX = 256

export class EndHistory {
  #marks: { readonly endOffset: Offset; readonly atMs: number }[] = []

  add(endOffset: Offset, atMs: number): void {
    const last = this.#marks.at(-1)
    if (last !== undefined && atMs - last.atMs < SPACING_MS) return
    if (this.#marks.length === MARKS_MAX) this.#marks = this.#marks.filter((_, index) => index % 2 === 0)
    this.#marks.push({ endOffset, atMs })
  }

  /**
   * Forgets the marks that a copy up to `offset` has passed.
   * @returns the time of the last of them; −Infinity when there is none
   */
  takeReached(offset: Offset): number {
    let atMs = -Infinity
    while (this.#marks.length > 0 && this.#marks[0]!.endOffset <= offset) atMs = this.#marks.shift()!.atMs
    return atMs
  }
}
