/** Plans ACL changes so that each user in the cluster file has exactly the ACLs listed there. Other users keep theirs. */
import { type Acl, aclText, type Admin, BrokerError, type Cluster } from '@millrace/client'
import { canonicalHost } from '@millrace/protocol'
import { CliError, ExitCode } from '../program/cli-error.ts'
import { deadLetterWarnings } from '../security/acl-dead-letters.ts'
import { findImpliedDenials } from '../security/acl-dependents.ts'
import { leftoverAclWarnings, openAccessWarnings } from '../security/acl-leftovers.ts'
import {
  type AclChange,
  findNewOverlaps,
  findSeparations,
  findStoredOverlaps,
  keptAcls,
  listTopicNames,
  requireNoScheduleEscalation,
} from '../security/acl-guards.ts'
import { requireEnforcedHosts, withoutIgnoredRanges } from '../security/acl-mistakes.ts'
import type { UserSpec } from './cluster-file.ts'
import type { Plan, PlanStep } from './plan.ts'

export async function planAcls(admin: Admin, cluster: Cluster, users: readonly UserSpec[]): Promise<Plan> {
  const listed = users.flatMap(({ acls }) => acls)
  const principals = new Set(users.map(({ principal }) => principal))
  const all = await admin.describeAcls().catch((error: unknown) => {
    // A missing authorizer is no error if the file declares only users and no ACLs.
    if (listed.length === 0 && error instanceof BrokerError && error.code === 'SECURITY_DISABLED') return []
    throw error
  })
  const others = all.filter(({ principal }) => !principals.has(principal))
  const known = indexAcls(findImpliedDenials(all))
  const implied = findImpliedDenials([...others, ...listed]).filter(
    (acl) => principals.has(acl.principal) || !known.has(aclKey(acl)),
  )
  const existing = indexAcls(all)
  const topics = await listTopicNames(admin)
  const changeTo = (acls: readonly Acl[]): AclChange => {
    const wanted = indexAcls(acls)
    const adding = [...wanted.values()].filter((acl) => !existing.has(aclKey(acl)))
    const deleting = all.filter((acl) => principals.has(acl.principal) && !wanted.has(aclKey(acl)))
    return { topics, before: all, adding, deleting }
  }
  const derived = [...listed, ...(await withoutIgnoredRanges(admin, implied))]
  // A separation that exists would be deleted here, so it is found again.
  const change = changeTo([...derived, ...findSeparations(changeTo(derived)).denials])
  const { adding, deleting: obsolete } = change
  await requireEnforcedHosts(admin, adding)
  rejectOverlaps(change)
  requireNoScheduleEscalation(change)
  const overlaps = findStoredOverlaps([...keptAcls(change), ...adding], topics)

  const step = (verb: 'add' | 'delete', permission: Acl['permission']): PlanStep => {
    const acls = (verb === 'add' ? adding : obsolete).filter((acl) => acl.permission === permission)
    return {
      changes: acls.map((acl) => ({
        kind: 'acl',
        name: acl.principal,
        text: `${verb} the ACL to ${aclText(acl)}`,
      })),
      isRevocation: verb === 'delete' || permission === 'deny',
      // `allowUnmatchable` skips the client's name checks, which already ran when the file was read.
      run: () =>
        verb === 'add' ? admin.createAcls(acls, { allowUnmatchable: true }) : admin.deleteAcls(acls),
    }
  }
  const gaining = new Set(adding.map(({ principal }) => principal))
  const advice = users
    .filter(({ principal }) => gaining.has(principal))
    .flatMap(({ name, warnings }) => warnings.map((text) => `user ${name}: ${text}`))
  return {
    // Add deny ACLs first and delete deny ACLs last, and add allow ACLs before deleting any. That way, no intermediate step
    // grants or revokes access by accident.
    steps: [step('add', 'deny'), step('add', 'allow'), step('delete', 'allow'), step('delete', 'deny')],
    warnings: [
      ...advice,
      ...overlaps.filter(({ principal }) => principals.has(principal)).map(({ text }) => text),
      ...leftoverAclWarnings(change),
      ...(await deadLetterWarnings(admin, cluster, change)),
      ...(await openAccessWarnings(admin, obsolete)),
    ],
  }
}

function rejectOverlaps(change: AclChange): void {
  const overlaps = findNewOverlaps(change)
  if (overlaps.length === 0) return
  const rules = overlaps.flatMap(({ principal, deny }) => {
    if (deny === null) return []
    const key = `${deny.resourceType.replace('-id', 'Id')}${deny.patternType === 'prefixed' ? 'Prefixes' : 's'}`
    return `  for ${principal}: { deny: true, operations: [all], ${key}: [${JSON.stringify(deny.resourceName)}] }`
  })
  const advice =
    'Name the groups and topics in full and list the `retryDelays`, or give one of the groups another name.'
  throw new CliError(
    'RETRY_TOPICS_OVERLAP',
    `nothing was changed: ${overlaps.map(({ text }) => text).join('; ')}`,
    rules.length === 0 ? advice : [`${advice} Or add these rules:`, ...new Set(rules)].join('\n'),
    ExitCode.usage,
  )
}

function indexAcls(acls: readonly Acl[]): Map<string, Acl> {
  return new Map(acls.map((acl) => [aclKey(acl), acl]))
}

function aclKey(acl: Acl): string {
  return aclText({ ...acl, host: canonicalHost(acl.host) })
}
