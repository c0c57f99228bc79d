/**
 * Node streams, web streams and `sendMany` ask an iterator for the next message before the previous one is processed, so a commit would pass
 * messages that are still buffered. An iterator is not told who calls it, so only the call stack shows that.
 */
import { READ_AHEAD_FRAME } from '@millrace/base'

/** Enough frames to see through a dozen generators between the stream and the reader. */
const STACK_FRAMES = 40

const RUNTIME_FRAME = /\bnode:(?!internal\/(webstreams\/util|per_context))|internal[:/]streams[/\\]/
const PUMP_FRAME = /\bpump(ToNode|ToWeb)?\b.*streams[/\\]pipeline/
const SOURCE_FRAME = /streams[/\\](from|readable|duplexify|readablestream)\b/

export function isCalledByStream(): boolean {
  const { stackTraceLimit } = Error
  // `Reflect.set` does not throw if the application has frozen `Error`.
  Reflect.set(Error, 'stackTraceLimit', STACK_FRAMES)
  const frames = String(new Error().stack).split('\n')
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit)
  // Only the nearest frame of the runtime counts. An ordinary loop may well start in a stream's event handler.
  const caller = frames.find((frame) => RUNTIME_FRAME.test(frame) || frame.includes(READ_AHEAD_FRAME)) ?? ''
  return caller.includes(READ_AHEAD_FRAME) || PUMP_FRAME.test(caller) || SOURCE_FRAME.test(caller)
}
