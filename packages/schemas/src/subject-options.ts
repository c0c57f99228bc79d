/** The subject name strategies, and the options for registering a producer's schema. */
import { callback, either, flag, int, INT_MAX, oneOf, type OptionTable } from '@millrace/base'
import { ConfigError } from '@millrace/client'
import type { LocalSchema } from './payload-codec.ts'

/** Where a schema is used. */
export interface SubjectPlace {
  readonly topic: string
  readonly field: 'key' | 'value'
  /** The full name of the Avro record or Protobuf message, or the title of the JSON Schema. */
  readonly recordName: string | null
}

/** `topic` gives `orders-value`, `record` gives `shop.Order`, and `topic-record` gives `orders-shop.Order`. */
export type SubjectStrategy = 'topic' | 'record' | 'topic-record' | ((place: SubjectPlace) => string)

/** Options of a `SchemaRegistry` that each of its serdes can override. Only producers use them. */
export interface SubjectOptions {
  /** The subject name strategy. Default `topic`. */
  readonly subject?: SubjectStrategy | undefined
  /** If false, a send fails unless its schema is registered already. Default true. */
  readonly autoRegister?: boolean | undefined
  /** If true, schemas that differ only in insignificant ordering count as the same schema. Default false. */
  readonly normalize?: boolean | undefined
  /** If true, a new version is registered even if records would be misread, as after `string` becomes `decimal`. Default false. */
  readonly allowMisreads?: boolean | undefined
  /**
   * If true, records are written with the subject's latest version, and nothing is registered. A value that this version can't hold
   * exactly is rejected. An active producer looks for a newer version of its values' schema every minute. A key's subject must
   * have only one version. Default false.
   */
  readonly useLatestVersion?: boolean | undefined
  /** Like `useLatestVersion`, but writes with the schema that has this id. */
  readonly useSchemaId?: number | undefined
  /**
   * If true, `useLatestVersion` and `useSchemaId` need a schema that is backward compatible with the serde's. If false, only the
   * records that don't fit are rejected. Default true.
   */
  readonly latestCompatibilityStrict?: boolean | undefined
}

export const SUBJECT_OPTIONS = {
  subject: either(
    oneOf(['topic', 'record', 'topic-record']),
    callback("a function such as () => 'my-subject'"),
  ),
  autoRegister: flag(),
  normalize: flag(),
  allowMisreads: flag(),
  useLatestVersion: flag(),
  useSchemaId: int(1, INT_MAX),
  latestCompatibilityStrict: flag(),
} satisfies OptionTable<SubjectOptions>

/** @param defaults the registry's options, if `given` are those of a serde @throws ConfigError */
export function resolveSubjectOptions(given: SubjectOptions, defaults: SubjectOptions = {}): SubjectOptions {
  // A serde's own choice of a schema replaces the registry's whole choice.
  const hasOwnChoice =
    given.autoRegister === true || (given.useLatestVersion ?? given.useSchemaId) !== undefined
  const { useLatestVersion, useSchemaId } = hasOwnChoice ? given : defaults
  const {
    subject = defaults.subject,
    autoRegister = defaults.autoRegister,
    normalize = defaults.normalize,
    allowMisreads = defaults.allowMisreads,
    latestCompatibilityStrict = defaults.latestCompatibilityStrict,
  } = given
  if (given.autoRegister === true && (useLatestVersion === true || useSchemaId !== undefined))
    throw new ConfigError(
      `${useSchemaId === undefined ? 'useLatestVersion' : 'useSchemaId'} registers nothing, but autoRegister is true: remove one of them`,
    )
  return {
    subject,
    autoRegister,
    normalize,
    allowMisreads,
    latestCompatibilityStrict,
    useLatestVersion,
    useSchemaId,
  }
}

/** @throws ConfigError */
export function subjectOf(strategy: SubjectStrategy, place: SubjectPlace): string {
  const { topic, field, recordName } = place
  if (strategy === 'topic') return `${topic}-${field}`
  if (strategy === 'topic-record') return `${topic}-${recordName}`
  const subject: unknown = strategy === 'record' ? recordName : strategy(place)
  if (typeof subject === 'string' && subject !== '') return subject
  throw new ConfigError(`the function in subject has returned no name for the ${field} of topic ${topic}`)
}

export interface SubjectSchema extends Pick<
  SubjectOptions,
  'useLatestVersion' | 'useSchemaId' | 'latestCompatibilityStrict'
> {
  readonly subject: string
  readonly field: SubjectPlace['field']
  readonly schema: LocalSchema
  readonly recordName: string | null
  readonly normalize: boolean
  readonly autoRegister: boolean
  readonly allowMisreads?: boolean | undefined
}
