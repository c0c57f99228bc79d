export type { FormatTools } from './payload-codec.ts'
