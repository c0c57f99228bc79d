/**
 * Draws the cluster, the load and the kinds of faults from a seed. Each seed leaves out most features, because some
 * bugs show only when other faults are absent (swarm testing).
 */
import { type Rng, seededRng } from '@millrace/base'
import { drawShards, type ShardPlan } from '../cluster/shard-plan.ts'
import type { FaultKind } from '../fault/fault-event.ts'
import { swarmKinds } from '../fault/fault-plan.ts'
import { GRAY_FAULTS, type GrayFault } from '../fault/gray-fault.ts'
import { drawProtocols, type ProtocolPlan } from '../groups/protocol-plan.ts'
import type { QueueLoad } from '../queues/queue-plan.ts'
import type { SchemaLoad } from '../schemas/schema-load.ts'
import type { SecurityLoad } from '../security/accounts.ts'
import type { TieringLoad } from '../tiering/tiering-load.ts'
import type { TransactionLoad } from '../transactions/transaction-load.ts'

/** See `log.flush.policy`. */
export type FlushPolicy = 'commit' | 'interval' | 'os'

export interface SwarmConfig extends ShardPlan {
  readonly controllers: 1 | 3 | 5
  readonly brokers: number
  /** The first brokers are also the controllers. */
  readonly isCombined: boolean
  /** Scales the timeouts of the quorum and of broker sessions. */
  readonly timeoutFactor: number
  readonly flushPolicy: FlushPolicy
  /** The flush policy at every second start of a node. Default: `flushPolicy`. */
  readonly restartFlushPolicy?: FlushPolicy
  /** Segment size of the metadata log. */
  readonly segmentBytes: number
  readonly snapshotBytes: number
  readonly snapshotIntervalMs: number
  /** `log.dir.reserve.bytes`; default: none, as if the reserve were used up. */
  readonly reserveBytes?: number
  /** `log.flush.journal.bytes`; default: the broker's own. */
  readonly journalBytes?: number
  /** `log.flush.journal.min.partitions`. Simulated loads are light, so two flushes seldom overlap. */
  readonly journalLogsMin?: number
  /** `replica.linger.ms`. By default nothing lingers, because a simulated thread is never busy. */
  readonly lingerMs?: number
  readonly autoJoin: boolean
  readonly latencyMs: number
  readonly jitterMs: number
  /** Syncs take up to this long; one in 100 up to `syncStallMs`. */
  readonly syncMs: number
  readonly syncStallMs: number
  /** One read or write in so many is short; 0: none. */
  readonly shortOneIn: number
  /** `log.retention.ms`; default: no limit. */
  readonly retentionMs?: number
  /** `log.retention.check.interval.ms`; default: the broker's own. */
  readonly retentionCheckMs?: number
  /** `log.scrub.interval.ms`; default: nodes scrub only on request. */
  readonly scrubMs?: number
  /** `log.cleaner.backoff.ms`; default: the broker's own. */
  readonly cleanerMs?: number
  /** `sendfile.min.bytes`; default: the broker's own, which few simulated answers reach. */
  readonly sendfileBytes?: number
  /** Brokers and consumers are spread over this many racks. Default: they have none. */
  readonly racks?: number
  /** The fault of the last phase. If it is set, the first phase has such faults too. */
  readonly grayFault?: GrayFault
  /** Only in the runs of `--security`. */
  readonly security?: SecurityLoad
  readonly load: LoadConfig
  /** Only in the runs of `--transactions`. */
  readonly transactions?: TransactionLoad
  /** Only in the runs of `--schemas`. */
  readonly schemas?: SchemaLoad
  /** Only in the runs of `--queues`. */
  readonly queues?: QueueLoad
  /** Only in the runs of `--tiering`. */
  readonly tiering?: TieringLoad
  /** Absent if all group members are classic. */
  readonly protocols?: ProtocolPlan | undefined
  readonly faults: FaultConfig
  /** Length of the first phase. */
  readonly chaosMs: number
}

export interface LoadConfig {
  readonly admins: number
  readonly producers: number
  /** The number of operations of all clients together. */
  readonly operations: number
  /** How many names are used for creating and deleting topics. */
  readonly topicNames: number
  /** Topics that only producers and readers use. */
  readonly dataTopics: number
  readonly voterChanges: boolean
  /** Partitions of data topics move to other replicas, and back. */
  readonly reassignments?: boolean
  /** Data topics roll their segments often, and their records are deleted. */
  readonly deletions?: boolean
  /** Data topics keep their records for seconds only. */
  readonly expiry?: boolean
  /** The `min.insync.replicas` of data topics change. */
  readonly minimums?: boolean
  /** The flush policy of data topics or brokers changes. */
  readonly flushPolicies?: boolean
  /** Data topics get changing replication throttles (KIP-73). */
  readonly throttles?: boolean
  /** Topics with records and several replicas are deleted and made again. */
  readonly remadeTopics?: boolean
  /** Such topics are recreated right after their deletion, while producers write to them. */
  readonly remadeAtOnce?: boolean
  /** Size of a consumer group that reads all data topics. */
  readonly groupMembers?: number
  /** How many group members are started, crashed and stopped by operations. */
  readonly consumers?: number
  /** How many groups these members form. Default 1. */
  readonly consumerGroups?: number
  /** The producers' batch size, if not their default. A small one puts several batches of a partition in flight. */
  readonly batchBytesMax?: number
}

export interface FaultConfig {
  /** Kinds that this seed may have. */
  readonly kinds: readonly FaultKind[]
  /** Mean virtual time between two faults. */
  readonly everyMs: number
  /** Kills take the place of all power cuts. */
  readonly hasNoPowerCuts?: boolean
}

/** Room for one or two records. */
const SMALL_BATCH_BYTES = 100
export const FLUSH_POLICIES: readonly FlushPolicy[] = ['commit', 'interval', 'os']
const CONTROLLERS = [1, 3, 3, 3, 3, 5] as const

export function swarmConfig(seed: number): SwarmConfig {
  const rng = seededRng(seed).fork('swarm')
  const of = (label: string): Rng => rng.fork(label)
  const isSmall = of('small').below(2) === 0
  const { protocols } = drawProtocols(seed)
  const usual = loadConfig(of('load'))
  const load = protocols === undefined ? usual : withGroups(usual, of('protocol-load'))
  return {
    controllers: oneOf(of('controllers'), CONTROLLERS),
    brokers: 1 + of('brokers').below(3) + of('more-brokers').below(4),
    isCombined: of('combined').below(4) === 0,
    timeoutFactor: oneOf(of('timeouts'), [0.3, 0.5, 1, 1, 1, 2]),
    flushPolicy: flushPolicy(of('flush')),
    ...(of('restart-flush').below(6) === 0 && {
      restartFlushPolicy: oneOf(of('restart-flush-policy'), FLUSH_POLICIES),
    }),
    segmentBytes: isSmall ? 1024 + of('segment').below(8192) : 2 ** 30,
    snapshotBytes: of('snapshot').below(2) === 0 ? 2 ** 30 : 200 + of('snapshot-size').below(12_000),
    snapshotIntervalMs: of('interval').below(3) === 0 ? 1000 + of('interval-ms').below(10_000) : 3_600_000,
    autoJoin: of('auto-join').below(4) !== 0,
    latencyMs: oneOf(of('latency'), [0.1, 0.1, 1, 10]),
    jitterMs: oneOf(of('jitter'), [0.1, 0.2, 2, 20]),
    syncMs: oneOf(of('sync'), [1, 4, 4, 30]),
    syncStallMs: oneOf(of('stall'), [50, 125, 1000]),
    reserveBytes: of('reserve').below(2) === 0 ? 0 : 160_000,
    journalBytes: oneOf(of('journal'), [0, 16_384, 16_384, 32_768, 32_768, 131_072, 2 ** 25]),
    journalLogsMin: oneOf(of('journal-logs'), [1, 1, 1, 2]),
    shortOneIn: of('short').below(4) === 0 ? 20 : 0,
    ...(of('sendfile').below(3) === 0 && { sendfileBytes: oneOf(of('sendfile-bytes'), [1, 200]) }),
    ...((load.deletions || load.expiry) && { retentionCheckMs: 500 + of('retention').below(3000) }),
    ...(of('linger').below(2) === 0 && { lingerMs: oneOf(of('linger-ms'), [8, 8, 100]) }),
    ...(of('racks').below(2) === 0 && { racks: 2 + of('rack-count').below(2) }),
    ...(of('gray').below(3) === 0 && { grayFault: oneOf(of('gray-fault'), GRAY_FAULTS) }),
    ...(of('scrub').below(4) === 0 && { scrubMs: 3000 }),
    ...drawShards(seed),
    load,
    ...(protocols !== undefined && { protocols }),
    faults: faultConfig(of('faults')),
    chaosMs: 10_000 + of('chaos').below(25_000),
  }
}

function flushPolicy(rng: Rng): FlushPolicy {
  if (rng.below(4) !== 0) return 'commit'
  return rng.fork('interval').below(2) === 0 ? 'interval' : 'os'
}

function loadConfig(rng: Rng): LoadConfig {
  return {
    admins: 1 + rng.fork('admins').below(3),
    producers: rng.fork('producers').below(3),
    operations: 20 + rng.fork('operations').below(100),
    topicNames: 1 + rng.fork('names').below(8),
    dataTopics: 1 + rng.fork('data').below(2),
    voterChanges: rng.fork('voters').below(3) === 0,
    reassignments: rng.fork('reassignments').below(3) === 0,
    deletions: rng.fork('deletions').below(3) === 0,
    expiry: rng.fork('expiry').below(4) === 0,
    minimums: rng.fork('minimums').below(3) === 0,
    flushPolicies: rng.fork('flush-policies').below(3) === 0,
    throttles: rng.fork('throttles').below(4) === 0,
    remadeTopics: rng.fork('remade').below(3) === 0,
    remadeAtOnce: rng.fork('remade-at-once').below(3) === 0,
    ...(rng.fork('group').below(3) === 0 && { groupMembers: 1 + rng.fork('members').below(3) }),
    ...(rng.fork('consumers').below(2) === 0 && {
      consumers: 1 + rng.fork('consumer-count').below(5),
      consumerGroups: 1 + rng.fork('consumer-groups').below(2),
    }),
    ...(rng.fork('batches').below(2) === 0 && { batchBytesMax: SMALL_BATCH_BYTES }),
  }
}

/** Makes sure that a group has records to read, and several members. */
function withGroups(load: LoadConfig, rng: Rng): LoadConfig {
  return { ...load, producers: Math.max(1, load.producers), consumers: 3 + rng.below(3) }
}

function faultConfig(rng: Rng): FaultConfig {
  const isCalm = rng.fork('calm').below(20) === 0
  const kinds = isCalm ? [] : swarmKinds(rng)
  return { kinds, everyMs: oneOf(rng.fork('every'), [400, 1000, 2500, 5000]) }
}

function oneOf<T>(rng: Rng, choices: readonly T[]): T {
  return choices[rng.below(choices.length)]!
}
