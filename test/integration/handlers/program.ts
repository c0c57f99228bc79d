/** A program of this folder as a process of its own. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { FROM_SOURCES } from '../../rig/from-sources.ts'
import { TEST_MS } from '../../rig/time-limits.ts'

interface Ending {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
  readonly stdout: string
  readonly stderr: string
}

export class Program implements AsyncDisposable {
  readonly ended: Promise<Ending>
  readonly #child: ChildProcess

  constructor(file: string, args: readonly string[]) {
    const child = spawn(process.execPath, [...FROM_SOURCES, join(import.meta.dirname, file), ...args], {
      // A program that hangs must not outlive its test.
      timeout: TEST_MS,
      killSignal: 'SIGKILL',
    })
    const output = { stdout: '', stderr: '' }
    for (const name of ['stdout', 'stderr'] as const)
      child[name].setEncoding('utf8').on('data', (text: string) => (output[name] += text))
    this.#child = child
    this.ended = once(child, 'close').then(([code, signal]) => ({ code, signal, ...output }))
  }

  stop(signal: NodeJS.Signals): Promise<Ending> {
    this.#child.kill(signal)
    return this.ended
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop('SIGKILL')
  }
}
