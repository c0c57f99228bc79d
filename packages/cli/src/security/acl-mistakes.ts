/** Finds likely mistakes in ACLs. Only ACLs being added are checked, so that faulty existing ones can still be deleted. */
import { nearestName, shellWord } from '@millrace/base'
import { type Acl, aclText, type Admin, BrokerError, MillraceError, neverMatches } from '@millrace/client'
import { principalMismatch } from '@millrace/client'
import { coversHost, findRangeSupportProblem, isHostRange } from '@millrace/protocol'
import type { Command } from 'commander'
import { usageError } from '../program/cli-error.ts'
import { fetchAccessPolicy } from './access-policy.ts'
import { includes } from './acl-dependents.ts'
import { coversResource, OPERATIONS_BY_RESOURCE } from './acl-options.ts'

/** The checks can be overridden, because a SASL user, a group or a mapped certificate principal can have any name. */
const ALLOW_UNMATCHABLE_HINT = 'If it is right as it is, add --allow-unmatchable.'

export interface MatchOptions {
  readonly allowUnmatchable?: true
}

export function addUnmatchableOption(command: Command): void {
  command.option(
    '--allow-unmatchable',
    'accept a name that looks like a mistake, such as a subject with spaces',
  )
}

/** @param user the name as given on the command line @throws CliError */
export function requireMatchableUser(user: string, { allowUnmatchable }: MatchOptions): void {
  if (user.replace(/^user:/i, '').trim() === '') throw usageError('the name of the user is empty')
  const problem = allowUnmatchable ? null : principalMismatch(user)
  if (problem !== null)
    throw usageError(`${JSON.stringify(user)} would never match: ${problem}`, ALLOW_UNMATCHABLE_HINT)
}

/** @throws CliError */
export function requireMatchableAcls(acls: readonly Acl[], { allowUnmatchable }: MatchOptions): void {
  if (allowUnmatchable) return
  for (const acl of acls) {
    requireNoWildcard(acl)
    const problem = neverMatches(acl)
    if (problem !== null) throw usageError(problem, ALLOW_UNMATCHABLE_HINT)
  }
}

/** Finds what `acl add` rejects, and other tools store. @returns null if the ACL is likely to have its intended effect */
export function findStoredMistake(acl: Acl): string | null {
  const { permission, operation, resourceType, resourceName } = acl
  const operations = OPERATIONS_BY_RESOURCE[resourceType]
  if (permission === 'deny' && operation !== 'all' && operations?.includes(operation) === false)
    return `${aclText(acl)}: this ACL denies nothing, because a ${resourceType} has only the operations ${operations.join(', ')}`
  const hasWildcard = resourceName !== '*' && resourceName.includes('*')
  return neverMatches(acl) ?? (hasWildcard ? `${aclText(acl)}: the * in this name is no wildcard` : null)
}

/** @throws MillraceError if the cluster would ignore an address range among the ACLs */
export async function requireEnforcedHosts(admin: Admin, acls: readonly Acl[]): Promise<void> {
  if (!acls.some(({ host }) => isHostRange(host))) return
  const problem = findRangeSupportProblem(await admin.describeFeatures())
  if (problem !== null) throw new MillraceError('UNSUPPORTED_VERSION', problem)
}

/** The ACLs with an address range, if the cluster is too old for those. */
export async function findIgnoredRanges(admin: Admin, acls: readonly Acl[]): Promise<Acl[]> {
  const ranges = acls.filter(({ host }) => isHostRange(host))
  return ranges.length === 0 || findRangeSupportProblem(await admin.describeFeatures()) === null ? [] : ranges
}

/** Leaves out the ACLs that the cluster would reject, because it is too old for their address range. */
export async function withoutIgnoredRanges(admin: Admin, acls: readonly Acl[]): Promise<Acl[]> {
  const ignored = await findIgnoredRanges(admin, acls)
  return acls.filter((acl) => !ignored.includes(acl))
}

export function formatIgnoredRange(acl: Acl): string {
  return `${aclText(acl)}: only nodes of Millrace 0.6.0 or Kafka 4.4 enforce a range, and this cluster may have older ones`
}

/**
 * Warns of a resource name that contains a comma. Commas are legal in group ids, but the user may have meant a list of names,
 * since `--operation` does take a comma-separated list.
 */
export function commaInNameWarnings(acls: readonly Acl[]): string[] {
  const notes = acls
    .filter(({ resourceName }) => resourceName.includes(','))
    .map(
      ({ resourceType, resourceName }) =>
        `${JSON.stringify(resourceName)} is one ${resourceType}; for several, repeat --${resourceType}`,
    )
  return [...new Set(notes)]
}

/** Rejects a `*` within a name. It is legal in a group's name, but the user almost certainly meant a wildcard. */
function requireNoWildcard({ resourceType, resourceName, patternType }: Acl): void {
  if (!resourceName.includes('*') || (resourceName === '*' && patternType === 'literal')) return
  const prefix = resourceName.slice(0, resourceName.indexOf('*'))
  throw usageError(
    `the * in the ${resourceType} ${patternType === 'prefixed' ? 'prefix ' : ''}"${resourceName}" is no wildcard`,
    prefix === ''
      ? `For all of them, give --${resourceType} '*'. Other rules match a whole name, or its beginning.`
      : `For all that start with "${prefix}", give --${resourceType}-prefix ${shellWord(prefix)}.`,
  )
}

/** The deny ACLs of the same principal that leave some of the new allow ACLs without effect. */
export function findOverridingDenials(adding: readonly Acl[], all: readonly Acl[]): Acl[] {
  return all.filter(
    (denial) =>
      denial.permission === 'deny' &&
      adding.some(
        (acl) =>
          acl.permission === 'allow' &&
          acl.principal === denial.principal &&
          includes(denial, acl.operation) &&
          coversResource(denial, acl) &&
          coversHost(denial.host, acl.host),
      ),
  )
}

export async function superUserWarnings(
  admin: Admin,
  { principal, permission }: Pick<Acl, 'principal' | 'permission'>,
): Promise<string[]> {
  const isExempt = permission === 'deny' && (await fetchAccessPolicy(admin))?.superUsers.includes(principal)
  return isExempt === true ? [`${principal} is a super user, so no ACL denies it anything`] : []
}

/** @returns a warning if the principal is not a `User:`, or if the cluster has SCRAM users but none of this name */
export async function unknownUserWarnings(admin: Admin, principal: string): Promise<string[]> {
  if (!principal.startsWith('User:'))
    return [
      `Millrace's principals all begin with User:, so ${principal} needs a Kafka with its own principal builder`,
    ]
  const name = principal.slice('User:'.length)
  if (name === '*' || name === 'ANONYMOUS') return []
  const stored = await listScramUserNames(admin)
  if (stored.length === 0 || stored.includes(name)) return []
  const nearest = nearestName(name, stored)
  const guess = nearest === null ? '' : ` Did you mean ${nearest}?`
  return [
    `there is no stored user ${name}, which is fine for a certificate, a token or a later user.${guess}`,
  ]
}

async function listScramUserNames(admin: Admin): Promise<string[]> {
  try {
    return (await admin.describeScramUsers()).map(({ name }) => name)
  } catch (error) {
    // Skip the check if the caller may not list users or the broker lacks the API. The command works without it.
    if (
      error instanceof BrokerError ||
      (error instanceof MillraceError && error.code === 'UNSUPPORTED_VERSION')
    )
      return []
    throw error
  }
}
