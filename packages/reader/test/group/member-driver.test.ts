import { ErrorCode } from '@millrace/protocol'
import type { GroupReader } from '@millrace/consumer-client'
import { describe, expect, it } from 'vitest'
import { batchOf, fill, numbers, take } from '../reader-rig.ts'
import { GroupRig } from './group-rig.ts'

type Raw = Buffer | null

/** Reads until the reader is closed. */
async function read(reader: GroupReader<Raw, Raw>, values: string[] = []): Promise<string[]> {
  for await (const { value } of reader) values.push(value!.toString())
  return values
}

describe('partitions that are assigned', () => {
  it('are read although their offsets could not be had at first', async () => {
    const rig = await GroupRig.start()
    fill(rig.cluster, 10)
    let isDown = true
    const errorCode = ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
    rig.intercept('OffsetFetch', () =>
      isDown ? { errorCode, groups: [{ groupId: 'billing', topics: [], errorCode }] } : undefined,
    )
    const consumer = rig.consumer({ apiTimeoutMs: 2000 })
    const values = take(consumer.subscribe('flights').messages(), 10)
    await rig.cluster.advance(5000)
    isDown = false
    expect(await rig.cluster.until(values, 60_000)).toEqual(numbers(0, 10))
    await rig.cluster.until(consumer.close())
  })

  it('stay paused where the application paused them, also in onAssigned', async () => {
    const rig = await GroupRig.start(2)
    fill(rig.cluster, 10, 0)
    fill(rig.cluster, 10, 1)
    const consumer = rig.consumer()
    const reader: GroupReader<Raw, Raw> = consumer.subscribe('flights', {
      onAssigned: () => reader.pause([{ topic: 'flights', partition: 0 }]),
    })
    const seen: number[] = []
    const reading = (async () => {
      for await (const { partition } of reader) seen.push(partition)
    })()
    await rig.cluster.advance(1000)
    expect(new Set(seen)).toEqual(new Set([1]))
    reader.resume()
    await rig.cluster.advance(1000)
    expect(seen).toHaveLength(20)
    await rig.cluster.until(consumer.close())
    await reading
  })
})

describe('partitions that are given up', () => {
  it('deliver nothing more, though the application resumes everything', async () => {
    const rig = await GroupRig.start(1)
    fill(rig.cluster, 10)
    const consumer = rig.consumer()
    const revoking = Promise.withResolvers<void>()
    const reader = consumer.subscribe('flights', {
      onRevoked: () => {
        reader.resume()
        return revoking.promise
      },
    })
    const values: string[] = []
    const reading = read(reader, values)
    await rig.cluster.advance(1000)
    const closing = consumer.close()
    await rig.cluster.advance(100)
    rig.cluster.partition('flights').append(batchOf(['late']))
    await rig.cluster.advance(1000)
    revoking.resolve()
    await rig.cluster.until(closing)
    await reading
    expect(values).toEqual(numbers(0, 10))
    expect(rig.committed()).toBe(10)
  })
})

describe('what a loop failed at', () => {
  it('goes to another loop, and is not committed before that has finished it', async () => {
    const rig = await GroupRig.start()
    fill(rig.cluster, 10)
    const consumer = rig.consumer()
    const reader = consumer.subscribe('flights')
    const [failing, other] = [reader.messages(), reader.messages()]
    expect(await rig.cluster.until(take(failing, 4))).toEqual(numbers(0, 4))
    expect(await rig.cluster.until(take(other, 1))).toEqual(['4'])
    await failing.return!()
    expect(await rig.cluster.until(take(other, 1))).toEqual(['3'])
    await rig.cluster.advance(6000)
    expect(rig.committed()).toBe(3)
    expect(await rig.cluster.until(take(other, 2))).toEqual(['5', '6'])
    await rig.cluster.until(consumer.close())
    expect(rig.committed()).toBe(6)
  })

  it('counts as dealt with when a later loop goes on behind it', async () => {
    const rig = await GroupRig.start()
    fill(rig.cluster, 10)
    const consumer = rig.consumer()
    const reader = consumer.subscribe('flights', { unfinished: 'done' })
    const failing = reader.messages()
    await rig.cluster.until(take(failing, 4))
    await failing.return!()
    const next = reader.messages()
    await rig.cluster.until(take(next, 3))
    await next.return!()
    await rig.cluster.until(consumer.close())
    expect(rig.committed()).toBe(6)
  })
})

describe('commits', () => {
  it('go back with the log when that was cut back behind what the application had committed', async () => {
    const rig = await GroupRig.start()
    fill(rig.cluster, 20)
    const consumer = rig.consumer()
    const reader = consumer.subscribe('flights')
    const messages = reader.messages()
    await rig.cluster.until(take(messages, 20))
    await rig.cluster.until(reader.commit())
    expect(rig.committed()).toBe(20)
    const log = rig.cluster.partition('flights')
    log.truncateTo(10)
    rig.cluster.moveLeader('flights', 0, 1)
    log.append(batchOf(['new']))
    expect(await rig.cluster.until(take(messages, 1))).toEqual(['new'])
    const rest = take(messages, 1)
    await rig.cluster.advance(6000)
    expect(rig.committed()).toBe(11)
    await rig.cluster.until(consumer.close())
    await rest
  })

  it('without a message leave out the unread rest of a batch, which comes again when its loop is left', async () => {
    const rig = await GroupRig.start()
    fill(rig.cluster, 10)
    const consumer = rig.consumer()
    const reader = consumer.subscribe('flights')
    const batches = reader.batches()
    const { value: batch } = await rig.cluster.until(batches.next())
    const [, second] = batch
    await rig.cluster.until(reader.commit())
    expect(rig.committed()).toBe(second.offset + 1)
    await batches.return!()
    expect(await rig.cluster.until(take(reader.messages(), 8))).toEqual(numbers(2, 10))
    await rig.cluster.until(consumer.close())
  })

  it('by hand hold for a batch that is left later', async () => {
    const rig = await GroupRig.start()
    rig.cluster.partition('flights').append(batchOf(numbers(0, 10)))
    const consumer = rig.consumer()
    const reader = consumer.subscribe('flights')
    const batches = reader.batches()
    const { value: batch } = await rig.cluster.until(batches.next())
    const [, second] = [...batch]
    await rig.cluster.until(reader.commit(second))
    await batches.return!()
    await rig.cluster.until(consumer.close())
    expect(rig.committed()).toBe(2)
  })

  it('of a partition that was lost while the coordinator was away are dropped, and say so', async () => {
    const rig = await GroupRig.start()
    fill(rig.cluster, 10)
    const consumer = rig.consumer()
    const reader = consumer.subscribe('flights')
    const messages = reader.messages()
    await rig.cluster.until(take(messages, 5))
    let isAway = true
    rig.intercept('OffsetCommit', ({ topics }) =>
      isAway
        ? {
            topics: topics.map(({ name, topicId, partitions }) => ({
              name,
              topicId,
              partitions: partitions.map(({ partitionIndex }) => ({
                partitionIndex,
                errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
              })),
            })),
          }
        : undefined,
    )
    const committing = reader.commit().catch((error: { code: string }) => error.code)
    await rig.cluster.advance(100)
    rig.intercept('Heartbeat', () => ({ errorCode: ErrorCode.UNKNOWN_MEMBER_ID }))
    await rig.cluster.advance(1100)
    rig.intercept('Heartbeat', () => undefined)
    isAway = false
    expect(await rig.cluster.until(committing)).toBe('PARTITION_LOST')
    await rig.cluster.until(consumer.close())
  })
})

describe('an error of the application', () => {
  it('in onRevoked reaches whoever closes; what was processed is committed, and the group goes on', async () => {
    const rig = await GroupRig.start()
    fill(rig.cluster, 10)
    const consumer = rig.consumer()
    const reader = consumer.subscribe('flights', {
      onRevoked: () => {
        throw new Error('no disk')
      },
    })
    const reading = read(reader).catch((error: Error) => error.message)
    await rig.cluster.advance(1000)
    await expect(rig.cluster.until(consumer.close())).rejects.toThrow('no disk')
    expect(rig.committed()).toBe(10)
    expect(rig.members).toEqual([])
    await rig.cluster.until(reading)
    await rig.cluster.advance(1000)
    expect(rig.cluster.connectionsOf(1)).toBe(0)
  })

  it('in onLost ends the loop, and the member leaves', async () => {
    const rig = await GroupRig.start()
    const consumer = rig.consumer()
    const reader = consumer.subscribe('flights', {
      onLost: () => {
        throw new Error('no disk')
      },
    })
    const reading = read(reader)
    reading.catch(() => undefined)
    await rig.cluster.advance(1000)
    rig.intercept('Heartbeat', () => ({ errorCode: ErrorCode.UNKNOWN_MEMBER_ID }))
    await expect(rig.cluster.until(reading, 10_000)).rejects.toThrow('no disk')
    await rig.cluster.until(consumer.close())
  })

  it('in onAssigned ends the loop, and the member leaves at once', async () => {
    const rig = await GroupRig.start()
    const consumer = rig.consumer()
    const reader = consumer.subscribe('flights', {
      onAssigned: () => {
        throw new Error('no disk')
      },
    })
    await expect(rig.cluster.until(read(reader), 10_000)).rejects.toThrow('no disk')
    await rig.cluster.advance(100)
    expect(rig.members).toEqual([])
    await rig.cluster.until(consumer.close())
  })

  it('in onRevoked ends the loop when the signal was aborted', async () => {
    const rig = await GroupRig.start()
    const consumer = rig.consumer()
    const stopping = new AbortController()
    const reader = consumer.subscribe('flights', {
      signal: stopping.signal,
      onRevoked: () => {
        throw new Error('no disk')
      },
    })
    const reading = read(reader)
    reading.catch(() => undefined)
    await rig.cluster.advance(1000)
    stopping.abort()
    await expect(rig.cluster.until(reading, 10_000)).rejects.toThrow('no disk')
  })
})
