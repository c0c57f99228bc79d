/**
 * Warns of two surprises when rights are revoked: a principal keeps access through other ACLs, or a resource becomes open to
 * everyone because its last ACL is gone.
 */
import { belongsToWorkers, shellWord, targetOfScheduleTopic } from '@millrace/base'
import { type Acl, type AclOperation, aclText, type Admin } from '@millrace/client'
import { aclPresets } from '@millrace/consumer-client'
import { fetchAccessPolicy } from './access-policy.ts'
import { includes, isCopyOf, isOfSomeScheduler, Rights } from './acl-dependents.ts'
import { type AclChange, keptAcls } from './acl-guards.ts'
import { type AclResource, coversResource, isSameResource, resourcesOverlap } from './acl-options.ts'

const LISTED_NAMES_MAX = 8

/** What a change means for one principal. */
interface Revocation {
  readonly principal: string
  readonly before: Rights
  readonly after: Rights
  /** The deny ACLs that apply afterwards. */
  readonly denials: readonly Acl[]
  /** The deleted allow ACLs and the added deny ACLs. */
  readonly revoking: readonly Acl[]
}

/** Warns of what a principal keeps although the change revokes a right, by deleting an allow ACL or by adding a deny ACL. */
export function leftoverAclWarnings(change: AclChange): string[] {
  const all = [...keptAcls(change), ...change.adding]
  const revoked = [
    ...change.deleting.filter(({ permission }) => permission === 'allow'),
    ...change.adding.filter(({ permission }) => permission === 'deny'),
  ]
  const notes = [...Map.groupBy(revoked, ({ principal }) => principal)].flatMap(([principal, revoking]) => {
    const denials = all.filter(
      (acl) => acl.permission === 'deny' && [principal, 'User:*'].includes(acl.principal),
    )
    const [before, after] = [new Rights(change.before, principal), new Rights(all, principal)]
    const revocation = { principal, before, after, denials, revoking }
    return [
      ...copyWarnings(revocation),
      ...scheduleWarnings(revocation, change.topics),
      ...workerWarnings(revocation),
    ]
  })
  return [...new Set(notes)]
}

/** The resources on which the principal had the operation, and no longer has it. */
function findLost({ before, after, revoking }: Revocation, operation: AclOperation): Acl[] {
  return revoking.filter(
    (acl) =>
      includes(acl, operation) &&
      before.acls.some((right) => includes(right, operation) && resourcesOverlap(right, acl)) &&
      (acl.permission === 'deny' || !covers(after.acls, operation, acl)),
  )
}

function covers(acls: readonly Acl[], operation: AclOperation, resource: AclResource): boolean {
  return acls.some((acl) => includes(acl, operation) && coversResource(acl, resource))
}

function copyWarnings(revocation: Revocation): string[] {
  const { principal, before, after, denials } = revocation
  const lost = findLost(revocation, 'read')
  const groups = lost.filter(({ resourceType }) => resourceType === 'group')
  const sources = lost.filter((acl) => before.isSource(acl))
  const schedulers = sources.flatMap((source) => aclPresets.scheduler(source)).filter(isOfSomeScheduler)
  const holdsSources = (acl: Acl): boolean =>
    acl.resourceName === '*' || before.isCopy(acl) || schedulers.some((each) => resourcesOverlap(each, acl))
  const copies = after.acls.filter(
    (acl) =>
      acl.resourceType === 'topic' &&
      includes(acl, 'read') &&
      !covers(denials, 'read', acl) &&
      (groups.some((group) => isCopyOf(acl, group)) || (sources.length > 0 && holdsSources(acl))),
  )
  if (copies.length === 0) return []
  return [
    `${principal} keeps its rights on ${formatResources(copies)}, which can hold copies of the records that it may no longer read. Delete or deny those that it doesn't need`,
  ]
}

function scheduleWarnings(revocation: Revocation, topics: readonly string[]): string[] {
  const { principal, before } = revocation
  const lost = findLost(revocation, 'write').filter((acl) => !before.isCopy(acl))
  return topics
    .flatMap((name) => targetOfScheduleTopic(name) ?? [])
    .filter((name) => !belongsToWorkers(name))
    .filter((resourceName) =>
      covers(lost, 'write', { resourceType: 'topic', resourceName, patternType: 'literal' }),
    )
    .map(
      (topic) =>
        `single messages that ${principal} has already scheduled for ${topic} are still sent, and so are recurring schedules without an owner or on Apache Kafka: see \`millrace schedule list ${topic}\`, and cancel the user's with \`millrace schedule cancel ${topic} --owner ${shellWord(principal)} --include-single\``,
    )
}

function workerWarnings(revocation: Revocation): string[] {
  const { principal, after } = revocation
  return findLost(revocation, 'read')
    .filter(({ resourceType, permission }) => resourceType === 'group' && permission === 'allow')
    .filter((group) =>
      after.acls.some((acl) => acl.operation === 'alter-configs' && isSameResource(acl, group)),
    )
    .map(
      ({ resourceName }) =>
        `${principal} may still alter the configs of group ${resourceName}; with --consumer --worker, the ACLs of a worker are deleted too`,
    )
}

/** Lists the resources' names, with `*` after a prefix. */
export function formatResources(resources: readonly AclResource[]): string {
  const names = [
    ...new Set(
      resources.map(
        ({ resourceName, patternType }) => resourceName + (patternType === 'prefixed' ? '*' : ''),
      ),
    ),
  ]
  const more = names.length - LISTED_NAMES_MAX
  return names.slice(0, LISTED_NAMES_MAX).join(', ') + (more > 0 ? ` and ${more} more` : '')
}

/** With `allow.everyone.if.no.acl.found`, a resource is open to everyone once its last ACL is gone. */
export async function openAccessWarnings(admin: Admin, deleting: readonly Acl[]): Promise<string[]> {
  if (deleting.length === 0 || (await fetchAccessPolicy(admin))?.allowsEveryoneWithoutAcl !== true) return []
  const gone = new Set(deleting.map(aclText))
  const kept = (await admin.describeAcls()).filter((acl) => !gone.has(aclText(acl)))
  const notes = deleting
    .filter((resource) => !kept.some((acl) => coversResource(acl, resource)))
    .map(
      ({ resourceType, resourceName, patternType }) =>
        `without these ACLs, allow.everyone.if.no.acl.found opens the ${resourceType} ${patternType === 'prefixed' ? 'prefix ' : ''}${resourceName} to everyone`,
    )
  return [...new Set(notes)]
}

/**
 * With `allow.everyone.if.no.acl.found`, deleting a topic's last ACL would open it to everyone, this user included.
 * @param orphaned the deleted ACLs that the command didn't name
 * @returns the ACLs that keep their topics closed. They allow Describe, because a deny ACL would override a later preset
 */
export async function findClosingAcls(
  admin: Admin,
  change: AclChange,
  orphaned: readonly Acl[],
): Promise<Acl[]> {
  if (orphaned.length === 0 || (await fetchAccessPolicy(admin))?.allowsEveryoneWithoutAcl !== true) return []
  const kept = keptAcls(change)
  const closing = orphaned
    .filter((resource) => !kept.some((acl) => coversResource(acl, resource)))
    .map((acl): Acl => ({ ...acl, operation: 'describe' }))
  return [...new Map(closing.map((acl) => [aclText(acl), acl])).values()]
}
