/**
 * The occurrences of a cron expression in a time zone. `nextMatch` finds local times, and this file maps them to instants.
 *
 * When the offset changes, an expression with fixed hours occurs once for each local time that it matches: a repeated time at its
 * first instant, and a skipped time as much later as the clocks have advanced. An expression for all 24 hours follows real time.
 */
import { messageOf } from '@millrace/base'
import { ConfigError } from '@millrace/client'
import { CronPattern } from 'croner'
import { nextMatch } from './next-match.ts'

const HOUR_MS = 3_600_000
/** No offset is larger, and no zone changes its offset twice within twice this time. */
const OFFSET_REACH_MS = 26 * HOUR_MS
const EXPRESSION_LENGTH_MAX = 200
const CACHED_MAX = 256
const OFFSET = /GMT(?:([+-])(\d\d):(\d\d)(?::(\d\d))?)?$/
/** Three-letter names that `Intl` may accept, but that are no IANA zones. It takes BST for Bangladesh, and AST for Alaska. */
const ABBREVIATION = /^(?!UTC|UCT|GMT|CET|EET|MET|WET|EST|HST|MST|PRC|ROC|ROK)[A-Z]{3}$/i
const EXAMPLE = "such as '0 9 * * MON-FRI'"

const cache = new Map<string, CronSchedule>()

export class CronSchedule {
  readonly #pattern: CronPattern
  readonly #hasFixedHours: boolean
  /** Null for UTC. */
  readonly #format: Intl.DateTimeFormat | null

  private constructor(expression: string, timeZone: string) {
    try {
      this.#pattern = new CronPattern(expression)
      this.#hasFixedHours = this.#pattern.hour.includes(0)
    } catch (error) {
      const reason = messageOf(error).replace(/^CronPattern: /, '')
      throw new ConfigError(`cron ${JSON.stringify(expression)} is not valid: ${reason}`)
    }
    try {
      this.#format =
        timeZone === 'UTC' ? null : new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' })
    } catch {
      // The RangeError says no more than this message does.
      throw createTimeZoneError(timeZone)
    }
  }

  /** @throws ConfigError with the reason */
  static parse(expression: unknown, timeZone: unknown): CronSchedule {
    requireExpression(expression)
    if (typeof timeZone !== 'string' || ABBREVIATION.test(timeZone)) throw createTimeZoneError(timeZone)
    const name = JSON.stringify([expression, timeZone])
    const schedule = cache.get(name) ?? new CronSchedule(expression, timeZone)
    if (cache.size >= CACHED_MAX && !cache.has(name)) cache.delete(cache.keys().next().value!)
    cache.set(name, schedule)
    return schedule
  }

  /** The first occurrence after this time; Infinity if there is none. */
  next(afterMs: number): number {
    const foundMs = this.#search(afterMs)
    // A search knows only the offsets near its start. So repeat it near a distant result, where the offset may be changing.
    const nearMs = foundMs - OFFSET_REACH_MS / 2
    return this.#format !== null && nearMs > afterMs && nearMs < Infinity ? this.#search(nearMs) : foundMs
  }

  /** The last occurrence up to `untilMs`, found by bisection. @param occurrenceMs an occurrence, which is returned if none follows */
  latest(occurrenceMs: number, untilMs: number): number {
    let [lowMs, highMs] = [occurrenceMs, untilMs]
    for (let nextMs = this.next(lowMs); nextMs <= untilMs; nextMs = this.next(lowMs)) {
      const middleMs = Math.max(nextMs, Math.floor((nextMs + highMs) / 2))
      const laterMs = this.next(middleMs)
      lowMs = laterMs <= untilMs ? laterMs : nextMs
      if (laterMs > untilMs) highMs = middleMs
    }
    return lowMs
  }

  #search(afterMs: number): number {
    const offsets = new Set([this.#offsetAt(afterMs), ...this.#offsetsNear(afterMs)])
    let bestMs = Infinity
    for (const offsetMs of offsets) {
      // Begin a millisecond early, for an occurrence that `#instantsOf` has moved by that much.
      let localMs = afterMs + offsetMs - (offsets.size - 1)
      do {
        localMs = nextMatch(this.#pattern, localMs)
        if (localMs === Infinity) break
        bestMs = Math.min(bestMs, ...this.#instantsOf(localMs).filter((instantMs) => instantMs > afterMs))
      } while (localMs - offsetMs < bestMs - 1)
    }
    return bestMs
  }

  /** The instants at which a matching local time occurs. */
  #instantsOf(localMs: number): number[] {
    const [beforeMs, afterMs] = this.#offsetsNear(localMs)
    if (beforeMs === afterMs) return [localMs - beforeMs]
    const instants = [localMs - beforeMs, localMs - afterMs].filter(
      (instantMs) => instantMs + this.#offsetAt(instantMs) === localMs,
    )
    if (!this.#hasFixedHours) return instants
    if (instants.length > 0) return instants.slice(0, 1)
    // If the expression also matches the time to which the skipped one moves, a millisecond keeps the two occurrences apart.
    const movedLocalMs = localMs + afterMs - beforeMs
    return [localMs - beforeMs + (nextMatch(this.#pattern, movedLocalMs - 1) === movedLocalMs ? 1 : 0)]
  }

  #offsetsNear(timeMs: number): [beforeMs: number, afterMs: number] {
    return [this.#offsetAt(timeMs - OFFSET_REACH_MS), this.#offsetAt(timeMs + OFFSET_REACH_MS)]
  }

  #offsetAt(timeMs: number): number {
    if (this.#format === null) return 0
    const [, sign, hours = 0, minutes = 0, seconds = 0] = OFFSET.exec(this.#format.format(timeMs))!
    return (sign === '-' ? -1000 : 1000) * (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds))
  }
}

/** @throws ConfigError */
export function requireExpression(expression: unknown): asserts expression is string {
  if (typeof expression !== 'string' || expression.length > EXPRESSION_LENGTH_MAX)
    throw new ConfigError(`cron must be a string of up to ${EXPRESSION_LENGTH_MAX} characters, ${EXAMPLE}`)
}

function createTimeZoneError(timeZone: unknown): ConfigError {
  const shown = typeof timeZone === 'string' ? JSON.stringify(timeZone.slice(0, 100)) : typeof timeZone
  return new ConfigError(`timeZone must be an IANA time zone, such as 'Europe/Berlin', not ${shown}`)
}
