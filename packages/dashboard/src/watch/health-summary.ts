/** The cluster's state in one sentence. Pure. */
import type { HealthLevel } from '../shared/cluster-view.ts'
import { plural } from '../shared/quantities.ts'
import type { Problem } from './problems.ts'

export interface HealthSummary {
  readonly level: HealthLevel
  readonly sentence: string
}

export interface ClusterCounts {
  readonly brokers: number
  /** Only those that hold users' own records. */
  readonly topics: number
  readonly groups: number
  /** Whether there may be topics that the user can't see. */
  readonly isRestricted: boolean
}

/** @param counts null until everything has been polled once */
export function summarizeHealth(problems: readonly Problem[], counts: ClusterCounts | null): HealthSummary {
  const [worst] = problems
  if (worst !== undefined) return { level: worst.level, sentence: `${worst.what}.` }
  if (counts === null) return { level: 'unknown', sentence: 'Looking at the cluster…' }
  const brokers = plural(counts.brokers, 'broker')
  const none = counts.isRestricted ? 'no topic that you may see' : 'no topic yet'
  if (counts.topics === 0) return { level: 'good', sentence: `All is well: ${brokers}, and ${none}.` }
  const readers = counts.groups === 0 ? '' : ', and no group falls behind'
  return { level: 'good', sentence: `All is well: ${brokers}, ${plural(counts.topics, 'topic')}${readers}.` }
}
