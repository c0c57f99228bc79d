export type { SchemaType } from '@millrace/registry'
