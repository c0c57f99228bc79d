/** Runs the code of docs/build/outbox.md from the tarballs: with `pg`, Drizzle, Kysely and Prisma, its ACLs, its SQL and its alert. */
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pg from 'pg'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { Consumer } from '@millrace/consumer-client'
import { Outbox } from '@millrace/postgres'
import { startCluster, type TestCluster } from '@millrace/testkit'
import { codeBlocksOf } from '../../docs/.tools/markdown.ts'
import { root } from '../rig/broker-process.ts'
import { GroupMember } from '../rig/group-member.ts'
import { install, LIKE_NPM, pack, run } from '../rig/installed-packages.ts'
import { PATIENT_CLIENT } from '../rig/patient-settings.ts'
import { findPostgres, startPostgres } from '../rig/postgres.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { findTool } from '../rig/tool.ts'

const LIBRARIES = ['pg@8.23.1', 'drizzle-orm@0.45.4', 'kysely@0.29.10']
const PRISMA = ['prisma', '@prisma/client', '@prisma/adapter-pg'].map((name) => `${name}@7.10.1`)
const PRISMA_SCHEMA = `generator client {
  provider = "prisma-client"
  output = "./generated"
  importFileExtension = "ts"
}
datasource db {
  provider = "postgresql"
}
model orders {
  id String @id
  paid Boolean
}`
/** What each ORM's fragment takes from the application, and a text that only this fragment has. */
const ORMS = [
  {
    name: 'drizzle-orm',
    setUp: `const core = await import('drizzle-orm/pg-core')
      const db = (await import('drizzle-orm/node-postgres')).drizzle(pool)
      const orders = core.pgTable('orders', { id: core.text(), paid: core.boolean() })`,
  },
  {
    name: 'kysely',
    setUp: `const { Kysely, PostgresDialect } = await import('kysely')
      const db = new Kysely({ dialect: new PostgresDialect({ pool }) })`,
  },
  {
    name: 'prisma',
    setUp: `const { PrismaPg } = await import('@prisma/adapter-pg')
      const prisma = new (await import('./generated/client.ts')).PrismaClient({ adapter: new PrismaPg(pool) })`,
  },
]

const BLOCKS = codeBlocksOf(readFileSync(join(root, 'docs/build/outbox.md'), 'utf8')).map(({ code }) => code)
const programs = findPostgres()
const tarballs = pack()
const outbox = new Outbox({ name: 'shop' })
let folder: string
let cluster: TestCluster
let pool: pg.Pool
let url: string

const blockWith = (text: string): string => BLOCKS.find((code) => code.includes(text))!
const millrace = (): string => join(folder, 'node_modules/millrace/dist/main.js')

/** Fails if the page has changed, so that a program never dials the page's own addresses. */
function replaced(code: string, text: string, by: string): string {
  expect(code).toContain(text)
  return code.replace(text, () => by)
}

function save(name: string, text: string): string {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

async function paymentsOf(key: string): Promise<unknown[]> {
  return (await cluster.records('payments')).flatMap((record) => (record.key === key ? [record.value] : []))
}

describe.skipIf(programs === null)('docs/build/outbox.md', () => {
  beforeAll(async () => {
    const stack = new AsyncDisposableStack()
    folder = stack.adopt(mkdtempSync(join(tmpdir(), 'millrace-outbox-')), (path) =>
      rmSync(path, { recursive: true }),
    )
    const ours = ['millrace', '@millrace/postgres'].map((name) => `file:${tarballs.get(name)}`)
    await install(folder, 'pnpm', [...ours, ...LIBRARIES, ...PRISMA, ...LIKE_NPM])
    // These variables keep Prisma from looking for updates, and from downloading an engine that `generate` does not need.
    const env = { ...process.env, CHECKPOINT_DISABLE: '1', PRISMA_SCHEMA_ENGINE_BINARY: '/bin/false' }
    const generate = ['generate', '--schema', save('schema.prisma', PRISMA_SCHEMA)]
    await run(join(folder, 'node_modules/.bin/prisma'), generate, { cwd: folder, env })
    url = `postgres://postgres@127.0.0.1:${stack.use(await startPostgres(programs!)).port}/postgres`
    pool = stack.adopt(new pg.Pool({ connectionString: url }), (own) => own.end())
    cluster = stack.use(await startCluster())
    await cluster.createTopic('payments')
    return () => stack.disposeAsync()
  })

  it('the first program sends its payment and its reminder, and ends at SIGTERM', async () => {
    let code = replaced(BLOCKS[0]!, 'postgres://127.0.0.1:5432/shop', url)
    code = replaced(code, '127.0.0.1:9092', cluster.bootstrap)
    code = replaced(
      code,
      "await sql.query('COMMIT')",
      `${blockWith('outbox.schedule')}\nawait sql.query('COMMIT')`,
    )
    await using program = new GroupMember([process.execPath, save('first.mjs', code)])
    await expect.poll(() => paymentsOf('order-1')).toEqual(['{"cents":1200}'])
    await using consumer = new Consumer({ ...PATIENT_CLIENT, bootstrap: cluster.bootstrap })
    consumer.runScheduler('reminders')
    const reminders = await cluster.waitForRecords('reminders', 1, { timeoutMs: WAIT_MS })
    expect(reminders).toMatchObject([{ key: 'order-1', value: 'Rate your order' }])
    await program.stop()
    expect(program.errors).toBe('')
  })

  it.each(ORMS)(
    'with $name, the command sends a committed payment, and none that was rolled back',
    async ({ name, setUp }) => {
      await pool.query('INSERT INTO orders VALUES ($1, false)', [name])
      const fragment = blockWith(name)
      const start = `import { Outbox } from '@millrace/postgres'
      import { json, string, topic } from 'millrace'
      import pg from 'pg'
      const pool = new pg.Pool({ connectionString: '${url}', allowExitOnIdle: true })
      const payments = topic('payments', { key: string(), value: json() })
      const outbox = new Outbox({ name: 'shop' })
      const [id, cents] = ['${name}', Number(process.argv[2])]
      ${setUp}\n`
      const failing = fragment.trimEnd().replace(/\}\)$/, "throw new Error('declined') })")
      await expect(run(process.execPath, [save('failing.mjs', start + failing), '1'])).rejects.toThrow(
        'declined',
      )
      await run(process.execPath, [save('working.mjs', start + fragment), '2'])
      const command = [
        process.execPath,
        millrace(),
        'outbox',
        'relay',
        'shop',
        '--bootstrap',
        cluster.bootstrap,
      ]
      await using relay = new GroupMember(['env', `DATABASE_URL=${url}`, ...command])
      await expect.poll(() => paymentsOf(name)).toEqual(['{"cents":2}'])
      await relay.stop()
    },
  )

  it('without pg, the command says how to install it', async () => {
    const driver = join(folder, 'node_modules/pg')
    renameSync(driver, `${driver}-hidden`)
    onTestFinished(() => renameSync(`${driver}-hidden`, driver))
    const relaying = run(
      process.execPath,
      [millrace(), 'outbox', 'relay', 'shop', '--bootstrap', cluster.bootstrap],
      { env: { DATABASE_URL: url } },
    )
    await expect(relaying).rejects.toMatchObject({
      code: 2,
      stderr: expect.stringContaining('npm install pg'),
    })
  })

  it('the ACLs are enough for a relay, and the SQL sends a dead letter again', async () => {
    const secured = await startCluster({ secure: true })
    onTestFinished(() => secured.close())
    const { username, password, mechanism } = secured.admin.sasl as Record<string, string>
    const settings = [
      `bootstrap.servers=${secured.bootstrap}`,
      'security.protocol=SASL_SSL',
      `ssl.ca.location=${secured.caFile}`,
      `sasl.mechanism=${mechanism!.toUpperCase()}`,
      `sasl.username=${username}`,
      `sasl.password=${password}`,
    ]
    const config = save('admin.properties', settings.join('\n'))
    const user = await secured.addUser('relay')
    for (const line of blockWith('acl add').trim().split('\n'))
      await run(process.execPath, [millrace(), ...line.split(' ').slice(1), '--config', config])
    await secured.createTopic('payments')
    const sql = await pool.connect()
    await outbox.schedule(sql, 'payments', { value: 'later' }, { delayMs: 0 })
    await outbox.send(sql, 'payments', { value: 'again', partition: 5 }).finally(() => sql.release())
    await using relay = outbox.relay({ ...user, ...PATIENT_CLIENT, pool, onFailure: 'dead-letter' })
    await expect.poll(() => relay.status()).toMatchObject({ backlog: 0, deadLetters: 1 })
    await pool.query(`UPDATE shop_outbox_dead_letters SET "partition" = 0; ${blockWith('WITH moved')}`)
    expect(await secured.waitForRecords('payments', 1, { timeoutMs: WAIT_MS })).toMatchObject([
      { value: 'again' },
    ])
  })

  it('the alert fires for an old row and for a missing relay, and not for a healthy outbox', async ({
    skip,
  }) => {
    const promtool = findTool('promtool', 'prometheus') ?? skip()
    const metric = 'millrace_outbox_oldest_row_seconds{outbox="shop"}'
    const caseOf = (values: string, count: number) => ({
      interval: '1m',
      input_series: [{ series: metric, values }],
      promql_expr_test: [
        {
          expr: 'count(ALERTS{alertstate="firing"}) or vector(0)',
          eval_time: '10m',
          exp_samples: [{ labels: '{}', value: count }],
        },
      ],
    })
    const tests = [caseOf('0+60x10', 1), caseOf('0 stale', 1), caseOf('1+0x10', 0)]
    const rules = save('rules.yaml', blockWith('alert:'))
    await run(promtool, [
      'test',
      'rules',
      save('alert-test.yaml', JSON.stringify({ rule_files: [rules], tests })),
    ])
  })
})
