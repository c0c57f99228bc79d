export { SCHEMA_LIMITS } from './schema.ts'
export type { CompatibilityPolicy, Direction, SchemaReference, SchemaSource, SchemaType } from './schema.ts'
