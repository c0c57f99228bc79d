/** This entry loads no library. Each format has its own entry. */
export { InvalidSchemaError } from './schema-format.ts'
export type { Incompatibility, SchemaChange, SchemaFormat } from './schema-format.ts'
