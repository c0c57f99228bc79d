/** The inputs and outputs of the registry's request handlers: a request and an image in, records and a response out. */
import type { RegistryImage } from './registry-image.ts'
import type { RegistryRecord } from './registry-record.ts'
import type { CompatibilityPolicy, Direction, SchemaSource, SchemaType } from './schema.ts'

export interface RegistryCall {
  readonly method: string
  /** The path, including the query string. */
  readonly path: string
  /** JSON, or empty. */
  readonly body: string
  readonly isOverHttp?: true
}

export type Operation = 'Describe' | 'Write' | 'Delete' | 'DescribeConfigs' | 'AlterConfigs'

/** The caller's permissions. A null topic stands for the cluster. */
export interface CallerPermissions {
  allows(operation: Operation, topic: string | null): boolean
  /** Called before access is denied, so that it can be logged. */
  onDenied(operation: Operation, topic: string | null): void
}

export interface DecisionContext {
  readonly image: RegistryImage
  /** The config `schema.registry.takeover`: whether to use `_schemas` although another registry has written to it. */
  readonly takesOver: boolean
  /** The config `schema.providers.avro.validate.defaults`. */
  readonly validatesDefaults: boolean
  /** How many ids the cluster has set aside in total, because it may have given them out and then lost them. */
  readonly idsSkipped: number
  readonly rights: CallerPermissions
  /** The length limit of a response that lists schemas. A request that exceeds it is rejected. */
  readonly listLengthMax: number
}

export interface Decision {
  /**
   * The records must be committed before the response is sent. They are ordered so that the image stays valid if only the first
   * few of them are written.
   */
  readonly records: readonly RegistryRecord[]
  /** The body of a response with status 200. */
  readonly body: string
}

/** A task that needs a schema parser. It runs as a background job, because it may take a second. */
export type FormatTask = { readonly type: SchemaType } & (
  | { readonly task: 'canonical'; readonly source: SchemaSource; readonly normalize: boolean }
  | { readonly task: 'serialized' | 'inlined'; readonly source: SchemaSource }
  /** Lists the invalid defaults. */
  | { readonly task: 'defaults'; readonly source: SchemaSource }
  /** Only starts the job thread, and loads the format's libraries. */
  | { readonly task: 'load' }
  | {
      readonly task: 'compare'
      readonly older: SchemaSource
      readonly newer: SchemaSource
      readonly direction: Direction
      readonly policy: CompatibilityPolicy
    }
)

/** `texts` holds either the formatted schema or, for a check, one message per problem. */
export type FormatResult = { readonly texts: readonly string[] } | { readonly invalid: string }

interface FormatRequest {
  /** Within one call, tasks with the same key have the same result. */
  readonly key: string
  readonly task: FormatTask
  /**
   * If true, the handler caches what it needs of the result, so the code that runs the task need not cache it too. Caching all
   * such results could fill the heap.
   */
  readonly isRemembered?: boolean
}

/**
 * A generator that yields parser tasks and returns a decision, or throws a `RegistryError`. If the image changes while a task
 * runs, the caller must start over with a new generator.
 */
export type DecisionSteps<Result = Decision> = Generator<FormatRequest, Result, FormatResult>

export function respond(value: unknown, records: readonly RegistryRecord[] = []): Decision {
  return { records, body: JSON.stringify(value) }
}
