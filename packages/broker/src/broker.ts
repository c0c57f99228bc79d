/** A broker: the part of a process that serves partitions. */
import type { Endpoint, Env, NodeId } from '@millrace/base'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { TransitionClient } from '@millrace/net'
import type { BrokerConfig } from './config.ts'
import type { BrokerDependencies } from './connections.ts'
import { ShutdownWatch } from './lifecycle/shutdown-watch.ts'
import { PooledJobs } from './node/pooled-jobs.ts'
import type { ShardMetrics } from './shard/shard-metrics.ts'
import type { BrokerHealth } from './supervisor/health-monitor.ts'
import type { StrayUsage } from './supervisor/stray-directories.ts'
import type { ScrubResult, ScrubStep, StorageReport } from './shard/storage-report.ts'
import type { ShardLauncher } from './supervisor/shard-launcher.ts'
import { Supervisor } from './supervisor/supervisor.ts'
import type { RegistryResponse } from '@millrace/registry'
import type { BrokerRegistryCall } from './context/registry-calls.ts'
import type { WaitingCalls, WaitingCallsQuery } from './shard/waiting-calls.ts'

export interface Broker {
  /** Why the broker is not serving, in one line; null while it serves. */
  readonly obstacle: string | null
  /** Null before the broker has begun to start. */
  readonly health: BrokerHealth | null
  /** The stray directories, as of the last retention check. */
  readonly strayUsage: StrayUsage
  /** Metrics by shard number; empty while no shard is serving. */
  metrics(): Promise<ReadonlyMap<number, ShardMetrics>>
  /** How far each node's clock is ahead of the cluster's time. */
  clockSkewsMs(): ReadonlyMap<NodeId, number>
  /** The clients that could connect only because of `security.transition`, listed once per shard that saw them. */
  transitionClients(): Promise<readonly TransitionClient[]>
  /** Runs in-process, because a secured node may be unable to connect to itself. Null unless the broker is serving. */
  listOffsets(request: RequestOf<'ListOffsets'>): Promise<ResponseInputOf<'ListOffsets'> | null>
  /** Runs in-process, like `listOffsets`. */
  describeShareOffsets(
    request: RequestOf<'DescribeShareGroupOffsets'>,
  ): Promise<ResponseInputOf<'DescribeShareGroupOffsets'> | null>
  /** Null if the calls can't wait, or unless the broker is serving. */
  readWaitingCalls(query: WaitingCallsQuery): Promise<WaitingCalls | null>
  /** Checks the next part of a partition's log, about 1 MiB, for corruption. Null if the log is not open. */
  scrubLog(step: ScrubStep): Promise<ScrubResult | null>
  /** One report for each serving shard. */
  storageReports(): Promise<readonly StorageReport[]>
  /** Returns null if the broker has not begun to start. */
  callRegistry(call: BrokerRegistryCall): Promise<RegistryResponse | null>
  /**
   * Registers with the controller, recovers the partitions, listens, and starts leading. Waits for a controller without a
   * time limit.
   * @returns the address that it listens on
   * @throws NetError if it can't listen, DiskError, BrokerRegistrationError, BrokerStoppedError if `stop` is called
   *   meanwhile
   */
  start(): Promise<Endpoint>
  /** Hands leaderships over, drains connections, flushes, and marks the data directory as cleanly shut down, unless a step hangs. */
  stop(): Promise<void>
}

export function createBroker(env: Env, config: BrokerConfig, connections: BrokerDependencies): Broker {
  const shardThreads = env.startThread === undefined ? config.shards : 0
  const schemas = config.ownsProcess === true || shardThreads + config.jobThreads.codec > 0 ? 1 : 0
  const jobs = new PooledJobs({ threads: { ...config.jobThreads, schemas }, logger: env.log })
  const schemaJobs = schemas > 0 ? jobs : env.jobs
  const shutdown = connections.shutdown ?? new ShutdownWatch(env, connections.flushes)
  let loading: Promise<Supervisor> | null = null
  let supervisor: Supervisor | null = null
  return {
    get obstacle() {
      return supervisor === null ? 'starting' : supervisor.notServingReason
    },
    get health() {
      return supervisor?.healthMonitor.health ?? null
    },
    get strayUsage() {
      return supervisor?.strayUsage ?? { count: 0, bytes: 0 }
    },
    async metrics() {
      return supervisor === null ? new Map<number, ShardMetrics>() : await supervisor.metrics()
    },
    clockSkewsMs: () => supervisor?.clocks.skewsMs() ?? new Map<NodeId, number>(),
    async transitionClients() {
      return (await supervisor?.transitionClients()) ?? []
    },
    async readWaitingCalls(query) {
      return (await supervisor?.callAnyShard((shard) => shard.readWaitingCalls(query))) ?? null
    },
    async describeShareOffsets(request) {
      return (await supervisor?.callAnyShard((shard) => shard.describeShareOffsets(request))) ?? null
    },
    async listOffsets(request) {
      return supervisor === null ? null : await supervisor.listOffsets(request)
    },
    async scrubLog(step) {
      return (await supervisor?.scrubLog(step)) ?? null
    },
    async storageReports() {
      return (await supervisor?.storageReports()) ?? []
    },
    async callRegistry(call) {
      return supervisor === null ? null : await supervisor.registry.call(call)
    },
    async start() {
      loading = createShardLauncher(env, config, jobs).then(
        (launcher) =>
          (supervisor = new Supervisor({ env, config, launcher, schemaJobs, ...connections, shutdown })),
      )
      return (await loading).start()
    },
    async stop() {
      // Stop the supervisor even if it is still loading, or the clean-shutdown marker would not be written.
      await (await loading)?.stop()
      await shutdown.awaitThreadEnd('a job thread', jobs.close())
    },
  }
}

type InlineModule = typeof import('./supervisor/inline-launcher.ts')

let loadingInline: Promise<InlineModule> | undefined

function importInlineLauncher(): Promise<InlineModule> {
  return (loadingInline ??= import('./supervisor/inline-launcher.ts'))
}

/**
 * Loads the shard's code in advance, so that a broker with `shards: 0` starts without `import()`. In a simulation with virtual
 * time, a dynamic import may never finish.
 */
export async function preloadInlineShard(): Promise<void> {
  await importInlineLauncher()
}

/** Imports only the launcher in use: with worker threads, the main thread does not need a shard's code. */
async function createShardLauncher(env: Env, config: BrokerConfig, jobs: PooledJobs): Promise<ShardLauncher> {
  if (config.shards > 0 && env.startThread === undefined) {
    const { ThreadLauncher } = await import('./node/thread-launcher.ts')
    return new ThreadLauncher(env.timers, env.log, jobs)
  }
  const { InlineLauncher, SimulatedLauncher } = await importInlineLauncher()
  if (config.shards > 0) return new SimulatedLauncher(env, env.startThread!)
  const { codec, maintenance } = config.jobThreads
  return new InlineLauncher(codec + maintenance > 0 ? { ...env, jobs } : env)
}
