/**
 * The controller listener. It serves the quorum's replicas and requests for the active controller.
 *
 * Owns: the listener, and which connection carries each broker's heartbeats.
 * Must not know: what is decided.
 * Invariant: `onBrokerDisconnected` is called once if the broker closes its connection, and never if this side closes
 * it.
 */
import {
  type Closer,
  type CloseReason,
  type Conn,
  type ConnEvents,
  type Endpoint,
  type Env,
  formatEndpoint,
  type NetError,
  type NodeId,
} from '@millrace/base'
import type { describeFeatures } from '@millrace/metadata'
import {
  createDispatch,
  type DispatchStep,
  type ListenerOptions,
  type AuthenticatorFactory,
  type Permissions,
  permissionStep,
  type RequestContext,
  Server,
  type ServerLimits,
  type TransitionClient,
} from '@millrace/net'
import {
  advertisedVersions,
  type ApiName,
  type ControllerHandlers,
  createErrorResponse,
  ErrorCode,
  isServedOn,
  NATIVE_CLIENT_NAME,
  NATIVE_WIRE_VERSION,
} from '@millrace/protocol'

/** All handlers except ApiVersions, which `ControllerServer` handles itself. */
export type ControllerListenerHandlers = Omit<ControllerHandlers<RequestContext>, 'ApiVersions'>

export interface ControllerServerOptions {
  readonly env: Pick<Env, 'net' | 'clock' | 'timers' | 'log'>
  readonly handlers: ControllerListenerHandlers
  /** Authorizes requests. If it is omitted, every request is allowed. */
  readonly permissions?: Permissions
  /** Whether this node's users and ACLs are known to be up to date. Default: true. */
  readonly hasLease?: () => boolean
  /** The features that ApiVersions announces. Default: none. */
  readonly features?: () => ReturnType<typeof describeFeatures>
  /** Authenticates connections. Required if the listener uses SASL. */
  readonly logins?: AuthenticatorFactory
  readonly limits: Partial<ServerLimits>
  /** Called when a broker closes its heartbeat connection. */
  readonly onBrokerDisconnected: (broker: NodeId) => void
}

type Listener = Endpoint & Partial<Pick<ListenerOptions, 'name' | 'security'>>

const DEFAULT_LISTENER_NAME = 'CONTROLLER'
const API_KEYS = advertisedVersions('controller')
const WITH_OWN_API_KEYS = advertisedVersions('controller', { withOwnApis: true })
const NO_LEASE = {
  errorCode: ErrorCode.NOT_CONTROLLER,
  errorMessage:
    "This controller is out of touch with the quorum, so it can't check your rights. Ask another node.",
}

export class ControllerServer {
  readonly #options: ControllerServerOptions
  readonly #server: Server
  /** Brokers by the remote address of their heartbeat connection. */
  readonly #brokersByAddress = new Map<string, NodeId>()
  #closer: Closer | null = null

  constructor(options: ControllerServerOptions) {
    const { env, limits, handlers } = options
    this.#options = options
    const dispatch = createDispatch(
      'controller',
      {
        ...handlers,
        ApiVersions: ({ clientSoftwareName }) => ({
          apiKeys: clientSoftwareName === NATIVE_CLIENT_NAME ? WITH_OWN_API_KEYS : API_KEYS,
          ...options.features?.(),
          nativeWire: clientSoftwareName === NATIVE_CLIENT_NAME ? NATIVE_WIRE_VERSION : 0,
        }),
        BrokerHeartbeat: (request, context) => {
          this.#brokersByAddress.set(formatEndpoint(context.requester.remote), request.brokerId)
          return handlers.BrokerHeartbeat(request, context)
        },
      },
      options.permissions === undefined
        ? []
        : [permissionStep(options.permissions), leaseStep(options.permissions, options)],
    )
    const isNode = options.permissions?.isNode.bind(options.permissions)
    this.#server = new Server({ env, limits, logins: options.logins, isNode, dispatch })
  }

  transitionClients(): TransitionClient[] {
    return this.#server.transitionClients()
  }

  /** @returns where it listens. @throws NetError */
  listen(listener: Listener): Promise<Endpoint> {
    const { host, port, security } = listener
    const options = this.#server.listenOptions({ host, port, security })
    return new Promise((resolve, reject: (error: NetError) => void) => {
      this.#closer = this.#options.env.net.listen(options, {
        onReady: resolve,
        onError: (error) => {
          this.#closer = null
          reject(error)
        },
        onConnection: (conn) => this.#serveConnection(conn, listener),
      })
    })
  }

  /** Gives requests in flight `deadlineMs` to finish. Resolves when the port is free. */
  async close(deadlineMs: number): Promise<void> {
    const closer = this.#closer
    this.#closer = null
    const portFree = new Promise<void>((done) => (closer === null ? done() : closer.close(done)))
    await Promise.all([portFree, this.#server.close(deadlineMs)])
  }

  #serveConnection(conn: Conn, { name = DEFAULT_LISTENER_NAME, security }: Listener): ConnEvents {
    const remote = formatEndpoint(conn.remote)
    const served = this.#server.serve(conn, name, security)
    return {
      onData: (chunk) => served.onData(chunk),
      receiveBuffer: () => served.receiveBuffer?.(),
      onDrain: () => served.onDrain?.(),
      onClose: (reason) => {
        served.onClose(reason)
        this.#onClosed(remote, reason)
      },
    }
  }

  #onClosed(remote: string, reason: CloseReason): void {
    const broker = this.#brokersByAddress.get(remote)
    this.#brokersByAddress.delete(remote)
    if (broker !== undefined && (reason === 'reset' || reason === 'eof')) {
      this.#options.onBrokerDisconnected(broker)
    }
  }
}

/** Without a lease, rejects the clients whose rights may have been revoked. The quorum's own APIs stay open, because they renew it. */
function leaseStep(permissions: Permissions, { hasLease }: ControllerServerOptions): DispatchStep {
  return (next) => (request, context) => {
    const { api, body } = request
    const { requester } = context
    if (api === 'Fetch' || api === 'ApiVersions' || !isServedOn('broker', api) || hasLease?.() !== false)
      return next(request, context)
    const isRevocable = requester.isStoredUser === true || permissions.cacheKey(requester) !== null
    return isRevocable ? createErrorResponse<ApiName>(api, body, NO_LEASE) : next(request, context)
  }
}
