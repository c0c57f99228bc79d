/** The loads that benchmarks put on a replicated cluster, with acks=all: at full speed, or at a steady rate. */
import { setTimeout as delay } from 'node:timers/promises'
import { compiled, jsonOf, syncDisks, touchFreeMemory, usageOf } from '../rig/system.ts'
import type { BareCluster } from './bare-node/bare-cluster.ts'
import { coreMeter, cpuMeter, newTopic, settled, type Target, usedSince } from './cluster-target.ts'
import type { PacedResult } from './paced-load.ts'
import type { Figures } from './samples.ts'

const CLIENTS = { librdkafka: 'load', light: 'light' } as const
const LATENCIES = ['acknowledged p50 ms', 'acknowledged p99 ms', 'read p50 ms', 'read p99 ms']

interface LoadResult {
  readonly records: number
  readonly seconds: number
}

/** A topic that exists for one measurement. */
interface Place {
  readonly target: Target
  readonly topic: string
  readonly partitions: number
}

export interface ClusterLoad {
  readonly name: string
  /** The figures that are compared between systems. */
  readonly compared: readonly string[]
  /** The figures that fall while a cluster warms up, and that must not rise since an older commit. */
  readonly costs: readonly string[]
  measure(place: Place): Promise<Figures>
  measureBare?(bare: BareCluster, partitions: number): Promise<Figures>
}

export function unpaced(client: keyof typeof CLIENTS, bytes: number, records: number): ClusterLoad {
  return {
    name: `${client} ${bytes} B`,
    compared: ['records/s', 'nodes CPU s/GB', 'of it user'],
    costs: ['nodes CPU s/GB'],
    async measure({ target, topic, partitions }) {
      const produce = (program: 'load' | 'light', count: number, size: number): Promise<LoadResult> => {
        const numbers = [count, size, partitions].map(String)
        return jsonOf([
          compiled(program),
          'produce',
          target.client.bootstrap,
          topic,
          ...numbers,
          'acks',
          'all',
        ])
      }
      // The light client tries nothing twice: all replicas have to be at work before it begins.
      await produce('load', partitions, 1)
      await touchFreeMemory(3 * records * bytes)
      const [before, meter] = [target.pids.map(usageOf), cpuMeter(target.pids)]
      const result = await produce(CLIENTS[client], records, bytes)
      const cpuSeconds = meter()
      const { userSeconds, rssMb } = usedSince(before, target.pids)
      const gigabytes = (result.records * bytes) / 1e9
      return {
        'records/s': result.records / result.seconds,
        'MB/s': (gigabytes * 1000) / result.seconds,
        'nodes CPU s/GB': cpuSeconds / gigabytes,
        'of it user': userSeconds / gigabytes,
        'largest RSS MB': rssMb,
      }
    },
  }
}

/** Sends and reads records of 1 KB. */
export function paced(rate: number, seconds: number): ClusterLoad {
  const records = rate * seconds
  async function figuresOf(nodes: Pick<Target, 'pids'>, running: Promise<PacedResult>): Promise<Figures> {
    // Like the latencies, the CPU leaves out the first tenth, in which the clients connect.
    const [result, cores] = await Promise.all([running, delay(seconds * 100).then(() => coreMeter(nodes))])
    return pacedFigures(result, cores())
  }
  return {
    name: `paced ${rate}/s`,
    compared: [...LATENCIES, 'nodes cores'],
    // An overloaded cluster uses all cores in every round, and only its latency shows that it improves.
    costs: ['nodes cores', 'acknowledged p50 ms'],
    measure({ target, topic, partitions }) {
      const numbers = [records, 1024, partitions, rate].map(String)
      return figuresOf(target, jsonOf([compiled('paced'), target.client.bootstrap, topic, ...numbers]))
    },
    measureBare: (bare, partitions) =>
      figuresOf(bare, bare.paced({ records, bytes: 1024, partitions, rate })),
  }
}

function pacedFigures(result: PacedResult, cores: number): Figures {
  return {
    'acknowledged p50 ms': result.ackP50Ms,
    'acknowledged p99 ms': result.ackP99Ms,
    'read p50 ms': result.p50Ms,
    'read p99 ms': result.p99Ms,
    'nodes cores': cores,
  }
}

let topicCount = 0

/** Takes one turn, after the pages of earlier turns are written. */
export async function measureOnNewTopic(
  target: Target,
  load: ClusterLoad,
  partitions: number,
): Promise<Figures> {
  const topic = `load-${topicCount++}`
  await using made = new AsyncDisposableStack()
  made.defer(() => settled(target))
  made.use(await newTopic(target, topic, partitions))
  await syncDisks()
  await settled(target)
  return await load.measure({ target, topic, partitions })
}
