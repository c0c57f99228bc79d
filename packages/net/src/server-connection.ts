/**
 * The server's side of one connection. It detects the wire protocol, dispatches requests, and sends the responses. With Kafka's
 * protocol, responses are sent in request order. With the native protocol, each is sent when it is ready.
 *
 * Owns: frame reader, requests in flight, output. Must not know: what an API does, other connections.
 * Invariants: no frame's memory is reused before `beforeReuse` has run. Responses that become ready in the same read callback, or
 * in the same event loop turn, are sent in one write. After `onClose` nothing is sent, and every waiter has been notified.
 */
import {
  byteLength,
  type Chunk,
  type CloseReason,
  type Conn,
  type ConnEvents,
  type Endpoint,
} from '@millrace/base'
import {
  apis,
  encodeUnsupportedApiVersions,
  ErrorCode,
  DeferredResponse,
  NO_RESPONSE,
  type BadRequest,
  type DecodedRequest,
  type RequestOf,
} from '@millrace/protocol'
import { describeBadLength } from './bad-length.ts'
import { CLOSE_LOG_LEVELS, type CloseCause } from './close-cause.ts'
import type { ConnectionHost } from './connection-host.ts'
import { isOwnClient } from './connection-quota.ts'
import { ConnectionTimeouts } from './connection-timeouts.ts'
import { Exchange, ExchangeList, runCallbacks } from './exchange.ts'
import { FrameReader } from './frame-reader.ts'
import type { Admission } from './admission.ts'
import type { ListenerSecurity } from './listener-security.ts'
import type { Authenticator, SaslPeer } from './authenticator.ts'
import type { MemoryAccount } from './memory-budget.ts'
import { OversizedRequest } from './oversized-request.ts'
import { OutputBuffer } from './output-buffer.ts'
import { ProduceWindow } from './produce-window.ts'
import { requestChannel } from './request-channel.ts'
import type { HandlerResponse, Requester } from './request-context.ts'
import type { ApiMetrics } from './request-metrics.ts'
import { WireDetector } from './wire-detector.ts'
import { KAFKA_WIRE, type Wire, type WireName } from './wire.ts'

/** Responses are flushed early once they reach this size, to free their memory. */
const FLUSH_BYTES = 256 * 1024

const NO_CHUNKS: readonly Chunk[] = []

export class ServerConnection implements SaslPeer, ConnEvents {
  readonly id: number
  readonly listener: string
  readonly security: ListenerSecurity
  readonly isEncrypted: boolean
  readonly sendsFiles: boolean
  readonly remote: Endpoint
  readonly #conn: Conn
  readonly #host: ConnectionHost<ServerConnection>
  readonly #reader: FrameReader
  readonly #memory: MemoryAccount
  readonly #output: OutputBuffer
  readonly #timeouts: ConnectionTimeouts
  readonly #produceWindow: ProduceWindow
  readonly #inFlight = new ExchangeList()
  readonly #detector = new WireDetector()
  /** Null unless the listener has SASL. */
  readonly #authenticator: Authenticator | null
  #oversized: OversizedRequest | null = null
  clientSoftwareName = ''
  isStoredUser = false
  #handshake: Pick<Requester, 'clientSoftwareVersion' | 'apiVersionsVersion'> = {}
  #wire: Wire | null = null
  /** Cached from the last request, because most requests have the same client id and version. */
  #requester: Requester | null = null
  #authenticated: boolean
  #principal: string
  #isTransitional: boolean
  /** The bytes of finished responses that are queued behind an earlier request's response. */
  #queuedResponseBytes = 0
  #processing = false
  #paused = false
  #isMuted = false
  onBusy: ((busyMs: number) => void) | null = null
  #busySinceMs = 0
  #draining = false
  /** `close` was called, or the connection is gone. */
  #closing = false
  #turnEndDue = false
  /** Whether the connection quota has admitted this peer. */
  #isAdmitted = false
  /** The time at which the last handler returned. Set only with metrics. */
  #lastHandledAtMs = 0
  /** Null once the connection is gone. */
  #closeCallbacks: (() => void)[] | null = []

  constructor(id: number, conn: Conn, admission: Admission, host: ConnectionHost<ServerConnection>) {
    const { authenticated } = admission
    this.id = id
    this.listener = admission.listener
    this.security = admission.security
    this.isEncrypted = conn.tls !== undefined
    this.sendsFiles = conn.files !== undefined
    this.#principal = admission.principal
    this.#isTransitional = admission.isTransitional
    this.remote = conn.remote
    this.#conn = conn
    this.#host = host
    this.#authenticated = authenticated
    this.#timeouts = new ConnectionTimeouts(host.limits, host.clock.monoMs())
    this.#memory = (authenticated ? host.memory : host.unauthenticated.memory).createAccount(() =>
      this.#processFrames(),
    )
    this.#output = new OutputBuffer(conn, host.sent, this)
    this.#produceWindow = new ProduceWindow(host.limits.produceBytesMax, host.inFlightProduce)
    this.#reader = new FrameReader({
      pool: host.pool,
      memory: this.#memory,
      frameBytesMax: authenticated ? host.limits.frameBytesMax : host.limits.unauthenticatedFrameBytesMax,
    })
    this.#authenticator = this.security.sasl === undefined ? null : host.logins!.open(this)
  }

  get local(): Endpoint {
    return this.#conn.local
  }

  get wire(): WireName {
    return (this.#wire ?? KAFKA_WIRE).name
  }

  get authenticated(): boolean {
    return this.#authenticated
  }

  set authenticated(value: boolean) {
    this.#authenticated = value
    const { frameBytesMax, unauthenticatedFrameBytesMax } = this.#host.limits
    this.#reader.frameBytesMax = value ? frameBytesMax : unauthenticatedFrameBytesMax
    if (!value) return
    this.#memory.moveTo(this.#host.memory)
    this.#host.onAuthenticated(this)
  }

  get principal(): string {
    return this.#principal
  }

  set principal(value: string) {
    this.#principal = value
    this.#requester = null
  }

  get isTransitional(): boolean {
    return this.#isTransitional
  }

  set isTransitional(value: boolean) {
    this.#isTransitional = value
    this.#requester = null
  }

  get inFlightRequests(): number {
    return this.#inFlight.size
  }

  get unsentBytes(): number {
    return this.#output.pendingBytes
  }

  setMuted(isMuted: boolean): void {
    this.#isMuted = isMuted
    this.#timeouts.lastActivityMs = this.#host.clock.monoMs()
    if (!this.#processing) this.#processAtTurnEnd()
  }

  whenClosed(callback: () => void): void {
    if (this.#closeCallbacks === null) void Promise.resolve().then(callback)
    else this.#closeCallbacks.push(callback)
  }

  close(reason: string, cause: CloseCause = 'fault'): void {
    if (this.#closing) return
    if (this.#authenticator !== null && !this.#authenticated) return this.#authenticator.abort(reason)
    this.#closing = true
    const { id: connection, remote } = this
    this.#host.logger[CLOSE_LOG_LEVELS[cause]]({ connection, remote, cause, reason }, 'closing a connection')
    this.#conn.destroy()
  }

  sendRawFrame(bytes: Uint8Array): void {
    const length = Buffer.alloc(4)
    length.writeInt32BE(bytes.length)
    this.#output.add([length, bytes], length.length + bytes.length, null)
    this.#processAtTurnEnd()
  }

  /** Stops accepting requests, and closes once all requests in flight have a response. */
  drain(): void {
    this.#draining = true
    this.#processFrames()
  }

  /** Closes at once, without a log line. */
  destroy(): void {
    this.#closing = true
    this.#conn.destroy()
  }

  closeIfTimedOut(nowMs: number): void {
    this.#authenticator?.onTick(nowMs)
    const { pendingBytes } = this.#output
    // A connection with a request in flight is not idle, as that request has its own deadline. The exception is a peer that has
    // stopped reading its responses.
    const isIdle = !this.#isMuted && (this.#inFlight.size === 0 || pendingBytes > 0)
    const expired = this.#timeouts.findExpiredTimeout(nowMs, pendingBytes, isIdle)
    if (expired !== null) this.close(expired.reason, expired.cause)
  }

  /** How long the peer has read none of its pending responses; 0 if none are pending. */
  stalledMs(nowMs: number): number {
    return this.#timeouts.stalledMs(nowMs, this.#output.pendingBytes)
  }

  onData(chunk: Buffer): void {
    if (this.#closing) return
    this.#timeouts.onData(this.#host.clock.monoMs(), chunk.length)
    const frames = this.#wire === null ? this.#detectWire(chunk) : chunk
    if (frames === null) return
    const rest = this.#oversized === null ? frames : this.#discardOversized(this.#oversized, frames)
    if (rest === null) return
    this.#reader.push(rest)
    this.#processFrames()
    if (!this.#authenticated) this.#host.unauthenticated.onReceived(this, this.#memory)
  }

  receiveBuffer(): Buffer | undefined {
    return this.#reader.receiveBuffer()
  }

  receivesAhead(): boolean {
    return this.#memory.tryGrantReadAhead(
      !this.#closing && this.#authenticated && this.#reader.wantsToReceiveAhead,
    )
  }

  onDrain(): void {
    this.#processFrames()
  }

  onTurnEnd(): void {
    this.#turnEndDue = false
    this.#processFrames()
  }

  onClose(reason: CloseReason): void {
    this.#closing = true
    this.#host.logger.debug({ connection: this.id, remote: this.remote, reason }, 'connection closed')
    this.#reader.close()
    this.#memory.finish(true)
    this.#produceWindow.close()
    for (let exchange = this.#inFlight.first; exchange !== null; exchange = exchange.next) {
      if (exchange.chunks === null) exchange.notifyClosed()
      else runCallbacks(exchange.takeWriteCallbacks())
    }
    this.#output.drop()
    for (const callback of this.#closeCallbacks ?? []) callback()
    this.#closeCallbacks = null
    this.#host.onConnectionClosed(this)
  }

  /** @returns the received bytes that should be parsed as frames, or null if more bytes are needed to detect the wire protocol */
  #detectWire(chunk: Buffer): Buffer | null {
    const detected = this.#detector.push(chunk)
    this.#wire = detected?.wire ?? null
    return detected?.frames ?? null
  }

  /** Dispatches the received frames, sends the finished responses, and decides whether to keep reading. */
  #processFrames(): void {
    if (this.#processing || this.#closing) return
    this.#processing = true
    const nowMs = this.#host.clock.monoMs()
    let frames = 0
    this.#busySinceMs = nowMs
    do {
      while (this.#mayDispatch()) {
        const frame = this.#reader.next()
        if (frame === null) break
        frames += 1
        this.#handleFrame(frame, nowMs)
        if (this.#output.bytes >= FLUSH_BYTES) this.#output.flush()
        this.#reportBusyTime()
      }
    } while (this.#reader.badLength !== null && this.#onBadLength(this.#reader.badLength))
    const wasFull = !this.#mayDispatch()
    if (frames > 0) this.#host.beforeReuse()
    this.#reader.endRound()
    this.#output.flush()
    this.#reportBusyTime()
    this.#processing = false
    if (!this.#closing) this.#updateFlowControl(nowMs, frames > 0)
    // Sending this round's responses made room for more requests. Schedule the remaining frames now, because no other
    // event would process them.
    if (wasFull && this.#mayDispatch()) this.#processAtTurnEnd()
  }

  #reportBusyTime(): void {
    if (this.onBusy === null) return
    const nowMs = this.#host.clock.monoMs()
    this.onBusy(nowMs - this.#busySinceMs)
    this.#busySinceMs = nowMs
  }

  /** @returns whether more frames may follow */
  #onBadLength(length: number): boolean {
    // If the peer has authenticated and has already sent a valid request, a length above the limit means an oversized request.
    // Otherwise the peer probably speaks another protocol, so close the connection.
    if (!this.#timeouts.requestSeen || !this.#authenticated || length < 0) {
      this.close(describeBadLength(length))
      return false
    }
    this.#oversized = new OversizedRequest(length)
    const rest = this.#discardOversized(this.#oversized, this.#reader.skipLength())
    if (rest === null) return false
    this.#reader.push(rest)
    return true
  }

  /** Discards a chunk of an oversized request. @returns the bytes after that request; null until it has ended */
  #discardOversized(oversized: OversizedRequest, chunk: Buffer): Buffer | null {
    const rest = oversized.push(chunk)
    if (!oversized.isHeadComplete) return null
    const rejected = oversized.getRejection(this.#wire!)
    if (rejected === null) {
      this.close(describeBadLength(oversized.bytes))
      return null
    }
    if (rest === null) return null
    this.#oversized = null
    const { id, remote } = this
    const { request, answer } = rejected
    const { clientId } = request
    this.#host.logger.warn(
      { connection: id, remote, clientId, bytes: oversized.bytes },
      'a request is too large',
    )
    const exchange = new Exchange(this, this.#requesterOf(request), request, this.#timeouts.lastActivityMs)
    this.#inFlight.push(exchange)
    this.#respond(exchange, answer)
    return rest
  }

  #mayDispatch(): boolean {
    const { inFlightRequestsMax, outputBytesMax } = this.#host.limits
    return (
      !this.#closing &&
      !this.#draining &&
      this.#authenticator?.isBusy !== true &&
      !this.#isMuted &&
      this.#inFlight.size < inFlightRequestsMax &&
      this.#produceWindow.isOpen &&
      this.#output.pendingBytes + this.#queuedResponseBytes <= outputBytesMax &&
      !this.#host.holds(this)
    )
  }

  /** Pauses or resumes reading, and updates the deadline by which a partly received frame must be complete. */
  #updateFlowControl(nowMs: number, served: boolean): void {
    if (this.#draining && this.#inFlight.size === 0) {
      this.#closing = true
      this.#output.end()
      return
    }
    const holdsBytes = this.#reader.hasBufferedBytes
    const arriving = holdsBytes || this.#oversized !== null
    const isFull = !this.#mayDispatch()
    // Only one connection at a time may exceed the memory budget. This connection gives up that right while it must wait for its
    // earlier responses, because it would otherwise block the other connections.
    if (!holdsBytes || isFull) this.#memory.finish(false)
    if (!holdsBytes || served) this.#memory.onFrameEnded()
    const paused =
      isFull || (holdsBytes && !this.#memory.admitOrEnqueue(this.#principal, this.#reader.frameBytes))
    this.#timeouts.onProcessed(nowMs, arriving && !paused, served)
    if (paused === this.#paused) return
    this.#paused = paused
    if (paused) this.#conn.pause()
    else this.#conn.resume()
  }

  #handleFrame(frame: Buffer, nowMs: number): void {
    if (this.#authenticator?.takeFrame(frame) === true) return
    const request = this.#wire!.decodeRequest(frame, false, this.#host.limits.heapBytes)
    if (request.kind !== 'request') {
      this.#rejectBadRequest(request, nowMs)
      return
    }
    this.#timeouts.requestSeen = true
    if (request.api === 'ApiVersions') {
      const { clientSoftwareName: name, clientSoftwareVersion } = request.body as RequestOf<'ApiVersions'>
      this.clientSoftwareName = name.slice(0, 100)
      this.#handshake = {
        clientSoftwareVersion: clientSoftwareVersion.slice(0, 100),
        apiVersionsVersion: request.version,
      }
      this.#requester = null
    }
    if (this.#isTransitional) this.#host.transitionClients.recordRequest(this, request.api, request.clientId)
    const requester = this.#requesterOf(request)
    const isServed = !this.#authenticated || (this.#isAdmitted ||= this.#host.admitToQuota(this, requester))
    if (!isServed && !isOwnClient(request)) {
      // Close without a response, as Kafka does: some clients give up after an error, but retry after a disconnect.
      this.destroy()
      return
    }
    const exchange = new Exchange(this, requester, request, nowMs)
    this.#inFlight.push(exchange)
    exchange.metrics = this.#host.metrics?.recordRequest(request, frame.length) ?? null
    if (request.api === 'Produce') {
      exchange.produceBytes = frame.length
      this.#produceWindow.acquire(frame.length)
    }
    if (isServed) {
      this.#dispatch(request, exchange)
      return
    }
    this.#draining = true
    this.#respond(exchange, { errorCode: ErrorCode.THROTTLING_QUOTA_EXCEEDED, apiKeys: [] })
  }

  #requesterOf({ clientId, version }: Pick<DecodedRequest, 'clientId' | 'version'>): Requester {
    const last = this.#requester
    if (last !== null && last.clientId === clientId && last.apiVersion === version) return last
    const { listener, wire, local, remote, clientSoftwareName } = this
    const sender = { clientId, clientSoftwareName, ...this.#handshake, principal: this.#principal }
    const standing = {
      ...(this.#isTransitional && ({ isTransitional: true } as const)),
      ...(this.isStoredUser && ({ isStoredUser: true } as const)),
    }
    return (this.#requester = { ...sender, ...standing, apiVersion: version, listener, wire, local, remote })
  }

  #dispatch(request: DecodedRequest, exchange: Exchange): void {
    // Never publish SaslAuthenticate requests, which may contain a password.
    if (requestChannel.hasSubscribers && request.api !== 'SaslAuthenticate')
      requestChannel.publish({ request, requester: exchange.requester })
    try {
      const { dispatch } = this.#host
      const response =
        this.#authenticator === null
          ? dispatch(request, exchange)
          : this.#authenticator.dispatch(request, exchange, dispatch)
      if (exchange.metrics !== null) this.#onHandled(exchange, exchange.metrics)
      if (response instanceof DeferredResponse)
        response.whenComplete((later) => this.#respondDeferred(exchange, later))
      else if (response instanceof Promise)
        response.then(
          (later) => this.#respondDeferred(exchange, later),
          (error: unknown) => this.#fail(exchange, error),
        )
      else this.#respond(exchange, response)
    } catch (error) {
      this.#fail(exchange, error)
    }
  }

  #onHandled(exchange: Exchange, { local }: ApiMetrics): void {
    const nowMs = this.#host.clock.monoMs()
    // Requests that arrive in the same socket read are handled one after another. The time spent handling the earlier requests
    // must not count as this request's local time.
    local.add(nowMs - Math.max(exchange.receivedAtMs, this.#lastHandledAtMs))
    this.#lastHandledAtMs = nowMs
    exchange.handledAtMs = nowMs
    exchange.answeredAtMs = nowMs
  }

  #respondDeferred(exchange: Exchange, response: HandlerResponse): void {
    if (exchange.metrics !== null) exchange.answeredAtMs = this.#host.clock.monoMs()
    this.#respond(exchange, response)
  }

  #rejectBadRequest(request: BadRequest, nowMs: number): void {
    switch (request.kind) {
      case 'corrupt':
        this.close(`a request can't be decoded: ${request.reason}`)
        return
      case 'unknown-api':
        this.close(`unknown API key ${request.apiKey}`)
        return
      case 'unsupported-version':
        if (request.apiKey === apis.ApiVersions.key && this.#wire === KAFKA_WIRE) {
          this.#timeouts.requestSeen = true
          this.#rejectApiVersions(request.version, request.correlationId, nowMs)
        } else this.close(`API key ${request.apiKey} is not served in version ${request.version}`)
    }
  }

  /**
   * Rejects an unsupported version of ApiVersions, and lists the supported versions in the response. Clients must send
   * this request before they know which versions the server has (KIP-511).
   */
  #rejectApiVersions(version: number, correlationId: number, nowMs: number): void {
    const request = { api: 'ApiVersions', version, clientId: null, correlationId } as const
    const exchange = new Exchange(this, this.#requesterOf(request), request, nowMs)
    this.#inFlight.push(exchange)
    this.#sendOrQueue(exchange, encodeUnsupportedApiVersions(correlationId))
  }

  #respond(exchange: Exchange, response: HandlerResponse): void {
    if (this.#closing) {
      exchange.chunks = NO_CHUNKS
      runCallbacks(exchange.takeWriteCallbacks())
      return
    }
    let chunks = NO_CHUNKS
    if (response !== NO_RESPONSE) {
      try {
        chunks = this.#wire!.encodeResponse(
          exchange.api,
          exchange.requester.apiVersion,
          exchange.correlationId,
          response,
        )
      } catch (error) {
        this.#fail(exchange, error)
        return
      }
    }
    this.#sendOrQueue(exchange, chunks)
  }

  /** Sends a finished response, or queues it until the responses to earlier requests are sent. */
  #sendOrQueue(exchange: Exchange, chunks: readonly Chunk[]): void {
    exchange.chunks = chunks
    if (!this.#wire!.ordered) this.#send(exchange, byteLength(chunks))
    else if (exchange === this.#inFlight.first) this.#sendReadyResponses(exchange)
    else this.#queuedResponseBytes += byteLength(chunks)
    if (!this.#processing) this.#processAtTurnEnd()
  }

  #processAtTurnEnd(): void {
    if (this.#turnEndDue) return
    this.#turnEndDue = true
    this.#host.scheduleTurnEnd(this)
  }

  /** Sends the oldest request's response, then the finished responses that were queued behind it. */
  #sendReadyResponses(oldest: Exchange): void {
    this.#send(oldest, byteLength(oldest.chunks!))
    for (
      let next = this.#inFlight.first;
      next !== null && next.chunks !== null;
      next = this.#inFlight.first
    ) {
      const bytes = byteLength(next.chunks)
      this.#queuedResponseBytes -= bytes
      this.#send(next, bytes, true)
    }
  }

  #send(exchange: Exchange, bytes: number, hasWaited = false): void {
    if (exchange.metrics !== null)
      exchange.recordSentMetrics(bytes, hasWaited ? this.#host.clock.monoMs() : exchange.answeredAtMs)
    this.#inFlight.remove(exchange)
    this.#produceWindow.release(exchange.produceBytes)
    const callbacks = exchange.takeWriteCallbacks()
    if (bytes > 0) this.#output.add(exchange.chunks!, bytes, callbacks)
    else runCallbacks(callbacks)
  }

  #fail(exchange: Exchange, error: unknown): void {
    const { api, requester } = exchange
    const { apiVersion, clientId } = requester
    this.#host.logger.error({ connection: this.id, api, apiVersion, clientId, error }, 'a handler failed')
    if (!this.#closing) this.close(`the handler of ${api} failed`)
    runCallbacks(exchange.takeWriteCallbacks())
  }
}
