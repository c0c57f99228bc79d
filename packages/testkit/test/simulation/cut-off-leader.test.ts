import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { Producer } from '../../../producer-client/src/index.ts'
import { simulate } from '../../src/index.ts'

const CONTROLLERS = [101, 102, 103]

it('a leader without controllers names its end only while no other replica can have committed records', () =>
  simulate({ seed: 1, brokers: 3, controllers: 3 }, async (sim) => {
    await using admin = new Admin({ bootstrap: sim.bootstrap })
    await using producer = new Producer({ bootstrap: sim.bootstrap })
    await using consumer = new Consumer({ bootstrap: sim.bootstrap })
    await admin.createTopics([
      { name: 'shared', assignments: [[1, 2, 3]], configs: { 'min.insync.replicas': '2' } },
      { name: 'alone', assignments: [[1]] },
    ])
    for (const topic of ['shared', 'alone']) await producer.send(topic, { value: 'a' })
    const endOf = (topic: string) =>
      admin.listOffsets([{ topic, partition: 0, at: 'latest' }], { timeoutMs: 5000 }).then(
        ([end]) => end!.offset,
        (error: Error) => error.name,
      )

    for (const id of CONTROLLERS) sim.cutOff(id)
    await sim.sleep(10_000)
    expect([await endOf('shared'), await endOf('alone')]).toEqual([1, 1])
    const reader = consumer.assign([{ topic: 'shared', partition: 0, from: 'earliest' }])
    await reader[Symbol.asyncIterator]().next()
    await sim.sleep(5000)
    expect(reader.status().waiting).toEqual([])

    // Broker 2 may be with the controllers and lead, but it can't commit alone.
    sim.cutOff(2)
    await sim.sleep(2000)
    expect(await endOf('shared')).toBe(1)
    sim.cutOff(3)
    await sim.sleep(2000)
    expect([await endOf('shared'), await endOf('alone')]).toEqual(['TimeoutError', 1])
    await sim.sleep(10_000)
    expect(reader.status().waiting).toMatchObject([{ topic: 'shared', partition: 0 }])

    sim.heal(2)
    await sim.sleep(30_000)
    expect(await endOf('shared')).toBe(1)
    expect(reader.status().waiting).toEqual([])
  }))
