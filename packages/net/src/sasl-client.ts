/** The client side of SASL, on either wire: SaslHandshake, then the mechanism's messages in SaslAuthenticate. */
import { type Entropy, OPTION_PHRASES, type SaslSecret } from '@millrace/base'
import { LoginRefusal, scram, SCRAM_NONCE_BYTES, scramName, type SaltPassword } from '@millrace/credentials'
import { ErrorCode, errorInfo, type RequestInputOf, type ResponseOf } from '@millrace/protocol'

/** Ends each field of an OAUTHBEARER message. */
export const FIELD_END = '\x01'

type SaslApi = 'SaslHandshake' | 'SaslAuthenticate'

export interface SaslRequestLimits {
  readonly timeoutMs: number
  readonly signal?: AbortSignal | undefined
}

/** The part of a connection that SASL authentication needs. */
export interface SaslTransport {
  request<Name extends SaslApi>(
    api: Name,
    body: RequestInputOf<Name>,
    limits: SaslRequestLimits,
  ): Promise<ResponseOf<Name>>
  versionOf?(api: SaslApi): number | null
}

export interface Credential {
  readonly secret: SaslSecret
  /** The password or token, which must be removed from the broker's error messages. */
  readonly hidden: string
  /** The advice to show if the broker rejects the credential. */
  advice(): string
}

export interface SaslAttempt {
  readonly link: SaslTransport
  readonly entropy: Entropy
  readonly credential: Credential
  readonly limits: SaslRequestLimits
  /** Default: Node's thread pool. */
  readonly saltPassword?: SaltPassword | undefined
  /** Makes the error for a failure after which a new connection may succeed. */
  readonly retriableError: (text: string) => Error
}

/** @param mechanism PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 */
export function passwordCredential(mechanism: string, username: string, password: string): Credential {
  const hash = mechanism === 'SCRAM-SHA-256' ? 'sha256' : 'sha512'
  const spaces = password === password.trim() ? '' : ', which begins or ends with a space or a line end'
  return {
    secret:
      mechanism === 'PLAIN'
        ? { mechanism, message: `\0${username}\0${password}` }
        : { mechanism, hash, name: scramName(username), password },
    hidden: password,
    advice: () => `check sasl.username and sasl.password${spaces}`,
  }
}

/**
 * @returns how long the session lasts, in milliseconds; Infinity when the broker sets no end
 * @throws LoginRefusal, or what the link throws
 */
export async function authenticateWithSasl(attempt: SaslAttempt): Promise<number> {
  await saslHandshake(attempt.link, attempt.credential.secret.mechanism, attempt.limits)
  return await exchangeSaslMessages(attempt)
}

/**
 * Finds out which SASL mechanisms a listener offers. It requests a mechanism that doesn't exist, because the error response lists
 * the supported ones.
 * @returns null if the listener does not use SASL
 */
export async function probeMechanisms(
  link: SaslTransport,
  limits: SaslRequestLimits,
): Promise<string | null> {
  const { errorCode, mechanisms } = await link.request('SaslHandshake', { mechanism: 'NONE' }, limits)
  return errorCode === ErrorCode.UNSUPPORTED_SASL_MECHANISM ? formatMechanisms(mechanisms) : null
}

/** The first step of SASL authentication. @throws LoginRefusal, or what the link throws */
export async function saslHandshake(
  link: SaslTransport,
  mechanism: string,
  limits: SaslRequestLimits,
): Promise<void> {
  const noSaslMessage = `this port has no authentication: ${OPTION_PHRASES.removeSasl}, or give the port that has it`
  if (link.versionOf?.('SaslHandshake') === null) throw new LoginRefusal(noSaslMessage)
  const { errorCode, mechanisms } = await link.request('SaslHandshake', { mechanism }, limits)
  if (errorCode === ErrorCode.NONE) return
  if (errorCode === ErrorCode.ILLEGAL_SASL_STATE) throw new LoginRefusal(noSaslMessage)
  throw new LoginRefusal(
    errorCode === ErrorCode.UNSUPPORTED_SASL_MECHANISM
      ? `the broker doesn't offer ${mechanism.toLowerCase()}: ${OPTION_PHRASES.setMechanism} one of ${formatMechanisms(mechanisms)}`
      : `the broker rejects the SASL handshake: ${errorInfo(errorCode).text}`,
  )
}

async function exchangeSaslMessages(attempt: SaslAttempt): Promise<number> {
  const { link, entropy, credential, limits, saltPassword } = attempt
  const createRejection = (reason: string): LoginRefusal =>
    new LoginRefusal(
      `the broker rejects the authentication (${redactSecret(reason, credential.hidden)}): ${credential.advice()}`,
    )
  let lifetimeMs = 0
  const exchange = async (message: string): Promise<string> => {
    const response = await link.request('SaslAuthenticate', { authBytes: Buffer.from(message) }, limits)
    lifetimeMs = response.sessionLifetimeMs
    if (response.errorCode === ErrorCode.NONE) return response.authBytes.toString()
    const { retriable, text } = errorInfo(response.errorCode)
    if (retriable) throw attempt.retriableError(text)
    throw createRejection(response.errorMessage || text)
  }

  const { secret } = credential
  if ('hash' in secret) {
    await scram(secret, Buffer.from(entropy.bytes(SCRAM_NONCE_BYTES)).toString('hex'), exchange, saltPassword)
  } else {
    const response = await exchange(secret.message)
    // A broker rejects a token with a JSON status, and sends the error code only after our reply (RFC 7628, 3.2.3).
    if (secret.mechanism === 'OAUTHBEARER' && /"status"\s*:/.test(response)) {
      await exchange(FIELD_END)
      throw createRejection(response)
    }
  }
  return lifetimeMs > 0 ? lifetimeMs : Infinity
}

/**
 * Replaces the whole text if it contains the secret. Masking only the match is not enough: if the secret is a word like
 * "password", a reader could guess it from the rest of the sentence.
 */
function redactSecret(text: string, secret: string): string {
  return text.includes(secret) ? errorInfo(ErrorCode.SASL_AUTHENTICATION_FAILED).text : text
}

function formatMechanisms(mechanisms: readonly string[]): string {
  return mechanisms.toSorted().join(', ').toLowerCase()
}
