/**
 * Two relays and concurrent writers on PostgreSQL, while relays, brokers and the database are killed and frozen. At the end, librdkafka
 * reads the topic with `read_committed`.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomInt, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { expect } from 'vitest'
import { Admin } from '@millrace/client'
import { Outbox } from '@millrace/postgres'
import { root } from '../../rig/broker-process.ts'
import { Cluster } from '../../rig/cluster.ts'
import { eventually } from '../../rig/eventually.ts'
import { FROM_SOURCES } from '../../rig/from-sources.ts'
import { bequeath } from '../../rig/last-will.ts'
import { PATIENT, PATIENT_CLIENT } from '../../rig/patient-settings.ts'
import type { Postgres } from '../../rig/postgres.ts'
import { runTool } from '../../rig/tool.ts'
import type { Trap } from './relay-process.ts'

export interface Brokers {
  readonly bootstrap: string
  readonly count: number
  /** Kills one broker, and starts it again. */
  crash(): Promise<void>
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void
}

export interface Trial {
  readonly brokers: Brokers
  readonly postgres: Postgres
  /** That of PostgreSQL, or of PgBouncer. */
  readonly port: number
  readonly kcat: string
  /** The id of a planted bug of test/sim/mutants/outbox-mutants.ts. */
  readonly mutant?: string
}

export interface Outcome {
  readonly committed: number
  readonly lost: number
  readonly repeated: number
  readonly uncommitted: number
  readonly keysOutOfOrder: number
}

export const EXACT = { lost: 0, repeated: 0, uncommitted: 0, keysOutOfOrder: 0 }
export const BROKER_SETTINGS = {
  'group.min.session.timeout.ms': 1000,
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
}

const TOPIC = 'entries'
const PARTITIONS = 3
const KEYS = 12
const WRITERS = 4
const FREEZE_MS = 2000
const outbox = new Outbox({ name: 'ledger' })

export async function startMillrace(count: number): Promise<Brokers & AsyncDisposable> {
  const cluster = await Cluster.start({
    brokers: count,
    combined: true,
    settings: { ...PATIENT, ...BROKER_SETTINGS },
  })
  const victim = cluster.brokers[0]!
  return {
    bootstrap: cluster.bootstrap,
    count,
    async crash() {
      await victim.kill()
      await victim.spawn()
      await victim.ready()
    },
    signal: (signal) => (signal === 'SIGSTOP' ? victim.pause() : victim.resume()),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  }
}

export async function runLedger(trial: Trial): Promise<Outcome> {
  const { brokers, postgres, port } = trial
  await using stack = new AsyncDisposableStack()
  const connectionString = `postgres://postgres@127.0.0.1:${port}/postgres`
  const pool = stack.adopt(new pg.Pool({ connectionString }), (own) => own.end())
  pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}))
  await pool.query(`DROP SCHEMA public CASCADE; CREATE SCHEMA public; ${outbox.ddl()}
    CREATE TABLE accounts AS SELECT 'key' || n AS key, 0 AS version FROM generate_series(1, ${KEYS}) n;
    CREATE TABLE entries (key text, version int, value text)`)
  const admin = stack.use(new Admin({ ...PATIENT_CLIENT, bootstrap: brokers.bootstrap }))
  await admin.createTopics([{ name: TOPIC, partitions: PARTITIONS, replicationFactor: brokers.count }])
  const relays = stack.use(new Relays([brokers.bootstrap, connectionString], trial.mutant))
  const writing = new AbortController()
  const writers = Promise.all(
    Array.from({ length: WRITERS }, (_, i) => write(pool, i === 0 ? 300 : 20, writing.signal)),
  )
  stack.defer(async () => void (writing.abort(), await writers))

  /** Resolves when a relay has published a new row. */
  const progress = async (value = 'progress', partition = 0): Promise<void> => {
    const { topic, key, value: bytes } = await outbox.row(TOPIC, { key: 'probe', value })
    const insert =
      'INSERT INTO ledger_outbox (topic, key, value, "partition") VALUES ($1, $2, $3, $4) RETURNING id'
    const { rows } = await eventually(() => pool.query(insert, [topic, key, bytes, partition]))
    await eventually(async () => {
      expect((await pool.query('SELECT FROM ledger_outbox WHERE id = $1', [rows[0].id])).rows).toEqual([])
    })
    expect(relays.failures).toEqual([])
  }
  const freeze = async (server: Pick<Brokers, 'signal'>): Promise<void> => {
    server.signal('SIGSTOP')
    await sleep(FREEZE_MS)
    server.signal('SIGCONT')
  }
  const faults = [
    () => relays.spring({ after: 'sent', signal: 'SIGKILL' }, progress),
    () => postgres.crash(),
    () => relays.spring({ after: 'read', signal: 'SIGSTOP' }, progress),
    () => brokers.crash(),
    () => relays.spring({ after: 'sent', signal: 'SIGSTOP' }, progress),
    () => freeze(postgres),
    () => freeze(brokers),
    () => Promise.all([relays.killAll(), postgres.crash()]),
  ]
  await progress()
  for (const fault of faults) await fault().then(() => progress())
  writing.abort()
  await writers
  for (let partition = 0; partition < PARTITIONS; partition++) await progress('end', partition)
  const { rows } = await pool.query('SELECT key, value FROM entries ORDER BY version')
  const read = await eventually(() => readTopic(trial))
  const outcome = compare(rows, read)
  if (outcome.lost > 0 && trial.mutant === undefined) await explainLoss(trial, pool, rows, read)
  return outcome
}

/** Holds each transaction open for a while, so that rows commit out of the order of their numbers. */
async function write(pool: pg.Pool, holdMsMax: number, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    let sql
    const [key, value] = [`key${1 + randomInt(KEYS)}`, randomUUID()]
    try {
      sql = await pool.connect()
      await sql.query('BEGIN')
      const update = 'UPDATE accounts SET version = version + 1 WHERE key = $1 RETURNING version'
      const { rows } = await sql.query(update, [key])
      await sql.query('INSERT INTO entries VALUES ($1, $2, $3)', [key, rows[0].version, value])
      await outbox.send(sql, TOPIC, { key, value })
      await sleep(randomInt(holdMsMax))
      await sql.query(randomInt(8) === 0 ? 'ROLLBACK' : 'COMMIT')
      sql.release()
    } catch {
      // The database is down. The table `entries` tells whether the transaction has committed.
      sql?.release(true)
      await sleep(100)
    }
  }
}

type Entry = { readonly key: string; readonly value: string }

async function readTopic({ kcat, brokers }: Trial): Promise<Entry[]> {
  const args = ['-b', brokers.bootstrap, '-C', '-e', '-q', '-t', TOPIC, '-f', '%k %s %p\\n']
  const { stdout } = await runTool(kcat, [...args, '-X', 'isolation.level=read_committed'])
  const lines = stdout.toString().split('\n').slice(0, -1)
  expect(new Set(lines.filter((line) => line.startsWith('probe end'))).size).toBe(PARTITIONS)
  return lines
    .map((line) => line.split(' '))
    .flatMap(([key, value]) => (key === 'probe' ? [] : [{ key: key!, value: value! }]))
}

/** Prints where the lost rows are: still in the table, in an aborted transaction, or nowhere. */
async function explainLoss(trial: Trial, pool: pg.Pool, committed: readonly Entry[], read: readonly Entry[]) {
  const found = new Set(read.map(({ value }) => value))
  const args = ['-b', trial.brokers.bootstrap, '-C', '-e', '-q', '-t', TOPIC, '-f', '%s %p@%o %T\n']
  const { stdout } = await runTool(trial.kcat, [...args, '-X', 'isolation.level=read_uncommitted'])
  const lines = stdout.toString().split('\n')
  const lost = committed.filter(({ value }) => !found.has(value))
  console.log('in the table:', (await pool.query('SELECT seq, created_at FROM ledger_outbox')).rows)
  console.log(
    'with read_uncommitted:',
    lost.map(({ key, value }) => `${key} ${lines.filter((line) => line.startsWith(value)).join()}`),
  )
}

function compare(committed: readonly Entry[], read: readonly Entry[]): Outcome {
  const [wanted, found] = [committed, read].map((entries) => new Set(entries.map(({ value }) => value)))
  const orderOf = (entries: readonly Entry[], key: string): string =>
    entries.flatMap((entry) => (entry.key === key ? [entry.value] : [])).join()
  const keys = [...new Set(committed.map(({ key }) => key))]
  return {
    committed: committed.length,
    lost: wanted!.difference(found!).size,
    repeated: read.length - found!.size,
    uncommitted: found!.difference(wanted!).size,
    keysOutOfOrder: keys.filter((key) => orderOf(committed, key) !== orderOf(read, key)).length,
  }
}

class Relays implements AsyncDisposable {
  /** The output of relays that have ended by themselves. */
  readonly failures: string[] = []
  readonly #start: () => ChildProcess
  #children: ChildProcess[]

  constructor(args: readonly string[], mutant: string | undefined) {
    const planting = mutant === undefined ? [] : ['--import', join(root, 'scripts/sim/with-mutant.ts')]
    const command = [...FROM_SOURCES, ...planting, join(import.meta.dirname, 'relay-process.ts'), ...args]
    this.#start = () => {
      const env = { ...process.env, SIM_MUTANT: mutant }
      const child = spawn(process.execPath, command, { env, stdio: ['ignore', 'ignore', 'pipe', 'ipc'] })
      const keep = bequeath(['kill', '-KILL', String(child.pid)], process.env)
      let output = ''
      child.stderr!.on('data', (text: Buffer) => (output += text.toString()))
      return child.on('exit', (code) => (keep(), code !== null && this.failures.push(output)))
    }
    this.#children = [this.#start(), this.#start()]
  }

  /** Kills or freezes the active relay, and brings it back once the other one has made progress. */
  async spring(trap: Trap, progress: () => Promise<void>): Promise<void> {
    const sprung = new AbortController()
    const waits = this.#children.map((child) => once(child, 'message', sprung).then(() => child))
    for (const child of this.#children) child.send(trap)
    const victim = await Promise.any(waits)
    sprung.abort()
    const other = this.#children.find((child) => child !== victim)!
    other.send('disarm')
    await progress()
    if (trap.signal === 'SIGSTOP') victim.kill('SIGCONT')
    else this.#children = [other, this.#start()]
  }

  async killAll(): Promise<void> {
    await this[Symbol.asyncDispose]()
    this.#children = [this.#start(), this.#start()]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#children.flatMap((child) => (child.kill('SIGKILL') ? [once(child, 'exit')] : [])))
  }
}
