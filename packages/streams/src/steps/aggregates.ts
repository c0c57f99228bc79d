/**
 * Applies the functions of an aggregation to stored aggregates. Each function gets a copy, and what it returns is copied or encoded
 * at once, so state shares no object with the program. A copy is several times faster than JSON, and gives the same value.
 *
 * With `inPlace`, an aggregate is neither copied nor encoded until it is committed. If it can't be stored then, its records have
 * already succeeded. The task starts again from its last commit, without `inPlace`, so that the right record fails.
 */
import { messageOf } from '@millrace/base'
import { ConfigError, isPlainJsonSerde, json, MillraceError } from '@millrace/client'
import type { Serde } from '@millrace/client'
import type { AnyMessage } from '@millrace/handlers'
import { Message } from '@millrace/reader'
import { DecodedSum } from '../core/decoded-sum.ts'
import type { SumCodec } from '../core/decoded-sum.ts'
import type { ValueTail } from '../core/state-table.ts'
import { serializeSum } from '../core/windows.ts'
import type { KeyView, Sum } from '../core/windows.ts'
import type { Aggregation } from '../state-options.ts'
import { DataCopy } from './data-copy.ts'
import { Envelope } from './envelope.ts'
import { requireSync } from './option-checks.ts'
import { formatStateJson, stateJson } from './state-json.ts'
import type { StepContext } from './step.ts'
import { requireStoreSerde } from './store.ts'
import { decodeValue, encodeValue, toStored } from './stored-form.ts'

export type AggregateFunctions = Pick<
  Aggregation<never, unknown>,
  'initial' | 'add' | 'merge' | 'serde' | 'inPlace'
>

/** What `add` gets. */
export type Item = Envelope | AnyMessage

/** Room for the times in an entry's key and value. */
const PREFIXES_BYTES_MAX = 64
/** The approximate memory of a record, without its value. */
const ITEM_BYTES = 400

export class Aggregates {
  readonly #options: AggregateFunctions
  readonly #serde: Serde<unknown>
  readonly #label: string
  #isInPlace: boolean

  /** @param label names an aggregate in errors @param writesJson whether results go straight to a JSON topic @throws ConfigError */
  constructor(label: string, options: AggregateFunctions, writesJson = false) {
    const { initial, serde = stateJson, inPlace = false } = options
    requireStoreSerde('the option serde', serde)
    this.#options = { ...options }
    this.#label = label
    this.#serde = isPlainJsonSerde(serde) ? stateJson : serde
    this.#isInPlace = inPlace
    if (options.serde !== undefined) return
    const first = requireSync('initial', initial())
    try {
      formatStateJson(first)
      if (writesJson) json({ bigNumbers: 'bigint' }).encode(first)
    } catch (error) {
      throw new ConfigError(`JSON can't hold what initial returns: ${messageOf(error)}`)
    }
  }

  /** @param sum null if there is no aggregate yet @returns null if `add` does */
  add(context: StepContext, view: KeyView, sum: Sum | null, item: Item): Sum | null {
    const copy = this.#isInPlace && sum !== null ? copyValueOf(item) : null
    if (copy !== null) return this.#addInPlace(context, view, sum!, item, copy)
    const value = this.#add(sum === null ? this.#copyInitial() : this.decode(sum), item)
    if (value === null) return null
    const kept = this.#serde === stateJson && typeof value === 'object' ? new DataCopy(value) : null
    return kept?.isStorable && fits(view, kept.storedBytesMax) ? new CopiedSum(kept) : this.encode(value)
  }

  merge(earlier: Sum, later: Sum): string {
    const { merge } = this.#options
    return this.encode(requireSum('merge', merge!(this.decode(earlier), this.decode(later))))
  }

  encode(sum: unknown): string {
    const stored = encodeValue(this.#serde, sum, this.#label)
    if (stored === null) throw new TypeError('the serde has turned a sum into null')
    return stored
  }

  /** @returns a value that shares nothing with the aggregate */
  decode(sum: Sum): unknown {
    const isDecoded = sum instanceof CopiedSum || (sum instanceof DecodedSum && sum.isCurrent)
    const copy = isDecoded && this.#serde === stateJson ? new DataCopy(sum.value) : null
    return copy?.isStorable ? copy.value : decodeValue(this.#serde, serializeSum(sum), this.#label)
  }

  /** `initial` may return a constant, and `add` may change what it gets. Only the serde can copy an instance of a class. */
  #copyInitial(): unknown {
    const { initial } = this.#options
    const first = initial()
    if (typeof first !== 'object') return first
    const copy = new DataCopy(first)
    return copy.isComplete ? copy.value : this.decode(this.encode(first))
  }

  #addInPlace(context: StepContext, view: KeyView, sum: Sum, item: Item, copy: DataCopy): Sum | null {
    const current =
      sum instanceof DecodedSum && sum.isCurrent
        ? sum
        : DecodedSum.decode(serializeSum(sum), this.#codecFor(context, view))
    // The aggregate may keep the record's value and change it, so each call gets a new copy.
    const addition = (value: unknown): unknown =>
      this.#add(value, withCopy(item, new DataCopy(copy.value).value))
    const next = current.add(addition, ITEM_BYTES + 2 * copy.bytes)
    return next.value === null ? null : next
  }

  #codecFor({ task }: StepContext, { draft: { checkEntrySize }, table, key }: KeyView): SumCodec {
    return {
      decode: (stored) => this.decode(stored),
      encode: (value) => {
        const stored = this.encode(value)
        checkEntrySize(table, PREFIXES_BYTES_MAX + key.length + stored.length)
        return stored
      },
      onInvalid: (error) => {
        const text = `inPlace is off for the ${this.#label} until the run restarts, because ${messageOf(error)}`
        this.#isInPlace = false
        task.cluster.warnings.warn(`state:in-place:${this.#label}`, text)
        task.close()
        throw new MillraceError('PARTITION_LOST', `the partition starts again: ${text}`, true, error)
      },
    }
  }

  #add(sum: unknown, item: Item): unknown {
    const { add } = this.#options
    return requireSum('add', add(sum, item as never))
  }
}

/** A storable copy that nothing changes or hands out. So it need not be encoded unless it is the last before a commit. */
class CopiedSum implements ValueTail {
  readonly value: unknown
  readonly bytes: number
  #stored: string | null = null

  constructor({ value, bytes }: DataCopy) {
    this.value = value
    this.bytes = bytes
  }

  serialize(): string {
    return (this.#stored ??= toStored(formatStateJson(this.value)))
  }
}

function requireSum(callback: string, sum: unknown): unknown {
  if (sum === undefined) throw new TypeError(`${callback} has returned nothing: return the new sum`)
  return requireSync(callback, sum)
}

function fits({ draft, table, key }: KeyView, bytes: number): boolean {
  try {
    draft.checkEntrySize(table, PREFIXES_BYTES_MAX + key.length + bytes)
    return true
  } catch {
    // The size is only an upper bound. The caller encodes the aggregate, whose exact size is then checked.
    return false
  }
}

function copyValueOf(item: Item): DataCopy | null {
  try {
    const copy = new DataCopy(item.value)
    return copy.isComplete ? copy : null
  } catch {
    // The value can't be decoded. That fails the record only if `add` reads it.
    return null
  }
}

function withCopy(item: Item, copy: unknown): Item {
  return item instanceof Envelope ? item.withValue(copy) : Message.withCopy(item, copy)
}
