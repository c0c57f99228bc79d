/** Pairs of valid Avro schemas in which one is a mutation of the other. It uses none of the code under test. */
import { type Rng, seededRng } from '@millrace/base'

interface Field {
  name: string
  type: Shape
  hasDefault: boolean
  aliases: string[]
}

/** One shape for all kinds, so that a mutation can turn a type into any other. */
interface Shape {
  kind: string
  name: string
  namespace: string
  aliases: string[]
  inner: Shape[]
  fields: Field[]
  symbols: string[]
  hasDefault: boolean
  size: number
}

const DEFAULTS = new Map<string, unknown>(
  Object.entries({
    null: null,
    boolean: true,
    int: -1,
    long: 2 ** 40,
    float: 0.5,
    double: 1.5e-9,
    bytes: 'ÿ\u001B',
    string: 'é"',
  }),
)
const PRIMITIVES = [...DEFAULTS.keys()]
const NAMED = ['record', 'record', 'enum', 'fixed']
const FIELD_NAMES = [...'abcdefghijklmnop'.split(''), '__proto__', 'toString', 'größe', 'class']
const SYMBOLS = ['A', 'B', 'C', 'constructor']
const NAMESPACES = ['a', 'a', 'b', 'a.c']

export function generatedPair(seed: number): { reader: string; writer: string } {
  const rng = seededRng(seed)
  const generator = new Generator(rng)
  const root = generator.shape(0)
  const before = generator.print(root)
  for (let count = 1 + rng.below(4); count > 0; count--) generator.mutate()
  const after = generator.print(root)
  return rng.below(3) === 0 ? { reader: before, writer: after } : { reader: after, writer: before }
}

const fullName = ({ namespace, name }: Shape): string => `${namespace}.${name}`
const unique = <T>(items: T[], key: (item: T) => string): T[] => [
  ...new Map(items.map((item) => [key(item), item])).values(),
]

class Generator {
  readonly #rng: Rng
  readonly #shapes: Shape[] = []
  readonly #printed = new Map<string, Shape>()

  constructor(rng: Rng) {
    this.#rng = rng
  }

  /** Names are few, so they repeat. A repeated name is printed as a reference, which makes schemas recursive. */
  shape(depth: number): Shape {
    const complex = [...NAMED, 'array', 'map', 'union', 'union']
    const kinds =
      depth === 0 ? ['record', this.#pick(complex)] : this.#rng.below(4) < depth ? PRIMITIVES : complex
    const kind = this.#pick(kinds)
    const innerCount = kind === 'union' ? 1 + this.#rng.below(4) : Number(kind === 'array' || kind === 'map')
    const shape = {
      kind,
      name: kind[0]!.toUpperCase() + this.#rng.below(2),
      namespace: this.#pick(NAMESPACES),
      aliases: [],
      inner: Array.from({ length: innerCount }, () => this.shape(depth + 1)),
      fields: Array.from({ length: kind === 'record' ? this.#rng.below(5) : 0 }, () =>
        this.#field(depth + 1),
      ),
      symbols: SYMBOLS.slice(this.#rng.below(4)),
      hasDefault: this.#rng.below(3) === 0,
      size: this.#rng.below(3),
    }
    this.#shapes.push(shape)
    return shape
  }

  mutate(): void {
    const shape = this.#pick(this.#shapes)
    const rename = (): unknown => (shape.name += 'x')
    const general = [
      () => Object.assign(shape, this.shape(2)),
      () => Object.assign(shape, { kind: 'union', inner: [this.shape(3), { ...shape }] }),
    ]
    const named = [
      rename,
      () => shape.aliases.push(fullName(shape)) && rename(),
      () => (shape.namespace = 'b'),
    ]
    const mutations: Record<string, (() => unknown)[]> = {
      record: [...named, ...this.#fieldMutations(shape)],
      enum: [
        ...named,
        () => (shape.symbols = SYMBOLS.slice(this.#rng.below(4)).toReversed()),
        () => shape.symbols.push(`S${shape.symbols.length}`),
      ],
      fixed: [...named, () => shape.size++],
      union: [
        () => shape.inner.unshift(this.shape(2)),
        () => shape.inner.pop(),
        () => (shape.inner = shape.inner.toReversed()),
      ],
      int: [() => (shape.kind = this.#pick(['long', 'float', 'double']))],
      long: [() => (shape.kind = this.#pick(['float', 'double']))],
      float: [() => (shape.kind = 'double')],
      string: [() => (shape.kind = 'bytes')],
    }
    this.#pick(this.#rng.below(5) === 0 ? general : (mutations[shape.kind] ?? general))()
  }

  print(root: Shape): string {
    this.#printed.clear()
    return JSON.stringify(this.#json(root, ''))
  }

  #fieldMutations(shape: Shape): (() => unknown)[] {
    const field = shape.fields[0] ?? this.#field(4)
    return [
      () => shape.fields.unshift(this.#field(2)),
      () => shape.fields.push(this.#field(1)),
      () => shape.fields.shift(),
      () => (shape.fields = shape.fields.toReversed()),
      () => Object.assign(field, { name: `${field.name}2`, aliases: [field.name] }),
      () => shape.fields.push({ ...field, name: `${field.name}3`, aliases: [field.name] }),
    ]
  }

  #field(depth: number): Field {
    return {
      name: this.#pick(FIELD_NAMES),
      type: this.shape(depth),
      hasDefault: this.#rng.below(2) === 0,
      aliases: [],
    }
  }

  #json(shape: Shape, enclosing: string): unknown {
    const { kind: type, name, namespace, aliases, inner, symbols } = shape
    const extras = this.#pick([
      {},
      {},
      { doc: 'a\n"doc"' },
      { z: 1, 'connect.x': { b: [2.5e10 + 0.5], a: null } },
    ])
    if (DEFAULTS.has(type)) return this.#pick([type, { ...extras, type }])
    if (type === 'union') return branchesOf(shape).map((branch) => this.#json(branch, enclosing))
    if (!NAMED.includes(type))
      return { ...extras, type, [type === 'map' ? 'values' : 'items']: this.#json(inner[0]!, enclosing) }
    const shortest = namespace === enclosing ? name : fullName(shape)
    if (this.#printed.has(fullName(shape))) return this.#pick([shortest, fullName(shape)])
    this.#printed.set(fullName(shape), shape)
    const head = { aliases, ...extras, ...this.#pick([{ name: shortest }, { namespace, name }]), type }
    if (type === 'fixed') return { ...head, size: shape.size }
    if (type === 'enum') return { ...head, default: shape.hasDefault ? symbols[0] : undefined, symbols }
    const fields = unique(shape.fields, (field) => field.name).map((field) => ({
      ...extras,
      order: this.#pick([undefined, 'ascending', 'IGNORE']),
      aliases: field.aliases,
      type: this.#json(field.type, namespace),
      name: field.name,
      default: field.hasDefault ? this.#defaultOf(field.type) : undefined,
    }))
    return { fields, ...head }
  }

  #defaultOf(shape: Shape): unknown {
    if (shape.kind === 'union') return shape.inner.map((branch) => this.#defaultOf(branch)).at(-1)
    if (shape.kind === 'enum') return this.#printed.get(fullName(shape))!.symbols[0]
    if (shape.kind === 'fixed') return 'x'.repeat(this.#printed.get(fullName(shape))!.size)
    return shape.kind === 'array' ? [] : shape.kind === 'map' ? {} : DEFAULTS.get(shape.kind)
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#rng.below(items.length)]!
  }
}

function branchesOf(shape: Shape): Shape[] {
  if (shape.kind !== 'union') return [shape]
  return unique(shape.inner.flatMap(branchesOf), (each) =>
    NAMED.includes(each.kind) ? fullName(each) : each.kind,
  )
}
