/**
 * Notices that a group reader's iterator is used by code that reads ahead, as Node streams and web streams do. Such code asks for
 * the next message before the previous one is processed, so a commit can pass messages that are still buffered.
 *
 * An iterator is not told who calls it, so this class inspects the call stack of the first few calls.
 */
import type { Clock } from '@millrace/base'
import type { LoopState } from '../delivery/in-progress-messages.ts'
import { UnwrittenMessages } from './unwritten-messages.ts'

export interface ReadAheadOptions {
  readonly clock: Clock
  readonly loop: LoopState
  readonly onDetected: () => void
  /** Called when the stream has failed, with the messages that it may not have written. */
  readonly onStreamFailed: (recent: readonly UnwrittenMessages[]) => void
}

const INSPECTED_CALLS = 4
/** Enough frames to see through a dozen generators between the stream and the reader. */
const STACK_FRAMES = 40
/** After a stream's failure, the messages of at least this time before its last message are delivered again. */
const RECENT_MS = 5_000

const RUNTIME_FRAME = /\bnode:(?!internal\/(webstreams\/util|per_context))|internal[:/]streams[/\\]/
const PUMP_FRAME = /\bpump(ToNode|ToWeb)?\b.*streams[/\\]pipeline/
const SOURCE_FRAME = /streams[/\\](from|readable|duplexify|readablestream)\b/

export class ReadAheadWatch {
  /** Whether `onNext` still has work to do. Iterators check it first, so that an ordinary loop pays for no call. */
  isActive = true
  readonly #options: ReadAheadOptions
  #calls = 0
  #isDetected = false
  #isPumped = false
  #older = new UnwrittenMessages()
  #newer = new UnwrittenMessages()
  #newerSinceMs = -Infinity

  constructor(options: ReadAheadOptions) {
    this.#options = options
  }

  /** Called at the start of `next`. */
  onNext(): void {
    if (this.#isDetected) return this.#recordMessage()
    const frames = captureFrames()
    // Only the nearest frame of the runtime counts. An ordinary loop may well start in a stream's event handler.
    const at = frames.findIndex((frame) => RUNTIME_FRAME.test(frame))
    const caller = frames[at] ?? ''
    this.#isPumped = PUMP_FRAME.test(caller) && !frames.slice(0, at).some(isGeneratorFrame)
    if (PUMP_FRAME.test(caller) || SOURCE_FRAME.test(caller)) this.onReadAhead()
    else this.isActive = ++this.#calls < INSPECTED_CALLS
  }

  /** Called when it is certain that the caller reads ahead. */
  onReadAhead(): void {
    if (this.#isDetected) return
    this.#isDetected = this.isActive = true
    this.#options.onDetected()
  }

  /** Called before the loop exits. @param error what the caller passed to the iterator's `throw`, if anything */
  onExit(error?: unknown): void {
    // `Readable.from` passes an AbortError if its consumer merely stops reading. `pipeline` exits only after a failure.
    const hasFailed = error === undefined ? this.#isPumped : (error as Error | null)?.name !== 'AbortError'
    if (!this.#isDetected || !hasFailed) return
    this.#recordMessage()
    this.#options.onStreamFailed([this.#older, this.#newer])
  }

  #recordMessage(): void {
    const { clock, loop } = this.#options
    if (loop.batch === null) return
    const nowMs = clock.monoMs()
    if (nowMs - this.#newerSinceMs >= RECENT_MS) {
      this.#older = this.#newer
      this.#newer = new UnwrittenMessages()
      this.#newerSinceMs = nowMs
    }
    this.#newer.add(loop.batch.cursor, loop.batch.seekCount, loop.offset)
  }
}

/** Matches the frame that resumes a generator, which has no source location. */
function isGeneratorFrame(frame: string): boolean {
  return /\bnext \(<anonymous>\)/.test(frame)
}

function captureFrames(): string[] {
  const { stackTraceLimit } = Error
  // `Reflect.set` does not throw if the application has frozen `Error`.
  Reflect.set(Error, 'stackTraceLimit', STACK_FRAMES)
  const { stack } = new Error()
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit)
  return String(stack).split('\n')
}
