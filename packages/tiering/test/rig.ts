import { ObjectStoreError, seededRng } from '@millrace/base'
import { RecordBatchView } from '@millrace/record'
import { ProducerTracker } from '@millrace/storage'
import { batch, TestClock } from '../../storage/test/rig.ts'
import { Catalog, RemoteLogDraft, EMPTY_MANIFEST } from '../src/index.ts'

export const idOf = (letter) => letter.repeat(21) + 'A'
export const STORE = idOf('s')
export const TOPIC = idOf('t')

class MemoryStore {
  objects = new Map<string, Buffer>()
  gets = []

  async put(key, chunks) {
    this.objects.set(key, Buffer.concat(chunks))
  }

  async get(key, { position = 0, length = Infinity } = {}) {
    this.gets.push(key)
    if (!this.objects.has(key)) throw new ObjectStoreError('missing', `the object ${key} is missing`)
    return Buffer.from(this.objects.get(key).subarray(position, position + length))
  }

  /** The pages are short, so that callers must ask again. */
  async list(prefix, after) {
    return this.keys(prefix)
      .filter((key) => key > after)
      .slice(0, 7)
  }

  async folders(prefix) {
    return [...new Set(this.keys(prefix).map((key) => key.slice(prefix.length).split('/')[0]))]
  }

  async delete(keys) {
    for (const key of keys) this.objects.delete(key)
  }

  keys(prefix = '') {
    return [...this.objects.keys()].filter((key) => key.startsWith(prefix)).sort()
  }
}

/** One partition, with its batches in memory. Each batch has two records, at `timestamp` and a millisecond later. */
export class Uploads {
  clock = new TestClock()
  batches = []
  aborted = []
  head = { number: 0, manifestKey: '', startOffset: 0, endOffset: 0, bytes: 0, maxTimestamp: -1, aborted: [] }
  #rng = seededRng(1)
  #producers = new ProducerTracker()

  constructor(store = new MemoryStore(), storeId = STORE) {
    this.store = store
    this.storeId = storeId
    this.catalog = new Catalog(store, 2 ** 20)
  }

  /** Uploads one object, with a block for each batch. */
  async upload(...options) {
    for (const one of options) {
      const bytes = batch({ records: 2, ...one })
      new RecordBatchView(bytes).stampBaseOffset(2 * this.batches.length)
      this.batches.push(bytes)
    }
    const { catalog, clock, head, storeId } = this
    const draft = new RemoteLogDraft({
      catalog,
      clock,
      entropy: { bytes: (length) => Uint8Array.from({ length }, () => this.#rng.below(256)) },
      logKey: { storeId, topicId: TOPIC, partition: 0, number: head.number + 1 },
      base: head,
      manifest: head.number === 0 ? EMPTY_MANIFEST : await catalog.readManifest(head),
      producers: this.#producers,
    })
    const source = {
      read: async (offset) => this.batches[offset / 2],
      abortedTransactions: () => this.aborted,
      hasProducer: () => true,
    }
    await draft.addObject(source, 2 * this.batches.length, 2 ** 20)
    this.#producers = draft.producers
    this.head = { isTiered: true, isRestored: false, ...head, ...(await draft.finish(head.startOffset, 0)) }
  }
}

export function storeOf(fields = {}) {
  const lineage = { ancestors: [], takenOver: [], pendingStoreIds: [] }
  const backups = { backedUpSinceMs: 0, checkpointNumber: 100, backupKey: '', problem: null, verifiedKey: '' }
  return { revision: 1, storeId: STORE, allowsTiering: true, ...lineage, ...backups, ...fields }
}

export function flip(store, key, position) {
  const bytes = store.objects.get(key)
  bytes[position < 0 ? bytes.length + position : position] ^= 1
}
