import { type Rng, seededRng } from '@millrace/base'
import { type AvroType, branchName, parseAvro } from '@millrace/schema-formats/avro'

const SAMPLES = {
  null: ['null'],
  boolean: ['true', 'false'],
  int: ['0', '-2147483648', '2147483647'],
  long: ['-1', '9007199254740993', '-9223372036854775808'],
  float: ['0.1', '-3.0'],
  double: ['0.1', '1e300'],
  bytes: ['""', '"Ã©"'],
  string: ['"A"', '"NaN"', '"é😀"'],
}

/** A value in Avro's own JSON form. It is undefined if none was found: some schemas have no finite value. */
export function generatedValue(text: string, seed: number): string | undefined {
  return valueOf(parseAvro({ text, imports: [] }).root, seededRng(seed), 0)
}

function valueOf(type: AvroType | undefined, rng: Rng, depth: number): string | undefined {
  if (type === undefined || depth > 7) return undefined
  const pick = <T>(items: readonly T[]): T | undefined => items[rng.below(items.length || 1)]
  if (type.kind === 'enum') return JSON.stringify(pick([...type.symbols]))
  if (type.kind === 'fixed') return `"${'ÿ'.repeat(type.size)}"`
  if (type.kind === 'union') {
    const branch = pick(type.branches)
    const value = valueOf(branch, rng, depth + 1)
    return value === undefined || value === 'null' ? value : `{"${branchName(branch!)}":${value}}`
  }
  if (type.kind === 'record') {
    const values = type.fields.map((field) => valueOf(field.type, rng, depth + 1))
    return values.includes(undefined)
      ? undefined
      : `{${type.fields.map(({ name }, i) => `"${name}":${values[i]}`).join(',')}}`
  }
  if (!('items' in type)) return pick(SAMPLES[type.kind])
  const items = [0, 1].flatMap(() => valueOf(type.items, rng, depth + 1) ?? [])
  if (type.kind === 'array') return `[${items.join(',')}]`
  return items.length === 0 ? '{}' : `{"${pick(['map', '__proto__', 'k'])}":${items[0]}}`
}
