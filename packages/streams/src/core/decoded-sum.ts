/**
 * An aggregate with `inPlace`, which stays decoded while records are added, so that a record's cost does not depend on its size.
 *
 * Adding changes the decoded value in place, but a failed attempt must change nothing, and a commit may need an earlier version.
 * So the versions share a log of the records that were added since the value was decoded, and an earlier one is rebuilt from it.
 *
 * Must not know: what values and records are.
 * Invariant: only the version that includes the whole log may use the log's value.
 */
import { assert } from '@millrace/base'
import type { ValueTail } from './state-table.ts'

export interface SumCodec {
  decode(stored: string): unknown
  encode(value: unknown): string
  /** Called if a version can't be rebuilt or encoded, although the attempts that made it have succeeded. */
  onInvalid(error: unknown): never
}

/** Adds one record. It may change the sum, and may be called again. */
export type Addition = (sum: unknown) => unknown

interface SumLog {
  readonly base: string
  readonly codec: SumCodec
  readonly additions: Addition[]
  value: unknown
  unreportedBytes: number
  /** Set once any version is serialized. The log then takes no more records, or each commit would rebuild more of it. */
  isClosed: boolean
}

/** A rough size of a decoded value, relative to its serialized form. */
const MEMORY_FACTOR = 2

export class DecodedSum implements ValueTail {
  readonly #log: SumLog
  readonly #count: number
  #stored: string | null = null

  private constructor(log: SumLog) {
    this.#log = log
    this.#count = log.additions.length
  }

  static decode(base: string, codec: SumCodec): DecodedSum {
    const unreportedBytes = MEMORY_FACTOR * base.length
    return new DecodedSum({
      base,
      codec,
      additions: [],
      value: codec.decode(base),
      unreportedBytes,
      isClosed: false,
    })
  }

  /** False once a record has been added to it, even without success, or its log is closed. */
  get isCurrent(): boolean {
    return !this.#log.isClosed && this.#count === this.#log.additions.length
  }

  /** The caller must neither change nor keep it. */
  get value(): unknown {
    assert(this.isCurrent, 'the value of a later version would be read')
    return this.#log.value
  }

  /** @param bytes the memory that the addition holds @returns the next version */
  add(addition: Addition, bytes: number): DecodedSum {
    const { value } = this
    const log = this.#log
    log.additions.push(addition)
    log.unreportedBytes += bytes
    log.value = addition(value)
    return new DecodedSum(log)
  }

  serialize(): string {
    if (this.#stored !== null) return this.#stored
    const { base, codec, additions, value: latest } = this.#log
    if (this.#count === 0) return base
    this.#log.isClosed = true
    try {
      const value =
        this.#count === additions.length
          ? latest
          : additions.slice(0, this.#count).reduce((sum, addition) => addition(sum), codec.decode(base))
      return (this.#stored = codec.encode(value))
    } catch (error) {
      return codec.onInvalid(error)
    }
  }

  takeAddedBytes(): number {
    const bytes = this.#log.unreportedBytes
    this.#log.unreportedBytes = 0
    return bytes
  }
}
