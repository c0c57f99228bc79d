/** Clients follow a partition to the direct port of its shard, which only responses of its leader name. */
import { Producer } from '@millrace/producer-client'
import { ErrorCode, NATIVE_WIRE_VERSION } from '@millrace/protocol'
import { expect, it, vi } from 'vitest'
import { answerRequest } from '../fake/fake-broker.ts'
import { looping, range, watched } from '../../../reader/test/watched-rig.ts'

const [MAIN, FIRST, SECOND] = [9001, 9101, 9102]

/** Partition 0 is on the first shard. Metadata is refreshed every 100 ms. */
function withShards(test, options = {}) {
  return watched(
    async (rig) => {
      const { cluster } = rig
      cluster.nativeWire = NATIVE_WIRE_VERSION
      for (const port of [FIRST, SECOND]) await cluster.listenOn(1, port)
      const partition = cluster.partition('flights')
      partition.shardPort = FIRST
      const producer = new Producer({ ...rig.client, metadataMaxAgeMs: 100, retryBackoffMs: 5, ...options })
      const send = () => producer.send('flights', { value: 'x'.repeat(100), partition: 0 })
      const takePorts = (api) =>
        cluster.seen.splice(0).flatMap(({ request, port }) => (request.api === api ? [port] : []))
      await test({ ...rig, partition, producer, send, takePorts })
      await rig.until(producer.close())
    },
    { partitions: 2 },
  )
}

it('a producer moves after one forwarded request, and stays through refreshes of the metadata', () =>
  withShards(async ({ partition, send, until, advance, takePorts }) => {
    for (const count of range(6)) {
      if (count === 3) partition.shardPort = SECOND
      await until(send())
      await advance(150)
    }
    expect(takePorts('Produce')).toEqual([MAIN, FIRST, FIRST, FIRST, SECOND, SECOND])
  }))

it('a producer sends nothing to the new port while a batch is in flight to the old one', () =>
  withShards(
    async ({ cluster, send, until, advance, sleep, partition, takePorts }) => {
      await until(send())
      partition.shardPort = SECOND
      takePorts('Produce')
      cluster.intercept('Produce', (body, brokerId, context) => {
        const response = answerRequest(cluster, brokerId, { api: 'Produce', body }, context)
        return sleep(20).then(() => response)
      })
      // Each record fills a batch. A batch that follows one in flight is sent once the next has begun.
      const sending = [send()]
      await advance(10)
      sending.push(send(), send())
      await advance(15)
      sending.push(send())
      await advance(1)
      expect(takePorts('Produce')).toEqual([FIRST, FIRST])
      await until(Promise.all(sending))
      expect(takePorts('Produce')).toEqual([SECOND, SECOND])
    },
    { batchBytes: 100, batchBytesMax: 200 },
  ))

it('a producer with acks 0 keeps its connection, because it cannot know when its batches are stored', () =>
  withShards(
    async ({ cluster, send, until, advance, takePorts }) => {
      await until(send())
      cluster.intercept('Metadata', (body, brokerId, context) => {
        const response = answerRequest(cluster, brokerId, { api: 'Metadata', body }, context)
        response.topics[0].partitions[0].shardPort = FIRST
        return response
      })
      for (let count = 0; count < 3; count++) {
        await advance(150)
        await until(send())
      }
      await advance(1)
      expect(takePorts('Produce')).toEqual([MAIN, MAIN, MAIN, MAIN])
    },
    { acks: 0 },
  ))

it('a producer returns to the main port if the direct one has no such leader', () =>
  withShards(async ({ cluster, send, until, takePorts }) => {
    await until(send())
    const partitionResponses = [{ index: 0, errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, baseOffset: -1 }]
    cluster.intercept(
      'Produce',
      vi.fn().mockReturnValueOnce({ responses: [{ name: 'flights', partitionResponses }] }),
    )
    await until(send())
    expect(takePorts('Produce')).toEqual([MAIN, FIRST, MAIN])
  }))

it('a reader moves a partition with its next records, and leaves the others in their session', () =>
  withShards(async ({ cluster, consumer, partition, put, advance, takePorts }) => {
    cluster.partition('flights', 1).shardPort = FIRST
    const seen = looping(
      consumer({ maxWaitMs: 50, metadataMaxAgeMs: 100 }).read('flights', { from: 'earliest' }),
    )
    await advance(300)
    expect(takePorts('Fetch')).toEqual([MAIN, ...Array(6).fill(FIRST)])
    partition.shardPort = SECOND
    put(['x'])
    await advance(10)
    put(['y'])
    await advance(10)
    expect([seen, takePorts('Fetch').toSorted()]).toEqual([
      [0, 1],
      [FIRST, SECOND, SECOND],
    ])
  }))

it('a reader returns to the main port if the direct one has no such leader', () =>
  withShards(async ({ consumer, refuseFetches, advance, takePorts }) => {
    looping(consumer({ maxWaitMs: 50 }).read('flights', { from: 'earliest', partitions: [0] }))
    await advance(120)
    takePorts('Fetch')
    refuseFetches('NOT_LEADER_OR_FOLLOWER')
    await advance(100)
    expect(takePorts('Fetch').slice(0, 2)).toEqual([FIRST, MAIN])
  }))

it('a producer with acks 0 follows a new leader whose epoch is the same', () =>
  withShards(
    async ({ cluster, partition, send, until, advance }) => {
      await cluster.startBroker(2)
      await until(send())
      // A recreated topic starts with the same epoch, and brokers before Kafka 2.1 report none.
      partition.leader = 2
      for (let count = 0; count < 2; count++) {
        await advance(150)
        await until(send())
      }
      await advance(1)
      expect(cluster.seen.findLast(({ request }) => request.api === 'Produce').brokerId).toBe(2)
    },
    { acks: 0 },
  ))

it('a producer forgets a direct port whose connection breaks, although its leader names no other', () =>
  withShards(async ({ cluster, partition, send, until, takePorts }) => {
    await until(send())
    partition.shardPort = 0
    cluster.intercept('Produce', vi.fn().mockReturnValueOnce('drop'))
    await until(send())
    expect(takePorts('Produce')).toEqual([MAIN, FIRST, MAIN])
  }))

it('a reader forgets a direct port whose connection breaks, although its leader names no other', () =>
  withShards(async ({ cluster, partition, consumer, advance, takePorts }) => {
    looping(consumer({ maxWaitMs: 50 }).read('flights', { from: 'earliest', partitions: [0] }))
    await advance(120)
    takePorts('Fetch')
    partition.shardPort = 0
    cluster.intercept('Fetch', vi.fn().mockReturnValueOnce('drop'))
    await advance(300)
    expect(takePorts('Fetch').slice(0, 2)).toEqual([FIRST, MAIN])
  }))
