/** Tells whether two schemas are the same, whatever the names and subjects of their references. */
import { hash } from 'node:crypto'
import type { SchemaSource } from '@millrace/registry'
import { InvalidSchemaError } from '@millrace/schema-formats'
import type { SchemaFormat } from '@millrace/schema-formats'

/** Null for a schema that is invalid by our rules, which another registry may still have stored. */
export function fingerprintOf(format: SchemaFormat, source: SchemaSource): string | null {
  try {
    return hash('sha256', JSON.stringify(format.identity(source)))
  } catch (error) {
    if (error instanceof InvalidSchemaError) return null
    throw error
  }
}
