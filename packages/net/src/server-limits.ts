/** The limits that a server puts on its connections, with their config keys. */
import { configArea, type ConfigOf, INT_MAX, intKey, longKey } from '@millrace/base'

export const serverLimitsArea = configArea(
  {
    'max.connections': intKey({
      default: 10_000,
      min: 1,
      max: INT_MAX,
      text: 'Connections of clients at a time, for each shard; one more is closed with its first request. Other brokers are not counted.',
    }),
    'max.connections.per.ip': intKey({
      default: 10_000,
      min: 1,
      max: INT_MAX,
      text: 'Connections of clients at a time from one address, for each shard.',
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
      text: 'A request must have arrived completely within this time after its first byte, and a second more for each 64 kB that have come, or its connection is closed. (ours)',
    }),
    'socket.request.max.bytes': intKey({
      default: 104_857_600,
      min: 1024,
      max: INT_MAX,
      unit: 'bytes',
      text: 'Largest request. Nothing is allocated for a longer one: if it produces, it is answered with MESSAGE_TOO_LARGE, else its connection is closed.',
    }),
    'queued.max.request.bytes': longKey({
      default: 134_217_728,
      min: 65_536,
      unit: 'bytes',
      text: 'Bytes of requests that may be arriving at a time, for each shard; above it, connections are not read until others are done.',
    }),
    'connection.requests.max': intKey({
      default: 256,
      min: 1,
      max: 100_000,
      text: 'Requests of one connection that may be under way; above it, the broker stops reading from it. (ours)',
    }),
    'connection.produce.max.bytes': intKey({
      default: 16_777_216,
      min: 65_536,
      unit: 'bytes',
      text: 'Produce requests of one connection that may wait for their answers; above it, the broker stops reading from it. This keeps a producer with `acks=all` from running ahead of the followers. While a shard holds four times this limit, each connection gets a sixteenth of the limit. (ours)',
    }),
    'connection.output.max.bytes': intKey({
      default: 8_388_608,
      min: 65_536,
      unit: 'bytes',
      text: 'Bytes of answers that a client has not taken yet; above it, the broker stops reading from its connection. (ours)',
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
    /** Largest request before authentication. */
    unauthenticatedFrameBytesMax: 64 * 1024,
  }),
)

export type ServerLimits = ConfigOf<typeof serverLimitsArea>

/**
 * Each this many bytes of a request extend its deadline by a millisecond. So large requests get through slow uplinks, but a
 * peer can hold memory only by continuing to send.
 */
export const FRAME_BYTES_PER_MS_LEAST = 64
