import type { CompatibilityPolicy, SchemaSource } from '@millrace/registry'
import { jsonFormat } from '../../src/json/json-format.ts'
import type { Incompatibility } from '../../src/schema-format.ts'

export function sourceOf(schema: unknown, imports: Record<string, unknown> = {}): SchemaSource {
  const text = typeof schema === 'string' ? schema : JSON.stringify(schema)
  return {
    text,
    imports: Object.entries(imports).map(([name, each]) => ({ name, text: JSON.stringify(each) })),
  }
}

export function backward(
  older: unknown,
  newer: unknown,
  policy: CompatibilityPolicy = 'STRICT',
): Incompatibility[] {
  return jsonFormat.compare({ older: sourceOf(older), newer: sourceOf(newer), direction: 'BACKWARD', policy })
}

export type Verdict = 'yes' | 'lenient' | 'no'

export function verdictOf(older: unknown, newer: unknown): Verdict {
  if (backward(older, newer, 'LENIENT').length > 0) return 'no'
  return backward(older, newer).length > 0 ? 'lenient' : 'yes'
}
