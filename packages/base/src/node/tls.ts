/** Dials with TLS. `node:tls` is loaded on first use, so that clients without TLS start faster. */
import type { TcpNetConnectOpts } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { Endpoint, TlsOptions } from '../env.ts'
import { SERVER_NAME } from './server-name.ts'
import { TlsCredentials } from './tls-credentials.ts'

interface TlsConnector {
  /** Opens a socket that emits `secureConnect` once the server has shown a certificate for its name. */
  connect(socketOptions: TcpNetConnectOpts & Endpoint): TLSSocket
  options(): TlsOptions
}

export function tlsConnector(options: TlsOptions): TlsConnector {
  const tls = process.getBuiltinModule('node:tls')
  const credentials = new TlsCredentials(options, tls.createSecureContext)
  const { rejectUnauthorized = true } = options
  const connect: TlsConnector['connect'] = (socketOptions) => {
    const name = options.servername ?? socketOptions.host
    return tls.connect({
      ...socketOptions,
      secureContext: credentials.context(),
      rejectUnauthorized,
      // The certificate is always checked against the name, even if the name is not valid for SNI and is not sent.
      ...(SERVER_NAME.test(name) && { servername: name }),
      checkServerIdentity: (_host, certificate) =>
        options.checkHostname === false ? undefined : tls.checkServerIdentity(name, certificate),
    })
  }
  return { connect, options: () => credentials.options() }
}
