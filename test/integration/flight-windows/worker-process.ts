/** A worker, by default flights-worker.ts, as a process that can be started again under its name, with or without its disk. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { FROM_SOURCES } from '../../rig/from-sources.ts'
import { WAIT_MS } from '../../rig/time-limits.ts'
import type { WorkerSettings } from './flights-worker.ts'

export class WorkerProcess implements AsyncDisposable {
  readonly name: string
  readonly #program: string
  readonly #settings: WorkerSettings
  /** Null before the start, and after the test has ended the process. */
  #child: ChildProcess | null = null
  #log = ''

  constructor(
    name: string,
    bootstrap: string,
    folder: string,
    stateBytesMax: number | undefined,
    program = join(import.meta.dirname, 'flights-worker.ts'),
  ) {
    this.#program = program
    this.name = name
    this.#settings = { bootstrap, groupInstanceId: name, stateDirectory: join(folder, name), stateBytesMax }
  }

  get log(): string {
    return `the log of ${this.name} ends with:\n${this.#log.slice(-3000)}`
  }

  get hasEndedByItself(): boolean {
    return this.#child !== null && (this.#child.exitCode ?? this.#child.signalCode) !== null
  }

  start(): void {
    const args = [this.#program, JSON.stringify(this.#settings)]
    this.#child = spawn(process.execPath, [...FROM_SOURCES, ...args], { stdio: ['ignore', 'ignore', 'pipe'] })
    this.#child.stderr!.on('data', (text: Buffer) => (this.#log += String(text)))
  }

  pause(): void {
    this.#child!.kill('SIGSTOP')
  }

  resume(): void {
    this.#child!.kill('SIGCONT')
  }

  loseDisk(): void {
    rmSync(this.#settings.stateDirectory, { recursive: true, force: true })
  }

  /** @returns the exit code */
  async end(signal: 'SIGKILL' | 'SIGTERM'): Promise<number | null> {
    const child = this.#child
    if (child === null) return null
    if (child.kill(signal)) await once(child, 'exit')
    this.#child = null
    return child.exitCode
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.end('SIGKILL')
  }
}

/** Retries `check` until it passes. If a worker ends or the time runs out, fails with the workers' logs. */
export async function untilPassing(
  workers: readonly WorkerProcess[],
  check: () => Promise<void>,
  intervalMs = 100,
): Promise<void> {
  const deadlineMs = performance.now() + WAIT_MS
  for (;;) {
    try {
      return await check()
    } catch (cause) {
      if (workers.some((worker) => worker.hasEndedByItself) || performance.now() > deadlineMs)
        throw new Error(workers.map(({ log }) => log).join('\n'), { cause })
    }
    await delay(intervalMs)
  }
}
