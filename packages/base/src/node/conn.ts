/**
 * One TCP connection over a `net.Socket`, accepted or dialled.
 *
 * Owns: the socket, the cause of its end. Must not know: frames.
 * Invariants: `onClose` runs exactly once and last; no `onData` after this side ended; every `onWritten` runs once.
 */
import type { OnReadOpts, Socket } from 'node:net'
import { type CloseReason, type Conn, type ConnEvents, type Endpoint, RECEIVE_AHEAD_BYTES } from '../env.ts'
import { byteLength } from '../file-range.ts'
import { queueMicrotask } from '../microtask.ts'
import { platform } from './platform.ts'
import { isPlaintextPeerError, explainTlsError } from './tls-errors.ts'
import { unsentBytes } from './unsent-bytes.ts'

/** In a large write, adjacent chunks below this size are merged. Copying them is cheaper than a `writev` entry each. */
const MERGE_CHUNK_BYTES = 2048
/** A write up to this size is copied into one buffer, which avoids the overhead of Node's `writev` path. */
const MERGE_BYTES_MAX = 16 * 1024

/**
 * This thread's buffer for merging small writes. If a socket can't send the bytes at once, the socket keeps using this buffer, so
 * the next write allocates a new one.
 */
let scratch: Buffer | null = null

/**
 * The buffer for large reads, which a connection asks for with `receivesAhead`. All connections of this thread share it. It is
 * allocated on first use.
 */
let aheadBuffer: Buffer | null = null

const NO_ENDPOINT: Endpoint = { host: '', port: 0 }

/** Writes to a plain socket that has nothing queued. @returns how many bytes the operating system took; 0 after an error */
export type DirectWrite = (socket: Socket, bytes: Uint8Array) => number

export class NodeConn implements Conn {
  /** Set right after construction, before the socket can call back. */
  events!: ConnEvents
  readonly onRead: OnReadOpts & { buffer(): Buffer }
  readonly tls: Conn['tls']
  /** Set by the server that accepts the connection. */
  files: Conn['files']
  readonly #ownBuffer: Buffer
  #socket!: Socket
  #local: Endpoint | null = null
  #remote: Endpoint | null
  /** Why the connection ends, once it is known; the first cause counts. */
  #reason: CloseReason | null = null
  #detail: string | undefined
  #open: boolean
  #paused = false
  #isEncrypted = false
  #writeDirectly: DirectWrite | undefined
  /** How many `onWritten` callbacks wait in the stream. A direct write's callback must not overtake them. */
  #streamCallbacks = 0

  /** @param dialled the remote endpoint, or null for an accepted connection */
  constructor(receiveBuffer: Buffer, dialled: Endpoint | null, tls?: Conn['tls']) {
    this.tls = tls
    this.#ownBuffer = receiveBuffer
    this.#remote = dialled
    this.#open = dialled === null
    this.onRead = {
      // Node calls `buffer` once at the start and again after each read, to get the memory for the next read.
      buffer: () => this.#nextBuffer(),
      callback: (bytes, buffer) => this.#onReceived(bytes, buffer),
    }
  }

  /** @param openEvent the socket event that signals that a dialled connection is ready */
  attach(
    socket: Socket,
    openEvent: 'connect' | 'secureConnect' = 'connect',
    writeDirectly?: DirectWrite,
  ): void {
    this.#socket = socket
    this.#isEncrypted = 'encrypted' in socket
    if (!this.#isEncrypted) this.#writeDirectly = writeDirectly
    socket.on(openEvent, () => {
      this.#open = true
      this.events.onOpen?.()
    })
    socket.on('drain', () => this.events.onDrain?.())
    socket.on('end', () => (this.#reason ??= 'eof'))
    socket.on('error', (error: NodeJS.ErrnoException) => this.#onError(error))
    socket.on('close', () => this.events.onClose(this.#reason ?? 'reset', this.#detail))
  }

  get local(): Endpoint {
    return (this.#local ??= endpointOf(this.#socket.localAddress, this.#socket.localPort)) ?? NO_ENDPOINT
  }

  get remote(): Endpoint {
    return (this.#remote ??= endpointOf(this.#socket.remoteAddress, this.#socket.remotePort)) ?? NO_ENDPOINT
  }

  get pendingBytes(): number {
    return unsentBytes(this.#socket)
  }

  write(chunks: readonly Uint8Array[], onWritten?: () => void): boolean {
    if (this.#reason !== null || chunks.length === 0) {
      if (onWritten !== undefined) queueMicrotask(onWritten)
      return this.#reason === null
    }
    if (chunks.length === 1) return this.#writeOne(chunks[0]!, onWritten)
    const bytes = byteLength(chunks)
    if (bytes <= MERGE_BYTES_MAX) return this.#writeMerged(chunks, bytes, onWritten)
    const merged = mergeSmallChunks(chunks)
    if (merged.length === 1) return this.#writeToStream(merged[0]!, onWritten)
    const last = merged.length - 1
    this.#socket.cork()
    for (let i = 0; i < last; i += 1) this.#socket.write(merged[i]!)
    const ready = this.#writeToStream(merged[last]!, onWritten)
    this.#socket.uncork()
    return ready
  }

  pause(): void {
    this.#paused = true
    this.#socket.pause()
  }

  resume(): void {
    this.#paused = false
    this.#socket.resume()
  }

  /** Starts reading from an accepted connection once `events` is set, unless the owner has already paused it. */
  start(): void {
    if (!this.#paused) this.#socket.resume()
  }

  end(): void {
    this.#reason ??= 'local'
    // Use `destroySoon`, because `end()` would wait for the peer to close its side too.
    this.#socket.destroySoon()
  }

  destroy(): void {
    this.#reason ??= 'local'
    this.#socket.destroy()
  }

  #onError(error: NodeJS.ErrnoException): void {
    // After the handshake Node reports a TLS error and leaves the socket open, although nothing more can be read from it.
    this.#socket.destroy()
    if (this.#reason !== null) return
    const trouble = explainTlsError(error, this.#open)
    this.#reason = trouble === null ? toCloseReason(error, this.#open) : 'untrusted'
    const isHandshake = this.#isEncrypted && !this.#open
    this.#detail =
      trouble ?? (isHandshake ? explainHiddenFailure(error) : undefined) ?? explainDenoDenial(error)
  }

  /** A small write bypasses Node's stream, which adds half to the cost of the system call. The stream takes what is left. */
  #writeOne(bytes: Uint8Array, onWritten?: () => void): boolean {
    const isIdle = this.#open && this.#streamCallbacks === 0 && this.#socket.writableLength === 0
    const taken =
      isIdle && bytes.length <= MERGE_BYTES_MAX ? (this.#writeDirectly?.(this.#socket, bytes) ?? 0) : 0
    if (taken === 0) return this.#writeToStream(bytes, onWritten)
    if (taken < bytes.length) return this.#writeToStream(bytes.subarray(taken), onWritten)
    if (onWritten !== undefined) queueMicrotask(onWritten)
    return true
  }

  #writeToStream(bytes: Uint8Array, onWritten?: () => void): boolean {
    if (onWritten === undefined || this.#writeDirectly === undefined)
      return this.#socket.write(bytes, onWritten)
    this.#streamCallbacks++
    return this.#socket.write(bytes, () => {
      this.#streamCallbacks--
      // The callbacks of direct writes are microtasks, which this one would otherwise overtake.
      queueMicrotask(onWritten)
    })
  }

  #writeMerged(chunks: readonly Uint8Array[], bytes: number, onWritten?: () => void): boolean {
    // Don't use `scratch` with TLS: its writes never complete synchronously, so the buffer could never be reused.
    if (this.#isEncrypted) return this.#socket.write(concatChunks(chunks, 0, chunks.length, bytes), onWritten)
    scratch ??= Buffer.allocUnsafeSlow(MERGE_BYTES_MAX)
    copyChunks(chunks, 0, chunks.length, scratch)
    const ready = this.#writeOne(scratch.subarray(0, bytes), onWritten)
    // The socket refers to `scratch` until the operating system has taken all bytes, even while it is still connecting.
    // So the next write needs a new buffer.
    if (this.#socket.writableLength > 0) scratch = null
    return ready
  }

  #nextBuffer(): Buffer {
    const events: ConnEvents | undefined = this.#reason === null ? this.events : undefined
    // TLS delivers at most 16 KiB at a time, so reading ahead would only add a copy.
    if (!this.#isEncrypted && events?.receivesAhead?.() === true)
      return (aheadBuffer ??= Buffer.allocUnsafeSlow(RECEIVE_AHEAD_BYTES))
    return events?.receiveBuffer?.() ?? this.#ownBuffer
  }

  #onReceived(bytes: number, buffer: Uint8Array): boolean {
    if (this.#reason === null) this.events.onData((buffer as Buffer).subarray(0, bytes))
    return true
  }
}

function mergeSmallChunks(chunks: readonly Uint8Array[]): readonly Uint8Array[] {
  const merged: Uint8Array[] = []
  let runStart = 0
  let runBytes = 0
  for (let i = 0; i <= chunks.length; i += 1) {
    const bytes = i < chunks.length ? chunks[i]!.length : Infinity
    if (bytes < MERGE_CHUNK_BYTES && runBytes + bytes <= MERGE_BYTES_MAX) {
      runBytes += bytes
      continue
    }
    if (i - runStart === 1) merged.push(chunks[runStart]!)
    else if (i > runStart) merged.push(concatChunks(chunks, runStart, i, runBytes))
    runStart = i
    runBytes = bytes
    if (bytes >= MERGE_CHUNK_BYTES && i < chunks.length) {
      merged.push(chunks[i]!)
      runStart = i + 1
      runBytes = 0
    }
  }
  return merged
}

function concatChunks(chunks: readonly Uint8Array[], start: number, end: number, bytes: number): Buffer {
  const buffer = Buffer.allocUnsafe(bytes)
  copyChunks(chunks, start, end, buffer)
  return buffer
}

function copyChunks(chunks: readonly Uint8Array[], start: number, end: number, into: Buffer): void {
  let position = 0
  for (let i = start; i < end; i += 1) {
    into.set(chunks[i]!, position)
    position += chunks[i]!.length
  }
}

function endpointOf(address: string | undefined, port: number | undefined): Endpoint | null {
  if (address === undefined || port === undefined) return null
  // A socket that listens on :: sees IPv4 peers in their mapped form.
  return { host: address.startsWith('::ffff:') ? address.slice('::ffff:'.length) : address, port }
}

function explainHiddenFailure({ code }: NodeJS.ErrnoException): string | undefined {
  if (platform.explainsTlsFailures || code !== undefined) return undefined
  return `the connection or its TLS handshake failed, and ${platform.runtime} hides the reason. The server needs a certificate from a public CA, for this host name`
}

/** Deno's own error mentions `--allow-net` for a denied IP address, but not for a denied DNS lookup. */
function explainDenoDenial({ name, code, syscall, message }: NodeJS.ErrnoException): string | undefined {
  if (name === 'NotCapable') return message
  const isDenied = code === 'EPERM' && syscall === 'getaddrinfo'
  return isDenied ? 'this process may not look up the host; under Deno, add --allow-net' : undefined
}

export function toCloseReason(error: NodeJS.ErrnoException, open: boolean): CloseReason {
  if (isPlaintextPeerError(error)) return 'reset'
  switch (error.code) {
    case 'ECONNREFUSED':
      return 'refused'
    case 'ETIMEDOUT':
      return 'timeout'
    case 'ECONNRESET':
    case 'EPIPE':
      return 'reset'
    default:
      // A connection that never opened is `unreachable`: no route, unknown host, no free port, or too many descriptors.
      return open ? 'reset' : 'unreachable'
  }
}
