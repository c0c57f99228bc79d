import { warnProcess } from '@millrace/client'
import { ExactNumber, parseJson, printJson } from '@millrace/schema-formats'
import { parseAvro } from '@millrace/schema-formats/avro'
import { withoutRepeats } from '../json-input-text.ts'
import type { FormatTools } from '../payload-codec.ts'
import { payloadDecoder, payloadEncoder } from './avro-payload.ts'
import { avroTypescript } from './avro-typescript.ts'
import { avroShapes } from './avro-value-shape.ts'
import { jsonToRaw } from './json-input.ts'
import { rawToJson } from './json-output.ts'

export const avroTools: FormatTools = {
  jsonDecoder(writer) {
    const { root } = parseAvro(writer)
    const decode = payloadDecoder(root, root, 'raw')
    return (bytes, start) => rawToJson(root, decode(bytes, start), bytes.length - start)
  },

  jsonEncoder(writer, _message, warn = warnProcess) {
    const { root } = parseAvro(writer)
    const encode = payloadEncoder(root, 'raw')
    const warnOnce = withoutRepeats(warn)
    return (json) => encode(jsonToRaw(root, json, warnOnce))
  },

  // Preserves how numbers are written, because changing `1.0` to `1` would make it a different schema.
  prettyPrint: (text) =>
    printJson(parseJson(text, { number: (written) => new ExactNumber(written) }), { indent: 2 }),

  shapes: avroShapes,
  typescript: avroTypescript,
}
