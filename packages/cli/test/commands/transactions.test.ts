import { appendFileSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin } from '@millrace/client'
import { planAbort, reasonNotToAbort } from '@millrace/operations/transactions'
import { Producer } from '@millrace/producer-client'
import { RecordBatchBuilder } from '@millrace/record'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { callCli, wordsOf } from '../run-cli.ts'
import { openTransaction, transactionalTopic, whenStableAt } from '../transaction-rig.ts'
import { nothingToAbortError } from '../../src/commands/transaction-abort.ts'
import kafkajs from 'kafkajs'

const HANGING_PRODUCER = 4007
const folder = mkdtempSync(join(tmpdir(), 'millrace-transactions-'))
const segmentOf = (topic: string): string => join(folder, `${topic}-0`, `${'0'.repeat(20)}.log`)

/** A broker lets no transaction hang, so this one is written into the log while the broker is down. */
async function writeHangingTransaction(topic: string): Promise<void> {
  {
    await using first = await startEmbeddedServer({ settings: { 'log.dirs': folder } })
    await using creator = new Admin({ bootstrap: first.bootstrap })
    await creator.createTopics([{ name: topic, partitions: 1 }])
  }
  const builder = new RecordBatchBuilder({ maxBytes: 1000 })
  builder.tryAppend(Date.now(), null, 'hangs')
  const producer = { producerId: HANGING_PRODUCER, producerEpoch: 2, baseSequence: 0 }
  appendFileSync(
    segmentOf(topic),
    builder.build({ ...producer, isTransactional: true, partitionLeaderEpoch: 0 } as never),
  )
  for (const name of readdirSync(folder)) if (name.includes('clean')) rmSync(join(folder, name))
}

await writeHangingTransaction('stuck')
const server = await startEmbeddedServer({ settings: { 'log.dirs': folder } })
const { bootstrap } = server
const admin = new Admin({ bootstrap })
afterAll(async () => {
  await admin.close()
  await server.close()
  rmSync(folder, { recursive: true })
})
await transactionalTopic(bootstrap, 'paid')

const cli = (line: string) => callCli([...wordsOf(line), '--bootstrap', bootstrap])
async function json(line: string) {
  const { stdout, stderr } = await cli(`${line} --output json`)
  expect(stdout, stderr).not.toBe('')
  return JSON.parse(stdout)
}

test('a hanging transaction is listed, and gets a marker only when the user insists', async () => {
  const producer = `--producer ${HANGING_PRODUCER}`
  expect((await cli('transaction list')).stdout).toMatch(/- +4007 +hanging +\d+ s +stuck-0/)
  expect(await json(`transaction describe ${producer}`)).toMatchObject({
    transactionalId: null,
    partitions: [{ topic: 'stuck', partition: 0, startOffset: 0, waiting: 1, isHanging: true }],
  })
  expect((await cli(`transaction abort ${producer}`)).stdout).toContain(
    'would write an abort marker to stuck-0',
  )
  expect(await cli(`transaction abort ${producer} --execute`)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('--force'),
  })
  expect((await json('transaction list')).transactions).toHaveLength(1)
  expect(await json(`transaction abort ${producer} --execute --force`)).toMatchObject({
    fence: null,
    executed: true,
  })
  expect(await cli('transaction list')).toEqual({ code: 0, stdout: '', stderr: 'no open transactions\n' })
  expect((await cli('consume stuck --exit-at-end')).stdout).toBe('')
})

test('an open transaction is aborted by its coordinator, which fences the producer', async () => {
  await admin.createTopics([{ name: 'slow', partitions: 1 }])
  const commit = await openTransaction(bootstrap, 'worker-1', 'slow')
  expect((await cli('transaction list')).stdout).toMatch(/worker-1 +\d+ +open +\d+ s +slow-0/)
  expect((await cli('consume slow --exit-at-end')).stdout).toBe('')
  await admin.alterGroupOffsets('held', [{ topic: 'slow', partition: 0, offset: 0 }])
  expect((await cli('group describe held')).stdout.split('\n').slice(0, 2)).toEqual([
    'held is empty, with 0 members; it waits for an open transaction',
    'an open transaction holds back newer records in 1 partition: see `millrace transaction list`',
  ])
  const plan = await json('transaction abort worker-1')
  expect(plan).toMatchObject({ fence: 'worker-1', markers: [], executed: false })
  expect((await cli(`transaction describe --producer ${plan.transaction.producerId}`)).stdout).toContain(
    'the transaction of worker-1 is open',
  )
  expect(await cli('transaction abort worker-1 --execute')).toMatchObject({ code: 0 })
  await expect(commit()).rejects.toMatchObject({ code: 'PRODUCER_FENCED' })
  await whenStableAt(admin, 'slow', 2)
  expect((await json('transaction list')).transactions).toEqual([])
  expect((await cli('transaction list --all')).stdout).toContain('worker-1')
})

test.for([
  ['transaction abort paid --execute', 1, 'paid has no open transaction'],
  ['transaction describe nobody', 1, 'millrace transaction list'],
  ['transaction describe --producer 99999', 1, 'producer 99999 has no transaction'],
  ['transaction abort', 2, 'Give either'],
  ['transaction abort paid --producer 1', 2, 'Give either'],
] as const)('%s fails', async ([line, code, text]) => {
  expect(await cli(line)).toMatchObject({ code, stderr: expect.stringContaining(text) })
})

test('a transaction that is being committed gets no marker, nor does one whose coordinator may be down', () => {
  const report = { transactionalId: 'x', producerId: 1, state: 'PrepareCommit', hangingSince: null } as never
  const open = [{ producerId: 1, isHanging: false }] as never
  expect(planAbort(report, { open, unseen: [] })).toBeNull()
  expect(nothingToAbortError(report).message).toContain('already committing')
  const old = { transactionalId: null, hangingSince: 0 } as never
  const unseen = [{ topic: '__transaction_state', partition: 3 }]
  expect(reasonNotToAbort(old, { open, unseen }, 3_600_000)).toContain('no leader')
  expect(reasonNotToAbort(old, { open, unseen: [] }, 3_600_000)).toBeNull()
})

test("a group's lag leaves out markers and aborted records", async () => {
  const lags = []
  for (const offset of [0, 1, 2, 4, 7, 10]) {
    await admin.alterGroupOffsets('billing', [{ topic: 'paid', partition: 0, offset }])
    lags.push((await json('group describe billing')).partitions[0].lag)
  }
  expect(lags).toEqual([3, 2, 1, 1, 0, 0])
})

test('a group that commits in a transaction after the last record has read everything', async () => {
  await using producer = new Producer({ bootstrap, transactionalId: 'audit' })
  const member = { group: 'audit', memberId: '', generationId: -1, groupInstanceId: null }
  await producer.transaction(async (tx) =>
    tx.addOffsets({ ...member, offsets: [{ topic: 'paid', partition: 0, offset: 7 }] }),
  )
  await expect.poll(async () => (await admin.listGroupOffsets('audit'))[0]?.offset).toBe(7)
  expect((await cli('group describe audit')).stdout).toContain('it has read everything')
})

test('offsets in an open transaction are named by the group and by the transaction', async () => {
  await admin.createTopics([{ name: 'jobs', partitions: 3 }])
  await admin.alterGroupOffsets('blocked', [{ topic: 'jobs', partition: 0, offset: 0 }])
  const producer = new kafkajs.Kafka({
    brokers: [bootstrap],
    logLevel: 0,
    connectionTimeout: 30_000,
  }).producer({
    transactionalId: 'blocker',
  })
  await producer.connect()
  onTestFinished(() => producer.disconnect())
  const transaction = await producer.transaction()
  const partitions = [0, 1].map((partition) => ({ partition, offset: '0' }))
  await transaction.sendOffsets({ consumerGroupId: 'blocked', topics: [{ topic: 'jobs', partitions }] })

  const { stdout } = await cli('group describe blocked')
  expect(stdout).toContain('; it waits for an open transaction\n')
  expect(stdout).toContain('uncommitted offsets for 2 partitions')
  expect((await json('group describe blocked')).partitions).toMatchObject([
    { partition: 0, offset: 0, isPending: true },
    { partition: 1, offset: null, isPending: true },
  ])
  expect((await cli('transaction describe blocker')).stdout).toContain(
    'group blocked waits for uncommitted offsets in jobs-0 and 1 more',
  )
  await transaction.commit()
  await expect
    .poll(async () => (await cli('group describe blocked')).stdout)
    .toContain('it has read everything')
  expect((await json('transaction describe blocker')).groups).toEqual([])
})

test('consume ends at the markers, and log dump names them', async () => {
  expect((await cli('consume paid --exit-at-end')).stdout).toBe('a\nb\nc\n')
  expect((await cli('consume paid --exit-at-end --isolation-level read_uncommitted')).stdout).toBe(
    'a\nb\nx\nx\nc\nx\n',
  )
  const { stdout } = await callCli(['log', 'dump', '--records', segmentOf('paid')])
  expect(stdout.match(/\w+ marker/g)).toEqual([
    'commit marker',
    'abort marker',
    'commit marker',
    'abort marker',
  ])
  expect(stdout.match(/value=/g)).toHaveLength(6)
})
