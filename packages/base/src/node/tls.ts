/** Dials with TLS. `node:tls` is loaded on first use, so that clients without TLS start faster. */
import type { TcpNetConnectOpts } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { Endpoint, TlsOptions } from '../env.ts'
import { serverCheck } from './server-check.ts'
import { TlsCredentials } from './tls-credentials.ts'

interface TlsConnector {
  /** Opens a socket that emits `secureConnect` once the server has shown a certificate for its name. */
  connect(socketOptions: TcpNetConnectOpts & Endpoint): TLSSocket
  options(): TlsOptions
}

export function tlsConnector(options: TlsOptions): TlsConnector {
  const tls = process.getBuiltinModule('node:tls')
  const credentials = new TlsCredentials(options, tls.createSecureContext)
  const connect: TlsConnector['connect'] = (socketOptions) => {
    const current = credentials.current()
    return tls.connect({
      ...socketOptions,
      secureContext: current.context,
      ...serverCheck(current.options, socketOptions.host),
    })
  }
  return { connect, options: () => credentials.current().options }
}
