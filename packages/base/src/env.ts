/**
 * The outside world as a parameter. Brokers, controllers and clients reach clock, timers, randomness, network, disk and
 * threads only through an `Env`. `@millrace/base/node` has the real one. The simulator passes a seeded one and runs
 * whole clusters on one thread in virtual time.
 *
 * Rules for every implementation: a callback never runs inside the call that registered it. A view passed to a callback
 * (`onData`) is valid only until the callback returns, unless documented otherwise.
 */
import type {
  Certificates,
  ListenTls,
  SaltPassword,
  ScramSecret,
  TlsOptions,
  TlsSettings,
} from '@millrace/credentials'
import type { Brand, Offset } from './brand.ts'
import { isOfKind, KIND } from './kind.ts'
import type { ObjectStore, ObjectStoreConfig } from './object-store.ts'
import type { StateFiles } from './state-files.ts'

export interface Env {
  readonly clock: Clock
  readonly timers: Timers
  readonly rng: Rng
  readonly entropy: Entropy
  readonly net: Net
  readonly disk: Disk
  readonly jobs: JobRunner
  /** Derives a SCRAM salted password on another thread. Undefined without threads, as in the simulator. */
  readonly saltPassword?: SaltPassword | undefined
  readonly host: Host
  readonly log: Logger
  /** Undefined in an environment without HTTP, such as the simulator. */
  readonly download?: Download | undefined
  /** Creates an object storage client without sending a request. Undefined if there is no object storage. @unpublished */
  readonly openObjectStore?: ((config: ObjectStoreConfig) => ObjectStore) | undefined
  /** The release that connections report to their peers. Undefined in the simulator. */
  readonly softwareVersion?: string | undefined
  /**
   * Only the simulator has this, in place of worker threads. `onEnd` runs at once when the thread ends, unless its process does too.
   * @unpublished
   */
  readonly startThread?: ((name: string, onEnd: () => void) => SimulatedThread) | undefined
}

export interface SimulatedThread {
  /** The thread's code is whatever this `Env` calls back. */
  readonly env: Env
  /** Ends the thread, and closes its sockets and files. */
  terminate(): void
}

/** Gets the body of an HTTP resource. It fails on any status but 200, so it follows no redirect. */
export type Download = (
  url: string,
  limits: { readonly bytesMax: number; readonly timeoutMs: number; readonly signal: AbortSignal },
) => Promise<Uint8Array>

/** Clients need no disk, no job pools and no process control. */
export interface ClientEnv extends Pick<
  Env,
  'clock' | 'timers' | 'rng' | 'entropy' | 'net' | 'log' | 'saltPassword' | 'softwareVersion'
> {
  /** Creates a `HeartbeatThread`. Undefined if the environment has no other threads, as in the simulator. */
  readonly pulse?: (() => HeartbeatThread) | undefined
  /** Stores a consumer's state on disk. Undefined if all state must stay in memory, as in the simulator. @unpublished */
  readonly stateFiles?: StateFiles | 'sqlite' | undefined
}

/** Sends heartbeats from another thread while this thread is too busy to send them. */
export interface HeartbeatThread {
  /** Starts `task`, replacing the previous one. */
  begin(task: HeartbeatTask): void
  /** Signals that this thread is still responsive. */
  beat(): void
  end(): void
}

export interface HeartbeatTask {
  readonly endpoint: Endpoint
  /** The request to send every `intervalMs`. Sending starts once `beat` has not been called for two intervals. */
  readonly frame: Uint8Array
  readonly intervalMs: number
  /** If the application's thread is busy for longer than this many ms, it counts as stuck and the heartbeats stop. */
  readonly lastsMs: number
  /** TLS options for the connection, as returned by `TlsDialler.options`. */
  readonly tls?: TlsOptions | undefined
  readonly login?: SaslSecret | undefined
  /** Set if `frame` is a ConsumerGroupHeartbeat. Each response may raise the epoch that the next request must carry. */
  readonly epoch?: SharedEpoch | undefined
}

/** Heartbeat state in shared memory. Each array holds one number, which only the heartbeat thread writes. */
export interface SharedEpoch {
  /** The position of the member epoch in the frame. */
  readonly at: number
  /** The highest member epoch that the heartbeat thread has received in a response. */
  readonly latest: Int32Array
  /** A counter that the heartbeat thread increments for each request and each response. */
  readonly activity: Int32Array
}

/**
 * SASL credentials: Kafka's name of the mechanism, plus the one message to send (PLAIN, OAUTHBEARER) or the inputs for
 * SCRAM.
 */
export type SaslSecret = { readonly mechanism: string } & ({ readonly message: string } | ScramSecret)

export interface Clock {
  /** Monotonic time, with the same origin in all threads of a process. Timers, sessions and deadlines use only this. */
  monoMs(): number
  /** Milliseconds since 1970 UTC. It may jump, so never measure a duration with it. */
  wallMs(): number
  /**
   * A lower bound on the true wall time: the latest time that has certainly passed. Only a broker's clock has this method, so
   * call `expiryMs(clock)` instead of using it directly.
   * @unpublished
   */
  earliestMs?(): number
  /**
   * Like `earliestMs`, but it follows a jump ahead only after the broker has run for an hour with it, even if all nodes agree.
   * Call `settledMs(clock)` instead of using it directly.
   * @unpublished
   */
  settledMs?(): number
  /**
   * The wall time of this machine's own clock. Only a broker's clock has this method, because there `wallMs` returns the
   * cluster's time.
   * @unpublished
   */
  machineMs?(): number
  /** How long this thread has waited for events so far. Absent where work takes no time, as in a simulation. */
  idleMs?(): number
  /**
   * Set once a simulation's `fastForward` has moved this clock. Its jumps stand for time in which everything was running.
   * @unpublished
   */
  readonly isFastForwarded?: boolean
}

export type TimerId = { readonly '~brand': 'TimerId' }

export interface Timers {
  /** Runs `callback` once after at least `delayMs`. A pending timer does keep the process alive. */
  after(delayMs: number, callback: () => void): TimerId
  cancel(timer: TimerId): void
  /** Runs `callback` at the end of this turn of the event loop, after the I/O callbacks that are already due. */
  endOfTurn(callback: () => void): void
}

/** Repeatable randomness: jitter, sampling, choice of partition. Never for secrets. */
export interface Rng {
  /** 0 … 2^32 − 1 */
  u32(): number
  /** 0 … limit − 1 */
  below(limit: number): number
  /** Returns an independent stream: drawing from one does not change the numbers of the other. */
  fork(label: string): Rng
}

/** Unpredictable bytes for ids and nonces. The simulator seeds them. */
export interface Entropy {
  bytes(length: number): Uint8Array<ArrayBuffer>
}

export interface Logger {
  debug(fields: object, message: string): void
  info(fields: object, message: string): void
  warn(fields: object, message: string): void
  error(fields: object, message: string): void
  /** A logger that adds `fields` to every line. */
  child(fields: object): Logger
}

export interface Host {
  /** Logs `reason` and stops the process. Use it when continuing would be wrong. */
  halt(reason: string): never
}

/* ---------------------------------------------------------------- network */

export interface Endpoint {
  readonly host: string
  readonly port: number
}

export interface Net {
  /**
   * Accepts TCP connections. Exactly one handler is called, once: `onReady` with the bound endpoint (port 0 picks a
   * free port), or `onError` with the reason for the failure.
   */
  listen(options: ListenOptions, handlers: ListenHandlers): Closer
  /** Opens a connection; the outcome arrives as `onOpen` or `onClose`. */
  dial(endpoint: Endpoint, events: ConnEvents): Conn
  /**
   * Dials with TLS: `onOpen` runs once the server has proved its identity. Undefined in an environment without TLS,
   * such as the simulator.
   * @throws TlsOptionsError when an option can't be used, such as a missing file
   */
  withTls?(options: TlsOptions): TlsDialler
  /**
   * Loads a node's key stores, and reloads them when their files change. Undefined for clients and in the simulator.
   * @param options with `isAnonymous`, dials never show the node's certificate
   * @throws TlsOptionsError
   */
  withNodeTls?(settings: TlsSettings, options?: { readonly isAnonymous: boolean }): NodeTls
}

export interface NodeTls extends Dialler {
  /** Reads the files again, and describes the certificates that are in use. */
  certificates(): Certificates
}

export type Dialler = Pick<Net, 'dial'>

export interface TlsDialler extends Dialler {
  /** Returns the options with file contents in place of file paths. It is the same object until a file changes. */
  options(): TlsOptions
}

/** If `host` is a name, the listener binds all of its addresses. */
export interface ListenOptions extends Endpoint {
  /** Lets several threads listen on the same port (Linux). On other platforms `onError` is called. */
  readonly reusePort?: boolean
  /**
   * With `reusePort`, set this for the first listener on the port. That listener fails if the port is already in use. The
   * listeners of the other threads then share the port with it.
   */
  readonly isFirst?: boolean
  /**
   * Binds the port without listening, so connections are refused. `onReady` then means that no other socket listens
   * there. Another process can still start listening later, unless the system chose the port (Linux).
   */
  readonly bindOnly?: boolean
  /** Only a `Net` that has `withNodeTls` uses this. If the key stores can't be loaded, `onError` is called. */
  readonly tls?: ListenTls | undefined
}

export interface ListenHandlers {
  onReady(bound: Endpoint): void
  onError(error: NetError): void
  /** Called for each new connection. Returns the handlers for that connection's events. */
  onConnection(conn: Conn): ConnEvents
}

export interface Closer {
  /** Stops accepting; `done` runs when the port is free again. Established connections stay. */
  close(done?: () => void): void
}

/** An ordered byte stream in both directions, like TCP. There is no ordering between connections. */
export interface Conn {
  readonly local: Endpoint
  readonly remote: Endpoint
  /** Set on an accepted TLS connection. `subject` names the peer's verified certificate (RFC 2253); null without one. */
  readonly tls?: { readonly subject: string | null } | undefined
  /** Set if the connection can send bytes straight from files. TLS can't. */
  readonly files?: FileSink | undefined
  /** Bytes accepted by `write` and not yet taken by the operating system. */
  readonly pendingBytes: number
  /**
   * Sends the chunks in order, in one system call if possible. `onWritten` runs once the chunks may be reused: after
   * they were sent, or after the connection closed.
   * @returns false if the peer reads too slowly; stop writing until `onDrain`
   */
  write(chunks: readonly Uint8Array[], onWritten?: () => void): boolean
  /** Stops reading, so that the peer feels backpressure. */
  pause(): void
  resume(): void
  /** Sends what is pending, then closes. */
  end(): void
  /** Closes at once, dropping what is pending. */
  destroy(): void
}

/** The part of a connection that sends from the page cache, as `sendfile` does. */
export interface FileSink {
  /**
   * Call it only while `pendingBytes` is 0. The bytes are not copied, so a later change to the file can still alter what the peer
   * receives: see `PageCache.detach`.
   * @returns how many bytes the operating system took: fewer than `length` if its buffer is full, or after any error. Null if the
   *   connection is closing
   */
  send(file: FileHandle, position: number, length: number): number | null
  /** While it is corked, the connection sends only full packets. */
  cork(isCorked: boolean): void
}

export const RECEIVE_AHEAD_BYTES = 1024 * 1024

export interface ConnEvents {
  onOpen?(): void
  onData(chunk: Buffer): void
  /**
   * Returns the memory for the next read, so that the rest of a large frame is received in place. Undefined selects the
   * connection's own receive buffer. `onData` gets a view of the part that was filled.
   */
  receiveBuffer?(): Buffer | undefined
  /** If true, the next read skips `receiveBuffer` and puts up to `RECEIVE_AHEAD_BYTES` in the connection's buffer. */
  receivesAhead?(): boolean
  onDrain?(): void
  /**
   * Called exactly once, as the last event of every connection.
   * @param detail a readable explanation, if more is known than the reason
   */
  onClose(reason: CloseReason, detail?: string): void
}

/**
 * `local`: this side called `end` or `destroy`. `untrusted`: one side rejects the other's certificate or TLS settings,
 * so dialling again doesn't help.
 */
export type CloseReason = 'local' | 'eof' | 'reset' | 'refused' | 'unreachable' | 'timeout' | 'untrusted'

export class NetError extends Error {
  static readonly [KIND] = 'NetError'
  override readonly name = 'NetError'
  /** errno name, such as EADDRINUSE */
  readonly code: string
  /** The endpoint on which listening failed, if known. */
  readonly endpoint: Endpoint | null
  constructor(code: string, message: string, endpoint: Endpoint | null = null) {
    super(message)
    this.code = code
    this.endpoint = endpoint
  }

  static override [Symbol.hasInstance](value: unknown): boolean {
    return isOfKind(this, value)
  }
}

/* ---------------------------------------------------------------- disk */

export type FileId = Brand<number, 'FileId'>

/** `read` and `write` need an existing file, while `create` creates a missing one. Every mode allows reading. */
export type OpenMode = 'read' | 'write' | 'create'

/**
 * Behaves like the operating system: the effect of a call is visible at once, and only durability is asynchronous.
 * Content is durable after `sync` of the file. Names (create, rename, unlink) are durable after `syncDir` of their
 * directory. Failures throw a `DiskError`. Reads and writes may be short.
 */
export interface Disk {
  open(path: string, mode: OpenMode): FileId
  close(file: FileId): void
  size(file: FileId): number
  /** Returns the wall time at which the file's content last changed. */
  modifiedMs(file: FileId): number
  /** @returns bytes read: fewer than asked for at the end of the file, or when the read is short */
  pread(file: FileId, into: Uint8Array, position: number): number
  /** @returns bytes written, in order over the chunks; may be short */
  pwritev(file: FileId, chunks: readonly Uint8Array[], position: number): number
  truncate(file: FileId, bytes: number): void
  /**
   * The file must be open for writing. `done` gets null on success. After an error the content must be treated as lost:
   * never retry a failed sync.
   */
  sync(file: FileId, done: (error: DiskError | null, tookMs?: number) => void): void
  /** Here and in `sync`, `tookMs` is the disk's own time, without the waits for threads. It is absent if the disk can't tell. */
  syncDir(path: string, done: (error: DiskError | null, tookMs?: number) => void): void
  /**
   * Like `sync` of a file or `syncDir` of a directory, but blocks the thread. It is only for rare steps of a recovery.
   * A disk that makes nothing durable may leave it out.
   */
  syncNow?(path: string): void
  /**
   * On Windows, fails with `EBUSY` while `to` or any file under the directory `from` is open. A closed file counts as open until
   * its pending syncs finish.
   */
  rename(from: string, to: string): void
  unlink(path: string): void
  exists(path: string): boolean
  /** Creates the directory and its parents. Does nothing if it exists. */
  mkdir(path: string): void
  /** Removes an empty directory. */
  rmdir(path: string): void
  /** Names in a directory, sorted. */
  list(path: string): DirEntry[]
  freeBytes(path: string): number
  /** The size of the volume that has `path`. Undefined for a disk that has no size, such as a simulated one. */
  readonly totalBytes?: ((path: string) => number) | undefined
  /** Undefined if no file can be sent by a `FileSink`. */
  readonly pages?: PageCache | undefined
}

/** Identifies an open file to a `FileSink`. Valid until the next call of a `Disk` method. */
export type FileHandle = { readonly '~brand': 'FileHandle' }

/** Lets another thread open a file, and check that it got the same one. */
export interface FileAddress {
  readonly path: string
  /** No other file has this identity while the file is open. */
  readonly identity: string
}

/** Where a record batch begins in a file, or where the file's batches end. */
export interface BatchBoundary {
  readonly position: number
  readonly offset: Offset
}

export interface VerifyRequest {
  readonly from: BatchBoundary
  /** No batch may end after this position. */
  readonly endPosition: number
  readonly leaderEpoch: number
  /** Each range has as many batches as fit into this size, but at least one. */
  readonly rangeBytes: number
  /** From 1 to 16. */
  readonly rangesMax: number
  /** False if it would wait for the disk. It is then skipped during any load, and holds up no other verification. */
  readonly isCached: boolean
}

/** The operating system's cache of file content, from which a `FileSink` sends. Failures throw a `DiskError`. */
export interface PageCache {
  /** Whether a `FileSink` may send this file. False on file systems where `detach` does not work. */
  canSend(file: FileId): boolean
  handleOf(file: FileId): FileHandle
  addressOf(file: FileId): FileAddress
  /** Whether these bytes can be read without waiting for the disk. */
  has(file: FileId, position: number, length: number): boolean
  /** Reads these bytes into the cache, on another thread. It never fails: the read that follows reports any error. */
  load(file: FileId, position: number, length: number, done: () => void): void
  /**
   * Verifies record batches on another thread. `done` runs later, and gets the end of each range of intact batches. It never
   * fails: the result ends before the first batch that is unreadable, corrupt, empty, or not the expected one.
   */
  verify(file: FileId, request: VerifyRequest, done: (ends: BatchBoundary[]) => void): void
  /**
   * A number that changes when a program writes to the file. Unlike the modification time, it can't be set back. It may miss a
   * write through a memory mapping, and one that follows another within milliseconds.
   */
  versionOf(file: FileId): number
  /** Frees the pages that lie within these bytes, except those not yet on disk. `length` must be positive. */
  drop(file: FileId, position: number, length: number): void
  /**
   * Call this right before truncating a file to `position`, if a `FileSink` has sent from that file. Sent bytes still refer to
   * the file's cached pages. Without this call, bytes that the peer has not read yet may turn into zeros, or into the data that
   * is appended next. The call may add up to 4 KiB of zeros to the file.
   */
  detach(file: FileId, position: number): void
}

export interface DirEntry {
  readonly name: string
  readonly kind: 'file' | 'directory'
}

export class DiskError extends Error {
  static readonly [KIND] = 'DiskError'
  override readonly name = 'DiskError'
  /** errno name: EIO, ENOSPC, ENOENT, EACCES, … */
  readonly code: string
  readonly path: string
  constructor(code: string, path: string, operation: string) {
    super(`${code}: ${operation} ${path}`)
    this.code = code
    this.path = path
  }

  static override [Symbol.hasInstance](value: unknown): boolean {
    return isOfKind(this, value)
  }
}

/** The errno name that begins the message of a `DiskError`. An error from a thread pool keeps its message, but not its `code`. */
export function parseErrnoName(message: string): string | undefined {
  return /^E[A-Z]+\b/.exec(message)?.[0]
}

/* ---------------------------------------------------------------- jobs */

/**
 * CPU-heavy, stateless, abortable work (≥ 0.5 ms) off the event loop. `codec`: validate and recompress batches.
 * `maintenance`: recovery scans, index rebuilds. `schemas`: the registry's checks. Production runs them in thread pools,
 * the simulator inline.
 */
export interface JobRunner {
  run<Input, Output>(job: Job<Input, Output>, input: Input): Promise<Output>
}

/** A pure function with its module's URL, so that any thread can load it. Input and output are structured-cloned. */
export interface Job<Input, Output> {
  readonly pool: 'codec' | 'maintenance' | 'schemas'
  /** `file:` URL of a module that has the function as its default export. */
  readonly module: string
  /** Replaces the time limit of the `schemas` pool. */
  readonly timeoutMs?: number
  readonly run: (input: Input) => Output | Promise<Output>
}
