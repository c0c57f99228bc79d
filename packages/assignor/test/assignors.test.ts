import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Assignee, type Assignment, assignRange, assignRoundRobin, assignUniform } from '../src/index.ts'

type Member = Assignee<string>
interface Group {
  readonly members: readonly Member[]
  readonly counts: ReadonlyMap<string, number>
}

const TOPICS = ['a', 'b', 'c', 'd', 'e']
const upTo = (length: number) => Array.from({ length }, (_, index) => index)
const sum = (numbers: readonly number[]) => numbers.reduce((total, number) => total + number, 0)
const places = (assignment: Assignment<string>) =>
  [...assignment].flatMap(([topic, partitions]) => partitions.map((partition) => `${topic}-${partition}`))
const loadOf = (assignment: Assignment<string>) => places(assignment).length

function member(id: number, topics: readonly string[], previous: Record<string, number[]> = {}): Member {
  return { memberId: `m${id}`, instanceId: null, topics, previous: new Map(Object.entries(previous)) }
}

function after(members: readonly Member[], assignments: readonly Assignment<string>[]): Member[] {
  return members.map((one, index) => ({ ...one, previous: assignments[index]! }))
}

/** Previous owners are random: they may have left, or hold what is gone or what they don't subscribe to. */
function groups(subscriptionsMax: number): fc.Arbitrary<Group> {
  return fc
    .record({
      subscriptions: fc.array(fc.array(fc.constantFrom(...TOPICS, 'missing')), {
        minLength: 1,
        maxLength: subscriptionsMax,
      }),
      kinds: fc.array(fc.tuple(fc.nat(99), fc.boolean()), { minLength: 1, maxLength: 8 }),
      topics: fc.tuple(
        ...TOPICS.map(() => fc.tuple(fc.nat(12), fc.array(fc.nat(6), { maxLength: 14, size: 'max' }))),
      ),
    })
    .map(({ subscriptions, kinds, topics }) => ({
      counts: new Map(topics.map(([count], at) => [TOPICS[at]!, count])),
      members: kinds.map(([choice, isStatic], id) => ({
        ...member(id, subscriptions[choice % subscriptions.length]!),
        instanceId: isStatic ? `static-${9 - id}` : null,
        previous: new Map(
          topics
            .map(
              ([, owners], at) => [TOPICS[at]!, upTo(owners.length).filter((p) => owners[p] === id)] as const,
            )
            .filter(([, partitions]) => partitions.length > 0),
        ),
      })),
    }))
}

function forGroups(subscriptionsMax: number, check: (group: Group) => void): void {
  fc.assert(fc.property(groups(subscriptionsMax), check), { numRuns: 150 })
}

function wantedPlaces({ members, counts }: Group): string[] {
  const wanted = [...counts].filter(([topic]) => members.some(({ topics }) => topics.includes(topic)))
  return places(new Map(wanted.map(([topic, count]) => [topic, upTo(count)]))).sort()
}

describe.for([assignUniform, assignRange, assignRoundRobin].map((assign) => [assign.name, assign] as const))(
  '%s',
  ([, assign]) => {
    it('gives each wanted partition to one subscriber, in sorted lists that are not empty', () => {
      forGroups(5, (group) => {
        const assignments = assign(group.members, group.counts)
        expect(assignments.flatMap(places).sort()).toEqual(wantedPlaces(group))
        const wrong = group.members.flatMap(({ topics }, index) =>
          [...assignments[index]!].filter(
            ([topic, list]) =>
              !topics.includes(topic) || list.length === 0 || list.some((p, at) => p < list[at - 1]!),
          ),
        )
        expect(wrong).toEqual([])
      })
    })

    it('returns the previous assignments themselves when nothing has changed', () => {
      forGroups(5, ({ members, counts }) => {
        const first = assign(members, counts)
        expect(assign(after(members, first), counts).filter((again, at) => again !== first[at])).toEqual([])
      })
    })

    it('depends neither on the order of its input nor on shared arrays', () => {
      forGroups(5, ({ members, counts }) => {
        const reversed = members
          .map((one) => ({
            ...one,
            topics: one.topics.toReversed(),
            previous: new Map([...one.previous].reverse()),
          }))
          .reverse()
        expect(assign(reversed, new Map([...counts].reverse())).reverse()).toEqual(assign(members, counts))
      })
    })

    it('takes an empty group', () => expect(assign([], new Map([['a', 1]]))).toEqual([]))
  },
)

it('range gives consecutive ranges to static members first, and the remainder to the first', () => {
  forGroups(5, ({ members, counts }) => {
    const keyOf = ({ instanceId, memberId }: Member) => instanceId ?? `~${memberId}`
    const ordered = after(members, assignRange(members, counts)).sort((a, b) =>
      keyOf(a) < keyOf(b) ? -1 : 1,
    )
    for (const [topic, count] of counts) {
      const ranges = ordered
        .filter(({ topics }) => topics.includes(topic))
        .map(({ previous }) => previous.get(topic) ?? [])
      const left = upTo(count)
      expect(ranges).toEqual(
        ranges.map((_, at) => left.splice(0, Math.ceil(left.length / (ranges.length - at)))),
      )
    }
  })
})

describe('uniform', () => {
  it('evens out equal subscriptions, and keeps as many partitions in place as any even assignment could', () => {
    forGroups(1, (group) => {
      const { members, counts } = group
      const assignments = assignUniform(members, counts)
      const wanted = wantedPlaces(group)
      const quotas = members.map((_, at) => Math.floor((wanted.length + at) / members.length))
      expect(assignments.map(loadOf).sort((a, b) => a - b)).toEqual(quotas)
      const held = members.map(({ previous }) => places(previous).filter((place) => wanted.includes(place)))
      const kept = assignments.flatMap((now, at) => places(now).filter((place) => held[at]!.includes(place)))
      const sizes = held.map(({ length }) => length).sort((a, b) => a - b)
      expect(kept).toHaveLength(sum(sizes.map((size, at) => Math.min(size, quotas[at]!))))
    })
  })

  it('leaves no owner with two partitions more than another subscriber of its topics', () => {
    forGroups(5, ({ members, counts }) => {
      const done = after(members, assignUniform(members, counts))
      const overloaded = done.filter(({ previous: own }) =>
        done.some(
          ({ topics, previous }) =>
            topics.some((topic) => own.has(topic)) && loadOf(own) > loadOf(previous) + 1,
        ),
      )
      expect(overloaded).toEqual([])
    })
  })

  it('gives a partition that two members claim to one of them', () => {
    const members = [member(0, ['a'], { a: [0] }), member(1, ['a'], { a: [0] })]
    expect(assignUniform(members, new Map([['a', 2]])).map(places)).toEqual([['a-0'], ['a-1']])
  })

  it('gives a new member its part of small and large topics alike', () => {
    const counts = new Map(Object.entries({ a: 120, b: 12, c: 6 }))
    const two = [member(0, TOPICS), member(1, TOPICS)]
    for (const own of assignUniform([...after(two, assignUniform(two, counts)), member(2, TOPICS)], counts))
      expect([...counts.keys()].map((topic) => own.get(topic)?.length)).toEqual([40, 4, 2])
  })

  it('takes nothing from a member with its fair share, although a new member could have its topic', () => {
    const counts = new Map(Object.entries({ a: 9, b: 9, c: 6 }))
    const owners = [...counts].map(([topic, count], id) => member(id, [topic], { [topic]: upTo(count) }))
    const assignments = assignUniform([...owners, member(3, TOPICS)], counts)
    expect(assignments.map(loadOf)).toEqual([6, 6, 6, 6])
    expect(assignments[2]).toBe(owners[2]!.previous)
  })

  it('limits its work on a long chain of subscriptions, and continues the next time', () => {
    // Each member shares a topic with each neighbour, so load travels slowly towards the one that has none.
    const counts = new Map(upTo(500).map((at) => [`t${at}`, at < 60 ? 2000 : 1]))
    const members = upTo(500).map((at) =>
      member(at, [`t${at - 1}`, `t${at}`], { [`t${at}`]: upTo(counts.get(`t${at}`)!) }),
    )
    const loadsOf = (all: Assignment<string>[]) =>
      all.map((own) => sum([...own.values()].map(({ length }) => length)))
    const unevenness = (all: Assignment<string>[]) => sum(loadsOf(all).map((load) => load ** 2))
    const first = assignUniform(members, counts)
    expect(sum(loadsOf(first))).toBe(sum([...counts.values()]))
    expect(unevenness(assignUniform(after(members, first), counts))).toBeLessThan(unevenness(first))
  })
})

it.for([assignUniform, assignRange])(
  'reads a shared subscription once, however many members have it (%#)',
  (assign) => {
    const names = upTo(1000).map(String)
    let reads = 0
    const topics = new Proxy(names, {
      get(target, key): unknown {
        if (key === '0') reads++
        return Reflect.get(target, key)
      },
    })
    const assignments = assign(
      upTo(1000).map((id) => member(id, topics)),
      new Map(names.map((name) => [name, 10])),
    )
    expect(sum(assignments.map(loadOf))).toBe(10_000)
    expect(reads).toBe(1)
  },
)
