/** The limits that a server puts on its connections, with their config keys. */
import { configArea, type ConfigOf, INT_MAX, intKey, longKey } from '@millrace/base'

export const serverLimitsArea = configArea(
  {
    'max.connections': intKey({
      default: 10_000,
      min: 1,
      max: INT_MAX,
      text: 'The maximum number of client connections of a node. Unless it is set, a broker accepts the default for each shard. With larger heaps, it accepts the default for each 512 MiB of heap, up to half of its limit on open files. A connection beyond the limit is closed at its first request. Other brokers are not counted, and principals with few connections have a reserve beyond the limit.',
    }),
    'max.connections.per.ip': intKey({
      default: 10_000,
      min: 1,
      max: INT_MAX,
      text: 'The maximum number of client connections that a node accepts from one address. Its default grows like that of `max.connections`.',
    }),
    'connections.max.idle.ms': longKey({
      default: 600_000,
      min: 1,
      max: INT_MAX,
      unit: 'ms',
      text: 'A connection without requests for this long is closed.',
    }),
    'connection.handshake.timeout.ms': longKey({
      default: 10_000,
      min: 1,
      max: INT_MAX,
      unit: 'ms',
      text: 'The first request of a connection must have arrived completely within this time after its first byte, or the connection is closed. (ours)',
    }),
    'request.receive.timeout.ms': longKey({
      default: 30_000,
      min: 1,
      max: INT_MAX,
      unit: 'ms',
      text: 'A request must arrive completely within this time after its first byte, or its connection is closed. Each 64 kB received adds one second. (ours)',
    }),
    'socket.request.max.bytes': intKey({
      default: 104_857_600,
      min: 1024,
      max: INT_MAX,
      unit: 'bytes',
      text: 'Largest request. No memory is allocated for a larger one. A larger Produce request gets MESSAGE_TOO_LARGE; any other closes its connection.',
    }),
    'queued.max.request.bytes': longKey({
      default: 134_217_728,
      min: 65_536,
      unit: 'bytes',
      text: 'The maximum number of bytes of partly received requests per shard. Above this limit, the shard pauses reading from connections until other requests have arrived completely. A reserve beyond the limit lets each principal complete some requests meanwhile. The default shrinks if a shard has less than 2 GiB of memory.',
    }),
    'connection.requests.max': intKey({
      default: 256,
      min: 1,
      max: 100_000,
      text: 'The maximum number of requests in flight on one connection. Above this limit, the broker stops reading from the connection. (ours)',
    }),
    'connection.produce.max.bytes': intKey({
      default: 16_777_216,
      min: 65_536,
      unit: 'bytes',
      text: 'The maximum number of bytes of unanswered Produce requests on one connection. Above this limit, the broker stops reading from the connection. This keeps a producer with `acks=all` from running ahead of the followers. If all connections of a shard together hold four times this limit, the limit for each connection drops to a sixteenth. (ours)',
    }),
    'connection.output.max.bytes': intKey({
      default: 8_388_608,
      min: 65_536,
      unit: 'bytes',
      text: 'The maximum number of bytes of responses that a client has not read yet. Above this limit, the broker stops reading from the connection. (ours)',
    }),
  },
  (values) => ({
    connectionsMax: values['max.connections'],
    connectionsPerIpMax: values['max.connections.per.ip'],
    idleTimeoutMs: values['connections.max.idle.ms'],
    handshakeTimeoutMs: values['connection.handshake.timeout.ms'],
    frameTimeoutMs: values['request.receive.timeout.ms'],
    frameBytesMax: values['socket.request.max.bytes'],
    requestMemoryBytesMax: values['queued.max.request.bytes'],
    inFlightRequestsMax: values['connection.requests.max'],
    produceBytesMax: values['connection.produce.max.bytes'],
    outputBytesMax: values['connection.output.max.bytes'],
    /** The heap size of the serving thread. A small heap lowers the limits on a request's array entries and strings. */
    heapBytes: Infinity,
    /** Largest request before authentication. */
    unauthenticatedFrameBytesMax: 64 * 1024,
  }),
)

export type ServerLimits = ConfigOf<typeof serverLimitsArea>

/**
 * The slowest rate at which a request may arrive. Each received chunk extends the request's deadline by its transfer
 * time at this rate. So large requests get through slow uplinks, but a peer that stops sending can't keep holding
 * memory.
 */
export const FRAME_BYTES_PER_MS_MIN = 64
