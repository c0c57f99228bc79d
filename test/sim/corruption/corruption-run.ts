/** Seeds that corrupt the segments of up to all replicas of a partition, but leave an intact copy of every record. */
import { type Rng, seededRng } from '@millrace/base'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { leaderOf } from '../scripted/replicated-topic.ts'
import { runScripted } from '../scripted/scripted-cluster.ts'
import {
  COMPACTED,
  CorruptedTopic,
  segmentsOf,
  SETTLED_MS,
  type StoredBatch,
  storedBatches,
} from './corrupted-topic.ts'

const KINDS = ['header-bit', 'header-bit', 'any-bit', 'zeros', 'truncation', 'removal'] as const
const STATES = ['running', 'running', 'stopped', 'killed', 'just killed'] as const
const HEADER_BYTES = 61
/** The fields before the CRC. */
const UNCHECKED_BYTES = 17
const KEYS = 12
const LATE_MS = 12_000

type Round = ReturnType<typeof drawCorruptionPlan>['rounds'][number]
/** The nodes on which each offset is corrupt. */
type Hits = Map<number, Set<ClusterNode>>

export function drawCorruptionPlan(seed: number) {
  const rng = seededRng(seed).fork('corruption-plan')
  return {
    seed,
    isCompacted: rng.below(3) === 0,
    /** A compaction that fails leaves that replica less compacted than the others. */
    hasLaggingCleaner: rng.below(2) === 0,
    rounds: Array.from({ length: 3 }, () => ({
      replicas: 1 + rng.below(3),
      state: STATES[rng.below(STATES.length)]!,
      cutsPower: rng.below(3) === 0,
      faultsPerReplica: 1 + rng.below(4),
      /** The others have to wait for the copies of a replica that starts late. */
      startsLate: rng.below(3) === 0,
    })),
    /** Brokers remember only large ranges as verified. */
    valueBytesMax: rng.below(4) === 0 ? 60_000 : 2000,
  }
}

export async function runCorruptionSeed(seed: number) {
  const plan = drawCorruptionPlan(seed)
  let handledCount = 0
  const script = (cluster: SimCluster): void => {
    const rng = seededRng(seed).fork('corruption')
    const topic = new CorruptedTopic(cluster, plan.isCompacted ? COMPACTED : { 'segment.ms': '500' })
    if (plan.hasLaggingCleaner)
      cluster.brokers[0]!.machine.disk.injectFault({
        operation: 'open',
        path: /cleaned$/,
        code: 'ENOSPC',
        after: rng.below(20),
      })
    for (const round of plan.rounds) {
      for (let i = 0; i < 24; i++) {
        const key = plan.isCompacted ? `key-${rng.below(KEYS)}` : undefined
        if (key !== undefined && rng.below(5) === 0) topic.delete(key)
        else topic.write(key, 20 + rng.below(plan.valueBytesMax))
        if (rng.below(8) === 0) cluster.world.runFor(600)
      }
      play(cluster, topic, round, rng)
    }
    handledCount = topic.written
  }
  const shape = {
    controllers: 1,
    brokers: 3,
    cleanerMs: 500,
    scrubMs: 1000,
    sendfileBytes: seed % 2 === 0 ? 1 : 2 ** 20,
  }
  await runScripted({ id: 'corruption', title: 'corruption', shape, script }, seed)
  return { violations: new Map<string, string>(), handledCount }
}

function play(
  cluster: SimCluster,
  topic: CorruptedTopic,
  { replicas, state, cutsPower, faultsPerReplica, startsLate }: Round,
  rng: Rng,
): void {
  const { world, brokers } = cluster
  const first = rng.below(2) === 0 ? brokers.indexOf(leaderOf(cluster)!) : rng.below(brokers.length)
  const victims = Array.from({ length: replicas }, (_, i) => brokers[(first + i) % brokers.length]!)
  if (state !== 'just killed') world.runFor(SETTLED_MS)
  if (state === 'stopped') topic.stopAll(victims)
  else if (state !== 'running') for (const node of victims) node.kill()
  const hit: Hits = new Map()
  // Above the recovery point, nothing shows that a file has lost its end. So one replica must keep its end.
  const kinds = KINDS.filter(
    (kind) => state !== 'just killed' || replicas === 1 || (kind !== 'truncation' && kind !== 'removal'),
  )
  for (const node of victims) {
    const batches = storedBatches(node)
    for (let i = 0; i < faultsPerReplica; i++)
      corrupt(node, batches, kinds[rng.below(kinds.length)]!, hit, rng)
  }
  for (const node of victims) {
    if (startsLate && node === victims.at(-1)) world.runFor(LATE_MS)
    node.start()
  }
  if (cutsPower) {
    world.runFor(rng.below(1500))
    victims[0]!.powerCut('random')
    victims[0]!.start()
  }
  if (rng.below(2) === 0) topic.write()
  topic.requireRepaired()
}

/** A fault that would hit the last copy is left out. @param all the node's batches before its first fault */
function corrupt(
  node: ClusterNode,
  all: readonly StoredBatch[],
  kind: (typeof KINDS)[number],
  hit: Hits,
  rng: Rng,
): void {
  const { disk } = node.machine
  const isSwapping = disk.files().some((path) => path.endsWith('.swap'))
  if (isSwapping || segmentsOf(disk).length === 0) return
  const { path, position, endPosition } = all[rng.below(all.length)]!
  if (!disk.exists(path) || disk.contentOf(path).length < endPosition) return
  const within =
    position +
    rng.below(kind === 'header-bit' ? [UNCHECKED_BYTES, HEADER_BYTES][rng.below(2)]! : endPosition - position)
  const from = kind === 'removal' ? 0 : within
  const to =
    kind === 'zeros' ? from + 4096 : kind === 'truncation' || kind === 'removal' ? Infinity : from + 1
  const offsets = all
    .filter((batch) => batch.path === path && batch.endPosition > from && batch.position < to)
    .flatMap(({ baseOffset, lastOffset }) =>
      Array.from({ length: lastOffset - baseOffset + 1 }, (_, i) => baseOffset + i),
    )
  if (offsets.some((offset) => new Set(hit.get(offset)).add(node).size === 3)) return
  for (const offset of offsets) hit.set(offset, new Set(hit.get(offset)).add(node))
  node.isDiskTouched = true
  if (kind === 'removal') disk.deleteAtRest(path)
  else if (kind === 'truncation') disk.replaceAtRest(path, (bytes) => Buffer.from(bytes.subarray(0, from)))
  else if (kind === 'zeros')
    disk.replaceAtRest(path, (bytes) =>
      Buffer.from(bytes).fill(0, Math.min(from, bytes.length), Math.min(to, bytes.length)),
    )
  else disk.flipBit(path, from, rng.below(8))
}
