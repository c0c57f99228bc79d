/** A PostgreSQL server of a test's own, from Debian's package, on a free port and in a temporary folder. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { eventually } from './eventually.ts'
import { freePort } from './free-port.ts'
import { bequeath } from './last-will.ts'

export interface Postgres extends AsyncDisposable {
  /** On 127.0.0.1. The user `postgres` needs no password. */
  readonly port: number
  /** Sends the signal to the server and all its backends. */
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void
  /** Kills all its processes, and starts it again, with crash recovery. */
  crash(): Promise<void>
}

const NOBODY = 65_534

/** The folder of PostgreSQL's programs. If they are missing, warns about what goes untested and returns null. */
export function findPostgres(): string | null {
  const [initdb] = globSync('/usr/lib/postgresql/*/bin/initdb')
  if (initdb !== undefined) return dirname(initdb)
  console.warn('NOT TESTED: PostgreSQL is missing (Debian: apt-get install postgresql)')
  return null
}

/** @param fsync for benchmarks. Without it, the data still survives a crash of the processes */
export async function startPostgres(programs: string, { fsync = false } = {}): Promise<Postgres> {
  const { folder, options, remove } = createFolder()
  const setup = ['-D', folder, '--username=postgres', '--auth=trust', '--no-locale', '--no-sync']
  execFileSync(join(programs, 'initdb'), setup, options)
  const port = await freePort()
  const settings = ['-D', folder, '-h', '127.0.0.1', '-p', String(port), '-k', folder, '-c', `fsync=${fsync}`]
  const start = () =>
    startServer(join(programs, 'postgres'), settings, options, 'ready to accept connections')
  let server = await start()
  const signal = (name: NodeJS.Signals): void => {
    // A stopped server starts no further backend.
    process.kill(server.pid, 'SIGSTOP')
    for (const pid of [...childrenOf(server.pid), server.pid]) signalIfAlive(pid, name)
  }
  return {
    port,
    signal,
    async crash() {
      signal('SIGKILL')
      await server.exit
      // The start fails while a dying backend still has the shared memory.
      server = await eventually(start)
    },
    async [Symbol.asyncDispose]() {
      signal('SIGCONT')
      process.kill(server.pid, 'SIGQUIT')
      await server.exit
      remove()
    },
  }
}

/** PgBouncer in transaction mode, with fewer server connections than a test has clients. */
export async function startPgBouncer(
  program: string,
  postgresPort: number,
): Promise<AsyncDisposable & { port: number }> {
  const { folder, options, remove } = createFolder()
  const port = await freePort()
  const settings = `[databases]
postgres = host=127.0.0.1 port=${postgresPort} user=postgres
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = any
pool_mode = transaction
default_pool_size = 5
server_round_robin = 1
server_login_retry = 1
`
  writeFileSync(join(folder, 'pgbouncer.ini'), settings)
  const server = await startServer(program, ['pgbouncer.ini'], options, 'process up')
  return {
    port,
    async [Symbol.asyncDispose]() {
      process.kill(server.pid, 'SIGKILL')
      await server.exit
      remove()
    },
  }
}

function createFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-postgres-'))
  const keepFolder = bequeath(['rm', '-rf', folder], process.env)
  // PostgreSQL and PgBouncer refuse to run as root.
  const user = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : null
  if (user !== null) chownSync(folder, user.uid, user.gid)
  const remove = (): void => {
    rmSync(folder, { recursive: true })
    keepFolder()
  }
  return { folder, options: { ...user, cwd: folder }, remove }
}

async function startServer(program: string, args: readonly string[], options: object, readyText: string) {
  const server = spawn(program, args, { ...options, stdio: ['ignore', 'ignore', 'pipe'] })
  const keepServer = bequeath(['sh', '-c', 'kill -QUIT $0; kill -CONT $0', String(server.pid)], process.env)
  const exit = once(server, 'exit').finally(keepServer)
  let log = ''
  await new Promise<void>((resolve, reject) => {
    server.stderr.on('data', (text: Buffer) => {
      if (!log.includes(readyText) && (log += text.toString()).includes(readyText)) resolve()
    })
    exit.then(() => reject(new Error(`${program} has ended: ${log}`)), reject)
  })
  return { pid: server.pid!, exit }
}

/** Each backend has its own process group, so one signal can't reach them all. */
function childrenOf(parent: number): number[] {
  return globSync('/proc/[0-9]*').flatMap((path) => {
    try {
      const [, ppid] = readFileSync(join(path, 'stat'), 'utf8').split(') ').at(-1)!.split(' ')
      return Number(ppid) === parent ? [Number(path.slice('/proc/'.length))] : []
    } catch {
      // The process has ended meanwhile.
      return []
    }
  })
}

function signalIfAlive(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
  }
}
