/** Turns a JSON value of `produce --json-array` or `--json-values` into a record. Its fields can be the key. */
import { compactJson, jsonObjectEntries } from './json-text.ts'
import { encodeFirstValid, encodeUserInput, type RecordEncoders } from './record-encoding.ts'
import { badLineError, type LineParser, parseJsonLine, schemaErrorFactory } from './record-line.ts'

export function createElementParser(keyFields: readonly string[], encoders: RecordEncoders): LineParser {
  return (element, lineNumber) => {
    const text = element.toString()
    parseJsonLine(text, lineNumber)
    const json = compactJson(text)
    return {
      key: keyFields.length === 0 ? null : keyOf(json, keyFields, encoders.key, lineNumber),
      value:
        encoders.value === null
          ? json
          : encodeFirstValid(encoders.value, [json], schemaErrorFactory('value', lineNumber)),
    }
  }
}

function keyOf(
  json: string,
  names: readonly string[],
  encoder: RecordEncoders['key'],
  lineNumber: number,
): Uint8Array | string | null {
  const fields = new Map(json.startsWith('{') ? jsonObjectEntries(json) : [])
  const missing = names.find((name) => !fields.has(name))
  if (missing !== undefined)
    throw badLineError(lineNumber, `has an element without the key's field ${JSON.stringify(missing)}`)
  const object = `{${names.map((name) => `${JSON.stringify(name)}:${fields.get(name)!}`).join(',')}}`
  const single = names.length === 1 ? fields.get(names[0]!)! : object
  if (single === 'null') return null
  const failure = schemaErrorFactory('key', lineNumber)
  if (encoder?.shape.kind === 'record')
    return encodeFirstValid(encoder, [single.startsWith('{') ? single : object], failure)
  if (encoder !== null) return encodeUserInput(encoder, Buffer.from(single), failure)
  const key = single.startsWith('"') ? (JSON.parse(single) as string) : single
  if (key.isWellFormed()) return key
  throw badLineError(lineNumber, 'has a key with half a character')
}
