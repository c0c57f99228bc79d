/**
 * An array to fill by index. One that grows by `push` takes room for 17 elements at once, and most arrays of a message have
 * one to four: in a message with thousands of entries, that room is half of all that a codec allocates.
 */
export function sizedArray(length: number): unknown[] {
  return new Array<unknown>(length)
}
