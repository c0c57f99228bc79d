/** Checks the options and callbacks that several steps have. */
import { isDate } from 'node:util/types'
import { either, int, oneOf, type Option, withDefault } from '@millrace/base'
import { ConfigError } from '@millrace/client'
import { isThenable } from './maybe-async.ts'

/** A thousand years, which keeps a timestamp plus a duration within the safe integer range. */
const DURATION_MS_MAX = 1000 * 366 * 24 * 3_600_000

/** The latest time that a `Date` can hold. */
const TIME_MS_MAX = 8.64e15

/** @throws ConfigError */
export function requireFunction(name: string, given: unknown, example: string): void {
  if (typeof given !== 'function') throw new ConfigError(`${name} must be a function, such as ${example}`)
}

export function duration(min: number): Option<number> {
  return int(min, DURATION_MS_MAX)
}

export function durationOrInfinity(min: number): Option<number> {
  return either(duration(min), oneOf([Infinity]))
}

export const GRACE_OPTION = withDefault(duration(0), 1000)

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
