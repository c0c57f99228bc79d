/** The state of earlier reassignments, and of their throttles. */
import { type Admin, partitionName } from '@millrace/client'
import { brokerList, formatBytes, plural } from '../terminal/units.ts'
import type { ClearedThrottles } from './reassignment-throttle.ts'
import type { Place } from './selection.ts'

/** A partition to verify, with its target replicas if they were given. */
export interface VerifiedPlace extends Place {
  readonly replicas?: readonly number[]
}

export interface PlaceState extends Place {
  /**
   * `elsewhere`: it is not moving and not on its target replicas, because the reassignment was cancelled or replaced.
   */
  readonly state: 'moving' | 'done' | 'elsewhere'
  /** Its current replicas, including those being added. */
  readonly replicas: readonly number[]
}

export async function reassignmentStates(
  admin: Pick<Admin, 'describeTopics' | 'listPartitionReassignments'>,
  places: readonly VerifiedPlace[],
): Promise<PlaceState[]> {
  if (places.length === 0) return []
  const names = [...new Set(places.map(({ topic }) => topic))]
  const [topics, ongoing] = await Promise.all([
    admin.describeTopics(names),
    admin.listPartitionReassignments(places),
  ])
  const partitions = new Map(topics.map((topic) => [topic.name, topic.partitions]))
  const moving = new Set(ongoing.map(partitionName))
  return places.map(({ topic, partition, replicas: wanted }) => {
    const replicas: readonly number[] = partitions.get(topic)?.[partition]?.replicas ?? []
    const isThere = wanted === undefined || hasSame(replicas, wanted)
    const state = moving.has(partitionName({ topic, partition })) ? 'moving' : isThere ? 'done' : 'elsewhere'
    return { topic, partition, state, replicas }
  })
}

function hasSame(replicas: readonly number[], wanted: readonly number[]): boolean {
  return replicas.length === wanted.length && wanted.every((id) => replicas.includes(id))
}

const STATE_TEXT = {
  moving: 'is still moving, and is on',
  done: 'is on',
  elsewhere: 'ended elsewhere, on',
} as const

export function statesText(states: readonly PlaceState[]): string {
  if (states.length === 0) return 'no partition is moving'
  return states
    .map(
      ({ topic, partition, state, replicas }) =>
        `${partitionName({ topic, partition })} ${STATE_TEXT[state]} ${replicas.join(', ')}`,
    )
    .join('\n')
}

export function throttledText(brokers: readonly number[], bytesPerSecond: number): string {
  if (brokers.length === 0) return 'nothing has to be copied, so nothing is throttled'
  return `${brokerList(brokers)} copy at most ${formatBytes(bytesPerSecond)} a second`
}

/** @returns a sentence about removed and remaining throttles; null if there are none */
export function throttlesText({ topics, brokers, moving }: ClearedThrottles): string | null {
  const gone = [
    ...(topics.length === 0 ? [] : [`of ${plural(topics.length, 'topic')}`]),
    ...(brokers.length === 0 ? [] : [`of ${brokerList(brokers)}`]),
  ]
  const removed = gone.length === 0 ? [] : [`throttles ${gone.join(' and ')} removed`]
  const left =
    moving === 0
      ? []
      : [
          `${plural(moving, 'partition')} of the cluster still ${moving === 1 ? 'moves' : 'move'}: throttles of ${moving === 1 ? 'it' : 'them'}, and rates of brokers, stay until a later --verify`,
        ]
  const sentences = [...removed, ...left]
  return sentences.length === 0 ? null : sentences.join('; ')
}
