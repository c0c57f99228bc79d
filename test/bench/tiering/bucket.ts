/** The store of one part of the benchmark: an S3 server on loopback, or a folder. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { ObjectStoreConfig } from '@millrace/base'
import { type S3Server, startS3Server } from '../../rig/s3-server.ts'

export const STORES = ['garage', 'minio', 'folder'] as const
type Store = (typeof STORES)[number]

export class Bucket implements AsyncDisposable {
  readonly #store: Store
  /** A string is the path of a folder. */
  readonly #place: S3Server | string

  private constructor(store: Store, place: S3Server | string) {
    this.#store = store
    this.#place = place
  }

  /** Puts the credentials into this process's environment, which nodes and commands inherit. */
  static async start(store: Store): Promise<Bucket> {
    if (store === 'folder') return new Bucket(store, mkdtempSync(join(tmpdir(), 'millrace-bucket-')))
    const server = await startS3Server(store)
    Object.assign(process.env, server.env, { AWS_SESSION_TOKEN: '' })
    return new Bucket(store, server)
  }

  get storeConfig(): ObjectStoreConfig {
    if (typeof this.#place !== 'string') return this.#place.storeConfig
    const url = pathToFileURL(this.#place).href
    return { url, endpoint: null, region: 'us-east-1', isPathStyle: null, credentials: 'environment' }
  }

  /** For a cluster that tiers its topics, and removes their local segments soon. */
  get settings(): Record<string, string | number | boolean> {
    const { url, endpoint, region } = this.storeConfig
    return {
      'remote.storage.url': url,
      ...(endpoint !== null && { 'remote.storage.endpoint': endpoint, 'remote.storage.region': region }),
      'remote.log.storage.system.enable': true,
      'log.retention.check.interval.ms': 1000,
    }
  }

  /** Lets the server run only when nothing else wants a core. It lasts until `down`. */
  lowerPriority(): void {
    for (const pid of readFileSync(`/proc/self/task/${process.pid}/children`, 'utf8').split(' ')) {
      if (pid === '' || readFileSync(`/proc/${pid}/comm`, 'utf8').trim() !== this.#store) continue
      // With a high nice value, a thread still finishes its time slice when a broker wakes up.
      execFileSync('chrt', ['--all-tasks', '--idle', '--pid', '0', pid])
    }
  }

  /** A server refuses connections. A folder is replaced by a file. */
  async down(): Promise<void> {
    if (typeof this.#place !== 'string') return this.#place.down()
    renameSync(this.#place, `${this.#place}.away`)
    writeFileSync(this.#place, '')
  }

  async up(): Promise<void> {
    if (typeof this.#place !== 'string') return this.#place.up()
    rmSync(this.#place)
    renameSync(`${this.#place}.away`, this.#place)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (typeof this.#place !== 'string') return this.#place.stop()
    for (const path of [this.#place, `${this.#place}.away`]) rmSync(path, { recursive: true, force: true })
  }
}
