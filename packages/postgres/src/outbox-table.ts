/**
 * The SQL of an outbox: its tables, and every statement on them.
 *
 * Invariant: each statement of a relay is a transaction of its own, and none that locks rows returns much. So a frozen relay or a broker
 * outage holds no lock, and transaction pooling works.
 */
import { messageOf } from '@millrace/base'
import { ConfigError, MillraceError } from '@millrace/client'
import type { Checkpoint } from './core/checkpoint.ts'
import {
  COMMIT_DURABLY,
  isMissingTable,
  isPool,
  query,
  quoteTable,
  sqlStateOf,
  withClient,
} from './database.ts'
import type { Database, Sql } from './database.ts'
import type { OutboxRow, StoredRow } from './outbox-row.ts'

export interface TableNames {
  readonly rows: string
  readonly identity: string
  readonly deadLetters: string
}

export interface Backlog {
  /** The number of rows that wait to be published. */
  readonly backlog: number
  /** The age of the oldest of them, by the database's clock; 0 if there is none. */
  readonly oldestAgeMs: number
  /** The number of rows in the dead-letter table. */
  readonly deadLetters: number
}

/** What a relay does with the database. The simulator supplies its own. Methods reject with `OUTBOX_DATABASE`. */
export interface OutboxTable {
  readonly names: TableNames
  /** The random id that the DDL has given this outbox. */
  readId(signal: AbortSignal): Promise<string>
  /** The committed rows with the lowest `seq`, in that order. */
  readRows(limit: number, signal: AbortSignal): Promise<readonly StoredRow[]>
  /** Like `readRows`, but leaves out the checkpoint's rows. May return none, if that is no faster. */
  readAhead(limit: number, sending: Checkpoint, signal: AbortSignal): Promise<readonly StoredRow[]>
  /** Durably deletes the checkpoint's rows, or moves them to the dead-letter table. May be repeated. @returns how many there were */
  deleteRows(checkpoint: Checkpoint, signal: AbortSignal): Promise<number>
  readBacklog(signal: AbortSignal): Promise<Backlog>
}

/** A batch ends with the row that reaches this size. */
const BATCH_BYTES = 4 * 1024 * 1024
const MESSAGE_COLUMNS = 'topic, "partition", key, value, headers, "timestamp"'
/** Matches a checkpoint's rows. PostgreSQL 14 and newer hash a constant array. With a cast from text, they would parse it for each row. */
const IS_LISTED = 'seq BETWEEN $1 AND $2 AND id = ANY ($3::uuid[])'
/** The SQLSTATE classes for wrong credentials, database, schema, table and privileges. */
const PERMANENT_STATES = /^(?:28|3D|3F|42)...$/

/** @throws ConfigError */
export function tableNamesOf(name: string, schema: string | undefined): TableNames {
  return {
    rows: quoteTable(schema, `${name}_outbox`),
    identity: quoteTable(schema, `${name}_outbox_id`),
    deadLetters: quoteTable(schema, `${name}_outbox_dead_letters`),
  }
}

export function ddlOf({ rows, identity, deadLetters }: TableNames): string {
  const message = `topic text NOT NULL,
  "partition" integer,
  key bytea,
  value bytea,
  headers text,
  "timestamp" bigint,
  created_at timestamptz NOT NULL DEFAULT clock_timestamp()`
  // With a larger CACHE, each connection would take its own range of numbers, and a later row could get a lower one.
  return `CREATE TABLE IF NOT EXISTS ${rows} (
  seq bigint GENERATED ALWAYS AS IDENTITY (CACHE 1) PRIMARY KEY,
  id uuid NOT NULL DEFAULT gen_random_uuid(),
  ${message}
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000, autovacuum_vacuum_cost_delay = 0, vacuum_truncate = false);
CREATE TABLE IF NOT EXISTS ${deadLetters} (
  seq bigint NOT NULL,
  id uuid NOT NULL,
  ${message},
  error text NOT NULL
);
CREATE TABLE IF NOT EXISTS ${identity} (
  is_only_row boolean PRIMARY KEY DEFAULT true CHECK (is_only_row),
  id uuid NOT NULL DEFAULT gen_random_uuid()
);
INSERT INTO ${identity} DEFAULT VALUES ON CONFLICT DO NOTHING;
`
}

/** Passes the driver's errors on, because applications retry by their SQLSTATE. */
export async function insertRow(sql: Sql, names: TableNames, row: OutboxRow): Promise<void> {
  const values = [row.topic, row.partition, row.key, row.value, row.headers, row.timestamp]
  try {
    await sql.query(`INSERT INTO ${names.rows} (${MESSAGE_COLUMNS}) VALUES ($1, $2, $3, $4, $5, $6)`, values)
  } catch (error) {
    throw isMissingTable(error) ? new ConfigError(describeMissingTable(error)) : error
  }
}

export class PostgresTable implements OutboxTable {
  readonly names: TableNames
  readonly #database: Database

  constructor(database: Database, names: TableNames) {
    this.#database = database
    this.names = names
  }

  async readId(signal: AbortSignal): Promise<string> {
    const { identity } = this.names
    const [row] = await this.#query<{ id: string }>(`SELECT id FROM ${identity}`, [], signal)
    if (row !== undefined) return row.id
    throw new MillraceError('OUTBOX_DATABASE', `${identity} is empty: run all the SQL of outbox.ddl()`)
  }

  readRows(limit: number, signal: AbortSignal): Promise<readonly StoredRow[]> {
    return this.#select(`ORDER BY seq LIMIT $1`, [limit], signal)
  }

  /** On PGlite's only connection, the application can roll a deletion back. Only a read after the deletion shows that. */
  async readAhead(limit: number, sending: Checkpoint, signal: AbortSignal): Promise<readonly StoredRow[]> {
    if (!isPool(this.#database)) return []
    return await this.#select(
      `WHERE NOT (${IS_LISTED}) ORDER BY seq LIMIT $4`,
      [...valuesOf(sending), limit],
      signal,
    )
  }

  #select(lowest: string, values: unknown[], signal: AbortSignal): Promise<readonly StoredRow[]> {
    // The empty DELETE fails on a replica, which could still have sent rows, and without the privilege to delete them later.
    // PGlite has one connection. If the application has a transaction open on it, this statement would see uncommitted rows.
    const text = `WITH writable AS (DELETE FROM ${this.names.rows} WHERE false)
      SELECT seq::float8, id, topic, "partition", key, value, headers,
        coalesce("timestamp"::float8, floor(date_part('epoch', created_at) * 1000)) AS "timestamp"
      FROM (
        SELECT *, sum(coalesce(octet_length(key), 0) + coalesce(octet_length(value), 0) + coalesce(octet_length(headers), 0))
          OVER (ORDER BY seq ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS bytes_before
        FROM (SELECT * FROM ${this.names.rows} ${lowest}) AS lowest
      ) AS sized
      WHERE coalesce(bytes_before, 0) < ${BATCH_BYTES} AND (SELECT pg_current_xact_id_if_assigned()) IS NULL
      ORDER BY sized.seq`
    return this.#query(text, values, signal)
  }

  async deleteRows(checkpoint: Checkpoint, signal: AbortSignal): Promise<number> {
    const { rows, deadLetters } = this.names
    const values = valuesOf(checkpoint)
    let steps = `deleted AS (DELETE FROM ${rows} WHERE ${IS_LISTED} RETURNING seq)`
    if (checkpoint.rejection !== undefined) {
      const columns = `seq, id, ${MESSAGE_COLUMNS}, created_at`
      steps = `deleted AS (DELETE FROM ${rows} WHERE ${IS_LISTED} RETURNING *),
        moved AS (INSERT INTO ${deadLetters} (${columns}, error) SELECT ${columns}, $4::text FROM deleted)`
      values.push(checkpoint.rejection.replaceAll('\0', ''))
    }
    const text = `WITH ${steps} SELECT count(*)::float8 AS count, ${COMMIT_DURABLY} FROM deleted`
    return (await this.#query<{ count: number }>(text, values, signal))[0]!.count
  }

  async readBacklog(signal: AbortSignal): Promise<Backlog> {
    const text = `SELECT count(*)::float8 AS backlog,
        greatest(0, round(date_part('epoch', clock_timestamp() - min(created_at)) * 1000)) AS "oldestAgeMs",
        (SELECT count(*)::float8 FROM ${this.names.deadLetters}) AS "deadLetters"
      FROM ${this.names.rows}`
    return (await this.#query<Backlog>(text, [], signal))[0]!
  }

  async #query<Row>(text: string, values: unknown[], signal: AbortSignal): Promise<readonly Row[]> {
    const database = this.#database
    const run = async (sql: Sql): Promise<readonly Row[]> => (await query<Row>(sql, text, values)).rows
    try {
      return await (isPool(database) ? withClient(database, signal, run) : run(database))
    } catch (error) {
      const reason = isMissingTable(error)
        ? describeMissingTable(error)
        : messageOf(error) || sqlStateOf(error)
      const isRetriable = !PERMANENT_STATES.test(sqlStateOf(error))
      throw new MillraceError(
        'OUTBOX_DATABASE',
        `can't use ${this.names.rows}: ${reason}`,
        isRetriable,
        error,
      )
    }
  }
}

function valuesOf({ firstSeq, lastSeq, ids }: Checkpoint): unknown[] {
  return [firstSeq, lastSeq, `{${ids.join(',')}}`]
}

function describeMissingTable(error: unknown): string {
  return `${messageOf(error)}. Create the outbox's tables with the SQL of outbox.ddl()`
}
