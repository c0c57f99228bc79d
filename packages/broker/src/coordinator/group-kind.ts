/** The `CoordinatorKind` for consumer and share groups: `__consumer_offsets`, its records, and the core in `@millrace/coordinator`. */
import type { Entropy, Logger } from '@millrace/base'
import { toCoordinatorError, GroupCoordinator, groupErrorResponse } from '@millrace/coordinator'
import type {
  DroppedDeadLettersTask,
  EndOffsetsListed,
  EndOffsetsTask,
  IncomingGroupRequest,
  GroupCluster,
  GroupResponse,
  ShardBudget,
  TransactionMarker,
} from '@millrace/coordinator'
import { groupOverrides, GROUPS_TOPIC, isTopicDeleted, shareGroupSettings } from '@millrace/metadata'
import type { Permissions, Requester } from '@millrace/net'
import {
  type CoordinatorRecord,
  decodeCoordinatorRecord,
  encodeCoordinatorRecord,
  topicAction,
} from '@millrace/protocol'
import type { ShardConfig } from '../config.ts'
import { clientWorkarounds } from '../client-workarounds.ts'
import { type EndOffsetDependencies, listEndOffsets } from './end-offsets.ts'
import type { CoordinatorKind } from './runtime/coordinator-kind.ts'
import type { TransactionalCalls } from './runtime/transactional-calls.ts'
import { ownerOf } from './state-budget.ts'

/** A group's metadata record must fit into one batch. Kafka's 1 MiB is too small for 500 members with 60 topics each. */
const BATCH_BYTES_MAX = 4 * 1024 * 1024

/** From this version on, TxnOffsetCommit itself adds the offsets' partition to the transaction (KIP-890). */
const IMPLICIT_ADD_VERSION = 5

/** The most random bytes that a number holds exactly. */
const STATE_EPOCH_BYTES = 6

interface RoutedGroupRequest extends IncomingGroupRequest {
  /**
   * The sender of a ConsumerGroupHeartbeat. The coordinator's shard looks up which topics this sender is
   * authorized to describe.
   */
  readonly subscriber?: Requester
}

export interface GroupCoordinatorTypes {
  readonly call: RoutedGroupRequest
  readonly response: GroupResponse
  readonly record: CoordinatorRecord
  readonly view: Pick<GroupCoordinator, 'groups' | 'hasGroup' | 'live'>
  readonly task: EndOffsetsTask | DroppedDeadLettersTask
  readonly outcome: EndOffsetsListed
}

interface GroupDependencies extends EndOffsetDependencies {
  readonly entropy: Entropy
  readonly logger: Pick<Logger, 'debug' | 'warn'>
  readonly permissions: Pick<Permissions, 'authorizerFor' | 'cacheKey'>
  readonly verify: TransactionalCalls<IncomingGroupRequest>['verify']
  /** Told of each request that may create a group. Returns false if the client must retry. */
  readonly admitNewGroup: (groupId: string) => boolean
  readonly budget: ShardBudget
}

function createGroupCluster({ coordinator }: ShardConfig['groups'], { image, entropy }: GroupDependencies) {
  return {
    groupConfig: (groupId) => groupOverrides(image(), groupId),
    shareSettings: (groupId) => shareGroupSettings(image(), groupId, coordinator.share.defaults),
    newStateEpoch: () => Buffer.from(entropy.bytes(STATE_EPOCH_BYTES)).readUIntBE(0, STATE_EPOCH_BYTES),
    isTopicDeleted: (topicId) => isTopicDeleted(image(), topicId),
    restoredOffsets: (groupId, type) =>
      (image().remoteStore?.topicRestores ?? []).flatMap(({ topicId, removesMembers, groups: restored }) =>
        restored
          .filter((one) => one.groupId === groupId && one.isShare === (type === 'share'))
          .map(({ offsets }) => ({ topicId, removesMembers, offsets })),
      ),
  } satisfies GroupCluster
}

export function createGroupKind(
  { groups }: Pick<ShardConfig, 'groups'>,
  dependencies: GroupDependencies,
): CoordinatorKind<GroupCoordinatorTypes> {
  const { entropy, permissions, verify, budget } = dependencies
  const cluster = createGroupCluster(groups, dependencies)
  return {
    noun: 'group',
    topic: { name: GROUPS_TOPIC, ...groups.topic, minInSyncReplicas: 2, batchBytesMax: BATCH_BYTES_MAX },
    codec: {
      encode: encodeCoordinatorRecord,
      decode: decodeCoordinatorRecord,
      describe: ({ type, key }) => ({
        group: ('group' in key ? key.group : key.groupId).slice(0, 200),
        type,
      }),
    },
    commitTimeoutMs: groups.commitTimeoutMs,
    transactions: {
      isMarker: ({ request }) => request.api === 'WriteTxnMarkers',
      writerOf: ({ request: { api, version, body } }) => {
        if (api !== 'TxnOffsetCommit') return null
        const { transactionalId, producerId, producerEpoch } = body
        return { transactionalId, producerId, producerEpoch, adds: version >= IMPLICIT_ADD_VERSION }
      },
      verify,
    },
    newCore: (topics) => new GroupCoordinator({ config: groups.coordinator, topics, budget, cluster }),
    createCall: (request, { requester, connection }, connectionId) => ({
      request,
      requester: {
        principal: ownerOf(requester),
        clientId: requester.clientId,
        clientHost: `/${requester.remote.host.replace(/^::ffff:/, '')}`,
        readsRevoking: requester.wire === 'native',
        connectionId,
        heartbeatsInBackground: !clientWorkarounds.keepSilentMember.appliesTo(connection ?? {}),
        dropsPartitionsIfUnknown: !clientWorkarounds.admitRemovedMember.appliesTo(connection ?? {}),
        intervalIsTimeout:
          setsHeartbeatInterval(request.api) &&
          clientWorkarounds.allowHeartbeatTimeout.appliesTo(connection ?? {}),
      },
      memberUuid: mayNeedMemberId(request) ? randomJavaUuid(entropy) : '',
      ...(request.api === 'ConsumerGroupHeartbeat' && { subscriber: requester }),
    }),
    completeCall: (call) => withTopicAccess(call, permissions),
    admits({ request }, view) {
      const groupId = groupCreatedBy(request)
      return groupId === null || view.hasGroup(groupId) || dependencies.admitNewGroup(groupId)
    },
    proofFor: (api) => (api === 'Heartbeat' || setsHeartbeatInterval(api) ? 'min-isr' : 'followers'),
    errorResponse: groupErrorResponse,
    mapCommitError: toCoordinatorError,
    runTask: (task, owner) => {
      if ('dropped' in task) return warnOfDropped(task, dependencies)
      const { groupId, partitions } = task
      const isReadCommitted = cluster.shareSettings(groupId).isolationLevel === 'read_committed'
      void listEndOffsets(dependencies, partitions, isReadCommitted).then((listed) =>
        owner.report({ kind: 'end-offsets', groupId, partitions: listed }),
      )
    },
  }
}

/** No line is suppressed, because nothing else tells of this loss. */
function warnOfDropped({ dropped }: DroppedDeadLettersTask, { image, logger }: GroupDependencies): void {
  for (const { groupId, topicId, partition, count: records } of dropped)
    logger.warn(
      {
        group: groupId.slice(0, 200),
        topic: image().topics.byId(topicId)?.name ?? topicId,
        partition,
        records,
      },
      "records that were waiting for their dead letters get none, because their share group's offsets were reset or deleted",
    )
}

/** @returns the group that the request creates if it does not exist yet; null if it creates none */
function groupCreatedBy({ api, body }: IncomingGroupRequest['request']): string | null {
  const joins = api === 'JoinGroup' || api === 'ConsumerGroupHeartbeat' || api === 'ShareGroupHeartbeat'
  const commits = api === 'OffsetCommit' || api === 'TxnOffsetCommit' || api === 'AlterShareGroupOffsets'
  return joins || commits ? body.groupId : null
}

function setsHeartbeatInterval(api: IncomingGroupRequest['request']['api']): boolean {
  return api === 'ConsumerGroupHeartbeat' || api === 'ShareGroupHeartbeat'
}

/** Builds the broker-internal call that makes a group coordinator write a transaction marker. */
export function createMarkerRequest(marker: TransactionMarker): IncomingGroupRequest {
  return {
    request: { api: 'WriteTxnMarkers', version: 2, body: marker },
    requester: { clientId: null, clientHost: '', connectionId: -1 },
    memberUuid: '',
  }
}

function withTopicAccess(
  call: RoutedGroupRequest,
  permissions: GroupDependencies['permissions'],
): IncomingGroupRequest {
  const { subscriber } = call
  if (subscriber === undefined) return call
  const key = permissions.cacheKey(subscriber)
  if (key === null) return call
  const mayDescribe = (name: string): boolean =>
    permissions.authorizerFor(subscriber).allows(topicAction('Describe', { name }))
  return { ...call, requester: { ...call.requester, topicAccess: { key, mayDescribe } } }
}

function mayNeedMemberId({ api, body }: IncomingGroupRequest['request']): boolean {
  return api === 'JoinGroup' || (api === 'ConsumerGroupHeartbeat' && body.memberId === '')
}

/** A random UUID in Java's format, which people know from Kafka's member ids. */
function randomJavaUuid(entropy: Entropy): string {
  const bytes = entropy.bytes(16)
  bytes[6] = (bytes[6]! & 0x0f) | 0x40
  bytes[8] = (bytes[8]! & 0x3f) | 0x80
  return Buffer.from(bytes)
    .toString('hex')
    .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}
