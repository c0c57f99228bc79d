/** What the parts of the shards benchmark share: their plan, their clusters, and how they measure a paced load. */
import { setTimeout as delay } from 'node:timers/promises'
import { threadsOf, type ThreadUsage } from '../../rig/system.ts'
import { coreMeter, memoryMb, startTarget, type Target, type TargetOptions } from '../cluster-target.ts'
import type { PacedLoad, PacedResult } from '../paced-load.ts'
import { type Samples, short } from '../samples.ts'
import type { LoadClient } from './clients.ts'

export const RECORD_BYTES = 1024
export const PARTITIONS = 48

export type Figures = Readonly<Record<string, number>>
type Nodes = Pick<Target, 'pids'>

export interface Plan {
  readonly systems: readonly string[]
  readonly clients: ReadonlyMap<string, LoadClient>
  readonly rounds: number
  /** Multiplies the number of records at full speed. */
  readonly scale: number
  /** How long a paced load is measured. */
  readonly seconds: number
  /** For each system. */
  readonly warmUpSeconds: number
}

export async function startTargets(
  running: AsyncDisposableStack,
  systems: readonly string[],
  options: TargetOptions = {},
): Promise<Map<string, Target>> {
  const targets = new Map<string, Target>()
  for (const system of systems) targets.set(system, running.use(await startTarget(system, options)))
  return targets
}

/** Also prints the first figures, to show the progress of a long run. */
export function addRound(samples: Samples, row: string, figures: Figures): void {
  samples.add(row, figures)
  const first = Object.entries(figures).slice(0, 3)
  console.log(`${row}: ${first.map(([column, value]) => `${column} ${short(value)}`).join(', ')}`)
}

/** The JVM compiles for much longer than V8. */
export function warmUpSecondsOf(system: string, { warmUpSeconds }: Plan): number {
  return system === 'kafka' ? 4 * warmUpSeconds : warmUpSeconds
}

/** @returns a function that gives the cores which the clusters other than `measured` have used while they waited */
export function waitingMeter(all: Iterable<Nodes>, measured: Nodes): () => number {
  return coreMeter({ pids: [...all].flatMap((nodes) => (nodes === measured ? [] : nodes.pids)) })
}

export function isShard({ name }: ThreadUsage): boolean {
  return name.startsWith('shard ')
}

/** The most shard threads that one of these processes runs. */
export function shardCountOf({ pids }: Nodes): number {
  return Math.max(...pids.map((pid) => threadsOf(pid).filter(isShard).length))
}

interface PacedRun extends Pick<PacedLoad, 'partitions' | 'rate'> {
  /** The first part of the load, in which the clients open their connections. It is not measured. */
  readonly leadSeconds: number
  readonly seconds: number
}

export async function measurePaced(
  nodes: Nodes,
  { partitions, rate, leadSeconds, seconds }: PacedRun,
  run: (load: PacedLoad) => Promise<PacedResult>,
): Promise<Figures> {
  const records = Math.ceil(rate * (leadSeconds + seconds))
  const { promise: started, resolve: onStart } = Promise.withResolvers<void>()
  const measure = async (): Promise<number> => {
    await started
    await delay(1000 * leadSeconds)
    const cores = coreMeter(nodes)
    await delay(1000 * seconds)
    return cores()
  }
  const [result, cores] = await Promise.all([
    run({ records, bytes: RECORD_BYTES, partitions, rate, onStart }),
    measure(),
  ])
  return { cores, 'memory MB': memoryMb(nodes), 'ack ms': result.ackP50Ms, 'read ms': result.p50Ms }
}
