/** What this package needs from a PostgreSQL driver. It imports none, so `pg` and PGlite match these types by their shape. */
import { abortable, ConfigError } from '@millrace/client'

/** The connection that runs your transaction: a `pg` client, PGlite or its transaction, or an adapter for another driver. */
export interface Sql {
  /** Runs one statement, with `values` for `$1`, `$2` and so on. */
  query(text: string, values: unknown[]): PromiseLike<unknown>
  /** Only a pool has this. A pool is rejected, because it would run the statement outside your transaction. */
  readonly totalCount?: never
}

/** A client of a `pg.Pool`. */
export interface SqlPoolClient extends Sql {
  /** Returns the client to its pool, or closes its connection. */
  release(destroy?: boolean): void
  /** Adds a listener for a broken connection. */
  on(event: 'error', listener: () => void): unknown
  /** Removes that listener. */
  off(event: 'error', listener: () => void): unknown
}

/** A `pg.Pool`, or a pool with the same methods. */
export interface SqlPool<Client extends SqlPoolClient = SqlPoolClient> {
  /** The number of connections. */
  readonly totalCount: number
  /** Takes a client from the pool. */
  connect(): Promise<Client>
  /** Never called. TypeScript infers `Client` from the overloads of `pg` only if both are declared. */
  connect(callback: never): void
}

/** A PGlite database. */
export interface PGliteDatabase<Transaction extends Sql = Sql> extends Sql {
  /** Runs `body` in a transaction. */
  transaction<Result>(body: (transaction: Transaction) => Promise<Result>): Promise<Result>
}

export type Database = SqlPool | PGliteDatabase

export interface QueryResult<Row> {
  readonly rows: readonly Row[]
  readonly command?: string
}

/** PostgreSQL cuts longer names off. */
const NAME_BYTES_MAX = 63
const UNDEFINED_TABLE = '42P01'

/** Makes the current transaction's commit durable, and keeps a stricter setting. */
export const COMMIT_DURABLY = `CASE WHEN current_setting('synchronous_commit') IN ('off', 'local')
  THEN set_config('synchronous_commit', 'on', true) END`

export function isPool(database: object): database is SqlPool {
  return 'totalCount' in database
}

/** Rejects a single `pg.Client`, on which our statements would join the application's transactions. @throws ConfigError */
export function requireDatabase(what: string, database: unknown): void {
  const given = Object(database) as { connect?: unknown; transaction?: unknown; query?: unknown }
  const methods = isPool(given) ? [given.connect] : [given.transaction, given.query]
  if (methods.some((method) => typeof method !== 'function'))
    throw new ConfigError(`${what} needs a pg.Pool or a PGlite database: new pg.Pool({ connectionString })`)
}

export function query<Row>(sql: Sql, text: string, values: unknown[] = []): Promise<QueryResult<Row>> {
  return sql.query(text, values) as Promise<QueryResult<Row>>
}

/** Lends a client to `work`. After an error or an abort, its connection is closed, which rolls its transaction back. */
export async function withClient<Result>(
  pool: SqlPool,
  signal: AbortSignal | undefined,
  work: (client: SqlPoolClient) => Promise<Result>,
): Promise<Result> {
  const client = await pool.connect()
  // Without a listener, a broken connection ends the process. The query that it breaks gets the error too.
  const ignore = (): void => {}
  client.on('error', ignore)
  let hasFailed = false
  try {
    if (signal?.aborted === true) throw signal.reason
    return await abortable(work(client), signal).catch((error: unknown) => {
      hasFailed = true
      throw error
    })
  } finally {
    if (!hasFailed) client.off('error', ignore)
    client.release(hasFailed)
  }
}

/** The table's name as SQL. @throws ConfigError */
export function quoteTable(schema: string | undefined, table: string): string {
  return (schema === undefined ? [table] : [schema, table]).map(quoteName).join('.')
}

function quoteName(name: string): string {
  if (typeof name === 'string' && /^[^\0]+$/.test(name) && Buffer.byteLength(name) <= NAME_BYTES_MAX)
    return `"${name.replaceAll('"', '""')}"`
  throw new ConfigError(
    `the name of a schema or table must have 1 to ${NAME_BYTES_MAX} bytes, not ${JSON.stringify(name)}`,
  )
}

/** The SQLSTATE, or Node's code of a network error. */
export function sqlStateOf(error: unknown): string {
  return String((error as { readonly code?: unknown } | null)?.code)
}

export function isMissingTable(error: unknown): boolean {
  return sqlStateOf(error) === UNDEFINED_TABLE
}
