/** Turns a cluster's state into the plan that `cluster rebalance` prints and runs, or says why there is none. Pure. */
import { plural } from '@millrace/base'
import { type BrokerShare, sharesByBroker, relativeSpread } from '../placement/shares.ts'
import { findUnplaceablePartition, type PlannedMove, planRebalance } from '../placement/plan.ts'
import type { PlacedBroker, Placement } from '../placement/layout.ts'
import { OperationError } from '../operation-error.ts'
import { brokerList } from '../phrases.ts'
import { withMovesApplied, formatPartitionNames, toPlacedBroker } from './cluster-state.ts'
import type { ClusterState, PartitionState } from './cluster-state.ts'

/** The plan, in the shape that `cluster rebalance` prints as JSON. */
export interface RebalancePlan {
  readonly brokers: readonly BrokerChange[]
  /** The moves in start order, including those already in progress. */
  readonly moves: readonly Move[]
  readonly alreadyMoving: number
  readonly replicasToCopy: number
  readonly bytesToCopy: number
  readonly leaderChanges: number
  readonly warnings: readonly string[]
}

type Move = PlannedMove & Pick<PartitionState, 'tailBytes'>

interface BrokerChange {
  readonly nodeId: number
  readonly rack: string | null
  /** The broker's current load. Here `leaders` counts actual leaders, not preferred leaders. */
  readonly before: BrokerShare
  readonly after: BrokerShare
}

const EMPTY_SHARE: BrokerShare = { replicas: 0, leaders: 0, bytes: 0 }
const SPREAD_MAX = 0.1
/** An imbalance gets no warning if every broker holds less than this. */
const IMBALANCE_WARNING_BYTES = 100_000

/**
 * @param wanted the brokers that shall hold replicas, even if they are cordoned now; undefined for all
 * @throws OperationError BROKERS_DOWN, TOO_FEW_BROKERS, PARTITIONS_WITHOUT_LEADER
 */
export function buildRebalancePlan(
  state: ClusterState,
  wanted: readonly number[] | undefined,
  planner: (placement: Placement) => PlannedMove[] = planRebalance,
): RebalancePlan {
  const brokers = selectTargetBrokers(state, wanted)
  requireMovable(brokers, state.partitions)
  const start = state.partitions.map((each) =>
    isMovingToDrainedBroker(each, brokers) ? { ...each, replicas: each.before } : each,
  )
  const partitions = withMovesApplied(start, planner({ brokers, partitions: start }))
  const closed = brokers.filter(({ isClosed }) => isClosed).map(({ id }) => id)
  const full = closed.filter((id) => state.brokers.some((each) => each.nodeId === id && each.isDiskFull))
  // A move whose target replicas include a broker with a full disk goes last. It can finish only after other moves have freed
  // space on that disk.
  const waitsForRoom = ({ replicas }: PartitionState): number =>
    Number(replicas.some((id) => full.includes(id)))
  const moves = partitions
    .filter((each) => each.isMoving || each.replicas.some((id, at) => id !== each.before[at]))
    .toSorted((a, b) => waitsForRoom(a) - waitsForRoom(b) || Number(b.isMoving) - Number(a.isMoving))
  const after = sharesByBroker({
    brokers,
    partitions: partitions.map((each) => (full.includes(each.replicas[0]!) ? withLeaderFirst(each) : each)),
  })
  return {
    brokers: brokerChanges(state, brokers, after),
    moves: moves.map(({ topic, partition, replicas, before, bytes, tailBytes }) => ({
      topic,
      partition,
      replicas,
      before,
      bytes,
      ...(tailBytes !== undefined && { tailBytes }),
    })),
    alreadyMoving: moves.filter(({ isMoving }) => isMoving).length,
    replicasToCopy: moves.reduce((sum, move) => sum + countNewReplicas(move), 0),
    bytesToCopy: moves.reduce((sum, move) => sum + copiedBytesOf(move), 0),
    leaderChanges: partitionsNeedingElection({ ...state, partitions }).length,
    warnings: collectWarnings(brokers, full, [...after.values()]),
  }
}

export function copiedBytesOf(move: Move): number {
  return countNewReplicas(move) * (move.tailBytes ?? move.bytes)
}

function countNewReplicas({ replicas, before }: PlannedMove): number {
  return replicas.filter((id) => !before.includes(id)).length
}

/** Returns the partitions not led by their preferred leader, except where that broker's disk is full. */
export function partitionsNeedingElection({ brokers, partitions }: ClusterState): PartitionState[] {
  const full = new Set<number>(brokers.filter(({ isDiskFull }) => isDiskFull).map(({ nodeId }) => nodeId))
  return partitions.filter(({ leader, replicas }) => leader !== replicas[0] && !full.has(replicas[0]!))
}

function withLeaderFirst(partition: PartitionState): PartitionState {
  const { replicas, leader } = partition
  return { ...partition, replicas: replicas.toSorted((a, b) => Number(b === leader) - Number(a === leader)) }
}

/**
 * Whether an ongoing reassignment is moving a replica onto a broker that is to be drained. If so, the plan ignores that
 * reassignment and starts from the partition's original replicas.
 */
function isMovingToDrainedBroker(
  { replicas, before }: PartitionState,
  brokers: readonly PlacedBroker[],
): boolean {
  const isUnwanted = (id: number): boolean =>
    !before.includes(id) && !brokers.some((broker) => broker.id === id)
  return replicas.length === before.length && replicas.some(isUnwanted)
}

function selectTargetBrokers(
  { brokers, silent, partitions }: ClusterState,
  wanted?: readonly number[],
): PlacedBroker[] {
  const running = brokers
    .filter(({ isFenced }) => !isFenced)
    .map((broker) => toPlacedBroker(wanted === undefined ? broker : { ...broker, isCordoned: false }))
  const runningIds = running.map(({ id }) => id)
  const ids = new Set(wanted ?? [...runningIds, ...partitions.flatMap(({ replicas }) => replicas)])
  const down = [...ids].filter((id) => !runningIds.includes(id) || silent.includes(id))
  if (down.length === 0) return running.filter(({ id }) => ids.has(id))
  const others = [...ids].filter((id) => !down.includes(id)).toSorted((a, b) => a - b)
  const [is, it] = down.length === 1 ? ['is', 'it'] : ['are', 'them']
  throw new OperationError(
    'BROKERS_DOWN',
    `${brokerList(down)} ${is} not up`,
    others.length === 0
      ? 'Name brokers from `millrace broker list`.'
      : `Start ${it}, or do without ${it}: --brokers ${others.join(',')} puts all replicas on the others.`,
  )
}

function requireMovable(brokers: readonly PlacedBroker[], partitions: readonly PartitionState[]): void {
  const unplaceable = findUnplaceablePartition({ brokers, partitions })
  if (unplaceable !== undefined) {
    const open = brokers.filter(({ isClosed }) => !isClosed).length
    throw new OperationError(
      'TOO_FEW_BROKERS',
      `topic ${unplaceable.topic} has ${plural(unplaceable.replicas.length, 'replica')}, but only ${plural(open, 'broker')} ${open < brokers.length ? 'with free disk space ' : ''}would be left`,
      'Keep more brokers, or cordon the others and give the topic fewer replicas with `millrace partition reassign --replication-factor`.',
    )
  }
  const leaderless = partitions.filter(({ leader }) => leader < 0)
  if (leaderless.length === 0) return
  throw new OperationError(
    'PARTITIONS_WITHOUT_LEADER',
    `${plural(leaderless.length, 'partition')} can't be copied without a leader: ${formatPartitionNames(leaderless)}`,
    'Start a broker that has them: `millrace partition list --leaderless` shows their replicas.',
  )
}

function brokerChanges(
  state: ClusterState,
  brokers: readonly PlacedBroker[],
  after: ReadonlyMap<number, BrokerShare>,
): BrokerChange[] {
  const partitions = state.partitions.map((partition) => ({ ...partition, replicas: partition.before }))
  const led = Map.groupBy(partitions, ({ leader }) => leader)
  return [...sharesByBroker({ brokers, partitions })]
    .toSorted(([a], [b]) => a - b)
    .map(([nodeId, share]) => ({
      nodeId,
      rack: state.brokers.find((broker) => broker.nodeId === nodeId)?.rack || null,
      before: { ...share, leaders: led.get(nodeId)?.length ?? 0 },
      after: after.get(nodeId) ?? EMPTY_SHARE,
    }))
}

function collectWarnings(
  brokers: readonly PlacedBroker[],
  full: readonly number[],
  shares: readonly BrokerShare[],
): string[] {
  const warnings: string[] = []
  const racks = Map.groupBy(brokers, ({ rack }) => rack)
  const rackless = racks.get(null)?.map(({ id }) => id)
  if (rackless !== undefined && racks.size > 1)
    warnings.push(`broker.rack is not set on ${brokerList(rackless)}. Brokers without it count as one rack.`)
  const cordoned = brokers.filter(({ id, isClosed }) => isClosed && !full.includes(id)).map(({ id }) => id)
  if (cordoned.length > 0)
    warnings.push(
      `a cordon keeps new replicas off ${brokerList(cordoned)}. \`millrace broker uncordon ${cordoned.join(',')}\` lifts it.`,
    )
  if (full.length > 0)
    warnings.push(`the disk is full on ${brokerList(full)}, so no replicas or leaders move there.`)
  if (cordoned.length + full.length > 0) return warnings
  const bytes = shares.map((share) => share.bytes)
  if (relativeSpread(bytes) > SPREAD_MAX && Math.max(...bytes) >= IMBALANCE_WARNING_BYTES) {
    const reason =
      relativeSpread([...racks.values()].map(({ length }) => length)) > 0
        ? 'Replicas stay in separate racks, and the racks have different numbers of brokers.'
        : 'The partitions are too few or too large to get closer: give the largest topics more partitions.'
    warnings.push(`brokers still differ by ${Math.ceil(100 * relativeSpread(bytes))} % in bytes. ${reason}`)
  }
  const leaders = shares.map((share) => share.leaders)
  const gap = Math.max(...leaders) - Math.min(...leaders)
  if (gap > 1)
    warnings.push(
      `brokers still differ by ${gap} in leaders. A broker can lead only what it holds, and balancing bytes has priority.`,
    )
  return warnings
}
