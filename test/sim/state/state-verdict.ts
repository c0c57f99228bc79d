/** What the judges of `--state` get, and what they find. */
import type { TimedInput } from './timed-input.ts'

export type StateInvariant =
  | 'plain-fold'
  | 'state-restored'
  | 'fires-once'
  | 'same-windows'
  | 'liveness'
  | 'keeps-running'
  | 'grown-input'

export interface Result<Value> {
  readonly key: string
  readonly value: Value
}

/** The committed contents of the topics, without the sentinels and their results. */
export interface Evidence {
  readonly input: readonly TimedInput[]
  readonly results: readonly Result<unknown>[]
  /** The ids that `onLate` has sent, or else those in the run's topic for late records. */
  readonly lateIds: readonly number[]
  /** The ids of the dead letters; null if there is no such topic. */
  readonly deadIds: readonly number[] | null
  /** The last value of each key, by the name of a keyed application's store. */
  readonly stores: ReadonlyMap<string, ReadonlyMap<string, unknown>>
}

export class Verdict {
  /** The first violation of each invariant. */
  readonly violations = new Map<StateInvariant, string>()
  /** The first thing that is missing, and may still come. */
  missing: readonly [StateInvariant, string] | null = null
  handledCount = 0
  /** False if most of the records were exempt. */
  isChecked = true
  /** How many records are late. */
  lateCount = 0

  violate(invariant: StateInvariant, text: string): void {
    if (!this.violations.has(invariant)) this.violations.set(invariant, text)
  }

  miss(invariant: StateInvariant, text: string): void {
    this.missing ??= [invariant, text]
  }

  /** Each expected item must be found once, and no other. */
  compare(
    invariant: StateInvariant,
    what: string,
    expected: readonly unknown[],
    found: readonly unknown[],
  ): void {
    const wanted = new Set(expected.map((item) => JSON.stringify(item)))
    const seen = new Set<string>()
    for (const text of found.map((item) => JSON.stringify(item))) {
      if (seen.has(text)) this.violate('fires-once', `${what} ${text} is written twice`)
      else if (!wanted.has(text)) this.violate(invariant, `${what} ${text} does not follow from the input`)
      seen.add(text)
    }
    for (const text of wanted.difference(seen)) this.miss(invariant, `${what} ${text} is missing`)
  }
}
