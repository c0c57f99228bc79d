/** `orders-0, orders-1, orders-2, orders-3, orders-4 and 7 more` */
export function someNames(names: readonly string[], separator = ', '): string {
  const named = names.slice(0, 5)
  const others = names.length - named.length
  return named.join(separator) + (others > 0 ? ` and ${others} more` : '')
}
