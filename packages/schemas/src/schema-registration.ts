/** Connects one `SchemaRegistry` serde to the clients that use it. It may serve any number of topics and clients. */
import { getOrInsert } from '@millrace/base'
import { ConfigError } from '@millrace/client'
import type {
  Cluster,
  SchemaReader,
  SchemaWriter,
  Serde,
  SerdeRegistration,
  SerdeSite,
} from '@millrace/client'
import { BatchDecoders, DecoderCache } from './batch-decoders.ts'
import { parseFrame, PREFIX_BYTES } from './framing.ts'
import { keyTextOf } from './generic/generic-format.ts'
import type { RegistrySession } from './registry-session.ts'
import type { SerdeFormat } from './serde-format.ts'
import { CachedSchemaId } from './cached-schema-id.ts'
import type { SubjectSchema } from './subject-options.ts'
import { subjectOf } from './subject-options.ts'
import type { SubjectOptions } from './subject-options.ts'

const SUBJECTS_MAX = 10_000

export class SchemaRegistration<Out, In> implements SerdeRegistration<Out, In> {
  readonly schema: SerdeFormat<Out, In>['schema']
  readonly comparesDecodedKeys: boolean
  readonly #format: SerdeFormat<Out, In>
  readonly #options: SubjectOptions
  readonly #sessionOf: (cluster: Cluster) => RegistrySession
  /** Decodes without a schema lookup, because a producer decodes only to check that its own JSON round-trips. */
  readonly #producerSerde: Serde<Out, In>
  readonly #ids = new WeakMap<RegistrySession, Map<string, CachedSchemaId>>()
  /** Keyed by the session's `cacheKey`. */
  readonly #decoders = new WeakMap<object, DecoderCache>()

  /** @throws ConfigError */
  constructor(
    format: SerdeFormat<Out, In>,
    options: SubjectOptions,
    sessionOf: (cluster: Cluster) => RegistrySession,
  ) {
    if (
      format.schema !== null &&
      format.recordName === null &&
      (options.subject === 'record' || options.subject === 'topic-record')
    )
      throw new ConfigError(
        `subject '${options.subject}' needs a schema with a name: a named type in Avro, or a title in JSON`,
      )
    const converts = options.useLatestVersion === true || options.useSchemaId !== undefined
    this.comparesDecodedKeys = format.schema === null || (converts && format.schema.type !== 'JSON')
    this.schema = format.schema
    this.#format = format
    this.#options = options
    this.#sessionOf = sessionOf
    this.#producerSerde = format.createSerde((stored) => stored?.subarray(PREFIX_BYTES))
  }

  /**
   * Returns the schema and subject of a topic's key or value. The CLI calls this method on serdes that the application created,
   * possibly with another version of this package.
   */
  schemaAt(topic: string, field: SerdeSite['field']): SubjectSchema | null {
    const { schema, recordName } = this.#format
    if (schema === null) return null
    const { subject: strategy = 'topic', normalize = false, autoRegister = true } = this.#options
    const subject = subjectOf(strategy, { topic, field, recordName })
    return { ...this.#options, subject, field, schema, recordName, normalize, autoRegister }
  }

  writerAt({ cluster, topic, field, like }: SerdeSite): SchemaWriter<Out, In> {
    const session = this.#sessionOf(cluster)
    const wanted = this.schemaAt(topic, field)
    // A serde without a schema encodes only null, which needs no id.
    if (wanted === null)
      return { serde: this.#producerSerde, stamp: () => true, lookUp: () => Promise.resolve() }
    const ids = getOrInsert(this.#ids, session, () => new Map<string, CachedSchemaId>())
    const model = like === undefined ? wanted : this.schemaAt(like, field)!
    const name = like === undefined ? wanted.subject : `${wanted.subject}\0${model.subject}`
    const id = ids.get(name) ?? new CachedSchemaId(session, model, like === undefined ? null : wanted)
    if (ids.size >= SUBJECTS_MAX) ids.clear()
    ids.set(name, id)
    return {
      serde: this.#producerSerde,
      stamp: (encoded) => id.writeId(encoded),
      lookUp: (wait) => id.lookUp(wait),
    }
  }

  readerAt({ cluster }: SerdeSite): SchemaReader<Out, In> {
    const session = this.#sessionOf(cluster)
    const cache = getOrInsert(this.#decoders, session.cacheKey, () => new DecoderCache())
    return new BatchDecoders(session, this.#format, cache)
  }

  isOneWay(): boolean {
    return this.#producerSerde.validation?.isOneWay?.() === true
  }

  payloadFor(value: In): Uint8Array {
    if (this.#format.schema === null) return Buffer.from(keyTextOf(value))
    return ((this.#producerSerde.validation ?? this.#producerSerde).encode(value) as Uint8Array).subarray(
      PREFIX_BYTES,
    )
  }

  payloadIn(stored: Buffer, header: Uint8Array | null): Uint8Array {
    const frame = parseFrame(stored, header)
    return frame === null ? stored : frame.bytes.subarray(frame.start)
  }

  wrapped<NewOut, NewIn>(
    wrap: (serde: Serde<Out, In>) => Serde<NewOut, NewIn>,
  ): SerdeRegistration<NewOut, NewIn> {
    const inner = this.#format
    const format: SerdeFormat<NewOut, NewIn> = {
      ...inner,
      createSerde: (read) => wrap(inner.createSerde(read)),
    }
    return new SchemaRegistration(format, this.#options, this.#sessionOf)
  }
}
