/** The approximate memory of a value, without its text or bytes. */
const PART_BYTES = 16

/** A deep copy of a value, which also tells how the value differs from one that was decoded from JSON state. */
export class DataCopy {
  readonly value: unknown
  /** About how much memory the value takes. */
  bytes = 0
  /** Whether an object occurs twice, as it then does in the copy. Decoding would make two of it. */
  hasSharedPart = false
  /** Whether it has a part that is copied exactly, but that JSON changes, such as undefined or NaN. */
  #hasNonJsonPart = false
  /** Whether it has a function, or an instance of a class, which may have private fields. The copy has the same one. */
  #hasUncopiedPart = false
  readonly #copies = new Map<object, unknown>()

  constructor(original: unknown) {
    this.value = this.#copy(original)
  }

  /** The objects of the original. */
  get originals(): Iterable<object> {
    return this.#copies.keys()
  }

  /** Whether the copy is a tree that shares nothing with the original. */
  get isIndependentTree(): boolean {
    return !this.hasSharedPart && !this.#hasUncopiedPart
  }

  /** Whether `stateJson` would give the same. */
  get isStorable(): boolean {
    return this.isIndependentTree && !this.#hasNonJsonPart
  }

  #copy(value: unknown): unknown {
    this.bytes += PART_BYTES
    if (typeof value === 'string') this.bytes += value.length
    else if (typeof value === 'number')
      this.#hasNonJsonPart ||= !Number.isFinite(value) || Object.is(value, -0)
    else if (typeof value === 'object') return value === null ? null : this.#copyObject(value)
    else if (value === undefined) this.#hasNonJsonPart = true
    else this.#hasUncopiedPart ||= typeof value === 'function' || typeof value === 'symbol'
    return value
  }

  #copyObject(value: object): unknown {
    const known = this.#copies.get(value)
    if (known !== undefined) {
      this.hasSharedPart = true
      return known
    }
    const type: unknown = Object.getPrototypeOf(value)
    if (type === Object.prototype || type === null) {
      const copy: Record<string, unknown> = this.#remember(value, { ...value })
      if (type === null) {
        this.#hasNonJsonPart = true
        Object.setPrototypeOf(copy, null)
      }
      for (const name in copy) copy[name] = this.#copy(copy[name])
      return copy
    }
    if (type === Array.prototype) {
      const copy = this.#remember(value, [...(value as unknown[])])
      for (let at = 0; at < copy.length; at++) copy[at] = this.#copy(copy[at])
      return copy
    }
    if (type === Set.prototype) {
      const copy = this.#remember(value, new Set())
      for (const item of value as Set<unknown>) copy.add(this.#copy(item))
      return copy
    }
    if (type === Map.prototype) {
      const copy = this.#remember(value, new Map())
      for (const [key, item] of value as Map<unknown, unknown>) copy.set(this.#copy(key), this.#copy(item))
      return copy
    }
    if (type === Date.prototype) {
      this.#hasNonJsonPart ||= Number.isNaN(Number(value))
      return this.#remember(value, new Date(value as Date))
    }
    if (type === Buffer.prototype || type === Uint8Array.prototype) {
      this.bytes += (value as Uint8Array).length
      return this.#remember(value, Uint8Array.prototype.slice.call(value))
    }
    this.#hasUncopiedPart = true
    return this.#remember(value, value)
  }

  /** Must be called before the object's parts are copied, so that a cycle ends. */
  #remember<Copy>(original: object, copy: Copy): Copy {
    this.#copies.set(original, copy)
    return copy
  }
}
