/** Finds the groups of the topics that applications have created, from the lists of topics and groups alone. Pure. */
import { retryGroup, targetOfScheduleTopic } from '@millrace/base'
import { ApplicationIndex, type TopicKind } from '@millrace/operations/applications'
import type { TopicOwner } from '../shared/cluster-view.ts'

const ROLE_BY_KIND: Readonly<Record<Exclude<TopicKind, 'schedule'>, TopicOwner['role']>> = {
  changelog: 'store',
  checkpoint: 'store',
  repartition: 'store',
  late: 'store',
  'late-redrive': 'store',
  retry: 'retry',
  'job-retries': 'job-retries',
  control: 'control',
  redriven: 'redriven',
  'dead-letters': 'dead-letters',
}

/** Only groups that exist count. A schedule topic has an owner only if it holds a queue's retries. */
export function topicOwners(
  topics: Iterable<string>,
  groups: readonly { readonly group: string; readonly type?: string }[],
): Map<string, TopicOwner> {
  const index = new ApplicationIndex(topics, groups)
  const owners = new Map<string, TopicOwner>()
  for (const topic of index.topics) {
    const target = targetOfScheduleTopic(topic)
    const claim = index.claimsOf(target ?? topic).find(({ group }) => index.types.has(group))
    if (claim === undefined || claim.kind === 'schedule') continue
    const { group, kind, delayMs } = claim
    const reader = kind === 'retry' && index.types.get(group) === 'share' ? { reader: retryGroup(group) } : {}
    if (target === null) owners.set(topic, { group, role: ROLE_BY_KIND[kind], delayMs, ...reader })
    else if (kind === 'job-retries') owners.set(topic, { group, role: 'job-schedule', delayMs })
  }
  return owners
}
