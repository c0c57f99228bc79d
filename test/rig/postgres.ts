/** A PostgreSQL server of a test's own, from Debian's package, on a free port and in a temporary folder. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, globSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { freePort } from './free-port.ts'
import { bequeath } from './last-will.ts'

export interface Postgres extends AsyncDisposable {
  /** On 127.0.0.1. The user `postgres` needs no password. */
  readonly port: number
}

const NOBODY = 65_534

/** The folder of PostgreSQL's programs. If they are missing, warns about what goes untested and returns null. */
export function findPostgres(): string | null {
  const [initdb] = globSync('/usr/lib/postgresql/*/bin/initdb')
  if (initdb !== undefined) return dirname(initdb)
  console.warn('NOT TESTED: PostgreSQL is missing (Debian: apt-get install postgresql)')
  return null
}

export async function startPostgres(programs: string): Promise<Postgres> {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-postgres-'))
  const keepFolder = bequeath(['rm', '-rf', folder], process.env)
  // PostgreSQL refuses to run as root.
  const user = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : null
  if (user !== null) chownSync(folder, user.uid, user.gid)
  const options = { ...user, cwd: folder }
  const setup = ['-D', folder, '--username=postgres', '--auth=trust', '--no-locale', '--no-sync']
  execFileSync(join(programs, 'initdb'), setup, options)

  const port = await freePort()
  const settings = ['-D', folder, '-h', '127.0.0.1', '-p', String(port), '-k', folder, '-c', 'fsync=off']
  const server = spawn(join(programs, 'postgres'), settings, {
    ...options,
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  const keepServer = bequeath(['kill', '-QUIT', String(server.pid)], process.env)
  const exit = once(server, 'exit').finally(keepServer)
  let log = ''
  await new Promise<void>((resolve, reject) => {
    server.stderr.on('data', (text: Buffer) => {
      if ((log += text.toString()).includes('ready to accept connections')) resolve()
    })
    exit.then(() => reject(new Error(`PostgreSQL has ended: ${log}`)), reject)
  })
  return {
    port,
    async [Symbol.asyncDispose]() {
      server.kill('SIGQUIT')
      await exit
      rmSync(folder, { recursive: true })
      keepFolder()
    },
  }
}
