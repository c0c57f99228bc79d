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
import { MESSAGE_BYTES_LIMIT } from './relay/relay-options.ts'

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

export interface OutboxState {
  /** The random id that the DDL has given this outbox. */
  readonly outboxId: string
  /** The age of the row with the lowest `seq`; 0 if there is none. */
  readonly firstAgeMs: number
}

/** What a relay does with the database. The simulator supplies its own. Methods reject with `OUTBOX_DATABASE`. */
export interface OutboxTable {
  readonly names: TableNames
  /** Unlike `readBacklog`, this does not scan the table. */
  readState(signal: AbortSignal): Promise<OutboxState>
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
const ROW_BYTES =
  'coalesce(octet_length(key), 0) + coalesce(octet_length(value), 0) + coalesce(octet_length(headers), 0)'
/** PostgreSQL lets a statement wait for a lock even after its client has left, so such statements could use up its connections. */
const LIMIT_LOCK_WAIT = "set_config('lock_timeout', '1s', true)"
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
  // Without the lock, concurrent runs fail in spite of IF NOT EXISTS. Without a primary key, logical replication forbids deletions.
  return `DO 'BEGIN PERFORM pg_advisory_xact_lock(hashtext(''millrace-outbox'')); END';
CREATE TABLE IF NOT EXISTS ${rows} (
  seq bigint GENERATED ALWAYS AS IDENTITY (CACHE 1) PRIMARY KEY,
  id uuid NOT NULL DEFAULT gen_random_uuid(),
  ${message},
  CONSTRAINT at_most_32_mib CHECK (${ROW_BYTES} <= ${MESSAGE_BYTES_LIMIT})
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000, autovacuum_vacuum_cost_delay = 0, vacuum_truncate = false);
CREATE TABLE IF NOT EXISTS ${deadLetters} (
  seq bigint NOT NULL,
  id uuid NOT NULL,
  ${message},
  error text NOT NULL,
  PRIMARY KEY (seq, id)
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
  /** Whether a statement has timed out, and may still wait for a lock on a table. */
  #mayBeLocked = false

  constructor(database: Database, names: TableNames) {
    this.#database = database
    this.names = names
  }

  async readState(signal: AbortSignal): Promise<OutboxState> {
    const { rows, identity } = this.names
    const selection = `coalesce((SELECT id::text FROM ${identity}), '') AS "outboxId",
      ${ageMsOf(`(SELECT created_at FROM ${rows} ORDER BY seq LIMIT 1)`)} AS "firstAgeMs"`
    const state = await this.#inspect<OutboxState>(selection, signal)
    if (state.outboxId !== '') return state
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
      SELECT seq::float8, id, topic, "partition", key, value, headers, "timestamp"::float8
      FROM (
        SELECT *, sum(${ROW_BYTES}) OVER (ORDER BY seq ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS bytes_before
        FROM (SELECT * FROM ${this.names.rows} ${lowest}) AS lowest
      ) AS sized
      WHERE coalesce(bytes_before, 0) < ${BATCH_BYTES} AND (SELECT pg_current_xact_id_if_assigned()) IS NULL
      ORDER BY sized.seq`
    return this.#query(text, values, signal)
  }

  async deleteRows(checkpoint: Checkpoint, signal: AbortSignal): Promise<number> {
    const { rows, deadLetters } = this.names
    const values = valuesOf(checkpoint)
    const deletion = `DELETE FROM ${rows} WHERE ${IS_LISTED} AND (SELECT ${LIMIT_LOCK_WAIT}) IS NOT NULL`
    let steps = `deleted AS (${deletion} RETURNING seq)`
    if (checkpoint.rejection !== undefined) {
      const columns = `seq, id, ${MESSAGE_COLUMNS}, created_at`
      steps = `deleted AS (${deletion} RETURNING *),
        moved AS (INSERT INTO ${deadLetters} (${columns}, error) SELECT ${columns}, $4::text FROM deleted ON CONFLICT DO NOTHING)`
      values.push(checkpoint.rejection.replaceAll('\0', ''))
    }
    const text = `WITH ${steps} SELECT count(*)::float8 AS count, ${COMMIT_DURABLY} FROM deleted`
    return (await this.#query<{ count: number }>(text, values, signal))[0]!.count
  }

  readBacklog(signal: AbortSignal): Promise<Backlog> {
    const selection = `count(*)::float8 AS backlog, ${ageMsOf('min(created_at)')} AS "oldestAgeMs",
        (SELECT count(*)::float8 FROM ${this.names.deadLetters}) AS "deadLetters"
      FROM ${this.names.rows}`
    return this.#inspect(selection, signal)
  }

  /** Selects one row. Fails if the table's rows may be hidden, because a full outbox would then look empty. */
  async #inspect<Row>(selection: string, signal: AbortSignal): Promise<Row> {
    const { rows } = this.names
    const text = `SELECT row_security_active($1::text) AS "isFiltered", ${selection}`
    const [found] = await this.#query<Row & { isFiltered: boolean }>(text, [rows], signal)
    const { isFiltered, ...row } = found!
    if (!isFiltered) return row as Row
    const problem = `row-level security can hide rows of ${rows} from the relay. Connect it as the table's owner, or as a role with BYPASSRLS`
    throw new MillraceError('OUTBOX_DATABASE', problem)
  }

  async #query<Row>(text: string, values: unknown[], signal: AbortSignal): Promise<readonly Row[]> {
    const database = this.#database
    const run = async (sql: Sql): Promise<readonly Row[]> => {
      // A statement locks its tables before it can set its own limit, so this takes two of them.
      if (this.#mayBeLocked) {
        const { rows, identity, deadLetters } = this.names
        await query(
          sql,
          `SELECT ${LIMIT_LOCK_WAIT}; DELETE FROM ${rows} USING ${identity}, ${deadLetters} WHERE false`,
        )
        this.#mayBeLocked = false
      }
      return (await query<Row>(sql, text, values)).rows
    }
    try {
      return await (isPool(database) ? withClient(database, signal, run) : run(database))
    } catch (error) {
      this.#mayBeLocked ||= signal.aborted && isPool(database)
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

function ageMsOf(time: string): string {
  return `greatest(0, round(date_part('epoch', clock_timestamp() - ${time}) * 1000))`
}

function valuesOf({ firstSeq, lastSeq, ids }: Checkpoint): unknown[] {
  return [firstSeq, lastSeq, `{${ids.join(',')}}`]
}

function describeMissingTable(error: unknown): string {
  return `${messageOf(error)}. Create the outbox's tables with the SQL of outbox.ddl()`
}
