export { BucketGuard } from '../store/bucket-guard.ts'
export { RemoteState } from '../store/remote-state.ts'
export { publishRequestProblems } from '../store/request-problems.ts'
export { ShardBackups } from './shard-backups.ts'
