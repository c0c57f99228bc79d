/** The `OutcomeSink` of a stateful run. Owns one stream task per partition, and the resources that the tasks share. */
import { Semaphore, sumField } from '@millrace/base'
import type { StateFileError } from '@millrace/base'
import { abortable, ClosedError, partitionName } from '@millrace/client'
import type { TopicPartition } from '@millrace/client'
import { TransformCommits } from '@millrace/handlers'
import type {
  FeedHost,
  OutcomeSink,
  OutcomeSinkHost,
  PartitionFeed,
  TransformSettings,
} from '@millrace/handlers'
import type { RunStateAccess, StateStatus, WatermarkStatus } from '@millrace/handlers'
import { OffsetOutOfRangeError } from '@millrace/reader'
import type { AssignedPartitionInit } from '@millrace/reader'
import type { StateMismatch } from '../core/state-mismatch.ts'
import { REPARTITION_SHAPE } from '../core/stored-shape.ts'
import { nodeStateFiles } from '../sqlite/state-files.ts'
import { statisticsOf } from '../steps/stage.ts'
import type { Stage, StageInput } from '../steps/stage.ts'
import { EventTime } from '../time/event-time.ts'
import { StageOutput } from '../time/stage-output.ts'
import type { TimeSettings } from '../time/time-settings.ts'
import { ChangeSetOutput } from './change-set-output.ts'
import { FormerTopics } from './former-topics.ts'
import { InputTrimmer } from './input-trimmer.ts'
import { isKeyed } from './partition-counts.ts'
import { RedriveReader } from './redrive-reader.ts'
import { StateCache } from './state-cache.ts'
import { createDiskError, createInputLostError, createRestoreError } from './state-errors.ts'
import type { StatePlan } from './state-plan.ts'
import { queryStore, queryWindows } from './state-query.ts'
import type { QueryHost } from './state-query.ts'
import { StateTopics } from './state-topics.ts'
import { StreamTask } from './stream-task.ts'
import type { TaskHost } from './task-host.ts'

/** Limits concurrent restores, because each has a reader with its own buffers. */
const RESTORES_MAX = 3
/** Warn if a task still has not been assigned all its input partitions after this long. */
const MISSING_INPUT_WARN_MS = 30_000
/** A task without state waits only this long for its other inputs. */
const MISSING_INPUT_WAIT_MS = 1000
/** The run stops with a disk error once a partition's state file has been found corrupt this many times. */
const CORRUPTIONS_MAX = 3

export class RunState implements OutcomeSink {
  readonly state: RunStateAccess = {
    status: () => this.#status(),
    query: (store, key, options) => queryStore(this.#queryHost(), store, key, options),
    queryWindows: (key, options) => queryWindows(this.#queryHost(), key, options),
  }
  readonly commits: TransformCommits
  readonly #host: OutcomeSinkHost
  readonly #plan: StatePlan
  readonly #taskHost: TaskHost<StreamTask>
  readonly #formerTopics: FormerTopics
  readonly #trimmer: InputTrimmer
  /** The stream tasks, keyed by the name of their first input partition. */
  readonly #tasks = new Map<string, { readonly task: StreamTask; readonly sinceMs: number }>()
  /** The inputs with which a task without state restarts, because its others are missing or belong to another member. */
  readonly #assignedInputs = new Map<string, readonly StageInput[]>()
  /** The mismatch that each partition's last restore found. */
  readonly #mismatches = new Map<string, string>()
  readonly #corruptionCounts = new Map<number, number>()
  readonly #prepared = Promise.withResolvers<void>()
  readonly #closing = new AbortController()
  /** Set once a restore has found that the topics are copies, in which any offset may be out of range. */
  #copiedError: Error | null = null

  constructor(host: OutcomeSinkHost, plan: StatePlan, settings: TransformSettings & TimeSettings) {
    const { cluster, group } = host
    const { clock, stateFiles } = cluster.env
    const stateTopics = new StateTopics(host, plan, () => this.#startAfresh())
    const sources = plan.stages.flatMap(({ inputs }) =>
      inputs.flatMap(({ topic, upstream }) => (upstream ? [] : topic)),
    )
    const time = new EventTime(host, settings, sources, !plan.policy.hasEventTime)
    const outputOf = ({ inputs, outputs, leads }: Stage): StageOutput =>
      new StageOutput(
        group,
        settings,
        inputs.map(({ topic }) => topic),
        outputs,
        plan.stages.flatMap((other) =>
          other.inputs === inputs ? [] : other.inputs.map(({ topic }) => topic),
        ),
        leads,
      )
    const stageOutputs = new Map(plan.stages.map((stage) => [stage, outputOf(stage)]))
    this.#formerTopics = new FormerTopics({
      host,
      stages: plan.stages,
      stateTopics,
      ownsFirstPartition: () => this.#ownsFirstPartition(),
      onAdopted: (stage) => void stageOutputs.set(stage, outputOf(stage)),
    })
    this.#host = host
    this.#plan = plan
    this.#trimmer = new InputTrimmer(host, this.#closing.signal)
    this.commits = new TransformCommits(host, settings, {
      isStatic: host.groupInstanceId !== null,
      check: () => stateTopics.requireUnchanged(this.#closing.signal),
      onCommitted: time.onCommitted,
      wallMs: time.wallMs,
      onShortMetadata:
        plan.stages.length > 1 ? null : () => stageOutputs.get(plan.stages[0]!)!.omitTimeHeader(),
    })
    const changeSets = new ChangeSetOutput(host, this.commits, this.#closing.signal)
    const cache = new StateCache({
      env: { clock, stateFiles: stateFiles === 'sqlite' ? nodeStateFiles : stateFiles },
      settings: plan,
      fileName: (cacheKey) =>
        `${group.slice(0, 150)}-${encodeURIComponent(cluster.metadata.clusterId ?? '').slice(0, 40)}-${cacheKey}`,
      warn: (text) =>
        cluster.warnings.warn('state:file', `group ${group} can't keep a state file for later: ${text}`),
    })
    this.#taskHost = {
      ...host,
      stateTopics,
      cache,
      commits: this.commits,
      plan,
      time,
      stageOutputs,
      outputBytesMax: settings.outputBytesMax,
      restoreSlots: new Semaphore(RESTORES_MAX),
      rejectionOf: (job) => changeSets.takeRejection(job),
      addChangeSet: (task, changeSet, output, job) => changeSets.add(task, changeSet, output, job),
      onRunning: (task) => this.#onRunning(task),
      onMismatch: (task, mismatch, sequence) => this.#onMismatch(task, mismatch, sequence),
      onFileError: (task, error) => this.#onFileError(task, error),
      onCommitted: (task) => this.#onCommitted(task),
      onClosed: (task) => this.#onClosed(task),
    }
  }

  get isIdle(): boolean {
    return this.#taskHost.time.isIdle
  }

  get uncommittedCount(): number {
    return this.#runningTasks().reduce(
      (sum, { account }) => sum + account.log!.openCount,
      this.commits.ledger.size,
    )
  }

  get failingMs(): number {
    return this.commits.failingMs
  }

  async prepare(signal: AbortSignal): Promise<void> {
    const { topics } = this.#host
    await this.#prepareTopics(signal)
    this.#prepared.resolve()
    signal.addEventListener('abort', () => {
      for (const { task } of this.#tasks.values()) task.onRunClosing(signal.reason)
    })
    // Fence any transaction that this static member left open. Otherwise the offsets and stores would be blocked until it
    // times out.
    if (this.#host.groupInstanceId !== null)
      await topics.withRetries('end its last transaction', signal, () =>
        topics.admin.fenceProducers([this.commits.transactionalId], { signal }),
      )
    this.#taskHost.time.start(() => this.#tick())
    if (this.#plan.isPipeline)
      this.#formerTopics.watch(signal).catch((error: unknown) => {
        if (!signal.aborted) this.#host.stop(error as Error)
      })
    new RedriveReader(this.#host, this.#plan.stages, () => this.#runningTasks(), this.#closing.signal).start()
  }

  foundTopics(): readonly string[] {
    const { adopted } = this.#formerTopics
    return adopted === null ? [] : [adopted]
  }

  open(start: AssignedPartitionInit, feedHost: FeedHost): PartitionFeed {
    const { topic, partition } = start.cursor
    const stage = this.#stageOf(topic)
    const task = this.#findOrCreateTask(stage, start.cursor, feedHost)
    const partitionsAddedError = this.#taskHost.stateTopics.checkPartitionCount(topic, partition)
    if (partitionsAddedError !== null) this.#host.stop(partitionsAddedError)
    return task.addInput(this.#plan.policy.startOf(start))
  }

  #findOrCreateTask(stage: Stage, { topic, partition }: TopicPartition, feedHost: FeedHost): StreamTask {
    const name = taskName(stage, partition)
    const hasTopic = (inputs: readonly StageInput[] = []): boolean =>
      inputs.some((input) => input.topic === topic)
    const known = this.#tasks.get(name)?.task
    if (hasTopic(known?.stage.inputs)) return known!
    known?.close()
    const assigned = this.#assignedInputs.get(name)
    this.#assignedInputs.delete(name)
    const task = new StreamTask(
      this.#taskHost,
      feedHost,
      stage,
      partition,
      hasTopic(assigned) ? assigned : undefined,
    )
    this.#tasks.set(name, { task, sinceMs: this.#host.cluster.env.clock.monoMs() })
    return task
  }

  /** The whole assignment is needed, because the member drops and restarts partitions whose state doesn't match their offsets. */
  isReady(isSettled: boolean): boolean {
    return isSettled && [...this.#tasks.values()].every(({ task }) => !task.isRestoring || task.isUnused)
  }

  readsFromBeginning(name: string): boolean {
    return this.#stageOf(name).inputs.some(
      ({ topic, upstream, isTable }) => topic === name && (upstream !== null || isTable),
    )
  }

  watermark(): WatermarkStatus | null {
    return this.#taskHost.time.status()
  }

  explainReadError(error: Error): Error {
    if (!(error instanceof OffsetOutOfRangeError)) return error
    return this.#copiedError ?? createInputLostError(this.#host.group, error)
  }

  #status(): StateStatus {
    const running = this.#runningTasks()
    const eventTime = Math.min(...running.map(({ eventTimeMs }) => eventTimeMs).filter(Number.isFinite))
    return {
      restoring: [...this.#tasks.values()].flatMap(({ task: { isRestoring, stage, partition, restore } }) =>
        isRestoring && stage.shape !== REPARTITION_SHAPE
          ? { partition, read: restore.read, total: restore.total }
          : [],
      ),
      stores: this.#plan.stages.flatMap((stage) =>
        stage.stores.map((store, at) => {
          const totals = running.flatMap((task) =>
            task.stage.stores[at] === store ? statisticsOf(store, task.tables[at]!.totals) : [],
          )
          return { name: store.name, keys: sumField(totals, 'keys'), bytes: sumField(totals, 'bytes') }
        }),
      ),
      memoryBytes: this.#taskHost.cache.memoryBytes,
      eventTime: eventTime === Infinity ? null : eventTime,
      late: running.reduce((sum, { account }) => sum + account.committed!.lateCount, 0),
    }
  }

  #queryHost(): QueryHost {
    const { signal } = this.#closing
    signal.throwIfAborted()
    return {
      ...this.#host,
      stages: this.#plan.stages,
      partitionCountOf: ({ inputs }) =>
        abortable(this.#prepared.promise, signal).then(() =>
          this.#taskHost.stateTopics.partitionCountOf(inputs[0]!.topic),
        ),
      taskOf: (stage, partition) => this.#tasks.get(taskName(stage, partition))?.task,
    }
  }

  async close(): Promise<void> {
    this.#closing.abort(new ClosedError('reader'))
    this.#taskHost.time.close()
    await this.commits.close()
  }

  async #prepareTopics(signal: AbortSignal): Promise<void> {
    await this.#plan.policy.prepare?.(this.#host, signal)
    await this.#taskHost.stateTopics.prepare(signal)
  }

  /** The tasks end first, so that none commits the state of the former topics to the new ones. */
  #startAfresh(): Promise<void> {
    for (const { task } of [...this.#tasks.values()]) task.close()
    this.commits.onClusterReplaced()
    return this.#prepareTopics(this.#closing.signal)
  }

  /** Also finds the stage of a former repartition topic. */
  #stageOf(topic: string): Stage {
    return [...this.#taskHost.stageOutputs.keys()].find(({ inputs }) =>
      inputs.some((input) => input.topic === topic),
    )!
  }

  #ownsFirstPartition(): boolean {
    return this.#tasks.get(taskName(this.#plan.stages[0]!, 0))?.task.isRestoring === false
  }

  #runningTasks(): StreamTask[] {
    return [...this.#tasks.values()].flatMap(({ task }) => (task.isRestoring ? [] : task))
  }

  /** @returns whether the run is idle */
  #tick(): boolean {
    const { clock } = this.#host.cluster.env
    let isIdle = this.uncommittedCount === 0
    for (const { task, sinceMs } of this.#tasks.values()) {
      if (!task.onTick()) isIdle = false
      if (task.partitions.length < task.stage.inputs.length)
        this.#onInputMissing(task, clock.monoMs() - sinceMs)
    }
    this.#taskHost.cache.trim()
    this.#trimmer.onTick()
    return isIdle
  }

  #onInputMissing(task: StreamTask, waitedMs: number): void {
    const { cluster, group } = this.#host
    const { partitions, stage, partition } = task
    if (waitedMs < (isKeyed(stage) ? MISSING_INPUT_WARN_MS : MISSING_INPUT_WAIT_MS)) return
    if (!isKeyed(stage)) {
      this.#assignedInputs.set(
        task.name,
        partitions.map(({ index }) => stage.inputs[index]!),
      )
      return task.close()
    }
    const text = `group ${group} can't handle partition ${partition}, because this member has it only of ${partitions.map(({ feed }) => feed.topic).join(', ')}. All members must read the same topics`
    cluster.warnings.warn(`state:incomplete:${partition}`, text)
  }

  /**
   * Stops the run only if a second restore finds the same mismatch. The first may be a false alarm: a member that has lost the
   * partition without knowing it sees the new owner's commits.
   */
  #onMismatch(task: StreamTask, mismatch: StateMismatch, sequence: number): void {
    const name = task.name
    const mismatchId = `${mismatch.kind} ${sequence}`
    const error = createRestoreError(this.#host.group, task.stage, task.partition, mismatch)
    if (mismatch.kind === 'copied') this.#copiedError = error
    if (this.#mismatches.get(name) === mismatchId) return this.#host.stop(error)
    this.#mismatches.set(name, mismatchId)
    task.close()
  }

  #onFileError({ partition }: StreamTask, error: StateFileError): void {
    const { cluster, group } = this.#host
    if (!error.isDamaged) return this.#onDiskUnusable(error.message, 'Make room', error)
    const count = (this.#corruptionCounts.get(partition) ?? 0) + 1
    this.#corruptionCounts.set(partition, count)
    if (count >= CORRUPTIONS_MAX) {
      const problem = `the file of partition ${partition} was damaged ${count} times: ${error.message}`
      return this.#onDiskUnusable(problem, 'Check the disk', error)
    }
    const text = `group ${group} restores partition ${partition} again, because its state file is damaged: ${error.message}`
    cluster.warnings.warn(`state:damaged:${partition}`, text, { error })
  }

  #onDiskUnusable(problem: string, remedy: string, cause: StateFileError): void {
    const { cluster, group, stop } = this.#host
    if (this.#plan.policy.needsDisk) return stop(createDiskError(group, problem, remedy, cause))
    this.#taskHost.cache.stopSpilling()
    const text = `group ${group} keeps all its state in memory, because it can't keep it on disk: ${problem}. If that takes too much memory, fix the cause or name another stateDirectory, and restart`
    cluster.warnings.warn('state:memory', text, { error: cause })
  }

  #onRunning(task: StreamTask): void {
    this.#mismatches.delete(task.name)
    // The last owner may have ended before it deleted the records that it had read.
    if (this.#plan.policy.trimsSources) this.#trimmer.add(task)
  }

  #onCommitted(task: StreamTask): void {
    this.#trimmer.add(task)
    this.#taskHost.cache.trim()
  }

  #onClosed(task: StreamTask): void {
    const { outsideScheduler, reread } = this.#host
    this.#tasks.delete(task.name)
    this.commits.onDrop(task.account)
    this.#taskHost.cache.release(task)
    outsideScheduler(() => reread(task.account.cursors))
  }
}

function taskName({ inputs }: Stage, partition: number): string {
  return partitionName({ topic: inputs[0]!.topic, partition })
}
