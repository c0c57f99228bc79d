/** The name of a stack frame, by which a group's reader recognizes a caller of ours that buffers messages, even behind generators. */
export const READ_AHEAD_FRAME = 'millraceReadAhead'

/** For a loop that asks for the next item before the previous one is stored. */
export function readingAhead<Item>(iterator: AsyncIterator<Item>): AsyncIterable<Item> {
  // A computed key names the function, also in a minified bundle.
  const next = { [READ_AHEAD_FRAME]: () => iterator.next() }[READ_AHEAD_FRAME]
  const close = async (): Promise<IteratorResult<Item>> =>
    (await iterator.return?.()) ?? { done: true, value: undefined }
  return { [Symbol.asyncIterator]: () => ({ next, return: close }) }
}
