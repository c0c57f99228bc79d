/**
 * One process's client for the simulated object storage. Requests and responses each take time to arrive. A request already sent
 * still takes effect after the process has died, but a dead process gets no response.
 */
import { type ByteRange, type ObjectStore, ObjectStoreError, type Rng } from '@millrace/base'
import type { Incarnation } from '../kernel/incarnation.ts'
import type { Scheduler } from '../kernel/scheduler.ts'
import { EventKind } from '../kernel/trace.ts'
import type { BucketFault, BucketOperation } from './bucket-fault.ts'
import type { SimBucket } from './sim-bucket.ts'

export interface ProcessStoreOptions {
  readonly bucket: SimBucket
  readonly scheduler: Scheduler
  readonly owner: Incarnation
  readonly rng: Rng
}

/** The maximum one-way latency without faults. */
const LATENCY_MS_MAX = 15
/** The time limit of a call that hangs. */
const HANG_MS = 5000
const KEYS_MAX = 1000

export class ProcessStore implements ObjectStore {
  readonly #options: ProcessStoreOptions
  readonly #inFlightRejects = new Set<(error: ObjectStoreError) => void>()
  #isClosed = false

  constructor(options: ProcessStoreOptions) {
    this.#options = options
  }

  put(key: string, chunks: readonly Uint8Array[]): Promise<void> {
    const { bucket, owner } = this.#options
    // The chunks are copied only when the request arrives, to expose a caller that reuses its buffers too early.
    return this.#simulateRequest('put', [key], (faults) => {
      const content = Buffer.concat(chunks)
      if (bucket.capacityBytes < Infinity && bucket.sizeBytes + content.length > bucket.capacityBytes)
        throw new ObjectStoreError('refused', 'the bucket is full')
      this.#applyWithFaults(faults, () => bucket.store(key, content, owner.node))
    })
  }

  get(key: string, range?: ByteRange): Promise<Buffer> {
    const { bucket, owner, rng } = this.#options
    return this.#simulateRequest('get', [key], (faults) => {
      const content = bucket.contentOf(key)
      if (content === undefined) throw new ObjectStoreError('missing', `the object ${key} is missing`)
      const { position, length } = range ?? { position: 0, length: content.length }
      for (const listener of bucket.readListeners) listener(key, position, owner.node)
      let bytes = Buffer.from(content.subarray(position, position + length))
      if (bytes.length > 0 && hasFault(faults, 'flip')) bytes[rng.below(bytes.length)]! ^= 1 << rng.below(8)
      if (bytes.length > 0 && hasFault(faults, 'cut')) bytes = bytes.subarray(0, rng.below(bytes.length))
      if (range !== undefined && bytes.length < length)
        throw new ObjectStoreError('damaged', `the object ${key} lacks ${length} bytes at ${position}`)
      return bytes
    })
  }

  list(prefix: string, after: string): Promise<string[]> {
    return this.#listKeys(prefix, (keys) => keys.filter((key) => key > after).slice(0, KEYS_MAX))
  }

  folders(prefix: string): Promise<string[]> {
    return this.#listKeys(prefix, (keys) => {
      const paths = keys.map((key) => key.slice(prefix.length).split('/'))
      return [...new Set(paths.filter((path) => path.length > 1).map((path) => path[0]!))]
    })
  }

  delete(keys: readonly string[]): Promise<void> {
    const { bucket, owner } = this.#options
    if (keys.length > KEYS_MAX) throw new RangeError(`a deletion takes up to ${KEYS_MAX} keys`)
    const own = [...keys]
    return this.#simulateRequest('delete', own, (faults) =>
      this.#applyWithFaults(faults, () => {
        for (const key of own) bucket.remove(key, owner.node)
      }),
    )
  }

  close(): void {
    this.#isClosed = true
    for (const reject of this.#inFlightRejects) reject(createUnavailableError('the store is closed'))
    this.#inFlightRejects.clear()
  }

  #listKeys(prefix: string, choose: (keys: string[]) => string[]): Promise<string[]> {
    return this.#simulateRequest('list', [prefix], (faults) =>
      choose(this.#options.bucket.keys(prefix, delayOf(faults, 'stale-list'))),
    )
  }

  #applyWithFaults(faults: readonly BucketFault[], apply: () => void): void {
    if (hasFault(faults, 'late')) {
      this.#options.scheduler.schedule(delayOf(faults, 'late'), EventKind.bucket, null, apply)
      throw createUnavailableError('the connection to the bucket was reset')
    }
    apply()
    if (hasFault(faults, 'lost-answer'))
      throw createUnavailableError('the connection to the bucket was reset')
  }

  /** @param serve runs at the bucket, and may throw `ObjectStoreError` */
  #simulateRequest<T>(
    operation: BucketOperation,
    keys: readonly string[],
    serve: (faults: readonly BucketFault[]) => T,
  ): Promise<T> {
    const { bucket, scheduler, owner, rng } = this.#options
    owner.assertAlive()
    if (this.#isClosed) return Promise.reject(createUnavailableError('the store is closed'))
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    this.#inFlightRejects.add(reject)
    const faults = bucket.drawFaults({ operation, node: owner.node, keys }, rng)
    const latencyMs = (): number => 1 + rng.below(LATENCY_MS_MAX + Math.ceil(delayOf(faults, 'slow') / 2))
    const respond = (settle: () => void): void => {
      if (!owner.alive) return
      scheduler.schedule(hasFault(faults, 'hanging') ? HANG_MS : latencyMs(), EventKind.bucket, owner, () => {
        if (this.#inFlightRejects.delete(reject)) settle()
      })
    }
    scheduler.schedule(latencyMs(), EventKind.bucket, null, () => {
      // Drop a call that `close` has already rejected, because the caller of a PUT may have reused its buffers since.
      if (!this.#inFlightRejects.has(reject)) return
      try {
        throwIfCallFails(faults)
        const value = serve(faults)
        respond(() => resolve(value))
      } catch (error) {
        if (!(error instanceof ObjectStoreError)) throw error
        respond(() => reject(error))
      }
    })
    return promise
  }
}

function throwIfCallFails(faults: readonly BucketFault[]): void {
  if (hasFault(faults, 'hanging'))
    throw createUnavailableError(`the bucket has not answered within ${HANG_MS} ms`)
  if (hasFault(faults, 'failing')) throw createUnavailableError('the bucket answers 503')
  if (hasFault(faults, 'refusing'))
    throw new ObjectStoreError('refused', 'the bucket denies access: check remote.storage.credentials')
}

function hasFault(faults: readonly BucketFault[], kind: BucketFault['kind']): boolean {
  return faults.some((fault) => fault.kind === kind)
}

function delayOf(faults: readonly BucketFault[], kind: BucketFault['kind']): number {
  return Math.max(
    0,
    ...faults.map((fault) => (fault.kind === kind && 'delayMs' in fault ? fault.delayMs : 0)),
  )
}

function createUnavailableError(message: string): ObjectStoreError {
  return new ObjectStoreError('unavailable', message)
}
