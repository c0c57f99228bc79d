/** A registered schema may have rules that Confluent's serializers run, for example to encrypt fields. Millrace runs none. */
import { ConfigError } from '@millrace/client'
import type { SchemaId } from './framing.ts'

/** @throws ConfigError if a writer would have to run one of the rules */
export function requireNoWriterRules(id: SchemaId, ruleSet: unknown): void {
  const { domainRules, encodingRules } = Object(ruleSet) as Record<string, unknown>
  for (const rule of [domainRules ?? [], encodingRules ?? []].flat()) {
    const { name, mode, disabled } = Object(rule) as Record<string, unknown>
    if (disabled !== true && mode !== 'READ')
      throw new ConfigError(
        `schema ${id} has the rule ${JSON.stringify(name)}, which may encrypt or check fields, and Millrace runs no rules. Encode with Confluent's serializer and send its bytes, or disable the rule`,
      )
  }
}
