import { getEventListeners } from 'node:events'
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { fill, numbers, take } from '../reader-rig.ts'
import { GroupRig } from './group-rig.ts'

describe('a member whose application took too long', () => {
  it('comes back although the application asked for more while the member was leaving', async () => {
    const rig = await GroupRig.start()
    fill(rig.cluster, 10)
    const consumer = rig.consumer({ maxPollIntervalMs: 5000 })
    const leaving = Promise.withResolvers<void>()
    const reader = consumer.subscribe('flights', { onLost: () => leaving.promise })
    const messages = reader.messages()
    await rig.cluster.until(take(messages, 1))
    await rig.cluster.advance(7000)
    expect(reader.partitions).toEqual([])
    const values = take(messages, 10)
    await rig.cluster.advance(100)
    leaving.resolve()
    expect(await rig.cluster.until(values, 30_000)).toEqual(numbers(0, 10))
    await rig.cluster.until(consumer.close())
  })
})

describe('closing', () => {
  it('while the consumer connects leaves no timer, no listener and no member', async () => {
    const rig = await GroupRig.start()
    const consumer = rig.consumer()
    const stopping = new AbortController()
    const reader = consumer.subscribe('flights', { signal: stopping.signal })
    const connecting = reader.connect().catch((error: { code: string }) => error.code)
    await rig.cluster.until(reader.close())
    expect(await rig.cluster.until(connecting)).toBe('CLOSED')
    await rig.cluster.until(consumer.close())
    await rig.cluster.advance(1)
    expect(rig.cluster.world.pendingTimers).toBe(0)
    expect(getEventListeners(stopping.signal, 'abort')).toEqual([])
    expect(rig.members).toEqual([])
  })

  it('waits five seconds for the message in hand, also when its partition was being revoked before', async () => {
    const rig = await GroupRig.start(2)
    for (const partition of [0, 1]) fill(rig.cluster, 10, partition)
    const [one, other] = [rig.consumer(), rig.consumer()]
    const reader = one.subscribe('flights')
    await rig.cluster.until(take(reader.messages(), 1))
    const messages = reader.messages()
    await rig.cluster.until(take(messages, 15))
    const joining = other.subscribe('flights').connect()
    joining.catch(() => undefined)
    await rig.cluster.advance(5000)
    const closing = reader.close()
    await rig.cluster.until(closing, 7000)
    await Promise.all([rig.cluster.until(one.close()), rig.cluster.until(other.close())])
  })

  it('does not wait longer than that because the signal was aborted before', async () => {
    const rig = await GroupRig.start()
    fill(rig.cluster, 10)
    const consumer = rig.consumer()
    const stopping = new AbortController()
    const reader = consumer.subscribe('flights', { signal: stopping.signal })
    await rig.cluster.until(take(reader.messages(), 1))
    stopping.abort()
    await rig.cluster.until(consumer.close(), 7000)
  })
})

describe('the leader', () => {
  it('deals out what has appeared since the assignment that it finds when it comes back as a static member', async () => {
    const rig = await GroupRig.start()
    const former = rig.consumer({ groupInstanceId: 'one' })
    await rig.cluster.until(former.subscribe(['flights', 'trips']).connect())
    await rig.cluster.until(former.close())
    rig.cluster.createTopic('trips')
    const consumer = rig.consumer({ groupInstanceId: 'one' })
    const reader = consumer.subscribe(['flights', 'trips'])
    await rig.cluster.until(reader.connect())
    await rig.cluster.advance(10_000)
    expect(reader.partitions).toContainEqual({ topic: 'trips', partition: 0 })
    await rig.cluster.until(consumer.close())
  })

  it('deals out a topic that appears later and that only another member asked for', async () => {
    const rig = await GroupRig.start()
    const [leader, other] = [rig.consumer(), rig.consumer()]
    const leading = leader.subscribe('flights')
    await rig.cluster.until(leading.connect())
    const reader = other.subscribe(['flights', 'trips'])
    await rig.cluster.until(reader.connect())
    rig.cluster.createTopic('trips')
    await rig.cluster.advance(10_000)
    expect(reader.partitions).toContainEqual({ topic: 'trips', partition: 0 })
    await Promise.all([rig.cluster.until(leader.close()), rig.cluster.until(other.close())])
  })
})

describe('a coordinator that moves', () => {
  it('while a join waits: the member joins at the next one', async () => {
    const rig = await GroupRig.start()
    fill(rig.cluster, 10)
    const [one, other] = [rig.consumer(), rig.consumer()]
    const first = one.subscribe('flights').messages()
    await rig.cluster.until(take(first, 10))
    rig.intercept('Heartbeat', () => ({ errorCode: ErrorCode.NONE }))
    const joining = other.subscribe('flights').connect()
    await rig.cluster.advance(3000)
    rig.intercept('Heartbeat', () => undefined)
    rig.failOver()
    await rig.cluster.until(joining, 60_000)
    expect(rig.members).toHaveLength(2)
    await Promise.all([rig.cluster.until(one.close()), rig.cluster.until(other.close())])
  })
})
