/** Gives Node streams, web streams and chains of streams one interface for `StreamPipe`. */
import { Duplex, Writable } from 'node:stream'
import { finished, pipeline } from 'node:stream/promises'
import { ConfigError } from '@millrace/client'

/** A Node `Writable` or a web `WritableStream`. */
export type Sink = NodeJS.WritableStream | WritableStream

/** Opens a sink, or a chain of Node transforms that ends in a sink, such as `[createGzip(), createWriteStream(path)]`. */
export type SinkFactory = () => Sink | readonly Sink[] | Promise<Sink | readonly Sink[]>

export interface OpenSink {
  /** The stream to write to. */
  readonly head: Writable
  /** Resolves when the last stream has finished, and rejects if any stream fails or closes early. */
  readonly done: Promise<void>
}

/** @param signal aborting removes the listeners from a single stream, for a caller that leaves the stream open */
export function openSink(given: Sink | readonly Sink[], signal: AbortSignal): OpenSink {
  const streams = (Array.isArray(given) ? (given as readonly Sink[]) : [given as Sink]).map(toWritable)
  const [head] = streams
  if (head === undefined || passesDataOn(streams.at(-1)!))
    throw new ConfigError(
      'pipeTo must know the last stream, because a transform calls back before its output is stored. Pass a function that opens all streams: reader.pipeTo(() => [createGzip(), createWriteStream(path)])',
    )
  return { head, done: streams.length > 1 ? pipeline(streams) : finished(head, { readable: false, signal }) }
}

/** True for a transform and for the result of `stream.compose`. A socket is a duplex stream too, but its writes end there. */
function passesDataOn(stream: Writable): boolean {
  return stream instanceof Duplex ? !('remoteAddress' in stream) : '_transform' in stream
}

function toWritable(sink: Sink): Writable {
  const methods = Object(sink) as Partial<Writable & WritableStream>
  if (typeof methods.getWriter === 'function') return fromWebStream(sink as WritableStream)
  if (typeof methods.write === 'function' && typeof methods.on === 'function') return sink as Writable
  throw new ConfigError('pipeTo takes a Writable, a WritableStream, or a function that opens streams')
}

/** Unlike `Writable.fromWeb`, this adapter never combines writes, so each callback reports the result of its own chunk. */
function fromWebStream(stream: WritableStream): Writable {
  const writer = stream.getWriter()
  const writable = new Writable({
    objectMode: true,
    write: (chunk, _encoding, done) => void writer.write(chunk).then(() => done(), done),
    final: (done) => void writer.close().then(() => done(), done),
    destroy: (error, done) => {
      // Ignore a failure of the abort, because the first error is the one to report.
      if (error !== null) writer.abort(error).catch(() => undefined)
      writer.releaseLock()
      done(error)
    },
  })
  writer.closed.catch((error: unknown) => writable.destroy(error as Error))
  return writable
}
