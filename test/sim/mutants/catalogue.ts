/**
 * All planted bugs. The simulator must find each; `pnpm sim:mutants` checks that.
 * Most are bugs that other systems have had (docs/internals/traps.md). Some need a scripted scenario, because random faults would take too
 * long to produce the right order of events.
 */
import { backupMutants } from './backup-mutants.ts'
import { consumerGroupMutants } from './consumer-group-mutants.ts'
import type { Mutant } from './mutant.ts'
import { clusterMutants } from './cluster-mutants.ts'
import { consumerMutants } from './consumer-mutants.ts'
import { corruptionMutants } from './corruption-mutants.ts'
import { demotionMutants } from './demotion-mutants.ts'
import { deletionMutants } from './deletion-mutants.ts'
import { controllerDiskMutants } from './controller-disk-mutants.ts'
import { driverMutants } from './driver-mutants.ts'
import { electionMutants } from './election-mutants.ts'
import { groupMutants } from './group-mutants.ts'
import { handlerMutants } from './handler-mutants.ts'
import { journalMutants } from './journal-mutants.ts'
import { kafkajsMutants } from './kafkajs-mutants.ts'
import { pipelineMutants } from './pipeline-mutants.ts'
import { producerMutants } from './producer-mutants.ts'
import { queueMutants } from './queue-mutants.ts'
import { rackMutants } from './rack-mutants.ts'
import { raftMutants } from './raft-mutants.ts'
import { replicationMutants } from './replication-mutants.ts'
import { schemaMutants } from './schema-mutants.ts'
import { securityMutants } from './security-mutants.ts'
import { shardMutants } from './shard-mutants.ts'
import { stateMutants } from './state-mutants.ts'
import { tieringMutants } from './tiering-mutants.ts'
import { topicMutants } from './topic-mutants.ts'
import { topicRestoreMutants } from './topic-restore-mutants.ts'
import { transactionMutants } from './transaction-mutants.ts'

export {
  consumerMutants,
  handlerMutants,
  kafkajsMutants,
  pipelineMutants,
  queueMutants,
  schemaMutants,
  securityMutants,
  stateMutants,
  tieringMutants,
  transactionMutants,
}

export const catalogue: readonly Mutant[] = [
  ...raftMutants,
  ...driverMutants,
  ...controllerDiskMutants,
  ...journalMutants,
  ...clusterMutants,
  ...replicationMutants,
  ...electionMutants,
  ...rackMutants,
  ...shardMutants,
  ...corruptionMutants,
  ...demotionMutants,
  ...producerMutants,
  ...securityMutants,
  ...topicMutants,
  ...deletionMutants,
  ...groupMutants,
  ...consumerGroupMutants,
  ...consumerMutants,
  ...handlerMutants,
  ...kafkajsMutants,
  ...stateMutants,
  ...pipelineMutants,
  ...transactionMutants,
  ...schemaMutants,
  ...queueMutants,
  ...tieringMutants,
  ...backupMutants,
  ...topicRestoreMutants,
]
