/** One process's view of the simulated world. */
import type { Disk, Env, Net, ObjectStore, ObjectStoreConfig, Rng } from '@millrace/base'
import type { Incarnation } from './incarnation.ts'
import type { Scheduler } from './scheduler.ts'
import type { SimClock } from './sim-clock.ts'
import { createSimEntropy } from './sim-entropy.ts'
import { createSimJobRunner } from './sim-jobs.ts'
import type { SimLog } from './sim-log.ts'
import { createSimTimers } from './sim-timers.ts'
import { SimulatedStop } from './simulated-stop.ts'

export interface SimEnvOptions {
  readonly scheduler: Scheduler
  readonly owner: Incarnation
  readonly clock: SimClock
  /** The random stream of this incarnation. */
  readonly rng: Rng
  readonly net: Net
  readonly disk: Disk
  readonly openObjectStore: (config: ObjectStoreConfig) => ObjectStore
  readonly log: SimLog
  readonly startThread: Env['startThread']
  /** Called when the process stops itself. */
  readonly onHalt: (reason: string) => void
}

export function createSimEnv(options: SimEnvOptions): Env {
  const { scheduler, owner, clock, rng, net, disk, openObjectStore, log, startThread, onHalt } = options
  return {
    clock: {
      monoMs() {
        owner.assertAlive()
        return clock.monoMs()
      },
      wallMs() {
        owner.assertAlive()
        return clock.wallMs()
      },
      get isFastForwarded() {
        return clock.isFastForwarded
      },
    },
    timers: createSimTimers(scheduler, clock, owner),
    rng: createProcessRng(rng.fork('rng'), owner),
    entropy: createSimEntropy(rng.fork('entropy'), owner),
    net,
    disk,
    openObjectStore,
    startThread,
    jobs: createSimJobRunner(scheduler, rng.fork('jobs'), owner),
    host: {
      halt(reason) {
        owner.assertAlive()
        onHalt(reason)
        throw new SimulatedStop(`${owner.node} halted: ${reason}`)
      },
    },
    log: log.loggerFor(owner),
  }
}

/** A random source that throws once its process is dead. */
function createProcessRng(rng: Rng, owner: Incarnation): Rng {
  return {
    u32() {
      owner.assertAlive()
      return rng.u32()
    },
    below(limit) {
      owner.assertAlive()
      return rng.below(limit)
    },
    fork(label) {
      owner.assertAlive()
      return createProcessRng(rng.fork(label), owner)
    },
  }
}
