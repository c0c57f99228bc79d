/**
 * What differs between operating systems and between JavaScript runtimes. Other modules ask for a capability by name,
 * and never test `process.platform` or read `/proc` themselves.
 *
 * Invariant: everything here has a result on a system without `/proc`, which may also be Linux in a sandbox.
 */
import { readdirSync, readFileSync } from 'node:fs'

interface WorkerdGlobal {
  readonly compatibilityFlags?: Readonly<Record<string, boolean>>
}

const isLinux = (): boolean => process.platform === 'linux'
const isWindows = (): boolean => process.platform === 'win32'
const isBun = (): boolean => 'bun' in process.versions
const isDeno = (): boolean => 'deno' in process.versions
/** The runtime of Cloudflare Workers. It imitates Node's `process.versions`, so only its globals tell them apart. */
const workerd = (): WorkerdGlobal | undefined => (globalThis as { Cloudflare?: WorkerdGlobal }).Cloudflare
const isWorkerd = (): boolean =>
  workerd() !== undefined && globalThis.navigator?.userAgent === 'Cloudflare-Workers'
const isNode = (): boolean => !isBun() && !isDeno() && !isWorkerd()

export const platform = {
  /** The platform suffix of native binaries, such as `linux-x64`. */
  get binaryTarget(): string {
    return `${process.platform}-${process.arch}`
  },

  /* -------------------------------------------------------------- runtimes */

  /** The runtime's name and version for messages, such as `Bun 1.5.0`. */
  get runtime(): string {
    if (isWorkerd()) return 'Cloudflare Workers'
    const name = isBun() ? 'Bun' : isDeno() ? 'Deno' : 'Node'
    return `${name} ${process.versions[name.toLowerCase()]}`
  },
  /** Whether sockets have Node's undocumented handles. Bun and Deno have fields of the same names that behave differently. */
  get hasSocketHandles(): boolean {
    return isNode()
  },
  /** Whether `performance.now()` counts from the start of the process in every thread, and not from the thread's own start. */
  get threadsShareClock(): boolean {
    return isNode()
  },
  /** Whether the test runner's fake timers also affect a reference to `performance.now` that was saved earlier. */
  get fakesCapturedClocks(): boolean {
    return isBun()
  },
  /** Whether `mock.timers` of `node:test` also affects a reference to `setTimeout` that was saved earlier. */
  get fakesCapturedTimers(): boolean {
    return isDeno()
  },
  /** Whether `port.on('message')` visits every byte of a message. Deno does, in search of ports, at about 3 MB/s. */
  get scansThreadMessages(): boolean {
    return isDeno()
  },
  /** Whether sockets and timers belong to the HTTP request that created them, and end with it. */
  get tiesIoToRequests(): boolean {
    return isWorkerd()
  },
  /** Whether the result of `AsyncLocalStorage.snapshot()` throws in another request. That depends on the compatibility date. */
  get tiesSnapshotsToRequests(): boolean {
    return workerd()?.compatibilityFlags?.['bind_asynclocalstorage_snapshot_to_request'] === true
  },
  /** Whether `AsyncLocalStorage` has the experimental methods `enterWith` and `disable`. */
  get hasFullAsyncLocalStorage(): boolean {
    return !isWorkerd()
  },
  /** Whether a program can start threads, and keep files. */
  get hasThreadsAndFiles(): boolean {
    return !isWorkerd()
  },
  /**
   * Whether a client can configure TLS. Cloudflare Workers check the certificate against the host name and their own CAs. They
   * ignore most options without an error, and hide the certificate.
   */
  get appliesTlsOptions(): boolean {
    return !isWorkerd()
  },
  /** Whether the error of a failed TLS handshake has a code that names the cause. */
  get explainsTlsFailures(): boolean {
    return !isWorkerd()
  },
  /** Whether TLS applies revocation lists. Deno ignores them without an error. */
  get checksRevocations(): boolean {
    return !isDeno()
  },
  /** Whether a list of cipher suites has any effect. Deno ignores it without an error. */
  get appliesCipherLists(): boolean {
    return !isDeno()
  },
  /** Whether TLS uses only the listed cipher suites. Bun's library has fixed suites for TLS 1.3. */
  get restrictsCiphers(): boolean {
    return isNode()
  },
  /** Whether the event loop measures its idle time. Bun reports a constant. */
  get measuresIdleTime(): boolean {
    return isNode()
  },
  /** Whether `worker.cpuUsage()` responds while the worker is busy. Node has it from 22.19 on. */
  get measuresThreadCpu(): boolean {
    return isNode() && 'cpuUsage' in process.getBuiltinModule('node:worker_threads').Worker.prototype
  },
  /** Whether the heap has a fixed limit. What Bun reports as the limit grows with the heap. */
  get limitsHeap(): boolean {
    return !isBun()
  },
  /** Whether a program can run pending promise continuations and watch all asynchronous resources, as virtual time needs. */
  get controlsEventLoop(): boolean {
    return isNode()
  },

  /* -------------------------------------------------------------- files */

  /** Whether fsync works on a read-only descriptor. Windows needs write access, even for a directory. */
  get syncsReadOnlyFiles(): boolean {
    return !isWindows()
  },
  /** Whether an open file can block deleting or renaming that file or one of its parent directories. */
  get openFilesBlockNames(): boolean {
    return isWindows()
  },
  /** The flags that make `open` lock the file, or fail at once. Node exports no names for them. Null on Linux. */
  get exclusiveOpenFlags(): number | null {
    // libuv's UV_FS_O_EXLOCK
    if (isWindows()) return 0x1000_0000
    // O_EXLOCK | O_NONBLOCK
    return process.platform === 'darwin' ? 0x20 | 0x4 : null
  },
  /** Whether a socket can read a named pipe, and waits for its first writer instead of seeing its end. */
  get pollsNamedPipes(): boolean {
    return isLinux() && isNode()
  },
  /** Whether a file's mode tells which users may read it. */
  get hasFileModes(): boolean {
    return !isWindows()
  },

  /* -------------------------------------------------------------- sockets */

  /** Whether a port can be bound on one address while another process listens on it on all addresses. */
  get shadowsWildcardListeners(): boolean {
    return !isLinux()
  },
  /** Whether several sockets can be bound to one port, so that threads can share its connections. */
  get sharesPorts(): boolean {
    return isLinux()
  },

  /* -------------------------------------------------------------- processes */

  /** Windows only imitates signals: SIGINT for Ctrl-C, SIGBREAK for Ctrl-Break, and SIGHUP when the console closes. */
  get hasSignals(): boolean {
    return !isWindows()
  },
  /** Whether `nice` slows only the calling thread. On macOS it slows the whole process, and Windows rejects its values. */
  get hasThreadNiceness(): boolean {
    return isLinux()
  },
  /** Whether users type their commands into a shell like `sh`. */
  get hasPosixShell(): boolean {
    return !isWindows()
  },
}

/** Options for `rm` of a temporary directory. On Windows, a virus scanner may hold a new file open for a moment. */
export const REMOVE_TREE = { recursive: true, force: true, maxRetries: 5 } as const

/** macOS and Windows allow a process about this many open files. */
const OPEN_FILES_FALLBACK = 8192
/** Linux counts in hundredths of a second on every architecture that Node supports. */
const TICKS_PER_SECOND = 100

/**
 * How many files and sockets this process may have open at once. Node raises the soft limit to the hard limit at start.
 * Only the operator can raise the hard limit (`ulimit -Hn`, `LimitNOFILE=`, `docker run --ulimit nofile=`).
 */
export function openFilesMax(): number {
  return Number(
    /^Max open files +(\d+)/m.exec(readKernelFile('/proc/self/limits'))?.[1] ?? OPEN_FILES_FALLBACK,
  )
}

/** @returns null if the operating system doesn't report the count */
export function openFileCount(): number | null {
  return tryOnLinux(() => readdirSync('/proc/self/fd').length)
}

/** An id that changes with every boot of the machine. Empty if the operating system has none. */
export function bootId(): string {
  return readKernelFile('/proc/sys/kernel/random/boot_id').trim()
}

interface ProcessStatus {
  /** Clock ticks between the boot and the start of the process. */
  readonly startTime: string
  readonly cpuSeconds: { readonly user: number; readonly system: number }
}

/** @returns null if the process has ended, or if `/proc` is unavailable */
export function processStatus(pid: number): ProcessStatus | null {
  const stat = readKernelFile(`/proc/${pid}/stat`)
  // The second field, the command, may itself contain spaces and brackets. The third is the state: Z and X are zombies.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  if (fields[19] === undefined || fields[0] === 'Z' || fields[0] === 'X') return null
  return {
    startTime: fields[19],
    cpuSeconds: {
      user: Number(fields[11]) / TICKS_PER_SECOND,
      system: Number(fields[12]) / TICKS_PER_SECOND,
    },
  }
}

type ReadFile = (path: string) => string

/**
 * Returns the lowest CPU limit of this process's cgroup and its parents, in cores. Node fails to detect this limit on some
 * systems with cgroup v1.
 */
export function cpuQuota(read: ReadFile = readKernelFile): number {
  return lowestCgroupLimit('cpu', read, (dir, isVersion2) => {
    const [quota, period] = isVersion2
      ? read(`${dir}cpu.max`).split(' ')
      : [read(`${dir}cpu.cfs_quota_us`), read(`${dir}cpu.cfs_period_us`)]
    return [Number(quota) / Number(period)]
  })
}

/**
 * Returns the lowest memory limit of this process's cgroup and its parents, in bytes. Node reads only the process's own cgroup.
 * `memory.high` counts as a limit, because the kernel throttles a process that exceeds it.
 */
export function memoryLimit(read: ReadFile = readKernelFile): number {
  return lowestCgroupLimit('memory', read, (dir, isVersion2) => {
    if (isVersion2) return [Number(read(`${dir}memory.max`)), Number(read(`${dir}memory.high`))]
    // This statistic includes the parents that a container can't see.
    const inherited = /^hierarchical_memory_limit (\d+)$/m.exec(read(`${dir}memory.stat`))?.[1]
    return [Number(read(`${dir}memory.limit_in_bytes`)), Number(inherited)]
  })
}

/**
 * Visits the cgroups from the root down to this process's own. The root counts too: in a container, `/proc/self/cgroup` may show
 * the host's path, although the container's own cgroup is mounted as the root.
 *
 * @param limitsOf returns a cgroup's limits; anything but a positive number means no limit
 */
function lowestCgroupLimit(
  controller: 'cpu' | 'memory',
  read: ReadFile,
  limitsOf: (dir: string, isVersion2: boolean) => number[],
): number {
  let lowest = Infinity
  for (const [, controllers = '', path = ''] of read('/proc/self/cgroup').matchAll(/^\d+:([^:]*):(.*)$/gm)) {
    const isVersion2 = controllers === ''
    if (!isVersion2 && !controllers.split(',').includes(controller)) continue
    let dir = isVersion2 ? '/sys/fs/cgroup' : `/sys/fs/cgroup/${controller}`
    for (const part of path.split('/')) {
      dir += `${part}/`
      lowest = Math.min(lowest, ...limitsOf(dir, isVersion2).filter((limit) => limit > 0))
    }
  }
  return lowest
}

function readKernelFile(path: string): string {
  return tryOnLinux(() => readFileSync(path, 'utf8')) ?? ''
}

function tryOnLinux<Result>(read: () => Result): Result | null {
  if (!isLinux()) return null
  try {
    return read()
  } catch {
    // The process has ended, the file system is not mounted, or a sandbox hides it.
    return null
  }
}
