/** Formats a length of time without rounding. */

const UNITS = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1000, 's'],
] as const

/** Uses the largest unit that gives a whole number, such as `90 s` or `2 h`. */
export function formatInterval(ms: number): string {
  const [unitMs, unit] = UNITS.find(([each]) => ms % each === 0) ?? [1, 'ms']
  return `${ms / unitMs} ${unit}`
}
