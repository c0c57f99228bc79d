/** Starts the fuzzer's own broker and controller, under a cap on memory and time, and reads their meter. */
import { type ChildProcess, fork } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FROM_SOURCES } from '../../rig/from-sources.ts'
import { WAIT_MS } from '../../rig/time-limits.ts'

export type Command = 'begin' | 'begin-collecting' | 'rest' | 'end'

export interface Ports {
  readonly broker: number
  readonly controller: number
}

export interface Cost {
  /** The longest turn of the event loop, in CPU time. */
  readonly pauseMs: number
  /** How far heap and buffers grew at most. */
  readonly bytes: number
  /** Handlers that threw. */
  readonly failures: readonly string[]
}

/** The process has ended, or was ended because it did not come to rest. */
export class TargetDeath extends Error {}

export const HEAP_MIB = 512
/** Small, because the meter can't tell young garbage from what is needed. */
const YOUNG_MB = 4

export class Target implements AsyncDisposable {
  ports!: Promise<Ports>
  readonly #heapMib: number
  readonly #data = mkdtempSync(join(tmpdir(), 'millrace-fuzz-'))
  #child!: ChildProcess
  #death!: Promise<TargetDeath>
  readonly #waiting = new Map<number, (value: unknown) => void>()
  #lastId = 0
  #output = ''

  constructor(heapMib: number) {
    this.#heapMib = heapMib
    this.#start()
  }

  /** Kills the nodes, and starts them on the same data. */
  async restart(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#death
    this.#start()
  }

  /** Runs clients against the nodes. @throws TargetDeath in place of the errors that the death causes */
  async during<T>(work: Promise<T>): Promise<T> {
    const [outcome] = await Promise.race([Promise.allSettled([work]), this.#death.then(() => [null])])
    if (outcome?.status === 'fulfilled') return outcome.value
    await this.ask('begin')
    throw outcome!.reason
  }

  #start(): void {
    const limits = [`--max-old-space-size=${this.#heapMib}`, `--max-semi-space-size=${YOUNG_MB}`]
    this.#child = fork(join(import.meta.dirname, 'target-main.ts'), [this.#data], {
      execArgv: [...FROM_SOURCES, '--expose-gc', ...limits],
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    })
    this.#child.stderr!.on(
      'data',
      (text: Buffer) => (this.#output = (this.#output + String(text)).slice(-10_000)),
    )
    this.#child.on('message', ({ id, value }: { id: number; value: unknown }) =>
      this.#waiting.get(id)?.(value),
    )
    this.#death = new Promise((resolve) =>
      this.#child.on('close', (code, signal) => {
        const words = /FATAL ERROR.*/.exec(this.#output)?.[0] ?? this.#output.slice(-700).trim()
        resolve(new TargetDeath(`the process ended (${code ?? signal}): ${words}`))
      }),
    )
    this.ports = this.#answer(0)
  }

  /**
   * `begin` starts the meter, and `begin-collecting` also collects garbage while it runs. `rest` resolves when the nodes are
   * idle. `end` gives the cost since the start. @throws TargetDeath
   */
  ask<C extends Command>(command: C): Promise<C extends 'end' ? Cost : null> {
    const id = ++this.#lastId
    // A message to a dead process fails, and `#answer` reports the death.
    this.#child.send({ id, command }, () => {})
    return this.#answer(id)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#death
    rmSync(this.#data, { recursive: true, force: true })
  }

  async #answer<T>(id: number): Promise<T> {
    const timer = setTimeout(() => {
      this.#output = `killed after ${WAIT_MS / 1000} s without rest`
      this.#child.kill('SIGKILL')
    }, WAIT_MS)
    try {
      const answer = await Promise.race([
        new Promise((resolve) => this.#waiting.set(id, resolve)),
        this.#death,
      ])
      if (answer instanceof TargetDeath) throw answer
      return answer as T
    } finally {
      clearTimeout(timer)
      this.#waiting.delete(id)
    }
  }
}
