/** Entry point of a shard's worker thread. It uses the real `Env`, but sends log lines and jobs to the supervisor. */
import { once } from 'node:events'
import { getHeapStatistics } from 'node:v8'
import { parentPort } from 'node:worker_threads'
import { AssertionError } from '@millrace/base'
import type { Env, Job, JobRunner, Logger } from '@millrace/base'
import { alignClock, nodeEnv, nodeTimers, cleanUpWhenIdle, shareDescriptors } from '@millrace/base/node'
import { platform } from '@millrace/base/node/platform'
import { FlushMonitor, withSpaceReserve } from '@millrace/storage'
import { withObjectStore } from '@millrace/tiering/node'
import { Shard } from '../shard/shard.ts'
import { RpcChannel, PortClosedError } from '../thread/rpc-channel.ts'
import type { LogLine, ShardWorkerData, SupervisorThreadCalls, WorkerCalls } from './thread-calls.ts'
import { threadPort } from './thread-port.ts'

type SupervisorChannel = RpcChannel<SupervisorThreadCalls, WorkerCalls>

const [{ start, supervisor }] = (await once(parentPort!, 'message')) as [ShardWorkerData]
await alignClock(async () => {
  parentPort!.postMessage('monoMs')
  return ((await once(parentPort!, 'message')) as [number])[0]
})

// The channel can be created before the shard, because the first call arrives in a later message.
let shard: Shard | null = null
const channel: SupervisorChannel = new RpcChannel<SupervisorThreadCalls, WorkerCalls>(
  threadPort(supervisor),
  nodeTimers,
  {
    open: () => requireShard().open(),
    listen: (listen) => {
      cleanUpWhenIdle(log)
      return requireShard().listen(listen)
    },
    announce: (ports) => {
      shareDescriptors(ports.shardCount)
      return requireShard().announce(ports)
    },
    setSessionState: (sessionState) => requireShard().setSessionState(sessionState),
    setTime: (time) => requireShard().setTime(time),
    setLeaseEnd: (endMs) => requireShard().setLeaseEnd(endMs),
    setDiskFull: (isFull) => requireShard().setDiskFull(isFull),
    leaderLost: (loss) => requireShard().leaderLost(loss),
    checkHealth: async (verdict) => ({
      ...(await requireShard().checkHealth(verdict)),
      flushes: flushes.sample(),
    }),
    publish: (update) => requireShard().publish(update),
    checkpoints: () => requireShard().checkpoints(),
    metrics: async () => {
      const { used_heap_size: usedBytes, heap_size_limit: limit } = getHeapStatistics()
      const maxBytes = platform.limitsHeap ? limit : (start.config.shardHeapBytes ?? limit)
      return { ...(await requireShard().metrics()), heap: { usedBytes, maxBytes } }
    },
    transitionClients: () => requireShard().transitionClients(),
    readWaitingCalls: (query) => requireShard().readWaitingCalls(query),
    describeShareOffsets: (request) => requireShard().describeShareOffsets(request),
    listOffsets: (request) => requireShard().listOffsets(request),
    readSchemas: (position) => requireShard().readSchemas(position),
    appendSchemas: (append) => requireShard().appendSchemas(append),
    applyRetention: () => requireShard().applyRetention(),
    scrubLog: (step) => requireShard().scrubLog(step),
    storageReport: () => requireShard().storageReport(),
    dirtiestLog: () => requireShard().dirtiestLog(),
    cleanLog: (partition) => requireShard().cleanLog(partition),
    prepareMove: (partitions) => requireShard().prepareMove(partitions),
    holdRequests: (move) => requireShard().holdRequests(move),
    settleMove: (move) => requireShard().settleMove(move),
    releasePartitions: (move) => requireShard().releasePartitions(move),
    adoptPartitions: (partitions) => requireShard().adoptPartitions(partitions),
    resumeRequests: (placements) => requireShard().resumeRequests(placements),
    setAccepting: (isAccepting) => requireShard().setAccepting(isAccepting),
    drainIfUnused: () => requireShard().drainIfUnused(),
    drain: () => requireShard().drain(),
    close: () => requireShard().close(),
    connectPeer: ({ shard: peer, port }) => requireShard().connectPeer(peer, threadPort(port)),
  },
)

const log = createLoggerProxy(channel, {})
const baseEnv = withObjectStore(nodeEnv({ log, threads: start.config.shards }))
const disk = withSpaceReserve(baseEnv.disk, start.config.dataDirectory, (bytes) => {
  channel.call('writeRefused', bytes).catch(ignoreClosedPort)
})
const flushes = new FlushMonitor({ ...baseEnv, disk }, start.config.dataDirectory)
const clock = { ...baseEnv.clock, threadCpuMs }
const env: Env = { ...baseEnv, clock, disk: flushes.disk, jobs: createJobProxy(channel) }
shard = new Shard(env, start, {
  controllerRequest: (call) => channel.call('controllerRequest', call) as Promise<never>,
  alterPartition: (request) => channel.call('alterPartition', request) as Promise<never>,
  allocateProducerIds: (request) => channel.call('allocateProducerIds', request),
  alterRemoteState: (request) => channel.call('alterRemoteState', request),
  describeConfigs: (request) => channel.call('describeConfigs', request),
  scrub: (request) => channel.call('scrub', request),
  describeSecurity: () => channel.call('describeSecurity', undefined),
  callRegistry: (call) => channel.call('callRegistry', call),
  schemaIds: (subject) => channel.call('schemaIds', subject),
  lostFollowers: () => channel.call('lostFollowers', undefined),
  writeRefused: (bytes) => channel.call('writeRefused', bytes),
  leaderLost: (loss) => channel.call('leaderLost', loss),
  saveCheckpoint: (checkpoint) => channel.call('saveCheckpoint', checkpoint),
  logFailed: (failure) => channel.call('logFailed', failure),
  forgetPartition: (partition) => channel.call('forgetPartition', partition),
  directoryRemoved: (removed) => channel.call('directoryRemoved', removed),
})

/** If the runtime can't tell, this grows with the time that the thread is not idle, which includes waiting for a core. */
function threadCpuMs(): number {
  if (typeof process.threadCpuUsage !== 'function') {
    const { clock: machine } = baseEnv
    return machine.idleMs === undefined ? 0 : machine.monoMs() - machine.idleMs()
  }
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}

function requireShard(): Shard {
  if (shard === null) throw new AssertionError('a call came before the shard was made')
  return shard
}

/** A closed port means that the supervisor is gone and this thread is ending, so there is nowhere to report it. */
function ignoreClosedPort(error: unknown): void {
  if (!(error instanceof PortClosedError)) throw error
}

function createJobProxy(calls: SupervisorChannel): JobRunner {
  return {
    run: <Input, Output>({ pool, module }: Job<Input, Output>, input: Input) =>
      calls.call('runJob', { pool, module, input }) as Promise<Output>,
  }
}

function createLoggerProxy(calls: SupervisorChannel, context: object): Logger {
  const line =
    (level: LogLine['level']) =>
    (fields: object, message: string): void => {
      calls.call('log', { level, fields: { ...context, ...fields }, message }).catch(ignoreClosedPort)
    }
  return {
    debug: line('debug'),
    info: line('info'),
    warn: line('warn'),
    error: line('error'),
    child: (fields) => createLoggerProxy(calls, { ...context, ...fields }),
  }
}
