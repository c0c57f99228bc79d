/**
 * One partition of a state store: committed entries, in memory or in a file, overlaid with the uncommitted writes of finished
 * messages. An entry may have a due time, which implements timers, window ends and expiry.
 *
 * Must not know: what keys and values mean. They are Latin-1 strings.
 * Invariants: `totals` and the file cover only committed entries. A slot stays in memory while it is dirty, has an uncommitted
 * write or is claimed by a job. `#due` holds exactly the unclaimed slots that have a due time.
 */
import { assert, DueHeap, StateFileError } from '@millrace/base'
import type { DueEntry, FileTable, StateRow, StateTotals } from '@millrace/base'
import { KeyFilter } from './key-filter.ts'
import { rowHash } from './row-hash.ts'

/** The end of a value, which is serialized only when the whole value is read, as by a commit. */
export interface ValueTail {
  serialize(): string
  /** The memory that it holds alone. */
  readonly bytes?: number
  /** The memory that it shares with the tails that it replaces, as far as no call has reported it yet. */
  takeAddedBytes?(): number
}

/** The in-memory state of one key: its committed value and its latest uncommitted write. */
export class TableSlot implements DueEntry {
  readonly key: string
  /** The committed entry; null if there is none. */
  stored: string | null = null
  storedDueMs = Infinity
  storedHash = 0
  /** Whether the committed value has not been saved to the state file yet. */
  isDirty = false
  /** The latest uncommitted write, and the latest uncommitted write that is part of a change set. */
  latest: StateWrite | null = null
  logged: StateWrite | null = null
  /** Whether the entry is due and a job has been created for it. */
  isTaken = false
  /** The due time of the current value, committed or not; Infinity if it has none. */
  dueMs = Infinity
  position = -1

  constructor(key: string) {
    this.key = key
  }

  /** The present value, committed or not. */
  get value(): string | null {
    return this.latest === null ? this.stored : this.latest.value
  }

  get head(): string | null {
    return this.latest === null ? this.stored : this.latest.head
  }

  get tail(): ValueTail | null {
    return this.latest === null ? null : this.latest.tail
  }
}

export class StateWrite {
  readonly table: StateTable
  readonly key: string
  /** The value up to its tail. Null deletes the key. */
  head: string | null
  tail: ValueTail | null
  dueMs: number
  /** The key's slot. Set by `StateTable.apply`, once the attempt that made the write has succeeded. */
  slot!: TableSlot
  /** The sequence number of the change set that holds this write, and the write's index in that change set. */
  changeSetNumber = -1
  index = -1
  /** The row hash, which is set when a commit includes the write. */
  hash = 0

  constructor(
    table: StateTable,
    key: string,
    head: string | null,
    dueMs: number,
    tail: ValueTail | null = null,
  ) {
    this.table = table
    this.key = key
    this.head = head
    this.tail = tail
    this.dueMs = dueMs
  }

  get value(): string | null {
    return this.tail === null ? this.head : this.head! + this.tail.serialize()
  }
}

/** The approximate heap overhead of a slot, including its string headers and its map entry. */
const SLOT_BYTES = 200
const DUE_PAGE_ROWS = 512
/** Pages of large rows would exceed the memory limit, and be evicted and loaded again all the time. */
const DUE_PAGE_BYTES = 64 * 1024
const FIRST_DUE = { dueMs: -Number.MAX_VALUE, key: '' }

export class StateTable {
  readonly name: string
  /** The changelog topic's id, and the changelog offset up to which this table is current. */
  topicId = ''
  endOffset = 0
  memoryBytes = 0
  /** The number of committed changes not yet saved to the file, which a restart would replay from the changelog. */
  unsavedCount = 0
  /** Whether deleted keys keep their slots as tombstones, to hide older rows in the state file. */
  keepsDeletions = false
  #keys = 0
  #bytes = 0
  #checksum = 0
  #slots = new Map<string, TableSlot>()
  /** Ties are broken by key, as in the file, so that a restore does not change the order of results. */
  readonly #due = new DueHeap<TableSlot>((one, other) => one.key < other.key)
  #claimedCount = 0
  #file: FileTable | null = null
  /** Has seen the key of each row in the file. Null if the file is an earlier owner's. */
  #savedKeys: KeyFilter | null = new KeyFilter()
  /** The cursor for paging rows in from the file by due time: the last row loaded, or null once all are loaded. */
  #lastLoadedDueRow: Pick<StateRow, 'dueMs' | 'key'> | null = null

  constructor(name: string) {
    this.name = name
  }

  get totals(): StateTotals {
    return { keys: this.#keys, bytes: this.#bytes, checksum: this.#checksum }
  }

  set totals({ keys, bytes, checksum }: StateTotals) {
    this.#keys = keys
    this.#bytes = bytes
    this.#checksum = checksum
  }

  /** Backs the table with a file, which must hold all committed entries except the dirty ones in memory. */
  useFile(file: FileTable, { isInherited = false } = {}): void {
    if (isInherited) this.#savedKeys = null
    this.#file = file
    this.keepsDeletions = true
    this.#lastLoadedDueRow = FIRST_DUE
  }

  /** @returns undefined if the key is known to have no entry @throws StateFileError */
  find(key: string): TableSlot | undefined {
    const slot = this.#slots.get(key)
    if (slot !== undefined || this.#file === null || this.#keys === 0) return slot
    if (this.#savedKeys?.mayHave(key) === false) return undefined
    const rows = this.#file.getRowOrNeighbours(key)
    for (const row of rows) this.#verifyRowHash(row)
    return rows[0]?.key === key ? this.#loadRow(rows[0]) : this.#newSlot(key)
  }

  /** Up to about `countMax` keys of committed entries, in no order. @throws StateFileError */
  sampleKeys(countMax: number): Set<string> {
    const keys = new Set<string>()
    for (const { key, stored } of this.#slots.values())
      if (stored !== null && keys.add(key).size >= countMax) return keys
    if (this.#file === null || keys.size === this.#keys) return keys
    const rows = [
      ...this.#file.getRowOrNeighbours(''),
      ...this.#file.listDueAfter(FIRST_DUE.dueMs, '', countMax),
    ]
    for (const row of rows) this.#verifyRowHash(row)
    for (const { key } of rows) if (!this.#slots.has(key)) keys.add(key)
    return keys
  }

  /** Makes a successful attempt's write visible to later attempts. @throws StateFileError */
  apply(write: StateWrite): void {
    const slot = (write.slot = this.find(write.key) ?? this.#newSlot(write.key))
    slot.latest = write
    this.#setDue(slot, write.dueMs)
  }

  /** Returns the unclaimed slot with the earliest due time, unless that time is after `nowMs`. @throws StateFileError */
  firstDue(nowMs: number): TableSlot | undefined {
    for (;;) {
      const first = this.#due.first
      const loaded = this.#lastLoadedDueRow
      if (loaded === null || loaded.dueMs > nowMs || (first !== undefined && !isAfter(first, loaded)))
        return first !== undefined && first.dueMs <= nowMs ? first : undefined
      this.#loadDueRowsAfter(loaded)
    }
  }

  /** All slots that have a due time, claimed or not, earliest first. @throws StateFileError */
  listDue(): TableSlot[] {
    while (this.#lastLoadedDueRow !== null) this.#loadDueRowsAfter(this.#lastLoadedDueRow)
    const slots = [...this.#slots.values()].filter(({ dueMs }) => dueMs !== Infinity)
    return slots.sort((one, other) => (isAfter(one, other) ? 1 : -1))
  }

  /** A quick check that lets callers skip a key lookup: false means that no entry is due. @throws StateFileError */
  mayHaveDue(nowMs: number): boolean {
    return this.#claimedCount > 0 || this.firstDue(nowMs) !== undefined
  }

  /** Makes `firstDue` skip the slot until `releaseDue`. */
  claimDue(slot: TableSlot): void {
    assert(!slot.isTaken, 'a due entry would be handled twice')
    slot.isTaken = true
    this.#claimedCount++
    this.#due.remove(slot)
  }

  releaseDue(slot: TableSlot): void {
    assert(slot.isTaken, 'an entry was released that no job has claimed')
    slot.isTaken = false
    this.#claimedCount--
    if (slot.dueMs !== Infinity) this.#due.add(slot)
    else this.#maybeRemoveSlot(slot)
  }

  /** Returns the totals after a commit of these writes, whose keys must be distinct. Also sets each write's `hash`. */
  totalsAfter(writes: readonly StateWrite[]): StateTotals {
    let { keys, bytes, checksum } = this.totals
    for (const write of writes) {
      const { key, value, slot } = write
      write.hash = rowHash(key, value, write.dueMs)
      keys += Number(value !== null) - Number(slot.stored !== null)
      bytes += sizeOf(key, value) - sizeOf(key, slot.stored)
      checksum = (checksum + write.hash - slot.storedHash) | 0
    }
    return { keys, bytes, checksum }
  }

  /** Marks the writes as committed. `totalsAfter` must have been called first, because it sets their hashes. */
  onCommitted(writes: readonly StateWrite[]): void {
    for (const write of writes) {
      const { slot } = write
      if (slot.latest === write) slot.latest = null
      if (slot.logged === write) slot.logged = null
      this.#setCommitted(slot, write.value, write.dueMs, write.hash)
    }
  }

  /** Applies a committed record of the changelog topic. @throws StateFileError */
  replay(key: string, value: string | null, dueMs: number): void {
    const slot = this.find(key) ?? this.#newSlot(key)
    this.#setDue(slot, value === null ? Infinity : dueMs)
    this.#setCommitted(slot, value, slot.dueMs, rowHash(key, value, dueMs))
  }

  /** Rolls back all uncommitted writes. Called when the member releases the partition. */
  dropUncommitted(): void {
    for (const slot of this.#slots.values()) {
      if (slot.latest === null && !slot.isTaken) continue
      slot.latest = slot.logged = null
      this.#setDue(slot, slot.storedDueMs)
      if (slot.isTaken) this.releaseDue(slot)
      else this.#maybeRemoveSlot(slot)
    }
  }

  /** Returns the rows not yet saved to the file, sorted by key, and marks them as saved. */
  takeDirtyRows(): StateRow[] {
    const rows: StateRow[] = []
    for (const slot of this.#slots.values()) {
      if (!slot.isDirty) continue
      slot.isDirty = false
      if (slot.stored !== null) this.#savedKeys?.add(slot.key)
      rows.push({ key: slot.key, value: slot.stored, dueMs: slot.storedDueMs, hash: slot.storedHash })
    }
    this.unsavedCount = 0
    return rows.sort((one, other) => (one.key < other.key ? -1 : 1))
  }

  /** Frees the slots that can be reloaded from the file. */
  evict(): void {
    const slots = this.#slots
    this.#slots = new Map()
    this.#due.clear()
    this.memoryBytes = 0
    if (this.#file !== null) this.#lastLoadedDueRow = FIRST_DUE
    for (const slot of slots.values()) {
      assert(!slot.isDirty, 'an entry would leave the memory before the file has it')
      if (slot.latest === null && !slot.isTaken) continue
      this.#slots.set(slot.key, slot)
      this.memoryBytes += SLOT_BYTES + slot.key.length + (slot.stored?.length ?? 0)
      if (slot.dueMs !== Infinity && !slot.isTaken) this.#due.add(slot)
    }
  }

  #setCommitted(slot: TableSlot, value: string | null, dueMs: number, hash: number): void {
    const { key, stored } = slot
    this.#keys += Number(value !== null) - Number(stored !== null)
    this.#bytes += sizeOf(key, value) - sizeOf(key, stored)
    this.#checksum = (this.#checksum + hash - slot.storedHash) | 0
    this.memoryBytes += (value?.length ?? 0) - (stored?.length ?? 0)
    this.unsavedCount++
    slot.stored = value
    slot.storedDueMs = dueMs
    slot.storedHash = hash
    slot.isDirty = true
    if (value === null) this.#maybeRemoveSlot(slot)
  }

  #maybeRemoveSlot(slot: TableSlot): void {
    if (this.keepsDeletions || slot.stored !== null || slot.latest !== null || slot.isTaken) return
    this.#slots.delete(slot.key)
    this.memoryBytes -= SLOT_BYTES + slot.key.length
  }

  #setDue(slot: TableSlot, dueMs: number): void {
    if (slot.dueMs === dueMs) return
    this.#due.remove(slot)
    slot.dueMs = dueMs
    if (dueMs !== Infinity && !slot.isTaken) this.#due.add(slot)
  }

  #newSlot(key: string): TableSlot {
    const slot = new TableSlot(key)
    this.#slots.set(key, slot)
    this.memoryBytes += SLOT_BYTES + key.length
    return slot
  }

  #loadDueRowsAfter({ dueMs, key }: Pick<StateRow, 'dueMs' | 'key'>): void {
    const count = Math.min(DUE_PAGE_ROWS, Math.ceil((DUE_PAGE_BYTES * (this.#keys + 1)) / (this.#bytes + 1)))
    const rows = this.#file!.listDueAfter(dueMs, key, count)
    for (const row of rows) this.#verifyRowHash(row)
    for (const row of rows) if (!this.#slots.has(row.key)) this.#loadRow(row)
    this.#lastLoadedDueRow = rows.length < count ? null : rows.at(-1)!
  }

  #loadRow({ key, value, dueMs, hash }: StateRow): TableSlot {
    const slot = this.#newSlot(key)
    slot.stored = value
    slot.storedDueMs = dueMs
    slot.storedHash = hash
    this.memoryBytes += value!.length
    this.#setDue(slot, dueMs)
    return slot
  }

  #verifyRowHash({ key, value, dueMs, hash }: StateRow): void {
    if (typeof key !== 'string' || typeof value !== 'string' || rowHash(key, value, dueMs) !== hash)
      throw new StateFileError(`an entry of the store ${this.name} does not match its hash`, true)
  }
}

function isAfter(slot: TableSlot, row: Pick<StateRow, 'dueMs' | 'key'>): boolean {
  return slot.dueMs > row.dueMs || (slot.dueMs === row.dueMs && slot.key > row.key)
}

function sizeOf(key: string, value: string | null): number {
  return value === null ? 0 : key.length + value.length
}
