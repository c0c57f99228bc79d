import { describe, expect, it } from 'vitest'
import type { NodeId, Uuid } from '@millrace/base'
import type { TopicImage } from '@millrace/metadata'
import { ShardAssignment } from '../../src/supervisor/shard-assignment.ts'

/** Replicas as the controller places them: leaders in turn, and followers that shift after each round. */
function topicOf(id: number, partitions: number, brokers: number, start = 0): TopicImage {
  const replicasAt = (position: number) =>
    Array.from({ length: Math.min(3, brokers) }, (_, at) => {
      const step = at === 0 ? 0 : 1 + ((Math.floor(position / brokers) + at - 1) % (brokers - 1))
      return ((position + step) % brokers) as NodeId
    })
  return {
    id: String(id) as Uuid,
    partitions: Array.from({ length: partitions }, (_, index) => ({ replicas: replicasAt(start + index) })),
  } as unknown as TopicImage
}

/** By how much the fullest shard of any broker exceeds an even share. */
function excess(topics: readonly TopicImage[], brokers: number, shards: number) {
  const assignment = new ShardAssignment(shards)
  const all = topics.flatMap((topic) =>
    assignment.update(topic).map((shard, index) => ({ shard, ...topic.partitions[index]! })),
  )
  const worst = (counted: number) =>
    Math.max(
      ...Array.from({ length: brokers }, (_, broker) => {
        const own = all.filter(({ replicas }) => replicas.slice(0, counted).includes(broker as NodeId))
        const groups = [...Map.groupBy(own, ({ shard }) => shard).values()]
        return Math.max(0, ...groups.map(({ length }) => length)) - Math.ceil(own.length / shards)
      }),
    )
  return { leaders: worst(1), replicas: worst(3) }
}

describe('ShardAssignment', () => {
  it.each([2, 3, 6, 7, 31])(
    'spreads the replicas and leaders of three brokers exactly over %i shards',
    (shards) => {
      for (const partitions of [3, 12, 48, 50, 300])
        expect(excess([topicOf(0, partitions, 3)], 3, shards)).toEqual({ leaders: 0, replicas: 0 })
    },
  )

  it.each([1, 2, 5, 48])(
    'spreads many topics of %i partitions, for any number of brokers and shards',
    (size) => {
      for (const brokers of [1, 2, 3, 4, 6, 12]) {
        const topics = Array.from({ length: 240 / size }, (_, id) => topicOf(id, size, brokers, id * size))
        for (const shards of [2, 3, 6, 7, 31]) {
          const { leaders, replicas } = excess(topics, brokers, shards)
          expect(Math.max(leaders, replicas), `${brokers} brokers, ${shards} shards`).toBeLessThanOrEqual(2)
        }
      }
    },
  )

  it('gives a broker that never saw a deleted topic the same numbers', () => {
    const running = new ShardAssignment(6)
    const deleted = topicOf(0, 18, 3)
    running.update(deleted)
    const kept = topicOf(1, 36, 3)
    running.update(kept)
    running.remove(deleted.id)
    expect(running.update(kept)).toEqual(new ShardAssignment(6).update(kept))
  })

  it('keeps the numbers of partitions that are reassigned', () => {
    const assignment = new ShardAssignment(3)
    const before = [...assignment.update(topicOf(0, 12, 3))]
    expect(assignment.update(topicOf(0, 14, 5, 1)).slice(0, 12)).toEqual(before)
  })
})
