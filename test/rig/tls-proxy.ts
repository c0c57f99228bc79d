/** Terminates TLS in front of a plaintext server, as load balancers and sidecars do. */
import { once } from 'node:events'
import { connect, type AddressInfo } from 'node:net'
import { createServer, type Server, type TlsOptions, type TLSSocket } from 'node:tls'

export class TlsProxy implements AsyncDisposable {
  readonly port: number
  /** Names that clients asked for (SNI); false: none. */
  readonly askedNames: (string | false)[] = []
  readonly #server: Server
  readonly #sockets = new Set<TLSSocket>()

  private constructor(server: Server, targetPort: () => number) {
    this.port = (server.address() as AddressInfo).port
    this.#server = server
    server.on('secureConnection', (socket) => {
      this.askedNames.push((socket as TLSSocket & { servername: string | false }).servername)
      this.#sockets.add(socket)
      const upstream = connect(targetPort(), '127.0.0.1')
      socket.pipe(upstream).pipe(socket)
      // Either side may go at any time: that is what the client under test has to cope with.
      socket.on('error', () => upstream.destroy()).on('close', () => this.#sockets.delete(socket))
      upstream.on('error', () => socket.destroy())
    })
    server.on('tlsClientError', () => {})
  }

  static async open(options: TlsOptions, targetPort: () => number, port = 0): Promise<TlsProxy> {
    const server = createServer(options).listen(port, '127.0.0.1')
    await once(server, 'listening')
    return new TlsProxy(server, targetPort)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy()
    this.#server.close()
    await once(this.#server, 'close')
  }
}
