/** Replicas with real logs on simulated disks, which share a bucket in memory and a controller that accepts every head. */
import { seededRng, Semaphore } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { RecordBatchView } from '@millrace/record'
import { VirtualTime } from '../../../partition/test/support/virtual-time.ts'
import { batch, openLog, pool, simDisk, write } from '../../../storage/test/rig.ts'
import { Catalog, RateLimiter, Uploader } from '../../src/index.ts'
import { storeOf, TOPIC, Uploads } from '../rig.ts'

/** A batch has two records. A block holds one batch, an object four, and a segment two. */
export const BATCH_BYTES = batch({ records: 2, valueBytes: 100 }).length
export const OBJECT_BYTES = 4 * BATCH_BYTES

export class TestShard {
  time = new VirtualTime()
  bucket = new Uploads().store
  store = storeOf()
  head = undefined
  /** What was logged or reported, as `level: message`. */
  lines = []
  disks = []
  dependencies

  constructor() {
    const { time } = this
    const rng = seededRng(1)
    const logAs = (level) => (_, message) => void this.lines.push(`${level}: ${message}`)
    this.dependencies = {
      clock: time,
      timers: time,
      deadlines: time,
      entropy: { bytes: (length) => Uint8Array.from({ length }, () => rng.below(256)) },
      logger: { info: logAs('info'), warn: logAs('warn'), error: logAs('error') },
      nodeId: 1,
      config: { objectBytes: OBJECT_BYTES, uploadIntervalMs: 0, readsBack: true },
      catalog: new Catalog(this.bucket, 0),
      pool,
      copyRateLimiter: new RateLimiter(time, Infinity),
      recoveries: new Semaphore(1),
      store: () => this.store,
      alterHead: async ({ head }) => ((this.head = head), ErrorCode.NONE),
      checkBucket: async () => {},
      isBucketShared: async () => true,
      report: (_, error, message) => void this.lines.push(`report: ${message}: ${error.message}`),
    }
  }

  /** Runs everything that needs no time, and then lets `ms` pass in the same way. */
  async settle(ms = 0) {
    for (const stepMs of [0, ms]) {
      this.time.advance(stepMs)
      for (let turn = 0; turn < 40; turn++) await this.#turn()
    }
  }

  /** Runs everything that needs no time, until the promise settles. */
  async finish(promise) {
    const progress = { isSettled: false }
    const onSettled = () => (progress.isSettled = true)
    promise.then(onSettled, onSettled)
    for (let turn = 0; !progress.isSettled; turn++) {
      if (turn > 2000) throw new Error('the promise is still pending')
      await this.#turn()
    }
    return promise
  }

  /** The keys of the data objects, in the order of their offsets. */
  async objectKeys() {
    const objects = await Array.fromAsync(this.dependencies.catalog.listObjects(this.head))
    return objects.map(({ key }) => key)
  }

  async #turn() {
    for (const disk of this.disks) disk.settle()
    this.time.endTurn()
    this.time.advance(0)
    await new Promise(setImmediate)
  }
}

export class TestPartition {
  topic = 'orders'
  topicId = TOPIC
  index = 0
  isOnlyReplica = false
  reopened = 0
  replica = {
    role: 'stopped',
    leaderEpoch: 5,
    owedEndOffset: null,
    followersStartOffset: -1,
    droppedByLeader: null,
    mayDropAsFollower: true,
    reopen: () => this.reopened++,
  }
  state = {
    leader: 1,
    leaderEpoch: 5,
    leaderRecoveryState: 0,
    replicas: [1, 2],
    isr: [1, 2],
    addingReplicas: [],
    removingReplicas: [],
  }
  settings = {
    isTiered: true,
    isCopyDisabled: false,
    acceptsLoss: false,
    minInsyncReplicas: 1,
    localRetention: { retentionMs: -1, retentionBytes: -1 },
  }

  constructor(shard = new TestShard(), settings = {}) {
    this.shard = shard
    this.disk = simDisk()
    shard.disks.push(this.disk)
    const config = { segmentBytes: 2 * BATCH_BYTES + 50, retentionMs: -1, segmentMs: Infinity }
    this.log = openLog(this.disk, { clock: shard.time, config })
    this.uploader = new Uploader(this, shard.dependencies)
    Object.assign(this.settings, settings)
  }

  get image() {
    return { ...this.state, head: this.shard.head }
  }

  get highWatermark() {
    return this.log.logEndOffset
  }

  get lastStableOffset() {
    return this.highWatermark
  }

  /** The bytes of all local batches. */
  get batches() {
    const { log } = this
    const batches = []
    for (let offset = log.logStartOffset; offset < log.logEndOffset;) {
      const { records } = log.read({
        offset,
        endOffset: log.logEndOffset,
        maxBytes: 1,
        atLeastOneBatch: true,
        pool,
      })
      batches.push(new RecordBatchView(Buffer.from(records)))
      offset = batches.at(-1).lastOffset + 1
    }
    return batches
  }

  writeStaged() {
    this.log.writeStaged()
  }

  deleteExpiredSegments(endOffset) {
    this.log.applyRetention(this.shard.time.wallMs(), endOffset, this.settings.localRetention)
  }

  /** Appends batches of two records. */
  append(count, { leaderEpoch = 1, ...options } = {}) {
    for (let at = 0; at < count; at++)
      write(this.log, batch({ records: 2, valueBytes: 100, ...options }), leaderEpoch)
    return this
  }

  /** Runs upload steps until none is due. */
  async upload() {
    const { uploader } = this
    for (let step = uploader.nextStep(); step !== null; step = uploader.nextStep())
      await this.shard.finish(uploader.run(step))
    return this
  }
}

/** A leader that has uploaded the offsets below 24, as three objects. */
export function uploadedLeader(settings = {}) {
  return new TestPartition(new TestShard(), settings).append(12).upload()
}

export function spanOf({ logStartOffset, logEndOffset }) {
  return [logStartOffset, logEndOffset]
}

export function producerOf(producerId, fields = {}) {
  return { producerId, producerEpoch: 0, baseSequence: 0, ...fields }
}
