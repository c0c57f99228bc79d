/**
 * Processes one partition of a stage's input topics, with its state, for one assignment. All inputs share one scheduler queue, so
 * messages and timers are totally ordered, and each commit covers a prefix of that order.
 *
 * Life cycle: waits for all its inputs → restores → runs → closes when it loses any input.
 */
import { StateFileError, changelogTopicOf } from '@millrace/base'
import { MillraceError, partitionName } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import type { FeedHost, PartitionFeed, PartitionOutcomes } from '@millrace/handlers'
import type { JobSource, PartitionQueue } from '@millrace/member'
import type { CommittedWatermark, StateStatistics } from '@millrace/protocol'
import type { AssignedPartitionInit } from '@millrace/reader'
import { checkpointedClock } from '../core/checkpoint.ts'
import type { StateTable, TableSlot } from '../core/state-table.ts'
import { type StoredEntry, WriteBuffer } from '../core/write-buffer.ts'
import { keepsOffsetOrder } from '../steps/stage.ts'
import { statisticsOf } from '../steps/stage.ts'
import type { Stage } from '../steps/stage.ts'
import type { StageOutput } from '../time/stage-output.ts'
import { JobBatch } from './job-batch.ts'
import type { BatchTask } from './job-batch.ts'
import { encodeFailureRecord } from './job-results.ts'
import { StateRestorer } from './restore.ts'
import type { RestoreResult } from './restore.ts'
import type { StateHolder } from './state-cache.ts'
import {
  createStateMismatchError,
  warnOfChangedTtls,
  warnOfLateRecord,
  warnOfMisplacedKey,
  warnOfSkippedWork,
} from './state-errors.ts'
import { StateJob } from './state-job.ts'
import type { StatePlan } from './state-plan.ts'
import { TaskCommitUnit } from './task-commit-unit.ts'
import type { TaskGate } from './task-gate.ts'
import type { TaskHost } from './task-host.ts'
import { TaskInputs } from './task-inputs.ts'
import { describeLayout, wasRepartitionTopicRecreated } from './task-layout.ts'
import { TaskOutput } from './task-output.ts'
import { TaskPartition } from './task-partition.ts'
import type { PartitionOwner } from './task-partition.ts'

export class StreamTask implements JobSource, BatchTask, PartitionOwner, StateHolder {
  /** The name of the partition of the stage's first input. */
  readonly name: string
  readonly partition: number
  /** The restore adds the stores of removed steps. */
  stage: Stage
  readonly stageOutput: StageOutput
  readonly cluster: Cluster
  readonly plan: StatePlan
  readonly serdesOf: StatePlan['serdesOf']
  readonly cacheKey: string
  readonly keepsOffsetOrder: boolean
  readonly queue: PartitionQueue
  readonly batch: JobBatch | null
  readonly account: TaskCommitUnit
  readonly restore: StateRestorer
  /** Resolves when the task's state is restored or the task is closed. */
  readonly started = Promise.withResolvers<void>()
  /** The input partitions assigned so far, in the order of the stage's inputs. */
  readonly partitions: TaskPartition[] = []
  readonly redriven: PartitionOwner['redriven'] = []
  tables: readonly StateTable[] = []
  floors: readonly number[] = []
  isClosed = false
  readonly #host: TaskHost<StreamTask>
  readonly #feedHost: FeedHost
  readonly #closing = new AbortController()
  readonly #output: TaskOutput
  #input: TaskInputs | null = null
  /** Set while the task is running, if its policy has a gate. */
  #gate: TaskGate | null = null
  /** The last watermark that was known, because a watermark can be withdrawn for a moment. */
  #eventTimeMs = -Infinity
  /** The number of the checkpoint that was restored, and of the calls of `nextSequence` since. */
  readonly #sequence = { checkpoint: 0, count: 0 }

  /** @param inputs fewer than the stage's only if it has no state */
  constructor(
    host: TaskHost<StreamTask>,
    feedHost: FeedHost,
    stage: Stage,
    partition: number,
    inputs = stage.inputs,
  ) {
    this.name = partitionName({ topic: stage.inputs[0]!.topic, partition })
    this.partition = partition
    this.stage = { ...stage, inputs }
    this.stageOutput = host.stageOutputs.get(stage)!
    this.cluster = host.cluster
    this.plan = host.plan
    this.serdesOf = host.plan.serdesOf
    this.cacheKey = host.plan.isPipeline
      ? `s${host.plan.stages.indexOf(stage)}-${partition}`
      : String(partition)
    this.keepsOffsetOrder = keepsOffsetOrder(stage)
    this.#host = host
    this.#feedHost = feedHost
    this.queue = feedHost.addQueue(this.name, this)
    this.#output = new TaskOutput(this, host.outputBytesMax, (...sealed) =>
      host.addChangeSet(this, ...sealed),
    )
    this.batch = host.plan.isPipeline ? new JobBatch(this, this.#output, feedHost) : null
    this.account = new TaskCommitUnit(this, host)
    this.restore = new StateRestorer(host, this.stage, this, this.#closing.signal)
  }

  get isRestoring(): boolean {
    return this.#input === null
  }

  get closing(): AbortSignal {
    return this.#closing.signal
  }

  get wallMs(): number {
    return this.#gate?.core.clearedMs ?? this.#host.time.reference.workerMs
  }

  get outageEndMs(): number {
    return this.#gate?.core.outageEndMs ?? -Infinity
  }

  get backlogMs(): number {
    return this.#gate?.core.backlogMs ?? -Infinity
  }

  /** Whether the partition is beyond those that the policy uses. Such a task never starts. */
  get isUnused(): boolean {
    return this.partition >= (this.plan.policy.partitionCount ?? Infinity)
  }

  get isSearching(): boolean {
    return this.#feedHost.isSearching()
  }

  get packsRecords(): boolean {
    return this.#host.stateTopics.packsRecords
  }

  get lateTopic(): string | null {
    return this.#host.stateTopics.lateTopic
  }

  get firstUnfinishedJob(): StateJob | null {
    const job = this.queue.firstUnfinishedJob
    if (!(job instanceof StateJob)) return null
    return this.batch === null ? job : this.batch.resolve(job)
  }

  /** The task's event time; −Infinity until it is known, or if the task has no use for it. */
  get eventTimeMs(): number {
    const watermarkMs = this.#input?.watermarkMs ?? -Infinity
    if (watermarkMs > -Infinity && this.plan.needsTime && this.tables.length > 0)
      this.#eventTimeMs = watermarkMs
    return this.#eventTimeMs
  }

  get statistics(): StateStatistics {
    const { read, total } = this.restore
    if (this.isRestoring) {
      const restorePercent = Math.min(99, Math.floor((100 * read) / Math.max(1, total)))
      return {
        stores: [],
        eventTime: null,
        late: 0,
        ...this.partitions[0]!.stored.statistics,
        restorePercent,
      }
    }
    return {
      stores: this.tables.map(({ totals }, at) => statisticsOf(this.stage.stores[at]!, totals)),
      eventTime: this.eventTimeMs === -Infinity ? null : this.eventTimeMs,
      late: this.account.committed!.lateCount,
      restorePercent: null,
    }
  }

  partitionCountOf(topic: string): number {
    return this.#host.stateTopics.partitionCountOf(topic)
  }

  nextSequence(): string {
    return `${this.#sequence.checkpoint}.${this.#sequence.count++}`
  }

  /** Each input's watermark as of the jobs that are in the output buffer. Entries that are due hold back that of the output. */
  describeWatermarks(): (CommittedWatermark | undefined)[] {
    const inputs = this.#input
    if (inputs === null) return this.partitions.map(({ stored }) => stored.watermark)
    const { watermarkMs } = inputs
    let dueMs = this.#earliestDueMs(watermarkMs)
    for (let job = this.#output.firstUnloggedJob; job !== null; job = job.following)
      if (job.due !== null) dueMs = Math.min(dueMs, job.timeMs)
    const outputMs = Math.min(watermarkMs, dueMs - 1) - this.stage.lagMs
    return inputs.clocks.map((input, at) => {
      const isReadAhead = this.partitions[at]!.unfinishedOffset < Infinity
      const inputMs = Math.min(input.clock.watermarkMs, isReadAhead ? watermarkMs : Infinity)
      const producerMs = isReadAhead ? this.account.log!.producerTimeOf(at) : input.clock.producers.trustedMs
      return this.#host.time.describe(input, { outputMs, inputMs, producerMs })
    })
  }

  /** The earliest due time in the first store, as of the jobs in the output buffer. Undefined without a gate. */
  describeNextDue(): number | undefined {
    if (this.#gate === null || this.isClosed) return undefined
    const { step } = this.stage.stores[0]!
    const dueMsOf = (entry: StoredEntry): number => step.findDueMs?.(entry) ?? entry.dueMs
    let dueMs = Infinity
    try {
      const first = this.tables[0]!.firstDue(Number.MAX_VALUE)
      if (first !== undefined) dueMs = dueMsOf(first)
    } catch (error) {
      this.#onStoreError(error)
    }
    for (let job = this.#output.firstUnloggedJob; job !== null; job = job.following)
      if (job.due?.tableIndex === 0) dueMs = Math.min(dueMs, dueMsOf(job.due.slot))
    return dueMs
  }

  #earliestDueMs(limitMs: number): number {
    try {
      return this.isClosed ? -Infinity : this.#input!.earliestDueMs(limitMs)
    } catch (error) {
      this.#onStoreError(error)
      return -Infinity
    }
  }

  /* ------------------------------------------------ life cycle */

  addInput(start: AssignedPartitionInit): PartitionFeed {
    const { inputs } = this.stage
    const index = inputs.findIndex(({ topic }) => topic === start.cursor.topic)
    const partition = new TaskPartition(this, index, start, this.#outcomesOf(index), this.#feedHost)
    this.#host.commits.onStart(start.cursor, this.account)
    if (this.stage.hasHandlers || this.plan.onLate !== undefined)
      this.stageOutput.addOutputs(start.metadata.watermark?.outputs ?? [])
    this.partitions.push(partition)
    this.partitions.sort((one, other) => one.index - other.index)
    if (this.partitions.length === inputs.length && !this.isUnused) void this.#restoreState()
    return partition.feed
  }

  async #restoreState(): Promise<void> {
    const layout = describeLayout(this, this.#host.stateTopics)
    try {
      const restored = await this.restore.run(layout)
      if (this.#closing.signal.aborted) return
      this.stage = restored.stage
      const mismatch =
        restored.mismatch ??
        (wasRepartitionTopicRecreated(restored, layout) ? ({ kind: 'lost' } as const) : null)
      if (mismatch !== null) this.#host.onMismatch(this, mismatch, restored.checkpoint?.sequence ?? 0)
      else this.#becomeRunning(restored)
    } catch (error) {
      if (error instanceof StateFileError) this.onError(error)
      else if (!this.#closing.signal.aborted) this.#host.stop(error as Error)
    }
  }

  #becomeRunning({ layout, checkpoint, tables }: RestoreResult): void {
    const { group, time, rejectionOf, stop } = this.#host
    const { stage, partitions, plan } = this
    for (const [at, { step }] of stage.stores.entries())
      step.keyCheck?.onRestored(step, tables[at]!, this.cluster.warnings)
    const clocks = partitions.map(({ feed, stored }, at) => {
      const { upstream, ...source } = stage.inputs[at]!
      return time.addInput({
        ...source,
        feed,
        stage: this.stageOutput,
        start: stored.watermark ?? checkpointedClock(checkpoint, feed.topic),
        fedBy: upstream && { topics: upstream.inputs.map(({ topic }) => topic) },
        needsTime: plan.needsTime,
        lagMs: stage.lagMs,
        confirmsDelay: plan.isPipeline,
        // The partitions of a single step are independent, and each may have its own delay.
        sharesDelay: () => plan.isPipeline || this.#earliestDueMs(Number.MAX_VALUE) === Infinity,
      })
    })
    this.floors = this.account.onRestored(
      layout,
      checkpoint,
      clocks.map(({ clock }) => clock.producers.trustedMs),
    ).floors
    this.tables = tables
    this.#sequence.checkpoint = checkpoint?.sequence ?? 0
    this.#eventTimeMs = partitions[0]!.stored.statistics?.eventTime ?? -Infinity
    this.#input = new TaskInputs({
      task: this,
      partitions,
      clocks,
      time,
      treatment: this.#feedHost.treatment,
      rejectionOf,
      onMisplaced: (job, partition) => warnOfMisplacedKey(this.#host, job, partition),
      onRewound({ feed, readOffset }, offset) {
        const problem = `${feed.cursor.name} has gone back to offset ${offset}, and the state includes the messages up to ${readOffset}`
        stop(createStateMismatchError(group, problem))
      },
    })
    this.#gate = plan.policy.createGate({
      ...this.#host,
      input: clocks[0]!,
      tables,
      reference: time.reference,
      signal: this.#closing.signal,
      onCleared: () => this.#feedHost.wake(partitions[0]!.feed),
    })
    for (const [at, partition] of partitions.entries()) {
      partition.resumeOffset = layout.inputs[at]!.offset
      partition.resumePartCount = this.account.committed!.partCounts[at]!
    }
    warnOfSkippedWork(this.#host, stage, this.partition, layout, checkpoint)
    warnOfChangedTtls(this.#host, tables, layout, checkpoint)
    this.started.resolve()
    this.#host.onRunning(this)
    this.#feedHost.wake(partitions[0]!.feed)
  }

  /** @returns whether the task is idle, so that its next tick may come later */
  onTick(): boolean {
    if (this.#input === null || this.isClosed) return this.isUnused
    try {
      this.#gate?.onTick()
      if (this.#input.hasWork()) this.#feedHost.wake(this.partitions[0]!.feed)
      return this.#gate?.isIdle() === true
    } catch (error) {
      this.#onStoreError(error)
      return false
    }
  }

  /** On a `StateFileError`, discards the state and closes the task without committing. Ignores other errors. */
  onError(error: unknown): void {
    if (!(error instanceof StateFileError) || this.isClosed) return
    this.#host.cache.discard(this)
    this.#host.onFileError(this, error)
    this.close()
  }

  /** A running task goes on until the member releases its partitions, so that it can commit. A restore ends at once. */
  onRunClosing(reason: unknown): void {
    if (this.isRestoring) this.#closing.abort(reason)
  }

  stopRun(error: Error): void {
    this.#host.stop(error)
    this.close()
  }

  /** Ends the task without a commit. If the member still owns the partitions, it restarts them at the committed offsets. */
  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.#closing.abort(new MillraceError('PARTITION_LOST', 'the partition was given up'))
    this.started.resolve()
    for (const input of this.#input?.clocks ?? []) this.#host.time.removeInput(input)
    this.#host.onClosed(this)
  }

  /* ------------------------------------------------ jobs */

  next(isInBatch = false): StateJob | null {
    if (this.#input === null || this.isClosed) return null
    this.#output.logFinishedJobs()
    if (!this.#hasCapacity()) return null
    let job: StateJob | null = null
    try {
      job = this.#input.next(isInBatch)
    } catch (error) {
      this.#onStoreError(error)
    }
    if (job !== null) this.#output.onQueued(job)
    return job
  }

  /** Looks up a key in a table. Closes the task and returns undefined if the state file can't be read. */
  findEntry(tableIndex: number, key: string): TableSlot | undefined {
    try {
      return this.tables[tableIndex]!.find(key)
    } catch (error) {
      this.#onStoreError(error)
      return undefined
    }
  }

  newDraft(): WriteBuffer {
    return new WriteBuffer(this.#checkEntrySize)
  }

  flush(): void {
    this.#output.flush()
  }

  onCommitted(): void {
    this.#host.onCommitted(this)
  }

  readonly #checkEntrySize = ({ name }: StateTable, bytes: number): void => {
    const { group, stateTopics } = this.#host
    const bytesMax = stateTopics.entryBytesMaxOf(name)
    if (bytes <= bytesMax) return
    const text = `a key and its value in the store ${name} take ${bytes} bytes, and its changelog topic has room for ${bytesMax}. Keep less for each key, or raise max.message.bytes of ${changelogTopicOf(group, this.plan.isPipeline ? '_state' : name)} and restart`
    throw new MillraceError('STATE_TOO_LARGE', text)
  }

  #outcomesOf(input: number): PartitionOutcomes<StateJob> {
    const { account } = this
    return {
      hasRoom: (job) => job === undefined || this.#hasCapacity(job),
      stopOffset: () =>
        account.stopOffset === Infinity ? Infinity : Math.max(0, account.committed!.offsets[input]!),
      metadataAt: () => {
        this.#output.logFinishedJobs()
        const shown =
          this.#gate?.report ?? this.#input?.clocks[input]!.report ?? this.statistics.restorePercent
        return {
          step: `${this.#output.loggedCount},${shown},${this.queue.isClosed},${this.#host.time.knowsWriters}`,
        }
      },
      onFinished: (job) => {
        if (this.batch?.resolve(job) !== null) this.finish(job)
      },
      copy: async (job, planned) => {
        const copy = await encodeFailureRecord(this.#host, job, planned, this.#closing.signal)
        Object.assign(job, { copy, records: [copy.whole] })
        this.#output.onResults(job)
      },
      onDrop: () => this.close(),
    }
  }

  /**
   * No job may start while the output buffer is full. If too many results are waiting for the first unfinished
   * job, only that job may start.
   */
  #hasCapacity(job?: StateJob): boolean {
    const { commits, outputBytesMax } = this.#host
    if (this.isClosed || commits.ledger.isFull(this.account)) return false
    return this.#output.waitingBytes < outputBytesMax || job === this.queue.firstUnfinishedJob
  }

  /** Makes the job's writes visible to later jobs, and collects its output. */
  finish(job: StateJob): void {
    if (this.isClosed) return
    const {
      draft: { writes },
      floors,
      late,
      collected,
      written,
    } = job.attempt!
    try {
      for (const write of writes) write.table.apply(write)
    } catch (error) {
      return this.#onStoreError(error)
    }
    if (job.due !== null) this.tables[job.due.tableIndex]!.releaseDue(job.due.slot)
    if (floors !== null) this.floors = job.floors = floors
    job.writes = writes
    if (collected !== null) job.records = collected.records
    if (written !== null) job.records = job.records.length === 0 ? written : [...job.records, ...written]
    // An error message about rejected output names the timer.
    if (job.attempt!.timerName === null) job.attempt = null
    this.#output.onResults(job)
    if (late === null) return
    job.lateCount = late.length
    // On a quiet input, a late record may be the newest. Its delay must not hold the idle watermark back.
    if (late.some(({ reason, record }) => reason === 'late' && record.message === job.message))
      job.onGivenUp()
    if (this.plan.onLate === undefined)
      for (const report of late) warnOfLateRecord(this.#host, report, this.lateTopic)
  }

  #onStoreError(error: unknown): void {
    if (!(error instanceof StateFileError)) throw error
    this.onError(error)
  }
}
