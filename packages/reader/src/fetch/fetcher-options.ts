import type { Cluster } from '@millrace/client'
import type { ResolvedConsumerOptions } from '../consumer-options.ts'
import type { PartitionSource } from '../partition-source.ts'
import type { ReaderPartitions } from '../reader-partitions.ts'
import type { FetchStatus } from './fetch-status.ts'
import type { PrefetchQueue } from './prefetch-queue.ts'

export interface FetcherOptions {
  readonly cluster: Cluster
  readonly options: ResolvedConsumerOptions
  readonly queue: PrefetchQueue
  /** Names the fetcher's dedicated connections, which keep a long-polling fetch from delaying other requests. */
  readonly lane: string
  readonly partitions: ReaderPartitions
  /** Called before fetches are sent, to add the partitions that have been created since. */
  readonly discoverPartitions: () => void
  /** Called when an entry is added to the prefetch queue, or when a partition has reached its end offset. */
  readonly onArrival: () => void
  /** Called when a group's partition with `from: 'latest'` knows its start offset, which should be committed at once. */
  readonly onStartFound: () => void
  readonly fetchStatus: FetchStatus
  /** How long a partition may fail before the application gets the error; Infinity: forever. */
  readonly giveUpMs: number
  /** Whether to wait for a deleted topic to be recreated. */
  readonly waitsForTopics: boolean
  /** The group that assigns the partitions, and replaces those of a recreated topic; undefined if there is none. */
  readonly source: Pick<PartitionSource, 'group' | 'onTopicRecreated' | 'onPositionDeleted'> | undefined
  /** Called before each fetch. The function that it returns is called when the response arrives. */
  readonly onFetch?: ((leader: number) => (hasRecords: boolean) => void) | undefined
}
