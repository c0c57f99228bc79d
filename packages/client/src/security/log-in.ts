/** One login on one connection, on either wire: SaslHandshake, then the mechanism's messages in SaslAuthenticate. */
import { formatEndpoint, LoginRefusal, scram, SCRAM_NONCE_BYTES } from '@millrace/base'
import type { Endpoint, Entropy } from '@millrace/base'
import { ErrorCode, errorInfo } from '@millrace/protocol'
import type { Link, RequestOptions } from '../cluster/link.ts'
import { AuthenticationError, ConnectionError } from '../errors.ts'
import { FIELD_END } from './bearer-token.ts'
import type { Credential } from './credentials.ts'

interface LoginAttempt {
  readonly link: Link
  readonly endpoint: Endpoint
  readonly entropy: Entropy
  readonly credential: Credential
  /** Limits for each request. */
  readonly limits: RequestOptions
}

/**
 * @returns how long the session lasts, in milliseconds; Infinity when the broker sets no end
 * @throws AuthenticationError, or what the link throws
 */
export async function logIn(attempt: LoginAttempt): Promise<number> {
  try {
    await shakeHands(attempt)
    return await authenticate(attempt)
  } catch (error) {
    if (!(error instanceof LoginRefusal)) throw error
    throw new AuthenticationError('SASL', `${formatEndpoint(attempt.endpoint)}: ${error.message}`)
  }
}

/** Asks a port for its mechanisms by naming one that doesn't exist. @returns null when the port wants no login */
export async function offeredMechanisms(link: Link, limits: RequestOptions): Promise<string | null> {
  const { errorCode, mechanisms } = await link.request('SaslHandshake', { mechanism: 'NONE' }, limits)
  return errorCode === ErrorCode.UNSUPPORTED_SASL_MECHANISM ? listed(mechanisms) : null
}

async function shakeHands({ link, credential, limits }: LoginAttempt): Promise<void> {
  const noLogin = 'this port has no login: leave out the option sasl, or give the port that has one'
  if (link.versionOf?.('SaslHandshake') === null) throw new LoginRefusal(noLogin)
  const { mechanism } = credential.secret
  const { errorCode, mechanisms } = await link.request('SaslHandshake', { mechanism }, limits)
  if (errorCode === ErrorCode.NONE) return
  if (errorCode === ErrorCode.ILLEGAL_SASL_STATE) throw new LoginRefusal(noLogin)
  throw new LoginRefusal(
    errorCode === ErrorCode.UNSUPPORTED_SASL_MECHANISM
      ? `the broker doesn't offer ${mechanism.toLowerCase()}: set sasl.mechanism to one of ${listed(mechanisms)}`
      : `the broker refuses to begin a login: ${errorInfo(errorCode).text}`,
  )
}

async function authenticate({ link, endpoint, entropy, credential, limits }: LoginAttempt): Promise<number> {
  const refusal = (reason: string): LoginRefusal =>
    new LoginRefusal(
      `the broker refuses the login (${withoutSecret(reason, credential.hidden)}): ${credential.advice()}`,
    )
  let lifetimeMs = 0
  const exchange = async (message: string): Promise<string> => {
    const answer = await link.request('SaslAuthenticate', { authBytes: Buffer.from(message) }, limits)
    lifetimeMs = answer.sessionLifetimeMs
    if (answer.errorCode === ErrorCode.NONE) return answer.authBytes.toString()
    const { retriable, text } = errorInfo(answer.errorCode)
    if (retriable) throw new ConnectionError(`${formatEndpoint(endpoint)}: ${text}`)
    throw refusal(answer.errorMessage || text)
  }

  const { secret } = credential
  if ('hash' in secret) {
    await scram(secret, Buffer.from(entropy.bytes(SCRAM_NONCE_BYTES)).toString('hex'), exchange)
  } else {
    const answer = await exchange(secret.message)
    // A broker refuses a token with a status and no error code. The error follows the client's acknowledgement (RFC
    // 7628, 3.2.3).
    if (secret.mechanism === 'OAUTHBEARER' && /"status"\s*:/.test(answer)) {
      await exchange(FIELD_END)
      throw refusal(answer)
    }
  }
  return lifetimeMs > 0 ? lifetimeMs : Infinity
}

/**
 * Replaces the whole text if it contains the secret. Masking only the match is not enough: if the secret is a word like
 * "password", a reader could guess it from the rest of the sentence.
 */
function withoutSecret(text: string, secret: string): string {
  return text.includes(secret) ? errorInfo(ErrorCode.SASL_AUTHENTICATION_FAILED).text : text
}

function listed(mechanisms: readonly string[]): string {
  return mechanisms.toSorted().join(', ').toLowerCase()
}
