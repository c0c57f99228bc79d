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
import { BatchDecoders } from './batch-decoders.ts'
import type { DecoderCache } from './batch-decoders.ts'
import { parseFrame, PREFIX_BYTES } from './framing.ts'
import type { RegistrySession } from './registry-session.ts'
import type { SerdeFormat } from './serde-format.ts'
import { CachedSchemaId } from './cached-schema-id.ts'
import type { SubjectSchema } from './cached-schema-id.ts'
import { subjectOf } from './subject-options.ts'
import type { SubjectOptions } from './subject-options.ts'

const SUBJECTS_MAX = 10_000

export class SchemaRegistration<Out, In> implements SerdeRegistration<Out, In> {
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
    if (format.recordName === null && (options.subject === 'record' || options.subject === 'topic-record'))
      throw new ConfigError(
        `subject '${options.subject}' needs a schema with a name: a named type in Avro, or a title in JSON`,
      )
    this.#format = format
    this.#options = options
    this.#sessionOf = sessionOf
    this.#producerSerde = format.createSerde((stored) => stored?.subarray(PREFIX_BYTES))
  }

  /**
   * Returns the schema and subject of a topic's key or value. The CLI calls this method on serdes that the application created,
   * possibly with another version of this package.
   */
  schemaAt(topic: string, field: SerdeSite['field']): SubjectSchema {
    const { schema, recordName } = this.#format
    const { subject = 'topic', normalize = false, autoRegister = true, allowMisreads = false } = this.#options
    return {
      subject: subjectOf(subject, { topic, field, recordName }),
      schema,
      normalize,
      autoRegister,
      allowMisreads,
    }
  }

  writerAt({ cluster, topic, field }: SerdeSite): SchemaWriter<Out, In> {
    const session = this.#sessionOf(cluster)
    const wanted = this.schemaAt(topic, field)
    const ids = getOrCreateMap(this.#ids, session)
    const id = ids.get(wanted.subject) ?? new CachedSchemaId(session, wanted)
    if (ids.size >= SUBJECTS_MAX) ids.clear()
    ids.set(wanted.subject, id)
    return {
      serde: this.#producerSerde,
      stamp: (encoded) => id.writeId(encoded),
      lookUp: (wait) => id.lookUp(wait),
    }
  }

  readerAt({ cluster }: SerdeSite): SchemaReader<Out, In> {
    const session = this.#sessionOf(cluster)
    return new BatchDecoders(session, this.#format, getOrCreateMap(this.#decoders, session.cacheKey))
  }

  payloadFor(value: In): Uint8Array {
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

function getOrCreateMap<Owner extends object, Key, Value>(
  maps: WeakMap<Owner, Map<Key, Value>>,
  owner: Owner,
): Map<Key, Value> {
  return getOrInsert(maps, owner, () => new Map<Key, Value>())
}
