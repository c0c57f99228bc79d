/** Entry point of a shard's worker thread. It uses the real `Env`, but sends log lines and jobs to the supervisor. */
import { once } from 'node:events'
import { getHeapStatistics } from 'node:v8'
import { parentPort } from 'node:worker_threads'
import type { Env, Job, Logger } from '@millrace/base'
import { alignClock, cleanUpWhenIdle, nodeEnv, nodeTimers } from '@millrace/base/node'
import { platform } from '@millrace/base/node/platform'
import { withObjectStore } from '@millrace/tiering/node'
import { serveShard } from '../shard/serve-shard.ts'
import type { ShardControl } from '../shard/shard-control.ts'
import { nullIfPortClosed } from '../thread/rpc-channel.ts'
import type { LogLine, ShardWorkerData, SupervisorThreadCalls } from './thread-calls.ts'
import { threadPort } from './thread-port.ts'

const [{ start, supervisor: port }] = (await once(parentPort!, 'message')) as [ShardWorkerData]
await alignClock(async () => {
  parentPort!.postMessage('monoMs')
  return ((await once(parentPort!, 'message')) as [number])[0]
})

serveShard({ timers: nodeTimers, createEnv, openPeerPort: threadPort, ownCalls }, threadPort(port), start)

function createEnv(supervisor: SupervisorThreadCalls): Env {
  const env = withObjectStore(
    nodeEnv({ log: createLoggerProxy(supervisor, {}), threads: start.config.shards }),
  )
  const run = <Input, Output>({ pool, module }: Job<Input, Output>, input: Input) =>
    supervisor.runJob({ pool, module, input }) as Promise<Output>
  return { ...env, jobs: { run } }
}

function ownCalls(shard: ShardControl, env: Env): Partial<ShardControl> {
  return {
    listen(options) {
      cleanUpWhenIdle(env.log)
      return shard.listen(options)
    },
    async metrics() {
      const { used_heap_size: usedBytes, heap_size_limit: limit } = getHeapStatistics()
      const maxBytes = platform.limitsHeap ? limit : (start.config.shardHeapBytes ?? limit)
      return { ...(await shard.metrics()), heap: { usedBytes, maxBytes } }
    },
  }
}

function createLoggerProxy(supervisor: SupervisorThreadCalls, context: object): Logger {
  const line =
    (level: LogLine['level']) =>
    (fields: object, message: string): void => {
      // A closed port means that the supervisor is gone and this thread is ending, so there is nowhere to report it.
      void supervisor.log({ level, fields: { ...context, ...fields }, message }).catch(nullIfPortClosed)
    }
  return {
    debug: line('debug'),
    info: line('info'),
    warn: line('warn'),
    error: line('error'),
    child: (fields) => createLoggerProxy(supervisor, { ...context, ...fields }),
  }
}
