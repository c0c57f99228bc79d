/** The dashboard's schema registry client. Parsing, encoding and decoding run in a worker thread, started lazily. */
import { asBuffer, messageOf } from '@millrace/base'
import { nodeClientEnv } from '@millrace/base/node'
import { type Cluster, mayNameSchema, SCHEMA_HEADERS, schemaHeaderOf } from '@millrace/client'
import { HttpError } from '@millrace/http'
import type { DecodedRecord, RecordBytes, SliceDecoder } from '@millrace/operations/search'
import type { RegistryHttpOptions, RegistryTransport } from '@millrace/schemas/tools'
import {
  RECORD_PARTS,
  type SchemaDetails,
  type SchemaQuery,
  type TopicSchemas,
} from '../shared/schema-view.ts'
import { SchemaThread } from './schema-thread.ts'
import { type EncodingJob, REGISTRY_LIMITS, type SchemaJobs } from './thread-messages.ts'

/** All sessions share one worker thread, so that memory does not grow with the number of visitors. */
let thread: SchemaThread | null = null

/** The user's JSON can't be encoded. The message may quote the JSON, so it must not be logged. */
export class EncodingError extends HttpError {}

export class SchemaClient implements SliceDecoder {
  readonly #registry: Cluster | RegistryHttpOptions
  #transport: RegistryTransport | null = null
  #isClosed = false

  constructor(registry: Cluster | RegistryHttpOptions) {
    this.#registry = registry
  }

  /** Runs without starting the worker thread, because it is called whenever the user opens a topic. */
  async fetchSubjects(topic: string): Promise<TopicSchemas> {
    const { isNotFound, lacksRegistry, RegistryApi } = await import('@millrace/schemas/tools')
    const api = new RegistryApi(await this.#openTransport(), nodeClientEnv(), REGISTRY_LIMITS)
    let problem: string | null = null
    const found = RECORD_PARTS.map(async (part) => {
      const subject = `${topic}-${part}`
      try {
        const { version, schemaType } = await api.version(subject, 'latest', { acceptsDoubt: true })
        return [{ part, subject, version, schemaType }]
      } catch (error) {
        if (!isNotFound(error) && !lacksRegistry(api, error)) problem = messageOf(error)
        return []
      }
    })
    return { subjects: (await Promise.all(found)).flat(), problem }
  }

  async fetchDetails(query: SchemaQuery): Promise<SchemaDetails> {
    return await this.#runInWorker('details', query)
  }

  /** Never throws. A failure is returned as each affected field's `problem`, and the field is shown as bytes. */
  async decode(
    topic: string,
    records: readonly RecordBytes[],
    filter: string,
  ): Promise<readonly DecodedRecord[]> {
    try {
      return await this.#runInWorker('decode', { topic, records: records.map(copyForWorker), filter })
    } catch (error) {
      const failed = { json: null, problem: messageOf(error) }
      return records.map((record) =>
        Object.fromEntries(
          RECORD_PARTS.filter((part) => mayNameSchema(record, part)).map((part) => [part, failed]),
        ),
      )
    }
  }

  /** @throws EncodingError whose message names the invalid field */
  async encode(job: EncodingJob): Promise<Buffer> {
    const schema = 'like' in job.schema ? { like: copyForWorker(job.schema.like) } : job.schema
    const encoded = await this.#runInWorker('encode', { ...job, schema })
    if ('refusal' in encoded) throw new EncodingError(400, encoded.refusal)
    return asBuffer(encoded)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    if (this.#transport !== null) await thread?.release(this.#transport)
  }

  async #openTransport(): Promise<RegistryTransport> {
    if (this.#transport !== null) return this.#transport
    const { clusterTransport, HttpTransport } = await import('@millrace/schemas/tools')
    const registry = this.#registry
    return (this.#transport ??=
      'callRegistry' in registry ? clusterTransport(registry) : new HttpTransport(registry))
  }

  async #runInWorker<Name extends keyof SchemaJobs>(
    name: Name,
    input: Parameters<SchemaJobs[Name]>[0],
  ): Promise<Awaited<ReturnType<SchemaJobs[Name]>>> {
    const transport = await this.#openTransport()
    if (this.#isClosed) throw new Error('the dashboard was closed')
    if (thread === null || thread.hasEnded) thread = new SchemaThread()
    return await thread.run(transport, name, input)
  }
}

/** The fields are views into a fetch response, and posting a view to the worker would copy that whole response. */
function copyForWorker({ key, value, headers }: RecordBytes): RecordBytes {
  return {
    key: key && new Uint8Array(key),
    value: value && new Uint8Array(value),
    headers: RECORD_PARTS.flatMap((part) => {
      const header = schemaHeaderOf(headers, part)
      return header === null ? [] : [{ key: SCHEMA_HEADERS[part], value: new Uint8Array(header) }]
    }),
  }
}
