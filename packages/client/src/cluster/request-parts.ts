/** Brokers limit the entries of a request, so a call that names very many topics or partitions sends several requests. */

/** Millrace's brokers accept this many topics or partitions in a request, with names of any length, even with the smallest heap. */
export const REQUEST_ITEMS_MAX = 2500

/** @returns the items in their order, cut into one part for each request */
export function requestParts<Item>(items: readonly Item[]): Item[][] {
  const parts: Item[][] = []
  for (let start = 0; start < items.length; start += REQUEST_ITEMS_MAX)
    parts.push(items.slice(start, start + REQUEST_ITEMS_MAX))
  return parts
}
