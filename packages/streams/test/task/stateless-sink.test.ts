import { randomBytes } from 'node:crypto'
import { json, string, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { loseAnswer, loseRequest } from '../../../producer-client/test/transaction/request-tap.ts'
import { orders } from '../../../handlers/test/run/run-rig.ts'
import { copy, withInvoices } from '../../../handlers/test/transform/transform-rig.ts'

const failure = (promise) =>
  promise.then(
    () => expect.fail('it has succeeded'),
    (error) => error,
  )
const values = (records) => records.map(({ value }) => String(value))

it("drops a failed attempt's output, and commits copies with the offsets", () =>
  withInvoices(async ({ sim, send, consumer, tap, invoices, letters, committed }) => {
    await send(5)
    const client = consumer()
    const handler = (message, output, { number }) => {
      copy(message, output)
      if (number <= [0, 1, 2, Infinity, 0][message.value]) throw new Error('no')
    }
    let endings = 0
    // Each transaction with records is aborted once.
    tap.rules.set('TxnOffsetCommit', (pass, { topics }) =>
      ++endings % 2 === 0 ? pass() : { topics: [{ name: topics[0].name, partitions: [{ errorCode: 120 }] }] },
    )
    const run = client.transform(orders, handler, {
      retry: { attempts: 2, delaysMs: [1000] },
      onFailure: 'dead-letter',
    })
    await sim.waitFor(() => run.status().deadLettered === 1)
    await run.close()
    expect(values(await invoices()).toSorted()).toEqual(['0', '1', '2', '4'])
    expect(values(await letters('retry.billing.1000'))).toEqual(['2', '3'])
    expect(values(await letters())).toEqual(['3'])
    expect(await committed()).toMatchObject({ offset: 5 })
    expect(tap.bodies('OffsetCommit')).toEqual([])
    expect(await client.deadLetters().count()).toEqual({ total: 1, waiting: 1 })
    await client.redrive()
    expect(await client.deadLetters().count()).toEqual({ total: 1, waiting: 0 })
  }))

it('holds the output of finished messages back until the earlier ones are finished', () =>
  withInvoices(async ({ sim, send, consumer, invoices, expectExact }) => {
    await send(10)
    const handler = (message, output) =>
      message.value === '3' ? new Promise(() => {}) : copy(message, output)
    const run = consumer().transform(orders, handler, { order: 'key', concurrency: 4, drainMs: 100 })
    await sim.waitFor(() => run.status().handled === 9)
    await run.close()
    expect(values(await invoices()).toSorted()).toEqual(['0', '1', '2'])
    consumer().transform(orders, copy)
    await expectExact(10)
  }))

it.each([
  ['committed', loseAnswer],
  ['aborted', loseRequest],
])('reads again after a commit of unknown outcome that was %s', (_, rule) =>
  withInvoices(async ({ sim, send, consumer, tap, expectExact, warnings }) => {
    await send(5)
    consumer({ apiTimeoutMs: 15_000 }).transform(orders, copy)
    await expectExact(5)
    tap.rules.set('EndTxn', (pass, body) => (rule === loseAnswer ? rule(pass, body) : rule()))
    await send(5, { from: 5 })
    if (rule === loseRequest)
      await sim.sleep(14_000).then(() => tap.rules.set('EndTxn', () => ({ errorCode: 90 })))
    await sim.waitFor(() => warnings.some((text) => text.includes('does not know whether')))
    tap.rules.clear()
    await send(5, { from: 10 })
    await expectExact(15)
  }),
)

it('commits nothing for a partition that another member has taken over during a pause', () =>
  withInvoices(async ({ sim, send, consumer, expectExact }) => {
    await send(5)
    let pausing
    sim.start(
      'zombie',
      () =>
        consumer().transform(orders, (message, output) => {
          copy(message, output)
          pausing ??= sim.sleep(1).then(() => sim.pause('zombie', 30_000))
        }).done,
    )
    await sim.waitFor(() => pausing !== undefined)
    consumer().transform(orders, copy)
    await sim.sleep(50_000)
    await expectExact(5)
  }))

volumeTest('repeats no handler when members join and leave', () =>
  withInvoices(
    async ({ sim, send, consumer, expectExact }) => {
      await send(300, { keys: 12 })
      let calls = 0
      const handler = async (message, output) => {
        calls++
        await sim.sleep(100)
        copy(message, output)
      }
      const start = () =>
        consumer({ heartbeatIntervalMs: 300 }).transform(orders, handler, { order: 'key', concurrency: 2 })
      const first = start()
      await sim.waitFor(() => first.status().handled > 20)
      const second = start()
      await sim.waitFor(() => second.status().handled > 20)
      await first.close()
      await expectExact(300)
      expect(calls).toBe(300)
    },
    { partitions: 4, isOldProtocol: true },
  ),
)

volumeTest('limits its output while commits fail, says so, and goes on afterwards', () =>
  withInvoices(async ({ sim, send, consumer, tap, invoices, warnings }) => {
    await send(200, { keys: 2 })
    const handler = async (_, output) => {
      tap.rules.set('Produce', isBroken ? loseRequest : (pass) => pass())
      await sim.sleep(1)
      output.send('invoices', { value: 'x'.repeat(1000) })
    }
    let isBroken = true
    const run = consumer().transform(orders, handler, {
      order: 'key',
      concurrency: 8,
      outputBytesMax: 12_000,
    })
    await sim.sleep(40_000)
    expect(run.status().handled).toBeLessThanOrEqual(12)
    expect(run.status().member.waiting).toMatchObject([{ for: 'commit' }])
    expect(warnings).toEqual([
      expect.stringMatching(/can't commit its output, and keeps trying.*the connection broke/),
    ])
    isBroken = false
    tap.rules.clear()
    expect(await invoices(200)).toHaveLength(200)
  }),
)

it('finishes the message that a full buffer waits for', () =>
  withInvoices(async ({ send, consumer, expectExact }) => {
    await send(30)
    const handler = (message, output, { number }) => {
      if (message.value === '0' && number < 3) throw new Error('not yet')
      copy(message, output)
    }
    consumer().transform(orders, handler, { order: 'key', concurrency: 2, outputBytesMax: 1000 })
    await expectExact(30)
  }))

it('reads only committed input, and goes on after an operator has fenced it', () =>
  withInvoices(async ({ sim, send, consumer, admin, expectExact, transactional }) => {
    await send(3)
    await failure(
      transactional.transaction((tx) =>
        tx.send(orders, { key: 'k', value: '99' }).then(() => Promise.reject(new Error('no'))),
      ),
    )
    const run = consumer().transform(orders, copy)
    await expectExact(3)
    await sim.waitFor(() => run.status().lag === 0)
    const ids = (await admin.listTransactions()).map(({ transactionalId }) => transactionalId)
    expect(await admin.fenceProducers(ids.filter((id) => id.startsWith('billing-')))).toHaveLength(1)
    await send(3, { from: 3 })
    await expectExact(6)
  }))

it('compresses a dead letter that is too large otherwise', () =>
  withInvoices(async ({ sim, send, consumer, letters }) => {
    await sim.createTopic('dlq.billing', { configs: { 'max.message.bytes': '600' } })
    await send(1)
    const run = consumer().transform(orders, () => Promise.reject(new Error('x'.repeat(900))), {
      retry: { attempts: 1 },
      onFailure: 'dead-letter',
    })
    await Promise.race([sim.waitFor(() => run.status().deadLettered === 1), run.done])
    await sim.sleep(100)
    expect(values(await letters())).toEqual(['0'])
  }))

it('writes a dead letter that fits only with zstd, and leaves other output uncompressed', () =>
  withInvoices(async ({ sim, send, consumer, letters, invoices, tap }) => {
    // The repeats are further apart than gzip looks.
    const large = randomBytes(100_000).toString('base64').repeat(15)
    await using producer = new Producer({
      bootstrap: sim.bootstrap,
      compression: 'zstd',
      requestBytesMax: 4e6,
    })
    await send(3)
    await producer.send('orders', { value: large })
    await send(3, { from: 3 })
    const handler = (message, output) =>
      message.offset === 3 ? Promise.reject(new Error('bad')) : copy(message, output)
    const run = consumer().transform(orders, handler, { retry: { attempts: 1 }, onFailure: 'dead-letter' })
    await Promise.race([sim.waitFor(() => run.status().deadLettered === 1), run.done])
    await send(3, { from: 6 })
    expect(await invoices(9)).toHaveLength(9)
    expect((await letters()).map(({ value }) => String(value) === large)).toEqual([true])
    const batches = tap
      .bodies('Produce')
      .flatMap(({ topicData }) => topicData.filter(({ name }) => name === 'invoices'))
      .flatMap(({ partitionData }) => partitionData.map(({ records }) => Buffer.concat([records].flat())))
    // The low bits of a batch's attributes name its compression.
    expect(new Set(batches.map((batch) => batch.readInt16BE(21) & 7))).toEqual(new Set([0]))
  }))

it('checks and copies a record when the handler sends it', () =>
  withInvoices(async ({ sim, send, consumer, invoices }) => {
    const validate = async (value) => (value === 1 ? { issues: [{ message: 'not 1' }] } : { value })
    const checked = topic('invoices', {
      key: string(),
      value: json({ '~standard': { version: 1, vendor: 'test', validate } }),
    })
    await send(3)
    const buffer = Buffer.alloc(1)
    let late
    const handler = ({ value }, output) => {
      output.send('invoices', { key: 'k', value: buffer.fill(value) })
      output.send(checked, { key: 'k', value: Number(value) })
      late = output
    }
    const run = consumer().transform(orders, handler, { onFailure: 'skip' })
    await sim.waitFor(() => run.status().handled === 2)
    expect(values(await invoices(4))).toEqual(['0', '0', '2', '2'])
    expect(() => late.send('invoices', { value: '' })).toThrow('await the work that sends it')
  }))

it('puts a message aside that kills the process, without a plain commit', () =>
  withInvoices(async ({ sim, send, consumer, invoices, letters, tap }) => {
    await send(4)
    const handler = async (message, output) => {
      copy(message, output)
      if (message.value === '2') await sim.restart('worker')
    }
    sim.start('worker', () => consumer().transform(orders, handler, { onFailure: 'dead-letter' }).done)
    expect(values(await invoices(3)).toSorted()).toEqual(['0', '1', '3'])
    expect(values(await letters())).toEqual(['2'])
    expect(tap.bodies('OffsetCommit')).toEqual([])
  }))

it('names the remedy for bad options', () =>
  withInvoices(async ({ consumer }) => {
    const client = consumer()
    const start = (options) => () => client.transform(orders, copy, options)
    expect(start({ transactionalId: 'mine' })).toThrow('leave out transactionalId')
    expect(start({ outputBytesMax: 0 })).toThrow('outputBytesMax')
    expect(start({ compression: 'rar' })).toThrow('compression must be')
    client.run('other', () => {}, { onFailure: 'dead-letter' })
    expect(start({ onFailure: 'dead-letter' })).toThrow('a group of its own')
  }))

it('goes on with its other topics when one is deleted before its commit', () =>
  withInvoices(async ({ sim, send, consumer, admin, producer, expectExact }) => {
    await sim.createTopic('doomed')
    await producer.send('doomed', { key: 'k', value: '99' })
    const handler = async (message, output) => {
      copy(message, output)
      if (message.topic === 'doomed') await admin.deleteTopics(['doomed'])
    }
    const run = consumer().transform([orders, { ...orders, name: 'doomed' }], handler)
    await sim.waitFor(() => run.status().handled === 1)
    await send(3)
    await sim.waitForRecords('invoices', 3, { timeoutMs: 8000 })
    await expectExact(3)
  }))
