/** The replicated clusters that benchmarks compare: 3 controllers + 3 brokers of Millrace, or 3 combined nodes of Apache Kafka. */
import { execFile } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import { Admin, type ClientOptions } from '@millrace/client'
import { root } from '../rig/broker-process.ts'
import { Cluster } from '../rig/cluster.ts'
import { freePort } from '../rig/free-port.ts'
import { installedMain } from '../rig/installed-main.ts'
import { PATIENT_CLIENT } from '../rig/patient-settings.ts'
import { threadsOf, type ThreadUsage, type Usage, usageOf, used } from '../rig/system.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const run = promisify(execFile)
const TICK_SECONDS = 0.01

/** A running cluster, seen from outside. */
export interface Target extends AsyncDisposable {
  readonly client: ClientOptions & { readonly bootstrap: string }
  /** Process ids of all nodes, including controllers. */
  readonly pids: readonly number[]
  readonly brokerPids: readonly number[]
  /** The brokers' data directories. Only Millrace has them. */
  readonly brokerData?: readonly string[]
  /** Where each broker serves its metrics. Only this checkout's Millrace does, and only with the option `metrics`. */
  readonly httpAddresses?: readonly string[] | undefined
}

export interface TargetOptions {
  /** A single broker is its own controller. Default: 3 */
  readonly brokers?: 1 | 3
  readonly metrics?: boolean
  /** For Millrace. A system's own settings win. */
  readonly settings?: Settings
  /** For Millrace: modules that every thread of a node imports first. */
  readonly preloads?: readonly string[]
}

type Settings = Readonly<Record<string, string | number>>

async function millrace(own: Settings, commit: string | undefined, options: TargetOptions): Promise<Target> {
  const { brokers = 3, metrics = false, settings, preloads = [] } = options
  const http: string[] = []
  if (metrics && commit === undefined)
    while (http.length < brokers) http.push(`127.0.0.1:${await freePort()}`)
  const cluster = await Cluster.start({
    main: installedMain(commit),
    brokers,
    combined: brokers === 1,
    preloads: () => preloads,
    settings: { ...settings, ...own },
    ownSettings: new Map(http.map((address, index) => [1 + index, { 'http.listeners': address }])),
  })
  return {
    client: { bootstrap: cluster.bootstrap },
    pids: cluster.nodes.map(({ pid }) => pid),
    brokerPids: cluster.brokers.map(({ pid }) => pid),
    brokerData: cluster.brokers.map(({ data }) => data),
    httpAddresses: http.length === 0 ? undefined : http,
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  }
}

async function kafka({ brokers = 3 }: TargetOptions): Promise<Target> {
  const data = join(root, '.cache/kafka-cluster')
  const env = { ...process.env, KAFKA_PORT: String(await freePort([0, 1, 10, 11, 20, 21])), KAFKA_DATA: data }
  const script = join(root, 'scripts/kafka')
  const { stdout } = await run(script, ['up', '--nodes', String(brokers)], { env })
  const pids = Array.from({ length: brokers }, (_, index) =>
    Number(readFileSync(join(data, `node${1 + index}/pid`), 'utf8')),
  )
  return {
    client: { bootstrap: stdout.trim(), wire: 'kafka' },
    pids,
    brokerPids: pids,
    async [Symbol.asyncDispose]() {
      await run(script, ['down'], { env })
      rmSync(data, { recursive: true, force: true })
    },
  }
}

const NAMED_SETTINGS = new Map<string, Settings>([
  ['millrace', { 'log.flush.policy': 'os' }],
  ['millrace-commit', { 'log.flush.policy': 'commit' }],
  ['millrace-linger', { 'log.flush.policy': 'commit', 'replica.linger.ms': 8 }],
])

/**
 * @param name `kafka`, or Millrace's settings, joined by `+` and optionally followed by `@COMMIT`. A setting is `KEY=VALUE`,
 * or a name in `NAMED_SETTINGS`.
 */
export function startTarget(name: string, options: TargetOptions = {}): Promise<Target> {
  if (name === 'kafka') return kafka(options)
  const [settings = '', commit] = name.split('@')
  const entries = settings.split('+').flatMap((setting) => {
    const [, key, value] = /^(.+?)=(.*)$/.exec(setting) ?? []
    const named = key === undefined ? NAMED_SETTINGS.get(setting) : { [key]: value! }
    if (named !== undefined) return Object.entries(named)
    const known = [...NAMED_SETTINGS.keys()].join(', ')
    throw new Error(`no system '${name}'; there are kafka, and with an optional @COMMIT: ${known}, KEY=VALUE`)
  })
  return millrace(Object.fromEntries(entries), commit, options)
}

/** A topic that the brokers lead in turn. It is deleted afterwards, so that no later load waits for its pages to be written. */
export async function newTopic(
  target: Pick<Target, 'client' | 'brokerPids'>,
  name: string,
  partitions = 3,
): Promise<AsyncDisposable> {
  const admin = new Admin({ ...target.client, ...PATIENT_CLIENT, requestTimeoutMs: WAIT_MS })
  const brokers = target.brokerPids.length
  const configs = { 'min.insync.replicas': String(Math.min(2, brokers)), 'file.delete.delay.ms': '0' }
  const assignments = Array.from({ length: partitions }, (_, partition) =>
    target.brokerPids.map((_pid, step) => 1 + ((partition + step) % brokers)),
  )
  await admin.createTopics([{ name, assignments, configs }])
  return {
    async [Symbol.asyncDispose]() {
      await admin.deleteTopics([name])
      await admin.close()
    },
  }
}

/** @returns CPU seconds of all nodes together, and the memory of the largest, since `before` */
export function usedSince(before: readonly Usage[], pids: readonly number[]) {
  const now = pids.map(usageOf)
  const spent = now.map((usage, index) => used(before[index]!, usage))
  const userSeconds = spent.reduce((sum, usage) => sum + usage.userSeconds, 0)
  const systemSeconds = spent.reduce((sum, usage) => sum + usage.systemSeconds, 0)
  const rssMb = Math.max(...now.map((usage) => usage.rssMb))
  return { userSeconds, cpuSeconds: userSeconds + systemSeconds, rssMb }
}

/** @returns a function that gives the CPU time which each living thread of a process has used since this call */
export function threadMeter(pid: number): () => ThreadUsage[] {
  const before = new Map(threadsOf(pid).map(({ id, cpuNs }) => [id, cpuNs]))
  return () => threadsOf(pid).map((now) => ({ ...now, cpuNs: now.cpuNs - (before.get(now.id) ?? 0) }))
}

/** @returns a function that gives the CPU seconds which the processes have used since this call */
export function cpuMeter(pids: readonly number[]): () => number {
  const meters = pids.map((pid) => {
    const [before, threads] = [usageOf(pid), threadMeter(pid)]
    return () => {
      const livingSeconds = threads().reduce((sum, { cpuNs }) => sum + cpuNs, 0) / 1e9
      // Only the process's own counters include threads that have ended, but each of the two can be a tick ahead.
      return Math.max(livingSeconds, usedSince([before], [pid]).cpuSeconds - 2 * TICK_SECONDS)
    }
  })
  return () => meters.reduce((sum, meter) => sum + meter(), 0)
}

/** @returns a function that gives the cores which the nodes have used since this call */
export function coreMeter({ pids }: Pick<Target, 'pids'>): () => number {
  const startedMs = performance.now()
  const cpuSeconds = cpuMeter(pids)
  return () => {
    // Reading the counters takes time, so the clock is read first at both ends.
    const seconds = (performance.now() - startedMs) / 1000
    return cpuSeconds() / seconds
  }
}

/** The resident memory of all nodes together. */
export function memoryMb({ pids }: Pick<Target, 'pids'>): number {
  return pids.reduce((sum, pid) => sum + usageOf(pid).rssMb, 0)
}

/** Waits until the nodes are nearly idle, for 2 s at most. They still create or delete files after they have answered. */
export async function settled(target: Pick<Target, 'pids'>): Promise<void> {
  for (let attempt = 0; attempt < 10; attempt++) {
    const cores = coreMeter(target)
    await delay(200)
    if (cores() < 0.3) return
  }
}
