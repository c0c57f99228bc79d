/**
 * How a producer recognizes a copy of a consumed message. A message decodes its fields in getters, which `{ ...message }` and
 * `Object.assign` don't copy. Own getters would be copied, but defining them takes longer than reading a record.
 */

/** The key of a message's own property that refers to the message. It is global, because each package bundles its own copy. */
export const ORIGINAL_MESSAGE: unique symbol = Symbol.for('millrace.originalMessage')

export interface OriginalMessage {
  /** The field as a record takes it. `isRaw` means that the target topic has no serde for it. */
  fieldForCopy(field: 'key' | 'value' | 'headers', isRaw: boolean): unknown
}
