/**
 * The output of finished messages, until a transaction has committed it together with their offsets. Pure.
 *
 * Invariants: an entry is in the ledger before its message counts as finished. It leaves only with a commit that passes
 * its offset, with its partition, or when no commit may pass it any more. Entries keep the order in which their messages finished.
 */

/** One partition, for one ownership. */
export class Share {
  /** The memory of its entries. */
  bytes = 0
  /** The lowest and the highest offset of its entries. */
  lowestOffset = Infinity
  highestOffset = -1
  /** The offset of the message at which the run stops. No commit passes it. */
  stopOffset = Infinity
  isRemoved = false
}

export interface LedgerEntry {
  readonly share: Share
  /** The offset of the message that this is the output of. */
  readonly offset: number
  readonly bytes: number
}

/** A partition may keep this much even if the ledger is full, so that one stuck partition doesn't stop the others. */
const OWN_BYTES = 64 * 1024

export interface Part<Entry> {
  readonly entries: Entry[]
  readonly rest: Entry[]
  /** How far `entries` let a partition be committed, if it has entries in `rest`. */
  readonly endOffsets: ReadonlyMap<Share, number>
}

/** Takes the lowest offsets of each partition, which keeps the order of each key. */
export function firstPart<Entry extends LedgerEntry>(all: Entry[], entriesMax: number): Part<Entry> {
  const endOffsets = new Map<Share, number>()
  if (all.length <= entriesMax) return { entries: all, rest: [], endOffsets }
  const sorted = all.toSorted((one, other) => one.offset - other.offset)
  const rest = sorted.slice(entriesMax)
  for (const { share, offset } of rest) if (!endOffsets.has(share)) endOffsets.set(share, offset)
  return { entries: sorted.slice(0, entriesMax), rest, endOffsets }
}

export class OutputLedger<Entry extends LedgerEntry> {
  readonly #bytesMax: number
  #entries: Entry[] = []
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get size(): number {
    return this.#entries.length
  }

  add(entry: Entry): void {
    if (entry.share.isRemoved || entry.offset >= entry.share.stopOffset) return
    this.#entries.push(entry)
    this.#count(entry)
  }

  /** Whether the partition should begin no further messages. */
  isFull({ bytes }: Share): boolean {
    return this.#bytes >= this.#bytesMax && bytes >= Math.min(OWN_BYTES, this.#bytesMax)
  }

  /** Whether a message must wait for a commit. The one that all entries of its partition wait for never does. */
  holdsBack(share: Share, offset: number, isFirstUnfinished: boolean): boolean {
    return this.isFull(share) && !(isFirstUnfinished && offset <= share.lowestOffset)
  }

  /** The entries that belong to a commit of these offsets. */
  below(endOffsets: ReadonlyMap<Share, number>): Entry[] {
    return this.#entries.filter(({ share, offset }) => offset < (endOffsets.get(share) ?? -1))
  }

  onCommitted(entries: readonly Entry[]): void {
    if (entries.length === 0) return
    const committed = new Set(entries)
    this.#keep((entry) => !committed.has(entry))
  }

  stopAt(share: Share, offset: number): void {
    share.stopOffset = offset
    this.#keep((entry) => entry.share !== share || entry.offset < offset)
  }

  remove(share: Share): void {
    share.isRemoved = true
    if (share.bytes > 0) this.#keep((entry) => entry.share !== share)
  }

  #keep(isKept: (entry: Entry) => boolean): void {
    for (const { share } of this.#entries) {
      share.bytes = 0
      share.lowestOffset = Infinity
      share.highestOffset = -1
    }
    this.#bytes = 0
    this.#entries = this.#entries.filter(isKept)
    for (const entry of this.#entries) this.#count(entry)
  }

  #count({ share, offset, bytes }: Entry): void {
    this.#bytes += bytes
    share.bytes += bytes
    share.lowestOffset = Math.min(share.lowestOffset, offset)
    share.highestOffset = Math.max(share.highestOffset, offset)
  }
}
