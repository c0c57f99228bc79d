/**
 * Lets single workers write unpacked records, so that both formats meet in one group. They do in a deploy from 0.6.0, and if only
 * some workers may read the topics' `max.message.bytes`.
 */
import type { ClientEnv } from '@millrace/base'
import { StreamTask } from '../../../packages/streams/src/task/stream-task.ts'

/** A client copies its `env`, so its timers identify its process. */
const unpacked = new WeakSet<ClientEnv['timers']>()
const original = Object.getOwnPropertyDescriptor(StreamTask.prototype, 'packsRecords')!

Object.defineProperty(StreamTask.prototype, 'packsRecords', {
  get(this: StreamTask): boolean {
    return !unpacked.has(this.cluster.env.timers) && original.get!.call(this) === true
  },
})

/** Affects only the clients that have this `env`. */
export function disablePacking(env: ClientEnv): void {
  unpacked.add(env.timers)
}
