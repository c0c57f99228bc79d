/** What a serde may assume of a schema. The Standard Schema interface has no inverse, so this reads zod 4's API for library authors. */
import type { StandardSchema } from './standard-schema.ts'

export interface SchemaTraits {
  /** False only if the schema's output is known to be its input, apart from defaults and stripped properties. */
  readonly mayConvert: boolean
  /** Whether the schema is known to take a `Date` only where it restores one from its text. */
  readonly restoresDates: boolean
  /** Whether the schema is known to have a `transform`, which has no inverse. */
  readonly isOneWay: boolean
  /** Whether a transform takes an object. A property that the output lacks may then be lost, and not just stripped. */
  readonly reshapes: boolean
  /** Converts a value that consumers get to the form that is stored. Any other value is returned as it is. */
  readonly invert: (value: unknown) => unknown
}

interface ZodPayload {
  readonly value: unknown
  readonly issues: unknown[]
}

interface ZodPart {
  readonly _zod: {
    readonly def: { readonly type?: string; readonly [name: string]: unknown }
    readonly innerType?: ZodPart
    run(payload: ZodPayload, context: object): ZodPayload | Promise<ZodPayload>
  }
}

const PLAIN_KINDS = new Set(
  'string number boolean null literal enum template_literal never object array tuple record union intersection optional nullable nonoptional default prefault readonly lazy check'.split(
    ' ',
  ),
)
/** A `z.lazy` that builds a new schema at each level has no end. */
const PARTS_MAX = 10_000

export function traitsOf(schema: StandardSchema): SchemaTraits {
  // A plain JSON Schema only checks a value, and adds defaults.
  const kinds =
    '_zod' in schema ? kindsIn(schema as ZodPart) : schema['~standard'].vendor === 'millrace' ? [] : ['any']
  const others = new Set(kinds.filter((kind) => !PLAIN_KINDS.has(kind)))
  return {
    mayConvert: others.size > 0,
    restoresDates: others.size === 1 && others.has('coerce date'),
    isOneWay: others.has('one-way') || others.has('reshape'),
    reshapes: others.has('reshape'),
    invert: others.has('codec') ? (value) => invert(schema as unknown as ZodPart, value) : (value) => value,
  }
}

function kindsIn(root: ZodPart): string[] {
  const parts = new Set([root])
  for (const { _zod } of parts) {
    if (parts.size > PARTS_MAX) return ['codec']
    const { def } = _zod
    // Reading `defaultValue` would call the application's function.
    const fields = Object.keys(def).map((name) => (name === 'defaultValue' ? null : def[name]))
    for (const each of [...fields.flat(), ...Object.values(def['shape'] ?? {}), _zod.innerType])
      if ('_zod' in Object(each)) parts.add(each as ZodPart)
  }
  return Array.from(parts, kindOf)
}

function kindOf({ _zod: { def } }: ZodPart): string {
  const typeOf = (side: string): string | undefined => (def[side] as ZodPart)._zod.def.type
  if (def['reverseTransform'] !== undefined) return 'codec'
  if (def.type === 'pipe' && typeOf('out') === 'transform')
    return typeOf('in') === 'object' ? 'reshape' : 'one-way'
  if (def['coerce'] === true) return `coerce ${def.type}`
  return def.type ?? (def['check'] === 'overwrite' ? 'overwrite' : 'check')
}

/** Skips the refinements, which may be asynchronous. The caller validates the result. */
function invert({ _zod }: ZodPart, value: unknown): unknown {
  let result: ZodPayload | Promise<ZodPayload>
  try {
    result = _zod.run({ value, issues: [] }, { direction: 'backward', async: false, skipChecks: true })
  } catch (error) {
    // The schema also has a `transform`. The value is stored as it is, if it comes back that way.
    if ((error as Error | null)?.name === 'ZodEncodeError') return value
    throw error
  }
  if (!('then' in result)) return result.issues.length === 0 ? result.value : value
  // Nothing awaits this promise, and its rejection must not end the process.
  result.catch(() => undefined)
  throw new TypeError("a codec's encode function must be synchronous")
}
