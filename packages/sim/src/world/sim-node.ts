/** One machine and its process, which can be killed, paused, powered off, and restarted on the same disk. */
import type { Disk, Env, Rng } from '@millrace/base'
import { storeAtUrl } from '../bucket/prefixed-store.ts'
import { ProcessStore } from '../bucket/process-store.ts'
import type { SimBucket } from '../bucket/sim-bucket.ts'
import type { CrashMode } from '../disk/crash-mode.ts'
import { createProcessDisk, createThreadDisk } from '../disk/process-disk.ts'
import { SimDisk, type SimDiskOptions } from '../disk/sim-disk.ts'
import { Incarnation } from '../kernel/incarnation.ts'
import type { Scheduler } from '../kernel/scheduler.ts'
import { SimClock } from '../kernel/sim-clock.ts'
import { createSimEnv } from '../kernel/sim-env.ts'
import type { SimLog } from '../kernel/sim-log.ts'
import { EventKind } from '../kernel/trace.ts'
import type { Machine } from '../net/machine.ts'
import type { Network } from '../net/network.ts'
import { SimThread } from './sim-thread.ts'

/** The program of a process, such as `startNode(env, …)`, a client or a test. */
export type ProcessMain = (env: Env) => void | Promise<void>

/** A disk without faults: most syncs take 0–4 ms, and one in 200 takes up to 125 ms. */
export const DEFAULT_DISK: DiskProfile = { latencyMsMax: 4, stallOneIn: 200, stallMsMax: 125 }

export type DiskProfile = Pick<
  SimDiskOptions,
  'latencyMsMax' | 'stallOneIn' | 'stallMsMax' | 'capacityBytes' | 'shortOneIn'
>

export interface SimNodeOptions {
  readonly name: string
  readonly disk: DiskProfile
  readonly scheduler: Scheduler
  readonly network: Network
  readonly bucket: SimBucket
  /** This node's own random stream. */
  readonly rng: Rng
  readonly log: SimLog
  readonly nextIncarnationId: () => number
}

export type NodeState = 'running' | 'paused' | 'dead' | 'without-power'

export class SimNode {
  readonly name: string
  readonly disk: SimDisk
  readonly clock: SimClock
  /** The reason for each time that a process on this node halted itself. */
  readonly halts: string[] = []
  readonly #options: SimNodeOptions
  readonly #scheduler: Scheduler
  readonly #machine: Machine
  readonly #threads = new Set<SimThread>()
  #startCount = 0
  #threadCount = 0
  #boots = 0
  #incarnation: Incarnation | null = null
  #env: Env | null = null
  #main: ProcessMain | null = null
  /** The crash mode of a pending `powerCutAtWrite`. */
  #stopMode: CrashMode | null = null
  #onStopped: (() => void) | null = null

  constructor(options: SimNodeOptions) {
    const { name, scheduler, rng, network } = options
    this.name = name
    this.#options = options
    this.#scheduler = scheduler
    this.#machine = network.addMachine(name)
    this.clock = new SimClock(scheduler, this.#randomBootTimeMs())
    this.disk = new SimDisk({
      ...options.disk,
      rng: rng.fork('disk'),
      wallMs: () => this.clock.wallMs(),
      schedule: (delayMs, run) => void scheduler.schedule(delayMs, EventKind.sync, this.#incarnation, run),
      onStop: () => this.#stopAtWrite(),
    })
  }

  get state(): NodeState {
    if (this.#incarnation !== null) return this.#incarnation.paused ? 'paused' : 'running'
    return this.#machine.isUp ? 'dead' : 'without-power'
  }

  get isAlive(): boolean {
    return this.#incarnation !== null
  }

  /** The `Env` of the running process. @throws Error if none runs */
  get env(): Env {
    if (this.#env === null) throw new Error(`${this.name} is not running`)
    return this.#env
  }

  get startCount(): number {
    return this.#startCount
  }

  /** The threads that the running process has started, and that have not ended. */
  get threads(): SimThread[] {
    return [...this.#threads]
  }

  /** Starts a process, and runs `main` in a new event. If `main` rejects, the simulation fails. */
  start(main: ProcessMain): void {
    if (this.#incarnation !== null) throw new Error(`${this.name} is running`)
    this.#main = main
    this.#machine.powerUp()
    this.#startCount += 1
    const incarnation = new Incarnation(this.name, this.#startCount, this.#options.nextIncarnationId())
    this.#incarnation = incarnation
    const disk = createProcessDisk(this.disk, incarnation, this.#scheduler.trace)
    const env = this.#createEnv(incarnation, disk, String(incarnation.number))
    this.#env = env
    this.#scheduler.schedule(0, EventKind.start, incarnation, () => this.#reportMainFailure(main(env)))
  }

  /** Runs the same `main` again, on the same disk. No effect on a running node. */
  restart(): void {
    if (this.#main === null) throw new Error(`${this.name} was never started`)
    if (this.#incarnation === null) this.start(this.#main)
  }

  /** Like kill -9: the kernel closes the sockets, and unsynced writes stay in the page cache. */
  kill(): void {
    if (this.#incarnation === null) return
    this.#endProcess(this.#incarnation)
    this.disk.onProcessDeath()
  }

  /** The machine stops without notifying its peers. `mode` decides what the disk keeps. */
  powerCut(mode: CrashMode): void {
    this.#machine.losePower()
    if (this.#incarnation !== null) this.#endProcess(this.#incarnation)
    this.disk.crash({ mode })
    this.clock.reboot(this.#randomBootTimeMs())
  }

  /** Like SIGSTOP: the process's events wait, but its kernel still receives bytes. */
  pause(): void {
    for (const each of this.#incarnations()) this.#scheduler.pause(each)
  }

  resume(): void {
    for (const each of this.#incarnations()) this.#scheduler.resume(each)
  }

  /** Simulates a slow CPU: each event keeps the process busy for `eventMs`. 0 is normal speed. */
  setEventMs(eventMs: number): void {
    for (const each of this.#incarnations()) each.eventMs = eventMs
  }

  /**
   * Kills the process and empties the disk.
   * @returns a function that restores the disk's old content. Call it only while no process runs on this node.
   */
  wipe(): () => void {
    this.kill()
    return this.disk.wipe()
  }

  /** Cuts the power after `changes` more modifying disk calls. @param onStopped called after the cut */
  powerCutAtWrite(changes: number, mode: CrashMode, onStopped: () => void): void {
    this.#stopMode = mode
    this.#onStopped = onStopped
    this.disk.stopAfter(changes)
  }

  /** Runs `task` as this node's code in an event of its own. The task is dropped if the process dies first. */
  run(task: (env: Env) => void): void {
    const { env } = this
    this.#scheduler.schedule(0, EventKind.task, this.#incarnation, () => task(env))
  }

  /** The main thread and all others. */
  #incarnations(): Incarnation[] {
    if (this.#incarnation === null) return []
    return [this.#incarnation, ...this.threads.map(({ incarnation }) => incarnation)]
  }

  #startThread(name: string, onEnd: () => void): SimThread {
    const scheduler = this.#scheduler
    const owner = new Incarnation(this.name, this.#startCount, this.#options.nextIncarnationId())
    const disk = createThreadDisk(this.disk, owner, scheduler)
    this.#threadCount += 1
    const env = this.#createEnv(owner, disk, `thread/${this.#threadCount}`)
    const thread = new SimThread(name, env, owner, this.#incarnation!, scheduler)
    this.#threads.add(thread)
    owner.onDeath(() => {
      this.#threads.delete(thread)
      if (this.isAlive) onEnd()
    })
    return thread
  }

  /** @param stream names the random streams of this `Env` */
  #createEnv(owner: Incarnation, disk: Disk, stream: string): Env {
    const { scheduler, network, bucket, rng, log } = this.#options
    const bucketRng = rng.fork(`bucket/${stream}`)
    return createSimEnv({
      scheduler,
      owner,
      clock: this.clock,
      rng: rng.fork(`life/${stream}`),
      net: network.createNet(this.#machine, owner),
      disk,
      openObjectStore: ({ url }) =>
        storeAtUrl(new ProcessStore({ bucket, scheduler, owner, rng: bucketRng }), url),
      log,
      startThread: (name, onEnd) => {
        owner.assertAlive()
        return this.#startThread(name, onEnd)
      },
      onHalt: (reason) => {
        this.halts.push(reason)
        this.kill()
      },
    })
  }

  #reportMainFailure(outcome: void | Promise<void>): void {
    const incarnation = this.#incarnation
    outcome?.catch((error: unknown) => {
      if (incarnation?.alive === true) {
        const text = error instanceof Error ? (error.stack ?? error.message) : String(error)
        this.#scheduler.reportViolation('start', `${this.name} failed: ${text}`, error)
      }
    })
  }

  #stopAtWrite(): void {
    const mode = this.#stopMode
    if (mode === null) return
    this.#stopMode = null
    const onStopped = this.#onStopped
    // The process dies now, but the disk crashes only after the current disk call has returned.
    if (this.#incarnation !== null) this.#endProcess(this.#incarnation)
    this.#machine.losePower()
    this.#scheduler.schedule(0, EventKind.fault, null, () => {
      if (this.#incarnation === null) this.powerCut(mode)
      onStopped?.()
    })
  }

  #endProcess(incarnation: Incarnation): void {
    this.#incarnation = null
    this.#env = null
    this.#scheduler.kill(incarnation)
    for (const thread of this.threads) this.#scheduler.kill(thread.incarnation)
  }

  /** A machine's monotonic clock starts anywhere in the first hour. */
  #randomBootTimeMs(): number {
    this.#boots += 1
    return this.#options.rng.fork(`boot/${this.#boots}`).below(3_600_000)
  }
}
