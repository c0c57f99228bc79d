/** A numeric option. Programs pass the text of an environment variable, or the NaN that an unset one turns into. */
export function numberOr(given: unknown, fallback: number): number {
  const value = Number(given ?? fallback)
  return Number.isNaN(value) ? fallback : value
}
