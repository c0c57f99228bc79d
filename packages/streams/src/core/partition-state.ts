/**
 * The state stores of one partition. They spill to a file when they exceed the memory limit.
 *
 * Invariant: the file's metadata records each store's changelog topic id and end offset, and is written atomically with the rows.
 */
import type { FileTable, StateFile, StateTotals } from '@millrace/base'
import { addTotals, NO_TOTALS } from './row-hash.ts'
import { StateTable } from './state-table.ts'

type SavedTable = readonly [name: string, topicId: string, endOffset: number, totals: StateTotals]

export class PartitionState {
  readonly tables: readonly StateTable[]
  #file: StateFile | null = null
  #fileTables: FileTable[] = []
  /** Whether a restore is bulk-loading a new file. Until `endRestore`, lookups are forbidden and the totals are incomplete. */
  #isStaging = false

  /** @param topicIds the ids of the changelog topics, by the stores' names */
  constructor(topicIds: ReadonlyMap<string, string>) {
    this.tables = [...topicIds].map(([name, topicId]) => Object.assign(new StateTable(name), { topicId }))
  }

  get hasFile(): boolean {
    return this.#file !== null
  }

  get isStaging(): boolean {
    return this.#isStaging
  }

  get memoryBytes(): number {
    return this.tables.reduce((sum, table) => sum + table.memoryBytes, 0)
  }

  get unsavedCount(): number {
    return this.tables.reduce((sum, table) => sum + table.unsavedCount, 0)
  }

  /** Whether the tables are those of exactly these stores, in this order. */
  matchesTopicIds(topicIds: ReadonlyMap<string, string>): boolean {
    const names = [...topicIds.keys()]
    return (
      names.length === this.tables.length &&
      this.tables.every(({ name, topicId }, at) => names[at] === name && topicIds.get(name) === topicId)
    )
  }

  /** Resumes from a file of an earlier owner. @returns false if the file is empty, corrupt or belongs to other topics */
  resumeFromFile(file: StateFile): boolean {
    const saved = parseFileMetadata(file.metadata)
    const known = this.tables.map(({ name, topicId }) =>
      saved?.find((each) => each[0] === name && each[1] === topicId),
    )
    if (saved?.length !== this.tables.length || known.includes(undefined)) return false
    this.#attach(file)
    for (const [at, table] of this.tables.entries()) {
      ;[, , table.endOffset, table.totals] = known[at]!
      table.useFile(this.#fileTables[at]!, { isInherited: true })
    }
    return true
  }

  /**
   * Moves the committed entries from memory to the file.
   * @param newFile creates an empty file; called only if there is none yet
   * @param isRestoring allows a much faster bulk load of a new file, but forbids lookups until `endRestore`
   */
  spill(newFile: () => StateFile, isRestoring: boolean): void {
    if (this.#file === null) {
      this.#attach(newFile())
      this.#isStaging = isRestoring
      for (const [at, table] of this.tables.entries())
        if (isRestoring) table.keepsDeletions = true
        else table.useFile(this.#fileTables[at]!)
    }
    if (this.#isStaging) this.#stageDirtyRows()
    else this.save()
    for (const table of this.tables) table.evict()
  }

  /** Merges the bulk-loaded rows at the end of a restore. Yields between steps, each of which takes under a second. */
  *endRestore(): Iterator<void> {
    if (!this.#isStaging) return
    this.#stageDirtyRows()
    for (const table of this.tables) table.evict()
    for (const [at, table] of this.tables.entries()) {
      table.totals = NO_TOTALS
      for (const part of this.#fileTables[at]!.mergeStaged()) {
        table.totals = addTotals(table.totals, part)
        yield
      }
      table.useFile(this.#fileTables[at]!)
    }
    this.#isStaging = false
    this.save()
  }

  /** Brings the file up to date, if there is one. */
  save(): void {
    if (this.#file === null || this.#isStaging) return
    const saved = this.tables.map((each): SavedTable => [
      each.name,
      each.topicId,
      each.endOffset,
      each.totals,
    ])
    this.#file.save(JSON.stringify(saved), () => {
      for (const [at, table] of this.tables.entries()) this.#fileTables[at]!.put(table.takeDirtyRows())
    })
  }

  dropUncommitted(): void {
    for (const table of this.tables) table.dropUncommitted()
  }

  /** Closes the state file, if there is one. Stores that used the file can't be read afterwards. */
  close({ removes }: { readonly removes: boolean }): void {
    this.#file?.close({ removes: removes || this.#isStaging })
    this.#file = null
  }

  #attach(file: StateFile): void {
    this.#file = file
    this.#fileTables = this.tables.map(({ name }) => file.table(name))
  }

  #stageDirtyRows(): void {
    for (const [at, table] of this.tables.entries()) this.#fileTables[at]!.stage(table.takeDirtyRows())
  }
}

function parseFileMetadata(metadata: string | null): readonly SavedTable[] | null {
  try {
    const saved = JSON.parse(metadata ?? '') as SavedTable[]
    const isValid = ([, , endOffset, { keys, bytes, checksum }]: SavedTable): boolean =>
      [endOffset, keys, bytes, checksum].every(Number.isSafeInteger) && endOffset >= 0
    return saved.every(isValid) ? saved : null
  } catch {
    // The file is new, or its metadata is corrupt. Either way the state is restored from the changelog topics.
    return null
  }
}
