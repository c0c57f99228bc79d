/** The messages between a `SchemaThread` and its worker. Jobs go to the worker, and its requests to the registry come back. */
import type { DecodedRecord, RecordBytes } from '@millrace/operations/search'
import type { RegistryTransport } from '@millrace/schemas/tools'
import type { RecordPart, SchemaDetails, SchemaQuery } from '../shared/schema-view.ts'

/** The limits are short, because a user is waiting. */
export const REGISTRY_LIMITS = { timeoutMs: 8000, requestTimeoutMs: 4000 } as const

export interface EncodingJob {
  readonly topic: string
  readonly part: RecordPart
  readonly json: string
  readonly schema:
    | { readonly version: number; readonly message: string | null }
    | { readonly like: RecordBytes }
}

export interface SchemaJobs {
  decode(input: {
    readonly topic: string
    readonly records: readonly RecordBytes[]
    readonly filter: string
  }): Promise<readonly DecodedRecord[]>
  encode(input: EncodingJob): Promise<Uint8Array | { readonly refusal: string }>
  details(input: SchemaQuery): Promise<SchemaDetails>
}

/** A registry request that the parent thread sends for the worker, using the credentials of `clientId`. */
export interface RelayedRequest {
  readonly clientId: number
  readonly request: Parameters<RegistryTransport['send']>[0]
}

export interface SchemaJobRequest {
  /** Identifies one workspace's credentials, and is never reused. */
  readonly clientId: number
  readonly addressCount: number
  readonly name: keyof SchemaJobs
  readonly input: unknown
}
