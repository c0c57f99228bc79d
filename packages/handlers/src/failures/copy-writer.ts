/** Writes copies of records to retry and dead-letter topics, with the bytes of their keys, values and headers. */
import { messageOf } from '@millrace/base'
import {
  abortable,
  Admin,
  BrokerError,
  CLIENT_OPTIONS,
  ClosedError,
  MillraceError,
  type MillraceErrorCode,
} from '@millrace/client'
import type { CallOptions, ClientOptions, Cluster, TopicMetadata } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import type { Compression, ScheduleOptions } from '@millrace/producer-client'
import type { MessageHeader, RawMessage } from '@millrace/reader'
import { checkCompressionSupport, CompressionType } from '@millrace/record'
import { hasErrorCause } from '@millrace/protocol'

export interface RecordCopy extends RawMessage {
  readonly headers: readonly MessageHeader[]
  /** The original record's partition. The copy goes to this number modulo the topic's partition count. */
  readonly partition: number
}

/**
 * The producer's request size limit. It fits any record that a broker accepts by default, so that only the topic's own size limit
 * rejects a record.
 */
export const REQUEST_BYTES_MAX = 96 * 1024 * 1024
const TOO_LARGE_CODES: ReadonlySet<MillraceErrorCode> = new Set([
  'MESSAGE_TOO_LARGE',
  'RECORD_LIST_TOO_LARGE',
])

export class CopyWriter {
  readonly #cluster: Cluster
  readonly #options: ClientOptions
  #admin: Admin | null = null
  readonly #producers = new Map<Compression, Producer>()
  /** Pending metadata lookups, by topic. All writes to a topic await the same lookup, which keeps them in order. */
  readonly #pendingLookups = new Map<string, Promise<TopicMetadata>>()
  readonly #closing = new AbortController()

  /** Connects on first use. @param options the consumer's options, of which only the shared ones are used */
  constructor(cluster: Cluster, options: ClientOptions) {
    this.#cluster = cluster
    this.#options = pickClientOptions(options)
  }

  get admin(): Admin {
    return (this.#admin ??= new Admin(this.#options))
  }

  /**
   * Resolves when all in-sync replicas have the copy. Copies for one partition keep the order of the calls, unless one is too
   * large for a shared batch.
   *
   * @throws MillraceError `WRITE_FAILED` with the remedy if the topic rejects the copy for good; else a retriable error
   */
  async write(topic: string, copy: RecordCopy, { signal }: Pick<CallOptions, 'signal'> = {}): Promise<void> {
    const known = this.#pendingLookups.has(topic) ? undefined : this.#cluster.metadata.topic(topic)
    const record = withTargetPartition(copy, known ?? (await abortable(this.#lookUpTopic(topic), signal)))
    const send = (compression: Compression): Promise<unknown> =>
      this.#getOrCreateProducer(compression)
        .send(topic, record, signal && { signal })
        .catch((error: unknown) => {
          const stronger = isTooLarge(error) ? nextCompression(compression) : null
          return stronger === null ? Promise.reject(error) : send(stronger)
        })
    await send('none').catch(rethrowWithRemedy(topic))
  }

  /** Resolves when the copy is stored as a scheduled message. Throws like `write`, but never compresses. */
  async schedule(topic: string, copy: RecordCopy, options: ScheduleOptions): Promise<void> {
    const known =
      this.#cluster.metadata.topic(topic) ?? (await abortable(this.#lookUpTopic(topic), options.signal))
    await this.#getOrCreateProducer('none').schedule(topic, withTargetPartition(copy, known), options)
  }

  /** Returns the record with the partition that `write` would choose, so a transaction can send it. Throws like `write`. */
  async assignPartition(topic: string, copy: RecordCopy, signal: AbortSignal): Promise<RecordCopy> {
    return withTargetPartition(copy, await abortable(this.#lookUpTopic(topic), signal))
  }

  /** Abandons the copies that are not acknowledged yet. */
  async close(): Promise<void> {
    this.#closing.abort(new ClosedError('producer'))
    const producers = [...this.#producers.values()]
    // Ignore a failed flush, because the callers of `write` get the error.
    await Promise.allSettled(producers.map((producer) => producer.close({ timeoutMs: 1 })))
    await this.#admin?.close()
  }

  #lookUpTopic(topic: string): Promise<TopicMetadata> {
    const running = this.#pendingLookups.get(topic)
    if (running !== undefined) return running
    const scope = this.#cluster.scope({ signal: this.#closing.signal })
    const lookUp = this.#cluster.topic(topic, scope).catch(rethrowWithRemedy(topic))
    const forget = (): void => void this.#pendingLookups.delete(topic)
    this.#pendingLookups.set(topic, lookUp)
    lookUp.then(forget, forget)
    return lookUp
  }

  #getOrCreateProducer(compression: Compression): Producer {
    const known = this.#producers.get(compression)
    if (known !== undefined) return known
    // A producer created after `close` would never be closed.
    this.#closing.signal.throwIfAborted()
    // Turn auto-creation off: an auto-created topic would not keep dead letters for ever.
    const producer = new Producer({
      ...this.#options,
      allowAutoTopicCreation: false,
      lingerMs: 0,
      requestBytesMax: REQUEST_BYTES_MAX,
      // Compression is used only to retry oversized records, so send each record in a batch of its own.
      ...(compression !== 'none' && { compression, batchBytesMax: 1 }),
    })
    this.#producers.set(compression, producer)
    return producer
  }
}

/**
 * Returns the next codec to try for a retry or dead-letter record that is too large, or null if all were tried. The original
 * record may have fitted its topic only because it was compressed. Tries gzip first, because more clients support it, and then
 * zstd, which can compress far better.
 */
export function nextCompression(tried: Compression): Compression | null {
  if (tried === 'none') return 'gzip'
  return tried === 'gzip' && checkCompressionSupport(CompressionType.zstd) === null ? 'zstd' : null
}

/** Picks the consumer options that also apply to its internal clients, which share all their connections. */
export function pickClientOptions(options: ClientOptions): ClientOptions {
  const shared = Object.keys(CLIENT_OPTIONS).map((name) => [name, options[name as keyof ClientOptions]])
  const sharing = options.sharing && { ...options.sharing, includesProduce: true }
  return { ...(Object.fromEntries(shared) as ClientOptions), sharing }
}

function withTargetPartition(copy: RecordCopy, { partitions }: TopicMetadata): RecordCopy {
  return { ...copy, partition: copy.partition % partitions.length }
}

export function isTooLarge(error: unknown): boolean {
  return error instanceof MillraceError && (TOO_LARGE_CODES.has(error.code) || isTooLarge(error.cause))
}

/** Returns a `catch` handler that rethrows the error, adding a suggested fix if the error is not retriable. */
function rethrowWithRemedy(topic: string): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof MillraceError) || error.retriable) throw error
    const remedy = remedyFor(topic, error)
    if (remedy === null) throw error
    throw new MillraceError(
      'WRITE_FAILED',
      `topic ${topic} rejects the copy: ${messageOf(error)}. ${remedy}`,
      false,
      error,
    )
  }
}

function remedyFor(topic: string, error: MillraceError): string | null {
  if (isTooLarge(error)) return `Raise max.message.bytes of ${topic}`
  if (error.code.endsWith('AUTHORIZATION_FAILED'))
    return `Allow this client to describe and write to ${topic}`
  if (error.code === 'INVALID_RECORD' && hasErrorCause(error.message, 'schemaValidation'))
    return `Copies keep the schema ids of their source: turn off schema validation for ${topic}`
  if (error.code === 'INVALID_RECORD' || error.code === 'CORRUPT_MESSAGE')
    return `A compacted topic needs keys: set cleanup.policy of ${topic} to delete`
  if (error.code === 'INVALID_TIMESTAMP')
    return `Check the clocks of this machine and the brokers, and message.timestamp.after.max.ms and message.timestamp.before.max.ms of ${topic}`
  return error instanceof BrokerError ? `Check the configs of ${topic}` : null
}
