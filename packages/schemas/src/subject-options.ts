/** The subject name strategies, and the options for registering a producer's schema. */
import { ConfigError } from '@millrace/client'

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
}

/** @throws ConfigError */
export function resolveSubjectOptions(given: SubjectOptions, defaults: SubjectOptions = {}): SubjectOptions {
  const {
    subject = defaults.subject,
    autoRegister = defaults.autoRegister,
    normalize = defaults.normalize,
    allowMisreads = defaults.allowMisreads,
  } = given
  if (typeof subject !== 'function' && ![undefined, 'topic', 'record', 'topic-record'].includes(subject))
    throw new ConfigError(
      "subject must be 'topic', 'record', 'topic-record', or a function such as () => 'my-subject'",
    )
  for (const [name, value] of Object.entries({ autoRegister, normalize, allowMisreads }))
    if (value !== undefined && typeof value !== 'boolean')
      throw new ConfigError(`${name} must be true or false`)
  return { subject, autoRegister, normalize, allowMisreads }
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
