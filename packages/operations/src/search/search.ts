/**
 * Searches a topic, backwards from its end or forwards from any point, and then follows new records.
 *
 * Invariant: only prefetched records and one page of matches are in memory. The search yields the event loop regularly, because
 * it may run inside a broker.
 */
import { setImmediate as endOfTurn } from 'node:timers/promises'
import { type Admin, ConfigError } from '@millrace/client'
import type { Consumer, Reader } from '@millrace/consumer-client'
import type { SearchRequest, StartPoint } from './search-types.ts'
import { type Filter, parseFilter } from './filter.ts'
import { NewestMatches, type RecordPosition } from './newest-matches.ts'
import { decodeInSlices, type RawRecord, type SliceDecoder } from './record-decoding.ts'

/**
 * A backward search reads the topic in steps, starting from the end. These are the bounds on the records per step, summed over
 * all partitions. The first steps are small, so that the newest matches appear quickly.
 */
const STEP_MIN = 10_000
const STEP_MAX = 200_000
/** Yield after this long, because the event loop is shared with the broker. */
const YIELD_INTERVAL_MS = 4
/** Without a filter, a live view that is this far behind jumps to the end. A person can't read that fast anyway. */
const LIVE_LAG_MAX = 2000
const RECORDS_SHOWN_AFTER_SKIP = 20

/** Half-open: `from` is the first offset, `end` the one after the last. */
interface OffsetRange {
  readonly partition: number
  readonly from: number
  readonly end: number
}

type RawReader = Reader<Buffer | null, Buffer | null>

export interface SearchClients {
  readonly admin: Admin
  readonly consumer: Consumer
  readonly schemas: SliceDecoder | null
}

export interface SearchSink<Match> {
  /** Adds to the number of offsets that will be searched. */
  addTotal(offsets: number): void
  /** Counts offsets that held no record: transaction markers, and aborted or compacted records. */
  addGaps(offsets: number): void
  /** @param time the timestamp of the last of these records */
  addSearched(records: number, bytes: number, time: number | null): void
  addMatches(records: readonly Match[]): void
  addLiveMatch(record: RawRecord): void
  /** Counts records that arrived too fast to be shown. */
  addSkipped(records: number): void
  /** Counts a record that names a schema and could not be decoded. */
  addUndecoded(problem: string): void
  setState(state: 'live' | 'paused' | 'end', positions: SearchRequest['positions']): void
  /** Resolves when the sink can take more records. */
  waitForCapacity(): Promise<void>
}

interface SearchOptions<Match> {
  /** The maximum number of matches among the existing records. */
  readonly limit: number
  /** Converts a matching record to the form that is kept in memory. */
  readonly view: (record: RawRecord) => Match
  /** Whether new records are searched after the existing ones. */
  readonly isLive: boolean
}

export class Search<Match extends RecordPosition> {
  readonly #options: SearchOptions<Match>
  readonly #clients: SearchClients
  readonly #request: SearchRequest
  readonly #sink: SearchSink<Match>
  readonly #signal: AbortSignal
  readonly #filter: Filter | null
  #lastYieldMs = performance.now()

  constructor(
    clients: SearchClients,
    request: SearchRequest,
    sink: SearchSink<Match>,
    signal: AbortSignal,
    scope: SearchOptions<Match>,
  ) {
    this.#options = scope
    this.#clients = clients
    this.#request = request
    this.#sink = sink
    this.#signal = signal
    this.#filter = parseFilter(request.filter)
  }

  async run(): Promise<void> {
    const { from, positions } = this.#request
    const ranges = await this.#resolveRanges(from)
    if (from.kind !== 'newest') return await this.#searchForwards(ranges)
    const known = new Map(positions)
    const older = ranges.map((range) => ({ ...range, end: known.get(range.partition) ?? range.end }))
    const left = await this.#searchBackwards(older)
    if (positions !== null || !this.#options.isLive)
      return this.#sink.setState(left === null ? 'end' : 'paused', left)
    this.#sink.setState('live', left)
    await this.#followNewRecords(ranges.map(({ partition, end }) => ({ partition, from: end, end })))
  }

  /** Each partition's range, from the start point to the current end. */
  async #resolveRanges(from: StartPoint): Promise<OffsetRange[]> {
    const { topic, partition: only, positions } = this.#request
    const [described] = await this.#clients.admin.describeTopics([topic], { signal: this.#signal })
    const partitions = described!.partitions.filter(({ partition }) => only === null || partition === only)
    if (partitions.length === 0) throw new ConfigError(`${topic} has no partition ${only}`)
    const offsets = async (at: 'earliest' | 'latest' | { readonly timestamp: number }): Promise<number[]> => {
      const queries = partitions.map(({ partition }) => ({ topic, partition, at }))
      const found = await this.#clients.admin.listOffsets(queries, { signal: this.#signal })
      return found.map(({ offset }) => offset)
    }
    const [starts, ends, times] = await Promise.all([
      offsets('earliest'),
      offsets('latest'),
      from.kind === 'time' ? offsets({ timestamp: from.time }) : null,
    ])
    const known = new Map(from.kind === 'newest' ? [] : positions)
    const first = (index: number): number => {
      if (from.kind === 'live') return ends[index]!
      if (from.kind === 'offset') return from.offset
      // ListOffsets returns −1 if all records are older than the timestamp. Start at the end in that case.
      if (times !== null) return times[index]! < 0 ? ends[index]! : times[index]!
      return starts[index]!
    }
    return partitions.map(({ partition }, index) => {
      const end = ends[index]!
      const wanted = known.get(partition) ?? first(index)
      return { partition, from: Math.min(end, Math.max(starts[index]!, wanted)), end }
    })
  }

  /**
   * Searches backwards until there are enough matches.
   * @returns for each partition, the end offset of the part not searched yet; null if everything was searched
   */
  async #searchBackwards(ranges: readonly OffsetRange[]): Promise<[number, number][] | null> {
    this.#sink.addTotal(countOffsets(ranges))
    let open = ranges.filter(({ from, end }) => from < end)
    let found = 0
    for (
      let step = this.#filter === null ? this.#options.limit : STEP_MIN;
      open.length > 0;
      step = Math.min(STEP_MAX, step * 2)
    ) {
      const size = this.#filter === null ? step : Math.ceil(step / open.length)
      const windows = open.map((range) => ({ ...range, from: Math.max(range.from, range.end - size) }))
      const newest = new NewestMatches<Match>(this.#options.limit - found)
      await this.#scanRanges(windows, (record) => newest.add(this.#options.view(record)))
      const matches = newest.takeNewest()
      found += matches.length
      this.#sink.addMatches(matches)
      open = open.flatMap((range, index) => {
        const end = newest.resumeOffsetOf(range.partition) ?? windows[index]!.from
        return end > range.from ? [{ ...range, end }] : []
      })
      if (found >= this.#options.limit) break
    }
    return open.length === 0 ? null : open.map(({ partition, end }) => [partition, end])
  }

  async #scanRanges(ranges: readonly OffsetRange[], onMatch: (record: RawRecord) => void): Promise<void> {
    const { topic } = this.#request
    const assignments = ranges.map(({ partition, from, end }) => ({
      topic,
      partition,
      from: { offset: from },
      until: { offset: end },
    }))
    await using reader = this.#clients.consumer.assign(assignments, { signal: this.#signal })
    await this.#scan(reader, ranges, (record) => {
      onMatch(record)
      return true
    })
  }

  async #searchForwards(ranges: readonly OffsetRange[]): Promise<void> {
    this.#sink.addTotal(countOffsets(ranges))
    const open = ranges.filter(({ from, end }) => from < end)
    const next = new Map(ranges.map(({ partition, from }) => [partition, from]))
    let found = 0
    if (open.length > 0) {
      const { topic } = this.#request
      const assignments = open.map(({ partition, from, end }) => ({
        topic,
        partition,
        from: { offset: from },
        until: { offset: end },
      }))
      await using reader = this.#clients.consumer.assign(assignments, { signal: this.#signal })
      await this.#scan(
        reader,
        open,
        (record) => {
          next.set(record.partition, record.offset + 1)
          this.#sink.addMatches([this.#options.view(record)])
          found += 1
          return found < this.#options.limit
        },
        (partition, endOffset) => next.set(partition, endOffset),
      )
    }
    if (found >= this.#options.limit) return this.#sink.setState('paused', [...next])
    if (!this.#options.isLive) return this.#sink.setState('end', null)
    this.#sink.setState('live', null)
    await this.#followNewRecords(ranges.map(({ partition, end }) => ({ partition, from: end, end })))
  }

  async #followNewRecords(ranges: readonly OffsetRange[]): Promise<void> {
    const { topic } = this.#request
    const assignments = ranges.map(({ partition, from }) => ({ topic, partition, from: { offset: from } }))
    await using reader = this.#clients.consumer.assign(assignments, { signal: this.#signal })
    for await (const batch of reader.batches()) {
      const behind = batch.highWatermark - batch.endOffset
      if (this.#filter === null && behind > LIVE_LAG_MAX) {
        const offset = batch.highWatermark - RECORDS_SHOWN_AFTER_SKIP
        reader.seek({ topic, partition: batch.partition }, { offset })
        this.#sink.addSkipped(offset - batch.endOffset)
      }
      let records = 0
      for await (const slice of this.#decodeBatch(batch)) {
        records += slice.length
        for (const record of slice) if (this.#matches(record)) this.#sink.addLiveMatch(record)
      }
      this.#sink.addTotal(records)
      this.#sink.addSearched(records, batch.sizeInBytes, null)
      if (this.#filter === null) await this.#sink.waitForCapacity()
    }
  }

  /** @param onMatch returns false to stop the scan */
  async #scan(
    reader: RawReader,
    ranges: readonly OffsetRange[],
    onMatch: (record: RawRecord) => boolean,
    onBatch: (partition: number, endOffset: number) => void = () => undefined,
  ): Promise<void> {
    const next = new Map(ranges.map(({ partition, from }) => [partition, from]))
    for await (const batch of reader.batches()) {
      const from = next.get(batch.partition)!
      let records = 0
      let time: number | null = null
      for await (const slice of this.#decodeBatch(batch)) {
        for (const message of slice) {
          records += 1
          time = message.timestamp
          if (!this.#matches(message) || onMatch(message)) continue
          this.#sink.addGaps(message.offset + 1 - from - records)
          return this.#sink.addSearched(records, batch.sizeInBytes, time)
        }
      }
      next.set(batch.partition, batch.endOffset)
      this.#sink.addGaps(batch.endOffset - from - records)
      onBatch(batch.partition, batch.endOffset)
      this.#sink.addSearched(records, batch.sizeInBytes, time)
    }
    for (const { partition, end } of ranges) this.#sink.addGaps(end - next.get(partition)!)
  }

  async *#decodeBatch(batch: Iterable<RawRecord>): AsyncGenerator<readonly RawRecord[]> {
    const { topic, filter } = this.#request
    for await (const slice of decodeInSlices(this.#clients.schemas, topic, batch, filter)) {
      if (this.#signal.aborted) return
      yield slice
      await this.#maybeYield()
    }
  }

  #matches(record: RawRecord): boolean {
    const { decoded } = record
    const field = decoded?.value?.json === null ? decoded.value : decoded?.key
    if (field?.json === null) this.#sink.addUndecoded(field.problem)
    return this.#filter === null || this.#filter(record)
  }

  async #maybeYield(): Promise<void> {
    if (performance.now() - this.#lastYieldMs < YIELD_INTERVAL_MS) return
    await endOfTurn()
    this.#lastYieldMs = performance.now()
  }
}

function countOffsets(ranges: readonly OffsetRange[]): number {
  return ranges.reduce((total, { from, end }) => total + end - from, 0)
}
