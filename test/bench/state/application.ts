/** A measured application as a process. It reports events as lines of JSON, and its group's offsets show its progress. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import type { Admin } from '@millrace/client'
import { type Usage, usageOf } from '../../rig/system.ts'

const WAIT_MAX_MS = 1_800_000
const LOG_LENGTH_MAX = 4000

/** `sinceStartMs` counts from the spawn of the process. */
type Report = Readonly<Record<string, number>> & { readonly sinceStartMs: number }

export class Application implements AsyncDisposable {
  readonly #startedMs = performance.now()
  readonly #child: ChildProcessWithoutNullStreams
  readonly #closed: Promise<unknown>
  readonly #reports = new Map<string, Report>()
  #log = ''

  constructor([program, ...args]: readonly string[]) {
    this.#child = spawn(program!, args)
    this.#closed = once(this.#child, 'close')
    this.#child.stderr.on('data', (text: Buffer) => this.#remember(String(text)))
    createInterface(this.#child.stdout).on('line', (line) => {
      if (!line.startsWith('{"event"')) return this.#remember(`${line}\n`)
      const { event, ...figures } = JSON.parse(line)
      this.#reports.set(event, { ...figures, sinceStartMs: this.sinceStartMs })
    })
  }

  get sinceStartMs(): number {
    return performance.now() - this.#startedMs
  }

  get usage(): Usage {
    return usageOf(this.#child.pid!)
  }

  /** Asks every 50 ms. @throws Error with the end of the log, if the process ends first */
  async until(condition: () => boolean | Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + WAIT_MAX_MS
    for (;;) {
      if (this.#child.exitCode !== null || this.#child.signalCode !== null) throw this.#failure('has ended')
      if (await condition()) return
      if (performance.now() > deadlineMs) throw this.#failure('takes too long')
      await delay(50)
    }
  }

  async report(event: string): Promise<Report> {
    await this.until(() => this.#reports.has(event))
    return this.#reports.get(event)!
  }

  /** Stops it cleanly. @returns its report `stopping` */
  async stop(): Promise<Report> {
    this.#child.kill('SIGTERM')
    await this.#closed
    if (this.#child.exitCode !== 0) throw this.#failure('did not stop cleanly')
    return this.#reports.get('stopping')!
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#closed
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kill()
  }

  #remember(text: string): void {
    this.#log = (this.#log + text).slice(-LOG_LENGTH_MAX)
  }

  #failure(what: string): Error {
    return new Error(`${this.#child.spawnargs.join(' ')} ${what}; its log ends with:\n${this.#log}`)
  }
}

/** @returns the group's committed offset for each partition of the topic that has one */
export async function committedOffsets(
  admin: Admin,
  group: string,
  topic: string,
): Promise<Map<number, number>> {
  const offsets = (await admin.listGroupOffsets(group)).filter((each) => each.topic === topic)
  return new Map(offsets.map(({ partition, offset }) => [partition, offset]))
}

export function totalOf(offsets: ReadonlyMap<number, number>): number {
  return offsets.values().reduce((sum, offset) => sum + offset, 0)
}
