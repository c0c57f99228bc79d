/** Typical values for request fields, by field name. Fields that are not named here get their defaults. */
import type { Rng } from '@millrace/base'
import type { ApiName } from '@millrace/protocol'
import type { RealMember, RealThings } from './real-things.ts'

const BROKER = 1
const CONTROLLER = 101
const QUORUM_APIS: readonly ApiName[] = [
  'Vote',
  'BeginQuorumEpoch',
  'EndQuorumEpoch',
  'DescribeQuorum',
  'FetchSnapshot',
]

/** The last ones are costly for a careless matcher. */
const PATTERNS = ['real.*', '.*', '', '(.*)*(.*)*x', '(.?){900}.{90}', '((\\pL{30}){30}){30}']

/** The values for the paths that match. For a list's path, which ends in `[]`, `[0]` keeps the list empty. */
type Rule = readonly [RegExp, readonly unknown[]]

/** @returns for a field's path, such as `.topics.name`, the values to choose from; undefined where none are known */
export function usualValues(
  api: ApiName,
  isController: boolean,
  things: RealThings,
  rng: Rng,
): (path: string) => readonly unknown[] | undefined {
  const isQuorum = QUORUM_APIS.includes(api) || (api === 'Fetch' && isController)
  const topic = isQuorum
    ? '__cluster_metadata'
    : api === 'CreateTopics'
      ? `${things.topic}-new`
      : things.topic
  // Either protocol's requests also go to the other protocol's group.
  const isToConsumerGroup = rng.below(4) < (api.startsWith('ConsumerGroup') ? 3 : 1)
  const member = isToConsumerGroup ? things.consumerMember : things.classicMember
  const rules: readonly Rule[] = [
    ...(api.includes('Share') ? shareRules(api, things, rng.fork('share')) : []),
    ...(api === 'ConsumerGroupHeartbeat'
      ? heartbeatRules(member, !isToConsumerGroup || rng.below(3) === 0)
      : []),
    ...(api.endsWith('Configs') && isToConsumerGroup ? groupConfigRules(member) : []),
    [
      /\.configs\.name$|\.configurationKeys$/,
      ['retention.ms', 'cleanup.policy', 'leader.replication.throttled.replicas'],
    ],
    [/\.configs\.value$/, ['100000', 'compact', '0:1']],
    [/\.protocols\.name$|\.protocolName$/, ['range']],
    [/\.protocols\.metadata$/, [things.subscription]],
    [/\.protocolType$/, ['consumer']],
    [/\.(listeners|leaderEndpoints)\.name$/, ['CONTROLLER', 'PLAINTEXT']],
    [/\.(name|topic|topicName|topicNames|subscribedTopicNames|resourceName)$/, [topic]],
    [/\.topicId$/, [things.topicId]],
    [/\.(groupIds?|groups|groupsNames|key|coordinatorKeys)$/, [member.groupId]],
    [/\.memberId$/, [member.memberId, member.memberId, '']],
    [/\.(generationId|memberEpoch)/, [member.memberEpoch]],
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
    [/ransactionalIds?$/, api === 'Produce' ? [null] : [things.topic]],
    [/roducerId$/, [things.producerId]],
    [/roducerEpoch$/, [things.producerEpoch]],
  ]
  return (path) => rules.find(([pattern]) => pattern.test(path))?.[1]
}

function heartbeatRules({ memberId, memberEpoch }: RealMember, isJoining: boolean): Rule[] {
  return [
    [/\.memberId$/, isJoining ? ['newcomer', 'newcomer', memberId] : [memberId]],
    [/\.memberEpoch$/, [isJoining ? 0 : memberEpoch]],
    [/\.instanceId$/, isJoining ? [null, 'instance'] : [null]],
    [/\.topicPartitions\[]$/, [isJoining ? 0 : 1]],
    [/\.subscribedTopicRegex$/, [...PATTERNS, ...PATTERNS.map(() => null)]],
    [/\.serverAssignor$/, [null, 'uniform', 'range']],
  ]
}

/** One in eight requests goes to a group of another type. */
function shareRules(api: ApiName, things: RealThings, rng: Rng): Rule[] {
  const { shareMember, emptyShareGroup } = things
  const needsEmptyGroup = /^(Alter|Delete|Read|Write)/.test(api)
  const ownGroup = needsEmptyGroup ? emptyShareGroup : shareMember
  const isJoining = rng.below(3) === 0
  return [
    [/\.groupIds?$/, [(rng.below(8) === 0 ? things.consumerMember : ownGroup).groupId]],
    [/\.memberId$/, [isJoining ? 'newcomer' : shareMember.memberId]],
    [/\.memberEpoch$/, [isJoining ? 0 : shareMember.memberEpoch]],
    [/\.leaderEpoch$/, [0]],
    [/\.stateEpoch$/, [emptyShareGroup.stateEpoch]],
    [/\.sequence$/, [1]],
    [/\.startOffset$/, [0, 0, 1]],
    [/\.deliveryState$/, [0, 2, 4]],
    [/\.deliveryCount$/, [1]],
    [/\.(maxRecords|batchSize)$/, [1, 500, 1_000_000]],
    [/\.shareAcquireMode$/, [0, 1]],
    [/\.handlesDeliveryLimit$/, [false, true]],
    [/\.acknowledgeTypes$/, [0, 1, 2, 3]],
    // A request that opens a session must have no acknowledgements.
    [/\.(acknowledgementBatches|forgottenTopicsData)\[]$/, [0]],
  ]
}

function groupConfigRules({ groupId }: RealMember): Rule[] {
  return [
    [/\.resourceType$/, [32]],
    [/\.resourceName$/, [groupId]],
    [/\.configs\.name$|\.configurationKeys$/, ['consumer.session.timeout.ms']],
    [/\.configs\.value$/, ['400000']],
  ]
}
