/**
 * What applications import from `millrace`: producer, consumer and admin client, typed topics, and servers that run in the
 * same process, for tests.
 */
interface ScramSecret {
  readonly hash: 'sha256' | 'sha512';
  /** The user's name, escaped for SCRAM. */
  readonly name: string;
  readonly password: string;
}
/** Computes SCRAM's salted password with PBKDF2, which takes milliseconds. */
type SaltPassword = (secret: ScramSecret, salt: Buffer, iterations: number) => Promise<Buffer>;
/** A client's TLS options, and the error that clients and nodes throw for unusable TLS options. */
/** PEM text, the path of a file with PEM or DER in it, or the bytes of such a file. */
type TlsMaterial = string | Uint8Array;
/**
 * The options have the same names and meanings as in Node's `tls.connect`, except that a string may also be a file
 * path. Files are read again for each new connection.
 */
interface TlsOptions {
  /**
   * The trusted certificates: roots, intermediate CAs, or the server's own. Also takes Java's truststores, in
   * PKCS#12 or JKS. Default: the CAs that Node trusts.
   */
  readonly ca?: TlsMaterial | readonly TlsMaterial[] | undefined;
  /** Password of a truststore in `ca`. */
  readonly caPassphrase?: string | undefined;
  /** The client's certificate and its intermediate certificates, for servers that ask for one. */
  readonly cert?: TlsMaterial | undefined;
  /** Private key of `cert`. */
  readonly key?: TlsMaterial | undefined;
  /** Certificate and key in one PKCS#12 or JKS file, instead of `cert` and `key`. Its CAs are not trusted. */
  readonly pfx?: TlsMaterial | undefined;
  /** Passphrase that decrypts `key` or `pfx`. */
  readonly passphrase?: string | undefined;
  /** Password of the key inside `pfx`, if it differs from `passphrase`. */
  readonly keyPassphrase?: string | undefined;
  /** The name that the servers' certificates must have. Default: the host that the client connects to. */
  readonly servername?: string | undefined;
  /** `false` accepts a certificate for any name, if a trusted CA issued it. Default `true`. */
  readonly checkHostname?: boolean | undefined;
  /**
   * Replaces the check of the certificate's name, as in Node's `tls.connect`. A function can't be passed to the background
   * heartbeat thread, so a consumer with this option sends no heartbeats while its own thread is busy.
   */
  readonly checkServerIdentity?: ((name: string, certificate: never) => Error | undefined) | undefined;
  /** `false` accepts any certificate, so anyone can impersonate the server. Use it only in tests. Default `true`. */
  readonly rejectUnauthorized?: boolean | undefined;
  /** Default: Node's, `TLSv1.2`. */
  readonly minVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined;
  /** Default: Node's, `TLSv1.3`. */
  readonly maxVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined;
  /** Ciphers in the notation of OpenSSL. Default: Node's. */
  readonly ciphers?: string | undefined;
}
/** A node's TLS settings for one listener. They are plain values, because they are sent to worker threads. */
/** Where the keys and certificates are, as in Kafka's `ssl.*` keys. Paths are absolute. Null means "not set". */
interface KeyStores {
  /** Path of a PEM, PKCS#12 or JKS file with the node's key and certificates. */
  readonly keystore: string | null;
  readonly keystorePassword: string | null;
  /** PEM text or a path. With `certificateChain`, it replaces `keystore`. */
  readonly key: string | null;
  readonly certificateChain: string | null;
  readonly keyPassword: string | null;
  /** Path of a PEM, PKCS#12 or JKS file with the certificates of the trusted CAs. */
  readonly truststore: string | null;
  readonly truststorePassword: string | null;
  /** PEM text or a path. It replaces `truststore`. */
  readonly trustedCertificates: string | null;
  /** Path of a file with revocation lists. */
  readonly revocations: string | null;
}
type TlsVersion = 'TLSv1.2' | 'TLSv1.3';
interface TlsSettings {
  readonly stores: KeyStores;
  /** With `requested`, a client certificate is optional, but an invalid certificate is rejected. */
  readonly clientAuth: 'required' | 'requested' | 'none';
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
  /** The standard names of the allowed cipher suites. Empty: Node's defaults. */
  readonly cipherSuites: readonly string[];
  /** Whether outgoing connections verify the host name in the peer's certificate. */
  readonly checksHostname: boolean;
}
/** TLS for `Net.listen`. A connection is reported once its handshake is complete. */
interface ListenTls {
  readonly settings: TlsSettings;
  /** Whether a peer may also connect without TLS. */
  readonly isOptional: boolean;
  readonly handshakeTimeoutMs: number;
}
/** The certificates that a node uses on one listener. */
interface Certificates {
  /** The subject of the node's own certificate (RFC 2253). */
  readonly subject: string;
  /** SHA-256 over everything that was loaded, except the private key. */
  readonly fingerprint: string;
  /** Whether the node's certificate may also serve as a client certificate. */
  readonly suitsClients: boolean;
  /** Why the node's certificate is unusable as a server certificate, whatever the client trusts. Null if it is usable. */
  readonly serverProblem: string | null;
  /** The subjects of the truststore's certificates that are not marked as trusted. Listed only if no CA is trusted. */
  readonly untrustedIssuers: readonly string[];
  /** The validity periods of the node's certificate chain, the trusted CAs, and the revocation lists. */
  readonly lifetimes: readonly Lifetime[];
  /** Why the last reload failed, leaving the earlier certificates in use. Null if it succeeded. */
  readonly problem: string | null;
  isFor(host: string): boolean;
  /**
   * Explains why a peer with the same truststore would reject this node's certificate chain, and how to fix it. Returns null if
   * the chain leads to a trusted CA. If there is no truststore, the system's CAs are used.
   */
  readonly chainProblem: () => string | null;
  /** Explains why this truststore would reject every client certificate, and how to fix it. Null if it is usable. */
  readonly truststoreProblem: () => string | null;
}
interface Lifetime {
  readonly kind: 'certificate' | 'authority' | 'revocation list';
  readonly name: string;
  /** The serial number in hex, which tells a renewed CA from the old one. Empty for a revocation list. */
  readonly serial: string;
  /** The start of the validity period, in wall time. */
  readonly fromMs: number;
  readonly untilMs: number;
}
/** The key is a string, not a symbol, so that the type is the same in every copy of this package in an application. */
type Brand<T, Name extends string> = T & {
  readonly '~brand': Name;
};
/** Position of a record in a partition: 0 … 2^53 − 1. −1 stands for "none" where Kafka's protocol says so. */
type Offset = Brand<number, 'Offset'>;
/** Rises by one with every leader of a partition; −1 when unknown. */
type LeaderEpoch = Brand<number, 'LeaderEpoch'>;
/** Id of a broker or controller: 0 … 2^31 − 1, −1 for "none". */
type NodeId = Brand<number, 'NodeId'>;
/** Id of an idempotent producer (KIP-98): 0 … 2^53 − 1, −1 for "none". */
type ProducerId = Brand<number, 'ProducerId'>;
/** Rises when a producer restarts its sequence numbers under the same id: 0 … 2^15 − 1, −1 for "none". */
type ProducerEpoch = Brand<number, 'ProducerEpoch'>;
/** Milliseconds since 1970-01-01 UTC; −1 for "none". Only ever compared with other wall clock times. */
type TimestampMs = Brand<number, 'TimestampMs'>;
/**
 * Makes `instanceof` work between two copies of a class. An application has two copies if it installs two of our
 * packages that bundle the same code, or loads one package with both `import` and `require`. An error from one copy
 * then also counts as an instance of the other copy's class.
 */
/**
 * The key of a static property that holds a class's name. Two classes with the same `KIND` count as copies of one class. A
 * subclass without its own `KIND` uses plain `instanceof`.
 */
declare const KIND: unique symbol;
interface Env {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly rng: Rng;
  readonly entropy: Entropy;
  readonly net: Net;
  readonly disk: Disk;
  readonly jobs: JobRunner;
  /** Derives a SCRAM salted password on another thread. Undefined without threads, as in the simulator. */
  readonly saltPassword?: SaltPassword | undefined;
  readonly host: Host;
  readonly log: Logger$1;
  /** Undefined in an environment without HTTP, such as the simulator. */
  readonly download?: Download | undefined;
  /** The release that connections report to their peers. Undefined in the simulator. */
  readonly softwareVersion?: string | undefined;
}
/** Gets the body of an HTTP resource. It fails on any status but 200, so it follows no redirect. */
type Download = (url: string, limits: {
  readonly bytesMax: number;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}) => Promise<Uint8Array>;
/** Clients need no disk, no job pools and no process control. */
interface ClientEnv extends Pick<Env, 'clock' | 'timers' | 'rng' | 'entropy' | 'net' | 'log' | 'saltPassword' | 'softwareVersion'> {
  /** Creates a `HeartbeatThread`. Undefined if the environment has no other threads, as in the simulator. */
  readonly pulse?: (() => HeartbeatThread) | undefined;
}
/** Sends heartbeats from another thread while this thread is too busy to send them. */
interface HeartbeatThread {
  /** Starts `task`, replacing the previous one. */
  begin(task: HeartbeatTask): void;
  /** Signals that this thread is still responsive. */
  beat(): void;
  end(): void;
}
interface HeartbeatTask {
  readonly endpoint: Endpoint;
  /** The request to send every `intervalMs`. Sending starts once `beat` has not been called for two intervals. */
  readonly frame: Uint8Array;
  readonly intervalMs: number;
  /** If the application's thread is busy for longer than this many ms, it counts as stuck and the heartbeats stop. */
  readonly lastsMs: number;
  /** TLS options for the connection, as returned by `TlsDialler.options`. */
  readonly tls?: TlsOptions | undefined;
  readonly login?: SaslSecret | undefined;
  /** Set if `frame` is a ConsumerGroupHeartbeat. Each response may raise the epoch that the next request must carry. */
  readonly epoch?: SharedEpoch | undefined;
}
/** Heartbeat state in shared memory. Each array holds one number, which only the heartbeat thread writes. */
interface SharedEpoch {
  /** The position of the member epoch in the frame. */
  readonly at: number;
  /** The highest member epoch that the heartbeat thread has received in a response. */
  readonly latest: Int32Array;
  /** A counter that the heartbeat thread increments for each request and each response. */
  readonly activity: Int32Array;
}
/**
 * SASL credentials: Kafka's name of the mechanism, plus the one message to send (PLAIN, OAUTHBEARER) or the inputs for
 * SCRAM.
 */
type SaslSecret = {
  readonly mechanism: string;
} & ({
  readonly message: string;
} | ScramSecret);
interface Clock {
  /** Monotonic time, with the same origin in all threads of a process. Timers, sessions and deadlines use only this. */
  monoMs(): number;
  /** Milliseconds since 1970 UTC. It may jump, so never measure a duration with it. */
  wallMs(): number;
  /** How long this thread has waited for events so far. Absent where work takes no time, as in a simulation. */
  idleMs?(): number;
}
type TimerId = {
  readonly '~brand': 'TimerId';
};
interface Timers {
  /** Runs `callback` once after at least `delayMs`. A pending timer does keep the process alive. */
  after(delayMs: number, callback: () => void): TimerId;
  cancel(timer: TimerId): void;
  /** Runs `callback` at the end of this turn of the event loop, after the I/O callbacks that are already due. */
  endOfTurn(callback: () => void): void;
}
/** Repeatable randomness: jitter, sampling, choice of partition. Never for secrets. */
interface Rng {
  /** 0 … 2^32 − 1 */
  u32(): number;
  /** 0 … limit − 1 */
  below(limit: number): number;
  /** Returns an independent stream: drawing from one does not change the numbers of the other. */
  fork(label: string): Rng;
}
/** Unpredictable bytes for ids and nonces. The simulator seeds them. */
interface Entropy {
  bytes(length: number): Uint8Array<ArrayBuffer>;
}
interface Logger$1 {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
  /** A logger that adds `fields` to every line. */
  child(fields: object): Logger$1;
}
interface Host {
  /** Logs `reason` and stops the process. Use it when continuing would be wrong. */
  halt(reason: string): never;
}
interface Endpoint {
  readonly host: string;
  readonly port: number;
}
interface Net {
  /**
   * Accepts TCP connections. Exactly one handler is called, once: `onReady` with the bound endpoint (port 0 picks a
   * free port), or `onError` with the reason for the failure.
   */
  listen(options: ListenOptions, handlers: ListenHandlers): Closer;
  /** Opens a connection; the outcome arrives as `onOpen` or `onClose`. */
  dial(endpoint: Endpoint, events: ConnEvents): Conn;
  /**
   * Dials with TLS: `onOpen` runs once the server has proved its identity. Undefined in an environment without TLS,
   * such as the simulator.
   * @throws TlsOptionsError when an option can't be used, such as a missing file
   */
  withTls?(options: TlsOptions): TlsDialler;
  /**
   * Loads a node's key stores, and reloads them when their files change. Undefined for clients and in the simulator.
   * @param options with `isAnonymous`, dials never show the node's certificate
   * @throws TlsOptionsError
   */
  withNodeTls?(settings: TlsSettings, options?: {
    readonly isAnonymous: boolean;
  }): NodeTls;
}
interface NodeTls extends Dialler {
  /** Reads the files again, and describes the certificates that are in use. */
  certificates(): Certificates;
}
type Dialler = Pick<Net, 'dial'>;
interface TlsDialler extends Dialler {
  /** Returns the options with file contents in place of file paths. It is the same object until a file changes. */
  options(): TlsOptions;
}
/** If `host` is a name, the listener binds all of its addresses. */
interface ListenOptions extends Endpoint {
  /** Lets several threads listen on the same port (Linux). On other platforms `onError` is called. */
  readonly reusePort?: boolean;
  /**
   * With `reusePort`, set this for the first listener on the port. That listener fails if the port is already in use. The
   * listeners of the other threads then share the port with it.
   */
  readonly isFirst?: boolean;
  /**
   * Binds the port without listening, so connections are refused. `onReady` then means that no other socket listens
   * there. Another process can still start listening later, unless the system chose the port (Linux).
   */
  readonly bindOnly?: boolean;
  /** Only a `Net` that has `withNodeTls` uses this. If the key stores can't be loaded, `onError` is called. */
  readonly tls?: ListenTls | undefined;
}
interface ListenHandlers {
  onReady(bound: Endpoint): void;
  onError(error: NetError): void;
  /** Called for each new connection. Returns the handlers for that connection's events. */
  onConnection(conn: Conn): ConnEvents;
}
interface Closer {
  /** Stops accepting; `done` runs when the port is free again. Established connections stay. */
  close(done?: () => void): void;
}
/** An ordered byte stream in both directions, like TCP. There is no ordering between connections. */
interface Conn {
  readonly local: Endpoint;
  readonly remote: Endpoint;
  /** Set on an accepted TLS connection. `subject` names the peer's verified certificate (RFC 2253); null without one. */
  readonly tls?: {
    readonly subject: string | null;
  } | undefined;
  /** Set if the connection can send bytes straight from files. TLS can't. */
  readonly files?: FileSink | undefined;
  /** Bytes accepted by `write` and not yet taken by the operating system. */
  readonly pendingBytes: number;
  /**
   * Sends the chunks in order, in one system call if possible. `onWritten` runs once the chunks may be reused: after
   * they were sent, or after the connection closed.
   * @returns false if the peer reads too slowly; stop writing until `onDrain`
   */
  write(chunks: readonly Uint8Array[], onWritten?: () => void): boolean;
  /** Stops reading, so that the peer feels backpressure. */
  pause(): void;
  resume(): void;
  /** Sends what is pending, then closes. */
  end(): void;
  /** Closes at once, dropping what is pending. */
  destroy(): void;
}
/** The part of a connection that sends from the page cache, as `sendfile` does. */
interface FileSink {
  /**
   * Call it only while `pendingBytes` is 0. The bytes are not copied, so a later change to the file can still alter what the peer
   * receives: see `PageCache.detach`.
   * @returns how many bytes the operating system took: fewer than `length` if its buffer is full, or after any error. Null if the
   *   connection is closing
   */
  send(file: FileHandle, position: number, length: number): number | null;
  /** While it is corked, the connection sends only full packets. */
  cork(isCorked: boolean): void;
}
interface ConnEvents {
  onOpen?(): void;
  onData(chunk: Buffer): void;
  /**
   * Returns the memory for the next read, so that the rest of a large frame is received in place. Undefined selects the
   * connection's own receive buffer. `onData` gets a view of the part that was filled.
   */
  receiveBuffer?(): Buffer | undefined;
  /** If true, the next read skips `receiveBuffer` and puts up to `RECEIVE_AHEAD_BYTES` in the connection's buffer. */
  receivesAhead?(): boolean;
  onDrain?(): void;
  /**
   * Called exactly once, as the last event of every connection.
   * @param detail a readable explanation, if more is known than the reason
   */
  onClose(reason: CloseReason, detail?: string): void;
}
/**
 * `local`: this side called `end` or `destroy`. `untrusted`: one side rejects the other's certificate or TLS settings,
 * so dialling again doesn't help.
 */
type CloseReason = 'local' | 'eof' | 'reset' | 'refused' | 'unreachable' | 'timeout' | 'untrusted';
declare class NetError extends Error {
  static readonly [KIND] = "NetError";
  readonly name = "NetError";
  /** errno name, such as EADDRINUSE */
  readonly code: string;
  /** The endpoint on which listening failed, if known. */
  readonly endpoint: Endpoint | null;
  constructor(code: string, message: string, endpoint?: Endpoint | null);
  static [Symbol.hasInstance](value: unknown): boolean;
}
type FileId = Brand<number, 'FileId'>;
/** `read` and `write` need an existing file, while `create` creates a missing one. Every mode allows reading. */
type OpenMode = 'read' | 'write' | 'create';
/**
 * Behaves like the operating system: the effect of a call is visible at once, and only durability is asynchronous.
 * Content is durable after `sync` of the file. Names (create, rename, unlink) are durable after `syncDir` of their
 * directory. Failures throw a `DiskError`. Reads and writes may be short.
 */
interface Disk {
  open(path: string, mode: OpenMode): FileId;
  close(file: FileId): void;
  size(file: FileId): number;
  /** Returns the wall time at which the file's content last changed. */
  modifiedMs(file: FileId): number;
  /** Changes `modifiedMs` until the next write. The file must be open for writing. A crash may undo it. */
  setModifiedMs(file: FileId, wallMs: number): void;
  /** @returns bytes read: fewer than asked for at the end of the file, or when the read is short */
  pread(file: FileId, into: Uint8Array, position: number): number;
  /** @returns bytes written, in order over the chunks; may be short */
  pwritev(file: FileId, chunks: readonly Uint8Array[], position: number): number;
  truncate(file: FileId, bytes: number): void;
  /**
   * The file must be open for writing. `done` gets null on success. After an error the content must be treated as lost:
   * never retry a failed sync.
   */
  sync(file: FileId, done: (error: DiskError | null, tookMs?: number) => void): void;
  /** Here and in `sync`, `tookMs` is the disk's own time, without the waits for threads. It is absent if the disk can't tell. */
  syncDir(path: string, done: (error: DiskError | null, tookMs?: number) => void): void;
  /**
   * Like `sync` of a file or `syncDir` of a directory, but blocks the thread. It is only for rare steps of a recovery.
   * A disk that makes nothing durable may leave it out.
   */
  syncNow?(path: string): void;
  /**
   * On Windows, fails with `EBUSY` while `to` or any file under the directory `from` is open. A closed file counts as open until
   * its pending syncs finish.
   */
  rename(from: string, to: string): void;
  unlink(path: string): void;
  exists(path: string): boolean;
  /** Creates the directory and its parents. Does nothing if it exists. */
  mkdir(path: string): void;
  /** Removes an empty directory. */
  rmdir(path: string): void;
  /** Names in a directory, sorted. */
  list(path: string): DirEntry[];
  freeBytes(path: string): number;
  /** The size of the volume that has `path`. Undefined for a disk that has no size, such as a simulated one. */
  readonly totalBytes?: ((path: string) => number) | undefined;
  /** Undefined if no file can be sent by a `FileSink`. */
  readonly pages?: PageCache | undefined;
}
/** Identifies an open file to a `FileSink`. Valid until the next call of a `Disk` method. */
type FileHandle = {
  readonly '~brand': 'FileHandle';
};
/** Lets another thread open a file, and check that it got the same one. */
interface FileAddress {
  readonly path: string;
  /** No other file has this identity while the file is open. */
  readonly identity: string;
}
/** Where a record batch begins in a file, or where the file's batches end. */
interface BatchBoundary {
  readonly position: number;
  readonly offset: Offset;
}
interface VerifyRequest {
  readonly from: BatchBoundary;
  /** No batch may end after this position. */
  readonly endPosition: number;
  readonly leaderEpoch: number;
  /** Each range has as many batches as fit into this size, but at least one. */
  readonly rangeBytes: number;
  /** From 1 to 16. */
  readonly rangesMax: number;
  /** False if it would wait for the disk. It is then skipped during any load, and holds up no other verification. */
  readonly isCached: boolean;
}
/** The operating system's cache of file content, from which a `FileSink` sends. Failures throw a `DiskError`. */
interface PageCache {
  /** Whether a `FileSink` may send this file. False on file systems where `detach` does not work. */
  canSend(file: FileId): boolean;
  handleOf(file: FileId): FileHandle;
  addressOf(file: FileId): FileAddress;
  /** Whether these bytes can be read without waiting for the disk. */
  has(file: FileId, position: number, length: number): boolean;
  /** Reads these bytes into the cache, on another thread. It never fails: the read that follows reports any error. */
  load(file: FileId, position: number, length: number, done: () => void): void;
  /**
   * Verifies record batches on another thread. `done` runs later, and gets the end of each range of intact batches. It never
   * fails: the result ends before the first batch that is unreadable, corrupt, empty, or not the expected one.
   */
  verify(file: FileId, request: VerifyRequest, done: (ends: BatchBoundary[]) => void): void;
  /**
   * A number that changes when a program writes to the file. Unlike the modification time, it can't be set back. It may miss a
   * write through a memory mapping, and one that follows another within milliseconds.
   */
  versionOf(file: FileId): number;
  /** Frees the pages that lie within these bytes, except those not yet on disk. `length` must be positive. */
  drop(file: FileId, position: number, length: number): void;
  /**
   * Call this right before truncating a file to `position`, if a `FileSink` has sent from that file. Sent bytes still refer to
   * the file's cached pages. Without this call, bytes that the peer has not read yet may turn into zeros, or into the data that
   * is appended next. The call may add up to 4 KiB of zeros to the file.
   */
  detach(file: FileId, position: number): void;
}
interface DirEntry {
  readonly name: string;
  readonly kind: 'file' | 'directory';
}
declare class DiskError extends Error {
  static readonly [KIND] = "DiskError";
  readonly name = "DiskError";
  /** errno name: EIO, ENOSPC, ENOENT, EACCES, … */
  readonly code: string;
  readonly path: string;
  constructor(code: string, path: string, operation: string);
  static [Symbol.hasInstance](value: unknown): boolean;
}
/**
 * CPU-heavy, stateless, abortable work (≥ 0.5 ms) off the event loop. `codec`: validate and recompress batches.
 * `maintenance`: recovery scans, index rebuilds. `schemas`: the registry's checks. Production runs them in thread pools,
 * the simulator inline.
 */
interface JobRunner {
  run<Input, Output>(job: Job$1<Input, Output>, input: Input): Promise<Output>;
}
/** A pure function with its module's URL, so that any thread can load it. Input and output are structured-cloned. */
interface Job$1<Input, Output> {
  readonly pool: 'codec' | 'maintenance' | 'schemas';
  /** `file:` URL of a module that has the function as its default export. */
  readonly module: string;
  /** Replaces the time limit of the `schemas` pool. */
  readonly timeoutMs?: number;
  readonly run: (input: Input) => Output | Promise<Output>;
}
/** Formats `host:port` for messages and map keys, with brackets around IPv6. */
export declare function formatEndpoint({ host, port }: Endpoint): string;
declare class FileRange {
  readonly disk: Disk;
  /** Valid between `beginUse` and `endUse`. */
  file: FileId;
  readonly position: number;
  readonly length: number;
  /**
   * The in-memory copy that `keep` made. Internal, but not private: a private field would make this class's published types
   * incompatible between two client packages.
   */
  kept: Buffer | 'lost' | null;
  /** Runs in `keep`, before the file changes. Set while another thread has borrowed the range. */
  onKept: (() => void) | null;
  constructor(disk: Disk, file: FileId, position: number, length: number);
  /** False once `keep` was called. Only `bytes` may be used then. */
  get isInFile(): boolean;
  /** Copies the bytes into memory. Call it before the file is truncated or closed. */
  keep(): void;
  /**
   * Call this before using `file` or `bytes`, and `endUse` in the same callback. It matters if another thread owns the file.
   * @returns false if the range can't be used now. `onReady` runs when it is worth trying again.
   */
  beginUse(_onReady: () => void): boolean;
  endUse(): void;
  /** Reads a part of the file into the page cache, as `PageCache.load` does. It ends the use of `file`. */
  load(position: number, length: number, done: () => void): void;
  /** @returns the bytes in `[start, end)` of the range, which never change; null if they can't be read */
  bytes(start: number, end: number): Buffer | null;
}
/** A part of an encoded message. */
type Chunk = Uint8Array | FileRange;
/** A partition, named by its topic and its number. */
interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}
/** `topic-partition`, as Kafka writes it. */
export declare function partitionName({ topic, partition }: TopicPartition): string;
/** The rule for one option. It accepts at least the type `Value`. */
interface Option<Value, Default = never> {
  /** Each of these completes the sentence "NAME must be …". */
  readonly expected: readonly string[];
  readonly accepts: (value: unknown) => boolean;
  readonly default?: Default;
  readonly isRequired?: true;
  readonly showsValue?: boolean;
  readonly min?: number;
  readonly max?: number;
  readonly table?: AnyOptionTable;
  readonly item?: AnyOption;
  readonly alternatives?: readonly AnyOption[];
  /** Never set. It makes the compiler compare `Value` with the interface. */
  readonly takes?: (value: Value) => void;
}
type AnyOption = Option<never, unknown>;
type AnyOptionTable = Readonly<Record<string, AnyOption>>;
/** The options that have a default in `Table`, each with its given value or its default. */
type OptionValues<Table, Options> = { readonly [Name in keyof Table & keyof Options as Table[Name] extends {
  readonly default: unknown;
} ? Name : never]: Exclude<Options[Name], undefined> | (Table[Name] extends {
  readonly default: null;
} ? null : never); };
type Uuid = Brand<string, 'Uuid'>;
/** Names the topics and groups that belong to the workers of a share group. */
/** The consumer group in which workers read the retry topics that are named after a delay. */
export declare function retryGroup(group: string): string;
type VersionsText = `${number}+` | `${number}-${number}` | `${number}`;
/** Inclusive; empty when `min > max`. */
interface VersionRange {
  readonly min: number;
  readonly max: number;
}
type ScalarKind = 'bool' | 'int8' | 'int16' | 'uint16' | 'int32' | 'int64' | 'clampedInt64' | 'float64' | 'string' | 'uuid' | 'bytes' | 'records';
type TypeSpec = {
  readonly kind: ScalarKind;
} | {
  readonly kind: 'array';
  readonly element: TypeSpec;
} | {
  readonly kind: 'struct';
  readonly fields: readonly FieldSpec[];
};
/** The resolved definition of a field, used by the codecs and the schema lock file. */
interface FieldSpec {
  readonly name: string;
  readonly type: TypeSpec;
  readonly versions: VersionRange;
  readonly nullable: VersionRange;
  /** Number of a tagged field; null for a plain one. */
  readonly tag: number | null;
  readonly ignorable: boolean;
  readonly nativeOnly: boolean;
  /** Whether a value to be encoded may omit the field. */
  readonly optional: boolean;
  /** The field's index in the array that represents its struct on the native wire. */
  readonly position: number;
  /** The value of an absent field. It is null for structs; a non-nullable struct uses the defaults of its fields. */
  readonly default: DefaultValue;
}
type DefaultValue = number | string | boolean | null | readonly [];
interface FieldOptions<Value> {
  /** Versions that have the field; all when left out. */
  readonly versions?: VersionsText;
  /** The versions in which the field may be null. */
  readonly nullable?: VersionsText;
  /** The value of an absent field. If a default is given, a value to be encoded may omit the field. */
  readonly default?: Value | null;
  /** A tagged field: written only when it differs from its default. Flexible versions only. */
  readonly tag?: number;
  /** If true, encoding in a version that lacks the field drops the value instead of failing. */
  readonly ignorable?: boolean;
  /** The field never travels on Kafka's wire. */
  readonly nativeOnly?: true;
  /**
   * The field's index in the native protocol. By default, fields are numbered in declaration order. Set this when you declare a
   * new field between fields that have already been released, so that those keep their indexes.
   */
  readonly position?: number;
}
declare const types: unique symbol;
/** A declared field. `Value` is what decoding yields, `Input` what encoding accepts. */
interface Field$1<Value, Input, Optional extends boolean> {
  readonly type: TypeSpec;
  readonly options: FieldOptions<unknown>;
  readonly [types]?: {
    readonly value: Value;
    readonly input: Input;
    readonly optional: Optional;
  };
}
type AnyField = Field$1<unknown, unknown, boolean>;
type Fields = Readonly<Record<string, AnyField>>;
/** Shows a computed object type as one flat object. */
type Simplify<T> = { [K in keyof T]: T[K]; } & {};
type TypesOf<F extends AnyField> = NonNullable<F[typeof types]>;
type OptionalKeys<F extends Fields> = { [K in keyof F]: TypesOf<F[K]>['optional'] extends true ? K : never; }[keyof F];
/** A decoded struct: every field is there. */
type ValueOf$1<F extends Fields> = { -readonly [K in keyof F]: TypesOf<F[K]>['value']; } & {};
/** A struct to encode: fields with a default may be left out. */
type InputOf<F extends Fields> = Simplify<{ readonly [K in Exclude<keyof F, OptionalKeys<F>>]: TypesOf<F[K]>['input']; } & { readonly [K in OptionalKeys<F>]?: TypesOf<F[K]>['input'] | undefined; }>;
type Operation = 'Read' | 'Write' | 'Create' | 'Delete' | 'Alter' | 'Describe' | 'ClusterAction' | 'DescribeConfigs' | 'AlterConfigs' | 'IdempotentWrite';
interface AclAction {
  readonly operation: Operation;
  readonly type: 'cluster' | 'topic' | 'group' | 'transactional-id';
  /** Null if the request lists all resources of the type. `PermissionRules.visible` then filters the response. */
  readonly name: string | null;
  /** Set if the request gives a topic's id. The native wire can carry both a name and an id: check both. */
  readonly topicId?: Uuid | undefined;
  /** An alternative permission that also suffices. If its name is null, access to any resource of its type is enough. */
  readonly orElse?: AclAction;
  /** The authorization error code, if Kafka doesn't use the usual one for the resource's type. */
  readonly errorCode?: number;
}
/** Which part of a node serves an API, and how a request is divided if several parts must handle it. */
/** The part of a node that handles an API, for each kind of listener. A listener that is left out does not serve it. */
interface ServedBy {
  readonly broker?:
  /** The shard that received the request. Its handler may ask other shards, as that of Fetch does. */
  'any-shard' |
  /** The shards that own the named partitions. Needs `route.partitions` or `route.splitByShard`, and `route.merge`. */
  'partition-shard' |
  /** Every shard handles the request for the state that it owns. Needs `route.merge`. */
  'every-shard' |
  /**
   * The request goes to the group coordinators that `route.key` or `route.split` selects. If the API declares neither, it goes
   * to every group coordinator on this broker.
   */
  'group-coordinator' |
  /** The transaction coordinators, selected by transactional id in the same way as group coordinators. */
  'transaction-coordinator' |
  /** The broker forwards the request unchanged. */
  'active-controller';
  readonly controller?:
  /** The controller that received the request. */
  'any-controller' |
  /** The controller's replica of the metadata log. */
  'quorum' |
  /** The active controller, which has the newest metadata. Other controllers return NOT_CONTROLLER. */
  'active-controller';
}
/** Kinds of ports: brokers serve clients and each other, controllers serve the quorum and the brokers. */
type ListenerType = keyof ServedBy;
interface Rejection {
  readonly errorCode: number;
  /** Human-readable text. Many responses have no field for it. */
  readonly errorMessage: string | null;
}
interface RequestArrival {
  readonly version: number;
  readonly listener: ListenerType;
}
/** Overrides of the limits on a request's list entries; see `entry-budget.ts`. */
interface EntryLimits {
  readonly max?: number;
  /**
   * The number of list entries that a request may have depends on its size in bytes. This factor multiplies that
   * number. Default 1.
   */
  readonly share?: number;
}
declare const bodies: unique symbol;
interface Api<Name extends string = string, Bodies = unknown, By extends ServedBy = ServedBy> {
  readonly key: number;
  readonly name: Name;
  readonly servedBy: By;
  readonly versions: VersionRange;
  readonly flexible: VersionRange;
  readonly served: VersionRange;
  readonly advertised: VersionRange;
  readonly clientThrottlesFrom: number;
  readonly entries: EntryLimits;
  readonly isFrequent: boolean;
  readonly request: readonly FieldSpec[];
  readonly response: readonly FieldSpec[];
  readonly route: object;
  readonly permissions: object;
  readonly resources: (request: never, arrival: RequestArrival) => AclAction[];
  readonly refuse: (request: never, rejection: Rejection) => unknown;
  readonly [bodies]?: Bodies;
}
interface MessageTypes<Request extends Fields, Response extends Fields> {
  readonly request: ValueOf$1<Request>;
  readonly requestInput: InputOf<Request>;
  readonly response: ValueOf$1<Response>;
  readonly responseInput: InputOf<Response>;
}
type Bodies<A extends Api> = NonNullable<A[typeof bodies]>;
type Body<A extends Api, K extends string> = Bodies<A> extends { readonly [P in K]: infer T; } ? T : never;
/** A decoded response: every field is there. */
type ResponseBody<A extends Api> = Body<A, 'response'>;
/** A request to encode: fields with a default may be left out. */
type RequestInput<A extends Api> = Body<A, 'requestInput'>;
declare const apis: {
  readonly Produce: Api<"Produce", MessageTypes<{
    transactionalId: Field$1<string | null, string | null, true>;
    acks: Field$1<number, number, false>;
    timeoutMs: Field$1<number, number, false>;
    topicData: Field$1<{
      name: string;
      topicId: Uuid;
      partitionData: {
        index: number;
        records: Buffer<ArrayBufferLike> | null;
      }[];
    }[], readonly {
      readonly name?: string | undefined;
      readonly partitionData: readonly {
        readonly index: number;
        readonly records: Uint8Array<ArrayBufferLike> | null;
      }[];
      readonly topicId?: Uuid | undefined;
    }[], false>;
  }, {
    responses: Field$1<{
      name: string;
      topicId: Uuid;
      partitionResponses: {
        index: number;
        errorCode: number;
        baseOffset: Offset;
        logAppendTimeMs: TimestampMs;
        logStartOffset: Offset;
        recordErrors: {
          batchIndex: number;
          batchIndexErrorMessage: string | null;
        }[];
        errorMessage: string | null;
        currentLeader: {
          leaderId: NodeId;
          leaderEpoch: LeaderEpoch;
        };
        shardPort: number;
      }[];
    }[], readonly {
      readonly name?: string | undefined;
      readonly partitionResponses: readonly {
        readonly baseOffset: Offset;
        readonly currentLeader?: {
          readonly leaderEpoch?: LeaderEpoch | undefined;
          readonly leaderId?: NodeId | undefined;
        } | undefined;
        readonly errorCode: number;
        readonly errorMessage?: string | null | undefined;
        readonly index: number;
        readonly logAppendTimeMs?: TimestampMs | undefined;
        readonly logStartOffset?: Offset | undefined;
        readonly recordErrors?: readonly {
          readonly batchIndex: number;
          readonly batchIndexErrorMessage?: string | null | undefined;
        }[] | undefined;
        readonly shardPort?: number | undefined;
      }[];
      readonly topicId?: Uuid | undefined;
    }[], false>;
    throttleTimeMs: Field$1<number, number, true>;
    nodeEndpoints: Field$1<{
      nodeId: NodeId;
      host: string;
      port: number;
      rack: string | null;
    }[], readonly {
      readonly host: string;
      readonly nodeId: NodeId;
      readonly port: number;
      readonly rack?: string | null | undefined;
    }[], true>;
  }>, {
    readonly broker: "partition-shard";
  }>;
  readonly Fetch: Api<"Fetch", MessageTypes<{
    foundedAtMs: Field$1<number, number, true>;
    existedAtMs: Field$1<number, number, true>;
    voterDirectoryIds: Field$1<Uuid[], readonly Uuid[], true>;
    clusterId: Field$1<string | null, string | null, true>;
    replicaId: Field$1<NodeId, NodeId, true>;
    replicaState: Field$1<{
      replicaId: NodeId;
      replicaEpoch: number;
    }, {
      readonly replicaEpoch?: number | undefined;
      readonly replicaId?: NodeId | undefined;
    }, true>;
    maxWaitMs: Field$1<number, number, false>;
    minBytes: Field$1<number, number, false>;
    maxBytes: Field$1<number, number, true>;
    isolationLevel: Field$1<number, number, true>;
    sessionId: Field$1<number, number, true>;
    sessionEpoch: Field$1<number, number, true>;
    topics: Field$1<{
      topic: string;
      topicId: Uuid;
      partitions: {
        partition: number;
        currentLeaderEpoch: LeaderEpoch;
        fetchOffset: Offset;
        lastFetchedEpoch: LeaderEpoch;
        logStartOffset: Offset;
        partitionMaxBytes: number;
        replicaDirectoryId: Uuid;
        highWatermark: Offset;
        fetchId: number;
        writtenEndOffset: Offset;
        hasReaders: boolean;
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly currentLeaderEpoch?: LeaderEpoch | undefined;
        readonly fetchId?: number | undefined;
        readonly fetchOffset: Offset;
        readonly hasReaders?: boolean | undefined;
        readonly highWatermark?: Offset | undefined;
        readonly lastFetchedEpoch?: LeaderEpoch | undefined;
        readonly logStartOffset?: Offset | undefined;
        readonly partition: number;
        readonly partitionMaxBytes: number;
        readonly replicaDirectoryId?: Uuid | undefined;
        readonly writtenEndOffset?: Offset | undefined;
      }[];
      readonly topic?: string | undefined;
      readonly topicId?: Uuid | undefined;
    }[], false>;
    forgottenTopicsData: Field$1<{
      topic: string;
      topicId: Uuid;
      partitions: number[];
    }[], readonly {
      readonly partitions: readonly number[];
      readonly topic?: string | undefined;
      readonly topicId?: Uuid | undefined;
    }[], true>;
    rackId: Field$1<string, string, true>;
    readableFeatureLevel: Field$1<number, number, true>;
    flushReports: Field$1<{
      topicId: Uuid;
      partition: number;
      leaderEpoch: LeaderEpoch;
      fetchId: number;
      fetchOffset: Offset;
    }[], readonly {
      readonly fetchId: number;
      readonly fetchOffset: Offset;
      readonly leaderEpoch: LeaderEpoch;
      readonly partition: number;
      readonly topicId: Uuid;
    }[], true>;
    heldFeatureLevel: Field$1<number, number, true>;
    takesReaders: Field$1<boolean, boolean, true>;
    reachesController: Field$1<boolean, boolean, true>;
    wallClockMs: Field$1<number, number, true>;
    committed: Field$1<{
      endOffset: Offset;
      epoch: number;
      epochStartedAtMs: number;
      knownInEpoch: number;
    }, {
      readonly endOffset?: Offset | undefined;
      readonly epoch?: number | undefined;
      readonly epochStartedAtMs?: number | undefined;
      readonly knownInEpoch?: number | undefined;
    }, true>;
    shardPort: Field$1<number, number, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    sessionId: Field$1<number, number, true>;
    responses: Field$1<{
      topic: string;
      topicId: Uuid;
      partitions: {
        fetchId: number;
        shardPort: number;
        droppedTombstonesEnd: Offset;
        takesFlushReports: boolean;
        isTiered: boolean;
        hasComparedDeleted: boolean;
        corruptEndOffset: Offset;
        arrivedMs: number;
        tombstonesStartOffset: Offset;
        producers: {
          producerId: ProducerId;
          producerEpoch: ProducerEpoch;
          coordinatorEpoch: number;
          idleMs: number;
          batches: {
            lastSequence: number;
            lastOffset: Offset;
            offsetDelta: number;
            timestamp: TimestampMs;
          }[];
        }[] | null;
        hasMissedNothing: boolean;
        partitionIndex: number;
        errorCode: number;
        highWatermark: Offset;
        lastStableOffset: Offset;
        logStartOffset: Offset;
        divergingEpoch: {
          epoch: LeaderEpoch;
          endOffset: Offset;
        };
        currentLeader: {
          leaderId: NodeId;
          leaderEpoch: LeaderEpoch;
        };
        snapshotId: {
          endOffset: Offset;
          epoch: LeaderEpoch;
        };
        abortedTransactions: {
          producerId: ProducerId;
          firstOffset: Offset;
        }[] | null;
        preferredReadReplica: NodeId;
        records: Buffer<ArrayBufferLike> | null;
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly abortedTransactions?: readonly {
          readonly firstOffset: Offset;
          readonly producerId: number;
        }[] | null | undefined;
        readonly arrivedMs?: number | undefined;
        readonly corruptEndOffset?: Offset | undefined;
        readonly currentLeader?: {
          readonly leaderEpoch?: LeaderEpoch | undefined;
          readonly leaderId?: NodeId | undefined;
        } | undefined;
        readonly divergingEpoch?: {
          readonly endOffset?: Offset | undefined;
          readonly epoch?: LeaderEpoch | undefined;
        } | undefined;
        readonly droppedTombstonesEnd?: Offset | undefined;
        readonly errorCode: number;
        readonly fetchId?: number | undefined;
        readonly hasComparedDeleted?: boolean | undefined;
        readonly hasMissedNothing?: boolean | undefined;
        readonly highWatermark: Offset;
        readonly isTiered?: boolean | undefined;
        readonly lastStableOffset?: Offset | undefined;
        readonly logStartOffset?: Offset | undefined;
        readonly partitionIndex: number;
        readonly preferredReadReplica?: NodeId | undefined;
        readonly producers?: readonly {
          readonly batches: readonly {
            readonly lastOffset: Offset;
            readonly lastSequence: number;
            readonly offsetDelta: number;
            readonly timestamp: TimestampMs;
          }[];
          readonly coordinatorEpoch: number;
          readonly idleMs: number;
          readonly producerEpoch: number;
          readonly producerId: number;
        }[] | null | undefined;
        readonly records: Chunk | null;
        readonly shardPort?: number | undefined;
        readonly snapshotId?: {
          readonly endOffset?: Offset | undefined;
          readonly epoch?: LeaderEpoch | undefined;
        } | undefined;
        readonly takesFlushReports?: boolean | undefined;
        readonly tombstonesStartOffset?: Offset | undefined;
      }[];
      readonly topic?: string | undefined;
      readonly topicId?: Uuid | undefined;
    }[], false>;
    nodeEndpoints: Field$1<{
      nodeId: NodeId;
      host: string;
      port: number;
      rack: string | null;
    }[], readonly {
      readonly host: string;
      readonly nodeId: NodeId;
      readonly port: number;
      readonly rack?: string | null | undefined;
    }[], true>;
  }>, {
    readonly broker: "any-shard";
    readonly controller: "quorum";
  }>;
  readonly ListOffsets: Api<"ListOffsets", MessageTypes<{
    replicaId: Field$1<NodeId, NodeId, true>;
    isolationLevel: Field$1<number, number, true>;
    topics: Field$1<{
      name: string;
      partitions: {
        partitionIndex: number;
        currentLeaderEpoch: LeaderEpoch;
        timestamp: TimestampMs;
        maxNumOffsets: number;
        skippedFrom: Offset[];
      }[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly currentLeaderEpoch?: LeaderEpoch | undefined;
        readonly maxNumOffsets?: number | undefined;
        readonly partitionIndex: number;
        readonly skippedFrom?: readonly Offset[] | undefined;
        readonly timestamp: TimestampMs;
      }[];
    }[], false>;
    timeoutMs: Field$1<number, number, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    topics: Field$1<{
      name: string;
      partitions: {
        partitionIndex: number;
        errorCode: number;
        oldStyleOffsets: Offset[];
        timestamp: TimestampMs;
        offset: Offset;
        leaderEpoch: LeaderEpoch;
        skipped: {
          count: number;
          nextOffset: Offset;
        }[];
      }[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly errorCode: number;
        readonly leaderEpoch?: LeaderEpoch | undefined;
        readonly offset?: Offset | undefined;
        readonly oldStyleOffsets?: readonly Offset[] | undefined;
        readonly partitionIndex: number;
        readonly skipped?: readonly {
          readonly count: number;
          readonly nextOffset: Offset;
        }[] | undefined;
        readonly timestamp?: TimestampMs | undefined;
      }[];
    }[], false>;
  }>, {
    readonly broker: "partition-shard";
  }>;
  readonly Metadata: Api<"Metadata", MessageTypes<{
    topics: Field$1<{
      topicId: Uuid;
      name: string | null;
    }[] | null, readonly {
      readonly name: string | null;
      readonly topicId?: Uuid | undefined;
    }[] | null, false>;
    allowAutoTopicCreation: Field$1<boolean, boolean, true>;
    includeClusterAuthorizedOperations: Field$1<boolean, boolean, true>;
    includeTopicAuthorizedOperations: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    brokers: Field$1<{
      nodeId: NodeId;
      host: string;
      port: number;
      rack: string | null;
    }[], readonly {
      readonly host: string;
      readonly nodeId: NodeId;
      readonly port: number;
      readonly rack?: string | null | undefined;
    }[], false>;
    clusterId: Field$1<string | null, string | null, true>;
    controllerId: Field$1<NodeId, NodeId, true>;
    topics: Field$1<{
      errorCode: number;
      name: string | null;
      topicId: Uuid;
      isInternal: boolean;
      partitions: {
        errorCode: number;
        partitionIndex: number;
        leaderId: NodeId;
        leaderEpoch: LeaderEpoch;
        replicaNodes: NodeId[];
        isrNodes: NodeId[];
        offlineReplicas: NodeId[];
        shardPort: number;
      }[];
      topicAuthorizedOperations: number;
    }[], readonly {
      readonly errorCode: number;
      readonly isInternal?: boolean | undefined;
      readonly name: string | null;
      readonly partitions: readonly {
        readonly errorCode: number;
        readonly isrNodes: readonly NodeId[];
        readonly leaderEpoch?: LeaderEpoch | undefined;
        readonly leaderId: NodeId;
        readonly offlineReplicas?: readonly NodeId[] | undefined;
        readonly partitionIndex: number;
        readonly replicaNodes: readonly NodeId[];
        readonly shardPort?: number | undefined;
      }[];
      readonly topicAuthorizedOperations?: number | undefined;
      readonly topicId?: Uuid | undefined;
    }[], false>;
    clusterAuthorizedOperations: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    shardPortsHaveTls: Field$1<boolean, boolean, true>;
  }>, {
    readonly broker: "any-shard";
  }>;
  readonly OffsetCommit: Api<"OffsetCommit", MessageTypes<{
    groupId: Field$1<string, string, false>;
    generationIdOrMemberEpoch: Field$1<number, number, true>;
    memberId: Field$1<string, string, true>;
    groupInstanceId: Field$1<string | null, string | null, true>;
    retentionTimeMs: Field$1<number, number, true>;
    topics: Field$1<{
      name: string;
      topicId: Uuid;
      partitions: {
        partitionIndex: number;
        committedOffset: Offset;
        committedLeaderEpoch: LeaderEpoch;
        commitTimestamp: TimestampMs;
        committedMetadata: string | null;
      }[];
    }[], readonly {
      readonly name?: string | undefined;
      readonly partitions: readonly {
        readonly commitTimestamp?: TimestampMs | undefined;
        readonly committedLeaderEpoch?: LeaderEpoch | undefined;
        readonly committedMetadata: string | null;
        readonly committedOffset: Offset;
        readonly partitionIndex: number;
      }[];
      readonly topicId?: Uuid | undefined;
    }[], false>;
    isRestore: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    topics: Field$1<{
      name: string;
      topicId: Uuid;
      partitions: {
        partitionIndex: number;
        errorCode: number;
      }[];
    }[], readonly {
      readonly name?: string | undefined;
      readonly partitions: readonly {
        readonly errorCode: number;
        readonly partitionIndex: number;
      }[];
      readonly topicId?: Uuid | undefined;
    }[], false>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly OffsetFetch: Api<"OffsetFetch", MessageTypes<{
    groupId: Field$1<string, string, true>;
    topics: Field$1<{
      name: string;
      partitionIndexes: number[];
    }[] | null, readonly {
      readonly name: string;
      readonly partitionIndexes: readonly number[];
    }[] | null, true>;
    groups: Field$1<{
      groupId: string;
      memberId: string | null;
      memberEpoch: number;
      topics: {
        name: string;
        topicId: Uuid;
        partitionIndexes: number[];
      }[] | null;
    }[], readonly {
      readonly groupId: string;
      readonly memberEpoch?: number | undefined;
      readonly memberId?: string | null | undefined;
      readonly topics: readonly {
        readonly name?: string | undefined;
        readonly partitionIndexes: readonly number[];
        readonly topicId?: Uuid | undefined;
      }[] | null;
    }[], true>;
    requireStable: Field$1<boolean, boolean, true>;
    includeUncommitted: Field$1<boolean, boolean, true>;
    includeExpired: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    topics: Field$1<{
      name: string;
      partitions: {
        partitionIndex: number;
        committedOffset: Offset;
        committedLeaderEpoch: LeaderEpoch;
        metadata: string | null;
        errorCode: number;
      }[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly committedLeaderEpoch?: LeaderEpoch | undefined;
        readonly committedOffset: Offset;
        readonly errorCode: number;
        readonly metadata: string | null;
        readonly partitionIndex: number;
      }[];
    }[], true>;
    errorCode: Field$1<number, number, true>;
    groups: Field$1<{
      groupId: string;
      topics: {
        name: string;
        topicId: Uuid;
        partitions: {
          partitionIndex: number;
          committedOffset: Offset;
          committedLeaderEpoch: LeaderEpoch;
          metadata: string | null;
          errorCode: number;
          isUncommitted: boolean;
        }[];
      }[];
      errorCode: number;
    }[], readonly {
      readonly errorCode?: number | undefined;
      readonly groupId: string;
      readonly topics: readonly {
        readonly name?: string | undefined;
        readonly partitions: readonly {
          readonly committedLeaderEpoch?: LeaderEpoch | undefined;
          readonly committedOffset: Offset;
          readonly errorCode: number;
          readonly isUncommitted?: boolean | undefined;
          readonly metadata: string | null;
          readonly partitionIndex: number;
        }[];
        readonly topicId?: Uuid | undefined;
      }[];
    }[], true>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly FindCoordinator: Api<"FindCoordinator", MessageTypes<{
    key: Field$1<string, string, true>;
    keyType: Field$1<number, number, true>;
    coordinatorKeys: Field$1<string[], readonly string[], true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    nodeId: Field$1<NodeId, NodeId, true>;
    host: Field$1<string, string, true>;
    port: Field$1<number, number, true>;
    coordinators: Field$1<{
      key: string;
      nodeId: NodeId;
      host: string;
      port: number;
      errorCode: number;
      errorMessage: string | null;
    }[], readonly {
      readonly errorCode: number;
      readonly errorMessage?: string | null | undefined;
      readonly host: string;
      readonly key: string;
      readonly nodeId: NodeId;
      readonly port: number;
    }[], true>;
  }>, {
    readonly broker: "any-shard";
  }>;
  readonly JoinGroup: Api<"JoinGroup", MessageTypes<{
    groupId: Field$1<string, string, false>;
    sessionTimeoutMs: Field$1<number, number, false>;
    rebalanceTimeoutMs: Field$1<number, number, true>;
    memberId: Field$1<string, string, false>;
    groupInstanceId: Field$1<string | null, string | null, true>;
    protocolType: Field$1<string, string, false>;
    protocols: Field$1<{
      name: string;
      metadata: Buffer<ArrayBufferLike>;
    }[], readonly {
      readonly metadata: Uint8Array<ArrayBufferLike>;
      readonly name: string;
    }[], false>;
    reason: Field$1<string | null, string | null, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, false>;
    generationId: Field$1<number, number, true>;
    protocolType: Field$1<string | null, string | null, true>;
    protocolName: Field$1<string | null, string | null, false>;
    leader: Field$1<string, string, false>;
    skipAssignment: Field$1<boolean, boolean, true>;
    memberId: Field$1<string, string, false>;
    members: Field$1<{
      memberId: string;
      groupInstanceId: string | null;
      metadata: Buffer<ArrayBufferLike>;
    }[], readonly {
      readonly groupInstanceId?: string | null | undefined;
      readonly memberId: string;
      readonly metadata: Uint8Array<ArrayBufferLike>;
    }[], false>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly Heartbeat: Api<"Heartbeat", MessageTypes<{
    groupId: Field$1<string, string, false>;
    generationId: Field$1<number, number, false>;
    memberId: Field$1<string, string, false>;
    groupInstanceId: Field$1<string | null, string | null, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, false>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly LeaveGroup: Api<"LeaveGroup", MessageTypes<{
    groupId: Field$1<string, string, false>;
    memberId: Field$1<string, string, true>;
    members: Field$1<{
      memberId: string;
      groupInstanceId: string | null;
      reason: string | null;
    }[], readonly {
      readonly groupInstanceId?: string | null | undefined;
      readonly memberId: string;
      readonly reason?: string | null | undefined;
    }[], true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, false>;
    members: Field$1<{
      memberId: string;
      groupInstanceId: string | null;
      errorCode: number;
    }[], readonly {
      readonly errorCode: number;
      readonly groupInstanceId: string | null;
      readonly memberId: string;
    }[], true>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly SyncGroup: Api<"SyncGroup", MessageTypes<{
    groupId: Field$1<string, string, false>;
    generationId: Field$1<number, number, false>;
    memberId: Field$1<string, string, false>;
    groupInstanceId: Field$1<string | null, string | null, true>;
    protocolType: Field$1<string | null, string | null, true>;
    protocolName: Field$1<string | null, string | null, true>;
    assignments: Field$1<{
      memberId: string;
      assignment: Buffer<ArrayBufferLike>;
    }[], readonly {
      readonly assignment: Uint8Array<ArrayBufferLike>;
      readonly memberId: string;
    }[], false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, false>;
    protocolType: Field$1<string | null, string | null, true>;
    protocolName: Field$1<string | null, string | null, true>;
    assignment: Field$1<Buffer<ArrayBufferLike>, Uint8Array<ArrayBufferLike>, false>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly DescribeGroups: Api<"DescribeGroups", MessageTypes<{
    groups: Field$1<string[], readonly string[], false>;
    includeAuthorizedOperations: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    groups: Field$1<{
      errorCode: number;
      errorMessage: string | null;
      groupId: string;
      groupState: string;
      protocolType: string;
      protocolData: string;
      members: {
        memberId: string;
        groupInstanceId: string | null;
        clientId: string;
        clientHost: string;
        memberMetadata: Buffer<ArrayBufferLike>;
        memberAssignment: Buffer<ArrayBufferLike>;
      }[];
      authorizedOperations: number;
    }[], readonly {
      readonly authorizedOperations?: number | undefined;
      readonly errorCode: number;
      readonly errorMessage?: string | null | undefined;
      readonly groupId: string;
      readonly groupState: string;
      readonly members: readonly {
        readonly clientHost: string;
        readonly clientId: string;
        readonly groupInstanceId?: string | null | undefined;
        readonly memberAssignment: Uint8Array<ArrayBufferLike>;
        readonly memberId: string;
        readonly memberMetadata: Uint8Array<ArrayBufferLike>;
      }[];
      readonly protocolData: string;
      readonly protocolType: string;
    }[], false>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly ListGroups: Api<"ListGroups", MessageTypes<{
    statesFilter: Field$1<string[], readonly string[], true>;
    typesFilter: Field$1<string[], readonly string[], true>;
    shareQuery: Field$1<{
      coordinators: number[];
      topics: {
        name: string;
        topicId: Uuid;
        partitions: number[];
      }[];
    } | null, {
      readonly coordinators: readonly number[];
      readonly topics: readonly {
        readonly name: string;
        readonly partitions: readonly number[];
        readonly topicId: Uuid;
      }[];
    } | null, true>;
    includeExpired: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, false>;
    groups: Field$1<{
      groupId: string;
      protocolType: string;
      groupState: string;
      groupType: string;
    }[], readonly {
      readonly groupId: string;
      readonly groupState?: string | undefined;
      readonly groupType?: string | undefined;
      readonly protocolType: string;
    }[], false>;
    shareStarts: Field$1<{
      topicId: Uuid;
      partition: number;
      groupId: string;
      offset: Offset;
    }[] | null, readonly {
      readonly groupId: string;
      readonly offset: Offset;
      readonly partition: number;
      readonly topicId: Uuid;
    }[] | null, true>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly SaslHandshake: Api<"SaslHandshake", MessageTypes<{
    mechanism: Field$1<string, string, false>;
  }, {
    errorCode: Field$1<number, number, false>;
    mechanisms: Field$1<string[], readonly string[], false>;
  }>, {
    readonly broker: "any-shard";
    readonly controller: "any-controller";
  }>;
  readonly ApiVersions: Api<"ApiVersions", MessageTypes<{
    clientSoftwareName: Field$1<string, string, true>;
    clientSoftwareVersion: Field$1<string, string, true>;
    clusterId: Field$1<string | null, string | null, true>;
    nodeId: Field$1<NodeId, NodeId, true>;
  }, {
    errorCode: Field$1<number, number, true>;
    apiKeys: Field$1<{
      apiKey: number;
      minVersion: number;
      maxVersion: number;
    }[], readonly {
      readonly apiKey: number;
      readonly maxVersion: number;
      readonly minVersion: number;
    }[], false>;
    throttleTimeMs: Field$1<number, number, true>;
    supportedFeatures: Field$1<{
      name: string;
      minVersion: number;
      maxVersion: number;
    }[], readonly {
      readonly maxVersion: number;
      readonly minVersion: number;
      readonly name: string;
    }[], true>;
    finalizedFeaturesEpoch: Field$1<number, number, true>;
    finalizedFeatures: Field$1<{
      name: string;
      maxVersionLevel: number;
      minVersionLevel: number;
    }[], readonly {
      readonly maxVersionLevel: number;
      readonly minVersionLevel: number;
      readonly name: string;
    }[], true>;
    zkMigrationReady: Field$1<boolean, boolean, true>;
    nativeWire: Field$1<number, number, true>;
  }>, {
    readonly broker: "any-shard";
    readonly controller: "any-controller";
  }>;
  readonly CreateTopics: Api<"CreateTopics", MessageTypes<{
    topics: Field$1<{
      name: string;
      numPartitions: number;
      replicationFactor: number;
      assignments: {
        partitionIndex: number;
        brokerIds: NodeId[];
      }[];
      configs: {
        name: string;
        value: string | null;
      }[];
    }[], readonly {
      readonly assignments?: readonly {
        readonly brokerIds: readonly NodeId[];
        readonly partitionIndex: number;
      }[] | undefined;
      readonly configs?: readonly {
        readonly name: string;
        readonly value: string | null;
      }[] | undefined;
      readonly name: string;
      readonly numPartitions?: number | undefined;
      readonly replicationFactor?: number | undefined;
    }[], false>;
    timeoutMs: Field$1<number, number, true>;
    validateOnly: Field$1<boolean, boolean, true>;
    owner: Field$1<string | null, string | null, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    topics: Field$1<{
      name: string;
      topicId: Uuid;
      errorCode: number;
      errorMessage: string | null;
      topicConfigErrorCode: number;
      numPartitions: number;
      replicationFactor: number;
      configs: {
        name: string;
        value: string | null;
        readOnly: boolean;
        configSource: number;
        isSensitive: boolean;
      }[] | null;
    }[], readonly {
      readonly configs?: readonly {
        readonly configSource?: number | undefined;
        readonly isSensitive: boolean;
        readonly name: string;
        readonly readOnly: boolean;
        readonly value: string | null;
      }[] | null | undefined;
      readonly errorCode: number;
      readonly errorMessage?: string | null | undefined;
      readonly name: string;
      readonly numPartitions?: number | undefined;
      readonly replicationFactor?: number | undefined;
      readonly topicConfigErrorCode?: number | undefined;
      readonly topicId?: Uuid | undefined;
    }[], false>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "active-controller";
  }>;
  readonly DeleteTopics: Api<"DeleteTopics", MessageTypes<{
    topics: Field$1<{
      name: string | null;
      topicId: Uuid;
    }[], readonly {
      readonly name?: string | null | undefined;
      readonly topicId?: Uuid | undefined;
    }[], true>;
    topicNames: Field$1<string[], readonly string[], true>;
    timeoutMs: Field$1<number, number, false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    responses: Field$1<{
      name: string | null;
      topicId: Uuid;
      errorCode: number;
      errorMessage: string | null;
    }[], readonly {
      readonly errorCode: number;
      readonly errorMessage?: string | null | undefined;
      readonly name: string | null;
      readonly topicId?: Uuid | undefined;
    }[], false>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "active-controller";
  }>;
  readonly DeleteRecords: Api<"DeleteRecords", MessageTypes<{
    topics: Field$1<{
      name: string;
      partitions: {
        partitionIndex: number;
        offset: Offset;
        yieldsToBackups: boolean;
      }[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly offset: Offset;
        readonly partitionIndex: number;
        readonly yieldsToBackups?: boolean | undefined;
      }[];
    }[], false>;
    timeoutMs: Field$1<number, number, false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    topics: Field$1<{
      name: string;
      partitions: {
        partitionIndex: number;
        lowWatermark: Offset;
        errorCode: number;
      }[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly errorCode: number;
        readonly lowWatermark: Offset;
        readonly partitionIndex: number;
      }[];
    }[], false>;
  }>, {
    readonly broker: "partition-shard";
  }>;
  readonly InitProducerId: Api<"InitProducerId", MessageTypes<{
    transactionalId: Field$1<string | null, string | null, false>;
    transactionTimeoutMs: Field$1<number, number, false>;
    producerId: Field$1<ProducerId, number, true>;
    producerEpoch: Field$1<ProducerEpoch, number, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    producerId: Field$1<ProducerId, number, true>;
    producerEpoch: Field$1<ProducerEpoch, number, true>;
  }>, {
    readonly broker: "any-shard";
  }>;
  readonly OffsetForLeaderEpoch: Api<"OffsetForLeaderEpoch", MessageTypes<{
    replicaId: Field$1<NodeId, NodeId, true>;
    topics: Field$1<{
      topic: string;
      partitions: {
        partition: number;
        currentLeaderEpoch: LeaderEpoch;
        leaderEpoch: LeaderEpoch;
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly currentLeaderEpoch?: LeaderEpoch | undefined;
        readonly leaderEpoch: LeaderEpoch;
        readonly partition: number;
      }[];
      readonly topic: string;
    }[], false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    topics: Field$1<{
      topic: string;
      partitions: {
        errorCode: number;
        partition: number;
        leaderEpoch: LeaderEpoch;
        endOffset: Offset;
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly endOffset?: Offset | undefined;
        readonly errorCode?: number | undefined;
        readonly leaderEpoch?: LeaderEpoch | undefined;
        readonly partition: number;
      }[];
      readonly topic: string;
    }[], false>;
  }>, {
    readonly broker: "partition-shard";
  }>;
  readonly AddPartitionsToTxn: Api<"AddPartitionsToTxn", MessageTypes<{
    transactions: Field$1<{
      transactionalId: string;
      producerId: ProducerId;
      producerEpoch: ProducerEpoch;
      verifyOnly: boolean;
      topics: {
        name: string;
        partitions: number[];
      }[];
    }[], readonly {
      readonly producerEpoch: number;
      readonly producerId: number;
      readonly topics: readonly {
        readonly name: string;
        readonly partitions: readonly number[];
      }[];
      readonly transactionalId: string;
      readonly verifyOnly?: boolean | undefined;
    }[], true>;
    v3AndBelowTransactionalId: Field$1<string, string, true>;
    v3AndBelowProducerId: Field$1<ProducerId, number, true>;
    v3AndBelowProducerEpoch: Field$1<ProducerEpoch, number, true>;
    v3AndBelowTopics: Field$1<{
      name: string;
      partitions: number[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly number[];
    }[], true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    resultsByTransaction: Field$1<{
      transactionalId: string;
      topicResults: {
        name: string;
        resultsByPartition: {
          partitionIndex: number;
          partitionErrorCode: number;
        }[];
      }[];
    }[], readonly {
      readonly topicResults: readonly {
        readonly name: string;
        readonly resultsByPartition: readonly {
          readonly partitionErrorCode: number;
          readonly partitionIndex: number;
        }[];
      }[];
      readonly transactionalId: string;
    }[], true>;
    resultsByTopicV3AndBelow: Field$1<{
      name: string;
      resultsByPartition: {
        partitionIndex: number;
        partitionErrorCode: number;
      }[];
    }[], readonly {
      readonly name: string;
      readonly resultsByPartition: readonly {
        readonly partitionErrorCode: number;
        readonly partitionIndex: number;
      }[];
    }[], true>;
  }>, {
    readonly broker: "transaction-coordinator";
  }>;
  readonly AddOffsetsToTxn: Api<"AddOffsetsToTxn", MessageTypes<{
    transactionalId: Field$1<string, string, false>;
    producerId: Field$1<ProducerId, number, false>;
    producerEpoch: Field$1<ProducerEpoch, number, false>;
    groupId: Field$1<string, string, false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, false>;
  }>, {
    readonly broker: "transaction-coordinator";
  }>;
  readonly EndTxn: Api<"EndTxn", MessageTypes<{
    transactionalId: Field$1<string, string, false>;
    producerId: Field$1<ProducerId, number, false>;
    producerEpoch: Field$1<ProducerEpoch, number, false>;
    committed: Field$1<boolean, boolean, false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, false>;
    producerId: Field$1<ProducerId, number, true>;
    producerEpoch: Field$1<ProducerEpoch, number, true>;
  }>, {
    readonly broker: "transaction-coordinator";
  }>;
  readonly WriteTxnMarkers: Api<"WriteTxnMarkers", MessageTypes<{
    markers: Field$1<{
      producerId: ProducerId;
      producerEpoch: ProducerEpoch;
      transactionResult: boolean;
      topics: {
        name: string;
        partitionIndexes: number[];
      }[];
      coordinatorEpoch: number;
      transactionVersion: number;
    }[], readonly {
      readonly coordinatorEpoch: number;
      readonly producerEpoch: number;
      readonly producerId: number;
      readonly topics: readonly {
        readonly name: string;
        readonly partitionIndexes: readonly number[];
      }[];
      readonly transactionResult: boolean;
      readonly transactionVersion?: number | undefined;
    }[], false>;
  }, {
    markers: Field$1<{
      producerId: ProducerId;
      topics: {
        name: string;
        partitions: {
          partitionIndex: number;
          errorCode: number;
        }[];
      }[];
    }[], readonly {
      readonly producerId: number;
      readonly topics: readonly {
        readonly name: string;
        readonly partitions: readonly {
          readonly errorCode: number;
          readonly partitionIndex: number;
        }[];
      }[];
    }[], false>;
  }>, {
    readonly broker: "partition-shard";
  }>;
  readonly TxnOffsetCommit: Api<"TxnOffsetCommit", MessageTypes<{
    transactionalId: Field$1<string, string, false>;
    groupId: Field$1<string, string, false>;
    producerId: Field$1<ProducerId, number, false>;
    producerEpoch: Field$1<ProducerEpoch, number, false>;
    generationId: Field$1<number, number, true>;
    memberId: Field$1<string, string, true>;
    groupInstanceId: Field$1<string | null, string | null, true>;
    topics: Field$1<{
      name: string;
      topicId: Uuid;
      partitions: {
        partitionIndex: number;
        committedOffset: Offset;
        committedLeaderEpoch: LeaderEpoch;
        committedMetadata: string | null;
      }[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly committedLeaderEpoch?: LeaderEpoch | undefined;
        readonly committedMetadata: string | null;
        readonly committedOffset: Offset;
        readonly partitionIndex: number;
      }[];
      readonly topicId?: Uuid | undefined;
    }[], false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    topics: Field$1<{
      name: string;
      topicId: Uuid;
      partitions: {
        partitionIndex: number;
        errorCode: number;
      }[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly errorCode: number;
        readonly partitionIndex: number;
      }[];
      readonly topicId?: Uuid | undefined;
    }[], false>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly DescribeAcls: Api<"DescribeAcls", MessageTypes<{
    resourceTypeFilter: Field$1<number, number, false>;
    resourceNameFilter: Field$1<string | null, string | null, false>;
    patternTypeFilter: Field$1<number, number, true>;
    principalFilter: Field$1<string | null, string | null, false>;
    hostFilter: Field$1<string | null, string | null, false>;
    operation: Field$1<number, number, false>;
    permissionType: Field$1<number, number, false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    resources: Field$1<{
      resourceType: number;
      resourceName: string;
      patternType: number;
      acls: {
        principal: string;
        host: string;
        operation: number;
        permissionType: number;
      }[];
    }[], readonly {
      readonly acls: readonly {
        readonly host: string;
        readonly operation: number;
        readonly permissionType: number;
        readonly principal: string;
      }[];
      readonly patternType?: number | undefined;
      readonly resourceName: string;
      readonly resourceType: number;
    }[], false>;
  }>, {
    readonly broker: "any-shard";
    readonly controller: "any-controller";
  }>;
  readonly CreateAcls: Api<"CreateAcls", MessageTypes<{
    creations: Field$1<{
      principal: string;
      host: string;
      operation: number;
      permissionType: number;
      resourceType: number;
      resourceName: string;
      resourcePatternType: number;
    }[], readonly {
      readonly host: string;
      readonly operation: number;
      readonly permissionType: number;
      readonly principal: string;
      readonly resourceName: string;
      readonly resourcePatternType?: number | undefined;
      readonly resourceType: number;
    }[], false>;
    knownOffset: Field$1<Offset, Offset, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    results: Field$1<{
      errorCode: number;
      errorMessage: string | null;
    }[], readonly {
      readonly errorCode?: number | undefined;
      readonly errorMessage?: string | null | undefined;
    }[], false>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "active-controller";
  }>;
  readonly DeleteAcls: Api<"DeleteAcls", MessageTypes<{
    filters: Field$1<{
      resourceTypeFilter: number;
      resourceNameFilter: string | null;
      patternTypeFilter: number;
      principalFilter: string | null;
      hostFilter: string | null;
      operation: number;
      permissionType: number;
    }[], readonly {
      readonly hostFilter: string | null;
      readonly operation: number;
      readonly patternTypeFilter?: number | undefined;
      readonly permissionType: number;
      readonly principalFilter: string | null;
      readonly resourceNameFilter: string | null;
      readonly resourceTypeFilter: number;
    }[], false>;
    knownOffset: Field$1<Offset, Offset, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    filterResults: Field$1<{
      errorCode: number;
      errorMessage: string | null;
      matchingAcls: {
        principal: string;
        host: string;
        operation: number;
        permissionType: number;
        errorCode: number;
        errorMessage: string | null;
        resourceType: number;
        resourceName: string;
        patternType: number;
      }[];
    }[], readonly {
      readonly errorCode?: number | undefined;
      readonly errorMessage?: string | null | undefined;
      readonly matchingAcls: readonly {
        readonly errorCode?: number | undefined;
        readonly errorMessage?: string | null | undefined;
        readonly host: string;
        readonly operation: number;
        readonly patternType?: number | undefined;
        readonly permissionType: number;
        readonly principal: string;
        readonly resourceName: string;
        readonly resourceType: number;
      }[];
    }[], false>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "active-controller";
  }>;
  readonly DescribeConfigs: Api<"DescribeConfigs", MessageTypes<{
    resources: Field$1<{
      resourceType: number;
      resourceName: string;
      configurationKeys: string[] | null;
    }[], readonly {
      readonly configurationKeys?: readonly string[] | null | undefined;
      readonly resourceName: string;
      readonly resourceType: number;
    }[], false>;
    includeSynonyms: Field$1<boolean, boolean, true>;
    includeDocumentation: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    results: Field$1<{
      errorCode: number;
      errorMessage: string | null;
      resourceType: number;
      resourceName: string;
      configs: {
        name: string;
        value: string | null;
        readOnly: boolean;
        isDefault: boolean;
        configSource: number;
        isSensitive: boolean;
        synonyms: {
          name: string;
          value: string | null;
          source: number;
        }[];
        configType: number;
        documentation: string | null;
      }[];
    }[], readonly {
      readonly configs: readonly {
        readonly configSource?: number | undefined;
        readonly configType?: number | undefined;
        readonly documentation?: string | null | undefined;
        readonly isDefault?: boolean | undefined;
        readonly isSensitive: boolean;
        readonly name: string;
        readonly readOnly: boolean;
        readonly synonyms?: readonly {
          readonly name: string;
          readonly source: number;
          readonly value: string | null;
        }[] | undefined;
        readonly value: string | null;
      }[];
      readonly errorCode: number;
      readonly errorMessage?: string | null | undefined;
      readonly resourceName: string;
      readonly resourceType: number;
    }[], false>;
  }>, {
    readonly broker: "any-shard";
    readonly controller: "any-controller";
  }>;
  readonly AlterConfigs: Api<"AlterConfigs", MessageTypes<{
    resources: Field$1<{
      resourceType: number;
      resourceName: string;
      configs: {
        name: string;
        value: string | null;
      }[];
    }[], readonly {
      readonly configs: readonly {
        readonly name: string;
        readonly value?: string | null | undefined;
      }[];
      readonly resourceName: string;
      readonly resourceType: number;
    }[], false>;
    validateOnly: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    responses: Field$1<{
      errorCode: number;
      errorMessage: string | null;
      resourceType: number;
      resourceName: string;
    }[], readonly {
      readonly errorCode: number;
      readonly errorMessage?: string | null | undefined;
      readonly resourceName: string;
      readonly resourceType: number;
    }[], false>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "active-controller";
  }>;
  readonly AlterReplicaLogDirs: Api<"AlterReplicaLogDirs", MessageTypes<{
    dirs: Field$1<{
      path: string;
      topics: {
        name: string;
        partitions: number[];
      }[];
    }[], readonly {
      readonly path: string;
      readonly topics: readonly {
        readonly name: string;
        readonly partitions: readonly number[];
      }[];
    }[], false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    results: Field$1<{
      topicName: string;
      partitions: {
        partitionIndex: number;
        errorCode: number;
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly errorCode: number;
        readonly partitionIndex: number;
      }[];
      readonly topicName: string;
    }[], false>;
  }>, {
    readonly broker: "any-shard";
  }>;
  readonly DescribeLogDirs: Api<"DescribeLogDirs", MessageTypes<{
    topics: Field$1<{
      topic: string;
      partitions: number[];
    }[] | null, readonly {
      readonly partitions: readonly number[];
      readonly topic: string;
    }[] | null, false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    results: Field$1<{
      errorCode: number;
      logDir: string;
      topics: {
        name: string;
        partitions: {
          partitionIndex: number;
          partitionSize: number;
          offsetLag: number;
          isFutureKey: boolean;
          followers: {
            replicaId: NodeId;
            offsetLag: number;
          }[];
          compaction: {
            dirtyBytes: number;
            cleanedAt: TimestampMs;
            fault: string | null;
          } | null;
          remote: {
            isLeader: boolean;
            isFilling: boolean;
            isTiered: boolean;
            bytes: number;
            lagBytes: number;
            lagMs: number;
            unsavedBytes: number;
            fault: string | null;
            localStartOffset: number;
          } | null;
        }[];
      }[];
      totalBytes: number;
      usableBytes: number;
      isCordoned: boolean;
    }[], readonly {
      readonly errorCode?: number | undefined;
      readonly isCordoned?: boolean | undefined;
      readonly logDir: string;
      readonly topics: readonly {
        readonly name: string;
        readonly partitions: readonly {
          readonly compaction?: {
            readonly cleanedAt: TimestampMs;
            readonly dirtyBytes: number;
            readonly fault: string | null;
          } | null | undefined;
          readonly followers?: readonly {
            readonly offsetLag: number;
            readonly replicaId: NodeId;
          }[] | undefined;
          readonly isFutureKey?: boolean | undefined;
          readonly offsetLag: number;
          readonly partitionIndex: number;
          readonly partitionSize: number;
          readonly remote?: {
            readonly bytes: number;
            readonly fault: string | null;
            readonly isFilling: boolean;
            readonly isLeader: boolean;
            readonly isTiered: boolean;
            readonly lagBytes: number;
            readonly lagMs: number;
            readonly localStartOffset: number;
            readonly unsavedBytes: number;
          } | null | undefined;
        }[];
      }[];
      readonly totalBytes?: number | undefined;
      readonly usableBytes?: number | undefined;
    }[], false>;
  }>, {
    readonly broker: "every-shard";
  }>;
  readonly SaslAuthenticate: Api<"SaslAuthenticate", MessageTypes<{
    authBytes: Field$1<Buffer<ArrayBufferLike>, Uint8Array<ArrayBufferLike>, false>;
  }, {
    errorCode: Field$1<number, number, false>;
    errorMessage: Field$1<string | null, string | null, true>;
    authBytes: Field$1<Buffer<ArrayBufferLike>, Uint8Array<ArrayBufferLike>, false>;
    sessionLifetimeMs: Field$1<number, number, true>;
  }>, {
    readonly broker: "any-shard";
    readonly controller: "any-controller";
  }>;
  readonly CreatePartitions: Api<"CreatePartitions", MessageTypes<{
    topics: Field$1<{
      name: string;
      count: number;
      assignments: {
        brokerIds: NodeId[];
      }[] | null;
    }[], readonly {
      readonly assignments?: readonly {
        readonly brokerIds: readonly NodeId[];
      }[] | null | undefined;
      readonly count: number;
      readonly name: string;
    }[], false>;
    timeoutMs: Field$1<number, number, false>;
    validateOnly: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    results: Field$1<{
      name: string;
      errorCode: number;
      errorMessage: string | null;
    }[], readonly {
      readonly errorCode: number;
      readonly errorMessage?: string | null | undefined;
      readonly name: string;
    }[], false>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "active-controller";
  }>;
  readonly DeleteGroups: Api<"DeleteGroups", MessageTypes<{
    groupsNames: Field$1<string[], readonly string[], false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    results: Field$1<{
      groupId: string;
      errorCode: number;
      errorMessage: string | null;
    }[], readonly {
      readonly errorCode: number;
      readonly errorMessage?: string | null | undefined;
      readonly groupId: string;
    }[], false>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly ElectLeaders: Api<"ElectLeaders", MessageTypes<{
    electionType: Field$1<number, number, true>;
    topicPartitions: Field$1<{
      topic: string;
      partitions: number[];
    }[] | null, readonly {
      readonly partitions: readonly number[];
      readonly topic: string;
    }[] | null, false>;
    timeoutMs: Field$1<number, number, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    replicaElectionResults: Field$1<{
      topic: string;
      partitionResult: {
        partitionId: number;
        errorCode: number;
        errorMessage: string | null;
        plan: {
          leader: NodeId;
          committed: {
            epoch: LeaderEpoch;
            endOffset: Offset;
          } | null;
          lostOffsets: number;
          replicas: {
            id: NodeId;
            log: {
              state: number;
              startOffset: Offset;
              end: {
                epoch: LeaderEpoch;
                endOffset: Offset;
              };
              owedEndOffset: Offset;
              isFlushed: boolean;
              epochs: {
                epoch: LeaderEpoch;
                startOffset: Offset;
              }[];
            } | null;
          }[];
        } | null;
      }[];
    }[], readonly {
      readonly partitionResult: readonly {
        readonly errorCode?: number | undefined;
        readonly errorMessage?: string | null | undefined;
        readonly partitionId: number;
        readonly plan?: {
          readonly committed?: {
            readonly endOffset: Offset;
            readonly epoch: LeaderEpoch;
          } | null | undefined;
          readonly leader: NodeId;
          readonly lostOffsets: number;
          readonly replicas: readonly {
            readonly id: NodeId;
            readonly log?: {
              readonly end: {
                readonly endOffset: Offset;
                readonly epoch: LeaderEpoch;
              };
              readonly epochs: readonly {
                readonly epoch: LeaderEpoch;
                readonly startOffset: Offset;
              }[];
              readonly isFlushed: boolean;
              readonly owedEndOffset: Offset;
              readonly startOffset: Offset;
              readonly state: number;
            } | null | undefined;
          }[];
        } | null | undefined;
      }[];
      readonly topic: string;
    }[], false>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "active-controller";
  }>;
  readonly IncrementalAlterConfigs: Api<"IncrementalAlterConfigs", MessageTypes<{
    resources: Field$1<{
      resourceType: number;
      resourceName: string;
      configs: {
        name: string;
        configOperation: number;
        value: string | null;
      }[];
    }[], readonly {
      readonly configs: readonly {
        readonly configOperation: number;
        readonly name: string;
        readonly value?: string | null | undefined;
      }[];
      readonly resourceName: string;
      readonly resourceType: number;
    }[], false>;
    validateOnly: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    responses: Field$1<{
      errorCode: number;
      errorMessage: string | null;
      resourceType: number;
      resourceName: string;
    }[], readonly {
      readonly errorCode: number;
      readonly errorMessage?: string | null | undefined;
      readonly resourceName: string;
      readonly resourceType: number;
    }[], false>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "active-controller";
  }>;
  readonly AlterPartitionReassignments: Api<"AlterPartitionReassignments", MessageTypes<{
    timeoutMs: Field$1<number, number, true>;
    allowReplicationFactorChange: Field$1<boolean, boolean, true>;
    topics: Field$1<{
      name: string;
      partitions: {
        partitionIndex: number;
        replicas: NodeId[] | null;
      }[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly partitionIndex: number;
        readonly replicas?: readonly NodeId[] | null | undefined;
      }[];
    }[], false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    allowReplicationFactorChange: Field$1<boolean, boolean, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    responses: Field$1<{
      name: string;
      partitions: {
        partitionIndex: number;
        errorCode: number;
        errorMessage: string | null;
      }[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly errorCode?: number | undefined;
        readonly errorMessage?: string | null | undefined;
        readonly partitionIndex: number;
      }[];
    }[], false>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "active-controller";
  }>;
  readonly ListPartitionReassignments: Api<"ListPartitionReassignments", MessageTypes<{
    timeoutMs: Field$1<number, number, true>;
    topics: Field$1<{
      name: string;
      partitionIndexes: number[];
    }[] | null, readonly {
      readonly name: string;
      readonly partitionIndexes: readonly number[];
    }[] | null, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    topics: Field$1<{
      name: string;
      partitions: {
        partitionIndex: number;
        replicas: NodeId[];
        addingReplicas: NodeId[];
        removingReplicas: NodeId[];
      }[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly addingReplicas: readonly NodeId[];
        readonly partitionIndex: number;
        readonly removingReplicas: readonly NodeId[];
        readonly replicas: readonly NodeId[];
      }[];
    }[], false>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "active-controller";
  }>;
  readonly OffsetDelete: Api<"OffsetDelete", MessageTypes<{
    groupId: Field$1<string, string, false>;
    topics: Field$1<{
      name: string;
      partitions: {
        partitionIndex: number;
      }[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly partitionIndex: number;
      }[];
    }[], false>;
  }, {
    errorCode: Field$1<number, number, false>;
    throttleTimeMs: Field$1<number, number, true>;
    topics: Field$1<{
      name: string;
      partitions: {
        partitionIndex: number;
        errorCode: number;
      }[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly errorCode: number;
        readonly partitionIndex: number;
      }[];
    }[], false>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly DescribeClientQuotas: Api<"DescribeClientQuotas", MessageTypes<{
    components: Field$1<{
      entityType: string;
      matchType: number;
      match: string | null;
    }[], readonly {
      readonly entityType: string;
      readonly match: string | null;
      readonly matchType: number;
    }[], false>;
    strict: Field$1<boolean, boolean, false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    entries: Field$1<{
      entity: {
        entityType: string;
        entityName: string | null;
      }[];
      values: {
        key: string;
        value: number;
      }[];
    }[] | null, readonly {
      readonly entity: readonly {
        readonly entityName: string | null;
        readonly entityType: string;
      }[];
      readonly values: readonly {
        readonly key: string;
        readonly value: number;
      }[];
    }[] | null, false>;
  }>, {
    readonly broker: "any-shard";
  }>;
  readonly AlterClientQuotas: Api<"AlterClientQuotas", MessageTypes<{
    entries: Field$1<{
      entity: {
        entityType: string;
        entityName: string | null;
      }[];
      ops: {
        key: string;
        value: number;
        remove: boolean;
      }[];
    }[], readonly {
      readonly entity: readonly {
        readonly entityName: string | null;
        readonly entityType: string;
      }[];
      readonly ops: readonly {
        readonly key: string;
        readonly remove: boolean;
        readonly value: number;
      }[];
    }[], false>;
    validateOnly: Field$1<boolean, boolean, true>;
    knownOffset: Field$1<Offset, Offset, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    entries: Field$1<{
      errorCode: number;
      errorMessage: string | null;
      entity: {
        entityType: string;
        entityName: string | null;
      }[];
    }[], readonly {
      readonly entity: readonly {
        readonly entityName: string | null;
        readonly entityType: string;
      }[];
      readonly errorCode?: number | undefined;
      readonly errorMessage?: string | null | undefined;
    }[], false>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "active-controller";
  }>;
  readonly DescribeUserScramCredentials: Api<"DescribeUserScramCredentials", MessageTypes<{
    users: Field$1<{
      name: string;
    }[] | null, readonly {
      readonly name: string;
    }[] | null, false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    results: Field$1<{
      user: string;
      errorCode: number;
      errorMessage: string | null;
      credentialInfos: {
        mechanism: number;
        iterations: number;
      }[];
    }[], readonly {
      readonly credentialInfos: readonly {
        readonly iterations: number;
        readonly mechanism: number;
      }[];
      readonly errorCode?: number | undefined;
      readonly errorMessage?: string | null | undefined;
      readonly user: string;
    }[], false>;
  }>, {
    readonly broker: "any-shard";
    readonly controller: "any-controller";
  }>;
  readonly AlterUserScramCredentials: Api<"AlterUserScramCredentials", MessageTypes<{
    deletions: Field$1<{
      name: string;
      mechanism: number;
    }[], readonly {
      readonly mechanism: number;
      readonly name: string;
    }[], false>;
    upsertions: Field$1<{
      name: string;
      mechanism: number;
      iterations: number;
      salt: Buffer<ArrayBufferLike>;
      saltedPassword: Buffer<ArrayBufferLike>;
    }[], readonly {
      readonly iterations: number;
      readonly mechanism: number;
      readonly name: string;
      readonly salt: Uint8Array<ArrayBufferLike>;
      readonly saltedPassword: Uint8Array<ArrayBufferLike>;
    }[], false>;
    knownOffset: Field$1<Offset, Offset, true>;
    isBarrier: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    results: Field$1<{
      user: string;
      errorCode: number;
      errorMessage: string | null;
    }[], readonly {
      readonly errorCode?: number | undefined;
      readonly errorMessage?: string | null | undefined;
      readonly user: string;
    }[], false>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "active-controller";
  }>;
  readonly Vote: Api<"Vote", MessageTypes<{
    clusterId: Field$1<string | null, string | null, true>;
    voterId: Field$1<NodeId, NodeId, true>;
    topics: Field$1<{
      topicName: string;
      partitions: {
        partitionIndex: number;
        replicaEpoch: LeaderEpoch;
        replicaId: NodeId;
        replicaDirectoryId: Uuid;
        voterDirectoryId: Uuid;
        lastOffsetEpoch: LeaderEpoch;
        lastOffset: Offset;
        preVote: boolean;
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly lastOffset: Offset;
        readonly lastOffsetEpoch: LeaderEpoch;
        readonly partitionIndex: number;
        readonly preVote?: boolean | undefined;
        readonly replicaDirectoryId?: Uuid | undefined;
        readonly replicaEpoch: LeaderEpoch;
        readonly replicaId: NodeId;
        readonly voterDirectoryId?: Uuid | undefined;
      }[];
      readonly topicName: string;
    }[], false>;
  }, {
    errorCode: Field$1<number, number, true>;
    topics: Field$1<{
      topicName: string;
      partitions: {
        partitionIndex: number;
        errorCode: number;
        leaderId: NodeId;
        leaderEpoch: LeaderEpoch;
        voteGranted: boolean;
        voterDirectoryId: Uuid;
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly errorCode: number;
        readonly leaderEpoch: LeaderEpoch;
        readonly leaderId: NodeId;
        readonly partitionIndex: number;
        readonly voteGranted: boolean;
        readonly voterDirectoryId?: Uuid | undefined;
      }[];
      readonly topicName: string;
    }[], false>;
    nodeEndpoints: Field$1<{
      nodeId: NodeId;
      host: string;
      port: number;
    }[], readonly {
      readonly host: string;
      readonly nodeId: NodeId;
      readonly port: number;
    }[], true>;
  }>, {
    readonly controller: "quorum";
  }>;
  readonly BeginQuorumEpoch: Api<"BeginQuorumEpoch", MessageTypes<{
    foundedAtMs: Field$1<number, number, true>;
    existedAtMs: Field$1<number, number, true>;
    voterDirectoryIds: Field$1<Uuid[], readonly Uuid[], true>;
    clusterId: Field$1<string | null, string | null, true>;
    voterId: Field$1<NodeId, NodeId, true>;
    topics: Field$1<{
      topicName: string;
      partitions: {
        partitionIndex: number;
        voterDirectoryId: Uuid;
        leaderId: NodeId;
        leaderEpoch: LeaderEpoch;
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly leaderEpoch: LeaderEpoch;
        readonly leaderId: NodeId;
        readonly partitionIndex: number;
        readonly voterDirectoryId?: Uuid | undefined;
      }[];
      readonly topicName: string;
    }[], false>;
    leaderEndpoints: Field$1<{
      name: string;
      host: string;
      port: number;
    }[], readonly {
      readonly host: string;
      readonly name: string;
      readonly port: number;
    }[], true>;
  }, {
    errorCode: Field$1<number, number, true>;
    topics: Field$1<{
      topicName: string;
      partitions: {
        partitionIndex: number;
        errorCode: number;
        leaderId: NodeId;
        leaderEpoch: LeaderEpoch;
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly errorCode: number;
        readonly leaderEpoch: LeaderEpoch;
        readonly leaderId: NodeId;
        readonly partitionIndex: number;
      }[];
      readonly topicName: string;
    }[], false>;
    nodeEndpoints: Field$1<{
      nodeId: NodeId;
      host: string;
      port: number;
    }[], readonly {
      readonly host: string;
      readonly nodeId: NodeId;
      readonly port: number;
    }[], true>;
  }>, {
    readonly controller: "quorum";
  }>;
  readonly EndQuorumEpoch: Api<"EndQuorumEpoch", MessageTypes<{
    clusterId: Field$1<string | null, string | null, true>;
    topics: Field$1<{
      topicName: string;
      partitions: {
        partitionIndex: number;
        leaderId: NodeId;
        leaderEpoch: LeaderEpoch;
        preferredSuccessors: NodeId[];
        preferredCandidates: {
          candidateId: NodeId;
          candidateDirectoryId: Uuid;
        }[];
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly leaderEpoch: LeaderEpoch;
        readonly leaderId: NodeId;
        readonly partitionIndex: number;
        readonly preferredCandidates?: readonly {
          readonly candidateDirectoryId: Uuid;
          readonly candidateId: NodeId;
        }[] | undefined;
        readonly preferredSuccessors?: readonly NodeId[] | undefined;
      }[];
      readonly topicName: string;
    }[], false>;
    leaderEndpoints: Field$1<{
      name: string;
      host: string;
      port: number;
    }[], readonly {
      readonly host: string;
      readonly name: string;
      readonly port: number;
    }[], true>;
  }, {
    errorCode: Field$1<number, number, true>;
    topics: Field$1<{
      topicName: string;
      partitions: {
        partitionIndex: number;
        errorCode: number;
        leaderId: NodeId;
        leaderEpoch: LeaderEpoch;
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly errorCode: number;
        readonly leaderEpoch: LeaderEpoch;
        readonly leaderId: NodeId;
        readonly partitionIndex: number;
      }[];
      readonly topicName: string;
    }[], false>;
    nodeEndpoints: Field$1<{
      nodeId: NodeId;
      host: string;
      port: number;
    }[], readonly {
      readonly host: string;
      readonly nodeId: NodeId;
      readonly port: number;
    }[], true>;
  }>, {
    readonly controller: "quorum";
  }>;
  readonly DescribeQuorum: Api<"DescribeQuorum", MessageTypes<{
    topics: Field$1<{
      topicName: string;
      partitions: {
        partitionIndex: number;
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly partitionIndex: number;
      }[];
      readonly topicName: string;
    }[], false>;
  }, {
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    topics: Field$1<{
      topicName: string;
      partitions: {
        partitionIndex: number;
        errorCode: number;
        errorMessage: string | null;
        leaderId: NodeId;
        leaderEpoch: LeaderEpoch;
        highWatermark: Offset;
        currentVoters: {
          replicaId: NodeId;
          replicaDirectoryId: Uuid;
          logEndOffset: Offset;
          lastFetchTimestamp: TimestampMs;
          lastCaughtUpTimestamp: TimestampMs;
        }[];
        observers: {
          replicaId: NodeId;
          replicaDirectoryId: Uuid;
          logEndOffset: Offset;
          lastFetchTimestamp: TimestampMs;
          lastCaughtUpTimestamp: TimestampMs;
        }[];
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly currentVoters: readonly {
          readonly lastCaughtUpTimestamp?: TimestampMs | undefined;
          readonly lastFetchTimestamp?: TimestampMs | undefined;
          readonly logEndOffset: Offset;
          readonly replicaDirectoryId?: Uuid | undefined;
          readonly replicaId: NodeId;
        }[];
        readonly errorCode: number;
        readonly errorMessage?: string | null | undefined;
        readonly highWatermark: Offset;
        readonly leaderEpoch: LeaderEpoch;
        readonly leaderId: NodeId;
        readonly observers: readonly {
          readonly lastCaughtUpTimestamp?: TimestampMs | undefined;
          readonly lastFetchTimestamp?: TimestampMs | undefined;
          readonly logEndOffset: Offset;
          readonly replicaDirectoryId?: Uuid | undefined;
          readonly replicaId: NodeId;
        }[];
        readonly partitionIndex: number;
      }[];
      readonly topicName: string;
    }[], false>;
    nodes: Field$1<{
      nodeId: NodeId;
      listeners: {
        name: string;
        host: string;
        port: number;
      }[];
    }[], readonly {
      readonly listeners: readonly {
        readonly host: string;
        readonly name: string;
        readonly port: number;
      }[];
      readonly nodeId: NodeId;
    }[], true>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "quorum";
  }>;
  readonly AlterPartition: Api<"AlterPartition", MessageTypes<{
    brokerId: Field$1<NodeId, NodeId, false>;
    brokerEpoch: Field$1<number, number, true>;
    topics: Field$1<{
      topicId: Uuid;
      partitions: {
        partitionIndex: number;
        leaderEpoch: LeaderEpoch;
        newIsr: NodeId[];
        newIsrWithEpochs: {
          brokerId: NodeId;
          brokerEpoch: number;
        }[];
        leaderRecoveryState: number;
        partitionEpoch: number;
        leadershipRefusal: number;
        isBehind: boolean;
        bumpsLeaderEpoch: boolean;
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly bumpsLeaderEpoch?: boolean | undefined;
        readonly isBehind?: boolean | undefined;
        readonly leaderEpoch: LeaderEpoch;
        readonly leaderRecoveryState?: number | undefined;
        readonly leadershipRefusal?: number | undefined;
        readonly newIsr?: readonly NodeId[] | undefined;
        readonly newIsrWithEpochs?: readonly {
          readonly brokerEpoch?: number | undefined;
          readonly brokerId: NodeId;
        }[] | undefined;
        readonly partitionEpoch: number;
        readonly partitionIndex: number;
      }[];
      readonly topicId?: Uuid | undefined;
    }[], false>;
    replicaLogs: Field$1<{
      topicId: Uuid;
      partitionIndex: number;
      leaderEpoch: LeaderEpoch;
      committed: {
        epoch: LeaderEpoch;
        endOffset: Offset;
      } | null;
      log: {
        state: number;
        startOffset: Offset;
        end: {
          epoch: LeaderEpoch;
          endOffset: Offset;
        };
        owedEndOffset: Offset;
        isFlushed: boolean;
        epochs: {
          epoch: LeaderEpoch;
          startOffset: Offset;
        }[];
      } | null;
    }[], readonly {
      readonly committed?: {
        readonly endOffset: Offset;
        readonly epoch: LeaderEpoch;
      } | null | undefined;
      readonly leaderEpoch: LeaderEpoch;
      readonly log?: {
        readonly end: {
          readonly endOffset: Offset;
          readonly epoch: LeaderEpoch;
        };
        readonly epochs: readonly {
          readonly epoch: LeaderEpoch;
          readonly startOffset: Offset;
        }[];
        readonly isFlushed: boolean;
        readonly owedEndOffset: Offset;
        readonly startOffset: Offset;
        readonly state: number;
      } | null | undefined;
      readonly partitionIndex: number;
      readonly topicId: Uuid;
    }[], true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    topics: Field$1<{
      topicId: Uuid;
      partitions: {
        partitionIndex: number;
        errorCode: number;
        leaderId: NodeId;
        leaderEpoch: LeaderEpoch;
        isr: NodeId[];
        leaderRecoveryState: number;
        partitionEpoch: number;
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly errorCode?: number | undefined;
        readonly isr?: readonly NodeId[] | undefined;
        readonly leaderEpoch?: LeaderEpoch | undefined;
        readonly leaderId?: NodeId | undefined;
        readonly leaderRecoveryState?: number | undefined;
        readonly partitionEpoch?: number | undefined;
        readonly partitionIndex?: number | undefined;
      }[];
      readonly topicId?: Uuid | undefined;
    }[], true>;
  }>, {
    readonly controller: "active-controller";
  }>;
  readonly UpdateFeatures: Api<"UpdateFeatures", MessageTypes<{
    timeoutMs: Field$1<number, number, true>;
    featureUpdates: Field$1<{
      feature: string;
      maxVersionLevel: number;
      allowDowngrade: boolean;
      upgradeType: number;
    }[], readonly {
      readonly allowDowngrade?: boolean | undefined;
      readonly feature: string;
      readonly maxVersionLevel: number;
      readonly upgradeType?: number | undefined;
    }[], false>;
    validateOnly: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    results: Field$1<{
      feature: string;
      errorCode: number;
      errorMessage: string | null;
    }[], readonly {
      readonly errorCode?: number | undefined;
      readonly errorMessage?: string | null | undefined;
      readonly feature: string;
    }[], true>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "active-controller";
  }>;
  readonly Envelope: Api<"Envelope", MessageTypes<{
    requestData: Field$1<Buffer<ArrayBufferLike>, Uint8Array<ArrayBufferLike>, false>;
    requestPrincipal: Field$1<Buffer<ArrayBufferLike> | null, Uint8Array<ArrayBufferLike> | null, false>;
    clientHostAddress: Field$1<Buffer<ArrayBufferLike>, Uint8Array<ArrayBufferLike>, false>;
  }, {
    responseData: Field$1<Buffer<ArrayBufferLike> | null, Uint8Array<ArrayBufferLike> | null, true>;
    errorCode: Field$1<number, number, true>;
  }>, {
    readonly controller: "any-controller";
  }>;
  readonly FetchSnapshot: Api<"FetchSnapshot", MessageTypes<{
    clusterId: Field$1<string | null, string | null, true>;
    replicaId: Field$1<NodeId, NodeId, true>;
    maxBytes: Field$1<number, number, true>;
    topics: Field$1<{
      name: string;
      partitions: {
        partition: number;
        currentLeaderEpoch: LeaderEpoch;
        snapshotId: {
          endOffset: Offset;
          epoch: LeaderEpoch;
        };
        position: number;
        replicaDirectoryId: Uuid;
      }[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly currentLeaderEpoch: LeaderEpoch;
        readonly partition: number;
        readonly position: number;
        readonly replicaDirectoryId?: Uuid | undefined;
        readonly snapshotId: {
          readonly endOffset: Offset;
          readonly epoch: LeaderEpoch;
        };
      }[];
    }[], false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    topics: Field$1<{
      name: string;
      partitions: {
        index: number;
        errorCode: number;
        snapshotId: {
          endOffset: Offset;
          epoch: LeaderEpoch;
        };
        currentLeader: {
          leaderId: NodeId;
          leaderEpoch: LeaderEpoch;
        };
        size: number;
        position: number;
        unalignedRecords: Buffer<ArrayBufferLike>;
      }[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly currentLeader?: {
          readonly leaderEpoch?: LeaderEpoch | undefined;
          readonly leaderId?: NodeId | undefined;
        } | undefined;
        readonly errorCode: number;
        readonly index: number;
        readonly position: number;
        readonly size: number;
        readonly snapshotId: {
          readonly endOffset: Offset;
          readonly epoch: LeaderEpoch;
        };
        readonly unalignedRecords: Uint8Array<ArrayBufferLike>;
      }[];
    }[], false>;
    nodeEndpoints: Field$1<{
      nodeId: NodeId;
      host: string;
      port: number;
    }[], readonly {
      readonly host: string;
      readonly nodeId: NodeId;
      readonly port: number;
    }[], true>;
  }>, {
    readonly controller: "quorum";
  }>;
  readonly DescribeCluster: Api<"DescribeCluster", MessageTypes<{
    includeClusterAuthorizedOperations: Field$1<boolean, boolean, true>;
    endpointType: Field$1<number, number, true>;
    includeFencedBrokers: Field$1<boolean, boolean, true>;
    includeSecurity: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    endpointType: Field$1<number, number, true>;
    clusterId: Field$1<string, string, false>;
    controllerId: Field$1<NodeId, NodeId, true>;
    brokers: Field$1<{
      brokerId: NodeId;
      host: string;
      port: number;
      rack: string | null;
      isFenced: boolean;
      isDiskFull: boolean;
      demotion: string;
    }[], readonly {
      readonly brokerId: NodeId;
      readonly demotion?: string | undefined;
      readonly host: string;
      readonly isDiskFull?: boolean | undefined;
      readonly isFenced?: boolean | undefined;
      readonly port: number;
      readonly rack?: string | null | undefined;
    }[], false>;
    clusterAuthorizedOperations: Field$1<number, number, true>;
    security: Field$1<{
      certificates: {
        listener: string;
        kind: string;
        subject: string;
        serial: string;
        renewAtMs: TimestampMs;
        expiresAtMs: TimestampMs;
      }[];
      transitionListeners: string[];
      transitionClients: {
        listener: string;
        clientId: string;
        address: string;
        lacks: string;
        lastSeenMs: TimestampMs;
      }[];
    } | null, {
      readonly certificates: readonly {
        readonly expiresAtMs: TimestampMs;
        readonly kind: string;
        readonly listener: string;
        readonly renewAtMs: TimestampMs;
        readonly serial: string;
        readonly subject: string;
      }[];
      readonly transitionClients: readonly {
        readonly address: string;
        readonly clientId: string;
        readonly lacks: string;
        readonly lastSeenMs: TimestampMs;
        readonly listener: string;
      }[];
      readonly transitionListeners: readonly string[];
    } | null, true>;
  }>, {
    readonly broker: "any-shard";
    readonly controller: "any-controller";
  }>;
  readonly DescribeProducers: Api<"DescribeProducers", MessageTypes<{
    topics: Field$1<{
      name: string;
      partitionIndexes: number[];
    }[], readonly {
      readonly name: string;
      readonly partitionIndexes: readonly number[];
    }[], false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    topics: Field$1<{
      name: string;
      partitions: {
        partitionIndex: number;
        errorCode: number;
        errorMessage: string | null;
        activeProducers: {
          producerId: ProducerId;
          producerEpoch: number;
          lastSequence: number;
          lastTimestamp: TimestampMs;
          coordinatorEpoch: number;
          currentTxnStartOffset: Offset;
        }[];
      }[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly activeProducers: readonly {
          readonly coordinatorEpoch: number;
          readonly currentTxnStartOffset?: Offset | undefined;
          readonly lastSequence?: number | undefined;
          readonly lastTimestamp?: TimestampMs | undefined;
          readonly producerEpoch: number;
          readonly producerId: number;
        }[];
        readonly errorCode: number;
        readonly errorMessage?: string | null | undefined;
        readonly partitionIndex: number;
      }[];
    }[], false>;
  }>, {
    readonly broker: "partition-shard";
  }>;
  readonly BrokerRegistration: Api<"BrokerRegistration", MessageTypes<{
    foundedAtMs: Field$1<number, number, true>;
    existedAtMs: Field$1<number, number, true>;
    voterDirectoryIds: Field$1<Uuid[], readonly Uuid[], true>;
    brokerId: Field$1<NodeId, NodeId, false>;
    clusterId: Field$1<string, string, false>;
    incarnationId: Field$1<Uuid, Uuid, false>;
    listeners: Field$1<{
      name: string;
      host: string;
      port: number;
      securityProtocol: number;
    }[], readonly {
      readonly host: string;
      readonly name: string;
      readonly port: number;
      readonly securityProtocol: number;
    }[], false>;
    features: Field$1<{
      name: string;
      minSupportedVersion: number;
      maxSupportedVersion: number;
    }[], readonly {
      readonly maxSupportedVersion: number;
      readonly minSupportedVersion: number;
      readonly name: string;
    }[], false>;
    rack: Field$1<string | null, string | null, false>;
    isMigratingZkBroker: Field$1<boolean, boolean, true>;
    logDirs: Field$1<Uuid[], readonly Uuid[], true>;
    previousBrokerEpoch: Field$1<number, number, true>;
    acknowledgesUnflushed: Field$1<boolean, boolean, true>;
    replicasMax: Field$1<number, number, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    brokerEpoch: Field$1<number, number, true>;
  }>, {
    readonly controller: "active-controller";
  }>;
  readonly BrokerHeartbeat: Api<"BrokerHeartbeat", MessageTypes<{
    brokerId: Field$1<NodeId, NodeId, false>;
    brokerEpoch: Field$1<number, number, true>;
    currentMetadataOffset: Field$1<Offset, Offset, false>;
    wantFence: Field$1<boolean, boolean, false>;
    wantShutDown: Field$1<boolean, boolean, false>;
    offlineLogDirs: Field$1<Uuid[], readonly Uuid[], true>;
    isDiskFull: Field$1<boolean, boolean, true>;
    flushMs: Field$1<number, number, true>;
    localFault: Field$1<number, number, true>;
    unreachableBrokers: Field$1<NodeId[], readonly NodeId[], true>;
    demotedBrokers: Field$1<{
      brokerId: NodeId;
      fault: number;
    }[], readonly {
      readonly brokerId: NodeId;
      readonly fault: number;
    }[], true>;
    enforcedOffset: Field$1<Offset, Offset, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    isCaughtUp: Field$1<boolean, boolean, true>;
    isFenced: Field$1<boolean, boolean, true>;
    shouldShutDown: Field$1<boolean, boolean, true>;
    decidedOffset: Field$1<Offset, Offset, true>;
    sessionTimeoutMs: Field$1<number, number, true>;
    demotedBrokers: Field$1<{
      brokerId: NodeId;
      fault: number;
    }[], readonly {
      readonly brokerId: NodeId;
      readonly fault: number;
    }[], true>;
    wantsFlushProbe: Field$1<boolean, boolean, true>;
    clocks: Field$1<{
      nodeId: NodeId;
      wallMs: number;
    }[], readonly {
      readonly nodeId: NodeId;
      readonly wallMs: number;
    }[], true>;
    committedOffset: Field$1<Offset, Offset, true>;
  }>, {
    readonly controller: "active-controller";
  }>;
  readonly UnregisterBroker: Api<"UnregisterBroker", MessageTypes<{
    brokerId: Field$1<NodeId, NodeId, false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "active-controller";
  }>;
  readonly DescribeTransactions: Api<"DescribeTransactions", MessageTypes<{
    transactionalIds: Field$1<string[], readonly string[], false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    transactionStates: Field$1<{
      errorCode: number;
      transactionalId: string;
      transactionState: string;
      transactionTimeoutMs: number;
      transactionStartTimeMs: number;
      producerId: ProducerId;
      producerEpoch: ProducerEpoch;
      topics: {
        topic: string;
        partitions: number[];
      }[];
    }[], readonly {
      readonly errorCode: number;
      readonly producerEpoch?: number | undefined;
      readonly producerId?: number | undefined;
      readonly topics?: readonly {
        readonly partitions: readonly number[];
        readonly topic: string;
      }[] | undefined;
      readonly transactionStartTimeMs?: number | undefined;
      readonly transactionState?: string | undefined;
      readonly transactionTimeoutMs?: number | undefined;
      readonly transactionalId: string;
    }[], false>;
  }>, {
    readonly broker: "transaction-coordinator";
  }>;
  readonly ListTransactions: Api<"ListTransactions", MessageTypes<{
    stateFilters: Field$1<string[], readonly string[], true>;
    producerIdFilters: Field$1<ProducerId[], readonly number[], true>;
    durationFilter: Field$1<number, number, true>;
    transactionalIdPattern: Field$1<string | null, string | null, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, false>;
    unknownStateFilters: Field$1<string[], readonly string[], true>;
    transactionStates: Field$1<{
      transactionalId: string;
      producerId: ProducerId;
      transactionState: string;
    }[], readonly {
      readonly producerId: number;
      readonly transactionState: string;
      readonly transactionalId: string;
    }[], false>;
  }>, {
    readonly broker: "transaction-coordinator";
  }>;
  readonly AllocateProducerIds: Api<"AllocateProducerIds", MessageTypes<{
    brokerId: Field$1<NodeId, NodeId, false>;
    brokerEpoch: Field$1<number, number, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    producerIdStart: Field$1<number, number, true>;
    producerIdLen: Field$1<number, number, true>;
  }>, {
    readonly controller: "active-controller";
  }>;
  readonly ConsumerGroupHeartbeat: Api<"ConsumerGroupHeartbeat", MessageTypes<{
    groupId: Field$1<string, string, false>;
    memberId: Field$1<string, string, false>;
    memberEpoch: Field$1<number, number, false>;
    instanceId: Field$1<string | null, string | null, true>;
    rackId: Field$1<string | null, string | null, true>;
    rebalanceTimeoutMs: Field$1<number, number, true>;
    subscribedTopicNames: Field$1<string[] | null, readonly string[] | null, true>;
    subscribedTopicRegex: Field$1<string | null, string | null, true>;
    serverAssignor: Field$1<string | null, string | null, true>;
    topicPartitions: Field$1<{
      topicId: Uuid;
      partitions: number[];
    }[] | null, readonly {
      readonly partitions: readonly number[];
      readonly topicId: Uuid;
    }[] | null, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    memberId: Field$1<string | null, string | null, true>;
    memberEpoch: Field$1<number, number, true>;
    heartbeatIntervalMs: Field$1<number, number, true>;
    assignment: Field$1<{
      topicPartitions: {
        topicId: Uuid;
        partitions: number[];
      }[];
    } | null, {
      readonly topicPartitions: readonly {
        readonly partitions: readonly number[];
        readonly topicId: Uuid;
      }[];
    } | null, true>;
    sessionTimeoutMs: Field$1<number, number, true>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly ConsumerGroupDescribe: Api<"ConsumerGroupDescribe", MessageTypes<{
    groupIds: Field$1<string[], readonly string[], false>;
    includeAuthorizedOperations: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    groups: Field$1<{
      errorCode: number;
      errorMessage: string | null;
      groupId: string;
      groupState: string;
      groupEpoch: number;
      assignmentEpoch: number;
      assignorName: string;
      members: {
        memberId: string;
        instanceId: string | null;
        rackId: string | null;
        memberEpoch: number;
        clientId: string;
        clientHost: string;
        subscribedTopicNames: string[];
        subscribedTopicRegex: string | null;
        assignment: {
          topicPartitions: {
            topicId: Uuid;
            topicName: string;
            partitions: number[];
          }[];
        };
        targetAssignment: {
          topicPartitions: {
            topicId: Uuid;
            topicName: string;
            partitions: number[];
          }[];
        };
        memberType: number;
        revoking: {
          topicPartitions: {
            topicId: Uuid;
            topicName: string;
            partitions: number[];
          }[];
        };
        waitedForMs: number;
      }[];
      authorizedOperations: number;
    }[], readonly {
      readonly assignmentEpoch: number;
      readonly assignorName: string;
      readonly authorizedOperations?: number | undefined;
      readonly errorCode: number;
      readonly errorMessage?: string | null | undefined;
      readonly groupEpoch: number;
      readonly groupId: string;
      readonly groupState: string;
      readonly members: readonly {
        readonly assignment: {
          readonly topicPartitions: readonly {
            readonly partitions: readonly number[];
            readonly topicId: Uuid;
            readonly topicName: string;
          }[];
        };
        readonly clientHost: string;
        readonly clientId: string;
        readonly instanceId?: string | null | undefined;
        readonly memberEpoch: number;
        readonly memberId: string;
        readonly memberType?: number | undefined;
        readonly rackId?: string | null | undefined;
        readonly revoking: {
          readonly topicPartitions: readonly {
            readonly partitions: readonly number[];
            readonly topicId: Uuid;
            readonly topicName: string;
          }[];
        };
        readonly subscribedTopicNames: readonly string[];
        readonly subscribedTopicRegex?: string | null | undefined;
        readonly targetAssignment: {
          readonly topicPartitions: readonly {
            readonly partitions: readonly number[];
            readonly topicId: Uuid;
            readonly topicName: string;
          }[];
        };
        readonly waitedForMs?: number | undefined;
      }[];
    }[], false>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly ListConfigResources: Api<"ListConfigResources", MessageTypes<{
    resourceTypes: Field$1<number[], readonly number[], true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    configResources: Field$1<{
      resourceName: string;
      resourceType: number;
    }[], readonly {
      readonly resourceName: string;
      readonly resourceType?: number | undefined;
    }[], false>;
  }>, {
    readonly broker: "any-shard";
  }>;
  readonly DescribeTopicPartitions: Api<"DescribeTopicPartitions", MessageTypes<{
    topics: Field$1<{
      name: string;
    }[], readonly {
      readonly name: string;
    }[], false>;
    responsePartitionLimit: Field$1<number, number, true>;
    cursor: Field$1<{
      topicName: string;
      partitionIndex: number;
    } | null, {
      readonly partitionIndex: number;
      readonly topicName: string;
    } | null, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    topics: Field$1<{
      errorCode: number;
      name: string | null;
      topicId: Uuid;
      isInternal: boolean;
      partitions: {
        errorCode: number;
        partitionIndex: number;
        leaderId: NodeId;
        leaderEpoch: LeaderEpoch;
        replicaNodes: NodeId[];
        isrNodes: NodeId[];
        eligibleLeaderReplicas: NodeId[] | null;
        lastKnownElr: NodeId[] | null;
        offlineReplicas: NodeId[];
      }[];
      topicAuthorizedOperations: number;
    }[], readonly {
      readonly errorCode?: number | undefined;
      readonly isInternal?: boolean | undefined;
      readonly name: string | null;
      readonly partitions: readonly {
        readonly eligibleLeaderReplicas?: readonly NodeId[] | null | undefined;
        readonly errorCode?: number | undefined;
        readonly isrNodes: readonly NodeId[];
        readonly lastKnownElr?: readonly NodeId[] | null | undefined;
        readonly leaderEpoch?: LeaderEpoch | undefined;
        readonly leaderId: NodeId;
        readonly offlineReplicas: readonly NodeId[];
        readonly partitionIndex: number;
        readonly replicaNodes: readonly NodeId[];
      }[];
      readonly topicAuthorizedOperations?: number | undefined;
      readonly topicId?: Uuid | undefined;
    }[], false>;
    nextCursor: Field$1<{
      topicName: string;
      partitionIndex: number;
    } | null, {
      readonly partitionIndex: number;
      readonly topicName: string;
    } | null, true>;
  }>, {
    readonly broker: "any-shard";
  }>;
  readonly ShareGroupHeartbeat: Api<"ShareGroupHeartbeat", MessageTypes<{
    groupId: Field$1<string, string, false>;
    memberId: Field$1<string, string, false>;
    memberEpoch: Field$1<number, number, false>;
    rackId: Field$1<string | null, string | null, true>;
    subscribedTopicNames: Field$1<string[] | null, readonly string[] | null, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    memberId: Field$1<string | null, string | null, true>;
    memberEpoch: Field$1<number, number, true>;
    heartbeatIntervalMs: Field$1<number, number, true>;
    assignment: Field$1<{
      topicPartitions: {
        topicId: Uuid;
        partitions: number[];
      }[];
    } | null, {
      readonly topicPartitions: readonly {
        readonly partitions: readonly number[];
        readonly topicId: Uuid;
      }[];
    } | null, true>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly ShareGroupDescribe: Api<"ShareGroupDescribe", MessageTypes<{
    groupIds: Field$1<string[], readonly string[], false>;
    includeAuthorizedOperations: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    groups: Field$1<{
      errorCode: number;
      errorMessage: string | null;
      groupId: string;
      groupState: string;
      groupEpoch: number;
      assignmentEpoch: number;
      assignorName: string;
      members: {
        memberId: string;
        rackId: string | null;
        memberEpoch: number;
        clientId: string;
        clientHost: string;
        subscribedTopicNames: string[];
        assignment: {
          topicPartitions: {
            topicId: Uuid;
            topicName: string;
            partitions: number[];
          }[];
        };
      }[];
      authorizedOperations: number;
    }[], readonly {
      readonly assignmentEpoch?: number | undefined;
      readonly assignorName?: string | undefined;
      readonly authorizedOperations?: number | undefined;
      readonly errorCode: number;
      readonly errorMessage?: string | null | undefined;
      readonly groupEpoch?: number | undefined;
      readonly groupId: string;
      readonly groupState?: string | undefined;
      readonly members?: readonly {
        readonly assignment: {
          readonly topicPartitions: readonly {
            readonly partitions: readonly number[];
            readonly topicId: Uuid;
            readonly topicName: string;
          }[];
        };
        readonly clientHost: string;
        readonly clientId: string;
        readonly memberEpoch: number;
        readonly memberId: string;
        readonly rackId?: string | null | undefined;
        readonly subscribedTopicNames: readonly string[];
      }[] | undefined;
    }[], false>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly ShareFetch: Api<"ShareFetch", MessageTypes<{
    groupId: Field$1<string | null, string | null, true>;
    memberId: Field$1<string | null, string | null, false>;
    shareSessionEpoch: Field$1<number, number, false>;
    maxWaitMs: Field$1<number, number, false>;
    minBytes: Field$1<number, number, false>;
    maxBytes: Field$1<number, number, true>;
    maxRecords: Field$1<number, number, false>;
    batchSize: Field$1<number, number, false>;
    shareAcquireMode: Field$1<number, number, true>;
    isRenewAck: Field$1<boolean, boolean, true>;
    topics: Field$1<{
      topicId: Uuid;
      partitions: {
        partitionIndex: number;
        acknowledgementBatches: {
          firstOffset: Offset;
          lastOffset: Offset;
          acknowledgeTypes: number[];
        }[];
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly acknowledgementBatches: readonly {
          readonly acknowledgeTypes: readonly number[];
          readonly firstOffset: Offset;
          readonly lastOffset: Offset;
        }[];
        readonly partitionIndex: number;
      }[];
      readonly topicId: Uuid;
    }[], false>;
    forgottenTopicsData: Field$1<{
      topicId: Uuid;
      partitions: number[];
    }[], readonly {
      readonly partitions: readonly number[];
      readonly topicId: Uuid;
    }[], true>;
    handlesDeliveryLimit: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    acquisitionLockTimeoutMs: Field$1<number, number, true>;
    responses: Field$1<{
      topicId: Uuid;
      partitions: {
        partitionIndex: number;
        errorCode: number;
        errorMessage: string | null;
        acknowledgeErrorCode: number;
        acknowledgeErrorMessage: string | null;
        currentLeader: {
          leaderId: NodeId;
          leaderEpoch: LeaderEpoch;
        };
        records: Buffer<ArrayBufferLike>;
        acquiredRecords: {
          firstOffset: Offset;
          lastOffset: Offset;
          deliveryCount: number;
        }[];
        deletedOffset: Offset;
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly acknowledgeErrorCode?: number | undefined;
        readonly acknowledgeErrorMessage?: string | null | undefined;
        readonly acquiredRecords?: readonly {
          readonly deliveryCount: number;
          readonly firstOffset: Offset;
          readonly lastOffset: Offset;
        }[] | undefined;
        readonly currentLeader: {
          readonly leaderEpoch?: LeaderEpoch | undefined;
          readonly leaderId?: NodeId | undefined;
        };
        readonly deletedOffset?: Offset | undefined;
        readonly errorCode?: number | undefined;
        readonly errorMessage?: string | null | undefined;
        readonly partitionIndex: number;
        readonly records: Chunk;
      }[];
      readonly topicId: Uuid;
    }[], true>;
    nodeEndpoints: Field$1<{
      nodeId: NodeId;
      host: string;
      port: number;
      rack: string | null;
    }[], readonly {
      readonly host: string;
      readonly nodeId: NodeId;
      readonly port: number;
      readonly rack?: string | null | undefined;
    }[], true>;
    deliveryCountLimit: Field$1<number, number, true>;
  }>, {
    readonly broker: "any-shard";
  }>;
  readonly ShareAcknowledge: Api<"ShareAcknowledge", MessageTypes<{
    groupId: Field$1<string | null, string | null, true>;
    memberId: Field$1<string | null, string | null, false>;
    shareSessionEpoch: Field$1<number, number, false>;
    isRenewAck: Field$1<boolean, boolean, true>;
    topics: Field$1<{
      topicId: Uuid;
      partitions: {
        partitionIndex: number;
        acknowledgementBatches: {
          firstOffset: Offset;
          lastOffset: Offset;
          acknowledgeTypes: number[];
        }[];
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly acknowledgementBatches: readonly {
          readonly acknowledgeTypes: readonly number[];
          readonly firstOffset: Offset;
          readonly lastOffset: Offset;
        }[];
        readonly partitionIndex: number;
      }[];
      readonly topicId: Uuid;
    }[], false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    acquisitionLockTimeoutMs: Field$1<number, number, true>;
    responses: Field$1<{
      topicId: Uuid;
      partitions: {
        partitionIndex: number;
        errorCode: number;
        errorMessage: string | null;
        currentLeader: {
          leaderId: NodeId;
          leaderEpoch: LeaderEpoch;
        };
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly currentLeader: {
          readonly leaderEpoch?: LeaderEpoch | undefined;
          readonly leaderId?: NodeId | undefined;
        };
        readonly errorCode?: number | undefined;
        readonly errorMessage?: string | null | undefined;
        readonly partitionIndex: number;
      }[];
      readonly topicId: Uuid;
    }[], true>;
    nodeEndpoints: Field$1<{
      nodeId: NodeId;
      host: string;
      port: number;
      rack: string | null;
    }[], readonly {
      readonly host: string;
      readonly nodeId: NodeId;
      readonly port: number;
      readonly rack?: string | null | undefined;
    }[], true>;
  }>, {
    readonly broker: "any-shard";
  }>;
  readonly AddRaftVoter: Api<"AddRaftVoter", MessageTypes<{
    clusterId: Field$1<string | null, string | null, true>;
    timeoutMs: Field$1<number, number, false>;
    voterId: Field$1<NodeId, NodeId, false>;
    voterDirectoryId: Field$1<Uuid, Uuid, false>;
    listeners: Field$1<{
      name: string;
      host: string;
      port: number;
    }[], readonly {
      readonly host: string;
      readonly name: string;
      readonly port: number;
    }[], false>;
    ackWhenCommitted: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "quorum";
  }>;
  readonly RemoveRaftVoter: Api<"RemoveRaftVoter", MessageTypes<{
    clusterId: Field$1<string | null, string | null, true>;
    voterId: Field$1<NodeId, NodeId, false>;
    voterDirectoryId: Field$1<Uuid, Uuid, false>;
    onlyIfSilent: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "quorum";
  }>;
  readonly UpdateRaftVoter: Api<"UpdateRaftVoter", MessageTypes<{
    clusterId: Field$1<string | null, string | null, true>;
    currentLeaderEpoch: Field$1<LeaderEpoch, LeaderEpoch, false>;
    voterId: Field$1<NodeId, NodeId, false>;
    voterDirectoryId: Field$1<Uuid, Uuid, false>;
    listeners: Field$1<{
      name: string;
      host: string;
      port: number;
    }[], readonly {
      readonly host: string;
      readonly name: string;
      readonly port: number;
    }[], false>;
    kRaftVersionFeature: Field$1<{
      minSupportedVersion: number;
      maxSupportedVersion: number;
    }, {
      readonly maxSupportedVersion: number;
      readonly minSupportedVersion: number;
    }, false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    currentLeader: Field$1<{
      leaderId: NodeId;
      leaderEpoch: LeaderEpoch;
      host: string;
      port: number;
    }, {
      readonly host?: string | undefined;
      readonly leaderEpoch?: LeaderEpoch | undefined;
      readonly leaderId?: NodeId | undefined;
      readonly port?: number | undefined;
    }, true>;
  }>, {
    readonly controller: "quorum";
  }>;
  readonly DescribeShareGroupOffsets: Api<"DescribeShareGroupOffsets", MessageTypes<{
    groups: Field$1<{
      rangesMax: number;
      rangesFrom: number;
      groupId: string;
      topics: {
        topicName: string;
        partitions: number[];
      }[] | null;
    }[], readonly {
      readonly groupId: string;
      readonly rangesFrom?: number | undefined;
      readonly rangesMax?: number | undefined;
      readonly topics: readonly {
        readonly partitions: readonly number[];
        readonly topicName: string;
      }[] | null;
    }[], false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    groups: Field$1<{
      groupId: string;
      topics: {
        topicName: string;
        topicId: Uuid;
        partitions: {
          inFlightEndOffset: Offset;
          availableCount: number;
          ranges: {
            firstOffset: number;
            endOffset: number;
            isAcquired: boolean;
          }[];
          partitionIndex: number;
          startOffset: Offset;
          leaderEpoch: LeaderEpoch;
          lag: number;
          errorCode: number;
          errorMessage: string | null;
          acquiredCount: number;
          deliveryCompleteCount: number;
          discardedCount: number;
          archivingCount: number;
          isUnfetched: boolean;
        }[];
      }[];
      errorCode: number;
      errorMessage: string | null;
    }[], readonly {
      readonly errorCode?: number | undefined;
      readonly errorMessage?: string | null | undefined;
      readonly groupId: string;
      readonly topics?: readonly {
        readonly partitions: readonly {
          readonly acquiredCount?: number | undefined;
          readonly archivingCount?: number | undefined;
          readonly availableCount?: number | undefined;
          readonly deliveryCompleteCount?: number | undefined;
          readonly discardedCount?: number | undefined;
          readonly errorCode?: number | undefined;
          readonly errorMessage?: string | null | undefined;
          readonly inFlightEndOffset?: Offset | undefined;
          readonly isUnfetched?: boolean | undefined;
          readonly lag?: number | undefined;
          readonly leaderEpoch?: LeaderEpoch | undefined;
          readonly partitionIndex: number;
          readonly ranges?: readonly {
            readonly endOffset: number;
            readonly firstOffset: number;
            readonly isAcquired: boolean;
          }[] | undefined;
          readonly startOffset?: Offset | undefined;
        }[];
        readonly topicId: Uuid;
        readonly topicName: string;
      }[] | undefined;
    }[], false>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly AlterShareGroupOffsets: Api<"AlterShareGroupOffsets", MessageTypes<{
    groupId: Field$1<string, string, false>;
    topics: Field$1<{
      topicName: string;
      partitions: {
        partitionIndex: number;
        startOffset: Offset;
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly partitionIndex: number;
        readonly startOffset: Offset;
      }[];
      readonly topicName: string;
    }[], false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    responses: Field$1<{
      topicName: string;
      topicId: Uuid;
      partitions: {
        partitionIndex: number;
        errorCode: number;
        errorMessage: string | null;
      }[];
    }[], readonly {
      readonly partitions: readonly {
        readonly errorCode?: number | undefined;
        readonly errorMessage?: string | null | undefined;
        readonly partitionIndex: number;
      }[];
      readonly topicId: Uuid;
      readonly topicName: string;
    }[], true>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly DeleteShareGroupOffsets: Api<"DeleteShareGroupOffsets", MessageTypes<{
    groupId: Field$1<string, string, false>;
    topics: Field$1<{
      topicName: string;
    }[], readonly {
      readonly topicName: string;
    }[], false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    responses: Field$1<{
      topicName: string;
      topicId: Uuid;
      errorCode: number;
      errorMessage: string | null;
    }[], readonly {
      readonly errorCode?: number | undefined;
      readonly errorMessage?: string | null | undefined;
      readonly topicId: Uuid;
      readonly topicName: string;
    }[], true>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly UnregisterController: Api<"UnregisterController", MessageTypes<{
    controllerId: Field$1<NodeId, NodeId, false>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
  }>, {
    readonly broker: "active-controller";
    readonly controller: "active-controller";
  }>;
  readonly SchemaRegistry: Api<"SchemaRegistry", MessageTypes<{
    method: Field$1<string, string, false>;
    path: Field$1<string, string, false>;
    body: Field$1<Buffer<ArrayBufferLike>, Uint8Array<ArrayBufferLike>, false>;
    isForwarded: Field$1<boolean, boolean, true>;
    callerPrincipal: Field$1<string, string, true>;
    callerHost: Field$1<string, string, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    status: Field$1<number, number, false>;
    body: Field$1<Buffer<ArrayBufferLike>, Uint8Array<ArrayBufferLike>, false>;
  }>, {
    readonly broker: "any-shard";
  }>;
  readonly Backup: Api<"Backup", MessageTypes<{
    action: Field$1<number, number, false>;
    timeoutMs: Field$1<number, number, true>;
    isFull: Field$1<boolean, boolean, true>;
    backupId: Field$1<string | null, string | null, true>;
    takesOver: Field$1<boolean, boolean, true>;
    validateOnly: Field$1<boolean, boolean, true>;
    isRetentionOff: Field$1<boolean, boolean, true>;
    atMs: Field$1<number, number, true>;
    isForced: Field$1<boolean, boolean, true>;
    copyKey: Field$1<string, string, true>;
    copyRecords: Field$1<string[], readonly string[], true>;
    checksStale: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    bucket: Field$1<{
      url: string;
      endpoint: string | null;
      region: string;
      isPathStyle: boolean;
    } | null, {
      readonly endpoint: string | null;
      readonly isPathStyle: boolean;
      readonly region: string;
      readonly url: string;
    } | null, true>;
    storeId: Field$1<string, string, true>;
    isBackedUp: Field$1<boolean, boolean, true>;
    intervalMs: Field$1<number, number, true>;
    backupId: Field$1<string | null, string | null, true>;
    backupAtMs: Field$1<number, number, true>;
    ageMs: Field$1<number, number, true>;
    problem: Field$1<string | null, string | null, true>;
    topics: Field$1<{
      name: string;
      isTiered: boolean;
      replicationFactor: number;
      replicas: number;
      bytes: number;
      abortedTransactions: number;
      retentionMs: number;
      expiredOffsets: number;
      partitions: {
        startOffset: number;
        endOffset: number;
      }[];
    }[], readonly {
      readonly abortedTransactions: number;
      readonly bytes: number;
      readonly expiredOffsets: number;
      readonly isTiered: boolean;
      readonly name: string;
      readonly partitions: readonly {
        readonly endOffset: number;
        readonly startOffset: number;
      }[];
      readonly replicas: number;
      readonly replicationFactor: number;
      readonly retentionMs: number;
    }[], true>;
    users: Field$1<number, number, true>;
    acls: Field$1<number, number, true>;
    retention: Field$1<{
      hourly: number;
      daily: number;
      weekly: number;
      deleteDelayMs: number;
      verifiedKey: string;
    } | null, {
      readonly daily: number;
      readonly deleteDelayMs: number;
      readonly hourly: number;
      readonly verifiedKey: string;
      readonly weekly: number;
    } | null, true>;
    stale: Field$1<{
      topic: string;
      partition: number;
      atMs: number;
      reason: string;
    }[], readonly {
      readonly atMs: number;
      readonly partition: number;
      readonly reason: string;
      readonly topic: string;
    }[], true>;
    candidates: Field$1<{
      backupId: string;
      atMs: number;
      topics: number;
      bytes: number;
      note: string;
    }[], readonly {
      readonly atMs: number;
      readonly backupId: string;
      readonly bytes: number;
      readonly note: string;
      readonly topics: number;
    }[], true>;
    storageClass: Field$1<string | null, string | null, true>;
    encryption: Field$1<string | null, string | null, true>;
    kmsKeyId: Field$1<string | null, string | null, true>;
    partial: Field$1<{
      backupId: string;
      backupAtMs: number;
      staleCount: number;
      stale: {
        topic: string;
        partition: number;
        atMs: number;
        reason: string;
      }[];
    } | null, {
      readonly backupAtMs: number;
      readonly backupId: string;
      readonly stale: readonly {
        readonly atMs: number;
        readonly partition: number;
        readonly reason: string;
        readonly topic: string;
      }[];
      readonly staleCount: number;
    } | null, true>;
    verification: Field$1<{
      backupId: string | null;
      backupAtMs: number;
      ageMs: number;
      lostCount: number;
    } | null, {
      readonly ageMs: number;
      readonly backupAtMs: number;
      readonly backupId: string | null;
      readonly lostCount: number;
    } | null, true>;
    taskProblems: Field$1<{
      task: string;
      message: string;
    }[], readonly {
      readonly message: string;
      readonly task: string;
    }[], true>;
    sourceIgnoresPins: Field$1<boolean, boolean, true>;
    warnings: Field$1<string[], readonly string[], true>;
    deletionPlan: Field$1<{
      upToId: string;
      backups: {
        backupId: string;
        atMs: number;
        isPartial: boolean;
        freedBytes: number;
        pins: {
          reason: string;
          ownerId: string;
        }[];
      }[];
      topics: {
        name: string;
        isDeleted: boolean;
        bytes: number;
      }[];
      remainingId: string | null;
    } | null, {
      readonly backups: readonly {
        readonly atMs: number;
        readonly backupId: string;
        readonly freedBytes: number;
        readonly isPartial: boolean;
        readonly pins: readonly {
          readonly ownerId: string;
          readonly reason: string;
        }[];
      }[];
      readonly remainingId: string | null;
      readonly topics: readonly {
        readonly bytes: number;
        readonly isDeleted: boolean;
        readonly name: string;
      }[];
      readonly upToId: string;
    } | null, true>;
    deleted: Field$1<{
      backupIds: string[];
      objects: number;
    } | null, {
      readonly backupIds: readonly string[];
      readonly objects: number;
    } | null, true>;
    knowsDeletion: Field$1<boolean, boolean, true>;
  }>, {
    readonly broker: "any-shard";
  }>;
  readonly CutBackup: Api<"CutBackup", MessageTypes<{
    cutId: Field$1<Uuid, Uuid, false>;
    step: Field$1<number, number, false>;
    isFull: Field$1<boolean, boolean, false>;
    listsUnmarked: Field$1<boolean, boolean, true>;
    omitted: Field$1<{
      topicId: Uuid;
      partitionIndex: number;
    }[], readonly {
      readonly partitionIndex: number;
      readonly topicId: Uuid;
    }[], true>;
    lost: Field$1<{
      topicId: Uuid;
      partitionIndex: number;
      headNumber: number;
      offset: Offset;
      missingKey: string | null;
    }[], readonly {
      readonly headNumber: number;
      readonly missingKey: string | null;
      readonly offset: Offset;
      readonly partitionIndex: number;
      readonly topicId: Uuid;
    }[], true>;
  }, {
    errorCode: Field$1<number, number, true>;
    partitions: Field$1<{
      topicId: Uuid;
      partitionIndex: number;
      leaderEpoch: LeaderEpoch;
      head: {
        number: number;
        manifestKey: string;
        startOffset: Offset;
        endOffset: Offset;
        bytes: number;
        maxTimestamp: TimestampMs;
        leaderEpoch: LeaderEpoch;
        isTiered: boolean;
        isRestored: boolean;
        aborted: {
          producerId: ProducerId;
          producerEpoch: ProducerEpoch;
          firstOffset: Offset;
          markerOffset: Offset;
        }[];
        staleEndOffset: Offset;
        origin: {
          backupId: string;
          topicIds: Uuid[];
          replacedId: Uuid;
          nextOffset: Offset;
        } | null;
        restoredAtMs: number;
      } | null;
    }[], readonly {
      readonly head?: {
        readonly aborted: readonly {
          readonly firstOffset: Offset;
          readonly markerOffset: Offset;
          readonly producerEpoch: number;
          readonly producerId: number;
        }[];
        readonly bytes: number;
        readonly endOffset: Offset;
        readonly isRestored: boolean;
        readonly isTiered: boolean;
        readonly leaderEpoch: LeaderEpoch;
        readonly manifestKey: string;
        readonly maxTimestamp: TimestampMs;
        readonly number: number;
        readonly origin?: {
          readonly backupId: string;
          readonly nextOffset: Offset;
          readonly replacedId: Uuid;
          readonly topicIds: readonly Uuid[];
        } | null | undefined;
        readonly restoredAtMs?: number | undefined;
        readonly staleEndOffset?: Offset | undefined;
        readonly startOffset: Offset;
      } | null | undefined;
      readonly leaderEpoch: LeaderEpoch;
      readonly partitionIndex: number;
      readonly topicId: Uuid;
    }[], true>;
    pending: Field$1<number, number, true>;
    obstacles: Field$1<{
      message: string;
      patienceMs: number;
      partition: {
        topicId: Uuid;
        partitionIndex: number;
      } | null;
      isTransaction: boolean;
    }[], readonly {
      readonly isTransaction?: boolean | undefined;
      readonly message: string;
      readonly partition?: {
        readonly partitionIndex: number;
        readonly topicId: Uuid;
      } | null | undefined;
      readonly patienceMs: number;
    }[], true>;
    unmarked: Field$1<{
      topic: string;
      partition: number;
    }[], readonly {
      readonly partition: number;
      readonly topic: string;
    }[], true>;
    repairs: Field$1<{
      topicId: Uuid;
      partitionIndex: number;
      outcome: number;
    }[], readonly {
      readonly outcome: number;
      readonly partitionIndex: number;
      readonly topicId: Uuid;
    }[], true>;
  }>, {
    readonly broker: "every-shard";
  }>;
  readonly AlterRemoteState: Api<"AlterRemoteState", MessageTypes<{
    log: Field$1<{
      topicId: Uuid;
      partitionIndex: number;
      leaderEpoch: LeaderEpoch;
      head: {
        number: number;
        manifestKey: string;
        startOffset: Offset;
        endOffset: Offset;
        bytes: number;
        maxTimestamp: TimestampMs;
        leaderEpoch: LeaderEpoch;
        isTiered: boolean;
        isRestored: boolean;
        aborted: {
          producerId: ProducerId;
          producerEpoch: ProducerEpoch;
          firstOffset: Offset;
          markerOffset: Offset;
        }[];
        staleEndOffset: Offset;
        origin: {
          backupId: string;
          topicIds: Uuid[];
          replacedId: Uuid;
          nextOffset: Offset;
        } | null;
        restoredAtMs: number;
      };
    } | null, {
      readonly head: {
        readonly aborted: readonly {
          readonly firstOffset: Offset;
          readonly markerOffset: Offset;
          readonly producerEpoch: number;
          readonly producerId: number;
        }[];
        readonly bytes: number;
        readonly endOffset: Offset;
        readonly isRestored: boolean;
        readonly isTiered: boolean;
        readonly leaderEpoch: LeaderEpoch;
        readonly manifestKey: string;
        readonly maxTimestamp: TimestampMs;
        readonly number: number;
        readonly origin?: {
          readonly backupId: string;
          readonly nextOffset: Offset;
          readonly replacedId: Uuid;
          readonly topicIds: readonly Uuid[];
        } | null | undefined;
        readonly restoredAtMs?: number | undefined;
        readonly staleEndOffset?: Offset | undefined;
        readonly startOffset: Offset;
      };
      readonly leaderEpoch: LeaderEpoch;
      readonly partitionIndex: number;
      readonly topicId: Uuid;
    } | null, true>;
    store: Field$1<{
      revision: number;
      storeId: Uuid;
      allowsTiering: boolean;
      backedUpSinceMs: number;
      ancestors: Uuid[];
      takenOver: Uuid[];
      checkpointNumber: number;
      backupKey: string;
      problem: string | null;
      taskProblems: {
        task: string;
        message: string;
      }[];
      verifiedKey: string;
      partial: {
        key: string;
        staleCount: number;
        stale: {
          topic: string;
          partition: number;
          atMs: number;
          reason: string;
        }[];
      } | null;
      verification: {
        sinceMs: number;
        checkedKey: string;
        checkingKey: string;
        partitions: number;
        offset: Offset;
        lost: {
          topicId: Uuid;
          partition: number;
          offset: Offset;
        }[];
        loss: string;
      } | null;
      pendingStoreIds: Uuid[];
      topicRestores: {
        name: string;
        topicId: Uuid;
        fencedId: Uuid;
        removesMembers: boolean;
        groups: {
          groupId: string;
          offsets: {
            partition: number;
            offset: Offset;
            metadata: string;
          }[];
          isShare: boolean;
        }[];
      }[];
      deletionNumber: number;
    } | null, {
      readonly allowsTiering: boolean;
      readonly ancestors: readonly Uuid[];
      readonly backedUpSinceMs: number;
      readonly backupKey: string;
      readonly checkpointNumber: number;
      readonly deletionNumber?: number | undefined;
      readonly partial?: {
        readonly key: string;
        readonly stale: readonly {
          readonly atMs: number;
          readonly partition: number;
          readonly reason: string;
          readonly topic: string;
        }[];
        readonly staleCount: number;
      } | null | undefined;
      readonly pendingStoreIds?: readonly Uuid[] | undefined;
      readonly problem: string | null;
      readonly revision: number;
      readonly storeId: Uuid;
      readonly takenOver: readonly Uuid[];
      readonly taskProblems?: readonly {
        readonly message: string;
        readonly task: string;
      }[] | undefined;
      readonly topicRestores?: readonly {
        readonly fencedId: Uuid;
        readonly groups: readonly {
          readonly groupId: string;
          readonly isShare?: boolean | undefined;
          readonly offsets: readonly {
            readonly metadata: string;
            readonly offset: Offset;
            readonly partition: number;
          }[];
        }[];
        readonly name: string;
        readonly removesMembers: boolean;
        readonly topicId: Uuid;
      }[] | undefined;
      readonly verification?: {
        readonly checkedKey: string;
        readonly checkingKey: string;
        readonly loss: string;
        readonly lost: readonly {
          readonly offset: Offset;
          readonly partition: number;
          readonly topicId: Uuid;
        }[];
        readonly offset: Offset;
        readonly partitions: number;
        readonly sinceMs: number;
      } | null | undefined;
      readonly verifiedKey?: string | undefined;
    } | null, true>;
    restored: Field$1<Buffer<ArrayBufferLike> | null, Uint8Array<ArrayBufferLike> | null, true>;
    topic: Field$1<{
      name: string;
      topicId: Uuid;
      isNew: boolean;
      replacedId: Uuid;
      replacedPartitions: number;
      replicationFactor: number;
      leaderEpoch: LeaderEpoch;
      configs: {
        name: string;
        value: string | null;
      }[];
      partitions: {
        partitionIndex: number;
        head: {
          number: number;
          manifestKey: string;
          startOffset: Offset;
          endOffset: Offset;
          bytes: number;
          maxTimestamp: TimestampMs;
          leaderEpoch: LeaderEpoch;
          isTiered: boolean;
          isRestored: boolean;
          aborted: {
            producerId: ProducerId;
            producerEpoch: ProducerEpoch;
            firstOffset: Offset;
            markerOffset: Offset;
          }[];
          staleEndOffset: Offset;
          origin: {
            backupId: string;
            topicIds: Uuid[];
            replacedId: Uuid;
            nextOffset: Offset;
          } | null;
          restoredAtMs: number;
        };
      }[];
    } | null, {
      readonly configs: readonly {
        readonly name: string;
        readonly value: string | null;
      }[];
      readonly isNew: boolean;
      readonly leaderEpoch: LeaderEpoch;
      readonly name: string;
      readonly partitions: readonly {
        readonly head: {
          readonly aborted: readonly {
            readonly firstOffset: Offset;
            readonly markerOffset: Offset;
            readonly producerEpoch: number;
            readonly producerId: number;
          }[];
          readonly bytes: number;
          readonly endOffset: Offset;
          readonly isRestored: boolean;
          readonly isTiered: boolean;
          readonly leaderEpoch: LeaderEpoch;
          readonly manifestKey: string;
          readonly maxTimestamp: TimestampMs;
          readonly number: number;
          readonly origin?: {
            readonly backupId: string;
            readonly nextOffset: Offset;
            readonly replacedId: Uuid;
            readonly topicIds: readonly Uuid[];
          } | null | undefined;
          readonly restoredAtMs?: number | undefined;
          readonly staleEndOffset?: Offset | undefined;
          readonly startOffset: Offset;
        };
        readonly partitionIndex: number;
      }[];
      readonly replacedId: Uuid;
      readonly replacedPartitions: number;
      readonly replicationFactor: number;
      readonly topicId: Uuid;
    } | null, true>;
  }, {
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    lastOffset: Field$1<Offset, Offset, true>;
  }>, {
    readonly controller: "active-controller";
  }>;
  readonly ReadReplica: Api<"ReadReplica", MessageTypes<{
    topic: Field$1<string, string, false>;
    topicId: Field$1<Uuid, Uuid, false>;
    partition: Field$1<number, number, false>;
    offset: Field$1<Offset, Offset, false>;
    endOffset: Field$1<Offset, Offset, false>;
  }, {
    errorCode: Field$1<number, number, true>;
    records: Field$1<Buffer<ArrayBufferLike> | null, Uint8Array<ArrayBufferLike> | null, true>;
    isComplete: Field$1<boolean, boolean, true>;
    logStartOffset: Field$1<Offset, Offset, true>;
    logEndOffset: Field$1<Offset, Offset, true>;
    cleanedEndOffset: Field$1<Offset, Offset, true>;
    droppedTombstonesEnd: Field$1<Offset, Offset, true>;
  }>, {
    readonly broker: "partition-shard";
  }>;
  readonly Scrub: Api<"Scrub", MessageTypes<{
    nodeId: Field$1<NodeId, NodeId, false>;
    start: Field$1<boolean, boolean, true>;
    topic: Field$1<string | null, string | null, true>;
    isForwarded: Field$1<boolean, boolean, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    nodeIds: Field$1<NodeId[], readonly NodeId[], true>;
    demoted: Field$1<{
      nodeId: NodeId;
      reason: string;
    }[], readonly {
      readonly nodeId: NodeId;
      readonly reason: string;
    }[], true>;
    clocks: Field$1<{
      nodeId: NodeId;
      skewMs: number;
    }[], readonly {
      readonly nodeId: NodeId;
      readonly skewMs: number;
    }[], true>;
    status: Field$1<{
      startedAtMs: number;
      isEnabled: boolean;
      intervalMs: number;
      bytesPerSecond: number;
      scrubbedBytes: number;
      pass: {
        doneBytes: number;
        totalBytes: number;
      } | null;
      isPassRequested: boolean;
      requestedTopics: string[];
      hasCompletedPass: boolean;
      ageMs: number;
      skippedCount: number;
      skipped: {
        topic: string;
        partition: number;
        reason: string;
      }[];
      partitions: {
        found: number;
        repaired: number;
        unrepaired: number;
        lost: number;
        copiedBytes: number;
      };
      metadata: {
        found: number;
        repaired: number;
        unrepaired: number;
      };
      ranges: {
        topic: string;
        partition: number;
        startOffset: number;
        endOffset: number;
        path: string;
        reason: string;
        isLost: boolean;
      }[];
      uncleanablePartitions: number;
      pendingFlushMs: number;
    } | null, {
      readonly ageMs: number;
      readonly bytesPerSecond: number;
      readonly hasCompletedPass: boolean;
      readonly intervalMs: number;
      readonly isEnabled: boolean;
      readonly isPassRequested: boolean;
      readonly metadata: {
        readonly found: number;
        readonly repaired: number;
        readonly unrepaired: number;
      };
      readonly partitions: {
        readonly copiedBytes: number;
        readonly found: number;
        readonly lost: number;
        readonly repaired: number;
        readonly unrepaired: number;
      };
      readonly pass?: {
        readonly doneBytes: number;
        readonly totalBytes: number;
      } | null | undefined;
      readonly pendingFlushMs: number;
      readonly ranges: readonly {
        readonly endOffset: number;
        readonly isLost: boolean;
        readonly partition: number;
        readonly path: string;
        readonly reason: string;
        readonly startOffset: number;
        readonly topic: string;
      }[];
      readonly requestedTopics: readonly string[];
      readonly scrubbedBytes: number;
      readonly skipped: readonly {
        readonly partition: number;
        readonly reason: string;
        readonly topic: string;
      }[];
      readonly skippedCount: number;
      readonly startedAtMs: number;
      readonly uncleanablePartitions: number;
    } | null, true>;
  }>, {
    readonly broker: "any-shard";
    readonly controller: "any-controller";
  }>;
  readonly RestoreTopic: Api<"RestoreTopic", MessageTypes<{
    step: Field$1<number, number, false>;
    topic: Field$1<string, string, false>;
    newName: Field$1<string | null, string | null, true>;
    backupId: Field$1<string | null, string | null, true>;
    atMs: Field$1<number, number, true>;
    newerWrites: Field$1<string | null, string | null, true>;
    isRetentionOff: Field$1<boolean, boolean, true>;
    undoBackupId: Field$1<string | null, string | null, true>;
    groupId: Field$1<string | null, string | null, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    errorMessage: Field$1<string | null, string | null, true>;
    method: Field$1<string, string, true>;
    backupId: Field$1<string, string, true>;
    backupAtMs: Field$1<number, number, true>;
    bytes: Field$1<number, number, true>;
    newerWrites: Field$1<string | null, string | null, true>;
    undoBackupId: Field$1<string | null, string | null, true>;
    partitions: Field$1<{
      startOffset: number;
      endOffset: number;
      lostOffsets: number;
      nextOffset: number;
      keptOffsets: number;
      restoredKeys: number;
      deletedKeys: number;
    }[], readonly {
      readonly deletedKeys: number;
      readonly endOffset: number;
      readonly keptOffsets: number;
      readonly lostOffsets: number;
      readonly nextOffset: number;
      readonly restoredKeys: number;
      readonly startOffset: number;
    }[], true>;
    configs: Field$1<{
      name: string;
      before: string | null;
      after: string | null;
    }[], readonly {
      readonly after: string | null;
      readonly before: string | null;
      readonly name: string;
    }[], true>;
    offsets: Field$1<{
      groupId: string;
      partition: number;
      offset: number;
    }[], readonly {
      readonly groupId: string;
      readonly offset: number;
      readonly partition: number;
    }[], true>;
    warnings: Field$1<string[], readonly string[], true>;
    group: Field$1<{
      topics: string[];
      offsets: {
        topic: string;
        partition: number;
        offset: number;
        metadata: string;
        isContinued: boolean;
      }[];
    } | null, {
      readonly offsets: readonly {
        readonly isContinued: boolean;
        readonly metadata: string;
        readonly offset: number;
        readonly partition: number;
        readonly topic: string;
      }[];
      readonly topics: readonly string[];
    } | null, true>;
  }>, {
    readonly broker: "any-shard";
  }>;
  readonly RestorePartitions: Api<"RestorePartitions", MessageTypes<{
    jobId: Field$1<Uuid, Uuid, false>;
    action: Field$1<number, number, false>;
    topic: Field$1<string, string, false>;
    topicId: Field$1<Uuid, Uuid, false>;
    newTopicId: Field$1<Uuid, Uuid, false>;
    oldestMs: Field$1<number, number, false>;
    partitions: Field$1<{
      partitionIndex: number;
      offset: Offset;
      heads: {
        number: number;
        manifestKey: string;
        startOffset: Offset;
        endOffset: Offset;
        bytes: number;
        maxTimestamp: TimestampMs;
        leaderEpoch: LeaderEpoch;
        isTiered: boolean;
        isRestored: boolean;
        aborted: {
          producerId: ProducerId;
          producerEpoch: ProducerEpoch;
          firstOffset: Offset;
          markerOffset: Offset;
        }[];
        staleEndOffset: Offset;
        origin: {
          backupId: string;
          topicIds: Uuid[];
          replacedId: Uuid;
          nextOffset: Offset;
        } | null;
        restoredAtMs: number;
      }[];
    }[], readonly {
      readonly heads: readonly {
        readonly aborted: readonly {
          readonly firstOffset: Offset;
          readonly markerOffset: Offset;
          readonly producerEpoch: number;
          readonly producerId: number;
        }[];
        readonly bytes: number;
        readonly endOffset: Offset;
        readonly isRestored: boolean;
        readonly isTiered: boolean;
        readonly leaderEpoch: LeaderEpoch;
        readonly manifestKey: string;
        readonly maxTimestamp: TimestampMs;
        readonly number: number;
        readonly origin?: {
          readonly backupId: string;
          readonly nextOffset: Offset;
          readonly replacedId: Uuid;
          readonly topicIds: readonly Uuid[];
        } | null | undefined;
        readonly restoredAtMs?: number | undefined;
        readonly staleEndOffset?: Offset | undefined;
        readonly startOffset: Offset;
      }[];
      readonly offset: Offset;
      readonly partitionIndex: number;
    }[], false>;
  }, {
    errorCode: Field$1<number, number, true>;
    partitions: Field$1<{
      partitionIndex: number;
      isDone: boolean;
      errorMessage: string | null;
      needsOperator: boolean;
      startOffset: number;
      endOffset: number;
      head: {
        number: number;
        manifestKey: string;
        startOffset: Offset;
        endOffset: Offset;
        bytes: number;
        maxTimestamp: TimestampMs;
        leaderEpoch: LeaderEpoch;
        isTiered: boolean;
        isRestored: boolean;
        aborted: {
          producerId: ProducerId;
          producerEpoch: ProducerEpoch;
          firstOffset: Offset;
          markerOffset: Offset;
        }[];
        staleEndOffset: Offset;
        origin: {
          backupId: string;
          topicIds: Uuid[];
          replacedId: Uuid;
          nextOffset: Offset;
        } | null;
        restoredAtMs: number;
      } | null;
      restoredKeys: number;
      deletedKeys: number;
    }[], readonly {
      readonly deletedKeys?: number | undefined;
      readonly endOffset?: number | undefined;
      readonly errorMessage?: string | null | undefined;
      readonly head?: {
        readonly aborted: readonly {
          readonly firstOffset: Offset;
          readonly markerOffset: Offset;
          readonly producerEpoch: number;
          readonly producerId: number;
        }[];
        readonly bytes: number;
        readonly endOffset: Offset;
        readonly isRestored: boolean;
        readonly isTiered: boolean;
        readonly leaderEpoch: LeaderEpoch;
        readonly manifestKey: string;
        readonly maxTimestamp: TimestampMs;
        readonly number: number;
        readonly origin?: {
          readonly backupId: string;
          readonly nextOffset: Offset;
          readonly replacedId: Uuid;
          readonly topicIds: readonly Uuid[];
        } | null | undefined;
        readonly restoredAtMs?: number | undefined;
        readonly staleEndOffset?: Offset | undefined;
        readonly startOffset: Offset;
      } | null | undefined;
      readonly isDone: boolean;
      readonly needsOperator?: boolean | undefined;
      readonly partitionIndex: number;
      readonly restoredKeys?: number | undefined;
      readonly startOffset?: number | undefined;
    }[], true>;
    deleted: Field$1<{
      topicId: Uuid;
      partitionIndex: number;
      leaderEpoch: LeaderEpoch;
      wasLeader: boolean;
      endOffset: Offset;
    }[], readonly {
      readonly endOffset: Offset;
      readonly leaderEpoch: LeaderEpoch;
      readonly partitionIndex: number;
      readonly topicId: Uuid;
      readonly wasLeader: boolean;
    }[], true>;
  }>, {
    readonly broker: "every-shard";
  }>;
  readonly ReadShareState: Api<"ReadShareState", MessageTypes<{
    groupId: Field$1<string, string, false>;
    partitions: Field$1<{
      topicId: Uuid;
      partition: number;
      leaderEpoch: LeaderEpoch;
    }[], readonly {
      readonly leaderEpoch: LeaderEpoch;
      readonly partition: number;
      readonly topicId: Uuid;
    }[], false>;
  }, {
    partitions: Field$1<{
      stateEpoch: number;
      sequence: number;
      startOffset: Offset;
      stateBatches: {
        firstOffset: Offset;
        lastOffset: Offset;
        deliveryState: number;
        deliveryCount: number;
      }[];
      discardedCount: number;
      errorCode: number;
      writtenLeaderEpoch: LeaderEpoch;
    }[], readonly {
      readonly discardedCount?: number | undefined;
      readonly errorCode?: number | undefined;
      readonly sequence?: number | undefined;
      readonly startOffset?: Offset | undefined;
      readonly stateBatches?: readonly {
        readonly deliveryCount: number;
        readonly deliveryState: number;
        readonly firstOffset: Offset;
        readonly lastOffset: Offset;
      }[] | undefined;
      readonly stateEpoch?: number | undefined;
      readonly writtenLeaderEpoch?: LeaderEpoch | undefined;
    }[], false>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly WriteShareState: Api<"WriteShareState", MessageTypes<{
    groupId: Field$1<string, string, false>;
    partitions: Field$1<{
      stateEpoch: number;
      sequence: number;
      startOffset: Offset;
      stateBatches: {
        firstOffset: Offset;
        lastOffset: Offset;
        deliveryState: number;
        deliveryCount: number;
      }[];
      discardedCount: number;
      topicId: Uuid;
      partition: number;
      leaderEpoch: LeaderEpoch;
    }[], readonly {
      readonly discardedCount?: number | undefined;
      readonly leaderEpoch: LeaderEpoch;
      readonly partition: number;
      readonly sequence?: number | undefined;
      readonly startOffset?: Offset | undefined;
      readonly stateBatches?: readonly {
        readonly deliveryCount: number;
        readonly deliveryState: number;
        readonly firstOffset: Offset;
        readonly lastOffset: Offset;
      }[] | undefined;
      readonly stateEpoch?: number | undefined;
      readonly topicId: Uuid;
    }[], false>;
  }, {
    partitions: Field$1<{
      errorCode: number;
    }[], readonly {
      readonly errorCode?: number | undefined;
    }[], false>;
  }>, {
    readonly broker: "group-coordinator";
  }>;
  readonly DescribeSharePartitions: Api<"DescribeSharePartitions", MessageTypes<{
    topics: Field$1<{
      name: string;
      topicId: Uuid;
      partitions: {
        rangesMax: number;
        rangesFrom: number;
        id: number;
        partitionIndex: number;
        groupId: string;
        isArchiving: boolean;
      }[];
    }[], readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly groupId: string;
        readonly id: number;
        readonly isArchiving?: boolean | undefined;
        readonly partitionIndex: number;
        readonly rangesFrom?: number | undefined;
        readonly rangesMax?: number | undefined;
      }[];
      readonly topicId: Uuid;
    }[], false>;
  }, {
    partitions: Field$1<{
      inFlightEndOffset: Offset;
      availableCount: number;
      ranges: {
        firstOffset: number;
        endOffset: number;
        isAcquired: boolean;
      }[];
      id: number;
      errorCode: number;
      logStartOffset: Offset;
      highWatermark: Offset;
      acquiredCount: number;
    }[], readonly {
      readonly acquiredCount?: number | undefined;
      readonly availableCount?: number | undefined;
      readonly errorCode?: number | undefined;
      readonly highWatermark?: Offset | undefined;
      readonly id: number;
      readonly inFlightEndOffset?: Offset | undefined;
      readonly logStartOffset?: Offset | undefined;
      readonly ranges?: readonly {
        readonly endOffset: number;
        readonly firstOffset: number;
        readonly isAcquired: boolean;
      }[] | undefined;
    }[], false>;
  }>, {
    readonly broker: "partition-shard";
  }>;
  readonly ReserveScheduleBytes: Api<"ReserveScheduleBytes", MessageTypes<{
    topic: Field$1<string, string, false>;
    owner: Field$1<string | null, string | null, true>;
    bytes: Field$1<number, number, true>;
  }, {
    throttleTimeMs: Field$1<number, number, true>;
    errorCode: Field$1<number, number, true>;
    isRevoked: Field$1<boolean, boolean, true>;
    isDeleted: Field$1<boolean, boolean, true>;
    byteRate: Field$1<number, number, true>;
    reservedBytes: Field$1<number, number, true>;
    waitMs: Field$1<number, number, true>;
  }>, {
    readonly broker: "any-shard";
  }>;
  readonly ExpireGroupConfigs: Api<"ExpireGroupConfigs", MessageTypes<{
    retentionMs: Field$1<number, number, false>;
    usedGroups: Field$1<string[], readonly string[], false>;
    missingGroups: Field$1<{
      groupId: string;
      coordinatorEpoch: number;
      missingMs: number;
      isExpired: boolean;
    }[], readonly {
      readonly coordinatorEpoch: number;
      readonly groupId: string;
      readonly isExpired: boolean;
      readonly missingMs: number;
    }[], false>;
    startedSteps: Field$1<{
      groupId: string;
      startMs: number;
    }[], readonly {
      readonly groupId: string;
      readonly startMs: number;
    }[], true>;
  }, {
    errorCode: Field$1<number, number, true>;
    removedCount: Field$1<number, number, true>;
  }>, {
    readonly controller: "active-controller";
  }>;
};
type Apis = typeof apis;
type ApiName = keyof Apis;
/** A decoded response, in which every field is present. */
type ResponseOf<N extends ApiName> = ResponseBody<Apis[N]>;
/** A request to encode. Fields with a default may be omitted, and a decoded request is also accepted. */
type RequestInputOf<N extends ApiName> = RequestInput<Apis[N]>;
/** Kafka's error codes. Numbers and retry behaviour match the Java client; the messages are ours. */
declare const ErrorCode: {
  readonly UNKNOWN_SERVER_ERROR: -1;
  readonly NONE: 0;
  readonly OFFSET_OUT_OF_RANGE: 1;
  readonly CORRUPT_MESSAGE: 2;
  readonly UNKNOWN_TOPIC_OR_PARTITION: 3;
  readonly LEADER_NOT_AVAILABLE: 5;
  readonly NOT_LEADER_OR_FOLLOWER: 6;
  readonly REQUEST_TIMED_OUT: 7;
  readonly REPLICA_NOT_AVAILABLE: 9;
  readonly MESSAGE_TOO_LARGE: 10;
  readonly OFFSET_METADATA_TOO_LARGE: 12;
  readonly NETWORK_EXCEPTION: 13;
  readonly COORDINATOR_LOAD_IN_PROGRESS: 14;
  readonly COORDINATOR_NOT_AVAILABLE: 15;
  readonly NOT_COORDINATOR: 16;
  readonly INVALID_TOPIC_EXCEPTION: 17;
  readonly RECORD_LIST_TOO_LARGE: 18;
  readonly NOT_ENOUGH_REPLICAS: 19;
  readonly NOT_ENOUGH_REPLICAS_AFTER_APPEND: 20;
  readonly INVALID_REQUIRED_ACKS: 21;
  readonly ILLEGAL_GENERATION: 22;
  readonly INCONSISTENT_GROUP_PROTOCOL: 23;
  readonly INVALID_GROUP_ID: 24;
  readonly UNKNOWN_MEMBER_ID: 25;
  readonly INVALID_SESSION_TIMEOUT: 26;
  readonly REBALANCE_IN_PROGRESS: 27;
  readonly INVALID_COMMIT_OFFSET_SIZE: 28;
  readonly TOPIC_AUTHORIZATION_FAILED: 29;
  readonly GROUP_AUTHORIZATION_FAILED: 30;
  readonly CLUSTER_AUTHORIZATION_FAILED: 31;
  readonly INVALID_TIMESTAMP: 32;
  readonly UNSUPPORTED_SASL_MECHANISM: 33;
  readonly ILLEGAL_SASL_STATE: 34;
  readonly UNSUPPORTED_VERSION: 35;
  readonly TOPIC_ALREADY_EXISTS: 36;
  readonly INVALID_PARTITIONS: 37;
  readonly INVALID_REPLICATION_FACTOR: 38;
  readonly INVALID_REPLICA_ASSIGNMENT: 39;
  readonly INVALID_CONFIG: 40;
  readonly NOT_CONTROLLER: 41;
  readonly INVALID_REQUEST: 42;
  readonly UNSUPPORTED_FOR_MESSAGE_FORMAT: 43;
  readonly POLICY_VIOLATION: 44;
  readonly OUT_OF_ORDER_SEQUENCE_NUMBER: 45;
  readonly DUPLICATE_SEQUENCE_NUMBER: 46;
  readonly INVALID_PRODUCER_EPOCH: 47;
  readonly INVALID_TXN_STATE: 48;
  readonly INVALID_PRODUCER_ID_MAPPING: 49;
  readonly INVALID_TRANSACTION_TIMEOUT: 50;
  readonly CONCURRENT_TRANSACTIONS: 51;
  readonly TRANSACTION_COORDINATOR_FENCED: 52;
  readonly TRANSACTIONAL_ID_AUTHORIZATION_FAILED: 53;
  readonly SECURITY_DISABLED: 54;
  readonly OPERATION_NOT_ATTEMPTED: 55;
  readonly KAFKA_STORAGE_ERROR: 56;
  readonly LOG_DIR_NOT_FOUND: 57;
  readonly SASL_AUTHENTICATION_FAILED: 58;
  readonly UNKNOWN_PRODUCER_ID: 59;
  readonly REASSIGNMENT_IN_PROGRESS: 60;
  readonly NON_EMPTY_GROUP: 68;
  readonly GROUP_ID_NOT_FOUND: 69;
  readonly FETCH_SESSION_ID_NOT_FOUND: 70;
  readonly INVALID_FETCH_SESSION_EPOCH: 71;
  readonly LISTENER_NOT_FOUND: 72;
  readonly TOPIC_DELETION_DISABLED: 73;
  readonly FENCED_LEADER_EPOCH: 74;
  readonly UNKNOWN_LEADER_EPOCH: 75;
  readonly UNSUPPORTED_COMPRESSION_TYPE: 76;
  readonly STALE_BROKER_EPOCH: 77;
  readonly OFFSET_NOT_AVAILABLE: 78;
  readonly MEMBER_ID_REQUIRED: 79;
  readonly PREFERRED_LEADER_NOT_AVAILABLE: 80;
  readonly GROUP_MAX_SIZE_REACHED: 81;
  readonly FENCED_INSTANCE_ID: 82;
  readonly ELIGIBLE_LEADERS_NOT_AVAILABLE: 83;
  readonly ELECTION_NOT_NEEDED: 84;
  readonly NO_REASSIGNMENT_IN_PROGRESS: 85;
  readonly GROUP_SUBSCRIBED_TO_TOPIC: 86;
  readonly INVALID_RECORD: 87;
  readonly UNSTABLE_OFFSET_COMMIT: 88;
  readonly THROTTLING_QUOTA_EXCEEDED: 89;
  readonly PRODUCER_FENCED: 90;
  readonly RESOURCE_NOT_FOUND: 91;
  readonly DUPLICATE_RESOURCE: 92;
  readonly UNACCEPTABLE_CREDENTIAL: 93;
  readonly INCONSISTENT_VOTER_SET: 94;
  readonly INVALID_UPDATE_VERSION: 95;
  readonly SNAPSHOT_NOT_FOUND: 98;
  readonly POSITION_OUT_OF_RANGE: 99;
  readonly UNKNOWN_TOPIC_ID: 100;
  readonly DUPLICATE_BROKER_REGISTRATION: 101;
  readonly BROKER_ID_NOT_REGISTERED: 102;
  readonly INCONSISTENT_TOPIC_ID: 103;
  readonly INCONSISTENT_CLUSTER_ID: 104;
  readonly TRANSACTIONAL_ID_NOT_FOUND: 105;
  readonly FETCH_SESSION_TOPIC_ID_ERROR: 106;
  readonly INELIGIBLE_REPLICA: 107;
  readonly NEW_LEADER_ELECTED: 108;
  readonly FENCED_MEMBER_EPOCH: 110;
  readonly UNRELEASED_INSTANCE_ID: 111;
  readonly UNSUPPORTED_ASSIGNOR: 112;
  readonly STALE_MEMBER_EPOCH: 113;
  readonly MISMATCHED_ENDPOINT_TYPE: 114;
  readonly UNSUPPORTED_ENDPOINT_TYPE: 115;
  readonly UNKNOWN_CONTROLLER_ID: 116;
  readonly INVALID_REGISTRATION: 119;
  readonly TRANSACTION_ABORTABLE: 120;
  readonly INVALID_RECORD_STATE: 121;
  readonly SHARE_SESSION_NOT_FOUND: 122;
  readonly INVALID_SHARE_SESSION_EPOCH: 123;
  readonly FENCED_STATE_EPOCH: 124;
  readonly INVALID_VOTER_KEY: 125;
  readonly DUPLICATE_VOTER: 126;
  readonly VOTER_NOT_FOUND: 127;
  readonly INVALID_REGULAR_EXPRESSION: 128;
  readonly REBOOTSTRAP_REQUIRED: 129;
  readonly SHARE_SESSION_LIMIT_REACHED: 133;
  readonly GROUP_DELETION_FAILED: 134;
  readonly CONTROLLER_ID_NOT_REGISTERED: 136;
};
type ErrorName = keyof typeof ErrorCode;
/** An error code from the table. A peer may send others, so decoded fields are plain numbers. */
type ErrorCode = (typeof ErrorCode)[ErrorName];
interface ErrorInfo {
  /** Kafka's name, or `ERROR_` and the number if the table lacks it. */
  readonly name: ErrorName | `ERROR_${number}`;
  /** The same request may succeed later. */
  readonly retriable: boolean;
  /** The client's metadata is out of date: refresh it before retrying. */
  readonly refreshMetadata: boolean;
  /** A clause that completes a message; no full stop. */
  readonly text: string;
}
/** The commit metadata through which a run tells the readers of its output how far its event time has advanced. */
/**
 * What a partition's watermark waits for: unread records, the next record of a producer, the wall clock, an upstream run, or an
 * open transaction. These strings are stored in commits.
 */
declare const WATERMARK_REASONS: readonly ['backlog', 'producers', 'idle', 'writer', 'transaction'];
type WatermarkReason = (typeof WATERMARK_REASONS)[number];
/** Times are milliseconds since 1970, and −Infinity if unknown. Topics are listed by their `topicHash`. */
interface CommittedWatermark {
  /** The watermark of the output that was committed with this offset. */
  readonly outputMs: number;
  /** The watermark of the input partition. */
  readonly inputMs: number;
  readonly reason: WatermarkReason;
  /** The number of partitions of the input topic. */
  readonly partitionCount: number;
  /** The highest trusted event time from producers, and the highest one that is not trusted yet. */
  readonly producerMs: number;
  readonly suspectMs: number;
  /** The newest record's event time, and how far that was behind the clock of the record's producer or writer. */
  readonly newestMs: number;
  readonly delayMs: number;
  /** The output's watermark is the lowest `outputMs` of all partitions of these topics. */
  readonly inputs: readonly string[];
  /** The inputs of the run's other stages, if it has any. */
  readonly siblings?: readonly string[] | undefined;
  readonly outputs: readonly string[];
  /** How far the watermark of some output topics is ahead of `outputMs`, because the slowest branch does not write them. */
  readonly leads?: ReadonlyMap<string, number> | undefined;
  /** The other topics that the watermark depends on. A reader that finds its own input here is part of a cycle. */
  readonly upstream: readonly string[];
  /** The groups of the runs that write the input topic, beginning with the one whose watermark is lowest. */
  readonly writers: readonly string[];
  /** Those of `writers` that no record of the input topic has named. */
  readonly unprovenWriters?: readonly string[] | undefined;
  /** The groups that name the input topic as an output, but for which the run no longer waits. */
  readonly ignoredWriters?: readonly string[] | undefined;
  /** The input's `idleMs`, unless that is the default. */
  readonly idleMs?: number | undefined;
  /** Whether the task has open windows, timers or buffered records. Undefined in a run without state. */
  readonly owesResults?: boolean | undefined;
}
/** Why a consumer is throttled, the most serious reason first. These strings are stored in commits. */
declare const THROTTLE_REASONS: readonly ['breaker', 'retry-after', 'rate-limit'];
type ThrottleReason = (typeof THROTTLE_REASONS)[number];
interface StoreStatistics {
  /** The names of internal stores begin with an underscore: `_windows`, `_join`, `_timers` and `_clock-timers`. */
  readonly name: string;
  readonly keys: number;
  /** The total size of the keys and values. */
  readonly bytes: number;
}
/**
 * Statistics about a consumer's state stores. If several partitions share the same stores, only one of them includes the
 * statistics in its commit. So a sum over all partitions counts nothing twice.
 */
interface StateStatistics {
  readonly stores: readonly StoreStatistics[];
  /**
   * The current event time, in milliseconds since 1970. Null if the consumer has no event time yet, or does not
   * use event time.
   */
  readonly eventTime: number | null;
  /** The number of late records since the application's start or reset. */
  readonly late: number;
  /** The progress of a state restore, from 0 to 99; null if none is running. */
  readonly restorePercent: number | null;
}
type OffsetCounts = readonly (readonly [offset: number, count: number])[];
interface CommitMetadata {
  /** The `topicTag` of the topic that the offset belongs to. */
  readonly topic?: string | undefined;
  /** How many times in a row a consumer has started processing the partition without making any progress. */
  readonly tries?: number | undefined;
  /** Messages below `endOffset` are processed one at a time. `crashes` counts process crashes at the committed offset. */
  readonly alone?: {
    readonly endOffset: number;
    readonly crashes: number;
  } | undefined;
  /** The crash counts of messages other than the one at the committed offset, and of state entries. */
  readonly suspects?: OffsetCounts | undefined;
  /** Like `tries`, for each store whose entries become due, such as timers and buffered records. */
  readonly entryTries?: OffsetCounts | undefined;
  readonly throttle?: ThrottleReason | undefined;
  /** The offset of the failed message that stopped the consumer. It is stale unless it equals the committed offset. */
  readonly stopped?: number | undefined;
  /** The offset of a failed message that an operator has skipped. It replaces `stopped`. */
  readonly skipped?: number | undefined;
  /** The log position that the offsets in `done` and `failed` are relative to. */
  readonly at?: {
    readonly offset: number;
    readonly leaderEpoch: number;
    readonly topicIdPrefix: string;
  } | undefined;
  /** The finished offsets, as `encodeOffsetRanges` encodes them. */
  readonly done?: string | undefined;
  /** How many times processing has failed for each message that is not finished yet. */
  readonly failed?: OffsetCounts | undefined;
  /** Never stored. A transform changes this value to force the commit of an unchanged offset. */
  readonly step?: string | undefined;
  readonly watermark?: CommittedWatermark | undefined;
  /** The sequence number of the state checkpoint that was committed with the offset. */
  readonly checkpoint?: number | undefined;
  /** For a repartition topic with packs: the committed offset, and how many records of the pack there are finished. */
  readonly parts?: OffsetCounts | undefined;
  readonly statistics?: StateStatistics | undefined;
  /** In a scheduler, the earliest due time of the partition's messages, in milliseconds since 1970. It is for metrics only. */
  readonly due?: number | undefined;
  /** The topics that a member with `from: 'latest'` found when it started. `member/src/known-topics.ts` has the format. */
  readonly known?: string | undefined;
  /** In a compacted topic: the log's end when the group began to read it. The group needs every tombstone from there on. */
  readonly since?: number | undefined;
  /** Unknown, malformed and repeated fields, kept verbatim so that rewriting the metadata preserves a newer release's fields. */
  readonly unknown?: readonly string[] | undefined;
}
/** In each of these lists, a name's index is its number in the protocol. */
declare const RESOURCE_TYPES: readonly ['unknown', 'any', 'topic', 'group', 'cluster', 'transactional-id', 'delegation-token', 'user'];
declare const PERMISSIONS: readonly ['unknown', 'any', 'deny', 'allow'];
declare const OPERATIONS: readonly ['unknown', 'any', 'all', 'read', 'write', 'create', 'delete', 'alter', 'describe', 'cluster-action', 'describe-configs', 'alter-configs', 'idempotent-write', 'create-tokens', 'describe-tokens', 'two-phase-commit'];
type KnownName<List extends readonly string[]> = Exclude<List[number], 'unknown' | 'any'>;
/** The kind of resource that an ACL protects. */
type AclResourceType = KnownName<typeof RESOURCE_TYPES>;
/** What an ACL allows or denies. */
type AclOperation = KnownName<typeof OPERATIONS>;
/** Whether an ACL allows or denies. `deny` takes precedence over `allow`. */
type AclPermission = KnownName<typeof PERMISSIONS>;
/** Whether an ACL matches a resource by its full name or by a prefix. */
type AclPatternType = 'literal' | 'prefixed';
/** One access control rule. A value that only a newer broker knows appears as `unknown`. */
interface Acl {
  /** Such as `User:billing`; `User:*` is everyone. */
  readonly principal: string;
  /** If both match a request, `deny` wins. */
  readonly permission: AclPermission;
  readonly operation: AclOperation;
  readonly resourceType: AclResourceType;
  /** The literal name `*` stands for all resources of the type. */
  readonly resourceName: string;
  /** `prefixed`: the rule covers every name that starts with `resourceName`. */
  readonly patternType: AclPatternType;
  /** The client's IP address, a range such as `10.0.0.0/8` (KIP-1276), or `*` for any. */
  readonly host: string;
}
/** An ACL to create, with defaults for the optional fields. */
interface NewAcl extends Pick<Acl, 'principal' | 'operation' | 'resourceType'> {
  /** Required, except for the resource type `cluster`. */
  readonly resourceName?: string | undefined;
  /** Default `allow`. */
  readonly permission?: AclPermission | undefined;
  /** Default `literal`. */
  readonly patternType?: AclPatternType | undefined;
  /** Default `*`. */
  readonly host?: string | undefined;
}
/** Selects the ACLs that have exactly these values. A field that is left out matches any value. */
type AclFilter = { readonly [Field in Exclude<keyof Acl, 'patternType'>]?: Acl[Field] | undefined; } & {
  /** `match` selects all ACLs that apply to the resource `resourceName`: by its name, by a prefix or by `*`. */
  readonly patternType?: AclPatternType | 'match' | undefined;
};
/** Returns the addresses of some brokers, for example from service discovery. */
type FindBrokers = () => string | readonly string[] | Promise<string | readonly string[]>;
/**
 * @param bootstrap a string or a list of strings, each with one or more addresses separated by commas
 * @throws ConfigError naming the address that cannot be read
 */
export declare function parseBootstrap(bootstrap: string | readonly string[] | undefined): readonly Endpoint[];
/** The wire protocol: `native` is Millrace's own, and `kafka` works with any Kafka-compatible broker. */
type Wire = 'native' | 'kafka';
interface SendOptions {
  /** How long to wait for the response. For a request without a response, how long to wait until the OS accepts it. */
  readonly timeoutMs: number;
}
/** Options of one request on a `Link`. */
interface RequestOptions extends SendOptions {
  readonly signal?: AbortSignal | undefined;
  /** The API version. Default: the highest that both sides speak. */
  readonly version?: number | undefined;
  /**
   * If set, the link may read the response into a pooled buffer, and then calls this function. Call `recycle` when you no longer
   * need the response, to return the buffer to the pool. A link may ignore this option.
   */
  readonly onPooled?: ((recycle: () => void) => void) | undefined;
  /** Called with the response's size before the request resolves. Implementations may ignore this option. */
  readonly onResponseBytes?: ((bytes: number) => void) | undefined;
}
/** An open connection to one broker. */
interface Link {
  /** The negotiated wire protocol. */
  readonly wire: Wire;
  readonly isOpen: boolean;
  /** The highest version of an API that both sides speak; null if the broker lacks the API. Optional. */
  versionOf?(api: ApiName): number | null;
  /**
   * End of the broker's throttling of this connection (KIP-219), on the monotonic clock. Requests are held until then,
   * and their timeouts start afterwards. A past time or undefined means no throttling.
   */
  readonly mutedUntilMs?: number | undefined;
  /**
   * Sends at once and resolves with the response; requests may be in flight together.
   *
   * @throws ConnectionError when the connection breaks before the response, TimeoutError when no response comes in time
   */
  request<Name extends ApiName>(api: Name, body: RequestInputOf<Name>, options: RequestOptions): Promise<ResponseOf<Name>>;
  /**
   * Sends a request that gets no response (Produce with `acks: 0`); resolves once the operating system has taken it.
   *
   * @throws ConnectionError if the connection breaks first, or on a timeout, which closes the connection
   */
  send<Name extends ApiName>(api: Name, body: RequestInputOf<Name>, options: SendOptions): Promise<void>;
  /** Calls the listener once when the connection has ended; the error is null after `close`. Optional. */
  onceClosed?(listener: (error: Error | null) => void): void;
  /** Closes the connection; requests in flight reject. */
  close(): void;
}
/** Options for opening a `Link`. */
interface DialOptions {
  readonly clientId: string;
  /** The wire protocol. `auto` uses Millrace's native protocol if the broker supports it, otherwise Kafka's. */
  readonly wire: Wire | 'auto';
  readonly connectTimeoutMs: number;
  readonly signal?: AbortSignal | undefined;
}
/** Opens a connection and negotiates versions. Rejects with a `ConnectionError` that names the address. */
type Dial = (endpoint: Endpoint, options: DialOptions) => Promise<Link>;
/** Identifies a client. All its events carry the same object, so it can be the key of a `WeakMap`. */
interface ClientIdentity {
  readonly kind: 'producer' | 'consumer' | 'admin';
  readonly clientId: string;
}
interface BrokerFields {
  /** The address that was dialled, as `host:port`. */
  readonly broker: string;
}
interface BatchFields extends TopicPartition {
  readonly recordCount: number;
  /** The size before compression. */
  readonly bytes: number;
  /** How often the batch was sent. */
  readonly attempts: number;
  /** The time since the first record was appended to the batch. */
  readonly durationMs: number;
}
interface GroupFields {
  readonly group: string;
}
interface AssignmentFields extends GroupFields {
  readonly partitions: readonly TopicPartition[];
}
/** A failed message's original topic, partition and offset, and the error that its handler threw. */
interface MessageFields extends GroupFields, TopicPartition {
  readonly offset: number;
  readonly error: unknown;
}
/** The fields of each event, by its name. The channel is `millrace:client:NAME`. */
interface ClientEventFields {
  /** The client was constructed. It has no connection yet. */
  readonly create: {
    readonly bootstrap: readonly string[];
  };
  /** A connection is ready for requests. */
  readonly connect: BrokerFields & {
    readonly wire: Wire;
    readonly durationMs: number;
  };
  /** One attempt to connect failed. */
  readonly 'connect-error': BrokerFields & {
    readonly error: Error;
  };
  /** A connection ended. `error` is null when the client closed it. */
  readonly disconnect: BrokerFields & {
    readonly error: Error | null;
  };
  /** A request ended. `error` is null when a response came, even if the response holds an error code. */
  readonly request: BrokerFields & {
    readonly api: string;
    readonly version: number;
    readonly durationMs: number;
    /** The size of the response; 0 if none was received. */
    readonly responseBytes: number;
    readonly throttleTimeMs: number;
    readonly error: Error | null;
  };
  /** The client fetched the cluster's brokers and the leaders of these topics. */
  readonly metadata: {
    readonly brokers: readonly string[];
    readonly topics: readonly string[];
  };
  /** An operation failed, and the client tries it again after `delayMs`. */
  readonly retry: {
    readonly operation: string;
    readonly attempts: number;
    readonly delayMs: number;
    readonly error: Error;
  };
  /** A batch was stored. `baseOffset` is −1 with `acks: 0`. */
  readonly produce: BatchFields & {
    readonly baseOffset: number;
  };
  /** The producer gave up on a batch. */
  readonly 'produce-error': BatchFields & {
    readonly error: Error;
  };
  /** Records up to `endOffset` arrived. The application has not seen them yet. */
  readonly fetch: TopicPartition & {
    readonly bytes: number;
    readonly endOffset: number;
    readonly highWatermark: number;
  };
  /** Fetching a partition failed permanently. The error is also thrown to the code that iterates over the messages. */
  readonly 'fetch-error': TopicPartition & {
    readonly error: Error;
  };
  /** `offset` is out of range, so the consumer resets to the start or the end of the log. */
  readonly 'offset-reset': TopicPartition & {
    readonly offset: number;
    readonly to: 'earliest' | 'latest';
  };
  /** The member begins to join its group, for the first time or again. */
  readonly rebalance: GroupFields;
  /** The member is part of a new generation. */
  readonly join: GroupFields & {
    readonly memberId: string;
    readonly generationId: number;
  };
  /** The member got these partitions, in addition to those that it kept. */
  readonly assign: AssignmentFields;
  /** The member begins to revoke these partitions. */
  readonly revoke: AssignmentFields;
  /** The member lost these partitions without a last commit. */
  readonly lose: AssignmentFields;
  /** The group stored these offsets. */
  readonly commit: GroupFields & {
    readonly offsets: readonly (TopicPartition & {
      readonly offset: number;
    })[];
  };
  /** A commit failed permanently. Its messages may be delivered again. */
  readonly 'commit-error': GroupFields & {
    readonly error: Error;
  };
  /** A handler of `Consumer.run` has thrown. For a batch, the position is that of its first message. */
  readonly 'handler-error': MessageFields & {
    readonly attempt: number;
    readonly messageCount: number;
    readonly next: 'retry' | 'halve' | 'delay' | 'dead-letter' | 'skip' | 'stop';
  };
  /** A message's copy was stored in a dead-letter topic. */
  readonly 'dead-letter': MessageFields & {
    readonly deadLetterTopic: string;
  };
  /**
   * The broker has stored the acknowledgement of a job of `Consumer.work`. After `accept` or `reject`, it never delivers the record
   * again. `movedTo` is the retry or dead-letter topic that has the job's copy, or null. Copies have no such event.
   */
  readonly acknowledged: Omit<MessageFields, 'error'> & {
    readonly type: 'accept' | 'reject' | 'release';
    readonly movedTo: string | null;
  };
  /** `Consumer.work` has lost the lock on a job before its acknowledgement was confirmed. The job may be delivered again. */
  readonly 'lock-lost': MessageFields;
  /** Throttling of `Consumer.run` started, changed or ended (`reason` is null). `error` is the cause, or null. */
  readonly brake: GroupFields & {
    readonly reason: 'breaker' | 'retry-after' | 'rate-limit' | null;
    readonly error: unknown;
  };
  /** The member stopped taking part in its group. */
  readonly leave: GroupFields & {
    readonly reason: string;
  };
  /** The client was closed. */
  readonly close: object;
}
/** The name of an event that `onClientEvent` can report. */
type ClientEventName = keyof ClientEventFields;
/** The message on a channel. Without a type argument, it is the union of all events, discriminated by `name`. */
type ClientEvent<Name extends ClientEventName = ClientEventName> = { [Each in Name]: {
  readonly name: Each;
  readonly client: ClientIdentity;
} & ClientEventFields[Each]; }[Name];
/** Any logger with pino's methods. The field `err` has a copy of an error, with only its name, message and stack. */
interface Logger {
  /** Logs a detail for debugging. */
  debug(fields: object, message: string): void;
  /** Logs a normal event. */
  info(fields: object, message: string): void;
  /** Logs a problem that may need attention. */
  warn(fields: object, message: string): void;
  /** Logs a failure. */
  error(fields: object, message: string): void;
}
/** @returns the backoff before the next attempt in ms, or null to give up */
type RetryPause = (failure: {
  readonly attempts: number;
  readonly error: Error;
}) => number | null;
/** Whether `error` is a `MillraceError` after which the same call may succeed. */
export declare function isRetriable(error: unknown): boolean;
/** SASL authentication with a user name and password. */
interface PasswordLogin {
  /** `plain` sends the password itself, so use it with `tls`. */
  readonly mechanism: 'plain' | 'scram-sha-256' | 'scram-sha-512';
  readonly username: string;
  readonly password: string;
}
/** SASL authentication with a bearer token (OAUTHBEARER). */
interface TokenLogin {
  readonly mechanism: 'oauthbearer';
  /** Called for each new connection, and again before a connection's session ends. It must return a token that is valid now. */
  readonly token: () => string | BearerToken | Promise<string | BearerToken>;
}
/** A token for OAUTHBEARER authentication. */
interface BearerToken {
  readonly token: string;
  /** SASL extensions to send with the token (KIP-342), such as Confluent Cloud's `logicalCluster`. */
  readonly extensions?: Readonly<Record<string, string>> | undefined;
}
/** SASL authentication, with a password or a token. */
type SaslOptions = PasswordLogin | TokenLogin;
/** Options that producer, consumer and admin client share. Only `bootstrap` is required. */
interface ClientOptions {
  /** The bootstrap brokers, as `host:port,host:port`. The client discovers the other brokers through them. */
  readonly bootstrap: string | readonly string[];
  /** Returns new bootstrap addresses when no broker responds. If it is set, `bootstrap` may be `[]`. */
  readonly findBrokers?: FindBrokers | undefined;
  /**
   * Enables TLS. `true` trusts the certificate authorities that Node trusts; an object gives detailed options. Default:
   * plaintext, unless `bootstrap` begins with `SSL://` or `SASL_SSL://`.
   */
  readonly tls?: boolean | TlsOptions | undefined;
  /** kafkajs's name for `tls`. Options of `tls.connect` that `tls` lacks, such as `crl`, are rejected. */
  readonly ssl?: boolean | object | undefined;
  /**
   * SASL authentication: `{ mechanism, username, password }` for `plain`, `scram-sha-256` and `scram-sha-512`, or
   * `{ mechanism: 'oauthbearer', token }` with a function that returns a token. Default: none.
   */
  readonly sasl?: SaslOptions | undefined;
  /** Appears in the brokers' logs. Default `millrace`. */
  readonly clientId?: string | undefined;
  /** The wire protocol. Default `auto`: Millrace's native protocol if the broker supports it, otherwise Kafka's. */
  readonly wire?: Wire | 'auto' | undefined;
  /** Timeout for connecting and negotiating versions, and for each step of authentication. Default 10,000. */
  readonly connectTimeoutMs?: number | undefined;
  /** Timeout for one request. Default 30,000. */
  readonly requestTimeoutMs?: number | undefined;
  /** Timeout for one call with all its retries. Default 60,000. */
  readonly apiTimeoutMs?: number | undefined;
  /** How long to wait for an unknown topic to appear before failing. Default 5,000. */
  readonly unknownTopicTimeoutMs?: number | undefined;
  /** How long to retry controller requests while there is no active controller. Default: the call's whole timeout. */
  readonly noControllerTimeoutMs?: number | undefined;
  /**
   * How long to retry calls if no broker has ever responded to this client, for example because the address is wrong. Once a
   * broker has responded, calls use their whole timeout. Default 5,000; raise it for programs that start before their brokers.
   */
  readonly noBrokerTimeoutMs?: number | undefined;
  /** Backoff before the first retry. It doubles with each retry, with jitter. Default 50. */
  readonly retryBackoffMs?: number | undefined;
  /** Maximum backoff between retries. Default 1,000. */
  readonly retryBackoffMaxMs?: number | undefined;
  /**
   * A function that computes the retry backoff, in place of `retryBackoffMs`. It applies to client calls and to a producer's
   * batches, except for batches in a transaction. It gets `{ attempts, error }`, and returns the backoff in ms, or null to give
   * up with a `TimeoutError`. The timeouts still apply.
   */
  readonly retryPause?: RetryPause | undefined;
  /** Backoff before reconnecting to an unreachable broker. It doubles with each attempt, with jitter. Default 50. */
  readonly reconnectBackoffMs?: number | undefined;
  /** Maximum backoff between connection attempts. Default 1,000. */
  readonly reconnectBackoffMaxMs?: number | undefined;
  /** Metadata is refreshed after this long even when nothing failed. Default 300,000. */
  readonly metadataMaxAgeMs?: number | undefined;
  /** A pino-compatible logger. By default, only warnings are reported, once per cause, via `process.emitWarning`. */
  readonly log?: Logger | undefined;
  /** Receives every event of this client. To listen to all clients, use `onClientEvent`. */
  readonly onEvent?: ((event: ClientEvent) => void) | undefined;
  /** Clock, timers, randomness, network and log; default: the real ones, with a log that reports only warnings, to `process.emitWarning`. */
  readonly env?: ClientEnv | undefined;
  /** How connections are opened; default: over `env.net`. For tests and tunnels. */
  readonly dial?: Dial | undefined;
}
/** The option table of `ClientOptions`. */
declare const CLIENT_OPTIONS: {
  bootstrap: Option<unknown, never>;
  findBrokers: Option<(...args: never[]) => unknown, never>;
  tls: Option<boolean | object, never>;
  ssl: Option<unknown, never>;
  sasl: {
    accepts: (value: unknown) => boolean;
    default?: never;
    isRequired?: true;
    showsValue?: boolean;
    min?: number;
    max?: number;
    table?: AnyOptionTable;
    item?: AnyOption;
    alternatives?: readonly AnyOption[];
    takes?: (value: object) => void;
    expected: string[];
  };
  clientId: Option<string, string> & {
    readonly default: string;
  };
  wire: Option<"auto" | "kafka" | "native", "auto" | "kafka" | "native"> & {
    readonly default: "auto" | "kafka" | "native";
  };
  connectTimeoutMs: Option<number, number> & {
    readonly default: number;
  };
  requestTimeoutMs: Option<number, number> & {
    readonly default: number;
  };
  apiTimeoutMs: Option<number, number> & {
    readonly default: number;
  };
  unknownTopicTimeoutMs: Option<number, number> & {
    readonly default: number;
  };
  noControllerTimeoutMs: Option<number, number> & {
    readonly default: number;
  };
  noBrokerTimeoutMs: Option<number, number> & {
    readonly default: number;
  };
  retryBackoffMs: Option<number, number> & {
    readonly default: number;
  };
  retryBackoffMaxMs: Option<number, number> & {
    readonly default: number;
  };
  retryPause: Option<(...args: never[]) => unknown, never>;
  reconnectBackoffMs: Option<number, number> & {
    readonly default: number;
  };
  reconnectBackoffMaxMs: Option<number, number> & {
    readonly default: number;
  };
  metadataMaxAgeMs: Option<number, number> & {
    readonly default: number;
  };
  log: Option<Logger, never>;
  onEvent: Option<(...args: never[]) => unknown, never>;
  env: Option<object, never>;
  dial: Option<(...args: never[]) => unknown, never>;
  sharing: Option<object, never>;
};
/** `ClientOptions` with the defaults filled in. Secrets are left out, because applications may print a client. */
type ResolvedClientOptions = OptionValues<typeof CLIENT_OPTIONS, ClientOptions>;
/** The options that every asynchronous client call accepts. */
interface CallOptions {
  /** Timeout for the whole call with its retries; default `apiTimeoutMs` of the client. */
  readonly timeoutMs?: number | undefined;
  /** Aborting rejects the call with the signal's reason. What has been sent may still take effect. */
  readonly signal?: AbortSignal | undefined;
}
/** `CallOptions` with the timeout converted to a deadline on the monotonic clock. */
interface CallScope {
  readonly deadlineMs: number;
  readonly signal: AbortSignal | undefined;
}
/** Has no heartbeat thread, so that a bundle without consumers doesn't contain that thread's program. */
declare function nodeProducerEnv(): ClientEnv;
/** The ACL operation that a request requires on each resource, spelled as in `millrace acl`. */
interface RequiredAcls {
  /** The client's SASL user name; null with a certificate, with a token, or without authentication. */
  readonly user: string | null;
  readonly topic?: RequiredAcl;
  readonly group?: RequiredAcl;
  readonly transactionalId?: RequiredAcl;
  /** The ACL operation required on the cluster resource. */
  readonly cluster?: string;
}
type RequiredAcl = readonly [operation: string, name: string];
declare class ClientEvents {
  #private;
  constructor(client: ClientIdentity, listener?: (event: ClientEvent) => void);
  /** Callers check this before frequent events, to avoid building fields that no listener needs. */
  hasSubscribers(name: ClientEventName): boolean;
  publish<Name extends ClientEventName>(name: Name, fields: ClientEventFields[Name]): void;
}
/**
 * Subscribes to one event of all clients in this thread, or with `'*'` to every event. The listener runs in the middle of the
 * client's work: it should count or log, and not call the client.
 *
 * @returns a function that unsubscribes
 * @throws ConfigError for an unknown name
 * @example onClientEvent('retry', ({ operation, error }) => console.warn(operation, error.message))
 */
export declare function onClientEvent<Name extends ClientEventName = ClientEventName>(name: Name | '*', listener: (event: ClientEvent<NoInfer<Name>>) => void): () => void;
/** Reports a client's warnings, without repeating recent ones. */
declare class Warnings {
  #private;
  /** @param logger null: warnings go to `process.emitWarning` */
  constructor(logger: Logger$1 | null);
  /**
   * Does nothing if this cause has already been reported.
   * @param cause tells warnings apart, such as `schema:orders`; never shown
   * @param message must make sense without `fields`, which only a logger gets
   */
  warn(cause: string, message: string, fields?: object): void;
  /** Lets the warning be logged again if the problem returns. `process.emitWarning` still never repeats a warning. */
  clear(cause: string): void;
}
/** The types with which clients and lanes say what they may share. `SharedConnections` has the rule. */
/**
 * Requests of different classes never share a connection. So neither records nor the throttling that they cause delay a heartbeat.
 * `group` is for heartbeats and commits, and `control` for all other small requests.
 */
type TrafficClass = 'control' | 'group' | 'produce' | 'fetch';
type MetadataResponse = ResponseOf<'Metadata'>;
/** A topic in the `MetadataCache`. */
interface TopicMetadata {
  readonly name: string;
  /** Zero if the broker does not report topic ids (Metadata before v10). */
  readonly topicId: Uuid;
  readonly isInternal: boolean;
  /** Indexed by partition number, without gaps. */
  readonly partitions: readonly PartitionMetadata[];
}
/** A partition in the `MetadataCache`. */
interface PartitionMetadata {
  readonly partition: number;
  /** `NO_NODE` while the partition has no leader. */
  readonly leader: NodeId;
  /** −1 if the brokers are too old to report it. */
  readonly leaderEpoch: LeaderEpoch;
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
  /** Direct port of the leader's thread for this partition; 0 if it is unknown, or if there is none. */
  readonly shardPort: number;
}
/** A broker in the `MetadataCache`. */
interface BrokerMetadata extends Endpoint {
  readonly nodeId: NodeId;
  readonly rack: string | null;
}
/** The current leader, as reported in the response to a produce or fetch that went to the wrong broker. */
interface LeaderHint {
  readonly topic: string;
  readonly partition: number;
  readonly leader: NodeId;
  readonly leaderEpoch: LeaderEpoch;
}
/** What a client last learned about brokers, topics and leaders. */
declare class MetadataCache {
  #private;
  /** The controller's node id; `NO_NODE` before the first metadata response. */
  get controllerId(): NodeId;
  /** Whether the brokers' per-shard ports use TLS. If false while the client uses TLS, a proxy is terminating TLS. */
  get shardPortsHaveTls(): boolean;
  get clusterId(): string | null;
  /** The known brokers; empty before the first metadata response. */
  get brokers(): readonly BrokerMetadata[];
  /** Undefined if the broker is not cached. */
  broker(nodeId: NodeId): BrokerMetadata | undefined;
  /** Whether this address is a broker's main port, or the direct port of a partition's leader. */
  isAt({ host, port }: Endpoint): boolean;
  /** Undefined if the topic is not cached. */
  topic(name: string): TopicMetadata | undefined;
  /** The error code that the last response gave for a topic; NONE when it had none. */
  topicError(name: string): number;
  /** Undefined if the partition is not cached. */
  partition(topic: string, partition: number): PartitionMetadata | undefined;
  /** Whether the metadata shows that the topic or the partition does not exist. */
  isMissing(topic: string, partition: number): boolean;
  /** Drops the stored error of a topic that is no longer requested. */
  forgetError(topic: string): void;
  /** Applies a response: replaces all brokers, and updates the topics that it lists. */
  update(response: MetadataResponse): void;
  /** @returns whether the hint was newer than the cache */
  applyLeaderHint({ topic, partition, leader, leaderEpoch }: LeaderHint): boolean;
  /** Adds the brokers that a response lists with its leader hints. The last metadata may not have them yet. */
  addBrokers(brokers: readonly BrokerMetadata[]): void;
}
/** The options of a client's connections to a cluster. */
interface ClusterOptions$1 extends ClientOptions {
  /** Whether asking for an unknown topic may create it, where the broker allows that too. */
  readonly allowAutoTopicCreation: boolean;
  /** The client kind that events report. Default `admin`. */
  readonly kind?: ClientIdentity['kind'];
}
/** Options of one request through a `Cluster`. */
interface ClusterRequestOptions {
  /** A lane is a separate set of connections, so its requests never wait for another lane's. Default: the shared lane. */
  readonly lane?: string | undefined;
  /** Lets `lane` share its connection with other lanes of this class. Leave it out if closing the lane must tell the broker something. */
  readonly trafficClass?: TrafficClass | undefined;
  /** Default: `requestTimeoutMs` of the client. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Allows the response to use pooled memory. See `RequestOptions.onPooled`. */
  readonly onPooled?: RequestOptions['onPooled'];
}
/** A `Cluster` whose default env has no heartbeat thread. Producers use it, so that their bundles don't contain that thread. */
declare class BaseCluster {
  #private;
  readonly env: ClientEnv;
  readonly options: ResolvedClientOptions;
  readonly kind: NonNullable<ClusterOptions$1['kind']>;
  readonly metadata: MetadataCache;
  readonly events: ClientEvents;
  readonly warnings: Warnings;
  readonly retryPause: ClientOptions['retryPause'];
  /** Does not connect: connections are opened by the first request. */
  constructor(options: ClusterOptions$1, createDefaultEnv?: typeof nodeProducerEnv);
  get isClosed(): boolean;
  /** The negotiated wire protocol; null before the first connection. */
  get wire(): Wire | null;
  /** The deadline and signal of one call. The default limit is `apiTimeoutMs`. */
  scope(options?: CallOptions): CallScope;
  /** Connects to any broker and discovers the others. */
  connect(scope: CallScope): Promise<void>;
  /** Fetches metadata for `topics` and for all topics requested earlier. Does not retry. */
  refresh(topics?: readonly string[]): Promise<void>;
  /**
   * Refreshes in the background. A failure is only logged, because a caller that needs the response asks again.
   * @param topics as for `refresh`
   * @returns resolves when the refresh has ended, even if it failed
   */
  refreshSoon(topics?: readonly string[]): Promise<void>;
  /** Refreshes the metadata in the background if it is too old. */
  refreshIfStale(): void;
  /**
   * Returns a topic's metadata, from the cache if possible.
   * @throws BrokerError UNKNOWN_TOPIC_OR_PARTITION if the topic does not appear within `unknownTopicTimeoutMs`
   */
  topic(name: string, scope: CallScope): Promise<TopicMetadata>;
  /** The address for a partition's requests; undefined while no leader is known. */
  route(topic: string, partition: number): Endpoint | undefined;
  /** Sends a request to one address, without retries. */
  request<Name extends ApiName>(endpoint: Endpoint, api: Name, body: RequestInputOf<Name>, options?: ClusterRequestOptions): Promise<ResponseOf<Name>>;
  /** An open connection to one address. */
  link(endpoint: Endpoint, options?: ClusterRequestOptions): Promise<Link>;
  /** Sends a request to any reachable broker, without retries. Prefers brokers with an open connection. */
  requestAny<Name extends ApiName>(api: Name, body: RequestInputOf<Name>, { signal, timeoutMs }?: Omit<ClusterRequestOptions, 'lane' | 'trafficClass'>): Promise<ResponseOf<Name>>;
  /** Marks the last response as possibly stale. Its broker may be isolated, so other brokers are asked first from now on. */
  doubtLastAnswer(): void;
  /** Sends a request to the active controller, without retries. If it is unknown, any broker forwards the request. */
  requestController<Name extends ApiName>(api: Name, body: RequestInputOf<Name>, signal: AbortSignal): Promise<ResponseOf<Name>>;
  /**
   * Runs `attempt` until it succeeds, fails permanently, times out or is aborted. Errors that point to stale metadata
   * trigger a refresh. The signal passed to `attempt` aborts when the call ends early.
   */
  retrying<T>(what: string, scope: CallScope, attempt: (signal: AbortSignal) => Promise<T>): Promise<T>;
  /** Closes the connections that were opened for `lane`. */
  closeLane(lane: string): void;
  /** Closes each connection once its pending requests have completed. A later call connects again. */
  disconnect(): void;
  /** Closes all connections; requests in flight reject. */
  close(): void;
  /**
   * Describes the ACLs that a request requires, for the message of an authorization error.
   * @param names the resources of the operation; omit it for an operation on the cluster
   */
  needs(operation: string, names?: {
    topic?: string | undefined;
    group?: string | undefined;
    transactionalId?: string;
  }): RequiredAcls;
}
/** A client's connections and metadata. Clients send their requests through it. Its members are those of `BaseCluster`. */
declare class Cluster extends BaseCluster {
  constructor(options: ClusterOptions$1);
}
/**
 * `read_committed` ignores the records of open and aborted transactions. The log then ends at its last stable offset,
 * where the first open transaction begins. `read_uncommitted` counts all records.
 */
type IsolationLevel = 'read_committed' | 'read_uncommitted';
/**
 * `earliest`: the first record in the log. `latest`: just after the last record that may be read. `maxTimestamp`: the
 * record with the greatest timestamp (KIP-734). A timestamp: the first record that is not older than that time, given
 * in ms since 1970 or a Date.
 */
type OffsetSpec = 'earliest' | 'latest' | 'maxTimestamp' | {
  readonly timestamp: number | Date;
};
interface OffsetQuery extends TopicPartition {
  readonly at: OffsetSpec;
  /**
   * For each of these offsets, the broker counts the transaction markers and aborted records between it and the offset that the
   * query finds. To leave them out of a group's lag, pass the group's committed offset here, with `at: 'latest'`.
   */
  readonly skippedFrom?: readonly number[] | undefined;
}
/**
 * The offsets in a range that readers skip: the markers of transactions, and aborted records. Only Millrace counts
 * them, and only in about the first 256 KiB of the range. So `count` may be too low, but never too high.
 */
interface SkippedOffsets {
  readonly count: number;
  /**
   * The first offset in the range that may hold a readable record. All earlier offsets in the range are
   * transaction markers or aborted records.
   */
  readonly nextOffset: number;
}
interface FoundOffset extends TopicPartition {
  /** The offset found; −1 if a lookup by time found no record at or after that time. */
  readonly offset: Offset;
  /** Timestamp of the record, for a lookup by time; −1 otherwise. */
  readonly timestamp: TimestampMs;
  readonly leaderEpoch: LeaderEpoch;
  /**
   * One entry for each `skippedFrom` offset of the query. It covers the range from there to `offset`, or to the
   * log end if `offset` is −1.
   */
  readonly skipped?: readonly SkippedOffsets[];
}
/** Keeps an overload out of compile errors, which would otherwise begin with "No overload matches this call". */
/**
 * The type of an overload's rest parameter. If `Probe` matches, the overload needs one more argument, so the compiler skips it.
 * It then stays out of the compile error. Use this type only where explicit type arguments need an overload.
 *
 * A probe that must not match by default has the default `unknown`. Without `strictNullChecks`, `undefined` matches every type.
 */
type SkipOverloadIf<Probe, Match> = [Probe] extends [Match] ? [skip: never] : [];
/**
 * `Out` is what consumers get, `In` is what producers pass; they differ where a schema has defaults or converts.
 *
 * @example A serde of your own
 * ```ts
 * const date: Serde<Date> = {
 *   encode: (value) => value.toISOString(),
 *   decode: (bytes) => new Date((bytes ?? '').toString()),
 * }
 * ```
 */
interface Serde<Out, In = Out> {
  /** A string is stored as UTF-8; null is stored as null (a tombstone in a compacted topic). Throws on bad input. */
  encode(value: In): string | Uint8Array | null;
  /** Decodes `bytes`, or throws if they are invalid. They are a view of the fetched batch, so copy any that you keep. */
  decode(bytes: Buffer | null): Out;
  /** Set if the validator may be asynchronous, as in `json(schema)`. */
  readonly validation?: SerdeValidation<Out, In> | undefined;
}
/** A serde's steps as separate functions, so that clients can await its validator. */
interface SerdeValidation<Out, In = Out> {
  /** Whether validation may be asynchronous. If so, consumers await `decode` for each record before delivering it. */
  mayBeAsync(): boolean;
  /** Whether the schema is known to convert values without an inverse, so that it can't write what it has read. */
  isOneWay?(): boolean;
  /** Validates `value`, and throws or rejects if it is invalid. @returns null if validation finished synchronously */
  check(value: In): Promise<unknown> | null;
  /** Encodes `value` without validating it. */
  encode(value: In): RawInput;
  /** Decodes and validates. */
  decode(bytes: Buffer | null): Promise<Out>;
}
/** What may be stored without a serde. Strings become UTF-8. */
type RawInput = string | Uint8Array | null;
/** Bytes, text or null, stored as they are. The serde of topics that are given by name only. */
export declare function raw(): Serde<Buffer | null, RawInput>;
/** UTF-8 text. It rejects invalid UTF-8, and a string with half of a surrogate pair. */
export declare function string(): Serde<string>;
/** Unconverted bytes. A consumer gets a view of the fetched batch, so copy it if you keep it for long. */
export declare function bytes(): Serde<Buffer, Uint8Array>;
/** Signed 32-bit integer, 4 bytes, big-endian. */
export declare function int32(): Serde<number>;
/** Signed integer, 8 bytes, big-endian, within ±2^53 (what a JavaScript number holds exactly). */
export declare function int64(): Serde<number>;
/** Signed integer, 8 bytes, big-endian, as a `bigint` of the full range. */
export declare function int64(options: {
  readonly bigint: true;
}): Serde<bigint>;
/** A uuid in its 36-character text form, as Kafka's UUIDSerializer writes it. */
export declare function uuid(): Serde<string>;
/** `Key` and `Value` are what consumers get; `KeyInput` and `ValueInput` what producers pass. `Name` tells topics apart. */
interface Topic<Key, Value, KeyInput = Key, ValueInput = Value, Name extends string = string> {
  readonly name: Name;
  readonly key: Serde<Key, KeyInput>;
  readonly value: Serde<Value, ValueInput>;
}
/** A topic with plain bytes as keys and values. Passing a bare topic name means this kind of topic. */
type RawTopic = Topic<Buffer | null, Buffer | null, RawInput, RawInput>;
/** A topic's name, or a typed topic from `topic()`. */
type TopicRef = string | {
  readonly name: string;
};
/** All topics whose names match `pattern`, with their serdes. A group's consumer takes it in place of a topic. */
interface TypedPattern<Key, Value> {
  readonly pattern: RegExp;
  readonly key: Serde<Key, never>;
  readonly value: Serde<Value, never>;
}
/** How a topic's keys and values are encoded. */
interface TopicSerdes<Key, Value, KeyInput, ValueInput> {
  /** Default: `raw()`, that is strings, bytes or null. */
  readonly key?: Serde<Key, KeyInput>;
  /** Default: `raw()`. */
  readonly value?: Serde<Value, ValueInput>;
}
/** Declares the types of all topics that match a pattern, for `subscribe`, `run`, `runBatches` and `transform`. */
export declare function topic<Key = Buffer | null, Value = Buffer | null, NameLength = unknown>(pattern: RegExp & {
  readonly length?: NameLength;
}, serdes?: TopicSerdes<Key, Value, never, never>, ...skip: SkipOverloadIf<NameLength, number>): TypedPattern<Key, Value>;
/**
 * Declares a topic with its types. Nothing is sent: the topic need not exist yet.
 *
 * @example
 * ```ts
 * const flights = topic('flights', { key: string(), value: json(flightSchema) })
 * await producer.send(flights, { key: 'SFO', value: { origin: 'SFO', delay: 12 } })
 * for await (const { value } of consumer.read(flights, { from: 'earliest' })) console.log(value.delay)
 * ```
 */
export declare function topic<Key = Buffer | null, Value = Buffer | null, KeyInput = RawInput, ValueInput = RawInput, Name extends string = string>(name: Name, serdes?: TopicSerdes<Key, Value, KeyInput, ValueInput>): Topic<Key, Value, KeyInput, ValueInput, Name>;
/** The raw topic for a name. Returns the same object for the same name, up to `RAW_TOPICS_MAX` names. */
export declare function rawTopic(name: string): RawTopic;
interface ValidateOptions extends CallOptions {
  /** Checks the request without carrying it out. */
  readonly validateOnly?: boolean | undefined;
}
interface CreateTopicsOptions extends ValidateOptions {
  /** If true, existing topics cause no error, stay unchanged and are left out of the result. Default false. */
  readonly ifNotExists?: boolean | undefined;
}
interface DescribeClusterOptions extends CallOptions {
  /** Also lists fenced brokers, which are starting, stopping or offline. Needs DescribeCluster v2 (KIP-1073). */
  readonly includeFenced?: boolean | undefined;
}
/** One broker in the result of `describeCluster`. */
interface BrokerDescription extends BrokerMetadata {
  /** Registered, but neither leading partitions nor shown to clients. */
  readonly isFenced: boolean;
  /** The broker is running, but its disk is full. Always false with Apache Kafka, which does not report it. */
  readonly isDiskFull: boolean;
  /**
   * Why the broker had to step down as leader, such as "its flushes hang". Absent unless it is demoted, and always with Apache
   * Kafka and brokers before 0.6.0.
   */
  readonly demotion?: string;
}
/** The result of `describeCluster`. */
interface ClusterDescription {
  readonly clusterId: string;
  /** The active controller, or a broker that forwards requests to it; −1 while there is none. */
  readonly controllerId: NodeId;
  /** Sorted by id. */
  readonly brokers: readonly BrokerDescription[];
}
/** The topic, broker or group that configs belong to, such as `{ type: 'topic', name: 'flights' }`. */
interface ConfigResource {
  /** `broker-logger`: the log levels of a broker of Apache Kafka (KIP-412). */
  readonly type: 'topic' | 'broker' | 'broker-logger' | 'group';
  /** The name of the topic or group, or the broker's node id. Empty for the defaults of all brokers. */
  readonly name: string;
}
/** A configuration key, with its value and the value's source. */
interface ConfigEntry {
  readonly name: string;
  /** Null if the config is sensitive. */
  readonly value: string | null;
  readonly source: ConfigSource;
  readonly isReadOnly: boolean;
  readonly isSensitive: boolean;
  readonly type: ConfigType;
  readonly documentation: string | null;
  /** Only with `includeSynonyms`: each source that sets this config, in order of precedence. */
  readonly synonyms?: readonly Pick<ConfigEntry, 'name' | 'value' | 'source'>[];
}
interface ConfigDescription extends ConfigResource {
  readonly configs: readonly ConfigEntry[];
}
/** Where a config's value comes from. The names are those of Kafka's DescribeConfigs. */
type ConfigSource = (typeof CONFIG_SOURCES)[number];
/** A config's data type. The names are those of Kafka's DescribeConfigs. */
type ConfigType = (typeof CONFIG_TYPES)[number];
interface ConfigAlteration extends ConfigResource {
  /** New value by config name. */
  readonly set?: Readonly<Record<string, string>> | undefined;
  /** Configs that return to their default. */
  readonly remove?: readonly string[] | undefined;
  /** Elements added to list-valued configs. */
  readonly append?: Readonly<Record<string, string>> | undefined;
  /** Elements removed from list-valued configs. */
  readonly subtract?: Readonly<Record<string, string>> | undefined;
}
interface ConfigReplacement extends ConfigResource {
  /** The resource's complete set of configs, by name. Omitted configs return to their defaults. */
  readonly configs: Readonly<Record<string, string>>;
}
interface DescribeConfigsOptions extends CallOptions {
  /** The configs to describe. Default: all. */
  readonly names?: readonly string[] | undefined;
  /** Adds `synonyms` to each config. Default false. */
  readonly includeSynonyms?: boolean | undefined;
}
declare const CONFIG_SOURCES: readonly ['unknown', 'dynamic-topic', 'dynamic-broker', 'dynamic-default-broker', 'static-broker', 'default', 'dynamic-broker-logger', 'dynamic-client-metrics', 'dynamic-group'];
declare const CONFIG_TYPES: readonly ['unknown', 'boolean', 'string', 'int', 'short', 'long', 'double', 'list', 'class', 'password'];
interface DeleteRecordsTarget extends TopicPartition {
  /** Records below this offset are deleted. `end` or `latest` deletes all current records. */
  readonly before: number | 'end' | 'latest';
}
interface DeletedRecords extends TopicPartition {
  /** The partition's first offset after the deletion. */
  readonly logStartOffset: Offset;
}
/** A feature, with its current and supported levels. */
interface FeatureDescription {
  readonly name: string;
  /** The level that the cluster has finalized; 0 if it has none yet. */
  readonly level: number;
  /** The highest level that the responding broker supports. */
  readonly supportedLevelMax: number;
}
/** A feature, and the level to raise it to. */
interface FeatureUpgrade {
  /** Millrace has one feature that can be raised: `millrace.version`. */
  readonly name: string;
  readonly level: number;
}
interface UpgradeFeaturesOptions extends CallOptions {
  /** Only checks the upgrade, and changes nothing. */
  readonly validateOnly?: boolean | undefined;
}
/** An offset for `alterGroupOffsets`. */
interface OffsetTarget extends TopicPartition {
  readonly offset: number;
  /** The id that the topic had before you looked the offset up. By default, the offset is for any topic of that name. */
  readonly topicId?: string | undefined;
}
/** One group in the result of `listGroups`. */
interface GroupListing {
  readonly group: string;
  /**
   * `classic`; `consumer` if the broker assigns the partitions (KIP-848); or `share` for a queue (KIP-932). Apache Kafka also
   * lists `streams`.
   */
  readonly type: string;
  /**
   * Kafka's name, such as `Stable` or `Empty`; empty on brokers before 2.6. A rebalance is `PreparingRebalance` and
   * `CompletingRebalance` in a classic group, and `Assigning` and `Reconciling` in one of type `consumer`. With
   * `includeExpired`, a group that has only expired offsets is `Expired`.
   */
  readonly state: string;
  /** `consumer` for consumer groups, and `share` for share groups. */
  readonly protocolType: string;
}
interface CommittedOffset extends TopicPartition {
  /** Offset of the next message that the group will read. In a share group, the start offset: all earlier records are finished. */
  readonly offset: number;
  readonly metadata: string;
  /** Only with `includeExpired`: the offset has expired. Millrace's consumers continue there, but other clients don't. */
  readonly isExpired?: true;
  /** Only in a share group. A count is null if the broker does not report it. */
  readonly share?: {
    /** The records from the start offset on that are not finished. Apache Kafka reports this from 4.2 on. */
    readonly lag: number | null;
    /** The records of the lag that members have acquired. Only Millrace reports this. */
    readonly acquiredCount: number | null;
    /** The records that were rejected or reached the delivery limit, and got no dead letter, since the last reset. Only Millrace reports this. */
    readonly discardedCount: number | null;
    /** The records of the lag that wait for the broker to write their dead letters; absent if none does. Only Millrace reports this. */
    readonly archivingCount?: number;
  };
}
/**
 * A member of a group, with its assignment. The fields from `protocol` on exist in groups of type `consumer`. Of these, a share
 * group has `memberEpoch` and `topics`.
 */
interface GroupMemberDescription {
  readonly memberId: string;
  /** Null if the member is not static. */
  readonly groupInstanceId: string | null;
  readonly clientId: string;
  readonly host: string;
  /** The partitions that the member owns now, including `revoking`. In a share group, other members may read them too. */
  readonly partitions: readonly TopicPartition[];
  /** The undecoded member fields of DescribeGroups, for protocols with their own encoding. Set only with `includeRaw`. */
  readonly raw?: {
    readonly host: string;
    readonly metadata: Uint8Array;
    readonly assignment: Uint8Array;
  };
  /** The protocol that this member speaks. Null on Apache Kafka before 4.0. */
  readonly protocol?: 'classic' | 'consumer' | null;
  /** The assignment epoch that the member has reached; −2 for a static member that has left and may come back. */
  readonly memberEpoch?: number;
  /** The topics that the member subscribes to by name. */
  readonly topics?: readonly string[];
  /** The pattern that the broker matches topics against. */
  readonly pattern?: string | null;
  /** The partitions that the member will own after the rebalance. */
  readonly targetPartitions?: readonly TopicPartition[];
  /** The partitions that the member still has to revoke. Reported only over Millrace's native protocol. */
  readonly revoking?: readonly TopicPartition[];
  /**
   * How long the rebalance has been waiting for this member. Null if the rebalance is not waiting for it, or if the broker does
   * not report `revoking`.
   */
  readonly waitedForMs?: number | null;
}
/** A group's state and members. */
interface GroupDescription extends GroupListing {
  /** The assignment strategy, such as `range`. A classic group has one only while it is stable. */
  readonly assignor: string;
  readonly members: readonly GroupMemberDescription[];
  /** Says which members a rebalance is waiting for, or is null. Apache Kafka does not report this for classic groups. */
  readonly waitingFor: string | null;
  /** Not for classic groups. It increases whenever members, subscriptions or topics change. */
  readonly groupEpoch?: number;
  /** Not for classic groups: the group epoch for which the members' target partitions were computed. */
  readonly assignmentEpoch?: number;
}
interface ReplicaDescription extends TopicPartition {
  readonly broker: NodeId;
  /** Total size of the segments; null if the broker did not respond. */
  readonly sizeBytes: number | null;
  /** Number of records that the replica is behind its leader; null if unknown, and with Kafka's brokers. */
  readonly lag: number | null;
  /** Null if the topic is not compacted or the broker did not respond, and with Kafka's brokers. */
  readonly compaction: ReplicaCompaction | null;
}
/** The compaction state of one replica. Each broker compacts its replicas independently. */
interface ReplicaCompaction {
  /** Size of the segments that hold anything written since the last compaction. The last segment is never compacted. */
  readonly dirtyBytes: number;
  /** The time at which the replica was last compacted, in ms since 1970; null if it never was. */
  readonly compactedAt: number | null;
  /** Why compaction fails, such as a corrupt segment or a full disk; null if it works. */
  readonly fault: string | null;
}
/** The result of `describeReplicas`. */
interface ReplicaDescriptions {
  readonly replicas: readonly ReplicaDescription[];
  /** Brokers that could not be reached. */
  readonly unreachable: readonly NodeId[];
}
/** A partition's leader and replicas. */
interface PartitionDescription {
  readonly partition: number;
  /** `NO_NODE` while the partition has no leader. */
  readonly leader: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  /** The preferred leader first. */
  readonly replicas: readonly NodeId[];
  /** Replicas that have every acknowledged record, as far as the controller knows. */
  readonly isr: readonly NodeId[];
  /** Replicas on brokers that cannot be reached. */
  readonly offlineReplicas: readonly NodeId[];
  /** Replicas outside the ISR that can lead without losing records (KIP-966); null if the cluster does not report them. */
  readonly eligibleLeaderReplicas: readonly NodeId[] | null;
  /** Replicas that were eligible until they stopped uncleanly. An unclean election tries them first. Null if not reported. */
  readonly lastKnownElr: readonly NodeId[] | null;
}
/** A topic with its partitions. */
interface TopicDescription {
  readonly name: string;
  /** Zero if the broker does not report topic ids (Metadata before v10). */
  readonly topicId: Uuid;
  readonly isInternal: boolean;
  /** Indexed by partition number, without gaps. */
  readonly partitions: readonly PartitionDescription[];
}
/** Whether the ISR is smaller than the replica set. Replicas that are being added do not count yet. */
export declare function isUnderReplicated({ replicas, isr }: Pick<PartitionDescription, 'replicas' | 'isr'>, adding?: readonly number[]): boolean;
/**
 * `preferred`: the first replica leads if it is live and in sync. `unclean`: a partition without a leader gets a live
 * replica as its leader, even if that loses acknowledged records.
 */
type ElectionType = 'preferred' | 'unclean';
interface ElectionOutcome extends TopicPartition {
  /** False if no election was needed. */
  readonly elected: boolean;
}
/** Options of the calls that read or change a group's offsets. */
interface GroupOffsetOptions extends CallOptions {
  /** The group's `type`, as in `listGroups`. By default the client finds it out, which can take more requests. */
  readonly type?: string | undefined;
}
/** A controller's address, with the name of its listener. */
interface QuorumEndpoint extends Endpoint {
  readonly name: string;
}
/** A voter or observer, and how much of the metadata log it has. */
interface QuorumReplica {
  readonly id: NodeId;
  /** Id of the data directory: a node that lost its disk comes back with a new one. Zero if the cluster does not report it. */
  readonly directoryId: Uuid;
  /** Offset of the next record that the replica needs; −1 until the leader has heard from it. */
  readonly logEndOffset: Offset;
  /** Number of records that the replica is behind the leader; null if unknown. */
  readonly lag: number | null;
  /** Time of the last fetch, by the leader's clock; −1 for the leader itself, or if unknown. */
  readonly lastFetchTimestamp: TimestampMs;
  /** The last time that the replica was caught up with the leader, by the leader's clock; −1 if unknown. */
  readonly lastCaughtUpTimestamp: TimestampMs;
  /** Time since the last fetch, by the leader's clock; 0 for the leader, null if unknown. */
  readonly lastFetchAgeMs: number | null;
  /** A controller's addresses. Empty for a broker, or if the cluster does not report them (DescribeQuorum before v2). */
  readonly endpoints: readonly QuorumEndpoint[];
}
/** The leader, voters and observers of the metadata log. */
interface QuorumDescription {
  /** The active controller. */
  readonly leaderId: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  /** Records below this offset are committed: a majority of the voters has them. */
  readonly highWatermark: Offset;
  readonly voters: readonly QuorumReplica[];
  /** Replicas without a vote: brokers, and controllers that have not been added. */
  readonly observers: readonly QuorumReplica[];
}
/** Identifies a voter by its node id and the id of its data directory. */
interface VoterKey {
  readonly id: number;
  /** The directory id as `describeQuorum` returns it (22 characters). */
  readonly directoryId: string;
}
interface NewVoter extends VoterKey {
  /** The voter's addresses for other controllers; at least one. `name` is the listener name, default `CONTROLLER`. */
  readonly endpoints: readonly (Endpoint & {
    readonly name?: string | undefined;
  })[];
}
/**
 * The clients that a quota applies to. A null name selects the default quota, which is enforced separately for each user or
 * client id that has no quota of its own.
 */
interface QuotaEntity {
  /** The name without `User:`. */
  readonly user?: string | null | undefined;
  readonly clientId?: string | null | undefined;
  /** The client's IP address. Used for the `connection_creation_rate` quota, which only Apache Kafka has. */
  readonly ip?: string | null | undefined;
}
/**
 * Each quota applies to each broker separately. The byte rates are per second. `request_percentage` is the share of one
 * thread's time. The last two keys exist only in Apache Kafka.
 */
type QuotaKey = 'producer_byte_rate' | 'consumer_byte_rate' | 'request_percentage' | 'controller_mutation_rate' | 'connection_creation_rate';
/** The quotas that are set for a user, a client id, or both. */
interface ClientQuotas {
  readonly entity: QuotaEntity;
  readonly quotas: { readonly [Key in QuotaKey]?: number; };
}
/** A change to the quotas of one entity. */
interface QuotaAlteration {
  readonly entity: QuotaEntity;
  /** Null removes a quota. A quota that is left out stays as it is. */
  readonly quotas: { readonly [Key in QuotaKey]?: number | null | undefined; };
}
interface PartitionReassignment extends TopicPartition {
  /** The target brokers, the preferred leader first. Null cancels the reassignment in progress. */
  readonly replicas: readonly number[] | null;
}
interface OngoingReassignment extends TopicPartition {
  /** All current replicas, including those that are being added or removed. */
  readonly replicas: readonly NodeId[];
  /** New replicas, which are copying the partition. */
  readonly addingReplicas: readonly NodeId[];
  /** Replicas that are removed once the new ones have caught up. */
  readonly removingReplicas: readonly NodeId[];
}
/** `Item`, with a topic's name or a typed topic in the field `Field`. */
type WithTopicRef<Item, Field extends string = 'topic'> = { readonly [Key in keyof Item]: Key extends Field ? TopicRef : Item[Key]; };
/** Offsets of one replica that are corrupt, and not repaired yet. */
interface CorruptRange extends TopicPartition {
  readonly startOffset: number;
  /** Exclusive. */
  readonly endOffset: number;
  /** The file on the node. */
  readonly path: string;
  readonly reason: string;
  /** Neither the other replicas nor remote storage have an intact copy. */
  readonly isLost: boolean;
}
/** One node's scrub status and faults. Counters reset when the node, or one of its shards, restarts. */
interface NodeScrub {
  readonly nodeId: NodeId;
  /** When the node started, in ms since 1970. A restart cancels scrubs requested with `startScrub`. */
  readonly startedAtMs: number;
  /** The node's `log.scrub.enable` setting. */
  readonly isEnabled: boolean;
  /** The node's `log.scrub.interval.ms` setting. */
  readonly intervalMs: number;
  /** The node's `log.scrub.bytes.per.second` setting. */
  readonly bytesPerSecond: number;
  readonly scrubbedBytes: number;
  /** Progress through the partitions; null while the scrubber is idle. */
  readonly pass: {
    readonly doneBytes: number;
    readonly totalBytes: number;
  } | null;
  /** Whether a requested pass over all logs is unfinished. */
  readonly isPassRequested: boolean;
  /** The topics passed to `startScrub` that have not been fully checked yet. */
  readonly requestedTopics: readonly string[];
  /** Whether a pass has ever ended without skipping a log. */
  readonly hasCompletedPass: boolean;
  /** The time since the last complete pass or, if there was none, since the node started. */
  readonly ageMs: number;
  /** The number of logs that could not be checked. */
  readonly skippedCount: number;
  /** Up to 100 of the logs that could not be checked. */
  readonly skipped: readonly (TopicPartition & {
    readonly reason: string;
  })[];
  /**
   * Counts of the corruption in the node's partitions, whether a scrub or any other read found it. `lost` counts the unrepaired
   * ranges that have no intact copy.
   */
  readonly partitions: Readonly<Record<'found' | 'repaired' | 'unrepaired' | 'lost' | 'copiedBytes', number>>;
  /** Corruption in the node's copy of the metadata log. */
  readonly metadata: Readonly<Record<'found' | 'repaired' | 'unrepaired', number>>;
  /** Up to 100 unrepaired ranges, lost ones first. */
  readonly ranges: readonly CorruptRange[];
  /** The number of replicas for which compaction fails. */
  readonly uncleanablePartitions: number;
  /** How long the oldest unfinished flush has been running; 0 if there is none. */
  readonly pendingFlushMs: number;
  /** How far the node's clock is ahead of the cluster's; 0 if that is unknown. */
  readonly clockSkewMs: number;
}
/** The result of `startScrub` and `describeScrub`. Nodes are sorted by id. */
interface ScrubDescription {
  readonly nodes: readonly NodeScrub[];
  /** Nodes that are down. */
  readonly unreachable: readonly {
    readonly nodeId: NodeId;
    readonly reason: string;
  }[];
  /** Brokers that had to step down as leaders, such as for a hung disk. They may also be unreachable. */
  readonly demoted: readonly {
    readonly nodeId: NodeId;
    readonly reason: string;
  }[];
}
/** A topic to create. */
interface NewTopic {
  /** Up to 249 letters, digits, `.`, `_` and `-`. */
  readonly name: string;
  /** Default: the cluster's `num.partitions`. */
  readonly partitions?: number | undefined;
  /** Default: the cluster's `default.replication.factor`. */
  readonly replicationFactor?: number | undefined;
  /** Each partition's broker ids, preferred leader first. Use in place of `partitions` and `replicationFactor`. */
  readonly assignments?: readonly (readonly number[])[] | undefined;
  /** Topic configs by Kafka's names, such as `{ 'retention.ms': '86400000' }`. */
  readonly configs?: Readonly<Record<string, string | null>> | undefined;
}
/** One topic in the result of `createTopics`. */
interface CreatedTopic {
  readonly name: string;
  readonly topicId: Uuid;
  readonly partitions: number;
  readonly replicationFactor: number;
}
/** One topic in the result of `listTopics`. */
interface TopicListing {
  readonly name: string;
  readonly topicId: Uuid;
  readonly isInternal: boolean;
  readonly partitions: number;
}
/** A request to add partitions to a topic. */
interface NewPartitions {
  readonly name: string;
  /** How many partitions the topic has afterwards, the current ones included. */
  readonly totalPartitions: number;
  /** Brokers of each new partition; chosen by the cluster when left out. */
  readonly assignments?: readonly (readonly number[])[] | undefined;
}
declare const MECHANISMS: {
  readonly 'scram-sha-256': {
    readonly id: 1;
    readonly hash: 'sha256';
  };
  readonly 'scram-sha-512': {
    readonly id: 2;
    readonly hash: 'sha512';
  };
};
/** A SCRAM mechanism for which a password can be stored. */
type ScramMechanism = keyof typeof MECHANISMS;
/** A password to store for a user. */
interface ScramPassword {
  readonly name: string;
  readonly password: string;
  /** The mechanisms to set. Default: both. For an omitted mechanism, the user's previous password stays valid. */
  readonly mechanisms?: readonly ScramMechanism[] | undefined;
  /** Rounds of hashing, from 4096 to 16384. Default 8192. */
  readonly iterations?: number | undefined;
}
/** A stored user, without its secrets. */
interface ScramUser {
  readonly name: string;
  /** One credential for each mechanism that the user can authenticate with. */
  readonly credentials: readonly {
    readonly mechanism: ScramMechanism;
    readonly iterations: number;
  }[];
}
/** One transactional id in the result of `listTransactions`. */
interface TransactionListing {
  readonly transactionalId: string;
  readonly producerId: number;
  /** Kafka's name: `Empty`, `Ongoing`, `PrepareCommit`, `PrepareAbort`, `CompleteCommit`, `CompleteAbort`, … */
  readonly state: string;
  /** The id of the broker that coordinates the transactional id. */
  readonly coordinator: number;
}
/** What the coordinator knows about a transactional id. */
interface TransactionDescription extends TransactionListing {
  readonly producerEpoch: number;
  readonly timeoutMs: number;
  /** When the latest transaction began, in milliseconds since 1970; null if there has been none. */
  readonly startedAt: number | null;
  /** The partitions of the unfinished transaction, sorted. */
  readonly partitions: readonly TopicPartition[];
}
interface ListTransactionsOptions extends CallOptions {
  /** Only transactional ids in one of these states, such as `['Ongoing']`. */
  readonly states?: readonly string[] | undefined;
  /** Only the transactional ids of these producer ids. */
  readonly producerIds?: readonly number[] | undefined;
  /** Only ids whose latest transaction began more than this long ago. Needs Kafka 3.8. */
  readonly olderThanMs?: number | undefined;
}
/** The state that a partition's leader keeps for one producer. */
interface ProducerDescription extends TopicPartition {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly lastSequence: number;
  /** The timestamp of the producer's latest batch or transaction marker, in milliseconds since 1970. */
  readonly lastTimestamp: number;
  /** Epoch of the coordinator that wrote the producer's latest transaction marker; −1 if there is none. */
  readonly coordinatorEpoch: number;
  /** The first offset of the producer's open transaction in this partition; null if there is none. */
  readonly transactionStartOffset: number | null;
}
/** Identifies an open transaction in one partition. `describeProducers` gives these fields. */
type TransactionToAbort = Pick<ProducerDescription, 'topic' | 'partition' | 'producerId' | 'producerEpoch' | 'coordinatorEpoch'>;
/** A transactional id, with the producer id and epoch that it has after fencing. */
type FencedProducer = Pick<TransactionDescription, 'transactionalId' | 'producerId' | 'producerEpoch'>;
/** A transaction that is open in one partition. `read_committed` readers stop at its first offset. */
interface OpenTransaction extends ProducerDescription {
  readonly transactionStartOffset: number;
  /** The partition's high watermark. Readers are blocked from `transactionStartOffset` up to this offset. */
  readonly endOffset: number;
  /** The coordinator's view of the producer. Null if no coordinator knows it, or the caller may not describe its id. */
  readonly owner: TransactionDescription | null;
  /**
   * True if no coordinator reports an unfinished transaction that includes this partition. If `owner` is null, this can be a
   * false alarm: the coordinator's `__transaction_state` partition may have no leader, or you may lack the permission to describe
   * the transactional id.
   */
  readonly isHanging: boolean;
}
/**
 * Connects on first use. Methods reject with a `BrokerError` that carries Kafka's error code. A call for several items
 * rejects with a `PartialFailureError`, which has one error per failed item. A call that exceeds `timeoutMs`, retries
 * included, rejects with a `TimeoutError`, and an aborted call with the signal's reason. A typed topic can stand in for any topic name.
 *
 * @example
 * ```ts
 * await using admin = new Admin({ bootstrap: '127.0.0.1:9092' })
 * await admin.createTopics([{ name: 'flights', partitions: 6, configs: { 'retention.ms': '86400000' } }])
 * for (const { name, partitions } of await admin.listTopics()) console.log(name, partitions)
 * ```
 */
export declare class Admin {
  #private;
  constructor(options: ClientOptions);
  /** Connects to the cluster now instead of at the first call. */
  connect(options?: CallOptions): Promise<void>;
  /**
   * Creates topics, and resolves once the brokers know them.
   * @throws BrokerError TOPIC_ALREADY_EXISTS, INVALID_PARTITIONS, INVALID_REPLICATION_FACTOR, INVALID_CONFIG, …
   */
  createTopics(topics: readonly WithTopicRef<NewTopic, 'name'>[], options?: CreateTopicsOptions): Promise<CreatedTopic[]>;
  /** Deletes topics. @throws BrokerError UNKNOWN_TOPIC_OR_PARTITION */
  deleteTopics(names: readonly TopicRef[], options?: CallOptions): Promise<void>;
  /** All topics, sorted by name. */
  listTopics(options?: CallOptions): Promise<TopicListing[]>;
  /** Each topic's partitions with their leader, replicas and ISR, in the order of `names`. */
  describeTopics(names: readonly TopicRef[], options?: CallOptions): Promise<TopicDescription[]>;
  /**
   * Adds partitions. Keys then hash differently, so one key's old and new records may be in different partitions.
   * @throws MillraceError KEYS_WOULD_MOVE for a compacted topic that has records, unless `force` is true
   */
  createPartitions(topics: readonly WithTopicRef<NewPartitions, 'name'>[], options?: ValidateOptions & {
    readonly force?: boolean | undefined;
  }): Promise<void>;
  /**
   * Size of each replica and, if known, its lag and compaction state. `topics`: null for all.
   *
   * @example
   * ```ts
   * const { replicas } = await admin.describeReplicas(['flights'])
   * const lagging = replicas.filter(({ lag }) => (lag ?? 0) > 0)
   * ```
   */
  describeReplicas(topics: readonly TopicRef[] | null, options?: CallOptions): Promise<ReplicaDescriptions>;
  /**
   * Elects leaders now. `preferred` elects the preferred replicas. `unclean` elects a leader for partitions that have
   * none, even if that loses acknowledged records. `partitions`: null for all that need an election.
   * @throws BrokerError PREFERRED_LEADER_NOT_AVAILABLE, ELIGIBLE_LEADERS_NOT_AVAILABLE, UNKNOWN_TOPIC_OR_PARTITION
   */
  electLeaders(type: ElectionType, partitions: readonly WithTopicRef<TopicPartition>[] | null, options?: CallOptions): Promise<ElectionOutcome[]>;
  /**
   * Moves partitions to other brokers, or cancels a move (KIP-455). Resolves once the move has started;
   * `listPartitionReassignments` lists it until the copying is done.
   *
   * @example
   * ```ts
   * await admin.alterPartitionReassignments([{ topic: 'flights', partition: 0, replicas: [2, 3, 4] }])
   * ```
   * @throws BrokerError INVALID_REPLICA_ASSIGNMENT, NO_REASSIGNMENT_IN_PROGRESS, UNKNOWN_TOPIC_OR_PARTITION. With
   * `allowReplicationFactorChange: false` also INVALID_REPLICATION_FACTOR, or UNSUPPORTED_VERSION before Kafka 4.1.
   */
  alterPartitionReassignments(reassignments: readonly WithTopicRef<PartitionReassignment>[], options?: CallOptions & {
    readonly allowReplicationFactorChange?: boolean;
  }): Promise<void>;
  /** Reassignments in progress, sorted by topic and partition. `partitions`: null for all. */
  listPartitionReassignments(partitions?: readonly WithTopicRef<TopicPartition>[] | null, options?: CallOptions): Promise<OngoingReassignment[]>;
  /** The configuration of topics, brokers or groups, with the source of each value. */
  describeConfigs(resources: readonly WithTopicRef<ConfigResource, 'name'>[], options?: DescribeConfigsOptions): Promise<ConfigDescription[]>;
  /**
   * Changes the named configs and leaves the others as they are (KIP-339). Kafka before 2.3 can only replace all
   * configs of a topic or broker, so the client reads them first; a concurrent change is then lost.
   */
  alterConfigs(alterations: readonly WithTopicRef<ConfigAlteration, 'name'>[], options?: ValidateOptions): Promise<void>;
  /** Sets all configs of each resource in one step. Configs that are not named return to their defaults. */
  replaceConfigs(replacements: readonly WithTopicRef<ConfigReplacement, 'name'>[], options?: ValidateOptions): Promise<void>;
  /** Deletes the records below each `before`. @throws BrokerError OFFSET_OUT_OF_RANGE if it is past the log end */
  deleteRecords(targets: readonly WithTopicRef<DeleteRecordsTarget>[], options?: CallOptions): Promise<DeletedRecords[]>;
  /**
   * Looks up offsets as consumers see them: the end is the last stable offset, unless `isolationLevel` is
   * `read_uncommitted`.
   *
   * @example
   * ```ts
   * const [end] = await admin.listOffsets([{ topic: 'flights', partition: 0, at: 'latest' }])
   * ```
   */
  listOffsets(queries: readonly WithTopicRef<OffsetQuery>[], options?: CallOptions & {
    readonly isolationLevel?: IsolationLevel | undefined;
  }): Promise<FoundOffset[]>;
  /** All groups, sorted by name, or only those that `broker` coordinates. `includeExpired` adds those with only expired offsets. */
  listGroups(options?: CallOptions & {
    readonly broker?: number | undefined;
    readonly includeExpired?: boolean | undefined;
  }): Promise<GroupListing[]>;
  /**
   * State and members, in the order of `groups`.
   * @throws BrokerError GROUP_ID_NOT_FOUND; TOPIC_AUTHORIZATION_FAILED if a `consumer` or `share` group reads a topic that ACLs hide
   */
  describeGroups(groups: readonly string[], options?: CallOptions & {
    readonly includeRaw?: boolean | undefined;
  }): Promise<GroupDescription[]>;
  /**
   * A group's committed offsets, sorted by topic and partition. `includeExpired` adds the expired ones, where Millrace's consumers continue.
   * `includeNegative` adds the −1 and −2 that kafkajs commits to reset a group. Consumers treat those as no offset.
   *
   * For a share group, these are the start offsets, and `share` has the lag. `includeNegative` adds −1 for partitions that
   * the group has not fetched from yet, or that the broker can't describe now.
   */
  listGroupOffsets(group: string, options?: GroupOffsetOptions & {
    readonly includeNegative?: boolean | undefined;
    readonly includeExpired?: boolean | undefined;
  }): Promise<CommittedOffset[]>;
  /**
   * Returns the `partitions` for which the group has a pending offset commit in an open transaction. A member that
   * starts to read one of them waits for that transaction (KIP-447). Kafka before 2.5 reports none.
   */
  findPendingOffsets(group: string, partitions: readonly WithTopicRef<TopicPartition>[], options?: CallOptions): Promise<TopicPartition[]>;
  /**
   * Sets a group's committed offsets. The group must have no members. The offsets −1 and −2, which kafkajs commits,
   * leave the group without an offset. They are rejected unless you pass `allowNegative`.
   * The option `metadata` is stored with each offset; it is empty by default.
   *
   * Each offset gets its leader epoch, so that consumers notice a later loss of records (KIP-320). It is stored without
   * one if it is outside the log on the leader's disk, or if the leader does not respond within a second.
   *
   * In a share group, this sets the start offsets: all later records are delivered again, even those that were finished. A
   * group that does not exist becomes a consumer group, unless `type` is `share`.
   *
   * @example
   * ```ts
   * await admin.alterGroupOffsets('billing', [{ topic: 'flights', partition: 0, offset: 0 }])
   * ```
   * @throws BrokerError UNKNOWN_MEMBER_ID while the group has members; NON_EMPTY_GROUP for a share group
   * @throws MillraceError `INCONSISTENT_TOPIC_ID` if an offset's `topicId` is that of an earlier topic of the same name
   */
  alterGroupOffsets(group: string, offsets: readonly WithTopicRef<OffsetTarget>[], options?: GroupOffsetOptions & {
    readonly allowNegative?: boolean | undefined;
    readonly metadata?: string | undefined;
  }): Promise<void>;
  /**
   * Deletes a group's offsets for partitions that no member reads. A share group must have no members, and loses its offsets
   * only for whole topics.
   * @throws BrokerError GROUP_SUBSCRIBED_TO_TOPIC; NON_EMPTY_GROUP for a share group
   */
  deleteGroupOffsets(group: string, partitions: readonly WithTopicRef<TopicPartition>[], options?: GroupOffsetOptions): Promise<void>;
  /**
   * Removes static members, so that their partitions are reassigned without waiting for the session timeout. Stop the members
   * first, or they rejoin.
   * @throws BrokerError UNKNOWN_MEMBER_ID
   */
  removeGroupMembers(group: string, groupInstanceIds: readonly string[], options?: CallOptions): Promise<void>;
  /** Removes groups without members, with their offsets. @throws BrokerError NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND */
  deleteGroups(groups: readonly string[], options?: CallOptions): Promise<void>;
  /** The transactional ids of all brokers, sorted, with the state of each. Needs Kafka 3.0. */
  listTransactions(options?: ListTransactionsOptions): Promise<TransactionListing[]>;
  /** The latest transaction of each id, in the order of `ids`. Needs Kafka 3.0. @throws BrokerError TRANSACTIONAL_ID_NOT_FOUND */
  describeTransactions(ids: readonly string[], options?: CallOptions): Promise<TransactionDescription[]>;
  /** The producers known to the partitions' leaders, with their open transactions, sorted by partition and producer id. */
  describeProducers(partitions: readonly WithTopicRef<TopicPartition>[], options?: CallOptions): Promise<ProducerDescription[]>;
  /** The transactions that block `read_committed` readers of these partitions, hanging ones included. Needs Kafka 3.0. */
  findOpenTransactions(partitions: readonly WithTopicRef<TopicPartition>[], options?: CallOptions): Promise<OpenTransaction[]>;
  /** Aborts the open transaction of each transactional id, and keeps its producer from starting another. */
  fenceProducers(ids: readonly string[], options?: CallOptions): Promise<FencedProducer[]>;
  /**
   * Aborts a hanging transaction in one partition, without its coordinator (KIP-664). If the coordinator still knows the
   * transaction, use `fenceProducers` instead: otherwise its other partitions may commit.
   *
   * @param transaction as `describeProducers` returns it
   * @throws BrokerError INVALID_PRODUCER_EPOCH, TRANSACTION_COORDINATOR_FENCED
   */
  abortTransaction(target: WithTopicRef<TransactionToAbort>, options?: CallOptions): Promise<void>;
  /** Describes the cluster's id, controller and unfenced brokers. `includeFenced` adds the fenced brokers. */
  describeCluster(options?: DescribeClusterOptions): Promise<ClusterDescription>;
  /** All registered brokers, sorted by id. Includes fenced brokers if the cluster reports them. */
  listBrokers(options?: CallOptions): Promise<readonly BrokerDescription[]>;
  /**
   * Removes the registration of a broker that will not come back. Its replicas stay assigned to it, and stay offline.
   * @throws BrokerError BROKER_ID_NOT_REGISTERED
   */
  unregisterBroker(id: number, options?: CallOptions): Promise<void>;
  /** The cluster's feature levels; empty if the broker has no feature levels. */
  describeFeatures(options?: CallOptions): Promise<readonly FeatureDescription[]>;
  /**
   * Raises feature levels, all or none (KIP-584). Millrace can't undo this.
   * @throws BrokerError INVALID_UPDATE_VERSION for a lower level, or for one that some node can't read
   */
  upgradeFeatures(upgrades: readonly FeatureUpgrade[], options?: UpgradeFeaturesOptions): Promise<void>;
  /**
   * Starts checking logs for corruption, without waiting for the result. `nodeId` and `topic` narrow the check.
   * @throws MillraceError UNKNOWN_TOPIC_OR_PARTITION; UNSUPPORTED_VERSION with Kafka's brokers
   */
  startScrub(options?: CallOptions & {
    readonly nodeId?: number | undefined;
    readonly topic?: TopicRef | undefined;
  }): Promise<ScrubDescription>;
  /** Returns the scrubber's progress and the corruption it has found, for every node or only for `nodeId`. */
  describeScrub(options?: CallOptions & {
    readonly nodeId?: number | undefined;
  }): Promise<ScrubDescription>;
  /** The metadata quorum as its leader sees it. Waits while the controllers elect a leader. */
  describeQuorum(options?: CallOptions): Promise<QuorumDescription>;
  /**
   * Turns an observer of the metadata quorum into a voter (KIP-853).
   *
   * @example
   * ```ts
   * const { observers } = await admin.describeQuorum()
   * await admin.addVoter(observers.find(({ id }) => id === 104)!)
   * ```
   * @throws BrokerError DUPLICATE_VOTER; REQUEST_TIMED_OUT if it does not catch up; INVALID_REQUEST if it can't be reached
   */
  addVoter(voter: NewVoter, options?: CallOptions): Promise<void>;
  /**
   * Removes a controller from the voters (KIP-853). It keeps following the quorum until it is stopped.
   * @throws BrokerError VOTER_NOT_FOUND if no voter has this id and directory id; INVALID_REQUEST if too few voters run
   */
  removeVoter(voter: VoterKey, options?: CallOptions): Promise<void>;
  /**
   * Adds ACLs. One that exists already causes no error. One that can never match a request is rejected, unless
   * `allowUnmatchable` is true.
   *
   * @example
   * ```ts
   * await admin.createAcls([
   *   { principal: 'User:billing', operation: 'read', resourceType: 'topic', resourceName: 'flights' },
   * ])
   * ```
   * @throws BrokerError SECURITY_DISABLED if the cluster has no authorizer, INVALID_REQUEST
   * @throws MillraceError UNSUPPORTED_VERSION if the cluster is too old to enforce an address range
   */
  createAcls(acls: readonly NewAcl[], options?: CallOptions & {
    readonly allowUnmatchable?: boolean | undefined;
  }): Promise<void>;
  /** The ACLs that match the filter, sorted by principal and resource. @throws BrokerError SECURITY_DISABLED */
  describeAcls(filter?: AclFilter, options?: CallOptions): Promise<Acl[]>;
  /**
   * Deletes the ACLs that match any filter. Pass an `Acl` to delete exactly that ACL, or `{}` to delete all.
   * @returns the deleted ACLs. After a retry, ACLs that an earlier attempt deleted are missing from the list.
   */
  deleteAcls(filters: readonly AclFilter[], options?: CallOptions): Promise<Acl[]>;
  /** Creates SCRAM users or changes their passwords (KIP-554). Sends only hashes, computed off the main thread. */
  setScramUsers(users: readonly ScramPassword[], options?: CallOptions): Promise<void>;
  /** Users in the order of `names`, or all users sorted by name. @throws BrokerError RESOURCE_NOT_FOUND */
  describeScramUsers(names?: readonly string[] | null, options?: CallOptions): Promise<ScramUser[]>;
  /**
   * Deletes the users' passwords, by default for both mechanisms. Their ACLs and quotas stay.
   * @throws BrokerError RESOURCE_NOT_FOUND
   */
  deleteScramUsers(names: readonly string[], options?: CallOptions & {
    readonly mechanisms?: readonly ScramMechanism[] | undefined;
  }): Promise<void>;
  /**
   * Sets and removes quotas (KIP-546).
   *
   * @example
   * ```ts
   * await admin.alterClientQuotas([{ entity: { user: 'billing' }, quotas: { producer_byte_rate: 1_000_000 } }])
   * ```
   * @throws BrokerError INVALID_REQUEST
   */
  alterClientQuotas(changes: readonly QuotaAlteration[], options?: ValidateOptions): Promise<void>;
  /**
   * The quotas of the entities that match every component of `filter`. With `strict`, entities that have further
   * components are left out. Defaults are listed as entities of their own.
   */
  describeClientQuotas(filter?: QuotaEntity, options?: CallOptions & {
    readonly strict?: boolean | undefined;
  }): Promise<ClientQuotas[]>;
  /** Closes the connections; calls in progress reject. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}
interface GroupOffset extends TopicPartition {
  /** Offset of the next message to read. */
  readonly offset: number;
  /**
   * The id of the topic from which the messages were read. If the topic has been deleted and created again, the transaction
   * commits without this offset, and warns. Brokers before Millrace 0.6 and Apache Kafka 4.4 don't check the id.
   */
  readonly topicId?: string | undefined;
  /** Leader epoch of the message before `offset`. Default −1: unknown. */
  readonly leaderEpoch?: number | undefined;
  readonly metadata?: string | undefined;
  /** Aborts when the member no longer has the partition. The transaction is then aborted too. */
  readonly signal?: AbortSignal | undefined;
}
/**
 * The offsets that a transaction commits for a group. The coordinator uses the member id and generation to reject commits from a
 * member that no longer owns the partitions (KIP-447).
 */
interface GroupOffsets {
  readonly group: string;
  readonly memberId: string;
  readonly generationId: number;
  readonly groupInstanceId: string | null;
  readonly offsets: readonly GroupOffset[];
}
/** The meaning and remedy of each Millrace error code, and of the Kafka error codes that need advice. */
declare const CLIENT_ERROR_CODES: {
  BAD_ANSWER: [string, string];
  BAD_EVENT_TIME: [string, string];
  BUFFER_FULL: [string, string];
  CLOSED: [string, string];
  CONFIG: [string, string];
  CONNECTION: [string, string];
  CORRUPT_MESSAGE: [string, string];
  CREATE_FAILED: [string, string];
  DECODE: [string, string];
  ENCODE: [string, string];
  FENCED_INSTANCE_ID: [string, string];
  GROUP_AUTHORIZATION_FAILED: [string, string];
  GROUP_HAS_NO_WORKER: [string, string];
  GROUP_HAS_STATE: [string, string];
  HANDLER_CRASHED: [string, string];
  HANDLER_FAILED: [string, string];
  INCONSISTENT_GROUP_PROTOCOL: [string, string];
  INCONSISTENT_TOPIC_ID: [string, string];
  KEYS_WOULD_MOVE: [string, string];
  LETTERS_HELD: [string, string];
  LOCK_LOST: [string, string];
  MESSAGE_TOO_LARGE: [string, string];
  MISSING_KEY: [string, string];
  NO_DEAD_LETTER: [string, string];
  NO_DEAD_LETTER_TOPIC: [string, string];
  NO_HANDLER: [string, string];
  OFFSET_OUT_OF_RANGE: [string, string];
  OUT_OF_ORDER_SEQUENCE_NUMBER: [string, string];
  OUTBOX_BLOCKED: [string, string];
  OUTBOX_DATABASE: [string, string];
  OUTBOX_MISMATCH: [string, string];
  OUTPUT_ENDED: [string, string];
  OUTPUT_REFUSED: [string, string];
  PARTIAL_FAILURE: [string, string];
  PARTITIONS_DIFFER: [string, string];
  PARTITION_LOST: [string, string];
  PRODUCER_FENCED: [string, string];
  READ_ONLY: [string, string];
  REDRIVE_PROGRESS_LOST: [string, string];
  REGISTRY_REFUSED: [string, string];
  REGISTRY_UNAVAILABLE: [string, string];
  SASL: [string, string];
  SEND_MANY: [string, string];
  SCHEDULE_EXPOSED: [string, string];
  STATE_DISK: [string, string];
  STATE_ENDED: [string, string];
  STATE_MISMATCH: [string, string];
  STATE_TOO_LARGE: [string, string];
  SUPERSEDED: [string, string];
  TIMEOUT: [string, string];
  TIMER_FAILED: [string, string];
  TLS: [string, string];
  TOPIC_AUTHORIZATION_FAILED: [string, string];
  TRANSACTION_ABORTED: [string, string];
  TRANSACTION_ENDED: [string, string];
  TRANSACTION_NESTED: [string, string];
  TRANSACTION_TIMED_OUT: [string, string];
  TRANSACTION_UNKNOWN: [string, string];
  UNKNOWN_TOPIC_OR_PARTITION: [string, string];
  UNSUPPORTED_COMPRESSION_TYPE: [string, string];
  UNSUPPORTED_FOR_MESSAGE_FORMAT: [string, string];
  UNSUPPORTED_VERSION: [string, string];
  WEBHOOK_FAILED: [string, string];
  WEBHOOK_GONE: [string, string];
  WEBHOOK_UNAVAILABLE: [string, string];
  WRITE_FAILED: [string, string];
};
/** Every code that the clients give to a `MillraceError`: their own, and Kafka's error names. See docs/reference/errors.md. */
type MillraceErrorCode = keyof typeof CLIENT_ERROR_CODES | ErrorInfo['name'];
declare global {
  /** Add `errorCodes: true` to this interface, and a misspelt code of a `MillraceError` no longer compiles. */
  interface MillraceChecks {}
}
/** The type of an error's `code`. It is any string unless `MillraceChecks` opts in, because programs may add codes. */
type CheckedErrorCode = MillraceChecks extends {
  errorCodes: true;
} ? MillraceErrorCode : string;
/**
 * The Standard Schema interface, version 1 (https://standardschema.dev): what zod, valibot, arktype and others
 * implement, so that `json(schema)` takes any of them without depending on one.
 */
interface StandardSchema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
    /** Carries the TypeScript types for inference. Not used at runtime. */
    readonly types?: {
      readonly input: Input;
      readonly output: Output;
    } | undefined;
  };
}
/** A validator's result: the value, or its issues. */
type SchemaResult<Output> = {
  readonly value: Output;
  readonly issues?: undefined;
} | {
  readonly issues: readonly SchemaIssue[];
};
/** One problem that a validator found. */
interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | {
    readonly key: PropertyKey;
  })[] | undefined;
}
/** What a producer passes for this schema: the type before defaults, or the type that consumers get. */
type SchemaInput<Schema extends StandardSchema> = WithOutput<NonNullable<Schema['~standard']['types']>['input'], SchemaOutput<Schema>>;
type WithOutput<Input, Output> = [Output] extends [Input] ? Input : Input | Output;
/** What validation gives back: the type after transformations and defaults. */
type SchemaOutput<Schema extends StandardSchema> = NonNullable<Schema['~standard']['types']>['output'];
/** The base class of all client errors: `if (error instanceof MillraceError && error.retriable) …`. */
export declare class MillraceError extends Error {
  static readonly [KIND]: string;
  readonly name: string;
  /** Stable name for programs, such as `TIMEOUT` or Kafka's `TOPIC_ALREADY_EXISTS`. See `MillraceErrorCode`. */
  readonly code: CheckedErrorCode;
  /** Whether the same call may succeed later without a change. The clients have already retried such errors. */
  readonly retriable: boolean;
  constructor(code: CheckedErrorCode, message: string, retriable?: boolean, cause?: unknown);
  /** Makes `instanceof` also match errors that come from another installed copy of this package. */
  static [Symbol.hasInstance](value: unknown): boolean;
}
/** A broker returned an error: `code` is Kafka's name of the error and `errorCode` its number. */
export declare class BrokerError extends MillraceError {
  static readonly [KIND] = "BrokerError";
  readonly name = "BrokerError";
  readonly errorCode: number;
  /** Whether the error means that the client's metadata about leaders and brokers is stale. */
  readonly refreshMetadata: boolean;
  /**
   * @param what the operation and its object, such as `produce to flights-3`
   * @param detail the broker's own message, when it sent one
   * @param needs the permissions that the request needs, so that a rejection can name the missing ACL
   */
  constructor(errorCode: number, what: string, detail?: string | null, needs?: RequiredAcls);
}
/** No connection could be made, or the one in use broke. */
export declare class ConnectionError extends MillraceError {
  static readonly [KIND] = "ConnectionError";
  readonly name = "ConnectionError";
  /** False if no connection was ever established, so the request was certainly not carried out. */
  readonly wasOpen: boolean;
  constructor(message: string, cause?: unknown, wasOpen?: boolean);
}
/**
 * TLS or SASL authentication failed, and a retry will not help. `code` is `TLS` for a rejected certificate or a TLS/plaintext
 * mismatch, and `SASL` for a SASL failure.
 */
export declare class AuthenticationError extends MillraceError {
  static readonly [KIND] = "AuthenticationError";
  readonly name = "AuthenticationError";
  constructor(code: 'TLS' | 'SASL', message: string, cause?: unknown);
}
/** The operation timed out, retries included. Whether it took effect is unknown. */
export declare class TimeoutError extends MillraceError {
  static readonly [KIND] = "TimeoutError";
  readonly name = "TimeoutError";
  constructor(message: string, cause?: unknown);
}
/** An option or argument is invalid. */
export declare class ConfigError extends MillraceError {
  static readonly [KIND] = "ConfigError";
  readonly name = "ConfigError";
  constructor(message: string);
}
/** A key or value could not be serialized or deserialized. */
export declare class SerdeError extends MillraceError {
  static readonly [KIND] = "SerdeError";
  readonly name = "SerdeError";
  /** The validator's issues, each with `message` and `path`. Empty if validation was not the cause, as with invalid JSON. */
  readonly issues: readonly SchemaIssue[];
  /** @param place what was being converted, such as `value of flights-3 at offset 42` */
  constructor(direction: 'encode' | 'decode', place: string, cause: unknown);
}
/** The client was closed before or during the call. */
export declare class ClosedError extends MillraceError {
  static readonly [KIND] = "ClosedError";
  readonly name = "ClosedError";
  constructor(what: string);
}
/** Some items of a batch operation failed; the others succeeded. */
export declare class PartialFailureError extends MillraceError {
  static readonly [KIND] = "PartialFailureError";
  readonly name = "PartialFailureError";
  /** The error of each failed item, by its key, such as the topic name. */
  readonly failures: ReadonlyMap<string, BrokerError>;
  constructor(what: string, failures: ReadonlyMap<string, BrokerError>, total: number);
}
/** The options that enable tracing. These types compile without `@opentelemetry/api`. */
/** The module `@opentelemetry/api`, version 1. */
interface OpenTelemetryApi {
  readonly trace: object;
  readonly context: object;
  readonly propagation: object;
}
/** The options for OpenTelemetry, in producers and consumers. */
interface TracingOptions {
  /**
   * OpenTelemetry spans, with the trace context in the records' headers. `true` loads the application's `@opentelemetry/api`.
   * A bundled application passes the module itself. Default false.
   */
  readonly tracing?: boolean | OpenTelemetryApi | undefined;
}
/** What a consumer gets for a `T` that was sent as JSON: a `Date` is a string, and an object with `toJSON` is that method's result. */
type JsonOf<T> = [T] extends [Converted<T>] ? T : Converted<T>;
type Converted<T> = T extends string | number | boolean | bigint | ((...args: never) => unknown) ? T : T extends {
  toJSON(key: string): infer Json;
} ? Json : T extends readonly (infer Item)[] ? Item[] extends T ? T extends unknown[] ? Converted<Item>[] : readonly Converted<Item>[] : { [At in keyof T]: Converted<T[At]>; } : T extends object ? { [Name in keyof T]: Converted<T[Name]>; } : T;
/** Options of the serde `json`. */
interface JsonOptions {
  /**
   * If true, consumers always await the validator. Set it for a schema that is asynchronous for only some values. By
   * default, consumers detect an asynchronous schema from their first batch with a valid record.
   */
  readonly async?: boolean | undefined;
  /**
   * How consumers get a number that a double can't hold. `bigint`: each integer beyond 2^53 is a `bigint`, and producers accept
   * any `bigint`. `string`: such integers and longer decimals are strings. `round`: all are the nearest double. By default, an
   * integer is a `bigint` if a number would have other digits, and a decimal of more than 17 digits is an error.
   */
  readonly bigNumbers?: 'bigint' | 'string' | 'round' | undefined;
  /** If true, producers store NaN, infinities and invalid dates as null. By default, they reject them. */
  readonly allowNaN?: boolean | undefined;
}
/** The serde `json<T>()`. Consumers get the JSON form of a `T`, which producers accept too. State gives back the `T` itself. */
interface JsonSerde<T> extends Serde<JsonOf<T>, T | JsonOf<T>> {
  /** Exists only as a type. */
  readonly '~value': T;
}
/** Anything that JSON can hold; a consumer gets `unknown`. */
export declare function json(): Serde<unknown>;
/**
 * JSON of the schema's type. The schema may validate asynchronously; records keep their order.
 *
 * @example
 * ```ts
 * const flight = z.object({ origin: z.string(), delay: z.number() })
 * const flights = topic('flights', { key: string(), value: json(flight) })
 * ```
 */
export declare function json<Schema extends StandardSchema>(schema: Schema, options?: JsonOptions): Serde<SchemaOutput<Schema>, SchemaInput<Schema>>;
/** JSON of type `T` without validation: for trusted topics, when every microsecond counts. @throws ConfigError */
export declare function json<T>(options?: JsonOptions): JsonSerde<T>;
/**
 * Adds null to the values of `inner`, for tombstones of a compacted topic and for optional keys.
 *
 * @example
 * ```ts
 * const profiles = topic('profiles', { key: string(), value: nullable(json(profileSchema)) })
 * await producer.send(profiles, { key: 'ada', value: null })
 * ```
 */
export declare function nullable<Out, In>(inner: Serde<Out, In>): Serde<Out | null, In | null>;
/** A caller that waits for a schema lookup. The lookup is retried until it has a result or all callers have aborted. */
interface SchemaWait {
  readonly signal: AbortSignal;
  /** Called for each failure that will be retried. */
  readonly onFailure: (error: Error) => void;
}
/** Assignable to every typed topic. */
type EveryTopic = Topic<never, never, unknown, unknown, never>;
/**
 * A topic's name. The compiler infers `Probe` only if the argument is a name; otherwise it stays `never`. The probe is a topic, so
 * that a mock which takes names and typed topics covers it. Utility types, where `Probe` is `unknown`, see only typed topics.
 */
type TopicName<Probe> = [Probe] extends [object] ? string | (EveryTopic & {
  readonly charAt: Probe;
}) : never;
/** Like `TopicName`, for a pattern. */
type TopicPattern<Probe> = RegExp | {
  readonly lastIndex: Probe;
};
/**
 * `Raw` if the call has a `TopicName` or `TopicPattern`, and otherwise `Typed`. A default for `Typed` is not enough, because the
 * compiler ignores defaults while it checks a generic call among the arguments, as in `run('orders', webhook(options))`.
 * `Probe` is `unknown` in utility types such as `Parameters`.
 */
type RawIfNamed<Probe, Raw, Typed> = [Probe] extends [never] ? Typed : unknown extends Probe ? Typed : Raw;
/** Kafka's names of the strategies. `RoundRobinAssigner` is kafkajs's name for `roundrobin`. */
type AssignorName = 'cooperative-sticky' | 'range' | 'roundrobin' | 'RoundRobinAssigner';
interface ReadProgress extends TopicPartition {
  /** Committed as `CommitMetadata.since`. */
  readonly sinceOffset?: number | undefined;
  /** The offset of the next message to hand out; −1 while it is being looked up. */
  readonly position: number;
  /** The offset at which reading began if the start was `latest`; −1 for any other start. */
  readonly startOffset: number;
  /** The first offset of each range that was handed out and is not finished, in any order. */
  readonly unfinished: readonly number[];
  /**
   * The latest range without messages that directly follows a delivered message, such as a transaction's marker. A commit of that
   * message includes the range. Otherwise the next owner would find a gap once retention has deleted it.
   */
  readonly skipped?: {
    readonly offset: number;
    readonly endOffset: number;
  } | undefined;
  /** Whether the application is processing a message of this partition. */
  readonly isInHand: boolean;
  /** Rises with every seek, reset and truncation. */
  readonly seekCount: number;
  /** The leader epochs of the latest messages, oldest first. */
  readonly epochs: readonly EpochStart[];
  /** The metadata of the next commit, without `topic`. Changed metadata is committed even if the offset is the same. */
  readonly metadata?: CommitMetadata | undefined;
}
/** Marks a change of leader epoch: commits of `offset` or higher are sent with `leaderEpoch`. */
interface EpochStart {
  readonly offset: number;
  readonly leaderEpoch: LeaderEpoch;
}
/** What happens to a loop's current message when the loop exits by `break` or by an error. */
type Unfinished = 'done' | 'again';
/** A position in a partition: an offset, the first record at or after a timestamp, or the start or end of the log. */
type Position = 'earliest' | 'latest' | {
  readonly offset: number;
} | {
  readonly timestamp: number | Date;
};
/** Options of a consumer that shares the work of a group. Only `group` is required. */
interface GroupOptions {
  /** Name of the group (Kafka's `group.id`). Its members share the partitions, and resume at its committed offsets. */
  readonly group?: string | undefined;
  /**
   * The rebalance protocol. Default `classic`. With `consumer` (KIP-848), the brokers assign the partitions, and no member waits
   * for the whole group. It needs Millrace or Apache Kafka 4. The brokers then also control the session timeout, the heartbeat
   * interval and the assignor, so the options `sessionTimeoutMs`, `heartbeatIntervalMs` and `assignors` are rejected.
   */
  readonly groupProtocol?: 'classic' | 'consumer' | undefined;
  /**
   * The brokers' assignor that this member votes for, such as `uniform` or `range` (Kafka's `group.remote.assignor`).
   * Only with `groupProtocol: 'consumer'`. Default: the brokers' first one, normally `uniform`.
   */
  readonly serverAssignor?: string | undefined;
  /**
   * Enables static membership (KIP-345). After a restart within `sessionTimeoutMs`, the member with this id gets the
   * same partitions back without a rebalance. The id must be unique among running members.
   */
  readonly groupInstanceId?: string | undefined;
  /** A member loses its partitions after this long without a heartbeat. Default 45,000. */
  readonly sessionTimeoutMs?: number | undefined;
  /** Interval between heartbeats, which also tell the member about rebalances. Default 1,000. */
  readonly heartbeatIntervalMs?: number | undefined;
  /**
   * How long the application may take for a message, or a batch, before its partitions go to others. Default 300,000.
   * The same limit applies to a process that blocks its event loop.
   */
  readonly maxPollIntervalMs?: number | undefined;
  /**
   * Assignment strategies, in order of preference; all members need one in common. Default `cooperative-sticky`: a
   * member keeps reading the partitions that stay with it while others join and leave. In a group with other clients,
   * name their strategies: many default to `range` and `roundrobin`, and kafkajs to `RoundRobinAssigner`.
   */
  readonly assignors?: readonly AssignorName[] | undefined;
  /**
   * How often processed messages are committed. The member also commits when it gives up a partition. Default 5,000.
   */
  readonly commitIntervalMs?: number | undefined;
  /** `false` makes `commit: 'manual'` the default of `subscribe`. Default true. */
  readonly autoCommit?: boolean | undefined;
}
/** Options of `consumer.subscribe`. */
interface SubscribeOptions {
  /**
   * Where a partition starts if the group has no offset for it. Default `earliest`, so that a new group skips nothing.
   * With `latest`, topics and partitions that appear while the member runs start at their beginning.
   */
  readonly from?: Position | undefined;
  /**
   * `processed`, the default: a message counts as processed when the loop asks for the next one. `manual`: only `commit()`
   * commits.
   */
  readonly commit?: 'processed' | 'manual' | undefined;
  /** `false` is another way to say `commit: 'manual'`. */
  readonly autoCommit?: boolean | undefined;
  /**
   * Where a new loop continues after a loop has exited by `break` or by an error. `again`: at that loop's message. `done`: after it.
   * Default: the new loop throws, unless you have committed the message.
   */
  readonly unfinished?: Unfinished | undefined;
  /** Aborting ends the loop after the current message, commits what was processed, and leaves the group at once. */
  readonly signal?: AbortSignal | undefined;
  /** Called when this member gets these partitions. */
  readonly onAssigned?: ((partitions: readonly TopicPartition[]) => void | Promise<void>) | undefined;
  /**
   * Called before these partitions go to another member. By then the loop has finished their current messages, and it
   * gets no more messages from them. The member commits after the callback has finished.
   */
  readonly onRevoked?: ((partitions: readonly TopicPartition[]) => void | Promise<void>) | undefined;
  /** Called when these partitions may already belong to another member, because this one was silent for too long. */
  readonly onLost?: ((partitions: readonly TopicPartition[]) => void | Promise<void>) | undefined;
}
/** Offset of the next record to read of a partition. */
interface PartitionOffset {
  /** Optional if only one topic is read. */
  readonly topic?: string | undefined;
  readonly partition: number;
  readonly offset: number;
}
/** A `Map` from partition to offset, or a list, which may span several topics. */
type PartitionOffsets = ReadonlyMap<number, number> | readonly PartitionOffset[];
/** Only `bootstrap` is required; the defaults are for throughput. */
interface ConsumerOptions extends ClientOptions, GroupOptions, TracingOptions {
  /** A broker responds to a fetch once it has this many bytes, or after `maxWaitMs`. Default 1: as soon as it has anything. */
  readonly minBytes?: number | undefined;
  /** How long a broker may wait for `minBytes`. Default 500. */
  readonly maxWaitMs?: number | undefined;
  /** Maximum bytes per fetch, except that a batch is never split. Default 2,031,616; raise it on high-latency networks. */
  readonly maxBytes?: number | undefined;
  /** Maximum bytes per partition in one fetch response. Default 1,048,576. */
  readonly partitionMaxBytes?: number | undefined;
  /** Memory limit of each reader for records that were fetched ahead or are being fetched. Default 8,388,608. */
  readonly prefetchBytes?: number | undefined;
  /**
   * Where to continue when the next offset is not in the log. By default, a run or loop skips nothing, and fails with an
   * OffsetOutOfRangeError. If the log was truncated after a failure, a group resumes at the truncation point, unless this is `error`.
   * With `earliest` or `latest`, so do `read` and `assign`.
   */
  readonly offsetReset?: OffsetReset | undefined;
  /**
   * `read_committed`, the default, skips records of aborted transactions. It holds back an open transaction's records,
   * and everything after them. `read_uncommitted` delivers everything as soon as it is replicated.
   */
  readonly isolationLevel?: IsolationLevel | undefined;
  /**
   * This consumer's rack, as named in `broker.rack`. It then reads from replicas in that rack (follower fetching,
   * KIP-392). Apache Kafka needs a `replica.selector.class` for that. Default: none, so it reads from leaders.
   */
  readonly rack?: string | undefined;
  /** Whether each batch's checksum is verified. Default true. */
  readonly checkCrc?: boolean | undefined;
  /** A compressed batch that decompresses to more bytes than this is rejected. Default 134,217,728. */
  readonly decompressedBytesMax?: number | undefined;
  /** Whether the consumer's runs also send the scheduled messages of their topics, and where they keep them. Default true. Workers always schedule their own retries. */
  readonly scheduler?: boolean | SchedulerOptions | undefined;
}
/** Where a worker keeps its share of a topic's scheduled messages. */
interface SchedulerOptions {
  /** Memory for scheduled messages; beyond it, they move to disk. Default 10,485,760. */
  readonly stateBytesMax?: number | undefined;
  /** The directory for them, which is only a cache. Default: a subdirectory of the system's temporary directory. */
  readonly stateDirectory?: string | undefined;
}
/** What a reader does when its offset is not in the log. */
type OffsetReset = 'earliest' | 'latest' | 'error';
/** Options of `consumer.read`. */
interface ReadOptions {
  /** Set to `false` to disable the consumer's tracing for this reader, for example when replaying old records. */
  readonly tracing?: false | undefined;
  /**
   * Where each partition starts. A time after the last record means the end. Also takes an offset per partition, as
   * `reader.positions` returns them; partitions without one start at their beginning.
   */
  readonly from: Position | PartitionOffsets;
  /**
   * Where each partition stops, looked up when reading starts. Iteration ends once all partitions have stopped.
   * Default: never; the reader waits for new records. If a partition loses its last records meanwhile, reading stops at
   * its new end. That can happen to an unreplicated partition with `log.flush.policy=os`. If `until` is an explicit
   * offset, the reader still waits for that offset.
   */
  readonly until?: Position | 'end' | undefined;
  /** Reads only these partitions, of a single topic. Default: all; partitions added later are read from their beginning. */
  readonly partitions?: readonly number[] | undefined;
  /**
   * What to do if a topic does not exist. `wait`, the default without `until`: wait for it, then read from its
   * beginning unless `from` is an offset or a time. `error`: iteration throws after `unknownTopicTimeoutMs`.
   */
  readonly missingTopic?: MissingTopic | undefined;
  /**
   * Where a new loop continues after a loop has exited by `break` or by an error. `again`: at that loop's message. `done`: after it.
   * Default: the new loop throws, and so do `position` and `positions`.
   */
  readonly unfinished?: Unfinished | undefined;
  /** Aborting makes iteration throw the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}
/** What a reader does about a topic that does not exist. */
type MissingTopic = 'wait' | 'error';
/** One partition to read, for `Consumer.assign`. */
interface Assignment {
  readonly topic: string;
  readonly partition: number;
  readonly from: Position;
  readonly until?: Position | 'end' | undefined;
}
type TimestampType = 'CreateTime' | 'LogAppendTime';
declare class RecordBatchView {
  #private;
  bytes: Buffer;
  /** Where the batch starts in `bytes`. */
  position: number;
  constructor(bytes: Buffer, position?: number);
  /** Points this view at another batch. */
  at(bytes: Buffer, position: number): this;
  get baseOffset(): Offset;
  /** Size of the whole batch, including base offset and length field. */
  get sizeInBytes(): number;
  /** Where the next batch starts in `bytes`. */
  get end(): number;
  get partitionLeaderEpoch(): LeaderEpoch;
  get magic(): number;
  /** The stored checksum. `computeCrc` returns what it should be. */
  get crc(): number;
  get attributes(): number;
  /** A `CompressionType`, or an unknown type from 5 to 7. */
  get compression(): number;
  get timestampType(): TimestampType;
  get isTransactional(): boolean;
  get isControl(): boolean;
  /** Whether `baseTimestamp` holds the delete horizon, after which tombstones may be removed (KIP-534). */
  get hasDeleteHorizon(): boolean;
  get lastOffsetDelta(): number;
  get lastOffset(): Offset;
  /** The base for the records' timestamp deltas. In a cleaned batch it may be the delete horizon. */
  get baseTimestamp(): TimestampMs;
  get maxTimestamp(): TimestampMs;
  /** −1 if the producer is not idempotent. Ids beyond 2^53 lose precision, but only test servers assign such ids. */
  get producerId(): ProducerId;
  get producerEpoch(): ProducerEpoch;
  get baseSequence(): number;
  get recordCount(): number;
  computeCrc(): number;
  /** Sets the offset that the partition leader assigned. The checksum does not cover it. */
  stampBaseOffset(baseOffset: Offset): void;
  /** The checksum does not cover the leader epoch. */
  stampLeaderEpoch(leaderEpoch: LeaderEpoch): void;
  /** Gives all records this time (`message.timestamp.type=LogAppendTime`); rewrites the checksum. */
  stampLogAppendTime(timestamp: TimestampMs): void;
  stampMaxTimestamp(timestamp: TimestampMs): void;
  /**
   * Restamps the batch for a retry under a new producer id or epoch, and rewrites the checksum.
   *
   * @param producerId with `producerEpoch` from InitProducerId
   * @param baseSequence sequence number of the first record
   */
  stampProducer(producerId: number, producerEpoch: number, baseSequence: number): void;
}
interface AbortedTransaction {
  readonly producerId: ProducerId;
  readonly firstOffset: number;
}
/**
 * Why bytes were rejected as a record batch. The kinds are symbolic, because Kafka's error numbers belong to the
 * protocol:
 * - `corrupt`: CORRUPT_MESSAGE (damaged, so a retry may help)
 * - `invalid-record`: INVALID_RECORD
 * - `invalid-timestamp`: INVALID_TIMESTAMP
 * - `no-schema`, `unknown-schema` (a record breaks a `SchemaRule`): INVALID_RECORD
 * - `too-large`: MESSAGE_TOO_LARGE
 * - `unsupported-compression`: UNSUPPORTED_COMPRESSION_TYPE
 * - `unsupported-format` (message sets v0 and v1): depends on the API; INVALID_RECORD for Produce
 */
type BatchErrorKind = 'corrupt' | 'invalid-record' | 'invalid-timestamp' | 'no-schema' | 'unknown-schema' | 'too-large' | 'unsupported-compression' | 'unsupported-format';
interface BatchError {
  readonly kind: BatchErrorKind;
  readonly message: string;
  /** Zero-based index of the first bad record, if the problem is in a record. */
  readonly recordIndex?: number;
  /**
   * Lists every invalid record. It is set only if all other records are known to be valid, so a client may resend the batch
   * without the listed records.
   */
  readonly recordErrors?: readonly RecordError[];
}
interface RecordError {
  /** Zero-based index in the batch. */
  readonly recordIndex: number;
  readonly message: string;
}
declare class RecordCursor {
  #private;
  readonly bytes: Buffer;
  readonly end: number;
  readonly recordCount: number;
  /** The upper bound for the records' offset deltas, which must be strictly increasing. */
  readonly lastOffsetDelta: number;
  /** Zero-based index of the current record; −1 before the first. */
  index: number;
  /** The size of the current record in bytes, without its length field. */
  length: number;
  timestampDelta: number;
  offsetDelta: number;
  keyStart: number;
  /** −1 if the key is null. */
  keyLength: number;
  valueStart: number;
  /** −1 if the value is null. */
  valueLength: number;
  headerCount: number;
  headersStart: number;
  /** Set when `next` returned false because a record is malformed. */
  error: BatchError | null;
  constructor(bytes: Buffer, range: {
    start: number;
    end: number;
    recordCount: number;
    lastOffsetDelta: number;
  });
  /** Where the next record starts. */
  get position(): number;
  /** @returns false after the last record, or at a malformed one, which also sets `error` */
  next(): boolean;
}
interface RecordHeader {
  readonly key: string;
  readonly value: Uint8Array | null;
}
/** What all records of a batch share. */
interface BatchContext {
  readonly bytes: Buffer;
  /** Cached `bytes.buffer` and `bytes.byteOffset`, because reading them is a call into the engine. */
  readonly memory: ArrayBufferLike;
  readonly byteOffset: number;
  readonly baseOffset: number;
  readonly baseTimestamp: number;
  /** The broker's timestamp for all records; null if each record has its own. */
  readonly logAppendTime: number | null;
}
/**
 * Goes through the records once, in order: either `read` until null, or `for … of`. Control batches yield their
 * markers like records: look at `batch.isControl` first.
 */
declare class RecordReader implements Iterable<RecordView> {
  #private;
  readonly batch: RecordBatchView;
  constructor(batch: RecordBatchView, cursor: RecordCursor);
  /** The size of the buffer that holds the records: the decompressed bytes, or else the bytes that were passed in. */
  get bufferBytes(): number;
  /** Returns the next record, or null after the last. @throws CorruptRecordError on reaching a malformed record */
  read(): RecordView | null;
  /** Returns an independent cursor, for scanning the records without allocating objects. Call it before `read`. */
  forkCursor(): RecordCursor;
  /** Returns the current record of a cursor that `forkCursor` created. */
  viewAt(cursor: RecordCursor): RecordView;
  /** @throws CorruptRecordError, as `read` */
  [Symbol.iterator](): Iterator<RecordView, undefined>;
}
/** One record. Getters that return bytes make a new view at each call. */
declare class RecordView {
  #private;
  constructor(context: BatchContext, cursor: RecordCursor);
  get offset(): Offset;
  /** The producer's timestamp, or the broker's if the batch uses LogAppendTime. */
  get timestamp(): TimestampMs;
  get key(): Uint8Array | null;
  get value(): Uint8Array | null;
  /** Returns the key as a `Buffer`. Cheaper than converting `key`, which allocates a `Uint8Array` first. */
  keyBuffer(): Buffer | null;
  /** Returns the value as a `Buffer`. Cheaper than converting `value`, which allocates a `Uint8Array` first. */
  valueBuffer(): Buffer | null;
  /** Decodes the key as UTF-8, without allocating an intermediate `Uint8Array`. */
  keyText(): string | null;
  /** The key with one character for each byte. Unlike UTF-8, different bytes always give different text. */
  keyLatin1(): string | null;
  /** Decodes the value as UTF-8, without allocating an intermediate `Uint8Array`. */
  valueText(): string | null;
  get headerCount(): number;
  /** In the producer's order; keys may repeat. */
  get headers(): RecordHeader[];
  /** The text of the last header with this ASCII key, without decoding any other. Null if there is none, or its value is null. */
  lastHeaderText(key: string): string | null;
}
/** The topic, partition and serdes that all messages of one partition have in common. */
interface MessageSource<Key, Value> {
  readonly topic: string;
  readonly partition: number;
  readonly key: Serde<Key, never>;
  readonly value: Serde<Value, never>;
  /** Aborts when the partition may have been reassigned to another group member. */
  readonly lost?: AbortSignal | undefined;
}
/** The parts of a stored record that a message reads. */
type MessageRecord = Pick<RecordView, 'offset' | 'timestamp' | 'headers' | 'keyBuffer' | 'keyLatin1' | 'valueBuffer'> & Partial<Pick<RecordView, 'lastHeaderText'>>;
/** One header of a consumed record. */
interface MessageHeader {
  readonly key: string;
  readonly value: Buffer | null;
}
/** Key and value as they are stored. */
interface RawMessage {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}
/** A consumed record. Its key and value are decoded when you first read them. */
export declare class Message<Key, Value, Name extends string = string> {
  #private;
  constructor(source: MessageSource<Key, Value>, record: MessageRecord);
  /** @internal The key as a string with one character for each byte, to compare keys by; null if there is no key. */
  static keyBytes(message: Message<unknown, unknown>): string | null;
  /** @internal Returns a new message for the same record, without the cached key and value. */
  static fresh(message: Message<unknown, unknown>): Message<unknown, unknown>;
  /** @internal Returns a new message for the same record, with a copy of its decoded value. */
  static withCopy(message: Message<unknown, unknown>, copy: unknown): Message<unknown, unknown>;
  /** @internal A placeholder message for this partition, for work that no record has triggered. */
  static standIn({ topic, partition }: {
    readonly topic: string;
    readonly partition: number;
  }): Message<unknown, unknown>;
  /** @internal The text of a fetched message's last header with this key. Null for a message that was restored from elsewhere. */
  static lastHeader(message: Message<unknown, unknown>, key: string): string | null;
  /** @internal Like `raw.value`, without wrapping the key. */
  static valueBytes(message: Message<unknown, unknown>): Buffer | null;
  /** @internal Gives a forwarded message its original position and timestamp, and hides the header that carried them. */
  static forwarded(message: Message<unknown, unknown>, { topic, partition, offset }: {
    readonly topic: string;
    readonly partition: number;
    readonly offset: number;
  }, timestamp: number, hiddenHeader: string): Message<unknown, unknown>;
  get topic(): Name;
  get partition(): number;
  get offset(): Offset;
  /**
   * Milliseconds since 1970: the producer's time, or the broker's if the topic stores append times. In a transform or pipeline, a
   * record from another run or from a redrive has its event time here.
   */
  get timestamp(): TimestampMs;
  /**
   * Aborts when the member no longer has the message's partition, because it was lost or revoked. Pass it to
   * long-running work. Never aborts outside a group.
   */
  get signal(): AbortSignal;
  /** @throws SerdeError naming topic, partition and offset */
  get key(): Key;
  /** @throws SerdeError naming topic, partition and offset */
  get value(): Value;
  /** The bytes of key and value, also when they can't be decoded. */
  get raw(): RawMessage;
  /** The record's headers, in the producer's order; keys may repeat. */
  get headers(): MessageHeader[];
  /** The value of the first header with this key, as text; undefined if there is none, null if its value is null. @throws SerdeError if it is not UTF-8 */
  header(key: string): string | null | undefined;
  /**
   * A plain object with everything decoded. Never throws: bigints become strings, and a field that can't be decoded or
   * expressed in JSON becomes `{ error, base64 }`.
   */
  toJSON(): object;
}
declare class WriterSchemas<Key, Value> {
  #private;
  private constructor();
  /** Null for a source that uses no registry. */
  static of<Key, Value>(cluster: Cluster, source: MessageSource<Key, Value>): WriterSchemas<Key, Value> | null;
  get isReady(): boolean;
  /** Collects the records' schema ids, up to the first malformed record, and returns a source that decodes them. */
  collectFromBatch(records: RecordReader, offset: number, endOffset: number): MessageSource<Key, Value>;
  /** Collects the record's schema ids and returns a source that decodes it. */
  collectFromRecord(record: MessageRecord): MessageSource<Key, Value>;
  /** Fetches the collected schemas from the registry. For the errors, see `SchemaReader.lookUp`. */
  lookUp(wait: SchemaWait): Promise<void>;
}
/** Records that the reader needs are not in the log: retention or compaction has deleted them, or they were lost. */
export declare class OffsetOutOfRangeError extends MillraceError {
  static readonly [KIND] = "OffsetOutOfRangeError";
  readonly name = "OffsetOutOfRangeError";
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** @param problem completes a sentence whose subject is the partition */
  constructor({ topic, partition }: TopicPartition, offset: number, { group, problem }?: {
    group?: string | undefined;
    problem?: string | undefined;
  });
}
/**
 * A fetched batch is intact, but this process cannot read it. Either this version of Node or of the client lacks its
 * compression, or it has the format of very old producers. After an upgrade, reading continues with this batch.
 */
export declare class UnreadableBatchError extends MillraceError {
  static readonly [KIND] = "UnreadableBatchError";
  readonly name = "UnreadableBatchError";
  readonly topic: string;
  readonly partition: number;
  /** Offset of the next record to read. */
  readonly offset: number;
  constructor(code: 'UNSUPPORTED_COMPRESSION_TYPE' | 'UNSUPPORTED_FOR_MESSAGE_FORMAT', { topic, partition }: TopicPartition, offset: number, reason: string);
}
/** A fetched batch is corrupt or cannot be decompressed. Reading continues only after a seek, such as to `nextOffset`. */
export declare class CorruptBatchError extends MillraceError {
  static readonly [KIND] = "CorruptBatchError";
  readonly name = "CorruptBatchError";
  readonly topic: string;
  readonly partition: number;
  /** Offset of the batch's first record. */
  readonly offset: number;
  /** The offset after the batch, as far as its header can be trusted. */
  readonly nextOffset: number;
  constructor({ topic, partition }: TopicPartition, offset: number, nextOffset: number, reason: string);
}
/** Tracks how long one open transaction has kept a partition's last stable offset from advancing. Pure. */
declare class BlockingTransaction {
  /** The first offset of the open transaction; −1 if there is none. */
  offset: number;
  /** The number of offsets from `offset` to the high watermark. */
  count: number;
  /** The time at which a fetch first showed this transaction. */
  sinceMs: number;
  onFetched(readableEnd: number, highWatermark: number, nowMs: number): void;
}
declare class ReadReplica {
  #private;
  get isFollower(): boolean;
  /** Whether the follower failed recently. Fetches then omit the rack, so that the leader doesn't redirect them again. */
  isAvoided(nowMs: number): boolean;
  /** The time at which the follower, or the avoidance of one, expires; Infinity if there is neither. */
  nextExpiryMs(nowMs: number): number;
  setPreferredFollower(follower: NodeId, leader: NodeId, expiresAtMs: number): void;
  /** Returns the follower for the next fetch, or undefined to use the leader. Drops an expired or out-of-sync follower. */
  selectFollower({ topic, partition }: TopicPartition, metadata: MetadataCache, nowMs: number): BrokerMetadata | undefined;
  /** Drops the follower, so that the next fetch goes to the leader, which may name a follower again. */
  clearFollower(): void;
  avoidFollower(nowMs: number): void;
}
declare class RepairWait {
  #private;
  readonly offset: number;
  readonly sinceMs: number;
  constructor(offset: number, nowMs: number);
  /** @returns the delay before the next fetch; null if the wait is over */
  onCorrupt(nowMs: number): number | null;
}
declare class SkippedRecordCounter {
  #private;
  /** Counts the markers and aborted records in `batches`, which must be whole batches and be added in log order. */
  add(batches: Buffer, abortedTransactions: readonly AbortedTransaction[], position: number): void;
  /** Counts the records to skip at or after `position`, which must not decrease between calls to `clear`. */
  countFrom(position: number): number;
  clear(): void;
}
/** What keeps a cursor for a fetch, or for several fetches of one session. */
interface CursorHolder {
  /** The time of the last response. It has confirmed the end offsets of the partitions that it omitted. */
  readonly confirmedAtMs: number;
  /** Releases the cursor as soon as no fetch is in flight for it. */
  onChanged(cursor: PartitionCursor): void;
}
declare class PartitionCursor {
  #private;
  readonly topic: string;
  readonly partition: number;
  /** `topic-partition`. */
  readonly name: string;
  readonly readReplica: ReadReplica;
  readonly heldBack: BlockingTransaction;
  readonly skippedAhead: SkippedRecordCounter;
  /** Increases with every seek, pause and failure. */
  generation: number;
  /** Increases whenever the position jumps: by a seek, a reset or a truncated log. */
  seekCount: number;
  /** The leader epochs of recently delivered records, oldest first. */
  epochs: readonly EpochStart[];
  /** The offset at which reading began if the start was `latest`; −1 for any other start. */
  startOffset: number;
  /** Whether the application asked to start at `latest`. For a new partition, the group member chooses an earlier offset. */
  startsNearEnd: boolean;
  /** Whether any record of the partition has been delivered or skipped. */
  hasDelivered: boolean;
  /** See `ReadProgress.skipped`. */
  skipped: ReadProgress['skipped'];
  /** The reader does not have the partition any more. */
  isRemoved: boolean;
  /** Offset of the next record to deliver; −1 until the start is known. */
  position: number;
  fetchOffset: number;
  /** Reading stops before this offset; Infinity if it never stops. */
  endOffset: number;
  /** The end of the readable records at the last fetch: high watermark or last stable offset. −1 until a broker reports it. */
  readableEnd: number;
  /** Leader epoch of the last fetched batch. The broker compares it with its own history (KIP-595). */
  lastFetchedEpoch: LeaderEpoch;
  /** Id of the topic that the offsets belong to; null if brokers give no ids. */
  topicId: Uuid | null;
  /** The leader at the time of the last fetch. */
  leader: NodeId;
  /** The leader epoch at the time of the last fetch; −1 if brokers don't report it. */
  leaderEpoch: LeaderEpoch;
  /** A token for the lookup in flight, or the holder; null if another lookup or fetch may start. */
  request: object | null;
  /** Unlike `request`, it is not cleared by a seek. */
  holder: CursorHolder | null;
  /** How many partitions may share this partition's offset lookup. It is lowered each time a combined lookup times out. */
  lookupSizeMax: number;
  /** Sequence number of the last fetch in which this partition came first. */
  lastTurn: number;
  /**
   * Whether the partition has just been assigned. The fetches in flight don't include it, so it gets an extra fetch instead of
   * waiting for them to return.
   */
  isNewcomer: boolean;
  /** Consecutive failures, the time of the first, and the time of the next attempt. Times are on the monotonic clock. */
  failures: number;
  failingSinceMs: number;
  retryAtMs: number;
  lastError: Error | null;
  /** Retry state for the most recent corrupt batch; null if there has been none since the last seek. */
  repairWait: RepairWait | null;
  /** The time since which brokers have reported the partition as missing; Infinity if they don't. */
  missingSinceMs: number;
  /** The partition's byte limit in the next fetch, set by `AssignedPartition`. With 0, the partition is not fetched. */
  fetchBytesMax: number;
  /** The time at which `fetchBytesMax` last became 0. */
  blockedSinceMs: number;
  /**
   * If true, the partition is fetched only when it has no records in the prefetch queue. A pause sets this flag, because another
   * pause may follow and would discard whatever was prefetched. It is cleared once the application has consumed one whole
   * response.
   */
  isSparing: boolean;
  /** See `GroupWork.readsFromBeginning`. */
  readsFromBeginning: boolean;
  /** Whether a broker has served a fetch at the position, even without records. A seek clears it. */
  isPositionConfirmed: boolean;
  /**
   * In a compacted topic: the log's end when reading began; undefined before that. Only dropped tombstones from here on count as
   * missed, because every new reader passes earlier ones, whose values are long gone.
   */
  sinceOffset: number | undefined;
  /** The reader's set of changed cursors. The fetcher looks only at those. */
  changes: Set<PartitionCursor> | null;
  constructor(topic: string, partition: number, start: Position, until: Position | undefined);
  /** The start position that still has to be resolved to an offset; null once the offset is known. */
  get unresolvedStart(): Position | null;
  /** The stop position that still has to be looked up; null if there is none. */
  get unresolvedEnd(): Position | null;
  /** The time at which a broker last reported `readableEnd`, or confirmed it by omitting the partition from a response. */
  get readableEndAtMs(): number;
  get isStopped(): boolean;
  /** Whether delivery is paused, by the application or by the group. */
  get isPaused(): boolean;
  /** Nothing more will be delivered, except after a seek. */
  get isFinished(): boolean;
  /**
   * The number of records from `offset` to the end of the readable records. Null if either offset is unknown, or the end offset
   * that the broker reported is stale. Transaction markers and aborted records are left out once they have been fetched.
   */
  lagFrom(offset: number, nowMs: number): number | null;
  /** @param offset negative if a new leader does not know the end yet */
  onReadableEnd(offset: number, atMs: number): void;
  canFetch(nowMs: number): boolean;
  needsOffsetLookup(nowMs: number): boolean;
  /** Call it after any change that may allow, forbid or alter a fetch or an offset lookup. */
  markChanged(): void;
  onStartResolved(offset: number): void;
  /** @returns whether the new end is lower than the known one, which means that records were lost */
  onEndResolved(offset: number): boolean;
  /**
   * Schedules a new lookup of the stop offset if all records were fetched without reaching it. The log may have lost
   * records since the first lookup. If `until` is an explicit offset, the log may not have reached it yet, so the
   * reader waits instead.
   */
  recheckEndIfCaughtUp(): void;
  onFetched(nextOffset: number, lastEpoch: LeaderEpoch): void;
  /** Everything below `offset` was delivered or skipped. @param epoch leader epoch of the last record before it */
  advanceTo(offset: number, epoch: LeaderEpoch): void;
  /** Like `advanceTo`, for offsets that hold no message: transaction markers, and aborted or compacted records. */
  skipTo(offset: number, epoch: LeaderEpoch): void;
  /** Like `skipTo`, for offsets below the log start offset. Fetching continues there. */
  skipDeleted(logStartOffset: number): void;
  /** Starts at a committed offset. The leader compares the epoch with its history, and reports a truncation (KIP-320). */
  resumeAt(offset: number, epoch: LeaderEpoch): void;
  clearStopPosition(): void;
  remove(): void;
  seek(to: Position): void;
  /** Discards what was fetched after a truncation to `offset`. @param epoch leader epoch of the last surviving record */
  onLogTruncated(offset: number, epoch: LeaderEpoch): void;
  /**
   * The requested start position, if it is `earliest`, `latest` or a time. Null if it is an offset, or once records have been
   * fetched.
   */
  get symbolicStart(): Position | null;
  /** Drops the fetched records, to free their memory for other partitions. Resuming fetches them again. */
  pause(): void;
  resume(): void;
  /** Pauses the partition on behalf of the group member. Only `startDelivery` undoes this; `resume` does not. */
  stopDelivery(): void;
  /** Undoes `stopDelivery`. A pause by the application stays in effect. */
  startDelivery(): void;
  /** Stops fetching until the error is reported or the reset is done. Records fetched earlier are delivered first. */
  fail(): void;
  /** Clears the failure after its error was reported, so that fetching restarts from the current position. */
  recover(): void;
  /** Drops the fetched records, and fetches nothing until `endSchemaWait`, a seek, a pause or a recovery. */
  beginSchemaWait(): void;
  endSchemaWait(): void;
  onHeld(holder: CursorHolder): void;
  /** Call it when the holder's session has the same end offset as `readableEnd`. */
  followHolder(holder: CursorHolder): void;
  unfollowHolder(holder: CursorHolder | null): void;
  onReleased(holder: CursorHolder): void;
  onRequestEnd(request: object): void;
  onSuccess(): void;
  /** Cancels the backoff if the leader has changed since the failed fetch. */
  onLeader(leader: NodeId, leaderEpoch: LeaderEpoch, nowMs: number): void;
  /**
   * Called before a retry. If the retry is late, for example because the partition was paused, the delay is not counted as time
   * for which the partition has been failing.
   */
  onRetry(nowMs: number): void;
  onFailure(nowMs: number): void;
}
/** The data needed to reopen a batch. */
interface StoredBatch {
  readonly bytes: Buffer;
  readonly maxDecompressedBytes: number;
  /** The batch's size as the broker stores it. */
  readonly sizeInBytes: number;
}
declare class OpenBatch<Key, Value> {
  #private;
  readonly cursor: PartitionCursor;
  source: MessageSource<Key, Value>;
  readonly sizeInBytes: number;
  readonly isControl: boolean;
  /** The first offset to deliver: the batch's base offset, or the reader's position at opening if that is higher. */
  readonly firstOffset: number;
  /** The offset after the last one to deliver. */
  readonly endOffset: number;
  readonly leaderEpoch: LeaderEpoch;
  /** The offset after the last message that `next` returned. */
  nextOffset: number;
  /** Offset of the message at which a loop over this batch exited; −1 if none did. */
  leftAtOffset: number;
  /** The cursor's `seekCount` when the batch was opened. */
  readonly seekCount: number;
  constructor(cursor: PartitionCursor, source: MessageSource<Key, Value>, records: RecordReader, stored: StoredBatch, offset?: number, endOffset?: number);
  /** Whether reading or validation of the batch's messages has started. */
  get hasStarted(): boolean;
  /** True after a seek, or once the partition is removed. The batch's messages then no longer need to be finished. */
  get isSuperseded(): boolean;
  /** Opens this batch again, limited to the records from `offset` up to `endOffset`. */
  slice(offset: number, endOffset: number): OpenBatch<Key, Value>;
  /** Returns a function that opens the batch's unread part again. It keeps only the stored bytes in memory. */
  createReopener(): () => OpenBatch<Key, Value>;
  get decompressedBytes(): number;
  /** The number of records in the whole stored batch. */
  get recordCount(): number;
  /** False after a seek or pause: the rest of the batch is not delivered. */
  get isWanted(): boolean;
  /** @returns null after the last message @throws CorruptBatchError */
  next(): Message<Key, Value> | null;
  get header(): RecordBatchView;
  /** Returns the next raw record, without wrapping it in a `Message`; null after the last record. */
  nextRecord(): RecordView | null;
  /** Collects the schemas that the records use, and decodes with them from now on. Call it before the first `next`. */
  useSchemas(schemas: WriterSchemas<Key, Value>): void;
  /** Decodes all messages before the first `next`, and stops early if `isNeeded` returns false. Never rejects. */
  validate(isNeeded: () => boolean): Promise<void>;
}
/** The result of a reader's `status()`. */
interface ReaderStatus {
  /** When the reader last got a fetch response or a response from the coordinator; null before the first one. */
  readonly lastAnswerAt: number | null;
  /** The same as `lag()`. */
  readonly lag: number | null;
  /** What the reader is waiting for, other than new records. Empty when all is well. */
  readonly waiting: readonly ReaderWait[];
  /** The last reset, in which the position was no longer in the log and reading continued elsewhere; null if none. */
  readonly lastReset: ReaderReset | null;
}
/** The result of `status()` for a reader in a group. */
interface GroupReaderStatus extends ReaderStatus {
  /** Whether the member is in a generation of its group, with a session that is known to be alive. */
  readonly joined: boolean;
  /** Null while the member has no id. */
  readonly memberId: string | null;
  /** The time at which the group last stored offsets of this member; null before the first commit. */
  readonly lastCommitAt: number | null;
}
/** What a reader waits for, and since when. */
interface ReaderWait {
  readonly for: 'broker' | 'leader' | 'topic' | 'coordinator' | 'rebalance' | 'handler' | 'callback' | 'commit' | 'transaction' | 'registry';
  readonly since: number;
  readonly message: string;
  readonly topic?: string | undefined;
  readonly partition?: number | undefined;
}
/** An offset reset that a reader made because its offset was no longer in the log. */
interface ReaderReset {
  readonly at: number;
  readonly topic: string;
  readonly partition: number;
  /** The offset that was no longer in the log. */
  readonly offset: number;
  /** Where reading continued: an end of the log, or the offset at which the log was truncated. */
  readonly to: 'earliest' | 'latest' | number;
}
/** @example for await (const batch of reader.batches()) for (const { value } of batch) console.log(value.delay) */
export declare class MessageBatch<Key, Value, Name extends string = string> implements Iterable<Message<Key, Value, Name>> {
  #private;
  readonly topic: Name;
  readonly partition: number;
  /** The offset of the first message; offsets may have gaps in compacted topics. */
  readonly firstOffset: Offset;
  /** The offset after the last message, where reading continues. */
  readonly endOffset: Offset;
  /** The batch's stored size, with its header and after any compression. */
  readonly sizeInBytes: number;
  /** The end offset of the partition's readable records, as of the fetch. */
  readonly highWatermark: Offset;
  constructor(batch: OpenBatch<Key, Value>);
  /** The same as its messages' `signal`. */
  get signal(): AbortSignal;
  /** @internal Returns a copy of the batch that can be iterated without consuming the original. */
  static peek(batch: MessageBatch<unknown, unknown>): MessageBatch<unknown, unknown>;
  /** @throws CorruptBatchError when a record turns out to be broken */
  [Symbol.iterator](): Iterator<Message<Key, Value, Name>, undefined>;
}
/** A topic to read. The input types of its serdes don't matter here. */
type ConsumedTopic<Key, Value, Name extends string = string> = Topic<Key, Value, never, never, Name>;
/** A message of one of these topics. Its `topic` tells which. */
type MessageOf<Topics> = Topics extends ConsumedTopic<infer Key, infer Value, infer Name> ? Message<Key, Value, Name> : never;
/** The type of a batch from a typed topic, or from any of a union of them. */
type BatchOf<Topics> = Topics extends ConsumedTopic<infer Key, infer Value, infer Name> ? MessageBatch<Key, Value, Name> : never;
type KeyOf<Topics> = Topics extends ConsumedTopic<infer Key, unknown> ? Key : never;
type ValueOf<Topics> = Topics extends ConsumedTopic<unknown, infer Value> ? Value : never;
/** Two typed topics or more. */
type SeveralTopics = readonly [AnyTopic, AnyTopic, ...AnyTopic[]];
type TopicList = readonly AnyTopic[];
type AnyTopic = ConsumedTopic<unknown, unknown>;
/**
 * An indexed type instead of a conditional one, so that the compiler infers nothing from it, and can resolve it in generic code.
 * All type parameters are `any` while the compiler compares a method with an application's interface. `Otherwise` then fits any message.
 */
type IfSeveral<Topics, Named, Several, Otherwise> = {
  readonly several: Several;
  readonly other: Otherwise;
}[0 extends 1 & Named ? 'other' : Topics extends readonly [unknown, unknown, ...unknown[]] ? 'several' : 'other'];
/**
 * What a call reads: the union over a tuple of several `Topics`, bytes for names and patterns, or else the types of its typed topics.
 */
type ReadKey<Topics extends TopicList, Named, Key> = IfSeveral<Topics, Named, KeyOf<Topics[number]>, OrBytes<Named, Key>>;
type ReadValue<Topics extends TopicList, Named, Value> = IfSeveral<Topics, Named, ValueOf<Topics[number]>, OrBytes<Named, Value>>;
type ReadMessage<Topics extends TopicList, Named, Key, Value> = IfSeveral<Topics, Named, MessageOf<Topics[number]>, Message<OrBytes<Named, Key>, OrBytes<Named, Value>>>;
type ReadBatch<Topics extends TopicList, Named, Key, Value> = IfSeveral<Topics, Named, BatchOf<Topics[number]>, MessageBatch<OrBytes<Named, Key>, OrBytes<Named, Value>>>;
type OrBytes<Named, Typed> = RawIfNamed<Named, Buffer | null, Typed>;
type OneOrMore<T> = T | readonly T[];
type Processable = Message<unknown, unknown> | MessageBatch<unknown, unknown>;
/** A Node `Writable` or a web `WritableStream`. */
type Sink = NodeJS.WritableStream | WritableStream;
/** Opens a sink, or a chain of Node transforms that ends in a sink, such as `[createGzip(), createWriteStream(path)]`. */
type SinkFactory = () => Sink | readonly Sink[] | Promise<Sink | readonly Sink[]>;
/** Options of `reader.pipeTo`. */
interface PipeOptions<Item> {
  /** Turns a message into the chunk to write, or into null to leave it out. May be async. Default: the message itself. */
  readonly map?: ((message: Item) => unknown) | undefined;
  /** With a function that opens the streams: how long after their first message they are ended. Default 60,000. */
  readonly rotateMs?: number | undefined;
  /** Whether a stream that you pass in is ended with the reader, and destroyed after an error. Default true, except for stdout and stderr. */
  readonly end?: boolean | undefined;
}
/** A partition: its number if the reader has one topic, else topic and number. */
type PartitionRef = number | TopicPartition;
/**
 * Iterate over it for messages, or over `batches()`. Leaving the loop keeps the position. Iteration throws
 * - `ConfigError` if an earlier loop was left at a message, unless `unfinished` says where to continue,
 * - `OffsetOutOfRangeError` when the next record is gone, unless `offsetReset` allows that,
 * - `CorruptBatchError` for a batch with a wrong checksum or structure that the broker does not repair,
 * - `UnreadableBatchError` for a compression or format that this version cannot read,
 * - `BrokerError` when a broker returns a non-retriable error; iterating again retries.
 *
 * A reader without `until` waits out outages and waits for deleted topics. With `until`, or if its consumer was given
 * `apiTimeoutMs`, it throws when a partition cannot be read for that long.
 *
 * @example
 * ```ts
 * const reader = consumer.read(flights, { from: 'earliest', until: 'end' })
 * for await (const { key, value, offset } of reader) console.log(offset, key, value.delay)
 * ```
 */
export declare class Reader<Key, Value, Item = Message<Key, Value>, Batch = MessageBatch<Key, Value>> implements AsyncIterable<Item> {
  #private;
  /** Partitions as known so far: all of them after `connect` or the first message. */
  get partitions(): readonly TopicPartition[];
  /** Bytes that were fetched and not delivered yet. */
  get prefetchedBytes(): number;
  /**
   * Finds the partitions now instead of at the first message. With `from: 'latest'`, the reader then misses no later record.
   *
   * @throws BrokerError UNKNOWN_TOPIC_OR_PARTITION for a missing topic that is not waited for, ConfigError for a
   * missing partition
   */
  connect(): Promise<void>;
  /** The same as iterating over the reader. */
  messages(): AsyncIterableIterator<Item>;
  /** Iterates over whole record batches, which is faster than iterating over messages. */
  batches(): AsyncIterableIterator<Batch>;
  [Symbol.asyncIterator](): AsyncIterator<Item>;
  /**
   * Writes the messages to a Node `Writable` or a web `WritableStream`, with backpressure. A message counts as processed only
   * when its write has succeeded. For transforms such as gzip, and for a sink that stores its data only when it ends, pass a
   * function that opens the streams. Their messages count when the last stream has finished. They are ended after `rotateMs` and
   * before a partition is revoked, and opened again for the next message.
   *
   * Resolves when the reader has ended and the sink has finished. Rejects if the reader, `map` or a stream fails. The reader then
   * continues at the first message that was not written.
   *
   * @example await reader.pipeTo(createWriteStream('orders.log', { flags: 'a' }), { map: ({ value }) => value + '\n' })
   */
  pipeTo(sink: Sink | SinkFactory, options?: PipeOptions<Item>): Promise<void>;
  /** Continues from another position, and drops the partition's prefetched records. */
  seek(partition: PartitionRef, to: Position): void;
  /** Stops delivering these partitions (default: all) until `resume`. */
  pause(partitions?: readonly PartitionRef[]): void;
  /** Undoes `pause` for these partitions, or for all. */
  resume(partitions?: readonly PartitionRef[]): void;
  /** Whether this partition is paused. */
  isPaused(partition: PartitionRef): boolean;
  /** Offset of the next message of a partition; null until it was looked up. @throws ConfigError as `positions` does */
  position(partition: PartitionRef): number | null;
  /**
   * The next offset of each partition. Save it, as JSON if you like, and pass it to `read` as `from`. Partitions
   * without a known position yet are left out.
   *
   * @throws ConfigError if a loop was left at a message, unless `unfinished` says where to continue
   */
  get positions(): Required<PartitionOffset>[];
  /**
   * The number of messages left to read in the given partition, or in all partitions. Null unless the brokers have reported the
   * end offsets in the last few seconds.
   */
  lag(partition?: PartitionRef): number | null;
  /** The reader's state, for a health check. Sends no request. */
  status(): ReaderStatus;
  /** Ends iteration and drops what was fetched ahead. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}
/** The argument of `commit`. Passing a batch commits up to its last message. */
type MessageOrBatch<Key, Value> = Message<Key, Value> | MessageBatch<Key, Value>;
/**
 * Iterate over it for messages, or over `batches()`; several loops share the work. A message counts as processed when
 * its loop asks for the next one. If a loop exits by `break` or an error, its message goes to another loop if there is
 * one. Otherwise it stays uncommitted, and a later loop throws unless `unfinished` says where to continue. The member keeps its
 * partitions until it is closed, or until the same consumer subscribes to the topic again.
 *
 * Joining happens with the first request for a message. Iteration ends when the reader is closed or its signal aborts.
 *
 * @example
 * ```ts
 * await using consumer = new Consumer({ bootstrap: '127.0.0.1:9092', group: 'billing' })
 * for await (const { key, value } of consumer.subscribe(flights)) await bill(key, value)
 * ```
 */
export declare class GroupReader<Key, Value, Item = Message<Key, Value>, Batch = MessageBatch<Key, Value>> implements AsyncIterable<Item> {
  #private;
  /** The partitions currently assigned to this member. */
  get partitions(): readonly TopicPartition[];
  /**
   * Joins the group now instead of at the first message. Resolves once the first assignment arrives. With `from: 'latest'`, every
   * record produced to the assigned partitions after that is delivered.
   */
  connect(): Promise<void>;
  /** The same as iterating over the reader. */
  messages(): AsyncIterableIterator<Item>;
  /** Iterates over whole record batches, which is faster than iterating over messages. */
  batches(): AsyncIterableIterator<Batch>;
  [Symbol.asyncIterator](): AsyncIterator<Item>;
  /**
   * Writes the messages to a stream, and commits only what the stream has confirmed. See `Reader.pipeTo`. Use it instead of
   * `pipeline(reader, sink)` and `Readable.from(reader)`, which read ahead, and throw with automatic commits.
   */
  pipeTo(sink: Sink | SinkFactory, options?: PipeOptions<Item>): Promise<void>;
  /**
   * Commits everything handed out so far, including the current message. With `upTo`, commits only that partition, up
   * to and including that message or batch. Resolves when the group has stored the commit. With several loops, the
   * commit stops before a message that another loop has not finished. The rest is committed when that loop is done.
   * Without `upTo`, a batch that is being read counts up to the last message taken out of it.
   *
   * @throws MillraceError `PARTITION_LOST` if this member no longer has the partition; after any other error, the
   * member still has the partition
   */
  commit(upTo?: MessageOrBatch<Key, Value>): Promise<void>;
  /**
   * The offsets that `commit` would store, for a transaction to commit instead. Needs `commit: 'manual'`, and a single loop.
   *
   * @throws MillraceError `PARTITION_LOST` if this member no longer has the partition of `upTo`, or of the current message
   * @example tx.addOffsets(reader.offsets(message))
   */
  offsets(upTo?: MessageOrBatch<Key, Value>): GroupOffsets;
  /** Stops delivering these partitions (default: all) until `resume`. The member keeps them, and a pause outlives rebalances. */
  pause(partitions?: readonly TopicPartition[]): void;
  /** Undoes `pause` for these partitions, or for all. */
  resume(partitions?: readonly TopicPartition[]): void;
  /** Continues from another position, and drops the partition's prefetched records. Ignored for another member's partition. */
  seek(partition: TopicPartition, to: Position): void;
  /** Offset of the next message of a partition; null until it was looked up, and for a partition that this member does not have. */
  position(partition: TopicPartition): number | null;
  /**
   * The number of messages left to read in the given partition, or in all of this member's partitions. Null unless the brokers
   * have reported the end offsets in the last few seconds.
   */
  lag(partition?: TopicPartition): number | null;
  /** The member's state, for a health check. Sends no request. */
  status(): GroupReaderStatus;
  /**
   * Commits what was processed and leaves the group, so that other members take over at once. Waits up to five seconds
   * for the current message; to wait without a limit, abort the `signal` of `subscribe` instead. Inside a callback it
   * starts the close and returns at once, because the close has to wait for that callback.
   */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}
/** Where a message was first stored. */
interface Origin extends TopicPartition {
  readonly offset: number;
}
/** The origin and last failure of a message, from its headers in a retry or dead-letter topic. */
interface Failure {
  readonly origin: Origin;
  /** The original record's timestamp; null if another program wrote the copy without one. */
  readonly timestamp: number | null;
  readonly group: string;
  /** How many attempts have failed. */
  readonly deliveryCount: number;
  /** How many retry topics the message was sent to. */
  readonly delayCount: number;
  /** The error's message. */
  readonly message: string;
  /** The error's name, such as `TypeError`, or the name of its class if that sets none. Empty in a broker's dead letter. */
  readonly exception: string;
  readonly stacktrace: string;
}
/**
 * Splits the headers of a dead letter, or of a record in a retry topic.
 *
 * @returns the failure, and the record's own headers. The failure is null if the headers don't name an origin.
 */
export declare function readFailure(all: readonly MessageHeader[]): {
  readonly failure: Failure | null;
  readonly headers: MessageHeader[];
};
/** A record of a dead-letter topic. `topic`, `partition`, `offset` and `timestamp` are the dead letter's, not the original's. */
interface DeadLetter extends Message<Buffer | null, Buffer | null> {
  /** Where the message came from, and why it failed. */
  readonly failure: Failure;
  /** The headers of the original record: `headers` without those of the failure. */
  readonly originalHeaders: readonly MessageHeader[];
  /**
   * False if a broker has written this dead letter without a copy of the record, and the record can't be read from its topic either.
   * Key and value are then null, and no redrive sends it.
   */
  readonly hasRecord: boolean;
  /** Whether this dead letter has been redriven. If the message fails again, it becomes a new dead letter. */
  readonly isRedriven: boolean;
  /** Whether this dead letter was discarded, which excludes it from every redrive. */
  readonly isDiscarded: boolean;
}
/** A partition and offset in the dead-letter topic. */
interface LetterPlace {
  readonly partition: number;
  readonly offset: number;
}
/** Selects the group and topic for `consumer.deadLetters`. */
interface DeadLettersOptions {
  /** Default: the consumer's `group`. */
  readonly group?: string | undefined;
  /** The dead-letter topic. Default `dlq.<group>`, or, if that has no records, the topic that a share group's config names. `store.<group>._late` selects the records that a pipeline's `joinTable` or `map` has reported. */
  readonly topic?: TopicRef | undefined;
}
/**
 * Selects dead letters; by default, all that were neither redriven nor discarded. `timeoutMs` limits the whole call, and has
 * no default.
 */
interface LetterSelection extends CallOptions {
  /** Only the dead letters for which this returns true. It must not be async. */
  readonly filter?: ((letter: DeadLetter) => boolean) | undefined;
  /** Only this dead letter. A redrive or discard also covers its duplicates within 20,000 offsets. */
  readonly at?: LetterPlace | undefined;
  /** Includes dead letters that were already redriven, so that a redrive sends them again. Default false. */
  readonly includeRedriven?: boolean | undefined;
  /** Each partition's end offset, such as a plan's `until`. Unlisted partitions are skipped. Default: the current end offsets. */
  readonly until?: readonly LetterPlace[] | undefined;
}
interface ListLettersOptions extends LetterSelection {
  /** Continues after this dead letter, for the next page. */
  readonly after?: LetterPlace | undefined;
  /** Includes dead letters that were discarded. Default false. */
  readonly includeDiscarded?: boolean | undefined;
}
/** Which of the waiting dead letters to discard. By default, all. */
type DiscardOptions = Omit<LetterSelection, 'includeRedriven'>;
/** What `discard` would do with the same options. */
type DiscardPlan = Pick<RedrivePlan, 'group' | 'topic' | 'letters' | 'errors' | 'otherErrors' | 'unreadable' | 'until'>;
/**
 * Replacements for a dead letter's key, value or headers in a redrive. A field that you leave out is sent unchanged. Strings are
 * sent as UTF-8.
 */
interface LetterEdit {
  readonly key?: string | Uint8Array | null | undefined;
  readonly value?: string | Uint8Array | null | undefined;
  /** Replaces all `originalHeaders`. */
  readonly headers?: readonly {
    readonly key: string;
    readonly value: string | Uint8Array | null;
  }[] | undefined;
}
interface RedriveOptions extends LetterSelection {
  /**
   * Where to send the dead letters.
   *
   * `group`, the default, sends them to `retry.<group>.0`, which only this group's `run` reads.
   *
   * `source` sends them to their original partition, without the failure headers. Every group that reads the topic then sees the
   * messages again. A group with state must use `source`.
   */
  readonly to?: 'group' | 'source' | undefined;
  /**
   * With `to: 'source'`, a dead letter is sent only to a topic in which the group has a committed offset, or to one of these.
   * Name a topic here if the group has lost its offsets.
   */
  readonly allowSources?: readonly string[] | undefined;
  /**
   * A function that changes each message before it is sent to the group. The message's origin and the stored dead letter stay as
   * they are. The function must not be async, and can't be combined with `to: 'source'`. `plan` calls it too, so that errors in
   * the function show up before anything is sent.
   */
  readonly edit?: ((letter: DeadLetter) => LetterEdit) | undefined;
}
/** Dead letters that a redrive to the source skips, because their headers name a topic that the group is not known to read. */
interface HeldLetters {
  readonly letters: number;
  /** The source topics of the skipped dead letters: the first 10 that have valid names. */
  readonly topics: readonly string[];
  readonly first: LetterPlace;
  /** A readable summary, with possible causes. */
  readonly text: string;
}
/** How brokers write a share group's dead letters. */
interface EnableDeadLettersOptions extends CallOptions {
  /** Whether a dead letter contains its record, so that it outlasts the retention of the record's topic. Default true. */
  readonly copyRecords?: boolean | undefined;
}
/** What a redrive has done. */
interface RedriveResult {
  readonly sent: number;
}
/** What a redrive with the same options would send. */
interface RedrivePlan {
  readonly group: string;
  /** The dead-letter topic. */
  readonly topic: string;
  readonly to: 'group' | 'source';
  readonly letters: number;
  /** How many of the selected dead letters were already redriven; 0 without `includeRedriven`. */
  readonly redriven: number;
  /** Dead letters by source topic, with the topic that they would be sent to. The most frequent come first. */
  readonly sources: readonly {
    readonly topic: string;
    readonly target: string;
    readonly letters: number;
  }[];
  /** Dead letters by source topic and error, for the first 1,000 different errors. The most frequent come first. */
  readonly errors: readonly PlannedError[];
  /** Dead letters with an error that is not in `errors`. */
  readonly otherErrors: number;
  /** Records that can't be sent, because their headers name no group or origin, or because they lack the message. */
  readonly unreadable: number;
  /** Dead letters that repeat a message in `letters`, and would count as redriven with it. Absent if there are none. */
  readonly duplicates?: number;
  /** Dead letters that would be skipped, and are not counted in `letters`. Absent if there are none. */
  readonly held?: HeldLetters;
  /** The end offsets that the plan covers. Pass them to `redrive` to exclude dead letters that arrive later. */
  readonly until: readonly LetterPlace[];
}
/** The number of dead letters in a redrive's plan that share a source topic and an error. */
interface PlannedError {
  /** The source topic. */
  readonly topic: string;
  readonly exception: string;
  readonly message: string;
  readonly letters: number;
}
/** The total number of dead letters, and how many of them were neither redriven nor discarded. */
interface LetterCount {
  /** Records in the dead-letter topic. */
  readonly total: number;
  /** The number of dead letters that were neither redriven nor discarded. */
  readonly waiting: number;
}
/**
 * A run has stopped at a message. Either its retries were used up and `onFailure` is `stop`, or it could not be written to a
 * retry or dead-letter topic. `cause` is the handler's error or the writer's. The message is not committed.
 */
export declare class HandlerError extends MillraceError {
  static readonly [KIND] = "HandlerError";
  readonly name = "HandlerError";
  /** Where the message was first stored. */
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  constructor({ topic, partition, offset }: TopicPartition & {
    readonly offset: number;
  }, what: string, cause: unknown);
}
/** A redrive to the source has skipped dead letters whose source topic the group is not known to read. It has sent the rest. */
export declare class HeldLettersError extends MillraceError {
  static readonly [KIND] = "HeldLettersError";
  readonly name = "HeldLettersError";
  readonly held: HeldLetters;
  readonly sent: number;
  constructor(held: HeldLetters, sent: number);
}
type NamePattern = Pick<Acl, 'resourceName' | 'patternType'>;
type AclResource = NamePattern & Pick<Acl, 'resourceType'>;
interface AclOverlap {
  /** The principal that would get too much access. */
  readonly principal: string;
  readonly text: string;
  /** A deny ACL on this resource would remove the overlap. Null if such an ACL would also cover the principal's own names. */
  readonly deny: AclResource | null;
  /** That deny ACL, if it can be added without asking. Null for retry topics, where exact names are the better remedy. */
  readonly separation: Acl | null;
}
/**
 * @param adding the new ACLs; only overlaps that involve them are reported. An ACL that exists already is not new.
 * @param existing the cluster's ACLs and topic names
 */
declare function findAclOverlaps(adding: readonly Acl[], existing: {
  readonly acls: readonly Acl[];
  readonly topics: readonly string[];
}): AclOverlap[];
interface ScheduleEscalation {
  /** The principal that could write to the target through its scheduler. */
  readonly principal: string;
  readonly text: string;
  /** A deny ACL on this topic would prevent that. */
  readonly deny: Pick<Acl, 'resourceName' | 'patternType'>;
}
/** The escalations that new ACLs would open, among the topics that have a schedule topic or ACLs for one. */
declare function findNewScheduleEscalations(adding: readonly Acl[], existing: {
  readonly acls: readonly Acl[];
  readonly topics: readonly string[];
}): ScheduleEscalation[];
type AclGrant = AclResource & Pick<Acl, 'operation'>;
type OperationsByResource = Readonly<Partial<Record<AclResourceType, readonly AclOperation[]>>>;
interface PresetGrants {
  readonly rights: readonly AclGrant[];
  /** Warnings about ACLs that cover more or less than the group's name suggests. */
  readonly warnings: readonly string[];
}
/** What `millrace acl add` allows with `--producer` and `--consumer`. */
export declare const aclPresets: {
  /** The same operations as `kafka-acls --producer` gives. */
  readonly producer: OperationsByResource;
  /**
   * The operations that consumers need. `consumer.run` needs `describe-configs` to give retry topics the same durability and size
   * limit as their source. `consumer.transform` needs a transactional id.
   */
  readonly consumer: OperationsByResource;
  /**
   * The ACLs that `consumer.run` and a redrive need on a group's retry and dead-letter topics. For the group `*` or a group
   * prefix, returns none unless `isAskedFor` is true, because those topics hold copies of everything that the groups read.
   * @param delaysMs the run's `retry.delaysMs`. If omitted, prefixed ACLs allow every delay: check them with `overlaps`.
   * @throws ConfigError
   */
  readonly retries: (group: AclResource, delaysMs?: readonly number[], isAskedFor?: boolean) => PresetGrants;
  /**
   * What a stateful run, and `millrace group reset`, need on the topics of a group's stores. The prefix `store.GROUP.` also
   * covers the stores of groups such as `GROUP.eu`: check it with `overlaps`.
   */
  readonly state: (group: AclResource) => PresetGrants;
  /**
   * What `consumer.work` needs besides the other presets: its share group's configs, its control topic, its job retry topics with their
   * schedulers, and the consumer group `GROUP.retry`. For the group `*` or a group prefix, the topics need `isAskedFor`, as in `retries`.
   * @param topics those of the queue; by default, any. The worker may see their schedule topics, so that it can warn if it may not
   *   send their messages.
   */
  readonly worker: (group: AclResource, isAskedFor?: boolean, topics?: readonly AclResource[]) => PresetGrants;
  /** Finds the ACLs for one group's or scheduler's names that would also match those of another, once the new ACLs are added. */
  readonly overlaps: typeof findAclOverlaps;
  /** What `producer.schedule` needs for a topic or a prefix, besides the ACLs of a producer. */
  readonly schedule: (topic: AclResource) => readonly AclGrant[];
  /** What a consumer needs to send the scheduled messages of a topic or a prefix. That includes writing to it. */
  readonly scheduler: (topic: AclResource) => readonly AclGrant[];
  /** Finds the principals that new ACLs would let write to a topic through its scheduler, although they may not write to it. */
  readonly escalations: typeof findNewScheduleEscalations;
};
/**
 * Lists, redrives or discards a group's dead letters. It does not join the group, so it works whether or not the group is
 * running. Each call covers only the dead letters that existed when the call began. Dead letters of other groups in the same
 * topic are left out.
 *
 * Besides the errors of readers and producers, calls can reject with a `MillraceError` that has one of these codes:
 * - `NO_DEAD_LETTER_TOPIC`: the topic does not exist,
 * - `NO_DEAD_LETTER`: the group has no dead letter at the given partition and offset,
 * - `GROUP_HAS_STATE`: the group keeps state, so a redrive and its plan need `to: 'source'`,
 * - `GROUP_HAS_NO_WORKER`: a share group's members are other clients, so a redrive and its plan need `to: 'source'`,
 * - `REDRIVE_PROGRESS_LOST`: it is no longer known which dead letters were redriven.
 *
 * @example
 * ```ts
 * const letters = consumer.deadLetters()
 * for await (const { offset, failure } of letters.list()) console.log(offset, failure.message)
 * await letters.redrive({ filter: ({ failure }) => failure.exception === 'TimeoutError' })
 * ```
 */
export declare class DeadLetters {
  #private;
  readonly group: string;
  /** The dead-letter topic. Without the option `topic`, the first call may replace it by the one that the group's config names. */
  readonly topic: string;
  /**
   * Estimates the number of dead letters from offset ranges. In a topic that groups share, the count includes the other groups'
   * dead letters. Transaction markers before a partition's last 2,000 offsets are counted too. `plan` counts exactly.
   *
   * @returns null if the topic does not exist
   */
  count(options?: CallOptions): Promise<LetterCount | null>;
  /** The dead letters by partition, and within a partition by offset. Leave the loop when you have enough. */
  list(options?: ListLettersOptions): AsyncGenerator<DeadLetter, void>;
  /** One dead letter, whether it waits, was redriven or was discarded. The rest of the topic is not read. */
  get(at: LetterPlace, options?: CallOptions): Promise<DeadLetter>;
  /** What `redrive` would send, and where. Sends nothing and creates no topic. */
  plan(options?: RedriveOptions): Promise<RedrivePlan>;
  /**
   * Sends dead letters back to be handled again. They keep their original bytes, and their order within each partition. Progress
   * is recorded in the topic `retry.<group>.redriven`, so later redrives skip these dead letters, with or without a filter. A
   * message that has several waiting dead letters, as after a consumer's crash, is sent once.
   *
   * After an error or an abort, call `redrive` again to send the rest. Dead letters may be sent twice after a crash, or if two
   * processes redrive at the same time.
   *
   * @throws MillraceError `CREATE_FAILED` or `WRITE_FAILED`, with the remedy
   * @throws HeldLettersError if some dead letters name a source topic that the group is not known to read. The others are sent
   *   first.
   */
  redrive(options?: RedriveOptions): Promise<RedriveResult>;
  /** What `discard` would do. Changes nothing. */
  planDiscard(options?: DiscardOptions): Promise<DiscardPlan>;
  /**
   * Permanently marks waiting dead letters as discarded: they no longer count as waiting, and no redrive sends them. The
   * records stay in the topic. Without a `filter`, it also discards the unreadable records. After an error, call it again for
   * the rest.
   *
   * @throws MillraceError `CREATE_FAILED` or `WRITE_FAILED`, with the remedy
   */
  discard(options?: DiscardOptions): Promise<{
    readonly discarded: number;
  }>;
  /**
   * Names this topic as the one to which brokers write a share group's dead letters (KIP-1191), with this client's permissions. Apache
   * Kafka 4.4 writes none without that, and Millrace uses `dlq.GROUP`. It creates the topic if it is missing, and sets the configs of
   * the topic and the group. Without the option `topic`, a group that names a topic already keeps it.
   * @throws ConfigError if the topic is compacted, or would validate the schemas of copied records
   */
  enable(options?: EnableDeadLettersOptions): Promise<{
    readonly topic: string;
  }>;
}
/** The default topic for a group's dead letters. */
export declare function deadLetterTopic(group: string): string;
/** The topic in which a group's messages wait for this long. With 0, it is the topic for redriven dead letters. */
export declare function retryTopic(group: string, delayMs: number): string;
/** The topic that remembers which of a group's dead letters were redriven. The group does not read it. */
export declare function redrivenTopic(group: string): string;
/** How `consumer.work` retries one job. Each option overrides the worker's `retry` option of the same name, and `attempts` also ends its `delaysMs`. */
interface JobRetryOptions {
  /** How many times the job is tried before `delaysMs`, including the first attempt. May be `Infinity`. */
  readonly attempts?: number | undefined;
  /** The wait before the second attempt; doubles, with jitter. */
  readonly backoffMs?: number | undefined;
  /** The maximum backoff between attempts. */
  readonly backoffMaxMs?: number | undefined;
  /** Delays for further attempts after `attempts` is used up, one attempt for each. */
  readonly delaysMs?: readonly number[] | undefined;
}
/** An object, a `Map`, fetch's `Headers`, or a consumed message's headers. Pass a list to repeat a header name. */
type HeadersInput = Readonly<Record<string, HeaderValue>> | Iterable<HeaderEntry>;
/** One header: a `[name, value]` pair, or a `{ key, value }` object as in a consumed message. */
type HeaderEntry = readonly [name: string, value: HeaderValue] | {
  readonly key: string;
  readonly value: HeaderValue;
};
/** Strings become UTF-8. */
type HeaderValue = string | Uint8Array | null;
interface RecordFields<Value> {
  readonly value: Value;
  readonly headers?: HeadersInput | undefined;
  /** The partition to write to. Overrides the partitioner. */
  readonly partition?: number | undefined;
  /**
   * Milliseconds since 1970 or a `Date`. Topics may store the broker's time instead. Default: now.
   *
   * Records that are sent in quick succession can share one reading of the clock. `sendMany` uses one reading for up to 17
   * records of a synchronous iterable. `send` uses one reading for up to 16 records, but only after it was called more than 128
   * times in a millisecond. So after slow synchronous work, a few records can carry a time from before that work. The clock is
   * always read again after an `await`.
   */
  readonly timestamp?: number | Date | undefined;
  /** Overrides the `retry` options of `consumer.work` for this job. Stored in the header `millrace.retry`, which other readers ignore. */
  readonly retry?: JobRetryOptions | undefined;
}
/** One record to send. The key is optional if the topic accepts null keys. */
type ProducerRecord<Key, Value> = RecordFields<Value> & (null extends Key ? {
  readonly key?: Key | undefined;
} : {
  readonly key: Key;
});
/** Records for `sendMany`: an array, a generator, an async stream. */
type BulkRecords<Key, Value> = Iterable<ProducerRecord<Key, Value>> | AsyncIterable<ProducerRecord<Key, Value>>;
/** The record that a call takes: of raw input for a topic's name, and of `Key` and `Value` for a typed topic. */
type RecordFor<Named, Key, Value> = NoInfer<ProducerRecord<RawIfNamed<Named, RawInput, Key>, RawIfNamed<Named, RawInput, Value>>>;
/** Like `RecordFor`, for `sendMany`. */
type RecordsFor<Named, Key, Value> = NoInfer<BulkRecords<RawIfNamed<Named, RawInput, Key>, RawIfNamed<Named, RawInput, Value>>>;
/** Where a record was stored. */
interface RecordResult {
  readonly topic: string;
  readonly partition: number;
  /** The record's offset; −1 with `acks: 0`, because the broker sends no response. */
  readonly offset: Offset;
  /** The broker's time if the topic stores append times, else the record's own. */
  readonly timestamp: TimestampMs;
}
/** Records of one call that were stored next to each other. */
interface StoredRange {
  readonly partition: number;
  /** Offset of the first record; −1 with `acks: 0`. */
  readonly baseOffset: Offset;
  readonly recordCount: number;
}
/** What `sendMany` has stored. */
interface SendManyResult {
  readonly topic: string;
  readonly recordCount: number;
  /** The stored offset ranges, in the order of acknowledgement; adjacent ranges are merged. */
  readonly ranges: readonly StoredRange[];
}
/** A `sendMany` call failed for some records, or their outcome is unknown. `stored` lists the acknowledged records. */
export declare class SendManyError extends MillraceError {
  static readonly [KIND] = "SendManyError";
  readonly name = "SendManyError";
  readonly stored: SendManyResult;
  readonly failedCount: number;
  /** @param cause the first failure */
  constructor(stored: SendManyResult, failedCount: number, cause: Error);
}
/** A key or value after its serde has encoded it. */
type EncodedField = string | Uint8Array | null;
/** The input of an application's partition function. */
interface PartitionRequest {
  readonly topic: string;
  /** The encoded key; a string stands for its UTF-8 bytes. */
  readonly key: EncodedField;
  /** The encoded value; a string stands for its UTF-8 bytes. */
  readonly value: EncodedField;
  readonly partitionCount: number;
}
/** @returns 0 … partitionCount − 1 */
type PartitionFunction = (request: PartitionRequest) => number;
/**
 * `default`: murmur2 of the key. Records without a key stay on one partition for a batch's worth of bytes, then move to
 * another (KIP-794). `round-robin`: one partition after the other, whatever the key. Both skip partitions without a
 * leader if they have a choice.
 */
type PartitionerOption = 'default' | 'round-robin' | PartitionFunction;
/** `toPositive(murmur2(key)) % partitionCount` of the Java client. */
export declare function hashPartition(key: string | Uint8Array, partitionCount: number): number;
/** Only `bootstrap` is required; the defaults are for throughput at a few milliseconds of latency. */
interface ProducerOptions extends ClientOptions, TracingOptions {
  /**
   * When a record counts as stored. `all`: once every in-sync replica has it (default). 1: once the leader has it.
   * 0: once it has been handed to the connection; results have no offsets, and losses go unnoticed.
   */
  readonly acks?: Acks | undefined;
  /**
   * Whether brokers recognize a resent batch, and store it only once and in order (KIP-98). Needs `acks: 'all'`, and is
   * the default with it. Turn it off for brokers without producer ids (Kafka before 0.11), or every record fails.
   */
  readonly enableIdempotence?: boolean | undefined;
  /**
   * How long a batch waits for more records. With 0, it is sent at the end of the event loop iteration. Default 5.
   *
   * If you don't set this option, the producer uses 0 in transactions. It also uses 0 when it finds that waiting does not make
   * batches larger, for example because you await each `send`.
   */
  readonly lingerMs?: number | undefined;
  /** A batch of this size is sent without waiting. Default 65,536. */
  readonly batchBytes?: number | undefined;
  /**
   * A batch grows up to this size while the partition's previous one is in flight, so a busy partition sends fewer and
   * larger requests. Keep it below the topics' `max.message.bytes`. Default 512,000.
   */
  readonly batchBytesMax?: number | undefined;
  /** Memory for records that are not acknowledged yet; beyond it `send` waits (backpressure). Default 67,108,864. */
  readonly bufferBytes?: number | undefined;
  /** How long `send` waits for memory or metadata before it rejects. Default 60,000. */
  readonly maxBlockMs?: number | undefined;
  /** `send` rejects at once when this many records wait for memory or metadata. Default 1,000,000. */
  readonly waitingRecordsMax?: number | undefined;
  /**
   * The maximum size of a request, which also limits the size of a record. Default 1,048,576.
   *
   * A request that combines several batches has a second limit: 1,040,000 bytes, which is the limit of Azure Event Hubs, or twice
   * `batchBytesMax` if that is more.
   */
  readonly requestBytesMax?: number | undefined;
  /** Requests in flight per broker. Default 5. One partition has at most 5 in flight, and 1 without idempotence. */
  readonly inFlightMax?: number | undefined;
  /**
   * Timeout for delivering a batch, retries included. As in Kafka, it counts from the batch's first record, so later
   * records get less time. No attempt starts after the limit, but an attempt in flight gets up to `requestTimeoutMs` to
   * finish, and as much again if it needs a new connection. Default 120,000.
   */
  readonly deliveryTimeoutMs?: number | undefined;
  /** `none` (default), `gzip`, `snappy`, `lz4` or `zstd`. `zstd` is the best choice for text and JSON. */
  readonly compression?: Compression | undefined;
  /**
   * Chooses the partition of a record that names none. `default`: by key, as Kafka's Java client does; records without
   * a key go to one partition until its batch is full, and then to another. `round-robin` ignores keys. A function gets
   * `{ topic, key, value, partitionCount }`.
   */
  readonly partitioner?: PartitionerOption | undefined;
  /** Whether a send to an unknown topic may create it, if the brokers allow that too. Default true. */
  readonly allowAutoTopicCreation?: boolean | undefined;
  /**
   * Identifies the producer in transactions (Kafka's `transactional.id`). Its first transaction fences any earlier
   * producer with this id, and aborts that producer's open transaction. So keep the id across restarts, and give each
   * running instance its own. `send` and `sendMany` ignore it.
   */
  readonly transactionalId?: string | undefined;
  /** A transaction that takes longer is aborted. After a crash, readers wait for up to this long. Default 60,000. */
  readonly transactionTimeoutMs?: number | undefined;
}
/** Which replicas must have a record before it counts as sent: none, the leader, or all that are in sync. */
type Acks = 0 | 1 | 'all';
/** The values of the option `compression`. */
export declare const COMPRESSIONS: readonly ['none', 'gzip', 'snappy', 'lz4', 'zstd'];
/** The codec that compresses a producer's batches. */
type Compression = (typeof COMPRESSIONS)[number];
/** Options of `producer.schedule`. Give one of `delayMs`, `at`, `cron` and `everyMs`. With `deduplicateBy: 'id'`, the default is now. */
interface ScheduleOptions extends CallOptions {
  /** Sends the message after this long. */
  readonly delayMs?: number | undefined;
  /** Sends the message at this time: a `Date`, milliseconds since 1970, or an ISO 8601 string with an offset. A past time means now. */
  readonly at?: Date | number | string | undefined;
  /** Sends the message at each occurrence of this cron expression. It has five fields, or six with seconds first. Needs `id`. */
  readonly cron?: string | undefined;
  /** Sends the message at each multiple of this interval since 1970, so 3,600,000 means every full hour in UTC. From 100 ms to 366 days. Needs `id`. */
  readonly everyMs?: number | undefined;
  /** The IANA time zone of `cron`, such as `Europe/Berlin`. Default `UTC`. */
  readonly timeZone?: string | undefined;
  /**
   * Which occurrences of `cron` or `everyMs` are sent after an outage of more than a minute: only the `latest` (default), `all` up to a
   * limit of 1,000, or none with `skip`.
   */
  readonly missed?: 'latest' | 'all' | 'skip' | undefined;
  /** Names the message within its topic, in up to 200 bytes. It replaces an unsent message with this id, but see `deduplicateBy`. Default: a new unique id. */
  readonly id?: string | undefined;
  /**
   * Which calls are duplicates, and are ignored. With `content` (default): those that repeat the id, key, value and `delayMs` or `at` of
   * a sent message. With `id`: all whose id is unsent or was sent, so the first call wins.
   */
  readonly deduplicateBy?: 'content' | 'id' | undefined;
  /**
   * How long a sent message with an `id` is remembered, to find duplicates. With 0, this call is never the duplicate of a sent message.
   * Default: one day with `at` or `deduplicateBy: 'id'`, and otherwise 0, because a polling loop or an inactivity timer repeats its
   * call on purpose.
   */
  readonly deduplicateMs?: number | undefined;
}
/** The result of `producer.schedule`. */
interface ScheduleResult {
  /** Pass it to `cancelScheduled`. */
  readonly id: string;
  /** When the message or the next occurrence is due, in milliseconds since 1970. A duplicate gets its own time, although it is ignored. */
  readonly dueAt: number;
}
/**
 * An open transaction. Once its callback has ended or timed out, every method fails with `TRANSACTION_ENDED`. A late send to an
 * aborted transaction never causes an unhandled rejection.
 */
interface Transaction {
  /** Aborts when the transaction has failed or timed out. Pass it to slow calls inside the transaction's callback. */
  readonly signal: AbortSignal;
  /** Like `Producer.send`. It need not be awaited. A failure aborts the transaction, even if you catch the error. */
  send<Key, Value, Named = never>(topic: TopicName<Named> | Topic<unknown, unknown, Key, Value>, record: RecordFor<Named, Key, Value>, options?: CallOptions): Promise<RecordResult>;
  /** Like `Producer.sendMany`. It need not be awaited, and a failure aborts the transaction. */
  sendMany<Key, Value, Named = never>(topic: TopicName<Named> | Topic<unknown, unknown, Key, Value>, records: RecordsFor<Named, Key, Value>, options?: Pick<CallOptions, 'signal'>): Promise<SendManyResult>;
  /** Like `Producer.schedule`. It need not be awaited, and a failure aborts the transaction. */
  schedule<Key, Value, Named = never>(topic: TopicName<Named> | Topic<unknown, unknown, Key, Value>, record: RecordFor<Named, Key, Value>, options: ScheduleOptions): Promise<ScheduleResult>;
  /** Like `Producer.cancelScheduled`. It takes effect when the transaction commits. */
  cancelScheduled(topic: string | {
    readonly name: string;
  }, id: string, options?: CallOptions): Promise<void>;
  /**
   * Commits a group's offsets if and only if the transaction commits.
   * @example tx.addOffsets(reader.offsets())
   */
  addOffsets(offsets: GroupOffsets): void;
}
/** A topic to send to. The output types of its serdes don't matter here. */
type ProducedTopic<Key, Value> = Topic<unknown, unknown, Key, Value>;
interface EncodedRecord {
  readonly topic: string;
  readonly record: ProducerRecord<RawInput, RawInput>;
  /** The record's approximate size in memory. */
  readonly bytes: number;
  /** Resolves with the error of an asynchronous validator, if there is one. */
  readonly check: Promise<Error | null> | null;
  /** Set if the record still lacks a schema id. Await it before sending; it writes the id, and may replace the key and value. */
  readonly complete: ((wait: SchemaWait) => Promise<void>) | undefined;
}
/**
 * Sends records in batches. Connects on first use. With `enableIdempotence`, each record is stored once, however often
 * it is resent, and a partition's records keep their order through retries. If `send` fails for lack of a response, the
 * record may still have been stored, once.
 *
 * @example
 * ```ts
 * const flights = topic('flights', { key: string(), value: json(flightSchema) })
 * await using producer = new Producer({ bootstrap: '127.0.0.1:9092' })
 * const { partition, offset } = await producer.send(flights, { key: 'SFO', value: { origin: 'SFO', delay: 12 } })
 * ```
 */
export declare class Producer {
  #private;
  /** @throws ConfigError for invalid options */
  constructor(options: ProducerOptions);
  /** @internal Serializes and copies a record now, to be sent later as raw bytes. Throws if the record is invalid. */
  static encode(topic: string | ProducedTopic<RawInput, RawInput>, record: ProducerRecord<RawInput, RawInput>, cluster?: Cluster): EncodedRecord;
  /** @internal Flushes, and closes the connections so that the process can end. A later call connects again. */
  static disconnect(producer: Producer): Promise<void>;
  /** Bytes of records that are accepted and not acknowledged yet. */
  get bufferedBytes(): number;
  /** Connects to the cluster now instead of at the first record. */
  connect(options?: CallOptions): Promise<void>;
  /**
   * Sends one record. Calls need not be awaited one by one: awaiting many at once is what fills batches. Key and value are
   * copied before it returns. Calls without `options` for one partition resolve in the order of their offsets.
   *
   * @returns where it was stored, once as many replicas have it as `acks` requires
   * @throws SerdeError; BrokerError when it was rejected; TimeoutError after `deliveryTimeoutMs`, or after `maxBlockMs`
   * without buffer space or metadata; the signal's reason. After an abort the record may still be stored.
   */
  send<Key, Value, Named = never>(topic: TopicName<Named> | ProducedTopic<Key, Value>, record: RecordFor<Named, Key, Value>, options?: CallOptions): Promise<RecordResult>;
  /**
   * Sends many records as fast as possible, without a promise for each: for imports and streams. Reads from `records`
   * only as much as fits into memory.
   *
   * @returns the stored offset ranges, once all records are acknowledged
   * @throws SendManyError, after the first failure, with what had been stored until then
   *
   * @example
   * ```ts
   * await producer.sendMany(flights, rows.map((row) => ({ key: row.origin, value: row })))
   * ```
   */
  sendMany<Key, Value, Named = never>(topic: TopicName<Named> | ProducedTopic<Key, Value>, records: RecordsFor<Named, Key, Value>, options?: Pick<CallOptions, 'signal'>): Promise<SendManyResult>;
  /**
   * Sends a record later: after `delayMs`, `at` a time, on a `cron` schedule, or `everyMs`. The record is serialized now. Any consumer
   * that has `run` or `work` on the topic sends it when it is due, exactly once for `read_committed` readers.
   *
   * @returns the message's id and due time, once the call is stored
   * @throws ConfigError for an invalid time, cron expression or time zone; BrokerError `MESSAGE_TOO_LARGE`; the errors of `send`
   * @example
   * ```ts
   * await producer.schedule(reminders, { key: 'ada', value }, { delayMs: 3 * 86_400_000, id: 'trial-ada' })
   * await producer.schedule(reports, { value }, { cron: '0 9 * * MON', timeZone: 'Europe/Berlin', id: 'weekly' })
   * await producer.schedule(reports, { value }, { id: 'report-2031', deduplicateBy: 'id' }) // now, and only once
   * ```
   */
  schedule<Key, Value, Named = never>(topic: TopicName<Named> | ProducedTopic<Key, Value>, record: RecordFor<Named, Key, Value>, options: ScheduleOptions): Promise<ScheduleResult>;
  /**
   * Cancels the scheduled message or recurring schedule with this id, if there is one. If this call resolves before the due time, the
   * message is never sent, even if no worker is running.
   *
   * @throws ConfigError; the errors of `send`
   */
  cancelScheduled(topic: string | {
    readonly name: string;
  }, id: string, options?: CallOptions): Promise<void>;
  /**
   * Stores all records and offsets of `body`, or none. Commits when `body` has resolved and all its sends are stored;
   * otherwise aborts, and rethrows. Needs `transactionalId`. Calls run one after another, so a call inside
   * `body` fails with `TRANSACTION_NESTED`. `send` and `sendMany` of the producer itself are not part of a transaction.
   *
   * @param options for the whole call, including its wait for earlier calls
   * @returns what `body` has returned
   * @throws MillraceError `TRANSACTION_UNKNOWN` if the commit was sent but not confirmed. After any other error, nothing
   * is committed: `TRANSACTION_TIMED_OUT`, `TRANSACTION_ABORTED`, `PRODUCER_FENCED`, or the error of `body` or of a
   * send. Only `PRODUCER_FENCED` keeps the producer from further transactions.
   * @example
   * ```ts
   * await producer.transaction((tx) => {
   *   tx.send(entries, { key: 'ada', value: -100 })
   *   tx.send(entries, { key: 'grace', value: 100 })
   * })
   * ```
   */
  transaction<Result>(body: (tx: Transaction) => Result, options?: CallOptions): Promise<Awaited<Result>>;
  /**
   * Sends all accepted records without lingering, and resolves when they are delivered or have failed. Failures go to
   * the calls that sent the records, not to `flush`.
   */
  flush(options?: CallOptions): Promise<void>;
  /**
   * Flushes, waits for running transactions, and then closes the connections. Records that are not delivered by then fail with a
   * `ClosedError`. A `sendMany` that has not yet read all of its input fails in the same way, so await `sendMany` before you call
   * `close`.
   *
   * @throws TimeoutError if the flush did not succeed in time; the producer is closed anyway
   */
  close(options?: CallOptions): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}
/** Handles one message. The attempt succeeds if the function returns or resolves, and fails if it throws or rejects. */
type Handler<Key, Value, Item = Message<Key, Value>> = (message: Item, attempt: Attempt) => unknown;
/** Handles a batch, which may span partitions. Messages with the same order key are in offset order. */
type BatchHandler<Key, Value, Item = Message<Key, Value>> = (messages: Item[], attempt: BatchAttempt) => unknown;
/** The second argument of a batch handler. */
interface BatchAttempt {
  /** The attempt number, from 1, continued across retry topics. It restarts when a failed batch is split in half. */
  readonly number: number;
  /**
   * Aborts when the attempt has run for `timeoutMs`, when a rebalance or `close` has waited `drainMs` for it, or when the
   * partition or the job's lock is lost. Pass it to slow calls: an attempt that is still running one second after `timeoutMs` counts as failed, and
   * is abandoned.
   */
  readonly signal: AbortSignal;
}
/** The second argument of a handler. */
interface Attempt extends BatchAttempt {
  /** Where the message was first stored. It stays the same through retries and redrives. A timer has no origin of its own. */
  readonly origin: Origin;
  /**
   * Identifies the message or timer, as a key for idempotent side effects. It is the same in every attempt, also after a crash or a
   * redrive, and differs in a recreated topic. A redrive to the source topic creates a new message, with a new id.
   */
  readonly id: string;
}
/** The second argument of a worker's handler. */
interface JobAttempt extends Attempt {
  /**
   * Runs the job again after this long, without using up an attempt. Call it, and then return from the handler. It has no effect if
   * the handler throws.
   */
  readonly postpone: (delayMs: number) => void;
}
/** Handles one job. The attempt succeeds if the function returns or resolves, and fails if it throws or rejects. */
type JobHandler<Key, Value, Item = Message<Key, Value>> = (message: Item, attempt: JobAttempt) => unknown;
/** `dead-letter` writes the message to the topic `dlq.GROUP`, and `{ deadLetter }` to the topic of that name. */
type Disposal = 'skip' | 'dead-letter' | {
  readonly deadLetter: TopicRef;
};
/** How often and when a run retries a failed message. */
interface RetryOptions {
  /**
   * How many times a message is tried before any retry topic, including the first attempt. Meanwhile, only messages with the same
   * order key wait. Default 3.
   */
  readonly attempts?: number | undefined;
  /** The wait before the second attempt; doubles, with jitter. Default 200. */
  readonly backoffMs?: number | undefined;
  /** The maximum backoff between attempts. Default 30,000. For `work` with a `backoffMs` of at least that and limited `attempts`, 32 times `backoffMs`. */
  readonly backoffMaxMs?: number | undefined;
  /** Whether an error is worth another attempt. Default: every error but a `SerdeError`, which is never retried. */
  readonly when?: ((error: unknown) => boolean) | undefined;
  /**
   * Delays for further attempts after `attempts` is used up. For each delay, the message waits in the topic `retry.GROUP.DELAY`,
   * and then gets one more attempt. Later messages with the same key don't wait for it, so they may be handled out of order.
   * Default: none.
   */
  readonly delaysMs?: readonly number[] | undefined;
  /**
   * Returns the delay that an error requests, as with HTTP's `Retry-After`, or undefined. The whole run pauses for that long, and
   * the failure does not count as an attempt. Called before `when`.
   */
  readonly afterMs?: ((error: unknown) => number | undefined) | undefined;
  /**
   * Caps `afterMs` delays. Once a message has been failing for this long, errors with a delay count as attempts
   * too. Default 3,600,000.
   */
  readonly afterMaxMs?: number | undefined;
}
/** Rate limiting: how many messages a run may start. Retries count, and so does each message of a batch. */
interface RateLimitOptions {
  /** The most messages in any window of `perMs`. Also caps the batch size. */
  readonly max: number;
  /** The length of the rate limit's window. */
  readonly perMs: number;
}
/** When a run's circuit breaker opens, and how it finds out that an outage is over. Give either `check` or `outageMaxMs`. */
interface BreakerOptions {
  /** How many failures in a row open the circuit breaker. Default 5. */
  readonly failures?: number | undefined;
  /** The maximum wait between probes. The wait starts at 100 ms and doubles. Default 5,000. */
  readonly probeMaxMs?: number | undefined;
  /**
   * A health check of the handler's dependencies. The check fails if it throws, returns false or takes 10 s. By default there is
   * none, and the circuit breaker tests for recovery by running the handler on other messages.
   */
  readonly check?: ((context: {
    readonly signal: AbortSignal;
  }) => unknown) | undefined;
  /**
   * An alternative to `check`. Without a health check, a message that always fails can look like an outage that never ends. So
   * whenever no message has succeeded for this long, one message is treated as bad: its failures count until its attempts are
   * used up. No default.
   */
  readonly outageMaxMs?: number | undefined;
}
/** The options that all kinds of run share. */
interface HandlerOptions {
  /** How many attempts run at once. A message that waits for a retry does not count. Default 1. */
  readonly concurrency?: number | undefined;
  /** Aborts an attempt's `signal` after this long. Default: shortly before the consumer's `maxPollIntervalMs`; for `work`, none unless you change that. */
  readonly timeoutMs?: number | undefined;
  /** How often and when a failed message is tried again. Default: three attempts, without retry topics. */
  readonly retry?: RetryOptions | undefined;
  /** At most `max` messages start in any `perMs`, in this run. Default: no limit. */
  readonly rateLimit?: RateLimitOptions | undefined;
  /** A circuit breaker, which pauses the run while everything fails. Failures during such an outage use up no attempts. Default false. */
  readonly breaker?: false | BreakerOptions | undefined;
  /** How long a rebalance or `close` waits for unfinished messages. Default 25,000. */
  readonly drainMs?: number | undefined;
}
/** Options of `consumer.run`. */
interface RunOptions<Key, Value, Item = Message<Key, Value>> extends HandlerOptions, Omit<SubscribeOptions, 'commit' | 'autoCommit' | 'unfinished'> {
  /**
   * Which messages of a partition are handled sequentially, in offset order: all (`partition`, the default), those with equal
   * keys (`key`), those for which a function returns the same value, or `none`. A null key or a null result leaves the message
   * unordered.
   */
  readonly order?: 'partition' | 'key' | 'none' | ((message: Item) => string | number | null) | undefined;
  /**
   * What happens to a message when its retries are used up. `stop`, the default, ends the run and rejects `done`; the
   * message stays uncommitted.
   */
  readonly onFailure?: 'stop' | Disposal | undefined;
  /** How many messages a partition may run ahead of its first unfinished message. Default 10,000, or `concurrency` × `batchSize` if that is more. */
  readonly aheadMax?: number | undefined;
}
/** Options of `consumer.work`. */
interface WorkOptions extends HandlerOptions {
  /** What happens to a job when its retries are used up. Default `dead-letter`. */
  readonly onFailure?: Disposal | undefined;
  /**
   * Where the group starts in a topic that it has never read. Default `earliest`. With `latest`, partitions that are added
   * later start at their beginning, and so do topics that are created while a worker runs.
   */
  readonly from?: 'earliest' | 'latest' | undefined;
  /** Whether the topics are listed from the highest priority to the lowest. A free slot then goes to the first that has a job. Default false. */
  readonly prioritized?: boolean | undefined;
  /** Aborting closes the run. */
  readonly signal?: AbortSignal | undefined;
}
/** Options of `consumer.runBatches`. */
interface RunBatchesOptions<Key, Value, Item = Message<Key, Value>> extends RunOptions<Key, Value, Item> {
  /** The most messages in one batch. Default 500. */
  readonly batchSize?: number | undefined;
  /** How long a batch that is not full waits for more messages. Default 100. */
  readonly batchWaitMs?: number | undefined;
}
/** Why a run is throttled. */
interface BrakeStatus {
  /** The cause, in order of precedence: an open circuit breaker, a delay from `retry.afterMs`, or the rate limit. */
  readonly reason: 'breaker' | 'retry-after' | 'rate-limit';
  /** How long this reason has applied so far. */
  readonly forMs: number;
  /** The message of the latest error that caused the throttling; null for the rate limit. */
  readonly error: string | null;
}
/** A key-value state store that survives crashes and rebalances. Create one with `store`. */
interface Store<Value, Input = Value> {
  readonly name: string;
  readonly serde: Serde<Value, Input>;
  /** How long a value lives after it is set, in event time; Infinity if values don't expire. */
  readonly ttlMs: number;
}
/** The result of one window. */
interface WindowResult<Sum> {
  /** Milliseconds since 1970. In a session, the time of its first record. */
  readonly start: number;
  /** The first millisecond after the window. In a session, the time of its last record. */
  readonly end: number;
  readonly value: Sum;
  /** Only in a correction: the earlier results that this one replaces. A session can replace several. */
  readonly replaces?: readonly WindowResult<Sum>[];
}
/** Options of a run's `query`. */
interface QueryOptions extends CallOptions {
  /** The key's partition. Default: the one that the default partitioner of Millrace and of Java chooses. */
  readonly partition?: number | undefined;
}
/** The result of a run's `query`: the key's committed value, or the member that has its partition. */
type QueryResult<Value> = {
  readonly isLocal: true;
  readonly value: Value | undefined;
  readonly partition?: undefined;
  readonly member?: undefined;
} | {
  readonly isLocal: false;
  readonly partition: number;
  /** The group member that owns the partition; null if no other member does. */
  readonly member: {
    readonly clientId: string;
    readonly groupInstanceId: string | null;
    readonly host: string;
  } | null;
};
/** The part of a run's `status()` about its state. It covers this member's partitions. */
interface StateStatus {
  /** The partitions whose state is being restored. `read` and `total` count offsets of the changelog topics. */
  readonly restoring: readonly {
    readonly partition: number;
    readonly read: number;
    readonly total: number;
  }[];
  /** The committed size of each store. The names of internal stores begin with an underscore. */
  readonly stores: readonly {
    readonly name: string;
    readonly keys: number;
    readonly bytes: number;
  }[];
  /** About how much memory the committed state takes. */
  readonly memoryBytes: number;
  /** The lowest event time among this member's partitions; null until at least one partition has an event time. */
  readonly eventTime: number | null;
  /** The committed count of records that came too late, since the application's start or reset. */
  readonly late: number;
}
/** Options of a run's `queryWindows`. */
interface WindowQueryOptions extends QueryOptions {
  /** An event time that the windows must contain. Default: now. */
  readonly time?: number | Date | undefined;
  /** The name of the window step. Required if the pipeline has several. */
  readonly step?: string | undefined;
}
/** The input partition of this member that has the lowest watermark, and what that watermark waits for. */
interface WatermarkStatus extends TopicPartition {
  /** Milliseconds since 1970, before any grace period; null while the partition has no watermark. */
  readonly time: number | null;
  /**
   * `backlog`: unread records. `producers`: the next record, or the idle timeout. `idle`: nothing, because the watermark follows
   * the clock. `writer`: the run that writes the topic. `transaction`: an open transaction.
   */
  readonly reason: 'backlog' | 'producers' | 'idle' | 'writer' | 'transaction';
  /** With the reason `writer`: that run's group, and its slowest input partition if that is known. */
  readonly writer: {
    readonly group: string;
    readonly input: TopicPartition | null;
  } | null;
}
/** The result of a run's `status()`. */
interface RunStatus {
  /** The messages that a handler is working on. */
  readonly running: number;
  /** The messages that were fetched, and wait for a concurrency slot, their key, a retry or their delay. */
  readonly waiting: number;
  /** How long the oldest running attempt has taken so far; 0 if none runs. */
  readonly oldestMs: number;
  /** How long commits have been blocked by a failing message or a failing transaction; 0 if they are not blocked. */
  readonly failingMs: number;
  /** Whether messages, timers or buffered records run one at a time, to find one that kills the process. */
  readonly isSearching: boolean;
  /** The number of abandoned attempts that are still running. They ignored their signal after `timeoutMs` and count as failed. */
  readonly leftBehind: number;
  /** Why the run is throttled: its circuit breaker, a retry-after delay or its rate limit; otherwise null. */
  readonly brake: BrakeStatus | null;
  /**
   * The number of unfinished messages in this member's partitions, including those of retry topics. A message whose output is not
   * committed yet counts as unfinished. Null if the number is currently unknown. For `work`, it covers the whole share group and its stored retries, as
   * of an earlier call: each call fetches it in the background, at most every 5 s.
   */
  readonly lag: number | null;
  /** The messages that a handler has finished since the start. */
  readonly handled: number;
  /** The attempts that have failed. */
  readonly failed: number;
  /** The messages that went to a retry topic. For `work`, the retries and postponed jobs that were stored. */
  readonly delayed: number;
  readonly deadLettered: number;
  readonly skipped: number;
  /** The status of the run's stores, restores, event time and late records; absent for a stateless run. */
  readonly keyedState?: StateStatus;
  /** What holds event time back; null while the member has no partition. Absent for `run` and `runBatches`. */
  readonly watermark?: WatermarkStatus | null;
  /** The state of the group member, as `subscribe` reports it; null before the run begins to join. */
  readonly member: GroupReaderStatus | null;
}
/**
 * A run begins at once, and goes on until it is closed, its consumer is closed, or it fails.
 *
 * @example
 * ```ts
 * await using billing = consumer.run(orders, ({ value }) => charge(value), { concurrency: 64, order: 'key' })
 * await billing.done
 * ```
 */
export declare class Run implements AsyncDisposable {
  #private;
  /**
   * Resolves when the run has been closed. Rejects when it has stopped by itself: with a `HandlerError` if a message failed
   * and was not skipped or dead-lettered, or with the error that would end a loop of `subscribe`. If nothing handles this
   * rejection, Node ends the process.
   */
  get done(): Promise<void>;
  /**
   * Resolves when the run has started: the retry and dead-letter topics exist, and the member has its first partitions and has
   * restored their state. With `from: 'latest'`, every message written to those partitions afterwards is delivered. Also resolves if
   * the run is closed before it has started.
   *
   * If the start fails, it rejects with the same error as `done`. You then don't need to catch the rejection of `done` as well.
   */
  get ready(): Promise<void>;
  /** The partitions that this member has at the moment, including those of retry topics. */
  get partitions(): readonly TopicPartition[];
  /** The run's state, for a health check. Waits for no request, and can be sent as JSON. */
  status(): RunStatus;
  /**
   * Looks up a key's committed value in one of the transform's stores. If another member owns the key's partition, the result
   * names that member instead. Waits if this member is still restoring the partition.
   *
   * @param store a store, or the name of a pipeline's aggregate without a window
   * @param key the key in the form that you would pass to a producer of the first input topic, or its serialized bytes
   * @throws ConfigError; SerdeError; TimeoutError
   * @example const found = await run.query(balances, 'ada')
   */
  query<Value = unknown>(store: Store<Value, never> | string, key: unknown, options?: QueryOptions): Promise<QueryResult<Value>>;
  /**
   * Like `query`, but returns the committed aggregates of a key's open windows, the earliest first. Only hopping windows give more
   * than one.
   *
   * @throws ConfigError; SerdeError; TimeoutError
   * @example const found = await run.queryWindows<number>('acme')
   */
  queryWindows<Sum = unknown>(key: unknown, options?: WindowQueryOptions): Promise<QueryResult<WindowResult<Sum>[]>>;
  /** Stops starting attempts, except those needed to drain a revoked partition. The member keeps its partitions.
   * A worker leaves the jobs that are not running to other workers. */
  pause(): void;
  /** Undoes `pause`. */
  resume(): void;
  /**
   * Finishes the messages that are running. Then commits and leaves the group, so that
   * the next member repeats nothing that is finished. After `drainMs` it aborts the signals and leaves anyway, but the last commit always
   * gets 5 s. Never rejects: `done` has the error. Don't await it in a handler, because it waits for that handler.
   */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
  /** @internal Whether the caller is inside a rebalance callback. Awaiting the close there would deadlock. */
  static isInCallback(run: Run): boolean;
  /** @internal For tests: whether the run holds no job and no order key. */
  static isAtRest(run: Run): boolean;
  /** @internal Closes the run. Unlike `close`, waits for the run to end even when called inside a rebalance callback. */
  static end(run: Run): Promise<void>;
}
/** Collects the records of one attempt. They are written only if the attempt succeeds. */
interface Output {
  /**
   * Encodes and copies the record at once.
   * @throws SerdeError; MillraceError `OUTPUT_ENDED` after the handler has returned or thrown
   */
  send<Key, Value, Named = never>(topic: TopicName<Named> | Topic<unknown, unknown, Key, Value>, record: RecordFor<Named, Key, Value>): void;
}
interface OutputOptions {
  /** How often a transaction writes the output and the offsets. It replaces the consumer's own interval. Default 100. */
  readonly commitIntervalMs?: number | undefined;
  /**
   * The transaction timeout. After a crash, the open transaction blocks readers of the output and the partitions' next owner for
   * up to this long. Default 10,000.
   */
  readonly transactionTimeoutMs?: number | undefined;
  /** The memory limit for uncommitted output and its input messages. At the limit, handling pauses. Default 16,777,216. */
  readonly outputBytesMax?: number | undefined;
  /** How the output is compressed, as for a producer. Default `none`. */
  readonly compression?: Compression | undefined;
  /** Chooses the partition of an output record, as for a producer. */
  readonly partitioner?: PartitionerOption | undefined;
  /**
   * Whether sending output to a missing topic creates that topic. The brokers must allow auto-creation too. Without
   * auto-creation, commits wait until the topic exists. Default true.
   */
  readonly allowAutoTopicCreation?: boolean | undefined;
}
/** Reads and writes the current key's values in the stores. Changes take effect only if the attempt succeeds. */
interface KeyState {
  /** Returns a copy of the key's value, or undefined if there is none. Call `set` to save changes to the copy. */
  get<Value>(store: Store<Value, never>): Value | undefined;
  /** @throws SerdeError; MillraceError `STATE_TOO_LARGE` */
  set<Input>(store: Store<unknown, Input>, value: NoInfer<Input>): void;
  /** Does nothing if the key has no value. */
  delete(store: Store<unknown, never>): void;
}
/** Sets and cancels the current key's timers. Changes take effect only if the attempt succeeds. */
interface KeyTimers {
  /** Replaces the key's timer of this name. Times are milliseconds since 1970. A key may have 1,000 timers. */
  set(name: string, at: {
    readonly eventTime: number | Date;
  } | {
    readonly clockTime: number | Date;
  }): void;
  /** Does nothing if the key has no timer of this name. */
  cancel(name: string): void;
}
/** The third argument of a transform's handler and of `onTimer`. */
interface StateAttempt extends Attempt {
  /** The current key's values in the stores. Requires the `stores` option. */
  readonly state: KeyState;
  /** The current key's timers. Requires the `onTimer` option. */
  readonly timers: KeyTimers;
  /** The message's event time, or the time for which the timer was set. */
  readonly time: number;
}
/** A timer that is due. */
interface Timer<Key> {
  readonly key: Key;
  readonly name: string;
}
/** The options for event time and state. `stateBytesMax` and `stateDirectory` need state. */
interface StateOptions<Item> {
  /** A message's event time, in milliseconds since 1970. Default: the time that an upstream run gave it, or else its timestamp. */
  readonly time?: ((message: Item) => number | Date) | undefined;
  /**
   * Once producers have written nothing to a partition for this long, its watermark follows the wall clock, staying `idleMs` behind
   * it. With Infinity, only records advance it. The silence of an upstream run never counts. Default 10,000.
   */
  readonly idleMs?: number | undefined;
  /**
   * A record that is further ahead of the clock is reported as late, except by a transform, which handles it. In a run with state, it
   * fails instead if you set this option or `onFailure`. With Infinity, every event time advances the watermark. Default 3,600,000.
   */
  readonly futureMaxMs?: number | undefined;
  /**
   * The timestamp of output records that have none. With `event-time`, Apache Kafka's retention can delete the output
   * of a replay at once. Default `write-time`.
   */
  readonly timestamps?: 'write-time' | 'event-time' | undefined;
  /** Whether output records get the header `millrace.time`. Without it, later runs treat them like a producer's. Default true. */
  readonly timeHeader?: boolean | undefined;
  /** The topics that handlers write. Their readers then wait for this run even before its first record. Default: none. */
  readonly outputs?: readonly (string | {
    readonly name: string;
  })[] | undefined;
  /** Memory for committed state; beyond it, state moves to disk. Default 10,485,760. */
  readonly stateBytesMax?: number | undefined;
  /** The directory for state on disk, which is only a cache. Default: a subdirectory of the system's temporary directory. */
  readonly stateDirectory?: string | undefined;
}
/** The options that give a transform state. */
interface KeyedStateOptions<Key, Item> extends StateOptions<Item> {
  /** The stores that the handlers use; at most 16. */
  readonly stores?: readonly Store<unknown, never>[] | undefined;
  /**
   * Called for each due timer, in order with the messages of its key. If it keeps failing, the run stops,
   * whatever `onFailure` says.
   */
  readonly onTimer?: ((timer: Timer<Key>, output: Output, attempt: StateAttempt) => unknown) | undefined;
}
/** The options that `aggregate` and `join` share. */
interface WindowedOptions<Item> extends StateOptions<Item>, OutputOptions, Pick<RunOptions<unknown, unknown>, 'from' | 'signal' | 'onFailure' | 'retry' | 'timeoutMs' | 'drainMs' | 'onAssigned' | 'onRevoked' | 'onLost'> {
  /** Called for each late record. Its output is written exactly once. Default: write the record to `store.GROUP._late`. */
  readonly onLate?: ((message: Item, output: Output, attempt: Attempt) => unknown) | undefined;
}
interface WindowLateness {
  /** The grace period: how long after its end, in event time, a window waits for records before its result. Default 1,000. */
  readonly graceMs?: number | undefined;
  /** For this long after the grace period, a record still updates its window, and causes a correction. Default 0. */
  readonly allowedLatenessMs?: number | undefined;
}
/** Tumbling windows of a fixed size, aligned to 1970. If `advanceMs` is less than `sizeMs`, they are hopping windows, which overlap. */
interface TimeWindows extends WindowLateness {
  readonly sizeMs: number;
  /** The distance between the starts of two windows. Default: `sizeMs`. */
  readonly advanceMs?: number | undefined;
}
/** Session windows: a key's records belong to one session as long as they are at most `gapMs` apart. */
interface SessionWindows extends WindowLateness {
  readonly gapMs: number;
}
/** Calendar windows, which follow daylight saving time. */
interface CalendarWindow extends WindowLateness {
  /** The length of each window. */
  readonly calendar: 'day' | 'week' | 'month';
  /** An IANA time zone, such as `Europe/Berlin`. Default `UTC`. */
  readonly timeZone?: string | undefined;
  /** The first day of a week. Default `monday`. */
  readonly weekStart?: 'monday' | 'tuesday' | 'wednesday' | 'thursday' | 'friday' | 'saturday' | 'sunday' | undefined;
}
/** How records are aggregated in windows. */
interface Aggregation<Item, Sum> {
  /** `{ sizeMs }`, `{ sizeMs, advanceMs }`, `{ gapMs }` or `{ calendar, timeZone }`, each with optional `graceMs` and `allowedLatenessMs`. */
  readonly window: TimeWindows | SessionWindows | CalendarWindow;
  /** Returns the aggregate of no records. */
  readonly initial: () => Sum;
  /** Returns the aggregate with the record added. It may change and return `sum`. */
  readonly add: (sum: Sum, message: Item) => NoInfer<Sum>;
  /** Merges the aggregates of two sessions. Required for session windows. */
  readonly merge?: ((earlier: Sum, later: Sum) => NoInfer<Sum>) | undefined;
  /** How aggregates are stored. Default: JSON that also keeps Date, Set, Map, bigint and bytes. */
  readonly serde?: Serde<NoInfer<Sum>> | JsonSerde<NoInfer<Sum>> | undefined;
  /** `final`, the default: one result when a window closes. `updates`: one for each record. */
  readonly emit?: 'final' | 'updates' | undefined;
  /**
   * If true, `add` changes the aggregate itself instead of a copy, which is faster for a large one. You promise that `add` has no
   * side effects, shares no object of the aggregate with the program or with another part of it, and returns what the serde gives
   * back unchanged. Default false.
   */
  readonly inPlace?: boolean | undefined;
}
/** Options of `consumer.aggregate`. */
interface AggregateOptions<Key, Value, Sum> extends WindowedOptions<Message<Key, Value>>, Aggregation<Message<Key, Value>, Sum> {
  /** The key to group by. Records then pass through a repartition topic. Default: the record's key. */
  readonly by?: ((message: Message<Key, Value>) => string) | undefined;
  /** The output topic. Results have the key that they were grouped by. With a topic name, values are written as JSON. */
  readonly to: string | Topic<unknown, unknown, never, WindowResult<NoInfer<Sum>>>;
}
/** A side of a join: a typed topic, or a name. */
type JoinedTopic = string | ConsumedTopic<unknown, unknown>;
type JoinedMessage<Side> = Side extends string ? Message<Buffer | null, Buffer | null> : MessageOf<Side>;
/** Options of `consumer.join`. `Left` and `Right` are the messages of its topics. */
interface JoinOptions<Left extends {
  readonly value: unknown;
}, Right extends {
  readonly value: unknown;
}, Result, Kind = 'inner'> extends WindowedOptions<Left | Right> {
  /** Two records with the same key are a pair if their times are at most this far apart. */
  readonly withinMs: number;
  /** The grace period: how long a record's join window stays open after `withinMs`. Default 1,000. */
  readonly graceMs?: number | undefined;
  /** The join type. A `left` join combines an unmatched left record with null when its window closes. Default `inner`. */
  readonly kind?: Kind | undefined;
  /** Makes the result from the values of a pair. */
  readonly combine: (left: Left['value'], right: Kind extends 'left' ? Right['value'] | null : Right['value']) => NoInfer<Result>;
  /** The output topic. Results have the pair's key. With a topic name, values are written as JSON. */
  readonly to: string | Topic<unknown, unknown, never, Result>;
}
/** Handles one message and sends results to `output`. The attempt fails if the function throws or rejects. */
type TransformHandler<Key, Value, Item = Message<Key, Value>> = (message: Item, output: Output, attempt: Attempt) => unknown;
/** A transform's handler that may use `state` and `timers`. */
type StateHandler<Key, Value, Item = Message<Key, Value>> = (message: Item, output: Output, attempt: StateAttempt) => unknown;
/** Options of `consumer.transform`. */
interface TransformOptions<Key, Value, Item = Message<Key, Value>> extends RunOptions<Key, Value, Item>, OutputOptions, KeyedStateOptions<Key, Item> {}
/** A record in a pipeline. */
interface StreamRecord<Key, Value> {
  readonly key: Key;
  readonly value: Value;
  /** The event time, in milliseconds since 1970. */
  readonly time: number;
  /** Identifies the record among those that reach this step, also after a crash. Use it as the key of an idempotent side effect. */
  readonly id: string;
  /** The source record's first header with this name, as text. The results of windows, joins and timers have no headers. */
  readonly header: (name: string) => string | null | undefined;
}
/** A record that a pipeline could not count. */
interface LateRecord extends StreamRecord<unknown, unknown> {
  /** The name of the step. Empty for the reason `future`. */
  readonly step: string;
  /**
   * `late`: its window has closed. `future`: its time is beyond `futureMaxMs`. `no-row`: a table had no row for it. `failed`: it
   * kept failing after the step had buffered it, and `onFailure` is not `stop`. `removed`: a deploy has removed
   * the `keyBy` in which it waited, or the step that had buffered it together with the steps around that one.
   */
  readonly reason: 'late' | 'future' | 'no-row' | 'failed' | 'removed';
}
/** Options of `consumer.pipeline`. */
interface PipelineOptions extends Omit<WindowedOptions<unknown>, 'time' | 'onLate'> {
  /** How many partitions may wait for an asynchronous step at once. Default 1, or 64 if a `map` has `concurrency`. */
  readonly concurrency?: number | undefined;
  /** The names of former steps whose open windows, timers and unmatched join records are deleted, with a warning. Default: none. */
  readonly removedSteps?: readonly string[] | undefined;
  /** Called for each record that can't be counted. Default: write the record to `store.GROUP._late`. */
  readonly onLate?: ((record: LateRecord, output: Output, attempt: Attempt) => unknown) | undefined;
}
/** Options of `stream`, and of a table. */
interface SourceOptions<Item> {
  /** A message's event time. Default: the time that an upstream run gave it, or else its timestamp. */
  readonly time?: ((message: Item) => number | Date) | undefined;
}
/** With `event-time`, records wait until the watermark has passed them. With `arrival`, partitions interleave in any order. */
type RecordOrder = 'event-time' | 'arrival';
/** Options of a stream's `keyBy`. */
interface KeyByOptions<Key, KeyInput = Key> {
  /** Encodes the new key. To join a topic, pass its key serde, such as `customers.key`. Default: the key is a string. */
  readonly serde: Serde<Key, KeyInput>;
}
/** Options of a stream's `map` with a name. */
interface MapOptions {
  /** How many calls may run at once in each partition. */
  readonly concurrency: number;
}
/** Options of a stream's `deduplicate`. */
interface DeduplicateOptions<Item> {
  /** Records with the same key and id are duplicates if their times are at most `withinMs` apart. */
  readonly id: (record: Item) => string | number | bigint;
  /** Also limits how old a record may be: one that is more than `withinMs` plus `graceMs` behind the watermark is late. */
  readonly withinMs: number;
  /** The grace period. Default 1,000. */
  readonly graceMs?: number | undefined;
  /** Decides which duplicate is the first. Default: `event-time` after `keyBy`, `merge` or `join`, and otherwise `arrival`. */
  readonly order?: RecordOrder | undefined;
}
/** Options of a stream's `aggregate`. */
interface StreamAggregateOptions<Item, Sum> extends Aggregation<Item, Sum> {
  /** Choose `event-time` if the result of `add` depends on the order of records. Default `arrival`. */
  readonly order?: RecordOrder | undefined;
}
/** Options of a stream's `aggregate` without a window. */
interface TotalOptions<Item, Sum> extends Pick<StreamAggregateOptions<Item, Sum>, 'initial' | 'add' | 'serde' | 'inPlace' | 'order'> {
  /** Leave it out. A key's total is kept until `add` returns null, and no record is late. */
  readonly window?: undefined;
  /** How long records wait for older ones, with the order `event-time`. Still older ones are added at once. Default 1,000. */
  readonly graceMs?: number | undefined;
}
/** Options of a stream's `join`. */
interface StreamJoinOptions<Left, Right, Result, Kind> extends Pick<JoinOptions<never, never, never, Kind>, 'withinMs' | 'graceMs' | 'kind'> {
  /** Makes the result from the values of a pair. */
  readonly combine: (left: Left, right: Kind extends 'left' ? Right | null : Right) => Result;
}
/** Options of a stream's `joinTable`. `time` gives the time from which a row is valid. */
interface TableJoinOptions<Value, RowMessage, Row, Result, Kind> extends SourceOptions<RowMessage> {
  /** Makes the result from the record's value, and the row that was valid at the record's time. */
  readonly combine: (value: Value, row: Kind extends 'left' ? Row | null : Row) => Result;
  /** A `left` join combines a record without a row with null. An `inner` join reports it like a late one. Default `inner`. */
  readonly kind?: Kind | undefined;
  /** How long a record waits, in event time, for rows that arrive out of order. Default 1,000. */
  readonly graceMs?: number | undefined;
  /**
   * While no rows arrive, records wait this long plus `graceMs` for them. A row that takes longer from its event time to the topic
   * misses those records. Default: the run's `idleMs`, but at most 10,000.
   */
  readonly idleMs?: number | undefined;
  /** How long a row is kept after it was replaced. A record that needs an older row is late. Default: 35 days. */
  readonly historyMs?: number | undefined;
}
/** The second argument of the handlers of a stream's `process`. */
interface ProcessContext<Result> extends Omit<StateAttempt, 'origin'> {
  /** Passes a copy of the value to the next step, with the current key and event time, when the handler has ended. */
  readonly emit: (value: Result) => void;
  /** Writes to other topics, exactly once. */
  readonly output: Output;
}
/** Options of a stream's `process`. */
interface ProcessOptions<Key, Value, Result> {
  /** The stores that the handlers use. A store belongs to one step. */
  readonly stores?: readonly Store<unknown, never>[] | undefined;
  /** Called for each record. It may be asynchronous. */
  readonly onRecord: (record: StreamRecord<Key, Value>, context: ProcessContext<Result>) => unknown;
  /** Called for each due timer, in order with the records of its key. If it keeps failing, the run stops. */
  readonly onTimer?: ((timer: Timer<Key>, context: ProcessContext<Result>) => unknown) | undefined;
  /** The order of a key's records. Default `event-time`. */
  readonly order?: RecordOrder | undefined;
  /** How long records wait for older ones, with the order `event-time`. Still older ones are handled at once. Default 1,000. */
  readonly graceMs?: number | undefined;
}
/** How many messages are scheduled for a topic, and whether they are sent in time. */
interface ScheduleStatus {
  /** The scheduled messages. A recurring schedule counts once. It is an estimate while `unread` is above 0. */
  readonly count: number;
  /** The calls, such as `schedule` and `cancelScheduled`, that no worker has read yet. Until the topic's first scheduler starts, only workers of this process count. */
  readonly unread: number;
  /** The earliest due time, in milliseconds since 1970; null if nothing is scheduled. */
  readonly nextDueAt: number | null;
  /** How long the earliest message is overdue, or 0. If thousands of calls are unread, the oldest counts as overdue too. */
  readonly overdueMs: number;
}
/** A message that is not sent yet, or a recurring schedule. */
interface ScheduledMessage {
  readonly id: string;
  /** When the message or the next occurrence is due, in milliseconds since 1970. */
  readonly dueAt: number;
  readonly cron: string | null;
  readonly timeZone: string | null;
  readonly everyMs: number | null;
  /** The principal that has last scheduled this id, such as `User:shop`. Null if it is unknown. */
  readonly owner: string | null;
  /** Why the due occurrence waits: its owner's schedules exceed their quota, the owner was deleted or has lost its ACLs, or the scheduler is behind. */
  readonly heldBy: 'quota' | 'user-deleted' | 'not-authorized' | 'backlog' | null;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly MessageHeader[];
}
/** Options of `ScheduledMessages.list`. */
interface ListScheduledOptions extends CallOptions {
  /** The most messages to return, up to 10,000. Default: 100. */
  readonly limit?: number | undefined;
  /** Lists only the message with this id. */
  readonly id?: string | undefined;
  /** Lists only the messages whose id begins like this. */
  readonly idPrefix?: string | undefined;
  /** Lists only the messages of this user, such as `shop` or `User:shop`. */
  readonly owner?: string | undefined;
  /** True lists only recurring schedules, and false only single messages. */
  readonly recurring?: boolean | undefined;
}
/** Options of `ScheduledMessages.cancelByOwner`. */
interface CancelByOwnerOptions extends CallOptions {
  /** Also cancels the user's single messages. Default: false. */
  readonly includeSingle?: boolean | undefined;
}
/** A topic's scheduled messages, to count, list, cancel and send early. Get it from `consumer.scheduled`. */
export declare class ScheduledMessages {
  #private;
  /** The topic that the messages are for. */
  readonly topic: string;
  /** Takes a few small requests, however many messages are scheduled. Works whether or not a worker is running. */
  status(options?: CallOptions): Promise<ScheduleStatus>;
  /** The messages that are due first, earliest first. Reads all scheduled messages to find them. @throws ConfigError */
  list(options?: ListScheduledOptions): Promise<ScheduledMessage[]>;
  /**
   * Makes a message due now, or adds one occurrence to a recurring schedule. It has no effect on a message that is sent, replaced or
   * cancelled meanwhile. Resolves when the request is stored; a scheduler then sends the message.
   *
   * @returns whether the id was scheduled @throws ConfigError; the errors of `producer.send`
   */
  sendNow(id: string, options?: CallOptions): Promise<boolean>;
  /**
   * Like `producer.cancelScheduled`, but looks the id up first. A message that is already due may still be sent.
   *
   * @returns whether the id was scheduled @throws ConfigError; the errors of `producer.send`
   */
  cancel(id: string, options?: CallOptions): Promise<boolean>;
  /**
   * Cancels all recurring schedules of a user, such as `shop` or `User:shop`. That includes one that another user registers again
   * during this call.
   *
   * @returns their ids @throws ConfigError; the errors of `producer.send`
   */
  cancelByOwner(owner: string, options?: CancelByOwnerOptions): Promise<string[]>;
}
/**
 * Declares a store: one value for each key, which a transform reads and changes through `state`. With `json()`, values may
 * also contain Date, Set, Map, bigint and bytes. With `ttlMs`, a value expires that long after it was set, in event time.
 *
 * @throws ConfigError
 * @example
 * ```ts
 * const balances = store('balances', json<number>())
 * consumer.transform(transfers, ({ value }, output, { state }) => {
 *   state.set(balances, (state.get(balances) ?? 0) + value.cents)
 * }, { stores: [balances] })
 * ```
 */
export declare function store<Value, Input = Value, Whole = unknown>(name: string, serde: (Serde<Value, Input> | JsonSerde<NoInfer<Value>>) & {
  readonly '~value'?: Whole;
}, options?: {
  readonly ttlMs?: number | undefined;
}): unknown extends Whole ? Store<Value, Input> : Store<Whole>;
/** A serde's `encode` is a method, which TypeScript would also accept if it took only some of the values. */
type SinkTopic<Key, Value> = Topic<unknown, unknown, Key, Value> & {
  readonly key: {
    readonly encode: (key: Key) => unknown;
  };
  readonly value: {
    readonly encode: (value: Value) => unknown;
  };
};
/**
 * Begins a pipeline with the records of a topic. Run it with `consumer.pipeline`.
 *
 * @example
 * ```ts
 * const counting = stream(clicks)
 *   .keyBy('by-page', ({ value }) => value.page)
 *   .aggregate('daily', { window: { calendar: 'day', timeZone: 'Europe/Berlin' }, initial: () => 0, add: (count) => count + 1 })
 *   .to('daily-clicks')
 * await consumer.pipeline(counting).done
 * ```
 */
export declare function stream<Key = Buffer | null, Value = Buffer | null>(topic: string | ConsumedTopic<Key, Value>, options?: SourceOptions<Message<NoInfer<Key>, NoInfer<Value>>>): Stream<Key, Value>;
/**
 * The steps of a pipeline so far. Each method returns a new stream, and a stream that is used several times branches. A step that has
 * state or a topic takes a name, under which these are stored: keep it when you change the pipeline.
 */
declare class Stream<Key, Value> {
  #private;
  /** Keeps the records for which `keeps` is true. It may be asynchronous. */
  filter<Kept extends Value>(keeps: (record: StreamRecord<Key, Value>) => record is StreamRecord<Key, Kept>): Stream<Key, Kept>;
  filter(keeps: (record: StreamRecord<Key, Value>) => boolean | Promise<boolean>): Stream<Key, Value>;
  /** Like `filter`, but `keeps` gets only the value, so that a condition such as `value.kind === 'bid'` narrows its type. */
  filterValues<Kept extends Value>(keeps: (value: Value) => value is Kept): Stream<Key, Kept>;
  filterValues(keeps: (value: Value) => boolean | Promise<boolean>): Stream<Key, Value>;
  /** Replaces each record's value. `valueOf` may be asynchronous. */
  map<Result>(valueOf: (record: StreamRecord<Key, Value>) => Result): Stream<Key, Awaited<Result>>;
  /** Calls `valueOf` for several records at once, and passes the results on in the records' order. `signal` aborts when a call's result is no longer wanted. */
  map<Result>(name: string, valueOf: (record: StreamRecord<Key, Value>, attempt: Pick<Attempt, 'signal'>) => Result, options: MapOptions): Stream<Key, Awaited<Result>>;
  /** Replaces each record by any number of records with the same key and time. */
  flatMap<Result>(valuesOf: (record: StreamRecord<Key, Value>) => readonly Result[] | Promise<readonly Result[]>): Stream<Key, Result>;
  /** Changes the key. Records pass through the repartition topic `store.GROUP._by-NAME`. */
  keyBy(name: string, keyOf: (record: StreamRecord<Key, Value>) => string): Stream<string, Value>;
  keyBy<NewKey, KeyInput = NewKey>(name: string, keyOf: (record: StreamRecord<Key, Value>) => NoInfer<KeyInput>, options: KeyByOptions<NewKey, KeyInput>): Stream<NewKey, Value>;
  /** Adds the records of another stream, which must be co-partitioned with this one. */
  merge<Other>(other: Stream<Key, Other>): Stream<Key, Value | Other>;
  /** Keeps only the first of a key's records with the same id. */
  deduplicate(name: string, options: DeduplicateOptions<StreamRecord<Key, Value>>): Stream<Key, Value>;
  /** Aggregates each key's records in tumbling, hopping, session or calendar windows. */
  aggregate<Sum, Window = undefined, Initial = unknown>(name: string, options: StreamAggregateOptions<StreamRecord<Key, Value>, Sum> & {
    readonly window?: Window;
    readonly initial?: Initial;
  }, ...skip: SkipOverloadIf<[Window, Initial], [undefined, object]>): Stream<Key, WindowResult<Sum>>;
  /** Without a window, replaces each record's value by the running total of its key. `run.query(name, key)` reads the latest. */
  aggregate<Sum, Window = unknown>(name: string, options: TotalOptions<StreamRecord<Key, Value>, Sum> & {
    readonly window?: Window;
  }, ...skip: SkipOverloadIf<Window, object>): Stream<Key, Sum>;
  /** Pairs the records of two co-partitioned streams that have the same key and are close in event time. */
  join<Other, Result, Kind extends 'inner' | 'left' = 'inner'>(name: string, other: Stream<Key, Other>, options: StreamJoinOptions<Value, Other, Result, Kind>): Stream<Key, Result>;
  /** Combines each record with the row that its key had in a topic at the record's event time. A null value deletes a row. */
  joinTable<Row, Result, Kind extends 'inner' | 'left' = 'inner'>(name: string, table: ConsumedTopic<Key, Row>, options: TableJoinOptions<Value, Message<Key, NonNullable<Row>>, NonNullable<Row>, Result, Kind>): Stream<Key, Result>;
  /** A step of your own, with state and timers for each key. `Result` is the type of the values that it emits. */
  process<Result = never>(name: string, options: ProcessOptions<Key, Value, Result>): Stream<Key, Result>;
  /** Writes each record to a topic, and passes it on. With a topic name, values are written as JSON. Null is a tombstone. */
  to(topic: string | SinkTopic<Key, Value> | SinkTopic<Key, Exclude<Value, null>>): Stream<Key, Value>;
}
/**
 * A job is `waiting` while it is due and no worker has it, and `active` while a worker holds its lock. A `delayed` job is scheduled,
 * or waits for its next attempt. A `failed` one is a dead letter. `unknown` means that the broker does not tell whether the job is
 * waiting, active or finished.
 */
type JobState = 'waiting' | 'active' | 'delayed' | 'failed' | 'unknown';
/** An unfinished or failed job of a queue. */
interface Job<Key = Buffer | null, Value = Buffer | null> {
  /** The same as the handler's `attempt.id`. A scheduled job that was never sent has its schedule id instead. */
  readonly id: string;
  readonly state: JobState;
  /** Reading it throws a `SerdeError` if it can't be decoded. */
  readonly key: Key;
  /** Reading it throws a `SerdeError` if it can't be decoded. */
  readonly value: Value;
  /** The bytes of key and value, also when they can't be decoded. */
  readonly raw: RawMessage;
  readonly headers: readonly MessageHeader[];
  /** The timestamp of the job's first record, in milliseconds since 1970. For a job that was never sent, its due time. */
  readonly timestamp: number;
  /** The failed attempts as of the job's last stored retry. A worker's own short retries since then are not known. */
  readonly failedAttempts: number;
  /** The error of the last of those attempts. */
  readonly lastError: {
    readonly name: string;
    readonly message: string;
  } | null;
  /** When a delayed job is due, in milliseconds since 1970; otherwise null. */
  readonly dueAt: number | null;
  /** Where a delayed job waits: the arguments for `consumer.scheduled(topic)` and its `sendNow(id)` or `cancel(id)`. Null for a wait of the worker's `delaysMs`. */
  readonly schedule: {
    readonly topic: string;
    readonly id: string;
    readonly isRecurring: boolean;
  } | null;
}
/** Options of `consumer.jobs`. */
interface JobsOptions {
  /** The workers' share group. Default: the consumer's `group`. */
  readonly group?: string | undefined;
}
/** How many jobs a queue has in each state. */
interface JobCounts {
  /**
   * The jobs and retries that are due, and that no worker has. It can be too high by the transaction markers and aborted records
   * in a partition's backlog: Millrace leaves out those in the first 256 KiB, and Apache Kafka none.
   */
  readonly waiting: number;
  /** The jobs that workers hold. It is null on Apache Kafka, where they count as waiting. */
  readonly active: number | null;
  /**
   * Scheduled jobs, and retries that are not due yet. While no worker runs, it is an estimate like `ScheduleStatus.count`.
   * If over 1,000 of the group's retries wait for `delaysMs`, this includes those of its other topics.
   */
  readonly delayed: number;
  /** The dead letters that wait for a redrive. If the group has over 1,000, this includes those of its other topics. */
  readonly failed: number;
}
/** Options of `Jobs.list`. */
interface ListJobsOptions extends CallOptions {
  readonly state: 'waiting' | 'active' | 'delayed';
  /** The most jobs to return, up to 10,000. Default: 100. */
  readonly limit?: number | undefined;
}
/**
 * The jobs of one topic and share group, to count, list and pause. Get it from `consumer.jobs`. A result is no atomic snapshot: a
 * job that changes its state during a call can be missed, or counted twice. If ACLs hide the topic's scheduled jobs, calls leave them
 * out, with a warning.
 *
 * @example
 * ```ts
 * const jobs = consumer.jobs(emails)
 * const { waiting, active, delayed, failed } = await jobs.counts()
 * for (const { id, value } of await jobs.list({ state: 'active' })) console.log(id, value)
 * ```
 */
export declare class Jobs<Key = Buffer | null, Value = Buffer | null> {
  #private;
  readonly topic: string;
  readonly group: string;
  /**
   * Lists the cluster's topics, and reads up to 1,000 dead letters and delayed retries each, but no waiting job. In a group that has
   * never run, all of the topic's records wait.
   */
  counts(options?: CallOptions): Promise<JobCounts>;
  /**
   * Lists waiting and active jobs in the order in which they, or their retries, entered the queue. That reads about `limit`
   * records of each partition. Lists delayed jobs by due time, which reads all of them.
   *
   * Apache Kafka tells only where a partition's first unfinished job is. There, `waiting` lists the jobs from
   * that one on, with the state `unknown`.
   *
   * @throws MillraceError `UNSUPPORTED_VERSION` if those brokers may have active jobs to list
   * @throws ConfigError for invalid options
   */
  list(options: ListJobsOptions): Promise<Job<Key, Value>[]>;
  /**
   * Finds a job by its `attempt.id` or by `TOPIC/PARTITION/OFFSET`, or a scheduled job that was not sent yet by its schedule id.
   * Unless the job is still in its first delivery, this reads the queue's unfinished retries and its dead letters.
   *
   * @returns null if there is no such job, or it is finished
   */
  get(id: string, options?: CallOptions): Promise<Job<Key, Value> | null>;
  /**
   * Stops all workers of the group from taking this topic's jobs and retries, until `resume`. Active jobs finish, and producers
   * can still add jobs. The pause is stored in the cluster, so it outlasts restarts.
   */
  pause(options?: CallOptions): Promise<void>;
  /** Ends a pause. It does nothing if the queue is not paused. */
  resume(options?: CallOptions): Promise<void>;
  /** Whether the whole queue is paused. A single worker's own `pause()` does not count. */
  isPaused(options?: CallOptions): Promise<boolean>;
}
/** Options of `consumer.runScheduler`. Those that you leave out come from the consumer's option `scheduler`. */
interface RunSchedulerOptions extends SchedulerOptions {
  /** Aborting closes the run. */
  readonly signal?: AbortSignal | undefined;
}
/** Delivers a table's changes to any number of async iterators. Each iterator buffers only the latest change per key. */
interface TableChange<Key, Value> {
  readonly key: Key;
  /** Undefined if the key was deleted, or if its value can't be decoded. */
  readonly value: Value | undefined;
  /** Why the key's new value can't be decoded. */
  readonly error?: Error;
}
/** A topic for a table. The key's input type is needed for lookups; the value's is not. */
type TableTopic<Key, Value, KeyInput> = Topic<Key, Value, KeyInput, never>;
/** Options of `consumer.table`. */
interface TableOptions {
  /** Aborting ends the table's updates, as `close` does. The table keeps its current contents. */
  readonly signal?: AbortSignal | undefined;
}
/**
 * Made for compacted topics, but works for all: a key's last record is its value, and a null value deletes the key.
 * During an outage the table keeps serving its last values. If its topic is recreated, it empties. After a permanent
 * error, such as a missing permission, updates stop and every lookup throws that error.
 *
 * @example
 * ```ts
 * await using prices = consumer.table(pricesTopic)
 * await prices.caughtUp
 * console.log(prices.get('BTC'), prices.size)
 * for await (const { key, value } of prices.changes()) console.log(key, value ?? 'deleted')
 * ```
 */
export declare class Table<Key, Value, KeyInput = Key> implements Iterable<[Key, Value]>, AsyncDisposable {
  #private;
  /** Resolves once the table holds everything that the topic had at the start; rejects if the topic can't be read. */
  readonly caughtUp: Promise<void>;
  /** Number of keys that have a value. */
  get size(): number;
  /** Errors of the keys with an undecodable last record. Iteration and `size` leave these keys out. */
  get errors(): readonly SerdeError[];
  /** @throws SerdeError as `get` does */
  has(key: KeyInput): boolean;
  /** The key's current value; undefined if it has none. @throws SerdeError while the key's last record can't be decoded */
  get(key: KeyInput): Value | undefined;
  /** The state of the table's updates, for a health check. Sends no request. */
  status(): ReaderStatus;
  /** The keys that have a value. */
  keys(): IterableIterator<Key>;
  /** The current value of each key. */
  values(): IterableIterator<Value>;
  [Symbol.iterator](): IterableIterator<[Key, Value]>;
  /**
   * Iterates over changes from now on. A slow loop gets only the latest value of each key that changed meanwhile. Ends
   * when the table is closed, and throws if the topic can no longer be read.
   */
  changes(): AsyncIterableIterator<TableChange<Key, Value>>;
  /** Stops updating the table. Its contents can still be read. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}
type TypedTopics<Key, Value> = ConsumedTopic<Key, Value> | TypedPattern<Key, Value>;
/** The topics of `read` and `work`: names, typed topics of one type, or several of different types. */
type NamedTopics<Key, Value, Topics, Named> = (Topics & SeveralTopics) | OneOrMore<TopicName<Named>> | OneOrMore<ConsumedTopic<Key, Value>>;
/** The topics of the calls that also take patterns. */
type SubscribedTopics<Key, Value, Topics, Named> = (Topics & SeveralTopics) | OneOrMore<TopicName<Named> | TopicPattern<Named>> | OneOrMore<TypedTopics<Key, Value>>;
/**
 * Reads partitions from positions that you choose, with `read` and `assign`. Or reads as a member of a group, with
 * `run` or `subscribe`, which commit the group's progress. Connects on first use.
 *
 * @example
 * ```ts
 * const flights = topic('flights', { key: string(), value: json(flightSchema) })
 * await using consumer = new Consumer({ bootstrap: '127.0.0.1:9092' })
 * for await (const { key, value } of consumer.read(flights, { from: 'earliest' })) console.log(key, value.delay)
 * ```
 */
export declare class Consumer {
  #private;
  /** @throws ConfigError for invalid options */
  constructor(options: ConsumerOptions);
  /** Connects to the cluster now instead of at the first message. */
  connect(options?: CallOptions): Promise<void>;
  /** Only for a call that gives the tuple of its topics as a type argument. */
  read<Topics extends SeveralTopics = never>(topics: NoInfer<Topics>, options: ReadOptions, ...skip: SkipOverloadIf<Topics, never>): Reader<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>, BatchOf<Topics[number]>>;
  /**
   * Reads all or some partitions of topics. Records are ordered within a partition, but not across partitions.
   *
   * @param topics one or several: typed topics, or names for keys and values of `Buffer | null`
   * @throws ConfigError for invalid options
   * @example
   * ```ts
   * const reader = consumer.read(flights, { from: new Map([[0, 4711], [1, 815]]) }) // offset by partition
   * await save(JSON.stringify(reader.positions))
   * consumer.read([flights, trips], { from: JSON.parse(await load()) })
   * ```
   */
  read<Key = Buffer | null, Value = Buffer | null, const Topics extends TopicList = [], Named = never>(topics: NamedTopics<Key, Value, Topics, Named>, options: ReadOptions): Reader<ReadKey<Topics, Named, Key>, ReadValue<Topics, Named, Value>, ReadMessage<Topics, Named, Key, Value>, ReadBatch<Topics, Named, Key, Value>>;
  /**
   * A topic as a table: the current value of every key, in memory, kept up to date until the table is closed.
   *
   * @example
   * ```ts
   * await using prices = consumer.table(pricesTopic)
   * await prices.caughtUp
   * console.log(prices.get('BTC'))
   * ```
   */
  table<Key, Value, KeyInput>(topic: TableTopic<Key, Value, KeyInput>, options?: TableOptions): Table<Key, Value, KeyInput>;
  /**
   * Reads partitions of any topics, each from its own position.
   *
   * @example
   * ```ts
   * const reader = consumer.assign([{ topic: 'flights', partition: 0, from: { offset: 4711 } }])
   * ```
   */
  assign(assignments: readonly Assignment[], options?: Pick<ReadOptions, 'missingTopic' | 'unfinished' | 'signal'>): Reader<Buffer | null, Buffer | null>;
  /** Only for a call that gives the tuple of its topics as a type argument. */
  subscribe<Topics extends SeveralTopics = never>(topics: NoInfer<Topics>, options?: SubscribeOptions, ...skip: SkipOverloadIf<Topics, never>): GroupReader<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>, BatchOf<Topics[number]>>;
  /**
   * Reads topics as a member of the consumer's `group`, sharing the partitions with the other members. Resumes at the
   * group's committed offsets, and commits what was processed. Waits for topics that don't exist yet.
   *
   * @param topics one or several: typed topics, or names and patterns for keys and values of `Buffer | null`
   * @throws ConfigError for invalid options
   * @example
   * ```ts
   * await using consumer = new Consumer({ bootstrap: '127.0.0.1:9092', group: 'billing' })
   * for await (const { key, value } of consumer.subscribe(flights)) await bill(key, value)
   * ```
   */
  subscribe<Key = Buffer | null, Value = Buffer | null, const Topics extends TopicList = [], Named = never>(topics: SubscribedTopics<Key, Value, Topics, Named>, options?: SubscribeOptions): GroupReader<ReadKey<Topics, Named, Key>, ReadValue<Topics, Named, Value>, ReadMessage<Topics, Named, Key, Value>, ReadBatch<Topics, Named, Key, Value>>;
  /** Only for a call that gives the tuple of its topics as a type argument. */
  run<Topics extends SeveralTopics = never>(topics: NoInfer<Topics>, handler: NoInfer<Handler<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>>, options?: NoInfer<RunOptions<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>>, ...skip: SkipOverloadIf<Topics, never>): Run;
  /**
   * Calls a handler for each message, as a member of the consumer's `group`. A message is committed when its handler has
   * returned and all earlier ones of its partition are finished. A handler that throws is retried, and after that
   * `onFailure` applies.
   *
   * @param topics as for `subscribe`
   * @throws ConfigError for invalid options
   * @example
   * ```ts
   * await using billing = consumer.run(orders, ({ value }, { signal }) => charge(value, { signal }), {
   *   concurrency: 64,
   *   order: 'key',
   *   retry: { attempts: 5, delaysMs: [60_000, 3_600_000] },
   *   onFailure: 'dead-letter',
   * })
   * await billing.done
   * ```
   */
  run<Key = Buffer | null, Value = Buffer | null, const Topics extends TopicList = [], Named = never>(topics: SubscribedTopics<Key, Value, Topics, Named>, handler: Handler<ReadKey<Topics, Named, Key>, ReadValue<Topics, Named, Value>, ReadMessage<Topics, Named, Key, Value>>, options?: RunOptions<ReadKey<Topics, Named, Key>, ReadValue<Topics, Named, Value>, ReadMessage<Topics, Named, Key, Value>>): Run;
  /** Only for a call that gives the tuple of its topics as a type argument. */
  work<Topics extends SeveralTopics = never>(topics: NoInfer<Topics>, handler: NoInfer<JobHandler<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>>, options?: WorkOptions, ...skip: SkipOverloadIf<Topics, never>): Run;
  /**
   * Calls a handler for each message of a job queue. The consumer's `group` is a share group (KIP-932): any number of workers take
   * messages from any partition, in no order, and acknowledge each one on its own. A job that keeps failing becomes a dead letter.
   * Needs Millrace, or Apache Kafka 4.2 or newer.
   *
   * @param topics one or several: typed topics, or names for keys and values of `Buffer | null`
   * @throws ConfigError for invalid options
   * @example
   * ```ts
   * await using mailer = consumer.work(emails, ({ value }, { signal }) => send(value, { signal }), { concurrency: 20 })
   * await mailer.done
   * ```
   */
  work<Key = Buffer | null, Value = Buffer | null, const Topics extends TopicList = [], Named = never>(topics: NamedTopics<Key, Value, Topics, Named>, handler: JobHandler<ReadKey<Topics, Named, Key>, ReadValue<Topics, Named, Value>, ReadMessage<Topics, Named, Key, Value>>, options?: WorkOptions): Run;
  /** Only for a call that gives the tuple of its topics as a type argument. */
  runBatches<Topics extends SeveralTopics = never>(topics: NoInfer<Topics>, handler: NoInfer<BatchHandler<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>>, options?: NoInfer<RunBatchesOptions<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>>, ...skip: SkipOverloadIf<Topics, never>): Run;
  /**
   * Like `run`, but the handler gets up to `batchSize` messages at a time. A batch that keeps failing is halved until
   * the bad message is isolated, so the handler sees the other messages more than once.
   *
   * @example consumer.runBatches(clicks, (messages) => insert(messages.map(({ value }) => value)), { batchSize: 1000 })
   */
  runBatches<Key = Buffer | null, Value = Buffer | null, const Topics extends TopicList = [], Named = never>(topics: SubscribedTopics<Key, Value, Topics, Named>, handler: BatchHandler<ReadKey<Topics, Named, Key>, ReadValue<Topics, Named, Value>, ReadMessage<Topics, Named, Key, Value>>, options?: RunBatchesOptions<ReadKey<Topics, Named, Key>, ReadValue<Topics, Named, Value>, ReadMessage<Topics, Named, Key, Value>>): Run;
  /** Only for a call that gives the tuple of its topics as a type argument. */
  transform<Topics extends SeveralTopics = never>(topics: NoInfer<Topics>, handler: NoInfer<StateHandler<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>>, options?: NoInfer<TransformOptions<KeyOf<Topics[number]>, ValueOf<Topics[number]>, MessageOf<Topics[number]>>>, ...skip: SkipOverloadIf<Topics, never>): Run;
  /**
   * Like `run`, but the handler sends records to `output`, and they are stored exactly once. Transactions commit each
   * message's output together with its offset. A failed attempt's output is dropped. The handler itself may be called more
   * than once for a message, so its other effects can repeat. Reads only committed records. With `stores` or `onTimer`, each
   * key has state and timers, which commit together with the output.
   *
   * @throws ConfigError for invalid options
   * @example
   * ```ts
   * await using billing = consumer.transform(orders, ({ key, value }, output) => {
   *   output.send(invoices, { key, value: invoiceFor(value) })
   * })
   * await billing.done
   * ```
   */
  transform<Key = Buffer | null, Value = Buffer | null, const Topics extends TopicList = [], Named = never>(topics: SubscribedTopics<Key, Value, Topics, Named>, handler: StateHandler<ReadKey<Topics, Named, Key>, ReadValue<Topics, Named, Value>, ReadMessage<Topics, Named, Key, Value>>, options?: TransformOptions<ReadKey<Topics, Named, Key>, ReadValue<Topics, Named, Value>, ReadMessage<Topics, Named, Key, Value>>): Run;
  /**
   * Aggregates a topic's records by key in tumbling, hopping or session windows of event time, and writes each result
   * exactly once.
   *
   * @throws ConfigError for invalid options
   * @example consumer.aggregate(clicks, { window: { sizeMs: 60_000 }, initial: () => 0, add: (count) => count + 1, to: counts })
   */
  aggregate<Sum, Key = Buffer | null, Value = Buffer | null>(topic: string | ConsumedTopic<Key, Value>, options: AggregateOptions<NoInfer<Key>, NoInfer<Value>, Sum>): Run;
  /**
   * A windowed stream-stream join: pairs the records of two topics that have the same key and are close in event time,
   * and writes each result exactly once. The topics need the same number of partitions, and the same partitioner.
   *
   * @throws ConfigError for invalid options
   * @example consumer.join(orders, payments, { withinMs: 900_000, combine: (order, payment) => ({ order, payment }), to: paid })
   */
  join<Left extends JoinedTopic, Right extends JoinedTopic, Result, Kind extends 'inner' | 'left' = 'inner'>(left: Left, right: Right, options: JoinOptions<JoinedMessage<Left>, JoinedMessage<Right>, Result, Kind>): Run;
  /**
   * Runs all steps of a `stream` in the consumer's `group`, and writes their results exactly once. If the stream branches, pass
   * the end of each branch in a list.
   *
   * @throws ConfigError for invalid steps or options
   * @example consumer.pipeline(stream(orders).filter(({ value }) => value.isPaid).to(paid))
   */
  pipeline<Key, Value>(steps: Stream<Key, Value> | readonly Stream<any, any>[], options?: PipelineOptions): Run;
  /**
   * Sends a topic's scheduled messages when they are due. Runs on that topic do so by themselves, so you need this only for a topic
   * that is read by loops or by other clients. It needs no `group`, and any number of processes may call it.
   *
   * @throws ConfigError for invalid options
   * @example await consumer.runScheduler('reminders').done
   */
  runScheduler(topic: string | {
    readonly name: string;
  }, options?: RunSchedulerOptions): Run;
  /** A topic's scheduled messages, to count, list, cancel and send early. */
  scheduled(topic: string | {
    readonly name: string;
  }): ScheduledMessages;
  /**
   * The jobs of a queue, to count, list and pause. It needs no worker.
   *
   * @throws ConfigError if neither the options nor the consumer name a group
   * @example const { waiting, active } = await consumer.jobs(emails, { group: 'mailer' }).counts()
   */
  jobs<Key = Buffer | null, Value = Buffer | null>(topic: string | ConsumedTopic<Key, Value>, options?: JobsOptions): Jobs<Key, Value>;
  /**
   * Runs `work` inside the span of a message or batch: spans that `work` starts become its children, and what `work` throws
   * marks it as failed. Without `tracing`, it only runs `work`.
   *
   * @example for await (const message of reader) await consumer.traced(message, () => bill(message.value))
   */
  traced<Result>(message: Processable, work: () => Result): Promise<Awaited<Result>>;
  /** A group's dead-letter queue, to count, list, read and redrive. Default: `dlq.<group>` of the consumer's `group`. */
  deadLetters(options?: DeadLettersOptions): DeadLetters;
  /** Sends the group's dead letters back for reprocessing. Short for `deadLetters({ topic }).redrive(options)`. */
  redrive({ topic, ...options }?: RedriveOptions & Pick<DeadLettersOptions, 'topic'>): Promise<RedriveResult>;
  /**
   * Ends all readers and runs, leaves groups, and closes the connections. If called from a rebalance callback, it starts closing
   * and returns at once.
   */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}
/** Declares why a node may refuse to start. docs/reference/errors.md is generated from the table. */
declare const STARTUP_ERROR_CODES: {
  ADDRESS_IN_USE: [string, string];
  ADDRESS_UNAVAILABLE: [string, string];
  CLUSTER_ID_MISMATCH: [string, string];
  CONFIG_INVALID: [string, string];
  CONFIG_UNREADABLE: [string, string];
  CONTROLLER_UNAVAILABLE: [string, string];
  DATA_FOLDER_DAMAGED: [string, string];
  DATA_FOLDER_FOREIGN: [string, string];
  DATA_FOLDER_IN_USE: [string, string];
  DATA_FOLDER_UNWRITABLE: [string, string];
  LISTENER_INSECURE: [string, string];
  METADATA_STALE: [string, string];
  NODE_ID_IN_USE: [string, string];
  REGISTRATION_REFUSED: [string, string];
};
/** Why a server does not start. docs/reference/errors.md lists the codes. */
type StartupErrorCode = keyof typeof STARTUP_ERROR_CODES;
/** A server can't start. `hint` says what to do. */
export declare class StartupError extends Error {
  static readonly [KIND] = "StartupError";
  readonly name = "StartupError";
  readonly code: StartupErrorCode;
  /** What to do next; null if the message already says it. */
  readonly hint: string | null;
  constructor(code: StartupErrorCode, message: string, hint?: string | null);
  static [Symbol.hasInstance](value: unknown): boolean;
}
type ProcessRole = 'broker' | 'controller';
/** A node that has started. */
interface RunningNode extends AsyncDisposable {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly roles: readonly ProcessRole[];
  /** Absolute path. */
  readonly dataDirectory: string;
  /** Where clients connect, as `host:port` with the port that was bound; null if the node is not a broker. */
  readonly bootstrap: string | null;
  /** Where this controller listens, as `host:port`; null if the node has no controller listener. */
  readonly controllerListener: string | null;
  /** Where the node serves HTTP, as `host:port`; null if it has no HTTP listener. */
  readonly httpListener: string | null;
  /** The URL of `httpListener`, with `http://` or `https://`. */
  readonly httpUrl: string | null;
  /** The URL of its schema registry; null without `schema.registry.listeners`. */
  readonly schemaRegistryUrl: string | null;
  /** Number of worker threads; 0 if everything runs on the main thread. */
  readonly shards: number;
  /**
   * Resolves with an error if the configured voters turn out to belong to another cluster. The caller should then close the node
   * and report the error. Otherwise the promise stays pending.
   */
  readonly refused: Promise<StartupError>;
  /**
   * Hands over leaderships, drains connections, flushes, and records a clean shutdown. It is safe to call again.
   * Rejects if a step hangs for `shutdown.stall.timeout.ms`. The data directory then stays locked until the process ends.
   */
  close(): Promise<void>;
}
/** The size and settings of a cluster to start. */
interface ClusterOptions {
  /** Number of controllers; 3 by default. Their ids are 101, 102, … */
  readonly controllers?: number;
  /** Number of brokers; 3 by default. Their ids are 1, 2, … */
  readonly brokers?: number;
  /** Parent of the nodes' data directories; it is kept after closing. Default: a temporary directory. */
  readonly data?: string;
  /** Settings for every node, with the keys of docs/reference/config.md. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>;
  /** Each broker serves the schema registry over HTTP, on a free port that it keeps over restarts. Default false. */
  readonly schemaRegistry?: boolean;
  /** Receives the log lines. By default nothing is logged. */
  readonly log?: Logger$1;
}
/** A broker or controller of a `RunningCluster`. */
interface ClusterNode {
  readonly id: number;
  readonly role: ProcessRole;
  /** The node's address as `host:port`. It stays the same across restarts. */
  readonly listen: string;
  /** The node's data directory. */
  readonly data: string;
  /** Null while the node is stopped. */
  readonly server: RunningNode | null;
}
/** The cluster that `startCluster` runs in this process. */
interface RunningCluster extends AsyncDisposable {
  /** Addresses of all brokers, comma-separated. */
  readonly bootstrap: string;
  /** The schema registry's URL on broker 1. Reading it throws without the option `schemaRegistry`. */
  readonly schemaRegistryUrl: string;
  /** All nodes, controllers first. */
  readonly nodes: readonly ClusterNode[];
  /** Stops a node gracefully, as SIGTERM does. Does nothing if it is not running. */
  stop(id: number): Promise<void>;
  /** Restarts a node with its data, or starts it if it is stopped. */
  restart(id: number): Promise<void>;
  /** Stops all nodes. */
  close(): Promise<void>;
}
/**
 * Starts a cluster; resolves when every broker serves.
 *
 * For tests, prefer `startCluster` of `@millrace/testkit`: it can also kill nodes, cut them off and wait for records.
 * Its options and defaults differ.
 *
 * @example
 * ```ts
 * await using cluster = await startCluster({ brokers: 3 })
 * const admin = new Admin({ bootstrap: cluster.bootstrap })
 * ```
 * @throws StartupError
 */
export declare function startCluster(options?: ClusterOptions): Promise<RunningCluster>;
/** A node that has the role of a broker. */
interface RunningServer extends RunningNode {
  readonly bootstrap: string;
}
type Settings = Readonly<Record<string, string | number | boolean>>;
/** Options of `startServer` and `startEmbeddedServer`. */
interface ServerOptions {
  /** Config keys and values (docs/reference/config.md). They override the file and the environment. */
  readonly settings?: Settings;
  readonly configFile?: string;
  /** Environment variables named MILLRACE_…; none when left out. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
  /** Serves the schema registry over HTTP at `schemaRegistryUrl`: a free port, unless `schema.registry.listeners` is set. */
  readonly schemaRegistry?: boolean;
  /** Receives the log lines. By default nothing is logged. */
  readonly log?: Logger$1;
}
/**
 * Starts a server in this process, with a broker's defaults. By default it is a single-node cluster; with
 * `process.roles` and `controller.quorum.voters` it joins a larger one.
 * @throws StartupError when it cannot start: configuration, data directory, address
 */
export declare function startServer(options: ServerOptions): Promise<RunningServer>;
/**
 * Starts a server for a test, on this thread and within milliseconds. Unless `log.dirs` is set, its data is in a
 * temporary directory that is removed when the server closes.
 *
 * @example
 * ```ts
 * await using server = await startEmbeddedServer()
 * const producer = new Producer({ bootstrap: server.bootstrap })
 * ```
 */
export declare function startEmbeddedServer<HasRegistry extends boolean | undefined = false>(options?: ServerOptions & {
  readonly schemaRegistry?: HasRegistry;
}): Promise<[HasRegistry] extends [true] ? RunningServer & {
  readonly schemaRegistryUrl: string;
} : RunningServer>;
export type { Acks, Acl, AclFilter, AclOperation, AclPatternType, AclPermission, AclResourceType, AggregateOptions, Assignment, AssignorName, Attempt, BatchAttempt, BatchHandler, BatchOf, BearerToken, BrakeStatus, BreakerOptions, BrokerDescription, BulkRecords, CallOptions, CancelByOwnerOptions, ClientEvent, ClientEventName, ClientIdentity, ClientOptions, ClientQuotas, ClusterDescription, ClusterNode, ClusterOptions, CommittedOffset, Compression, ConfigAlteration, ConfigDescription, ConfigEntry, ConfigResource, ConfigSource, ConfigType, ConsumerOptions, CorruptRange, CreateTopicsOptions, CreatedTopic, DeadLetter, DeadLettersOptions, DeleteRecordsTarget, DeletedRecords, DescribeClusterOptions, DescribeConfigsOptions, DiscardOptions, DiscardPlan, Disposal, ElectionOutcome, ElectionType, EnableDeadLettersOptions, EncodedField, Failure, FencedProducer, FoundOffset, GroupDescription, GroupListing, GroupMemberDescription, GroupOffset, GroupOffsetOptions, GroupOffsets, GroupOptions, GroupReaderStatus, Handler, HandlerOptions, HeaderEntry, HeaderValue, HeadersInput, HeldLetters, IsolationLevel, Job, JobAttempt, JobCounts, JobHandler, JobRetryOptions, JobState, JobsOptions, JoinOptions, JsonOf, JsonSerde, KeyState, KeyTimers, LateRecord, LetterCount, LetterEdit, LetterPlace, LetterSelection, ListJobsOptions, ListLettersOptions, ListScheduledOptions, ListTransactionsOptions, Logger, MessageHeader, MessageOf, MillraceErrorCode, MissingTopic, NewAcl, NewPartitions, NewTopic, NewVoter, NodeScrub, OffsetQuery, OffsetReset, OffsetSpec, OffsetTarget, OngoingReassignment, OpenTelemetryApi, Origin, Output, PartitionDescription, PartitionFunction, PartitionOffset, PartitionOffsets, PartitionReassignment, PartitionRef, PartitionRequest, PartitionerOption, PasswordLogin, PipeOptions, PipelineOptions, PlannedError, Position, ProcessContext, ProducerDescription, ProducerOptions, ProducerRecord, QueryOptions, QueryResult, QuorumDescription, QuorumEndpoint, QuorumReplica, QuotaAlteration, QuotaEntity, QuotaKey, RateLimitOptions, RawInput, RawMessage, RawTopic, ReadOptions, ReaderReset, ReaderStatus, ReaderWait, RecordFor, RecordResult, RedriveOptions, RedrivePlan, RedriveResult, ReplicaCompaction, ReplicaDescription, ReplicaDescriptions, RetryOptions, RunBatchesOptions, RunOptions, RunSchedulerOptions, RunStatus, RunningCluster, RunningNode, RunningServer, SaslOptions, ScheduleOptions, ScheduleResult, ScheduleStatus, ScheduledMessage, SchedulerOptions, SchemaInput, SchemaIssue, SchemaOutput, SchemaResult, ScramMechanism, ScramPassword, ScramUser, ScrubDescription, SendManyResult, Serde, ServerOptions, Sink, SinkFactory, StandardSchema, StartupErrorCode, StateAttempt, StateHandler, StateStatus, Store, StoredRange, Stream, StreamRecord, SubscribeOptions, TableChange, TableOptions, Timer, TlsOptions, TokenLogin, Topic, TopicDescription, TopicListing, TopicPartition, TopicRef, TopicSerdes, Transaction, TransactionDescription, TransactionListing, TransactionToAbort, TransformHandler, TransformOptions, TypedPattern, Unfinished, ValidateOptions, VoterKey, WatermarkStatus, WindowQueryOptions, WindowResult, WorkOptions };