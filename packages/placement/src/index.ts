export type { PlacedBroker, PlacedPartition, Placement } from './layout.ts'
export { type BrokerShare, sharesOf, spreadOf } from './shares.ts'
export { homelessPartition, planDrain, type PlannedMove, planRebalance } from './plan.ts'
export { type Unevenness, unevennessOf } from './unevenness.ts'
