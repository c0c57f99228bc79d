/**
 * Puts schema ids into records. A record is encoded when it is sent, with a placeholder for the id. If the id is not
 * known yet, the record waits in its topic's admission queue like any other, and gets the id when it leaves the queue.
 */
import { isBytes } from '@millrace/base'
import { registrationOf, SCHEMA_HEADERS, schemaWaits, SerdeError } from '@millrace/client'
import type { Cluster, SchemaWait, SchemaWriter, Topic } from '@millrace/client'
import type { RecordData, RecordHeaderInput } from '@millrace/record'

type Field = 'key' | 'value'
type EncodedFields = Record<Field, RecordData>

const FIELDS = ['key', 'value'] as const
const schemaIdsByCluster = new WeakMap<Cluster, WeakMap<object, SchemaIds>>()

export class SchemaIds<Key = never, Value = never> {
  /** The topic, with serdes that write a placeholder for the schema id. */
  readonly topic: Topic<unknown, unknown, Key, Value>
  readonly #writers: Readonly<Record<Field, SchemaWriter | undefined>>

  private constructor(cluster: Cluster, given: Topic<unknown, unknown, Key, Value>) {
    const { name } = given
    const key = registrationOf(given.key)?.writerAt({ cluster, topic: name, field: 'key' })
    const value = registrationOf(given.value)?.writerAt({ cluster, topic: name, field: 'value' })
    this.topic = { name, key: key?.serde ?? given.key, value: value?.serde ?? given.value }
    this.#writers = { key, value }
  }

  /** Undefined for a topic that uses no registry. */
  static forTopic<Key, Value>(
    cluster: Cluster,
    topic: Topic<unknown, unknown, Key, Value>,
  ): SchemaIds<Key, Value> | undefined {
    if (registrationOf(topic.value) === undefined && registrationOf(topic.key) === undefined) return undefined
    let byTopic = schemaIdsByCluster.get(cluster)
    if (byTopic === undefined) schemaIdsByCluster.set(cluster, (byTopic = new WeakMap()))
    let ids = byTopic.get(topic) as SchemaIds<Key, Value> | undefined
    if (ids === undefined) byTopic.set(topic, (ids = new SchemaIds(cluster, topic)))
    return ids
  }

  /**
   * Writes the schema ids, which may replace the record's key and value.
   * @returns false if `lookUp` is needed first, or an error if the record is rejected
   */
  writeIds(record: EncodedFields): boolean | Error {
    const outcome = this.#writeFieldId('key', record)
    return outcome === true ? this.#writeFieldId('value', record) : outcome
  }

  /** Fetches the schema ids that `writeIds` needs for this record. Rejects only if the signal aborts. */
  async lookUp(record: EncodedFields, wait: SchemaWait): Promise<void> {
    while (this.writeIds(record) === false)
      await this.#writers[this.#writeFieldId('key', record) === false ? 'key' : 'value']!.lookUp(wait)
  }

  /** Removes schema headers copied from a consumed record, which would make consumers decode with the wrong schema. */
  stripSchemaHeaders(headers: readonly RecordHeaderInput[]): readonly RecordHeaderInput[] {
    return headers.filter(
      ({ key }) =>
        !FIELDS.some((field) => key === SCHEMA_HEADERS[field] && this.#writers[field] !== undefined),
    )
  }

  #writeFieldId(field: Field, record: EncodedFields): boolean | Error {
    const data = record[field]
    const outcome = data === null || (this.#writers[field]?.stamp(data as Uint8Array) ?? true)
    if (typeof outcome === 'boolean') return outcome
    if (!isBytes(outcome)) return new SerdeError('encode', `${field} for topic ${this.topic.name}`, outcome)
    record[field] = outcome
    return true
  }
}

interface PendingLookup {
  readonly ids: SchemaIds
  readonly abort: AbortController
  error: Error | undefined
}

/** Tracks pending schema id lookups: at most one per topic, for the topic's first queued record. */
export class SchemaLookups {
  readonly #pendingLookups = new Map<string, PendingLookup>()
  readonly #onEnd: () => void

  constructor(onEnd: () => void) {
    this.#onEnd = onEnd
  }

  get lastError(): Error | undefined {
    return [...this.#pendingLookups.values()].find(({ error }) => error !== undefined)?.error
  }

  getPending(topic: string): Pick<PendingLookup, 'error'> | undefined {
    return this.#pendingLookups.get(topic)
  }

  start(ids: SchemaIds, record: EncodedFields): void {
    const { name } = ids.topic
    const before = this.#pendingLookups.get(name)
    if (before?.ids === ids) return
    const running: PendingLookup = { ids, abort: new AbortController(), error: undefined }
    this.#pendingLookups.set(name, running)
    const onFailure = (error: Error): void => {
      running.error = error
      // Record that a send is waiting for the schema registry. A consumer's handler may be waiting for this send, through a flush
      // or a transaction. If that handler times out, this counter shows that the registry was the cause.
      schemaWaits().count++
    }
    schemaWaits().running++
    const end = (): void => {
      schemaWaits().running--
      if (this.#pendingLookups.get(name) !== running) return
      this.#pendingLookups.delete(name)
      this.#onEnd()
    }
    ids.lookUp(record, { signal: running.abort.signal, onFailure }).then(end, end)
    before?.abort.abort()
  }

  /** Ends the lookups for which no record waits, because their timers would keep the process alive. */
  cancelUnused(queue: { hasWaiting(topic: string): boolean }): void {
    if (this.#pendingLookups.size === 0) return
    for (const [topic, { abort }] of this.#pendingLookups) {
      if (queue.hasWaiting(topic)) continue
      this.#pendingLookups.delete(topic)
      abort.abort()
    }
  }
}
