/** A port that is reserved before the broker listens on it, so that it can be announced first. */
import type { Endpoint, Net } from '@millrace/base'

export interface ClaimedPort {
  readonly port: number
  /** Call it once the broker listens on the port, or no longer needs it. */
  release(): void
}

/** @returns the port asked for, or one that the system chose for 0. @throws NetError when it is in use */
export function claimPort(net: Net, { host, port }: Endpoint): Promise<ClaimedPort> {
  return new Promise((resolve, reject) => {
    const closer = net.listen(
      { host, port, bindOnly: true },
      {
        onReady: (bound) => resolve({ port: bound.port, release: () => closer.close() }),
        onError: reject,
        onConnection(conn) {
          conn.destroy()
          return { onData() {}, onClose() {} }
        },
      },
    )
  })
}
