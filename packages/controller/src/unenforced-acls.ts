/**
 * Finds ACLs that name someone or something in a way that the authorizer never matches. A deny ACL of this kind would leave open
 * what its author means to close, so it is rejected. An allow ACL leaves things closed, and tools copy such ACLs from Kafka, which
 * stores them too, so it only causes a warning.
 */
import { type AclEntry, aclEntryOf, AclPatternCode, AclResourceCode } from '@millrace/protocol'
import { findHostProblem, hostBits, isHostRange, WILDCARD } from '@millrace/protocol'

const LOGGED_ACLS_MAX = 20

interface AclWarning {
  readonly message: string
  readonly fields: { readonly count: number; readonly acls: readonly object[] }
}

/** @returns why no request matches the ACL, with the remedy; null if one can */
export function whyUnenforced(acl: AclEntry): string | null {
  const { host, principal, resourceType, resourceName, patternType } = acl
  const hostProblem = isValidRange(host) ? null : findHostProblem(host)
  if (hostProblem !== null) return hostProblem
  if (!/^User:./s.test(principal)) return 'every principal is "User:" and a name, such as User:billing'
  // Other characters that no topic has are accepted, because topic ACLs also apply to the schema registry's subjects.
  const isAll = resourceName === WILDCARD && patternType === AclPatternCode.Literal
  return resourceType === AclResourceCode.topic && resourceName.includes(WILDCARD) && !isAll
    ? '* is a wildcard only as a whole literal name. Give the beginning of the names as a prefixed pattern'
    : null
}

export function unenforcedAclWarnings(acls: Iterable<AclEntry>): AclWarning[] {
  const found = [...acls].flatMap((acl) => {
    const reason = whyUnenforced(acl)
    return reason === null ? [] : [{ ...aclEntryOf(acl), reason }]
  })
  if (found.length === 0) return []
  const message = 'these ACLs match no request, so they allow and deny nothing: replace or delete them'
  return [{ message, fields: { count: found.length, acls: found.slice(0, LOGGED_ACLS_MAX) } }]
}

function isValidRange(host: string): boolean {
  return isHostRange(host) && hostBits(host) !== null
}
