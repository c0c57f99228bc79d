/** A deep copy of a value, which also tells how the value differs from one that was decoded from JSON state. */
export class DataCopy {
  readonly value: unknown
  /** About how much memory the value takes. */
  bytes = 0
  /** Whether an object occurs twice. Decoding would make two of it. */
  hasSharedPart = false
  /** Whether it has undefined, or a number that JSON changes. These are copied exactly. */
  hasOddPrimitive = false
  /** Whether it has a part that can't be copied, such as an instance of a class. */
  hasForeignPart = false
  readonly #seen = new Set<object>()

  constructor(original: unknown) {
    this.value = this.#copy(original)
  }

  /** Whether the copy shares nothing with the original, and behaves like it. */
  get isExact(): boolean {
    return !this.hasSharedPart && !this.hasForeignPart
  }

  /** Whether `stateJson` would give the same. */
  get isStorable(): boolean {
    return this.isExact && !this.hasOddPrimitive
  }

  #copy(value: unknown): unknown {
    this.bytes += PART_BYTES
    if (typeof value === 'string') this.bytes += value.length
    else if (typeof value === 'number')
      this.hasOddPrimitive ||= !Number.isFinite(value) || Object.is(value, -0)
    else if (typeof value === 'object') return value === null ? null : this.#copyObject(value)
    else if (value === undefined) this.hasOddPrimitive = true
    else this.hasForeignPart ||= typeof value === 'function' || typeof value === 'symbol'
    return value
  }

  #copyObject(value: object): unknown {
    if (this.#seen.has(value)) {
      this.hasSharedPart = true
      return value
    }
    this.#seen.add(value)
    const type: unknown = Object.getPrototypeOf(value)
    if (type === Object.prototype) {
      const copy: Record<string, unknown> = { ...value }
      for (const name in copy) copy[name] = this.#copy(copy[name])
      return copy
    }
    if (type === Array.prototype) return this.#copyItems(value as unknown[])
    if (type === Set.prototype) return new Set(this.#copyItems(value as Set<unknown>))
    if (type === Map.prototype) {
      const copy = new Map()
      for (const [key, item] of value as Map<unknown, unknown>) copy.set(this.#copy(key), this.#copy(item))
      return copy
    }
    if (type === Date.prototype && !Number.isNaN(Number(value))) return new Date(value as Date)
    if (type === Buffer.prototype || type === Uint8Array.prototype) {
      this.bytes += (value as Uint8Array).length
      return Uint8Array.prototype.slice.call(value)
    }
    this.hasForeignPart = true
    return value
  }

  #copyItems(items: Iterable<unknown>): unknown[] {
    const copy = [...items]
    for (let at = 0; at < copy.length; at++) copy[at] = this.#copy(copy[at])
    return copy
  }
}

const PART_BYTES = 16
