/**
 * Builds remote logs out of the objects of other remote logs, for the restore of a topic. Only objects that overlap are copied.
 *
 * Invariants: every record keeps its offset. Empty batches span the offsets that no source has, so the result is contiguous.
 * All async functions throw `ObjectStoreError`.
 */
import { assert, type Clock, type Entropy, type LeaderEpoch, type Offset } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import { RecordBatchView } from '@millrace/record'
import { type EpochEntry, ProducerTracker } from '@millrace/storage'
import {
  type AbortedRange,
  buildGapBatches,
  type Catalog,
  EMPTY_MANIFEST,
  encodeEnvelope,
  type LogKey,
  type Manifest,
  mergeSpans,
  newLogKey,
  NO_HEAD,
  type ObjectEntry,
  OBJECTS_PER_PAGE,
  type PageEntry,
  RemoteLogDraft,
  type UploadSource,
} from '@millrace/tiering'

export interface SpliceTarget {
  readonly catalog: Catalog
  readonly clock: Pick<Clock, 'wallMs'>
  readonly entropy: Entropy
  /** Names the new objects. */
  readonly logKey: LogKey
  readonly objectBytes: number
}

/**
 * Chooses few of the `sources` that together have as many as possible of the offsets from `from` up to `endOffset`.
 * @returns the sources in offset order, each with a copy of its head that is narrowed to the offsets that it supplies
 */
export function coverOffsets<Source extends { readonly head: RemoteHead }>(
  sources: readonly Source[],
  from: number,
  endOffset: number,
): Source[] {
  const chosen: Source[] = []
  for (let offset = from; ; offset = chosen.at(-1)!.head.endOffset) {
    const useful = sources.filter(({ head }) => head.manifestKey !== '' && head.endOffset > offset)
    const startOffset = Math.max(offset, Math.min(...useful.map(({ head }) => head.startOffset))) as Offset
    if (startOffset >= endOffset) return chosen
    const longest = useful
      .filter(({ head }) => head.startOffset <= startOffset)
      .reduce((best, one) => (one.head.endOffset > best.head.endOffset ? one : best))
    const { head } = longest
    // A backup lists the transactions that were open at its time as aborted. The objects know how they really ended.
    const aborted = head.aborted.filter(({ markerOffset }) => markerOffset < head.endOffset)
    const range = { startOffset, endOffset: Math.min(head.endOffset, endOffset) as Offset }
    chosen.push({ ...longest, head: { ...head, ...range, aborted } })
  }
}

/**
 * Returns the next version of `live`, which begins with the records of `earlier`.
 * @param earlier the heads that `coverOffsets` has chosen below the start offset of `live`; not empty
 */
export async function prependToRemoteLog(
  target: SpliceTarget,
  earlier: readonly RemoteHead[],
  live: RemoteHead,
): Promise<RemoteHead> {
  const { catalog, logKey } = target
  const own = await Array.fromAsync(catalog.listObjects(live))
  const joinOffset = own[0]?.startOffset ?? live.startOffset
  const { startOffset } = earlier[0]!
  const log = new SplicedLog(target, startOffset)
  for (const head of earlier) await log.addRange(head, Math.min(head.endOffset, joinOffset) as Offset)
  await log.addGap(joinOffset)
  assert(
    own.length === 0 || log.objects.length === 0 || log.endOffset === joinOffset,
    'the objects are contiguous',
  )
  const { epochs = [], droppedTombstonesEnd } = await catalog.readManifest(live)
  log.addEpochs(epochs, joinOffset, live.endOffset)
  const objects = [...log.objects, ...own]
  const { endOffset, bytes, maxTimestamp } = mergeSpans(objects)
  const known = [...earlier.flatMap((head) => head.aborted), ...live.aborted]
  return {
    ...live,
    number: logKey.number,
    manifestKey: await writeManifest(target, objects, { epochs: log.epochs, droppedTombstonesEnd }),
    leaderEpoch: own.length > 0 ? live.leaderEpoch : log.leaderEpoch,
    aborted: [...new Map(known.map((abort) => [abort.firstOffset, abort])).values()],
    startOffset,
    endOffset,
    bytes,
    maxTimestamp,
  }
}

/** Returns `base` with the batches of `source` up to `endOffset` added. @param producers the state at the end of `base` */
export async function appendToRemoteLog(
  target: SpliceTarget,
  base: RemoteHead,
  { source, endOffset }: { readonly source: UploadSource; readonly endOffset: Offset },
  producers = new ProducerTracker(),
): Promise<RemoteHead> {
  const manifest = await target.catalog.readManifest(base)
  const draft = new RemoteLogDraft({ ...target, base, manifest, producers })
  while (draft.endOffset < endOffset) await draft.addObject(source, endOffset, target.objectBytes)
  const drafted = await draft.finish(0 as Offset, manifest.droppedTombstonesEnd)
  return { ...base, ...drafted, number: base.number }
}

class SplicedLog {
  readonly objects: ObjectEntry[] = []
  readonly epochs: EpochEntry[] = []
  endOffset: Offset
  readonly #target: SpliceTarget

  constructor(target: SpliceTarget, startOffset: Offset) {
    this.#target = target
    this.endOffset = startOffset
  }

  get leaderEpoch(): LeaderEpoch {
    return this.epochs.at(-1)?.epoch ?? (0 as LeaderEpoch)
  }

  /** Adds the records of `head` that are missing below `endOffset`. */
  async addRange(head: RemoteHead, endOffset: Offset): Promise<void> {
    const { catalog } = this.#target
    const from = Math.max(this.endOffset, head.startOffset) as Offset
    if (from >= endOffset) return
    for await (const object of catalog.listObjects(head, from)) {
      if (object.startOffset >= endOffset) break
      await this.addGap(object.startOffset)
      // Only the first object may begin below the start offset.
      const overlaps = object.startOffset < this.endOffset && this.objects.length > 0
      if (overlaps || object.endOffset > endOffset) await this.#addPart(object, endOffset)
      else this.#add(object)
    }
    this.addEpochs((await catalog.readManifest(head)).epochs ?? [], from, this.endOffset)
  }

  /** Spans the offsets up to `endOffset` with empty batches, which retention deletes together with the records before them. */
  async addGap(endOffset: Offset): Promise<void> {
    const chunks = buildGapBatches(this.endOffset, endOffset, this.leaderEpoch)
    for (const object of await this.#upload(chunks, [])) this.#add({ ...object, youngestMs: 0 })
  }

  addEpochs(epochs: readonly EpochEntry[], from: Offset, endOffset: Offset): void {
    for (const [at, { epoch, startOffset }] of epochs.entries()) {
      const isInRange = startOffset < endOffset && (epochs[at + 1]?.startOffset ?? Infinity) > from
      if (isInRange && epoch > (this.epochs.at(-1)?.epoch ?? -1))
        this.epochs.push({ epoch, startOffset: Math.max(startOffset, from) as Offset })
    }
  }

  /** Copies the object's batches that are missing below `endOffset`. The last one may reach beyond that offset. */
  async #addPart(object: ObjectEntry, endOffset: Offset): Promise<void> {
    const { catalog } = this.#target
    const isWanted = ({ startOffset, endOffset: end }: { startOffset: number; endOffset: number }): boolean =>
      end > this.endOffset && startOffset < endOffset
    const blocks = (await catalog.readBlockIndex(object)).filter(isWanted)
    const chunks: Buffer[] = []
    for await (const bytes of catalog.downloadAll(blocks)) {
      const kept: Buffer[] = []
      const batch = new RecordBatchView(bytes)
      for (let position = 0; position < bytes.length; position = batch.end) {
        const { baseOffset, lastOffset, recordCount, partitionLeaderEpoch } = batch.at(bytes, position)
        if (!isWanted({ startOffset: baseOffset, endOffset: lastOffset + 1 })) continue
        // Compaction and restores leave empty batches, whose bounds differ from one upload to the next.
        const range = [Math.max(baseOffset, this.endOffset), Math.min(lastOffset + 1, endOffset)] as const
        if (recordCount === 0) kept.push(...buildGapBatches(...range, partitionLeaderEpoch))
        else kept.push(bytes.subarray(position, batch.end))
      }
      chunks.push(Buffer.concat(kept))
    }
    for (const part of await this.#upload(chunks, blocks[0]?.aborted ?? [])) this.#add(part)
  }

  async #upload(chunks: readonly Buffer[], aborted: readonly AbortedRange[]): Promise<ObjectEntry[]> {
    if (chunks.length === 0) return []
    const last = new RecordBatchView(chunks.at(-1)!)
    while (last.end < last.bytes.length) last.at(last.bytes, last.end)
    let next = 0
    const source = {
      read: async () => chunks[next++]!,
      abortedTransactions: () => aborted,
      hasProducer: () => false,
    }
    const empty = { ...NO_HEAD, startOffset: this.endOffset, endOffset: this.endOffset }
    const head = await appendToRemoteLog(this.#target, empty, {
      source,
      endOffset: (last.lastOffset + 1) as Offset,
    })
    return Array.fromAsync(this.#target.catalog.listObjects(head))
  }

  #add(object: ObjectEntry): void {
    assert(this.objects.length === 0 || object.startOffset === this.endOffset, 'the objects are contiguous')
    this.objects.push(object)
    this.endOffset = object.endOffset
  }
}

async function writeManifest(
  { catalog, logKey, entropy }: SpliceTarget,
  all: readonly ObjectEntry[],
  fields: Pick<Manifest, 'epochs' | 'droppedTombstonesEnd'>,
): Promise<string> {
  const pages: PageEntry[] = []
  const objects = [...all]
  while (objects.length >= OBJECTS_PER_PAGE) {
    const page = objects.splice(0, OBJECTS_PER_PAGE)
    const key = newLogKey(logKey, 'page', entropy)
    await catalog.store.put(key, [encodeEnvelope(key, page)])
    pages.push({ ...mergeSpans(page), key })
  }
  const key = newLogKey(logKey, 'manifest', entropy)
  const manifest: Manifest = { ...EMPTY_MANIFEST, ...fields, pages, objects }
  await catalog.store.put(key, [encodeEnvelope(key, manifest)])
  return key
}
