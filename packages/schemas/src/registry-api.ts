/** A typed client for Confluent's Schema Registry API, over HTTP or a cluster's connections. It caches nothing. */
import { nodeClientEnv } from '@millrace/base/node'
import type { CallOptions } from '@millrace/client'
import type { SchemaSource } from '@millrace/registry'
import type { SchemaId } from './framing.ts'
import { HttpTransport } from './http-transport.ts'
import type { RegistryHttpOptions } from './http-transport.ts'
import { RegistryCalls } from './registry-calls.ts'
import type { RegistryCallOptions, RegistryLimits } from './registry-calls.ts'
import { clusterTransport } from './registry-transport.ts'
import type { RegistryCluster } from './registry-transport.ts'
import { type SchemaVersion, type StoredSchema, StoredSources } from './stored-sources.ts'

export type { SchemaVersion, StoredSchema }

export interface RegistryConfig {
  readonly compatibilityLevel?: string
  readonly compatibilityPolicy?: string
  readonly normalize?: boolean
}

/** The options of a call, plus the boolean query parameters named by `Flag`. */
type OptionsWithFlags<Flag extends (typeof QUERY_FLAGS)[number]> = Omit<RegistryCallOptions, 'fits'> & {
  readonly [Name in Flag]?: boolean | undefined
}

const QUERY_FLAGS = [
  'deleted',
  'deletedOnly',
  'normalize',
  'permanent',
  'defaultToGlobal',
  'force',
  'verbose',
  'showPolicy',
] as const

/** Every method throws the same errors as `RegistryCalls.call`. A null subject means the whole registry. */
export class RegistryApi extends RegistryCalls {
  static ofCluster(cluster: RegistryCluster, limits?: RegistryLimits): RegistryApi {
    return new RegistryApi(clusterTransport(cluster), cluster.env, limits)
  }

  /** @throws ConfigError */
  static ofUrl(options: RegistryHttpOptions, limits?: RegistryLimits): RegistryApi {
    return new RegistryApi(new HttpTransport(options), nodeClientEnv(), limits)
  }

  subjects(options: OptionsWithFlags<'deleted' | 'deletedOnly'> = {}): Promise<string[]> {
    return this.call('GET', `/subjects${toQueryString(options)}`, undefined, {
      ...options,
      fits: Array.isArray,
    })
  }

  versions(subject: string, options: OptionsWithFlags<'deleted' | 'deletedOnly'> = {}): Promise<number[]> {
    const path = `/subjects${pathSegment(subject)}/versions${toQueryString(options)}`
    return this.call('GET', path, undefined, { ...options, fits: Array.isArray })
  }

  version(
    subject: string,
    version: number | 'latest',
    options: OptionsWithFlags<'deleted'> = {},
  ): Promise<SchemaVersion> {
    return this.#getSchema(
      `/subjects${pathSegment(subject)}/versions${pathSegment(version)}${toQueryString(options)}`,
      options,
    )
  }

  schema(id: SchemaId, options: OptionsWithFlags<never> = {}): Promise<StoredSchema> {
    return this.#getSchema(`/schemas/${typeof id === 'number' ? 'ids' : 'guids'}${pathSegment(id)}`, options)
  }

  /** @returns the schema id */
  async register(...call: Parameters<RegistryApi['registerWithDetails']>): Promise<number> {
    return (await this.registerWithDetails(...call)).id
  }

  /** Registers a schema, and returns its id and inherited rules. @param schema includes `id` and `version` in IMPORT mode */
  registerWithDetails(
    subject: string,
    schema: StoredSchema & { readonly id?: number; readonly version?: number; readonly guid?: string },
    options: OptionsWithFlags<'normalize'> = {},
  ): Promise<Pick<SchemaVersion, 'id' | 'ruleSet'>> {
    const path = `/subjects${pathSegment(subject)}/versions${toQueryString(options)}`
    const body = { ...toRequestBody(schema), id: schema.id, version: schema.version, guid: schema.guid }
    return this.call('POST', path, body, { ...options, fits: hasId })
  }

  /** The subject's version that has this schema. @throws RegistryError 40401 or 40403 if there is none */
  async lookUp(
    subject: string,
    schema: StoredSchema,
    options: OptionsWithFlags<'normalize' | 'deleted'> = {},
  ): Promise<SchemaVersion> {
    const path = `/subjects${pathSegment(subject)}${toQueryString(options)}`
    return withDefaults(
      await this.call<SchemaVersion>('POST', path, toRequestBody(schema), { ...options, fits: hasId }),
    )
  }

  /** Without `version`, checks the schema against the same versions as a registration would. */
  async checkCompatibility(
    subject: string,
    schema: StoredSchema,
    options: OptionsWithFlags<'normalize'> & { readonly version?: number | 'latest' | undefined } = {},
  ): Promise<{ readonly isCompatible: boolean; readonly messages: readonly string[] }> {
    const path = `/compatibility/subjects${pathSegment(subject)}/versions${pathSegment(options.version ?? null)}`
    const response = await this.call<{ is_compatible: boolean; messages?: string[] }>(
      'POST',
      path + toQueryString({ ...options, verbose: true }),
      toRequestBody(schema),
      { ...options, fits: (fields) => typeof fields['is_compatible'] === 'boolean' },
    )
    return { isCompatible: response.is_compatible, messages: response.messages ?? [] }
  }

  /** @returns the deleted versions */
  deleteSubject(subject: string, options: OptionsWithFlags<'permanent'> = {}): Promise<number[]> {
    return this.call(
      'DELETE',
      `/subjects${pathSegment(subject)}${toQueryString(options)}`,
      undefined,
      options,
    )
  }

  deleteVersion(
    subject: string,
    version: number | 'latest',
    options: OptionsWithFlags<'permanent'> = {},
  ): Promise<number> {
    return this.call(
      'DELETE',
      `/subjects${pathSegment(subject)}/versions${pathSegment(version)}${toQueryString(options)}`,
      undefined,
      options,
    )
  }

  config(
    subject: string | null,
    options: OptionsWithFlags<'defaultToGlobal' | 'showPolicy'> = {},
  ): Promise<RegistryConfig> {
    return this.call('GET', `/config${pathSegment(subject)}${toQueryString(options)}`, undefined, options)
  }

  async setConfig(subject: string | null, config: RegistryConfig, options: CallOptions = {}): Promise<void> {
    const { compatibilityLevel: compatibility, ...rest } = config
    await this.call('PUT', `/config${pathSegment(subject)}`, { compatibility, ...rest }, options)
  }

  async mode(subject: string | null, options: OptionsWithFlags<'defaultToGlobal'> = {}): Promise<string> {
    const path = `/mode${pathSegment(subject)}${toQueryString(options)}`
    return (await this.call<{ mode: string }>('GET', path, undefined, options)).mode
  }

  /** @param mode null removes the subject's own mode */
  async setMode(
    subject: string | null,
    mode: string | null,
    options: OptionsWithFlags<'force'> = {},
  ): Promise<void> {
    const path = `/mode${pathSegment(subject)}${toQueryString(options)}`
    await (mode === null
      ? this.call('DELETE', path, undefined, options)
      : this.call('PUT', path, { mode }, options))
  }

  /** Lists a page of all subjects' versions. */
  async listSchemas(offset: number, limit: number, options: CallOptions = {}): Promise<SchemaVersion[]> {
    const page = await this.call<SchemaVersion[]>(
      'GET',
      `/schemas?offset=${offset}&limit=${limit}`,
      undefined,
      {
        ...options,
        fits: (list) => Array.isArray(list) && list.every(isSchema),
      },
    )
    return page.map(withDefaults)
  }

  /** Fetches a schema's transitive references, even soft-deleted ones. */
  fetchSource(root: StoredSchema, options: CallOptions = {}): Promise<SchemaSource> {
    return new StoredSources(this, options).sourceOf(root)
  }

  async #getSchema<T extends StoredSchema>(path: string, options: CallOptions): Promise<T> {
    return withDefaults(await this.call<T>('GET', path, undefined, { ...options, fits: isSchema }))
  }
}

function pathSegment(name: string | number | null): string {
  return name === null ? '' : `/${encodeURIComponent(name)}`
}

function toQueryString(options: OptionsWithFlags<(typeof QUERY_FLAGS)[number]>): string {
  const pairs = QUERY_FLAGS.filter((flag) => options[flag] === true).map((flag) => `${flag}=true`)
  return pairs.length === 0 ? '' : `?${pairs.join('&')}`
}

/** Leaves out a default `schemaType` and empty `references`, because Avro-only registries reject these newer fields. */
function toRequestBody({ schemaType, schema, references, metadata, ruleSet }: StoredSchema): object {
  return {
    schema,
    ...(schemaType !== 'AVRO' && { schemaType }),
    ...(references.length > 0 && { references }),
    metadata,
    ruleSet,
  }
}

function withDefaults<T extends StoredSchema>(response: T): T {
  return { ...response, schemaType: response.schemaType ?? 'AVRO', references: response.references ?? [] }
}

function hasId({ id }: Record<string, unknown>): boolean {
  return typeof id === 'number' && id === (id & 0x7fff_ffff)
}

function isSchema({ schema, references }: Record<string, unknown>): boolean {
  return typeof schema === 'string' && Array.isArray(references ?? [])
}
