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
import { type Usage, usageOf, used } from '../rig/system.ts'

const run = promisify(execFile)

/** A running cluster, seen from outside. */
export interface Target extends AsyncDisposable {
  readonly client: ClientOptions & { readonly bootstrap: string }
  /** Process ids of all nodes, including controllers. */
  readonly pids: readonly number[]
}

async function millrace(
  flush: 'os' | 'commit',
  commit?: string,
  more: Record<string, number> = {},
): Promise<Target> {
  const cluster = await Cluster.start({
    main: installedMain(commit),
    settings: { 'log.flush.policy': flush, ...more },
  })
  return {
    client: { bootstrap: cluster.bootstrap },
    pids: cluster.nodes.map(({ pid }) => pid),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  }
}

async function kafka(): Promise<Target> {
  const data = join(root, '.cache/kafka-cluster')
  const env = { ...process.env, KAFKA_PORT: String(await freePort([0, 1, 10, 11, 20, 21])), KAFKA_DATA: data }
  const script = join(root, 'scripts/kafka')
  const { stdout } = await run(script, ['up', '--nodes', '3'], { env })
  return {
    client: { bootstrap: stdout.trim(), wire: 'kafka' },
    pids: [1, 2, 3].map((node) => Number(readFileSync(join(data, `node${node}/pid`), 'utf8'))),
    async [Symbol.asyncDispose]() {
      await run(script, ['down'], { env })
      rmSync(data, { recursive: true, force: true })
    },
  }
}

const systems = new Map<string, () => Promise<Target>>([
  ['kafka', kafka],
  ['millrace', () => millrace('os')],
  ['millrace-commit', () => millrace('commit')],
  ['millrace-linger', () => millrace('commit', undefined, { 'replica.linger.ms': 8 })],
])

/** @param name `kafka`, `millrace` (flush policy `os`), `millrace-commit` or one of the two with `@COMMIT`, or `millrace-linger` */
export function startTarget(name: string): Promise<Target> {
  if (name.startsWith('millrace@')) return millrace('os', name.slice('millrace@'.length))
  if (name.startsWith('millrace-commit@')) return millrace('commit', name.slice('millrace-commit@'.length))
  const system = systems.get(name)
  if (system !== undefined) return system()
  throw new Error(
    `no system '${name}'; there are: ${[...systems.keys()].join(', ')}, millrace[-commit]@COMMIT`,
  )
}

/** A topic that the brokers lead in turn. It is deleted afterwards, so that no later load waits for its pages to be written. */
export async function newTopic({ client }: Target, name: string, partitions = 3): Promise<AsyncDisposable> {
  const admin = new Admin(client)
  const configs = { 'min.insync.replicas': '2', 'file.delete.delay.ms': '0' }
  const assignments = Array.from({ length: partitions }, (_, partition) =>
    [0, 1, 2].map((step) => 1 + ((partition + step) % 3)),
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

/** @returns a function that gives the cores which the nodes have used since this call */
export function coreMeter({ pids }: Pick<Target, 'pids'>): () => number {
  const before = pids.map(usageOf)
  const startedMs = performance.now()
  return () => usedSince(before, pids).cpuSeconds / ((performance.now() - startedMs) / 1000)
}

/** Waits until the nodes are nearly idle, for 2 s at most. They still create or delete files after they have answered. */
export async function settled(target: Pick<Target, 'pids'>): Promise<void> {
  for (let attempt = 0; attempt < 10; attempt++) {
    const cores = coreMeter(target)
    await delay(200)
    if (cores() < 0.3) return
  }
}
