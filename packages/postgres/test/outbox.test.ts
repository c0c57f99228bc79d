/** The outbox, its relay and `once`, with PGlite and a broker in this process. One file has them all, because PGlite starts slowly. */
import { PGlite } from '@electric-sql/pglite'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { Admin, json, string, topic } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { SchemaRegistry } from '@millrace/schemas'
import { startCluster } from '@millrace/testkit'
import type { TestCluster } from '@millrace/testkit'
import { PATIENT_CLIENT } from '../../../test/rig/patient-settings.ts'
import { recordSpans } from '../../../test/rig/recorded-spans.ts'
import { WAIT_MS } from '../../../test/rig/time-limits.ts'
import { volumeTest } from '../../../test/rig/volume.ts'
import { once, Outbox, outboxIdOf } from '../src/index.ts'
import type { OutboxOptions, RelayOptions } from '../src/index.ts'

let cluster: TestCluster
let db: PGlite
let count = 0
const { api, exporter } = recordSpans()

beforeAll(async () => {
  ;[cluster, db] = await Promise.all([startCluster(), PGlite.create()])
})
afterAll(() => Promise.all([cluster.close(), db.close()]))

/** An outbox with its tables, and a topic of the same name. */
async function setUp(options: Partial<OutboxOptions> = {}, configs: Record<string, string> = {}) {
  const name = `shop${++count}`
  const outbox = new Outbox({ name, ...options })
  const warnings: string[] = []
  const ignore = () => {}
  const log = { debug: ignore, info: ignore, error: ignore, warn: (_, text) => void warnings.push(text) }
  await db.exec(outbox.ddl())
  await cluster.createTopic(name, { partitions: 1, configs })
  const start = (more: Partial<RelayOptions> = {}) => {
    const { bootstrap } = cluster
    const relay = outbox.relay({ ...PATIENT_CLIENT, bootstrap, pool: db, log, pollIntervalMs: 20, ...more })
    onTestFinished(() => relay.close())
    return relay
  }
  const records = (wanted: number) => cluster.waitForRecords(name, wanted, { timeoutMs: WAIT_MS })
  const values = async (wanted: number) => (await records(wanted)).map(({ value }) => value)
  const send = async (...all: string[]) => {
    for (const value of all) await outbox.send(db, name, { key: 'k', value })
  }
  return { name, outbox, warnings, start, records, values, send }
}

async function readAll(name: string) {
  await using consumer = new Consumer({ ...PATIENT_CLIENT, bootstrap: cluster.bootstrap })
  return await Array.fromAsync(consumer.read(name, { from: 'earliest', until: 'end' }))
}

/** A database whose statements go through `intercept`. */
function intercepted(intercept: (text: string, run: () => Promise<unknown>) => Promise<unknown>) {
  return {
    transaction: db.transaction,
    query: (text, values) => intercept(text, () => db.query(text, values)),
  }
}

describe('send', () => {
  it('a committed message reaches its topic, and one that was rolled back does not', async () => {
    const { name, outbox, start, values } = await setUp()
    const typed = topic(name, { key: string(), value: json() })
    await db.transaction(async (sql) => {
      await outbox.send(sql, typed, { key: 'a', value: { cents: 1 } })
      await sql.rollback()
    })
    await db.transaction((sql) => outbox.send(sql, typed, { key: 'a', value: { cents: 2 } }))
    const relay = start()
    expect(await values(1)).toEqual(['{"cents":2}'])
    await expect
      .poll(() => relay.status())
      .toEqual({ backlog: 0, oldestAgeMs: 0, deadLetters: 0, isActive: true, error: null })
    await relay.close()
    await relay.done
  })

  it('keeps bytes, nulls, headers, the partition and the timestamp, in a schema with any name', async () => {
    await db.exec(`CREATE SCHEMA "a""; b'$1"`)
    const { outbox, start } = await setUp({ schema: `a"; b'$1` })
    await cluster.createTopic('fields', { partitions: 3 })
    const bytes = Buffer.from([0, 255, 39, 92])
    const headers = [
      ['a', "'); --\0é"],
      ['a', bytes],
      ['empty', Buffer.alloc(0)],
      ['null', null],
    ] as const
    const passedOn = { 'millrace.outbox.id': 'of another row' }
    await outbox.send(db, 'fields', {
      key: bytes,
      value: '',
      headers,
      partition: 2,
      timestamp: 1_700_000_000_001,
    })
    await outbox.send(db, 'fields', { value: null, headers: passedOn, partition: 2 })
    start()
    await cluster.waitForRecords('fields', 2, { timeoutMs: WAIT_MS })
    const [first, second] = await readAll('fields')
    expect(first).toMatchObject({
      key: bytes,
      value: Buffer.alloc(0),
      partition: 2,
      timestamp: 1_700_000_000_001,
    })
    expect(first!.headers.slice(0, -1).map(({ key, value }) => [key, value])).toEqual(
      headers.map(([key, value]) => [key, value === null ? null : Buffer.from(value)]),
    )
    expect(second).toMatchObject({ key: null, value: null, headers: [{ key: 'millrace.outbox.id' }] })
    expect(second!.timestamp).toBeGreaterThan(first!.timestamp)
    expect(outboxIdOf(second!)).toMatch(/^[\da-f-]{36}$/)
    expect(() => outboxIdOf({ headers: [] })).toThrow('does not come from outbox.send')
  })

  it('inserts before it returns, so a call without await is still part of the transaction', async () => {
    const texts: string[] = []
    const sending = new Outbox({ name: 'a' }).send({ query: async (text) => texts.push(text) }, 't', {
      value: '',
    })
    expect(texts).toHaveLength(1)
    await sending
  })

  it('rejects a pool, a bad topic, a bad or large value and a missing table, and stores nothing', async () => {
    const { name, outbox } = await setUp({ messageBytesMax: 1000 })
    const validate = async () => ({ issues: [{ message: 'too cheap' }] })
    const checked = topic(name, { value: json({ '~standard': { version: 1, vendor: 'test', validate } }) })
    await expect(outbox.send(new pg.Pool() as never, name, { value: '' })).rejects.toThrow('takes no pool')
    await expect(outbox.send(name as never, name, { value: '' })).rejects.toThrow('first argument')
    await expect(outbox.send(db, 'a b', { value: '' })).rejects.toThrow('not a legal topic name')
    await expect(outbox.send(db, `millrace-outbox.${name}`, { value: '' })).rejects.toThrow('of your own')
    await expect(outbox.send(db, name, [] as never)).rejects.toThrow('one record')
    await expect(outbox.send(db, checked, { value: 1 })).rejects.toThrow('too cheap')
    await expect(outbox.send(db, name, { value: 'é'.repeat(500) })).rejects.toMatchObject({
      code: 'MESSAGE_TOO_LARGE',
    })
    await expect(new Outbox({ name: 'none' }).send(db, name, { value: '' })).rejects.toThrow('outbox.ddl()')
    expect((await db.query(`SELECT FROM ${name}_outbox`)).rows).toEqual([])
    for (const bad of ['', 'a"b', 'a'.repeat(41)])
      expect(() => new Outbox({ name: bad })).toThrow('name must be up to 40 letters')
  })

  it('a registry serde gets its schema id from the option cluster, or says that it needs one', async () => {
    const { name, outbox, start, records } = await setUp({
      cluster: { ...PATIENT_CLIENT, bootstrap: cluster.bootstrap },
    })
    const typed = topic(name, { value: new SchemaRegistry().avro('string') })
    await expect(new Outbox({ name }).send(db, typed, { value: 'a' })).rejects.toThrow(
      'cluster: { bootstrap }',
    )
    await outbox.send(db, typed, { value: 'a' })
    start()
    await records(1)
    expect(await cluster.records(typed)).toMatchObject([{ value: 'a' }])
  })

  it("the record has the trace context of send, not the relay's", async () => {
    const { name, start, records, send } = await setUp({ tracing: api })
    await send('a')
    start()
    const [span] = exporter.getFinishedSpans()
    expect(span!.name).toContain(name)
    expect((await records(1))[0]!.headers['traceparent']).toContain(span!.spanContext().spanId)
  })

  it('row returns what an insert of your own needs', async () => {
    const { name, outbox, start, values } = await setUp()
    const row = await outbox.row(name, { key: 'k', value: 'a' })
    const columns = Object.keys(row).map((column) => `"${column}"`)
    await db.query(
      `INSERT INTO ${name}_outbox (${columns.join()}) VALUES ($1, $2, $3, $4, $5, $6)`,
      Object.values(row),
    )
    start()
    expect(await values(1)).toEqual(['a'])
  })
})

describe('schedule', () => {
  it('a worker gets a scheduled job, but no cancelled one, and no row id that occurrences would share', async () => {
    const { name, outbox, start } = await setUp()
    const { id } = await outbox.schedule(db, name, { value: 'cancelled' }, { delayMs: 0, id: 'same' })
    await outbox.cancelScheduled(db, name, id)
    await outbox.schedule(db, name, { key: 'k', value: 'due' }, { delayMs: 1 })
    await expect(outbox.schedule(db, name, { value: '' }, { delay: 1 } as never)).rejects.toThrow(
      'no option delay',
    )
    const relay = start()
    await expect.poll(async () => (await relay.status()).backlog).toBe(0)
    await using consumer = new Consumer({ ...PATIENT_CLIENT, bootstrap: cluster.bootstrap, group: name })
    const jobs: string[] = []
    consumer.work(name, ({ key, value }) => void jobs.push(`${String(key)} ${String(value)}`))
    await expect.poll(() => jobs).toEqual(['k due'])
    expect((await cluster.records(name))[0]!.headers).not.toHaveProperty(['millrace.outbox.id'])
  })
})

describe('relay', () => {
  it('a successor does not repeat rows that were sent but not deleted, and sends new rows with their numbers', async () => {
    const { name, outbox, start, values, send } = await setUp()
    const first = start()
    await send('claim')
    await values(1)
    await first.close()
    await send('a', 'b')
    let deletes = 0
    const second = start({
      pool: intercepted((text, run) =>
        text.includes('deleted AS') && ++deletes > 1 ? Promise.reject(new Error('down')) : run(),
      ),
    })
    await values(3)
    await second.close()
    await db.exec(
      `ALTER TABLE ${name}_outbox DROP CONSTRAINT ${name}_outbox_pkey, ALTER seq RESTART 2; ${outbox.ddl()}`,
    )
    await send('c')
    const third = start()
    await expect.poll(async () => (await third.status()).backlog).toBe(0)
    expect(await values(4)).toEqual(['claim', 'a', 'b', 'c'])
  })

  it('one of two relays is active, and the other takes over', async () => {
    const { start, values, send } = await setUp()
    const relays = [start({ batchSize: 2 }), start({ batchSize: 2 })]
    await send('a', 'b', 'c')
    await values(3)
    const findActive = async () =>
      (await Promise.all(relays.map((each) => each.status()))).map(({ isActive }) => isActive)
    await expect.poll(async () => (await findActive()).filter(Boolean)).toHaveLength(1)
    await relays[(await findActive()).indexOf(true)]!.close()
    await send('d')
    expect(await values(4)).toEqual(['a', 'b', 'c', 'd'])
  })

  volumeTest('a relay that has lost its database lets another one publish', async () => {
    const { start, values, send, warnings } = await setUp()
    let isDown = false
    start({ pool: intercepted((_, run) => (isDown ? Promise.reject(new Error('no route')) : run())) })
    await send('a')
    await values(1)
    isDown = true
    start()
    await send('b')
    expect(await values(2)).toEqual(['a', 'b'])
    expect(warnings).toEqual([expect.stringContaining('no route')])
  })

  it("does not send what the application's open transaction on PGlite's only connection has written", async () => {
    const { start, values, send } = await setUp()
    let polls = 0
    start({ pool: intercepted((_, run) => run().finally(() => polls++)) })
    await send('a')
    await values(1)
    await db.query('BEGIN')
    await send('rolled back')
    const before = polls
    await expect.poll(() => polls).toBeGreaterThan(before + 3)
    await db.query('ROLLBACK')
    await send('b')
    expect(await values(2)).toEqual(['a', 'b'])
  })

  it('wake ends the pause between polls', async () => {
    const { name, outbox, start } = await setUp()
    let polls = 0
    const relay = start({
      pool: intercepted((text, run) => {
        // Without these calls, the pauses before the fortieth poll would add up to years.
        if (text.includes('writable') && ++polls < 40) relay.wake()
        return run()
      }),
      pollIntervalMs: 2 ** 31 - 1,
    })
    await expect.poll(() => polls).toBe(40)
    await outbox.send(db, name, { value: 'a' })
    relay.wake()
    await cluster.waitForRecords(name, 1, { timeoutMs: WAIT_MS })
  })

  it('a deletion compares with a constant array, so its time is linear in the size of the batch', async () => {
    const { start, send } = await setUp()
    const plans: string[] = []
    const query = async (text: string, values: unknown[]) => {
      if (text.includes('deleted AS'))
        plans.push(JSON.stringify((await db.query(`EXPLAIN ${text}`, values)).rows))
      return await db.query(text, values)
    }
    await send('a', 'b')
    start({ pool: { transaction: db.transaction, query } })
    await expect.poll(() => plans.join()).toMatch(/id = ANY \('\{[^']+\}'::uuid\[\]\)/)
  })

  volumeTest('a batch ends after 4 MiB, and takes a larger row', async () => {
    const limit = 6_000_000
    const { start, send, name } = await setUp(
      { messageBytesMax: limit },
      { 'max.message.bytes': String(limit) },
    )
    await send('a'.repeat(5_000_000), 'b', 'c')
    const sizes: number[] = []
    const relay = start({
      pool: intercepted(async (text, run) => {
        const result = (await run()) as { rows: unknown[] }
        if (text.includes('writable') && result.rows.length > 0) sizes.push(result.rows.length)
        return result
      }),
    })
    await expect.poll(async () => (await relay.status()).backlog).toBe(0)
    expect(sizes).toEqual([1, 2])
    expect(await readAll(name)).toHaveLength(3)
  })

  it('a rejected row holds up later rows, is named, and is sent once the topic accepts it', async () => {
    const { name, start, values, send, warnings } = await setUp({}, { 'max.message.bytes': '1000' })
    await send('a', 'b'.repeat(2000), 'c')
    await db.exec(`UPDATE ${name}_outbox SET created_at = now() - interval '100 seconds'`)
    const relay = start()
    await expect.poll(() => relay.status()).toMatchObject({ backlog: 2, error: { code: 'OUTBOX_BLOCKED' } })
    const { rows } = await db.query<{ id: string }>(`SELECT id FROM ${name}_outbox ORDER BY seq`)
    expect(warnings.join()).toMatch(new RegExp(`row ${rows[0]!.id} .*MESSAGE_TOO_LARGE`))
    expect(await relay.metrics()).toMatch(
      new RegExp(`^millrace_outbox_oldest_row_seconds{outbox="${name}"} \\d{3}`, 'm'),
    )
    await using admin = new Admin({ ...PATIENT_CLIENT, bootstrap: cluster.bootstrap })
    await admin.alterConfigs([{ type: 'topic', name, set: { 'max.message.bytes': '9000' } }])
    expect(await values(3)).toEqual(['a', 'b'.repeat(2000), 'c'])
  })

  it("with 'dead-letter', rejected rows move to the second table, but not those of a missing topic", async () => {
    const { name, outbox, start, values, send } = await setUp({}, { 'max.message.bytes': '1000' })
    await send('a', 'b'.repeat(2000))
    await outbox.send(db, name, { value: 'no partition', partition: 7 })
    await db.query(`INSERT INTO ${name}_outbox (topic, headers) VALUES ($1, '{'), ($1, '[[1, "a"]]')`, [name])
    await send('c')
    await outbox.send(db, 'missing', { value: 'waits' })
    const relay = start({
      onFailure: 'dead-letter',
      allowAutoTopicCreation: false,
      unknownTopicTimeoutMs: 100,
    })
    await expect
      .poll(() => relay.status())
      .toMatchObject({ backlog: 1, deadLetters: 4, error: { code: 'OUTBOX_BLOCKED' } })
    expect(await values(2)).toEqual(['a', 'c'])
    const { rows } = await db.query(`SELECT error FROM ${name}_outbox_dead_letters ORDER BY seq LIMIT 2`)
    expect(rows).toEqual(
      ['MESSAGE_TOO_LARGE', 'no partition 7'].map((text) => ({ error: expect.stringContaining(text) })),
    )
  })

  it('a restored row that is a dead letter already holds up nothing', async () => {
    const { name, start, values, send } = await setUp({}, { 'max.message.bytes': '1000' })
    await send('a'.repeat(2000), 'b')
    await db.exec(`INSERT INTO ${name}_outbox_dead_letters SELECT *, 'old' FROM ${name}_outbox WHERE seq = 1`)
    start({ onFailure: 'dead-letter' })
    expect(await values(1)).toEqual(['b'])
  })

  it('the relay of another database with the same name stops, and sends nothing', async () => {
    const { name, start, values, send } = await setUp()
    start()
    await send('a')
    await values(1)
    const staging = new Outbox({ name, schema: 'staging' })
    await db.exec(`CREATE SCHEMA staging; ${staging.ddl()}`)
    await staging.send(db, name, { value: 'of staging' })
    const { done } = staging.relay({ ...PATIENT_CLIENT, bootstrap: cluster.bootstrap, pool: db })
    await expect(done).rejects.toMatchObject({ code: 'OUTBOX_MISMATCH' })
    await send('b')
    expect(await values(2)).toEqual(['a', 'b'])
  })

  it('a row that has waited for longer than the retention gets the time of its publication', async () => {
    const { name, start, records, send } = await setUp()
    await send('a')
    await db.exec(`UPDATE ${name}_outbox SET created_at = now() - interval '8 days'`)
    const startedAt = Date.now()
    start()
    await records(1)
    expect((await readAll(name))[0]!.timestamp).toBeGreaterThan(startedAt - 3_600_000)
  })

  it('a deleted checkpoint topic comes back compacted, and a missing target is created', async () => {
    const { name, outbox, start, values, send } = await setUp()
    const first = start({ unknownTopicTimeoutMs: 100 })
    await send('a')
    await expect.poll(async () => (await first.status()).backlog).toBe(0)
    await using admin = new Admin({ ...PATIENT_CLIENT, bootstrap: cluster.bootstrap })
    await admin.deleteTopics([`millrace-outbox.${name}`])
    await send('b')
    await values(2)
    await first.close()
    const { done } = start()
    await outbox.send(db, `${name}-new`, { value: 'c' })
    await Promise.race([done, cluster.waitForRecords(`${name}-new`, 1, { timeoutMs: WAIT_MS })])
    expect(await values(2)).toEqual(['a', 'b'])
  })

  volumeTest(
    'a standby says that the relay of a copy is active, and a new id in the copy stops that relay',
    async () => {
      const { name, start, values, send } = await setUp()
      const staging = new Outbox({ name, schema: 'copy' })
      await db.exec(`CREATE SCHEMA copy; ${staging.ddl()}`)
      await db.exec(`UPDATE copy.${name}_outbox_id SET id = (SELECT id FROM public.${name}_outbox_id)`)
      const { bootstrap } = cluster
      const ofCopy = staging.relay({
        ...PATIENT_CLIENT,
        bootstrap,
        pool: db,
        pollIntervalMs: 20,
        clientId: 'a',
      })
      await staging.send(db, name, { value: 'of the copy' })
      await values(1)
      const relay = start({ clientId: 'b' })
      await send('a')
      await db.exec(`UPDATE ${name}_outbox SET created_at = now() - interval '100 seconds'`)
      await expect
        .poll(async () => (await relay.status()).error?.message)
        .toContain('a copy of this database')
      await db.exec(`UPDATE copy.${name}_outbox_id SET id = gen_random_uuid()`)
      await expect(ofCopy.done).rejects.toMatchObject({ code: 'OUTBOX_MISMATCH' })
      expect(await values(2)).toEqual(['of the copy', 'a'])
      await expect.poll(() => relay.status()).toMatchObject({ isActive: true, error: null })
    },
  )

  it('a row that no relay could send is rejected at its insert', async () => {
    const { name } = await setUp()
    const insert = `INSERT INTO ${name}_outbox (topic, value) VALUES ('t', repeat('a', 34000000)::bytea)`
    await expect(db.query(insert)).rejects.toThrow('at_most_32_mib')
  })

  it('does not start without its tables, with a single client, or with a topic that retention empties', async () => {
    const { name, start } = await setUp()
    const { done } = new Outbox({ name: 'none' }).relay({ bootstrap: cluster.bootstrap, pool: db })
    await expect(done).rejects.toThrow('outbox.ddl()')
    expect(() => start({ pool: new pg.Client() as never })).toThrow('needs a pg.Pool')
    expect(() => start({ onFailure: 'skip' as never })).toThrow('onFailure')
    expect(() => start({ compression: 'zip' as never })).toThrow('compression')
    await cluster.createTopic(`millrace-outbox.${name}`)
    await expect(start().done).rejects.toThrow('cleanup.policy=compact')
  })
})

describe('once', () => {
  it('names the statement that creates its table, and then runs an effect once for each key', async () => {
    const error = await once(db, 'a', () => {}).catch((thrown: Error) => thrown)
    await db.exec(`${/CREATE TABLE.*/.exec(String(error))![0]}; CREATE TABLE charges (cents int)`)
    const charge = (key: string, cents: number) =>
      once(db, key, (sql) => sql.query('INSERT INTO charges VALUES ($1)', [cents]))
    expect(await Promise.all([charge("a'", 1), charge("a'", 2), charge('b', 3)])).toEqual([true, false, true])
    await expect(once(db, 'c', () => Promise.reject(new Error('later')))).rejects.toThrow('later')
    await expect(once(db, 'c', (sql) => sql.query('SELECT 1 / 0').catch(() => {}))).rejects.toThrow(/./)
    expect(await charge('c', 4)).toBe(true)
    expect((await db.query('SELECT sum(cents)::int FROM charges')).rows).toEqual([{ sum: 8 }])
  })

  it.each(['BEGIN', ' start transaction', 'commit;', '/** a */ END', '-- a\r\nRollback', { text: 'abort' }])(
    'rejects %j in an effect, which would part the effect from its key',
    async (statement) => {
      await db.exec('CREATE TABLE IF NOT EXISTS parted (key text PRIMARY KEY)')
      const calling = once(db, 'a', (sql) => sql.query(statement as string), { table: 'parted' })
      await expect(calling).rejects.toThrow('savepoint')
      expect((await db.query('SELECT FROM parted')).rows).toEqual([])
    },
  )

  it("rejects PGlite's other ways to end the transaction", async () => {
    await db.exec('CREATE TABLE ended (key text PRIMARY KEY)')
    for (const effect of [(sql) => sql.exec('COMMIT'), (sql) => sql.sql`COMMIT`, (sql) => sql.rollback()])
      await expect(once(db, 'a', effect, { table: 'ended' })).rejects.toThrow('savepoint')
    expect(await once(db, 'a', (sql) => sql.sql`SELECT ${1}::int`, { table: 'ended' })).toBe(true)
  })

  it('allows savepoints in an effect', async () => {
    await db.exec('CREATE TABLE saved (key text PRIMARY KEY)')
    const statements = ['SAVEPOINT a', 'ROLLBACK TO a', 'rollback  work to savepoint a', 'RELEASE a']
    const effect = (sql) => Promise.all(statements.map((text) => sql.query(text)))
    expect(await once(db, 'a', effect, { table: 'saved' })).toBe(true)
  })

  it.each(['', undefined, '\ud800', 'a\0'])('rejects the key %j', async (key) => {
    await expect(once(db, key!, () => {})).rejects.toThrow('the key of once')
  })
})
