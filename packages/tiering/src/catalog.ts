/**
 * Finds and reads the objects that a partition's head refers to. All data is verified before it is returned.
 *
 * Owns: a cache of manifests, pages and indexes, which never change. Must not know: leadership, readers.
 * All methods throw `ObjectStoreError`.
 */
import { BufferPool, crc32c, ObjectStoreError, Semaphore } from '@millrace/base'
import type { ByteRange, ObjectStore, Offset } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import { RecordBatchView } from '@millrace/record'
import { EMPTY_MANIFEST } from './layout.ts'
import type {
  AbortedRange,
  BlockEntry,
  Manifest,
  ObjectEntry,
  ObjectIndex,
  OffsetSpan,
  PageEntry,
} from './layout.ts'
import { corruptObjectError, decodeEnvelope } from './envelope.ts'
import { MergeAdmission } from './merge-admission.ts'

export interface Block extends BlockEntry {
  readonly key: string
  /** The aborted transactions of the whole object that contains this block. */
  readonly aborted: readonly AbortedRange[]
}

/** The last uploaded batch of a partition, with the producer state. */
export interface RemoteLogTail {
  readonly lastBatch: Buffer
  /** The serialised `ProducerTracker` state before `lastBatch`. */
  readonly producers: Buffer
}

/** A whole data object, with all checksums verified. */
export interface ObjectContent {
  readonly entry: ObjectEntry
  readonly records: Buffer
  readonly index: ObjectIndex
  /** The serialised `ProducerTracker` state before the last batch. */
  readonly producers: Buffer
}

export interface RequiredObject {
  readonly key: string
  /** Records below this offset need only the objects that `listRequiredObjects` yielded before this one. */
  readonly startOffset: Offset
  /** The size of the whole object, if it is known. */
  readonly sizeBytes?: number
  /** Set only for a data object, not for a manifest or a manifest page. */
  readonly object?: ObjectEntry
}

type SpanFilter = (span: OffsetSpan) => boolean

interface CacheEntry {
  readonly value: Promise<unknown>
  bytes: number
}

const DOWNLOADS_MAX = 16
const LOOK_UPS_MAX = 64
const LOOK_UP_BYTES_MAX = 64 * 1024
const READ_BACKS_MAX = 8
const POOL_BYTES_MAX = 2 * 2 ** 20
const BLOCKS_AHEAD = 2
/** How many indexes are read ahead. A quiet topic has many small objects, and each would cost a round trip. */
const INDEXES_AHEAD = 7
const PARSED_JSON_SIZE_FACTOR = 3
/** Limits the cached indexes. A sequential reader never returns to an index, so caching more would only grow the heap. */
const CACHED_INDEXES_MAX = 256
const EVERYTHING: SpanFilter = () => true

export class Catalog {
  readonly store: ObjectStore
  /** Request counters, for detecting stalls. An error response also counts as `answered`. */
  readonly reads = { pending: 0, answered: 0 }
  readonly merges = new MergeAdmission()
  readonly #bytesMax: number
  /** The least recently used comes first. */
  readonly #cache = new Map<string, CacheEntry>()
  readonly #indexKeys = new Set<string>()
  readonly #downloads = new Semaphore(DOWNLOADS_MAX)
  /** Small requests have their own limit, so that they don't queue behind block downloads. */
  readonly #lookUps = new Semaphore(LOOK_UPS_MAX)
  /** Limits verification reads, so that half of the download slots remain for consumers. */
  readonly #readBacks = new Semaphore(READ_BACKS_MAX)
  readonly #pool = new BufferPool({ maxPooledBytes: POOL_BYTES_MAX })
  #bytes = 0

  constructor(store: ObjectStore, cacheBytes: number) {
    this.store = store
    this.#bytesMax = cacheBytes
  }

  async readManifest({ manifestKey }: Pick<RemoteHead, 'manifestKey'>): Promise<Manifest> {
    return manifestKey === ''
      ? EMPTY_MANIFEST
      : this.#readCached(manifestKey, () => this.#getObject(manifestKey))
  }

  /** Caches a manifest that was just written, and evicts the manifest that it replaces. */
  cacheManifest(key: string, sealed: Buffer, replacedKey: string): void {
    this.#evict(replacedKey)
    void this.#readCached(key, () => Promise.resolve(sealed))
  }

  /** The objects that end above `from`, in order. */
  async *listObjects(
    head: RemoteHead,
    from = head.startOffset,
    wanted = EVERYTHING,
  ): AsyncGenerator<ObjectEntry> {
    const isSelected: SpanFilter = (span) => span.endOffset > from && wanted(span)
    for await (const objects of this.#readObjectLists(head, isSelected))
      for (const object of objects) if (isSelected(object)) yield object
  }

  /** The manifest, pages and objects that a reader of these offsets needs. */
  async *listRequiredObjects(
    head: RemoteHead,
    from = head.startOffset,
    endOffset = head.endOffset,
  ): AsyncGenerator<RequiredObject> {
    if (head.manifestKey === '') return
    const isWanted: SpanFilter = (span) => span.endOffset > from && span.startOffset < endOffset
    yield { key: head.manifestKey, startOffset: from }
    for (const { key } of (await this.readManifest(head)).pages.filter(isWanted))
      yield { key, startOffset: from }
    for await (const object of this.listObjects(head, from, isWanted)) {
      const { key, startOffset, bytes, indexBytes, producersBytes } = object
      yield { key, startOffset, sizeBytes: bytes + indexBytes + producersBytes, object }
    }
  }

  /** Throws unless the bucket has the object now, with at least this size. */
  async requireObject(key: string, sizeBytes = 1): Promise<void> {
    await this.#lookUps.run(() => this.#getObject(key, { position: sizeBytes - 1, length: 1 }))
  }

  /**
   * Downloads and verifies all parts of the object except its record blocks, bypassing the cache.
   * @returns the blocks that the object's index lists
   */
  async verifyMetadata({ key, object }: RequiredObject): Promise<Block[]> {
    const range = object && { position: object.bytes, length: object.indexBytes + object.producersBytes }
    const bytes = await this.#readBacks.run(() => this.#getObject(key, range))
    if (object === undefined) {
      decodeEnvelope(key, bytes)
      return []
    }
    decodeEnvelope(key, bytes.subarray(object.indexBytes))
    const { blocks, aborted } = decodeEnvelope<ObjectIndex>(key, bytes.subarray(0, object.indexBytes)).fields
    return blocks.map((block) => ({ ...block, key, aborted }))
  }

  /** Downloads the block, and throws if it is missing or corrupt. */
  verifyBlock(block: Block): Promise<void> {
    return this.#readBacks.run(async () => {
      const memory = this.#pool.take(block.bytes)
      await this.download(block, memory.subarray(0, block.bytes))
      this.#pool.give(memory)
    })
  }

  /** Yields the blocks that end above `from`, in order. Indexes are prefetched only if there is no `wanted` filter. */
  async *listBlocks(head: RemoteHead, from: Offset, wanted = EVERYTHING): AsyncGenerator<Block> {
    const isSelected: SpanFilter = (span) => span.endOffset > from && wanted(span)
    for await (const objects of this.#readObjectLists(head, isSelected)) {
      const indexes = mapWithPrefetch(
        objects.filter(isSelected),
        wanted === EVERYTHING ? INDEXES_AHEAD : 0,
        (object) => this.readBlockIndex(object),
      )
      for await (const blocks of indexes) for (const block of blocks) if (isSelected(block)) yield block
    }
  }

  async readBlockIndex(object: ObjectEntry): Promise<Block[]> {
    const { blocks, aborted } = await this.readIndex(object)
    return blocks.map((block) => ({ ...block, key: object.key, aborted }))
  }

  readIndex({ key, bytes, indexBytes }: ObjectEntry): Promise<ObjectIndex> {
    const range = { position: bytes, length: indexBytes }
    this.#indexKeys.add(key)
    for (const oldest of this.#indexKeys) {
      if (this.#indexKeys.size <= CACHED_INDEXES_MAX) break
      this.#indexKeys.delete(oldest)
      this.#evict(oldest)
    }
    return this.#readCached(key, () => this.#lookUps.run(() => this.#getObject(key, range)))
  }

  readPage({ key }: PageEntry): Promise<readonly ObjectEntry[]> {
    return this.#readCached(key, () => this.#getObject(key))
  }

  /** Downloads the whole object in one request, bypassing the cache. */
  async readObject(entry: ObjectEntry): Promise<ObjectContent> {
    const { key, bytes: indexAt, indexBytes, producersBytes } = entry
    const length = indexAt + indexBytes + producersBytes
    const slots = length <= LOOK_UP_BYTES_MAX ? this.#lookUps : this.#readBacks
    const bytes = await slots.run(() => this.#getObject(key, { position: 0, length }))
    return decodeObject(entry, bytes)
  }

  /** @param into memory of the block's size, which may be used for the result */
  async download(block: Block, into?: Buffer): Promise<Buffer> {
    const { key, position, bytes: length } = block
    const bytes = await this.#downloads.run(() => this.#getObject(key, { position, length, into }))
    requireIntactBlock(key, block, bytes)
    return bytes
  }

  /** Downloads the blocks, a few at a time, and yields them in order. */
  downloadAll(blocks: AsyncIterable<Block> | Iterable<Block>): AsyncGenerator<Buffer> {
    return mapWithPrefetch(blocks, BLOCKS_AHEAD, (block) => this.download(block))
  }

  async readProducerState({ key, bytes, indexBytes, producersBytes }: ObjectEntry): Promise<Buffer> {
    const range = { position: bytes + indexBytes, length: producersBytes }
    return decodeEnvelope(key, await this.#getObject(key, range)).payload
  }

  /** Returns copies of `head` and its manifest, without the objects that begin at or after `offset`. */
  async sliceBefore(
    head: RemoteHead,
    offset: Offset,
  ): Promise<{ readonly head: RemoteHead; readonly manifest: Manifest }> {
    const whole = await this.readManifest(head)
    const pages = whole.pages.filter((page) => page.endOffset <= offset)
    const objects: ObjectEntry[] = []
    let { endOffset, bytes } = head
    for await (const object of this.listObjects(head, pages.at(-1)?.endOffset)) {
      if (object.startOffset < offset) objects.push(object)
      else {
        endOffset = Math.min(endOffset, object.startOffset) as Offset
        bytes -= object.bytes
      }
    }
    return { head: { ...head, endOffset, bytes }, manifest: { ...whole, pages, objects } }
  }

  /** @param head must have records */
  async readTail(head: RemoteHead): Promise<RemoteLogTail> {
    for await (const object of this.listObjects(head, (head.endOffset - 1) as Offset)) {
      const bytes = await this.download((await this.readBlockIndex(object)).at(-1)!)
      const batch = new RecordBatchView(bytes)
      while (batch.end < bytes.length) batch.at(bytes, batch.end)
      return { lastBatch: bytes.subarray(batch.position), producers: await this.readProducerState(object) }
    }
    throw corruptObjectError(head.manifestKey, `it ends below offset ${head.endOffset}`)
  }

  /** Yields the object list of each selected page, and then the manifest's own list. */
  async *#readObjectLists(head: RemoteHead, isSelected: SpanFilter): AsyncGenerator<readonly ObjectEntry[]> {
    const { pages, objects } = await this.readManifest(head)
    for (const page of pages) if (isSelected(page)) yield await this.readPage(page)
    yield objects
  }

  #readCached<Fields>(key: string, get: () => Promise<Buffer>): Promise<Fields> {
    const cached: CacheEntry = this.#cache.get(key) ?? {
      bytes: 0,
      value: get()
        .then((bytes) => {
          const { fields } = decodeEnvelope(key, bytes)
          if (this.#cache.get(key) === cached)
            this.#setSizeAndEvict(cached, PARSED_JSON_SIZE_FACTOR * bytes.length)
          return fields
        })
        .catch((error: unknown) => {
          if (this.#cache.get(key) === cached) this.#evict(key)
          throw error
        }),
    }
    this.#cache.delete(key)
    this.#cache.set(key, cached)
    return cached.value as Promise<Fields>
  }

  #setSizeAndEvict(cached: CacheEntry, bytes: number): void {
    cached.bytes = bytes
    this.#bytes += bytes
    for (const key of this.#cache.keys()) {
      if (this.#bytes <= this.#bytesMax) return
      this.#evict(key)
    }
  }

  async #getObject(key: string, range?: ByteRange): Promise<Buffer> {
    this.reads.pending++
    try {
      const bytes = await this.store.get(key, range)
      this.reads.answered++
      return bytes
    } catch (error) {
      if (error instanceof ObjectStoreError && error.failure !== 'unavailable') this.reads.answered++
      throw error
    } finally {
      this.reads.pending--
    }
  }

  #evict(key: string): void {
    this.#bytes -= this.#cache.get(key)?.bytes ?? 0
    this.#cache.delete(key)
  }
}

/** Verifies all checksums of a whole data object. */
export function decodeObject(entry: ObjectEntry, bytes: Buffer): ObjectContent {
  const { key, bytes: indexAt, indexBytes } = entry
  const index = decodeEnvelope<ObjectIndex>(key, bytes.subarray(indexAt, indexAt + indexBytes)).fields
  for (const block of index.blocks)
    requireIntactBlock(key, block, bytes.subarray(block.position, block.position + block.bytes))
  const producers = decodeEnvelope(key, bytes.subarray(indexAt + indexBytes)).payload
  return { entry, records: bytes.subarray(0, indexAt), index, producers }
}

function requireIntactBlock(
  key: string,
  { bytes: length, crc, startOffset }: BlockEntry,
  bytes: Buffer,
): void {
  if (bytes.length !== length || crc32c(bytes, 0, bytes.length) !== crc)
    throw corruptObjectError(key, `the checksum of the records from offset ${startOffset} on is wrong`)
}

/** Yields the results in order, while `ahead` more are being loaded. */
async function* mapWithPrefetch<Item, Result>(
  items: AsyncIterable<Item> | Iterable<Item>,
  ahead: number,
  load: (item: Item) => Promise<Result>,
): AsyncGenerator<Result> {
  const running: Promise<Result>[] = []
  for await (const item of items) {
    const loading = load(item)
    // Avoid an unhandled rejection. The error is thrown when this result is awaited, unless the caller has stopped.
    loading.catch(() => {})
    if (running.push(loading) > ahead) yield await running.shift()!
  }
  for (const loading of running) yield await loading
}
