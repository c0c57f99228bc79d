/**
 * Finds prefixed ACLs for one group's retry topics that also match another group's topics. For example, the prefix `retry.pay.3`,
 * meant for the group `pay`, also matches the topic `retry.pay.3ds.1000` of the group `pay.3ds`. Pure.
 */
import type { Acl } from '@millrace/client'
import { redrivenTopic } from './topic-names.ts'

type TopicPattern = Pick<Acl, 'resourceName' | 'patternType'>

export interface RetryOverlap {
  /** The principal that would get too much access. */
  readonly principal: string
  readonly text: string
  /** A deny ACL on these topics would remove the overlap. Null if such an ACL would also cover the principal's own topics. */
  readonly deny: TopicPattern | null
}

/** Topics that a retry prefix may match by accident: the retry topics of other groups, or one unrelated topic. */
interface OverlapCandidate extends TopicPattern {
  readonly group: string | null
}

const RETRY = 'retry.'
const RETRY_TOPIC = /^retry\.(?<group>.+?)\.(?:\d+|redriven|control|jobs\..+)$/
const GENERATED_PREFIX = /^retry\..+\.(?:[1-9]|jobs\.)$/

/** @param adding the new ACLs; only overlaps that involve them are reported @param existing the cluster's ACLs and topic names */
export function findRetryOverlaps(
  adding: readonly Acl[],
  existing: { readonly acls: readonly Acl[]; readonly topics: readonly string[] },
): RetryOverlap[] {
  const all = [...existing.acls, ...adding]
  const byPrincipal = Map.groupBy(all, ({ principal }) => principal)
  const added = adding.filter((acl) => isAllowAcl(acl, 'topic'))
  const candidates = listOverlapCandidates(all, existing.topics)
  const newCandidates = candidates.filter((candidate) =>
    added.some(({ resourceName }) => matchesTopic(candidate, resourceName)),
  )
  const overlaps = new Map<string, RetryOverlap>()
  for (const acl of all.filter(isRetryPrefix)) {
    const { principal, resourceName: prefix } = acl
    const own = byPrincipal.get(principal)!
    const isFromGroupPrefix = own.some(
      (other) => isGroupPrefix(other) && RETRY + other.resourceName === prefix,
    )
    // Check only generated prefixes. The scope of a hand-written prefix is assumed to be intended.
    if (!isFromGroupPrefix && !GENERATED_PREFIX.test(prefix)) continue
    for (const candidate of added.includes(acl) ? candidates : newCandidates) {
      const { group, ...topics } = candidate
      const isInside = !isFromGroupPrefix && topics.resourceName.startsWith(prefix)
      // The group prefix `a.` excludes the group `a`, but the topic prefix `retry.a.` matches its retry topics.
      const matchesExcludedGroup =
        isFromGroupPrefix && group !== null && prefix.replace(/\d*$/, '') === `${RETRY}${group}.`
      if (!(isInside || matchesExcludedGroup) || hasExplicitAcl(own, candidate, prefix)) continue
      const reached =
        group === null ? `topic ${topics.resourceName}` : `retry topics of the group ${JSON.stringify(group)}`
      const text = `${principal} would reach the ${reached} through its prefix ${prefix}`
      overlaps.set(text, { principal, text, deny: isInside ? topics : null })
    }
  }
  return [...overlaps.values()]
}

function listOverlapCandidates(acls: readonly Acl[], topics: readonly string[]): OverlapCandidate[] {
  const ofGroup = (group: string, end = '.'): OverlapCandidate => ({
    group,
    resourceName: RETRY + group + end,
    patternType: 'prefixed',
  })
  const ofTopic = (resourceName: string): OverlapCandidate => {
    const group = RETRY_TOPIC.exec(resourceName)?.groups?.['group']
    return group === undefined ? { group: null, resourceName, patternType: 'literal' } : ofGroup(group)
  }
  const named = acls.filter((acl) => isAllowAcl(acl, 'topic') && acl.patternType === 'literal')
  const found = [
    ...[...topics, ...named.map(({ resourceName }) => resourceName)]
      .filter((name) => name.startsWith(RETRY))
      .map(ofTopic),
    ...acls
      // A group whose id is not valid in a topic name has no retry topics.
      .filter((acl) => isAllowAcl(acl, 'group') && /^[\w.-]+$/.test(acl.resourceName))
      .map((acl) => ofGroup(acl.resourceName, isGroupPrefix(acl) ? '' : '.')),
  ]
  return [...new Map(found.map((one) => [JSON.stringify(one), one])).values()]
}

/** Whether another topic ACL of the principal already allows or denies the candidate's topics. Group ACLs don't count. */
function hasExplicitAcl(
  own: readonly Acl[],
  { group, resourceName, patternType }: OverlapCandidate,
  prefix: string,
): boolean {
  return own.some((acl) => {
    if (acl.permission === 'deny') {
      const coversAllTopics = patternType === 'literal' || acl.patternType === 'prefixed'
      const deniesAllAccess = acl.resourceType === 'topic' && acl.operation === 'all' && acl.host === '*'
      return coversAllTopics && deniesAllAccess && matchesTopic(acl, resourceName)
    }
    if (group === null)
      return isAllowAcl(acl, 'topic') && acl.patternType === 'literal' && matchesTopic(acl, resourceName)
    const isWriter = isAllowAcl(acl, 'topic') && ['write', 'all'].includes(acl.operation)
    return isWriter && acl.resourceName !== prefix && matchesTopic(acl, redrivenTopic(group))
  })
}

function matchesTopic({ resourceName, patternType }: TopicPattern, name: string): boolean {
  return patternType === 'prefixed' ? name.startsWith(resourceName) : [name, '*'].includes(resourceName)
}

function isAllowAcl({ permission, resourceType }: Acl, type: Acl['resourceType']): boolean {
  return permission === 'allow' && resourceType === type
}

function isGroupPrefix(acl: Acl): boolean {
  return isAllowAcl(acl, 'group') && acl.patternType === 'prefixed'
}

function isRetryPrefix(acl: Acl): boolean {
  return isAllowAcl(acl, 'topic') && acl.patternType === 'prefixed' && acl.resourceName.startsWith(RETRY)
}
