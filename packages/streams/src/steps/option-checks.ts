/** Checks the options and callbacks that several steps have. */
import { isDate } from 'node:util/types'
import { ConfigError, requireBetween } from '@millrace/client'
import { isThenable } from './maybe-async.ts'

/** A thousand years, which keeps a timestamp plus a duration within the safe integer range. */
const DURATION_MS_MAX = 1000 * 366 * 24 * 3_600_000

const GRACE_MS = 1000
/** The latest time that a `Date` can hold. */
const TIME_MS_MAX = 8.64e15

/** @throws ConfigError */
export function requireFunction(name: string, given: unknown, example: string): void {
  if (typeof given !== 'function') throw new ConfigError(`${name} must be a function, such as ${example}`)
}

/** @throws ConfigError */
export function requireDuration(name: string, durationMs: number, min = 0): number {
  requireBetween(name, durationMs, min, DURATION_MS_MAX)
  return durationMs
}

/** @throws ConfigError */
export function resolveGrace(graceMs: number = GRACE_MS): number {
  return requireDuration('graceMs', graceMs)
}

/** @returns `given`, or the first choice if it is undefined @throws ConfigError */
export function resolveChoice<const Choice extends string>(
  name: string,
  given: unknown,
  choices: readonly Choice[],
): Choice {
  const found = choices.find((choice) => choice === (given ?? choices[0]))
  if (found !== undefined) return found
  throw new ConfigError(
    `${name} must be ${choices.map((each) => `'${each}'`).join(' or ')}, not ${JSON.stringify(given)}`,
  )
}

/** @returns the same value @throws TypeError for a promise, which would be stored as an empty object */
export function requireSync<Value>(name: string, value: Value): Value {
  if (!isThenable(value)) return value
  // The error below reports the mistake. Ignore the promise's rejection, so that it can't end the process.
  Promise.resolve(value).catch(() => undefined)
  throw new TypeError(
    `${name} must not be async: do such work in a transform, or in the map step of a pipeline`,
  )
}

/** @returns null unless `given` is a valid `Date` or a number in its range */
export function toTimestampMs(given: unknown): number | null {
  const timeMs = typeof given === 'number' ? given : isDate(given) ? given.getTime() : NaN
  return Math.abs(timeMs) <= TIME_MS_MAX ? Math.floor(timeMs) : null
}
