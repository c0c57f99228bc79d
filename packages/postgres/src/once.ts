/** Idempotent handlers: a key is inserted in the same SQL transaction as the side effect. */
import { type OptionTable, text } from '@millrace/base'
import { ConfigError, MillraceError, resolveOptions } from '@millrace/client'
import {
  COMMIT_DURABLY,
  isMissingTable,
  isPool,
  query,
  quoteTable,
  requireDatabase,
  withClient,
} from './database.ts'
import type { PGliteDatabase, Sql, SqlPool, SqlPoolClient } from './database.ts'

/** Options of `once`. */
export interface OnceOptions {
  /** The table of keys. Default `effects`. */
  readonly table?: string | undefined
  /** The table's schema. Default: that of the connection's `search_path`. */
  readonly schema?: string | undefined
}

const ONCE_OPTIONS = { table: text('effects'), schema: text() } satisfies OptionTable<OnceOptions>

/** The methods of `pg` and PGlite that run a statement. */
const STATEMENT_METHODS: ReadonlySet<string | symbol> = new Set(['query', 'exec', 'sql', 'rollback'])
/** Matches a statement that begins or ends a transaction, after any comments. */
const TRANSACTION_CONTROL =
  /^(?:\s|--[^\n]*\n|\/\*(?:[^*]|\*(?!\/))*\*\/)*(BEGIN|START|COMMIT|END|ABORT|ROLLBACK(?!\s+(?:\w+\s+)?TO\b))\b/i

/**
 * Runs `effect` in a SQL transaction that also stores `key`, unless that key is stored already. Concurrent calls with one key wait for
 * each other. If `effect` throws, the transaction is rolled back, and a later call runs it again.
 *
 * @returns false if the key was stored, so that `effect` was not called
 * @throws ConfigError for an invalid key, a missing table, or a `BEGIN`, `COMMIT` or `ROLLBACK` in `effect`; MillraceError
 * `TRANSACTION_ABORTED` if `effect` has caught a SQL error; the errors of `effect` and of the driver
 */
export async function once<Client extends Sql>(
  pool: SqlPool<Client & SqlPoolClient> | PGliteDatabase<Client>,
  key: string,
  effect: (sql: Client) => unknown,
  options: OnceOptions = {},
): Promise<boolean> {
  const { table } = resolveOptions('once', ONCE_OPTIONS, options)
  requireDatabase('once', pool)
  // Drivers replace half of a surrogate pair, so two such keys could become one.
  if (typeof key !== 'string' || !/^[^\0]+$/.test(key) || !key.isWellFormed())
    throw new ConfigError(
      `the key of once must be text that is not empty and has no NUL, not ${typeof key === 'string' ? JSON.stringify(key) : typeof key}`,
    )
  const name = quoteTable(options.schema, table)
  const runUnlessStored = async (sql: Sql): Promise<boolean> => {
    const isNew = await insertKey(sql, name, key)
    if (isNew) await effect(withoutTransactionControl(sql) as never)
    return isNew
  }
  if (!isPool(pool)) return await pool.transaction(runUnlessStored)
  return await withClient(pool, undefined, async (sql) => {
    await query(sql, 'BEGIN')
    const isNew = await runUnlessStored(sql)
    // After a failed statement, PostgreSQL turns a COMMIT into a ROLLBACK without an error.
    if ((await query(sql, 'COMMIT')).command !== 'ROLLBACK') return isNew
    const message = `the transaction of once was rolled back, because its effect has caught a SQL error. Let the error pass, or use a savepoint`
    throw new MillraceError('TRANSACTION_ABORTED', message)
  })
}

/** An ORM's own transaction on this connection would commit the key too early, or roll it back and go on without it. */
function withoutTransactionControl(sql: Sql): Sql {
  const get = (_: Sql, name: string | symbol): unknown => {
    const member: unknown = Reflect.get(sql, name)
    if (typeof member !== 'function' || !STATEMENT_METHODS.has(name)) return member
    return (...args: unknown[]): unknown => {
      // `pg` also takes an object with the text, and PGlite a template.
      const { text = String(args[0]) } = Object(args[0]) as { readonly text?: string }
      const word = name === 'rollback' ? name : TRANSACTION_CONTROL.exec(text)?.[1]
      if (word === undefined) return member.apply(sql, args)
      throw new ConfigError(
        `the effect of once runs in a transaction already, and can't run ${word.toUpperCase()}: run its statements without a transaction of their own, or use a savepoint`,
      )
    }
  }
  return new Proxy(sql, { get })
}

async function insertKey(sql: Sql, table: string, key: string): Promise<boolean> {
  const statement = `INSERT INTO ${table} (key) VALUES ($1) ON CONFLICT (key) DO NOTHING RETURNING ${COMMIT_DURABLY}`
  try {
    return (await query(sql, statement, [key])).rows.length > 0
  } catch (error) {
    if (!isMissingTable(error)) throw error
    throw new ConfigError(
      `once needs its table: CREATE TABLE ${table} (key text PRIMARY KEY, done_at timestamptz NOT NULL DEFAULT now())`,
    )
  }
}
