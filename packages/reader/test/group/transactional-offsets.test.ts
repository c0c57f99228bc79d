import { string, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { orders } from '../../../handlers/test/run/run-rig.ts'
import { copy, withInvoices } from '../../../handlers/test/transform/transform-rig.ts'

const manual = { commit: 'manual' }
const abort = () => Promise.reject(new Error('aborted'))

it('commits what was taken out of a batch, and only with the transaction', () =>
  withInvoices(async ({ sim, send, consumer, transactional, committed, expectExact }) => {
    await send(5)
    const reader = consumer().subscribe(orders, manual)
    for await (const batch of reader.batches()) {
      for (const message of batch) {
        const body = (tx) => {
          void copy(message, tx)
          tx.addOffsets(reader.offsets())
          if (message.offset === 2) return abort()
        }
        if ((await transactional.transaction(body).catch(() => 'left')) === 'left') break
      }
      break
    }
    await reader.close()
    await sim.sleep(100)
    expect(await committed()).toMatchObject({ offset: 2 })
    await expectExact(2)
  }))

it('refuses the offsets of a former owner', () =>
  withInvoices(async ({ send, consumer, transactional, expectExact }) => {
    await send(1)
    const reader = consumer().subscribe(orders, manual)
    const { value: message } = await reader.messages().next()
    const offsets = reader.offsets(message)
    await reader.close()
    const commit = (given) =>
      transactional.transaction((tx) => copy(message, tx).then(() => tx.addOffsets(given)))
    await expect(commit(offsets)).rejects.toMatchObject({
      code: 'TRANSACTION_ABORTED',
      cause: { code: 'UNKNOWN_MEMBER_ID' },
    })
    // The group does not check a commit without a generation, as it can't see one in which a member has regained a partition.
    await expect(commit({ ...offsets, memberId: '', generationId: -1 })).rejects.toMatchObject({
      code: 'PARTITION_LOST',
    })
    expect(() => reader.offsets(message)).toThrow('no longer has orders-0')
    expect(() => consumer().subscribe(orders).offsets()).toThrow("commit: 'manual'")
    await expectExact(0)
  }))

it("makes a partition's next owner wait for an open transaction, and say so", () =>
  withInvoices(async ({ sim, send, consumer, transactional, tap, warnings }) => {
    await send(2)
    const reader = consumer().subscribe(orders, manual)
    const { value: message } = await reader.messages().next()
    const next = Promise.withResolvers()
    tap.once('EndTxn', async (pass) => {
      await reader.close()
      next.resolve(consumer().subscribe(orders, manual).messages().next())
      await sim.sleep(45_000)
      return await pass()
    })
    await transactional.transaction((tx) => tx.addOffsets(reader.offsets(message)))
    expect((await next.promise).value.offset).toBe(1)
    expect(warnings).toContainEqual(expect.stringContaining('for an open transaction'))
  }))

it('gives readers, tables and runs the committed records, and moves them past markers', () =>
  withInvoices(async ({ sim, consumer, transactional, committed, producer }) => {
    const write = (value, end?) =>
      transactional.transaction((tx) => tx.send(orders, { key: 'k', value }).then(end))
    await write('a')
    await write('-', abort).catch(() => {})
    await sim.sleep(100)
    const client = consumer()
    const all = client.read(orders, { from: 'earliest', until: 'end' })
    expect((await Array.fromAsync(all)).map(({ value }) => value)).toEqual(['a'])
    expect(all.position(0)).toBe(4)
    const table = client.table(topic('orders', { key: string(), value: string() }))
    const seen = []
    const run = client.run(orders, ({ value }) => seen.push(value))
    const tail = client.read(orders, { from: 'latest' })
    await write('b', async () => {
      await producer.send(orders, { key: 'other', value: 'c' })
      await Promise.all([table.caughtUp, tail.connect(), run.ready, sim.sleep(1000)])
      expect([[...table.values()], seen]).toEqual([['a'], ['a']])
    })
    expect((await tail.messages().next()).value.value).toBe('b')
    await write('-', abort).catch(() => {})
    await sim.sleep(1000)
    await run.close()
    expect([[...table.values()], seen]).toEqual([
      ['b', 'c'],
      ['a', 'b', 'c'],
    ])
    expect(await committed()).toMatchObject({ offset: 9 })
  }))
