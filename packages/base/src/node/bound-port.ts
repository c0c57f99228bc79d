/**
 * The one place that knows how to take a port without listening there: whoever dials it is refused, as if nobody had it. Node
 * binds and listens in one step, except by a function that it does not document; should a Node version hide that, the port is
 * listened on for a moment.
 */
import net, { type AddressInfo } from 'node:net'
import { getSystemErrorName } from 'node:util'

interface Handle {
  getsockname(into: Partial<AddressInfo>): number
  close(): void
}

type CreateHandle = (address: string, port: number, addressType: 4 | 6) => Handle | number

export interface BoundPort {
  readonly port: number
  release(): void
}

const { _createServerHandle: nodeCreateHandle } = net as unknown as { _createServerHandle?: CreateHandle }

/** @param port 0 lets the system choose one, which on Linux nobody else gets before `release`; @throws Error with an errno name as its code */
export async function bindPort(
  address: string,
  port: number,
  createHandle: CreateHandle | null = nodeCreateHandle ?? null,
): Promise<BoundPort> {
  if (createHandle === null) return { port: await listenOnce(address, port), release() {} }
  // Not `isIPv6`: its pattern takes 5 ms to compile.
  const handle = createHandle(address, port, address.includes(':') ? 6 : 4)
  if (typeof handle === 'number') throw errnoError(handle)
  // Only here a port that somebody listens on shows.
  const bound: Partial<AddressInfo> = {}
  const errno = handle.getsockname(bound)
  // Elsewhere nobody can listen on a port that is bound already, not even this process.
  const mayHold = errno === 0 && process.platform === 'linux'
  if (!mayHold) handle.close()
  if (errno !== 0) throw errnoError(errno)
  return { port: bound.port!, release: () => mayHold && handle.close() }
}

function listenOnce(address: string, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = net.createServer((socket) => socket.destroy())
    server.once('error', reject)
    server.listen({ host: address, port }, () => {
      const bound = (server.address() as AddressInfo).port
      server.close(() => resolve(bound))
    })
  })
}

function errnoError(errno: number): Error {
  const code = getSystemErrorName(errno)
  return Object.assign(new Error(code), { code })
}
