/** A machine that runs one member after another, as a supervisor would. */
import type { ClientEnv, Env } from '@millrace/base'
import { EventKind, type SimNode, type World } from '@millrace/sim'
import type { StateFolder } from './state-folder.ts'
import type { StateMember } from './state-member.ts'

const SUPERVISE_MS = 100
const END_TXN_KEY = 26

interface Process {
  /** Null until the machine has started it. */
  member: StateMember | null
  isClosing: boolean
}

export class MemberSlot {
  readonly node: SimNode
  readonly folder: StateFolder | null
  /** While any fault holds the slot, its member closes, and no other starts. */
  holds = 0
  /** Called once, just before the member next sends an EndTxn request. */
  ambush: (() => void) | null = null
  readonly #world: World
  readonly #newMember: (env: ClientEnv, start: number) => StateMember
  #process: Process | null = null
  #startCount = 0

  constructor(
    world: World,
    node: SimNode,
    folder: StateFolder | null,
    newMember: (env: ClientEnv, start: number) => StateMember,
  ) {
    this.node = node
    this.folder = folder
    this.#world = world
    this.#newMember = newMember
    node.start(() => {})
  }

  get member(): StateMember | null {
    return this.#process?.member ?? null
  }

  get isEmpty(): boolean {
    return this.#process === null
  }

  supervise(): void {
    this.#world.scheduler.schedule(SUPERVISE_MS, EventKind.task, null, () => this.supervise())
    const process = this.#process
    if (process === null) {
      if (this.holds === 0) this.#start()
    } else if (process.member?.hasEnded === true) this.#process = null
    else if (this.holds > 0 && !process.isClosing) {
      process.isClosing = true
      this.node.run(() => void process.member!.run.close())
    }
  }

  kill(): void {
    this.node.kill()
    if (this.#process !== null) this.folder?.onKilled(this.#process)
    this.#process = null
    this.node.restart()
  }

  #start(): void {
    const process: Process = { member: null, isClosing: false }
    this.#process = process
    this.folder?.age()
    this.node.run((env) => {
      const own = { ...env, net: this.#watched(env.net), stateFiles: this.folder?.filesOf(process) }
      process.member = this.#newMember(own, this.#startCount++)
    })
  }

  #watched(net: Env['net']): Env['net'] {
    return {
      listen: (options, handlers) => net.listen(options, handlers),
      dial: (endpoint, events) => {
        const conn = net.dial(endpoint, events)
        const write = conn.write.bind(conn)
        conn.write = (chunks, onWritten) => {
          const { ambush } = this
          if (ambush !== null && Buffer.concat(chunks, 6).readInt16BE(4) === END_TXN_KEY) {
            this.ambush = null
            ambush()
          }
          return write(chunks, onWritten)
        }
        return conn
      },
    }
  }
}
