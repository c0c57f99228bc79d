/**
 * Measures how many rows a second a relay moves from a full outbox to a topic, and how many PostgreSQL deletes and returns to the same
 * client in the same batches. The two take turns. Exits with 1 if a record is missing. Needs PostgreSQL.
 *
 *   node --conditions=source test/bench/outbox.ts [--rows 300000] [--value-bytes 200] [--batch-size 5000] [--rounds 5]
 */
import { availableParallelism } from 'node:os'
import pg from 'pg'
import { Consumer } from '@millrace/consumer-client'
import { Outbox } from '@millrace/postgres'
import { findPostgres, startPostgres } from '../rig/postgres.ts'
import { scriptArguments } from '../rig/script-arguments.ts'
import { millrace, requireLinux } from '../rig/system.ts'
import { check } from './verdict.ts'

const TOPIC = 'orders'
const PARTITIONS = 3

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    rows: { type: 'string', default: '300000' },
    'value-bytes': { type: 'string', default: '200' },
    'batch-size': { type: 'string', default: '5000' },
    rounds: { type: 'string', default: '5' },
  },
})
const [rows, valueBytes, batchSize, rounds] = [
  flags.rows,
  flags['value-bytes'],
  flags['batch-size'],
  flags.rounds,
].map(Number) as [number, number, number, number]
const outbox = new Outbox({ name: 'bench' })

/** @returns rows per second, from the commit that fills the table until `drain` resolves */
async function measure(pool: pg.Pool, drain: () => Promise<void>): Promise<number> {
  const fill = `INSERT INTO bench_outbox (topic, key, value)
    SELECT $1, convert_to('key-' || n % 1000, 'UTF8'), convert_to(rpad(md5(n::text), $2, 'x'), 'UTF8') FROM generate_series(1, $3) n`
  await pool.query('TRUNCATE bench_outbox')
  await pool.query(fill, [TOPIC, valueBytes, rows])
  await pool.query('CHECKPOINT')
  const startedMs = performance.now()
  await drain()
  return (1000 * rows) / (performance.now() - startedMs)
}

async function deleteAll(pool: pg.Pool): Promise<void> {
  const text = `DELETE FROM bench_outbox WHERE seq = ANY (ARRAY(SELECT seq FROM bench_outbox ORDER BY seq LIMIT $1)) RETURNING *`
  while ((await pool.query(text, [batchSize])).rows.length > 0);
}

/** Includes the relay's start and recovery. */
async function relayAll(pool: pg.Pool, bootstrap: string): Promise<void> {
  await using relay = outbox.relay({ bootstrap, pool, batchSize })
  const last = 'SELECT max(seq) AS seq FROM bench_outbox'
  const { seq } = (await pool.query(last)).rows[0]
  while ((await pool.query('SELECT FROM bench_outbox WHERE seq = $1', [seq])).rows.length > 0)
    await Promise.race([relay.done, new Promise((resolve) => setTimeout(resolve, 20))])
}

requireLinux()
await using stack = new AsyncDisposableStack()
const { port } = stack.use(await startPostgres(findPostgres() ?? process.exit(1), { fsync: true }))
const pool = stack.adopt(new pg.Pool({ host: '127.0.0.1', port, user: 'postgres' }), (own) => own.end())
const system = stack.adopt(await millrace('commit').start(), (own) => own.stop())
await system.createTopic(TOPIC, PARTITIONS)
await pool.query(outbox.ddl())
console.log(
  `${rows} rows of ${valueBytes} B in batches of ${batchSize}: acks=all, one broker, flush.policy=commit, ${PARTITIONS} partitions, PostgreSQL with fsync, ${availableParallelism()} cores`,
)
const ratios: number[] = []
for (let round = 0; round < rounds; round++) {
  const deleted = await measure(pool, () => deleteAll(pool))
  const relayed = await measure(pool, () => relayAll(pool, system.bootstrap))
  ratios.push(relayed / deleted)
  console.log(
    `DELETE … RETURNING ${deleted.toFixed(0)} rows/s, relay ${relayed.toFixed(0)} rows/s: ${ratios.at(-1)!.toFixed(2)}×`,
  )
}
console.log(`median ${ratios.toSorted((a, b) => a - b)[rounds >> 1]!.toFixed(2)}×`)

const consumer = stack.use(new Consumer({ bootstrap: system.bootstrap }))
let count = 0
const reader = consumer.read(TOPIC, { from: 'earliest', until: 'end' })
for await (const { key } of reader) if (key !== null) count++
check(count === rounds * rows, `${rounds * rows} rows became ${count} records`)
