/** Each group's offsets and lag in the topics that it reads. Pure. */
import type { TopicDescription } from '@millrace/client'
import type { ReadingView } from '../shared/cluster-view.ts'
import { type GroupSeen, type Offsets, placeKey } from './cluster-reader.ts'

export type Reading = Omit<ReadingView, 'lagPerSecond' | 'standstill'>

/** One reading for each existing topic that the group reads or has offsets for. */
export function readingsOf(
  { group, state, members, offsets }: GroupSeen,
  topics: ReadonlyMap<string, TopicDescription>,
  starts: Offsets,
  ends: Offsets,
): Reading[] {
  const owners = ownersOf(members)
  const committed = new Map(
    offsets.map(({ topic, partition, offset }) => [placeKey(topic, partition), offset]),
  )
  const places = [...offsets, ...members.flatMap(({ partitions }) => partitions)]
  return [...new Set(places.map(({ topic }) => topic))].flatMap((topic) => {
    const described = topics.get(topic)
    if (described === undefined) return []
    const partitions = described.partitions.flatMap(({ partition }) => {
      const key = placeKey(topic, partition)
      const offset = committed.get(key) ?? null
      const member = owners.get(key) ?? null
      if (offset === null && member === null) return []
      const end = ends.get(key)
      const start = starts.get(key) ?? 0
      const lag = offset === null || end === undefined ? null : Math.max(0, end - Math.max(offset, start))
      return [{ partition, offset, member, lag }]
    })
    const lags = partitions.flatMap(({ lag }) => (lag === null ? [] : [lag]))
    const lag = lags.length === 0 ? null : lags.reduce((total, one) => total + one, 0)
    return [{ group, topic, state, members: members.length, lag, partitions }]
  })
}

/** The name of each partition's member, by `placeKey`. Members with the same client id and host are numbered. */
function ownersOf(members: GroupSeen['members']): Map<string, string> {
  const owners = new Map<string, string>()
  const counts = new Map<string, number>()
  for (const { clientId, host, partitions } of members) {
    const name = `${clientId} (${host})`
    const nth = (counts.get(name) ?? 0) + 1
    counts.set(name, nth)
    for (const { topic, partition } of partitions)
      owners.set(placeKey(topic, partition), nth === 1 ? name : `${name} #${nth}`)
  }
  return owners
}
