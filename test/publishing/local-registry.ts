/**
 * An npm registry on loopback: Verdaccio, with its data in a test's directory.
 *
 * Invariant: it never asks another registry for one of our names, which a stranger may own there. It reads all other
 * packages from the machine's configured registry, and accepts none of them.
 */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { configuredRegistry } from '../../scripts/release/npm-registry.ts'
import { cached } from '../platforms/downloads.ts'
import { accepts } from '../rig/broker-process.ts'
import { eventually } from '../rig/eventually.ts'
import { freePort } from '../rig/free-port.ts'
import { npmEnv } from '../rig/installed-packages.ts'

const VERDACCIO = '6.10.4'
/** Each user may publish the scoped packages, but only the owner may publish `millrace`. */
type User = 'owner' | 'contributor'

interface Packument {
  readonly 'dist-tags': Record<string, string>
  readonly versions: Record<string, Record<string, unknown>>
}

const installed = cached(`verdaccio-${VERDACCIO}`, (directory) => {
  const args = ['install', '--prefix', directory, '--ignore-scripts', `verdaccio@${VERDACCIO}`]
  execFileSync('npm', args, { env: npmEnv, stdio: 'pipe' })
})

export class LocalRegistry implements AsyncDisposable {
  readonly url: string
  readonly #directory: string
  readonly #server: ChildProcess
  readonly #tokens = new Map<User, string>()

  /** @param parent the directory in which it makes its own */
  static async start(parent: string): Promise<LocalRegistry> {
    const port = await freePort()
    const registry = new LocalRegistry(mkdtempSync(join(parent, 'registry-')), port)
    try {
      await eventually(async () => {
        if (!(await accepts(port))) throw new Error('Verdaccio does not listen')
      })
      for (const user of ['owner', 'contributor'] as const) await registry.#addUser(user)
      return registry
    } catch (error) {
      // The caller gets no registry that it could stop.
      await registry[Symbol.asyncDispose]()
      throw error
    }
  }

  private constructor(directory: string, port: number) {
    this.url = `http://127.0.0.1:${port}/`
    this.#directory = directory
    const config = {
      listen: `127.0.0.1:${port}`,
      storage: './storage',
      auth: { htpasswd: { file: './htpasswd' } },
      uplinks: { machine: { url: configuredRegistry(), timeout: '5m', max_fails: 100 } },
      packages: {
        millrace: { access: '$all', publish: 'owner' },
        '@millrace/*': { access: '$all', publish: '$authenticated' },
        '**': { access: '$all', publish: 'nobody', proxy: 'machine' },
      },
      web: { enable: false },
      log: { type: 'stderr', level: 'fatal' },
    }
    // JSON is also YAML.
    const path = join(directory, 'config.yaml')
    writeFileSync(path, JSON.stringify(config))
    const program = join(installed, 'node_modules/verdaccio/bin/verdaccio')
    this.#server = spawn(process.execPath, ['--no-warnings', program, '--config', path], {
      stdio: ['ignore', 'ignore', 'inherit'],
    })
  }

  /**
   * The variables that give npm an empty cache, and a new npmrc that knows only this registry.
   * @param lines more lines for that npmrc
   */
  npmVariables(user: User | 'anonymous', ...lines: string[]): Record<string, string> {
    const home = mkdtempSync(join(this.#directory, 'npm-'))
    const token =
      user === 'anonymous' ? [] : [`${this.url.slice('http:'.length)}:_authToken=${this.tokenOf(user)}`]
    writeFileSync(join(home, 'npmrc'), [`registry=${this.url}`, ...token, ...lines].join('\n'))
    return {
      npm_config_userconfig: join(home, 'npmrc'),
      npm_config_cache: join(home, 'cache'),
      // The test runner may have inherited this variable, which takes precedence over an npmrc.
      npm_config_registry: this.url,
      npm_config_update_notifier: 'false',
    }
  }

  tokenOf(user: User): string {
    return this.#tokens.get(user)!
  }

  /** @returns undefined if the registry has no version of the package */
  async packument(name: string): Promise<Packument | undefined> {
    const response = await this.#fetch(name.replace('/', '%2f'))
    if (response.status === 404) return undefined
    if (!response.ok) throw new Error(`${name}: ${await response.text()}`)
    return (await response.json()) as Packument
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#server.kill('SIGKILL')) await once(this.#server, 'exit')
  }

  async #addUser(name: User): Promise<void> {
    const body = JSON.stringify({ name, password: crypto.randomUUID() })
    const response = await this.#fetch(`-/user/org.couchdb.user:${name}`, { method: 'PUT', body })
    if (!response.ok) throw new Error(`adding ${name}: ${await response.text()}`)
    this.#tokens.set(name, ((await response.json()) as { token: string }).token)
  }

  /** Tests block their thread while npm runs, and would not notice that the server has closed an idle connection. */
  #fetch(path: string, request: RequestInit = {}): Promise<Response> {
    const headers = { connection: 'close', 'content-type': 'application/json' }
    return fetch(this.url + path, { ...request, headers })
  }
}
