/** Typical values for request fields, by field name. Fields that are not named here get their defaults. */
import type { ApiName } from '@millrace/protocol'
import type { RealThings } from './real-things.ts'

const BROKER = 1
const CONTROLLER = 101
const QUORUM_APIS: readonly ApiName[] = [
  'Vote',
  'BeginQuorumEpoch',
  'EndQuorumEpoch',
  'DescribeQuorum',
  'FetchSnapshot',
]

/** @returns for a field's path, such as `.topics.name`, the values to choose from; undefined where none are known */
export function usualValues(
  api: ApiName,
  isController: boolean,
  things: RealThings,
): (path: string) => readonly unknown[] | undefined {
  const isQuorum = QUORUM_APIS.includes(api) || (api === 'Fetch' && isController)
  const topic = isQuorum
    ? '__cluster_metadata'
    : api === 'CreateTopics'
      ? `${things.topic}-new`
      : things.topic
  const rules: readonly (readonly [RegExp, readonly unknown[]])[] = [
    [
      /\.configs\.name$|\.configurationKeys$/,
      ['retention.ms', 'cleanup.policy', 'leader.replication.throttled.replicas'],
    ],
    [/\.configs\.value$/, ['100000', 'compact', '0:1']],
    [/\.protocols\.name$|\.protocolName$/, ['range']],
    [/\.protocols\.metadata$/, [things.subscription]],
    [/\.protocolType$/, ['consumer']],
    [/\.(listeners|leaderEndpoints)\.name$/, ['CONTROLLER', 'PLAINTEXT']],
    [/\.(name|topic|topicName|topicNames|resourceName)$/, [topic]],
    [/\.topicId$/, [things.topicId]],
    [/\.(groupId|groups|groupsNames|key|coordinatorKeys)$/, [things.groupId]],
    [/\.memberId$/, [things.memberId, things.memberId, '']],
    [/\.generationId/, [things.generationId]],
    [/\.clusterId$/, [things.clusterId]],
    [/\.records$/, [things.batch]],
    [/\.(brokerId|brokerIds|replicas|newIsr)$/, [BROKER, BROKER, BROKER + 1]],
    [/\.(voterId|leaderId|candidateId)$/, [CONTROLLER, CONTROLLER + 1]],
    [/\.replicaId$/, [-1, -1, BROKER + 1]],
    [/\.(leaderEpoch|replicaEpoch|brokerEpoch)$/, [0, 1, 2, 3, 4, 5]],
    [/\.resourceType$/, [2, 2, 2, 4]],
    [/\.(numPartitions|replicationFactor)$/, [1, -1]],
    [/\.count$/, [20]],
    [/\.acks$/, [-1, 1]],
    [/\.timestamp$/, [-1, -2, -3, 0]],
    [/imeoutMs$/, [10_000]],
    [/axBytes$|Limit$/, [1_000_000]],
    [/\.clientSoftware/, ['fuzzer']],
    [/\.groupInstanceId$/, [null]],
    [/ransactionalIds?$/, api === 'Produce' ? [null] : [things.groupId]],
    [/roducerId$/, [things.producerId]],
    [/roducerEpoch$/, [things.producerEpoch]],
  ]
  return (path) => rules.find(([pattern]) => pattern.test(path))?.[1]
}
