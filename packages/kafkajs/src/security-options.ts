/** Translates kafkajs's `ssl` and `sasl` options. An unsupported setting is rejected, never ignored. */
import { TLS_OPTIONS } from '@millrace/base'
import type { ClientOptions, PasswordLogin } from '@millrace/client'
import { awsMechanism, toCustomSaslMechanism } from './authentication-provider.ts'
import { KafkaJSNotImplemented } from './errors/error-classes.ts'
import type { KafkaConfig, Logger, Mechanism, OauthbearerProviderResponse } from './types/client.ts'

/** Options of `tls.connect` that change nothing about which servers a client trusts, or that only servers use. */
const IGNORED_TLS_OPTIONS = [
  'requestCert',
  'honorCipherOrder',
  'keepAlive',
  'keepAliveInitialDelay',
  'noDelay',
  'timeout',
]

const SECURE_PROTOCOLS = new Map<unknown, object>([
  ['TLS_method', {}],
  ['TLS_client_method', {}],
  ['TLSv1_2_method', { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' }],
  ['TLSv1_2_client_method', { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' }],
])

const PASSWORD_MECHANISMS = ['plain', 'scram-sha-256', 'scram-sha-512']

/** @throws KafkaJSNotImplemented if a TLS option is not supported */
export function translateSsl(ssl: KafkaConfig['ssl']): ClientOptions['ssl'] {
  if (!ssl || typeof ssl !== 'object') return Boolean(ssl)
  const supported = {}
  for (const [name, value] of Object.entries(ssl) as [string, unknown][]) {
    if (value === undefined || value === null || IGNORED_TLS_OPTIONS.includes(name)) continue
    const versions = name === 'secureProtocol' ? SECURE_PROTOCOLS.get(value) : undefined
    if (versions === undefined && !Object.hasOwn(TLS_OPTIONS, name))
      throw new KafkaJSNotImplemented(
        `ssl.${name} is not supported. These options are: ${Object.keys(TLS_OPTIONS).join(', ')}`,
      )
    // In Node, every value but `false` turns the check on.
    Object.assign(supported, versions ?? { [name]: name === 'rejectUnauthorized' ? value !== false : value })
  }
  return supported
}

/** @throws KafkaJSNotImplemented if the mechanism is not built in and has no `authenticationProvider` */
export function translateSasl(sasl: KafkaConfig['sasl'], logger: Logger): ClientOptions['sasl'] {
  if (!sasl) return undefined
  const mechanism = String(sasl.mechanism).toLowerCase()
  // The cast is needed because Millrace's clients accept a custom SASL mechanism, but their public types omit it.
  const custom = (own: Mechanism) => toCustomSaslMechanism(own, logger) as unknown as ClientOptions['sasl']
  if ('authenticationProvider' in sasl && Boolean(sasl.authenticationProvider)) return custom(sasl)
  if (mechanism === 'aws') return custom(awsMechanism(sasl as Parameters<typeof awsMechanism>[0]))
  if (PASSWORD_MECHANISMS.includes(mechanism)) {
    const { username, password } = sasl as PasswordLogin
    return { mechanism: mechanism as PasswordLogin['mechanism'], username, password }
  }
  if (mechanism === 'oauthbearer') {
    type TokenResponse = OauthbearerProviderResponse & { extensions?: Record<string, string> }
    const oauthOptions = sasl as { oauthBearerProvider(): Promise<TokenResponse> }
    const token = async () => {
      const { value, extensions } = await oauthOptions.oauthBearerProvider()
      return { token: value, extensions }
    }
    return { mechanism, token }
  }
  throw new KafkaJSNotImplemented(
    `the SASL mechanism ${mechanism} needs sasl.authenticationProvider. These are built in: ${PASSWORD_MECHANISMS.join(', ')}, oauthbearer, aws`,
  )
}
