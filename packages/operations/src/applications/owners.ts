/**
 * Tells which application each topic and group belongs to, from the lists of topics and groups alone. An application has the name
 * of its group. Pure.
 *
 * Invariant: what an application has left behind has no owner, so that a list never hides it.
 */
import { changelogTopicOf, retryGroup, targetOfScheduleTopic } from '@millrace/base'
import { claimsOf, fitsGroup, type TopicKind } from './topic-kinds.ts'

export interface Owner<Kind> {
  readonly application: string
  readonly kind: Kind
}

type Groups = readonly { readonly group: string; readonly type: string }[]

/** A scheduler needs no group, but its target topic. One that holds a queue's retries belongs to that queue. */
export function findTopicOwners(topics: readonly string[], groups: Groups): Map<string, Owner<TopicKind>> {
  const types = new Map(groups.map(({ group, type }) => [group, type]))
  const all = new Set(topics)
  const ownerOf = (topic: string): Owner<TopicKind> | null => {
    for (const claim of claimsOf(topic)) {
      const { group, kind } = claim
      const target = targetOfScheduleTopic(group)
      if (target === null) {
        const type = types.get(group) ?? null
        const hasState = all.has(changelogTopicOf(group, '_checkpoint'))
        if (type !== null && fitsGroup(claim, { type, hasState })) return { application: group, kind }
      } else if (all.has(target)) {
        const holdsRetries = claimsOf(target).some((each) => each.kind === 'job-retries')
        const application = holdsRetries ? queueOf(target, types) : group
        if (application !== undefined) return { application, kind }
      }
    }
    return null
  }
  const owners = new Map<string, Owner<TopicKind>>()
  for (const topic of topics) {
    const owner = ownerOf(topic)
    if (owner !== null) owners.set(topic, owner)
  }
  return owners
}

/** Only a queue has further groups: one that reads its retry topics, and the schedulers of its job retries. */
export function findGroupOwners(groups: Groups): Map<string, Owner<'retry' | 'scheduler'>> {
  const types = new Map(groups.map(({ group, type }) => [group, type]))
  const owners = new Map<string, Owner<'retry' | 'scheduler'>>()
  for (const { group, type } of groups) {
    if (type === 'share') {
      const readerType = types.get(retryGroup(group)) ?? 'share'
      if (readerType !== 'share') owners.set(retryGroup(group), { application: group, kind: 'retry' })
    }
    const application = queueOf(targetOfScheduleTopic(group) ?? '', types)
    if (application !== undefined) owners.set(group, { application, kind: 'scheduler' })
  }
  return owners
}

/** The existing share group whose job retries the topic holds. */
function queueOf(topic: string, types: ReadonlyMap<string, string>): string | undefined {
  return claimsOf(topic).find(({ kind, group }) => kind === 'job-retries' && types.get(group) === 'share')
    ?.group
}
