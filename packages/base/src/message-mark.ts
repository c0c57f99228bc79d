/**
 * A message decodes its fields in getters, which `{ ...message }`, `Object.assign` and `structuredClone` don't copy. Own getters would be
 * copied, but defining them takes longer than reading a record. So a message has one own property instead, which holds a symbol. A
 * producer recognizes a copy by it, and `structuredClone` throws an error that quotes the symbol's description.
 */

/** The name of that property. */
export const MESSAGE_MARK = 'millrace.message'
