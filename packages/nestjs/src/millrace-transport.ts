/** A NestJS transport built on one `consumer.run`. A message is finished only when all of its handlers have succeeded. */
import { messageOf } from '@millrace/base'
import { nodeClientEnv } from '@millrace/base/node'
import { checkOptions, ConfigError } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import type { Attempt, ConsumerOptions, Message, Run, RunOptions } from '@millrace/consumer-client'
import { Server } from '@nestjs/microservices'
import type { CustomTransportStrategy, MessageHandler } from '@nestjs/microservices'
import { isObservable, lastValueFrom } from 'rxjs'
import { drainBeforeDestroy } from './drain-before-destroy.ts'
import { HandlerTable } from './handler-table.ts'
import type { HandlerCall, HandlerRegistration } from './handler-table.ts'
import { findHealthProblem, HEALTH_OPTIONS } from './health.ts'
import type { Health, HealthOptions, TransportState } from './health.ts'
import { MillraceContext } from './millrace-context.ts'
import { logError, nestLog } from './nest-log.ts'
import { preserveHandlerErrors } from './handler-errors.ts'

/** Binds a handler to this transport if the application has several transports: `@EventPattern('orders', MILLRACE)`. */
export const MILLRACE: symbol = Symbol.for('millrace.nestjs')

export interface TransportOptions extends ConsumerOptions {
  /** The options of `consumer.run`, for all handlers of this transport. */
  readonly run?: Omit<RunOptions<unknown, unknown>, 'signal'> | undefined
  /** Distinguishes several `MillraceTransport` instances in one application. Default: `MILLRACE`. */
  readonly transportId?: symbol | undefined
}

/** The transport's events, with their listeners. */
export type TransportEvents = {
  /** Emitted when the consumer stops with an error after a successful start. */
  error: (error: Error) => void
}

/**
 * @example
 * ```ts
 * const strategy = new MillraceTransport({ bootstrap, group: 'billing', run: { onFailure: 'dead-letter' } })
 * const app = await NestFactory.createMicroservice(AppModule, { strategy })
 * await app.enableShutdownHooks().listen()
 * ```
 */
export class MillraceTransport
  extends Server<TransportEvents, TransportState>
  implements CustomTransportStrategy
{
  readonly #options: ConsumerOptions
  readonly #runOptions: TransportOptions['run']
  readonly #registrations: HandlerRegistration[] = []
  readonly #errorListeners: TransportEvents['error'][] = []
  #consumer: Consumer | null = null
  #run: Run | null = null
  #state: TransportState = 'idle'
  #failure = ''
  #closing: Promise<void> | null = null

  constructor({ run, transportId = MILLRACE, ...options }: TransportOptions) {
    super()
    this.transportId = transportId
    this.#options = { ...options, log: options.log ?? nestLog }
    this.#runOptions = run
  }

  /** Registers a handler with its original pattern. The base class would stringify a typed topic or a RegExp. */
  override addHandler(pattern: unknown, handler: MessageHandler, isEventHandler = false, extras = {}): void {
    this.#registrations.push({ pattern, handler, isEventHandler, extras })
  }

  /** Calls back when the member has joined its group, or with the error that prevents it. */
  listen(callback: (error?: unknown) => void): void {
    if (this.#state !== 'idle') {
      callback(
        new ConfigError(`this MillraceTransport is ${this.#state}, and listens only once: make a new one`),
      )
      return
    }
    this.#setState('starting')
    this.#start().then(
      () => callback(),
      (error: unknown) => {
        this.#fail(error)
        callback(error)
      },
    )
  }

  /** Finishes the running handlers, commits and leaves the group. Don't await it in a handler. */
  close(): Promise<void> {
    return (this.#closing ??= this.#close())
  }

  on<Name extends keyof TransportEvents>(event: Name, listener: TransportEvents[Name]): void {
    if (event !== 'error')
      throw new ConfigError(`MillraceTransport has no event ${String(event)}: use 'error', or its status`)
    this.#errorListeners.push(listener)
  }

  /** The transport's `Consumer`, for example for `redrive()`. */
  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- NestJS declares this signature
  unwrap<T = Consumer>(): T {
    return (this.#consumer ??= new Consumer(this.#options)) as T
  }

  /** Reports health without contacting a broker. For `@nestjs/terminus`, return `{ kafka: transport.health() }`. */
  health(options: HealthOptions = {}): Health {
    checkOptions('health', HEALTH_OPTIONS, options)
    const state = this.#state
    const run = this.#run?.status()
    const nowMs = (this.#options.env ?? nodeClientEnv()).clock.wallMs()
    const idle = state === 'failed' ? this.#failure : `the transport is ${state}`
    const message = state === 'running' && run !== undefined ? findHealthProblem(run, nowMs, options) : idle
    return message === null ? { status: 'up', state, ...run } : { status: 'down', state, message, ...run }
  }

  async #start(): Promise<void> {
    const table = new HandlerTable(this.#registrations)
    if (this.#options.group === undefined)
      throw new ConfigError(
        "MillraceTransport needs a group: pass group: 'billing' to it, or consumer: { group: 'billing' } to MillraceModule",
      )
    preserveHandlerErrors()
    drainBeforeDestroy(this)
    const run = this.unwrap().run(
      // The cast is safe: `run` accepts a list that mixes names and typed topics, although no overload declares that.
      table.topics as readonly string[],
      (message, attempt) => this.#handleMessage(table, message, attempt),
      this.#runOptions,
    )
    this.#run = run
    await run.ready
    if (this.#state === 'starting') this.#setState('running')
    void run.done.then(
      () => this.#setState('closed'),
      (error: Error) => this.#onStopped(error),
    )
  }

  async #close(): Promise<void> {
    if (this.#state !== 'failed') this.#setState('closing')
    await this.#consumer?.close()
    if (this.#state !== 'failed') this.#setState('closed')
  }

  async #handleMessage(
    table: HandlerTable,
    message: Message<unknown, unknown>,
    attempt: Attempt,
  ): Promise<void> {
    const context = new MillraceContext([message, attempt])
    await new Promise((resolve, reject) => {
      // Call NestJS's processing hooks, which tracing libraries rely on.
      const started: unknown = this.onProcessingStartHook(this.transportId!, context, () =>
        callHandlers(table, context)
          .finally(() => this.onProcessingEndHook?.(this.transportId!, context))
          .then(resolve, reject),
      )
      Promise.resolve(started).catch(reject)
    })
  }

  #onStopped(error: Error): void {
    this.#fail(error)
    // Once the consumer has stopped, the event loop may become empty and the process exit. Unless the application listens for the
    // error, make sure that the exit code reports a failure.
    if (this.#errorListeners.length === 0) process.exitCode = 1
    for (const listener of this.#errorListeners) listener(error)
  }

  #fail(error: unknown): void {
    this.#failure = messageOf(error)
    logError('no messages are handled', error)
    this.#setState('failed')
  }

  #setState(state: TransportState): void {
    this.#state = state
    // oxlint-disable-next-line no-underscore-dangle -- NestJS's name
    this._status$.next(state)
  }
}

/** Waits for all handlers even if one fails, so that no retry and no later message overlaps with them. */
async function callHandlers(table: HandlerTable, context: MillraceContext): Promise<void> {
  const { message, attempt } = context
  const results = await Promise.allSettled(
    table.prepareCalls(message).map((call) => callHandler(call, context)),
  )
  const errors = results.flatMap((result) => (result.status === 'rejected' ? [result.reason as unknown] : []))
  if (errors.length === 0) return
  const location = `offset ${message.offset} of ${message.topic}-${message.partition}`
  for (const error of errors) logError(`attempt ${attempt.number} at ${location} failed`, error)
  throw errors[0]
}

async function callHandler({ handler, payload }: HandlerCall, context: MillraceContext): Promise<void> {
  const result: unknown = await handler(payload, context)
  if (isObservable(result)) await lastValueFrom(result, { defaultValue: undefined })
}
