/** Tries a visitor's password or token at a broker. The dashboard has no users of its own. */
import { AuthenticationError, ConfigError, type SaslOptions } from '@millrace/client'
import { type Connection, newCluster } from '../clients.ts'
import type { LoginMethod, LoginRequest } from '../shared/login-view.ts'

/** In the order in which they are tried. A user may have a password for only one of them. */
const PASSWORD_MECHANISMS = ['scram-sha-512', 'scram-sha-256', 'plain'] as const
const TIMEOUT_MS = 5000

/** @throws ConfigError */
export function methodsOf(mechanisms: readonly string[]): LoginMethod[] {
  const known: readonly string[] = [...PASSWORD_MECHANISMS, 'oauthbearer']
  const names = mechanisms.map((name) => name.toLowerCase())
  if (names.length === 0 || !names.every((name) => known.includes(name)))
    throw new ConfigError(`login.mechanisms must list one or more of ${known.join(', ')}`)
  return [...new Set(names.map((name) => (name === 'oauthbearer' ? 'token' : 'password')))]
}

/** @returns the login that a broker accepted; null if it refused all. @throws if no broker could decide */
export async function acceptedLogin(
  connection: Connection,
  mechanisms: readonly string[],
  request: LoginRequest,
): Promise<SaslOptions | null> {
  const logins: SaslOptions[] =
    'token' in request
      ? [{ mechanism: 'oauthbearer', token: () => request.token }]
      : PASSWORD_MECHANISMS.map((mechanism) => ({
          mechanism,
          username: request.user,
          password: request.password,
        }))
  for (const sasl of logins) {
    const isOffered = mechanisms.some((name) => name.toLowerCase() === sasl.mechanism)
    if (isOffered && (await isAccepted({ ...connection, sasl }))) return sasl
  }
  return null
}

/** Logs in on a new connection, because an old one outlives a change of password. @throws if no broker could decide */
export async function isAccepted(connection: Connection): Promise<boolean> {
  const cluster = newCluster(connection)
  try {
    await cluster.connect(cluster.scope({ timeoutMs: TIMEOUT_MS }))
    return true
  } catch (error) {
    if (error instanceof AuthenticationError && error.code === 'SASL') return false
    throw error
  } finally {
    cluster.close()
  }
}

/** The user of a token that a broker has accepted. Other brokers than ours may accept tokens that name none. */
export function userOfToken(token: string, claim: string): string {
  try {
    const claims = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) as unknown
    const user = (claims as Record<string, unknown> | null)?.[claim]
    if (typeof user === 'string') return user
  } catch (error) {
    // The token is not a JWT.
    if (!(error instanceof SyntaxError)) throw error
  }
  return 'unknown'
}
