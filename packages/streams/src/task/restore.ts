/**
 * Restores a partition's stores from their changelog topics, and verifies them against the checkpoint.
 *
 * Reads committed records up to the high watermark rather than the last stable offset. The restore thus waits for all open
 * transactions, including one whose offsets are committed but whose changelog marker is not yet written.
 */
import { changelogTopicOf } from '@millrace/base'
import type { Semaphore } from '@millrace/base'
import { delay, listOffsets } from '@millrace/client'
import type { OutcomeSinkHost } from '@millrace/handlers'
import { Message } from '@millrace/reader'
import { findAbandonedStores, needsItsStep } from '../core/abandoned-stores.ts'
import type { AbandonedStore } from '../core/abandoned-stores.ts'
import { parseCheckpoint } from '../core/checkpoint.ts'
import type { Checkpoint, StateLayout } from '../core/checkpoint.ts'
import { findLayoutMismatch, findStoreMismatch, hasNoState } from '../core/state-mismatch.ts'
import type { StateMismatch } from '../core/state-mismatch.ts'
import type { PartitionState } from '../core/partition-state.ts'
import type { StateTable } from '../core/state-table.ts'
import { PIPELINE_SHAPE } from '../core/stored-shape.ts'
import { withRemovedSteps } from '../steps/removed-steps.ts'
import type { Stage } from '../steps/stage.ts'
import { isKeyed } from './partition-counts.ts'
import type { StateCache, StateHolder } from './state-cache.ts'
import { createStateMismatchError, describeAbandonedStore, warnOfDiscardedStore } from './state-errors.ts'
import type { StatePlan } from './state-plan.ts'
import type { StateTopics } from './state-topics.ts'

export interface RestoreHost extends Pick<OutcomeSinkHost, 'cluster' | 'group' | 'topics' | 'read'> {
  readonly plan: StatePlan
  readonly stateTopics: StateTopics
  readonly cache: StateCache
  readonly restoreSlots: Semaphore
}

export interface RestoreResult {
  /** The task's stage, with the stores of removed steps that the task must empty. */
  readonly stage: Stage
  /** The layout with the offsets at which the task resumes. */
  readonly layout: StateLayout
  readonly checkpoint: Checkpoint | null
  readonly tables: readonly StateTable[]
  readonly mismatch: StateMismatch | null
}

interface RestoredStore {
  readonly table: StateTable
  readonly keyPrefix: string
}

/** The changelog record header with the time at which the entry expires or fires. */
export const DUE_HEADER = 'due'
/** The search for the last checkpoint starts with this many trailing offsets, and widens by this factor. */
const TAIL_OFFSETS = 32
const DEPLOY_WAIT_MS = 300_000
const ANOTHER_TOPIC_ID = 'unknown'

/** The stages of a pipeline share one checkpoint topic. */
function checkpointKeyOf({ name }: Pick<Stage, 'name'>): string {
  return name === '' ? 'checkpoint' : `checkpoint/${name}`
}

export class StateRestorer {
  /** Restore progress: the changelog offsets read so far, and the total number to read. */
  read = 0
  total = 0
  /** The key of the task's checkpoints; null if their topic lacks the task's partition. */
  checkpointKey: string | null
  readonly #host: RestoreHost
  #stage: Stage
  readonly #holder: StateHolder
  readonly #signal: AbortSignal

  constructor(host: RestoreHost, stage: Stage, holder: StateHolder, signal: AbortSignal) {
    this.#host = host
    this.#stage = stage
    this.checkpointKey = checkpointKeyOf({ name: stage.name && stage.inputs[0]!.topic })
    this.#holder = holder
    this.#signal = signal
  }

  /**
   * Whether the committed offsets name the task's last checkpoint. Those of a task that lacks its stage's first input don't,
   * because a task with all inputs may take them over.
   */
  get sharesSequence(): boolean {
    return this.checkpointKey === checkpointKeyOf(this.#stage)
  }

  /** @throws the signal's reason; StateFileError; a reader's non-retriable error; MillraceError `STATE_MISMATCH` */
  async run(committed: StateLayout): Promise<RestoreResult> {
    const { plan } = this.#host
    const stage = this.#stage
    if (!isKeyed(stage)) await this.#ensurePartitions()
    const changelogs = (): string[] => this.#stage.stores.map(({ changelog }) => changelog)
    const [checkpointEnd = 0, ...ends] =
      this.checkpointKey === null ? [] : await this.#fetchEndOffsets([stage.checkpointStore, ...changelogs()])
    const inputs = committed.inputs.map((input) =>
      this.sharesSequence ? input : { ...input, sequence: input.sequence && 0 },
    )
    const checkpoint = await this.#findCheckpoint({ ...committed, inputs }, checkpointEnd)
    const layout = plan.policy.resumeAt({ ...committed, inputs }, checkpoint)
    const mismatch = findLayoutMismatch(checkpoint, layout)
    if (mismatch !== null) return { stage, layout, checkpoint, tables: [], mismatch }
    const abandoned = plan.isPipeline ? findAbandonedStores(checkpoint, layout) : []
    if (abandoned.length === 0)
      return { stage, layout, checkpoint, ...(await this.#restoreTables(checkpoint, ends)) }
    await this.#addRemovedSteps(abandoned, checkpoint!)
    return {
      stage: this.#stage,
      layout: { ...layout, stores: this.#stage.stores },
      checkpoint,
      ...(await this.#restoreTables(checkpoint, await this.#fetchEndOffsets(changelogs()))),
    }
  }

  /** The task's partition may have been added to the input. Only a task without stores can do without a checkpoint. */
  async #ensurePartitions(): Promise<void> {
    const { group, stateTopics } = this.#host
    const { checkpointStore, stores } = this.#stage
    const { partition } = this.#holder
    for (const store of new Set([checkpointStore, ...stores.map(({ changelog }) => changelog)])) {
      if (await stateTopics.ensurePartition(store, partition, this.#signal)) continue
      const topic = changelogTopicOf(group, store)
      const remedy = 'Give that topic as many partitions as the input'
      if (stores.length > 0)
        throw createStateMismatchError(group, `${topic} has no partition ${partition}`, remedy)
      const text = `group ${group} can't add partitions to ${topic}, so it won't notice if its offsets in the new partitions of its input are moved back. ${remedy}`
      this.#host.cluster.warnings.warn(`state:checkpoint:${topic}`, text)
      this.checkpointKey = null
    }
  }

  async #addRemovedSteps(abandoned: readonly AbandonedStore[], checkpoint: Checkpoint): Promise<void> {
    const host = this.#host
    const blocking = abandoned.find((store) => needsItsStep(store, host.plan.removedSteps))
    if (blocking !== undefined) await this.#waitForNewerMember(blocking.name)
    this.#stage = withRemovedSteps(this.#stage, abandoned, checkpoint)
    await host.stateTopics.prepareDrain(this.#signal)
    for (const store of abandoned)
      if (store.bufferOf === null) warnOfDiscardedStore(host, store, this.#holder.partition)
  }

  /** A step is missing either because it was removed, or because a rolling deploy is adding it. Only time can tell. */
  async #waitForNewerMember(store: string): Promise<never> {
    const { cluster, group } = this.#host
    const [problem, remedy] = describeAbandonedStore(store)
    const text = `group ${group} pauses partition ${this.#holder.partition}, because ${problem}. That is normal while a deploy adds the step. Otherwise the run stops in ${DEPLOY_WAIT_MS / 60_000} minutes. ${remedy}`
    cluster.warnings.warn(`state:step:${store}`, text)
    await delay(cluster.env.timers, DEPLOY_WAIT_MS, this.#signal)
    throw createStateMismatchError(group, problem, remedy)
  }

  async #restoreTables(
    checkpoint: Checkpoint | null,
    ends: readonly number[],
  ): Promise<Pick<RestoreResult, 'tables' | 'mismatch'>> {
    if (ends.length === 0) return { tables: [], mismatch: null }
    const releaseSlot = await this.#host.restoreSlots.acquire()
    try {
      for (;;) {
        const state = this.#acquireState()
        const isCached = state.tables.some(({ endOffset }) => endOffset > 0)
        const isAhead = state.tables.some(({ endOffset }, at) => endOffset > ends[at]!)
        if (!isAhead) await this.#readStores(state, ends)
        const mismatch = findStoreMismatch(checkpoint, state.tables)
        if (mismatch === null && !isAhead) return { tables: state.tables, mismatch }
        this.#host.cache.discard(this.#holder)
        // A cached state may have missed tombstones that compaction has since removed. So a mismatch is final only after
        // a full restore.
        if (!isCached) return { tables: [], mismatch }
      }
    } finally {
      releaseSlot()
    }
  }

  #acquireState(): PartitionState {
    const { cache, stateTopics } = this.#host
    this.#signal.throwIfAborted()
    return cache.acquire(
      this.#holder,
      new Map(this.#stage.stores.map(({ name, changelog }) => [name, stateTopics.topicIdOf(changelog)])),
    )
  }

  async #fetchEndOffsets(stores: readonly string[]): Promise<number[]> {
    const { cluster, group, topics } = this.#host
    const signal = this.#signal
    const { partition } = this.#holder
    const distinct = [...new Set(stores)]
    const queries = distinct.map((name) => ({
      topic: changelogTopicOf(group, name),
      partition,
      at: 'latest' as const,
    }))
    const ends = await topics.withRetries('find the ends of its stores', signal, async () => {
      await this.#host.stateTopics.requireUnchanged(signal)
      return await listOffsets(cluster, queries, cluster.scope({ signal }), 'read_uncommitted')
    })
    return stores.map((name) => ends[distinct.indexOf(name)]!.offset)
  }

  /** A stage's checkpoints are stored under its first topic. If a deploy has changed that, the offsets name another stage's. */
  async #findCheckpoint(layout: StateLayout, endOffset: number): Promise<Checkpoint | null> {
    const isPipeline = this.#stage.shape === PIPELINE_SHAPE
    const own = await this.#readLastCheckpoint(
      endOffset,
      ({ shape }, key) => !isPipeline || shape !== PIPELINE_SHAPE || key === this.checkpointKey,
    )
    const sequence = Math.max(...layout.inputs.map((input) => input.sequence ?? 0))
    if (!isPipeline || sequence <= (own?.sequence ?? 0) || !hasNoState(own, layout)) return own
    const { topic } = layout.inputs.find((input) => input.sequence === sequence)!
    const other = await this.#readLastCheckpoint(
      endOffset,
      (found) => found.sequence === sequence && found.inputs.some((input) => input.topic === topic),
    )
    return other !== null && hasNoState(other, layout) ? other : own
  }

  async #readLastCheckpoint(
    endOffset: number,
    isWanted: (checkpoint: Checkpoint, key: string) => boolean,
  ): Promise<Checkpoint | null> {
    for (let count = TAIL_OFFSETS; endOffset > 0; count *= TAIL_OFFSETS) {
      const offset = Math.max(0, endOffset - count)
      let last: Checkpoint | null = null
      let endsWithMarker = true
      await using reader = this.#openReader(this.#stage.checkpointStore, offset, endOffset)
      for await (const { raw, offset: recordOffset } of reader) {
        endsWithMarker = recordOffset < endOffset - 1
        const found = parseCheckpoint(String(raw.value))
        if (found !== null && isWanted(found, String(raw.key))) last = found
      }
      // Earlier releases don't name the checkpoint's topic. But they write in transactions, whose markers a copy lacks.
      if (last !== null) return endsWithMarker ? last : { topicId: ANOTHER_TOPIC_ID, ...last }
      if (offset === 0) break
    }
    return null
  }

  async #readStores(state: PartitionState, ends: readonly number[]): Promise<void> {
    const { cluster, cache } = this.#host
    const signal = this.#signal
    const stores = this.#stage.stores.map((store, at) => ({
      ...store,
      table: state.tables[at]!,
      endOffset: ends[at]!,
    }))
    // Stores that share a changelog topic are always at the same offset.
    const changelogs = [...Map.groupBy(stores, ({ changelog }) => changelog).values()]
    this.read = 0
    this.total = changelogs.reduce((sum, [first]) => sum + first!.endOffset - first!.table.endOffset, 0)
    for (const sharing of changelogs) {
      const { changelog, table, endOffset } = sharing[0]!
      if (table.endOffset >= endOffset) continue
      await using reader = this.#openReader(changelog, table.endOffset, endOffset)
      for await (const batch of reader.batches()) {
        signal.throwIfAborted()
        for (const message of batch) replayRecord(sharing, message)
        this.#advanceOffset(sharing, batch.endOffset)
        cache.trim()
      }
      signal.throwIfAborted()
      this.#advanceOffset(sharing, endOffset)
    }
    const steps = state.endRestore()
    while (steps.next().done !== true) {
      await new Promise<void>((resolve) => cluster.env.timers.endOfTurn(resolve))
      signal.throwIfAborted()
    }
  }

  #advanceOffset(stores: readonly RestoredStore[], endOffset: number): void {
    this.read += endOffset - stores[0]!.table.endOffset
    for (const { table } of stores) table.endOffset = endOffset
  }

  #openReader(store: string, offset: number, endOffset: number): ReturnType<RestoreHost['read']> {
    return this.#host.read(changelogTopicOf(this.#host.group, store), {
      partitions: [this.#holder.partition],
      from: offset === 0 ? 'earliest' : { offset },
      until: { offset: endOffset },
      signal: this.#signal,
    })
  }
}

/** Skips the records of other stages, and of steps that this deployment lacks. */
function replayRecord(
  stores: readonly RestoredStore[],
  message: Message<Buffer | null, Buffer | null>,
): void {
  const key = Message.keyBytes(message) ?? ''
  const store = stores.find(({ keyPrefix }) => key.startsWith(keyPrefix))
  if (store === undefined) return
  const due = message.header(DUE_HEADER)
  const dueMs = due === undefined || !Number.isSafeInteger(Number(due)) ? Infinity : Number(due)
  store.table.replay(key.slice(store.keyPrefix.length), message.value?.toString('latin1') ?? null, dueMs)
}
