/** Describes the values of a JSON Schema. The shape may allow more values than the schema does, but never fewer. */
import type { SchemaSource } from '@millrace/registry'
import { ALL_KINDS, buildSchemaGraph, KINDS, type SchemaNode } from '@millrace/schema-formats/json'
import {
  ANY_SHAPE,
  type FieldShape,
  lazyField,
  type SchemaShapes,
  singleShape,
  type ValueShape,
} from '../value-shape.ts'

const FORMAT_KINDS = new Map<string | undefined, 'date' | 'time' | 'timestamp'>([
  ['date', 'date'],
  ['time', 'time'],
  ['date-time', 'timestamp'],
])

export function jsonShapes(writer: SchemaSource): SchemaShapes {
  return singleShape(() => new JsonShapes().shapeOf([buildSchemaGraph(writer)]))
}

class JsonShapes {
  readonly #nodeIds = new Map<SchemaNode, number>()
  /** Keyed by the ids of the nodes that all apply to the value. */
  readonly #shapes = new Map<string, ValueShape>()

  /** Returns the shape of the values that match all of `nodes`. */
  shapeOf(nodes: readonly SchemaNode[]): ValueShape {
    const all = new Set(nodes)
    for (const node of all) for (const included of node.allOf ?? []) all.add(included)
    // A node that only refers to another one adds nothing, and omitting it gives a recursive schema one shape.
    const parts = [...all].filter((node) => !isOnlyReference(node))
    const key = parts.map((node) => this.#idOf(node)).join()
    if (!this.#shapes.has(key)) this.#shapes.set(key, this.#combine(parts))
    return this.#shapes.get(key)!
  }

  #idOf(node: SchemaNode): number {
    if (!this.#nodeIds.has(node)) this.#nodeIds.set(node, this.#nodeIds.size)
    return this.#nodeIds.get(node)!
  }

  #combine(parts: readonly SchemaNode[]): ValueShape {
    let kinds = parts.reduce((common, node) => common & node.kinds, ALL_KINDS)
    const members = parts.flatMap((node) => [...(node.anyOf ?? []), ...(node.oneOf ?? [])])
    const alternatives = [...new Set(members.flatMap((member) => branchesOf(this.shapeOf([member]))))]
    if (kinds === ALL_KINDS) {
      if (!parts.some((node) => node.properties)) return unionOf(alternatives)
      kinds = KINDS.object
    }
    const branches: ValueShape[] = []
    if (kinds & KINDS.null) branches.push({ kind: 'null' })
    if (kinds & KINDS.boolean) branches.push({ kind: 'boolean' })
    if (kinds & KINDS.fraction) branches.push({ kind: 'float' })
    else if (kinds & KINDS.integer) branches.push({ kind: 'integer' })
    if (kinds & KINDS.string) branches.push(stringShapeOf(parts))
    if (kinds & KINDS.array) branches.push(this.#arrayShapeOf(parts))
    if (kinds & KINDS.object) branches.push(this.#objectShapeOf(parts, alternatives))
    return unionOf(branches)
  }

  #arrayShapeOf(parts: readonly SchemaNode[]): ValueShape {
    const items = parts.flatMap((node) => (node.items && !node.prefixItems ? [node.items] : []))
    const shapeOfItems = (): ValueShape => this.shapeOf(items)
    return {
      kind: 'array',
      get items() {
        return shapeOfItems()
      },
    }
  }

  /** @param alternatives the shapes of `anyOf` and `oneOf`, whose fields are added as optional ones */
  #objectShapeOf(parts: readonly SchemaNode[], alternatives: readonly ValueShape[]): ValueShape {
    const fields = new Map<string, FieldShape>()
    const add = (name: string, isRequired: boolean, compute: () => ValueShape): void => {
      if (!fields.has(name))
        fields.set(name, lazyField(compute, { isRequired, aliases: [], implicitJson: null }))
    }
    const required = new Set(parts.flatMap((node) => [...(node.required ?? [])]))
    for (const name of parts.flatMap((node) => [...(node.properties?.keys() ?? [])]))
      add(name, required.has(name), () =>
        this.shapeOf(parts.flatMap((node) => node.properties?.get(name) ?? [])),
      )
    const records = alternatives.filter((shape) => shape.kind === 'record')
    for (const name of records.flatMap((record) => [...record.fields.keys()]))
      add(name, false, () =>
        unionOf(records.flatMap((record) => branchesOf(record.fields.get(name)?.shape ?? NO_SHAPE))),
      )
    const others = parts.flatMap((node) => node.additionalProperties ?? node.unevaluatedProperties ?? [])
    const hasPatterns = parts.some((node) => node.patternProperties)
    const shapeOfOthers = (): ValueShape | null =>
      hasPatterns ? ANY_SHAPE : others.some((node) => node.kinds === 0) ? null : this.shapeOf(others)
    return {
      kind: 'record',
      fields,
      get otherFields() {
        return shapeOfOthers()
      },
    }
  }
}

const NO_SHAPE: ValueShape = { kind: 'union', branches: [] }

function isOnlyReference({ kinds, allOf, title: _title, description: _text, ...rest }: SchemaNode): boolean {
  return kinds === ALL_KINDS && allOf !== undefined && Object.keys(rest).length === 0
}

function stringShapeOf(parts: readonly SchemaNode[]): ValueShape {
  const values = parts.find((node) => node.values)?.values
  if (values)
    return { kind: 'enum', symbols: [...values.values()].filter((value) => typeof value === 'string') }
  return { kind: FORMAT_KINDS.get(parts.find((node) => node.format)?.format) ?? 'string' }
}

function branchesOf(shape: ValueShape): readonly ValueShape[] {
  return shape.kind === 'union' ? shape.branches : [shape]
}

function unionOf(branches: readonly ValueShape[]): ValueShape {
  if (branches.length === 0 || branches.includes(ANY_SHAPE)) return ANY_SHAPE
  return branches.length === 1 ? branches[0]! : { kind: 'union', branches }
}
