/**
 * A shard on a worker thread, as the supervisor sees it.
 *
 * Owns: the thread. Must not know: what a shard does.
 * Invariant: unless `close` was called, `onDeath` runs once, after the thread has really ended. Its files are closed by
 * then, so its partitions may be opened elsewhere.
 */
import { MessageChannel } from 'node:worker_threads'
import type { MessagePort, Worker } from 'node:worker_threads'
import { NetError } from '@millrace/base'
import type { Logger, Timers } from '@millrace/base'
import { nodeClock } from '@millrace/base/node'
import type {
  HealthReport,
  HealthVerdict,
  ShardControl,
  ShardListenOptions,
  ShardPorts,
  ShardCloseResult,
} from '../shard/shard-control.ts'
import type { ShardStartOptions, ShardUpdate } from '../context/shard-start.ts'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { TransitionClient } from '@millrace/net'
import type { AnnouncedPorts, BrokerSessionState } from '../view/cluster-view.ts'
import type { TopicPartition } from '@millrace/storage'
import type { ClusterTime } from '../clock/time-estimate.ts'
import type { DirtyLog } from '../shard/shard-control.ts'
import type { LeaderLoss, PartitionCheckpoint, SupervisorCalls } from '../context/supervisor-calls.ts'
import type { ShardMetrics } from '../shard/shard-metrics.ts'
import type { ScrubResult, ScrubStep, StorageReport } from '../shard/storage-report.ts'
import { RpcChannel, PortClosedError, RemoteError } from '../thread/rpc-channel.ts'
import type { LaunchedShard } from '../supervisor/shard-launcher.ts'
import type { PooledJobs } from './pooled-jobs.ts'
import { takeShardWorker } from './shard-workers.ts'
import type { LogLine, ShardWorkerData, SupervisorThreadCalls, WorkerCalls } from './thread-calls.ts'
import { threadPort } from './thread-port.ts'
import type {
  AppendOutcome,
  SchemasAppendRequest,
  SchemasPosition,
  SchemasReadResult,
} from '../context/registry-calls.ts'
import type { WaitingCalls, WaitingCallsQuery } from '../shard/waiting-calls.ts'

export interface ShardThreadOptions {
  readonly start: ShardStartOptions
  readonly supervisor: SupervisorCalls
  readonly jobs: PooledJobs
  readonly timers: Timers
  readonly logger: Logger
  readonly onDeath: (reason: Error) => void
}

export class ShardThread implements LaunchedShard {
  readonly #shard: number
  readonly #worker: Worker
  readonly #calls: RpcChannel<WorkerCalls, SupervisorThreadCalls>
  #isClosing = false
  #workerError: Error | null = null

  constructor({ start, supervisor, jobs, timers, logger, onDeath }: ShardThreadOptions) {
    this.#shard = start.shard
    const { port1, port2 } = new MessageChannel()
    this.#worker = takeShardWorker(start.shard, start.config.shardHeapBytes)
    this.#worker.postMessage({ start, supervisor: port2 } satisfies ShardWorkerData, [port2])
    // The thread uses this port only to ask for the time: see `alignClock`.
    this.#worker.on('message', () => this.#worker.postMessage(nodeClock.monoMs()))
    this.#worker.on('error', (error: Error) => (this.#workerError ??= error))
    this.#worker.once('exit', (code) => {
      this.#calls.close()
      if (!this.#isClosing) onDeath(this.#workerError ?? new Error(`the thread ended with code ${code}`))
    })
    this.#calls = new RpcChannel<WorkerCalls, SupervisorThreadCalls>(threadPort(port1), timers, {
      controllerRequest: (call) => supervisor.controllerRequest(call),
      alterPartition: (request) => supervisor.alterPartition(request),
      allocateProducerIds: (request) => supervisor.allocateProducerIds(request),
      alterRemoteState: (request) => supervisor.alterRemoteState(request),
      describeConfigs: (request) => supervisor.describeConfigs(request),
      scrub: (request) => supervisor.scrub(request),
      describeSecurity: () => supervisor.describeSecurity(),
      callRegistry: (call) => supervisor.callRegistry(call),
      schemaIds: (subject) => supervisor.schemaIds(subject),
      lostFollowers: () => supervisor.lostFollowers(),
      writeRefused: (bytes) => supervisor.writeRefused(bytes),
      leaderLost: (loss) => supervisor.leaderLost(loss),
      saveCheckpoint: (checkpoint) => supervisor.saveCheckpoint(checkpoint),
      logFailed: (failure) => supervisor.logFailed(failure),
      forgetPartition: (partition) => supervisor.forgetPartition(partition),
      directoryRemoved: (removed) => supervisor.directoryRemoved(removed),
      log: ({ level, fields, message }: LogLine) => logger[level](fields, message),
      runJob: ({ pool, module, input }) => jobs.run({ pool, module }, input),
    })
  }

  /** Connects this shard to `peer` with a dedicated `MessageChannel`. */
  connect(peer: ShardThread): void {
    const { port1, port2 } = new MessageChannel()
    this.#connectPeer(peer.#shard, port1)
    peer.#connectPeer(this.#shard, port2)
  }

  open(): Promise<void> {
    return this.#calls.call('open', undefined)
  }

  listen(listen: ShardListenOptions): Promise<ShardPorts> {
    return this.#calls.call('listen', listen).catch((error: unknown) => {
      // Preserve the error code of a failed bind, such as EADDRINUSE, because users recognize the problem by that code.
      if (error instanceof RemoteError && error.code !== undefined)
        throw new NetError(error.code, error.message, error.endpoint)
      throw error
    })
  }

  announce(ports: AnnouncedPorts): Promise<void> {
    return this.#calls.call('announce', ports)
  }

  setDiskFull(isFull: boolean): Promise<void> {
    return this.#calls.call('setDiskFull', isFull)
  }

  setSessionState(sessionState: BrokerSessionState): Promise<void> {
    return this.#calls.call('setSessionState', sessionState)
  }

  setTime(time: ClusterTime): Promise<void> {
    return this.#calls.call('setTime', time)
  }

  setLeaseEnd(endMs: number): Promise<void> {
    return this.#calls.call('setLeaseEnd', endMs)
  }

  checkHealth(verdict: HealthVerdict): Promise<HealthReport> {
    return this.#calls.call('checkHealth', verdict)
  }

  leaderLost(loss: LeaderLoss): Promise<void> {
    return this.#calls.call('leaderLost', loss)
  }

  publish(update: ShardUpdate): Promise<void> {
    return this.#calls.call('publish', update)
  }

  checkpoints(): Promise<readonly PartitionCheckpoint[]> {
    return this.#calls.call('checkpoints', undefined)
  }

  readSchemas(position: SchemasPosition): Promise<SchemasReadResult> {
    return this.#calls.call('readSchemas', position)
  }

  appendSchemas(append: SchemasAppendRequest): Promise<AppendOutcome | null> {
    return this.#calls.call('appendSchemas', append)
  }

  listOffsets(request: RequestOf<'ListOffsets'>): Promise<ResponseInputOf<'ListOffsets'>> {
    return this.#calls.call('listOffsets', request)
  }

  describeShareOffsets(
    request: RequestOf<'DescribeShareGroupOffsets'>,
  ): Promise<ResponseInputOf<'DescribeShareGroupOffsets'>> {
    return this.#calls.call('describeShareOffsets', request)
  }

  readWaitingCalls(query: WaitingCallsQuery): Promise<WaitingCalls | null> {
    return this.#calls.call('readWaitingCalls', query)
  }

  transitionClients(): Promise<readonly TransitionClient[]> {
    return this.#calls.call('transitionClients', undefined)
  }

  metrics(): Promise<ShardMetrics> {
    return this.#calls.call('metrics', undefined)
  }

  applyRetention(): Promise<void> {
    return this.#calls.call('applyRetention', undefined)
  }

  scrubLog(step: ScrubStep): Promise<ScrubResult | null> {
    return this.#calls.call('scrubLog', step)
  }

  storageReport(): Promise<StorageReport> {
    return this.#calls.call('storageReport', undefined)
  }

  dirtiestLog(): Promise<DirtyLog | null> {
    return this.#calls.call('dirtiestLog', undefined)
  }

  cleanLog(partition: TopicPartition): Promise<void> {
    return this.#calls.call('cleanLog', partition)
  }

  readonly prepareMove: ShardControl['prepareMove'] = (partitions) =>
    this.#calls.call('prepareMove', partitions)
  readonly holdRequests: ShardControl['holdRequests'] = (move) => this.#calls.call('holdRequests', move)
  readonly settleMove: ShardControl['settleMove'] = (move) => this.#calls.call('settleMove', move)
  readonly releasePartitions: ShardControl['releasePartitions'] = (move) =>
    this.#calls.call('releasePartitions', move)
  readonly adoptPartitions: ShardControl['adoptPartitions'] = (partitions) =>
    this.#calls.call('adoptPartitions', partitions)
  readonly resumeRequests: ShardControl['resumeRequests'] = (placements) =>
    this.#calls.call('resumeRequests', placements)
  readonly setAccepting: ShardControl['setAccepting'] = (isAccepting) =>
    this.#calls.call('setAccepting', isAccepting)
  readonly drainIfUnused: ShardControl['drainIfUnused'] = () => this.#calls.call('drainIfUnused', undefined)

  drain(): Promise<void> {
    return this.#calls.call('drain', undefined)
  }

  async close(): Promise<ShardCloseResult> {
    this.#isClosing = true
    try {
      return await this.#calls.call('close', undefined)
    } finally {
      await this.#worker.terminate()
    }
  }

  /** Terminates the thread without a clean shutdown. Used when startup fails. */
  async kill(): Promise<void> {
    this.#isClosing = true
    await this.#worker.terminate()
  }

  #connectPeer(shard: number, port: MessagePort): void {
    this.#calls.call('connectPeer', { shard, port }, [port]).catch((error: unknown) => {
      // Ignore a closed port: the shard has died. It is connected again after its restart.
      if (!(error instanceof PortClosedError)) throw error
    })
  }
}
