import { ErrorCode } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { withPartitionRoom } from '../../src/handlers/partition-room.ts'

/** Three brokers with two shards of 64 MiB each. A shard has room for 958 replicas, and this one has 900. */
async function isRefused(api, topics) {
  const old = { partitions: Array.from({ length: 10 }, () => ({ replicas: [1, 2, 3] })) }
  const image = { brokers: { size: 3 }, topics: { byName: (name) => (name === 'old' ? old : undefined) } }
  const staticEntries = new Map([['num.partitions', '400']])
  const config = { shards: 2, shardHeapBytes: 64 * 2 ** 20, staticEntries }
  const controller = { request: async () => 'forwarded' }
  const channel = withPartitionRoom(controller, { config, image: () => image, replicaCount: () => 900 })
  const answer = await channel.request(api, { topics, timeoutMs: 0, validateOnly: false })
  if (answer === 'forwarded') return false
  expect(answer.topics ?? answer.results).toMatchObject([
    { errorCode: ErrorCode.POLICY_VIOLATION, errorMessage: expect.stringContaining('shard.heap.max.bytes') },
  ])
  return true
}

it.each([
  ['new', 116, 3, false],
  ['new', 117, 3, true],
  ['new', -1, -1, true],
  ['old', 5000, 3, false],
  ['__consumer_offsets', 5000, 3, false],
])(
  'topic %s with %i partitions and %i replicas is refused: %s',
  async (name, numPartitions, replicationFactor, expected) => {
    const topic = { name, numPartitions, replicationFactor, assignments: [], configs: [] }
    expect(await isRefused('CreateTopics', [topic])).toBe(expected)
  },
)

it('counts only the partitions that a topic gains', async () => {
  const grow = (count) => isRefused('CreatePartitions', [{ name: 'old', count, assignments: null }])
  expect([await grow(126), await grow(127)]).toEqual([false, true])
})
