/** The checks of a cluster after its faults: it must work without its bucket, catch up, and serve all it has. */
import { type Env, NO_NODE, type Offset, type Uuid } from '@millrace/base'
import { Admin, Cluster, type IsolationLevel, MillraceError } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import type { SimNode } from '@millrace/sim'
import { pause } from '../../rig/transactions/transactor.ts'
import { PORTS, rackOf } from '../cluster/node-plan.ts'
import { awaitRest } from '../run/liveness.ts'
import { judgeCut } from './backup-judge.ts'
import { latin1, type PlainRecord, tableDifference, tableOf } from './batch-list.ts'
import { reporter } from './bucket-watch.ts'
import type { CommittedLog } from './committed-log.ts'
import type { LogWatch } from './log-watch.ts'
import { Operator, type OperatorOptions } from './operator.ts'
import { BOUNDED, OFFSETS_TOPIC, PASSING } from './topics.ts'

export interface ExaminationOptions extends OperatorOptions {
  readonly watch: LogWatch
  readonly machine: SimNode
  readonly isBackedUp: boolean
}

const LIMIT_MS = 90_000
const LOOK_MS = 250
/** A fetch that has records of one partition must not wait much longer than this for another. */
const WAIT_MS = 500
const SLACK_MS = 2500
const FETCH_TRIES = 3

export class Examination {
  readonly #options: ExaminationOptions

  constructor(options: ExaminationOptions) {
    this.#options = options
  }

  /** @throws Violation */
  run(): void {
    const { ledger, isBackedUp } = this.#options
    const { world } = ledger.cluster
    awaitRest(ledger.cluster, { pending: [] })
    this.#electWhereEmpty()
    this.#await('liveness', () => this.#unserved())
    this.#await('transaction-ends', () => this.#openTransaction())
    world.bucket.injectFault({ kind: 'hanging' })
    this.#perform('works-without-bucket', (env) => this.#useWithoutBucket(env))
    world.bucket.heal()
    if (isBackedUp) this.#perform('catches-up', (env) => this.#backUp(env))
    this.#await('catches-up', () => this.#backlog())
    const keys = world.bucket.keys()
    this.#await('no-orphans', () => this.#orphanAmong(keys))
    this.#await('transaction-ends', () => this.#openTransaction())
    reporter(
      ledger,
      'at the end',
    )(
      judgeCut(
        ledger,
        ledger.logs,
        (log) => log.endOffset,
        (log) => log.highestStart,
      ),
    )
    this.#perform('same-records', (env) => this.#readAll(env))
    ledger.count('examined clusters')
  }

  /**
   * A partition may be created while only one of its brokers is unfenced. If that one then returns with a new disk, the
   * controller can't know that nothing was committed, and waits for an operator.
   */
  #electWhereEmpty(): void {
    const { image, logs, cluster } = this.#options.ledger
    const waiting = logs.flatMap(({ identity: { topic, partition }, endOffset }) => {
      const { leader, isr, eligibleLeaderReplicas, lastKnownElr } = image!.partition(topic, partition)!
      const candidates = [...isr, ...eligibleLeaderReplicas, ...lastKnownElr]
      const isWiped = candidates.length > 0 && candidates.every((id) => cluster.node(id).isDiskTouched)
      return leader === NO_NODE && isWiped && endOffset === 0 ? [{ topic, partition }] : []
    })
    if (waiting.length === 0) return
    for (const { topic } of waiting) cluster.checks.image.allowUncleanElection(topic)
    this.#perform('liveness', async (env) => {
      await using admin = new Admin({ env, bootstrap: cluster.bootstrap })
      await admin.electLeaders('unclean', waiting)
    })
  }

  #unserved(): string | null {
    const { ledger, watch } = this.#options
    for (const log of ledger.logs) {
      const leader = watch.leaderOf(log)?.partition
      if (leader === undefined) return `no broker serves ${log.name}`
      const { isr, replicas, addingReplicas, removingReplicas } = leader.image
      if (isr.length < replicas.length || addingReplicas.length + removingReplicas.length > 0)
        return `${log.name} has ${isr.join()} of ${replicas.join()} in sync`
    }
    return null
  }

  #openTransaction(): string | null {
    const { ledger, watch } = this.#options
    for (const log of ledger.logs) {
      const open = log.batches.find((batch) => batch.kind === 'pending' && log.markerOf(batch) === undefined)
      const leader = watch.leaderOf(log)?.partition
      if (open !== undefined && open.baseOffset >= log.keptFrom)
        return `${log.name} has no marker for the batch at ${open.baseOffset}`
      if (leader === undefined || leader.lastStableOffset < leader.log.logEndOffset)
        return `${log.name} is stable only up to ${leader?.lastStableOffset} of ${log.endOffset}`
    }
    return null
  }

  /** Writes to each partition, and reads that record in one fetch with the oldest ones of the leader's other partitions. */
  async #useWithoutBucket(env: Env): Promise<void> {
    const { ledger, watch } = this.#options
    const options = { env, bootstrap: ledger.cluster.bootstrap, allowAutoTopicCreation: false }
    await using producer = new Producer(options)
    const client = new Cluster(options)
    // A clogged link may still hold the deletion of a passing topic.
    const logs = this.#userLogs.filter(({ identity }) => !identity.topic.startsWith(PASSING))
    const probe = async (log: CommittedLog, tries = 1): Promise<void> => {
      const { topic, partition } = log.identity
      const { offset } = await producer.send(topic, { partition, key: 'probe', value: 'probe' })
      const node = watch.leaderOf(log)?.node
      if (node === undefined) return
      const others = logs.filter(
        (other) => other.identity.topic !== topic && watch.leaderOf(other)?.node === node,
      )
      const topics = [
        ...others.slice(0, 1).map((other) => fetchOf(other, other.highestStart)),
        fetchOf(log, offset),
      ]
      const request = { maxWaitMs: WAIT_MS, minBytes: 1, topics }
      const askedMs = ledger.nowMs
      const { responses } = await client.request(
        { host: node.plan.name, port: PORTS.broker },
        'Fetch',
        request,
      )
      const { records, errorCode } = responses.at(-1)!.partitions[0]!
      const isOnDisk = offset >= (watch.leaderOf(log)?.partition.log.logStartOffset ?? Infinity)
      const tookMs = ledger.nowMs - askedMs
      // An error of the other partition ends the fetch at once, perhaps before the record can be read.
      const isStarved = errorCode === 0 && isOnDisk && records?.length === 0 && tookMs >= WAIT_MS
      const isLate = tookMs > WAIT_MS + SLACK_MS
      // If the record leaves the page cache while the other partition is loaded, it is left to the next fetch.
      const hasOtherRecords = (responses[0]!.partitions[0]!.records?.length ?? 0) > 0
      if (isStarved && !isLate && hasOtherRecords && tries < FETCH_TRIES) return probe(log, tries + 1)
      if (isStarved || isLate)
        ledger.violate(
          'works-without-bucket',
          `a fetch of ${log.name} gave ${records?.length} bytes after ${tookMs} ms`,
        )
    }
    await Promise.all(logs.map((log) => probe(log)))
    client.close()
  }

  async #backUp(env: Env): Promise<void> {
    const { ledger } = this.#options
    const operator = new Operator(env, this.#options)
    const endMs = ledger.nowMs + LIMIT_MS / 2
    for (let problem; (problem = await operator.backUp(false)) !== null; await pause(env, LOOK_MS))
      if (ledger.nowMs > endMs) return ledger.violate('catches-up', `no backup succeeds: ${problem}`)
  }

  /** Tiered partitions must be uploaded to their ends, and must then leave the disks. */
  #backlog(): string | null {
    for (const { partition, committed, node } of this.#options.watch.replicas) {
      const configs = this.#options.ledger.image!.configs.forTopic(partition.topic)
      if (configs.get('remote.storage.enable') !== 'true') continue
      const { head } = partition.image
      const uploadedEnd = Math.max(head?.endOffset ?? 0, committed.highestStart)
      if (uploadedEnd < committed.endOffset)
        return `${committed.name} is uploaded up to ${uploadedEnd} of ${committed.endOffset}: ${JSON.stringify(partition.remote?.status())}`
      if (partition.topic !== BOUNDED && partition.log.segmentCount > 2)
        return `node ${node.id} keeps ${partition.log.segmentCount} segments of ${committed.name}`
    }
    return null
  }

  #orphanAmong(keys: readonly string[]): string | null {
    const { ledger, bucket } = this.#options
    const isThere = (key: string): boolean => ledger.cluster.world.bucket.contentOf(key) !== undefined
    const orphan = keys.find((key) => isThere(key) && bucket.isGarbage(key))
    return orphan === undefined ? null : `nothing needs ${orphan}`
  }

  async #readAll(env: Env): Promise<void> {
    const { ledger } = this.#options
    const options = { env, bootstrap: ledger.cluster.bootstrap }
    await Promise.all([this.#read(env, 'read_committed'), this.#read(env, 'read_uncommitted')])
    await using admin = new Admin(options)
    for (const [group, positions] of Map.groupBy(
      ledger.positions(({ endOffset }) => endOffset),
      (one) => one.group,
    )) {
      const told = await admin.listGroupOffsets(group)
      for (const { topic, partition, offset } of positions) {
        const found = told.find((one) => one.topic === topic && one.partition === partition)?.offset
        if (found !== offset)
          ledger.violate(
            'last-values',
            `${group} is at ${found} of ${topic}-${partition} instead of ${offset}`,
          )
      }
    }
  }

  /** Reads everything with the real consumer. */
  async #read(env: Env, isolationLevel: IsolationLevel): Promise<void> {
    const { ledger } = this.#options
    const isCommittedOnly = isolationLevel === 'read_committed'
    const { bootstrap } = ledger.cluster
    // If the brokers have racks, it may be sent to a follower, which can't read from the bucket.
    const rack = rackOf(Number(isCommittedOnly), 2)
    await using consumer = new Consumer({ env, bootstrap, isolationLevel, rack, offsetReset: 'earliest' })
    const logs = this.#userLogs.filter(({ identity }) => isCommittedOnly || !identity.isCompacted)
    const reads = new Map(logs.map((log) => [log, [] as Omit<PlainRecord, 'timestamp'>[]]))
    const assignments = logs.map(
      ({ identity: { topic, partition } }) => ({ topic, partition, from: 'earliest', until: 'end' }) as const,
    )
    for await (const message of consumer.assign(assignments)) {
      const { offset, key, value } = message
      reads.get(ledger.log(message)!)!.push({ offset, key: latin1(key), value: latin1(value) })
    }
    for (const [log, read] of reads) {
      const expected = log.records(log.keptFrom, log.endOffset, isCommittedOnly)
      const kept = read.filter(({ offset }) => offset >= log.keptFrom)
      const { isCompacted } = log.identity
      const [found, due] = isCompacted
        ? [tableOf(kept), tableOf(expected)]
        : [byOffset(kept), byOffset(expected)]
      const difference = tableDifference(found, due)
      if (difference !== null)
        ledger.violate(
          isCompacted ? 'last-values' : 'same-records',
          `${log.name}, ${isolationLevel}: ${difference}`,
        )
      if ((read[0]?.offset ?? Infinity) < log.deletedAt(ledger.nowMs))
        ledger.violate(
          'start-only-rises',
          `${log.name}: offset ${read[0]!.offset} is read after its deletion`,
        )
    }
  }

  get #userLogs(): CommittedLog[] {
    return this.#options.ledger.logs.filter(({ identity }) => identity.topic !== OFFSETS_TOPIC)
  }

  /** @param find describes what is still wrong; null if nothing is */
  #await(invariant: string, find: () => string | null): void {
    const { world } = this.#options.ledger.cluster
    const endMs = world.nowMs + LIMIT_MS
    for (let problem; (problem = find()) !== null; world.runFor(LOOK_MS))
      if (world.nowMs > endMs)
        throw world.reportViolation('invariant', `[${invariant}] after ${LIMIT_MS} ms, ${problem}`)
  }

  /** All faults have ended, so a client's error is a violation. */
  #perform(invariant: string, task: (env: Env) => Promise<void>): void {
    const { machine, ledger } = this.#options
    let isDone = false
    const fail = (error: unknown): void => {
      if (!(error instanceof MillraceError)) throw error
      ledger.violate(invariant, `a healthy cluster refuses: ${String(error)}`)
    }
    machine.start((env) => task(env).then(() => void (isDone = true), fail))
    this.#await(invariant, () => (isDone ? null : 'the client has not finished'))
    machine.kill()
  }
}

function fetchOf({ identity: { topic, topicId, partition } }: CommittedLog, offset: number) {
  const partitions = [{ partition, fetchOffset: offset as Offset, partitionMaxBytes: 2 ** 16 }]
  return { topic, topicId: topicId as Uuid, partitions }
}

function byOffset(records: readonly Omit<PlainRecord, 'timestamp'>[]): Map<string, string> {
  return new Map(records.map(({ offset, value }) => [`@${offset}`, value ?? '']))
}
