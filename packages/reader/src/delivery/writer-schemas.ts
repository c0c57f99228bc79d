/** Collects the writer schemas of a batch or record and fetches them, so that decoding can then be synchronous. */
import { registrationOf, schemaHeaderOf } from '@millrace/client'
import type { Cluster, SchemaReader, SchemaWait } from '@millrace/client'
import type { RecordReader } from '@millrace/record'
import type { MessageRecord, MessageSource } from '../message.ts'

/** Suffix of the key and value schema headers' names. Searching a batch for it is far cheaper than decoding all headers. */
const HEADER_SUFFIX = Buffer.from('_schema_id')

export class WriterSchemas<Key, Value> {
  readonly #baseSource: MessageSource<Key, Value>
  readonly #key: SchemaReader<Key> | undefined
  readonly #value: SchemaReader<Value> | undefined
  #hasSchemaHeaders = false

  private constructor(cluster: Cluster, given: MessageSource<Key, Value>) {
    const { topic } = (this.#baseSource = given)
    this.#key = registrationOf(given.key)?.readerAt({ cluster, topic, field: 'key' })
    this.#value = registrationOf(given.value)?.readerAt({ cluster, topic, field: 'value' })
  }

  /** Null for a source that uses no registry. */
  static of<Key, Value>(
    cluster: Cluster,
    source: MessageSource<Key, Value>,
  ): WriterSchemas<Key, Value> | null {
    const isPlain = registrationOf(source.value) === undefined && registrationOf(source.key) === undefined
    return isPlain ? null : new WriterSchemas(cluster, source)
  }

  get isReady(): boolean {
    return this.#key?.isReady !== false && this.#value?.isReady !== false
  }

  /** Collects the records' schema ids, up to the first malformed record, and returns a source that decodes them. */
  collectFromBatch(records: RecordReader, offset: number, endOffset: number): MessageSource<Key, Value> {
    const { baseOffset } = records.batch
    const ahead = records.forkCursor()
    let mayHaveHeader: boolean | undefined
    while (ahead.next() && baseOffset + ahead.offsetDelta < endOffset) {
      if (baseOffset + ahead.offsetDelta < offset) continue
      const needsHeaders = ahead.headerCount > 0 && (mayHaveHeader ??= ahead.bytes.includes(HEADER_SUFFIX))
      const headers = needsHeaders ? records.viewAt(ahead).headers : null
      this.#key?.note(
        ahead.bytes,
        ahead.keyStart,
        ahead.keyLength,
        headers && this.#findSchemaHeader(headers, 'key'),
      )
      this.#value?.note(
        ahead.bytes,
        ahead.valueStart,
        ahead.valueLength,
        headers && this.#findSchemaHeader(headers, 'value'),
      )
    }
    const source = this.#sourceForHeaders([])
    return this.#hasSchemaHeaders
      ? { ...source, forRecord: ({ headers }) => this.#sourceForHeaders(headers) }
      : source
  }

  /** Collects the record's schema ids and returns a source that decodes it. */
  collectFromRecord(record: MessageRecord): MessageSource<Key, Value> {
    const [key, value, headers] = [record.keyBuffer(), record.valueBuffer(), record.headers]
    if (key !== null) this.#key?.note(key, 0, key.length, schemaHeaderOf(headers, 'key'))
    if (value !== null) this.#value?.note(value, 0, value.length, schemaHeaderOf(headers, 'value'))
    return this.#sourceForHeaders(headers)
  }

  /** Fetches the collected schemas from the registry. For the errors, see `SchemaReader.lookUp`. */
  async lookUp(wait: SchemaWait): Promise<void> {
    await this.#key?.lookUp(wait)
    await this.#value?.lookUp(wait)
  }

  #findSchemaHeader(headers: MessageRecord['headers'], field: 'key' | 'value'): Uint8Array | null {
    const header = schemaHeaderOf(headers, field)
    if (header !== null) this.#hasSchemaHeaders = true
    return header
  }

  #sourceForHeaders(headers: MessageRecord['headers']): MessageSource<Key, Value> {
    const given = this.#baseSource
    return {
      ...given,
      key: this.#key?.serdeFor(schemaHeaderOf(headers, 'key')) ?? given.key,
      value: this.#value?.serdeFor(schemaHeaderOf(headers, 'value')) ?? given.value,
    }
  }
}
