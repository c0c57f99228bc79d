/** Reads the jobs that wait in a share group's `retry.GROUP.DELAY` topics, without joining the group that forwards them. */
import { retryGroup } from '@millrace/base'
import { listGroupOffsets, listOffsets } from '@millrace/client'
import { readFailure, retryDelayMs } from '@millrace/handlers'
import type { DeadLetterHost } from '@millrace/handlers'
import type { RawRecord } from './unfinished-records.ts'

/** The records of one partition that are not forwarded yet. */
export interface DelayRange {
  readonly topic: string
  readonly partition: number
  readonly delayMs: number
  readonly offset: number
  readonly endOffset: number
}

export async function findDelayRanges(
  { cluster }: DeadLetterHost,
  group: string,
  signal: AbortSignal,
): Promise<DelayRange[]> {
  const scope = cluster.scope({ signal })
  const { topics } = await cluster.retrying('list topics', scope, (each) =>
    cluster.requestAny('Metadata', { topics: null, allowAutoTopicCreation: false }, { signal: each }),
  )
  const places = topics.flatMap(({ name, partitions }) => {
    const delayMs = retryDelayMs(group, name ?? '')
    return delayMs === null ? [] : partitions.map((_, partition) => ({ topic: name!, partition, delayMs }))
  })
  if (places.length === 0) return []
  const offsetsAt = (at: 'earliest' | 'latest'): ReturnType<typeof listOffsets> =>
    listOffsets(
      cluster,
      places.map(({ topic, partition }) => ({ topic, partition, at })),
      scope,
    )
  const [commits, starts, ends] = await Promise.all([
    listGroupOffsets(cluster, retryGroup(group), false, scope),
    offsetsAt('earliest'),
    offsetsAt('latest'),
  ])
  const ranges = places.map((place, index) => {
    const commit = commits.find(
      ({ topic, partition }) => topic === place.topic && partition === place.partition,
    )
    return {
      ...place,
      offset: Math.max(starts[index]!.offset, commit?.offset ?? 0),
      endOffset: ends[index]!.offset,
    }
  })
  return ranges.filter(({ offset, endOffset }) => offset < endOffset)
}

/** The range's jobs that come from `source`, in the order of their due times. */
export async function* readDelayRange(
  host: DeadLetterHost,
  { topic, partition, offset, endOffset }: DelayRange,
  source: string,
  signal: AbortSignal,
): AsyncGenerator<RawRecord> {
  const range = { partitions: [partition], from: { offset }, until: { offset: endOffset } }
  await using reader = host.read(
    topic,
    { ...range, tracing: false, signal },
    { offsetReset: 'earliest', minBytes: 1 },
  )
  for await (const record of reader)
    if (readFailure(record.headers).failure?.origin.topic === source) yield record
  signal.throwIfAborted()
}
