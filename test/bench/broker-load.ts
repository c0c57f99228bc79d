/** Writes or reads a topic of a single broker at full speed, with load.c or light.c, and measures the broker meanwhile. */
import { compiled, jsonOf, type RunningSystem, usageOf, used } from '../rig/system.ts'
import { cpuMeter } from './cluster-target.ts'
import type { Figures } from './samples.ts'

export const BROKER_PARTITIONS = 2

export type Broker = Pick<RunningSystem, 'pid' | 'bootstrap' | 'sentBytes'>

export interface BrokerLoad {
  /** The path of the compiled client. */
  readonly client: string
  readonly topic: string
  readonly records: number
  readonly bytes: number
}

interface LoadResult {
  readonly records: number
  readonly seconds: number
  readonly clientCpuSeconds: number
}

/** @returns the time from a broker's start to its first acknowledged record. Call it as soon as the broker listens. */
export async function firstAcknowledgedMs({ bootstrap, startMs }: RunningSystem): Promise<number> {
  const startedMs = performance.now() - startMs
  await jsonOf([compiled('load'), 'produce', bootstrap, 'first', '1', '100', '1', 'linger.ms', '0'])
  return performance.now() - startedMs
}

export async function measureBroker(
  broker: Broker,
  direction: 'produce' | 'consume',
  { client, topic, records, bytes }: BrokerLoad,
  runs = 1,
): Promise<Figures> {
  const numbers = [records, bytes, BROKER_PARTITIONS].map(String)
  const sentBefore = await broker.sentBytes?.()
  const [before, meter] = [usageOf(broker.pid), cpuMeter([broker.pid])]
  const results: LoadResult[] = []
  while (results.length < runs)
    results.push(await jsonOf([client, direction, broker.bootstrap, topic, ...numbers]))
  const [cpuSeconds, after] = [meter(), usageOf(broker.pid)]
  const sent = direction === 'consume' ? await broker.sentBytes?.() : undefined
  const sum = (key: keyof LoadResult): number => results.reduce((total, result) => total + result[key], 0)
  const gigabytes = (sum('records') * bytes) / 1e9
  return {
    'records/s': sum('records') / sum('seconds'),
    'MB/s': (gigabytes * 1000) / sum('seconds'),
    'broker user s/GB': used(before, after).userSeconds / gigabytes,
    'with system': cpuSeconds / gigabytes,
    'client s/GB': sum('clientCpuSeconds') / gigabytes,
    'peak MB': after.peakMb,
    ...(sent !== undefined && {
      '% by sendfile': (100 * (sent.bySendfile - sentBefore!.bySendfile)) / (sent.all - sentBefore!.all),
    }),
  }
}
