/**
 * Whether a principal may do something, by the rules of Kafka's StandardAuthorizer (KIP-801). Brokers, controllers and
 * `millrace acl check` all ask this function.
 *
 * One rule differs from Kafka's: `allow.everyone.if.no.acl.found` never grants ClusterAction, because a client could
 * then act as a node.
 */
import {
  type AclEntry,
  AclOperationCode,
  AclPatternCode,
  AclPermissionCode,
  AclResourceCode,
  EVERY_PRINCIPAL,
  WILDCARD,
} from './acl-entry.ts'
import type { AclIndex, PatternAcls } from './acl-index.ts'
import { hostBits } from './host-range.ts'

export interface AccessRequest {
  readonly principal: string
  /** The client's IP address. With `*`, only the ACLs for any host apply. */
  readonly host: string
  readonly operation: number
  readonly resourceType: number
  readonly resourceName: string
}

/** The node settings that affect authorization. */
export interface AccessPolicy {
  /** `super.users` */
  readonly superUsers: readonly string[]
  /** `allow.everyone.if.no.acl.found` */
  readonly allowsEveryoneWithoutAcl: boolean
}

export type AccessDecision<Acl extends AclEntry = AclEntry> =
  | { readonly isAllowed: true; readonly reason: 'super-user'; readonly acl: null }
  | { readonly isAllowed: boolean; readonly reason: 'acl'; readonly acl: Acl }
  /** The resource has no ACLs for anyone, so `allow.everyone.if.no.acl.found` decides. */
  | { readonly isAllowed: boolean; readonly reason: 'no-acls'; readonly acl: null }
  /** The resource has ACLs, but none of them allows or denies this. */
  | { readonly isAllowed: false; readonly reason: 'no-match'; readonly acl: null }

const { All, Read, Write, Delete, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs } =
  AclOperationCode

/** The first rule that applies decides: super users, an ACL that denies, an ACL that allows, the default. */
export function decideAccess<Acl extends AclEntry>(
  acls: AclIndex<Acl>,
  request: AccessRequest,
  { superUsers, allowsEveryoneWithoutAcl }: AccessPolicy,
): AccessDecision<Acl> {
  if (superUsers.includes(request.principal)) return { isAllowed: true, reason: 'super-user', acl: null }
  const patterns = acls.matchingPatterns(request.resourceType, request.resourceName)
  if (patterns.length === 0) {
    const isAllowed = allowsEveryoneWithoutAcl && request.operation !== ClusterAction
    return { isAllowed, reason: 'no-acls', acl: null }
  }
  const matching = matchingAcls(patterns, request)
  const acl = matching.find(({ permissionType }) => permissionType !== AclPermissionCode.Allow) ?? matching[0]
  if (acl === undefined) return { isAllowed: false, reason: 'no-match', acl: null }
  return { isAllowed: acl.permissionType === AclPermissionCode.Allow, reason: 'acl', acl }
}

/** No real name contains this character, so a name that ends in it matches only prefixed ACLs and `*`. */
const UNUSED_NAME = '\0'

/** Whether the principal may do this to at least one resource of the type, existing or not (KIP-679). */
export function mayAccessAny(
  acls: AclIndex,
  request: Omit<AccessRequest, 'resourceName'>,
  policy: AccessPolicy,
): boolean {
  const isAllowed = (resourceName: string): boolean =>
    decideAccess(acls, { ...request, resourceName }, policy).isAllowed
  return (
    isAllowed(UNUSED_NAME) ||
    matchingAcls(acls.allPatterns(request.resourceType), request).some(
      ({ permissionType, patternType, resourceName }) =>
        permissionType === AclPermissionCode.Allow &&
        isAllowed(patternType === AclPatternCode.Prefixed ? resourceName + UNUSED_NAME : resourceName),
    )
  )
}

/**
 * A principal that may read the topic `copy` but not the topic `source`, from some address. `User:*` stands for all whom no ACL names.
 * Decisions change only at the principals and hosts of the two topics' ACLs, so it tries only those.
 */
export function findExtraReader(
  acls: AclIndex,
  policy: AccessPolicy,
  copy: string,
  source: string,
): string | null {
  const resourceType = AclResourceCode.topic
  const patterns = [copy, source].flatMap((name) => acls.matchingPatterns(resourceType, name))
  const hostsOf = (principal: string): string[] =>
    patterns.flatMap((byPrincipal) => [...(byPrincipal.get(principal) ?? [])].map(({ host }) => host))
  const commonHosts = [WILDCARD, ...hostsOf(EVERY_PRINCIPAL)]
  for (const principal of new Set([
    EVERY_PRINCIPAL,
    ...patterns.flatMap((byPrincipal) => [...byPrincipal.keys()]),
  ])) {
    for (const host of new Set([...commonHosts, ...hostsOf(principal)])) {
      const mayRead = (resourceName: string): boolean =>
        decideAccess(acls, { principal, host, operation: Read, resourceType, resourceName }, policy).isAllowed
      if (mayRead(copy) && !mayRead(source)) return principal
    }
  }
  return null
}

function matchingAcls<Acl extends AclEntry>(
  patterns: readonly PatternAcls<Acl>[],
  { principal, host, operation }: Omit<AccessRequest, 'resourceName'>,
): Acl[] {
  const matching: Acl[] = []
  for (const byPrincipal of patterns) {
    for (const holder of [principal, EVERY_PRINCIPAL]) {
      for (const acl of byPrincipal.get(holder) ?? []) {
        if (!coversOperation(acl, operation)) continue
        if (acl.host === WILDCARD || appliesTo(acl, host)) matching.push(acl)
      }
    }
  }
  return matching
}

/** Each ACL's host is parsed only once. */
const bitsByAcl = new WeakMap<AclEntry, string | null>()

/** Decisions come in runs for one client, so its address is parsed once for each run. */
let lastClient = { host: WILDCARD, bits: '' }

function appliesTo(acl: AclEntry, host: string): boolean {
  if (lastClient.host !== host) lastClient = { host, bits: hostBits(host) ?? '' }
  let bits = bitsByAcl.get(acl)
  if (bits === undefined) bitsByAcl.set(acl, (bits = hostBits(acl.host)))
  return bits !== null && lastClient.bits.startsWith(bits)
}

/** Allowing an operation also allows the matching Describe operation. Denying an operation denies only that operation. */
function coversOperation({ operation: given, permissionType }: AclEntry, asked: number): boolean {
  if (given === asked || given === All) return true
  if (permissionType !== AclPermissionCode.Allow) return false
  if (asked === DescribeConfigs) return given === AlterConfigs
  return asked === Describe && (given === Read || given === Write || given === Delete || given === Alter)
}
