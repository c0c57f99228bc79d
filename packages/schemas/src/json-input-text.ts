/** What the JSON encoders of Avro and Protobuf share. */
import type { Warn } from '@millrace/client'
import { type JsonParseOptions, type JsonValue, parseJson } from '@millrace/schema-formats'

/** Parses a value that is to be encoded. Rejects a key that occurs twice, because one of its values would be lost. */
export function parseJsonInput(text: string, options: JsonParseOptions = {}): JsonValue {
  return parseJson(text, {
    ...options,
    onDuplicateKey: (path) => {
      throw new Error(`${path.join('.').slice(-200)}: the key occurs twice`)
    },
  })
}

/** Drops repeated warnings. Their number is bounded, because each names a field of the schema and quotes no value. */
export function withoutRepeats(warn: Warn): Warn {
  const known = new Set<string>()
  return (message) => {
    if (known.has(message)) return
    warn(message)
    known.add(message)
  }
}
