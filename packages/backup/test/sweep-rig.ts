/** Clusters on one bucket, reduced to what garbage collection sees. Stores and topics are named by one letter. */
import { seededRng } from '@millrace/base'
import { MetadataDelta, MetadataImage } from '@millrace/metadata'
import { metadataRecord } from '@millrace/protocol'
import { Catalog } from '../../tiering/src/catalog.ts'
import { encodeEnvelope } from '../../tiering/src/envelope.ts'
import { checkpointName, newLogKey } from '../../tiering/src/keys.ts'
import { Sweeper } from '../src/collect/sweep.ts'
import { writeCheckpoint } from '../src/store/checkpoint.ts'
import { pinBackup } from '../src/store/pins.ts'
import { idOf, storeOf, Uploads } from './rig.ts'

export const MINUTE = 60_000
export const HOUR = 60 * MINUTE
export const DAY = 24 * HOUR
/** A Monday at midnight. */
export const START = Date.UTC(2026, 0, 5)
export const NO_TIERS = { hourly: 0, daily: 0, weekly: 0, deleteDelayMs: HOUR, intervalMs: 5 * MINUTE }

class Bucket {
  store = new Uploads().store
  wallMs = START
  monoMs = 0
  #rng = seededRng(1)
  env = {
    clock: { wallMs: () => this.wallMs, monoMs: () => this.monoMs },
    entropy: { bytes: (length) => Uint8Array.from({ length }, () => this.#rng.below(256)) },
  }

  pass(ms) {
    this.wallMs += ms
    this.monoMs += ms
  }

  /** Such as `1.backup t0/1.data cluster.pin`. */
  files(letter) {
    return this.store
      .keys(idOf(letter))
      .filter((key) => !key.endsWith('.takeover'))
      .map((key) => key.replace(/-[\da-f]{16}\./, '-.'))
      .sort()
      .map((key) =>
        key
          .replace(/.*\/topics\/(.)[^/]*\/(\d+)\/0*(\d+)-.*\./, '$1$2/$3.')
          .replace(/.*\/backups\/0*(\d+)-.*\./, '$1.')
          .replace(/.*-(user|cluster|topic)-.*\./, '$1.'),
      )
      .join(' ')
  }
}

export class Cluster {
  /** The heads of each topic's partitions. */
  topics = new Map()
  policy = NO_TIERS
  /** Runs while a sweep waits for the listings. */
  meanwhile = async () => {}
  #goneTopics = []
  #objects = new Map()

  constructor(bucket, letter, fields = {}) {
    this.bucket = bucket
    this.id = idOf(letter)
    this.remoteStore = storeOf({ storeId: this.id, checkpointNumber: 0, ...fields })
    this.restart()
  }

  restart() {
    this.sweeper = new Sweeper({
      catalog: new Catalog(this.bucket.store, 0),
      env: this.bucket.env,
      latestImage: async () => this.image(),
      awaitListings: () => this.meanwhile(),
    })
  }

  /** Uploads one object. Unless `appends`, it replaces the earlier ones. With `isPaged`, the objects so far become a page. */
  async upload(topic = 't', { partition = 0, appends = false, isPaged = false } = {}) {
    const heads = this.topics.get(topic) ?? []
    const before = heads[partition] ?? { number: 0, endOffset: 0, startOffset: 0 }
    const number = before.number + 1
    const put = async (kind, fields) => {
      const logKey = { storeId: this.id, topicId: idOf(topic), partition, number }
      const key = newLogKey(logKey, kind, this.bucket.env.entropy)
      await this.bucket.store.put(key, [encodeEnvelope(key, fields)])
      return key
    }
    const span = { startOffset: before.endOffset, endOffset: before.endOffset + 1, bytes: 1 }
    let { pages, objects } = (appends && this.#objects.get(before.manifestKey)) || { pages: [], objects: [] }
    objects = [...objects, { ...span, key: await put('data', {}), indexBytes: 0, producersBytes: 0 }]
    if (isPaged) {
      pages = [...pages, { ...span, startOffset: objects[0].startOffset, key: await put('page', objects) }]
      objects = []
    }
    const manifestKey = await put('manifest', { pages, objects })
    this.#objects.set(manifestKey, { pages, objects })
    const startOffset = appends ? before.startOffset : span.startOffset
    heads[partition] = { ...span, number, manifestKey, startOffset, maxTimestamp: -1, aborted: [] }
    this.topics.set(topic, heads)
  }

  deleteTopic(topic) {
    this.topics.delete(topic)
    this.#goneTopics.push(idOf(topic))
  }

  async backUp({ isBackup = true, isPartial = false, isAcknowledged = true } = {}) {
    const atMs = this.bucket.wallMs
    const number = ++this.remoteStore.checkpointNumber
    const parts = { storeId: this.id, number, atMs, writtenAtMs: atMs, cutId: idOf('c'), isBackup, isPartial }
    const checkpoint = {
      name: checkpointName(parts),
      image: this.image(),
      goneTopics: [...this.#goneTopics],
      retention: this.policy,
      ...(isPartial && { stale: [{ topic: 't', partition: 0, atMs: -1, reason: 'it has no leader' }] }),
    }
    await writeCheckpoint(this.bucket.store, checkpoint)
    const { key } = checkpoint.name
    const recorded = isPartial
      ? { partial: { key, staleCount: 1, stale: [] } }
      : { backupKey: key, partial: null }
    if (isBackup && isAcknowledged) Object.assign(this.remoteStore, recorded)
    return { ...checkpoint, topics: structuredClone(this.topics) }
  }

  /** Uploads, and makes a backup. */
  async step(options) {
    await this.upload()
    return this.backUp(options)
  }

  pin({ topics: _, ...backup }, reason, ownerId = this.id) {
    const { store, env, wallMs } = this.bucket
    return pinBackup(store, backup, { ownerId, reason, atMs: wallMs }, env.entropy)
  }

  /** Restores the backup of this cluster into a new one. */
  async restore(backup, letter, { takesOver = false, isPinned = true } = {}) {
    const { ancestors, takenOver } = this.remoteStore
    const next = new Cluster(this.bucket, letter, {
      ancestors: [...ancestors, this.id],
      takenOver: takesOver ? [...takenOver, this.id] : [],
    })
    next.topics = structuredClone(backup.topics)
    next.#objects = this.#objects
    if (isPinned) await next.pin(backup, 'cluster')
    return next
  }

  /** Sweeps a little more than the given time later. */
  sweep(afterMs = HOUR) {
    this.bucket.pass(afterMs + 1)
    return this.sweeper.sweep(this.policy)
  }

  image() {
    const state = { replicas: [1], isr: [1], removingReplicas: [], addingReplicas: [], directories: [] }
    const records = [metadataRecord('RemoteStoreRecord', { store: structuredClone(this.remoteStore) })]
    for (const [name, heads] of this.topics) {
      records.push(metadataRecord('TopicRecord', { name, topicId: idOf(name) }))
      for (const [partitionId, head] of heads.entries()) {
        const ids = { topicId: idOf(name), partitionId }
        records.push(
          metadataRecord('PartitionRecord', {
            ...ids,
            ...state,
            leader: 1,
            leaderEpoch: 0,
            partitionEpoch: 0,
          }),
        )
        if (head !== undefined)
          records.push(
            metadataRecord('RemoteLogRecord', {
              ...ids,
              head: { isTiered: true, isRestored: false, ...head },
            }),
          )
      }
    }
    const empty = MetadataImage.empty('')
    return new MetadataDelta(empty).replayAll(records).apply(empty.position)
  }
}

export function newCluster() {
  const bucket = new Bucket()
  return { bucket, store: bucket.store, cluster: new Cluster(bucket, 'a') }
}
