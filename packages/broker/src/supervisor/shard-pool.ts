/**
 * The shards that a broker runs: launches and connects them, and restarts those that die. A shard that is no longer used stays,
 * idle, because connections and file calls can keep a thread from ending.
 *
 * Owns: the slots. Must not know: why a shard is needed, what it does.
 * Invariant: a shard's journal is replayed before a successor opens its logs.
 */
import { backoffMs, type Env, queueMicrotask } from '@millrace/base'
import type { LeftoverJournals } from '@millrace/storage'
import type { BrokerConfig } from '../config.ts'
import type { SupervisorCalls } from '../context/supervisor-calls.ts'
import type { RecoveryCheckpoint, ShardStartOptions } from '../context/shard-start.ts'
import { endsWithin } from '../thread/ends-within.ts'
import type { BrokerPorts } from './broker-ports.ts'
import type { PartitionDirectories } from './partition-directories.ts'
import type { LaunchedShard, ShardLauncher } from './shard-launcher.ts'
import { ShardDiedError, ShardSlot, throwIfShardDied } from './shard-slot.ts'

export interface ShardPoolOptions {
  readonly env: Pick<Env, 'clock' | 'timers' | 'log' | 'host'>
  readonly config: BrokerConfig
  readonly launcher: ShardLauncher
  readonly calls: SupervisorCalls
  /** The list that the pool keeps up to date, in the order of the shards' numbers. */
  readonly slots: ShardSlot[]
  readonly ports: BrokerPorts
  readonly journals: LeftoverJournals
  readonly directories: PartitionDirectories
  startOptions(): Omit<ShardStartOptions, 'shard' | 'startingPoints' | 'isRestart'>
  /** Tells a shard that has started late what the others were told before. */
  catchUp(slot: ShardSlot): void
  onEnded(shard: number): void
  onOutOfMemory(): void
  /** The dead shard's logs may now be opened by others. */
  beforeRestart(slot: ShardSlot): Promise<void>
  /** Whether nothing is placed on the shard. */
  isEmpty(shard: number): boolean
  /** An added shard has died before it served, and is not restarted. */
  onStartFailed(shard: number): void
}

/** How long an added shard may take to start, unless it has new partitions to create. No partition moves until it serves. */
const START_TIMEOUT_MS = 30_000

export class ShardPool {
  readonly slots: readonly ShardSlot[]
  /** A shard that dies is started again only while this is `running`. */
  state: 'starting' | 'running' | 'stopping' = 'starting'
  readonly #options: ShardPoolOptions
  /** The error that killed a shard during startup. Saved because calls to a dead shard just return null. */
  #startFailure: Error | null = null
  readonly #firstDeath = Promise.withResolvers<void>()
  readonly #connected = new WeakSet<LaunchedShard>()
  #started: Promise<unknown> = Promise.resolve()

  constructor(options: ShardPoolOptions) {
    this.#options = options
    this.slots = options.slots
  }

  slotOf(index: number): ShardSlot {
    return this.slots.find((slot) => slot.index === index)!
  }

  /** Launches the broker's first shards, and resolves when they have opened their partitions. */
  async open(count: number, points: readonly RecoveryCheckpoint[]): Promise<void> {
    const added = Array.from({ length: count }, (_, index) => this.#add(index))
    for (const slot of added) this.#connect(this.#launch(slot, points, false))
    await Promise.all(added.map((slot) => throwIfShardDied(slot.callQueued((shard) => shard.open()))))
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

  /** Launches the missing shards below `count`. The other shards accept no more connections on the broker's ports. */
  setShardCount(count: number): void {
    const changes: Promise<unknown>[] = [this.#started]
    for (let index = 0; index < count; index++)
      if (!this.slots.some((slot) => slot.index === index))
        changes.push(this.#bringUp(this.#add(index), [], false))
    for (const slot of this.slots) {
      if (slot.isUnused === slot.index >= count) continue
      slot.isUnused = !slot.isUnused
      changes.push(this.#updateAccepting(slot))
    }
    changes.push(this.#options.ports.announce())
    this.#started = Promise.all(changes)
  }

  /** Resolves when the shards of `setShardCount` serve, or have died. */
  async whenStarted(): Promise<void> {
    await this.#started
  }

  /** Ends the shard, and starts it again. Its thread can't end while it is in a file call. */
  kill(slot: ShardSlot, reason: Error): void {
    const { env } = this.#options
    const { shard } = slot
    if (shard === null) return
    slot.detach()
    slot.killedAtMs = env.clock.monoMs()
    const ended = shard
      .kill()
      .catch((error: unknown) => env.host.halt(`shard ${slot.index} can't be ended: ${String(error)}`))
    // Only the successor of a shard that may have logs open must wait for the thread's end.
    if (this.isBlank(slot)) this.#onDeath(slot, reason)
    else void ended.then(() => this.#onDeath(slot, reason))
  }

  /** Whether the shard has neither served nor got a partition, so that nothing is lost without it. */
  isBlank({ hasServed, index }: ShardSlot): boolean {
    return !hasServed && this.#options.isEmpty(index)
  }

  #add(index: number): ShardSlot {
    const slot = new ShardSlot(index)
    this.#options.slots.splice(index, 0, slot)
    return slot
  }

  #launch(slot: ShardSlot, startingPoints: readonly RecoveryCheckpoint[], isRestart: boolean): LaunchedShard {
    const { launcher, env, calls, startOptions } = this.#options
    slot.startedAtMs = env.clock.monoMs()
    const start = { ...startOptions(), shard: slot.index, startingPoints, isRestart }
    const launched = launcher.launch(start, calls, (reason) => {
      if (slot.shard === launched) this.#onDeath(slot, reason)
    })
    slot.attach(launched)
    return launched
  }

  #connect(launched: LaunchedShard): void {
    for (const { shard } of this.slots)
      if (shard !== null && this.#connected.has(shard)) this.#options.launcher.connect(launched, shard)
    this.#connected.add(launched)
  }

  /** Adds a shard to those that serve. @returns false if it has failed, and will be restarted */
  async #bringUp(
    slot: ShardSlot,
    points: readonly RecoveryCheckpoint[],
    isRestart: boolean,
  ): Promise<boolean> {
    const { env, ports } = this.#options
    let shard: LaunchedShard | undefined
    try {
      shard = this.#launch(slot, points, isRestart)
      const listens = this.#openAndListen(slot, shard, isRestart)
      if (!isRestart && !(await endsWithin(env.timers, START_TIMEOUT_MS, [listens])) && this.isBlank(slot))
        throw new Error(`the shard has not started within ${START_TIMEOUT_MS} ms`)
      if (!(await listens)) return false
      await this.#updateAccepting(slot)
      await ports.announce()
      return true
    } catch (error) {
      // The system has refused a thread. Report it later, like any other death, because the caller is changing the shard count.
      if (shard === undefined) queueMicrotask(() => this.#onDeath(slot, error as Error))
      else if (slot.shard === shard) this.kill(slot, error as Error)
      return false
    }
  }

  async #openAndListen(slot: ShardSlot, shard: LaunchedShard, isRestart: boolean): Promise<boolean> {
    const { ports, catchUp } = this.#options
    // Other shards forward requests for a partition as soon as it is open. An added shard has none, and is connected only
    // afterwards, because requests that ask every shard would wait for its start.
    if (isRestart) this.#connect(shard)
    catchUp(slot)
    slot.isOpening = true
    await throwIfShardDied(slot.callQueued((launched) => launched.open()))
    slot.isOpening = false
    if (slot.shard !== shard) return false
    if (!isRestart) this.#connect(shard)
    if (this.state !== 'running') return false
    await ports.listenOnShard(slot)
    return true
  }

  async #updateAccepting(slot: ShardSlot): Promise<void> {
    if (!slot.isServing) return
    await slot
      .callQueued((shard) => shard.setAccepting(!slot.isUnused))
      .catch((error: unknown) =>
        this.#options.env.log.warn({ shard: slot.index, error }, "a shard can't listen on the broker's port"),
      )
  }

  #onDeath(slot: ShardSlot, reason: Error): void {
    const { env, config, ports, onEnded } = this.#options
    slot.detach()
    slot.killedAtMs = null
    if (this.state === 'starting') this.#startFailure ??= reason
    this.#firstDeath.resolve()
    if (this.state !== 'running' || !this.slots.includes(slot)) return
    onEnded(slot.index)
    if (this.isBlank(slot)) return this.#giveUp(slot, reason)
    const { first, max } = config.shardRestartBackoffMs
    // A shard that outlived the longest backoff had started successfully, so reset the backoff.
    if (env.clock.monoMs() - slot.startedAtMs > max) slot.deathsInARow = 0
    const delayMs = backoffMs({ initialMs: first, maxMs: max }, slot.deathsInARow + 1)
    slot.deathsInARow++
    slot.crashLoop.onDeath(env.clock.monoMs())
    env.log.error({ shard: slot.index, error: reason, restartInMs: delayMs }, 'a shard died')
    if ((reason as NodeJS.ErrnoException).code === 'ERR_WORKER_OUT_OF_MEMORY') this.#options.onOutOfMemory()
    // Announce the ports again, so that clients are no longer sent to the dead shard's port.
    void ports.announce()
    env.timers.after(delayMs, () => {
      if (this.state === 'running') void this.#restart(slot)
    })
  }

  /** Restarting it would make the broker unready, stop all moves, and leave new partitions offline, for a shard that is optional. */
  #giveUp(slot: ShardSlot, reason: Error): void {
    const { env, slots, ports, onStartFailed } = this.#options
    env.log.error(
      { shard: slot.index, error: reason },
      'a further shard could not start; it will be tried again',
    )
    slots.splice(slots.indexOf(slot), 1)
    onStartFailed(slot.index)
    void ports.announce()
  }

  async #restart(slot: ShardSlot): Promise<void> {
    const { env, journals, directories } = this.#options
    try {
      await journals.replay(slot.index)
    } catch (error) {
      // The logs must not be opened until the journal has been replayed. Treat the failure as another crash of the shard, which
      // retries the restart after a pause.
      return this.#onDeath(slot, error as Error)
    }
    await this.#options.beforeRestart(slot)
    if (this.state !== 'running') return
    // This must be the last wait, because the new shard knows nothing of topics that were deleted before its launch.
    await directories.setDeletedDirsAside(slot)
    if (this.state !== 'running') return
    const points = directories.checkpointsAfterCrash()
    if (await this.#bringUp(slot, points, true)) env.log.info({ shard: slot.index }, 'the shard is back')
  }
}
