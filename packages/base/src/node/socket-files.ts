/**
 * Sends files and small writes to a plain TCP socket, bypassing Node's stream. This needs the undocumented `_handle.fd`. If that
 * field is missing, the connection has no `FileSink`, so file contents are read into memory, and all bytes go through the stream.
 */
import { writeSync } from 'node:fs'
import type { Socket } from 'node:net'
import type { FileSink } from '../env.ts'
import { platform } from './platform.ts'
import { sendfileAddon } from './sendfile-addon.ts'

export function createFileSink(socket: Socket): FileSink | undefined {
  const addon = platform.hasSocketHandles ? sendfileAddon() : null
  if (addon === null || descriptorOf(socket) < 0) return undefined
  return {
    send(file, position, length) {
      const descriptor = descriptorOf(socket)
      if (descriptor < 0) return null
      // Report an error as 0 bytes sent. The caller then falls back to an ordinary read and write. Unless the error was EAGAIN,
      // those calls hit it again and report it.
      return Math.max(0, addon.send(descriptor, file as unknown as number, position, length))
    },
    cork(isCorked) {
      const descriptor = descriptorOf(socket)
      if (descriptor >= 0) addon.cork(descriptor, isCorked ? 1 : 0)
    },
  }
}

/** See `DirectWrite`. The socket is non-blocking, so this never waits. */
export function writeDirectly(socket: Socket, bytes: Uint8Array): number {
  const descriptor = platform.hasSocketHandles ? descriptorOf(socket) : -1
  if (descriptor < 0) return 0
  try {
    return writeSync(descriptor, bytes, 0, bytes.length, null)
  } catch {
    // The caller gives the bytes to the stream. That waits if the socket is full, and otherwise fails too, and reports it.
    return 0
  }
}

/** Not cached, because the descriptor number is reused after a close. @returns −1 if the socket is not writable */
function descriptorOf(socket: Socket): number {
  const handle = (socket as unknown as { _handle?: { readonly fd?: number } | null })._handle
  // After the peer's FIN, `NodeConn` drops ordinary writes. Bytes from files must then not be sent either.
  return socket.writable && !socket.readableEnded ? (handle?.fd ?? -1) : -1
}
