/** Leader elections that an operator asks for (KIP-183, KIP-460). */
import { ErrorCode } from '@millrace/protocol'
import type { ResponseOf } from '@millrace/protocol'
import { brokerTimeoutMs } from '../client-options.ts'
import { groupByTopic, partitionName } from '../cluster/topic-partition.ts'
import type { TopicPartition } from '../cluster/topic-partition.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { splitIntoRequests } from '../cluster/request-chunks.ts'
import { PartialFailureError } from '../cluster/batch-operation.ts'
import { BrokerError, ConfigError } from '../errors.ts'
import type { RequiredAcls } from '../missing-acl.ts'
import type { CallScope } from '../retry/call-scope.ts'
import { requireArray } from './require-list.ts'

/**
 * `preferred`: the first replica leads if it is live and in sync. `unclean`: a partition without a leader gets a live
 * replica as its leader, even if that loses acknowledged records.
 */
export type ElectionType = 'preferred' | 'unclean'

export interface ElectionOutcome extends TopicPartition {
  /** False if no election was needed. */
  readonly elected: boolean
}

type ElectionResults = ResponseOf<'ElectLeaders'>['replicaElectionResults']

const ELECTION_TYPE = { preferred: 0, unclean: 1 } as const

/**
 * A partition that cannot get a leader now fails without a retry. The caller decides what to do.
 *
 * @param partitions null for every partition that needs an election; the result then lists only those
 * @throws BrokerError PREFERRED_LEADER_NOT_AVAILABLE, ELIGIBLE_LEADERS_NOT_AVAILABLE, UNKNOWN_TOPIC_OR_PARTITION for
 * one partition, PartialFailureError for several
 */
export async function electLeaders(
  cluster: Cluster,
  type: ElectionType,
  partitions: readonly TopicPartition[] | null,
  scope: CallScope,
): Promise<ElectionOutcome[]> {
  requireArray('electLeaders', partitions ?? [], { topic: 'orders', partition: 0 })
  if (!Object.hasOwn(ELECTION_TYPE, type))
    throw new ConfigError(`electLeaders takes the type 'preferred' or 'unclean', not ${JSON.stringify(type)}`)
  const chunkResults: ElectionResults[] = []
  for (const part of partitions === null ? [null] : splitIntoRequests(partitions))
    chunkResults.push(await sendElectLeaders(cluster, type, part, scope))
  return toElectionOutcomes(chunkResults.flat(), type)
}

async function sendElectLeaders(
  cluster: Cluster,
  type: ElectionType,
  partitions: readonly TopicPartition[] | null,
  scope: CallScope,
): Promise<ElectionResults> {
  const what = `elect ${type} leaders`
  const request = {
    electionType: ELECTION_TYPE[type],
    topicPartitions:
      partitions === null
        ? null
        : groupByTopic(partitions).map(([topic, asked]) => ({
            topic,
            partitions: asked.map(({ partition }) => partition),
          })),
    timeoutMs: brokerTimeoutMs(cluster.options.requestTimeoutMs),
  }
  const electionResponse = await cluster.retrying(what, scope, async (signal) => {
    const response = await cluster.requestController('ElectLeaders', request, signal)
    throwIfRequestFailed(response, what, cluster.needs('alter'))
    return response
  })
  return electionResponse.replicaElectionResults
}

function throwIfRequestFailed(
  { errorCode, replicaElectionResults }: ResponseOf<'ElectLeaders'>,
  what: string,
  needs: RequiredAcls,
): void {
  if (errorCode !== ErrorCode.NONE) throw new BrokerError(errorCode, what, null, needs)
  for (const { partitionResult } of replicaElectionResults) {
    // Version 0 reports NOT_CONTROLLER per partition.
    const undecided = partitionResult.find((result) => result.errorCode === ErrorCode.NOT_CONTROLLER)
    if (undecided !== undefined) throw new BrokerError(undecided.errorCode, what, undecided.errorMessage)
  }
}

function toElectionOutcomes(results: ElectionResults, type: ElectionType): ElectionOutcome[] {
  const found: ElectionOutcome[] = []
  const failures = new Map<string, BrokerError>()
  for (const { topic, partitionResult } of results) {
    for (const { partitionId: partition, errorCode, errorMessage } of partitionResult) {
      const elected = errorCode === ErrorCode.NONE
      if (elected || errorCode === ErrorCode.ELECTION_NOT_NEEDED) found.push({ topic, partition, elected })
      else {
        const name = partitionName({ topic, partition })
        failures.set(name, new BrokerError(errorCode, `elect the ${type} leader of ${name}`, errorMessage))
      }
    }
  }
  const [only] = failures.values()
  if (only === undefined) return found
  const total = found.length + failures.size
  throw total === 1 ? only : new PartialFailureError(`elect ${type} leaders`, failures, total)
}
