export type { FormatTools } from './payload-codec.ts'
export { type DiffLine, schemaDiff } from './schema-diff.ts'
export { schemaHeaderOf } from '@millrace/client'
export { parseFrame, encodeIdPrefix } from './framing.ts'
export type { FramedPayload, SchemaId } from './framing.ts'
export { HttpTransport } from './http-transport.ts'
export { clusterTransport, type RegistryTransport } from './registry-transport.ts'
export type { RegistryHttpOptions } from './http-transport.ts'
export type { LocalSchema } from './payload-codec.ts'
export { RegistryApi } from './registry-api.ts'
export type { RegistryConfig, SchemaVersion, StoredSchema } from './registry-api.ts'
export { isOwnerUnknown } from './registry-calls.ts'
export { isNotFound, nullIfNotFound, RegistryError } from './registry-error.ts'
export { loadFormatTools } from './format-tools.ts'
export { RecordSchemas } from './record-schemas.ts'
export type { DecodedPart, PartEncoder, RecordDecoder, RecordEncoder } from './record-schemas.ts'
export { lacksRegistry } from './writer-schemas.ts'
export { localSchemasOf } from './local-schemas.ts'
export { declaredNameOf } from './declared-name.ts'
export { type PlannedSchema, registerImports, storedSchemaOf, SubjectPlanner } from './subject-planner.ts'
export {
  type EarlierVersion,
  fetchCompatibilityRules,
  fetchEarlierVersion,
  reviewSchema,
} from './schema-review.ts'
export { flattenImports } from './flatten-imports.ts'
export type { FieldShape, ValueShape } from './value-shape.ts'
