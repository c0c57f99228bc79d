/** Reads a scheduler's topics from outside, without a group: its checkpoints, its changelogs and the calls of its schedule topic. */
import { changelogTopicOf, scheduleTopicOf } from '@millrace/base'
import { BrokerError, ConfigError, listOffsets } from '@millrace/client'
import type { TopicMetadata } from '@millrace/client'
import type { DeadLetterHost } from '@millrace/handlers'
import { decodeCall } from '@millrace/producer-client/scheduling'
import type { ScheduleCall } from '@millrace/producer-client/scheduling'
import { ErrorCode } from '@millrace/protocol'
import { Message, OffsetOutOfRangeError } from '@millrace/reader'
import type { ReadOptions } from '@millrace/reader'
import { parseCheckpoint } from '../core/checkpoint.ts'
import type { Checkpoint } from '../core/checkpoint.ts'
import type { StoredEntry } from '../core/write-buffer.ts'
import { DUE_HEADER } from '../task/restore.ts'

type ScheduleHost = Pick<DeadLetterHost, 'cluster' | 'options' | 'read'>
type RawMessage = Message<Buffer | null, Buffer | null>

const READER_OPTIONS = {
  isolationLevel: 'read_committed',
  minBytes: 1,
  prefetchBytes: 2 * 1024 * 1024,
} as const
/** The search for the last checkpoints starts with this many trailing offsets, and widens by this factor. */
const TAIL_OFFSETS = 16

export class ScheduleReader {
  readonly name: string
  readonly #host: ScheduleHost
  readonly #signal: AbortSignal

  constructor(host: ScheduleHost, target: string, signal: AbortSignal) {
    this.name = scheduleTopicOf(target)
    this.#host = host
    this.#signal = signal
  }

  /** @returns undefined if the topic does not exist @throws BrokerError if it is hidden from this client */
  async describe(name: string): Promise<TopicMetadata | undefined> {
    const { cluster } = this.#host
    await cluster.retrying(`look up topic ${name}`, cluster.scope({ signal: this.#signal }), () =>
      cluster.refresh([name]),
    )
    const errorCode = cluster.metadata.topicError(name)
    if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED)
      throw new BrokerError(errorCode, `topic ${name}`, null, cluster.needs('read', { topic: name }))
    return cluster.metadata.topic(name)
  }

  /** The last stable offset of each partition. */
  async endOffsets({ name: topic, partitions }: TopicMetadata): Promise<number[]> {
    const { cluster } = this.#host
    const queries = partitions.map((_, partition) => ({ topic, partition, at: 'latest' as const }))
    const ends = await listOffsets(cluster, queries, cluster.scope({ signal: this.#signal }))
    return ends.map(({ offset }) => offset)
  }

  /** The last checkpoint of each partition that has one. Unlike commit metadata, a checkpoint never expires. */
  async checkpoints(): Promise<Map<number, Checkpoint>> {
    const found = new Map<number, Checkpoint>()
    const topic = await this.describe(changelogTopicOf(this.name, '_checkpoint'))
    if (topic === undefined) return found
    let ends = [...(await this.endOffsets(topic)).entries()].filter(([, endOffset]) => endOffset > 0)
    for (let count = TAIL_OFFSETS; ends.length > 0; count *= TAIL_OFFSETS) {
      const from = new Map(ends.map(([partition, endOffset]) => [partition, Math.max(0, endOffset - count)]))
      await this.#read(topic.name, { from, partitions: [...from.keys()] }, ({ partition, value }) => {
        const checkpoint = parseCheckpoint(String(value))
        if (checkpoint !== null) found.set(partition, checkpoint)
      })
      ends = ends.filter(([partition]) => !found.has(partition) && from.get(partition)! > 0)
    }
    return found
  }

  /** Visits a partition's calls, until `visit` returns `stop`. The call is null for a record that will become a dead letter. */
  async calls(
    partition: number,
    offset: number,
    visit: (message: RawMessage, call: ScheduleCall | null) => 'stop' | void,
  ): Promise<void> {
    for (let from: ReadOptions['from'] = offset > 0 ? { offset } : 'earliest'; ; from = 'earliest') {
      try {
        const range = { from, partitions: [partition] }
        return await this.#read(
          this.name,
          range,
          (message) => visit(message, tryDecodeCall(message)),
          'error',
        )
      } catch (error) {
        // A scheduler has deleted calls meanwhile. That loses nothing, so don't let the reader warn of it.
        if (!(error instanceof OffsetOutOfRangeError)) throw error
      }
    }
  }

  /** The current entries of a store's partition, by key in the stored form. @param project reduces each value to what is needed */
  async entries(
    store: string,
    partition: number,
    isWanted: (id: string) => boolean,
    project: (value: string) => string = (value) => value,
  ): Promise<Map<string, StoredEntry>> {
    const entries = new Map<string, StoredEntry>()
    const name = changelogTopicOf(this.name, store)
    if ((await this.describe(name)) === undefined) return entries
    await this.#read(name, { from: 'earliest', partitions: [partition] }, (message) => {
      const id = Message.keyBytes(message) ?? ''
      if (!isWanted(id)) return
      if (message.value === null) entries.delete(id)
      else
        entries.set(id, {
          value: project(message.value.toString('latin1')),
          dueMs: Number(message.header(DUE_HEADER)),
        })
    })
    return entries
  }

  async #read(
    topic: string,
    range: ReadOptions,
    visit: (message: RawMessage) => 'stop' | void,
    offsetReset: 'earliest' | 'error' = 'earliest',
  ): Promise<void> {
    const options = { ...range, until: 'end', tracing: false, signal: this.#signal } as const
    await using reader = this.#host.read(topic, options, { ...READER_OPTIONS, offsetReset })
    for await (const batch of reader.batches())
      for (const message of batch) if (visit(message) === 'stop') return
  }
}

function tryDecodeCall({ raw, headers }: RawMessage): ScheduleCall | null {
  try {
    return decodeCall({ ...raw, headers })
  } catch (error) {
    if (error instanceof ConfigError) return null
    throw error
  }
}
