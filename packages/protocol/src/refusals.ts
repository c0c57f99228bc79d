/**
 * The answer to each request in which everything that it asks for is refused with one error: from a node that is no
 * controller or no coordinator, to a client without permission, or after a handler that threw.
 *
 * An error stands wherever some version of the response has a place for it. Which versions those are the codecs know.
 */
import { NO_LEADER_EPOCH, NO_NODE, NO_OFFSET } from '@millrace/base'
import type { ApiName, RequestOf, ResponseInputOf } from './apis.ts'

interface Refusal {
  readonly errorCode: number
  /** For people. Many responses have no place for it. */
  readonly errorMessage: string | null
}

type Refusals = {
  readonly [N in ApiName]: (request: RequestOf<N>, refusal: Refusal) => ResponseInputOf<N>
}

export function refuse<N extends ApiName>(
  api: N,
  request: RequestOf<N>,
  { errorCode, errorMessage = null }: Pick<Refusal, 'errorCode'> & Partial<Refusal>,
): ResponseInputOf<N> {
  return refusals[api](request, { errorCode, errorMessage })
}

const EMPTY = Buffer.alloc(0)

const refusals: Refusals = {
  Produce: ({ topicData }, { errorCode, errorMessage }) => ({
    responses: topicData.map(({ name, topicId, partitionData }) => ({
      name,
      topicId,
      partitionResponses: partitionData.map(({ index }) => ({
        index,
        errorCode,
        errorMessage,
        baseOffset: NO_OFFSET,
      })),
    })),
  }),
  Fetch: ({ topics }, { errorCode }) => ({
    responses: topics.map(({ topic, topicId, partitions }) => ({
      topic,
      topicId,
      partitions: partitions.map(({ partition }) => ({
        partitionIndex: partition,
        errorCode,
        highWatermark: NO_OFFSET,
        records: null,
      })),
    })),
  }),
  ListOffsets: ({ topics }, { errorCode }) => ({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    })),
  }),
  Metadata: ({ topics }, { errorCode }) => ({
    errorCode,
    brokers: [],
    topics: (topics ?? []).map(({ name, topicId }) => ({
      // A request by id has no name, but versions 10 and 11 can't answer with null.
      name: name ?? '',
      topicId,
      errorCode,
      partitions: [],
    })),
  }),
  OffsetCommit: ({ topics }, { errorCode }) => ({
    topics: topics.map(({ name, topicId, partitions }) => ({
      name,
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    })),
  }),
  OffsetFetch: ({ topics, groups }, { errorCode }) => ({
    errorCode,
    topics: (topics ?? []).map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({
        partitionIndex,
        committedOffset: NO_OFFSET,
        metadata: '',
        errorCode,
      })),
    })),
    groups: groups.map(({ groupId }) => ({ groupId, topics: [], errorCode })),
  }),
  FindCoordinator: ({ coordinatorKeys }, refusal) => {
    const nobody = { ...refusal, nodeId: NO_NODE, host: '', port: -1 }
    return { ...nobody, coordinators: coordinatorKeys.map((key) => ({ key, ...nobody })) }
  },
  JoinGroup: ({ memberId }, { errorCode }) => ({
    errorCode,
    protocolName: '',
    leader: '',
    memberId,
    members: [],
  }),
  Heartbeat: errorOnly,
  LeaveGroup: errorOnly,
  SyncGroup: (_request, { errorCode }) => ({ errorCode, assignment: EMPTY }),
  DescribeGroups: ({ groups }, { errorCode }) => ({
    groups: groups.map((groupId) => ({
      groupId,
      errorCode,
      groupState: '',
      protocolType: '',
      protocolData: '',
      members: [],
    })),
  }),
  ListGroups: (_request, { errorCode }) => ({ errorCode, groups: [] }),
  SaslAuthenticate: (_request, { errorCode }) => ({ errorCode, authBytes: Buffer.alloc(0) }),
  SaslHandshake: (_request, { errorCode }) => ({ errorCode, mechanisms: [] }),
  ApiVersions: (_request, { errorCode }) => ({ errorCode, apiKeys: [] }),
  CreateTopics: ({ topics }, refusal) => ({
    // Java's admin client can't read an answer without configurations.
    topics: topics.map(({ name }) => ({ name, ...refusal, configs: [] })),
  }),
  DeleteTopics: ({ topics, topicNames }, refusal) => ({
    responses: [
      ...topicNames.map((name) => ({ name, ...refusal })),
      ...topics.map(({ name, topicId }) => ({ name, topicId, ...refusal })),
    ],
  }),
  DeleteRecords: ({ topics }, { errorCode }) => ({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode,
        lowWatermark: NO_OFFSET,
      })),
    })),
  }),
  InitProducerId: errorOnly,
  OffsetForLeaderEpoch: ({ topics }, { errorCode }) => ({
    topics: topics.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map(({ partition }) => ({ partition, errorCode })),
    })),
  }),
  DescribeConfigs: ({ resources }, refusal) => ({
    results: resources.map(({ resourceType, resourceName }) => ({
      resourceType,
      resourceName,
      ...refusal,
      configs: [],
    })),
  }),
  AlterConfigs: refuseResources,
  AlterReplicaLogDirs: ({ dirs }, { errorCode }) => ({
    results: dirs.flatMap(({ topics }) =>
      topics.map(({ name, partitions }) => ({
        topicName: name,
        partitions: partitions.map((partitionIndex) => ({ partitionIndex, errorCode })),
      })),
    ),
  }),
  DescribeLogDirs: (_request, { errorCode }) => ({ errorCode, results: [] }),
  CreatePartitions: ({ topics }, refusal) => ({ results: topics.map(({ name }) => ({ name, ...refusal })) }),
  DeleteGroups: ({ groupsNames }, { errorCode }) => ({
    results: groupsNames.map((groupId) => ({ groupId, errorCode })),
  }),
  ElectLeaders: ({ topicPartitions }, refusal) => ({
    // Version 0 has no top-level error, so each partition gets one too.
    errorCode: refusal.errorCode,
    replicaElectionResults: (topicPartitions ?? []).map(({ topic, partitions }) => ({
      topic,
      partitionResult: partitions.map((partitionId) => ({ partitionId, ...refusal })),
    })),
  }),
  IncrementalAlterConfigs: refuseResources,
  OffsetDelete: (_request, { errorCode }) => ({ errorCode, topics: [] }),
  AlterPartitionReassignments: (_request, refusal) => ({ ...refusal, responses: [] }),
  ListPartitionReassignments: (_request, refusal) => ({ ...refusal, topics: [] }),
  Vote: refuseTopics,
  BeginQuorumEpoch: refuseTopics,
  EndQuorumEpoch: refuseTopics,
  DescribeQuorum: (_request, refusal) => ({ ...refusal, topics: [] }),
  FetchSnapshot: refuseTopics,
  DescribeCluster: (_request, refusal) => ({ ...refusal, clusterId: '', brokers: [] }),
  BrokerRegistration: errorOnly,
  BrokerHeartbeat: errorOnly,
  AlterPartition: errorOnly,
  UnregisterBroker: refuseWhole,
  AddRaftVoter: refuseWhole,
  RemoveRaftVoter: refuseWhole,
  UpdateRaftVoter: (_request, { errorCode }) => ({
    errorCode,
    currentLeader: { leaderId: NO_NODE, leaderEpoch: NO_LEADER_EPOCH },
  }),
  AllocateProducerIds: errorOnly,
  DescribeTopicPartitions: ({ topics }, { errorCode }) => ({
    topics: topics.map(({ name }) => ({ name, errorCode, partitions: [] })),
  }),
}

function refuseWhole(_request: unknown, refusal: Refusal): Refusal {
  return refusal
}

function errorOnly(_request: unknown, { errorCode }: Refusal): { errorCode: number } {
  return { errorCode }
}

/** Requests of the quorum have one error for all partitions, and nothing to say of any then. */
function refuseTopics(_request: unknown, { errorCode }: Refusal): { errorCode: number; topics: [] } {
  return { errorCode, topics: [] }
}

function refuseResources(
  { resources }: { readonly resources: RequestOf<'AlterConfigs'>['resources'] },
  refusal: Refusal,
): ResponseInputOf<'AlterConfigs'> {
  return {
    responses: resources.map(({ resourceType, resourceName }) => ({
      resourceType,
      resourceName,
      ...refusal,
    })),
  }
}
