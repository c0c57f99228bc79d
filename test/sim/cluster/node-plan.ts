/** The configuration of each node of a simulated cluster. */
import { type ListeningRole, nodeSettings, ONE_THREAD_SETTINGS, planRoles } from '@millrace/base'
import { type LoadedConfig, loadConfig } from '@millrace/server'
import { protocolSettings } from '../groups/protocol-plan.ts'
import { type ShareLimits, shareSettings } from '../queues/queue-plan.ts'
import type { FlushPolicy, SwarmConfig } from '../run/swarm-config.ts'
import { securedSettings } from '../security/accounts.ts'
import { type BucketConfig, bucketSettings } from '../tiering/bucket-settings.ts'

export interface NodePlan {
  readonly id: number
  /** Name of its machine. */
  readonly name: string
  readonly isController: boolean
  readonly isBroker: boolean
  readonly settings: Readonly<Record<string, string | number>>
  /** One flush policy per start, used in rotation. */
  readonly flushPolicies: readonly FlushPolicy[]
  /** One value of `shards` per start, used in rotation. */
  readonly shards: readonly number[]
  readonly shardHeapBytes?: number | undefined
  readonly hasFirewall?: boolean | undefined
}

export const DATA_FOLDER = '/data'
export const PORTS = { broker: 9092, controller: 9093 } as const

export type ClusterShape = Omit<SwarmConfig, 'load' | 'faults' | 'chaosMs' | 'tiering' | 'queues'> & {
  /** Default: share groups have the broker's own limits. */
  readonly queues?: ShareLimits
  /** Default: the brokers have no bucket. */
  readonly tiering?: BucketConfig
  /** Sets the machines of a second cluster in one world apart. Default `n`. */
  readonly machinePrefix?: string
  /** Default: the broker's own. */
  readonly producerIdExpirationMs?: number
  /** Whether a scripted scenario calls the schema registry. */
  readonly usesRegistry?: boolean
  /** Settings that only some nodes have, by node id. */
  readonly ownSettings?: ReadonlyMap<number, NodePlan['settings']>
  /** The heap that a broker divides among its state. Default: the simulator's own. */
  readonly shardHeapBytes?: number
}

export function nodePlans(shape: ClusterShape): NodePlan[] {
  const { flushPolicy, restartFlushPolicy = flushPolicy, shards = [0] } = shape
  const flushPolicies = restartFlushPolicy === flushPolicy ? [flushPolicy] : [flushPolicy, restartFlushPolicy]
  const roles = listeningRoles(shape)
  const has = (id: number, role: string): boolean =>
    roles.some((entry) => entry.id === id && entry.role === role)
  return [...new Set(roles.map(({ id }) => id))].map((id) => ({
    id,
    name: machineOf(id, shape),
    isController: has(id, 'controller'),
    isBroker: has(id, 'broker'),
    flushPolicies,
    shards: has(id, 'broker') ? shards.map((_, start) => shards[(id + start) % shards.length]!) : [0],
    settings: {
      ...common(shape),
      ...nodeSettings(roles, id),
      ...(shape.racks !== undefined && { 'broker.rack': rackOf(id, shape.racks) }),
      ...(shape.tiering !== undefined && has(id, 'broker') && bucketSettings(shape.tiering)),
      ...shape.ownSettings?.get(id),
    },
    shardHeapBytes: shape.shardHeapBytes,
    hasFirewall: shape.hasFirewall,
  }))
}

export function listeningRoles(shape: ClusterShape): ListeningRole[] {
  return planRoles(shape).map(({ id, role }) => ({
    id,
    role,
    listen: `${machineOf(id, shape)}:${PORTS[role]}`,
  }))
}

/** Loads one configuration per start. Call it before the simulation, because it reads real files. */
export function loadPlan({ settings, flushPolicies, shards }: NodePlan): Promise<LoadedConfig[]> {
  const load = (_: unknown, start: number): Promise<LoadedConfig> => {
    const entries = Object.entries({
      ...settings,
      'flush.policy': flushPolicies[start % flushPolicies.length]!,
      shards: shards[start % shards.length]!,
    })
    return loadConfig({
      isSimulated: true,
      flags: entries.map(([key, value]) => ({ key, value: String(value), origin: 'simulation' })),
    })
  }
  return Promise.all(Array.from({ length: Math.max(flushPolicies.length, shards.length) }, load))
}

/** @param position a node's id, or a client's number */
export function rackOf(position: number, racks: number): string {
  return `rack-${position % racks}`
}

function machineOf(id: number, { machinePrefix = 'n' }: ClusterShape): string {
  return `${machinePrefix}${id}`
}

function common(shape: ClusterShape): NodePlan['settings'] {
  const { timeoutFactor, segmentBytes, snapshotBytes, snapshotIntervalMs, autoJoin } = shape
  const scaled = (ms: number): string => String(Math.round(ms * timeoutFactor))
  return {
    'log.dirs': DATA_FOLDER,
    'log.dir.reserve.bytes': String(shape.reserveBytes ?? 0),
    'allow.insecure': 'true',
    ...ONE_THREAD_SETTINGS,
    ...(shape.security !== undefined && securedSettings(shape.security)),
    ...(shape.protocols !== undefined && protocolSettings(shape.protocols)),
    ...(shape.queues !== undefined && shareSettings(shape.queues)),
    'controller.quorum.fetch.timeout.ms': scaled(1000),
    'controller.quorum.election.timeout.ms': scaled(500),
    'controller.quorum.election.backoff.max.ms': scaled(300),
    'controller.quorum.request.timeout.ms': scaled(1000),
    'controller.quorum.auto.join.enable': String(autoJoin),
    'metadata.log.segment.bytes': String(segmentBytes),
    'metadata.log.max.record.bytes.between.snapshots': String(snapshotBytes),
    'metadata.log.max.snapshot.interval.ms': String(snapshotIntervalMs),
    'broker.session.timeout.ms': scaled(2000),
    'broker.heartbeat.interval.ms': scaled(400),
    'controlled.shutdown.timeout.ms': scaled(5000),
    'offsets.topic.num.partitions': '2',
    'transaction.state.log.num.partitions': '2',
    'group.initial.rebalance.delay.ms': '500',
    'initial.broker.registration.timeout.ms': '3600000',
    // Topics keep their records by default. Otherwise jumps of most wall clocks would expire acknowledged records.
    'log.retention.ms': String(shape.retentionMs ?? -1),
    ...(shape.retentionCheckMs !== undefined && {
      'log.retention.check.interval.ms': String(shape.retentionCheckMs),
    }),
    'log.scrub.enable': String(shape.scrubMs !== undefined),
    ...(shape.scrubMs !== undefined && { 'log.scrub.interval.ms': String(shape.scrubMs) }),
    ...(shape.journalBytes !== undefined && { 'log.flush.journal.bytes': String(shape.journalBytes) }),
    ...(shape.lingerMs !== undefined && { 'replica.linger.ms': String(shape.lingerMs) }),
    ...(shape.sendfileBytes !== undefined && { 'sendfile.min.bytes': String(shape.sendfileBytes) }),
    ...(shape.journalLogsMin !== undefined && {
      'log.flush.journal.min.partitions': String(shape.journalLogsMin),
    }),
    ...(shape.cleanerMs !== undefined && { 'log.cleaner.backoff.ms': String(shape.cleanerMs) }),
    ...(shape.producerIdExpirationMs !== undefined && {
      'producer.id.expiration.ms': String(shape.producerIdExpirationMs),
    }),
  }
}
