/** The parts `speed` and `connections`: writes and reads as fast as the clients can. */
import { setTimeout as delay } from 'node:timers/promises'
import { PATIENT } from '../../rig/patient-settings.ts'
import { sentBytesAt, type ThreadUsage, touchFreeMemory } from '../../rig/system.ts'
import { cpuMeter, memoryMb, newTopic, settled, type Target, threadMeter } from '../cluster-target.ts'
import { Samples } from '../samples.ts'
import { warmUp } from '../warm-up.ts'
import type { LoadClient, Topic } from './clients.ts'
import {
  addRound,
  type Figures,
  isShard,
  PARTITIONS,
  type Plan,
  RECORD_BYTES,
  shardCountOf,
  startTargets,
  waitingMeter,
  warmUpSecondsOf,
} from './plan.ts'

const RECORDS = 150_000
/** Brokers verify the checksums of records from this age on. Every measured read waits for it, so that all do the same work. */
const VERIFIED_AGE_MS = 2000
/** A single reader reads the topic this often, because one pass is too short to measure. Only the first pass is verified. */
const READ_PASSES = 2
/** Touching free memory would take longer than a smaller load. */
const TOUCHED_BYTES_MIN = 50e6

interface Round {
  readonly client: LoadClient
  readonly connections: number
  readonly records: number
  readonly isWarmUp: boolean
}

interface Measurement {
  readonly figures: Figures
  /** Of the broker whose work is spread worst, busiest first. */
  readonly threads: readonly ThreadUsage[]
}

export async function fullSpeed(plan: Plan, connections: number): Promise<Samples> {
  await using running = new AsyncDisposableStack()
  // Many shards on few full cores can stall a node, and a failover would spoil the round.
  const targets = await startTargets(running, plan.systems, { metrics: true, settings: PATIENT })
  const records = RECORDS * plan.scale
  for (const [system, target] of targets) {
    const warmUpRound = async () => {
      const sums = { write: 0, read: 0 }
      for (const client of plan.clients.values()) {
        const round = { client, connections, records: records / 2, isWarmUp: true }
        for await (const [load, , { figures }] of writeAndRead(new Map([[system, target]]), round))
          sums[load] += figures['s/GB']! / plan.clients.size
      }
      return sums
    }
    await warmUp(system, ['write', 'read'], warmUpRound, warmUpSecondsOf(system, plan))
  }
  const samples = new Samples()
  for (let round = 0; round < plan.rounds; round++)
    for (const [name, client] of plan.clients) {
      const measurements = writeAndRead(targets, { client, connections, records, isWarmUp: false })
      for await (const [load, system, { figures, threads }] of measurements) {
        addRound(samples, `${load}, ${name}, ${system}`, figures)
        if (connections > 1) console.log(`  ${sharesOf(threads)}`)
      }
    }
  return samples
}

let topicCount = 0

/** Writes a new topic to each system, then reads each. */
async function* writeAndRead(
  targets: ReadonlyMap<string, Target>,
  { client, connections, records, isWarmUp }: Round,
): AsyncGenerator<['write' | 'read', string, Measurement]> {
  const each = {
    records: Math.ceil(records / connections),
    bytes: RECORD_BYTES,
    partitions: PARTITIONS,
    connections,
  }
  const all = { ...each, records: each.records * connections }
  const topicBytes = all.records * RECORD_BYTES
  const name = `load-${topicCount++}`
  const verifiedMs = new Map<string, number>()
  await using topics = new AsyncDisposableStack()
  for (const [system, target] of targets) {
    topics.use(await newTopic(target, name, PARTITIONS))
    if (!isWarmUp && topicBytes >= TOUCHED_BYTES_MIN) await touchFreeMemory(3 * topicBytes)
    yield [
      'write',
      system,
      await measure(targets, target, topicBytes, () => client.write({ target, name }, each)),
    ]
    verifiedMs.set(system, performance.now() + (isWarmUp ? 0 : VERIFIED_AGE_MS))
  }
  const passes = connections === 1 ? READ_PASSES : 1
  const read = async (topic: Topic): Promise<void> => {
    for (let pass = 0; pass < passes; pass++) await client.read(topic, all)
  }
  for (const [system, target] of targets) {
    await delay(Math.max(0, verifiedMs.get(system)! - performance.now()))
    const bytes = passes * connections * topicBytes
    const sendfileShare = await sendfileMeter(target)
    const { figures, threads } = await measure(targets, target, bytes, () => read({ target, name }))
    yield ['read', system, { figures: { ...figures, ...(await sendfileShare()) }, threads }]
  }
}

async function measure(
  targets: ReadonlyMap<string, Target>,
  target: Target,
  bytes: number,
  load: () => Promise<unknown>,
): Promise<Measurement> {
  await settled({ pids: [...targets.values()].flatMap(({ pids }) => pids) })
  const waitingCores = waitingMeter(targets.values(), target)
  const brokerMeters = target.brokerPids.map(threadMeter)
  const cpuSeconds = cpuMeter(target.pids)
  const startMs = performance.now()
  await load()
  const seconds = (performance.now() - startMs) / 1000
  const gigabytes = bytes / 1e9
  const totals = { 'MB/s': (1000 * gigabytes) / seconds, 's/GB': cpuSeconds() / gigabytes }
  const brokers = brokerMeters.map((meter) => meter().toSorted((a, b) => b.cpuNs - a.cpuNs))
  const threads = brokers.reduce((worst, other) =>
    busiestShare(other) > busiestShare(worst) ? other : worst,
  )
  // Each broker serves its part of the clients' bytes.
  const largestCost = (some: readonly ThreadUsage[]): number =>
    (Math.max(...some.map(({ cpuNs }) => cpuNs)) / 1e9 / gigabytes) * brokers.length
  const figures = {
    ...totals,
    'busiest thread %': 100 * busiestShare(threads),
    'busiest thread s/GB': largestCost(brokers.flat()),
    'busiest non-shard s/GB': largestCost(brokers.flat().filter((thread) => !isShard(thread))),
    'memory MB': memoryMb(target),
    shards: shardCountOf(target),
    'waiting cores': waitingCores(),
  }
  return { figures, threads }
}

/** The share is of all response bytes, including their headers. */
async function sendfileMeter({ httpAddresses }: Target): Promise<() => Promise<Figures>> {
  if (httpAddresses === undefined) return () => Promise.resolve({})
  const sentBytes = () => Promise.all(httpAddresses.map(sentBytesAt))
  const before = await sentBytes()
  return async () => {
    const now = await sentBytes()
    const growth = (kind: 'all' | 'bySendfile'): number =>
      now.reduce((sum, sent, broker) => sum + sent[kind] - before[broker]![kind], 0)
    return { 'sendfile %': (100 * growth('bySendfile')) / growth('all') }
  }
}

function totalNs(threads: readonly ThreadUsage[]): number {
  return threads.reduce((sum, { cpuNs }) => sum + cpuNs, 0)
}

function busiestShare(threads: readonly ThreadUsage[]): number {
  return threads[0]!.cpuNs / totalNs(threads)
}

/** Names each thread that has at least 1 %. */
function sharesOf(threads: readonly ThreadUsage[]): string {
  const total = totalNs(threads)
  return threads
    .filter(({ cpuNs }) => cpuNs >= total / 100)
    .map(({ name, cpuNs }) => `${name} ${((100 * cpuNs) / total).toFixed(0)} %`)
    .join(', ')
}
