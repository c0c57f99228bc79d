/** Draws a number as a bar for the terminal. */
export function bar(value: number, max: number, width = 40): string {
  const full = Math.round((value / Math.max(1, max)) * width)
  return '█'.repeat(full).padEnd(width, '·')
}
