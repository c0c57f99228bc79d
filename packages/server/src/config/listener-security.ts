/** Builds one listener's TLS and SASL settings from its config keys, without reading any files. */
import { resolve } from 'node:path'
import type { KeyStores, TlsSettings } from '@millrace/credentials'
import {
  hasSasl,
  hasTls,
  type ListenerSecurity,
  type NodeCredentials,
  parsePrincipalRules,
  type SecurityProtocol,
} from '@millrace/net'
import { protocolOf } from './listener-protocols.ts'
import { type ListenerValues, listenerValues } from './listener-values.ts'
import { invalidValueError, type LoadedConfig } from './load-config.ts'
import { jaasOptions, saslSettings } from './sasl-settings.ts'

/** Whether a listener is the inter-broker listener, the controller listener, or only for clients (null). */
export type ListenerPeers = 'brokers' | 'controllers' | null

/** @throws StartupError CONFIG_INVALID */
export function listenerSecurity(loaded: LoadedConfig, name: string, peers: ListenerPeers): ListenerSecurity {
  const protocol = protocolOf(name, loaded)
  const own = listenerValues(loaded, name)
  const rules = parsePrincipalRules(own.values['ssl.principal.mapping.rules'] ?? undefined)
  if ('problem' in rules) throw invalidValueError('ssl.principal.mapping.rules', own, rules.problem)
  return {
    protocol,
    tls: hasTls(protocol) ? tlsSettings(own, protocol) : undefined,
    principalRules: own.values['ssl.principal.mapping.rules'] ?? undefined,
    sasl: hasSasl(protocol) ? saslSettings(loaded, name) : undefined,
    nodeLogin: hasSasl(protocol) && peers !== null ? readNodeCredentials(loaded, name, peers) : undefined,
    isInTransition: protocol !== 'PLAINTEXT' && loaded.values['security.transition'] !== null,
  }
}

export function saslMechanismKeyFor(
  peers: NonNullable<ListenerPeers>,
): 'sasl.mechanism.inter.broker.protocol' | 'sasl.mechanism.controller.protocol' {
  return peers === 'brokers' ? 'sasl.mechanism.inter.broker.protocol' : 'sasl.mechanism.controller.protocol'
}

/** @throws StartupError CONFIG_INVALID */
export function tlsSettings(own: ListenerValues, protocol: SecurityProtocol): TlsSettings {
  const { values, overridden } = own
  const versions = (['TLSv1.2', 'TLSv1.3'] as const).filter((version) =>
    values['ssl.enabled.protocols'].includes(version),
  )
  const [minVersion] = versions
  if (minVersion === undefined)
    throw invalidValueError('ssl.enabled.protocols', own, 'list TLSv1.2, TLSv1.3 or both')
  const clientAuth =
    protocol === 'SSL' || overridden.has('ssl.client.auth') ? values['ssl.client.auth'] : 'none'
  const stores = keyStores(own)
  if (clientAuth !== 'none' && stores.truststore === null && stores.trustedCertificates === null) {
    const problem = 'set ssl.truststore.location to the authority that issues the certificates of clients'
    throw invalidValueError('ssl.client.auth', own, problem)
  }
  return {
    stores,
    clientAuth,
    minVersion,
    maxVersion: versions.at(-1)!,
    cipherSuites: values['ssl.cipher.suites'],
    checksHostname: values['ssl.endpoint.identification.algorithm'].toLowerCase() === 'https',
  }
}

function keyStores(own: ListenerValues): KeyStores {
  const { values } = own
  const usesKeystore = shouldUseStoreFile(own, 'ssl.keystore.location', 'ssl.keystore.key')
  const usesTruststore = shouldUseStoreFile(own, 'ssl.truststore.location', 'ssl.truststore.certificates')
  const key = usesKeystore ? null : values['ssl.keystore.key']
  const certificateChain = usesKeystore ? null : values['ssl.keystore.certificate.chain']
  if (key !== null && certificateChain === null)
    throw invalidValueError('ssl.keystore.key', own, 'it needs ssl.keystore.certificate.chain')
  if (key === null && certificateChain !== null)
    throw invalidValueError('ssl.keystore.certificate.chain', own, 'it needs ssl.keystore.key')
  return {
    keystore: usesKeystore ? toAbsolutePath(values['ssl.keystore.location']) : null,
    keystorePassword: values['ssl.keystore.password'],
    key,
    certificateChain,
    keyPassword: values['ssl.key.password'],
    truststore: usesTruststore ? toAbsolutePath(values['ssl.truststore.location']) : null,
    truststorePassword: values['ssl.truststore.password'],
    trustedCertificates: usesTruststore ? null : values['ssl.truststore.certificates'],
    revocations: toAbsolutePath(values['ssl.crl.location']),
  }
}

/** Chooses between a store's file and its PEM text. If both are set, the one with the listener's prefix wins. */
function shouldUseStoreFile(
  own: ListenerValues,
  file: 'ssl.keystore.location' | 'ssl.truststore.location',
  text: 'ssl.keystore.key' | 'ssl.truststore.certificates',
): boolean {
  const { values, overridden } = own
  if (values[file] === null || values[text] === null) return values[file] !== null
  if (overridden.has(file) === overridden.has(text))
    throw invalidValueError(file, own, `set either this key or ${text}`)
  return overridden.has(file)
}

function toAbsolutePath(path: string | null): string | null {
  return path === null ? null : resolve(path)
}

/** Returns undefined if the mechanism, user or password is missing. Only a single-node cluster can run without them. */
function readNodeCredentials(
  loaded: LoadedConfig,
  name: string,
  peers: NonNullable<ListenerPeers>,
): NodeCredentials | undefined {
  const mechanism = loaded.values[saslMechanismKeyFor(peers)] ?? loaded.values[saslMechanismKeyFor('brokers')]
  if (mechanism === null) return undefined
  const own = listenerValues(loaded, name, mechanism)
  const options = jaasOptions(own, mechanism)
  const username = own.values['sasl.node.username'] ?? options.get('username')
  const password = own.values['sasl.node.password'] ?? options.get('password')
  return username && password ? { mechanism, username, password } : undefined
}
