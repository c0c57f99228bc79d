/**
 * Writes a reader's messages to a stream, and keeps each message unfinished until the stream has confirmed it. A stream that the
 * application passes in confirms a message through its write callback. Streams from a `SinkFactory` confirm all their messages by
 * finishing, so they are ended and reopened regularly, and whenever one of their partitions is revoked.
 *
 * Invariant: when the pipe fails, the reader goes back to the first unconfirmed message of each partition.
 */
import { callback, flag, int, INT_MAX, type OptionTable } from '@millrace/base'
import type { ClientEnv, TimerId } from '@millrace/base'
import { ConfigError, resolveOptions } from '@millrace/client'
import type { InProgressMessages, LoopState } from '../delivery/in-progress-messages.ts'
import type { PartitionCursor } from '../fetch/partition-cursor.ts'
import { openSink } from './open-sink.ts'
import type { OpenSink, Sink, SinkFactory } from './open-sink.ts'
import { UnwrittenMessages } from './unwritten-messages.ts'

/** Options of `reader.pipeTo`. */
export interface PipeOptions<Item> {
  /** Turns a message into the chunk to write, or into null to leave it out. May be async. Default: the message itself. */
  readonly map?: ((message: Item) => unknown) | undefined
  /** With a function that opens the streams: how long after their first message they are ended. Default 60,000. */
  readonly rotateMs?: number | undefined
  /** Whether a stream that you pass in is ended with the reader, and destroyed after an error. Default true, except for stdout and stderr. */
  readonly end?: boolean | undefined
}

const PIPE_OPTIONS = {
  map: callback(),
  rotateMs: int(1, INT_MAX, 60_000),
  end: flag(),
} satisfies OptionTable<PipeOptions<never>>

export interface PipeSource<Item> {
  readonly messages: AsyncIterableIterator<Item>
  /** The state of the loop behind `messages`. */
  readonly loop: LoopState
  readonly inProgress: InProgressMessages
  readonly timers: ClientEnv['timers']
  /** Makes the reader deliver these partitions again from their first unfinished messages. */
  readonly rewind: (cursors: Iterable<PartitionCursor>) => void
}

export class StreamPipe<Item> {
  readonly #sink: Sink | SinkFactory
  readonly #map: PipeOptions<Item>['map']
  readonly #rotateMs: number
  readonly #endsSink: boolean
  readonly #unwritten = new UnwrittenMessages(() => this.#rotate())
  readonly #detaching = new AbortController()
  #source!: PipeSource<Item>
  #open: OpenSink | null = null
  /** Whether the open streams have been ended, and have not finished yet. */
  #isEnding = false
  #pendingWrites = 0
  #timer: TimerId | null = null
  #failure: { readonly error: unknown } | null = null
  #wake: (() => void) | null = null

  /** @throws ConfigError for invalid options */
  constructor(sink: Sink | SinkFactory, options: PipeOptions<Item>) {
    this.#rotateMs = resolveOptions('pipeTo', PIPE_OPTIONS, options).rotateMs
    const { map, rotateMs, end } = options
    if (rotateMs !== undefined && typeof sink !== 'function')
      throw new ConfigError('rotateMs needs a function that opens the streams: reader.pipeTo(() => sink)')
    this.#sink = sink
    this.#map = map
    this.#endsSink =
      typeof sink === 'function' || (end ?? (sink !== process.stdout && sink !== process.stderr))
  }

  async run(source: PipeSource<Item>): Promise<void> {
    this.#source = source
    source.inProgress.holds.add(this.#unwritten)
    try {
      if (typeof this.#sink !== 'function') this.#attach(this.#sink)
      await this.#writeMessages()
      if (this.#endsSink) this.#endStreams()
      await this.#waitForWrites()
    } catch (error) {
      // The reader or `map` has failed. Let the stream confirm the earlier messages, so that they are not delivered again.
      this.#rotate()
      await this.#waitForWrites()
      this.#fail(error)
    }
    this.#detach()
    if (this.#failure !== null) throw this.#failure.error
  }

  async #writeMessages(): Promise<void> {
    const { messages, loop } = this.#source
    for (let next = await messages.next(); next.done !== true; next = await messages.next()) {
      const { cursor, seekCount } = loop.batch!
      let chunk = this.#map === undefined ? next.value : this.#map(next.value)
      if (typeof (chunk as Partial<PromiseLike<unknown>> | null)?.then === 'function') chunk = await chunk
      if (chunk === undefined)
        throw new ConfigError(
          'the map of pipeTo returned undefined: return a chunk, or null to leave a message out',
        )
      if (chunk === null) continue
      if (this.#open === null || this.#isEnding) await this.#reopen()
      if (this.#failure !== null) return
      const hasRoom = this.#write(chunk, cursor, seekCount, loop.offset)
      if (cursor.isStopped) this.#rotate()
      if (!hasRoom) await this.#waitUntil(() => this.#open?.head.writableNeedDrain !== true)
    }
  }

  /** @returns false if the stream's buffer is full */
  #write(chunk: unknown, cursor: PartitionCursor, seekCount: number, offset: number): boolean {
    const { head } = this.#open!
    const range = this.#unwritten.add(cursor, seekCount, offset)
    if (typeof this.#sink === 'function') return head.write(chunk)
    const hasRoom = head.write(chunk, (error) => {
      if (error) return this.#fail(head.errored ?? error)
      if (this.#unwritten.confirm(range, offset) && cursor.isStopped) this.#source.inProgress.onHoldReleased()
      if (--this.#pendingWrites === 0) this.#notify()
    })
    this.#pendingWrites++
    return hasRoom
  }

  /** Opens new streams only after the previous ones have finished, because both may append to the same file. */
  async #reopen(): Promise<void> {
    await this.#waitForWrites()
    if (this.#failure !== null) return
    if (typeof this.#sink !== 'function') return this.#fail(endedEarlyError())
    this.#attach(await this.#sink())
    this.#timer = this.#source.timers.after(this.#rotateMs, () => this.#rotate())
  }

  #attach(streams: Sink | readonly Sink[]): void {
    const { head, done } = (this.#open = openSink(streams, this.#detaching.signal))
    head.on('drain', this.#notify)
    done.then(
      () => this.#onFinished(),
      (error: unknown) => this.#fail(error),
    )
  }

  #onFinished(): void {
    if (!this.#isEnding) return this.#fail(endedEarlyError())
    this.#open = null
    this.#isEnding = false
    this.#unwritten.clear()
    this.#source.inProgress.onHoldReleased()
    this.#notify()
  }

  #rotate(): void {
    if (typeof this.#sink === 'function') this.#endStreams()
  }

  #endStreams(): void {
    this.#cancelTimer()
    if (this.#open === null || this.#isEnding || this.#failure !== null) return
    this.#isEnding = true
    this.#open.head.end()
  }

  #fail(error: unknown): void {
    if (this.#failure !== null || this.#detaching.signal.aborted) return
    this.#failure = { error }
    const { messages, loop, inProgress, rewind } = this.#source
    rewind([...this.#unwritten.cursors, ...(loop.batch === null ? [] : [loop.batch.cursor])])
    inProgress.holds.delete(this.#unwritten)
    // The rewind covers the loop's current message, so the loop must not pass it on as well.
    loop.batch = null
    void messages.return!()
    inProgress.onHoldReleased()
    if (this.#endsSink) this.#open?.head.destroy(error as Error)
    this.#notify()
  }

  #detach(): void {
    this.#cancelTimer()
    this.#source.inProgress.holds.delete(this.#unwritten)
    void this.#source.messages.return!()
    const head = this.#open?.head
    head?.off('drain', this.#notify)
    // A stream that has failed keeps the listeners, because it may not have emitted its error yet.
    if (head?.errored) return
    this.#detaching.abort()
    // Destroying the adapter of a web stream only releases the lock, so that the application can use the stream again.
    if (head !== this.#sink) head?.destroy()
  }

  #cancelTimer(): void {
    if (this.#timer !== null) this.#source.timers.cancel(this.#timer)
    this.#timer = null
  }

  #waitForWrites(): Promise<void> {
    return this.#waitUntil(() => this.#pendingWrites === 0 && !this.#isEnding)
  }

  /** Also resolves when the pipe has failed. */
  async #waitUntil(holds: () => boolean): Promise<void> {
    while (this.#failure === null && !holds()) await new Promise<void>((resolve) => (this.#wake = resolve))
  }

  readonly #notify = (): void => this.#wake?.()
}

function endedEarlyError(): ConfigError {
  return new ConfigError('the stream of pipeTo was ended by other code: to stop, close the reader instead')
}
