/** Creates serdes that keep their schemas in a registry. Schema ids are cached per client session, not here. */
import type { DescMessage, MessageInitShape, MessageShape } from '@bufbuild/protobuf'
import {
  anyObject,
  anything,
  int,
  INT_MAX,
  isSimulating,
  listOf,
  nested,
  type OptionTable,
  text,
  TLS_OPTIONS,
} from '@millrace/base'
import { checkOptions, ConfigError, JSON_OPTIONS, jsonSerde, registeredSerde } from '@millrace/client'
import type {
  Cluster,
  JsonOptions,
  SchemaInput,
  SchemaOutput,
  Serde,
  SkipOverloadIf,
  StandardSchema,
} from '@millrace/client'
import { avroCodec } from './avro/avro-codec.ts'
import type { AvroInput, AvroOptions, AvroOutput, AvroSchema } from './avro/avro-inference.ts'
import { genericFormat } from './generic/generic-format.ts'
import { HttpTransport } from './http-transport.ts'
import type { RegistryHttpOptions } from './http-transport.ts'
import { jsonSchemaOf } from './json/json-schema-of.ts'
import type { JsonSchemaOptions } from './json/json-schema-of.ts'
import { standardSchemaOf } from './json/standard-schema-of.ts'
import type { JsonSchemaDocument } from './json/standard-schema-of.ts'
import { createKeyStripper } from './json/zod-stripping.ts'
import { protobufCodec } from './protobuf/protobuf-codec.ts'
import { RegistryApi } from './registry-api.ts'
import { RegistrySession } from './registry-session.ts'
import { clusterTransport } from './registry-transport.ts'
import { SchemaRegistration } from './schema-registration.ts'
import { codecFormat, validatorFormat } from './serde-format.ts'
import type { SerdeFormat } from './serde-format.ts'
import { resolveSubjectOptions, SUBJECT_OPTIONS } from './subject-options.ts'
import type { SubjectOptions } from './subject-options.ts'

/** Options of a `SchemaRegistry`. */
export interface SchemaRegistryOptions extends SubjectOptions, Omit<RegistryHttpOptions, 'url'> {
  /**
   * One or more URLs, as an array or comma-separated. Each may include a path and `user:password@`. Default: the cluster's
   * built-in registry, with the client's credentials. The testkit's `simulate` always uses the built-in registry.
   */
  readonly url?: string | readonly string[] | undefined
  /** The timeout for one request. Default 10,000. */
  readonly requestTimeoutMs?: number | undefined
}

/** Options of `registry.json`. */
export interface RegistryJsonOptions extends SubjectOptions, JsonOptions, JsonSchemaOptions {
  /** The schemas that a plain JSON Schema names in `$ref`, by their `$id` or their path from that schema. */
  readonly references?: Readonly<Record<string, object | boolean | string>> | undefined
}

/** Other libraries' names for our options, for the error about an unknown one. */
const OTHER_NAMES = {
  url: 'host endpoint uri baseUrl baseURL baseURLs schemaRegistryUrl',
  autoRegister: 'autoRegisterSchemas',
  normalize: 'normalizeSchemas',
  subject: 'subjectNameStrategy subjectNameStrategyType keySubjectNameStrategy valueSubjectNameStrategy',
  latestCompatibilityStrict: 'idCompatibilityStrict',
  auth: 'basicAuthCredentials basicAuthUserInfo bearerAuthCredentials',
}
const HTTP_OPTION_NAMES = ['auth', 'headers', 'tls'] as const
const REGISTRY_OPTIONS = {
  ...SUBJECT_OPTIONS,
  url: anything(),
  auth: nested(
    { username: anything(), password: anything(), token: anything() },
    '{ username, password } or { token }',
  ),
  headers: anyObject(),
  tls: nested(TLS_OPTIONS),
  requestTimeoutMs: int(1, INT_MAX),
} satisfies OptionTable<SchemaRegistryOptions>
const AVRO_OPTIONS = { ...SUBJECT_OPTIONS, references: listOf(anything()) } satisfies OptionTable<
  AvroOptions & SubjectOptions
>
const REGISTRY_JSON_OPTIONS = {
  ...SUBJECT_OPTIONS,
  ...JSON_OPTIONS,
  references: anyObject(),
  title: text(),
  libraryOptions: anyObject(),
} satisfies OptionTable<RegistryJsonOptions>
const SERDE_OPTIONS = {
  avro: AVRO_OPTIONS,
  protobuf: SUBJECT_OPTIONS,
  json: REGISTRY_JSON_OPTIONS,
  generic: {},
}

/**
 * Serdes for typed topics, in the format of Confluent's clients. It sends nothing until a client uses one of them, and needs
 * no closing.
 *
 * @example
 * ```ts
 * const registry = new SchemaRegistry()
 * const orders = topic('orders', { key: string(), value: registry.json(z.object({ cents: z.int() })) })
 * ```
 */
export class SchemaRegistry {
  readonly #http: HttpTransport | null
  readonly #requestTimeoutMs: number | undefined
  readonly #defaults: SubjectOptions
  readonly #sessions = new WeakMap<Cluster, RegistrySession>()

  /** @throws ConfigError */
  constructor(options: SchemaRegistryOptions = {}) {
    checkRegistryOptions(options)
    const { url } = options
    this.#http = url === undefined ? null : new HttpTransport({ ...options, url })
    this.#requestTimeoutMs = options.requestTimeoutMs
    this.#defaults = resolveSubjectOptions(options)
  }

  /** Creates an Avro serde. Its type is inferred from an inline or `as const` schema. @throws ConfigError */
  avro<const Schema extends AvroSchema, const References extends readonly AvroSchema[] = []>(
    schema: Schema,
    options: AvroOptions<References> & SubjectOptions = {},
  ): Serde<AvroOutput<Schema, References>, AvroInput<Schema, References>> {
    return this.#createSerde('avro', options, () => codecFormat(avroCodec(schema, options)))
  }

  /** Creates a Protobuf serde from a message schema generated for `@bufbuild/protobuf`. @throws ConfigError */
  protobuf<Schema extends DescMessage>(
    schema: Schema,
    options: SubjectOptions = {},
  ): Serde<MessageShape<Schema>, MessageInitShape<Schema>> {
    return this.#createSerde('protobuf', options, () => codecFormat(protobufCodec(schema)))
  }

  /** Creates a JSON serde that validates like `json(schema)`. The validator must export a JSON Schema. @throws ConfigError */
  json<Schema extends StandardSchema>(
    schema: Schema,
    options?: RegistryJsonOptions,
  ): Serde<SchemaOutput<Schema>, SchemaInput<Schema>>
  /** Creates a serde from a JSON Schema: an object, its text, or the output of `millrace schema types`. @throws ConfigError */
  json<T = unknown, Standard = unknown>(
    schema: JsonSchemaDocument<T> | { readonly '~standard': Standard } | object | string,
    options?: RegistryJsonOptions,
    ...skip: SkipOverloadIf<Standard, object>
  ): Serde<T>
  json(schema: object | string, options: RegistryJsonOptions = {}): Serde<unknown> {
    return this.#createSerde('json', options, () => {
      const standard: StandardSchema & { readonly '~writer'?: StandardSchema } =
        '~standard' in Object(schema)
          ? (schema as StandardSchema)
          : standardSchemaOf(schema, options.references)
      const reading = jsonSerde(standard, options, createKeyStripper(standard))
      const writing = standard['~writer'] === undefined ? reading : jsonSerde(standard['~writer'], options)
      return validatorFormat(reading, writing, jsonSchemaOf(standard, options))
    })
  }

  /**
   * Creates a serde that reads Avro, Protobuf and JSON with each record's own schema, and can't write. A tombstone is null. The type
   * `T` is not checked.
   *
   * @example
   * ```ts
   * const tables = topic(/^shop\.public\./, { key: registry.generic(), value: registry.generic() })
   * ```
   */
  generic<T = unknown>(): Serde<T | null> {
    return this.#createSerde('generic', {}, genericFormat<T>)
  }

  #createSerde<Out, In>(
    method: keyof typeof SERDE_OPTIONS,
    given: SubjectOptions,
    createFormat: () => SerdeFormat<Out, In>,
  ): Serde<Out, In> {
    checkOptions(`registry.${method}`, SERDE_OPTIONS[method], given, { otherNames: OTHER_NAMES })
    const format = createFormat()
    const options = resolveSubjectOptions(given, this.#defaults)
    return registeredSerde(new SchemaRegistration(format, options, (cluster) => this.#sessionOf(cluster)))
  }

  #sessionOf(cluster: Cluster): RegistrySession {
    const known = this.#sessions.get(cluster)
    if (known !== undefined) return known
    const transport = this.#http === null || isSimulating() ? clusterTransport(cluster) : this.#http
    // Leave retries to the session, because it knows whether any caller is still waiting.
    const limits = { retries: false, timeoutMs: Infinity, requestTimeoutMs: this.#requestTimeoutMs }
    const session = new RegistrySession(cluster, new RegistryApi(transport, cluster.env, limits))
    this.#sessions.set(cluster, session)
    return session
  }
}

function checkRegistryOptions(options: SchemaRegistryOptions): void {
  if (typeof options !== 'object' || options === null || options instanceof URL)
    throw new ConfigError("SchemaRegistry takes an object: new SchemaRegistry({ url: 'http://host:8081' })")
  checkOptions('SchemaRegistry', REGISTRY_OPTIONS, options, { otherNames: OTHER_NAMES })
  const forHttp = HTTP_OPTION_NAMES.find((name) => options[name] !== undefined)
  if (forHttp !== undefined && options.url === undefined)
    throw new ConfigError(
      `${forHttp} needs url. Without url, SchemaRegistry uses each client's own connections and credentials`,
    )
}
