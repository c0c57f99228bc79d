/** What the registry needs from a schema language. All methods are synchronous, deterministic and do bounded work. */
import type { CompatibilityPolicy, Direction, SchemaSource } from '@millrace/registry'

/** Every method throws an `InvalidSchemaError` if a schema is invalid, lacks an import, or exceeds a limit. */
export interface SchemaFormat {
  /**
   * Validates a schema and returns its canonical text, which the registry stores and uses to identify equal schemas. Idempotent.
   * @param normalize also sorts elements whose order has no meaning
   */
  canonical(source: SchemaSource, normalize: boolean): string
  /** Returns texts that are equal for equal schemas, whatever the names of their references. Unused imports don't count. */
  identity(source: SchemaSource): unknown[]
  compare(change: SchemaChange): Incompatibility[]
  /** Finds what the reader would get wrong in a change that `compare` accepts. Registries don't apply these rules. */
  findMisreadings(change: Omit<SchemaChange, 'policy'>): Iterable<Misreading>
  /** Finds the defaults that are invalid, or don't mean what they seem to. */
  checkDefaults(source: SchemaSource): Misreading[]
  /** Returns the names of the references that a schema needs, excluding built-in files. */
  importsOf(text: string): string[]
  /** Returns the schema as served for the query parameter `format=serialized`, if the language has such a form. */
  serialized?(source: SchemaSource): string
  /** The canonical text with all references written out, if the language has such a form. */
  inlined?(source: SchemaSource): string
}

export interface SchemaChange {
  readonly older: SchemaSource
  readonly newer: SchemaSource
  readonly direction: Direction
  readonly policy: CompatibilityPolicy
}

export interface Incompatibility {
  /** Confluent's name for the rule, such as `READER_FIELD_MISSING_DEFAULT_VALUE`. */
  readonly rule: string
  /** The human-readable location, such as `Order.customer.email`. */
  readonly path: string
  /** How the old and the new schema conflict, as a sentence without a full stop. */
  readonly problem: string
  /** How to make the new schema compatible, as a sentence without a full stop. */
  readonly remedy: string
}

/** A way in which a value changes between a writer and a reader. The rule's name is Millrace's own. */
export interface Misreading extends Incompatibility {
  /**
   * - `wrong`: every reader gets wrong values, or fails.
   * - `unsafe`: that happens for some values, or with some libraries.
   * - `doubtful`: only the application knows whether the values keep their meaning.
   */
  readonly severity: 'wrong' | 'unsafe' | 'doubtful'
}

export class InvalidSchemaError extends Error {
  override readonly name = 'InvalidSchemaError'
}

export function formatIncompatibility({ rule, path, problem, remedy }: Incompatibility): string {
  return `${path}: ${problem} (${rule}). ${remedy.charAt(0).toUpperCase()}${remedy.slice(1)}.`
}
