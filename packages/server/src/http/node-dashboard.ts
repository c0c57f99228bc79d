/**
 * Sets up the dashboard that a node serves: which listener it dials, and which users it rejects.
 *
 * Invariants: the dashboard never gets the node's credentials or certificate. On a secured cluster it dials only a listener
 * with SASL.
 */
import { type Env, formatEndpoint, getOrInsert } from '@millrace/base'
import type { DashboardLogin } from '@millrace/dashboard'
import type { MetadataImage } from '@millrace/metadata'
import { type PermissionConfig, type SaslSettings, SECURITY_PROTOCOLS } from '@millrace/net'
import { EVERY_PRINCIPAL, WILDCARD } from '@millrace/protocol'
import type { HttpAccess } from '../config/http-access.ts'
import { isWildcard, parseEndpoint } from '../config/listener.ts'
import type { NodeView } from '../node/node.ts'
import type { HttpPages } from './http-server.ts'
import { loginRules, localClientOptions } from './local-client-options.ts'

const NO_SASL_LISTENER_MESSAGE =
  'This cluster is secured, so the dashboard needs a listener at which it can log its users in with a password or a token. ' +
  'It can’t use your client certificate. Add a SASL_SSL listener that needs no client certificate to this broker’s listeners. ' +
  'It may be one that only the brokers can reach.'
const NOT_A_BROKER_MESSAGE =
  'This node is a controller of a secured cluster, so it can’t log you in. Open the dashboard of a broker.'

/**
 * Whether the cluster is secured. A controller doesn't have the brokers' listener config, so it also checks the security
 * protocols of the endpoints that the brokers have registered.
 */
export function isSecured(access: HttpAccess, node: NodeView | null): boolean {
  if (access.isSecured || node === null || node.isBroker) return access.isSecured
  return [...node.quorum.image.brokers.values()].some(({ endpoints }) =>
    endpoints.some(({ securityProtocol }) => SECURITY_PROTOCOLS[securityProtocol] !== 'PLAINTEXT'),
  )
}

/**
 * @param bootstrap where this broker listens; null on a controller, and before the broker has started
 * @returns null if there are no brokers to ask yet
 */
export async function createNodeDashboard(
  env: Env,
  access: HttpAccess,
  node: NodeView,
  bootstrap: string | null,
): Promise<HttpPages | null> {
  const { closedDashboard, createDashboard } = await import('@millrace/dashboard')
  const { listener, isReadOnly: readOnly } = access
  if (listener === null && isSecured(access, node))
    return closedDashboard(node.isBroker ? NO_SASL_LISTENER_MESSAGE : NOT_A_BROKER_MESSAGE)
  const { log } = env
  if (listener === null) {
    const brokers = liveBrokerAddresses(node.quorum.image)
    if (brokers.length === 0) return null
    const open = createDashboard({ bootstrap: brokers, readOnly, log })
    return switchablePages(() => isSecured(access, node), open, closedDashboard(NOT_A_BROKER_MESSAGE))
  }
  if (bootstrap === null) return null
  if (listener.security === undefined) {
    // The browser runs on the container's host, whose clients may not reach the addresses that the dashboard uses.
    const clientAddresses = () => listenerAddresses(node.quorum.image, access.publishedListener)
    return createDashboard({ bootstrap: toConnectableAddress(bootstrap), clientAddresses, readOnly, log })
  }
  const own = localClientOptions(env, node, listener)
  if (own === null) return null
  const { sasl } = listener.security
  return createDashboard({
    ...own,
    readOnly,
    log,
    login: sasl && dashboardLoginOptions(access, sasl, node, listener.name),
  })
}

function dashboardLoginOptions(
  access: HttpAccess,
  sasl: SaslSettings,
  node: NodeView,
  listener: string,
): DashboardLogin {
  return {
    ...loginRules(access, sasl, listener),
    idleMs: access.idleMs,
    maxMs: access.maxMs,
    refusal: createHostAclCheck(access.permissions, () => node.quorum.image),
    rightsOf: createRightsLookup(access.permissions, () => node.quorum.image),
  }
}

/** @returns a function that lists a principal's stored credentials, and the ACLs that decide what it may do */
function createRightsLookup(
  { allowsEveryoneWithoutAcl }: PermissionConfig,
  image: () => MetadataImage,
): (principal: string) => string {
  const cache = new WeakMap<MetadataImage['security'], Map<string, string>>()
  return (principal) => {
    const { security } = image()
    const known = cache.get(security) ?? new Map<string, string>()
    cache.set(security, known)
    return getOrInsert(known, principal, () => {
      const acls = [...security.acls.values()].filter(
        (acl) => allowsEveryoneWithoutAcl || acl.principal === principal || acl.principal === EVERY_PRINCIPAL,
      )
      const credentials = [...security.credentials.values()].filter(
        ({ name }) => `User:${name}` === principal,
      )
      return [...acls.map(({ id }) => id), ...credentials.map(({ storedKey }) => storedKey.toString('hex'))]
        .toSorted()
        .join()
    })
  }
}

/**
 * Rejects dashboard users with host-specific ACLs, because brokers would see the dashboard's address instead of the browser's.
 * The browser's address can't be checked here either, because a proxy may hide it.
 */
function createHostAclCheck(
  { hasAuthorizer, superUsers }: PermissionConfig,
  image: () => MetadataImage,
): (principal: string) => string | null {
  let seen: MetadataImage['security']['acls'] | null = null
  let hostBoundPrincipals: ReadonlySet<string> = new Set()
  return (principal) => {
    if (!hasAuthorizer || superUsers.includes(principal)) return null
    const { acls } = image().security
    if (acls !== seen)
      hostBoundPrincipals = new Set(
        [...acls.values()].flatMap((acl) => (acl.host === WILDCARD ? [] : acl.principal)),
      )
    seen = acls
    const named = [principal, EVERY_PRINCIPAL].find((each) => hostBoundPrincipals.has(each))
    if (named === undefined) return null
    return (
      `An ACL of ${named} names a host. Brokers would see the dashboard’s address instead of yours, ` +
      'so you can’t use the dashboard. Ask for a user whose ACLs are for all hosts.'
    )
  }
}

/**
 * Decides for each request whether to serve the dashboard or its disabled version. This can't be decided once at startup, because
 * security can be turned on for the brokers while this controller keeps running.
 */
function switchablePages(isClosed: () => boolean, open: HttpPages, closed: HttpPages): HttpPages {
  return {
    async handle(...call) {
      if (!isClosed()) return await open.handle(...call)
      await open.close()
      return await closed.handle(...call)
    },
    close: () => open.close(),
  }
}

function liveBrokerAddresses(image: MetadataImage): string[] {
  const brokers = [...image.brokers.values()].filter(({ fenced }) => !fenced)
  return brokers.flatMap(({ endpoints: [first] }) => (first === undefined ? [] : [formatEndpoint(first)]))
}

function listenerAddresses(image: MetadataImage, listener: string | null): string[] {
  const brokers = [...image.brokers].toSorted(([one], [other]) => one - other)
  return brokers.flatMap(([, { endpoints }]) =>
    endpoints.filter(({ name }) => name === listener).map(formatEndpoint),
  )
}

function toConnectableAddress(bootstrap: string): string {
  const { host, port } = parseEndpoint(bootstrap)!
  return isWildcard(host) ? formatEndpoint({ host: 'localhost', port }) : bootstrap
}
