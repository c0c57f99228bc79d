/**
 * The world as a parameter. Brokers, controllers and clients reach clock, timers, randomness, network, disk and
 * threads only through an `Env`. `@millrace/base/node` has the real one; the simulator passes a seeded one and runs
 * whole clusters on one thread in virtual time.
 *
 * Rules for every implementation: callbacks never run inside the call that registered them; views handed to a
 * callback (`onData`) are valid only until it returns, unless said otherwise.
 */
import type { Brand } from './brand.ts'
import { isOfKind, KIND } from './kind.ts'

export interface Env {
  readonly clock: Clock
  readonly timers: Timers
  readonly rng: Rng
  readonly entropy: Entropy
  readonly net: Net
  readonly disk: Disk
  readonly jobs: JobRunner
  readonly host: Host
  readonly log: Logger
}

/** Clients need no disk, no job pools and no process control. */
export interface ClientEnv extends Pick<Env, 'clock' | 'timers' | 'rng' | 'entropy' | 'net' | 'log'> {
  /** Left out where nothing can run beside the event loop, as in virtual time. */
  readonly pulse?: (() => Pulse) | undefined
}

/** Signs of life for a thread that is too busy to send them itself. */
export interface Pulse {
  /** Replaces the task before. */
  begin(task: PulseTask): void
  /** This thread is not busy. */
  beat(): void
  end(): void
}

export interface PulseTask {
  readonly endpoint: Endpoint
  /** Sent as it is, every `intervalMs`, once there was no beat for two intervals. */
  readonly frame: Uint8Array
  readonly intervalMs: number
  /** A thread that is busy for longer counts as stuck. */
  readonly lastsMs: number
  /** TLS of the connection, as `TlsDialler.options` gives it. */
  readonly tls?: TlsOptions | undefined
  readonly login?: SaslSecret | undefined
}

/** What a login needs: Kafka's name of the mechanism, with its only message or with what SCRAM computes its messages from. */
export type SaslSecret = { readonly mechanism: string } & ({ readonly message: string } | ScramSecret)

export interface ScramSecret {
  readonly hash: 'sha256' | 'sha512'
  /** The user's name, escaped for SCRAM. */
  readonly name: string
  readonly password: string
}

export interface Clock {
  /**
   * Milliseconds, never going back, from an arbitrary start that all threads of a process share: the only time for timers,
   * sessions and deadlines.
   */
  monoMs(): number
  /** Milliseconds since 1970 UTC, may jump: only for record timestamps, retention and what people read. */
  wallMs(): number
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
  /** An independent stream, so that draws here do not shift draws there. */
  fork(label: string): Rng
}

/** Bytes nobody can guess: ids, nonces. Seeded in the simulator. */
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
  /** Stops the process because going on would be wrong; logs `reason`. */
  halt(reason: string): never
}

/* ---------------------------------------------------------------- network */

export interface Endpoint {
  readonly host: string
  readonly port: number
}

export interface Net {
  /**
   * Accepts TCP connections. `onReady` gets the bound endpoint (port 0 chooses one), `onError` what prevented it:
   * exactly one of the two is called, once.
   */
  listen(options: ListenOptions, handlers: ListenHandlers): Closer
  /** Opens a connection; the outcome arrives as `onOpen` or `onClose`. */
  dial(endpoint: Endpoint, events: ConnEvents): Conn
  /**
   * Dials with TLS: `onOpen` runs once the server has proved who it is. Left out where there is no TLS, as in virtual time.
   * @throws TlsOptionsError when an option can't be used, such as a file that is not there
   */
  withTls?(options: TlsOptions): TlsDialler
}

export type Dialler = Pick<Net, 'dial'>

export interface TlsDialler extends Dialler {
  /** The options with the contents of files in place of their paths. It is the same object until a file changes. */
  options(): TlsOptions
}

/** PEM text, the path of a file with PEM or DER in it, or the bytes of such a file. */
export type TlsMaterial = string | Uint8Array

/** Names and meaning as for `tls.connect` of Node, except that texts may be paths of files. Files are read again for new connections. */
export interface TlsOptions {
  /** Certificates of the authorities that may vouch for the server. Default: those that Node trusts. */
  readonly ca?: TlsMaterial | readonly TlsMaterial[] | undefined
  /** The client's own certificate, and those between it and its authority, where the server asks for one. */
  readonly cert?: TlsMaterial | undefined
  /** Private key of `cert`. */
  readonly key?: TlsMaterial | undefined
  /** Certificate and key in one PKCS#12 file, instead of `cert` and `key`. */
  readonly pfx?: TlsMaterial | undefined
  /** Opens `key` or `pfx`. */
  readonly passphrase?: string | undefined
  /** The name that the servers' certificates must have. Default: the host that is dialled. */
  readonly servername?: string | undefined
  /** `false` accepts a certificate for any name, if a trusted authority gave it out. Default `true`. */
  readonly checkHostname?: boolean | undefined
  /** `false` accepts any certificate, and so anybody who pretends to be the server: for tests only. Default `true`. */
  readonly rejectUnauthorized?: boolean | undefined
  /** Default: Node's, `TLSv1.2`. */
  readonly minVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined
  /** Default: Node's, `TLSv1.3`. */
  readonly maxVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined
  /** Ciphers in the notation of OpenSSL. Default: Node's. */
  readonly ciphers?: string | undefined
}

export const TLS_OPTION_NAMES: readonly string[] = Object.keys({
  ca: true,
  cert: true,
  key: true,
  pfx: true,
  passphrase: true,
  servername: true,
  checkHostname: true,
  rejectUnauthorized: true,
  minVersion: true,
  maxVersion: true,
  ciphers: true,
} satisfies Record<keyof TlsOptions, true>)

/** A TLS option can't be used. The message names it, and never has a key or a passphrase in it. */
export class TlsOptionsError extends Error {
  static readonly [KIND] = 'TlsOptionsError'
  override readonly name = 'TlsOptionsError'

  static override [Symbol.hasInstance](value: unknown): boolean {
    return isOfKind(this, value)
  }
}

/** A host name means all its addresses. */
export interface ListenOptions extends Endpoint {
  /** Several threads may listen on the same port (Linux). Where unsupported, `onError` says so. */
  readonly reusePort?: boolean
  /** With `reusePort`: fails where anybody listens already, as without it. Threads that listen later join this one. */
  readonly isFirst?: boolean
  /**
   * Takes the port, and refuses connections as if nobody had it: `onReady` tells that nobody else listens there. Others may begin
   * to listen all the same, except on a port that the system chose (Linux).
   */
  readonly bindOnly?: boolean
}

export interface ListenHandlers {
  onReady(bound: Endpoint): void
  onError(error: NetError): void
  /** Called for each connection; returns the events it will get from then on. */
  onConnection(conn: Conn): ConnEvents
}

export interface Closer {
  /** Stops accepting; `done` runs when the port is free again. Established connections stay. */
  close(done?: () => void): void
}

/** Ordered bytes both ways, as TCP has them; no order between connections. */
export interface Conn {
  readonly local: Endpoint
  readonly remote: Endpoint
  /** Bytes accepted by `write` and not yet taken by the operating system. */
  readonly pendingBytes: number
  /**
   * Sends the chunks in order, as one system call where possible. `onWritten` runs once the chunks may be reused:
   * after they left, or after the connection closed.
   * @returns false when the peer reads too slowly: stop until `onDrain`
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

export const RECEIVE_AHEAD_BYTES = 1024 * 1024

export interface ConnEvents {
  onOpen?(): void
  onData(chunk: Buffer): void
  /**
   * Where the next bytes should go, for a reader that waits for the rest of a large frame; undefined: the
   * connection's own receive buffer. What was filled is handed to `onData` as a view of this memory.
   */
  receiveBuffer?(): Buffer | undefined
  /** True: the next read may bring up to `RECEIVE_AHEAD_BYTES`, in memory of the connection. `receiveBuffer` is not asked then. */
  receivesAhead?(): boolean
  onDrain?(): void
  /**
   * Called exactly once, whatever happened; nothing follows it.
   * @param detail says for people what is wrong, where more is known than the reason
   */
  onClose(reason: CloseReason, detail?: string): void
}

/**
 * `local`: this side called `end` or `destroy`. `untrusted`: one side doesn't accept the other's certificate or way of TLS, so
 * that dialling again doesn't help.
 */
export type CloseReason = 'local' | 'eof' | 'reset' | 'refused' | 'unreachable' | 'timeout' | 'untrusted'

export class NetError extends Error {
  static readonly [KIND] = 'NetError'
  override readonly name = 'NetError'
  /** errno name, such as EADDRINUSE */
  readonly code: string
  /** Where it was tried to listen, when that is known. */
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

/** `read`: must exist. `write`: read and write, must exist. `create`: read and write, made when missing. */
export type OpenMode = 'read' | 'write' | 'create'

/**
 * Like the operating system: calls act at once on what other calls see; only durability is asynchronous. Content is
 * durable after `sync` of the file, names (create, rename, unlink) after `syncDir` of their directory. Failures throw
 * a `DiskError`; reads and writes may be short.
 */
export interface Disk {
  open(path: string, mode: OpenMode): FileId
  close(file: FileId): void
  size(file: FileId): number
  /** Wall time of the last change of its content. */
  modifiedMs(file: FileId): number
  /** @returns bytes read: fewer than asked for at the end of the file, or when the read is short */
  pread(file: FileId, into: Uint8Array, position: number): number
  /** @returns bytes written, in order over the chunks; may be short */
  pwritev(file: FileId, chunks: readonly Uint8Array[], position: number): number
  truncate(file: FileId, bytes: number): void
  /** `done` gets null, or why the content must be taken for lost: never retry a failed sync. */
  sync(file: FileId, done: (error: DiskError | null) => void): void
  syncDir(path: string, done: (error: DiskError | null) => void): void
  rename(from: string, to: string): void
  unlink(path: string): void
  exists(path: string): boolean
  /** With all parents; no error when it exists. */
  mkdir(path: string): void
  /** Removes an empty directory. */
  rmdir(path: string): void
  /** Names in a directory, sorted. */
  list(path: string): DirEntry[]
  freeBytes(path: string): number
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

/* ---------------------------------------------------------------- jobs */

/**
 * CPU-heavy, stateless, abortable work (≥ 0.5 ms) off the event loop. `codec`: validate and recompress batches.
 * `maintenance`: recovery scans, index rebuilds. Production runs them in thread pools, the simulator inline.
 */
export interface JobRunner {
  run<Input, Output>(job: Job<Input, Output>, input: Input): Promise<Output>
}

/** A pure function by the name of its module, so that any thread can find it. Input and output are structured-cloned. */
export interface Job<Input, Output> {
  readonly pool: 'codec' | 'maintenance'
  /** `file:` URL of a module whose default export is the function. */
  readonly module: string
  readonly run: (input: Input) => Output
}
