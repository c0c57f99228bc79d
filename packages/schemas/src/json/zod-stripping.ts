/**
 * Removes a value's unknown properties before it is stored, in the same way as `z.object` removes them from its output. This is
 * needed because a producer stores the value that it was given, not the validator's output. Unknown properties would otherwise
 * reach the topic, and could conflict with a later schema version that declares them with another type.
 */
import { ownValue } from '@millrace/schema-formats'

/** The subset of zod 4's API for library authors that this file uses. */
export interface ZodSchema {
  readonly _zod: { readonly def: ZodDefinition; readonly innerType?: ZodSchema }
}

interface ZodDefinition extends Partial<
  Record<'innerType' | 'in' | 'left' | 'right' | 'catchall' | 'element' | 'valueType' | 'rest', ZodSchema>
> {
  readonly type: string
  readonly checks?: readonly ZodSchema[]
  readonly pattern?: RegExp
  readonly mode?: string
  readonly coerce?: boolean
  readonly defaultValue?: unknown
  readonly shape?: Readonly<Record<string, ZodSchema>>
  readonly options?: readonly ZodSchema[]
  readonly items?: readonly ZodSchema[]
}

const SCALARS = new Set('string number boolean null undefined literal enum template_literal never'.split(' '))
const CONTAINERS = new Set(['object', 'record', 'array', 'tuple'])
const unwrappedSchemas = new WeakMap<ZodSchema, ZodDefinition[]>()

/** Returns a function that removes unknown keys, without mutating its input. It is a no-op for non-zod schemas. */
export function createKeyStripper(schema: object): <T>(value: T) => T {
  if (!('_zod' in schema)) return (value) => value
  return <T>(value: T) => stripUnknownKeys([schema as ZodSchema], value, []) as T
}

/** Keeps each property that at least one of `schemas` declares or accepts. `path` has the keys that lead to `given`. */
function stripUnknownKeys(schemas: readonly ZodSchema[], given: unknown, path: string[]): unknown {
  if (typeof given !== 'object' || given === null) return given
  const all = schemas.length === 1 ? unwrapSchema(schemas[0]!) : [...new Set(schemas.flatMap(unwrapSchema))]
  // Strip nothing for schemas such as `z.unknown` and `z.preprocess`, which may use any part of the value.
  if (all.length === 0 || all.some(({ type, mode }) => !CONTAINERS.has(type) || mode === 'loose'))
    return given
  // If the value has `toJSON`, remove the unknown keys from what that method returns, because that is what gets serialized. An
  // ORM model's `toJSON`, for example, returns the whole database row.
  const { toJSON } = given as { toJSON?: () => unknown }
  const value = typeof toJSON === 'function' ? toJSON.call(given) : given
  if (typeof value !== 'object' || value === null) return given
  if (Array.isArray(value))
    return value.map((item: unknown, index) =>
      typeof item === 'object'
        ? stripUnknownKeys(
            all.flatMap((each) => each.items?.[index] ?? each.rest ?? each.element ?? []),
            item,
            path,
          )
        : item,
    )
  let copy: Record<string, unknown> | undefined
  for (const name of Object.keys(value)) {
    const item = (value as Record<string, unknown>)[name]
    let kept = all.some((each) => propertySchemaOf(each, name)) ? item : undefined
    if (typeof kept === 'object') {
      path.push(name)
      kept = stripUnknownKeys(
        all.flatMap((each) => propertySchemaOf(each, name) ?? []),
        item,
        path,
      )
      path.pop()
    }
    if (kept === item) continue
    copy ??= { ...value }
    copy[name] = kept
  }
  if (copy === undefined) return given
  if (Object.getPrototypeOf(value) !== Object.prototype) rejectInherited(all, value, path)
  return copy
}

/** The encoder rejects these too, but it only gets the copy, which lacks the prototype. */
function rejectInherited(all: readonly ZodDefinition[], value: object, path: readonly string[]): void {
  for (const { shape } of all)
    for (const name in shape) {
      const item: unknown = Object.hasOwn(value, name) ? undefined : Reflect.get(value, name)
      if (item !== undefined && typeof item !== 'function')
        throw new TypeError(
          `${[...path, name].join('.')}: it is a getter or is inherited, and JSON would lose it. Give the class a toJSON method`,
        )
    }
}

function propertySchemaOf(
  { shape, catchall, valueType }: ZodDefinition,
  name: string,
): ZodSchema | undefined {
  return shape ? (ownValue(shape, name) ?? catchall) : valueType
}

/** Flattens wrappers, unions and intersections, and returns the non-scalar schemas inside them. */
function unwrapSchema(root: ZodSchema): ZodDefinition[] {
  let found = unwrappedSchemas.get(root)
  if (found !== undefined) return found
  found = []
  const schemas = new Set([root])
  for (const { _zod } of schemas) {
    const { def } = _zod
    const inner =
      def.options ??
      [def.innerType, _zod.innerType, def.in, def.left, def.right].filter((each) => each !== undefined)
    for (const each of inner) schemas.add(each)
    if (inner.length === 0 && !SCALARS.has(def.type)) found.push(def)
  }
  unwrappedSchemas.set(root, found)
  return found
}
