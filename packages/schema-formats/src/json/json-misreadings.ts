/** Finds the values that a JSON reader would get wrong, although they are valid: a reader fills in its own defaults. */
import type { Direction } from '@millrace/registry'
import type { Misreading } from '../schema-format.ts'
import { WorkBudget } from '../work-budget.ts'
import { clipText, quoteValue, valueKey } from './plain-value.ts'
import { childrenOf, conditionalSubschemas, defaultOf, flattenAllOf, type SchemaNode } from './schema-node.ts'

/** The schemas of one value, in the writer and in the reader. */
interface Place {
  readonly writer: readonly SchemaNode[]
  readonly reader: readonly SchemaNode[]
  readonly path: string
}

const STEPS_MAX = 10_000_000
/** Kafka Connect names a logical type in `title`. */
const CONNECT_TYPE = /^(?:io\.debezium\.time|org\.apache\.kafka\.connect\.data)\./

export function* findJsonMisreadings(
  writer: SchemaNode,
  reader: SchemaNode,
  direction: Direction,
): Generator<Misreading> {
  const budget = new WorkBudget(STEPS_MAX)
  const [writerAge, readerAge] = direction === 'BACKWARD' ? ['old', 'new'] : ['new', 'old']
  const ids = new Map<SchemaNode, number>()
  const idOf = (node: SchemaNode): number => ids.get(node) ?? ids.set(node, ids.size).size - 1
  const places = new Map<string, Place>()
  const visit = (place: Place): void => {
    if (place.writer.length === 0 || place.reader.length === 0) return
    const key = `${place.writer.map(idOf).join()} ${place.reader.map(idOf).join()}`
    if (!places.has(key)) places.set(key, place)
  }
  visit({
    writer: [writer],
    reader: [reader],
    path: (direction === 'BACKWARD' ? reader : writer).title ?? '',
  })
  for (const place of places.values()) {
    const [written, read] = [applicable(place.writer, budget), applicable(place.reader, budget)]
    const [from, to] = [written, read].map(
      (nodes) => nodes.find(({ title }) => CONNECT_TYPE.test(title ?? ''))?.title,
    )
    if (from !== undefined && to !== undefined && from !== to)
      yield {
        rule: 'LOGICAL_TYPE_CHANGED',
        severity: 'doubtful',
        path: place.path || '(root)',
        problem: `the ${writerAge} schema writes ${clipText(from)}, which the ${readerAge} schema reads as ${clipText(to)}`,
        remedy: 'make sure that both have the same unit',
      }
    const required = new Set(flattenAllOf(place.writer, budget).flatMap((node) => [...(node.required ?? [])]))
    const readerChildren = childrenByStep(read, budget)
    for (const [step, children] of childrenByStep(written, budget)) {
      const child = {
        writer: children,
        reader: readerChildren.get(step) ?? [],
        path: clipText(place.path + step).replace(/^\./, ''),
      }
      visit(child)
      if (!step.startsWith('.') || required.has(step.slice(1)) || child.reader.length === 0) continue
      const [meant, taken] = [defaultsOf(child.writer, budget), defaultsOf(child.reader, budget)]
      const lost = [...meant].find(([key]) => !taken.has(key))
      if (lost === undefined) continue
      const others = [...taken.values()]
        .map((value) => quoteValue(value))
        .slice(0, 3)
        .join(' or ')
      yield {
        rule: 'DEFAULT_CHANGED',
        // If several members of a union have the property, it is not known which of them belong together.
        severity:
          taken.size > 0 && child.writer.length === 1 && child.reader.length === 1 ? 'unsafe' : 'doubtful',
        path: child.path,
        problem: `an omitted property means ${quoteValue(lost[1])} in the ${writerAge} schema, and ${others || 'no value'} in the ${readerAge} schema`,
        remedy: 'keep the default, and let producers set the new value',
      }
    }
  }
}

/** JSON Schema allows any default, so an invalid one is only doubtful. */
export function checkJsonDefaults(root: SchemaNode): Misreading[] {
  const budget = new WorkBudget(STEPS_MAX)
  const found: Misreading[] = []
  const paths = new Map([[root, root.title ?? '']])
  for (const [node, path] of paths) {
    for (const [name, property] of node.properties ?? []) {
      const at = clipText(path === '' ? name : `${path}.${name}`)
      if (!paths.has(property)) paths.set(property, at)
      const parts = flattenAllOf([property], budget)
      const value = parts.find((part) => part.default !== undefined)?.default
      // Many generators write a null default to say that there is none.
      if (value === undefined || value === null) continue
      if (defaultOf(property, budget) !== undefined && parts.every((part) => isWithinBounds(part, value)))
        continue
      found.push({
        rule: 'INVALID_DEFAULT',
        severity: 'doubtful',
        path: at,
        problem: `the default ${quoteValue(value)} is not a valid value of the property`,
        remedy: 'change the default, or remove it',
      })
    }
    for (const child of childrenOf(node)) if (!paths.has(child)) paths.set(child, path)
  }
  return found
}

function isWithinBounds(node: SchemaNode, value: unknown): boolean {
  const isBetween = (size: number, min = -Infinity, max = Infinity): boolean => size >= min && size <= max
  if (typeof value === 'string') return isBetween(Array.from(value).length, node.minLength, node.maxLength)
  if (Array.isArray(value)) return isBetween(value.length, node.minItems, node.maxItems)
  if (typeof value !== 'number') return true
  const { minimum, maximum, exclusiveMinimum = -Infinity, exclusiveMaximum = Infinity } = node
  return isBetween(value, minimum, maximum) && value > exclusiveMinimum && value < exclusiveMaximum
}

/** The nodes, and all subschemas that may describe the same value. */
function applicable(nodes: readonly SchemaNode[], budget: WorkBudget): SchemaNode[] {
  const all = new Set(nodes)
  for (const node of all)
    for (const inner of [...(node.allOf ?? []), ...conditionalSubschemas(node)]) {
      budget.spend()
      if (inner !== node.if) all.add(inner)
    }
  return [...all]
}

/** Groups the subschemas of properties and items by their step in a path, such as `.name` or `[]`. */
function childrenByStep(nodes: readonly SchemaNode[], budget: WorkBudget): Map<string, SchemaNode[]> {
  const children = new Map<string, SchemaNode[]>()
  const add = (step: string, child: SchemaNode | undefined): void => {
    budget.spend(4)
    if (child === undefined) return
    if (!children.has(step)) children.set(step, [])
    children.get(step)!.push(child)
  }
  for (const node of nodes) {
    for (const [name, child] of node.properties ?? []) add(`.${name}`, child)
    for (const [pattern, child] of node.patternProperties ?? []) add(`[/${pattern}/]`, child)
    for (const [index, child] of node.prefixItems?.entries() ?? []) add(`[${index}]`, child)
    add('[]', node.items)
    add('[*]', node.additionalProperties)
  }
  return children
}

function defaultsOf(nodes: readonly SchemaNode[], budget: WorkBudget): Map<string, unknown> {
  const values = nodes.map((node) => defaultOf(node, budget)).filter((value) => value !== undefined)
  return new Map(values.map((value) => [valueKey(value), value]))
}
