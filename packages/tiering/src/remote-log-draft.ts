/**
 * Builds the next version of a partition's remote log by uploading its objects. A draft either extends the current version or
 * replaces all of its objects.
 *
 * Must not know: leadership, when an upload is due. Invariant: a call that has thrown may be repeated.
 */
import { crc32c, NO_LEADER_EPOCH, NO_TIMESTAMP } from '@millrace/base'
import type { Clock, Entropy, LeaderEpoch, Offset, ProducerId, TimestampMs } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import { RecordBatchView } from '@millrace/record'
import { type EpochEntry, ProducerTracker } from '@millrace/storage'
import type { Catalog } from './catalog.ts'
import type { DraftedHead } from './core/upload-events.ts'
import { type LogKey, newLogKey } from './keys.ts'
import { BLOCK_BYTES_MAX, OBJECTS_PER_PAGE, mergeSpans } from './layout.ts'
import type { AbortedRange, BlockEntry, Manifest, ObjectEntry, PageEntry } from './layout.ts'
import { encodeEnvelope } from './envelope.ts'

/** The log, as an upload reads it. Any call may throw to end the upload. */
export interface UploadSource {
  /** Returns at least one whole batch, with verified checksums. The memory stays valid until `addObject` has settled. */
  read(offset: Offset, endOffset: Offset, maxBytes: number): Promise<Buffer>
  abortedTransactions(from: Offset, endOffset: Offset): readonly AbortedRange[]
  /** See `Log.arrivedMs`. Without it, the records arrive with their upload. */
  arrivedMs?(offset: Offset): number
  /** Whether the log still remembers this producer. */
  hasProducer(producerId: ProducerId): boolean
}

export interface RemoteLogDraftOptions {
  readonly catalog: Catalog
  readonly clock: Pick<Clock, 'wallMs'>
  readonly entropy: Entropy
  readonly logKey: LogKey
  /**
   * The remote log that the draft extends. To replace all objects instead, pass an empty log that ends at the
   * first offset to upload.
   */
  readonly base: Pick<RemoteHead, 'manifestKey' | 'endOffset' | 'bytes' | 'maxTimestamp'>
  readonly manifest: Manifest
  /** The producer state at the end offset of `base`. */
  readonly producers: ProducerTracker
}

const BLOCKS_PER_OBJECT_MIN = 4

export class RemoteLogDraft {
  readonly #options: RemoteLogDraftOptions
  #pages: readonly PageEntry[]
  #objects: readonly ObjectEntry[]
  #producers: ProducerTracker
  #epochs: readonly EpochEntry[]
  #endOffset: Offset
  #bytes: number
  #maxTimestamp: TimestampMs
  #leaderEpoch: LeaderEpoch = NO_LEADER_EPOCH
  #firstKey: string | null = null
  /**
   * Set once the draft has uploaded more than one object, or `finish` has already been tried. The bucket may have been replaced
   * since the first upload, so `finish` then checks that the first object still exists.
   */
  #mustCheckFirstObject = false

  constructor(options: RemoteLogDraftOptions) {
    const { base, manifest } = options
    this.#options = options
    this.#producers = options.producers
    this.#pages = manifest.pages
    this.#objects = manifest.objects
    this.#epochs = manifest.epochs?.filter(({ startOffset }) => startOffset < base.endOffset) ?? []
    this.#endOffset = base.endOffset
    this.#bytes = base.bytes
    this.#maxTimestamp = base.maxTimestamp
  }

  get endOffset(): Offset {
    return this.#endOffset
  }

  /** The producer state at the draft's end offset. */
  get producers(): ProducerTracker {
    return this.#producers
  }

  get bytes(): number {
    return this.#bytes
  }

  /** The size of the batches that this draft has uploaded. */
  get addedBytes(): number {
    return this.#bytes - this.#options.base.bytes
  }

  /** Uploads the next batches below `limitOffset` as one object of about `objectBytes` at most. */
  async addObject(source: UploadSource, limitOffset: Offset, objectBytes: number): Promise<void> {
    const { catalog, clock, entropy, logKey } = this.#options
    const producers = new ProducerTracker(this.#producers.entries)
    const epochs = [...this.#epochs]
    const blockBytes = Math.min(BLOCK_BYTES_MAX, Math.ceil(objectBytes / BLOCKS_PER_OBJECT_MIN))
    const chunks: Buffer[] = []
    const blocks: BlockEntry[] = []
    let lastBatch: RecordBatchView | null = null
    let position = 0
    for (let offset = this.#endOffset; offset < limitOffset && position + blockBytes <= objectBytes;) {
      const chunk = await source.read(offset, limitOffset, blockBytes)
      if (lastBatch !== null) producers.apply(lastBatch)
      const described = indexBlock(chunk, position, producers, epochs)
      lastBatch = described.lastBatch
      chunks.push(chunk)
      blocks.push(described.block)
      position += chunk.length
      offset = described.block.endOffset
    }
    const key = newLogKey(logKey, 'data', entropy)
    const span = mergeSpans(blocks)
    const arrivedMs = source.arrivedMs?.((span.endOffset - 1) as Offset) ?? clock.wallMs()
    const index = encodeEnvelope(key, {
      blocks,
      aborted: source.abortedTransactions(span.startOffset, span.endOffset),
    })
    producers.retainProducers((producerId) => source.hasProducer(producerId))
    const sealedProducers = encodeEnvelope(key, {}, producers.serialize())
    producers.apply(lastBatch!)
    const leaderEpoch = lastBatch!.partitionLeaderEpoch
    await catalog.store.put(key, [...chunks, index, sealedProducers])
    await this.#addToManifest({
      ...span,
      key,
      youngestMs: Math.max(span.maxTimestamp, Math.ceil(arrivedMs)),
      indexBytes: index.length,
      producersBytes: sealedProducers.length,
    })
    this.#producers = producers
    this.#epochs = epochs
    this.#leaderEpoch = leaderEpoch
    this.#mustCheckFirstObject = this.#firstKey !== null
    this.#firstKey ??= key
  }

  /** Writes the manifest, omitting the entries below `startOffset`. */
  async finish(startOffset: Offset, droppedTombstonesEnd: Offset): Promise<DraftedHead> {
    const { catalog, entropy, logKey, base } = this.#options
    if (this.#mustCheckFirstObject && this.#firstKey !== null) await catalog.requireObject(this.#firstKey)
    this.#mustCheckFirstObject = true
    const manifestKey = newLogKey(logKey, 'manifest', entropy)
    const manifest: Manifest = {
      pages: this.#pages.filter(({ endOffset }) => endOffset > startOffset),
      objects: this.#objects.filter(({ endOffset }) => endOffset > startOffset),
      droppedTombstonesEnd,
      epochs: this.#epochs.filter((_, at, all) => (all[at + 1]?.startOffset ?? Infinity) > startOffset),
    }
    const sealed = encodeEnvelope(manifestKey, manifest)
    await catalog.store.put(manifestKey, [sealed])
    catalog.cacheManifest(manifestKey, sealed, base.manifestKey)
    return {
      number: logKey.number,
      manifestKey,
      endOffset: this.#endOffset,
      bytes: this.#bytes,
      maxTimestamp: this.#maxTimestamp,
      leaderEpoch: this.#leaderEpoch,
    }
  }

  async #addToManifest(object: ObjectEntry): Promise<void> {
    const { catalog, entropy, logKey } = this.#options
    const objects = [...this.#objects, object]
    const isPage = objects.length >= OBJECTS_PER_PAGE
    if (isPage) {
      const key = newLogKey(logKey, 'page', entropy)
      await catalog.store.put(key, [encodeEnvelope(key, objects)])
      this.#pages = [...this.#pages, { ...mergeSpans(objects), key }]
    }
    this.#objects = isPage ? [] : objects
    this.#endOffset = object.endOffset
    this.#bytes += object.bytes
    if (object.maxTimestamp > this.#maxTimestamp) this.#maxTimestamp = object.maxTimestamp
  }
}

/** Builds a block's index entry. Also applies all batches but the last to `producers`, and adds new epochs to `epochs`. */
function indexBlock(
  chunk: Buffer,
  position: number,
  producers: ProducerTracker,
  epochs: EpochEntry[],
): { readonly block: BlockEntry; readonly lastBatch: RecordBatchView } {
  const batch = new RecordBatchView(chunk)
  const startOffset = batch.baseOffset
  let maxTimestamp = NO_TIMESTAMP
  for (;;) {
    if (batch.maxTimestamp > maxTimestamp) maxTimestamp = batch.maxTimestamp
    const epoch = batch.partitionLeaderEpoch
    if (epoch > (epochs.at(-1)?.epoch ?? NO_LEADER_EPOCH))
      epochs.push({ epoch, startOffset: batch.baseOffset })
    if (batch.end >= chunk.length) break
    producers.apply(batch)
    batch.at(chunk, batch.end)
  }
  const endOffset = (batch.lastOffset + 1) as Offset
  const crc = crc32c(chunk, 0, chunk.length)
  return {
    block: { startOffset, endOffset, bytes: chunk.length, maxTimestamp, position, crc },
    lastBatch: batch,
  }
}
