/**
 * Handles the properties of an object that its Avro record or Protobuf message lacks, which an encoder can't store. A program may
 * drop them on purpose, so they get a warning. Another spelling of a field that is left unset loses data, so it is rejected. A
 * name that is only similar, as `county` is to `country`, may mean something else.
 */
import { nearestName } from '@millrace/base'
import type { Warn } from '@millrace/client'

interface KnownProperty {
  readonly name: string
  /** Other names that mean this property, such as an Avro alias or the name in the `.proto` file. */
  readonly otherNames?: readonly string[]
}

type Properties = Readonly<Record<string, unknown>>

/** These limits matter for objects whose keys are data. */
const REMEMBERED_MAX = 1000
const WARNINGS_MAX = 20
const SHOWN_LENGTH_MAX = 100

export class UnknownProperties {
  readonly #owner: string
  readonly #known: readonly KnownProperty[]
  readonly #names: readonly string[]
  readonly #nameSet: ReadonlySet<string>
  readonly #warn: Warn
  /** For each unknown key, the property that it evidently stands for. */
  readonly #meanings = new Map<string, string | null>()
  readonly #warned = new Set<string>()

  /** @param owner the name of the record or message */
  constructor(owner: string, known: readonly KnownProperty[], warn: Warn) {
    this.#owner = owner
    this.#known = known
    // Keys of an object are interned strings, which V8 compares by address.
    this.#nameSet = new Set(known.flatMap(({ name }) => Object.keys({ [name]: null })))
    this.#names = [...this.#nameSet]
    this.#warn = warn
  }

  /** Warns of the unknown properties. Returns the first one that misspells an unset field, and that field. */
  findMisspelling(value: Properties): { readonly key: string; readonly meant: string } | undefined {
    const names = this.#names
    let position = 0
    for (const key in value) {
      if (key === names[position++] || this.#nameSet.has(key)) continue
      const held = value[key]
      if (held === undefined || typeof held === 'function') continue
      const meant = this.#meaningOf(key)
      if (meant !== null && held !== null && value[meant] === undefined) return { key, meant }
      this.#warnOnce(key)
    }
    return undefined
  }

  #meaningOf(key: string): string | null {
    let meant = this.#meanings.get(key)
    if (meant !== undefined) return meant
    const plain = withoutStyle(key)
    meant =
      this.#known.find(({ name, otherNames = [] }) =>
        [name, ...otherNames].some((each) => withoutStyle(each) === plain),
      )?.name ?? null
    if (this.#meanings.size >= REMEMBERED_MAX) this.#meanings.clear()
    this.#meanings.set(key, meant)
    return meant
  }

  #warnOnce(key: string): void {
    if (this.#warned.has(key) || this.#warned.size >= WARNINGS_MAX) return
    this.#warned.add(key)
    const shown = key.slice(0, SHOWN_LENGTH_MAX)
    const nearest = nearestName(shown, this.#names)
    this.#warn(
      `${this.#owner} has no field ${JSON.stringify(shown)}, so this property is not stored: ` +
        `remove it, or add it to the schema${nearest === null ? '' : ` (did you mean ${nearest}?)`}`,
    )
  }
}

/** Makes `order_id`, `order-id` and `OrderID` equal. A leading underscore stays, because `_id` is often private. */
function withoutStyle(name: string): string {
  return name.replaceAll(/(?!^)[_\- ]/g, '').toLowerCase()
}
