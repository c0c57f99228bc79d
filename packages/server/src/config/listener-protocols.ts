/** The names of the listeners for nodes, and the security protocol of each listener. */
import { parseListenerKey, scopeName } from '@millrace/metadata'
import { SECURITY_PROTOCOLS, type SecurityProtocol } from '@millrace/net'
import { CONTROLLER, HTTPS } from './listener.ts'
import { invalidConfig, invalidValue, type LoadedConfig } from './load-config.ts'
import { configTable } from './server-config.ts'

const MAP = 'listener.security.protocol.map'
const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER']

/** @throws StartupError CONFIG_INVALID */
export function controllerListenerName(loaded: LoadedConfig): string {
  const [name = CONTROLLER, ...more] = loaded.values['controller.listener.names']
  if (more.length > 0) {
    const problem =
      'a controller has one listener. To secure it while the cluster runs, use security.transition'
    throw invalidValue('controller.listener.names', loaded, problem)
  }
  return name.toUpperCase()
}

/** The entries of `listener.security.protocol.map`. @throws StartupError CONFIG_INVALID */
export function mappedProtocols(loaded: LoadedConfig): ReadonlyMap<string, SecurityProtocol> {
  const protocols = new Map<string, SecurityProtocol>()
  for (const text of loaded.values[MAP]) {
    const [name = '', word = '', ...more] = text
      .toUpperCase()
      .split(':')
      .map((part) => part.trim())
    if (name === '' || word === '' || more.length > 0)
      throw invalidValue(MAP, loaded, `"${text}" is not NAME:PROTOCOL`)
    const protocol = protocolNamed(word)
    if (protocol === undefined)
      throw invalidValue(
        MAP,
        loaded,
        `"${text}": the protocol must be one of ${SECURITY_PROTOCOLS.join(', ')}`,
      )
    protocols.set(name, protocol)
  }
  return protocols
}

/** As in Kafka, a listener that is named after a protocol needs no entry in the map. @throws StartupError */
export function protocolOf(listener: string, loaded: LoadedConfig): SecurityProtocol {
  const protocol = mappedProtocols(loaded).get(listener) ?? protocolNamed(listener)
  if (protocol !== undefined) return protocol
  if (listener === controllerListenerName(loaded)) return 'PLAINTEXT'
  const remedy = `add ${listener}:PLAINTEXT to ${MAP}, or ${listener}:SASL_SSL for TLS and a login`
  throw invalidValue('listeners', loaded, `listener ${listener} has no security protocol: ${remedy}`)
}

/**
 * Refuses a key for a listener that does not exist, because a typing error could leave the real listener open. A
 * listener in the protocol map counts as existing, so that brokers and controllers can share their settings.
 * @throws StartupError CONFIG_INVALID
 */
export function requireKnownScopes(loaded: LoadedConfig, bound: Iterable<string>): void {
  const names = [...new Set([...bound, controllerListenerName(loaded), ...mappedProtocols(loaded).keys()])]
  const ofListeners = [...names, HTTPS].map(scopeName)
  const ofMechanisms = names.flatMap((name) =>
    MECHANISMS.map((mechanism) => scopeName(`${name}.${mechanism}`)),
  )
  const problems = [...loaded.origins].flatMap(([name, origin]) => {
    const parsed = parseListenerKey(name, configTable)
    if (parsed === null || ofListeners.includes(parsed.scope)) return []
    if (!ofMechanisms.includes(parsed.scope))
      return [
        `${origin}: ${name} is for an unknown listener or mechanism. The listeners are ${names.join(', ')}`,
      ]
    if (parsed.key.scope === 'mechanism') return []
    return [`${origin}: ${parsed.name} applies to a whole listener: remove the mechanism from ${name}`]
  })
  if (problems.length > 0) throw invalidConfig(problems)
}

function protocolNamed(name: string): SecurityProtocol | undefined {
  return SECURITY_PROTOCOLS.find((protocol) => protocol === name)
}
