/** The registry's Avro format. Also exports the parser and schema resolution for the clients' Avro codec. */
import type { SchemaChange, SchemaFormat } from '../schema-format.ts'
import { checkFormattedSize } from '../source-limits.ts'
import { checkOwnDefaults } from './avro-defaults.ts'
import { listIncompatibilities } from './avro-incompatibilities.ts'
import { findAvroMisreadings } from './avro-misreadings.ts'
import { collectAvroNames, parseAvro } from './avro-parser.ts'
import { printAvro } from './avro-printer.ts'
import { type Resolution, resolveAvro } from './avro-resolution.ts'

export { checkDecimalDefault } from './avro-defaults.ts'
export { describeMismatch } from './avro-incompatibilities.ts'
export { collectAvroNames, parseAvro } from './avro-parser.ts'
export { type Resolution, resolveAvro } from './avro-resolution.ts'
export { compareLogicalTypes } from './logical-type-change.ts'
export { doubtAboutDays, doubtAboutTime, doubtAboutTimestamp, type TimeDoubt } from './time-doubt.ts'
export { branchName, describeType, isNamed, formatShortList } from './avro-type.ts'
export type {
  AvroCollection,
  AvroEnum,
  AvroField,
  AvroFixed,
  AvroNamed,
  AvroPrimitive,
  AvroRecord,
  AvroType,
  AvroUnion,
} from './avro-type.ts'

export const avroFormat: SchemaFormat = {
  canonical(source, normalize) {
    const { root, imported } = parseAvro(source)
    const text = printAvro(root, (type) => imported.has(type), normalize)
    checkFormattedSize(Buffer.byteLength(text))
    return text
  },

  compare: (change) => listIncompatibilities(resolveChange(change), change.direction),

  findMisreadings: (change) => findAvroMisreadings(resolveChange(change), change.direction),

  checkDefaults: (source) => checkOwnDefaults(parseAvro(source)),

  identity(source) {
    const { root, imported } = parseAvro(source)
    return [printAvro(root, (type) => imported.has(type), false), printAvro(root, () => false, false)]
  },

  inlined: (source) => printAvro(parseAvro(source).root, () => false, false),

  importsOf: (text) => collectAvroNames(text).needed,
}

function resolveChange({ older, newer, direction }: Omit<SchemaChange, 'policy'>): Resolution {
  const [reader, writer] = direction === 'BACKWARD' ? [newer, older] : [older, newer]
  return resolveAvro(parseAvro(reader).root, parseAvro(writer).root)
}
