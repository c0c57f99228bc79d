import { registrationOf } from '@millrace/client'
import type { Serde } from '@millrace/client'
import type { SubjectSchema } from './subject-options.ts'
import type { SchemaRegistration } from './schema-registration.ts'

/** Lists a typed topic's key and value schemas. Empty if `value` is not a topic, so any module export may be passed. */
export function localSchemasOf(value: unknown): SubjectSchema[] {
  const topic = Object(value) as Record<string, unknown>
  const { name } = topic
  if (typeof name !== 'string') return []
  return (['key', 'value'] as const).flatMap((field) => {
    const registration = registrationOf(Object(topic[field]) as Serde<unknown>) as
      | SchemaRegistration<unknown, unknown>
      | undefined
    const schema = registration?.schemaAt(name, field) ?? null
    // The serde may come from another version of this package, which doesn't name the field.
    return schema === null ? [] : { ...schema, field }
  })
}
