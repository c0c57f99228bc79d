/** Matches columns to the fields of a schema, and builds a row's JSON object from them. Pure. */
import { nearestName } from '@millrace/base'
import type { FieldShape, ValueShape } from '@millrace/schemas/tools'
import { jsonObjectEntries } from '../records/json-text.ts'
import { CellError } from './cell-error.ts'
import { ANY_SHAPE, isNullable, withoutNull } from './cell-json.ts'

/** A field that has a column, or an object whose fields have columns. */
export interface FieldNode {
  /** The field's type, without its null branch. */
  readonly shape: ValueShape
  readonly isNullable: boolean
  readonly isRequired: boolean
  /** The field's name as JSON, followed by a colon. */
  readonly prefix: string
  /** Null for an object whose fields have columns. */
  readonly column: number | null
  readonly children: Map<string, FieldNode>
}

/** The cells of one row. */
export interface FieldSource {
  isEmpty(column: number): boolean
  /** Returns undefined to leave the field out. */
  jsonOf(node: FieldNode): string | undefined
  /** Returns the JSON of an object whose cells are all empty, if it can be null or left out. */
  jsonOfEmpty(node: FieldNode): string | undefined
}

type Step = readonly [name: string, field: Pick<FieldShape, 'shape' | 'isRequired'>]

const DEPTH_MAX = 64

export function createRoot(shape: ValueShape, column: number | null = null): FieldNode {
  return createNode(['', { shape, isRequired: true }], column)
}

function createNode([name, { shape, isRequired }]: Step, column: number | null): FieldNode {
  const prefix = `${JSON.stringify(name)}:`
  return {
    shape: withoutNull(shape),
    isNullable: isNullable(shape),
    isRequired,
    prefix,
    column,
    children: new Map(),
  }
}

export function hasFields({ kind }: ValueShape): boolean {
  return kind === 'record' || kind === 'map' || kind === 'any'
}

/** Ignores case, spaces and punctuation, so that "Order ID" finds `orderId` and `order_id`. */
export function normalizeName(name: string): string {
  return name
    .normalize()
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}]/gu, '')
}

/**
 * Returns the fields that lead to a column, or null if the schema has no place for it.
 * @param path the parts of the column's name between its points
 * @param nestsUnknown whether points also mean nesting where the schema doesn't declare the fields
 */
export function findField(shape: ValueShape, path: readonly string[], nestsUnknown: boolean): Step[] | null {
  if (path.length > DEPTH_MAX) return null
  const whole = path.join('.')
  const [first = '', ...rest] = path
  const flat = declaredField(shape, whole)
  if (flat !== undefined && (flat[0] === whole || rest.length === 0)) return [flat]
  const outer = rest.length > 0 ? declaredField(shape, first) : undefined
  const inner = outer && findField(withoutNull(outer[1].shape), rest, nestsUnknown)
  if (outer && inner) return [outer, ...inner]
  if (flat !== undefined) return [flat]
  const other =
    shape.kind === 'record'
      ? shape.otherFields
      : shape.kind === 'map'
        ? shape.values
        : shape.kind === 'any'
          ? ANY_SHAPE
          : null
  if (other === null) return null
  const field = { shape: other, isRequired: false }
  const nested = nestsUnknown && rest.length > 0 ? findField(withoutNull(other), rest, true) : null
  return nested === null ? [[whole, field]] : [[first, field], ...nested]
}

export function declaredField(shape: ValueShape, name: string): Step | undefined {
  if (shape.kind !== 'record') return undefined
  const exact = shape.fields.get(name)
  if (exact !== undefined) return [name, exact]
  const wanted = normalizeName(name)
  const matches = [...shape.fields].filter(([own, { aliases }]) =>
    [own, ...aliases].some((each) => normalizeName(each) === wanted),
  )
  return wanted !== '' && matches.length === 1 ? matches[0] : undefined
}

export function nearestField(shape: ValueShape, name: string): string | null {
  return shape.kind === 'record' ? nearestName(name, shape.fields.keys()) : null
}

/** Returns the new node, or the node that another column has already taken. */
export function addColumn(root: FieldNode, steps: readonly Step[], column: number): FieldNode {
  let node = root
  for (const [depth, step] of steps.entries()) {
    const isLast = depth === steps.length - 1
    const known = node.children.get(step[0])
    if (known !== undefined && (isLast || known.column !== null)) return known
    const child = known ?? createNode(step, isLast ? column : null)
    node.children.set(step[0], child)
    node = child
  }
  return node
}

/** Returns the paths of the required fields that have no column. */
export function missingFields({ shape, column, children }: FieldNode): string[] {
  if (column !== null || shape.kind !== 'record') return []
  return [...shape.fields].flatMap(([name, { isRequired }]) => {
    const child = children.get(name)
    if (child === undefined) return isRequired ? [name] : []
    return missingFields(child).map((path) => `${name}.${path}`)
  })
}

export function isEmptyNode(node: FieldNode, source: FieldSource): boolean {
  if (node.column !== null) return source.isEmpty(node.column)
  for (const child of node.children.values()) if (!isEmptyNode(child, source)) return false
  return true
}

/**
 * @param others a JSON object with further fields
 * @throws CellError if `others` has a field whose column is filled too
 */
export function buildObject(node: FieldNode, source: FieldSource, others?: string): string {
  const rest = others === undefined ? null : new Map(jsonObjectEntries(others))
  let members = ''
  for (const [name, child] of node.children) {
    const json = buildField(child, source, rest?.get(name))
    rest?.delete(name)
    if (json !== undefined) members += `${members && ','}${child.prefix}${json}`
  }
  if (rest !== null)
    for (const [name, json] of rest) members += `${members && ','}${JSON.stringify(name)}:${json}`
  return `{${members}}`
}

function buildField(node: FieldNode, source: FieldSource, other: string | undefined): string | undefined {
  if (other !== undefined) {
    if (isEmptyNode(node, source)) return other
    if (node.column === null && other.startsWith('{')) return buildObject(node, source, other)
    throw new CellError(
      `has the field ${node.prefix.slice(0, -1)}, whose column is filled too`,
      'Remove one of the two.',
    )
  }
  if (node.column !== null) return source.jsonOf(node)
  const isOptional = node.isNullable || !node.isRequired
  return isOptional && isEmptyNode(node, source) ? source.jsonOfEmpty(node) : buildObject(node, source)
}
