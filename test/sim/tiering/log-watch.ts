/**
 * Looks at the brokers' `Partition` objects. It copies what leaders commit into the ledger, and compares each replica's
 * start, producers and epochs with the ledger.
 */
import { BufferPool, type Offset, type ProducerId } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import { EventKind, type Incarnation, stub } from '@millrace/sim'
import { Partition } from '../../../packages/partition/src/index.ts'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { type Batch, decodeBatches } from './batch-list.ts'
import type { CommittedLog } from './committed-log.ts'
import type { Ledger } from './ledger.ts'

export interface Replica {
  readonly partition: Partition
  readonly node: ClusterNode
  readonly committed: CommittedLog
}

interface Watched extends Replica {
  readonly thread: Incarnation
  /** What it had at the last look. */
  localStart: number
  localEnd: number
  head: RemoteHead | undefined
  comparedEnd: number
}

const LOOK_MS = 200
const READ_BYTES = 2 ** 16

export class LogWatch implements Disposable {
  readonly #ledger: Ledger
  /** By machine, and then by the partition's name. */
  readonly #watched = new Map<string, Map<string, Watched>>()
  readonly #pool = new BufferPool({ maxPooledBytes: 2 ** 20 })
  readonly #unstub: () => void
  #isOver = false

  constructor(ledger: Ledger) {
    const { scheduler } = ledger.cluster.world
    this.#ledger = ledger
    const watch = (partition: Partition): void => this.#watch(partition)
    const start = Object.getOwnPropertyDescriptor(Partition.prototype, 'start')!.value as Partition['start']
    this.#unstub = stub(
      Partition.prototype,
      'start',
      function (this: Partition, carried?: Parameters<Partition['start']>[0]) {
        watch(this)
        start.call(this, carried)
      },
    )
    scheduler.afterStep.push(() => {
      for (const watched of this.#watched.get(scheduler.owner?.node ?? '')?.values() ?? [])
        this.#checkStart(watched)
    })
    this.#lookSoon()
  }

  /** The replicas that running brokers have. */
  get replicas(): Replica[] {
    return this.#live()
  }

  /** The replica that serves the partition in its newest leader epoch. */
  leaderOf(committed: CommittedLog): Replica | undefined {
    const { topic, partition: index } = committed.identity
    const leaderEpoch = this.#ledger.image?.partition(topic, index)?.leaderEpoch
    return [...this.#watched.values()]
      .flatMap((ofNode) => ofNode.get(committed.name) ?? [])
      .find((one) => this.#isLive(one) && one.partition.isLed && one.partition.leaderEpoch === leaderEpoch)
  }

  [Symbol.dispose](): void {
    this.#isOver = true
    this.#watched.clear()
    this.#unstub()
  }

  #watch(partition: Partition): void {
    const ledger = this.#ledger
    const { cluster } = ledger
    ledger.follow()
    const committed = ledger.log({ topic: partition.topic, partition: partition.index })
    if (committed?.identity.topicId !== partition.topicId) return
    const thread = cluster.world.scheduler.owner!
    const node = cluster.nodeOn(thread.node)
    const { logEndOffset } = partition.log
    const seen = { localStart: -1, localEnd: logEndOffset, head: undefined, comparedEnd: -1 }
    const watched = { partition, node, committed, thread, ...seen }
    const ofNode = this.#watched.get(node.plan.name) ?? new Map<string, Watched>()
    this.#watched.set(node.plan.name, ofNode.set(committed.name, watched))
    partition.addObserver({
      onLeadershipGained: () => this.#onLeadershipGained(watched),
      onHighWatermark: () => this.#copy(watched),
    })
  }

  #live(): Watched[] {
    return [...this.#watched.values()].flatMap((ofNode) =>
      [...ofNode.values()].filter((one) => this.#isLive(one)),
    )
  }

  #isLive({ node, thread, committed: { identity } }: Watched): boolean {
    if (node.running === null || node.isStopping || !thread.alive) return false
    const replicas = node.quorum?.image.partition(identity.topic, identity.partition)?.replicas ?? []
    return replicas.some((id) => id === node.id)
  }

  #onLeadershipGained(watched: Watched): void {
    const { partition, committed } = watched
    const { logEndOffset } = partition.log
    if (logEndOffset < committed.endOffset && this.leaderOf(committed) === watched)
      this.#violate(
        'record-is-safe',
        watched,
        `it leads with a log that ends at ${logEndOffset} of ${committed.endOffset}`,
      )
    this.#copy(watched)
  }

  #copy(watched: Watched): void {
    const { partition, committed } = watched
    while (partition.isLed && committed.endOffset < partition.highWatermark) {
      const offset = committed.endOffset as Offset
      const limits = { maxBytes: READ_BYTES, endOffset: partition.highWatermark, atLeastOneBatch: true }
      const read = partition.log.read({ ...limits, offset, pool: this.#pool })
      if (read.kind !== 'ok')
        return this.#violate('record-is-safe', watched, `offset ${offset} is ${read.kind}`)
      const batches = decodeBatches(Buffer.from(read.records))
      read.release()
      if (typeof batches === 'string' || batches[0]?.baseOffset !== offset)
        return this.#violate('record-is-safe', watched, `no sound batch begins at ${offset}`)
      for (const batch of batches) committed.commit(batch, this.#ledger.nowMs)
    }
  }

  /** A disk may lack only what the head holds, or what may be deleted. */
  #checkStart(watched: Watched): void {
    const { partition, committed, localStart: startBefore, localEnd: endBefore } = watched
    const { logStartOffset, logEndOffset } = partition.log
    const { head } = partition.image
    watched.localEnd = logEndOffset
    if (logStartOffset === startBefore && head === watched.head) return
    watched.localStart = logStartOffset
    watched.head = head
    const newest = this.#ledger.image?.partition(partition.topic, partition.index)
    if (newest === undefined || this.#ledger.log(committed.identity) !== committed) return
    if (newest.head?.isTiered === true && logStartOffset <= newest.head.endOffset) {
      if (logStartOffset > endBefore) this.#ledger.count('seeded replicas')
      return
    }
    const problem = this.#ledger.raiseStart(committed, logStartOffset)
    if (problem === null) return
    const details = `its disk begins at ${logStartOffset} and the head ends at ${newest.head?.endOffset}, but ${problem}`
    this.#violate('record-is-safe', watched, details)
  }

  #lookSoon(): void {
    this.#ledger.cluster.world.scheduler.schedule(LOOK_MS, EventKind.task, null, () => {
      if (this.#isOver) return
      for (const watched of this.#live()) this.#compare(watched)
      this.#lookSoon()
    })
  }

  /** Compares a replica in sync, if its whole log is committed. */
  #compare(watched: Watched): void {
    const { partition, committed, node } = watched
    const { log } = partition
    const isWhole = log.logEndOffset === partition.highWatermark && log.logEndOffset <= committed.endOffset
    if (!isWhole || log.logEndOffset === watched.comparedEnd || log.failure !== null || log.isTruncating)
      return
    if (committed.identity.isCompacted || !partition.image.isr.some((id) => id === node.id)) return
    watched.comparedEnd = log.logEndOffset
    const problem = producerProblem(watched) ?? epochProblem(watched)
    if (problem !== null)
      this.#violate('same-producers', watched, `at its end ${log.logEndOffset}, ${problem}`)
  }

  #violate(invariant: string, { node, committed }: Replica, details: string): void {
    this.#ledger.violate(invariant, `node ${node.id}, ${committed.name}: ${details}`)
  }
}

/** A replica must know the last batch of each producer that still has records, wherever they are. */
function producerProblem({ partition: { log }, committed }: Replica): string | null {
  const lastBatches = new Map<number, Batch>()
  for (const batch of committed.between(
    Math.max(committed.keptFrom, committed.forgottenEnd),
    log.logEndOffset,
  ))
    if (batch.producerId >= 0) lastBatches.set(batch.producerId, batch)
  for (const [id, { producerEpoch, kind, lastOffset }] of lastBatches) {
    const entry = log.producer(id as ProducerId)
    const isMarker = kind === 'commit' || kind === 'abort'
    if (entry === undefined && isMarker) continue
    const isSame =
      entry?.producerEpoch === producerEpoch &&
      entry.currentTxnFirstOffset >= 0 === (kind === 'pending') &&
      (isMarker || entry.batches.at(-1)?.lastOffset === lastOffset)
    if (!isSame)
      return `producer ${id} has a ${kind} batch at ${lastOffset}, but its state is ${JSON.stringify(entry)}`
  }
  return null
}

function epochProblem({ partition: { log }, committed }: Replica): string | null {
  for (const { lastOffset, leaderEpoch } of committed.between(log.logStartOffset, log.logEndOffset)) {
    const epoch = log.leaderEpochs.findLast(({ startOffset }) => startOffset <= lastOffset)?.epoch
    if (epoch !== leaderEpoch)
      return `offset ${lastOffset} has the leader epoch ${epoch} instead of ${leaderEpoch}`
  }
  return null
}
