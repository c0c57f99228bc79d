/**
 * The file that remembers how many shards a broker was using. The broker starts with as many, because it can't tell how much
 * memory the state in its logs needs before it has opened them.
 */
import { DiskError, type Env } from '@millrace/base'
import { AtomicFile, readFile } from '@millrace/storage'
import type { BrokerConfig } from '../config.ts'

const NAME = 'shard-count'

export class ShardCountFile {
  readonly #env: Pick<Env, 'disk' | 'log'>
  readonly #path: string
  readonly #heapBytes: number
  readonly #file: AtomicFile
  #count = 0

  constructor(env: Pick<Env, 'disk' | 'log'>, { dataDirectory, shardHeapBytes = 0 }: BrokerConfig) {
    this.#env = env
    this.#path = `${dataDirectory}/${NAME}`
    this.#heapBytes = shardHeapBytes
    this.#file = new AtomicFile(env.disk, dataDirectory, NAME, () =>
      Buffer.from(`${this.#count} ${this.#heapBytes}\n`),
    )
  }

  /**
   * Reads and removes the file, so that the next start uses all shards if this one fails. The count may be too low after a release
   * that ignores the file has run.
   * @returns null if the file is missing or unreadable, or if a shard now has much less heap
   */
  take(): number | null {
    const count = this.#read()
    this.#remove()
    return count
  }

  #read(): number | null {
    const { disk } = this.#env
    try {
      const text = readFile(disk, this.#path)?.toString() ?? ''
      const [, count, heapBytes] = /^([1-9]\d*) (\d+)\n$/.exec(text) ?? []
      return count !== undefined && this.#heapBytes >= 0.9 * Number(heapBytes) ? Number(count) : null
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#env.log.warn({ error }, 'the shard count could not be read, so all shards are started')
      return null
    }
  }

  save(count: number): Promise<void> {
    this.#count = count
    return new Promise((resolve) =>
      this.#file.save((error) => {
        if (error !== null) {
          this.#env.log.warn(
            { error },
            'the shard count could not be saved, so the next start uses all shards',
          )
          this.#remove()
        }
        resolve()
      }),
    )
  }

  #remove(): void {
    const { disk, log } = this.#env
    try {
      if (disk.exists(this.#path)) disk.unlink(this.#path)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      log.warn({ error }, 'an outdated shard count could not be removed')
    }
  }
}
