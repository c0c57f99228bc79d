/**
 * The ACLs that are ways around another right, and so end with it. Pure.
 *
 * - A topic's scheduler writes to the topic, and its topics hold the topic's future records.
 * - A group's retry, dead-letter and store topics hold copies of what the group reads, and the group handles what is written there.
 */
import { changelogTopicOf, jobRetryTopic, targetOfSchedulerTopic } from '@millrace/base'
import { type Acl, type AclOperation, aclText, neverMatches } from '@millrace/client'
import { aclPresets, deadLetterTopic } from '@millrace/consumer-client'
import { coversHost } from '@millrace/protocol'
import { type AclResource, coversResource, isSameResource, resourcesOverlap } from './acl-options.ts'

const EVERYONE = 'User:*'
const RETRY_ENDING = /^(?:\d*|redriven|control|jobs\..*)$/
const STORE_ENDING = /^[\w-]*$/
const STATE_REMNANT: readonly AclOperation[] = ['create', 'describe', 'describe-configs']

/** A principal's allow ACLs, with those for everyone. */
export class Rights {
  readonly acls: readonly Acl[]
  /** The ACLs to join groups. */
  readonly groups: readonly Acl[]
  /** The ACLs to read topics that are no copies. */
  readonly sources: readonly Acl[]
  readonly #owners: readonly Acl[]

  /** @param formerGroups groups whose topics count as copies too */
  constructor(all: readonly Acl[], principal: string, formerGroups: readonly Acl[] = []) {
    this.acls = all.filter(
      (acl) => acl.permission === 'allow' && [principal, EVERYONE].includes(acl.principal),
    )
    this.groups = this.acls.filter((acl) => acl.resourceType === 'group' && includes(acl, 'read'))
    this.#owners = [...this.groups, ...formerGroups]
    this.sources = this.acls.filter((acl) => includes(acl, 'read') && this.isSource(acl))
  }

  /** The ACLs on the retry, dead-letter and store topics of the principal's groups. */
  get copies(): Acl[] {
    return this.acls.filter((acl) => this.isCopy(acl))
  }

  isCopy(resource: AclResource): boolean {
    return this.#owners.some((group) => isCopyOf(resource, group))
  }

  isSource(resource: AclResource): boolean {
    return resource.resourceType === 'topic' && !isOfSomeScheduler(resource) && !this.isCopy(resource)
  }
}

/**
 * Finds the principal's allow ACLs that had a basis before the deletion, and have none afterwards.
 * @param spared ACLs that stay in any case
 */
export function findOrphanedAcls(
  all: readonly Acl[],
  principal: string,
  deleting: readonly Acl[],
  spared: (acl: Acl) => boolean,
): Acl[] {
  const before = new Rights(all, principal)
  const orphaned: Acl[] = []
  const gone = new Set(deleting)
  // The loss of a job retry topic orphans its scheduler's ACLs in the next round.
  for (;;) {
    const after = new Rights(
      before.acls.filter((acl) => !gone.has(acl)),
      principal,
      before.groups,
    )
    const found = after.acls.filter(
      (acl) => acl.principal === principal && !spared(acl) && isOrphaned(acl, before, after),
    )
    if (found.length === 0) return orphaned
    orphaned.push(...found)
    for (const acl of found) gone.add(acl)
  }
}

/**
 * Whether the ACL is a part of `--state` that gives no access to records. It stays when the stores are closed with their group or its
 * topics, because a script may delete a `--consumer` only to add it again in another form.
 */
export function isStateRemnant({ resourceType, resourceName, patternType, operation }: Acl): boolean {
  const isOfStores =
    resourceType === 'topic' && patternType === 'prefixed' && resourceName.startsWith('store.')
  return (
    isOfStores &&
    STATE_REMNANT.includes(operation) &&
    !isOfSomeScheduler({ resourceType, resourceName, patternType })
  )
}

/** The rest of `--state`, for the groups among `adding` whose user has only its remnant. */
export function findResumedState(before: readonly Acl[], adding: readonly Acl[]): Acl[] {
  const existing = new Set(before.map(aclText))
  const groups = adding.filter((acl) => acl.resourceType === 'group' && acl.operation === 'read')
  return groups.flatMap((group) => {
    const preset = aclPresets.state(group).rights.map((right): Acl => ({ ...group, ...right }))
    const isSuspended = preset.every((acl) => existing.has(aclText(acl)) === isStateRemnant(acl))
    // A scheduler's stores leave no remnant, so having none of their ACLs shows nothing.
    return isSuspended && preset.some(isStateRemnant) ? preset : []
  })
}

function isOrphaned(acl: Acl, before: Rights, after: Rights): boolean {
  const has = (rights: readonly Acl[], isBasis: (right: Acl) => boolean): boolean =>
    rights.some((right) => hostsOverlap(right, acl) && isBasis(right))
  const loses = (list: 'acls' | 'sources', isBasis: (right: Acl) => boolean): boolean =>
    has(before[list], isBasis) && !has(after[list], isBasis)
  if (isOfSomeScheduler(acl)) {
    const isReading = acl.resourceType === 'topic' && ['read', 'describe'].includes(acl.operation)
    return loses(
      'acls',
      (right) =>
        right.resourceType === 'topic' &&
        (includes(right, 'write') || (isReading && includes(right, 'read'))) &&
        isOfScheduler(acl, right),
    )
  }
  const owners = before.groups.filter((group) => isCopyOf(acl, group))
  if (!has(owners, () => true)) return false
  if (!has(after.groups, (group) => isCopyOf(acl, group) || owners.some((own) => coversResource(group, own))))
    return true
  const holdsJobsOf = (source: Acl): boolean =>
    owners.some((group) => resourcesOverlap(jobRetryTopics(group, source), acl))
  return loses('sources', () => true) || loses('sources', holdsJobsOf)
}

/** The deny ACLs that close the ways around these ACLs' deny ACLs, as far as an allow ACL opens them. They may exist already. */
export function findImpliedDenials(all: readonly Acl[]): Acl[] {
  const denials = all.filter(
    (acl) => acl.permission === 'deny' && (includes(acl, 'read') || includes(acl, 'write')),
  )
  const isForEveryone = denials.some(({ principal }) => principal === EVERYONE)
  const implied = new Map<string, Acl>()
  for (const principal of new Set((isForEveryone ? all : denials).map((acl) => acl.principal))) {
    const rights = new Rights(all, principal)
    const applying = denials.filter((acl) => [principal, EVERYONE].includes(acl.principal))
    for (const denial of applying) {
      const opening = rights.acls.filter(
        (acl) => acl.principal === principal || denial.principal === principal,
      )
      const ways =
        denial.resourceType === 'group'
          ? waysAroundGroup(denial, rights)
          : waysAroundTopic(denial, rights, applying)
      for (const { resourceType, resourceName, patternType, operation } of ways) {
        const way: Acl = { ...denial, principal, resourceType, resourceName, patternType, operation }
        const isOpen = opening.some(
          (acl) => includes(acl, operation) && resourcesOverlap(acl, way) && hostsOverlap(acl, way),
        )
        // Brokers reject a deny ACL that can't match. The principal is not judged, because it may have needed --allow-unmatchable.
        const canMatch = isOpen && neverMatches({ ...way, principal: EVERYONE }) === null
        if (canMatch && !coversResource(denial, way)) implied.set(aclText(way), way)
      }
    }
  }
  return [...implied.values()]
}

/** The implied deny ACLs that become necessary with the new ACLs. Repeating a deny ACL implies them again. */
export function findNewDenials(before: readonly Acl[], adding: readonly Acl[]): Acl[] {
  const repeated = new Set(adding.filter(({ permission }) => permission === 'deny').map(aclText))
  const known = new Set(findImpliedDenials(before.filter((acl) => !repeated.has(aclText(acl)))).map(aclText))
  return findImpliedDenials([...before, ...adding]).filter(
    (acl) => !known.has(aclText(acl)) && !repeated.has(aclText(acl)),
  )
}

type Way = AclResource & Pick<Acl, 'operation'>

function waysAroundTopic(denial: Acl, rights: Rights, denials: readonly Acl[]): Way[] {
  if (denial.resourceType !== 'topic') return []
  const ofScheduler = (topic: AclResource): AclResource[] =>
    schedulerResources(topic).filter(({ resourceType }) => resourceType === 'topic')
  // The stores of the scheduler of `mails` begin like those of all topics under `mails.`.
  const shorter: AclResource = {
    ...denial,
    resourceName: denial.resourceName.replace(/\.$/, ''),
    patternType: 'literal',
  }
  const keepsShorter = !coversResource(denial, shorter) && isScheduling(rights, shorter)
  const scheduled = ofScheduler(denial).filter(
    (topic) => !(keepsShorter && ofScheduler(shorter).some((own) => coversResource(topic, own))),
  )
  const writes = includes(denial, 'write') ? withOperation(scheduled, 'write') : []
  if (!includes(denial, 'read')) return writes
  const isDenied = (source: Acl): boolean =>
    denials.some(
      (each) => includes(each, 'read') && coversResource(each, source) && coversHost(each.host, denial.host),
    )
  const isLastSource =
    rights.sources.some((source) => coversResource(denial, source)) && rights.sources.every(isDenied)
  const jobs = rights.groups
    .map((group) => jobRetryTopics(group, denial))
    .filter((topics) => rights.copies.some((acl) => resourcesOverlap(acl, topics)))
  const copies = [
    // A scheduler needs no Read on its target.
    ...(denial.operation === 'read' && isScheduling(rights, denial) ? [] : scheduled),
    ...jobs.flatMap((topics) => [topics, ...ofScheduler(topics)]),
    ...(isLastSource ? rights.copies : []),
  ]
  return [...writes, ...withOperation(copies, 'read')]
}

function waysAroundGroup(denial: Acl, rights: Rights): Way[] {
  if (!includes(denial, 'read')) return []
  const [denied, kept] = [true, false].map((is) =>
    rights.groups.filter((group) => coversResource(denial, group) === is),
  )
  const { copies } = rights
  const ofKept = copies.filter((acl) => kept!.some((group) => isCopyOf(acl, group)))
  const presets = [
    aclPresets.retries(denial, undefined, true),
    aclPresets.state(denial),
    aclPresets.worker(denial, true),
  ]
  const isWithinKept = kept!.some((group) => coversResource(group, denial))
  const ways = [
    ...copies.filter((acl) => denied!.some((group) => isCopyOf(acl, group))),
    ...(isWithinKept ? presets.flatMap((preset) => preset.rights) : []).filter((right) =>
      ofKept.some((acl) => coversResource(acl, right)),
    ),
  ].filter((way) => !ofKept.some((acl) => coversResource(way, acl)))
  const jobs = ways.filter(({ resourceName }) => resourceName.includes('.jobs.')).flatMap(schedulerResources)
  const topics = [...ways, ...jobs].filter(({ resourceType }) => resourceType === 'topic')
  return [...withOperation(topics, 'read'), ...withOperation(topics, 'write')]
}

/** Whether the principal may join the group of the topic's scheduler. */
function isScheduling({ groups }: Rights, topic: AclResource): boolean {
  const group = schedulerResources(topic).find(({ resourceType }) => resourceType === 'group')!
  return groups.some((acl) => isOfSomeScheduler(acl) && resourcesOverlap(acl, group))
}

/** Whether the resource is one of the group's retry, dead-letter or store topics, or a preset's prefix for them. */
export function isCopyOf(
  { resourceType, resourceName: name, patternType }: AclResource,
  group: AclResource,
): boolean {
  if (resourceType !== 'topic' || isOfSomeScheduler(group)) return false
  const { resourceName: own } = group
  if (own === '*' || group.patternType === 'prefixed')
    return (
      patternType === 'prefixed' &&
      name.replace(/^(?:retry|dlq|store)\./, '\0') === `\0${own === '*' ? '' : own}`
    )
  const endsLike = (prefix: string, ending: RegExp): boolean =>
    name.startsWith(prefix) && ending.test(name.slice(prefix.length))
  return (
    name === deadLetterTopic(own) ||
    endsLike(`retry.${own}.`, RETRY_ENDING) ||
    endsLike(changelogTopicOf(own, ''), STORE_ENDING)
  )
}

/** Whether the resource is a scheduler's topic, group or transactional id, or a prefix of those. */
export function isOfSomeScheduler({ resourceName }: AclResource): boolean {
  // The ending completes any prefix to a topic's name.
  return targetOfSchedulerTopic(`${resourceName}x.x`) !== null
}

function isOfScheduler(acl: Acl, topic: AclResource): boolean {
  const isNamed = topic.patternType === 'literal' && topic.resourceName !== '*'
  if (!isNamed) return schedulerResources(topic).some((each) => coversResource(each, acl))
  if (!acl.resourceName.includes(topic.resourceName)) return false
  return schedulerResources(topic).some(
    (each) =>
      isSameResource(each, acl) ||
      (each.resourceType === 'group' && acl.resourceName === changelogTopicOf(each.resourceName, '')),
  )
}

function schedulerResources(topic: AclResource): AclResource[] {
  return aclPresets.scheduler(topic).filter((right) => !isSameResource(right, topic))
}

function jobRetryTopics(group: AclResource, source: AclResource): AclResource {
  const isAll = source.resourceName === '*'
  return {
    resourceType: 'topic',
    resourceName: jobRetryTopic(group.resourceName, isAll ? '' : source.resourceName),
    patternType: isAll ? 'prefixed' : source.patternType,
  }
}

export function includes(acl: Acl, operation: AclOperation): boolean {
  return acl.operation === operation || acl.operation === 'all'
}

function hostsOverlap(one: Acl, other: Acl): boolean {
  return coversHost(one.host, other.host) || coversHost(other.host, one.host)
}

function withOperation(resources: readonly AclResource[], operation: AclOperation): Way[] {
  return resources.map((resource) => ({ ...resource, operation }))
}
