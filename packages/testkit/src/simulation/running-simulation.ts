/**
 * The `sim` object that a test gets.
 *
 * Invariant: each method runs in the test's simulated process, even if an application calls it. So a fault still ends if the
 * application that requested it dies. The result is delivered in the caller's process, so an application that has died never
 * resumes.
 */
import { inspect } from 'node:util'
import { flag, type OptionTable } from '@millrace/base'
import { checkOptions, TimeoutError, type TopicRef } from '@millrace/client'
import {
  type AdvanceOptions,
  ClusterView,
  type NewTestTopic,
  type ReadTopic,
  type ReadyOptions,
  WAIT_OPTIONS,
  type WaitOptions,
  type WaitTiming,
} from '../cluster/cluster-view.ts'
import { requireDuration } from '../cluster/number-checks.ts'
import type { FetchTracker } from '../cluster/fetch-tracker.ts'
import type { RunTracker } from '../cluster/run-tracker.ts'
import type { TestRecord } from '../cluster/test-record.ts'
import { runChaos } from './chaos.ts'
import type { UndoFault, SimMachine } from './sim-machine.ts'
import type { SimMachines } from './sim-machines.ts'
import type { ApplicationOptions, ChaosOptions, Simulation, Target } from './simulation.ts'

export type SimulationInfo = Pick<Simulation, 'seed' | 'bootstrap' | 'brokers' | 'controllers'>

const APPLICATION_OPTIONS = { restartOnError: flag() } satisfies OptionTable<ApplicationOptions>

/** The default wait is longer than a session timeout, so that a crashed group member is evicted in time. */
const WAIT_TIMING: WaitTiming = { timeoutMs: 120_000, lookMs: 100 }

/** Virtual time that `fastForward` waits before each clock jump, so that consumers can fire their timers and commit. */
const FAST_FORWARD_PAUSE_MS = 250
const FAST_FORWARD_STEP_MS_MIN = 10_000
const FAST_FORWARD_STEPS_MAX = 480
/** A scheduler needs a few seconds to start, in which the jumps would make it miss days of occurrences. */
const SCHEDULER_WAIT = { afterMs: 60_000, waitMsMax: 15_000, lookMs: 500 }

export class RunningSimulation implements Simulation {
  readonly seed: number
  readonly bootstrap: string
  readonly brokers: readonly number[]
  readonly controllers: readonly number[]
  readonly #machines: SimMachines
  readonly #view: ClusterView
  readonly #undoCutOffs = new Map<SimMachine, UndoFault>()
  #chaosCount = 0

  constructor(
    { seed, bootstrap, brokers, controllers }: SimulationInfo,
    machines: SimMachines,
    fetchTracker: FetchTracker,
    runTracker: RunTracker,
  ) {
    this.seed = seed
    this.bootstrap = bootstrap
    this.brokers = brokers
    this.controllers = controllers
    this.#machines = machines
    this.#view = new ClusterView(
      { bootstrap, env: machines.test.env, noBrokerTimeoutMs: WAIT_TIMING.timeoutMs },
      fetchTracker,
      runTracker,
      WAIT_TIMING,
    )
  }

  createTopic(topic: TopicRef, options?: NewTestTopic): Promise<void> {
    return this.#runInTestProcess(() => this.#view.createTopic(topic, options))
  }

  records<Key, Value>(topic: string | ReadTopic<Key, Value>): Promise<TestRecord<Key, Value>[]> {
    return this.#runInTestProcess(() => this.#view.records(topic))
  }

  waitForRecords<Key, Value>(
    topic: string | ReadTopic<Key, Value>,
    count: number,
    options: WaitOptions = {},
  ): Promise<TestRecord<Key, Value>[]> {
    return this.#runInTestProcess(() => this.#view.waitForRecords(topic, count, options))
  }

  consumerReady(group: string, options: ReadyOptions = {}): Promise<void> {
    return this.#runInTestProcess(() => this.#view.consumerReady(group, options))
  }

  advanceEventTime(options: AdvanceOptions = {}): Promise<void> {
    return this.#runInTestProcess(() => this.#view.advanceEventTime(options))
  }

  start(name: string, main: () => unknown, options: ApplicationOptions = {}): void {
    checkOptions('start', APPLICATION_OPTIONS, options)
    this.#liveMachines.addApplication(name, main, options)
  }

  async sleep(ms: number): Promise<void> {
    requireDuration('the time to sleep', ms)
    await this.#liveMachines.callingProcess().sleep(ms)
  }

  fastForward(ms: number): Promise<void> {
    return this.#runInTestProcess(async () => {
      requireDuration('the time to skip', ms)
      const machines = this.#machines
      const stepMs = Math.max(FAST_FORWARD_STEP_MS_MIN, Math.ceil(ms / FAST_FORWARD_STEPS_MAX))
      const waitedMs = ms > SCHEDULER_WAIT.afterMs ? await this.#waitForSchedulers() : 0
      for (let leftMs = ms - waitedMs; leftMs > 0; leftMs -= stepMs) {
        await machines.test.sleep(Math.min(leftMs, FAST_FORWARD_PAUSE_MS))
        machines.advanceWallClocks(Math.max(0, Math.min(leftMs, stepMs) - FAST_FORWARD_PAUSE_MS))
      }
    })
  }

  async waitFor(condition: () => unknown, options: WaitOptions = {}): Promise<void> {
    checkOptions('waitFor', WAIT_OPTIONS, options)
    const { timeoutMs = WAIT_TIMING.timeoutMs } = options
    const { clock } = this.#liveMachines.test
    const endMs = clock.monoMs() + timeoutMs
    while (!(await condition())) {
      const leftMs = endMs - clock.monoMs()
      if (leftMs <= 0) throw new TimeoutError(`${String(condition)} is not true after ${timeoutMs / 1000} s`)
      await this.sleep(Math.min(leftMs, WAIT_TIMING.lookMs))
    }
  }

  chaos(options: ChaosOptions = {}): Promise<void> {
    return this.#runInTestProcess(() => {
      const { test } = this.#machines
      this.#chaosCount += 1
      const rng = test.env.rng.fork(`chaos/${this.#chaosCount}`)
      const machines = (): SimMachine[] =>
        options.targets?.map((target) => this.#machines.get(target)) ?? this.#machines.all
      return runChaos({ rng, machines, sleep: (ms) => test.sleep(ms) }, options)
    })
  }

  kill(target: Target): Promise<void> {
    return this.#runInTestProcess(() => void this.#machines.get(target).kill())
  }

  restart(target: Target): Promise<void> {
    return this.#runInTestProcess(() => this.#machines.get(target).restart())
  }

  cutOff(target: Target): void {
    const machine = this.#liveMachines.get(target)
    if (!this.#undoCutOffs.has(machine)) this.#undoCutOffs.set(machine, machine.cutOff())
  }

  heal(target: Target): void {
    const machine = this.#liveMachines.get(target)
    this.#undoCutOffs.get(machine)?.()
    this.#undoCutOffs.delete(machine)
  }

  loseMessages(target: Target, durationMs: number): Promise<void> {
    return this.#injectTimedFault(durationMs, () => this.#machines.get(target).loseMessages())
  }

  pause(target: Target, durationMs: number): Promise<void> {
    return this.#injectTimedFault(durationMs, () => this.#machines.get(target).pause())
  }

  jumpClock(target: Target, deltaMs: number): void {
    if (!Number.isFinite(deltaMs))
      throw new RangeError(`deltaMs must be a number of milliseconds, not ${inspect(deltaMs)}`)
    this.#liveMachines.get(target).jumpClock(deltaMs)
  }

  /** Gives up after a while, because a test may want to see an outage. @returns how long it has waited */
  async #waitForSchedulers(): Promise<number> {
    const { test } = this.#machines
    const startMs = test.clock.monoMs()
    // The first jump starts the schedulers that are not needed yet.
    this.#machines.advanceWallClocks(1)
    const waitedMs = (): number => test.clock.monoMs() - startMs + 1
    while (waitedMs() < SCHEDULER_WAIT.waitMsMax && !(await this.#view.areSchedulersReady()))
      await test.sleep(SCHEDULER_WAIT.lookMs)
    return waitedMs()
  }

  get #liveMachines(): SimMachines {
    if (this.#machines.test.isAlive) return this.#machines
    throw new Error('the simulation has ended: use sim only inside the function that simulate calls')
  }

  #injectTimedFault(durationMs: number, injectFault: () => UndoFault): Promise<void> {
    return this.#runInTestProcess(async () => {
      requireDuration('durationMs', durationMs)
      const repair = injectFault()
      await this.#machines.test.sleep(durationMs)
      repair()
    })
  }

  async #runInTestProcess<T>(work: () => T | Promise<T>): Promise<T> {
    const caller = this.#liveMachines.callingProcess()
    const call = new Error()
    await this.#machines.test.sleep(0)
    try {
      return await work()
    } catch (error) {
      // Use the caller's stack, because the error's own stack ends in the scheduler and doesn't show the test's line.
      if (error instanceof Error) error.stack = (call.stack ?? '').replace(/^.*/, () => String(error))
      throw error
    } finally {
      await caller.sleep(0)
    }
  }
}
