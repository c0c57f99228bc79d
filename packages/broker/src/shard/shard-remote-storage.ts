/** The remote storage resources that a shard's partitions share, and the timer that schedules their uploads. */
import { BucketGuard, publishRequestProblems, RemoteState } from '@millrace/backup/shard'
import { BufferPool, LogLimiter, type ObjectStore, ObjectStoreError, Semaphore } from '@millrace/base'
import { type Partition, type RemoteDependencies, type Uploader, UploadQueue } from '@millrace/partition'
import { BlockCache, Catalog, RateLimiter, WatchedStore } from '@millrace/tiering'
import type { ShardContext } from '../context/shard-context.ts'

/** A broker's upload buffers hold this many full-size objects in total, but at least one object per shard. */
const OBJECTS_IN_MEMORY = 2
/** Limit on concurrent log downloads. Running several at once lets them share checkpoint file writes. */
const LOG_DOWNLOADS_MAX = 16
/** The share of the cache for manifests and indexes. */
const CATALOG_SHARE = 1 / 16
/** The name of the running uploads in the broker's shared counts. */
const UPLOADS = 'uploads'
const LOG_WINDOW_MS = 60_000
const LOG_LINES_MAX = 10

export class ShardRemoteStorage {
  readonly #state: RemoteState
  readonly dependencies: RemoteDependencies
  readonly uploads: UploadQueue
  readonly guard: BucketGuard
  readonly #context: ShardContext
  readonly #partitions: () => Iterable<Partition>
  readonly #logLimiter = new LogLimiter(LOG_WINDOW_MS, LOG_LINES_MAX)
  readonly #store: WatchedStore
  #isTicking = false

  constructor(context: ShardContext, partitions: () => Iterable<Partition>) {
    const { env, config, deadlines, cluster, limitMemory } = context
    const { clock, timers, entropy, log: logger } = env
    const { remote, nodeId } = config
    const shards = Math.max(1, config.shards)
    const cacheBytes = remote.cacheBytes / shards
    const uploadBytes = remote.objectBytes * Math.max(1, OBJECTS_IN_MEMORY / shards)
    this.#context = context
    this.#partitions = partitions
    this.#state = new RemoteState(context)
    this.#store = new WatchedStore(openStore(context), clock)
    this.guard = new BucketGuard(context, this.#store)
    this.dependencies = {
      ...{ clock, timers, entropy, deadlines, logger, nodeId, config: remote },
      catalog: new Catalog(this.#store, cacheBytes * CATALOG_SHARE),
      cache: new BlockCache(clock, cacheBytes * (1 - CATALOG_SHARE)),
      pool: new BufferPool({ maxPooledBytes: uploadBytes }),
      copyRateLimiter: new RateLimiter(clock, remote.copyBytesPerSecondMax, limitMemory.uploadRate),
      fetchRateLimiter: new RateLimiter(clock, remote.fetchBytesPerSecondMax, limitMemory.downloadRate),
      recoveries: new Semaphore(LOG_DOWNLOADS_MAX),
      store: () => cluster.image.remoteStore,
      checkBucket: () => this.guard.checkBeforeUpload(),
      isBucketShared: () => this.guard.isShared(),
      alterHead: async (log) => (await this.#state.alter({ log })).errorCode,
      report: (fields, { message: reason }, message) => {
        if (!this.#logLimiter.shouldLog(clock.monoMs(), message + reason) || context.isDraining) return
        logger.error({ ...fields, reason, leftOut: this.#logLimiter.suppressedCount }, message)
      },
    }
    this.uploads = new UploadQueue(this.dependencies, uploadBytes, () => env.rng.u32(), {
      tryAdd: (max) => context.counts.tryAdd(UPLOADS, 'the broker', max),
      remove: () => context.counts.remove(UPLOADS, 'the broker'),
    })
  }

  *uploaders(): Generator<Uploader> {
    for (const { remote } of this.#partitions()) {
      const uploader = remote?.uploader ?? null
      if (uploader !== null) yield uploader
    }
  }

  onImage(): void {
    if (this.#isTicking || this.#context.cluster.image.remoteStore === null) return
    this.#isTicking = true
    void publishRequestProblems(this.#context, this.#state, this.#store)
    this.#scheduleUploadCheck()
  }

  close(): void {
    this.dependencies.catalog.store.close()
  }

  #scheduleUploadCheck(): void {
    const { deadlines, config } = this.#context
    deadlines.after(config.remote.taskIntervalMs, () => {
      if (this.#context.isDraining) return
      this.uploads.startDueSteps(this.uploaders())
      this.#scheduleUploadCheck()
    })
  }
}

/** If no bucket is configured, returns a store that rejects every call: the broker may still be assigned tiered partitions. */
function openStore({ env, config }: ShardContext): ObjectStore {
  const { bucket } = config.remote
  if (bucket !== null && env.openObjectStore !== undefined) return env.openObjectStore(bucket)
  const reason = bucket === null ? 'remote.storage.url is not set' : 'this environment has no buckets'
  const reject = (): Promise<never> =>
    Promise.reject(new ObjectStoreError('refused', `broker ${config.nodeId} can't use the bucket: ${reason}`))
  return { put: reject, get: reject, list: reject, folders: reject, delete: reject, close: () => {} }
}
