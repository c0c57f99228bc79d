import { inspect } from 'node:util'
import { custom, type Option } from '@millrace/base'

/** The rule for an option that is a time span. Virtual time has fractions of a millisecond. */
export function duration(minMs = 0): Option<number> {
  return {
    ...custom(`a number of milliseconds, ${minMs} or more`, (ms) => typeof ms === 'number' && ms >= minMs),
    showsValue: true,
  }
}

/** @throws RangeError naming the argument */
export function requireDuration(what: string, ms: number): void {
  if (!duration().accepts(ms))
    throw new RangeError(`${what} must be a number of milliseconds, 0 or more, not ${inspect(ms)}`)
}
