/**
 * A broker as its own process, the way a user starts it: spawned from the bundle on a free port of loopback,
 * in a folder of its own, killed and restarted at will, always stopped by pid.
 */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { freePort } from './free-port.ts'
import { installedMain } from './installed-main.ts'
import { PATIENT_WITH_BROKERS } from './patient-settings.ts'
import { FORCED_SHARDS } from './shard-settings.ts'
import { WAIT_MS } from './time-limits.ts'

export const root = fileURLToPath(new URL('../..', import.meta.url))

const READY = 'broker is ready'

export interface BrokerProcessOptions {
  /** Data folder; by default a temporary one that goes away with the process. */
  readonly data?: string
  readonly flush?: 'commit' | 'interval' | 'os'
  /** Gives the value of `--listen`, from the broker's address. Default: that address. */
  readonly listeners?: (address: string) => string
  /** `--set key=value` for each entry. */
  readonly config?: Readonly<Record<string, string | number | boolean>>
  /** Script of the command line. Default: this checkout's bundle */
  readonly main?: string | undefined
  readonly startTimeoutMs?: number
  /** More environment variables. */
  readonly env?: Readonly<Record<string, string>>
  /** `ulimit -n` */
  readonly openFilesMax?: number
}

export class BrokerProcess implements AsyncDisposable {
  readonly data: string
  readonly port: number
  readonly #options: BrokerProcessOptions
  #child: ChildProcess | null = null
  #output = ''

  private constructor(port: number, options: BrokerProcessOptions) {
    this.port = port
    this.#options = options
    this.data = options.data ?? mkdtempSync(join(tmpdir(), 'millrace-test-'))
  }

  static async start(options: BrokerProcessOptions = {}): Promise<BrokerProcess> {
    const broker = new BrokerProcess(await freePort(), options)
    await broker.startAgain()
    return broker
  }

  get bootstrap(): string {
    return `127.0.0.1:${this.port}`
  }

  get pid(): number {
    return this.#running().pid!
  }

  get alive(): boolean {
    return this.#child !== null && this.#child.exitCode === null && this.#child.signalCode === null
  }

  /** Everything the process printed, for failure messages. */
  get output(): string {
    return this.#output
  }

  /** Starts the process on the same port and folder as before, and waits until it serves. */
  async startAgain(): Promise<void> {
    const {
      flush,
      config = {},
      main = installedMain(),
      startTimeoutMs = WAIT_MS,
      openFilesMax,
    } = this.#options
    const args = [
      'broker',
      '--listen',
      this.#options.listeners?.(this.bootstrap) ?? this.bootstrap,
      '--data',
      this.data,
    ]
    if (flush !== undefined) args.push('--flush', flush)
    for (const [key, value] of Object.entries({ ...PATIENT_WITH_BROKERS, ...config, ...FORCED_SHARDS }))
      args.push('--set', `${key}=${value}`)
    const limit = openFilesMax === undefined ? '' : `ulimit -n ${openFilesMax} && `
    const command = ['-c', `${limit}exec "$@"`, 'sh', process.execPath, main, ...args]
    const child = spawn('sh', command, {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...this.#options.env },
    })
    this.#child = child
    child.stdout.on('data', (text: Buffer) => (this.#output += text.toString()))
    child.stderr.on('data', (text: Buffer) => (this.#output += text.toString()))
    const printedBefore = this.#output.length
    const deadline = performance.now() + startTimeoutMs
    // An open port is not enough: a broker leads its partitions only once it is unfenced.
    while (!this.#output.includes(READY, printedBefore)) {
      if (!this.alive)
        throw new Error(`the broker ended (${child.exitCode ?? child.signalCode}):\n${this.#output}`)
      if (performance.now() > deadline)
        throw new Error(`the broker is not ready on ${this.port}:\n${this.#output}`)
      await delay(5)
    }
  }

  /** @returns the exit code, or the signal's name */
  async signal(signal: NodeJS.Signals): Promise<number | string> {
    const child = this.#running()
    const exit = once(child, 'exit') as Promise<[number | null, string | null]>
    child.kill(signal)
    const [code, by] = await exit
    this.#child = null
    return code ?? by ?? 'unknown'
  }

  kill(): Promise<number | string> {
    return this.signal('SIGKILL')
  }

  stop(): Promise<number | string> {
    return this.signal('SIGTERM')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.alive) await this.signal('SIGKILL')
    if (this.#options.data === undefined) rmSync(this.data, { recursive: true, force: true })
  }

  #running(): ChildProcess {
    if (this.#child === null) throw new Error('the broker is not running')
    return this.#child
  }
}

export async function accepts(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1')
  try {
    await once(socket, 'connect')
    return true
  } catch {
    // refused: nobody listens there yet, which is the answer
    return false
  } finally {
    socket.destroy()
  }
}
