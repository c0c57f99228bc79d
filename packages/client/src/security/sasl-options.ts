/** The SASL options. Errors name the invalid option but never quote a value, which could be a misplaced secret. */
import { anything, callback, custom, either, isObject, nested, type OptionTable, text } from '@millrace/base'
import { ConfigError } from '../errors.ts'
import { isCustomLogin } from './custom-login.ts'

/** SASL authentication with a user name and password. */
export interface PasswordLogin {
  /** `plain` sends the password itself, so use it with `tls`. */
  readonly mechanism: 'plain' | 'scram-sha-256' | 'scram-sha-512'
  readonly username: string
  readonly password: string
}

/** SASL authentication with a bearer token (OAUTHBEARER). */
export interface TokenLogin {
  readonly mechanism: 'oauthbearer'
  /** Called for each new connection, and again before a connection's session ends. It must return a token that is valid now. */
  readonly token: () => string | BearerToken | Promise<string | BearerToken>
}

/** A token for OAUTHBEARER authentication. */
export interface BearerToken {
  readonly token: string
  /** SASL extensions to send with the token (KIP-342), such as Confluent Cloud's `logicalCluster`. */
  readonly extensions?: Readonly<Record<string, string>> | undefined
}

/** SASL authentication, with a password or a token. */
export type SaslOptions = PasswordLogin | TokenLogin

const TOKEN_FUNCTION = 'a function that gives a token, such as `token: () => fetchToken()`'

/** The mechanism decides which of the others are required, so `validateSaslOptions` checks it. */
const SASL_OPTIONS = {
  mechanism: anything(),
  username: text(),
  password: text(),
  token: callback(TOKEN_FUNCTION),
} satisfies OptionTable<PasswordLogin & Pick<TokenLogin, 'token'>>

export const SASL_OPTION = {
  ...either(
    custom<object>('a custom mechanism', (value) => isObject(value) && isCustomLogin(value)),
    nested(SASL_OPTIONS),
  ),
  expected: ['an object such as { mechanism, username, password }'],
}

const MECHANISMS = ['plain', 'scram-sha-256', 'scram-sha-512', 'oauthbearer'] as const

/** Validates the options. Also accepts Kafka's upper-case mechanism names. @throws ConfigError */
export function validateSaslOptions(options: SaslOptions): SaslOptions {
  const given: Record<string, unknown> = { ...options }
  const mechanism = MECHANISMS.find((name) => name === String(given['mechanism']).toLowerCase())
  if (mechanism === undefined) throw new ConfigError(`sasl.mechanism must be one of ${MECHANISMS.join(', ')}`)
  if (mechanism !== 'oauthbearer')
    return {
      mechanism,
      username: requireStringOption(given, 'username'),
      password: requireStringOption(given, 'password'),
    }
  if (!('token' in options) || typeof options.token !== 'function')
    throw new ConfigError(`sasl.token must be ${TOKEN_FUNCTION}`)
  return { mechanism, token: () => options.token() }
}

function requireStringOption(given: Record<string, unknown>, name: string): string {
  const value = given[name] ?? ''
  if (value === '') throw new ConfigError(`sasl.${name} is missing or empty`)
  if (typeof value !== 'string') throw new ConfigError(`sasl.${name} must be a string`)
  if (value.includes('\0')) throw new ConfigError(`sasl.${name} has a zero byte, which SASL cannot carry`)
  return value
}
