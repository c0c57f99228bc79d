import { connect, type Socket } from 'node:net'
import { encodeKafkaRequest } from '@millrace/protocol'

/** Opens a connection that sends one request, and then stays silent until either side closes it. */
export function openIdleConnection(port: number, clientId: string): Socket {
  const socket = connect(port, '127.0.0.1')
  // A reset is one of the ways in which a broker closes a connection.
  socket.on('error', () => socket.destroy())
  socket.write(Buffer.concat(encodeKafkaRequest('ApiVersions', 0, { correlationId: 0, clientId }, {})))
  return socket.resume().unref()
}
