/** The headers in which Confluent's newer clients may name a record's schemas. */

export const SCHEMA_HEADERS = { key: '__key_schema_id', value: '__value_schema_id' } as const

/** The value of the last header that names the field's schema; null if there is none. */
export function schemaHeaderOf(
  headers: readonly { readonly key: string; readonly value: Uint8Array | null }[],
  field: 'key' | 'value',
): Uint8Array | null {
  return headers.findLast(({ key }) => key === SCHEMA_HEADERS[field])?.value ?? null
}
