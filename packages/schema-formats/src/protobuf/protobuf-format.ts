/** The registry's Protobuf format. Text and base64 schemas are parsed to a descriptor, then printed as canonical text. */
import { toBinary } from '@bufbuild/protobuf'
import { type FileDescriptorProto, FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt'
import type { SchemaFormat } from '../schema-format.ts'
import { BUILT_IN_FILES } from './built-in-files.ts'
import { isBase64Descriptor, loadProto, readProto } from './proto-loader.ts'
import { printProto } from './proto-printer.ts'
import { checkProtocRules } from './proto-rules.ts'
import { compareFiles } from './protobuf-compatibility.ts'
import { findProtobufMisreadings } from './protobuf-misreadings.ts'

export { loadProto }
export { checkWireFormat, findMatchingMessages, haveSameWireTypes } from './wire-check.ts'

export const protobufFormat: Omit<Required<SchemaFormat>, 'inlined'> = {
  canonical(source, normalize) {
    const loaded = loadProto(source, 'own file')
    checkProtocRules(loaded)
    const text = printProto(loaded, normalize)
    // Parse the printed text again to verify it, because a descriptor can hold things that .proto text can't express.
    return isBase64Descriptor(source.text) ? protobufFormat.canonical({ ...source, text }, normalize) : text
  },
  compare: ({ older, newer, direction }) =>
    compareFiles(loadProto(older).desc, loadProto(newer).desc, direction).incompatibilities,
  findMisreadings: ({ older, newer, direction }) =>
    findProtobufMisreadings(
      compareFiles(loadProto(older).desc, loadProto(newer).desc, direction).pairs,
      direction,
    ),
  // A default that doesn't fit its field is a syntax error.
  checkDefaults: () => [],
  identity(source) {
    const texts = new Map(source.imports.map(({ name, text }) => [name, text]))
    const used = new Map([['', source.text]])
    for (const text of used.values())
      for (const name of protobufFormat.importsOf(text).toSorted())
        if (texts.has(name)) used.set(name, texts.get(name)!)
    // The files are normalized, because a descriptor and its .proto text may differ in order and in how they name types.
    return Array.from(used, ([name, text]) => [name, protobufFormat.canonical({ ...source, text }, true)])
  },
  importsOf(text) {
    const { dependency, optionDependency } = readProto(text).file.proto
    return [...new Set([...dependency, ...optionDependency])].filter((name) => !isBuiltInProto(name))
  },
  serialized: (source) => serializeProto(loadProto(source, 'own file').file.proto),
}

export function isBuiltInProto(name: string): boolean {
  return BUILT_IN_FILES.has(name)
}

export function serializeProto(proto: FileDescriptorProto): string {
  return Buffer.from(toBinary(FileDescriptorProtoSchema, proto)).toString('base64')
}

/** Pretty-prints one .proto file. Imports are not loaded, so type names stay as written. */
export function formatProto(text: string): string {
  return printProto(readProto(text), false)
}
