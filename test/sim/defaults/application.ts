/** The process of a consuming application, on a machine of its own. Its consumer gets only the address and the group. */
import type { Env } from '@millrace/base'
import { Consumer } from '@millrace/consumer-client'
import type { SimNode } from '@millrace/sim'
import type { DefaultCluster } from './default-cluster.ts'
import type { Absence } from './defaults-plan.ts'
import type { StoredRecord } from './ledger.ts'

/** An application's code, and its database, which outlives the processes. */
export interface Program {
  /** Also the name of its group. */
  readonly name: string
  /** The invariant that is broken if the application never catches up. */
  readonly invariant: string
  /** Resolves only after the consumer was closed. */
  main(consumer: Consumer, env: Env): Promise<void>
  /** Describes something that the application has yet to do; null if it has caught up. */
  findBacklog(): string | null
  /** Checks its database, once it has caught up. */
  verify?(): void
  /** An operator has accepted the loss of the records below this offset. Only consumer groups may ask for that. */
  onReset?(start: Pick<StoredRecord, 'topic' | 'partition' | 'offset'>): void
}

const CLOSE_MS = 60_000

export class Application {
  readonly program: Program
  readonly machine: SimNode
  /** The error with which the process has ended; null if it has not. */
  failure: Error | null = null
  readonly #cluster: DefaultCluster
  #consumer: Consumer | null = null

  constructor(cluster: DefaultCluster, program: Program) {
    this.#cluster = cluster
    this.program = program
    this.machine = cluster.addMachine(program.name)
  }

  /** Resumes a paused process, and starts one in place of a process that has ended. */
  start(): void {
    if (this.machine.state === 'paused') return this.machine.resume()
    this.machine.kill()
    this.failure = null
    this.machine.start((env) => this.#main(env))
  }

  stop(manner: Absence['manner']): void {
    if (manner === 'pause') return this.machine.pause()
    if (manner === 'close') this.#cluster.world.perform(this.machine, () => this.#consumer!.close(), CLOSE_MS)
    this.machine.kill()
  }

  async #main(env: Env): Promise<void> {
    const consumer = new Consumer({ env, bootstrap: this.#cluster.bootstrap, group: this.program.name })
    this.#consumer = consumer
    try {
      await this.program.main(consumer, env)
    } catch (error) {
      // The run decides whether the error is right, once the member has left its group.
      await consumer.close()
      this.failure = error as Error
    }
  }
}
