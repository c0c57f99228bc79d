/** The list of handlers: one per API of brokers. An API that is declared for them but missing here does not compile. */
import type { GroupApiName } from '@millrace/coordinator'
import type { RequestContext } from '@millrace/net'
import type { Handlers } from '@millrace/protocol'
import { alterReplicaLogDirsHandler } from './alter-replica-log-dirs.ts'
import { apiVersionsHandler } from './api-versions.ts'
import { controllerHandler } from './controller-request.ts'
import { deleteRecordsHandler } from './delete-records.ts'
import { describeClusterHandler } from './describe-cluster.ts'
import { describeConfigsHandler } from './describe-configs.ts'
import { describeLogDirsHandler } from './describe-log-dirs.ts'
import { describeTopicPartitionsHandler } from './describe-topic-partitions.ts'
import { fetchHandler } from './fetch.ts'
import { findCoordinatorHandler } from './find-coordinator.ts'
import { initProducerIdHandler } from './init-producer-id.ts'
import { listOffsetsHandler } from './list-offsets.ts'
import { metadataHandler } from './metadata.ts'
import { offsetForLeaderEpochHandler } from './offset-for-leader-epoch.ts'
import { produceHandler } from './produce.ts'
import { handleSaslHandshake } from './sasl-handshake.ts'

/** Everything that the handlers need from their shard. */
export type HandlerDependencies = Parameters<typeof produceHandler>[0] &
  Parameters<typeof fetchHandler>[0] &
  Parameters<typeof metadataHandler>[0] &
  Parameters<typeof alterReplicaLogDirsHandler>[0] &
  Parameters<typeof describeClusterHandler>[0] &
  Parameters<typeof findCoordinatorHandler>[0] &
  Parameters<typeof describeConfigsHandler>[0] &
  Parameters<typeof describeLogDirsHandler>[0] &
  Parameters<typeof initProducerIdHandler>[0] & {
    readonly controller: Parameters<typeof controllerHandler>[1]
    readonly replicaServing: Parameters<typeof fetchHandler>[1]
  }

/** The handlers of group APIs are in `coordinator/group-router.ts`. */
export type LocalHandlers = Omit<Handlers<RequestContext>, GroupApiName>

/** Handlers that answer from this shard's own partitions; `forwarding` extends them to the other shards'. */
export function localHandlers(dependencies: HandlerDependencies): LocalHandlers {
  const { controller } = dependencies
  return {
    Produce: produceHandler(dependencies),
    Fetch: fetchHandler(dependencies, dependencies.replicaServing),
    ListOffsets: listOffsetsHandler(dependencies),
    Metadata: metadataHandler(dependencies),
    FindCoordinator: findCoordinatorHandler(dependencies),
    SaslHandshake: handleSaslHandshake,
    ApiVersions: apiVersionsHandler(dependencies),
    CreateTopics: controllerHandler('CreateTopics', controller),
    DeleteTopics: controllerHandler('DeleteTopics', controller),
    CreatePartitions: controllerHandler('CreatePartitions', controller),
    DescribeConfigs: describeConfigsHandler(dependencies),
    AlterConfigs: controllerHandler('AlterConfigs', controller),
    IncrementalAlterConfigs: controllerHandler('IncrementalAlterConfigs', controller),
    ElectLeaders: controllerHandler('ElectLeaders', controller),
    AlterPartitionReassignments: controllerHandler('AlterPartitionReassignments', controller),
    ListPartitionReassignments: controllerHandler('ListPartitionReassignments', controller),
    DeleteRecords: deleteRecordsHandler(dependencies),
    InitProducerId: initProducerIdHandler(dependencies),
    OffsetForLeaderEpoch: offsetForLeaderEpochHandler(dependencies),
    DescribeCluster: describeClusterHandler(dependencies),
    AlterReplicaLogDirs: alterReplicaLogDirsHandler(dependencies),
    DescribeLogDirs: describeLogDirsHandler(dependencies),
    DescribeTopicPartitions: describeTopicPartitionsHandler(dependencies),
    DescribeQuorum: controllerHandler('DescribeQuorum', controller),
    UnregisterBroker: controllerHandler('UnregisterBroker', controller),
    AddRaftVoter: controllerHandler('AddRaftVoter', controller),
    RemoveRaftVoter: controllerHandler('RemoveRaftVoter', controller),
  }
}
