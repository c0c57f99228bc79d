/** Sends a search's progress to the page, a few times a second at most, and no faster than the page reads. */
import { setTimeout as delay } from 'node:timers/promises'
import type { LineStream } from '../http/line-stream.ts'
import type { RecordPreview, SearchUpdate } from '../shared/record-view.ts'
import { type RawRecord, recordPreview } from './record-fields.ts'

const EVERY_MS = 150
/** Most records in one update. A person can't read more. */
const SHOWN_AT_ONCE = 50

export class SearchReport {
  readonly #stream: LineStream
  readonly #isBackwards: boolean
  readonly #timer: NodeJS.Timeout
  #records: RecordPreview[] = []
  #counts = { searched: 0, total: 0, gaps: 0, searchedBytes: 0, skipped: 0 }
  #reachedTime: number | null = null
  #state: SearchUpdate['state'] = 'searching'
  #positions: SearchUpdate['positions'] = null
  #undecoded: SearchUpdate['undecoded']
  #isNew = true

  constructor(stream: LineStream, isBackwards: boolean) {
    this.#stream = stream
    this.#isBackwards = isBackwards
    this.#timer = setInterval(() => {
      if (this.#isNew && !stream.isFull) this.tell()
    }, EVERY_MS).unref()
  }

  /** Whether the next update is full. */
  get isCrowded(): boolean {
    return this.#records.length >= SHOWN_AT_ONCE
  }

  /** Resolves when the next update has room again, or the page is gone. */
  async room(): Promise<void> {
    while (this.isCrowded && !this.#stream.closed.aborted)
      await delay(EVERY_MS / 2, undefined, { ref: false })
  }

  expect(records: number): void {
    this.#counts.total += records
    this.#isNew = true
  }

  /** Counts offsets that were expected to hold a record and did not. */
  passGaps(offsets: number): void {
    this.#counts.gaps += offsets
    this.#isNew = true
  }

  look(records: number, bytes: number, time: number | null): void {
    this.#counts.searched += records
    this.#counts.searchedBytes += bytes
    // A backward search reads each step forwards, so keep the oldest time.
    if (time !== null)
      this.#reachedTime = this.#isBackwards ? Math.min(time, this.#reachedTime ?? time) : time
    this.#isNew = true
  }

  found(records: readonly RecordPreview[]): void {
    this.#records.push(...records)
    this.#isNew = true
  }

  /** Adds a record that has just arrived. If too many arrive, the newest are kept. */
  foundLive(record: RawRecord): void {
    if (this.isCrowded) {
      this.#records.shift()
      this.passOver(1)
    }
    this.found([recordPreview(record)])
  }

  /** Counts records that arrived too fast to be shown. */
  passOver(records: number): void {
    this.#counts.skipped += records
    this.#isNew = true
  }

  /** Counts a record that names a schema and could not be decoded. */
  passUndecoded(problem: string): void {
    this.#undecoded = { records: (this.#undecoded?.records ?? 0) + 1, problem }
  }

  become(state: SearchUpdate['state'], positions: SearchUpdate['positions'] = this.#positions): void {
    this.#state = state
    this.#positions = positions
    this.tell()
  }

  tell(error: string | null = null): void {
    this.#isNew = false
    const records = this.#records
    this.#records = []
    const [state, positions] = [this.#state, this.#positions]
    this.#stream.write({
      records,
      ...this.#counts,
      ...(this.#undecoded && { undecoded: this.#undecoded }),
      reachedTime: this.#reachedTime,
      state,
      positions,
      error,
    } satisfies SearchUpdate)
  }

  close(): void {
    clearInterval(this.#timer)
  }
}
