/**
 * The cluster access that all clients share: sends requests to brokers, finds partition leaders, and retries. Owns the connection
 * pool and the metadata cache. Metadata is the only API that it interprets.
 */
import { formatEndpoint, isSimulating, messageOf, OPTION_PHRASES } from '@millrace/base'
import type { ClientEnv, Endpoint } from '@millrace/base'
import { nodeClientEnv, nodeProducerEnv, silentLog } from '@millrace/base/node'
import { ErrorCode } from '@millrace/protocol'
import type { ApiName, RequestInputOf, ResponseOf } from '@millrace/protocol'
import { resolveClientOptions } from '../client-options.ts'
import type { ClientOptions, ResolvedClientOptions } from '../client-options.ts'
import { AuthenticationError, BrokerError, ClosedError, ConfigError, ConnectionError } from '../errors.ts'
import type { RequiredAcls } from '../missing-acl.ts'
import type { ClientIdentity } from '../observe/client-event.ts'
import { ClientEvents } from '../observe/client-events.ts'
import { toClientLog } from '../observe/logger.ts'
import { Warnings } from '../observe/warnings.ts'
import { abortable, createCallScope, delay } from '../retry/call-scope.ts'
import type { CallOptions, CallScope } from '../retry/call-scope.ts'
import { runWithRetries } from '../retry/run-with-retries.ts'
import { Waits } from '../retry/waits.ts'
import { withinRunningTime } from '../retry/within-running-time.ts'
import { detectMissingSasl } from '../security/detect-missing-sasl.ts'
import { ClientSecurity } from '../security/client-security.ts'
import { BootstrapAddresses } from './bootstrap-addresses.ts'
import { BrokerCandidates } from './broker-candidates.ts'
import { ConnectionPool } from './connection-pool.ts'
import type { TrafficClass } from './connection-sharing.ts'
import { raceEndpoints } from './race-endpoints.ts'
import { versionOf } from './link.ts'
import type { Link, RequestOptions, Wire } from './link.ts'
import { MetadataCache, dropUnreliableEpochs } from './metadata-cache.ts'
import type { TopicMetadata } from './metadata-cache.ts'
import { MetadataRefresher } from './metadata-refresher.ts'
import { isUnsupportedVersion } from './older-brokers.ts'
import { RequestGuard } from './request-guard.ts'
import { SharedConnections } from './shared-connections.ts'
import { callRegistry, type RegistryResponse, type RegistryRequest } from './registry-call.ts'

/** The options of a client's connections to a cluster. */
export interface ClusterOptions extends ClientOptions {
  /** Whether asking for an unknown topic may create it, where the broker allows that too. */
  readonly allowAutoTopicCreation: boolean
  /** The client kind that events report. Default `admin`. */
  readonly kind?: ClientIdentity['kind']
  /** Set for a transactional producer. @unpublished */
  readonly transactionalId?: string | undefined
}

/** Options of one request through a `Cluster`. */
export interface ClusterRequestOptions {
  /** A lane is a separate set of connections, so its requests never wait for another lane's. Default: the shared lane. */
  readonly lane?: string | undefined
  /** Lets `lane` share its connection with other lanes of this class. Leave it out if closing the lane must tell the broker something. */
  readonly trafficClass?: TrafficClass | undefined
  /** Default: `requestTimeoutMs` of the client. */
  readonly timeoutMs?: number | undefined
  readonly signal?: AbortSignal | undefined
  /** Allows the response to use pooled memory. See `RequestOptions.onPooled`. */
  readonly onPooled?: RequestOptions['onPooled']
}

const SHARED_LANE = 'shared'
const SHARED_LANE_OPTIONS = { trafficClass: 'control' } as const
/**
 * The lane (separate connection) for metadata requests while the shared lane is blocked. On the shared lane they could
 * time out, which would close its connection and fail the other requests on it.
 */
const METADATA_LANE = 'metadata'
/** Probing whether a port requires SASL closes the connection, so the probe gets a connection of its own. */
const PROBE_LANE = 'probe'
/** Schema registry calls get their own connections, because they can take seconds and would block other requests. */
const REGISTRY_LANE = 'registry'
/** Longer than the broker's own timeout of 10 s for a registry call. */
const REGISTRY_TIMEOUT_MS = 15_000
/** How long to avoid an unreachable direct port (one broker thread's own port). Doubles with each failure. */
const DIRECT_BACKOFF_MS = 60_000
const DIRECT_BACKOFF_MAX_MS = 3_600_000
/**
 * Connect timeout for a direct port. A firewall may drop the packets silently, and records wait meanwhile. The timeout
 * can be short, because the broker's main port serves as a fallback.
 */
const DIRECT_CONNECT_TIMEOUT_MS = 1000
/** Kept short, because any other broker can serve a Metadata request if this broker is slow. */
const METADATA_TIMEOUT_MS = 3000

/** A `Cluster` whose default env has no heartbeat thread. Producers use it, so that their bundles don't contain that thread. */
export class BaseCluster {
  readonly env: ClientEnv
  readonly options: ResolvedClientOptions
  readonly kind: NonNullable<ClusterOptions['kind']>
  readonly metadata = new MetadataCache()
  readonly events: ClientEvents
  readonly warnings: Warnings
  /** Finds the cause of a timeout, and warns of long waits. @unpublished */
  readonly waits: Waits
  /** Whether the client lives as long as Node's `process`, and not in a simulation or a Cloudflare Worker's request. @unpublished */
  readonly isInNodeProcess: boolean
  readonly retryPause: ClientOptions['retryPause']
  /** Null except in Cloudflare Workers. @unpublished */
  readonly requestGuard: RequestGuard | null = RequestGuard.ofThisRequest()
  readonly #bootstrap: BootstrapAddresses
  readonly #pool: ConnectionPool
  readonly #candidates: BrokerCandidates
  readonly #refresher: MetadataRefresher
  /** Direct ports of broker threads that could not be reached, with the end and the length of their backoff. */
  readonly #directPortBackoffs = new Map<string, { readonly untilMs: number; readonly forMs: number }>()
  readonly #security: ClientSecurity
  /** The ACL operation that this kind of client needs on the topics that it looks up. */
  readonly #topicOperation: string
  readonly #closing = new AbortController()
  /** Index of the broker that gets schema registry calls; null until the first call. */
  #registryBrokerIndex: number | null = null
  #closed = false

  /** Does not connect: connections are opened by the first request. */
  constructor(options: ClusterOptions, createDefaultEnv = nodeProducerEnv) {
    const bootstrap = (this.#bootstrap = new BootstrapAddresses(options))
    this.options = resolveClientOptions(options)
    this.retryPause = options.retryPause
    const given = options.env ?? createDefaultEnv()
    const log = options.log ?? given.log
    const errorField = options.log === undefined ? 'error' : 'err'
    const env = log === silentLog ? given : { ...given, log: toClientLog(log, errorField) }
    // Warnings go to `process.emitWarning` only if there is no logger. That never happens in a simulation, because a simulated
    // env has its own logger.
    this.warnings = new Warnings(env.log === silentLog ? null : env.log)
    this.#security = new ClientSecurity(env, options, this.options, this.warnings)
    this.env = this.#security.createSecuredEnv()
    const { clientId, wire, connectTimeoutMs } = this.options
    this.kind = options.kind ?? 'admin'
    this.isInNodeProcess = options.env === undefined && !isSimulating() && this.requestGuard === null
    const ofProducer = options.allowAutoTopicCreation ? 'write,create' : 'write'
    this.#topicOperation = { producer: ofProducer, consumer: 'read', admin: 'describe' }[this.kind]
    this.events = new ClientEvents({ kind: this.kind, clientId }, options.onEvent)
    const connections = new SharedConnections(options, this.#security)
    this.#pool = new ConnectionPool({
      events: this.events,
      env: this.env,
      dial: (endpoint, dialOptions, trafficClass) => connections.dial(endpoint, dialOptions, trafficClass),
      reconnectBackoff: {
        initialMs: this.options.reconnectBackoffMs,
        maxMs: this.options.reconnectBackoffMaxMs,
      },
      clientId,
      wire,
      connectTimeoutMs,
      onSilent: (endpoint) => void this.#onSilent(endpoint),
    })
    this.waits = new Waits({
      env: this.env,
      warnings: this.warnings,
      subject: this.kind === 'admin' ? 'admin client' : this.kind,
      isQuiet:
        options.sharing !== undefined && (this.kind === 'admin' || options.transactionalId !== undefined),
      pool: this.#pool,
      findUnreachedBroker: () =>
        this.metadata.brokers.filter((broker) => this.#pool.isUnreached(broker)).map(formatEndpoint)[0],
    })
    this.#candidates = new BrokerCandidates({
      bootstrap,
      metadata: this.metadata,
      pool: this.#pool,
      lane: SHARED_LANE,
      rng: this.env.rng,
    })
    this.#refresher = new MetadataRefresher({
      env: this.env,
      cache: this.metadata,
      signal: this.#closing.signal,
      minIntervalMs: this.options.retryBackoffMs,
      maxAgeMs: this.options.metadataMaxAgeMs,
      fetch: (topics) => this.#fetchMetadata(topics, false),
      create: options.allowAutoTopicCreation ? (topics) => this.#fetchMetadata(topics, true) : null,
    })
    this.events.publish('create', { bootstrap: bootstrap.endpoints.map(formatEndpoint) })
  }

  get isClosed(): boolean {
    return this.#closed
  }

  /** The negotiated wire protocol; null before the first connection. */
  get wire(): Wire | null {
    return this.#pool.wire
  }

  /** The deadline and signal of one call. The default limit is `apiTimeoutMs`. */
  scope(options: CallOptions = {}): CallScope {
    this.requestGuard?.check()
    return createCallScope(this.env, options, this.options.apiTimeoutMs)
  }

  /** Connects to any broker and discovers the others. */
  connect(scope: CallScope): Promise<void> {
    return this.retrying('connect to the cluster', scope, () => this.refresh())
  }

  /** Fetches metadata for `topics` and for all topics requested earlier. Does not retry. */
  refresh(topics: readonly string[] = []): Promise<void> {
    if (this.#closed) return Promise.reject(new ClosedError('client'))
    return this.#refresher.refresh(topics)
  }

  /**
   * Refreshes in the background. A failure is only logged, because a caller that needs the response asks again.
   * @param topics as for `refresh`
   * @returns resolves when the refresh has ended, even if it failed
   */
  async refreshSoon(topics: readonly string[] = []): Promise<void> {
    if (this.#closed) return
    try {
      await this.#refresher.refresh(topics)
    } catch (error) {
      this.env.log.debug({ error }, 'metadata refresh failed')
    }
  }

  /** Refreshes the metadata in the background if it is too old. */
  refreshIfStale(): void {
    if (this.#refresher.isStale()) void this.refreshSoon()
  }

  /**
   * Returns a topic's metadata, from the cache if possible.
   * @throws BrokerError UNKNOWN_TOPIC_OR_PARTITION if the topic does not appear within `unknownTopicTimeoutMs`
   */
  async topic(name: string, scope: CallScope): Promise<TopicMetadata> {
    const cached = this.metadata.topic(name)
    if (cached !== undefined) return cached
    const what = `look up topic ${name}`
    const { unknownTopicTimeoutMs, retryBackoffMs } = this.options
    const unknownUntilMs = this.env.clock.monoMs() + unknownTopicTimeoutMs
    const call: { error?: Error } = {}
    const unwatch = this.waits.watchCall(call)
    try {
      for (;;) {
        await this.retrying(what, scope, () => this.refresh([name]))
        const found = this.metadata.topic(name)
        if (found !== undefined) return found
        const error = (call.error = this.#createMissingTopicError(name))
        // If the topic is being created, wait for it until the call's deadline.
        const isBeingCreated = error.errorCode === ErrorCode.LEADER_NOT_AVAILABLE
        const giveUpMs = isBeingCreated ? Math.max(unknownUntilMs, scope.deadlineMs) : unknownUntilMs
        if (!error.retriable || this.env.clock.monoMs() + retryBackoffMs >= giveUpMs) {
          this.#refresher.removeTopic(name)
          throw error
        }
        await delay(this.env.timers, retryBackoffMs, scope.signal)
      }
    } finally {
      unwatch()
    }
  }

  /** The address for a partition's requests; undefined while no leader is known. */
  route(topic: string, partition: number): Endpoint | undefined {
    const known = this.metadata.partition(topic, partition)
    const broker = known === undefined ? undefined : this.metadata.broker(known.leader)
    if (known === undefined || broker === undefined) return undefined
    const direct = { host: broker.host, port: known.shardPort }
    // A proxy that terminates TLS exposes only the advertised ports.
    const isBehindProxy = this.#security.hasTls && !this.metadata.shardPortsHaveTls
    return known.shardPort === 0 || isBehindProxy || this.#isDirectPortInBackoff(direct) ? broker : direct
  }

  /** Sends a request to one address, without retries. */
  async request<Name extends ApiName>(
    endpoint: Endpoint,
    api: Name,
    body: RequestInputOf<Name>,
    options: ClusterRequestOptions = {},
  ): Promise<ResponseOf<Name>> {
    const link = await this.link(endpoint, options)
    const timeoutMs = options.timeoutMs ?? this.options.requestTimeoutMs
    const { signal, onPooled } = options
    return await link.request(api, body, { timeoutMs, signal, onPooled })
  }

  /** An open connection to one address. */
  async link(endpoint: Endpoint, options: ClusterRequestOptions = {}): Promise<Link> {
    const { lane = SHARED_LANE, signal } = options
    const { trafficClass } = lane === SHARED_LANE ? SHARED_LANE_OPTIONS : options
    const isDirect = !this.metadata.brokers.some(
      ({ host, port }) => host === endpoint.host && port === endpoint.port,
    )
    const { connectTimeoutMs } = this.options
    const timeoutMs = isDirect ? Math.min(connectTimeoutMs, DIRECT_CONNECT_TIMEOUT_MS) : connectTimeoutMs
    try {
      const link = await abortable(
        this.#pool.acquire(lane, endpoint, { connectTimeoutMs: timeoutMs, trafficClass }),
        signal,
      )
      if (isDirect) this.#directPortBackoffs.delete(formatEndpoint(endpoint))
      return link
    } catch (error) {
      // A TLS failure on a shard's direct port may mean that a proxy terminates TLS. Retry on the broker's main port.
      const isTlsRejection =
        error instanceof AuthenticationError && error.code === 'TLS' && this.metadata.isAt(endpoint)
      if (!isDirect || !(isTlsRejection || error instanceof ConnectionError)) throw error
      this.#backOffDirectPort(endpoint)
      throw isTlsRejection ? new ConnectionError(error.message, error, false) : error
    }
  }

  /** Sends a request to any reachable broker, without retries. Prefers brokers with an open connection. */
  async requestAny<Name extends ApiName>(
    api: Name,
    body: RequestInputOf<Name>,
    {
      signal,
      timeoutMs = this.options.requestTimeoutMs,
    }: Omit<ClusterRequestOptions, 'lane' | 'trafficClass'> = {},
  ): Promise<ResponseOf<Name>> {
    // Fetch metadata first, because a bootstrap address could belong to a controller instead of a broker.
    if (this.metadata.brokers.length === 0) await abortable(this.refresh(), signal)
    const { endpoint, link } = await abortable(
      this.#raceBrokers(this.#candidates.listByPreference(), async (candidate) => ({
        endpoint: candidate,
        link: await this.#pool.acquire(SHARED_LANE, candidate, SHARED_LANE_OPTIONS),
      })),
      signal,
    )
    const response = await link.request(api, body, { timeoutMs, signal })
    this.#candidates.onResponse(endpoint)
    return response
  }

  /** Aborts when the client closes. @unpublished */
  get closing(): AbortSignal {
    return this.#closing.signal
  }

  /** Calls one broker's schema registry, without retries. A failure makes the next call switch brokers. @unpublished */
  async callRegistry(call: RegistryRequest, { signal, deadlineMs }: CallScope): Promise<RegistryResponse> {
    if (this.metadata.brokers.length === 0) await abortable(this.refresh(), signal)
    const { brokers } = this.metadata
    if (brokers.length === 0) throw new ConnectionError('the cluster lists no broker')
    const brokerIndex = (this.#registryBrokerIndex ??= this.env.rng.below(brokers.length))
    const leftMs = Math.max(1, deadlineMs - this.env.clock.monoMs())
    const options = { lane: REGISTRY_LANE, signal, timeoutMs: Math.min(leftMs, REGISTRY_TIMEOUT_MS) }
    let response: RegistryResponse | undefined
    try {
      const broker = brokers[brokerIndex % brokers.length]!
      response = await callRegistry(call, (request) =>
        this.request(broker, 'SchemaRegistry', request, options),
      )
      return response
    } finally {
      if (response === undefined || response.status >= 500) this.#registryBrokerIndex = brokerIndex + 1
      if (response === undefined) void this.refreshSoon()
    }
  }

  /** Marks the last response as possibly stale. Its broker may be isolated, so other brokers are asked first from now on. */
  doubtLastAnswer(): void {
    this.#candidates.markLastResponderSuspect()
  }

  /** Sends a request to the active controller, without retries. If it is unknown, any broker forwards the request. */
  async requestController<Name extends ApiName>(
    api: Name,
    body: RequestInputOf<Name>,
    signal: AbortSignal,
  ): Promise<ResponseOf<Name>> {
    if (this.metadata.brokers.length === 0) await this.refresh()
    const controller = this.metadata.broker(this.metadata.controllerId)
    if (controller === undefined) return await this.requestAny(api, body, { signal })
    return await this.request(controller, api, body, { signal })
  }

  /**
   * Runs `attempt` until it succeeds, fails permanently, times out or is aborted. Errors that point to stale metadata
   * trigger a refresh. The signal passed to `attempt` aborts when the call ends early.
   */
  retrying<T>(what: string, scope: CallScope, attempt: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { retryBackoffMs, retryBackoffMaxMs, noControllerTimeoutMs } = this.options
    const backoff = { initialMs: retryBackoffMs, maxMs: retryBackoffMaxMs }
    const context = {
      env: this.env,
      events: this.events,
      backoff,
      pause: this.retryPause,
      noControllerTimeoutMs,
      findCause: () => this.waits.findCause(),
      closed: this.#closing.signal,
    }
    const call: { error?: Error } = {}
    const run = (limits: CallScope): Promise<T> =>
      runWithRetries(context, what, limits, async (signal) => {
        if (this.#closed) throw new ClosedError('client')
        try {
          return await attempt(signal)
        } catch (error) {
          call.error = error as Error
          if (needsRefresh(error)) void this.refreshSoon()
          throw error
        }
      })
    const findNoBroker = (): Error | null =>
      this.#pool.hasConnected || this.#security.hasStartedAuth
        ? null
        : this.#createNoBrokerError(what, call.error)
    const unwatch = this.waits.watchCall(call)
    const running = this.#pool.hasConnected
      ? run(scope)
      : withinRunningTime(this.env, scope, this.options.noBrokerTimeoutMs, findNoBroker, run)
    running.then(unwatch, unwatch)
    return running
  }

  /** Closes the connections that were opened for `lane`. */
  closeLane(lane: string): void {
    this.#pool.closeLane(lane)
  }

  /** Closes each connection once its pending requests have completed. A later call connects again. */
  disconnect(): void {
    this.#pool.disconnect()
  }

  /** Closes all connections; requests in flight reject. */
  close(): void {
    if (this.#closed) return
    this.#closed = true
    this.#closing.abort(new ClosedError('client'))
    this.#pool.close()
    this.events.publish('close', {})
  }

  #createNoBrokerError(what: string, lastError: unknown): ConnectionError {
    const tried = this.#candidates.listByPreference().map(formatEndpoint).join(', ')
    const reason = lastError === undefined ? `no broker responds at ${tried}.` : messageOf(lastError)
    const text = `${what}: ${reason} Tried for ${this.options.noBrokerTimeoutMs} ms${OPTION_PHRASES.noBrokerTimeout}`
    return new ConnectionError(text, lastError, false)
  }

  async #fetchMetadata(
    topics: readonly string[],
    allowAutoTopicCreation: boolean,
  ): Promise<ResponseOf<'Metadata'>> {
    const timeoutMs = Math.min(this.options.requestTimeoutMs, METADATA_TIMEOUT_MS)
    const request = {
      topics: topics.map((name) => ({ name })),
      allowAutoTopicCreation,
      includeClusterAuthorizedOperations: false,
      includeTopicAuthorizedOperations: false,
    }
    if (this.#bootstrap.needsRediscovery) {
      const limits = { timeoutMs: this.options.requestTimeoutMs, signal: this.#closing.signal }
      await this.#bootstrap.rediscover({ env: this.env, security: this.#security, ...limits })
    }
    // A stalled or isolated broker accepts the request but never responds, so `#raceBrokers` soon tries the next one too.
    return await this.#raceBrokers(this.#candidates.listWithFormerBrokers(), async (endpoint) => {
      const link = await (this.#pool.isBlocked(SHARED_LANE, endpoint)
        ? this.#pool.acquire(METADATA_LANE, endpoint)
        : this.#pool.acquire(SHARED_LANE, endpoint, SHARED_LANE_OPTIONS))
      const response = await link.request('Metadata', request, { timeoutMs }).catch((error: unknown) => {
        const mayNeedSasl = !this.#security.hasLogin && this.metadata.brokers.length === 0
        if (!isUnsupportedVersion(error))
          return mayNeedSasl ? this.#diagnoseDisconnect(endpoint, error) : Promise.reject(error)
        // Close the connection. Otherwise the next request would prefer this address, because it is already connected.
        link.close()
        throw createNotABrokerError(endpoint)
      })
      if (this.#candidates.isOtherCluster(endpoint, response)) {
        link.close()
        throw new ConnectionError(`${formatEndpoint(endpoint)} belongs to another cluster now`)
      }
      this.#candidates.onMetadata(endpoint, response)
      this.events.publish('metadata', { brokers: response.brokers.map(formatEndpoint), topics })
      return dropUnreliableEpochs(response, versionOf(link, 'Metadata'))
    })
  }

  async #diagnoseDisconnect(endpoint: Endpoint, error: unknown): Promise<never> {
    throw (await detectMissingSasl(error, endpoint, () => this.#pool.acquire(PROBE_LANE, endpoint))) ?? error
  }

  /**
   * Closes the connections to an unresponsive broker that the cluster no longer lists, so that pending requests can be retried
   * elsewhere long before they time out.
   */
  async #onSilent(endpoint: Endpoint): Promise<void> {
    if (this.#closed) return
    try {
      await this.refresh()
    } catch (error) {
      this.env.log.debug({ error }, 'metadata refresh failed')
      return
    }
    // An address that has just responded is alive, even if the cluster lists its broker under another address.
    const isAlive = this.metadata.isAt(endpoint) || this.#candidates.isLastResponder(endpoint)
    if (!isAlive) this.#pool.closeEndpoint(endpoint)
  }

  /** Tries the candidates with staggered starts, and returns the first successful result. */
  async #raceBrokers<T>(
    candidates: readonly Endpoint[],
    reach: (endpoint: Endpoint) => Promise<T>,
  ): Promise<T> {
    try {
      return await raceEndpoints(this.env.timers, candidates, reach)
    } catch (error) {
      this.#bootstrap.markStale()
      if (!(error instanceof ConnectionError)) throw error
      const others = candidates.length === 1 ? '' : ` (tried ${candidates.map(formatEndpoint).join(', ')})`
      const reason = `${error.message}${others}`.replace(/[^.?]$/, '$&.')
      const message = `no broker responds: ${reason} Is one running there?`
      throw new ConnectionError(message, error, error.wasOpen)
    }
  }

  /** Avoids the port for a while, as containers or firewalls may make it unreachable from outside the cluster. */
  #backOffDirectPort(endpoint: Endpoint): void {
    const key = formatEndpoint(endpoint)
    const nowMs = this.env.clock.monoMs()
    const known = this.#directPortBackoffs.get(key)
    // Another caller that waited for the same dial has already recorded the failure.
    if (known !== undefined && nowMs < known.untilMs) return
    const forMs = Math.min(DIRECT_BACKOFF_MAX_MS, known === undefined ? DIRECT_BACKOFF_MS : 2 * known.forMs)
    this.#directPortBackoffs.set(key, { untilMs: nowMs + forMs, forMs })
  }

  #isDirectPortInBackoff(endpoint: Endpoint): boolean {
    if (this.#directPortBackoffs.size === 0) return false
    const avoided = this.#directPortBackoffs.get(formatEndpoint(endpoint))
    return avoided !== undefined && this.env.clock.monoMs() < avoided.untilMs
  }

  /**
   * Describes the ACLs that a request requires, for the message of an authorization error.
   * @param names the resources of the operation; omit it for an operation on the cluster
   */
  needs(
    operation: string,
    names?: { topic?: string | undefined; group?: string | undefined; transactionalId?: string },
  ): RequiredAcls {
    const user = this.#security.username
    if (names === undefined) return { user, cluster: operation }
    const named = Object.entries(names).filter(([, name]) => name !== undefined)
    return { user, ...Object.fromEntries(named.map(([type, name]) => [type, [operation, name]])) }
  }

  #createMissingTopicError(name: string): BrokerError {
    const errorCode = this.metadata.topicError(name) || ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    const unknown = errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    return new BrokerError(
      errorCode,
      `topic ${name}`,
      unknown ? `it does not exist: create it first, or check the name` : null,
      this.needs(this.#topicOperation, { topic: name }),
    )
  }
}

/** Whether `error` should trigger a metadata refresh. Connection errors do, because leadership may have moved. */
export function needsRefresh(error: unknown): boolean {
  return error instanceof ConnectionError || (error instanceof BrokerError && error.refreshMetadata)
}

/** An address that does not serve Metadata must be a controller, because every broker version serves that API. */
function createNotABrokerError(endpoint: Endpoint): ConfigError {
  const address = formatEndpoint(endpoint)
  return new ConfigError(`${address} is the address of a controller: bootstrap takes those of brokers`)
}

/** A client's connections and metadata. Clients send their requests through it. Its members are those of `BaseCluster`. */
export class Cluster extends BaseCluster {
  constructor(options: ClusterOptions) {
    super(options, nodeClientEnv)
  }
}
