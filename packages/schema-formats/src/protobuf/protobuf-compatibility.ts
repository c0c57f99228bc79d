/**
 * Checks Protobuf schema compatibility. Fields are matched by number, and messages by name within the package. Rule names are
 * Confluent's, and describe the change from the writer's schema to the reader's.
 */
import {
  type DescField,
  type DescFile,
  type DescMessage,
  type DescOneof,
  ScalarType,
} from '@bufbuild/protobuf'
import { FeatureSet_FieldPresence as Presence } from '@bufbuild/protobuf/wkt'
import type { Direction } from '@millrace/registry'
import type { Incompatibility } from '../schema-format.ts'
import { WorkBudget } from '../work-budget.ts'

const STEPS_MAX = 1_000_000
const REPORTS_MAX = 100

/** A field's type may change to any other type in the same group. Enums are treated as int32. */
const COMPATIBLE_SCALARS = [
  [ScalarType.INT32, ScalarType.INT64, ScalarType.UINT32, ScalarType.UINT64, ScalarType.BOOL],
  [ScalarType.SINT32, ScalarType.SINT64],
  [ScalarType.STRING, ScalarType.BYTES],
  [ScalarType.FIXED32, ScalarType.SFIXED32],
  [ScalarType.FIXED64, ScalarType.SFIXED64],
]

export type MessagePair = readonly [writer: DescMessage, reader: DescMessage]

interface FileComparison {
  readonly incompatibilities: Incompatibility[]
  /** Each message of the writer that the reader has too, including imported ones. */
  readonly pairs: Iterable<MessagePair>
}

export function compareFiles(older: DescFile, newer: DescFile, direction: Direction): FileComparison {
  return new CompatibilityCheck(direction).run(older, newer)
}

class CompatibilityCheck {
  readonly #isBackward: boolean
  readonly #budget = new WorkBudget(STEPS_MAX)
  readonly #incompatibilities: Incompatibility[] = []
  /** A worklist of message pairs to compare. It replaces recursion, so a long chain of types can't overflow the stack. */
  readonly #pairs = new Map<string, MessagePair>()

  constructor(direction: Direction) {
    this.#isBackward = direction === 'BACKWARD'
  }

  run(older: DescFile, newer: DescFile): FileComparison {
    const [before, after] = [older, newer].map(({ proto }) =>
      proto.package === '' ? 'no package' : `the package ${proto.package}`,
    )
    if (before !== after)
      this.#report(
        'PACKAGE_CHANGED',
        'package',
        `the old schema has ${before}, and the new one has ${after}`,
        `use ${before}`,
      )
    if (this.#isBackward) this.#matchMessages(older.messages, newer.messages)
    else this.#matchMessages(newer.messages, older.messages)
    for (const [writer, reader] of this.#pairs.values()) this.#compareMessages(writer, reader)
    return { incompatibilities: this.#incompatibilities, pairs: this.#pairs.values() }
  }

  #matchMessages(writers: readonly DescMessage[], readers: readonly DescMessage[]): void {
    this.#budget.spend(writers.length + readers.length)
    const byName = new Map(readers.map((reader) => [reader.name, reader]))
    for (const writer of writers) {
      const reader = byName.get(writer.name)
      if (reader !== undefined) this.#enqueue(writer, reader)
      else if (this.#isBackward)
        this.#report(
          'MESSAGE_REMOVED',
          nameWithinPackage(writer),
          'the new schema no longer has this message',
          'keep the message',
        )
      else
        this.#report(
          'MESSAGE_REMOVED',
          nameWithinPackage(writer),
          'the old schema does not have this message',
          'declare the message in a file of its own, and import that',
        )
    }
  }

  #enqueue(writer: DescMessage, reader: DescMessage): void {
    this.#pairs.set(`${writer.typeName} ${reader.typeName}`, [writer, reader])
  }

  #compareMessages(writer: DescMessage, reader: DescMessage): void {
    this.#budget.spend(1 + writer.fields.length + reader.fields.length)
    const [written, read] = [fieldsByNumber(writer), fieldsByNumber(reader)]
    // A oneof may be removed as a whole. It still exists if the reader has its name, or any of its fields.
    const names = new Set(reader.oneofs.map(({ name }) => name))
    const kept = new Set(
      writer.oneofs.filter(
        ({ name, fields }) => names.has(name) || fields.some(({ number }) => read.has(number)),
      ),
    )
    for (const field of writer.fields) {
      const other = read.get(field.number)
      if (other !== undefined) this.#compareFields(field, other)
      else if (isRequired(field))
        this.#reportRequiredField('REQUIRED_FIELD_REMOVED', field, !this.#isBackward)
      else if (field.oneof !== undefined && kept.has(field.oneof))
        this.#reportOneofRemoval(field, field.oneof)
    }
    for (const field of reader.fields)
      if (isRequired(field) && !isRequired(written.get(field.number)))
        this.#reportRequiredField('REQUIRED_FIELD_ADDED', field, this.#isBackward)
    for (const oneof of reader.oneofs) this.#checkOneof(oneof, written)
    this.#matchMessages(writer.nestedMessages, reader.nestedMessages)
  }

  #compareFields(writer: DescField, reader: DescField): void {
    const rule = findViolatedRule(writer, reader)
    if (rule !== null) {
      const [older, newer] = this.#isBackward ? [writer, reader] : [reader, writer]
      const problem = `field ${older.number} is ${formatFieldType(older)} in the old schema, and ${formatFieldType(newer)} in the new one`
      this.#report(
        rule,
        pathOf(newer),
        problem,
        `keep ${formatFieldType(older)}, or give the field a new number`,
      )
    } else if (writer.message !== undefined && reader.message !== undefined)
      this.#enqueue(writer.message, reader.message)
  }

  #reportRequiredField(rule: string, field: DescField, isNew: boolean): void {
    const problem = `only the ${isNew ? 'new' : 'old'} schema requires field ${field.number}`
    this.#report(rule, pathOf(field), problem, isNew ? 'make the field optional' : 'keep the required field')
  }

  #reportOneofRemoval(field: DescField, oneof: DescOneof): void {
    const problem = `only the ${this.#isBackward ? 'old' : 'new'} schema has field ${field.number} in the oneof ${oneof.name}`
    this.#report(
      'ONEOF_FIELD_REMOVED',
      pathOf(field),
      problem,
      this.#isBackward ? 'keep the field' : 'add the field outside the oneof',
    )
  }

  /** A reader keeps one field of a oneof, so it loses data if the writer can set two of them. */
  #checkOneof(oneof: DescOneof, written: ReadonlyMap<number, DescField>): void {
    const fields = oneof.fields.flatMap(({ number }) => written.get(number) ?? [])
    const [first, second] = new Map(fields.map((field) => [field.oneof ?? field, field.name])).values()
    if (second === undefined) return
    const [writer, reader] = this.#isBackward ? ['old', 'new'] : ['new', 'old']
    this.#report(
      fields.filter((field) => field.oneof === undefined).length > 1
        ? 'MULTIPLE_FIELDS_MOVED_TO_ONEOF'
        : 'FIELD_MOVED_TO_EXISTING_ONEOF',
      pathOf(oneof),
      `the ${writer} schema can set both ${first} and ${second}, but the ${reader} one has them in one oneof`,
      this.#isBackward
        ? 'leave existing fields where they were, and add new fields to the oneof'
        : 'keep the fields in the oneof',
    )
  }

  #report(rule: string, path: string, problem: string, remedy: string): void {
    if (this.#incompatibilities.length < REPORTS_MAX)
      this.#incompatibilities.push({ rule, path, problem, remedy })
  }
}

function findViolatedRule(writer: DescField, reader: DescField): string | null {
  if (kindOf(writer) !== kindOf(reader)) return 'FIELD_KIND_CHANGED'
  if (
    writer.fieldKind === 'map' &&
    reader.fieldKind === 'map' &&
    !areScalarsCompatible(writer.mapKey, reader.mapKey)
  )
    return 'FIELD_SCALAR_KIND_CHANGED'
  if (writer.message !== undefined && reader.message !== undefined)
    return nameWithinPackage(writer.message) === nameWithinPackage(reader.message)
      ? null
      : 'FIELD_NAMED_TYPE_CHANGED'
  if (!areScalarsCompatible(writer.scalar, reader.scalar)) return 'FIELD_SCALAR_KIND_CHANGED'
  const isNumeric = !areScalarsCompatible(writer.scalar, ScalarType.STRING)
  return isNumeric && (writer.fieldKind === 'list') !== (reader.fieldKind === 'list')
    ? 'FIELD_NUMERIC_LABEL_CHANGED'
    : null
}

function areScalarsCompatible(a = ScalarType.INT32, b = ScalarType.INT32): boolean {
  return a === b || COMPATIBLE_SCALARS.some((family) => family.includes(a) && family.includes(b))
}

function kindOf(field: DescField): string {
  const value = field.message === undefined ? 'scalar' : 'message'
  if (field.fieldKind === 'map') return `map of ${value}`
  return 'delimitedEncoding' in field && field.delimitedEncoding ? 'group' : value
}

export function formatFieldType(field: DescField): string {
  const name =
    field.scalar === undefined
      ? (field.message ?? field.enum).typeName
      : ScalarType[field.scalar].toLowerCase()
  if (field.fieldKind === 'map') return `map<${ScalarType[field.mapKey].toLowerCase()}, ${name}>`
  return `${field.fieldKind === 'list' ? 'repeated ' : ''}${kindOf(field) === 'group' ? 'group ' : ''}${name}`
}

export function isRequired(field: DescField | undefined): boolean {
  return field?.presence === Presence.LEGACY_REQUIRED
}

export function fieldsByNumber(message: DescMessage): Map<number, DescField> {
  return new Map(message.fields.map((field) => [field.number, field]))
}

function nameWithinPackage({ typeName, file }: DescMessage): string {
  return file.proto.package === '' ? typeName : typeName.slice(file.proto.package.length + 1)
}

export function pathOf({ parent, name }: DescField | DescOneof): string {
  return `${nameWithinPackage(parent)}.${name}`
}
