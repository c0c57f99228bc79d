/** The cluster's state in one sentence. Pure. */
import type { Level } from '../shared/cluster-view.ts'
import { plural } from '../shared/quantities.ts'
import type { Problem } from './problems.ts'

export interface Verdict {
  readonly level: Level
  readonly sentence: string
}

export interface Numbers {
  readonly brokers: number
  /** Not counting internal topics. */
  readonly topics: number
  readonly groups: number
  /** Whether there may be topics that the user can't see. */
  readonly isRestricted: boolean
}

/** @param numbers null until everything has been polled once */
export function verdictOf(problems: readonly Problem[], numbers: Numbers | null): Verdict {
  const [worst] = problems
  if (worst !== undefined) return { level: worst.level, sentence: `${worst.what}.` }
  if (numbers === null) return { level: 'unknown', sentence: 'Looking at the cluster…' }
  const brokers = plural(numbers.brokers, 'broker')
  const none = numbers.isRestricted ? 'no topic that you may see' : 'no topic yet'
  if (numbers.topics === 0) return { level: 'good', sentence: `All is well: ${brokers}, and ${none}.` }
  const readers = numbers.groups === 0 ? '' : ', and no group falls behind'
  return { level: 'good', sentence: `All is well: ${brokers}, ${plural(numbers.topics, 'topic')}${readers}.` }
}
