/**
 * What clients need from a serde that keeps its schema in a registry. Such a serde can't work alone, because ids depend on
 * the cluster and the topic. Clients ask it for ordinary serdes, and wait for its look-ups.
 *
 * `@millrace/schemas` implements these shapes with its own copy of this package, so change them only by adding to them.
 */
import type { Cluster } from '../cluster/cluster.ts'
import type { Serde } from './serde.ts'

/** What producers and consumers need from a serde that has its schema in a registry. */
export interface SerdeRegistration<Out, In> {
  /** Returns the writer for this place. */
  writerAt(site: SerdeSite): SchemaWriter<Out, In>
  /** Returns a new reader, for one batch. */
  readerAt(site: SerdeSite): SchemaReader<Out, In>
  /** A value's bytes without a schema id, and without validation. Tables compare keys in this form. */
  payloadFor(value: In): Uint8Array
  /** The same form of stored bytes. */
  payloadIn(stored: Buffer, header: Uint8Array | null): Uint8Array
  /** The same registration, with each of its serdes wrapped. */
  wrapped<NewOut, NewIn>(
    wrap: (serde: Serde<Out, In>) => Serde<NewOut, NewIn>,
  ): SerdeRegistration<NewOut, NewIn>
}

/** The place where a serde is used. It decides the registry and the subject. */
export interface SerdeSite {
  readonly cluster: Cluster
  readonly topic: string
  readonly field: 'key' | 'value'
}

/** A look-up is retried until it has an answer, or until all that wait for it have aborted. */
export interface SchemaWait {
  readonly signal: AbortSignal
  /** Called for each failure that will be retried. */
  readonly onFailure: (error: Error) => void
}

/** Encodes values at once, and adds the schema's id when that is known. */
export interface SchemaWriter<Out = unknown, In = never> {
  /** It encodes with a gap for the id. */
  readonly serde: Serde<Out, In>
  /** Fills the gap. @returns false if that needs `lookUp`, or the error with which the registry has refused the schema */
  stamp(encoded: Uint8Array): boolean | Error
  /** Resolves when `stamp` has an answer. Rejects only with the signal's reason. */
  lookUp(wait: SchemaWait): Promise<void>
}

/** It keeps the schemas of its batch, so a message can be decoded at any later time. */
export interface SchemaReader<Out = unknown, In = never> {
  /** Notes the schema of one field, which lies in `bytes`. @param header from `schemaHeaderOf` */
  note(bytes: Uint8Array, start: number, length: number, header: Uint8Array | null): void
  /** Whether the noted fields can be decoded without `lookUp`. */
  readonly isReady: boolean
  /** Rejects with the signal's reason, or if waiting can't help, as in a cluster without a registry. */
  lookUp(wait: SchemaWait): Promise<void>
  /** Returns the serde for a noted field with this header. */
  serdeFor(header: Uint8Array | null): Serde<Out, In>
}

const REGISTRATION: unique symbol = Symbol.for('millrace.serdeRegistration')

/** Undefined for an ordinary serde. */
export function registrationOf<Out, In>(serde: Serde<Out, In>): SerdeRegistration<Out, In> | undefined {
  return (serde as { [REGISTRATION]?: SerdeRegistration<Out, In> })[REGISTRATION]
}

/** The property is not enumerable, for the same reason as in `withValidation`. */
export function registeredSerde<Out, In>(registration: SerdeRegistration<Out, In>): Serde<Out, In> {
  return Object.defineProperty({ encode: refuse, decode: refuse }, REGISTRATION, { value: registration })
}

function refuse(): never {
  throw new TypeError(
    "a schema registry's serde works only as the key or value of a topic(), alone or in nullable(), and only with clients that are as new as @millrace/schemas",
  )
}

const WAITS: unique symbol = Symbol.for('millrace.schemaWaits')

interface SchemaWaitCounts {
  /** Rises whenever a send has to wait for a schema's id. */
  count: number
  /** The look-ups for which sends wait now. */
  running: number
}

/**
 * A run reads these counts of the process to tell whether a handler's timeout may be the registry's fault. They are a global,
 * because the handler's producer may have another copy of this module.
 */
export function schemaWaits(): SchemaWaitCounts {
  return ((globalThis as { [WAITS]?: SchemaWaitCounts })[WAITS] ??= { count: 0, running: 0 })
}
