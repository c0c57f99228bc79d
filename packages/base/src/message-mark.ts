/**
 * How a producer recognizes a copy of a consumed message. A message decodes its fields in getters, which `{ ...message }` and
 * `Object.assign` don't copy. Own getters would be copied, but defining them takes longer than reading a record.
 */

/** The key of a message's only own property, which every copy gets. It is global, because each package bundles this module. */
export const MESSAGE_MARK: unique symbol = Symbol.for('millrace.message')
