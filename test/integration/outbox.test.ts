/** The outbox on PostgreSQL: the ledger under faults, the command, and what PGlite can't show. */
import { spawn } from 'node:child_process'
import { once as event } from 'node:events'
import { join } from 'node:path'
import pg from 'pg'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { once, Outbox } from '@millrace/postgres'
import { startCluster } from '@millrace/testkit'
import { root } from '../rig/broker-process.ts'
import { freePort } from '../rig/free-port.ts'
import { FROM_SOURCES } from '../rig/from-sources.ts'
import { PATIENT_CLIENT } from '../rig/patient-settings.ts'
import { findPostgres, type Postgres, startPostgres } from '../rig/postgres.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { findKcat } from '../rig/tool.ts'
import { EXACT, runLedger, startMillrace } from './outbox/ledger.ts'

const [programs, kcat] = [findPostgres(), findKcat()]
const log = { debug() {}, info() {}, warn() {}, error() {} }
let postgres: Postgres

function openPool(options: pg.PoolConfig = {}): pg.Pool {
  const pool = new pg.Pool({ host: '127.0.0.1', port: postgres.port, user: 'postgres', ...options })
  onTestFinished(() => pool.end())
  return pool
}

describe.skipIf(programs === null || kcat === null)('on PostgreSQL', () => {
  beforeAll(async () => {
    postgres = await startPostgres(programs!)
    return () => postgres[Symbol.asyncDispose]()
  })

  it('librdkafka reads exactly the committed rows, while relays, the broker and the database are killed and frozen', async () => {
    await using brokers = await startMillrace(1)
    const outcome = await runLedger({ brokers, postgres, port: postgres.port, kcat: kcat! })
    expect(outcome).toMatchObject(EXACT)
    expect(outcome.committed).toBeGreaterThan(0)
  })

  it('millrace outbox relay names what is missing, publishes, serves metrics, and ends cleanly', async () => {
    await using cluster = await startCluster()
    const [pool, outbox, port] = [openPool(), new Outbox({ name: 'command' }), await freePort()]
    const start = (DATABASE_URL: string) => {
      const args = [
        'outbox',
        'relay',
        'command',
        '--bootstrap',
        cluster.bootstrap,
        '--metrics-port',
        String(port),
      ]
      const env = { PATH: process.env['PATH'], DATABASE_URL }
      const child = spawn(
        process.execPath,
        [...FROM_SOURCES, join(root, 'packages/cli/src/main.ts'), ...args],
        { env },
      )
      onTestFinished(() => void child.kill('SIGKILL'))
      let errors = ''
      child.stderr.on('data', (text: Buffer) => (errors += text.toString()))
      return { child, ended: event(child, 'close').then(([code]) => ({ code, errors })) }
    }
    const url = `postgres://postgres@127.0.0.1:${postgres.port}/postgres`
    expect(await start('').ended).toEqual({ code: 2, errors: expect.stringContaining('DATABASE_URL') })
    expect(await start(url).ended).toEqual({ code: 1, errors: expect.stringContaining('outbox.ddl()') })
    await pool.query(outbox.ddl())
    await once(pool, 'a', () => {}).catch((error: Error) =>
      pool.query(/CREATE TABLE.*/.exec(error.message)![0]),
    )
    await once(pool, 'a', (sql) => outbox.send(sql, 'orders', { value: 'a' }))
    const { child, ended } = start(url)
    await cluster.waitForRecords('orders', 1, { timeoutMs: WAIT_MS })
    const scrape = async () => (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
    await expect.poll(scrape).toContain('millrace_outbox_oldest_row_seconds{outbox="command"} 0\n')
    child.kill('SIGTERM')
    expect(await ended).toEqual({ code: 0, errors: expect.not.stringMatching(/warning|error/i) })
  })

  it('a relay sends nothing from a read-only server, and leaves at most one statement waiting for a lock', async () => {
    await using cluster = await startCluster()
    const [pool, outbox] = [openPool(), new Outbox({ name: 'stuck' })]
    const options = { ...PATIENT_CLIENT, bootstrap: cluster.bootstrap, log }
    await pool.query(outbox.ddl())
    await pool.query("INSERT INTO stuck_outbox (topic, value) VALUES ('orders', 'a')")
    const onReplica = outbox.relay({
      ...options,
      pool: openPool({ options: '-c default_transaction_read_only=on' }),
    })
    await expect.poll(async () => (await onReplica.status()).error?.message).toContain('read-only')
    await onReplica.close()
    await expect(cluster.records('orders')).rejects.toThrow(/orders/)

    const locker = await pool.connect()
    await locker.query('BEGIN; LOCK stuck_outbox')
    const small = openPool({ max: 1 })
    await using relay = outbox.relay({ ...options, pool: small, requestTimeoutMs: 2000 })
    await expect.poll(() => relay.status().then(() => '', String)).toContain('lock timeout')
    const countWaiting = async () => (await pool.query('SELECT FROM pg_locks WHERE NOT granted')).rows.length
    const abandoned = await countWaiting()
    for (let i = 0; i < 4; i++) await expect(relay.status()).rejects.toThrow(/timeout/i)
    expect(await countWaiting()).toBeLessThanOrEqual(abandoned + 1)
    await locker.query('COMMIT').finally(() => locker.release())
    expect(await cluster.waitForRecords('orders', 1, { timeoutMs: WAIT_MS })).toMatchObject([{ value: 'a' }])
  })

  it('a relay waits only briefly for a locked row, and does not send it again', async () => {
    await using cluster = await startCluster()
    const [pool, outbox] = [openPool(), new Outbox({ name: 'held' })]
    await pool.query(`${outbox.ddl()} INSERT INTO held_outbox (topic, value) VALUES ('orders', 'a')`)
    const locker = await pool.connect()
    await locker.query('BEGIN; SELECT FROM held_outbox FOR UPDATE')
    await using relay = outbox.relay({ ...PATIENT_CLIENT, bootstrap: cluster.bootstrap, log, pool })
    await expect.poll(async () => (await relay.status()).error?.message).toContain('lock timeout')
    await locker.query('COMMIT').finally(() => locker.release())
    await expect.poll(async () => (await relay.status()).backlog).toBe(0)
    expect(await cluster.records('orders')).toMatchObject([{ value: 'a' }])
  })

  it('a relay from which row-level security could hide rows says so, and reports no backlog', async () => {
    await using cluster = await startCluster()
    const [pool, outbox] = [openPool(), new Outbox({ name: 'hidden' })]
    await pool.query(`${outbox.ddl()} CREATE USER app; GRANT USAGE ON SCHEMA public TO app;
      GRANT ALL ON ALL TABLES IN SCHEMA public TO app`)
    const warnings: string[] = []
    const options = {
      ...PATIENT_CLIENT,
      bootstrap: cluster.bootstrap,
      pool: openPool({ user: 'app', database: 'postgres' }),
      pollIntervalMs: 20,
      log: { ...log, warn: (_, text) => void warnings.push(text) },
    }
    await using running = outbox.relay(options)
    await expect.poll(() => running.status()).toMatchObject({ isActive: true })
    await pool.query('ALTER TABLE hidden_outbox ENABLE ROW LEVEL SECURITY')
    await expect(running.metrics()).rejects.toThrow('row-level security')
    await expect.poll(() => warnings.join()).toContain('row-level security')
    await expect(outbox.relay(options).done).rejects.toThrow('row-level security')
  })

  it('several instances can run the DDL at once, and its tables work under a publication', async () => {
    const [pool, outbox] = [openPool(), new Outbox({ name: 'racing' })]
    await Promise.all(Array.from({ length: 8 }, () => pool.query('SELECT pg_sleep(0.1)')))
    await Promise.all(Array.from({ length: 8 }, () => pool.query(outbox.ddl())))
    const tables = ['racing_outbox', 'racing_outbox_id', 'racing_outbox_dead_letters']
    await pool.query(`CREATE PUBLICATION racing FOR TABLE ${tables.join()}`)
    for (const table of tables)
      expect(await pool.query(`DELETE FROM ${table}`)).toMatchObject({ command: 'DELETE' })
  })

  it('once commits durably, runs concurrent calls once, and reports a rollback and a broken connection', async () => {
    const pool = openPool({ options: '-c synchronous_commit=off' })
    const options = { table: 'my "keys"' }
    await pool.query('CREATE TABLE "my ""keys""" (key text PRIMARY KEY)')
    const settings: string[] = []
    const record = async (sql: pg.PoolClient) =>
      settings.push((await sql.query('SHOW synchronous_commit')).rows[0].synchronous_commit)
    const swallow = (sql: pg.PoolClient) => sql.query('SELECT 1 / 0').catch(() => {})
    await expect(once(pool, 'a', swallow, options)).rejects.toMatchObject({ code: 'TRANSACTION_ABORTED' })
    const disconnect = (sql: pg.PoolClient) => sql.query('SELECT pg_terminate_backend(pg_backend_pid())')
    await expect(once(pool, 'a', disconnect, options)).rejects.toThrow('terminating')
    const results = await Promise.all([1, 2, 3].map(() => once(pool, 'a', record, options)))
    expect([results.filter(Boolean), settings]).toEqual([[true], ['on']])
  })
})
