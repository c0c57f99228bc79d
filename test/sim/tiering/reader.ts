/** A client that sends bare requests for old records, and compares every answer with the committed log. */
import type { Env, Offset, Rng, TimestampMs, Uuid } from '@millrace/base'
import { Admin, Cluster } from '@millrace/client'
import { ErrorCode, type ResponseOf } from '@millrace/protocol'
import { AbortedTransactions, RecordBatchView } from '@millrace/record'
import { pause, unlessFailed } from '../../rig/transactions/transactor.ts'
import { PORTS } from '../cluster/node-plan.ts'
import { type Batch, decodeBatches } from './batch-list.ts'
import type { CommittedLog } from './committed-log.ts'
import type { Ledger } from './ledger.ts'
import type { LogWatch } from './log-watch.ts'
import { clientOptions } from './writers.ts'

type Answer = ResponseOf<'Fetch'>['responses'][number]['partitions'][number]

const PAUSE_MS_MAX = 300
const FETCHES_MAX = 6
const WAIT_MS = 300

export class Reader {
  readonly #env: Env
  readonly #rng: Rng
  readonly #ledger: Ledger
  readonly #watch: LogWatch
  readonly #client: Cluster
  readonly #admin: Admin

  constructor(env: Env, ledger: Ledger, watch: LogWatch) {
    this.#env = env
    this.#rng = env.rng.fork('fate')
    this.#ledger = ledger
    this.#watch = watch
    const wire = this.#rng.below(2) === 0 ? 'kafka' : 'auto'
    this.#client = new Cluster({ ...clientOptions(env, ledger), wire })
    this.#admin = new Admin({ ...clientOptions(env, ledger), wire })
  }

  async run(): Promise<never> {
    const rng = this.#rng
    for (;;) {
      await pause(this.#env, rng.below(PAUSE_MS_MAX))
      const logs = this.#ledger.logs.filter(
        ({ identity, endOffset }) => !identity.isCompacted && endOffset > 0,
      )
      if (logs.length === 0) continue
      const log = logs[rng.below(logs.length)]!
      await unlessFailed(rng.below(3) === 0 ? this.#lookUp(log) : this.#scan(log))
    }
  }

  /** Reads from the start, or from anywhere. */
  async #scan(log: CommittedLog): Promise<void> {
    const rng = this.#rng
    const isCommittedOnly = rng.below(2) === 0
    let offset: number | null = rng.below(2) === 0 ? await this.#startOf(log) : rng.below(log.endOffset)
    for (let count = 0; count < FETCHES_MAX && offset !== null && offset < log.endOffset; count += 1)
      offset = await this.#fetch(log, offset, isCommittedOnly)
  }

  async #startOf(log: CommittedLog): Promise<number> {
    const deleted = log.deletedAt(this.#ledger.nowMs)
    const [found] = await this.#admin.listOffsets([{ ...log.identity, at: 'earliest' }])
    const { offset } = found!
    if (offset > log.keptFrom)
      this.#violate(
        'same-records',
        log,
        `its start is told as ${offset}, but all from ${log.keptFrom} is kept`,
      )
    if (offset < deleted && this.#isCurrent(log, found!.leaderEpoch))
      this.#violate(
        'start-only-rises',
        log,
        `its start is told as ${offset} after a deletion up to ${deleted}`,
      )
    return offset
  }

  /** @returns the next offset; null if there is no use in going on */
  async #fetch(log: CommittedLog, offset: number, isCommittedOnly: boolean): Promise<number | null> {
    const { topic, topicId, partition } = log.identity
    const leader = this.#watch.leaderOf(log)
    if (leader === undefined) return null
    const { leaderEpoch: currentLeaderEpoch } = leader.partition
    const isRemote = offset < leader.partition.log.logStartOffset
    const deleted = log.deletedAt(this.#ledger.nowMs)
    const partitionMaxBytes = 1 + this.#rng.below(6000)
    const partitions = [{ partition, currentLeaderEpoch, fetchOffset: offset as Offset, partitionMaxBytes }]
    const { responses } = await this.#client.request(
      { host: leader.node.plan.name, port: PORTS.broker },
      'Fetch',
      {
        maxWaitMs: WAIT_MS,
        minBytes: 1,
        isolationLevel: Number(isCommittedOnly),
        topics: [{ topic, topicId: topicId as Uuid, partitions }],
      },
    )
    const answer = responses[0]!.partitions[0]!
    if (answer.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE && offset >= log.keptFrom)
      this.#violate(
        'same-records',
        log,
        `offset ${offset} is out of range, but all from ${log.keptFrom} is kept`,
      )
    if (answer.errorCode !== ErrorCode.NONE) return null
    const nextOffset = this.#judge(log, offset, answer, isCommittedOnly)
    if (nextOffset === offset) return offset
    if (offset < deleted)
      this.#violate('start-only-rises', log, `offset ${offset} is served after its deletion`)
    if (isRemote) this.#ledger.count('remote reads')
    return nextOffset
  }

  /** @returns the next offset */
  #judge(log: CommittedLog, offset: number, answer: Answer, isCommittedOnly: boolean): number {
    const wrong = (details: string): number => {
      this.#violate('same-records', log, `in the answer for offset ${offset}, ${details}`)
      return offset
    }
    const batches = decodeBatches(Buffer.from((answer.records as Uint8Array | null) ?? []))
    if (typeof batches === 'string') return wrong(batches)
    const aborted = new AbortedTransactions(answer.abortedTransactions ?? [])
    let nextOffset = offset
    for (const { bytes, baseOffset, lastOffset } of batches) {
      const expected = log.at(nextOffset)
      if (expected?.bytes.equals(bytes) !== true)
        return wrong(`the batch at ${baseOffset} is not the one that was committed at ${nextOffset}`)
      const isHidden = aborted.isBatchAborted(new RecordBatchView(bytes))
      const marker = log.markerOf(expected) ?? this.#restoredMarkerOf(log, expected)
      if (isCommittedOnly && expected.kind === 'pending' && marker?.kind !== (isHidden ? 'abort' : 'commit'))
        return wrong(
          `the batch at ${baseOffset} is ${isHidden ? 'hidden' : 'shown'}, and its marker is ${marker?.kind}`,
        )
      nextOffset = lastOffset + 1
    }
    return nextOffset
  }

  /** A restore's marker is certain before the followers have it. */
  #restoredMarkerOf({ identity }: CommittedLog, batch: Batch): { readonly kind: 'abort' } | undefined {
    const aborts = this.#ledger.image!.partition(identity.topic, identity.partition)?.head?.aborted ?? []
    const isAborted = aborts.some(
      ({ producerId, firstOffset, markerOffset }) =>
        producerId === batch.producerId && firstOffset <= batch.baseOffset && batch.baseOffset < markerOffset,
    )
    return isAborted ? { kind: 'abort' } : undefined
  }

  async #lookUp(log: CommittedLog): Promise<void> {
    const { endOffset } = log
    const timestamp = log.at(this.#rng.below(endOffset))!.maxTimestamp - this.#rng.below(3)
    const leader = this.#watch.leaderOf(log)
    if (leader === undefined) return
    const { leaderEpoch: currentLeaderEpoch, topic: name, index: partitionIndex } = leader.partition
    const localStart = leader.partition.log.logStartOffset
    // A client's own metadata may still name a deposed leader.
    const { topics } = await this.#client.request(
      { host: leader.node.plan.name, port: PORTS.broker },
      'ListOffsets',
      {
        topics: [
          { name, partitions: [{ partitionIndex, currentLeaderEpoch, timestamp: timestamp as TimestampMs }] },
        ],
      },
    )
    const { errorCode, offset } = topics[0]!.partitions[0]!
    if (errorCode !== ErrorCode.NONE || !this.#isCurrent(log, currentLeaderEpoch)) return
    const passed = log
      .records(log.keptFrom, offset < 0 ? endOffset : offset, false)
      .find((record) => record.timestamp >= timestamp)
    const batch = offset < 0 ? undefined : log.at(offset)
    const ownTimestamp =
      batch?.records.find((record) => record.offset === offset)?.timestamp ?? batch?.maxTimestamp
    if (passed !== undefined || (offset >= 0 && (ownTimestamp ?? -1) < timestamp))
      this.#violate(
        'same-records',
        log,
        `the time ${timestamp} gives offset ${offset}; first is ${passed?.offset}`,
      )
    if (offset >= 0 && offset < localStart) this.#ledger.count('remote look-ups')
  }

  /** Whether the partition still has this leader epoch. A deposed leader may give old answers. */
  #isCurrent({ identity }: CommittedLog, leaderEpoch: number | undefined): boolean {
    const current = this.#ledger.image!.partition(identity.topic, identity.partition)
    return current !== undefined && current.leaderEpoch === leaderEpoch
  }

  #violate(invariant: string, log: CommittedLog, details: string): void {
    // Otherwise the answer may come from a later topic of the same name.
    if (this.#ledger.logs.includes(log)) this.#ledger.violate(invariant, `${log.name}: ${details}`)
  }
}
