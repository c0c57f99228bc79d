/**
 * The brokers a benchmark compares: each started fresh as its own process on loopback, measured from outside through
 * /proc (Linux), stopped by pid.
 */
import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import { Admin } from '@millrace/client'
import { accepts, root } from './broker-process.ts'
import { freePort } from './free-port.ts'
import { installedMain } from './installed-main.ts'

const run = promisify(execFile)
const kafkaPort = 19592

export interface RunningSystem {
  readonly name: string
  readonly pid: number
  readonly port: number
  readonly bootstrap: string
  /** A directory that contains its partitions, at any depth. */
  readonly data: string
  /** Milliseconds from spawning the process to the first answered connection. */
  readonly startMs: number
  createTopic(name: string, partitions: number): Promise<void>
  /** Only the Millrace of this checkout says. */
  sentBytes?: (() => Promise<SentBytes>) | undefined
  stop(): Promise<void>
}

export interface SentBytes {
  readonly all: number
  readonly bySendfile: number
}

interface SystemOptions {
  /** Pin the broker to these processors (taskset syntax). */
  readonly pin?: string
}

export interface System {
  readonly name: string
  start(options?: SystemOptions): Promise<RunningSystem>
}

/** What a process has used so far. Memory in MB, `peakMb` since its start. */
export interface Usage {
  readonly userSeconds: number
  readonly systemSeconds: number
  readonly rssMb: number
  /** The part of `rssMb` that is not pages of files, such as the program's, which processes share. */
  readonly privateMb: number
  readonly peakMb: number
}

export function usageOf(pid: number): Usage {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
  const fields = stat.slice(stat.lastIndexOf(') ') + 2).split(' ')
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  const mb = (field: string): number =>
    Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(status)?.[1] ?? 0) / 1024
  return {
    userSeconds: Number(fields[11]) / 100,
    systemSeconds: Number(fields[12]) / 100,
    rssMb: mb('VmRSS'),
    privateMb: mb('RssAnon'),
    peakMb: mb('VmHWM'),
  }
}

export interface ThreadUsage {
  readonly id: number
  readonly name: string
  readonly cpuNs: number
}

/** The living threads of a process. `usageOf` counts in ticks of 10 ms, which is too coarse for short loads. */
export function threadsOf(pid: number): ThreadUsage[] {
  return readdirSync(`/proc/${pid}/task`).flatMap((id) => {
    const read = (file: string): string => readFileSync(`/proc/${pid}/task/${id}/${file}`, 'utf8')
    try {
      return { id: Number(id), name: read('comm').trim(), cpuNs: Number.parseInt(read('schedstat')) }
    } catch (error) {
      const hasEnded = ['ENOENT', 'ESRCH'].includes((error as NodeJS.ErrnoException).code!)
      if (hasEnded) return []
      throw error
    }
  })
}

export function cpuNanosecondsOf(pid: number): number {
  return threadsOf(pid).reduce((sum, { cpuNs }) => sum + cpuNs, 0)
}

export function used(before: Usage, after: Usage): { userSeconds: number; systemSeconds: number } {
  return {
    userSeconds: after.userSeconds - before.userSeconds,
    systemSeconds: after.systemSeconds - before.systemSeconds,
  }
}

/**
 * Millrace, bundled as it is installed, with the given flush policy.
 * @param settings further keys, as `KEY=VALUE`
 * @param commit default: what is in this checkout
 */
export function millrace(flush: 'os' | 'commit', settings: readonly string[] = [], commit?: string): System {
  return {
    name: commit === undefined ? `millrace ${flush}` : `millrace@${commit}`,
    async start(options = {}) {
      const port = await freePort()
      const data = mkdtempSync(join(tmpdir(), 'millrace-bench-'))
      const hasOwnHttp = commit !== undefined || settings.some((each) => each.startsWith('http.listeners='))
      const http = hasOwnHttp ? null : `127.0.0.1:${await freePort()}`
      const command = [
        process.execPath,
        installedMain(commit),
        'broker',
        '--listen',
        `127.0.0.1:${port}`,
        '--data',
        data,
        '--flush',
        flush,
        ...(http === null ? [] : ['--set', `http.listeners=${http}`]),
        ...settings.flatMap((setting) => ['--set', setting]),
      ]
      const startedMs = performance.now()
      const child = spawnPinned(command, options.pin)
      await answering(port, child)
      const startMs = performance.now() - startedMs
      return {
        name: this.name,
        pid: child.pid!,
        port,
        bootstrap: `127.0.0.1:${port}`,
        data,
        startMs,
        sentBytes: http === null ? undefined : () => sentBytesAt(http),
        createTopic: async (name, partitions) => {
          const flags = [
            'topic',
            'create',
            name,
            '--partitions',
            String(partitions),
            '--bootstrap',
            `127.0.0.1:${port}`,
          ]
          await run(join(root, 'scripts/millrace'), flags)
        },
        stop: async () => {
          await stopped(child)
          rmSync(data, { recursive: true, force: true })
        },
      }
    },
  }
}

/**
 * @param address a broker's `http.listeners`
 * @param name a metric's name, with its labels if it has several values
 * @returns 0 if the broker has not counted that yet
 */
export async function metricAt(address: string, name: string): Promise<number> {
  const lines = (await (await fetch(`http://${address}/metrics`)).text()).split('\n')
  return Number(lines.find((line) => line.startsWith(name))?.split(' ')[1] ?? 0)
}

export async function sentBytesAt(address: string): Promise<SentBytes> {
  const value = (name: string) => metricAt(address, `millrace_network_${name}_bytes_total`)
  return { all: await value('sent'), bySendfile: await value('sendfile') }
}

/** Apache Kafka through scripts/kafka, one combined node. */
const kafka: System = {
  name: 'kafka',
  async start(options = {}) {
    const data = join(root, '.cache/kafka-bench')
    const env = { ...process.env, KAFKA_PORT: String(kafkaPort), KAFKA_DATA: data }
    const script = join(root, 'scripts/kafka')
    const pinned = options.pin === undefined ? [script] : ['taskset', '-c', options.pin, script]
    await run(script, ['format'], { env })
    const startedMs = performance.now()
    await run(pinned[0]!, [...pinned.slice(1), 'start'], { env })
    const startMs = performance.now() - startedMs
    return {
      name: this.name,
      pid: Number(readFileSync(join(data, 'node1/pid'), 'utf8')),
      port: kafkaPort,
      bootstrap: `127.0.0.1:${kafkaPort}`,
      data,
      startMs,
      createTopic: async (name, partitions) => {
        const flags = [
          '--wire',
          'kafka',
          '--partitions',
          String(partitions),
          '--bootstrap',
          `127.0.0.1:${kafkaPort}`,
        ]
        await run(join(root, 'scripts/millrace'), ['topic', 'create', name, ...flags])
        // Kafka responds before it leads the partitions, and the light client tries nothing twice.
        await using admin = new Admin({ bootstrap: `127.0.0.1:${kafkaPort}`, wire: 'kafka' })
        await admin.listOffsets(
          Array.from({ length: partitions }, (_, partition) => ({ topic: name, partition, at: 'latest' })),
        )
      },
      stop: async () => {
        await run(script, ['down'], { env })
        rmSync(data, { recursive: true, force: true })
      },
    }
  },
}

/** Systems by the names that benchmarks take, comma-separated; `millrace@COMMIT` is Millrace as it was then. */
export function systemsNamed(names: string): System[] {
  const available = new Map<string, System>([
    ['kafka', kafka],
    ['millrace', millrace('os')],
    ['millrace-commit', millrace('commit')],
    [
      'millrace-unverified',
      { ...millrace('os', ['sendfile.verify.checksums=false']), name: 'millrace unverified' },
    ],
  ])
  return names.split(',').map((name) => {
    const system = name.startsWith('millrace@') ? millrace('os', [], name.slice(9)) : available.get(name)
    if (system === undefined)
      throw new Error(`no system '${name}'; there are: ${[...available.keys()].join(', ')}, millrace@COMMIT`)
    return system
  })
}

const builtPrograms = new Set<string>()

/** Builds a C program of test/bench, once in each process; says what to install where that fails. */
export function compiled(name: 'light' | 'load' | 'paced' | 'replay' | 'resident' | 'steady'): string {
  const folder = join(root, '.cache/bench')
  mkdirSync(folder, { recursive: true })
  const binary = join(folder, name)
  if (builtPrograms.has(name)) return binary
  const libraries = ['light', 'replay', 'resident'].includes(name)
    ? ['-lpthread']
    : ['-lrdkafka', '-lpthread']
  try {
    execFileSync('gcc', ['-O2', join(root, `test/bench/${name}.c`), ...libraries, '-o', binary], {
      stdio: 'pipe',
    })
  } catch (error) {
    throw new Error(`${name}.c does not build; needed: apt-get install gcc libc6-dev librdkafka-dev`, {
      cause: error,
    })
  }
  builtPrograms.add(name)
  return binary
}

/** Runs a program that prints one JSON line, pinned when asked. */
export async function jsonOf<T>(
  command: readonly string[],
  pin?: string,
  onStderr?: (text: string) => void,
): Promise<T> {
  const [program, ...args] = pin === undefined ? command : ['taskset', '-c', pin, ...command]
  const running = run(program!, args)
  if (onStderr !== undefined) running.child.stderr!.on('data', onStderr)
  const { stdout } = await running
  return JSON.parse(stdout) as T
}

/**
 * Touches so much free memory and gives it back. A virtual machine may hand free pages to its host, and then pays for the first touch
 * of each: three times what writing a file costs otherwise, at random, and whichever broker writes. The host takes part of it again
 * at once, so touch more than will be written.
 */
export async function touchFreeMemory(bytes: number): Promise<void> {
  const pieceBytes = Math.min(2 ** 30, 2 ** Math.ceil(Math.log2(bytes)))
  const pieces = Math.ceil(bytes / pieceBytes)
  await run(process.execPath, [
    '-e',
    `Array.from({ length: ${pieces} }, () => Buffer.alloc(${pieceBytes}, 1))`,
  ])
}

/** Writes all dirty pages. Otherwise, the pages that one system has left delay the flushes of the next by hundreds of milliseconds. */
export async function syncDisks(): Promise<void> {
  await run('sync')
}

export function requireLinux(): void {
  if (!existsSync('/proc/self/stat')) throw new Error('this benchmark reads /proc: it runs on Linux only')
}

function spawnPinned(command: readonly string[], pin: string | undefined): ChildProcess {
  const [program, ...args] = pin === undefined ? command : ['taskset', '-c', pin, ...command]
  return spawn(program!, args, { stdio: 'ignore' })
}

async function answering(port: number, child: ChildProcess): Promise<void> {
  while (!(await accepts(port))) {
    if (child.exitCode !== null)
      throw new Error(`the broker ended with exit code ${child.exitCode} before it listened`)
    await delay(2)
  }
}

async function stopped(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return
  const exit = once(child, 'exit')
  child.kill('SIGTERM')
  await exit
}
