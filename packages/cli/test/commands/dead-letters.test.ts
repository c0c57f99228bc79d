/** The whole way against a broker: a handler gives up, the commands show and redrive its letters, and it handles them. */
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import type { Attempt, Disposal, Message } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { type RunningServer, startEmbeddedServer } from '@millrace/server'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { callCli, type CliResult, jsonLines } from '../run-cli.ts'
import { whenStableAt } from '../transaction-rig.ts'

type Order = Message<Buffer | null, Buffer | null>

const ESCAPES = '\x1b]0;title\x07\x1b[2J'
const SILENT = { debug() {}, info() {}, warn() {}, error() {} }
const consumers: Consumer[] = []
let server: RunningServer

beforeAll(async () => {
  server = await startEmbeddedServer()
})
afterAll(async () => {
  for (const consumer of consumers) await consumer.close()
  await server.close()
})

function cli(command: string, ...more: string[]): Promise<CliResult> {
  return callCli([...command.split(' '), ...more, '--bootstrap', server.bootstrap])
}

async function json(command: string, ...more: string[]): Promise<Record<string, unknown>[]> {
  const { stdout, stderr, code } = await cli(command, ...more, '--output', 'json')
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' })
  return jsonLines(stdout)
}

/** Sends a good order and three bad ones to a topic of the group's name, and runs the group until it has given up on them. */
async function failing(group: string, onFailure: Disposal = 'dead-letter') {
  const { bootstrap } = server
  await using admin = new Admin({ bootstrap })
  await admin.createTopics([{ name: group, partitions: 1 }])
  await using producer = new Producer({ bootstrap })
  await producer.sendMany(group, [
    { key: 'a', value: 'declined' },
    { key: 'b', value: Buffer.from([0xff, 0]), headers: { trace: '7' } },
    { key: `c${ESCAPES}`, value: `declined${ESCAPES}`, headers: { [ESCAPES]: ESCAPES } },
    { key: 'd', value: 'good' },
  ])
  const state = { isMended: false, handled: [] as [originOffset: number, attempt: number][] }
  const handler = ({ value }: Order, { origin, number }: Attempt): void => {
    const text = String(value)
    if (!state.isMended && text.startsWith('declined')) throw new Error(`card ${text}`)
    if (!state.isMended && text !== 'good') throw new TypeError('not an order')
    state.handled.push([origin.offset, number])
  }
  const consumer = new Consumer({ bootstrap, group, log: SILENT })
  consumers.push(consumer)
  const start = () => consumer.run(group, handler, { retry: { attempts: 2, backoffMs: 1 }, onFailure })
  const first = start()
  await vi.waitFor(() => expect(state.handled).toEqual([[3, 1]]), WAIT_MS)
  await first.close()
  state.handled = []
  return { state, start }
}

test('poison becomes dead letters, and after the mend each is redriven and handled once', async () => {
  const billing = await failing('billing')
  expect((await cli('dead-letters list')).stdout).toMatch(/^billing +dlq.billing +3 +3 /m)
  expect((await cli('group describe billing')).stdout).toContain('3 dead letters wait in dlq.billing')
  expect(await cli('dead-letters redrive billing')).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(
      /^3 dead letters from dlq.billing to retry.billing.0.*1 +billing +TypeError: not an order/s,
    ),
    stderr: 'nothing was sent: add --execute\n',
  })

  billing.state.isMended = true
  expect(await json('dead-letters redrive billing --at 0:1 --execute')).toMatchObject([
    { executed: true, sent: 1 },
  ])
  billing.start()
  await vi.waitFor(() => expect(billing.state.handled).toEqual([[1, 1]]), WAIT_MS)
  expect((await cli('dead-letters redrive billing --execute')).stderr).toBe('sent 2 dead letters\n')
  await vi.waitFor(() => expect(billing.state.handled.map(([offset]) => offset)).toEqual([1, 0, 2]), WAIT_MS)

  expect(await json('dead-letters redrive billing --execute')).toMatchObject([{ letters: 0, sent: 0 }])
  expect(await json('dead-letters list billing')).toEqual([])
  expect(
    (await cli('dead-letters list billing --include-redriven')).stdout.match(/ redriven /g),
  ).toHaveLength(3)
  expect(await json('group describe billing')).toMatchObject([{ deadLetters: { waiting: 0 } }])
  expect(await json('group list')).toMatchObject([{ groups: [{ group: 'billing' }] }])
})

test('a message that fails again is a new letter, with its first origin and no more headers', async () => {
  const again = await failing('again')
  again.start()
  const [before] = await json('dead-letters show again 0:1')
  await json('dead-letters redrive again --key b --execute')
  await vi.waitFor(async () => expect(await json('dead-letters list again --key b')).toHaveLength(1), WAIT_MS)
  expect(await json('dead-letters list again --key b')).toMatchObject([
    {
      offset: 3,
      isRedriven: false,
      headers: before!.headers,
      failure: { origin: { topic: 'again', offset: 1 } },
    },
  ])
})

test('a letter whose header names a topic that the group does not read stays, until --source names it', async () => {
  await failing('tidy')
  await json('topic create payments --partitions 1')
  await using producer = new Producer({ bootstrap: server.bootstrap })
  const origin = Object.entries({ group: 'tidy', topic: 'payments', partition: '0', offset: '0' })
  const headers = origin.map(([key, value]) => ({ key: `__dlq.errors.${key}`, value }))
  await producer.send('dlq.tidy', { value: 'made up', headers })
  const payments = () => json('consume payments --from earliest --exit-at-end')
  const redrive = 'dead-letters redrive tidy --to source'
  const stderr = expect.stringContaining('1 dead letter stays in dlq.tidy, at 0:3. Its header names payments')
  expect(await cli(redrive)).toMatchObject({ code: 0, stderr })
  const first = await cli(`${redrive} --execute --output json`)
  expect([first.code, jsonLines(first.stdout)[0]]).toMatchObject([1, { sent: 3, held: { letters: 1 } }])
  expect(await cli(`${redrive} --execute`)).toMatchObject({ code: 1, stderr })
  expect(await payments()).toEqual([])
  await json(`${redrive} --source payments --execute`)
  expect(await payments()).toMatchObject([{ value: 'made up' }])
})

test('letters in a named topic go back to their source unchanged, with their event time in a header', async () => {
  await failing('audit', { deadLetter: 'failed' })
  await failing('mail', { deadLetter: 'failed' })
  expect(await json('dead-letters redrive audit --topic failed --to source --execute')).toMatchObject([
    { sent: 3 },
  ])
  const records = await json('consume audit --from earliest --exit-at-end')
  const contents = records.map(({ key, value, headers }) => ({ key, value, headers }))
  expect(contents.slice(4)).toEqual(
    records.slice(0, 3).map(({ key, value, headers, timestamp }) => ({
      key,
      value,
      headers: [...headers, { key: 'millrace.time', value: String(new Date(timestamp).getTime()) }],
    })),
  )
  expect(await json('dead-letters list --topic failed')).toMatchObject([
    {
      groups: [
        { group: 'audit', waiting: 0, total: 3 },
        { group: 'mail', waiting: 3, total: 3 },
      ],
    },
  ])
})

test('the markers between letters that transactions wrote are not counted', async () => {
  await failing('bank')
  const { bootstrap } = server
  await using admin = new Admin({ bootstrap })
  await using consumer = new Consumer({ bootstrap })
  await using producer = new Producer({ bootstrap, transactionalId: 'bank' })
  const topic = 'failed-once'
  await admin.createTopics([{ name: topic, partitions: 1 }])
  for await (const { key, value, headers } of consumer.read('dlq.bank', { from: 'earliest', until: 'end' }))
    await producer.transaction((tx) => tx.send(topic, { key, value, headers }))
  await whenStableAt(admin, topic, 6)
  const letters = consumer.deadLetters({ group: 'bank', topic })
  expect(await letters.count()).toEqual({ total: 3, waiting: 3 })
  for (const [offset, waiting] of [
    [2, 2],
    [0, 1],
    [4, 0],
  ]) {
    await json(`dead-letters redrive bank --topic ${topic} --at 0:${offset} --execute`)
    expect(await letters.count()).toEqual({ total: 3, waiting })
  }
})

describe('a group with three letters', () => {
  beforeAll(async () => {
    await failing('shop')
  })

  test.each([
    ['--error DECLINED', [0, 2]],
    ['--error typeerror', [1]],
    ['--key a', [0]],
    ['--key a --error typeerror', []],
    ['--source shop --since -1h', [0, 1, 2]],
    ['--source other', []],
    ['--before -1h', []],
    ['--since 2999-01-01', []],
    ['--at 0:2', [2]],
    ['--max 2', [0, 1]],
  ])('list %s', async (filters, offsets) => {
    expect((await json(`dead-letters list shop ${filters}`)).map(({ offset }) => offset)).toEqual(offsets)
  })

  test('a table that is cut short says so', async () => {
    const { stdout, stderr } = await cli('dead-letters list shop --max 2')
    expect(stdout.match(/^0:\d/gm)).toEqual(['0:0', '0:1'])
    expect(stderr).toContain('the first 2 dead letters')
  })

  test('show has the original record and the failure', async () => {
    expect(await json('dead-letters show shop 0:1')).toMatchObject([
      {
        key: 'b',
        value: { base64: '/wA=' },
        headers: [{ key: 'trace', value: '7' }],
        failure: { group: 'shop', deliveryCount: 2, exception: 'TypeError', message: 'not an order' },
      },
    ])
    expect((await cli('dead-letters show shop 0:1')).stdout).toMatch(
      /after 2 attempts.*trace=7.*base64:\/wA=.*stack +TypeError/s,
    )
  })

  test.each(['list shop', 'show shop 0:2', 'redrive shop'])(
    '%s prints no control character of a record',
    async (command) => {
      const { stdout } = await cli(`dead-letters ${command}`)
      expect(stdout).toContain('\\u001b]0;title\\u0007')
      expect(stdout).not.toContain('\x1b')
    },
  )

  test.each([
    ['list shoop', 1, 'the topic dlq.shoop does not exist'],
    ['show shop 0:3', 1, 'the partition has offsets 0 to 2'],
    ['redrive shop --at 1:0 --execute', 1, 'the topic has partitions 0 to 0'],
    ['show shop 7', 2, 'Give PARTITION:OFFSET'],
    ['redrive shop --since 5 --execute', 2, 'Give a time'],
    ['redrive shop --since -1h --before -2h --execute', 2, '--since must be earlier'],
    ['redrive shop --error= --execute', 2, 'not empty'],
    ['redrive shop --key a --key b --execute', 2, 'only once'],
    ['redrive shop --to orders --execute', 2, 'group, source'],
    ['list --key a', 2, 'need a group'],
  ])('%s ends with %i', async (command, code, text) => {
    expect(await cli(`dead-letters ${command}`)).toMatchObject({
      code,
      stdout: '',
      stderr: expect.stringContaining(text),
    })
    expect(await json('dead-letters list shop')).toHaveLength(3)
  })
})

test('group describe still works if the letters cannot be counted, and says why', async () => {
  await failing('lost')
  await json('dead-letters redrive lost --execute')
  await using admin = new Admin({ bootstrap: server.bootstrap })
  await admin.deleteRecords([{ topic: 'retry.lost.redriven', partition: 0, before: 1 }])
  expect(await cli('group describe lost')).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(
      /^lost is empty.*could not be counted.*Delete the topic retry.lost.redriven/s,
    ),
  })
  expect(await cli('dead-letters redrive lost --execute')).toMatchObject({ code: 1, stdout: '' })
})

test('letters are discarded or edited only with --execute, and then no longer wait', async () => {
  await failing('closing')
  expect((await cli('dead-letters discard closing')).stdout).toMatch(/^3 dead letters of group closing/)
  expect(await json('dead-letters discard closing --error TypeError --execute')).toMatchObject([
    { discarded: 1 },
  ])
  expect((await cli('dead-letters list closing --include-discarded')).stdout).toMatch(/^0:1 .* discarded /m)
  expect(await cli('dead-letters edit closing 0:1 --value x --execute')).toMatchObject({ code: 1 })
  expect(await cli('dead-letters edit closing 0:0')).toMatchObject({ code: 2 })
  expect((await cli('dead-letters edit closing 0:0 --value draft')).stdout).toContain('draft')
  await json('dead-letters edit closing 0:0 --value good --header v=2 --execute')
  const sent = await json('consume retry.closing.0 --exit-at-end')
  expect(sent).toMatchObject([{ key: 'a', value: 'good' }])
  expect(sent[0]!['headers']).toContainEqual({ key: 'v', value: '2' })
  expect(await json('dead-letters list closing')).toMatchObject([{ offset: 2 }])
})

test('find searches with the filters of the dashboard, in both directions, and prints whole records', async () => {
  await using admin = new Admin({ bootstrap: server.bootstrap })
  await admin.createTopics([{ name: 'sought', partitions: 1 }])
  await using producer = new Producer({ bootstrap: server.bootstrap })
  const values = [0, 1, 2, 3].map((n) => JSON.stringify({ n, text: 'x'.repeat(1000) }))
  await producer.sendMany(
    'sought',
    values.map((value) => ({ value })),
  )
  expect(await json('find sought $.n>0 --max 2')).toMatchObject([{ value: values[3] }, { offset: 2 }])
  expect(await json('find sought $.n>1 --from earliest')).toMatchObject([{ offset: 2 }, { offset: 3 }])
  expect((await cli('find sought xxx --max 1')).stderr).toContain('raise --max')
  expect(await cli('find sought absent')).toEqual({ code: 0, stdout: '', stderr: '0 found in 4 records\n' })
  expect(await cli('find sought $.n>')).toMatchObject({ code: 2 })
  expect((await cli('find sought x --partition 5')).stderr).toContain('no partition 5')
})

test('a group with state refuses a redrive and an edit, and names the option for the source', async () => {
  await failing('stateful')
  await cli('topic create store.stateful._checkpoint')
  for (const more of [[], ['--execute']]) {
    const redrive = await cli('dead-letters redrive stateful', ...more)
    expect(redrive).toMatchObject({ code: 1, stderr: expect.stringContaining('with --to source') })
    const edit = await cli('dead-letters edit stateful 0:0 --value new', ...more)
    expect(edit).toMatchObject({ code: 1, stderr: expect.stringContaining('keeps state') })
  }
  expect(await json('dead-letters redrive stateful --to source')).toMatchObject([{ letters: 3 }])
})
