/**
 * Writes chunks to a connection in order, when some of them are ranges of files.
 *
 * Owns: the chunks not yet passed to the connection, and their callbacks. Must not know: requests, what the files hold.
 * Invariants: a file range is passed to the kernel only while the connection has no pending bytes, because the range would
 * overtake them. Whenever chunks are queued, a write, a page cache load or a wait for a borrowed range is in progress, and the
 * writer continues when that completes. Each callback runs exactly once.
 */
import { type Chunk, type Conn, DiskError, FileRange, type FileSink } from '@millrace/base'

/** Bytes that a server's connections have handed to the operating system. */
export interface SentBytes {
  copied: number
  bySendfile: number
}

export interface RangeWriterEvents {
  onDrain(): void
  /** The response can't be completed, so the connection must close. */
  close(reason: string): void
}

/** The maximum bytes per sendfile call. The writer first checks that this range is in the page cache. */
const SENDFILE_BYTES_MAX = 2 * 1024 * 1024
/**
 * When the socket is full, this many bytes are sent by an ordinary write instead of sendfile. That write's callback
 * is the only way to learn that the socket has room again.
 */
const WAKING_BYTES = 8 * 1024

interface QueuedWrite {
  /** A range, or all the buffers between two ranges. */
  readonly part: FileRange | Uint8Array[]
  onWritten: (() => void) | undefined
}

export class RangeWriter {
  /** Bytes not yet passed to the connection. */
  bytes = 0
  readonly #conn: Conn
  readonly #sink: FileSink
  readonly #sent: SentBytes
  readonly #events: RangeWriterEvents
  #entries: QueuedWrite[] = []
  /** How much of the first entry's range has been sent. */
  #rangeBytesSent = 0
  /**
   * In the state `loaded`, the next sendfile call skips the page cache check. Otherwise, under memory pressure, the pages could
   * be evicted and reloaded forever.
   */
  #pageCacheState: 'unknown' | 'loading' | 'loaded' = 'unknown'
  #endsWhenDrained = false

  constructor(conn: Conn, sink: FileSink, sent: SentBytes, events: RangeWriterEvents) {
    this.#conn = conn
    this.#sink = sink
    this.#sent = sent
    this.#events = events
  }

  write(chunks: readonly Chunk[], onWritten: (() => void) | undefined): void {
    const wasIdle = this.#entries.length === 0
    let buffers: Uint8Array[] | null = null
    for (const chunk of chunks) {
      this.bytes += chunk.length
      if (chunk instanceof FileRange) {
        buffers = null
        this.#entries.push({ part: chunk, onWritten: undefined })
      } else if (buffers !== null) buffers.push(chunk)
      else this.#entries.push({ part: (buffers = [chunk]), onWritten: undefined })
    }
    this.#entries.at(-1)!.onWritten = onWritten
    if (wasIdle) this.#writeQueued()
  }

  /** Closes the connection once all chunks have been written. */
  end(): void {
    if (this.#entries.length === 0) this.#conn.end()
    else this.#endsWhenDrained = true
  }

  /** Discards the queued chunks, because the connection has closed. */
  drop(): void {
    const entries = this.#entries
    this.#entries = []
    this.bytes = 0
    for (const { onWritten } of entries) onWritten?.()
  }

  readonly #resume = (): void => {
    if (this.#entries.length === 0 || this.#pageCacheState === 'loading' || this.#conn.pendingBytes > 0)
      return
    this.#writeQueued()
    this.#events.onDrain()
  }

  #writeQueued(): void {
    // Without the cork, each header between two ranges would be a packet of its own, and wake the reader.
    this.#sink.cork(true)
    let finished = 0
    for (const { part, onWritten } of this.#entries) {
      if (!(part instanceof FileRange)) this.#writeBuffers(part, onWritten)
      else if (!this.#sendRange(part)) break
      else if (onWritten !== undefined) this.#writeBuffers([], onWritten)
      finished++
    }
    this.#entries.splice(0, finished)
    this.#sink.cork(false)
    if (this.#endsWhenDrained && this.#entries.length === 0) this.#conn.end()
  }

  #writeBuffers(buffers: readonly Uint8Array[], onWritten?: () => void): void {
    for (const { length } of buffers) {
      this.bytes -= length
      this.#sent.copied += length
    }
    this.#conn.write(buffers, () => {
      onWritten?.()
      this.#resume()
    })
  }

  /** @returns whether the whole range has been sent or copied from the file */
  #sendRange(range: FileRange): boolean {
    while (this.#rangeBytesSent < range.length) {
      if (this.#conn.pendingBytes > 0) return false
      if (!range.beginUse(this.#resume)) return false
      try {
        if (!(range.isInFile ? this.#sendfileStep(range) : this.#copyFromFile(range, range.length)))
          return false
      } finally {
        range.endUse()
      }
    }
    this.#rangeBytesSent = 0
    return true
  }

  /** @returns false if the writer has to wait for a page cache load, or the connection is closing */
  #sendfileStep(range: FileRange): boolean {
    const pages = range.disk.pages!
    const position = range.position + this.#rangeBytesSent
    const length = Math.min(SENDFILE_BYTES_MAX, range.length - this.#rangeBytesSent)
    let taken: number | null
    try {
      if (this.#pageCacheState === 'unknown' && !pages.has(range.file, position, length)) {
        this.#pageCacheState = 'loading'
        range.load(position, length, () => {
          this.#pageCacheState = 'loaded'
          this.#resume()
        })
        return false
      }
      this.#pageCacheState = 'unknown'
      taken = this.#sink.send(pages.handleOf(range.file), position, length)
    } catch (error) {
      // The file's descriptor was closed, and the file can't be reopened.
      if (!(error instanceof DiskError)) throw error
      this.#events.close(`the records of a response can't be read: ${error.message}`)
      return false
    }
    if (taken === null) return false
    this.#rangeBytesSent += taken
    this.bytes -= taken
    this.#sent.bySendfile += taken
    return taken === length || this.#copyFromFile(range, Math.min(WAKING_BYTES, length - taken))
  }

  #copyFromFile(range: FileRange, bytesMax: number): boolean {
    const bytes = range.bytes(this.#rangeBytesSent, Math.min(range.length, this.#rangeBytesSent + bytesMax))
    if (bytes === null) {
      this.#events.close("the records of a response can't be read from their file")
      return false
    }
    this.#rangeBytesSent += bytes.length
    this.#writeBuffers([bytes])
    return true
  }
}
