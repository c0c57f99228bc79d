export const DEPTH_MAX = 500
/** Nulls and empty records take no bytes, so five bytes can announce millions of them. */
const VALUES_FREE = 250_000
const VALUES_PER_BYTE = 4

/** Bounds the nesting and the number of values in one record. Writers obey it too, so what they write can be read. */
export class RecordLimits {
  #depth = 0
  #values = 0
  #valuesMax = 0

  /** @param sizeBytes Infinity if the size is not known yet; call `setSize` later */
  start(sizeBytes: number): void {
    this.#depth = 0
    this.#values = 0
    this.setSize(sizeBytes)
  }

  setSize(sizeBytes: number): void {
    this.#valuesMax = VALUES_FREE + VALUES_PER_BYTE * sizeBytes
    this.count(0)
  }

  /** Enters a record, an array or a map. */
  enter(values: number): void {
    if (++this.#depth > DEPTH_MAX)
      throw new RangeError(`the record is nested more than ${DEPTH_MAX} levels deep`)
    this.count(values)
  }

  leave(): void {
    this.#depth--
  }

  count(values: number): void {
    this.#values += values
    if (this.#values <= this.#valuesMax) return
    throw new RangeError(`the record has too many values for its size: the limit is ${this.#valuesMax}`)
  }
}
