/**
 * TCP through `node:net`. Reads go into static memory (`onread`), which costs a third of `'data'` events: one receive
 * buffer for all connections of the thread, or the memory that a connection asks for by `receiveBuffer`. A single
 * buffer can serve them all because the kernel fills it and the callback consumes it in one uninterrupted step.
 */
import { connect, isIP, type Socket, type TcpNetConnectOpts } from 'node:net'
import type { Conn, ConnEvents, Endpoint, ListenHandlers, Logger, Net } from '../env.ts'
import { type DirectWrite, NodeConn } from './conn.ts'
import { listen } from './listen.ts'
import { silentLog } from './log.ts'
import { wrapAcceptedSocket, createOutboundSocket } from './on-read.ts'
import { type AddressChoice, RacingConn } from './racing-conn.ts'
import { tlsConnector } from './tls.ts'

/** Large enough for a few dozen small requests per read, small enough to stay in the second-level cache. */
export const RECEIVE_BUFFER_BYTES = 64 * 1024
/**
 * Idle time before the kernel sends TCP keep-alive probes. Linux's default is two hours, but firewalls and load balancers
 * drop idle connections within minutes, and later packets then get no response, not even a reset.
 */
const KEEP_ALIVE_DELAY_MS = 30_000
export const SOCKET_OPTIONS = {
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: KEEP_ALIVE_DELAY_MS,
} as const

interface NodeNetOptions {
  /** Failed `accept` calls are reported here. */
  readonly log?: Logger | undefined
  /** Lets accepted connections send from files. */
  readonly filesOf?: (socket: Socket) => Conn['files']
  readonly writeDirectly?: DirectWrite
}

/** Create one per thread. */
export function nodeNet({ log: logger = silentLog, filesOf, writeDirectly }: NodeNetOptions = {}): Net {
  const receiveBuffer = Buffer.allocUnsafeSlow(RECEIVE_BUFFER_BYTES)

  function accept(socket: Socket, handlers: ListenHandlers): void {
    const conn = new NodeConn(receiveBuffer, null)
    const own = wrapAcceptedSocket(socket, conn.onRead)
    conn.attach(own, 'connect', writeDirectly)
    conn.files = filesOf?.(own)
    conn.events = handlers.onConnection(conn)
    conn.start()
  }

  return {
    listen: (options, handlers) =>
      listen(options, handlers, {
        socketOptions: { ...SOCKET_OPTIONS, pauseOnConnect: true },
        accept: (socket) => accept(socket, handlers),
        logger,
      }),
    dial: createDialFunction(receiveBuffer, 'connect', connect, writeDirectly),
    withTls(options) {
      const tls = tlsConnector(options)
      return { dial: createDialFunction(receiveBuffer, 'secureConnect', tls.connect), options: tls.options }
    },
  }
}

export function createDialFunction(
  receiveBuffer: Buffer,
  openEvent: 'connect' | 'secureConnect',
  openSocket: (options: TcpNetConnectOpts & Endpoint) => Socket,
  writeDirectly?: DirectWrite,
): Net['dial'] {
  return (endpoint, events) => {
    const open = (ownEvents: ConnEvents, choice: AddressChoice): { conn: Conn; socket: Socket } => {
      const conn = new NodeConn(receiveBuffer, endpoint)
      conn.events = ownEvents
      const socket = createOutboundSocket(
        (reading) => openSocket({ ...endpoint, ...SOCKET_OPTIONS, ...choice, ...reading }),
        conn.onRead,
      )
      conn.attach(socket, openEvent, writeDirectly)
      return { conn, socket }
    }
    return isIP(endpoint.host) === 0 ? new RacingConn(open, events) : open(events, {}).conn
  }
}
