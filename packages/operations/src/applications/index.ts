export { fetchApplication } from './application.ts'
export type { Change } from './change.ts'
export { checkChanges } from './change-check.ts'
export { claimsOf, fitsGroup, type TopicClaim, type TopicKind } from './topic-kinds.ts'
