/** kafkajs's round-robin assigner, and the adapter that lets Millrace's group member use custom kafkajs assigners. */
import { NO_NODE } from '@millrace/base'
import { findCoordinator, listOffsets } from '@millrace/client'
import type { CustomAssignors } from '@millrace/reader'
import { KafkaJSNonRetriableError, KafkaJSNotImplemented } from '../errors/error-classes.ts'
import type { Logger, PartitionMetadata, TopicOffsets } from '../types/client.ts'
import type { Assigner, Assignment, Cluster, PartitionAssigner } from '../types/consumer.ts'
import { AssignerProtocol } from './assigner-protocol.ts'
import type { Connection } from './connection.ts'

const EARLIEST = -2
const LATEST = -1

/** kafkajs's round-robin assigner. It uses `this`, because programs often spread it into an object with another name. */
const roundRobin: PartitionAssigner = ({ cluster }) => ({
  name: 'RoundRobinAssigner',
  version: 0,
  protocol({ topics }) {
    const metadata = { version: this.version, topics, userData: Buffer.alloc(0) }
    return { name: this.name, metadata: AssignerProtocol.MemberMetadata.encode(metadata) }
  },
  assign({ members, topics }) {
    const memberIds = members.map(({ memberId }) => memberId).sort()
    const shares: Assignment[] = []
    let turn = 0
    for (const topic of topics)
      for (const { partitionId } of cluster.findTopicPartitionMetadata(topic)) {
        const share = (shares[turn++ % memberIds.length] ??= Object.create(null) as Assignment)
        share[topic] ??= []
        share[topic].push(partitionId)
      }
    const assignments = shares.map((assignment, index) => {
      const share = { version: this.version, assignment, userData: Buffer.alloc(0) }
      return {
        memberId: memberIds[index]!,
        memberAssignment: AssignerProtocol.MemberAssignment.encode(share),
      }
    })
    return Promise.resolve(assignments)
  },
})

export const PartitionAssigners: { roundRobin: PartitionAssigner } = { roundRobin }

/**
 * @returns undefined if Millrace's built-in round-robin assignor can be used. It matches kafkajs's, except that it assigns only
 *   topics to which a member subscribes
 */
export function toCustomAssignors(
  factories: readonly PartitionAssigner[] | undefined,
  { groupId, logger, connection }: { groupId: string; logger: Logger; connection: Connection },
): CustomAssignors | undefined {
  if (factories !== undefined && !Array.isArray(factories))
    throw new KafkaJSNonRetriableError(
      'partitionAssigners must be an array, such as [PartitionAssigners.roundRobin]',
    )
  if (factories === undefined || (factories.length === 1 && factories[0] === roundRobin)) return undefined
  if (factories.length === 0)
    throw new KafkaJSNonRetriableError(
      'partitionAssigners is empty: name an assigner, or leave the option out',
    )
  const cluster = createAssignerCluster(connection)
  const assigners: Assigner[] = factories.map((create) => create({ groupId, logger, cluster }))
  return {
    names: assigners.map(({ name }) => name),
    offer: (topics) =>
      assigners.map((assigner) => {
        const { name, metadata } = assigner.protocol({ topics: [...topics] })
        return { name, metadata: requireBytes(metadata, `the metadata from protocol() of ${assigner.name}`) }
      }),
    async assign({ name, topics, members }) {
      const assigner = assigners.find((each) => each.name === name)
      if (assigner === undefined)
        throw new KafkaJSNonRetriableError(
          `Unsupported partition assigner "${name}", the assigner wasn't found in the assigners list`,
        )
      const assignments = await assigner.assign({
        members: members.map(({ memberId, metadata }) => ({
          memberId,
          memberMetadata: Buffer.from(metadata),
        })),
        topics: [...topics],
      })
      return assignments.map(({ memberId, memberAssignment }) => ({
        memberId,
        assignment: requireBytes(memberAssignment, `memberAssignment from assign() of ${name}`),
      }))
    },
  }
}

function requireBytes(value: unknown, what: string): Uint8Array {
  if (ArrayBuffer.isView(value)) return value as Uint8Array
  throw new KafkaJSNonRetriableError(`${what} must be a Buffer: make it with AssignerProtocol`)
}

/** The `cluster` of an assigner. It has metadata and offsets, but none of kafkajs's internal `Broker` objects. */
function createAssignerCluster(connection: Connection): Cluster {
  const refresh = (): Promise<void> => connection.connect()
  const unsupported = (name: string) => (): Promise<never> =>
    Promise.reject(
      new KafkaJSNotImplemented(`cluster.${name} is not supported in an assigner: use an admin client there`),
    )
  const partitionsOf = (topic: string): PartitionMetadata[] =>
    (connection.cluster.metadata.topic(topic)?.partitions ?? []).map(
      ({ partition, leader, replicas, isr }) => ({
        partitionErrorCode: 0,
        partitionId: partition,
        leader,
        replicas: [...replicas],
        isr: [...isr],
        offlineReplicas: replicas.filter(
          (nodeId) => connection.cluster.metadata.broker(nodeId) === undefined,
        ),
      }),
    )
  return {
    isConnected: () => connection.isOpen,
    connect: refresh,
    refreshMetadata: refresh,
    refreshMetadataIfNecessary: refresh,
    addTargetTopic: (topic) => connection.lookUpTopics([topic]),
    addMultipleTargetTopics: (topics) => connection.lookUpTopics(topics),
    metadata: () => connection.fetchMetadata(),
    getNodeIds: () => connection.cluster.metadata.brokers.map(({ nodeId }) => nodeId),
    findTopicPartitionMetadata: partitionsOf,
    findLeaderForPartitions(topic, partitions) {
      const byLeader: Record<string, number[]> = {}
      for (const { partitionId, leader } of partitionsOf(topic))
        if (leader !== NO_NODE && partitions.includes(partitionId))
          (byLeader[leader] ??= []).push(partitionId)
      return byLeader
    },
    findGroupCoordinatorMetadata: ({ groupId }) =>
      connection.withCluster(async (cluster) => ({
        errorCode: 0,
        coordinator: await cluster.retrying('find the coordinator', cluster.scope(), (signal) =>
          findCoordinator(cluster, groupId, signal),
        ),
      })),
    defaultOffset: ({ fromBeginning }) => (fromBeginning ? EARLIEST : LATEST),
    fetchTopicsOffset: (topics) => Promise.all(topics.map((each) => fetchPartitionOffsets(connection, each))),
    // A no-op: the client removes unavailable brokers automatically.
    removeBroker: () => undefined,
    disconnect: unsupported('disconnect'),
    findBroker: unsupported('findBroker'),
    findControllerBroker: unsupported('findControllerBroker'),
    findGroupCoordinator: unsupported('findGroupCoordinator'),
  }
}

async function fetchPartitionOffsets(
  connection: Connection,
  { topic, partitions, fromBeginning, fromTimestamp }: Parameters<Cluster['fetchTopicsOffset']>[0][number],
): Promise<TopicOffsets> {
  const at =
    fromTimestamp === undefined ? (fromBeginning ? 'earliest' : 'latest') : { timestamp: fromTimestamp }
  const queries = partitions.map(({ partition }) => ({ topic, partition, at }) as const)
  const found = await connection.withCluster((cluster) => listOffsets(cluster, queries, cluster.scope()))
  return { topic, partitions: found.map(({ partition, offset }) => ({ partition, offset: String(offset) })) }
}
