/** Runs the worker of docs/build/postgres.md against PostgreSQL, with faults right after its SQL commits. */
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import type { AddressInfo, Server } from 'node:net'
import { join } from 'node:path'
import pg from 'pg'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { startCluster } from '../../packages/testkit/src/index.ts'
import { root } from '../rig/broker-process.ts'
import { GroupMember } from '../rig/group-member.ts'
import { findPostgres, startPostgres } from '../rig/postgres.ts'
import type { Postgres } from '../rig/postgres.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const [SCHEMA, WORKER, ID_KEY] = Array.from(
  readFileSync(join(root, 'docs/build/postgres.md'), 'utf8').matchAll(/^```(?:sql|js)\n(.*?)\n```$/gms),
  ([, code]) => code!,
) as [string, string, string]

const ORDERS = Array.from({ length: 120 }, (_, id) => ({
  key: `customer-${id % 20}`,
  value: { id, cents: 100 + id },
}))
const EXACT = Object.fromEntries(
  Array.from(
    Map.groupBy(ORDERS, ({ key }) => key),
    ([key, own]) => [key, sum(own.map(({ value }) => value.cents))],
  ),
)
/** The faults hit these SQL commits, counted from 1. */
const LOST_ANSWERS = [10, 11, 30, 90, 110]
const KILLS = [60]

interface Trial {
  readonly worker: string
  readonly lostAnswers?: readonly number[]
  readonly kills?: readonly number[]
  /** Orders that the shop sends a second time. */
  readonly resent?: typeof ORDERS
}

const programs = findPostgres()
let postgres: Postgres
let folder: string

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0)
}

/** Fails if the page has changed, so that the worker never dials the page's own addresses. */
function replaced(code: string, text: string, by: string): string {
  expect(code).toContain(text)
  return code.replace(text, () => by)
}

/** Passes everything on. When PostgreSQL confirms a commit, `isAnswerLost` may break the connection instead. */
async function startProxy(isAnswerLost: () => boolean): Promise<Server> {
  const proxy = createServer({ noDelay: true }, (worker) => {
    const database = connect({ host: '127.0.0.1', port: postgres.port, noDelay: true })
    const cut = (): void => [worker, database].forEach((socket) => socket.destroy())
    for (const socket of [worker, database]) socket.on('error', cut).on('close', cut)
    worker.pipe(database)
    database.on('data', (answer: Buffer) =>
      answer.includes('COMMIT\0') && isAnswerLost() ? cut() : worker.write(answer),
    )
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  return proxy
}

function saveWorker(code: string, bootstrap: string, proxy: Server): string {
  const { port } = proxy.address() as AddressInfo
  // As a static member, a killed worker gets its partitions back without waiting for its session to end.
  const options = `'${bootstrap}', groupInstanceId: 'worker', commitIntervalMs: 200`
  const placed = replaced(code, '127.0.0.1:5432/shop', `postgres@127.0.0.1:${port}/postgres`)
  const path = join(folder, 'worker.mjs')
  writeFileSync(path, replaced(placed, "'127.0.0.1:9092'", options))
  return path
}

/** Bills all orders, and returns each customer's balance. */
async function balancesAfter({
  worker,
  lostAnswers = [],
  kills = [],
  resent = [],
}: Trial): Promise<Record<string, number>> {
  await using stack = new AsyncDisposableStack()
  const sql = new pg.Client({ host: '127.0.0.1', port: postgres.port, user: 'postgres' })
  await sql.connect()
  stack.defer(() => sql.end())
  await sql.query(`DROP TABLE IF EXISTS effects, balances; ${SCHEMA}`)
  const cluster = stack.use(await startCluster())
  const { bootstrap } = cluster
  await cluster.createTopic('orders', { partitions: 2 })
  const records = [...ORDERS, ...resent].map(({ key, value }) => ({ key, value: JSON.stringify(value) }))
  await stack.use(new Producer({ bootstrap })).sendMany('orders', records)

  let commits = 0
  let killed: Promise<void> | null = null
  const proxy = stack.use(
    await startProxy(() => {
      if (kills.includes(++commits)) killed = member.kill()
      return killed !== null || lostAnswers.includes(commits)
    }),
  )
  const command = [process.execPath, '--conditions=source', saveWorker(worker, bootstrap, proxy)]
  let member = new GroupMember(command)
  stack.defer(() => member.kill())

  const admin = stack.use(new Admin({ bootstrap }))
  const isDone = async (): Promise<boolean> => {
    if (killed !== null) {
      await killed
      killed = null
      member = new GroupMember(command)
    }
    // This throws if the worker has ended by itself.
    expect(member.values).toEqual([])
    const offsets = await admin.listGroupOffsets('billing')
    return sum(offsets.map(({ offset }) => offset)) === records.length
  }
  await vi.waitUntil(isDone, { timeout: WAIT_MS, interval: 50 })
  await member.stop()
  expect(commits).toBeGreaterThanOrEqual(records.length + lostAnswers.length + kills.length)
  expect(await cluster.records('dlq.billing')).toEqual([])
  const { rows } = await sql.query('SELECT customer, cents FROM balances')
  return Object.fromEntries(rows.map(({ customer, cents }) => [customer, Number(cents)]))
}

describe.skipIf(programs === null)('docs/build/postgres.md', () => {
  beforeAll(async () => {
    postgres = await startPostgres(programs!)
    // Inside the repository, so that the worker's imports resolve.
    mkdirSync(join(root, '.cache'), { recursive: true })
    folder = mkdtempSync(join(root, '.cache/postgres-recipe-'))
    return async () => {
      rmSync(folder, { recursive: true })
      await postgres[Symbol.asyncDispose]()
    }
  })

  const faults = { lostAnswers: LOST_ANSWERS, kills: KILLS }

  it("with the order's id as the key, balances are exact despite lost answers, a kill and resent orders", async () => {
    expect(await balancesAfter({ worker: WORKER, ...faults, resent: ORDERS.slice(0, 10) })).toEqual(EXACT)
  })

  it("with the attempt's id as the key, balances are exact despite lost answers and a kill", async () => {
    const worker = replaced(WORKER, 'const key = `charge:${order.id}`', ID_KEY)
    expect(await balancesAfter({ worker, ...faults })).toEqual(EXACT)
  })

  it.each([
    ['a lost answer', { lostAnswers: LOST_ANSWERS }],
    ['a kill', { kills: KILLS }],
  ])('without the key, %s charges too much', async (_, fault) => {
    const worker = replaced(WORKER, '`charge:${order.id}`', 'crypto.randomUUID()')
    const balances = await balancesAfter({ worker, ...fault })
    expect(sum(Object.values(balances))).toBeGreaterThan(sum(Object.values(EXACT)))
  })
})
