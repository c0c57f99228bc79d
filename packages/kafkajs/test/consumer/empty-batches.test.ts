import { expect, test } from 'vitest'
import { inSimulation } from './consumer-rig.ts'

test('markers and aborted records end in a batch without lag, and a seek does not', () =>
  inSimulation(async ({ sim, kafka, consumer, send }) => {
    const producer = kafka.producer({ transactionalId: 'till', idempotent: true })
    await producer.connect()
    const one = await consumer()
    const ends = []
    one.on(one.events.END_BATCH_PROCESS, ({ payload }) => ends.push(payload))
    await one.run({ eachMessage: () => sim.sleep(1000) })
    const transact = async (end) => {
      const transaction = await producer.transaction()
      await transaction.send({ topic: 'orders', messages: [{ value: '0' }] })
      await transaction[end]()
      await sim.sleep(2000)
    }
    await transact('abort')
    const empty = { batchSize: 0, offsetLag: '0' }
    expect(ends.splice(0)).toMatchObject([
      { ...empty, firstOffset: '0', lastOffset: '1', highWatermark: '2' },
    ])
    // This time, the aborted records arrive while a handler runs.
    await send(1)
    await transact('abort')
    expect(ends.splice(0)).toMatchObject([{ batchSize: 1 }, { ...empty, firstOffset: '3', lastOffset: '4' }])
    one.pause([{ topic: 'orders' }])
    await send(3)
    one.seek({ topic: 'orders', partition: 0, offset: '8' })
    one.resume([{ topic: 'orders' }])
    await sim.sleep(2000)
    expect(ends).toEqual([])
    await producer.disconnect()
  }))
