/** Plans a group's new offsets, without changing anything. */
import type { Admin, TopicPartition } from '@millrace/client'
import { partitionName } from '@millrace/client'
import { usageError } from '../program/cli-error.ts'
import { placesIn } from '../partitions/selection.ts'
import type { StartPosition } from '../records/start-position.ts'
import type { TopicChoice } from './topic-choice.ts'

export interface OffsetChange extends TopicPartition {
  /** The committed offset; null if the group has none. */
  readonly from: number | null
  readonly to: number
}

export interface PlanOptions {
  /** Empty: all topics for which the group has an offset. */
  readonly topics: readonly TopicChoice[]
  readonly to?: StartPosition | undefined
  readonly shiftBy?: number | undefined
}

/** Offsets outside the log are moved to its start or end, as Kafka's own tool does. */
export async function planOffsets(
  admin: Admin,
  group: string,
  { topics, to, shiftBy }: PlanOptions,
): Promise<OffsetChange[]> {
  const committed = await admin.listGroupOffsets(group)
  const now = new Map(committed.map((place) => [partitionName(place), place.offset]))
  const all = [...new Set(committed.map(({ topic }) => topic))].map((topic) => ({
    topic,
    partition: undefined,
  }))
  const places = await placesOf(admin, topics.length > 0 ? topics : all)
  if (places.length === 0)
    throw usageError(
      `group ${group} has committed nothing`,
      'Name the topics to set offsets for: --topic NAME.',
    )
  const [starts, ends] = await Promise.all([
    offsetsAt(admin, places, 'beginning'),
    offsetsAt(admin, places, 'end'),
  ])
  const targets = shiftBy === undefined ? await targetsOf(admin, places, to ?? 'beginning', ends) : null
  return places.flatMap((place, index) => {
    const from = now.get(partitionName(place)) ?? null
    // A partition without a committed offset can't be shifted.
    if (targets === null && from === null) return []
    const wanted = targets === null ? from! + shiftBy! : targets[index]!
    return { ...place, from, to: Math.min(Math.max(wanted, starts[index]!), ends[index]!) }
  })
}

/** Each partition once, however often it is named. @throws CliError for one that does not exist */
async function placesOf(admin: Admin, choices: readonly TopicChoice[]): Promise<TopicPartition[]> {
  const byTopic = Map.groupBy(choices, ({ topic }) => topic)
  const described = byTopic.size === 0 ? [] : await admin.describeTopics([...byTopic.keys()])
  const places = described.flatMap((topic) =>
    byTopic.get(topic.name)!.flatMap(({ partition }) => placesIn(topic, partition)),
  )
  return [...new Map(places.map((place) => [partitionName(place), place])).values()]
}

async function targetsOf(
  admin: Admin,
  places: readonly TopicPartition[],
  to: StartPosition,
  ends: readonly number[],
): Promise<readonly number[]> {
  if (typeof to === 'object' && 'offset' in to) return places.map(() => to.offset)
  const found = await offsetsAt(admin, places, to)
  // A negative offset means that all records are older than that time.
  return found.map((offset, index) => (offset < 0 ? ends[index]! : offset))
}

async function offsetsAt(
  admin: Admin,
  places: readonly TopicPartition[],
  at: Exclude<StartPosition, { readonly offset: number }>,
): Promise<number[]> {
  const found = await admin.listOffsets(places.map((place) => ({ ...place, at })))
  return found.map(({ offset }) => offset)
}
