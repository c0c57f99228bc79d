/**
 * Typed calls over a port, both ways: what one side calls, the other implements. All calls and responses of one turn of the
 * event loop leave as one message. A message costs microseconds, but an extra frame in a message costs almost nothing.
 *
 * Owns: the calls that wait for a response. Must not know: what is called.
 * Invariants: a response settles its call exactly once; when the port closes, every waiting call rejects with
 * `PortClosedError` and every later one does so at once.
 */
import { assert } from '@millrace/base'
import type { Endpoint, NetError, Timers } from '@millrace/base'
import type { Port, Transfer } from './port.ts'

/** The other thread ended, or the port was closed, before it responded. */
export class PortClosedError extends Error {
  override readonly name = 'PortClosedError'
}

export function nullIfPortClosed(error: unknown): null {
  if (error instanceof PortClosedError) return null
  throw error
}

/** An error that the other thread threw. */
export class RemoteError extends Error {
  override readonly name = 'RemoteError'
  /** The errno name, if the cause had one. */
  readonly code: string | undefined
  /** The network address, if the cause had one. */
  readonly endpoint: Endpoint | null
  constructor(message: string, code: string | undefined, endpoint: Endpoint | null = null) {
    super(message)
    this.code = code
    this.endpoint = endpoint
  }
}

/** One function per call, each with one cloneable argument and a cloneable response. */
type CallTable<T> = { [Name in keyof T]: (argument: never) => unknown }
type Argument<F> = F extends (argument: infer A) => unknown ? A : never
type Result<F> = F extends (argument: never) => infer R ? Awaited<R> : never
type Implementation<T> = { [Name in keyof T]: (argument: Argument<T[Name]>) => unknown }

type Frame =
  | { readonly kind: 'call'; readonly id: number; readonly name: string; readonly argument: unknown }
  | { readonly kind: 'notification'; readonly name: string; readonly argument: unknown }
  | { readonly kind: 'answer'; readonly id: number; readonly value: unknown }
  | {
      readonly kind: 'failure'
      readonly id: number
      readonly message: string
      readonly code: string | undefined
      readonly endpoint: Endpoint | null
    }

interface PendingCall {
  resolve(value: unknown): void
  reject(error: Error): void
}

export class RpcChannel<Remote extends CallTable<Remote>, Local extends CallTable<Local>> {
  readonly #port: Port
  readonly #timers: Timers
  readonly #local: Readonly<Record<string, (argument: unknown) => unknown>>
  readonly #onClose: () => void
  readonly #pendingCalls = new Map<number, PendingCall>()
  #outbox: Frame[] = []
  #transfer: Transfer[] = []
  #nextId = 0
  #closed = false

  constructor(port: Port, timers: Timers, local: Implementation<Local>, onClose: () => void = () => {}) {
    this.#port = port
    this.#timers = timers
    this.#local = local as Record<string, (argument: unknown) => unknown>
    this.#onClose = onClose
    port.listen(
      (message) => this.#onFrames(message as Frame[]),
      () => this.close(),
    )
  }

  /** @returns the other side's response; rejects with `RemoteError` when it throws, `PortClosedError` when it ends */
  call<Name extends keyof Remote & string>(
    name: Name,
    argument: Argument<Remote[Name]>,
    transfer: readonly Transfer[] = [],
  ): Promise<Result<Remote[Name]>> {
    if (this.#closed) return Promise.reject(new PortClosedError(`call ${name} after the thread ended`))
    const id = this.#nextId++
    return new Promise<unknown>((resolve, reject) => {
      this.#pendingCalls.set(id, { resolve, reject })
      this.#send({ kind: 'call', id, name, argument }, transfer)
    }) as Promise<Result<Remote[Name]>>
  }

  /**
   * A call without a response, in order with the other calls. It is dropped if the port has closed. No caller can receive an
   * error, so one that the other side throws is uncaught there.
   */
  notify<Name extends keyof Remote & string>(
    name: Name,
    argument: Argument<Remote[Name]>,
    transfer: readonly Transfer[] = [],
  ): void {
    this.#send({ kind: 'notification', name, argument }, transfer)
  }

  close(): void {
    if (this.#closed) return
    this.#flush()
    this.#closed = true
    this.#port.close()
    const waiting = [...this.#pendingCalls.values()]
    this.#pendingCalls.clear()
    for (const call of waiting) call.reject(new PortClosedError('the thread ended before it responded'))
    this.#onClose()
  }

  #send(frame: Frame, transfer: readonly Transfer[]): void {
    if (this.#closed) return
    if (this.#outbox.length === 0) this.#timers.endOfTurn(() => this.#flush())
    this.#outbox.push(frame)
    for (const moved of transfer) this.#transfer.push(moved)
  }

  #flush(): void {
    if (this.#closed || this.#outbox.length === 0) return
    const frames = this.#outbox
    const transfer = this.#transfer
    this.#outbox = []
    this.#transfer = []
    this.#port.post(frames, transfer)
  }

  #onFrames(frames: readonly Frame[]): void {
    for (const frame of frames) {
      if (frame.kind === 'notification') {
        this.#local[frame.name]!(frame.argument)
        continue
      }
      if (frame.kind === 'call') {
        void this.#handleCall(frame.id, frame.name, frame.argument)
        continue
      }
      const call = this.#pendingCalls.get(frame.id)
      assert(call !== undefined, `a response to unknown call ${frame.id}`)
      this.#pendingCalls.delete(frame.id)
      if (frame.kind === 'answer') call.resolve(frame.value)
      else call.reject(new RemoteError(frame.message, frame.code, frame.endpoint))
    }
  }

  async #handleCall(id: number, name: string, argument: unknown): Promise<void> {
    try {
      const value = await this.#local[name]!(argument)
      this.#send({ kind: 'answer', id, value }, [])
    } catch (error) {
      const { message, code, endpoint = null } = error as Error & Partial<NetError>
      this.#send({ kind: 'failure', id, message, code, endpoint }, [])
    }
  }
}
