/** Follows a path into a JSON value, and keeps track of the type that its schema gives each part. Pure. */
import { isObject, readJson } from '@millrace/base'
import type { ValueShape } from '@millrace/schemas/tools'

/** Converting bytes to digits takes more than linear time. */
const DECIMAL_BYTES_MAX = 1000

export const WILDCARD = Symbol('[*]')
export type PathSegment = string | number | typeof WILDCARD

export interface TypedValue {
  readonly value: unknown
  /** Undefined if no schema describes the value. */
  readonly shape: ValueShape | undefined
  /** Set for a Protobuf field that the record omits. Its value is then its default, or null. */
  readonly isOmitted?: true
}

/** A JSON number as it was written, because it may have more digits than a double holds. */
export class NumberText {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** @throws SyntaxError */
export function parseValue(json: string): unknown {
  const value: unknown = JSON.parse(json)
  // Skip the much slower reader unless some number is long enough to have been rounded.
  if (!/(?:^|[\s,:[-])[\d.]{16}/.test(json)) return value
  return readJson(json, { number: (text) => (text.length < 16 ? Number(text) : new NumberText(text)) })
}

export function printValue(value: unknown): string {
  if (value instanceof NumberText) return value.text
  if (Array.isArray(value)) return `[${value.map(printValue).join()}]`
  if (!isObject(value)) return JSON.stringify(value)
  const members = Object.entries(value).map(([key, item]) => `${JSON.stringify(key)}:${printValue(item)}`)
  return `{${members.join()}}`
}

/** No result has the shape of a union. */
export function valuesAt(root: TypedValue, path: readonly PathSegment[]): TypedValue[] {
  let found = [root]
  for (const step of path) found = found.flatMap((parent) => childrenOf(parent, step))
  return found.map((each) => unpackDecimal(selectBranch(each)))
}

function unpackDecimal(typed: TypedValue): TypedValue {
  if (typed.shape?.kind !== 'record' || typed.shape.isDecimal !== true || !isObject(typed.value)) return typed
  const { value = '', scale = 0 } = typed.value as { value?: string; scale?: number }
  const bytes = Buffer.from(value, 'base64')
  if (bytes.length > DECIMAL_BYTES_MAX) return typed
  const unscaled = BigInt.asIntN(8 * bytes.length, BigInt(`0x0${bytes.toString('hex')}`))
  return { value: `${unscaled}e${-scale}`, shape: { kind: 'decimal' } }
}

function childrenOf(parent: TypedValue, step: PathSegment): TypedValue[] {
  const branch = selectBranch(parent)
  // A path may name the branch of an Avro union, as the printed JSON does, or leave it out.
  const namesBranch = branch.value !== parent.value && Object.hasOwn(parent.value as object, step)
  return namesBranch ? [branch, ...membersOf(branch, step)] : membersOf(branch, step)
}

function membersOf({ value, shape }: TypedValue, step: PathSegment): TypedValue[] {
  if (typeof value !== 'object' || value === null || value instanceof NumberText) return []
  const members = value as Record<string, unknown>
  const fields = shape?.kind === 'record' ? shape.fields : undefined
  const names =
    step === WILDCARD ? new Set([...Object.keys(value), ...(fields?.keys() ?? [])]) : [String(step)]
  return [...names].flatMap((given): TypedValue[] => {
    if (shape?.kind !== 'record') {
      const element = shape?.kind === 'array' ? shape.items : shape?.kind === 'map' ? shape.values : undefined
      return Object.hasOwn(value, given) ? [{ value: members[given], shape: element }] : []
    }
    const name = shape.fields.has(given)
      ? given
      : ([...shape.fields].find(([, { aliases }]) => aliases.includes(given))?.[0] ?? given)
    const field = shape.fields.get(name)
    if (Object.hasOwn(value, name))
      return [{ value: members[name], shape: field?.shape ?? shape.otherFields ?? undefined }]
    if (field === undefined) return []
    if (field.implicitJson !== null)
      return [{ value: parseValue(field.implicitJson), shape: field.shape, isOmitted: true }]
    return shape.omitsNull === true ? [{ value: null, shape: undefined, isOmitted: true }] : []
  })
}

function selectBranch(typed: TypedValue): TypedValue {
  const { value, shape } = typed
  if (shape?.kind !== 'union') return typed
  const [entry, ...others] = isObject(value) && !(value instanceof NumberText) ? Object.entries(value) : []
  const named =
    entry && others.length === 0 ? shape.branches[shape.branchNames?.indexOf(entry[0]) ?? -1] : undefined
  if (named) return { value: entry![1], shape: named }
  const fitting = shape.branches.filter(({ kind }) => jsonTypeOfKind(kind) === jsonTypeOf(value))
  return { value, shape: fitting.length === 1 ? fitting[0] : undefined }
}

function jsonTypeOf(value: unknown): string {
  if (value instanceof NumberText) return 'number'
  return value === null ? 'null' : Array.isArray(value) ? 'array' : typeof value
}

function jsonTypeOfKind(kind: ValueShape['kind']): string {
  if (kind === 'integer' || kind === 'float') return 'number'
  if (kind === 'record' || kind === 'map') return 'object'
  return kind === 'null' || kind === 'boolean' || kind === 'array' ? kind : 'string'
}
