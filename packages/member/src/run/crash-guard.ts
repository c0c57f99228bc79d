/**
 * Finds a message that crashes the process. A crash loses all state in memory, so the guard keeps its state in the metadata of
 * the partition's committed offset.
 *
 * 1. Before it runs its first message, each new owner of the partition commits `tries:N`, where N is one more than the value it
 * found. The field is removed when the owner makes progress or releases the partition cleanly.
 * 2. When N reaches 3, the owner starts a search: it runs the messages below an offset END one at a time. It commits `alone:END
 * crashes:C` before each attempt, and `crashes:0` afterwards. So a later owner can read how often the process died while running
 * the message at the committed offset. If that message is waiting for a retry, the search continues with later messages, whose
 * crash counts are stored in `suspects:OFFSETxC,…`.
 * 3. A message that has crashed the process once is only run alone. After two crashes it is not run again.
 * 4. The driver ends the search when such a message is skipped or dead-lettered, or when many messages have run alone without a
 * crash.
 * 5. After the last message that must run alone, the owner begins again with step 1.
 *
 * For due state entries, `EntrySearch` begins and ends the search. Otherwise an entry counts as a message, with an id as its offset.
 */
import type { CommitMetadata } from '@millrace/protocol'
import { EntrySearch, TRIES_MAX } from './entry-search.ts'

const CRASHES_MAX = 2
const SUSPECTS_MAX = 16
/** No offset gets this high. */
const FIRST_ENTRY_ID = 9e14

export interface CrashGuardStart {
  /** The offset of the first message that this owner will run. */
  readonly offset: number
  /** The offset after the last message that a previous owner of the partition may have started to process. */
  readonly suspectEndOffset: number
  /** Whether this process was the previous owner, and lost the partition without crashing. */
  readonly hasSurvived: boolean
}

export class CrashGuard {
  readonly entries: EntrySearch
  #tries: number
  /** Messages below this offset run one at a time, so that a crash can be attributed to one of them. */
  #searchEndOffset = -1
  /** Crash counts by offset: how often the message was started and never ended. The most recently started comes last. */
  readonly #crashes = new Map<number, number>()
  /**
   * The offset of the message that is running alone; null if there is none. Its attempt is counted as a crash in advance, and the
   * count is cleared when the attempt ends.
   */
  #runningOffset: number | null = null
  /** The others that the running attempt has blamed. Their advance counts are taken back. */
  readonly #earlierBlamed = new Set<number>()
  /** The offsets of the messages that this member has passed to `onFailure` because they crashed the process. */
  readonly #fatalOffsets: number[] = []
  #startOffset = Infinity

  /** @param offset the committed offset that came with the metadata; −1 if the group has none */
  constructor({ tries = 0, entryTries = [], alone, suspects = [] }: CommitMetadata, offset: number) {
    for (const [at, count] of suspects) this.#setCrashes(at, count)
    this.#tries = tries
    this.entries = new EntrySearch(entryTries)
    if (alone === undefined) return
    this.#searchEndOffset = alone.endOffset
    if (alone.crashes > 0) this.#setCrashes(offset, alone.crashes)
  }

  /** @param hash 32 bits that every owner computes alike @returns what the other methods take as the entry's offset */
  static entryIdOf(hash: number): number {
    return FIRST_ENTRY_ID + (hash >>> 0)
  }

  /**
   * Whether the partition's previous owner died soon after starting. If so, commit often: after another crash, fewer messages
   * then have to be run one at a time to find the cause.
   */
  get suspectsCrash(): boolean {
    return this.#tries > 1
  }

  /** Whether messages are being run one at a time to find the one that crashes the process. */
  get isSearching(): boolean {
    return this.#startOffset !== Infinity && this.#searchEndOffset >= 0
  }

  /** The metadata to commit with this offset. */
  metadataAt(offset: number): CommitMetadata {
    const lowest = this.isInSearchRange(offset) ? offset + 1 : offset
    const counts = [...this.#crashes].filter(([at]) => at >= lowest).slice(-SUSPECTS_MAX)
    const suspects = counts.length === 0 ? undefined : counts
    const common = { suspects, entryTries: this.entries.counts }
    if (!this.isInSearchRange(offset))
      return { tries: this.#tries === 0 ? undefined : this.#tries, ...common }
    return { alone: { endOffset: this.#searchEndOffset, crashes: this.#crashesAt(offset) }, ...common }
  }

  /** Whether the offset is in the range that is being searched for the message that crashes the process. */
  isInSearchRange(offset: number): boolean {
    return offset < this.#searchEndOffset
  }

  mustRunAlone(offset: number): boolean {
    return this.isInSearchRange(offset) || (this.#crashes.size > 0 && this.#crashes.has(offset))
  }

  /** Whether the message has crashed the process too often to be run again. */
  isFatal(offset: number): boolean {
    return this.#crashesAt(offset) >= CRASHES_MAX
  }

  /** Called before the partition's first message runs, and again after a crash search. The caller then commits the metadata. */
  onStart({ offset, suspectEndOffset, hasSurvived }: CrashGuardStart): void {
    this.#startOffset = offset
    if (hasSurvived) this.#forgetCrashes()
    if (this.isInSearchRange(offset)) return
    this.#searchEndOffset = -1
    if (++this.#tries < TRIES_MAX) return
    this.#tries = 0
    this.#searchEndOffset = Math.max(suspectEndOffset, offset + 1)
  }

  /** Called after a while without a crash. Resets the restart count if processing has advanced to a later `offset`. */
  onSurvived(offset: number): void {
    if (offset > this.#startOffset) this.#tries = 0
  }

  /** Called before this owner's first due entry of the store runs. */
  onFirstEntry(store: number, hasSurvived: boolean): void {
    if (hasSurvived) this.#forgetCrashes()
    this.entries.onFirstEntry(store)
  }

  /** Counts a crash in advance for a message that will run alone. The caller commits that count before running it. */
  onIsolatedAttemptStart(offset: number): void {
    this.#setCrashes(offset, this.#crashesAt(offset) + 1)
    this.#runningOffset = offset
  }

  /** Clears the message's crash count, because its attempt ended without a crash. */
  onIsolatedAttemptEnd(): void {
    if (this.#runningOffset !== null) this.#crashes.delete(this.#runningOffset)
    for (const offset of this.#earlierBlamed) this.#crashes.delete(offset)
    this.#earlierBlamed.clear()
    this.#runningOffset = null
  }

  /** Moves the advance count, for example to a timer that fires before the running message. The caller commits it. */
  moveBlame(id: number): void {
    const earlier = this.#runningOffset
    if (earlier === null) return
    this.#setCrashes(earlier, this.#crashesAt(earlier) - 1)
    this.#earlierBlamed.add(earlier)
    this.onIsolatedAttemptStart(id)
  }

  /**
   * Records that a message which crashed the process is being passed to `onFailure`. Its crash count is kept until its offset is
   * committed, in case the process crashes again before then.
   */
  onFatal(offset: number): void {
    this.#fatalOffsets.push(offset)
  }

  /** Ends the search for a crashing message. From now on, only messages with a crash count run alone. */
  endSearch(): void {
    this.#searchEndOffset = -1
  }

  /** Whether this member has finished any message of the partition. @param offset the first unfinished offset */
  hasAdvanced(offset: number): boolean {
    return offset > this.#startOffset
  }

  /** Called when the partition is released normally. An attempt that is still running no longer counts as a crash. */
  onCleanHandover(): void {
    const runningOffset = this.#runningOffset
    if (runningOffset !== null) this.#setCrashes(runningOffset, this.#crashesAt(runningOffset) - 1)
    this.#runningOffset = null
    // Clear the crash counts of the messages that were passed to `onFailure`. If the run stopped at such a message, it must be
    // run again once the handler is fixed.
    for (const offset of this.#fatalOffsets) this.#crashes.delete(offset)
    if (this.#startOffset !== Infinity) this.#tries = 0
    if (this.entries.isUsed)
      for (const id of this.#crashes.keys()) if (id >= FIRST_ENTRY_ID) this.#crashes.delete(id)
    this.entries.onCleanHandover()
  }

  #forgetCrashes(): void {
    this.#tries = 0
    this.entries.clear()
    this.#crashes.clear()
  }

  #crashesAt(offset: number): number {
    return this.#crashes.get(offset) ?? 0
  }

  #setCrashes(offset: number, count: number): void {
    this.#crashes.delete(offset)
    if (count > 0) this.#crashes.set(offset, count)
  }
}
