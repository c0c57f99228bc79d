/** A lookup by a time after the last record gives the offset −1, which must not become a group's offset unnoticed. */
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { simulate } from '../../src/index.ts'

const first = { topic: 'orders', partition: 0 }

it('a reader refuses the offset of a time after the last record', async () => {
  await simulate({ seed: 1, brokers: 1 }, async (sim) => {
    const { bootstrap } = sim
    await sim.createTopic('orders', { partitions: 2 })
    await using producer = new Producer({ bootstrap })
    for (const value of ['a', 'b']) await producer.send('orders', { partition: 0, value })
    await using admin = new Admin({ bootstrap })
    await admin.alterGroupOffsets('billing', [{ ...first, offset: 1 }])
    const [late] = await admin.listOffsets([{ ...first, at: { timestamp: Date.now() + 1000 } }])

    await using consumer = new Consumer({ bootstrap, group: 'billing' })
    const reader = consumer.subscribe('orders', { commit: 'manual' })
    for await (const { offset } of reader) {
      expect(offset).toBe(1)
      expect(() => reader.seek(first, late!)).toThrow('to must be')
      expect(() => reader.offsets(late as never)).toThrow('offsets takes a message')
      await expect(reader.commit(late as never)).rejects.toThrow('commit takes a message')
      break
    }
    expect(await admin.listGroupOffsets('billing')).toMatchObject([{ ...first, offset: 1 }])
  })
})

it.each([-1, -2])('the offset %i is stored only with allowNegative', (offset) =>
  simulate({ seed: 1, brokers: 1 }, async (sim) => {
    await sim.createTopic('orders')
    await using admin = new Admin({ bootstrap: sim.bootstrap })
    const alter = (options?) => admin.alterGroupOffsets('billing', [{ ...first, offset }], options)
    const list = () => admin.listGroupOffsets('billing', { includeNegative: true })
    await expect(alter()).rejects.toThrow("use the offset at 'latest'")
    expect(await list()).toEqual([])
    await alter({ allowNegative: true })
    expect(await list()).toMatchObject([{ offset }])
  }),
)

it('a lookup takes a fraction of a millisecond, and refuses a time that no record can have', () =>
  simulate({ seed: 1, brokers: 1 }, async (sim) => {
    await sim.createTopic('orders')
    await using producer = new Producer({ bootstrap: sim.bootstrap })
    const now = Date.now()
    for (const timestamp of [now, now + 1]) await producer.send('orders', { value: 'a', timestamp })
    await using admin = new Admin({ bootstrap: sim.bootstrap })
    const at = (timestamp) => admin.listOffsets([{ ...first, at: { timestamp } }])
    expect(await at(now + 0.5)).toMatchObject([{ offset: 1 }])
    for (const timestamp of [Infinity, 1e18])
      await expect(at(timestamp)).rejects.toMatchObject({ code: 'CONFIG' })
  }))
