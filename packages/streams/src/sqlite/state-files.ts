/** Stores state files in SQLite. `node:sqlite` is built in, and unlike a memory-mapped file, its memory use is bounded. */
import { existsSync, lstatSync, mkdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, toNamespacedPath } from 'node:path'
import type { DatabaseSync, StatementSync } from 'node:sqlite'
import { StateFileError } from '@millrace/base'
import type { FileTable, StateFile, StateFiles, StateRow, StateTotals } from '@millrace/base'
import { retryWhileBusy } from '@millrace/base/node/client'
import { platform } from '@millrace/base/node/platform'

type Columns = [key: string, value: string, dueMs: number | null, hash: number]

/** SQLite's result codes. */
const SQLITE_BUSY = 5
const CORRUPTION_CODES: ReadonlySet<number> = new Set([1, 11, 20, 26])
/** Rows per INSERT statement. Batching them halves the cost per row. */
const ROWS_PER_INSERT = 64
/** One in `SAMPLE_ROWS` staged keys is sampled, and each step of the merge covers `SAMPLES_PER_STEP` samples. */
const SAMPLE_ROWS = 1024
const SAMPLES_PER_STEP = 32
/** Sorts after every key. */
const LAST_KEY = '\u0100'
const COLUMNS = 'key, value, due, hash'

export const nodeStateFiles: StateFiles = {
  // Deno throws if it lacks the permission to find or read the directory.
  exists: (directory, name) =>
    withStateFileError(name, () => existsSync(join(directory ?? defaultDirectory(), `${name}.sqlite`))),
  open(directory, name) {
    const path = join(directory ?? defaultDirectory(), `${name}.sqlite`)
    return withStateFileError(path, () => {
      mkdirSync(directory ?? defaultDirectory(), { recursive: true, mode: 0o700 })
      if (directory === undefined) requireOwnDirectory(defaultDirectory())
      try {
        return new SqliteFile(path)
      } catch (error) {
        if (sqliteCodeOf(error) === SQLITE_BUSY) return new SqliteFile('')
        if (!CORRUPTION_CODES.has(sqliteCodeOf(error))) throw error
        removeFiles(path)
        return new SqliteFile(path)
      }
    })
  },
}

function defaultDirectory(): string {
  return join(tmpdir(), `millrace-state-${process.getuid?.() ?? 'user'}`)
}

/** Rejects a directory owned by another user, who could have created it in advance in order to read our state. */
function requireOwnDirectory(directory: string): void {
  const { uid } = lstatSync(directory)
  if (uid !== (process.getuid?.() ?? uid)) throw new Error(`${directory} belongs to another user`)
}

class SqliteFile implements StateFile {
  readonly metadata: string | null
  /** Empty for a temporary database, which is used if another process has locked the file. */
  readonly #path: string
  readonly #database: DatabaseSync
  #stagedCount = 0

  constructor(path: string) {
    const sqlite = process.getBuiltinModule?.('node:sqlite') as typeof import('node:sqlite') | undefined
    if (sqlite === undefined) throw new Error('state on disk needs Node 22.15 or newer')
    // Unlike Node, SQLite does not add the prefix that allows long paths and reserved names on Windows.
    const database = (this.#database = new sqlite.DatabaseSync(toNamespacedPath(path)))
    this.#path = path
    try {
      database.exec(`pragma locking_mode = exclusive; pragma journal_mode = wal; pragma synchronous = normal;
        pragma journal_size_limit = 16777216; pragma cell_size_check = on;
        begin immediate; create table if not exists note (id integer primary key, text); commit`)
      const text = database.prepare('select text from note').get()?.text
      this.metadata = typeof text === 'string' ? text : null
    } catch (error) {
      database.close()
      throw error
    }
    if (path !== '') removeFile(`${path}-staged`)
  }

  table(name: string): FileTable {
    const staging = { begin: () => this.#beginStaging(), end: () => this.#endStaging() }
    return withStateFileError(this.#path, () => new SqliteTable(this.#database, this.#path, name, staging))
  }

  save(metadata: string, write: () => void): void {
    withStateFileError(this.#path, () => {
      this.#database.exec('begin')
      write()
      this.#database.prepare('insert or replace into note values (0, ?)').run(metadata)
      this.#database.exec('commit')
    })
  }

  close({ removes } = { removes: false }): void {
    // Remove the file before closing the database, which releases the lock. Otherwise another process could start using the file
    // just before it is removed. Windows can't remove an open file, so there it is removed after the close.
    const removesFirst = removes && !platform.openFilesBlockNames
    if (removesFirst) removeFiles(this.#path)
    this.#database.close()
    if (removes && !removesFirst) removeFiles(this.#path)
  }

  #beginStaging(): void {
    if (this.#stagedCount++ > 0) return
    this.#database.prepare('attach ? as staged').run(this.#path && toNamespacedPath(`${this.#path}-staged`))
    this.#database.exec('pragma staged.journal_mode = off; pragma staged.synchronous = off')
  }

  #endStaging(): void {
    if (--this.#stagedCount > 0) return
    this.#database.exec('detach staged')
    if (this.#path !== '') removeFile(`${this.#path}-staged`)
  }
}

interface Staging {
  begin(): void
  end(): void
}

class SqliteTable implements FileTable {
  readonly #database: DatabaseSync
  readonly #path: string
  /** The table name is in hexadecimal, because SQL identifiers ignore case. */
  readonly #name: string
  readonly #staging: Staging
  readonly #statements = new Map<string, StatementSync>()
  readonly #selectAtOrAfter: StatementSync
  readonly #selectBefore: StatementSync
  readonly #samples: string[] = []
  #runCount = 0

  constructor(database: DatabaseSync, path: string, store: string, staging: Staging) {
    const name = (this.#name = `t${Buffer.from(store).toString('hex')}`)
    this.#database = database
    this.#path = path
    this.#staging = staging
    database.exec(`create table if not exists ${name} (key text primary key, value text, due integer, hash integer, bytes integer) without rowid;
      create index if not exists ${name}_due on ${name} (due) where due is not null`)
    this.#selectAtOrAfter = this.#prepareCached(
      `select ${COLUMNS} from ${name} where key >= ? order by key limit 1`,
    )
    this.#selectBefore = this.#prepareCached(
      `select ${COLUMNS} from ${name} where key < ? order by key desc limit 1`,
    )
  }

  getRowOrNeighbours(key: string): StateRow[] {
    try {
      const next = toStateRows(this.#selectAtOrAfter.get(escapeNul(key)))
      return next[0]?.key === key ? next : [...next, ...toStateRows(this.#selectBefore.get(escapeNul(key)))]
    } catch (error) {
      throw toStateFileError(this.#path, error)
    }
  }

  listDueAfter(dueMs: number, key: string, count: number): StateRow[] {
    const sql = `select ${COLUMNS} from ${this.#name} where due is not null and (due, key) > (?, ?) order by due, key limit ?`
    return withStateFileError(this.#path, () =>
      this.#prepareCached(sql).all(dueMs, escapeNul(key), count).flatMap(toStateRows),
    )
  }

  put(rows: readonly StateRow[]): void {
    const remove = this.#prepareCached(`delete from ${this.#name} where key = ?`)
    for (const { key, value } of rows) if (value === null) remove.run(escapeNul(key))
    this.#insert(
      this.#name,
      '',
      rows.filter(({ value }) => value !== null),
    )
  }

  stage(rows: readonly StateRow[]): void {
    withStateFileError(this.#path, () => {
      const staged = `staged.s${this.#name}`
      if (this.#runCount === 0) {
        this.#staging.begin()
        const columns =
          'run integer, key text, value text, due integer, hash integer, bytes integer, primary key (run, key)'
        this.#database.exec(`create table ${staged} (${columns}) without rowid`)
      }
      this.#database.exec('begin')
      this.#insert(staged, `${this.#runCount++}, `, rows)
      this.#database.exec('commit')
      for (let at = 0; at < rows.length; at += SAMPLE_ROWS) this.#samples.push(escapeNul(rows[at]!.key))
    })
  }

  *mergeStaged(): Iterable<StateTotals> {
    if (this.#runCount === 0) return
    const runs = Array.from({ length: this.#runCount }, (_, run) => run).join()
    // With max(), SQLite takes the other columns from the row that has the maximum.
    const merge = `insert into ${this.#name} select ${COLUMNS}, bytes from (select ${COLUMNS}, bytes, max(run) from staged.s${this.#name}
      where run in (${runs}) and key >= ? and key < ? group by key) where value is not null`
    const count = `select count(*), coalesce(sum(bytes), 0), coalesce(sum(hash), 0) from ${this.#name} where key >= ? and key < ?`
    const ends = this.#samples.toSorted().filter((_, at) => at > 0 && at % SAMPLES_PER_STEP === 0)
    let start = ''
    for (const end of [...ends, LAST_KEY]) {
      yield withStateFileError(this.#path, () => {
        this.#prepareCached(merge).run(start, end)
        const [keys, bytes, sum] = toColumnValues(this.#prepareCached(count).get(start, end)) as number[]
        return { keys: keys!, bytes: bytes!, checksum: sum! | 0 }
      })
      start = end
    }
    this.#runCount = this.#samples.length = 0
    withStateFileError(this.#path, () => this.#staging.end())
  }

  #insert(table: string, prefix: string, rows: readonly StateRow[]): void {
    const row = `(${prefix}?, ?, ?, ?, ?)`
    const prepareInsert = (count: number): StatementSync =>
      enableArrayRows(
        this.#database.prepare(`insert or replace into ${table} values ${`${row},`.repeat(count - 1)}${row}`),
      )
    const [many, one] = [prepareInsert(ROWS_PER_INSERT), prepareInsert(1)]
    for (let at = 0; at < rows.length;) {
      const count = rows.length - at >= ROWS_PER_INSERT ? ROWS_PER_INSERT : 1
      const values: (string | number | null)[] = []
      for (const end = at + count; at < end; at++) {
        const { key, value, dueMs, hash } = rows[at]!
        values.push(
          escapeNul(key),
          value && escapeNul(value),
          dueMs === Infinity ? null : dueMs,
          hash,
          key.length + (value?.length ?? 0),
        )
      }
      ;(count === 1 ? one : many).run(...values)
    }
  }

  #prepareCached(sql: string): StatementSync {
    let statement = this.#statements.get(sql)
    if (statement === undefined)
      this.#statements.set(sql, (statement = enableArrayRows(this.#database.prepare(sql))))
    return statement
  }
}

/** Rows as arrays are quicker, but Node has them only from 22.16 on. */
function enableArrayRows(statement: StatementSync): StatementSync {
  ;(statement as Partial<StatementSync>).setReturnArrays?.(true)
  return statement
}

function toColumnValues(found: object | undefined): unknown[] {
  return Array.isArray(found) ? found : Object.values(found ?? {})
}

function toStateRows(found: object | undefined): StateRow[] {
  if (found === undefined) return []
  const [key, value, dueMs, hash] = toColumnValues(found) as Columns
  return [{ key: unescapeNul(key), value: unescapeNul(value), dueMs: dueMs ?? Infinity, hash }]
}

/** Some Node versions truncate SQLite text at the first NUL. The escaped text sorts like the original. */
function escapeNul(text: string): string {
  return text.includes('\0') || text.includes('\x01')
    ? text.replaceAll('\x01', '\x01\x02').replaceAll('\0', '\x01\x01')
    : text
}

/** A corrupt row may hold a non-string, which is returned unchanged for the caller to report. */
function unescapeNul(text: string): string {
  if (typeof text !== 'string' || !text.includes('\x01')) return text
  return text.replaceAll('\x01\x01', '\0').replaceAll('\x01\x02', '\x01')
}

function removeFiles(path: string): void {
  if (path !== '') for (const suffix of ['-wal', '-staged', '']) removeFile(path + suffix)
}

function removeFile(path: string): void {
  retryWhileBusy(() => rmSync(path, { force: true }))
}

function sqliteCodeOf(error: unknown): number {
  return ((error as { errcode?: number }).errcode ?? 0) & 0xff
}

function withStateFileError<Result>(path: string, call: () => Result): Result {
  try {
    return call()
  } catch (error) {
    throw toStateFileError(path, error)
  }
}

function toStateFileError(path: string, error: unknown): StateFileError {
  if (error instanceof StateFileError) return error
  // ERR_OUT_OF_RANGE also means corruption: a corrupt integer may be too large for a JavaScript number.
  const isDamaged =
    CORRUPTION_CODES.has(sqliteCodeOf(error)) || (error as { code?: string }).code === 'ERR_OUT_OF_RANGE'
  return new StateFileError(`${path || 'a temporary file'}: ${(error as Error).message}`, isDamaged, error)
}
