export { findUnplaceablePartition, planDrain, planRebalance } from './plan.ts'
export { type Imbalance, findImbalance } from './imbalance.ts'
export { planReplicationFactor } from './replica-counts.ts'
