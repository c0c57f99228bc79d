/** All bugs that the simulator must find. */
import type { Mutant } from './mutant.ts'
import { clusterMutants } from './cluster-mutants.ts'
import { consumerMutants } from './consumer-mutants.ts'
import { driverMutants } from './driver-mutants.ts'
import { groupMutants } from './group-mutants.ts'
import { producerMutants } from './producer-mutants.ts'
import { raftMutants } from './raft-mutants.ts'
import { replicationMutants } from './replication-mutants.ts'
import { topicMutants } from './topic-mutants.ts'

export { consumerMutants }

export const catalogue: readonly Mutant[] = [
  ...raftMutants,
  ...driverMutants,
  ...clusterMutants,
  ...replicationMutants,
  ...producerMutants,
  ...topicMutants,
  ...groupMutants,
  ...consumerMutants,
]
