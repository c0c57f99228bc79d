/**
 * Draws the operations on topics other than reads and writes: deleting records, changing settings, and deleting and
 * recreating topics. Each operation has its own random stream.
 */
import type { Rng } from '@millrace/base'
import { FLUSH_POLICIES, type LoadConfig } from '../run/swarm-config.ts'
import { adminNames, DATA_PARTITIONS, dataTopic, producerNames, START_MS } from './names.ts'
import { FLUSH_KEYS, type Operation, RETENTION_KEY } from './operation.ts'
import type { WorkloadTargets } from './workload-plan.ts'

type Unnumbered<T> = T extends Operation ? Omit<T, 'id'> : never
type Life = Unnumbered<Operation>

const DELETIONS = 8
const MINIMUMS = 8
const FLUSH_CHANGES = 8
const THROTTLES = 6
/** High enough for a lagging replica to catch up in seconds: all records together are a few thousand bytes. */
const THROTTLED_BYTES_MIN = 500
const REMADE_TOPICS = 2
/** Operations for each recreated topic. */
const STEPS = 14
const REMADE_AT_ONCE = 8
const FILLS_MEANWHILE = 8
const MEANWHILE_MS = 200
const KEPT_MAX = 8
const REPLICAS_MAX = 3

/** Settings with which segments roll quickly, and dropped files are deleted soon. */
export function rollingConfigs(rng: Rng, { expiry }: LoadConfig): Readonly<Record<string, string>> {
  return {
    'segment.ms': String(100 + rng.below(4000)),
    'file.delete.delay.ms': String(rng.below(2000)),
    ...(expiry && { [RETENTION_KEY]: String(1000 + rng.fork('expiry').below(20_000)) }),
  }
}

/** Half of the topics use their brokers' policy. */
export function firstFlushPolicy(rng: Rng): Readonly<Record<string, string>> {
  return rng.below(2) === 0 ? {} : { [FLUSH_KEYS.topic]: FLUSH_POLICIES[rng.below(FLUSH_POLICIES.length)]! }
}

/** @param factors replication factor of each data topic */
export function topicLives(rng: Rng, targets: WorkloadTargets, factors: readonly number[]): Life[] {
  const { load, chaosMs } = targets
  const client = adminNames(load)[0]!
  const lives: Life[] = []
  const atMs = (draw: Rng): number => START_MS + draw.fork('at').below(chaosMs - START_MS)
  for (let i = 0; load.deletions === true && factors.length > 0 && i < DELETIONS; i += 1) {
    const draw = rng.fork(`deletion/${i}`)
    const topic = dataTopic(draw.below(factors.length))
    const partition = draw.below(DATA_PARTITIONS)
    lives.push({
      kind: 'delete-records',
      atMs: atMs(draw),
      client,
      topic,
      partition,
      keep: draw.below(KEPT_MAX),
    })
  }
  for (let i = 0; load.minimums === true && factors.length > 0 && i < MINIMUMS; i += 1) {
    const draw = rng.fork(`minimum/${i}`)
    const topic = draw.below(factors.length)
    const replicas = 1 + draw.below(factors[topic]!)
    lives.push({ kind: 'minimum', atMs: atMs(draw), client, topic: dataTopic(topic), replicas })
  }
  for (let i = 0; load.flushPolicies === true && factors.length > 0 && i < FLUSH_CHANGES; i += 1) {
    const draw = rng.fork(`flush-policy/${i}`)
    lives.push({
      kind: 'flush-policy',
      atMs: atMs(draw),
      client,
      ...flushPolicyChange(draw, targets, factors),
    })
  }
  for (let i = 0; load.throttles === true && factors.length > 0 && i < THROTTLES; i += 1) {
    const draw = rng.fork(`throttle/${i}`)
    const topic = dataTopic(draw.below(factors.length))
    const side = draw.below(2) === 0 ? 'leader' : 'follower'
    const bytesPerSecond = draw.below(4) === 0 ? null : THROTTLED_BYTES_MIN + draw.below(4000)
    lives.push({ kind: 'throttle', atMs: atMs(draw), client, topic, side, bytesPerSecond })
  }
  for (let i = 0; load.remadeTopics === true && i < REMADE_TOPICS * STEPS; i += 1) {
    const draw = rng.fork(`remade/${i}`)
    lives.push({ atMs: atMs(draw), ...remaking(draw, i, targets, client) })
  }
  for (let i = 0; load.remadeAtOnce === true && i < REMADE_AT_ONCE; i += 1) {
    const draw = rng.fork(`remade-at-once/${i}`)
    lives.push(...remakingAtOnce(draw, i, atMs(draw), targets, client))
  }
  return lives
}

/** Usually changes a topic's policy; otherwise that of one broker or all. */
function flushPolicyChange(rng: Rng, { brokers }: WorkloadTargets, factors: readonly number[]) {
  const value = [...FLUSH_POLICIES, null][rng.below(FLUSH_POLICIES.length + 1)]!
  if (rng.below(3) > 0) return { of: 'topic', name: dataTopic(rng.below(factors.length)), value } as const
  const broker = rng.below(brokers + 1)
  return { of: 'broker', name: broker === 0 ? '' : String(broker), value } as const
}

/** Creates, fills or deletes a topic in random order. The cluster refuses what is impossible at that moment. */
function remaking(rng: Rng, step: number, { load, brokers }: WorkloadTargets, admin: string) {
  const topic = `again${step % REMADE_TOPICS}`
  const kind = rng.below(7)
  if (kind < 1) return { kind: 'delete', client: admin, topic } as const
  if (kind < 3) {
    const replicas = 1 + rng.below(Math.min(REPLICAS_MAX, brokers))
    return { kind: 'create', client: admin, topic, partitions: 1, replicas } as const
  }
  const client = producerNames(load)[0] ?? admin
  return { kind: 'fill', client, topic, values: [`fill ${step}.0`, `fill ${step}.1`] } as const
}

/** Deletes and recreates a topic amid writes. The second `create` is for the case that the deletion is slow. */
function remakingAtOnce(
  rng: Rng,
  round: number,
  startMs: number,
  targets: WorkloadTargets,
  admin: string,
): Life[] {
  const { load, brokers } = targets
  const topic = `again${round % REMADE_TOPICS}`
  const replicas = 1 + rng.below(Math.min(REPLICAS_MAX, brokers))
  const writers = producerNames(load)
  const deletedMs = startMs + rng.below(MEANWHILE_MS)
  const create = { kind: 'create', client: admin, topic, partitions: 1, replicas } as const
  const fills = Array.from({ length: FILLS_MEANWHILE }, (_, i): Life => {
    const client = writers[i % writers.length] ?? admin
    const atMs = startMs + rng.below(2 * MEANWHILE_MS)
    return { kind: 'fill', atMs, client, topic, values: [`again ${round}.${i}`] }
  })
  return [
    { kind: 'delete', atMs: deletedMs, client: admin, topic },
    { ...create, atMs: deletedMs + 1 + rng.below(20) },
    { ...create, atMs: deletedMs + MEANWHILE_MS / 2 },
    ...fills,
  ]
}
