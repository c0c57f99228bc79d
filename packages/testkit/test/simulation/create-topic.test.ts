import { expect, it } from 'vitest'
import { simulate } from '../../src/index.ts'

it('createTopic succeeds if its first try is carried out after its timeout, and refuses a topic that was there before', () =>
  simulate({ seed: 1, brokers: 1 }, async (sim) => {
    await sim.createTopic('first')
    await Promise.all([sim.pause(1, 20_000), sim.createTopic('orders')])
    await expect(sim.createTopic('orders')).rejects.toMatchObject({ code: 'TOPIC_ALREADY_EXISTS' })
    const twice = await Promise.allSettled([sim.createTopic('bills'), sim.createTopic('bills')])
    expect(twice.map(({ status }) => status)).toEqual(['fulfilled', 'rejected'])
  }))
