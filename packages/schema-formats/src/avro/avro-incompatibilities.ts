/** Turns the mismatches of a schema resolution into messages. */
import type { Direction } from '@millrace/registry'
import type { Incompatibility } from '../schema-format.ts'
import { selectsReaderBranch, type Mismatch, type Resolution } from './avro-resolution.ts'
import { branchName, describeType, isNamed, formatShortList } from './avro-type.ts'

/** What error messages call the reader's and the writer's schema. */
export interface SchemaLabels {
  readonly reader: string
  readonly writer: string
}

const INCOMPATIBILITIES_MAX = 100
const PATH_LENGTH_MAX = 1000

/** A named type is reported once, at its shortest path. */
export function listIncompatibilities(root: Resolution, direction: Direction): Incompatibility[] {
  const isBackward = direction === 'BACKWARD'
  const sides = labelsOf(direction)
  const found: Incompatibility[] = []
  const failedParts = (pair: Resolution): Resolution['parts'] =>
    pair.isCompatible ? [] : pair.parts.slice(0, selectsReaderBranch(pair) ? 1 : undefined)
  for (const [pair, path] of walkResolution(root, failedParts)) {
    for (const mismatch of pair.mismatches) {
      found.push({
        rule: mismatch.rule,
        path: 'field' in mismatch ? `${path}.${mismatch.field}` : path || '(root)',
        problem: describeMismatch(pair, mismatch, sides),
        remedy: suggestFixes(pair, mismatch)[isBackward ? 0 : 1],
      })
      if (found.length === INCOMPATIBILITIES_MAX) return found
    }
  }
  return found
}

export function labelsOf(direction: Direction): SchemaLabels {
  const [older, newer] = ['the old schema', 'the new schema']
  return direction === 'BACKWARD' ? { reader: newer, writer: older } : { reader: older, writer: newer }
}

/** Visits each pair once, with its shortest path. The path is empty at an unnamed root. */
export function* walkResolution(
  root: Resolution,
  partsOf: (pair: Resolution) => Resolution['parts'],
): Generator<[pair: Resolution, path: string]> {
  const paths = new Map([[root, '']])
  for (const [pair, inherited] of paths) {
    const path = inherited || (isNamed(pair.reader) ? pair.reader.name : '')
    yield [pair, path]
    for (const { resolution, fields } of partsOf(pair)) {
      const step = fields
        ? `.${fields.reader.name}`
        : 'items' in pair.reader && 'items' in pair.writer
          ? '[]'
          : ''
      if (!paths.has(resolution))
        paths.set(resolution, path.length > PATH_LENGTH_MAX ? `…${step}` : path + step)
    }
  }
}

export function describeMismatch(
  pair: Resolution,
  mismatch: Mismatch,
  { reader, writer }: SchemaLabels,
): string {
  switch (mismatch.rule) {
    case 'TYPE_MISMATCH':
    case 'NAME_MISMATCH':
    case 'MISSING_UNION_BRANCH':
      return `${writer} writes ${describeType(pair.writer)}, which ${reader} cannot read as ${describeType(pair.reader)}`
    case 'FIXED_SIZE_MISMATCH':
      return `${writer} writes ${mismatch.writerSize} bytes, and ${reader} expects ${mismatch.readerSize}`
    case 'MISSING_ENUM_SYMBOLS':
      return `${writer} writes ${formatShortList(mismatch.symbols)}, which ${describeType(pair.reader)} of ${reader} lacks`
    case 'READER_FIELD_MISSING_DEFAULT_VALUE':
      return `${writer} lacks the field ${mismatch.field}, and ${reader} has no default for it`
    case 'AMBIGUOUS_FIELD_ALIAS':
      return `the name and aliases of the field ${mismatch.field} in ${reader} match several fields of ${writer}`
  }
}

function suggestFixes(
  { reader, writer }: Resolution,
  mismatch: Mismatch,
): [backward: string, forward: string] {
  const orNewField = 'or add a field with another name and a default'
  switch (mismatch.rule) {
    case 'TYPE_MISMATCH':
      return [
        `keep ${describeType(writer)}, alone or in a union, ${orNewField}`,
        `keep ${describeType(reader)}, ${orNewField}`,
      ]
    case 'NAME_MISMATCH': {
      const alias = `${branchName(writer).includes('.') ? '' : '.'}${branchName(writer)}`
      return [
        `keep the name, or add ${JSON.stringify(alias)} to the type's aliases`,
        `keep the name ${branchName(reader)}`,
      ]
    }
    case 'MISSING_UNION_BRANCH':
      return [
        `add ${branchName(writer)} to the union`,
        `use only types of ${describeType(reader)}, ${orNewField}`,
      ]
    case 'FIXED_SIZE_MISMATCH':
      return [`keep the size ${mismatch.writerSize}`, `keep the size ${mismatch.readerSize}`]
    case 'MISSING_ENUM_SYMBOLS':
      return [
        'keep all symbols, or give the enum a default',
        'give the enum a default now, and add the symbols in a later version',
      ]
    case 'READER_FIELD_MISSING_DEFAULT_VALUE':
      return [
        'give the field a default, or its old name as an alias',
        'keep the field and give it a default, so that a later version can remove it',
      ]
    case 'AMBIGUOUS_FIELD_ALIAS':
      return ['remove aliases until only one field matches', 'keep only one of those fields']
  }
}
