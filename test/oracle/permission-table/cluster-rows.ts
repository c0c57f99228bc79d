/** The rows for what administrators and nodes send. They only validate, or name nodes and users that don't exist. */
import { MIXED, type Row, row } from './row.ts'

const TOPIC = 2
const BROKER = 4
const GROUP = 32
const TIMEOUT = { timeoutMs: 10_000 }
const configResources = [
  ...MIXED.map((resourceName) => ({ resourceType: TOPIC, resourceName })),
  { resourceType: GROUP, resourceName: 'secret-group' },
  { resourceType: GROUP, resourceName: 'open-group' },
  { resourceType: BROKER, resourceName: '' },
]
const unchanged = {
  resources: configResources.map((resource) => ({ ...resource, configs: [] })),
  validateOnly: true,
}
const NOBODYS_ACLS = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  patternTypeFilter: 1,
  principalFilter: 'User:nobody',
  hostFilter: null,
  operation: 1,
  permissionType: 1,
}
const FOREIGN = { clusterId: 'AAAAAAAAAAAAAAAAAAAAAQ' }
const SOME_ID = 'AAAAAAAAAAAAAAAAAAAAAg'
const VOTER = { ...FOREIGN, voterId: 99, voterDirectoryId: SOME_ID }
const listeners = [{ name: 'CONTROLLER', host: '127.0.0.1', port: 1, securityProtocol: 0 }]

const topics: Row[] = [
  row('CreateTopics', 7, {
    topics: [{ name: 'secret' }, { name: 'open-unborn' }, { name: 'secret-unborn' }],
    validateOnly: true,
  }),
  row('DeleteTopics', 5, ({ user }) => ({
    topicNames: [`secret-doomed-${user}`, `open-doomed-${user}`, 'secret-missing'],
    ...TIMEOUT,
  })),
  row('DeleteTopics', 6, ({ doomedId }) => ({ topics: [{ topicId: doomedId }], ...TIMEOUT })),
  row('CreatePartitions', 3, {
    topics: MIXED.map((name) => ({ name, count: 3 })),
    validateOnly: true,
    ...TIMEOUT,
  }),
  row('DeleteRecords', 2, {
    topics: MIXED.map((name) => ({ name, partitions: [{ partitionIndex: 0, offset: 0 }] })),
    ...TIMEOUT,
  }),
  row('DescribeConfigs', 4, {
    resources: configResources.map((resource) => ({ ...resource, configurationKeys: ['none'] })),
  }),
  row('AlterConfigs', 2, unchanged),
  row('IncrementalAlterConfigs', 1, unchanged),
  row('ListConfigResources', 1, { resourceTypes: [TOPIC] }),
  row('ListConfigResources', 1, { resourceTypes: [GROUP] }, 'of groups'),
]

const cluster: Row[] = [
  row('DescribeCluster', 1, { includeClusterAuthorizedOperations: true }),
  row('DescribeLogDirs', 4, { topics: null }),
  row('AlterReplicaLogDirs', 2, {
    dirs: [{ path: '/missing', topics: [{ name: 'open', partitions: [0] }] }],
  }),
  row('ElectLeaders', 2, { topicPartitions: [{ topic: 'open', partitions: [0] }] }),
  row('AlterPartitionReassignments', 0, { topics: [] }),
  row('ListPartitionReassignments', 0, {}),
  row('UnregisterBroker', 0, { brokerId: 99 }),
  row('UnregisterController', 0, { controllerId: 99 }),
  row('UpdateFeatures', 2, {
    featureUpdates: [{ feature: 'missing.version', maxVersionLevel: 1 }],
    validateOnly: true,
  }),
  row('DescribeQuorum', 1, {
    topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }],
  }),
  row('AddRaftVoter', 0, { ...VOTER, listeners, ...TIMEOUT }),
  row('RemoveRaftVoter', 0, VOTER),
]

const security: Row[] = [
  row('DescribeAcls', 3, NOBODYS_ACLS),
  row('CreateAcls', 3, {
    creations: [
      {
        resourceType: TOPIC,
        resourceName: '',
        principal: 'User:nobody',
        host: '*',
        operation: 3,
        permissionType: 3,
      },
    ],
  }),
  row('DeleteAcls', 3, { filters: [NOBODYS_ACLS] }),
  row('DescribeUserScramCredentials', 0, { users: [{ name: 'nobody' }] }),
  row('AlterUserScramCredentials', 0, { deletions: [{ name: 'nobody', mechanism: 1 }], upsertions: [] }),
  row('DescribeClientQuotas', 1, { components: [], strict: false }),
  row('AlterClientQuotas', 1, {
    entries: [{ entity: [{ entityType: 'user', entityName: 'nobody' }], ops: [] }],
    validateOnly: true,
  }),
]

const nodes: Row[] = [
  row('Vote', 2, { ...FOREIGN, topics: [] }),
  row('BeginQuorumEpoch', 0, { ...FOREIGN, topics: [] }),
  row('EndQuorumEpoch', 0, { ...FOREIGN, topics: [] }),
  row('FetchSnapshot', 0, { ...FOREIGN, topics: [] }),
  row('UpdateRaftVoter', 0, {
    ...VOTER,
    currentLeaderEpoch: -1,
    listeners,
    kRaftVersionFeature: { minSupportedVersion: 0, maxSupportedVersion: 1 },
  }),
  row('BrokerRegistration', 4, {
    ...FOREIGN,
    brokerId: 99,
    incarnationId: SOME_ID,
    listeners,
    features: [],
    rack: null,
  }),
  row('BrokerHeartbeat', 1, {
    brokerId: 99,
    currentMetadataOffset: 0,
    wantFence: false,
    wantShutDown: false,
  }),
  row('AlterPartition', 3, { brokerId: 99, topics: [] }),
  row('AllocateProducerIds', 0, { brokerId: 99 }),
  row('Envelope', 0, {
    requestData: Buffer.alloc(0),
    requestPrincipal: null,
    clientHostAddress: Buffer.alloc(0),
  }),
]

export const clusterRows: readonly Row[] = [...topics, ...cluster, ...security, ...nodes]

const sharePartition = {
  groupId: 'open-shares-open',
  partitions: [{ topicId: SOME_ID, partition: 0, leaderEpoch: 0 }],
}

/** Kafka has no verdicts for these. */
export const privateRows: readonly Row[] = [
  row('ReadShareState', 0, sharePartition),
  row('WriteShareState', 0, sharePartition),
  row('DescribeSharePartitions', 0, {
    topics: [
      { name: 'missing', topicId: SOME_ID, partitions: [{ id: 0, partitionIndex: 0, groupId: 'open' }] },
    ],
  }),
]
