/**
 * The Standard Schema interface, version 1 (https://standardschema.dev): what zod, valibot, arktype and others
 * implement, so that `json(schema)` takes any of them without depending on one.
 */
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly version: 1
    readonly vendor: string
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>
    /** Carries the TypeScript types for inference. Not used at runtime. */
    readonly types?: { readonly input: Input; readonly output: Output } | undefined
  }
}

/** A validator's result: the value, or its issues. */
export type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly SchemaIssue[] }

/** One problem that a validator found. */
export interface SchemaIssue {
  readonly message: string
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
}

/** What a producer passes for this schema: the type before defaults, or the type that consumers get. */
export type SchemaInput<Schema extends StandardSchema> = WithOutput<
  NonNullable<Schema['~standard']['types']>['input'],
  SchemaOutput<Schema>
>

type WithOutput<Input, Output> = [Output] extends [Input] ? Input : Input | Output

/** What validation gives back: the type after transformations and defaults. */
export type SchemaOutput<Schema extends StandardSchema> = NonNullable<Schema['~standard']['types']>['output']

/** Formats issues as one line: `origin: expected string; delay: too small`. */
export function describeIssues(issues: readonly SchemaIssue[]): string {
  return issues
    .map(({ message, path }) => {
      const keys = path?.map((part) => String(typeof part === 'object' ? part.key : part)).join('.')
      return keys ? `${keys}: ${message}` : message
    })
    .join('; ')
}
