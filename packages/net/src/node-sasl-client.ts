/**
 * Authenticates a node to other nodes, and renews sessions that expire (KIP-368).
 *
 * Owns: the node's password, and its hashes. Invariant: the password is hashed once for each salt, not for each dial.
 */
import { type Env, getOrInsert, messageOf, type TimerId } from '@millrace/base'
import { LoginRefusal, saltOnThisThread, type SaltPassword } from '@millrace/credentials'
import type { ClientConnection } from './client-connection.ts'
import { ConnectionError } from './connection-error.ts'
import type { NodeCredentials } from './sasl-settings.ts'
import {
  type Credential,
  authenticateWithSasl,
  type SaslRequestLimits,
  type SaslTransport,
  passwordCredential,
} from './sasl-client.ts'

/** Bounds the cache of salted passwords. It is keyed by salt, and other nodes can send any number of salts. */
const HASHES_MAX = 256
const RENEW_AT_SHARE = 0.8

export class NodeSaslClient {
  readonly #env: Env
  readonly #credential: Credential
  readonly #hashes = new Map<string, Promise<Buffer>>()

  constructor(env: Env, { mechanism, username, password }: NodeCredentials) {
    this.#env = env
    this.#credential = passwordCredential(mechanism, username, password)
  }

  /** Closes the connection if authentication fails. @throws ConnectionError, or the signal's reason */
  async authenticate(connection: ClientConnection, limits: SaslRequestLimits): Promise<void> {
    const { timers } = this.#env
    let timer: TimerId | null = null
    const scheduleRenewal = (lifetimeMs: number): void => {
      if (lifetimeMs === Infinity || connection.failure !== null) return
      timer = timers.after(lifetimeMs * RENEW_AT_SHARE, () => {
        // A failed renewal closes the connection with its error, and the connection's owner then dials again.
        this.#openSession(connection, { timeoutMs: limits.timeoutMs }).then(scheduleRenewal, () => {})
      })
    }
    scheduleRenewal(await this.#openSession(connection, limits))
    connection.onceClosed(() => timer !== null && timers.cancel(timer))
  }

  /** @returns the session's lifetime in milliseconds */
  async #openSession(connection: ClientConnection, limits: SaslRequestLimits): Promise<number> {
    try {
      return await connection.exclusively((link) => this.#runSaslExchange(link, connection, limits))
    } catch (error) {
      const reason = error instanceof LoginRefusal ? 'untrusted' : 'timeout'
      const failure =
        error instanceof ConnectionError
          ? error
          : new ConnectionError(reason, connection.endpoint, messageOf(error))
      connection.closeWith(failure)
      limits.signal?.throwIfAborted()
      throw failure
    }
  }

  #runSaslExchange(
    link: SaslTransport,
    { endpoint }: ClientConnection,
    limits: SaslRequestLimits,
  ): Promise<number> {
    return authenticateWithSasl({
      link,
      limits,
      entropy: this.#env.entropy,
      credential: this.#credential,
      saltPassword: (...input) => this.#getSaltedPassword(...input),
      retriableError: (text) => new ConnectionError('reset', endpoint, text),
    })
  }

  #getSaltedPassword(...input: Parameters<SaltPassword>): Promise<Buffer> {
    const [, salt, iterations] = input
    const key = `${iterations} ${salt.toString('hex')}`
    const hash = getOrInsert(this.#hashes, key, () => (this.#env.saltPassword ?? saltOnThisThread)(...input))
    if (this.#hashes.size > HASHES_MAX) this.#hashes.delete(this.#hashes.keys().next().value!)
    return hash
  }
}
