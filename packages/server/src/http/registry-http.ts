/**
 * The schema registry's HTTP listeners. They identify the caller, and pass the call to the broker.
 *
 * Must not know: the registry's paths and permissions.
 * Invariant: on a secured cluster, a body is read only after authentication.
 */
import type { IncomingMessage } from 'node:http'
import { type Env, formatEndpoint, LogLimiter, PrincipalUsage } from '@millrace/base'
import { REGISTRY_BODY_BYTES_MAX } from '@millrace/broker'
import { type HttpCall, HttpError, readBody } from '@millrace/http'
import type { HeaderAuthenticator } from '@millrace/http/header-login'
import type { Requester } from '@millrace/net'
import type { HttpAccess } from '../config/http-access.ts'
import type { HttpListenerConfig } from '../config/http-listeners.ts'
import { HTTPS } from '../config/listener.ts'
import { loadTls } from '../node/node-certificates.ts'
import type { NodeView } from '../node/node.ts'
import { type HttpTextResponse, HttpServer, sendResponse } from './http-server.ts'
import { loginRules, registeredAddress, localClientOptions } from './local-client-options.ts'
import { UnreadResponses } from './unread-responses.ts'

const MEDIA_TYPES = [
  'application/vnd.schemaregistry.v1+json',
  'application/vnd.schemaregistry+json',
  'application/json',
] as const
const BODY_TYPES: readonly string[] = [...MEDIA_TYPES, 'application/octet-stream']
/**
 * Limit on the total size of in-flight request bodies. Small bodies are exempt, because the limit on the number of connections
 * already bounds their total size. The reserve has room for them too.
 */
const BUFFERED_BYTES = { limit: 8 * REGISTRY_BODY_BYTES_MAX, reserve: 6 * REGISTRY_BODY_BYTES_MAX }
const SMALL_BODY_BYTES = 64 * 1024
const NOT_READY_MESSAGE = 'This broker is starting. Try again.'
const NO_SASL_LISTENER_MESSAGE =
  'This cluster is secured, so the registry needs a SASL listener at which it can check passwords or tokens. Add one to this broker.'

export class RegistryHttp {
  /** The URL of the first listener. */
  url = ''
  readonly #env: Env
  readonly #access: HttpAccess
  readonly #server: HttpServer
  readonly #warningLimiter = new LogLimiter(10_000)
  readonly #unreadResponses = new UnreadResponses()
  #node: NodeView | null = null
  #authenticator: HeaderAuthenticator | null = null
  readonly #bufferedBytes = new PrincipalUsage()

  private constructor(env: Env, access: HttpAccess) {
    this.#env = env
    this.#access = access
    this.#server = new HttpServer({
      logger: env.log,
      routes: () => [],
      pages: async () => ({
        handle: (request, response, requester) => this.#handleRequest({ request, response, requester }),
        close: async () => {},
      }),
      arePagesForPrograms: true,
    })
  }

  /** @throws StartupError if it can't listen */
  static async open(
    listeners: readonly HttpListenerConfig[],
    env: Env,
    access: HttpAccess,
  ): Promise<RegistryHttp> {
    const http = new RegistryHttp(env, access)
    try {
      for (const listener of listeners) {
        // Load the keystore first, to get a clear error if it is unusable.
        if (listener.tls !== null) loadTls(env.net, HTTPS, listener.tls)
        const address = formatEndpoint(await http.#server.listen(listener))
        http.url ||= `${listener.tls === null ? 'http' : 'https'}://${address}`
      }
    } catch (error) {
      await http.close()
      throw error
    }
    if (access.isSecured && access.listener === null) env.log.warn({}, NO_SASL_LISTENER_MESSAGE)
    return http
  }

  watch(node: NodeView): void {
    this.#node = node
  }

  close(): Promise<void> {
    return this.#server.close()
  }

  async #handleRequest(call: HttpCall): Promise<true> {
    const { request, response } = call
    const type = MEDIA_TYPES.find((each) => request.headers.accept?.includes(each) === true) ?? MEDIA_TYPES[0]
    try {
      const result = await this.#callRegistry(call)
      this.#unreadResponses.add(response, result.body)
      sendResponse(response, { ...result, type })
    } catch (error) {
      // The client disconnected while sending the body.
      if (error === request.errored) return true
      if (!(error instanceof HttpError)) throw error
      const { status, message } = error
      if (status === 401) response.setHeader('WWW-Authenticate', 'Basic realm="Millrace", charset="UTF-8"')
      sendResponse(response, { status, type, body: JSON.stringify({ error_code: status, message }) })
    }
    return true
  }

  async #callRegistry(call: HttpCall): Promise<HttpTextResponse> {
    const { request } = call
    const node = this.#node
    if (node === null) throw new HttpError(503, NOT_READY_MESSAGE)
    const requester = createRequester(call, await this.#authenticate(call, node))
    let bytes = 0
    try {
      const body = await readBody(request, REGISTRY_BODY_BYTES_MAX, (more) => {
        bytes += more
        this.#bufferedBytes.add(requester.principal, more)
        if (bytes > SMALL_BODY_BYTES && !this.#bufferedBytes.admits(requester.principal, 0, BUFFERED_BYTES))
          throw new HttpError(429, 'Too many large calls are under way. Try again.')
      })
      if (body.length > 0) requireJson(request)
      const method = request.method === 'HEAD' ? 'GET' : request.method!
      const result = await node.callRegistry({
        method,
        path: request.url!,
        body: body.toString(),
        requester,
        isForwarded: false,
        isOverHttp: true,
      })
      if (result === null) throw new HttpError(503, NOT_READY_MESSAGE)
      return result
    } finally {
      this.#bufferedBytes.add(requester.principal, -bytes)
    }
  }

  async #authenticate(call: HttpCall, node: NodeView): Promise<string> {
    if (!this.#access.isSecured) return call.requester.principal
    const authenticator = this.#authenticator ?? (await this.#loadAuthenticator(node))
    return await authenticator.authenticate(call, node.quorum.image.security.credentials)
  }

  async #loadAuthenticator(node: NodeView): Promise<HeaderAuthenticator> {
    const { listener } = this.#access
    const sasl = listener?.security?.sasl
    if (listener === null || sasl === undefined) throw new HttpError(403, NO_SASL_LISTENER_MESSAGE)
    const { HeaderAuthenticator: Authenticator } = await import('@millrace/http/header-login')
    const own = localClientOptions(this.#env, node, listener)
    if (own === null) throw new HttpError(503, NOT_READY_MESSAGE)
    const { clock, log } = this.#env
    // Look the address up each time, because during startup the metadata may still show the broker's previous address.
    const brokers = () => ({ ...own, bootstrap: registeredAddress(node, listener) ?? own.bootstrap, log })
    return (this.#authenticator ??= new Authenticator(
      loginRules(this.#access, sasl, listener.name),
      brokers,
      (fields) => {
        if (this.#warningLimiter.shouldLog(clock.monoMs()))
          log.warn(fields, 'authentication to the schema registry failed')
      },
    ))
  }
}

function createRequester({ request: { socket }, requester }: HttpCall, principal: string): Requester {
  const local = { host: socket.localAddress ?? '', port: socket.localPort ?? 0 }
  const remote = { host: requester.address ?? '', port: socket.remotePort ?? 0 }
  return { clientId: null, apiVersion: 0, listener: 'HTTP', wire: 'native', local, remote, principal }
}

function requireJson({ headers }: IncomingMessage): void {
  const type = headers['content-type']?.split(';')[0]!.trim().toLowerCase() ?? MEDIA_TYPES[0]
  if (!BODY_TYPES.includes(type)) throw new HttpError(415, `Send the header Content-Type: ${MEDIA_TYPES[0]}`)
}
