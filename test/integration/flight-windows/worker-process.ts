/** flights-worker.ts as a process that can be started again under its name, with or without its disk. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { FROM_SOURCES } from '../../rig/from-sources.ts'
import type { WorkerSettings } from './flights-worker.ts'

export class WorkerProcess implements AsyncDisposable {
  readonly name: string
  readonly #settings: WorkerSettings
  /** Null before the start, and after the test has ended the process. */
  #child: ChildProcess | null = null
  #log = ''

  constructor(name: string, bootstrap: string, folder: string, stateBytesMax: number | undefined) {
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
    const args = [join(import.meta.dirname, 'flights-worker.ts'), JSON.stringify(this.#settings)]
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
