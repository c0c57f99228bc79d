import type { SchemaType } from '@millrace/registry'
import { InvalidSchemaError, isJsonObject, parseJson } from '@millrace/schema-formats'

/** The full name of an Avro schema's outermost type, or a JSON Schema's `$id`. Null if there is none, or the text is not JSON. */
export function declaredNameOf(type: SchemaType, text: string): string | null {
  try {
    const root = parseJson(text)
    const { name, namespace, id, $id = id } = isJsonObject(root) ? root : {}
    if (type === 'JSON') return typeof $id === 'string' ? $id.replace(/#$/, '') : null
    if (typeof name !== 'string') return null
    return name.includes('.') || typeof namespace !== 'string' || namespace === ''
      ? name
      : `${namespace}.${name}`
  } catch (error) {
    if (error instanceof InvalidSchemaError) return null
    throw error
  }
}
