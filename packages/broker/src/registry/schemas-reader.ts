/**
 * Keeps the registry's image up to date with `_schemas`. It reads only when it is asked to, so an idle registry costs
 * nothing.
 *
 * Invariant: if `catchUp` succeeds, the image has every change that was acknowledged before `catchUp` was called.
 */
import { type Env, LogLimiter, NO_LEADER_EPOCH, NO_NODE, type Offset } from '@millrace/base'
import { decodeRecord, type DecodedRecord, RegistryError, RegistryImage } from '@millrace/registry'
import { RecordBatchView } from '@millrace/record'
import { readCoordinatorRecords, UnreadableRecordError } from '../coordinator/runtime/coordinator-records.ts'
import type { SchemasPosition, SchemasReadResult } from '../context/registry-calls.ts'
import { schemaGuid } from './schema-guid.ts'
import type { SchemasTopic } from './schemas-topic.ts'

interface SchemasReaderOptions {
  readonly env: Pick<Env, 'clock' | 'timers' | 'log'>
  readonly topic: SchemasTopic
  readonly bytesMax: number
  read(position: SchemasPosition): Promise<SchemasReadResult>
}

/** An in-memory registry image, and the position in `_schemas` up to which it has been replayed. */
interface RegistryCopy {
  readonly image: RegistryImage
  /** Null if `_schemas` does not exist or has not been read yet. */
  position: SchemasPosition | null
  /** The copy has applied every tombstone that was written before this time. */
  completeAtMs: number
}

/** The minimum time that a load may take before it is restarted, even if `delete.retention.ms` is very short. */
const LOAD_MS_MIN = 60_000

export class SchemasReader {
  readonly #options: SchemasReaderOptions
  readonly #warnings = new LogLimiter(60_000)
  #current: RegistryCopy
  /** A copy that is being loaded. It replaces the current one when it reaches the log end. */
  #loading: RegistryCopy | null = null
  #runningRead: Promise<string | null> | null = null
  #queuedRead: Promise<string | null> | null = null

  constructor(options: SchemasReaderOptions) {
    this.#options = options
    this.#current = this.#emptyCopy(null)
  }

  get image(): RegistryImage {
    return this.#current.image
  }

  get position(): SchemasPosition | null {
    return this.#current.position
  }

  /** Reads `_schemas` to its end. @returns null on success, or a reason to retry. @throws RegistryError if retrying is futile */
  catchUp(): Promise<string | null> {
    if (this.#runningRead === null)
      return (this.#runningRead = this.#readToEnd().finally(() => (this.#runningRead = null)))
    // Wait for a fresh read, because the read in progress may have fetched the log end offset before this call began.
    const startNextRead = (): Promise<string | null> => {
      this.#queuedRead = null
      return this.#runningRead ?? this.catchUp()
    }
    return (this.#queuedRead ??= this.#runningRead.then(startNextRead, startNextRead))
  }

  async #readToEnd(): Promise<string | null> {
    const { env, topic, read } = this.#options
    const leadership = topic.leadership()
    this.#resetIfTopicChanged(leadership?.topicId)
    if (leadership === null) return await topic.verifyAbsence()
    if (leadership.leader === NO_NODE) return 'its topic _schemas has no leader'
    const start = { ...leadership, endOffset: 0 as Offset, lastEpoch: NO_LEADER_EPOCH }
    let copy = this.#loading ?? this.#current
    for (;;) {
      const askedAtMs = env.clock.monoMs()
      const position = { ...(copy.position ?? start), ...leadership }
      const result = await read(position)
      if (result.kind === 'failed') return `its topic _schemas can't be read: ${result.reason}`
      if (result.kind === 'diverged') return this.#onDiverged({ ...start, endOffset: result.logStartOffset })
      if (copy.position === null || (result.batches.length > 0 && this.#mayLackTombstones(copy))) {
        copy = this.#loading = this.#emptyCopy(start)
        if (position.endOffset > 0) continue
      }
      copy.position = this.#replay(copy.image, position, result.batches)
      if (result.highWatermark < 0) {
        // The high watermark may stay unknown until a controller is back. Meanwhile, serve the schemas read so far.
        if (this.#current.position === null) this.#current = copy
        return 'the leader of its topic _schemas is not sure yet where the log ends'
      }
      // A new leader may report a stale high watermark along with records. Trust the value only if the response is empty, or if a
      // record of the leader's own epoch is committed.
      const isEndSure = result.batches.length === 0 || copy.position.lastEpoch === leadership.leaderEpoch
      if (isEndSure && copy.position.endOffset >= result.highWatermark) {
        copy.completeAtMs = askedAtMs
        this.#current = copy
        this.#loading = null
        return null
      }
      if (result.batches.length === 0) return 'the leader of its topic _schemas is short of memory'
      // Yield, so that a long load can't delay heartbeats. Reads from a shard on this thread never yield to the event loop.
      await new Promise<void>((resolve) => env.timers.endOfTurn(resolve))
    }
  }

  /** Whether compaction may have removed tombstones that `copy` has not read, which would leave deleted schemas in it. */
  #mayLackTombstones(copy: RegistryCopy): boolean {
    const { env, topic } = this.#options
    const safeMs = Math.max(topic.tombstoneRetentionMs() / 2, copy === this.#loading ? LOAD_MS_MIN : 0)
    return env.clock.monoMs() - copy.completeAtMs >= safeMs
  }

  #resetIfTopicChanged(topicId: SchemasPosition['topicId'] | undefined): void {
    if (this.#loading?.position?.topicId !== topicId) this.#loading = null
    if (this.position === null || this.position.topicId === topicId) return
    this.#options.env.log.warn(
      {},
      'the topic _schemas was deleted: all schemas are gone, and their records cannot be decoded',
    )
    this.#current = this.#emptyCopy(null)
  }

  #onDiverged(start: SchemasPosition): string {
    const problem = 'the topic _schemas has lost records, by a deletion or an unclean election'
    this.#warn({ logStartOffset: start.endOffset }, `${problem}: schemas may be missing`)
    this.#loading = this.#emptyCopy(start)
    return problem
  }

  #replay(image: RegistryImage, position: SchemasPosition, bytes: Uint8Array): SchemasPosition {
    if (bytes.length === 0) return position
    if (image.bytes > this.#options.bytesMax)
      throw new RegistryError(
        'STORE',
        'The schemas do not fit into the memory of this broker. Give it a larger heap.',
      )
    const batches = bufferOf(bytes)
    for (const { offset, record } of decodeSchemaRecords(batches)) {
      if (offset < position.endOffset) continue
      if (record.type === 'SKIPPED' && record.problem !== null)
        this.#warn({ offset, reason: record.problem }, 'the schema registry skips a record of _schemas')
      image.replay(record)
    }
    const last = new RecordBatchView(batches)
    while (last.end < batches.length) last.at(batches, last.end)
    return { ...position, endOffset: (last.lastOffset + 1) as Offset, lastEpoch: last.partitionLeaderEpoch }
  }

  #warn(fields: object, message: string): void {
    const { clock, log } = this.#options.env
    if (this.#warnings.shouldLog(clock.monoMs())) log.warn(fields, message)
  }

  #emptyCopy(position: SchemasPosition | null): RegistryCopy {
    return { image: new RegistryImage(schemaGuid), position, completeAtMs: this.#options.env.clock.monoMs() }
  }
}

function decodeSchemaRecords(
  batches: Buffer,
): readonly { readonly offset: Offset; readonly record: DecodedRecord }[] {
  const decodeText = (bytes: Uint8Array | null): string | null => bytes && bufferOf(bytes).toString()
  try {
    return readCoordinatorRecords<DecodedRecord>(
      { decode: (key, value) => decodeRecord(decodeText(key), decodeText(value)) },
      batches,
    ).records
  } catch (error) {
    if (!(error instanceof UnreadableRecordError)) throw error
    throw new RegistryError('STORE', `A batch of the topic _schemas can't be read: ${error.message}`)
  }
}

function bufferOf({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length)
}
