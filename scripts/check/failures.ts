/**
 * Picks the failures from Vitest's output. Its JSON report won't do: it cuts the compared values short, and they may be
 * all that is known of a failure on another machine.
 */
import { stripVTControlCharacters } from 'node:util'

const FAILURE_LINES_MAX = 80
const LINE_LENGTH_MAX = 1000

/** @returns for each failure its test, message, difference and place */
export function failuresIn(output: readonly string[]): string[] {
  const failures: string[][] = []
  let current: string[] | null = null
  for (const line of output.map((colored) => stripVTControlCharacters(colored))) {
    // Tests that failed in the same way are named one after another, above one error.
    if (line.startsWith(' FAIL ') && current === null) failures.push((current = []))
    if (line.startsWith('⎯')) current = null
    if (line.trim() !== '') current?.push(line.slice(0, LINE_LENGTH_MAX))
  }
  return failures.map((lines) => {
    const more = lines.length - FAILURE_LINES_MAX
    return [...lines.slice(0, FAILURE_LINES_MAX), ...(more > 0 ? [`… and ${more} more lines`] : [])].join(
      '\n',
    )
  })
}
