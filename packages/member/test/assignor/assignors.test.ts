import { seededRng } from '@millrace/base'
import { describe, expect, it } from 'vitest'
import { forSeeds } from '../../../base/test/for-seeds.ts'
import { assignors } from '../../src/assignor/assignors.ts'
import type { GroupMember, PartitionsByTopic } from '../../src/assignor/assignor.ts'

function member(memberId: string, topics: string[], more: Partial<GroupMember> = {}): GroupMember {
  return { memberId, groupInstanceId: null, topics, ownedPartitions: new Map(), generationId: -1, ...more }
}

function plain(assignment: Map<string, PartitionsByTopic>) {
  return Object.fromEntries([...assignment].map(([id, topics]) => [id, Object.fromEntries(topics)]))
}

function counts(topics: Record<string, number>) {
  return new Map(Object.entries(topics))
}

describe('range', () => {
  const { range } = assignors

  it("deals out each topic by itself, as the example of Kafka's documentation", () => {
    const members = [member('C0', ['t0', 't1']), member('C1', ['t0', 't1'])]
    expect(plain(range.assign(members, counts({ t0: 3, t1: 3 })))).toEqual({
      C0: { t0: [0, 1], t1: [0, 1] },
      C1: { t0: [2], t1: [2] },
    })
  })

  it('puts static members first, by their instance id', () => {
    const members = [
      member('a', ['t']),
      member('z', ['t'], { groupInstanceId: 'one' }),
      member('y', ['t'], { groupInstanceId: 'two' }),
    ]
    expect(plain(range.assign(members, counts({ t: 4 })))).toEqual({
      z: { t: [0, 1] },
      y: { t: [2] },
      a: { t: [3] },
    })
  })
})

describe('roundrobin', () => {
  const { roundrobin } = assignors

  it("goes on with the next member in the next topic, as the example of Kafka's documentation", () => {
    const members = [member('C0', ['t0', 't1']), member('C1', ['t0', 't1'])]
    expect(plain(roundrobin.assign(members, counts({ t1: 3, t0: 3 })))).toEqual({
      C0: { t0: [0, 2], t1: [1] },
      C1: { t0: [1], t1: [0, 2] },
    })
  })

  it('passes over members that did not subscribe', () => {
    const members = [member('C0', ['t0']), member('C1', ['t0', 't1']), member('C2', ['t0', 't1', 't2'])]
    expect(plain(roundrobin.assign(members, counts({ t0: 1, t1: 2, t2: 3 })))).toEqual({
      C0: { t0: [0] },
      C1: { t1: [0] },
      C2: { t1: [1], t2: [0, 1, 2] },
    })
  })
})

describe('cooperative-sticky', () => {
  const sticky = assignors['cooperative-sticky']

  it('moves no more partitions than must, and gives them to nobody before they are free', () => {
    const owned = (...partitions: number[]) => ({
      ownedPartitions: new Map([['t', partitions]]),
      generationId: 1,
    })
    const first = [
      member('a', ['t'], owned(0, 1, 2, 3)),
      member('b', ['t'], owned(4, 5, 6, 7)),
      member('c', ['t']),
    ]
    const step = plain(sticky.assign(first, counts({ t: 8 })))
    expect(step).toEqual({ a: { t: [0, 1, 2] }, b: { t: [4, 5, 6] }, c: {} })
    const second = [
      member('a', ['t'], owned(0, 1, 2)),
      member('b', ['t'], owned(4, 5, 6)),
      member('c', ['t'], owned()),
    ]
    expect(plain(sticky.assign(second, counts({ t: 8 })))).toEqual({
      a: { t: [0, 1, 2] },
      b: { t: [4, 5, 6] },
      c: { t: [3, 7] },
    })
  })

  it('believes the newer generation where two claim a partition, and neither of the same one', () => {
    const claim = (generationId: number) => ({ ownedPartitions: new Map([['t', [0, 1]]]), generationId })
    const members = [member('a', ['t'], claim(3)), member('b', ['t'], claim(4))]
    expect(plain(sticky.assign(members, counts({ t: 2 })))).toEqual({ a: {}, b: { t: [expect.any(Number)] } })
    const equal = plain(
      sticky.assign([member('a', ['t'], claim(4)), member('b', ['t'], claim(4))], counts({ t: 2 })),
    )
    expect(Object.values(equal).map((topics) => topics['t']?.length)).toEqual([1, 1])
  })

  it('shares each topic as members come and go, so that no member gets only the idle retry topics', () => {
    const topics = counts({ orders: 12, 'retry.billing.0': 12, 'retry.billing.60000': 12 })
    let owned = new Map<string, PartitionsByTopic>()
    for (const ids of ['a', 'ab', 'abc', 'abcd', 'bcd', 'cdef', 'cdefgh', 'ch', 'chij', 'hjk']) {
      for (let pass = 0; pass < 2; pass++) {
        const group = ids
          .split('')
          .map((id) =>
            member(id, [...topics.keys()], { ownedPartitions: owned.get(id) ?? new Map(), generationId: 1 }),
          )
        owned = sticky.assign(group, topics)
      }
      const shares = [...owned.values()].flatMap((own) =>
        [...topics.keys()].map((name) => own.get(name)?.length),
      )
      expect(new Set(shares), ids).toEqual(new Set([12 / ids.length]))
    }
  })

  it('settles in three generations, evenly, whatever happens to members, subscriptions and topics', async () => {
    await forSeeds(60, (seed) => {
      const random = seededRng(seed)
      const topicNames = ['a', 'b', 'c', 'd']
      let generationId = 0
      let owned = new Map<string, PartitionsByTopic>()
      for (let round = 0; round < 12; round++) {
        const topics = counts(Object.fromEntries(topicNames.map((name) => [name, 1 + random.below(9)])))
        const isUniform = random.below(2) === 0
        const members = Array.from({ length: 1 + random.below(6) }, () => `m${random.below(9)}`)
        const subscriptions = new Map(
          [...new Set(members)].map((id) => [
            id,
            isUniform ? topicNames : topicNames.filter(() => random.below(3) > 0),
          ]),
        )
        for (let pass = 0; pass < 3; pass++) {
          generationId++
          const group = [...subscriptions].map(([id, wanted]) =>
            member(id, wanted, {
              ownedPartitions: owned.get(id) ?? new Map(),
              generationId: generationId - 1,
            }),
          )
          const assigned = sticky.assign(group, topics)
          requireDisjoint(owned, assigned)
          owned = assigned
        }
        const held = [...owned.values()].map((own) =>
          [...own.values()].reduce((sum, list) => sum + list.length, 0),
        )
        const wanted = topicNames.filter((name) =>
          [...subscriptions.values()].some((list) => list.includes(name)),
        )
        expect(held.reduce((sum, count) => sum + count, 0)).toBe(
          wanted.reduce((sum, name) => sum + topics.get(name)!, 0),
        )
        if (isUniform) expect(Math.max(...held) - Math.min(...held)).toBeLessThanOrEqual(1)
      }
    })
  })

  /** Nobody may get what another member still has. */
  function requireDisjoint(
    before: Map<string, PartitionsByTopic>,
    after: Map<string, PartitionsByTopic>,
  ): void {
    const owner = new Map<string, string>()
    const each = (of: Map<string, PartitionsByTopic>, visit: (place: string, id: string) => void) => {
      for (const [id, topics] of of)
        for (const [topic, list] of topics) for (const partition of list) visit(`${topic}-${partition}`, id)
    }
    each(before, (place, id) => after.has(id) && owner.set(place, id))
    const wrong: string[] = []
    const seen = new Set<string>()
    each(after, (place, id) => {
      if (seen.has(place) || (owner.get(place) ?? id) !== id) wrong.push(`${place} is also given to ${id}`)
      seen.add(place)
    })
    expect(wrong).toEqual([])
  }
})
