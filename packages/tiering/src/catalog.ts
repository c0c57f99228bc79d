/**
 * Finds and reads what a head names. Everything is checked before it is returned.
 *
 * Owns: a cache of manifests, pages and indexes, which never change. Must not know: leadership, readers.
 * All methods throw `ObjectStoreError`.
 */
import { crc32c } from '@millrace/base'
import type { ObjectStore, Offset } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import { RecordBatchView } from '@millrace/record'
import { EMPTY_MANIFEST } from './layout.ts'
import type { Abort, BlockEntry, Manifest, ObjectEntry, ObjectIndex, Span } from './layout.ts'
import { damaged, unseal } from './sealed.ts'
import { Turns } from './turns.ts'

export interface Block extends BlockEntry {
  readonly key: string
  /** The aborted transactions of its whole object. */
  readonly aborted: readonly Abort[]
}

/** The end of a partition's objects. */
export interface Tail {
  readonly lastBatch: Buffer
  /** A `ProducerTrail` before that batch. */
  readonly producers: Buffer
}

/** Decides whether a page, an object or a block is entered. */
type Wanted = (span: Span) => boolean

interface Cached {
  readonly value: Promise<unknown>
  bytes: number
}

const DOWNLOADS_MAX = 16
const BLOCKS_AHEAD = 2
/** Parsed JSON takes about this many times the memory of its text. */
const PARSED_FACTOR = 3
/** A reader leaves each index behind for good, so many of them would only make the heap grow with the objects. */
const INDEXES_MAX = 256
const EVERYTHING: Wanted = () => true

export class Catalog {
  readonly store: ObjectStore
  readonly #bytesMax: number
  /** The least recently used comes first. */
  readonly #cache = new Map<string, Cached>()
  readonly #indexKeys = new Set<string>()
  readonly #downloads = new Turns(DOWNLOADS_MAX)
  #bytes = 0

  constructor(store: ObjectStore, cacheBytes: number) {
    this.store = store
    this.#bytesMax = cacheBytes
  }

  async manifest({ manifestKey }: Pick<RemoteHead, 'manifestKey'>): Promise<Manifest> {
    return manifestKey === '' ? EMPTY_MANIFEST : this.#read(manifestKey, () => this.store.get(manifestKey))
  }

  /** Caches a manifest that was just written, in place of the one before it. */
  remember(key: string, sealed: Buffer, replacedKey: string): void {
    this.#forget(replacedKey)
    void this.#read(key, () => Promise.resolve(sealed))
  }

  /** The objects that reach above `from`, in order. */
  async *objects(
    head: RemoteHead,
    from = head.startOffset,
    wanted = EVERYTHING,
  ): AsyncGenerator<ObjectEntry> {
    const { pages, objects } = await this.manifest(head)
    const isEntered: Wanted = (span) => span.endOffset > from && wanted(span)
    for (const page of pages) {
      if (!isEntered(page)) continue
      for (const object of await this.#read<ObjectEntry[]>(page.key, () => this.store.get(page.key)))
        if (isEntered(object)) yield object
    }
    for (const object of objects) if (isEntered(object)) yield object
  }

  /** The blocks that reach above `from`, in order. */
  async *blocks(head: RemoteHead, from: Offset, wanted = EVERYTHING): AsyncGenerator<Block> {
    for await (const object of this.objects(head, from, wanted))
      for (const block of await this.blocksOf(object))
        if (block.endOffset > from && wanted(block)) yield block
  }

  async blocksOf({ key, bytes, indexBytes }: ObjectEntry): Promise<Block[]> {
    const range = { position: bytes, length: indexBytes }
    this.#indexKeys.add(key)
    for (const oldest of this.#indexKeys) {
      if (this.#indexKeys.size <= INDEXES_MAX) break
      this.#indexKeys.delete(oldest)
      this.#forget(oldest)
    }
    const { blocks, aborted } = await this.#read<ObjectIndex>(key, () => this.store.get(key, range))
    return blocks.map((block) => ({ ...block, key, aborted }))
  }

  /** @param into memory of the block's size, which may be used for the result */
  async download({ key, position, bytes: length, crc, startOffset }: Block, into?: Buffer): Promise<Buffer> {
    const bytes = await this.#downloads.run(() => this.store.get(key, { position, length, into }))
    if (bytes.length !== length || crc32c(bytes, 0, bytes.length) !== crc)
      throw damaged(key, `the checksum of the records from offset ${startOffset} on is wrong`)
    return bytes
  }

  /** Downloads the blocks, a few at a time, and yields them in order. */
  async *downloadAll(blocks: AsyncIterable<Block> | Iterable<Block>): AsyncGenerator<Buffer> {
    const running: Promise<Buffer>[] = []
    for await (const block of blocks) {
      const download = this.download(block)
      // Its error is thrown when its turn comes, unless the caller has left by then.
      download.catch(() => {})
      if (running.push(download) > BLOCKS_AHEAD) yield await running.shift()!
    }
    for (const download of running) yield await download
  }

  async producersOf({ key, bytes, indexBytes, producersBytes }: ObjectEntry): Promise<Buffer> {
    const range = { position: bytes + indexBytes, length: producersBytes }
    return unseal(key, await this.store.get(key, range)).payload
  }

  /** @param head has records */
  async tail(head: RemoteHead): Promise<Tail> {
    for await (const object of this.objects(head, (head.endOffset - 1) as Offset)) {
      const bytes = await this.download((await this.blocksOf(object)).at(-1)!)
      const batch = new RecordBatchView(bytes)
      while (batch.end < bytes.length) batch.at(bytes, batch.end)
      return { lastBatch: bytes.subarray(batch.position), producers: await this.producersOf(object) }
    }
    throw damaged(head.manifestKey, `it ends below offset ${head.endOffset}`)
  }

  #read<Fields>(key: string, get: () => Promise<Buffer>): Promise<Fields> {
    const cached: Cached = this.#cache.get(key) ?? {
      bytes: 0,
      value: get()
        .then((bytes) => {
          const { fields } = unseal(key, bytes)
          if (this.#cache.get(key) === cached) this.#count(cached, PARSED_FACTOR * bytes.length)
          return fields
        })
        .catch((error: unknown) => {
          if (this.#cache.get(key) === cached) this.#forget(key)
          throw error
        }),
    }
    this.#cache.delete(key)
    this.#cache.set(key, cached)
    return cached.value as Promise<Fields>
  }

  #count(cached: Cached, bytes: number): void {
    cached.bytes = bytes
    this.#bytes += bytes
    for (const key of this.#cache.keys()) {
      if (this.#bytes <= this.#bytesMax) return
      this.#forget(key)
    }
  }

  #forget(key: string): void {
    this.#bytes -= this.#cache.get(key)?.bytes ?? 0
    this.#cache.delete(key)
  }
}
