/**
 * Authorization on one thread's listeners: which requesters are nodes or super users, and what the ACLs allow the rest.
 *
 * Owns: the thread's index of the ACLs, the cached decisions, the log of denials. Must not know: requests.
 * Invariants: every decision follows the metadata image of that moment. The anonymous principal is a super user only if
 * `super.users` lists it.
 */
import type { Env, Uuid } from '@millrace/base'
import {
  type AclEntry,
  AclIndex,
  findExtraReader,
  type ListenerType,
  type RequestAuthorizer,
} from '@millrace/protocol'
import { claimsToBeNode } from '../connection-quota.ts'
import type { NodeSecurity } from '../listener-security.ts'
import { ANONYMOUS, type Requester } from '../request-context.ts'
import { type AccessRules, CallerAccess, ONLY_ACLS, UNRESTRICTED } from './caller-access.ts'
import type { PermissionConfig } from './permission-keys.ts'
import { DenialLog } from './denial-log.ts'

/** An immutable set: a change makes a new object. */
export interface AclSet {
  values(): Iterable<AclEntry>
  valuesNotIn(other: AclSet): Iterable<AclEntry>
}

/** The parts of a metadata image that permissions depend on. */
interface PermissionImage {
  readonly security: { readonly acls: AclSet }
  readonly topics: { byId(id: Uuid): { readonly name: string } | undefined }
}

export interface PermissionsOptions {
  readonly env: Pick<Env, 'clock' | 'log'>
  readonly listener: ListenerType
  readonly config: PermissionConfig
  /** Undefined for a standalone node that uses PLAINTEXT. */
  readonly security: NodeSecurity | undefined
  /** Null until the node has loaded the metadata. No ACL allows anything until then. */
  image(): PermissionImage | null
}

/** Limit on cached callers and decisions together. When it is reached, the cache is cleared. */
const CACHE_ENTRIES_MAX = 50_000

export class Permissions {
  readonly listener: ListenerType
  readonly hasAuthorizer: boolean
  /** False on an unsecured cluster, where everyone may do everything. */
  readonly isEnforcing: boolean
  readonly #options: PermissionsOptions
  readonly #superUsers: ReadonlySet<string>
  /** The name of the inter-node listener if it is PLAINTEXT, so that nodes are anonymous on it; otherwise null. */
  readonly #anonymousListener: string | null
  readonly #rules: AccessRules
  readonly #rulesBeforeMetadata: AccessRules
  /** By principal, then by host. */
  readonly #callers = new Map<string, Map<string, CallerAccess>>()
  #indexedAcls: AclSet | null = null
  /** Counts the changes of `#indexedAcls`. */
  #aclVersion = 0
  #cacheEntries = 0

  constructor(options: PermissionsOptions) {
    const { env, listener, config, security } = options
    this.#options = options
    this.listener = listener
    this.hasAuthorizer = config.hasAuthorizer
    this.isEnforcing = isEnforcing(config, security)
    this.#superUsers = new Set([...config.superUsers, ...(security?.ownPrincipals ?? [])])
    this.#anonymousListener = plaintextNodeListener(listener, security)
    this.#rules = {
      acls: config.hasAuthorizer ? new AclIndex() : null,
      policy: config,
      refusals: new DenialLog(env),
      topicName: (id) => options.image()?.topics.byId(id)?.name,
      tryReserveCacheEntry: () => ++this.#cacheEntries <= CACHE_ENTRIES_MAX,
    }
    this.#rulesBeforeMetadata = { ...this.#rules, acls: new AclIndex(), policy: ONLY_ACLS }
  }

  get denialCount(): number {
    return this.#rules.refusals.count
  }

  /** Returns the requester's current permissions. Don't keep the result across an `await`, as the ACLs may change. */
  authorizerFor(requester: Requester): RequestAuthorizer {
    if (!this.isEnforcing || this.#hasAllRights(requester)) return UNRESTRICTED
    const { principal, remote } = requester
    if (this.hasAuthorizer) {
      const image = this.#options.image()
      if (image === null) return new CallerAccess(principal, remote.host, this.#rulesBeforeMetadata)
      if (image.security.acls !== this.#indexedAcls) this.#updateAclIndex(image.security.acls)
    }
    if (this.#cacheEntries >= CACHE_ENTRIES_MAX) this.#clearCache()
    return this.#callers.get(principal)?.get(remote.host) ?? this.#newCaller(principal, remote.host)
  }

  /**
   * A key under which this thread may cache the requester's permissions. It changes with the ACLs.
   * @returns null if no ACL can restrict the requester
   */
  cacheKey(requester: Requester): string | null {
    // `authorizerFor` also brings `#aclVersion` up to date.
    if (!this.hasAuthorizer || this.authorizerFor(requester) === UNRESTRICTED) return null
    return `${this.#aclVersion} ${requester.remote.host} ${requester.principal}`
  }

  /** A principal that could read the records of the topic `source` only if they were copied to the topic `copy`; null if there is none. */
  findExtraReader(copy: string, source: string): string | null {
    const { image, config } = this.#options
    const acls = image()?.security.acls
    if (!this.hasAuthorizer || acls === undefined) return null
    if (acls !== this.#indexedAcls) this.#updateAclIndex(acls)
    return findExtraReader(this.#rules.acls!, { ...config, superUsers: [...this.#superUsers] }, copy, source)
  }

  /** Whether the requester says that it is a node, and may act as one. */
  isNode(requester: Requester): boolean {
    const asNode = { operation: 'ClusterAction', type: 'cluster', name: 'kafka-cluster' } as const
    return claimsToBeNode(requester) && this.authorizerFor(requester).allows(asNode)
  }

  /** Marks the requester as forwarded, so that the controller checks the client's permissions instead of this node's. */
  markForwarded(requester: Requester): Requester {
    const isOpen = !this.isEnforcing && requester.principal === ANONYMOUS
    return isOpen || this.#isImplicitlyTrusted(requester) ? requester : { ...requester, isForwarded: true }
  }

  #hasAllRights(requester: Requester): boolean {
    return this.#superUsers.has(requester.principal) || this.#isImplicitlyTrusted(requester)
  }

  #isImplicitlyTrusted(requester: Requester): boolean {
    if (requester.isOwn === true || requester.isTransitional === true) return true
    if (this.#anonymousListener === null || requester.isForwarded === true) return false
    // A PLAINTEXT node can't prove its identity, so trust its client id on a controller or inter-broker listener.
    const isOnNodeListener = this.listener === 'controller' || requester.listener === this.#anonymousListener
    return isOnNodeListener && claimsToBeNode(requester)
  }

  /** Applies only the ACLs that were added or removed since the last call. */
  #updateAclIndex(acls: AclSet): void {
    const index = this.#rules.acls!
    const before = this.#indexedAcls
    for (const acl of before?.valuesNotIn(acls) ?? []) index.remove(acl)
    for (const acl of before === null ? acls.values() : acls.valuesNotIn(before)) index.add(acl)
    this.#indexedAcls = acls
    this.#aclVersion++
    this.#clearCache()
  }

  #newCaller(principal: string, host: string): CallerAccess {
    const caller = new CallerAccess(principal, host, this.#rules)
    if (!this.#callers.has(principal)) this.#callers.set(principal, new Map())
    this.#callers.get(principal)!.set(host, caller)
    this.#cacheEntries++
    return caller
  }

  #clearCache(): void {
    this.#callers.clear()
    this.#cacheEntries = 0
  }
}

/** Returns a startup warning if the nodes can't prove their identity; otherwise null. */
export function anonymousNodesWarning(config: PermissionConfig, security: NodeSecurity): string | null {
  const names = (['broker', 'controller'] as const).flatMap(
    (type) => plaintextNodeListener(type, security) ?? [],
  )
  if (!isEnforcing(config, security) || names.length === 0) return null
  return (
    `nodes use PLAINTEXT on listener ${names.join(' and ')}, so whoever reaches it can claim to be a node and has all rights: ` +
    'keep clients off that network, or give the listener SSL or SASL in listener.security.protocol.map'
  )
}

function isEnforcing({ hasAuthorizer }: PermissionConfig, security: NodeSecurity | undefined): boolean {
  return hasAuthorizer || security?.isSecured === true
}

function plaintextNodeListener(type: ListenerType, security: NodeSecurity | undefined): string | null {
  // Without a listener for controllers, no other node can join.
  if (security === undefined || security.controllers === null) return null
  const route = type === 'broker' ? security.brokers : security.controllers
  return route?.protocol === 'PLAINTEXT' ? route.listener : null
}
