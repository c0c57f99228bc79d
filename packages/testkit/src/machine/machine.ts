/**
 * The machine of one node: the real world, with a process that can be killed and a network that can be cut.
 *
 * Owns: what the process that runs now has open: timers, files, sockets. Must not know: what a node is.
 * Invariants: nothing of a killed process runs any more; what it wrote stays, because nothing here waits for a disk: the folder
 * is a test's, and a power cut ends the test, too.
 */
import type { Env, Logger, TimerId, Timers } from '@millrace/base'
import { nodeEnv } from '@millrace/base/node'
import { MachineDisk } from './machine-disk.ts'
import { MachineNet } from './machine-net.ts'

interface Process {
  readonly disk: MachineDisk
  readonly net: MachineNet
  readonly timers: MachineTimers
}

export class Machine {
  readonly #name: string
  readonly #log: Logger
  #process: Process | null = null
  #isCutOff = false

  constructor(name: string, log: Logger) {
    this.#name = name
    this.#log = log
  }

  /** @returns the world of a new process */
  boot(): Env {
    const real = nodeEnv({ log: this.#log })
    const timers = new MachineTimers(real.timers)
    const disk = new MachineDisk(real.disk, real.timers)
    const net = new MachineNet(real.net, timers)
    if (this.#isCutOff) net.cutOff()
    this.#process = { disk, net, timers }
    return { ...real, timers, disk, net, host: { halt: (reason) => this.#halt(reason) } }
  }

  /**
   * Ends the process as `kill -9` does: peers see their connections close. To be called when no promise of the process can go
   * on, at the beginning of a turn of the event loop. @returns when its ports are free
   */
  kill(): Promise<void> {
    const process = this.#process
    this.#process = null
    if (process === null) return Promise.resolve()
    process.timers.end()
    process.disk.end()
    return process.net.end()
  }

  /** Nothing passes in or out, and nobody is told. */
  cutOff(): void {
    this.#isCutOff = true
    this.#process?.net.cutOff()
  }

  /** What was on its way arrives now. */
  heal(): void {
    this.#isCutOff = false
    this.#process?.net.heal()
  }

  /** The real one would take the test's process with it. */
  #halt(reason: string): never {
    this.#log.error({ reason }, 'halting')
    void this.kill()
    throw new Error(`${this.#name} has stopped itself: ${reason}`)
  }
}

class MachineTimers implements Timers {
  readonly #real: Timers
  readonly #pending = new Set<TimerId>()
  #hasEnded = false

  constructor(real: Timers) {
    this.#real = real
  }

  after(delayMs: number, callback: () => void): TimerId {
    const timer = this.#real.after(delayMs, () => {
      this.#pending.delete(timer)
      callback()
    })
    if (this.#hasEnded) this.#real.cancel(timer)
    else this.#pending.add(timer)
    return timer
  }

  cancel(timer: TimerId): void {
    this.#pending.delete(timer)
    this.#real.cancel(timer)
  }

  endOfTurn(callback: () => void): void {
    this.#real.endOfTurn(() => {
      if (!this.#hasEnded) callback()
    })
  }

  end(): void {
    this.#hasEnded = true
    for (const timer of this.#pending) this.#real.cancel(timer)
    this.#pending.clear()
  }
}
