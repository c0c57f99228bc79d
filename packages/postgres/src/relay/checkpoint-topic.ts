/** A relay's compacted topic. Its one partition holds the checkpoints and the markers of recoveries, each under one key. */
import {
  BrokerError,
  ConfigError,
  createTopics,
  describeConfigs,
  listOffsets,
  MillraceError,
} from '@millrace/client'
import type { CallScope, Cluster } from '@millrace/client'
import type { Consumer } from '@millrace/consumer-client'
import type { RecordResult, Transaction } from '@millrace/producer-client'
import type { Checkpoint } from '../core/checkpoint.ts'

export const CHECKPOINT_TOPIC_PREFIX = 'millrace-outbox.'

const CHECKPOINT_KEY = 'checkpoint'
const FORMAT_VERSION = 1
/** Segments are kept small, because compaction leaves the active segment alone. */
const CONFIGS = {
  'cleanup.policy': 'compact',
  'delete.retention.ms': '86400000',
  'segment.bytes': String(32 * 1024 * 1024),
}
/** The number of offsets that the search for a checkpoint reads first, and the factor by which it widens. */
const SEARCH_STEP = 8

export class CheckpointTopic {
  readonly name: string
  readonly #cluster: Cluster
  readonly #consumer: Consumer

  /** @param cluster must not create topics by itself */
  constructor(name: string, cluster: Cluster, consumer: Consumer) {
    this.name = name
    this.#cluster = cluster
    this.#consumer = consumer
  }

  /** Creates the topic if it is missing. @throws ConfigError if retention could delete its checkpoint */
  async ensure(scope: CallScope): Promise<void> {
    const { name } = this
    const cluster = this.#cluster
    await cluster.retrying(`look up topic ${name}`, scope, () => cluster.refresh([name]))
    if (cluster.metadata.topic(name) === undefined)
      await createTopics(cluster, [{ name, partitions: 1, configs: CONFIGS }], { ifNotExists: true }, scope)
    await cluster.topic(name, scope)
    const names = ['cleanup.policy']
    const described = await describeConfigs(cluster, [{ type: 'topic', name }], { names }, scope).catch(
      (error: unknown) => {
        // The relay needs no permission to describe configs.
        if (error instanceof BrokerError && !error.retriable) return []
        throw error
      },
    )
    if ((described[0]?.configs[0]?.value ?? 'compact') !== 'compact')
      throw new ConfigError(
        `retention could delete the checkpoint in topic ${name}: set cleanup.policy=compact`,
      )
  }

  sendMarker(transaction: Transaction): Promise<RecordResult> {
    return transaction.send(this.name, { partition: 0, key: 'marker', value: '' })
  }

  sendCheckpoint(transaction: Transaction, checkpoint: Checkpoint): Promise<RecordResult> {
    const value = JSON.stringify({ version: FORMAT_VERSION, ...checkpoint })
    return transaction.send(this.name, { partition: 0, key: CHECKPOINT_KEY, value })
  }

  /** May miss the newest checkpoint, so it only serves to find out whose topic this is. */
  async peek(scope: CallScope): Promise<Checkpoint | null> {
    const [end] = await listOffsets(this.#cluster, [{ topic: this.name, partition: 0, at: 'latest' }], scope)
    return await this.readLast(end!.offset, scope.signal)
  }

  /** Waits until all transactions before `endOffset` have ended. Searches backwards, because the topic can hold many old checkpoints. */
  async readLast(endOffset: number, signal: AbortSignal | undefined): Promise<Checkpoint | null> {
    for (let until = endOffset, count = SEARCH_STEP; until > 0; count *= SEARCH_STEP) {
      const from = Math.max(0, until - count)
      const range = { from: { offset: from }, until: { offset: until }, partitions: [0], signal }
      let last: Buffer | null = null
      for await (const { key, value } of this.#consumer.read(this.name, range))
        if (key?.toString() === CHECKPOINT_KEY) last = value && Buffer.from(value)
      if (last !== null) return this.#decode(last)
      until = from
    }
    return null
  }

  createMismatchError(): MillraceError {
    const text = `the topic ${this.name} belongs to the outbox of another database. Give each database's outbox its own name. If the other database is gone, run \`millrace topic delete ${this.name}\``
    return new MillraceError('OUTBOX_MISMATCH', text)
  }

  #decode(value: Buffer): Checkpoint {
    const { version, ...checkpoint } = JSON.parse(value.toString()) as Checkpoint & { version: unknown }
    if (version === FORMAT_VERSION) return checkpoint
    throw new ConfigError(
      `a newer release has written the checkpoint in topic ${this.name}: upgrade this relay`,
    )
  }
}
