/**
 * One node of a simulated cluster: the real `startNode` on a simulated machine, observed by the checks.
 *
 * Owns: the current process, and the observed files of its metadata log. Must not know: other nodes, why it is stopped.
 * Invariants: a process that exits by itself is restarted a second later, unless the node must stay down. Such an exit
 * is a violation unless its disk was damaged or full.
 */
import { DiskError, NO_NODE, type Env, type Rng, type Timers } from '@millrace/base'
import type { MetadataQuorum } from '@millrace/metadata-log'
import { type LoadedConfig, type RunningNode, startNode, StartupError } from '@millrace/server'
import { type CrashMode, EventKind, type SimNode, type SimThread, type World } from '@millrace/sim'
import { ShutdownHangError } from '../../../packages/broker/src/index.ts'
import type { NodeView } from '../../../packages/server/src/node/node.ts'
import { MetadataFiles } from '../invariant/metadata-files.ts'
import { ObservedDisk } from '../invariant/observed-disk.ts'
import type { ClusterChecks } from './cluster-checks.ts'
import { WALL_START_MS } from './cluster-target.ts'
import { FLUSH_KEYS } from '../workload/operation.ts'
import { DATA_FOLDER, type NodePlan } from './node-plan.ts'
import { StallMeter } from './stall-meter.ts'

export interface ClusterNodeOptions {
  readonly world: World
  readonly machine: SimNode
  readonly plan: NodePlan
  /** One configuration per start, used in rotation. */
  readonly loaded: readonly LoadedConfig[]
  readonly checks: ClusterChecks
}

const RESTART_MS = 1000
const STOP_MS_MAX = 120_000
export const METADATA_LOG = '__cluster_metadata-0'
const METADATA_FOLDER = `${DATA_FOLDER}/${METADATA_LOG}`

export class ClusterNode {
  /** What monitoring sees of the latest process. */
  view: NodeView | null = null
  readonly plan: NodePlan
  readonly machine: SimNode
  readonly #options: ClusterNodeOptions
  readonly #shardRng: Rng
  #files: MetadataFiles
  #syncObstacle: () => string | null = () => 'starting'
  #running: RunningNode | null = null
  #quorum: MetadataQuorum | null = null
  #abort = new AbortController()
  #mustRun = false
  /** The last life that was asked to stop. Its exit is no failure, even if the node should run again by then. */
  #stoppedLife = 0
  /** Set if the process was asked to stop while it was starting. */
  #onStarted: ((running: RunningNode) => void) | null = null
  /** Measures from the stop of a serving process, or else from its start, because a failed start shuts down too. */
  #stalls: StallMeter | null = null
  #haltsSeen = 0
  /** Counts the starts. Callbacks of an earlier start are ignored. */
  #life = 0
  /** The last life in which one of its shards was killed. */
  #shardKilledLife = 0
  #diskTouchedMs = Infinity
  /** A power cut may have taken what was left in the page cache. */
  #firstPowerCutMs = Infinity
  /** How far its wall clock was ahead after each jump. */
  readonly #clockErrors: { readonly fromMs: number; readonly aheadMs: number }[] = []
  /** When it was last restored from a snapshot; null if it never was. */
  restoredMs: number | null = null
  /** One of its processes has ended without a clean shutdown. */
  hasEndedUncleanly = false
  /** Gives each new process the timers of its main thread. */
  wrapTimers = (timers: Timers): Timers => timers

  constructor(options: ClusterNodeOptions) {
    this.#options = options
    this.plan = options.plan
    this.machine = options.machine
    this.#shardRng = options.world.rng(`shards/${options.plan.name}`)
    this.#files = this.#newFiles()
  }

  get id(): number {
    return this.plan.id
  }

  get files(): MetadataFiles {
    return this.#files
  }

  /** Null until it serves. */
  get running(): RunningNode | null {
    return this.#running
  }

  /** The current process's quorum; null until it has opened its log. */
  get quorum(): MetadataQuorum | null {
    return this.#quorum
  }

  /** It was told to stop, and has not ended yet. */
  get isStopping(): boolean {
    return this.isUp && this.#stoppedLife === this.#life
  }

  get isUp(): boolean {
    return this.machine.isAlive
  }

  /** Its disk failed or was replaced: it may stop by itself. */
  get isDiskTouched(): boolean {
    return this.#diskTouchedMs < Infinity
  }

  set isDiskTouched(isTouched: boolean) {
    this.#diskTouchedMs = isTouched ? Math.min(this.#diskTouchedMs, this.#options.world.nowMs) : Infinity
  }

  get hasLostPower(): boolean {
    return this.#firstPowerCutMs < Infinity
  }

  /** When a fault may first have removed acknowledged records of the topic from its disk; Infinity if none has. */
  firstLossMs(topic: string): number {
    const wasUnflushed = this.hasLostPower && this.acknowledgesUnflushed(topic)
    return Math.min(this.#diskTouchedMs, wasUnflushed ? this.#firstPowerCutMs : Infinity)
  }

  mayHaveLost(topic: string): boolean {
    return this.firstLossMs(topic) < Infinity
  }

  /** @param directory its name in the data directory */
  hasFlippedBitsIn(directory: string): boolean {
    return [...this.machine.disk.flippedPaths].some((path) => path.startsWith(`${DATA_FOLDER}/${directory}/`))
  }

  /** How far jumps have put its wall clock ahead at any time since `sinceMs`. A negative value is behind. */
  clockErrorsSince(sinceMs: number): number[] {
    return this.#clockErrors
      .filter((_, at) => (this.#clockErrors[at + 1]?.fromMs ?? Infinity) >= sinceMs)
      .map(({ aheadMs }) => aheadMs)
  }

  /**
   * Whether the controller must assume that the node has lost records. A killed process loses nothing, but with
   * flush.policy=os a kill looks like a power cut.
   */
  isSuspect(topic: string): boolean {
    return this.mayHaveLost(topic) || (this.hasEndedUncleanly && this.acknowledgesUnflushed(topic))
  }

  /**
   * Whether it has ever acknowledged unflushed records of the topic. The topic's policy overrides the brokers' dynamic
   * one, which overrides the one that they were started with.
   */
  acknowledgesUnflushed(topic: string): boolean {
    const { facts } = this.#options.checks
    const own = facts.configValues(topic, FLUSH_KEYS.topic)
    const ofBrokers = ['', String(this.id)].flatMap((name) => facts.configValues(name, FLUSH_KEYS.broker))
    const inherited = own.includes(null) ? [...ofBrokers, ...this.plan.flushPolicies] : []
    return [...own, ...inherited].some((policy) => policy !== null && policy !== 'commit')
  }

  /** Starts the node, and keeps it running from now on. */
  start(): void {
    this.#mustRun = true
    if (this.machine.isAlive) return
    this.#life += 1
    const life = this.#life
    this.#abort = new AbortController()
    this.#onStarted = null
    this.#restartStallMeter()
    this.machine.start((env) => this.#main(env, life))
  }

  /** Starts one process that the checks don't observe, because it founds another cluster. */
  startUnchecked(): void {
    this.machine.start(async (env) => {
      await startNode(env, this.#options.loaded[0]!).catch((error: unknown) => {
        if (!(error instanceof StartupError)) throw error
        env.log.error({}, `${error.code}: ${error.message}`)
      })
    })
  }

  kill(): void {
    this.hasEndedUncleanly = true
    this.#end()
  }

  /** Kills one of its shard threads, or the process if it has none. Either way, `start` may follow. */
  killShard(): void {
    const { threads } = this.machine
    if (threads.length === 0) return this.kill()
    this.killThread(threads[this.#shardRng.below(threads.length)]!)
  }

  killThread(thread: SimThread): void {
    this.#shardKilledLife = this.#life
    thread.terminate()
  }

  jumpWall(deltaMs: number): void {
    const { clock } = this.machine
    const fromMs = this.#options.world.nowMs
    clock.jumpWall(deltaMs)
    this.#clockErrors.push({ fromMs, aheadMs: clock.wallMs() - WALL_START_MS - Math.floor(fromMs) })
  }

  powerCut(mode: CrashMode): void {
    this.#mustRun = false
    this.machine.powerCut(mode)
    this.#onPowerCut()
  }

  /** Cuts the power in the middle of a later write. The node stays down. @param onCut called after the cut */
  powerCutAtWrite(changes: number, mode: CrashMode, onCut: () => void): void {
    if (!this.machine.isAlive) return
    this.machine.powerCutAtWrite(changes, mode, () => {
      this.#mustRun = false
      this.#onPowerCut()
      onCut()
    })
  }

  /** Swaps in an empty disk. @returns a function that kills the node and puts the old disk back */
  wipe(): () => void {
    this.#mustRun = false
    this.isDiskTouched = true
    const putBack = this.machine.wipe()
    this.#forget()
    this.#files = this.#newFiles()
    return () => {
      this.kill()
      putBack()
      this.#files.rebuild(this.machine.disk)
    }
  }

  /** Takes a snapshot of a directory. @returns a function that kills the node and restores the directory */
  snapshot(path = DATA_FOLDER): () => void {
    const restore = this.machine.disk.snapshot(path)
    return () => {
      this.kill()
      this.isDiskTouched = true
      this.restoredMs = this.#options.world.nowMs
      restore()
      this.#files.rebuild(this.machine.disk)
    }
  }

  /**
   * Like SIGTERM. The node stays down, unless `start` is called while it is stopping.
   * @param onStopped called when the process has ended, if the node stays down
   */
  stop(onStopped: () => void): void {
    const { world, checks } = this.#options
    if (!this.machine.isAlive) return
    this.#mustRun = false
    if (this.#running !== null && !this.isStopping) this.#restartStallMeter()
    const life = this.#life
    this.#stoppedLife = life
    const isOver = (): boolean => this.#life !== life || !this.machine.isAlive
    const ended = (): void => {
      if (isOver()) return
      const isWantedAgain = this.#mustRun
      this.#end()
      if (isWantedAgain) this.start()
      else onStopped()
    }
    this.machine.run(() => {
      this.#abort.abort(new StartupError('CONTROLLER_UNAVAILABLE', 'stopped while it was starting', ''))
      const later = (): void => void world.scheduler.schedule(0, EventKind.task, null, ended)
      const close = (node: RunningNode): void =>
        void node.close().then(later, (error: unknown) => {
          // With a failing or hanging disk the node can't shut down cleanly. It reports that and exits.
          if (!this.#isForgiven(error)) throw error
          later()
        })
      // If the start completes despite the abort, close the node afterwards, as a real process does.
      if (this.#running === null) this.#onStarted = close
      else close(this.#running)
    })
    world.scheduler.schedule(STOP_MS_MAX, EventKind.task, null, () => {
      if (!isOver()) checks.violate('stops', `node ${this.id} has not stopped within ${STOP_MS_MAX} ms`)
    })
  }

  /** What `/readyz?in-sync` would say. */
  get hasCaughtUp(): boolean {
    return this.#syncObstacle() === null
  }

  async #main(env: Env, life: number): Promise<void> {
    const disk = new ObservedDisk(env.disk, this.#files, this.machine.disk)
    const timers = this.wrapTimers(env.timers)
    try {
      const running = await startNode({ ...env, disk, timers }, this.#configOf(life), {
        signal: this.#abort.signal,
        shardHeapBytes: this.plan.shardHeapBytes,
        onQuorum: (quorum) => this.#onQuorum(quorum),
        onHung: () => this.#onHung(),
        onParts: (view) => {
          this.view = view
          this.#syncObstacle = () => (this.#life === life ? view.syncObstacle() : 'stopped')
        },
      })
      if (this.#life !== life) return
      this.#running = running
      this.#onStarted?.(running)
    } catch (error) {
      // A failing or full disk can also make the cleanup after a failed start fail.
      const isOfDisk = error instanceof SuppressedError && error.error instanceof DiskError
      const cause: unknown = isOfDisk ? error.suppressed : error
      // A broker does not restart a shard that is killed during the broker's start. It exits with the thread's error.
      const isShardKilled =
        this.#shardKilledLife === life && cause instanceof Error && cause.message === 'the thread ended'
      if (cause instanceof StartupError) this.#onExit(env, cause, life)
      else if (isShardKilled) this.#exitSoon()
      else throw error
    }
  }

  #configOf(life: number): LoadedConfig {
    const { loaded } = this.#options
    return loaded[(life - 1) % loaded.length]!
  }

  #restartStallMeter(): void {
    const timeoutMs = this.#configOf(this.#life).values['shutdown.stall.timeout.ms']
    this.#stalls = new StallMeter(this.machine, timeoutMs, this.#options.world.nowMs)
  }

  /** The node reports each hang here, whereas an earlier error or a failed start hides its `ShutdownHangError`. */
  #onHung(): void {
    this.hasEndedUncleanly = true
    if (this.#stalls!.explainsHang) return
    const details = `node ${this.id} gave up a step of its shutdown, although no fault stalled its threads or its disk`
    this.#options.checks.violate('stops', details)
  }

  #onExit(env: Env, error: StartupError, life: number): void {
    env.log.warn({ error }, 'the process ends')
    const wasTold = this.#stoppedLife === life
    if (this.#mustRun && !wasTold && !this.#isForeseen(error.message)) {
      this.#options.checks.violate('starts', `node ${this.id} can't start: ${error.code}: ${error.message}`)
    }
    this.#exitSoon()
  }

  #exitSoon(): void {
    this.#options.world.scheduler.schedule(0, EventKind.task, null, () => this.machine.kill())
  }

  /** Call periodically: restarts a process that has exited by itself. */
  supervise(): void {
    const { checks, world } = this.#options
    this.#stalls?.sample(world.nowMs)
    const halts = this.machine.halts.slice(this.#haltsSeen)
    this.#haltsSeen += halts.length
    const unforeseen = halts.find((reason) => !this.#isForeseen(reason))
    if (unforeseen !== undefined) checks.violate('keeps-running', `node ${this.id} halted: ${unforeseen}`)
    if (!this.#mustRun || this.machine.isAlive) return
    this.hasEndedUncleanly = true
    this.#forget()
    world.scheduler.schedule(RESTART_MS, EventKind.task, null, () => {
      if (this.#mustRun) this.start()
    })
  }

  /** Whether a failed shutdown is explained by one or more faults. */
  #isForgiven(error: unknown): boolean {
    if (error instanceof SuppressedError)
      return this.#isForgiven(error.error) && this.#isForgiven(error.suppressed)
    if (error instanceof ShutdownHangError) return this.#stalls!.explainsHang
    return error instanceof DiskError && this.#isForeseen(error.message)
  }

  /** A node may exit on a full disk instead of waiting for space. That is a weakness, but it is safe. It must exit if its ACLs get too old. */
  #isForeseen(reason: string): boolean {
    return this.isDiskTouched || reason.includes('ENOSPC') || reason.includes('security.metadata.max.age.ms')
  }

  #onQuorum(quorum: MetadataQuorum): void {
    const { checks } = this.#options
    const files = this.#files
    this.#quorum = quorum
    files.directoryId = this.#directoryId()
    checks.rights?.follow(this.id, quorum)
    const reader = checks.image.onOpen(this.id, quorum.image)
    quorum.subscribe((update) => {
      const isWhole = files.batchAt(reader.endOffset) !== undefined
      checks.image.onUpdate(reader, update, isWhole)
      checks.quorum.onCommitted(files, update.endOffset)
    })
    quorum.onLeaderChange(() => {
      const { id, epoch } = quorum.leader
      if (id !== NO_NODE) checks.quorum.onLeaderSeen(this.id, id, epoch)
    })
  }

  #directoryId(): string | null {
    const text = this.machine.disk.contentOf(`${DATA_FOLDER}/meta.properties`).toString('utf8')
    return /^directory\.id=(.+)$/m.exec(text)?.[1] ?? null
  }

  #end(): void {
    this.#mustRun = false
    this.machine.kill()
    this.#forget()
  }

  #onPowerCut(): void {
    this.#firstPowerCutMs = Math.min(this.#firstPowerCutMs, this.#options.world.nowMs)
    this.#forget()
    this.#files.rebuild(this.machine.disk)
  }

  #forget(): void {
    this.#running = null
    this.#quorum = null
  }

  #newFiles(): MetadataFiles {
    const { quorum } = this.#options.checks
    const files = new MetadataFiles(this.id, METADATA_FOLDER, quorum)
    quorum.addDisk(files)
    return files
  }
}
