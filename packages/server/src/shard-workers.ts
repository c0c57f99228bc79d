/** A separate entry point, so that a process can start threads before it loads the rest of this package. */
export { prepareShardWorkers } from '@millrace/broker/shard-workers'
export { ioThreadCount, shardCount, shardHeapLimitBytes } from './config/shard-sizes.ts'
