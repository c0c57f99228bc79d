/**
 * Finds a message that kills the process. A dead process remembers nothing, so the guard keeps its state as a note in
 * the metadata of the partition's committed offset.
 *
 * 1. Before its first attempt, each owner commits `tries:N`, one more than it found. Progress or a clean handover
 *    removes the note.
 * 2. The third owner in a row runs the next messages alone. Before each attempt it commits `alone:END crashes:N`, and
 *    afterwards `crashes:0`. So a later owner reads how often the process died with the message at the committed offset.
 * 3. A message with two such crashes is not run again.
 * 4. The driver ends the search when such a message is put aside, or when many have run alone without a crash.
 * 5. After the last message that runs alone, the owner begins again with step 1.
 * 6. A breaker may end the search at a failing message, to try others beside it. The note then says `yielded:OFFSET`, and
 *    no later search ends at that message. Otherwise a fatal message behind it would kill every owner.
 *
 * Any other metadata counts as no note.
 */
import { fieldIn, joinFields } from './note-fields.ts'

const TRIES_MAX = 3
const CRASHES_MAX = 2

export interface GuardStart {
  /** The offset of the first message that this owner will run. */
  readonly offset: number
  /** The offset after the last message that an earlier owner can have begun. */
  readonly suspectEndOffset: number
  /** Whether this process was the previous owner, and lost the partition without crashing. */
  readonly hasSurvived: boolean
}

export class CrashGuard {
  #tries = 0
  /** Messages below this offset run alone. */
  #aloneEndOffset = -1
  /** How often the message at `#suspectOffset` was begun without an end. */
  #crashes = 0
  /** Whether `#crashes` counts an attempt of this owner, which is still running. */
  #isBegun = false
  /** Whether this owner has passed the message at `#suspectOffset` to `onFailure`. */
  #isConvicted = false
  #suspectOffset: number
  #startOffset = Infinity
  /** The offset of the failing message at which a search has ended for a breaker; −1 if there is none. */
  #yieldedOffset = -1

  /** @param offset the committed offset that came with the note; −1 if the group has none */
  constructor(note: string, offset: number) {
    this.#suspectOffset = offset
    if (fieldIn(note, 'yielded') === String(offset)) this.#yieldedOffset = offset
    const [, tries, endOffset, crashes] =
      /^(?:tries:(\d{1,3})|alone:(\d{1,15}) crashes:(\d{1,3}))(?:;|$)/.exec(note) ?? []
    if (tries !== undefined) this.#tries = Number(tries)
    if (endOffset === undefined) return
    this.#aloneEndOffset = Number(endOffset)
    this.#crashes = Number(crashes)
  }

  /**
   * Whether the previous owner died soon after its start. Frequent commits then bring the next owner close to the cause,
   * so that it has few messages to run alone.
   */
  get isSuspicious(): boolean {
    return this.#tries > 1
  }

  /** Whether this owner has started, and some messages have to run alone. */
  get isSearching(): boolean {
    return this.#startOffset !== Infinity && this.#aloneEndOffset >= 0
  }

  /** The note to commit with this offset. */
  noteAt(offset: number): string {
    return joinFields(this.#countAt(offset), offset === this.#yieldedOffset ? `yielded:${offset}` : '')
  }

  #countAt(offset: number): string {
    if (offset >= this.#aloneEndOffset) return this.#tries === 0 ? '' : `tries:${this.#tries}`
    return `alone:${this.#aloneEndOffset} crashes:${offset === this.#suspectOffset ? this.#crashes : 0}`
  }

  isAlone(offset: number): boolean {
    return offset < this.#aloneEndOffset
  }

  /** Whether the message must not be run again. */
  isFatal(offset: number): boolean {
    return this.isAlone(offset) && offset === this.#suspectOffset && this.#crashes >= CRASHES_MAX
  }

  /** The owner is about to run its first message. The driver commits the note before that. */
  onStart({ offset, suspectEndOffset, hasSurvived }: GuardStart): void {
    this.#startOffset = offset
    if (hasSurvived) this.#tries = this.#crashes = 0
    if (this.isAlone(offset) || ++this.#tries < TRIES_MAX) return
    this.#tries = 0
    this.#aloneEndOffset = Math.max(suspectEndOffset, offset + 1)
  }

  /** The owner has lived for a while, and everything below `offset` is finished. */
  onSurvived(offset: number): void {
    if (offset > this.#startOffset) this.#tries = 0
  }

  /** A message is about to run alone. The driver commits the note before that. */
  onBegin(offset: number): void {
    this.#crashes = (offset === this.#suspectOffset ? this.#crashes : 0) + 1
    this.#suspectOffset = offset
    this.#isBegun = true
    this.#isConvicted = false
  }

  /** The attempt has ended, and the process lives. */
  onEnd(): void {
    this.#crashes = 0
    this.#isBegun = false
  }

  /** The fatal message goes to `onFailure`. Its count stays until the commit has passed it, in case of another crash. */
  onFatal(): void {
    this.#isConvicted = true
  }

  /** The search is over, so later messages need not run alone. Does nothing while a message is under suspicion. */
  onCleared(): void {
    if (this.#crashes === 0) this.#aloneEndOffset = -1
  }

  /** Ends the search at this failing message, unless one has ended there before. @returns whether others may run beside it */
  maybeYield(offset: number): boolean {
    if (!this.isAlone(offset)) return true
    if (offset === this.#yieldedOffset) return false
    this.#yieldedOffset = offset
    this.onCleared()
    return true
  }

  /** Whether this owner has finished a message, if everything below `offset` is finished. */
  hasAdvanced(offset: number): boolean {
    return offset > this.#startOffset
  }

  /** The process lives, so an attempt that is still running has not been a crash. */
  onCleanHandover(): void {
    if (this.#isBegun) this.#crashes--
    this.#isBegun = false
    // If the run has stopped at the fatal message, a mended handler must get it again.
    if (this.#isConvicted) this.#crashes = 0
    if (this.#startOffset !== Infinity) this.#tries = 0
  }
}
