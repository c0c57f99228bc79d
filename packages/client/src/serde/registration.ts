/**
 * The interface between clients and schema registry serdes. Schema ids depend on the cluster and topic, so clients obtain an
 * ordinary serde per topic through this interface, and await its schema lookups.
 *
 * `@millrace/schemas` implements it against its own copy of this package, so changes must be additive.
 */
import type { Cluster } from '../cluster/cluster.ts'
import type { Serde } from './serde.ts'

/** What producers and consumers need from a serde that has its schema in a registry. */
export interface SerdeRegistration<Out, In> {
  /** The serde's own schema; null if it reads with the writer's alone. */
  readonly schema?: { readonly type: string; readonly text: string } | null
  /** As in `SerdeValidation`. */
  isOneWay?(): boolean
  /** Returns the writer for this cluster, topic and field. */
  writerAt(site: SerdeSite): SchemaWriter<Out, In>
  /** Returns a new reader, for one batch. */
  readerAt(site: SerdeSite): SchemaReader<Out, In>
  /** A value's bytes without a schema id, and without validation. Tables compare keys in this form. */
  payloadFor(value: In): Uint8Array
  /** If true, stored keys may have other schemas, so tables must decode them and call `payloadFor`, instead of `payloadIn`. */
  readonly comparesDecodedKeys?: boolean
  /** Extracts the payload from stored bytes, in the form that `payloadFor` returns. */
  payloadIn(stored: Buffer, header: Uint8Array | null): Uint8Array
  /** Returns a copy of this registration that applies `wrap`, such as `nullable`, to each serde it provides. */
  wrapped<NewOut, NewIn>(
    wrap: (serde: Serde<Out, In>) => Serde<NewOut, NewIn>,
  ): SerdeRegistration<NewOut, NewIn>
}

/** The cluster, topic and field that a serde is used for. They determine the schema registry and the subject. */
export interface SerdeSite {
  readonly cluster: Cluster
  readonly topic: string
  readonly field: 'key' | 'value'
  /** A topic whose schema id a writer should use. Its subject is only read: a schema that it lacks is registered for `topic`. */
  readonly like?: string | undefined
}

/** A caller that waits for a schema lookup. The lookup is retried until it has a result or all callers have aborted. */
export interface SchemaWait {
  readonly signal: AbortSignal
  /** Called for each failure that will be retried. */
  readonly onFailure: (error: Error) => void
}

/** Encodes values at once, and adds the schema's id when that is known. */
export interface SchemaWriter<Out = unknown, In = never> {
  /** Encodes with a placeholder for the schema id. */
  readonly serde: Serde<Out, In>
  /**
   * Writes the schema id. It may be called again for the same key or value.
   * @returns false if `lookUp` is needed first; an error if the schema or the value is rejected; or the bytes to send instead, if
   * the id is that of another schema than the serde's
   */
  stamp(encoded: Uint8Array): boolean | Error | Uint8Array
  /**
   * Looks up the schema id. Once this resolves, `stamp` either succeeds or returns the registry's error. It rejects only if the
   * signal is aborted, with the signal's reason.
   */
  lookUp(wait: SchemaWait): Promise<void>
}

/** Decodes one batch. It keeps the batch's schemas, so a message can be decoded at any later time. */
export interface SchemaReader<Out = unknown, In = never> {
  /** Records the schema that the key or value at `start` refers to. @param header the result of `schemaHeaderOf` */
  note(bytes: Uint8Array, start: number, length: number, header: Uint8Array | null): void
  /** True if the schemas of all keys or values seen so far are known, so that `lookUp` is not needed. */
  readonly isReady: boolean
  /** Fetches the missing schemas. Rejects on abort, or on a permanent error such as a cluster without a registry. */
  lookUp(wait: SchemaWait): Promise<void>
  /** Returns the serde that decodes a key or value with this schema header. Call `note` for that field first. */
  serdeFor(header: Uint8Array | null): Serde<Out, In>
}

const REGISTRATION: unique symbol = Symbol.for('millrace.serdeRegistration')

/** Returns the serde's schema registration; undefined if it uses no registry. */
export function registrationOf<Out, In>(serde: Serde<Out, In>): SerdeRegistration<Out, In> | undefined {
  return (serde as { [REGISTRATION]?: SerdeRegistration<Out, In> })[REGISTRATION]
}

/** Creates a serde backed by `registration`, which is attached non-enumerably, so that `{ ...serde }` drops it. */
export function registeredSerde<Out, In>(registration: SerdeRegistration<Out, In>): Serde<Out, In> {
  return Object.defineProperty({ encode: throwUnsupportedUse, decode: throwUnsupportedUse }, REGISTRATION, {
    value: registration,
  })
}

function throwUnsupportedUse(): never {
  throw new TypeError(
    "a schema registry's serde works only as the key or value of a topic(), alone or in nullable(), and only with clients that are as new as @millrace/schemas",
  )
}

const SCHEMA_WAITS_KEY: unique symbol = Symbol.for('millrace.schemaWaits')

interface SchemaWaitCounts {
  /** Increases whenever a send has to wait for a schema's id. */
  count: number
  /** The number of lookups that sends are waiting for. */
  running: number
}

/**
 * Counts sends that wait for the schema registry, so that a consumer can tell whether the registry may have caused a handler's
 * timeout. Stored on `globalThis`, because the handler's producer may use another copy of this module.
 */
export function schemaWaits(): SchemaWaitCounts {
  return ((globalThis as { [SCHEMA_WAITS_KEY]?: SchemaWaitCounts })[SCHEMA_WAITS_KEY] ??= {
    count: 0,
    running: 0,
  })
}
