export type { FormatTools } from './payload-codec.ts'
export { type DiffLine, schemaDiff } from './schema-diff.ts'
