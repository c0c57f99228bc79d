export {
  hasCheckpoints,
  nonEmptyGroupError,
  planApplicationReset,
  resetApplication,
  type ResetPlan,
} from './application-reset.ts'
export { planApplicationRestore, restoreApplication, type RestorePlan } from './application-restore.ts'
export { migrateGroup, type MigratedOffset, planGroupMigration } from './group-migration.ts'
export {
  type GroupProgress,
  fetchGroupProgress,
  type KeyedStateStats,
  type MemberIdentity,
} from './group-progress.ts'
export { checkGroupsAfterElection, type GroupCheck, fetchPreElectionOffsets } from './groups-past-end.ts'
