/**
 * Sends dead letters back to their group or source topic, one partition at a time, in rounds. The next round is read and sent
 * while the previous round's writes are being acknowledged and recorded.
 *
 * Invariant: a progress record covers a dead letter only after its copy is acknowledged. So a crash can duplicate up to two
 * rounds of dead letters, but never skips any.
 */
import { abortable, MillraceError } from '@millrace/client'
import { hashPartition } from '@millrace/producer-client'
import { topicHash } from '@millrace/protocol'
import { HeldLettersError } from '../errors.ts'
import { parseTimeHeader, TIME_HEADER } from '../transform/time-header.ts'
import { CopyWriter } from './copy-writer.ts'
import type { RecordCopy } from './copy-writer.ts'
import { createFailureTopics } from './create-topics.ts'
import type { DeadLetter, RedriveOptions, RedriveResult } from './dead-letter-types.ts'
import type { DeadLetterOperation, StoredRecord } from './dead-letter-operation.ts'
import { applyEdit } from './dead-letter-edit.ts'
import { prepareProgressTopic, DeadLetterRound, writeProgress } from './dead-letter-round.ts'
import { DeadLetterScan } from './dead-letter-scan.ts'
import type { ScanRange, ScanResult } from './dead-letter-scan.ts'
import { failureHeaders, isWrittenByBroker } from './failure-headers.ts'
import { DuplicateLetters, type LetterPosition } from './duplicate-letters.ts'
import type { OffsetRange } from './offset-set.ts'
import type { ProgressRecord } from './redrive-progress.ts'
import { SourceGuard } from './source-guard.ts'
import { validateRedriveTarget } from './state-guard.ts'
import { lateRecordTopic, lateRedriveTopic, redriveTargetOf } from './topic-names.ts'
import { WorkerGuard } from './worker-guard.ts'

/** When a late record was reported. A pipeline tells by it whether it has a second copy, or a record that was reported again. */
export const REPORTED_HEADER = 'millrace.reported'

/** Larger records are sent alone: one may be rejected and resent compressed, and later records must not overtake it. */
const PIPELINED_BYTES_MAX = 500_000
/** After an abort, the copies in flight get this long to be acknowledged and recorded. */
const STOP_GRACE_MS = 5000

export async function redrive(call: DeadLetterOperation, options: RedriveOptions): Promise<RedriveResult> {
  const { cluster, options: clientOptions } = call.host
  const writer = new CopyWriter(cluster, clientOptions)
  try {
    const scan = await DeadLetterScan.start(call, options)
    if (scan.scanRanges.length === 0) return { sent: 0 }
    await validateRedriveTarget(call, options)
    const guard = await SourceGuard.start(call, options)
    return await new Redrive(await prepareProgressTopic(scan, writer, options), writer, guard, options).run()
  } finally {
    await writer.close()
  }
}

class Redrive {
  readonly #scan: DeadLetterScan
  readonly #call: DeadLetterOperation
  readonly #writer: CopyWriter
  readonly #guard: SourceGuard
  readonly #workers: WorkerGuard
  readonly #options: RedriveOptions
  /** Partition counts of the topics that are known to exist. */
  readonly #partitionCounts = new Map<string, number>()
  /** Aborts `STOP_GRACE_MS` after the operation is aborted, to stop waiting for in-flight writes. */
  readonly #graceAbort = new AbortController()
  #round = new DeadLetterRound(0, 0)
  /** Resolves when the previous round's progress is recorded. It never rejects. */
  #progressWrite: Promise<void> = Promise.resolve()
  /** The first error. After it, no more dead letters are sent. */
  #failure: { readonly error: unknown } | null = null
  #sent = 0
  #unreadable = 0

  constructor(scan: DeadLetterScan, writer: CopyWriter, guard: SourceGuard, options: RedriveOptions) {
    this.#scan = scan
    this.#call = scan.call
    this.#writer = writer
    this.#guard = guard
    this.#workers = new WorkerGuard(scan.call, options)
    this.#options = options
  }

  async run(): Promise<RedriveResult> {
    const { signal, host, topic, group } = this.#call
    const { timers } = host.cluster.env
    let timer = null as ReturnType<typeof timers.after> | null
    const onAbort = (): void => {
      timer = timers.after(STOP_GRACE_MS, () => this.#graceAbort.abort(signal.reason))
    }
    signal.addEventListener('abort', onAbort)
    try {
      for (const scanRange of this.#scan.scanRanges) await this.#sendRange(scanRange)
    } catch (error) {
      this.#failure ??= { error }
    }
    try {
      await this.#drain()
    } finally {
      signal.removeEventListener('abort', onAbort)
      if (timer !== null) timers.cancel(timer)
    }
    if (this.#unreadable > 0) {
      const text = `the redrive of group ${group} left out ${this.#unreadable} of the records in ${topic}, because they lack a dead letter's headers or its message`
      host.cluster.warnings.warn(text, text, { group, topic, records: this.#unreadable })
    }
    if (this.#failure !== null) throw this.#failure.error
    const { held } = this.#guard
    if (held !== null) throw new HeldLettersError(held, this.#sent)
    return { sent: this.#sent }
  }

  async #sendRange({ partition, range }: ScanRange): Promise<void> {
    await this.#endRound()
    this.#round = new DeadLetterRound(partition, range[0])
    const duplicateLetters = await DuplicateLetters.find(this.#scan, partition)
    // Extend the round to the end of what was read, because transaction markers may follow the last record.
    const onEnd = (offset: number): void => void (this.#round.end = Math.max(this.#round.end, offset))
    for await (const records of this.#scan.read({ partition, range }, onEnd, this.#guard.mayRead)) {
      for (const record of records) {
        if (this.#round.isFull) await this.#endRound()
        this.#requireRunning()
        const verdict = this.#classify(record)
        const duplicates = typeof verdict === 'string' ? null : duplicateLetters.claim(verdict)
        if (typeof verdict === 'string' || duplicates === null) {
          // A duplicate is completed only together with the dead letter that is sent in its place.
          if (verdict === 'left' || typeof verdict !== 'string') this.#round.holes.push(record.offset)
          this.#round.advancePast(record)
          continue
        }
        const checking = this.#workers.check(verdict)
        if (checking !== null) await checking
        const waiting = this.#send(verdict, duplicates)
        if (waiting !== null) await waiting
      }
    }
  }

  /** A dead letter without its record keeps waiting, because another user may be allowed to read that record. */
  #classify(record: StoredRecord): ScanResult {
    const verdict = this.#scan.classifyRecord(record)
    if (verdict === 'unreadable') this.#unreadable++
    if (typeof verdict === 'string') return verdict
    if (!this.#guard.admit(verdict)) return 'left'
    if (verdict.hasRecord) return verdict
    this.#unreadable++
    return 'left'
  }

  /** @returns a promise to await before sending the next dead letter, or null if there is no need to wait */
  #send(deadLetter: DeadLetter, duplicates: readonly LetterPosition[]): Promise<void> | null {
    const { origin } = deadLetter.failure
    const isToSource = this.#options.to === 'source'
    const target = isToSource ? origin.topic : redriveTargetOf(this.#call)
    const headers = isToSource
      ? headersWithEventTime(deadLetter)
      : headersForGroup(deadLetter, duplicates, this.#call.group)
    const { edit } = this.#options
    const copy =
      edit === undefined
        ? { key: deadLetter.key, value: deadLetter.value, headers }
        : applyEdit(deadLetter, edit)
    const bytes = sizeOf(copy)
    const write = (): void => {
      const round = this.#round
      const onSent = (): void => {
        this.#sent++
        round.completeDuplicates(duplicates)
      }
      const onFailure = (error: unknown): void => {
        round.holes.push(deadLetter.offset)
        this.#failure ??= { error }
      }
      const partition = isToSource
        ? sourcePartition(deadLetter, this.#partitionCounts.get(target)!)
        : origin.partition
      round.writes.push(this.#writer.write(target, { ...copy, partition }).then(onSent, onFailure))
      round.bytes += bytes
      round.records += duplicates.length
      round.advancePast(deadLetter)
    }
    const isReady = this.#partitionCounts.has(target)
    if (isReady && bytes <= PIPELINED_BYTES_MAX) {
      write()
      return null
    }
    return (async () => {
      // Write an empty progress record first, so that a missing ACL fails the redrive before anything is sent.
      if (this.#partitionCounts.size === 0)
        await this.#recordProgress({ partition: 0, ranges: [], last: { offset: 0, timestamp: 0 } })
      if (!isReady)
        await (isToSource ? this.#loadSourcePartitionCount(deadLetter) : this.#ensureRetryTopic(target))
      if (bytes > PIPELINED_BYTES_MAX) await this.#drain()
      this.#requireRunning()
      write()
      if (bytes > PIPELINED_BYTES_MAX) await this.#drain()
    })()
  }

  async #loadSourcePartitionCount({ failure: { origin }, partition, offset }: DeadLetter): Promise<void> {
    const count = (await this.#call.describeTopic(origin.topic))?.partitions ?? 0
    if (count > 0) return void this.#partitionCounts.set(origin.topic, count)
    const remedy = 'Create it, send the dead letters to the group instead, or leave them out with a filter'
    const text = `the dead letter at ${partition}:${offset} of ${this.#call.topic} came from topic ${JSON.stringify(origin.topic)}, which does not exist. ${remedy}`
    throw new MillraceError('WRITE_FAILED', text, false)
  }

  async #ensureRetryTopic(name: string): Promise<void> {
    const { topic, group, signal, host } = this.#call
    // No lag shows that late records wait, so they never expire.
    const delayMs = name === lateRedriveTopic(group) ? Infinity : 0
    if ((await this.#call.describeTopic(name)) === null)
      await createFailureTopics(this.#writer.admin, [topic], [{ name, delayMs }], { signal })
    const { partitions } = await host.cluster.topic(name, host.cluster.scope({ signal }))
    this.#partitionCounts.set(name, partitions.length)
  }

  #requireRunning(): void {
    if (this.#failure !== null) throw this.#failure.error
    this.#call.signal.throwIfAborted()
  }

  /** Waits until the previous round's progress is stored, starts storing this round's, and begins a new round. */
  async #endRound(): Promise<void> {
    await abortable(this.#progressWrite, this.#graceAbort.signal)
    const round = this.#round
    this.#round = new DeadLetterRound(round.partition, round.end)
    this.#progressWrite = this.#recordRound(round).catch(
      (error: unknown) => void (this.#failure ??= { error }),
    )
  }

  async #drain(): Promise<void> {
    await this.#endRound()
    await abortable(this.#progressWrite, this.#graceAbort.signal)
  }

  async #recordRound(round: DeadLetterRound): Promise<void> {
    await Promise.all(round.writes)
    const { partition, last } = round
    const done = this.#scan.snapshot.progress.get(partition)?.done
    const ranges = round.completedRanges().filter((range) => done === undefined || !isEmpty(done.trim(range)))
    if (last !== null && ranges.length > 0) await this.#recordProgress({ partition, ranges, last })
  }

  #recordProgress(progress: Omit<ProgressRecord, 'topic' | 'topicId'>): Promise<void> {
    return writeProgress(this.#scan, this.#writer, progress, this.#graceAbort.signal)
  }
}

/**
 * Returns the original partition if it still exists. Otherwise the key's hash decides, and keyless records from one original
 * partition all go to the same partition, which keeps their order.
 */
function sourcePartition({ key, failure: { origin } }: DeadLetter, partitionCount: number): number {
  if (origin.partition < partitionCount) return origin.partition
  return key === null ? origin.partition % partitionCount : hashPartition(key, partitionCount)
}

function headersForGroup(
  { topic, headers, timestamp, originalHeaders, failure }: DeadLetter,
  duplicates: readonly LetterPosition[],
  group: string,
): RecordCopy['headers'] {
  if (isWrittenByBroker(headers)) return [...originalHeaders, ...failureHeaders(failure)]
  if (topic !== lateRecordTopic(group)) return headers
  // With `includeRedriven`, the duplicates include a record's later reports. The run has already taken the earlier ones.
  const reportedMs = Math.max(timestamp, ...duplicates.map((each) => each.timestamp))
  return [...headers, { key: REPORTED_HEADER, value: Buffer.from(String(reportedMs)) }]
}

/** The copy gets a new timestamp, so that Kafka's retention does not delete it early. A header keeps the original as its event time. */
function headersWithEventTime({ originalHeaders, failure }: DeadLetter): RecordCopy['headers'] {
  const stored = originalHeaders.findLast(({ key }) => key === TIME_HEADER)?.value?.toString()
  const header = parseTimeHeader(stored ?? '')
  const isOwn = header !== null && ['', topicHash(failure.origin.topic)].includes(header.topicHash)
  const timeMs = isOwn ? header.timeMs : failure.timestamp
  const headers = originalHeaders.filter(({ key }) => key !== TIME_HEADER)
  return timeMs === null ? headers : [...headers, { key: TIME_HEADER, value: Buffer.from(String(timeMs)) }]
}

function isEmpty([start, end]: OffsetRange): boolean {
  return start >= end
}

function sizeOf({ key, value, headers }: Omit<RecordCopy, 'partition'>): number {
  const fields = (key?.length ?? 0) + (value?.length ?? 0)
  return headers.reduce((sum, header) => sum + header.key.length + (header.value?.length ?? 0), fields)
}
