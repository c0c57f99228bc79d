/** An HTTPS server that reloads its certificate files when they change, as the other listeners do. */
import type { RequestListener, Server } from 'node:http'
import type { TlsSettings } from '@millrace/credentials'
import { requireTlsSupport } from '@millrace/base/node'
import { clientRefusal, ReloadingTls, withPartialChains } from '@millrace/credentials/node'

const HANDSHAKE_TIMEOUT_MS = 10_000

export interface HttpsServer {
  readonly server: Server
  /** Whether the server's current certificate is valid for this host name. */
  readonly isFor: (host: string) => boolean
}

/** @throws TlsOptionsError */
export function createHttpsServer(settings: TlsSettings, onRequest: RequestListener): HttpsServer {
  requireTlsSupport(settings)
  const tls = new ReloadingTls(settings, (options) => {
    // Validate reloaded certificate files here, so that the previous certificates stay in use if the new files are invalid.
    process.getBuiltinModule('node:tls').createSecureContext(options)
    return options
  })
  let certificates = tls.certificates()
  let activeContext = tls.context()
  const requestCert = settings.clientAuth === 'required'
  const options = { ...activeContext, requestCert, handshakeTimeout: HANDSHAKE_TIMEOUT_MS }
  const server = withPartialChains(
    process.getBuiltinModule('node:https').createServer(options, onRequest),
    activeContext,
  )
  server.prependListener('secureConnection', (secure) => {
    if (clientRefusal(secure, activeContext) !== null) secure.destroy()
  })
  server.prependListener('connection', () => {
    if (tls.context() === activeContext) return
    certificates = tls.certificates()
    activeContext = tls.context()
    server.setSecureContext(activeContext)
    withPartialChains(server, activeContext)
  })
  return { server, isFor: (host) => certificates.isFor(host) }
}
