/**
 * Applies the functions of an aggregation to stored aggregates. A small one is decoded and encoded for each record. A large one
 * stays decoded until it is committed, as long as the application can't tell: `add` gets its own copy of the record's value,
 * results are copies, the aggregate must come back from its serde unchanged, and neither it nor a record's value may have an
 * object of the program, which a later record could change and a copy would replace. The first records of large aggregates test that.
 *
 * If a decoded aggregate turns out not to, or can't be stored, its records have already succeeded. The task then starts again from
 * its last commit, and encodes after each record for a while. So the right record fails.
 */
import { isDeepStrictEqual } from 'node:util'
import { messageOf } from '@millrace/base'
import { ConfigError, isPlainJsonSerde, MillraceError } from '@millrace/client'
import type { Serde, Warnings } from '@millrace/client'
import type { AnyMessage } from '@millrace/handlers'
import { Message } from '@millrace/reader'
import { DecodedSum } from '../core/decoded-sum.ts'
import type { SumCodec } from '../core/decoded-sum.ts'
import { serializeSum } from '../core/windows.ts'
import type { KeyView, Sum } from '../core/windows.ts'
import type { Aggregation } from '../state-options.ts'
import { DataCopy } from './data-copy.ts'
import { Envelope } from './envelope.ts'
import { requireFunction, requireSync } from './option-checks.ts'
import { requireJsonKeeps, requireSameData, stateJson } from './state-json.ts'
import type { StepContext } from './step.ts'
import { requireStoreSerde } from './store.ts'
import { decodeValue, encodeValue } from './stored-form.ts'

export type AggregateFunctions = Pick<Aggregation<never, unknown>, 'initial' | 'add' | 'merge' | 'serde'>

/** What `add` gets. */
export type Item = Envelope | AnyMessage

/** Below this size, decoding and encoding cost little more than copying the record. */
const LARGE_BYTES = 2048
/** Room for the times in an entry's key and value. */
const PREFIXES_BYTES_MAX = 64
/** The approximate memory of a record, without its value. */
const ITEM_BYTES = 400
const FIRST_PAUSE_RECORDS = 1000
const TRIAL_RECORDS = 100

export class Aggregates {
  readonly #options: AggregateFunctions
  readonly #serde: Serde<unknown>
  readonly #label: string
  /** How many more records are added to large aggregates as to small ones. The last ones test whether they may stay decoded. */
  #pausedCount = TRIAL_RECORDS
  #nextPauseCount = FIRST_PAUSE_RECORDS
  /** For each object of a tested value or aggregate, its record, or a token of its commit. One that occurs in two belongs to the program. */
  readonly #testOfObject = new WeakMap<object, object>()

  /** @param label names an aggregate in errors @param writesJson whether results go straight to a JSON topic @throws ConfigError */
  constructor(label: string, options: AggregateFunctions, writesJson = false) {
    const { initial, add, serde = stateJson } = options
    requireFunction('initial', initial, '() => 0')
    requireFunction('add', add, '(count) => count + 1')
    requireStoreSerde('the option serde', serde)
    this.#options = { ...options }
    this.#label = label
    this.#serde = isPlainJsonSerde(serde) ? stateJson : serde
    if (options.serde !== undefined) return
    const first = requireSync('initial', initial())
    try {
      requireSameData(first)
      if (writesJson) requireJsonKeeps(first)
    } catch (error) {
      throw new ConfigError(`JSON can't hold what initial returns: ${messageOf(error)}`)
    }
  }

  /** @param sum null if there is no aggregate yet */
  add(context: StepContext, view: KeyView, sum: Sum | null, item: Item): Sum {
    const isLarge = sum !== null && (typeof sum !== 'string' || sum.length >= LARGE_BYTES)
    const next = isLarge && this.#pausedCount === 0 ? this.#addDecoded(context, view, sum, item) : null
    if (next !== null) return next
    const earlier = sum === null ? null : serializeSum(sum)
    const { initial } = this.#options
    const { warnings } = context.task.cluster
    const isPaused = isLarge && this.#pausedCount > 0
    const copy = isPaused && this.#pausedCount <= TRIAL_RECORDS ? copyValueOf(item) : null
    const value = this.#add(earlier === null ? initial() : this.decode(earlier), item)
    const stored = this.#encode(value, warnings)
    if (copy !== null) {
      const hasPassed =
        !this.#hasProgramObject(copy, item) &&
        this.#mayStayDecoded(value, stored, item, warnings, 'That is slow')
      if (hasPassed) this.#pausedCount--
      else this.#pause()
    } else if (isPaused && this.#pausedCount > TRIAL_RECORDS) this.#pausedCount--
    return stored
  }

  merge(earlier: Sum, later: Sum, warnings: Warnings): string {
    const { merge } = this.#options
    return this.#encode(requireSum('merge', merge!(this.decode(earlier), this.decode(later))), warnings)
  }

  /** @returns a value that shares nothing with the aggregate */
  decode(sum: Sum): unknown {
    const copy =
      sum instanceof DecodedSum && sum.isCurrent && this.#serde === stateJson ? new DataCopy(sum.value) : null
    return copy?.isStorable ? copy.value : decodeValue(this.#serde, serializeSum(sum), this.#label)
  }

  /** @returns null if the record must be added to a freshly decoded aggregate */
  #addDecoded(context: StepContext, view: KeyView, sum: Sum, item: Item): DecodedSum | null {
    const copy = copyValueOf(item)
    if (copy === null) return null
    const current =
      sum instanceof DecodedSum && sum.isCurrent
        ? sum
        : DecodedSum.decode(serializeSum(sum), this.#codecFor(context, view))
    // The aggregate may keep the record's value and change it, so each call gets a new copy.
    const addition = (value: unknown): unknown =>
      this.#add(value, withCopy(item, new DataCopy(copy.value).value))
    try {
      return current.add(addition, ITEM_BYTES + 2 * copy.bytes)
    } catch {
      // Perhaps `add` has met a part that decoding changes. Otherwise it throws again.
      return null
    }
  }

  #codecFor({ task }: StepContext, { draft: { checkEntrySize }, table, key }: KeyView): SumCodec {
    return {
      decode: (stored) => this.decode(stored),
      encode: (value, count) => {
        const { warnings } = task.cluster
        const stored = this.#encode(value, warnings)
        checkEntrySize(table, PREFIXES_BYTES_MAX + key.length + stored.length)
        const risk = 'If add has changed that object since, results may be wrong'
        if (count > 1 && !this.#mayStayDecoded(value, stored, {}, warnings, risk))
          throw new TypeError('decoding it would give a different value')
        return stored
      },
      onInvalid: (error) => {
        this.#pause()
        task.close()
        throw new MillraceError(
          'PARTITION_LOST',
          `the partition starts again, because of the ${this.#label}: ${messageOf(error)}`,
          true,
          error,
        )
      },
    }
  }

  /** @param consequence for the warning, if the value has an object of the program */
  #mayStayDecoded(
    value: unknown,
    stored: string,
    test: object,
    warnings: Warnings,
    consequence: string,
  ): boolean {
    const copy = new DataCopy(value)
    if (this.#hasProgramObject(copy, test)) {
      warnings.warn(
        `state:shared:${this.#label}`,
        `add puts an object that the program keeps, such as a constant, into the ${this.#label}. ` +
          `${consequence}: put in a copy, as structuredClone makes it`,
      )
      return false
    }
    if (this.#serde === stateJson || copy.hasSharedPart) return copy.isStorable
    try {
      return isDeepStrictEqual(this.decode(stored), value)
    } catch {
      // The next record of the aggregate fails with this error.
      return false
    }
  }

  /** If it has, the next pause never ends. */
  #hasProgramObject({ originals }: DataCopy, test: object): boolean {
    for (const object of originals) {
      if ((this.#testOfObject.get(object) ?? test) !== test) {
        this.#nextPauseCount = Infinity
        return true
      }
      this.#testOfObject.set(object, test)
    }
    return false
  }

  #pause(): void {
    this.#pausedCount = this.#nextPauseCount
    this.#nextPauseCount *= 2
  }

  #add(sum: unknown, item: Item): unknown {
    const { add } = this.#options
    return requireSum('add', add(sum, item as never))
  }

  #encode(sum: unknown, warnings: Warnings): string {
    const stored = encodeValue(this.#serde, sum, this.#label, warnings)
    if (stored === null) throw new TypeError('the serde has turned a sum into null')
    return stored
  }
}

function requireSum(callback: string, sum: unknown): unknown {
  if (sum === undefined) throw new TypeError(`${callback} has returned nothing: return the new sum`)
  return requireSync(callback, sum)
}

function copyValueOf(item: Item): DataCopy | null {
  try {
    const copy = new DataCopy(item.value)
    return copy.isIndependentTree && ![...copy.originals].some(hasUncopiedProperty) ? copy : null
  } catch {
    // The value can't be decoded. That fails the record only if `add` reads it.
    return null
  }
}

/** Such as a property that is not enumerable, or the `groups` of a regular expression's match. */
function hasUncopiedProperty(object: object): boolean {
  if (ArrayBuffer.isView(object)) return false
  return (
    Reflect.ownKeys(object).length > (Array.isArray(object) ? object.length + 1 : Object.keys(object).length)
  )
}

function withCopy(item: Item, copy: unknown): Item {
  return item instanceof Envelope ? item.withValue(copy) : Message.withCopy(item, copy)
}
