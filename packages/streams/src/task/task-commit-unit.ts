/**
 * Commits a stream task atomically. When the member commits any of the task's partitions, the transaction includes the offsets of
 * all its partitions, the changelog records and a checkpoint.
 */
import { assert, changelogTopicOf } from '@millrace/base'
import type { StateTotals } from '@millrace/base'
import type { GroupOffset } from '@millrace/client'
import { CommitUnit } from '@millrace/handlers'
import type {
  OffsetDetails,
  OutcomeSinkHost,
  OutputEntry,
  PendingCommit,
  TransactionContents,
} from '@millrace/handlers'
import type { ProducerRecord, Transaction } from '@millrace/producer-client'
import { formatCommitMetadata } from '@millrace/protocol'
import type { CommitMetadata, CommittedWatermark, StateStatistics } from '@millrace/protocol'
import type { PartitionCursor } from '@millrace/reader'
import { ChangeLog, lastWritesByTable, serializeTails } from '../core/change-log.ts'
import type { ChangeSet, TaskPosition } from '../core/change-log.ts'
import { mayOweResults } from '../core/abandoned-stores.ts'
import { createCheckpoint, resumePosition } from '../core/checkpoint.ts'
import type { Checkpoint, StateLayout } from '../core/checkpoint.ts'
import { isOutdated } from '../core/state-mismatch.ts'
import type { StateTable, StateWrite } from '../core/state-table.ts'
import { isInnerJoinShape, REPARTITION_SHAPE } from '../core/stored-shape.ts'
import { statisticsOf } from '../steps/stage.ts'
import type { Stage } from '../steps/stage.ts'
import { toRecordBytes } from '../steps/stored-form.ts'
import { DUE_HEADER } from './restore.ts'
import type { StateRestorer } from './restore.ts'
import type { StatePlan } from './state-plan.ts'
import type { TaskPartition } from './task-partition.ts'

export interface CommittableTask {
  readonly partition: number
  readonly plan: StatePlan
  readonly stage: Stage
  readonly packsRecords: boolean
  readonly partitions: readonly TaskPartition[]
  readonly tables: readonly StateTable[]
  readonly statistics: StateStatistics
  readonly restore: Pick<StateRestorer, 'checkpointKey' | 'sharesSequence'>
  describeWatermarks(): (CommittedWatermark | undefined)[]
  describeNextDue(): number | undefined
  /** Moves the results of all committable jobs to the output buffer. */
  flush(): void
  onCommitted(): void
}

type TaskCommitUnitOptions = Pick<OutcomeSinkHost, 'cluster' | 'group' | 'offsetDetailsOf'> & {
  readonly commits: { readonly hasShortMetadata: boolean }
}

interface InputOffset extends OffsetDetails {
  readonly input: TaskPartition
  readonly watermark: CommittedWatermark | undefined
  readonly offset: number
}

/** The next owner then takes its event time from the checkpoint, and does not search for a state entry that crashes the process. */
const OMITTED_FROM_SHORT_METADATA = { watermark: undefined, known: undefined, entryTries: undefined }

export class TaskCommitUnit extends CommitUnit {
  /** The uncommitted change sets. Each has an entry in the output buffer, whose `offset` is the change set's number. */
  readonly changeSets: ChangeSet[] = []
  /** These are null until the task's state is restored. */
  log: ChangeLog | null = null
  committed: TaskPosition | null = null
  #layout: StateLayout | null = null
  #checkpoint: Checkpoint | null = null
  readonly #task: CommittableTask
  readonly #options: TaskCommitUnitOptions

  constructor(task: CommittableTask, options: TaskCommitUnitOptions) {
    super()
    this.#task = task
    this.#options = options
  }

  get cursors(): readonly PartitionCursor[] {
    return this.#task.partitions.map(({ feed }) => feed.cursor)
  }

  /** The id that an input topic had at the restore, to which the committed offset belongs. Null if unknown. */
  topicIdOf(input: number): string | null {
    return this.#layout!.inputs[input]!.topicId || null
  }

  /** @returns the position from which the task resumes */
  onRestored(layout: StateLayout, checkpoint: Checkpoint | null, producerTimes: number[]): TaskPosition {
    this.#layout = layout
    this.#checkpoint = checkpoint
    this.committed = resumePosition(checkpoint, layout, producerTimes)
    this.log = new ChangeLog(this.committed)
    return this.committed
  }

  begin(): PendingCommit {
    this.#task.flush()
    serializeTails(this.changeSets)
    const watermarks = this.#task.describeWatermarks()
    const nextDueMs = this.#task.describeNextDue()
    const uncappedOffsets = this.#task.partitions.map((input, at): InputOffset => {
      const { feed } = input
      const finishedOffset = Math.min(feed.unfinishedOffset, feed.cursor.position)
      // Never commit an offset below what the state includes, or messages would be applied twice. During a restore, keep the
      // committed offset unchanged, because changing it could hide a mismatch with the checkpoint.
      const offset = this.log === null ? feed.storedOffset : Math.max(finishedOffset, this.log.offsetOf(at))
      return { input, offset, watermark: watermarks[at], ...this.#options.offsetDetailsOf(feed, offset) }
    })
    return {
      account: this,
      endOffset: Infinity,
      part: (entries, endOffset) => this.#prepareTransaction(uncappedOffsets, entries, endOffset, nextDueMs),
    }
  }

  #prepareTransaction(
    uncappedOffsets: readonly InputOffset[],
    entries: readonly OutputEntry[],
    endOffset: number,
    nextDueMs: number | undefined,
  ): TransactionContents {
    const changeSets = this.changeSets.slice(0, entries.length)
    assert(
      changeSets.at(-1)?.number === entries.at(-1)?.offset,
      'a commit would leave out an earlier change set',
    )
    const position = changeSets.at(-1)?.end ?? this.committed
    const capOffset = (inputOffset: InputOffset, input: number): InputOffset => {
      const offset = position!.offsets[input]!
      // The watermark is that of the whole commit, and some of its output is not in this transaction.
      const times = { outputMs: -Infinity, inputMs: -Infinity, producerMs: position!.producerTimes[input]! }
      const watermark = inputOffset.watermark && { ...inputOffset.watermark, ...times }
      return offset === inputOffset.offset
        ? { ...inputOffset, watermark }
        : {
            ...inputOffset,
            watermark,
            offset,
            leaderEpoch: -1,
            metadata: { topic: inputOffset.metadata.topic },
          }
    }
    const inputOffsets = endOffset === Infinity ? uncappedOffsets : uncappedOffsets.map(capOffset)
    if (changeSets.length === 0 && (this.#layout === null || !isOutdated(this.#checkpoint, this.#layout)))
      return {
        offsets: this.#toGroupOffsets(inputOffsets, position, this.#checkpoint, this.#task.statistics),
      }

    const writes = lastWritesByTable(changeSets)
    const totals = new Map(
      this.#task.tables.map((table) => [table.name, table.totalsAfter(writes.get(table) ?? [])]),
    )
    // A partial commit may leave a due entry to the next transaction.
    const earlierDueMs = endOffset === Infinity ? Infinity : (this.#checkpoint?.nextDueMs ?? Infinity)
    const checkpoint: Checkpoint = {
      ...createCheckpoint(position!, this.#layout!, this.#checkpoint, totals, inputOffsets[0]!.watermark!),
      ...(nextDueMs !== undefined && { nextDueMs: Math.min(nextDueMs, earlierDueMs) }),
    }
    const endOffsets = new Map<string, number>()
    return {
      offsets: this.#toGroupOffsets(
        inputOffsets,
        position,
        checkpoint,
        statisticsAfter(this.#task, totals, position!),
      ),
      send: (transaction) => this.#sendStateChanges(transaction, writes, checkpoint, endOffsets),
      onCommitted: () => {
        // A closed task must not touch its released stores. Their next owner reads these changes from the changelog.
        if (this.isRemoved) return
        for (const [at, table] of this.#task.tables.entries()) {
          table.onCommitted(writes.get(table) ?? [])
          table.endOffset = endOffsets.get(this.#task.stage.stores[at]!.changelog) ?? table.endOffset
        }
        this.changeSets.splice(0, changeSets.length)
        this.committed = position
        this.#checkpoint = checkpoint
        this.#task.onCommitted()
      },
    }
  }

  #sendStateChanges(
    transaction: Transaction,
    writes: ReadonlyMap<StateTable, readonly StateWrite[]>,
    checkpoint: Checkpoint,
    endOffsets: Map<string, number>,
  ): Promise<unknown>[] {
    const { group } = this.#options
    const { partition, stage, tables } = this.#task
    const sends = [...writes].map(async ([table, tableWrites]) => {
      const { changelog, keyPrefix } = stage.stores[tables.indexOf(table)]!
      // An entry that came and went between two commits needs no tombstone.
      const changes = tableWrites.filter(({ value, slot }) => value !== null || slot.stored !== null)
      if (changes.length === 0) return
      const { ranges } = await transaction.sendMany(
        changelogTopicOf(group, changelog),
        toChangelogRecords(changes, keyPrefix, partition),
      )
      for (const { baseOffset, recordCount } of ranges)
        endOffsets.set(changelog, Math.max(endOffsets.get(changelog) ?? 0, baseOffset + recordCount))
    })
    const key = this.#task.restore.checkpointKey
    if (key === null) return sends
    const record = { key, value: JSON.stringify(checkpoint), partition }
    return [...sends, transaction.send(changelogTopicOf(group, stage.checkpointStore), record)]
  }

  #owesResults({ stores }: StateStatistics): boolean {
    return stores.some(({ name, keys }) => {
      const shape = this.#task.stage.stores.find((store) => store.name === name)?.shape
      return keys > 0 && mayOweResults(name, shape) && !isInnerJoinShape(shape)
    })
  }

  #partsOf({ partCounts }: TaskPosition, input: number, offset: number): CommitMetadata['parts'] {
    const mayHavePacks = this.#task.packsRecords && this.#task.stage.inputs[input]!.upstream !== null
    return mayHavePacks || partCounts[input]! > 0 ? [[offset, partCounts[input]!]] : undefined
  }

  #toGroupOffsets(
    inputOffsets: readonly InputOffset[],
    position: TaskPosition | null,
    checkpoint: Checkpoint | null,
    statistics: StateStatistics,
  ): GroupOffset[] {
    const hasStatistics = this.#task.stage.shape !== REPARTITION_SHAPE || statistics.late > 0
    const owesResults = this.#owesResults(statistics)
    return inputOffsets.flatMap(
      ({ input: { feed, stored }, offset, leaderEpoch, watermark, metadata: fields }, at) => {
        if (offset < 0) return []
        const ownSequence = this.#task.restore.sharesSequence ? (checkpoint?.sequence ?? 0) : 0
        const sequence = this.log === null ? stored.checkpoint : ownSequence
        // The check before this commit may have found new partitions, which must hold the group's watermark back.
        const known = this.#options.cluster.metadata.topic(feed.topic)?.partitions.length ?? 0
        const counted = watermark && {
          ...watermark,
          partitionCount: Math.max(watermark.partitionCount, known),
          ...(this.log !== null && { owesResults }),
        }
        const metadata = formatCommitMetadata({
          ...fields,
          // Only a task whose state has matched the offset may tag it with this topic's id.
          ...(this.log === null && { topic: stored.topic }),
          step: undefined,
          watermark: this.#task.plan.policy.hasEventTime ? counted : undefined,
          checkpoint: sequence,
          parts: position === null ? stored.parts : this.#partsOf(position, at, offset),
          statistics: at === 0 && hasStatistics ? statistics : undefined,
          due: this.log === null ? stored.due : finiteOrUndefined(checkpoint?.nextDueMs),
          ...(this.#options.commits.hasShortMetadata && OMITTED_FROM_SHORT_METADATA),
        })
        const { topic, partition, lost: signal } = feed
        const topicId = feed.cursor.topicId ?? undefined
        return { topic, topicId, partition, offset, leaderEpoch, signal, metadata }
      },
    )
  }
}

function finiteOrUndefined(timeMs: number | null | undefined): number | undefined {
  return Number.isFinite(timeMs) ? timeMs! : undefined
}

function statisticsAfter(
  { statistics, stage }: CommittableTask,
  totals: ReadonlyMap<string, StateTotals>,
  { lateCount }: TaskPosition,
): StateStatistics {
  return {
    ...statistics,
    late: lateCount,
    stores: stage.stores.map((store) => statisticsOf(store, totals.get(store.name)!)),
  }
}

function* toChangelogRecords(
  writes: readonly StateWrite[],
  keyPrefix: string,
  partition: number,
): Iterable<ProducerRecord<string | Buffer, string | Buffer | null>> {
  let headers: [string, string][] | undefined
  let headersDueMs = Infinity
  for (const { key, value, dueMs } of writes) {
    if (dueMs !== headersDueMs) headers = dueMs === Infinity ? undefined : [[DUE_HEADER, String(dueMs)]]
    headersDueMs = dueMs
    yield {
      key: toRecordBytes(keyPrefix + key),
      value: value === null ? null : toRecordBytes(value),
      headers,
      partition,
    }
  }
}
