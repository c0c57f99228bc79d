/**
 * Compares what each running replica knows of transactions with a recomputation from its files. Clients can ask only
 * leaders, so this looks at the brokers' `Partition` objects, which it collects as they start.
 *
 * Recovery stops at corruption, such as a torn write. The files may have intact batches from there on, and a repair adds
 * more. The log neither serves them nor has to know them until it is recovered again.
 */
import type { TopicPartition } from '@millrace/client'
import { EventKind, type Incarnation, SimulatedStop } from '@millrace/sim'
import { Partition } from '../../../packages/partition/src/index.ts'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { DATA_FOLDER } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { type LoggedTransaction, loggedTransactions } from '../invariant/logged-transactions.ts'
import { firstLossMs } from '../invariant/lost-records.ts'
import { batchesOf } from '../invariant/replica-files.ts'
import { DecisionWatch } from './decision-watch.ts'
import { TRANSACTIONS_TOPIC } from './topics.ts'

interface Watched {
  readonly partition: Partition
  readonly node: ClusterNode
  readonly thread: Incarnation
  /** Its offsets at the last comparison. */
  seen: string
}

const LOOK_MS = 200
/** Files of a log that is being replaced. */
const IN_FLUX = /\.(swap|renamed)$/

export class ReplicaWatch implements Disposable {
  readonly #cluster: SimCluster
  /** By broker and partition. A replica that has moved away is closed, so a newer one replaces it, even if that one dies. */
  readonly #watched = new Map<string, Watched>()
  readonly #decisions = new DecisionWatch()
  readonly #onOwnAppend: (node: ClusterNode) => void
  readonly #start = Object.getOwnPropertyDescriptor(Partition.prototype, 'start')!

  /** @param onOwnAppend called before a broker writes a marker or a transaction coordinator's records */
  constructor(cluster: SimCluster, onOwnAppend: (node: ClusterNode) => void) {
    this.#cluster = cluster
    this.#onOwnAppend = onOwnAppend
    const watch = (partition: Partition): void => this.#watch(partition)
    const start = this.#start.value as Partition['start']
    Partition.prototype.start = function (this: Partition, carried?: Parameters<Partition['start']>[0]) {
      watch(this)
      start.call(this, carried)
    }
    this.#lookSoon()
  }

  /** The partitions that running brokers lead. */
  leaders(): Partition[] {
    return this.#live()
      .map(({ partition }) => partition)
      .filter(({ isLed }) => isLed)
  }

  /** The partition of the coordinators' topic that has the producer's records; undefined if none ever had any. */
  coordinatorOf(producerId: number): TopicPartition | undefined {
    const partition = this.#decisions.coordinators.get(producerId)
    return partition === undefined ? undefined : { topic: TRANSACTIONS_TOPIC, partition }
  }

  [Symbol.dispose](): void {
    Object.defineProperty(Partition.prototype, 'start', this.#start)
  }

  #watch(partition: Partition): void {
    const { world, checks } = this.#cluster
    const thread = world.scheduler.owner!
    const node = this.#cluster.nodeOn(thread.node)
    this.#watched.set(`${node.id} ${nameOf(partition)}`, { partition, node, thread, seen: '' })
    this.#decisions.onStarted(partition)
    const { own } = partition
    const [append, appendMarker] = [own.append.bind(own), own.appendMarker.bind(own)]
    own.append = (batch, onWritten) => {
      this.#decisions.onBatch(partition, batch)
      if (partition.topic === TRANSACTIONS_TOPIC) this.#onOwnAppend(node)
      return append(batch, onWritten)
    }
    own.appendMarker = (marker, onWritten) => {
      const coordinator = this.coordinatorOf(marker.producerId)
      const mayHaveLost = coordinator !== undefined && firstLossMs(this.#cluster, coordinator) < Infinity
      const problem = mayHaveLost ? null : this.#decisions.problemOf(marker)
      if (problem !== null) checks.violate('marker-after-decision', `${nameOf(partition)}: ${problem}`)
      this.#onOwnAppend(node)
      return appendMarker(marker, onWritten)
    }
  }

  #live(): Watched[] {
    return [...this.#watched.values()].filter(({ partition, node, thread }) => {
      if (!thread.alive) return false
      const replicas = node.quorum?.image.partition(partition.topic, partition.index)?.replicas ?? []
      return node.running !== null && !node.isStopping && replicas.some((id) => id === node.id)
    })
  }

  #lookSoon(): void {
    this.#cluster.world.scheduler.schedule(LOOK_MS, EventKind.task, null, () => {
      try {
        for (const watched of this.#live()) if (!watched.node.isDiskTouched) this.#compare(watched)
      } catch (error) {
        // The log reads its aborted transactions through the node's disk, which sets off a power cut that is due.
        if (!(error instanceof SimulatedStop)) throw error
      }
      this.#lookSoon()
    })
  }

  #compare(watched: Watched): void {
    const { partition, node } = watched
    const { log, highWatermark, leaderEpoch } = partition
    if (log.failure !== null || log.isTruncating) return
    const state = [log.logStartOffset, highWatermark, log.logEndOffset, log.sizeBytes, leaderEpoch].join()
    if (state === watched.seen) return
    const { disk } = node.machine
    const files = disk.files().filter((path) => path.startsWith(`${DATA_FOLDER}/${nameOf(partition)}/`))
    if (files.length === 0 || files.some((path) => IN_FLUX.test(path))) return
    watched.seen = state
    const logged = loggedTransactions(batchesOf(disk, nameOf(partition), log.logStartOffset))
    const violate = (invariant: string, problem: string | null): void => {
      if (problem === null) return
      this.#cluster.checks.violate(invariant, `node ${node.id}, ${nameOf(partition)}: ${problem}`)
    }
    if (log.corruption !== null && !node.hasLostPower)
      violate('last-stable-offset', `the log is corrupt at ${log.corruption.offset}, without a power cut`)
    violate('last-stable-offset', stableOffsetProblem(partition, logged))
    violate('aborted-list', abortedListProblem(partition, logged))
  }
}

function nameOf({ topic, index }: Partition): string {
  return `${topic}-${index}`
}

/** A `read_committed` consumer gets only batches below this offset. */
function committedReadEnd({ log, lastStableOffset }: Partition): number {
  return Math.min(lastStableOffset, log.corruption?.offset ?? Infinity)
}

export function stableOffsetProblem(
  partition: Partition,
  logged: readonly LoggedTransaction[],
): string | null {
  const { highWatermark, lastStableOffset, log } = partition
  const heldBy = (markersFrom: number): number =>
    logged
      .filter(({ markerOffset }) => markerOffset >= markersFrom)
      .reduce((least, { batchOffsets }) => Math.min(least, batchOffsets[0] ?? Infinity), highWatermark)
  // A corrupt log may not know later markers, so it only must not serve an open transaction.
  if (log.corruption !== null && committedReadEnd(partition) <= heldBy(Infinity)) return null
  // After a restart, the high watermark may be below markers that the replica knows to be committed.
  const isExact = (partition.isLed && partition.isHighWatermarkCurrent) || highWatermark === log.logEndOffset
  const floor = Math.min(log.logStartOffset, highWatermark)
  const expected = Math.max(floor, heldBy(isExact ? highWatermark : Infinity))
  // A transaction still holds readers up if its first records were deleted.
  const mayBeLower = !isExact || lastStableOffset <= log.logStartOffset
  if (lastStableOffset === expected || (lastStableOffset < expected && mayBeLower)) return null
  return `the last stable offset is ${lastStableOffset}, but the log gives ${expected} at the high watermark ${highWatermark}`
}

export function abortedListProblem(
  partition: Partition,
  logged: readonly LoggedTransaction[],
): string | null {
  const { log } = partition
  const listed = log.abortedTransactions(log.logStartOffset, Infinity)
  for (const { producerId, lastOffset } of listed) {
    const ended = logged.find(({ markerOffset }) => markerOffset === lastOffset)
    if (ended?.producerId !== producerId || !ended.isAborted)
      return `an abort of producer ${producerId} is listed at ${lastOffset}, where the log has none`
  }
  for (const { producerId, batchOffsets, markerOffset, isAborted } of logged) {
    const mayBeUnknown = log.corruption !== null && markerOffset >= log.corruption.offset
    const ofProducer = listed.filter((entry) => entry.producerId === producerId)
    for (const offset of batchOffsets) {
      if (mayBeUnknown && offset >= committedReadEnd(partition)) break
      if (ofProducer.some((entry) => entry.firstOffset <= offset && offset < entry.lastOffset) !== isAborted)
        return `the batch at ${offset} is ${isAborted ? 'aborted, but not listed' : 'listed, but not aborted'}`
    }
  }
  return null
}
