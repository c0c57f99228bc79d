/** The installed `millrace broker` as a child process of the smoke test, on every runtime and operating system. */
import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

/** This port is free in the rig, where each run has its own network, and on a fresh CI machine. */
export const BOOTSTRAP = '127.0.0.1:29092'

const SETTINGS = {
  // By default a machine with two cores has one shard, and a laptop has several.
  shards: 2,
  'flush.policy': 'commit',
  'log.retention.check.interval.ms': 500,
  'log.cleaner.backoff.ms': 500,
  'log.segment.delete.delay.ms': 0,
  'auto.create.topics.enable': false,
  'group.initial.rebalance.delay.ms': 0,
  'offsets.topic.num.partitions': 2,
  // An emulated processor can stall for a long time.
  'broker.session.timeout.ms': 120_000,
  'broker.fault.timeout.ms': 240_000,
  'metadata.propagation.timeout.ms': 120_000,
}

export class SmokeBroker {
  /** What all its processes have printed. */
  log = ''
  readonly #data: string
  #running: { readonly child: ChildProcess; readonly closed: Promise<unknown> } | null = null

  constructor(data: string) {
    this.#data = data
  }

  async start(): Promise<void> {
    const [program, ...args] = [...runtimeCommand(), installedMain(), 'broker']
    args.push('--listen', BOOTSTRAP, '--data', this.#data)
    for (const [key, value] of Object.entries(SETTINGS)) args.push('--set', `${key}=${value}`)
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] })
    const closed = once(child, 'close')
    this.#running = { child, closed }
    const printedBefore = this.log.length
    const ready = Promise.withResolvers<void>()
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => {
        this.log += text
        if (this.log.includes('broker is ready', printedBefore)) ready.resolve()
      })
    await Promise.race([
      ready.promise,
      closed.then(([code]) => assert.fail(`the broker exited with ${code}`)),
    ])
  }

  async kill(): Promise<void> {
    this.#running?.child.kill('SIGKILL')
    await this.#running?.closed
    this.#running = null
  }
}

function runtimeCommand(): string[] {
  const emulated = process.env['RUNTIME_COMMAND']
  if (emulated !== undefined) return JSON.parse(emulated) as string[]
  return 'Deno' in globalThis ? [process.execPath, 'run', '--allow-all'] : [process.execPath]
}

function installedMain(): string {
  const installed = join(import.meta.dirname, 'node_modules/millrace')
  const { bin } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8')) as {
    bin: { millrace: string }
  }
  return join(installed, bin.millrace)
}
