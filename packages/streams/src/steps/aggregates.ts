/** Applies the functions of an aggregation to serialized aggregates. */
import { messageOf } from '@millrace/base'
import { ConfigError, isPlainJsonSerde } from '@millrace/client'
import type { Serde, Warnings } from '@millrace/client'
import type { Aggregation } from '../state-options.ts'
import { requireFunction, requireSync } from './option-checks.ts'
import { requireJsonKeeps, requireSameData, stateJson } from './state-json.ts'
import { requireStoreSerde } from './store.ts'
import { decodeValue, encodeValue } from './stored-form.ts'

export type AggregateFunctions = Pick<Aggregation<never, unknown>, 'initial' | 'add' | 'merge' | 'serde'>

export class Aggregates {
  readonly #options: AggregateFunctions
  readonly #serde: Serde<unknown>
  readonly #label: string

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

  add(sum: string | null, item: unknown, warnings: Warnings): string {
    const { initial, add } = this.#options
    return this.#encode('add', add(sum === null ? initial() : this.decode(sum), item as never), warnings)
  }

  merge(earlier: string, later: string, warnings: Warnings): string {
    const { merge } = this.#options
    return this.#encode('merge', merge!(this.decode(earlier), this.decode(later)), warnings)
  }

  decode(stored: string): unknown {
    return decodeValue(this.#serde, stored, this.#label)
  }

  #encode(callback: string, sum: unknown, warnings: Warnings): string {
    if (sum === undefined) throw new TypeError(`${callback} has returned nothing: return the new sum`)
    const stored = encodeValue(this.#serde, requireSync(callback, sum), this.#label, warnings)
    if (stored === null) throw new TypeError('the serde has turned a sum into null')
    return stored
  }
}
