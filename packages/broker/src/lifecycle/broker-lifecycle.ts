/**
 * A broker's life cycle with the controller (KIP-631): it registers, sends heartbeats, is unfenced once it can serve, and
 * ends with a controlled shutdown.
 *
 * Owns: incarnation, broker epoch, the content of the next heartbeat. Must not know: shards, partitions, connections.
 * Invariants: one request is in flight at a time. An urgent change goes out as soon as that request is answered. The broker
 * asks to be unfenced only after `unfence`.
 */
import { assert, backoffMs, NO_NODE, randomUuid } from '@millrace/base'
import type { Env, Offset, TimerId, Uuid } from '@millrace/base'
import {
  type BrokerImage,
  DEFAULT_MIN_ISR_FEATURE,
  LOG_REPORTS_FEATURE,
  MIN_ISR_KEY,
  NO_HOLD,
  type MetadataImage,
  registeredFeatures,
} from '@millrace/metadata'
import { localRequester } from '@millrace/net'
import { ErrorCode, errorInfo } from '@millrace/protocol'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { ClockMonitor } from '../clock/clock-monitor.ts'
import type { BrokerConfig } from '../config.ts'
import type { ControllerRoute } from '../controller/controller-route.ts'
import type { QuorumView } from '../quorum-view.ts'
import { BrokerStoppedError, registrationError } from './broker-registration-error.ts'
import { replicasMax } from '../heap-shares.ts'
import { LeaderLease } from './leader-lease.ts'
import { SessionClock } from './session-clock.ts'
import { WaitLogger } from './wait-logger.ts'

/**
 * The states follow each other in this order:
 *
 * - `starting` lasts until `register` is called.
 * - `registering` lasts until the controller accepts the registration.
 * - `catching-up` lasts until the broker sees its own registration in the metadata.
 * - `recovering` lasts until `unfence` is called.
 * - `unfencing` lasts until the metadata shows the broker as unfenced.
 * - `running` lasts until `shutDown` is called.
 * - `shutting-down` ends in `stopped`.
 */
export type LifecycleState =
  | 'starting'
  | 'registering'
  | 'catching-up'
  | 'recovering'
  | 'unfencing'
  | 'running'
  | 'shutting-down'
  | 'stopped'

export interface BrokerIdentity {
  readonly directoryId: Uuid
  /** Broker epoch of the previous process, if that stopped cleanly; otherwise −1. */
  readonly previousBrokerEpoch: number
}

export interface BrokerLifecycleOptions {
  readonly env: Pick<Env, 'clock' | 'timers' | 'entropy' | 'log' | 'host'>
  readonly config: Pick<
    BrokerConfig,
    | 'nodeId'
    | 'clusterId'
    | 'rack'
    | 'shards'
    | 'shardHeapBytes'
    | 'staticEntries'
    | 'heldFeatureLevel'
    | 'heartbeatIntervalMs'
    | 'sessionTimeoutMs'
    | 'controlledShutdownTimeoutMs'
    | 'controllerRetryBackoffMs'
  >
  readonly identity: BrokerIdentity
  readonly quorum: QuorumView
  readonly space?: { readonly isFull: boolean }
  /** Supplies the health fields of each heartbeat. If unset, heartbeats report the broker's health as unknown. */
  readonly health?: {
    nextHeartbeat(): Partial<RequestOf<'BrokerHeartbeat'>>
    onResponse(response: ResponseInputOf<'BrokerHeartbeat'>): void
    onApplied(lastOffset: Offset): void
  }
  readonly controller: Pick<ControllerRoute, 'request' | 'close'>
  /**
   * Called with true when no controller has responded for a whole session timeout, and with false when one responds again. After
   * that timeout the controller has usually expired the session too, unless it was newly elected and so restarted the timeout.
   */
  readonly onSession: (isOver: boolean) => void
  /** Called with the new expiry time whenever the `LeaderLease` is extended, on the monotonic clock. */
  readonly onLease: (endMs: number) => void
  readonly clocks?: Pick<ClockMonitor, 'onHeartbeat' | 'onImage'>
}

export type RegisteredListener = RequestOf<'BrokerRegistration'>['listeners'][number]

/** The response timeout, in heartbeat intervals. After it the connection is closed and dialled again. */
const TIMEOUT_HEARTBEATS = 3
/** The longest pause between heartbeats during a shutdown, so that the broker stops quickly. */
const SHUTDOWN_HEARTBEAT_MS = 50
/** A controlled shutdown gives up after this long without a response: the controllers may be stopping, too. */
const SHUTDOWN_NO_RESPONSE_MS = 1000
/**
 * How many session timeouts to wait until the session of the previous process with this node id has ended. One is
 * normally enough. The second covers a change of controller, which restarts the session.
 */
const DUPLICATE_WAIT_SESSIONS = 2
/**
 * How long registration is retried after INCONSISTENT_CLUSTER_ID. A cloned cluster's metadata log may still point to a controller
 * of the original cluster, until the clone's controllers have elected a leader.
 */
const FOREIGN_CLUSTER_RETRY_MS = 3000

const UNKNOWN_HEALTH = { flushMs: -1, localFault: 0, unreachableBrokers: [], demotedBrokers: [] }
const API_VERSION = { BrokerRegistration: 4, BrokerHeartbeat: 1 } as const

export class BrokerLifecycle {
  readonly incarnationId: Uuid
  readonly #options: BrokerLifecycleOptions
  readonly #waitLogger: WaitLogger
  readonly #session: SessionClock
  readonly #lease: LeaderLease
  readonly #unsubscribe: () => void
  #state: LifecycleState = 'starting'
  #listeners: readonly RegisteredListener[] = []
  #brokerEpoch = -1
  /** Whether the controller knows `#brokerEpoch`, according to its last response. */
  #isRegistered = false
  #appliedOffset = -1 as Offset
  #enforcedOffset = -1 as Offset
  #timer: TimerId | null = null
  #inFlight = false
  /** Whether to send another request as soon as the one in flight completes, because the broker's state has changed. */
  #hasPendingChange = false
  #consecutiveFailures = 0
  /** The time at which the controller first reported another process with this node id; null if there is none. */
  #duplicateSinceMs: number | null = null
  /** The time at which the controller last reported another process with this node id. */
  #duplicateReportedMs = 0
  /** When registration first failed with INCONSISTENT_CLUSTER_ID. Reset to null when a request gets no response. */
  #foreignClusterSinceMs: number | null = null
  #lastResponseMs = 0
  /** The latest registration that another process has made with this broker's node id. */
  #rivalRegistration: BrokerImage | null = null
  /** What `register`, `unfence` or `shutDown` waits for. */
  #pendingTransition: PromiseWithResolvers<void> | null = null

  constructor(options: BrokerLifecycleOptions) {
    this.#options = options
    this.incarnationId = randomUuid(options.env.entropy)
    this.#waitLogger = new WaitLogger(options.env)
    this.#session = new SessionClock(options.env, options.config.sessionTimeoutMs, options.onSession)
    this.#lease = new LeaderLease(options.config, options.onLease)
    this.#unsubscribe = options.quorum.onLeaderChange(() => this.#sendSoon())
  }

  get state(): LifecycleState {
    return this.#state
  }

  /** Broker epoch of the newest registration; −1 before the first. */
  get brokerEpoch(): number {
    return this.#brokerEpoch
  }

  /**
   * Resolves once the local metadata contains this registration, and so everything that was committed before it.
   * @throws BrokerRegistrationError when rejected permanently, BrokerStoppedError
   */
  register(listeners: readonly RegisteredListener[]): Promise<void> {
    if (this.#state === 'stopped') return Promise.reject(new BrokerStoppedError())
    assert(this.#state === 'starting', `register while ${this.#state}`)
    this.#listeners = listeners
    const registered = this.#beginTransition('registering')
    this.#sendSoon()
    return registered
  }

  /** Asks the controller to unfence this broker. Resolves once the metadata shows it unfenced. @throws BrokerStoppedError */
  unfence(): Promise<void> {
    if (this.#state === 'stopped') return Promise.reject(new BrokerStoppedError())
    assert(this.#state === 'recovering', `unfence while ${this.#state}`)
    const unfenced = this.#beginTransition('unfencing')
    this.#sendSoon()
    return unfenced
  }

  /** Performs a controlled shutdown. Resolves once the controller has moved all leaderships, or on a timeout. */
  async shutDown(): Promise<void> {
    const { env, config } = this.#options
    if (this.#state === 'running') {
      this.#lastResponseMs = env.clock.monoMs()
      const released = this.#beginTransition('shutting-down')
      const deadline = env.timers.after(config.controlledShutdownTimeoutMs, () =>
        this.#pendingTransition?.resolve(),
      )
      this.#sendSoon()
      await released
      env.timers.cancel(deadline)
    }
    this.stop()
  }

  /** Stops at once. A pending start rejects with BrokerStoppedError. */
  stop(): void {
    if (this.#state === 'stopped') return
    this.#fail(new BrokerStoppedError())
  }

  /** Called with committed metadata, before the shards apply it, but when none serves with older users and ACLs any more. */
  onImage(image: MetadataImage): void {
    this.#enforcedOffset = image.position.lastOffset
    const own = image.brokers.get(this.#options.config.nodeId)
    if (own === undefined || this.#state === 'starting' || this.#state === 'stopped') return
    if (own.incarnationId !== this.incarnationId) {
      if (this.#brokerEpoch >= 0 && own.epoch > this.#brokerEpoch) this.#onReplaced(own)
      return
    }
    this.#options.clocks?.onImage(image)
    // The metadata also confirms a registration if its response was lost.
    if (this.#state === 'registering') this.#onRegistered(own.epoch)
    if (this.#state === 'registering' || this.#state === 'catching-up') this.#completeTransition('recovering')
    if (this.#state === 'unfencing' && !own.fenced) this.#completeTransition('running')
    if (this.#state === 'running' && own.fenced) this.#sendSoon()
  }

  /**
   * Handles a registration of this node id by another process. It may be a delayed request from this broker's dead predecessor.
   * Halts only if the other process proves to be alive, by being unfenced or by registering again.
   */
  #onReplaced(rival: BrokerImage): void {
    const known = this.#rivalRegistration
    this.#rivalRegistration = rival
    const hasRegisteredAgain = known?.incarnationId === rival.incarnationId && known.epoch < rival.epoch
    if (rival.fenced && !hasRegisteredAgain) {
      // Send a heartbeat now. The controller will reject it, which makes this process register again.
      if (known?.epoch !== rival.epoch) this.#sendSoon()
      return
    }
    // Halt, because two live brokers with the same id would both accept writes for the same partitions.
    const { nodeId, clusterId } = this.#options.config
    const { message } = registrationError(ErrorCode.DUPLICATE_BROKER_REGISTRATION, nodeId, clusterId)
    this.#options.env.host.halt(message)
  }

  /** Called once every shard has applied the metadata up to `lastOffset`. */
  onApplied(lastOffset: Offset): void {
    if (lastOffset <= this.#appliedOffset) return
    this.#appliedOffset = lastOffset
    this.#lease.onApplied(lastOffset)
    this.#options.health?.onApplied(lastOffset)
    // In both states the controller waits for this broker to report its metadata offset.
    if (this.#state === 'unfencing' || this.#state === 'shutting-down') this.#sendSoon()
  }

  #sendSoon(): void {
    if (this.#state === 'starting' || this.#state === 'stopped') return
    if (this.#inFlight) {
      this.#hasPendingChange = true
      return
    }
    this.#cancelTimer()
    this.#inFlight = true
    this.#hasPendingChange = false
    this.#sendNextRequest().then(
      (pauseMs) => {
        this.#inFlight = false
        if (this.#hasPendingChange) this.#sendSoon()
        else this.#scheduleNextRequest(pauseMs)
      },
      (error: unknown) => this.#options.env.host.halt(`the broker's lifecycle failed: ${String(error)}`),
    )
  }

  #scheduleNextRequest(pauseMs: number): void {
    if (this.#state === 'stopped') return
    this.#timer = this.#options.env.timers.after(pauseMs, () => {
      this.#timer = null
      this.#sendSoon()
    })
  }

  #cancelTimer(): void {
    if (this.#timer !== null) this.#options.env.timers.cancel(this.#timer)
    this.#timer = null
  }

  /** Sends one request and handles its response. @returns the pause before the next request */
  async #sendNextRequest(): Promise<number> {
    const startedAtMs = this.#options.env.clock.monoMs()
    const problem = await (this.#isRegistered ? this.#sendHeartbeat() : this.#sendRegistration())
    if (this.#state === 'stopped') return 0
    if (problem !== null) return this.#handleRequestFailure(problem)
    this.#consecutiveFailures = 0
    this.#reportWait()
    const { clock } = this.#options.env
    this.#lastResponseMs = clock.monoMs()
    if (this.#isRegistered) this.#session.renew()
    return Math.max(0, this.#heartbeatPauseMs() - (clock.monoMs() - startedAtMs))
  }

  /** @returns the reason for a failure; null on success */
  async #sendRegistration(): Promise<string | null> {
    const { config, controller } = this.#options
    const outcome = await controller.request('BrokerRegistration', this.#buildRegistration(), {
      requester: localRequester(null, API_VERSION.BrokerRegistration),
      timeoutMs: this.#responseTimeoutMs(),
    })
    if (this.#state === 'stopped') return null
    if (outcome.kind !== 'answered') {
      // A missing response may mean that a new controller is being elected. A new controller restarts all session timeouts,
      // including that of the previous process with this node id. So the wait for that process's session to expire starts again.
      this.#duplicateSinceMs = null
      this.#foreignClusterSinceMs = null
      return outcome.reason
    }
    const { errorCode = ErrorCode.NONE, brokerEpoch = -1 } = outcome.response
    if (errorCode === ErrorCode.NONE) {
      this.#onRegistered(brokerEpoch)
      if (this.#state === 'registering') this.#state = 'catching-up'
      this.#options.env.log.info({ broker: config.nodeId, brokerEpoch }, 'registered with the controller')
      // The first heartbeat goes out at once: the session has begun.
      this.#hasPendingChange = true
      return null
    }
    return this.#onRegistrationRejected(errorCode)
  }

  #onRegistered(brokerEpoch: number): void {
    this.#brokerEpoch = brokerEpoch
    this.#isRegistered = true
    this.#duplicateSinceMs = null
  }

  #onRegistrationRejected(errorCode: number): string {
    const { config, env } = this.#options
    const { retriable, name, text } = errorInfo(errorCode)
    const reason = `the controller responds with ${name}: ${text}`
    if (errorCode === ErrorCode.DUPLICATE_BROKER_REGISTRATION) {
      const nowMs = env.clock.monoMs()
      // A long gap between two rejections means that this process was paused. After a pause, a controller in this process
      // restarts all session timeouts, including that of the previous broker process. So the wait for that session to expire must
      // start again too.
      if (nowMs - this.#duplicateReportedMs > config.sessionTimeoutMs / 2) this.#duplicateSinceMs = null
      this.#duplicateReportedMs = nowMs
      this.#duplicateSinceMs ??= nowMs
      // Most likely our predecessor's session has not ended yet.
      if (nowMs - this.#duplicateSinceMs < DUPLICATE_WAIT_SESSIONS * config.sessionTimeoutMs) return reason
    } else if (errorCode === ErrorCode.INCONSISTENT_CLUSTER_ID) {
      this.#foreignClusterSinceMs ??= env.clock.monoMs()
      if (env.clock.monoMs() - this.#foreignClusterSinceMs < FOREIGN_CLUSTER_RETRY_MS) return reason
    } else if (retriable) return reason
    // The rejection is fatal only at startup. A running broker keeps retrying, because clients may need its partitions.
    if (this.#state === 'registering')
      this.#fail(registrationError(errorCode, config.nodeId, config.clusterId))
    return reason
  }

  /** @returns the reason for a failure; null on success */
  async #sendHeartbeat(): Promise<string | null> {
    const { clock } = this.#options.env
    const sentAtMs = clock.monoMs()
    const outcome = await this.#options.controller.request('BrokerHeartbeat', this.#buildHeartbeat(), {
      requester: localRequester(null, API_VERSION.BrokerHeartbeat),
      timeoutMs: this.#responseTimeoutMs(),
    })
    if (this.#state === 'stopped') return null
    if (outcome.kind !== 'answered') return outcome.reason
    const { errorCode = ErrorCode.NONE, shouldShutDown = false } = outcome.response
    if (errorCode === ErrorCode.NONE) {
      this.#options.clocks?.onHeartbeat(sentAtMs, outcome.response)
      this.#lease.onHeartbeat(sentAtMs, clock.monoMs(), outcome.response)
      this.#options.health?.onResponse(outcome.response)
      if (this.#state === 'shutting-down' && shouldShutDown) this.#pendingTransition?.resolve()
      return null
    }
    return this.#onHeartbeatRejected(errorCode)
  }

  #onHeartbeatRejected(errorCode: number): string | null {
    const { name, text } = errorInfo(errorCode)
    const reason = `the controller responds with ${name}: ${text}`
    const isUnregistered =
      errorCode === ErrorCode.STALE_BROKER_EPOCH || errorCode === ErrorCode.BROKER_ID_NOT_REGISTERED
    if (!isUnregistered) return reason
    if (this.#state === 'shutting-down') {
      // An unregistered broker leads nothing, so there is nothing to hand over.
      this.#pendingTransition?.resolve()
      return null
    }
    this.#options.env.log.warn({ brokerEpoch: this.#brokerEpoch, reason }, 'registering again')
    this.#isRegistered = false
    this.#hasPendingChange = true
    return null
  }

  #handleRequestFailure(problem: string): number {
    const { env, config } = this.#options
    this.#waitLogger.report(this.#state, problem)
    if (
      this.#state === 'shutting-down' &&
      env.clock.monoMs() - this.#lastResponseMs >= SHUTDOWN_NO_RESPONSE_MS
    ) {
      // Having no known controller is normal when a whole cluster stops at once. No broker is left to take over then.
      const level = this.#options.quorum.leader.id === NO_NODE ? 'info' : 'warn'
      env.log[level]({ reason: problem }, 'no controller moves the partition leaderships: stopping anyway')
      this.#pendingTransition?.resolve()
    }
    const { first, max } = config.controllerRetryBackoffMs
    const pauseMs = backoffMs({ initialMs: first, maxMs: max }, this.#consecutiveFailures + 1)
    this.#consecutiveFailures++
    // Retry at least once per heartbeat interval in two cases. A registered broker must keep its session alive. A
    // broker that waits for its predecessor's session should notice soon when that session ends.
    const isUrgent = this.#isRegistered || this.#duplicateSinceMs !== null
    return isUrgent ? Math.min(pauseMs, this.#heartbeatPauseMs()) : pauseMs
  }

  #reportWait(): void {
    switch (this.#state) {
      case 'catching-up':
        return this.#waitLogger.report(
          this.#state,
          `the metadata has not reached offset ${this.#brokerEpoch}`,
        )
      case 'unfencing':
        return this.#waitLogger.report(this.#state, 'the controller has not unfenced this broker')
      default:
        this.#waitLogger.reset()
    }
  }

  #buildRegistration(): RequestOf<'BrokerRegistration'> {
    const { nodeId, clusterId, rack, staticEntries, shards, shardHeapBytes } = this.#options.config
    const { directoryId, previousBrokerEpoch } = this.#options.identity
    return {
      brokerId: nodeId,
      clusterId,
      incarnationId: this.incarnationId,
      listeners: [...this.#listeners],
      features: [
        ...registeredFeatures(this.#options.config.heldFeatureLevel ?? NO_HOLD),
        LOG_REPORTS_FEATURE,
        ...(staticEntries.has(MIN_ISR_KEY) ? [] : [DEFAULT_MIN_ISR_FEATURE]),
      ],
      rack,
      isMigratingZkBroker: false,
      logDirs: [directoryId],
      previousBrokerEpoch,
      acknowledgesUnflushed: (staticEntries.get('log.flush.policy')?.trim() ?? 'commit') !== 'commit',
      replicasMax:
        shardHeapBytes === undefined
          ? -1
          : Math.min(Math.max(1, shards) * replicasMax(shardHeapBytes), 2 ** 31 - 1),
      ...(this.#options.quorum.founding?.committedIdentity() ?? {
        foundedAtMs: 0,
        existedAtMs: 0,
        voterDirectoryIds: [],
      }),
    }
  }

  #buildHeartbeat(): RequestOf<'BrokerHeartbeat'> {
    const serves = this.#state === 'unfencing' || this.#state === 'running' || this.#state === 'shutting-down'
    return {
      brokerId: this.#options.config.nodeId,
      brokerEpoch: this.brokerEpoch,
      currentMetadataOffset: this.#appliedOffset,
      enforcedOffset: this.#enforcedOffset,
      wantFence: !serves,
      wantShutDown: this.#state === 'shutting-down',
      offlineLogDirs: [],
      isDiskFull: this.#options.space?.isFull ?? false,
      ...UNKNOWN_HEALTH,
      ...this.#options.health?.nextHeartbeat(),
    }
  }

  #heartbeatPauseMs(): number {
    const { heartbeatIntervalMs } = this.#options.config
    const isLeaving = this.#state === 'shutting-down'
    return isLeaving ? Math.min(heartbeatIntervalMs, SHUTDOWN_HEARTBEAT_MS) : heartbeatIntervalMs
  }

  #responseTimeoutMs(): number {
    return TIMEOUT_HEARTBEATS * this.#options.config.heartbeatIntervalMs
  }

  #beginTransition(state: LifecycleState): Promise<void> {
    this.#state = state
    this.#pendingTransition = Promise.withResolvers<void>()
    return this.#pendingTransition.promise
  }

  #completeTransition(state: LifecycleState): void {
    this.#state = state
    this.#waitLogger.reset()
    const step = this.#pendingTransition
    this.#pendingTransition = null
    step?.resolve()
  }

  #fail(error: Error): void {
    this.#state = 'stopped'
    this.#session.close()
    this.#cancelTimer()
    this.#unsubscribe()
    this.#options.controller.close()
    this.#pendingTransition?.reject(error)
    this.#pendingTransition = null
  }
}
