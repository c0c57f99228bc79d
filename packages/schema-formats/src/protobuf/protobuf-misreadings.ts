/** Finds the values that a Protobuf reader would get wrong, although its message is wire-compatible with the writer's. */
import { type DescEnum, type DescField, type DescMessage, ScalarType } from '@bufbuild/protobuf'
import type { Direction } from '@millrace/registry'
import type { Misreading } from '../schema-format.ts'
import { WorkBudget } from '../work-budget.ts'
import {
  fieldsByNumber,
  formatFieldType,
  isRequired,
  type MessagePair,
  pathOf,
} from './protobuf-compatibility.ts'

type Verdict = Omit<Misreading, 'path'>

const STEPS_MAX = 5_000_000

/** For each writer's type, the wire-compatible types that hold all its values. Enums count as int32. */
const WIDER_SCALARS = new Map<ScalarType, readonly ScalarType[]>([
  [ScalarType.BOOL, [ScalarType.INT32, ScalarType.INT64, ScalarType.UINT32, ScalarType.UINT64]],
  [ScalarType.INT32, [ScalarType.INT64]],
  [ScalarType.UINT32, [ScalarType.INT64, ScalarType.UINT64]],
  [ScalarType.SINT32, [ScalarType.SINT64]],
  [ScalarType.STRING, [ScalarType.BYTES]],
])

export function* findProtobufMisreadings(
  pairs: Iterable<MessagePair>,
  direction: Direction,
): Generator<Misreading> {
  const check = new MisreadingCheck(direction)
  for (const [writer, reader] of pairs) yield* check.compareMessages(writer, reader)
}

class MisreadingCheck {
  readonly #isBackward: boolean
  readonly #writer: string
  readonly #reader: string
  readonly #budget = new WorkBudget(STEPS_MAX)
  readonly #comparedEnums = new Set<string>()

  constructor(direction: Direction) {
    this.#isBackward = direction === 'BACKWARD'
    this.#writer = this.#isBackward ? 'the old schema' : 'the new schema'
    this.#reader = this.#isBackward ? 'the new schema' : 'the old schema'
  }

  *compareMessages(writer: DescMessage, reader: DescMessage): Generator<Misreading> {
    const byNumber = fieldsByNumber(reader)
    const byName = new Map(reader.fields.map((field) => [field.name, field]))
    const writtenNames = new Set(writer.fields.map(({ name }) => name))
    for (const field of writer.fields) {
      const [other, namesake] = [byNumber.get(field.number), byName.get(field.name)]
      const verdicts = [
        other === namesake ? null : this.#compareNumbers(field, other, namesake, writtenNames),
        other && this.#compareTypes(field, other),
        other?.enum && field.enum && this.#compareEnums(field.enum, other.enum),
        other && this.#compareDefaults(field, other),
      ]
      for (const verdict of verdicts) if (verdict) yield { ...verdict, path: pathOf(field) }
    }
    const [older, newer] = this.#isBackward ? [writer, reader] : [reader, writer]
    const { reservedRange } = older.proto
    this.#budget.spend(reservedRange.length * newer.fields.length)
    for (const field of newer.fields)
      if (reservedRange.some(({ start, end }) => field.number >= start && field.number < end))
        yield {
          rule: 'RESERVED_NUMBER_USED',
          severity: 'doubtful',
          path: pathOf(field),
          problem: `the old schema reserves the number ${field.number}, so earlier records may have another field there`,
          remedy: 'give the field an unused number',
        }
  }

  /** @param other the reader's field with the same number @param namesake the reader's field with the same name */
  #compareNumbers(
    field: DescField,
    other: DescField | undefined,
    namesake: DescField | undefined,
    writtenNames: ReadonlySet<string>,
  ): Verdict {
    const written = `${this.#writer} writes ${field.name} as field ${field.number}`
    const remedy = 'keep the number of each field'
    // A new number is the usual way to change a field's type.
    const severity = namesake && formatFieldType(field) !== formatFieldType(namesake) ? 'doubtful' : 'unsafe'
    if (other === undefined)
      return {
        rule: 'FIELD_NUMBER_CHANGED',
        severity,
        problem: `${written}, and ${this.#reader} finds no value, because it reads field ${namesake!.number}`,
        remedy: `${remedy}, or give the new field another name`,
      }
    const problem = `${written}, which ${this.#reader} reads as ${other.name}`
    if (namesake !== undefined || writtenNames.has(other.name))
      return {
        rule: 'FIELD_NUMBER_CHANGED',
        severity: writtenNames.has(other.name) ? 'wrong' : severity,
        problem,
        remedy,
      }
    return {
      rule: 'FIELD_NAME_CHANGED',
      severity: 'doubtful',
      problem,
      remedy: 'unless this is a renaming, use a new number',
    }
  }

  #compareTypes(writer: DescField, reader: DescField): Verdict | null {
    const problem = `${this.#writer} writes ${formatFieldType(writer)}, which ${this.#reader} reads as ${formatFieldType(reader)}`
    const remedy = 'keep the type, or add a field with a new number'
    if (writer.fieldKind === 'list' && reader.fieldKind !== 'list')
      return {
        rule: 'FIELD_LABEL_NARROWED',
        severity: 'unsafe',
        problem: `${problem}, so several values become one`,
        remedy,
      }
    const keepsKeys =
      writer.fieldKind !== 'map' || reader.fieldKind !== 'map' || holdsAll(writer.mapKey, reader.mapKey)
    if (!keepsKeys || !holdsAll(writer.scalar, reader.scalar))
      return {
        rule: 'FIELD_SCALAR_NARROWED',
        severity: 'unsafe',
        problem: `${problem}, a type that lacks some of its values`,
        remedy,
      }
    const isRelabeled =
      (writer.enum === undefined) !== (reader.enum === undefined) ||
      (writer.scalar === ScalarType.BOOL) !== (reader.scalar === ScalarType.BOOL)
    if (!isRelabeled) return null
    return {
      rule: 'FIELD_MEANING_CHANGED',
      severity: 'doubtful',
      problem,
      remedy: 'make sure that the numbers mean the same',
    }
  }

  /** An enum is reported once, at the first field that uses it. */
  #compareEnums(writer: DescEnum, reader: DescEnum): Verdict | null {
    const key = `${writer.typeName} ${reader.typeName}`
    if (this.#comparedEnums.has(key)) return null
    this.#comparedEnums.add(key)
    this.#budget.spend(writer.values.length + reader.values.length)
    const numbers = new Map(reader.values.map(({ name, number }) => [name, number]))
    const names = new Map(reader.values.map(({ name, number }) => [number, name]))
    const changed = writer.values.filter(({ name, number }) => numbers.get(name) !== number)
    const moved = changed.find(({ name }) => numbers.has(name))
    // Old readers are expected to meet new values.
    const value = moved ?? changed.find(({ number }) => this.#isBackward || names.has(number))
    if (value === undefined) return null
    return {
      rule: moved ? 'ENUM_CONST_RENUMBERED' : 'ENUM_CONST_CHANGED',
      severity: moved ? 'wrong' : writer.name === reader.name ? 'doubtful' : 'unsafe',
      problem: `${this.#writer} writes ${value.name} as ${value.number}, which ${this.#reader} reads as ${names.get(value.number) ?? 'an unknown value'}`,
      remedy: 'keep the name and the number of each value',
    }
  }

  #compareDefaults(writer: DescField, reader: DescField): Verdict | null {
    const [meant, read] = [unsetValueOf(writer), unsetValueOf(reader)]
    if (isRequired(writer) || meant === undefined || read === undefined || meant === read) return null
    return {
      rule: 'DEFAULT_CHANGED',
      severity: 'unsafe',
      problem: `an unset field means ${meant.slice(0, 100) || '""'} in ${this.#writer}, and ${read.slice(0, 100) || '""'} in ${this.#reader}`,
      remedy: 'keep the default, which for an enum is its first value',
    }
  }
}

function holdsAll(writer = ScalarType.INT32, reader = ScalarType.INT32): boolean {
  return writer === reader || WIDER_SCALARS.get(writer)?.includes(reader) === true
}

/** The value of an unset field, as a text that is equal for wire-compatible types. Undefined for lists, maps and messages. */
function unsetValueOf(field: DescField): string | undefined {
  if (field.fieldKind === 'enum') return String(field.getDefaultValue() ?? field.enum.values[0]?.number ?? 0)
  if (field.fieldKind !== 'scalar') return undefined
  const value = field.getDefaultValue()
  if (field.scalar === ScalarType.STRING || field.scalar === ScalarType.BYTES)
    return value instanceof Uint8Array ? Buffer.from(value).toString() : String(value ?? '')
  return String(typeof value === 'boolean' ? Number(value) : (value ?? 0))
}
