import type { Timers } from '@millrace/base'
import type { SchemaResult, StandardSchema } from '@millrace/client'

export interface NumberSchema extends StandardSchema<number, string> {
  /** The values that it was asked about. */
  readonly asked: number[]
}

/**
 * Turns 7 into `#7`, and refuses 13. A producer needs a `convert` that gives its value back.
 *
 * @param delayMsOf how long the answer for a value takes; null: it is synchronous
 */
export function numberSchema(
  timers: Timers,
  delayMsOf: (value: number) => number | null,
  convert = (value: number): string => `#${value}`,
): NumberSchema {
  const asked: number[] = []
  const validate = (input: unknown): SchemaResult<string> | Promise<SchemaResult<string>> => {
    const value = Number(input)
    asked.push(value)
    const result = value === 13 ? { issues: [{ message: 'unlucky' }] } : { value: convert(value) }
    const delayMs = delayMsOf(value)
    return delayMs === null ? result : new Promise((resolve) => timers.after(delayMs, () => resolve(result)))
  }
  return { asked, '~standard': { version: 1, vendor: 'test', validate } }
}
