/** The approximate memory of a value, without its text or bytes. */
const PART_BYTES = 16
/** The most JSON that a number, a date or a field's punctuation takes, and that one character takes. */
const PART_JSON_BYTES = 32
const CHARACTER_JSON_BYTES = 6
/** Ends the copy of a value that contains itself. */
const TREE_DEPTH_MAX = 100

/** Copies plain data, Date, Set, Map and bytes. The copy has the same functions and instances of other classes. */
export function copyData(value: unknown): unknown {
  return typeof value === 'object' ? new DataCopy(value, new Map()).value : value
}

/** A deep copy of a value, which also tells how the value differs from one that was decoded from JSON state. */
export class DataCopy {
  readonly value: unknown
  /** Whether the copy shares nothing with the original. */
  isComplete = true
  /** Whether it has a part that is copied exactly, but that JSON changes, such as undefined or NaN. */
  #hasNonJsonPart = false
  #partCount = 0
  #characterCount = 0
  /** An upper bound for the list of types and their paths that `stateJson` adds. */
  #typeBytes = 0
  readonly #copies: Map<object, unknown> | undefined

  /** @param copies if given, an object that occurs twice is copied once. Otherwise the copy is a tree, as after decoding */
  constructor(original: unknown, copies?: Map<object, unknown>) {
    this.#copies = copies
    this.value = this.#copy(original, 0, 0)
  }

  /** Whether `stateJson` would give the same. */
  get isStorable(): boolean {
    return this.isComplete && !this.#hasNonJsonPart
  }

  /** About how much memory the value takes. */
  get bytes(): number {
    return PART_BYTES * this.#partCount + this.#characterCount
  }

  /** An upper bound for the size that `stateJson` would give it. */
  get storedBytesMax(): number {
    return (
      PART_JSON_BYTES * (this.#partCount + 2) + CHARACTER_JSON_BYTES * this.#characterCount + this.#typeBytes
    )
  }

  /** @param nameLength the total length of the field names that lead to the value */
  #copy(value: unknown, depth: number, nameLength: number): unknown {
    this.#partCount++
    if (typeof value === 'string') this.#characterCount += value.length
    else if (typeof value === 'number')
      this.#hasNonJsonPart ||= !Number.isFinite(value) || Object.is(value, -0)
    else if (typeof value === 'object') return value && this.#copyObject(value, depth + 1, nameLength)
    else if (typeof value === 'bigint') this.#countType(depth, nameLength + String(value).length)
    else if (value === undefined) this.#hasNonJsonPart = true
    else if (typeof value !== 'boolean') this.isComplete = false
    return value
  }

  #copyObject(value: object, depth: number, nameLength: number): unknown {
    const copies = this.#copies
    if (copies?.has(value)) return copies.get(value)
    if (copies === undefined && !(this.isComplete &&= depth < TREE_DEPTH_MAX)) return value
    const type: unknown = Object.getPrototypeOf(value)
    if (type === Object.prototype || type === null) {
      // A spread also keeps the properties whose keys are symbols, which JSON lacks.
      const copy: Record<string, unknown> = copies === undefined ? {} : { ...value }
      copies?.set(value, copy)
      if (type === null) {
        this.#hasNonJsonPart = true
        Object.setPrototypeOf(copy, null)
      }
      for (const name in value) {
        this.#characterCount += name.length
        const item = this.#copy(value[name as never], depth, nameLength + name.length)
        if (name === '__proto__' && copies === undefined) this.isComplete = false
        else copy[name] = item
      }
      return copy
    }
    if (type === Array.prototype) {
      const copy = [...(value as unknown[])]
      copies?.set(value, copy)
      for (let at = 0; at < copy.length; at++) copy[at] = this.#copy(copy[at], depth, nameLength)
      return copy
    }
    this.#countType(depth, nameLength)
    if (type === Set.prototype) {
      const copy = new Set()
      copies?.set(value, copy)
      for (const item of value as Set<unknown>) copy.add(this.#copy(item, depth, nameLength))
      return copy
    }
    if (type === Map.prototype) {
      const copy = new Map()
      copies?.set(value, copy)
      for (const [key, item] of value as Map<unknown, unknown>)
        copy.set(this.#copy(key, depth, nameLength), this.#copy(item, depth, nameLength))
      return copy
    }
    if (type === Date.prototype) {
      this.#hasNonJsonPart ||= Number.isNaN(Number(value))
      return new Date(value as Date)
    }
    if (type === Buffer.prototype || type === Uint8Array.prototype) {
      this.#characterCount += (value as Uint8Array).length
      return Uint8Array.prototype.slice.call(value)
    }
    this.isComplete = false
    return value
  }

  #countType(depth: number, length: number): void {
    this.#typeBytes += PART_JSON_BYTES * (depth + 1) + CHARACTER_JSON_BYTES * length
  }
}
