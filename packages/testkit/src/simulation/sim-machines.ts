/** The machines of one run: nodes, applications, and one for the test itself, which no fault hits. */
import { inspect } from 'node:util'
import type { Logger } from '@millrace/base'
import { type LoadedConfig, startNode } from '@millrace/server'
import type { SimNode, World } from '@millrace/sim'
import { type ProcessMain, SimMachine } from './sim-machine.ts'
import { SimProcess } from './sim-process.ts'
import { type TimelineEvent, messageOf } from './simulation-error.ts'
import type { ApplicationOptions, Target } from './simulation.ts'

const RESTART_MS = 1000

/** No real host has a name that ends in `.invalid` (RFC 6761). */
export function hostOf(node: number): string {
  return `node-${node}.invalid`
}

export class SimMachines {
  readonly test: SimProcess
  readonly timeline: TimelineEvent[] = []
  readonly #world: World
  readonly #testNode: SimNode
  /** The total time by which `advanceWallClocks` has moved the clocks. */
  #skippedMs = 0
  readonly #machines = new Map<Target, SimMachine>()

  /** @param main the code of the test's process */
  constructor(world: World, main: () => Promise<void>) {
    this.#world = world
    this.#testNode = world.addNode('test')
    this.test = new SimProcess(this.#testNode, main)
  }

  get all(): SimMachine[] {
    return [...this.#machines.values()]
  }

  callingProcess(): SimProcess {
    return SimProcess.current() ?? this.findByHost(this.#world.scheduler.owner?.node)?.process ?? this.test
  }

  findByHost(host: string | null | undefined): SimMachine | undefined {
    return this.all.find((machine) => machine.host === host)
  }

  get(target: Target): SimMachine {
    const found = this.#machines.get(target)
    if (found !== undefined) return found
    const known = [...this.#machines.keys()].map((each) => inspect(each)).join(', ')
    throw new RangeError(`there is no node or application ${inspect(target)}; there are: ${known}`)
  }

  /** Moves the date of every machine forward, including those that are added later. */
  advanceWallClocks(ms: number): void {
    this.#skippedMs += ms
    this.#testNode.clock.fastForward(ms)
    for (const machine of this.#machines.values()) machine.advanceWallClock(ms)
  }

  addNode(id: number, config: LoadedConfig, logger: Logger): SimMachine {
    return this.#add(id, hostOf(id), `node ${id}`, async (env) => {
      const halt = (reason: string): never => {
        throw this.#world.scheduler.reportViolation(
          'exception',
          reason,
          new Error(`it has stopped itself: ${reason}`),
        )
      }
      const node = await startNode({ ...env, host: { halt }, log: logger.child({ node: id }) }, config)
      return () => node.close()
    })
  }

  addApplication(name: string, main: () => unknown, { restartOnError = false }: ApplicationOptions): void {
    if (typeof name !== 'string' || typeof main !== 'function')
      throw new TypeError("start takes a name and a function: sim.start('billing', async () => { … })")
    if (this.#machines.has(name))
      throw new Error(`there is an application ${name} already: restart it, or choose another name`)
    const supervise = async (process: SimProcess): Promise<void> => {
      try {
        await main()
      } catch (error) {
        // If the process is dead, this sleep never resolves, and so the error is ignored.
        await process.sleep(0)
        if (!restartOnError) throw error
        this.test.after(RESTART_MS, machine.kill(`has failed: ${messageOf(error)}`))
      }
    }
    const machine = this.#add(name, `application-${this.#machines.size}`, name, () => {
      void supervise(machine.process)
      return Promise.resolve(null)
    })
  }

  #add(target: Target, host: string, label: string, program: ProcessMain): SimMachine {
    const machine = new SimMachine({ world: this.#world, host, label, program, timeline: this.timeline })
    for (const other of this.#machines.values()) other.onNewHost(host)
    machine.advanceWallClock(this.#skippedMs)
    this.#machines.set(target, machine)
    return machine
  }
}
