export { fetchApplication } from './application.ts'
export type { Change, ConfigChange } from './change.ts'
export { checkChanges } from './change-check.ts'
export { claimsOf, fitsGroup, type TopicClaim, type TopicKind } from './topic-kinds.ts'
