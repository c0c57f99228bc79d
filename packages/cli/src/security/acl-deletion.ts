/**
 * Chooses the ACLs that `acl delete` removes: those that its options name, less those that another preset of the user needs, and
 * those that are ways around a deleted right. An ACL doesn't record its preset, so presets are recognized by their ACLs. Pure.
 */
import { jobRetryTopic, plural, retryGroup, scheduleTopicOf } from '@millrace/base'
import { type Acl, aclText } from '@millrace/client'
import { aclPresets, retryTopic } from '@millrace/consumer-client'
import { hostBits } from '@millrace/protocol'
import type { AclChangeOptions } from './acl-change.ts'
import {
  findImpliedDenials,
  findOrphanedAcls,
  isCopyOf,
  isOfSomeScheduler,
  isStateRemnant,
  Rights,
} from './acl-dependents.ts'
import { formatResources } from './acl-leftovers.ts'
import type { AclChange } from './acl-guards.ts'
import { isSameResource, parseResources } from './acl-options.ts'
import { expandPermissions, type ResourceOperation } from './acl-rights.ts'

export interface AclDeletion {
  readonly deleted: readonly Acl[]
  /** Those of `deleted` that allow a way around the named ones. */
  readonly orphaned: readonly Acl[]
  readonly warnings: readonly string[]
}

/** The ACLs of the named presets that stay, because another preset needs them. */
interface SharedAcls {
  readonly isNeeded: (acl: Acl) => boolean
  readonly reason: string
}

/** Builds the filter for the ACLs that the options name. An omitted resource or operation matches all. @throws CliError */
export function createAclFilter(options: AclChangeOptions): (acl: Acl) => boolean {
  const hosts = options.host?.map((host) => hostBits(host) ?? host)
  const isForHost = ({ host }: Acl): boolean => hosts?.includes(hostBits(host) ?? host) ?? true
  if (!hasPreset(options)) {
    const resources = parseResources(options)
    return (acl) =>
      isForHost(acl) &&
      (resources.length === 0 || resources.some((resource) => isSameResource(resource, acl))) &&
      (options.operation?.includes(acl.operation) ?? true)
  }
  const rights = expandForDeletion(options)
  // Without --retry-delays, match the ACLs of all the group's retry topics, whatever their delays. A retry topic's name ends in
  // its delay, so replace that suffix with 0 before comparing names.
  const groups = options.retryDelays === undefined ? (options.group ?? []) : []
  const isRetryTopicAcl = (acl: Acl): boolean => {
    const resourceName = acl.resourceName.replace(/\.\d+$/, '.0')
    return (
      groups.some((group) => retryTopic(group, 0) === resourceName) &&
      isAmong({ ...acl, resourceName }, rights)
    )
  }
  return (acl) => isForHost(acl) && (isAmong(acl, rights) || isRetryTopicAcl(acl))
}

/** @param chosen ACLs of one principal, which all allow or all deny */
export function planAclDeletion(
  { before: all, topics }: Pick<AclChange, 'before' | 'topics'>,
  chosen: readonly Acl[],
  options: AclChangeOptions,
): AclDeletion {
  if (chosen.length === 0) return { deleted: [], orphaned: [], warnings: [] }
  const { principal, permission } = chosen[0]!
  if (permission === 'deny') return planDenialDeletion(all, topics, chosen)
  const own = all.filter((acl) => acl.principal === principal && acl.permission === permission)
  const warnings: string[] = []
  const kept = new Set<Acl>()
  for (const ofHost of hasPreset(options) ? Map.groupBy(own, ({ host }) => host).values() : []) {
    const named = ofHost.filter((acl) => chosen.includes(acl) && !isNamedByOperation(acl, options))
    for (const { isNeeded, reason } of named.length === 0 ? [] : findSharedAcls(ofHost, options)) {
      const needed = named.filter((acl) => isNeeded(acl) && !kept.has(acl))
      for (const acl of needed) kept.add(acl)
      if (needed.length > 0)
        warnings.push(
          `${principal} keeps ${plural(needed.length, 'ACL')} on ${formatResources(needed)}, ${reason}`,
        )
    }
  }
  const deleted = chosen.filter((acl) => !kept.has(acl))
  const isSpared = (acl: Acl): boolean =>
    (options.retries === false && /^(?:retry|dlq)\./.test(acl.resourceName)) || isStateRemnant(acl)
  const orphaned = findOrphanedAcls(all, principal, deleted, isSpared)
  const stores = orphaned.filter((acl) =>
    own.some((each) => isStateRemnant(each) && isSameResource(each, acl)),
  )
  if (stores.length > 0)
    warnings.push(
      `${principal} gets ${formatResources(stores)} back with the group's next --consumer, unless you delete with --consumer --state`,
    )
  for (const { resourceName, operation } of deleted)
    if (
      operation === 'write' &&
      options.scheduler !== true &&
      orphaned.some(
        (acl) => acl.resourceType === 'group' && acl.resourceName === scheduleTopicOf(resourceName),
      )
    )
      warnings.push(
        `${principal} can no longer send the scheduled messages of ${resourceName}, which includes writing to it. Give another consumer --scheduler`,
      )
  if (orphaned.length > 0)
    warnings.push(
      `this includes ${plural(orphaned.length, 'ACL')} that would be a way around the deleted rights. Otherwise ${principal} keeps its rights on ${formatResources(orphaned)}`,
    )
  const rest = new Rights(
    own.filter((acl) => !deleted.includes(acl) && !orphaned.includes(acl)),
    principal,
  )
  const consumesMore = rest.sources.length > 0 && rest.groups.some((group) => !isOfSomeScheduler(group))
  const losesBoth = ['topic', 'group'].every((type) =>
    parseResources(options).some(
      (each) => each.resourceType === type && isAmong({ ...each, operation: 'read' }, deleted),
    ),
  )
  if (options.consumer === true && consumesMore && losesBoth)
    warnings.push(
      `if ${principal} also uses these topics in its other groups, or these groups for its other topics, add those presets again`,
    )
  return { deleted: [...deleted, ...orphaned], orphaned, warnings: [...new Set(warnings)] }
}

/** The deny ACLs that `acl add` has added for a deny ACL go with it, unless a scheduler's topics still need them. */
function planDenialDeletion(
  all: readonly Acl[],
  topics: readonly string[],
  chosen: readonly Acl[],
): AclDeletion {
  const rest = all.filter((acl) => !chosen.includes(acl))
  const before = new Set(findImpliedDenials(all).map(aclText))
  const after = new Set(findImpliedDenials(rest.filter((acl) => !before.has(aclText(acl)))).map(aclText))
  const needless = rest.filter((acl) => before.has(aclText(acl)) && !after.has(aclText(acl)))
  const open = aclPresets.escalations(
    rest.filter((acl) => !needless.includes(acl)),
    { acls: [], topics },
  )
  const implied = needless.filter(
    (acl) =>
      acl.operation !== 'write' ||
      !open.some(
        ({ principal, deny }) => principal === acl.principal && isSameResource({ ...acl, ...deny }, acl),
      ),
  )
  const warnings =
    implied.length === 0
      ? []
      : [`this includes the deny ACLs on ${formatResources(implied)}, which closed the ways around them`]
  return { deleted: [...chosen, ...implied], orphaned: [], warnings }
}

/** @param own the user's allow ACLs for one host */
function findSharedAcls(own: readonly Acl[], options: AclChangeOptions): SharedAcls[] {
  const topics = parseResources(options).filter(({ resourceType }) => resourceType === 'topic')
  const isHeld = (rights: readonly ResourceOperation[]): boolean =>
    rights.every((right) => isAmong(right, own))
  const shared: SharedAcls[] = []
  for (const topic of topics) {
    // Read and Write include Describe.
    const ofRole = (role: 'producer' | 'consumer'): ResourceOperation[] =>
      aclPresets[role]
        .topic!.filter((each) => each !== 'describe')
        .map((operation) => ({ ...topic, operation }))
    const others = {
      producer: ofRole('producer'),
      consumer: ofRole('consumer'),
      schedule: [...ofRole('producer'), ...aclPresets.schedule(topic)],
      scheduler: aclPresets.scheduler(topic),
    }
    for (const [preset, rights] of Object.entries(others)) {
      // `--schedule` and `--scheduler` include writing, so they end with `--producer`, named or not.
      const isEnded = options[preset as keyof typeof others] ?? (preset !== 'consumer' && options.producer)
      if (isEnded !== true && isHeld(rights))
        shared.push({ isNeeded: (acl) => isAmong(acl, rights), reason: `which its --${preset} needs` })
    }
  }
  const rights = new Rights(own, own[0]!.principal)
  if (options.consumer === true) return [...shared, ...findSharedByConsumers(rights, options)]
  const isOfGroup = (acl: Acl): boolean =>
    acl.resourceType === 'transactional-id' &&
    rights.groups.some((group) => acl.resourceName === `${group.resourceName}-` && !isOfSomeScheduler(group))
  return [...shared, { isNeeded: isOfGroup, reason: 'which its --consumer needs' }]
}

/** ACLs don't say which group reads which topic. But a remaining topic needs some group, and a remaining group some topic. */
function findSharedByConsumers(rights: Rights, options: AclChangeOptions): SharedAcls[] {
  const isNamed = (acl: Acl): boolean =>
    parseResources(options).some((resource) => isSameResource(resource, acl))
  const isRetryGroup = ({ resourceName }: Acl): boolean =>
    rights.acls.some(
      (acl) => acl.operation === 'alter-configs' && resourceName === retryGroup(acl.resourceName),
    )
  const topics = rights.sources.filter(
    (acl) => !isNamed(acl) && isAmong({ ...acl, operation: 'describe-configs' }, rights.acls),
  )
  const groups = rights.groups.filter((acl) => !isNamed(acl) && !isOfSomeScheduler(acl) && !isRetryGroup(acl))
  const namedGroups = rights.groups.filter(isNamed)
  const namedTopics = rights.sources.filter(isNamed)
  if (namedGroups.length === 0 || namedTopics.length === 0 || (topics.length === 0) === (groups.length === 0))
    return []
  // `--worker` lets the user see the topic's schedule topic.
  const isOfTopic = (acl: Acl): boolean =>
    namedTopics.some(
      (topic) =>
        isSameResource(topic, acl) || aclPresets.schedule(topic).some((each) => isSameResource(each, acl)),
    )
  if (groups.length > 0)
    return [
      {
        isNeeded: isOfTopic,
        reason: `the only topics for its groups ${formatResources(groups)}. To revoke them too, delete with --topic alone`,
      },
    ]
  const isJobRetryTopic = ({ resourceName }: Acl): boolean =>
    namedGroups.some((group) => resourceName.startsWith(jobRetryTopic(group.resourceName, '')))
  const isOfGroup = (acl: Acl): boolean =>
    acl.resourceType === 'topic'
      ? namedGroups.some((group) => isCopyOf(acl, group)) && !isJobRetryTopic(acl)
      : !isOfSomeScheduler(acl)
  return [
    {
      isNeeded: isOfGroup,
      reason: `which it needs to consume ${formatResources(topics)}. To revoke them too, delete with --group alone`,
    },
  ]
}

/** With --consumer, the retry topics are included by default. Stored ACLs can allow them even for `*` and prefixes of groups. */
function expandForDeletion(options: AclChangeOptions): readonly ResourceOperation[] {
  return expandPermissions({ ...options, ...(options.consumer && { retries: options.retries ?? true }) })
    .rights
}

function hasPreset({
  producer,
  consumer,
  state,
  worker,
  schedule,
  scheduler,
  retries,
  retryDelays,
}: AclChangeOptions): boolean {
  return (
    (producer ?? consumer ?? state ?? worker ?? schedule ?? scheduler ?? retryDelays) !== undefined ||
    retries === true
  )
}

function isNamedByOperation(acl: Acl, options: AclChangeOptions): boolean {
  return (
    options.operation?.includes(acl.operation) === true &&
    parseResources(options).some((each) => isSameResource(each, acl))
  )
}

function isAmong(right: ResourceOperation, rights: readonly ResourceOperation[]): boolean {
  return rights.some((each) => isSameResource(each, right) && each.operation === right.operation)
}
