/** The network of a node: TCP, plus TLS with key stores. It is a separate module so that clients don't load it. */
import type { Socket } from 'node:net'
import { TlsOptionsError } from '@millrace/credentials'
import { ReloadingTls, serverCheckOptions } from '@millrace/credentials/node'
import { type Logger, type Net, NetError } from '../env.ts'
import { listen } from './listen.ts'
import { NodeConn } from './conn.ts'
import { createDialFunction, nodeNet, RECEIVE_BUFFER_BYTES, SOCKET_OPTIONS } from './net.ts'
import { redirectReads } from './on-read.ts'
import { createFileSink, writeDirectly } from './socket-files.ts'
import { type OnAccepted, TlsAcceptor } from './tls-acceptor.ts'
import { requireTlsSupport } from './tls-support.ts'

/** Create one per thread. Failed `accept` calls and handshakes are reported to `logger`. */
export function serverNet(logger: Logger): Net {
  const net = nodeNet({ log: logger, filesOf: createFileSink, writeDirectly })
  const receiveBuffer = Buffer.allocUnsafeSlow(RECEIVE_BUFFER_BYTES)
  return {
    ...net,
    listen(options, handlers) {
      if (options.tls === undefined) return net.listen(options, handlers)
      const onAccepted: OnAccepted = (socket, tls, first) => {
        const conn = new NodeConn(receiveBuffer, null, tls)
        conn.attach(socket)
        redirectReads(socket, conn.onRead)
        conn.events = handlers.onConnection(conn)
        if (first !== undefined) conn.onRead.callback(first.length, first)
        conn.start()
      }
      let acceptor: TlsAcceptor
      try {
        acceptor = new TlsAcceptor(options.tls, logger, onAccepted)
      } catch (error) {
        if (!(error instanceof TlsOptionsError)) throw error
        const { host, port } = options
        setImmediate(() => handlers.onError(new NetError('ETLS', error.message, { host, port })))
        return { close: (done) => void setImmediate(() => done?.()) }
      }
      const socketOptions = { ...SOCKET_OPTIONS, pauseOnConnect: true }
      const closer = listen(options, handlers, {
        socketOptions,
        accept: (socket) => acceptor.accept(socket),
        logger,
      })
      return {
        close(done) {
          closer.close(done)
          acceptor.close()
        },
      }
    },
    withNodeTls(settings, { isAnonymous } = { isAnonymous: false }) {
      requireTlsSupport(settings)
      const tls = process.getBuiltinModule('node:tls')
      const contexts = new ReloadingTls(settings, ({ key, cert, ...trust }) => ({
        secureContext: tls.createSecureContext(isAnonymous ? trust : { ...trust, key, cert }),
        check: { ca: trust.ca, checkHostname: settings.checksHostname },
      }))
      const dial = createDialFunction(receiveBuffer, 'secureConnect', (options): Socket => {
        const { secureContext, check } = contexts.context()
        return tls.connect({ ...options, secureContext, ...serverCheckOptions(check, options.host) })
      })
      return { dial, certificates: () => contexts.certificates() }
    },
  }
}
