/**
 * Launches and connects a broker's shards, and restarts those that die.
 *
 * Must not know: what a shard does.
 * Invariant: a shard's journal is replayed before a successor opens its logs.
 */
import { backoffMs, type Env } from '@millrace/base'
import type { LeftoverJournals } from '@millrace/storage'
import type { BrokerConfig } from '../config.ts'
import type { SupervisorCalls } from '../context/supervisor-calls.ts'
import type { RecoveryCheckpoint, ShardStartOptions } from '../context/shard-start.ts'
import type { BrokerPorts } from './broker-ports.ts'
import type { PartitionDirectories } from './partition-directories.ts'
import type { LaunchedShard, ShardLauncher } from './shard-launcher.ts'
import { ShardDiedError, type ShardSlot, throwIfShardDied } from './shard-slot.ts'

export interface ShardPoolOptions {
  readonly env: Pick<Env, 'clock' | 'timers' | 'log' | 'host'>
  readonly config: BrokerConfig
  readonly launcher: ShardLauncher
  readonly calls: SupervisorCalls
  readonly slots: readonly ShardSlot[]
  readonly ports: BrokerPorts
  readonly journals: LeftoverJournals
  readonly directories: PartitionDirectories
  startOptions(): Omit<ShardStartOptions, 'shard' | 'startingPoints' | 'isRestart'>
  /** Tells a restarted shard what the others were told before. */
  catchUp(slot: ShardSlot): void
  onEnded(shard: number): void
}

const OUT_OF_HEAP =
  'its heap is too small for its partitions. Restart the broker with more memory, a higher shard.heap.max.bytes or more shards, or move partitions to other brokers'

export class ShardPool {
  /** A shard that dies is started again only while this is `running`. */
  state: 'starting' | 'running' | 'stopping' = 'starting'
  readonly #options: ShardPoolOptions
  /** The error that killed a shard during startup. Saved because calls to a dead shard just return null. */
  #startFailure: Error | null = null
  readonly #firstDeath = Promise.withResolvers<void>()

  constructor(options: ShardPoolOptions) {
    this.#options = options
  }

  /** Launches the shards, and resolves when they have opened their partitions. */
  async open(points: readonly RecoveryCheckpoint[]): Promise<void> {
    const { slots } = this.#options
    for (const slot of slots) this.#launch(slot, points, false)
    await Promise.all(slots.map((slot) => throwIfShardDied(slot.callQueued((shard) => shard.open()))))
  }

  /** From here on a shard that dies is started again. @throws ShardDiedError if one has died since it opened its partitions */
  becomeRunning(): void {
    if (this.#startFailure !== null) throw new ShardDiedError('a shard died while the broker was starting')
    this.state = 'running'
  }

  /** What has made the broker's start fail. A shard's calls may fail before its thread has ended and reported why. */
  async causeOf(error: unknown): Promise<unknown> {
    if (error instanceof ShardDiedError) await this.#firstDeath.promise
    return this.#startFailure ?? error
  }

  /** Ends the shard, and starts it again. Its thread can't end while it is in a file call. */
  kill(slot: ShardSlot, reason: Error): void {
    const { env } = this.#options
    const { shard } = slot
    if (shard === null) return
    slot.detach()
    slot.killedAtMs = env.clock.monoMs()
    void shard
      .kill()
      .catch((error: unknown) => env.host.halt(`shard ${slot.index} can't be ended: ${String(error)}`))
      .then(() => this.#onDeath(slot, reason))
  }

  #launch(slot: ShardSlot, startingPoints: readonly RecoveryCheckpoint[], isRestart: boolean): LaunchedShard {
    const { launcher, env, calls, slots, startOptions } = this.#options
    slot.startedAtMs = env.clock.monoMs()
    const start = { ...startOptions(), shard: slot.index, startingPoints, isRestart }
    const launched = launcher.launch(start, calls, (reason) => {
      if (slot.shard === launched) this.#onDeath(slot, reason)
    })
    slot.attach(launched)
    for (const { shard } of slots) if (shard !== null && shard !== launched) launcher.connect(launched, shard)
    return launched
  }

  #onDeath(slot: ShardSlot, reason: Error): void {
    const { env, config, ports, onEnded } = this.#options
    slot.detach()
    slot.killedAtMs = null
    if (this.state === 'starting') this.#startFailure ??= reason
    this.#firstDeath.resolve()
    if (this.state !== 'running') return
    onEnded(slot.index)
    const { first, max } = config.shardRestartBackoffMs
    // A shard that outlived the longest backoff had started successfully, so reset the backoff.
    if (env.clock.monoMs() - slot.startedAtMs > max) slot.deathsInARow = 0
    const delayMs = backoffMs({ initialMs: first, maxMs: max }, slot.deathsInARow + 1)
    slot.deathsInARow++
    slot.crashLoop.onDeath(env.clock.monoMs())
    slot.crashRemedy = 'code' in reason && reason.code === 'ERR_WORKER_OUT_OF_MEMORY' ? OUT_OF_HEAP : null
    const message = slot.crashRemedy === null ? 'a shard died' : `a shard died: ${slot.crashRemedy}`
    env.log.error({ shard: slot.index, error: reason, restartInMs: delayMs }, message)
    // Announce the ports again, so that clients are no longer sent to the dead shard's port.
    void ports.announce()
    env.timers.after(delayMs, () => {
      if (this.state === 'running') void this.#restart(slot)
    })
  }

  async #restart(slot: ShardSlot): Promise<void> {
    const { journals, directories } = this.#options
    try {
      await journals.replay(slot.index)
    } catch (error) {
      // The logs must not be opened until the journal has been replayed. Treat the failure as another crash of the shard, which
      // retries the restart after a pause.
      return this.#onDeath(slot, error as Error)
    }
    if (this.state !== 'running') return
    // This must be the last wait, because the new shard knows nothing of topics that were deleted before its launch.
    await directories.setDeletedDirsAside(slot)
    if (this.state !== 'running') return
    await this.#bringBack(slot, directories.checkpointsAfterCrash())
  }

  /** A failure counts as another death of the shard. */
  async #bringBack(slot: ShardSlot, points: readonly RecoveryCheckpoint[]): Promise<void> {
    const { env, ports, catchUp } = this.#options
    let shard: LaunchedShard | undefined
    try {
      shard = this.#launch(slot, points, true)
      catchUp(slot)
      slot.isOpening = true
      await throwIfShardDied(slot.callQueued((launched) => launched.open()))
      slot.isOpening = false
      if (slot.shard !== shard || this.state !== 'running') return
      await ports.listenOnShard(slot)
      await ports.announce()
      env.log.info({ shard: slot.index }, 'the shard is back')
    } catch (error) {
      // Without a shard, the system has refused to start a thread.
      if (shard === undefined) this.#onDeath(slot, error as Error)
      else if (slot.shard === shard) this.kill(slot, error as Error)
    }
  }
}
