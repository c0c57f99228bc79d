/**
 * Moves options from text into a descriptor and back, through the library's text format. That gives each value one
 * spelling. An option that nothing declares stays as it is written, because Confluent's registry accepts those.
 */
import {
  create,
  type DescExtension,
  type DescField,
  type DescMessage,
  mergeFromBinary,
  type Registry,
  toBinary,
} from '@bufbuild/protobuf'
import { fromText, toText } from '@bufbuild/protobuf/txtpb'
import type { WorkBudget } from '../work-budget.ts'
import { listOf, type OptionValue, readFields, valueText, type WrittenOption } from './option-syntax.ts'
import { at, type OptionOwner, optionsSchemaOf, type ProtoFile } from './proto-file.ts'
import type { ProtoNames } from './proto-names.ts'
import { ProtoTokens } from './proto-tokens.ts'

export interface OptionContext {
  readonly file: ProtoFile
  /** Null for a file that is printed without its imports. */
  readonly names: ProtoNames | null
  /** The declarations of custom options. */
  readonly extensions: Registry
  readonly budget: WorkBudget
}

const STEPS_PER_OPTION = 20

/** Moves the written options that `extensions` or descriptor.proto declare into the descriptor. */
export function interpretOptions(context: OptionContext, wanted: (option: WrittenOption) => boolean): void {
  const { writtenOptions } = context.file
  for (const [owner, options] of writtenOptions) {
    context.budget.spend(options.length)
    writtenOptions.set(
      owner,
      options.filter((option) => !(wanted(option) && interpret(context, owner, option))),
    )
  }
}

/** Whether an option can be understood without any extension. */
export function isStandard({ path, value }: WrittenOption): boolean {
  if (path.some((part) => part.startsWith('('))) return false
  return !(value instanceof Map) || [...value.keys()].every((key) => !key.startsWith('['))
}

/** The standard options in the order of descriptor.proto, then the custom ones by name, then the undeclared ones. */
export function optionsOf(context: OptionContext, owner: OptionOwner): WrittenOption[] {
  const { file, names, extensions, budget } = context
  const written = file.writtenOptions.get(owner) ?? []
  const { options } = owner
  if (options === undefined) return written
  // The library searches all unknown fields for each extension.
  budget.spend(STEPS_PER_OPTION + (options.$unknown?.length ?? 0) ** 2 / 10)
  const schema = optionsSchemaOf(owner)
  const text = at(names?.placeOf(owner) ?? '', () => toText(schema, options, { registry: extensions }))
  const fields = readFields(new ProtoTokens(`{${text}}`, budget))
  fields.delete('uninterpreted_option')
  const partOf = (key: string): string =>
    key.startsWith('[')
      ? `(${names?.usualName(owner, `.${key.slice(1, -1)}`, ['extension']) ?? key.slice(1, -1)})`
      : key
  // Features get one statement each, which is the only form that protobufjs understands.
  const statements = (path: string[], value: OptionValue): WrittenOption[] =>
    value instanceof Map && (path.length === 0 || path[0] === 'features')
      ? [...value].flatMap(([key, inner]) => statements([...path, partOf(key)], inner))
      : listOf(value).map((item) => ({ path, value: item }))
  return [...statements([], arranged(context, fields, schema)), ...written]
}

export function compareText(a: string, b: string): number {
  return Number(a > b) - Number(a < b)
}

function interpret(context: OptionContext, owner: OptionOwner, { path, value }: WrittenOption): boolean {
  const { names, extensions, budget } = context
  const schema = optionsSchemaOf(owner)
  const getExtension = (name: string): DescExtension | undefined =>
    extensions.getExtension(names?.find(owner, name, ['extension'])?.path.slice(1) ?? name.replace(/^\./, ''))
  const isDeclared = (part: string, index: number): boolean =>
    part.startsWith('(')
      ? getExtension(part.slice(1, -1)) !== undefined
      : index > 0 || schema.fields.some(({ name }) => name === part)
  if (!path.every(isDeclared)) return false
  const keys = path.map((part) =>
    part.startsWith('(') ? `[${getExtension(part.slice(1, -1))?.typeName}]` : part,
  )
  const text = `${keys.join('{')}: ${valueText(value, '', budget)}${'}'.repeat(keys.length - 1)}`
  budget.spend(STEPS_PER_OPTION + text.length / 10)
  at(`option ${path.join('.')} of ${names?.placeOf(owner) || 'the file'}`, () => {
    const option = fromText(schema, text, { registry: { ...extensions, getExtension } })
    owner.options = mergeFromBinary(schema, owner.options ?? create(schema), toBinary(schema, option))
  })
  return true
}

/** Makes a list of every repeated field, and sorts maps and extensions, which have no order in a descriptor. */
function arranged(context: OptionContext, value: OptionValue, message: DescMessage | undefined): OptionValue {
  if (!(value instanceof Map) || message === undefined) return value
  context.budget.spend(((value.size + 1) * message.fields.length) / 20)
  const extensionKey = (key: string): string => (key.startsWith('[') ? key : '')
  const sorted = [...value].toSorted(([a], [b]) => compareText(extensionKey(a), extensionKey(b)))
  return new Map(
    sorted.map(([key, inner]) => {
      const field = key.startsWith('[')
        ? context.extensions.getExtension(key.slice(1, -1))
        : message.fields.find(({ name }) => name === key)
      return [key, arrangedField(context, inner, field)]
    }),
  )
}

function arrangedField(
  context: OptionContext,
  value: OptionValue,
  field: DescField | DescExtension | undefined,
): OptionValue {
  if (field?.fieldKind === 'list') return listOf(value).map((item) => arranged(context, item, field.message))
  if (field?.fieldKind !== 'map') return arranged(context, value, field?.message)
  const keyOf = (entry: Map<string, OptionValue>): string =>
    valueText(entry.get('key') ?? '', '', context.budget)
  return listOf(value)
    .filter((entry) => entry instanceof Map)
    .toSorted((a, b) => compareText(keyOf(a), keyOf(b)))
    .map((entry) => new Map([...entry].map(([key, part]) => [key, arranged(context, part, field.message)])))
}
