/**
 * Fences brokers that are gone: when their session expires, or sooner if their process has ended.
 *
 * When a process ends, its connections are reset and its port is closed. So if a broker closes its heartbeat connection
 * and nothing listens at its registered address, there is no need to wait for the session to expire. Any doubtful case
 * (silence, an unreachable address, a port that accepts) is left to the session timeout.
 *
 * Owns: sessions while this node is the active controller, one timer for the next expiry.
 * Must not know: what fencing a broker changes.
 */
import type { Endpoint, Env, NodeId, Offset, TimerId } from '@millrace/base'
import { type BrokerProcess, BrokerSessions, type LiveSessions } from '@millrace/controller'
import type { BrokerImage, MetadataImage } from '@millrace/metadata'
import type { RequestOf } from '@millrace/protocol'
import { isProcessGone } from './process-gone.ts'

export interface BrokerSessionMonitorOptions {
  readonly env: Pick<Env, 'clock' | 'timers' | 'net' | 'log'>
  /** This node's id. A broker in the same process is never probed for liveness. */
  readonly nodeId: NodeId
  readonly sessionTimeoutMs: number
  /** The image including uncommitted decisions; null if this node is not the active controller. */
  readonly image: () => MetadataImage | null
  readonly fence: (broker: BrokerProcess) => void
}

const FALSE_SUSPICION_DELAY_MS = 60
const FALSE_SUSPICION_TTL_MS = 60_000

export class BrokerSessionMonitor {
  readonly #options: BrokerSessionMonitorOptions
  readonly #sessions: BrokerSessions
  #isActive = false
  #timer: TimerId | null = null
  #timerDueMs = Infinity
  /** Timer for checking the brokers that a new active controller has not heard from. */
  #silenceTimer: TimerId | null = null
  /** Brokers whose port is being probed to find out whether their process has exited. */
  readonly #probing = new Set<NodeId>()

  constructor(options: BrokerSessionMonitorOptions) {
    const { sessionTimeoutMs } = options
    this.#options = options
    this.#sessions = new BrokerSessions({
      sessionTimeoutMs,
      wrongGuessDelayMs: Math.min(FALSE_SUSPICION_DELAY_MS, sessionTimeoutMs),
      wrongGuessForgottenMs: FALSE_SUSPICION_TTL_MS,
    })
  }

  /** The current state of the sessions, as input for decisions. */
  get liveSessions(): LiveSessions {
    return this.#sessions.viewAt(this.#options.env.clock.monoMs())
  }

  /**
   * Called when this node becomes the active controller.
   *
   * A broker that died with the previous controller never connects here, so no closed connection reveals its death. Brokers that
   * stay silent for half a session are therefore probed. Probing sooner could fence a healthy broker: from this node, its
   * advertised address may lead to a different host, which refuses the connection.
   */
  start(): void {
    const { env, image, sessionTimeoutMs } = this.#options
    const current = image()
    if (current === null) return
    this.#isActive = true
    const nowMs = env.clock.monoMs()
    this.#sessions.reset(current, nowMs)
    this.#scheduleNextCheck()
    this.#silenceTimer = env.timers.after(sessionTimeoutMs / 2, () => this.#probeSilentBrokers(nowMs))
  }

  /** Called when this node stops being the active controller. */
  stop(): void {
    this.#isActive = false
    for (const timer of [this.#timer, this.#silenceTimer]) {
      if (timer !== null) this.#options.env.timers.cancel(timer)
    }
    this.#timer = null
    this.#silenceTimer = null
    this.#timerDueMs = Infinity
  }

  onRegistered(broker: BrokerProcess): void {
    const nowMs = this.#options.env.clock.monoMs()
    this.#sessions.onRegistered(broker, nowMs)
    this.#scheduleSessionCheck(nowMs)
  }

  /** @param decidedOffset offset of the last record that the heartbeat caused; null if it caused none */
  onHeartbeat(heartbeat: RequestOf<'BrokerHeartbeat'>, decidedOffset: Offset | null): void {
    const nowMs = this.#options.env.clock.monoMs()
    this.#sessions.onHeartbeat(heartbeat, decidedOffset, nowMs)
    // Arm the timer, because this heartbeat may have revived the session of a broker that was presumed dead.
    this.#scheduleSessionCheck(nowMs)
  }

  /** Fencing is retried after another session timeout. */
  onFencingFailed(broker: BrokerProcess): void {
    const nowMs = this.#options.env.clock.monoMs()
    this.#sessions.onFencingFailed(broker, nowMs)
    this.#scheduleSessionCheck(nowMs)
  }

  onUnregistered(broker: NodeId): void {
    this.#sessions.onUnregistered(broker)
  }

  /** The broker closed its heartbeat connection. */
  onDisconnected(id: NodeId): void {
    const broker = this.#options.image()?.brokers.get(id)
    if (this.#isActive && broker !== undefined && !broker.fenced) this.#probeBroker(broker)
  }

  #probeSilentBrokers(sinceMs: number): void {
    this.#silenceTimer = null
    for (const broker of this.#options.image()?.brokers.values() ?? []) {
      if (!broker.fenced && this.#sessions.lastHeardMs(broker.id) === sinceMs) this.#probeBroker(broker)
    }
  }

  #probeBroker({ id: brokerId, epoch: brokerEpoch, endpoints }: BrokerImage): void {
    const { env, nodeId } = this.#options
    const endpoint: Endpoint | undefined = endpoints[0]
    if (brokerId === nodeId || endpoint === undefined || this.#probing.has(brokerId)) return
    this.#probing.add(brokerId)
    void isProcessGone(env, endpoint).then((gone) => {
      this.#probing.delete(brokerId)
      if (!gone || !this.#isActive) return
      env.log.info({ broker: brokerId, endpoint }, 'nothing listens at the address of this broker')
      this.#sessions.suspectDead({ brokerId, brokerEpoch }, env.clock.monoMs())
      this.#fenceExpiredBrokers()
    })
  }

  #onTimer(dueMs: number): void {
    const { env, sessionTimeoutMs, image } = this.#options
    const nowMs = env.clock.monoMs()
    const current = image()
    // A very late timer means that this process was paused and missed the heartbeats, so restart all sessions.
    if (nowMs - dueMs > sessionTimeoutMs / 2 && current !== null) this.#sessions.reset(current, nowMs)
    // Defer the expiry check until pending I/O is read, because heartbeats may be waiting in the sockets after a pause.
    env.timers.endOfTurn(() => {
      if (this.#isActive) this.#fenceExpiredBrokers()
    })
  }

  #fenceExpiredBrokers(): void {
    const { env, fence, image } = this.#options
    const nowMs = env.clock.monoMs()
    for (const { brokerId, brokerEpoch, lastHeardMs } of this.#sessions.takeExpired(nowMs)) {
      // Don't warn about a broker that is already fenced, as after a clean shutdown.
      if (image()?.brokers.get(brokerId)?.fenced !== true)
        env.log.warn({ broker: brokerId, silentMs: Math.round(nowMs - lastHeardMs) }, 'fencing a broker')
      fence({ brokerId, brokerEpoch })
    }
    this.#scheduleNextCheck()
  }

  #scheduleNextCheck(): void {
    const dueMs = this.#sessions.nextDeadlineMs()
    if (dueMs !== null) this.#scheduleCheckAt(dueMs)
  }

  /** Schedules the expiry check for a session that just started or was renewed, without scanning all sessions. */
  #scheduleSessionCheck(nowMs: number): void {
    this.#scheduleCheckAt(nowMs + this.#options.sessionTimeoutMs)
  }

  /** Never postpones the timer. If heartbeats have extended the deadline, it fires early and is armed again. */
  #scheduleCheckAt(dueMs: number): void {
    if (!this.#isActive || dueMs >= this.#timerDueMs) return
    const { clock, timers } = this.#options.env
    if (this.#timer !== null) timers.cancel(this.#timer)
    this.#timerDueMs = dueMs
    this.#timer = timers.after(Math.max(0, dueMs - clock.monoMs()), () => {
      this.#timer = null
      this.#timerDueMs = Infinity
      this.#onTimer(dueMs)
    })
  }
}
