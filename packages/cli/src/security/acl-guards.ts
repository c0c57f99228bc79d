/** Keeps a change of ACLs from letting a user into a neighbour's names, or write to a topic through its scheduler. */
import { scheduleTopicOf, shellWord } from '@millrace/base'
import { type Acl, aclText, type Admin } from '@millrace/client'
import { aclPresets } from '@millrace/consumer-client'
import { CliError } from '../program/cli-error.ts'
import { findImpliedDenials, includes } from './acl-dependents.ts'

type Overlap = ReturnType<typeof aclPresets.overlaps>[number]

/** The beginnings of the names that are derived from any group's or topic's. */
const SHARED_PREFIXES = [
  ['topic', 'retry.', "all groups' retry topics"],
  ['topic', 'dlq.', "all groups' dead-letter topics"],
  ['topic', 'store.', "all groups' state stores"],
  ['topic', scheduleTopicOf(''), "all topics' scheduled messages"],
  ['group', scheduleTopicOf(''), "all schedulers' groups"],
  ['transactional-id', scheduleTopicOf(''), "all schedulers' transactional ids"],
] as const

export async function listTopicNames(admin: Admin): Promise<string[]> {
  return (await admin.listTopics()).map(({ name }) => name)
}

/** A change of a cluster's ACLs. */
export interface AclChange {
  readonly topics: readonly string[]
  readonly before: readonly Acl[]
  readonly adding: readonly Acl[]
  readonly deleting: readonly Acl[]
}

export function keptAcls({ before, deleting }: AclChange): Acl[] {
  const gone = new Set(deleting)
  return before.filter((acl) => !gone.has(acl))
}

/** The overlaps among these ACLs, each with its remedy. An earlier release or another tool may have stored them. */
export function findStoredOverlaps(
  acls: readonly Acl[],
  topics: readonly string[],
): { principal: string; text: string }[] {
  const overlaps = aclPresets.overlaps(acls, { acls: [], topics }).map((overlap) => ({
    principal: overlap.principal,
    text: `${overlap.text}. ${overlap.deny === null ? '' : 'To prevent that: '}${formatOverlapRemedy(overlap)}`,
  }))
  return [...overlaps, ...findSharedPrefixes(acls)]
}

/** Finds prefixes such as `store.` for a team of that name. They may be meant for an auditor, so they are no error. */
function findSharedPrefixes(acls: readonly Acl[]): { principal: string; text: string }[] {
  const allowed = acls.filter(({ permission }) => permission === 'allow')
  return [...Map.groupBy(allowed, ({ principal }) => principal)].flatMap(([principal, own]) => {
    // The presets for all groups or all topics contain these prefixes on purpose.
    const hasAll = own.some((acl) => acl.resourceName === '*' && acl.resourceType !== 'transactional-id')
    return SHARED_PREFIXES.flatMap(([type, shared, names]) => {
      const found = own.find(
        ({ resourceType, patternType, resourceName }) =>
          resourceType === type &&
          patternType === 'prefixed' &&
          shared.startsWith(resourceName) &&
          !(hasAll && resourceName === shared),
      )
      if (found === undefined) return []
      const text = `${principal} reaches ${names} through its ${type} prefix ${found.resourceName}, because their names begin with ${shared} too. If that is not intended, choose another prefix`
      return { principal, text }
    })
  })
}

/** The overlaps that the change opens, by adding an allow ACL or by deleting a deny ACL. */
export function findNewOverlaps(change: AclChange): Overlap[] {
  const { topics, before, adding, deleting } = change
  const kept = keptAcls(change)
  const found = aclPresets.overlaps(adding, { acls: kept, topics })
  const denials = deleting.filter(({ permission }) => permission === 'deny')
  if (denials.length === 0) return found
  const known = new Set(
    [...aclPresets.overlaps(before, { acls: [], topics }), ...found].map(({ text }) => text),
  )
  const after = aclPresets.overlaps([...kept, ...adding], { acls: [], topics })
  return [...found, ...after.filter(({ text }) => !known.has(text))]
}

/** The deny ACLs that close the change's overlaps, with a note for each overlap. */
export function findSeparations(change: AclChange): { denials: Acl[]; notes: string[] } {
  const overlaps = findNewOverlaps(change).filter(({ separation }) => separation !== null)
  return {
    denials: [...new Map(overlaps.map(({ separation }) => [aclText(separation!), separation!])).values()],
    notes: overlaps.map(({ text }) => `${text}, so this denies it those`),
  }
}

/** Those of `denials` that only closed a way around a deny ACL or an overlap, and that `adding` makes needless. */
export function findNeedlessDenials({ topics, before, adding }: AclChange, denials: readonly Acl[]): Acl[] {
  if (denials.length === 0) return []
  const findDerived = (removed: readonly Acl[], added: readonly Acl[]): Set<string> => {
    const all = [...before.filter((acl) => !removed.includes(acl)), ...added]
    const separations = findSeparations({ topics, before: [], adding: all, deleting: [] })
    return new Set([...findImpliedDenials(all), ...separations.denials].map(aclText))
  }
  const derivedBefore = findDerived(denials, [])
  const derived = denials.filter((acl) => derivedBefore.has(aclText(acl)))
  const derivedAfter = findDerived(derived, adding)
  return derived.filter((acl) => !derivedAfter.has(aclText(acl)))
}

/** @throws CliError if the change would let the user of one group or scheduler into the names of another */
export function requireNoOverlap(change: AclChange): void {
  const overlaps = findNewOverlaps(change).filter(({ separation }) => separation === null)
  if (overlaps.length === 0) return
  const hasDelays = overlaps.some(({ deny }) => deny?.resourceName.startsWith('retry.'))
  throw new CliError(
    'RETRY_TOPICS_OVERLAP',
    `nothing was changed: ${overlaps.map(({ text }) => text).join('; ')}`,
    [
      'Do this first, then repeat the command:',
      ...new Set(overlaps.map((overlap) => `  ${formatOverlapRemedy(overlap)}`)),
      ...(hasDelays ? ['Or replace the prefixes with exact topics: --consumer takes --retry-delays.'] : []),
    ].join('\n'),
  )
}

function formatOverlapRemedy({ principal, deny }: Overlap): string {
  if (deny === null)
    return `Give ${principal} its groups and topics by name instead of a prefix, or give one of the two groups another name.`
  const option = `--${deny.resourceType}${deny.patternType === 'prefixed' ? '-prefix' : ''}`
  return `millrace acl add ${shellWord(principal)} --deny --operation all ${option} ${shellWord(deny.resourceName)}`
}

/** Finds out whether the change lets someone write to a topic through its scheduler, although they may not write to it. */
export function findNewEscalation(change: AclChange): { text: string; remedies: string[] } | null {
  const { topics, before, adding, deleting } = change
  if (![...adding, ...deleting].some((acl) => acl.resourceType === 'topic' && includes(acl, 'write')))
    return null
  const findAll = (acls: readonly Acl[]): ReturnType<typeof aclPresets.escalations> =>
    aclPresets.escalations(acls, { acls: [], topics })
  const known = new Set(findAll(before).map(({ text }) => text))
  const found = findAll([...keptAcls(change), ...adding]).filter(({ text }) => !known.has(text))
  if (found.length === 0) return null
  const remedies = [...Map.groupBy(found, ({ principal }) => principal)].map(([principal, own]) => {
    const options = own.map(({ deny }) => `--topic ${shellWord(deny.resourceName)}`)
    return `millrace acl add ${shellWord(principal)} --deny --operation write ${options.join(' ')}`
  })
  return { text: `after this change, ${found[0]!.text}`, remedies }
}

/** @throws CliError */
export function requireNoScheduleEscalation(change: AclChange): void {
  const found = findNewEscalation(change)
  if (found === null) return
  throw new CliError(
    'SCHEDULE_EXPOSED',
    `nothing was changed: ${found.text}`,
    ['Add these deny ACLs first, then repeat the command:', ...found.remedies].join('\n  '),
  )
}
