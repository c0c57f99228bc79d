/** Finds the values that an Avro reader would get wrong, although its schema resolves with the writer's. */
import type { Direction } from '@millrace/registry'
import { printJson } from '../json-text.ts'
import type { Misreading } from '../schema-format.ts'
import { DefaultChecker, quoteDefault } from './avro-defaults.ts'
import { labelsOf, type SchemaLabels, walkResolution } from './avro-incompatibilities.ts'
import { type Resolution, selectsReaderBranch } from './avro-resolution.ts'
import { type AvroRecord, branchName, describeType, formatShortList } from './avro-type.ts'
import { compareLogicalTypes, type LogicalTypeChange } from './logical-type-change.ts'

const SEVERITIES: Readonly<Record<LogicalTypeChange['effect'], Misreading['severity']>> = {
  misread: 'wrong',
  convertible: 'unsafe',
  undecoded: 'unsafe',
  relabeled: 'doubtful',
}

/** The promotions that don't keep every value, keyed by "<writer> <reader>". */
const INEXACT_PROMOTIONS = new Map([
  ['int float', 'rounds numbers above 2^24'],
  ['long float', 'rounds numbers above 2^24'],
  ['long double', 'rounds numbers above 2^53'],
  ['bytes string', 'holds only UTF-8'],
])

const KEEP_TYPE = 'keep the type, or add a field with another name and a default'

/** A named type is reported once, at its shortest path. */
export function* findAvroMisreadings(root: Resolution, direction: Direction): Generator<Misreading> {
  const labels = labelsOf(direction)
  const defaults = new DefaultChecker()
  for (const [pair, path] of walkResolution(root, partsInUse)) {
    const { reader, writer } = pair
    if (reader.kind === 'record' && writer.kind === 'record') yield* checkFields(pair, reader, path, defaults)
    else if (pair.isCompatible) {
      const found = checkType(pair, labels, direction)
      if (found !== null) yield { ...found, path: path || '(root)' }
    }
  }
}

/** Like a decoder, takes only one branch of a reader's union: the one with the writer's name, or else the first that resolves. */
function partsInUse(pair: Resolution): Resolution['parts'] {
  if (!selectsReaderBranch(pair)) return pair.parts
  const name = branchName(pair.writer)
  const isTaken = ({ reader, isCompatible }: Resolution): boolean =>
    isCompatible || branchName(reader) === name
  return pair.parts.filter(({ resolution }) => isTaken(resolution)).slice(0, 1)
}

function checkType(
  pair: Resolution,
  labels: SchemaLabels,
  direction: Direction,
): Omit<Misreading, 'path'> | null {
  const { reader, writer } = pair
  if (selectsReaderBranch(pair) && partsInUse(pair)[0]?.resolution.isCompatible === false)
    return {
      rule: 'UNION_BRANCH_UNREADABLE',
      severity: 'wrong',
      problem: `${labels.reader} reads ${describeType(writer)} with its branch of that name, which does not fit`,
      remedy: `make the change to ${branchName(writer)} compatible`,
    }
  const change = compareLogicalTypes(reader, writer, labels)
  const loss = INEXACT_PROMOTIONS.get(`${writer.kind} ${reader.kind}`)
  if (change !== null) {
    const severity = SEVERITIES[change.effect]
    const remedy = severity === 'doubtful' ? 'make sure that the values already have that meaning' : KEEP_TYPE
    return { rule: 'LOGICAL_TYPE_CHANGED', severity, problem: change.problem, remedy }
  }
  if (loss !== undefined)
    return {
      rule: 'INEXACT_PROMOTION',
      severity: 'doubtful',
      problem: `${labels.writer} writes ${writer.kind}, and the ${reader.kind} of ${labels.reader} ${loss}`,
      remedy: `if other values occur, ${KEEP_TYPE}`,
    }
  // An enum's default exists so that old readers accept new symbols. Only a removed symbol is a surprise.
  if (reader.kind !== 'enum' || writer.kind !== 'enum' || direction === 'FORWARD') return null
  const removed = [...writer.symbols].filter((symbol) => !reader.symbols.has(symbol))
  if (removed.length === 0) return null
  return {
    rule: 'ENUM_SYMBOL_REMOVED',
    severity: 'doubtful',
    problem: `${labels.reader} reads ${formatShortList(removed)} as ${reader.default}`,
    remedy: 'keep the symbols that records have',
  }
}

function* checkFields(
  { parts }: Resolution,
  reader: AvroRecord,
  path: string,
  defaults: DefaultChecker,
): Generator<Misreading> {
  const written = new Map(parts.map(({ fields }) => [fields!.reader, fields!.writer]))
  for (const field of reader.fields) {
    const [match, at] = [written.get(field), `${path}.${field.name}`]
    if (match === undefined) {
      // Every record of the writer needs this default.
      const verdict = defaults.check(field)
      if (verdict !== null)
        yield { ...verdict, path: at, severity: verdict.severity === 'unsafe' ? 'wrong' : verdict.severity }
    } else if (field.default !== undefined && match.default !== undefined) {
      const [one, other] = [match.default, field.default].map((value) => printJson(value, { sortKeys: true }))
      if (one === other || Number(one) === Number(other)) continue
      yield {
        rule: 'DEFAULT_CHANGED',
        severity: 'doubtful',
        path: at,
        problem: `one schema has the default ${quoteDefault(match.default)}, and the other ${quoteDefault(field.default)}`,
        remedy: 'keep the default if records from before this field still exist',
      }
    }
  }
}
