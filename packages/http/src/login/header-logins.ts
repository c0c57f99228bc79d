/**
 * HTTP Basic and Bearer authentication, for programs that send an `Authorization` header with each request.
 *
 * Invariant: a request passes only if a broker has accepted its credentials within the last `CACHE_TTL_MS`, and no user has
 * changed since.
 */
import { hash } from 'node:crypto'
import { type ClientOptions, Cluster } from '@millrace/client'
import { type HttpCall, HttpError } from '../routes.ts'
import type { Credentials } from './broker-login.ts'
import { HttpAuthenticator, type LoginRules } from './http-logins.ts'

const CACHE_TTL_MS = 10_000
const CACHE_ENTRIES_MAX = 4096

export class HeaderAuthenticator {
  readonly #authenticator: HttpAuthenticator
  /** Cached results by the hash of the header, oldest first. Concurrent requests share one authentication. */
  readonly #cache = new Map<string, { readonly untilMs: number; readonly principal: Promise<string> }>()
  #users: object | null = null

  constructor(rules: LoginRules, brokers: () => ClientOptions, onFailure: (fields: object) => void) {
    this.#authenticator = new HttpAuthenticator(rules, {
      newCluster: (sasl) => new Cluster({ ...brokers(), sasl, allowAutoTopicCreation: false }),
      onFailure,
    })
  }

  /** @param users another object whenever a stored user has changed. @throws HttpError */
  async authenticate({ request, requester }: HttpCall, users: object): Promise<string> {
    if (!this.#authenticator.maySendSecrets(request)) throw new HttpError(403, 'Authentication needs HTTPS.')
    if (users !== this.#users) this.#cache.clear()
    this.#users = users
    const header = request.headers.authorization ?? ''
    const key = hash('sha256', header)
    const nowMs = performance.now()
    for (const [each, { untilMs }] of this.#cache) {
      if (untilMs > nowMs && this.#cache.size < CACHE_ENTRIES_MAX) break
      this.#cache.delete(each)
    }
    const known = this.#cache.get(key)
    if (known !== undefined) return await known.principal
    const principal = this.#authenticator
      .logIn(requester.address, parseAuthorizationHeader(header))
      .then((login) => login.principal)
    this.#cache.set(key, { untilMs: nowMs + CACHE_TTL_MS, principal })
    try {
      return await principal
    } catch (error) {
      this.#cache.delete(key)
      throw error
    }
  }
}

function parseAuthorizationHeader(header: string): Credentials {
  const [, scheme = '', value = ''] = /^(Basic|Bearer) +(\S+)$/i.exec(header) ?? []
  if (scheme.toLowerCase() === 'bearer') return { token: value }
  const [, user, password] = /^([^:]{1,256}):(.+)$/s.exec(Buffer.from(value, 'base64').toString()) ?? []
  if (user !== undefined && password !== undefined) return { user, password }
  throw new HttpError(401, 'Send the user and password of this cluster as Basic, or a token as Bearer.')
}
