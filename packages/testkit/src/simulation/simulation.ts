/** What a test sees of a simulation. All times are virtual. */
import type { ClusterHelpers } from '../cluster/cluster-helpers.ts'
import type { ClusterOptions } from '../cluster/cluster-options.ts'
import type { WaitOptions } from '../cluster/cluster-view.ts'

/** Options of `simulate`. */
export interface SimulateOptions extends ClusterOptions {
  /** Decides every delay, fault and random number: 0 to 2³² − 1. Default: a new one each time. */
  readonly seed?: number | undefined
  /** Runs the test this often, with `seed`, `seed + 1`, …, until a run fails. Default 1. */
  readonly runs?: number | undefined
  /** A run fails when it takes more virtual time than this. Default 600,000. */
  readonly timeLimitMs?: number | undefined
}

/** The id of a node, or the name of an application. */
export type Target = number | string

/** A kind of fault that a simulation can cause. */
export type Fault = 'crash' | 'cut-off' | 'lost-messages' | 'pause' | 'clock-jump'

/** Which faults a simulation causes, where, and for how long. */
export interface ChaosOptions {
  /** Default 30,000. */
  readonly durationMs?: number | undefined
  /** The mean time between two faults. Default 2,000. */
  readonly everyMs?: number | undefined
  /** Default: all. */
  readonly faults?: readonly Fault[] | undefined
  /** Default: all nodes and applications. */
  readonly targets?: readonly Target[] | undefined
}

/** Options of an application that a simulation starts. */
export interface ApplicationOptions {
  /** When `main` rejects, the application crashes and starts again a second later. Default: the run fails. */
  readonly restartOnError?: boolean | undefined
}

export interface Simulation extends ClusterHelpers {
  /** The seed of this run. */
  readonly seed: number
  /**
   * Runs an application on a machine of its own, where faults can hit it. The clients and timers that `main` creates die in a
   * crash, and a restart calls `main` again. Variables outside `main` survive, as a database would.
   */
  start(name: string, main: () => unknown, options?: ApplicationOptions): void
  /** Lets this much virtual time pass. */
  sleep(ms: number): Promise<void>
  /**
   * Advances every machine's wall clock by `ms`, in up to 480 jumps with 250 ms of virtual time before each. Timers, windows and
   * scheduled messages follow the wall clock, so a month passes in seconds. The jumps don't affect `setTimeout` or timeouts.
   */
  fastForward(ms: number): Promise<void>
  /** Resolves when `condition` returns something truthy. @throws TimeoutError; what `condition` throws */
  waitFor(condition: () => unknown, options?: WaitOptions): Promise<void>
  /** Causes faults that the seed chooses. Resolves when the time is up and they are repaired. */
  chaos(options?: ChaosOptions): Promise<void>
  /** Ends a process as `kill -9` does. An application that awaits its own `kill` stops at that line. */
  kill(target: Target): Promise<void>
  /** Starts a process again. A running node stops cleanly first; a running application is killed. */
  restart(target: Target): Promise<void>
  /** Blocks all traffic between this machine and the others, without notifying either side. */
  cutOff(target: Target): void
  /** Ends `cutOff`. */
  heal(target: Target): void
  /** For `durationMs` the machine can send, but everything sent to it is lost. Then its connections break. */
  loseMessages(target: Target, durationMs: number): Promise<void>
  /** Freezes a process for `durationMs`, as a long garbage collection does. */
  pause(target: Target, durationMs: number): Promise<void>
  /** Moves the date of one machine forward or back. Its timers are not affected. */
  jumpClock(target: Target, deltaMs: number): void
}
