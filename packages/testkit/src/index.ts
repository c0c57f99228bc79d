export { startCluster } from './cluster/start-cluster.ts'
export type { SecureTestCluster, StartOptions, TestCluster } from './cluster/start-cluster.ts'
export type { ClusterOptions } from './cluster/cluster-options.ts'
export type {
  AdvanceOptions,
  NewTestTopic,
  ReadTopic,
  ReadyOptions,
  WaitOptions,
} from './cluster/cluster-view.ts'
export type { TestRecord } from './cluster/test-record.ts'
export type { UserOptions, UserRights } from './cluster/test-user.ts'
export type { ClusterHelpers } from './cluster/cluster-helpers.ts'
export { simulate } from './simulation/simulate.ts'
export { SimulationError } from './simulation/simulation-error.ts'
export type {
  ApplicationOptions,
  ChaosOptions,
  Fault,
  SimulateOptions,
  Simulation,
  Target,
} from './simulation/simulation.ts'
