/**
 * Works around a race in kafkajs 2.2.4. A client that reconnects reuses its connection objects, and still listens to their old
 * sockets. If the broker's FIN on an old socket is read after the reconnect, kafkajs ends the new socket, and its next request
 * fails with "write after end". A pause of the client's process as long as its retry time is enough.
 */
import { createRequire } from 'node:module'
import type { ISocketFactory, KafkaConfig } from 'kafkajs'
import type { Library } from './program.ts'

const defaultFactory = createRequire(import.meta.url)(
  'kafkajs/src/network/socketFactory',
) as () => ISocketFactory

/** kafkajs, except that it ignores the `end` event of a socket that it has ended itself. */
export function withSafeReconnect(library: Library): Library {
  class Kafka extends library.Kafka {
    constructor(config: KafkaConfig) {
      super({ ...config, socketFactory: ignoringLateEnd(config.socketFactory ?? defaultFactory()) })
    }
  }
  return { ...library, Kafka }
}

function ignoringLateEnd(open: ISocketFactory): ISocketFactory {
  return (options) => {
    const socket = open(options)
    const end = socket.end.bind(socket)
    socket.end = () => end().removeAllListeners('end')
    return socket
  }
}
