import { Producer } from '@millrace/producer-client'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, expect, test } from 'vitest'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { ApplicationRig } from '../application-rig.ts'
import { inTerminal } from '../run-cli.ts'

const server = await startEmbeddedServer({ settings: PATIENT })
const rig = new ApplicationRig(server.bootstrap)
afterAll(async () => {
  for (const each of [rig, server]) await each.close()
})

const read = async (topic: string): Promise<string> => (await rig.succeeds(`consume ${topic} -e`)).stdout

test('a purge names the records and the groups that lack them, and needs a confirmation', async () => {
  await rig.create('orders', 'other')
  await rig.producer.sendMany(
    'orders',
    [0, 0, 0, 1].map((partition) => ({ partition, value: 'x' })),
  )
  const commit = (group: string, topic: string, offsets: number[]) =>
    rig.admin.alterGroupOffsets(
      group,
      offsets.map((offset, partition) => ({ topic, partition, offset })),
    )
  await Promise.all([
    commit('slow', 'orders', [1]),
    commit('done', 'orders', [3, 1]),
    commit('apart', 'other', [0]),
  ])
  const notes =
    'group slow has not read 3 records. It may stop at the gap until you run `millrace group reset-offsets slow --topic orders --to earliest --execute`\n'
  expect(await rig.cli('topic purge orders')).toEqual({
    code: 2,
    stdout: '',
    stderr: `error: this would delete 4 records of topic orders\n${notes}Nothing was deleted. Add --yes to confirm.\n`,
  })
  expect(JSON.parse((await rig.succeeds('topic purge orders --dry-run --output json')).stdout)).toMatchObject(
    {
      records: 4,
      purged: false,
      groups: [{ group: 'slow', unread: 3 }],
    },
  )
  expect(await read('orders')).toBe('x\n'.repeat(4))
  expect((await rig.succeeds('topic purge orders -y')).stdout).toBe(
    `deleted 4 records of topic orders\n${notes}`,
  )
  expect(await read('orders')).toBe('')
  expect((await rig.succeeds('topic purge orders')).stdout).toBe('topic orders has no records to delete\n')
})

test('an open transaction stays whole', async () => {
  await rig.create('paid')
  await using writer = new Producer({ bootstrap: server.bootstrap, transactionalId: 'payer' })
  await rig.producer.send('paid', { partition: 0, value: 'old' })
  await writer.transaction(async (transaction) => {
    await transaction.send('paid', { partition: 0, value: 'new' })
    expect((await rig.succeeds('topic purge paid -y')).stdout).toMatch(
      /^deleted 1 record .*\na transaction is open/,
    )
  })
  await expect.poll(() => read('paid')).toBe('new\n')
})

test('a compacted topic is rejected, with steps that work', async () => {
  await rig.succeeds('topic create prices -c cleanup.policy=compact')
  await rig.producer.send('prices', { key: 'tea', value: '3' })
  const { code, stderr } = await rig.cli('topic purge prices -y')
  expect([code, stderr]).toEqual([1, expect.stringContaining('topic prices is compacted')])
  await rig.follow(stderr, 'topic alter')
  expect((await rig.succeeds('topic purge prices -y')).stdout).toBe(
    'deleted up to 1 record of topic prices\n',
  )
})

test("an application's unfinished retries and its state are protected", async () => {
  await rig.retry('audit')
  await rig.count('transform', 'counter', 'a', { a: 1 })
  for (const [topic, problem] of [
    ['retry.audit.3600000', '1 unfinished message would be lost'],
    ['store.counter.counts', 'millrace group reset counter'],
  ] as const) {
    const { code, stderr } = await inTerminal(() => rig.cli(`topic purge ${topic}`))
    expect([code, stderr]).toEqual([1, expect.stringContaining(problem)])
  }
  expect((await rig.succeeds('topic purge retry.audit.3600000 --force -y')).stderr).toContain('warning:')
  expect(await read('retry.audit.3600000')).toBe('')
})

test('a stateful application continues after the command that the purge of its input names', async () => {
  await rig.count('transform', 'tally', 'a', { a: 1 })
  await rig.send('tally', 'aa')
  const { stdout } = await rig.succeeds('topic purge tally-in -y')
  {
    await using run = rig.startCounter('transform', 'tally')
    await expect(run.done).rejects.toThrow('tally-in')
  }
  await rig.follow(stdout, 'group reset-offsets')
  await rig.count('transform', 'tally', 'a', { a: 2 })
})

test('a stateful application is named even if only aborted records follow its offset', async () => {
  await rig.count('transform', 'sums', 'a', { a: 1 })
  await using writer = new Producer({ bootstrap: server.bootstrap, transactionalId: 'undoer' })
  const aborted = writer.transaction(async (transaction) => {
    await transaction.send('sums-in', { key: 'a', value: '1' })
    throw new Error('undone')
  })
  await expect(aborted).rejects.toThrow('undone')
  await expect
    .poll(async () => (await rig.succeeds('topic purge sums-in --dry-run')).stdout)
    .toContain('group sums has not read up to the end. It may stop')
})
