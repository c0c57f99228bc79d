/** Asks which records of a share group's partitions are unfinished, as far as the brokers tell. It acquires nothing. */
import { ErrorCode } from '@millrace/protocol'
import type { Cluster } from '../cluster/cluster.ts'
import { BrokerError } from '../errors.ts'
import type { CallScope } from '../retry/call-scope.ts'
import { requireFirstGroup } from './describe-groups.ts'
import { sendToCoordinator } from './group-operations.ts'

/** The partitions that `describeShareProgress` asks about, and the limits of its result. */
export interface ShareProgressQuery {
  readonly group: string
  readonly topic: string
  readonly partitions: readonly number[]
  /** How many available ranges, and how many acquired ones, to list for each partition. */
  readonly rangesMax: number
  /** `inFlight` leaves out the records below this offset. */
  readonly rangesFrom: number
}

/** A share group's progress in a partition. Apache Kafka reports neither `acquiredCount` nor `inFlight`. */
export interface ShareProgress {
  readonly partition: number
  /** All earlier records are finished. It is −1 until the group has started in the partition. */
  readonly startOffset: number
  readonly lag: number | null
  readonly acquiredCount: number | null
  readonly inFlight: {
    /** No record from this offset on was ever delivered. The other fields are about the records below it. */
    readonly endOffset: number
    readonly availableCount: number
    readonly ranges: readonly { firstOffset: number; endOffset: number; isAcquired: boolean }[]
  } | null
}

/** @returns one entry for each partition of the query, in its order. A group that does not exist has started nowhere. */
export function describeShareProgress(
  cluster: Cluster,
  { group, topic, partitions, rangesMax, rangesFrom }: ShareProgressQuery,
  scope: CallScope,
): Promise<ShareProgress[]> {
  const what = `describe the progress of share group ${group} in ${topic}`
  const topics = [{ topicName: topic, partitions }]
  const request = { groups: [{ groupId: group, topics, rangesMax, rangesFrom }] }
  return cluster.retrying(what, scope, async (signal) => {
    const response = await sendToCoordinator(cluster, group, 'DescribeShareGroupOffsets', request, signal)
    const { errorCode, errorMessage, topics: described } = requireFirstGroup(what, response)
    if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.GROUP_ID_NOT_FOUND)
      throw new BrokerError(errorCode, what, errorMessage, cluster.needs('describe', { group }))
    const byIndex = new Map(described[0]?.partitions.map((each) => [each.partitionIndex, each]))
    return partitions.map((partition) => {
      const found = byIndex.get(partition)
      if (found === undefined)
        return { partition, startOffset: -1, lag: null, acquiredCount: null, inFlight: null }
      if (found.errorCode !== ErrorCode.NONE)
        throw new BrokerError(found.errorCode, what, found.errorMessage, cluster.needs('describe', { topic }))
      const { startOffset, lag, acquiredCount, inFlightEndOffset: endOffset, availableCount, ranges } = found
      const isMillrace = found.discardedCount >= 0 || endOffset >= 0
      // Millrace omits the lag of a started partition only while its leader does not respond.
      if (isMillrace && startOffset >= 0 && lag < 0)
        throw new BrokerError(ErrorCode.LEADER_NOT_AVAILABLE, what)
      return {
        partition,
        startOffset,
        lag: lag < 0 ? null : lag,
        // Millrace delivers nothing before the start offset is stored.
        acquiredCount: isMillrace ? Math.max(0, acquiredCount) : null,
        inFlight: endOffset < 0 ? null : { endOffset, availableCount, ranges },
      }
    })
  })
}
