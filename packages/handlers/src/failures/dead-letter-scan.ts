/** Finds the dead letters that match a selection. Lists, plans, redrives and discards all use it, so they agree. */
import { jobRetryTopic } from '@millrace/base'
import { ConfigError, MillraceError } from '@millrace/client'
import { readRetriedJob } from '../work/job-record.ts'
import type { DeadLetter, LetterPlace, ListLettersOptions } from './dead-letter-types.ts'
import { isWrittenByBroker, readFailure } from './failure-headers.ts'
import type { DeadLetterOperation, StoredRecord } from './dead-letter-operation.ts'
import type { OffsetRange } from './offset-set.ts'
import { OriginRecords } from './origin-records.ts'
import { verifyProgressMatchesLog, takeSnapshot } from './redrive-progress.ts'
import type { DeadLetterSnapshot } from './redrive-progress.ts'

/**
 * A selected dead letter, or why the record was skipped. `left`: excluded by the filter. `done`: already redriven or discarded.
 * `foreign`: belongs to another group. `unreadable`: lacks the failure headers or the original message.
 */
export type ScanResult = DeadLetter | 'left' | 'done' | 'foreign' | 'unreadable'

type LetterState = Pick<DeadLetter, 'isRedriven' | 'isDiscarded'>

export interface ScanRange {
  readonly partition: number
  readonly range: OffsetRange
}

/** How far from `at` its duplicates are searched for, so that the time for one dead letter does not grow with the topic. */
const NEARBY_OFFSETS = 20_000

/** Each record that is read from its origin may keep a whole fetch response in memory. */
const ORIGIN_READS_MAX = 32

/** Whether a record may be read from the topic that a dead letter's header names. */
export type OriginCheck = (topic: string) => Promise<boolean>

export class DeadLetterScan {
  readonly call: DeadLetterOperation
  readonly snapshot: DeadLetterSnapshot
  /** The non-empty offset ranges to read, in partition order. */
  readonly scanRanges: readonly ScanRange[]
  readonly #selection: ListLettersOptions
  readonly #origins: OriginRecords
  /** For dead letters that `read` has yielded, the records that they refer to. */
  readonly #originals = new WeakMap<StoredRecord, StoredRecord>()

  private constructor(
    call: DeadLetterOperation,
    snapshot: DeadLetterSnapshot,
    selection: ListLettersOptions,
  ) {
    this.call = call
    this.snapshot = snapshot
    this.#selection = selection
    this.#origins = new OriginRecords(call)
    this.scanRanges = snapshot.ranges
      .map((range, partition) => ({ partition, range: this.#narrowRange(partition, range) }))
      .filter(({ range: [start, end] }) => start < end)
  }

  /** @throws MillraceError `NO_DEAD_LETTER_TOPIC`; `NO_DEAD_LETTER` if `at` names no dead letter of the group */
  static async start(call: DeadLetterOperation, selection: ListLettersOptions): Promise<DeadLetterScan> {
    const snapshot = await takeSnapshot(call)
    if (snapshot === null) {
      const remedy =
        "Check the group's name, or name the topic if the group has its dead letters in another one"
      const text = `group ${call.group} has no dead letters: the topic ${call.topic} does not exist. ${remedy}`
      throw new MillraceError('NO_DEAD_LETTER_TOPIC', text, false)
    }
    const { at } = selection
    if (at !== undefined) await requireDeadLetterAt(call, snapshot, at)
    const partitions = at === undefined ? [...snapshot.progress.keys()] : [at.partition]
    for (const partition of partitions) await verifyProgressMatchesLog(call, snapshot, partition)
    return new DeadLetterScan(call, snapshot, selection)
  }

  /** A discard needs the original records only for its filter. Without one, it works even while their partitions are offline. */
  readonly readsForDiscard: OriginCheck = () => Promise.resolve(this.#selection.filter !== undefined)

  async *results(ranges = this.scanRanges, mayRead?: OriginCheck): AsyncGenerator<ScanResult[], void> {
    for (const scanRange of ranges)
      for await (const records of this.read(scanRange, undefined, mayRead))
        yield records.map((record) => this.classifyRecord(record))
  }

  /** Reads records for `classifyRecord`, and what the broker's dead letters among them leave out of their own records. */
  async *read(
    { partition, range }: ScanRange,
    onEnd?: (offset: number) => void,
    mayRead?: OriginCheck,
  ): AsyncGenerator<StoredRecord[], void> {
    for await (const records of this.call.read(this.call.topic, partition, range, onEnd)) {
      let [first, reads] = [0, 0]
      for (const [at, record] of records.entries()) {
        if (!isWrittenByBroker(record.headers) || this.#stateOf(record) === null) continue
        const { failure, headers } = readFailure(record.headers)
        if (failure?.group !== this.call.group || headers.length > 0) continue
        if ((await mayRead?.(failure.origin.topic)) === false) continue
        const original = await this.#origins.find(record, failure.origin)
        if (original !== null) this.#originals.set(record, original)
        if (++reads % ORIGIN_READS_MAX === 0) yield records.slice(first, (first = at + 1))
      }
      yield records.slice(first)
    }
  }

  /** The partition's dead letters that this selection would include without `filter` and `until`; with `at`, the nearby ones. */
  async *sendableLetters(partition: number): AsyncGenerator<DeadLetter[], void> {
    const { at } = this.#selection
    let [start, end] = this.snapshot.ranges[partition]!
    if (at !== undefined)
      [start, end] = [Math.max(start, at.offset - NEARBY_OFFSETS), Math.min(end, at.offset + NEARBY_OFFSETS)]
    const range = this.#trimDone(partition, [start, end])
    for await (const records of this.call.read(this.call.topic, partition, range))
      yield records
        .map((record) => this.#classifyUnfiltered(record))
        .filter((each) => typeof each !== 'string')
  }

  classifyRecord(record: StoredRecord): ScanResult {
    const { filter } = this.#selection
    const deadLetter = this.#classifyUnfiltered(record)
    if (typeof deadLetter === 'string' || filter === undefined) return deadLetter
    const isMatch: unknown = filter(deadLetter)
    // An async filter returns a promise, which is truthy and would select every dead letter.
    if (typeof (isMatch as PromiseLike<unknown> | undefined)?.then === 'function')
      throw new ConfigError('filter must return true or false, not a promise: remove its async')
    return isMatch ? deadLetter : 'left'
  }

  #classifyUnfiltered(record: StoredRecord): ScanResult {
    const state = this.#stateOf(record)
    return state === null
      ? 'done'
      : parseDeadLetter(record, this.call.group, state, this.#originals.get(record))
  }

  /** @returns null if the record was redriven or discarded, and the selection leaves those out */
  #stateOf(record: StoredRecord): LetterState | null {
    const { includeRedriven, includeDiscarded } = this.#selection
    const progress = this.snapshot.progress.get(record.partition)
    const isDiscarded = progress?.discarded.has(record.offset) ?? false
    const isRedriven = !isDiscarded && (progress?.done.has(record.offset) ?? false)
    if ((isRedriven && includeRedriven !== true) || (isDiscarded && includeDiscarded !== true)) return null
    return { isRedriven, isDiscarded }
  }

  #narrowRange(partition: number, [start, end]: OffsetRange): OffsetRange {
    const { at, after, until } = this.#selection
    if (at !== undefined) [start, end] = at.partition === partition ? [at.offset, at.offset + 1] : [0, 0]
    if (after !== undefined && partition <= after.partition)
      start = partition < after.partition ? end : Math.max(start, after.offset + 1)
    if (until !== undefined)
      end = Math.min(end, until.find((location) => location.partition === partition)?.offset ?? 0)
    return this.#trimDone(partition, [start, end])
  }

  #trimDone(partition: number, range: OffsetRange): OffsetRange {
    const { includeRedriven, includeDiscarded } = this.#selection
    const done =
      includeRedriven === true || includeDiscarded === true
        ? undefined
        : this.snapshot.progress.get(partition)?.done
    return done?.trim(range) ?? range
  }
}

/** @param original the record that a broker's dead letter refers to */
function parseDeadLetter(
  record: StoredRecord,
  group: string,
  state: LetterState,
  original?: StoredRecord,
): DeadLetter | 'foreign' | 'unreadable' {
  const { failure, headers } = readFailure(record.headers)
  if (failure === null || failure.group === '') return 'unreadable'
  if (failure.group !== group) return 'foreign'
  const { key, value } = original ?? record
  const isEmpty = key === null && value === null
  if (!isWrittenByBroker(record.headers)) {
    // Another program's dead letter may only refer to its record, so a redrive would send an empty message.
    if (failure.exception === '' && isEmpty) return 'unreadable'
    return Object.assign(record, { failure, originalHeaders: headers, hasRecord: true }, state)
  }
  const ownHeaders = original?.headers ?? headers
  const hasRecord = original !== undefined || !isEmpty || headers.length > 0
  // The broker knows only the worker's retry topic from which it has delivered a job. That record's headers name the job's origin.
  const job = failure.origin.topic.startsWith(jobRetryTopic(group, '')) ? readRetriedJob(ownHeaders) : null
  const { origin, timestamp } = job?.failure ?? { ...failure, timestamp: original?.timestamp ?? null }
  const originalHeaders = job?.headers ?? ownHeaders
  Object.defineProperties(record, { key: { value: key }, value: { value } })
  return Object.assign(
    record,
    { failure: { ...failure, origin, timestamp }, originalHeaders, hasRecord },
    state,
  )
}

async function requireDeadLetterAt(
  call: DeadLetterOperation,
  { ranges }: DeadLetterSnapshot,
  at: LetterPlace,
): Promise<void> {
  const createNotFoundError = (reason: string): MillraceError =>
    new MillraceError(
      'NO_DEAD_LETTER',
      `group ${call.group} has no dead letter at ${at.partition}:${at.offset} of ${call.topic}: ${reason}`,
      false,
    )
  const range = ranges[at.partition]
  if (range === undefined) throw createNotFoundError(`the topic has partitions 0 to ${ranges.length - 1}`)
  const [start, end] = range
  if (start === end) throw createNotFoundError('the partition is empty')
  if (at.offset < start || at.offset >= end)
    throw createNotFoundError(`the partition has offsets ${start} to ${end - 1}`)
  const record = await call.recordAt(at.partition, at.offset)
  if (record === null) throw createNotFoundError('no record has this offset')
  const deadLetter = parseDeadLetter(record, call.group, { isRedriven: false, isDiscarded: false })
  if (deadLetter === 'foreign') throw createNotFoundError('the record is a dead letter of another group')
  if (deadLetter === 'unreadable')
    throw createNotFoundError("the record lacks a dead letter's headers, or its message")
}
