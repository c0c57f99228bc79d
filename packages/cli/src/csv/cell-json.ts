/** Converts a cell to the JSON text that its field's type needs. Pure. */
import type { ValueShape } from '@millrace/schemas/tools'
import { compactJson, isJson } from '../records/json-text.ts'
import { type DateStyle, readDate, readTime, readTimestamp } from './cell-date.ts'
import { AmbiguousCellError, CellError } from './cell-error.ts'
import {
  type DecimalSeparator,
  isShortenedInteger,
  looksLikeList,
  readNumber,
  withoutExponent,
} from './cell-number.ts'
import { choiceHint, type ColumnType, formatOption } from './csv-options.ts'
import { TEXT_MARK } from './exported-cell.ts'

/** How the cells of one column are read. */
export interface CellStyle extends DateStyle {
  /** The type for fields that the schema leaves open. With `exported`, each cell shows its own type. */
  readonly type: ColumnType | 'exported'
  /** Null if neither the file nor an option tells the separator. */
  readonly decimalSeparator: DecimalSeparator | null
  /** If `decimalSeparator` is null, a cell such as 1.234 is a fraction if it has this separator, and otherwise an error. */
  readonly likelySeparator: DecimalSeparator | null
  /** Whether nothing shows that a cell such as 1,3 is a fraction and not a list. */
  readonly mayHaveLists: boolean
  readonly isExported: boolean
}

export const ANY_SHAPE: ValueShape = { kind: 'any' }
export const SHORTENED_PROBLEM = 'looks like a long number that a spreadsheet has rounded'
export const SHORTENED_HINT =
  'Format the column as text in the spreadsheet, and fill it again from its source.'

const EXPORTED_STYLE = { dateOrders: new Map(), twoDigitYearStart: null, isExported: true }
const TRUE = /^(?:true|t|yes|y|on|1|wahr|ja|vrai|oui|verdadero)$/i
const FALSE = /^(?:false|f|no|n|off|0|falsch|nein|faux|non|falso)$/i
const CELL_HINT = (column: string): string =>
  `Correct the cell. If such text means "no value", name it with --null. ${formatOption('--ignore-column', column)} leaves the column out.`
const SEPARATOR_HINT = choiceHint('--decimal-separator', ['.', ','])
const LIST_HINT = (column: string): string =>
  `Add ${formatOption('--column-type', `${column}=string`)} to store text, or ${formatOption('--column-type', `${column}=number`)} for numbers.`

export function isNullable(shape: ValueShape): boolean {
  return shape.kind === 'null' || (shape.kind === 'union' && shape.branches.some(isNullable))
}

/** Returns the other branch of a union with null, and any other shape as it is. */
export function withoutNull(shape: ValueShape): ValueShape {
  if (shape.kind !== 'union') return shape
  const branches = shape.branches.filter(({ kind }) => kind !== 'null')
  return branches.length === 1 ? withoutNull(branches[0]!) : shape
}

/** @param shape the result of `withoutNull` @throws CellError */
export function cellToJson(cell: string, shape: ValueShape, style: CellStyle): string {
  if (style.isExported && cell === 'null') return cell
  if (style.isExported && cell.startsWith(TEXT_MARK)) {
    const text = cell.slice(1)
    const isNumeric = shape.kind === 'integer' || shape.kind === 'float' || shape.kind === 'boolean'
    return isNumeric ? convert(text, shape, style) : JSON.stringify(text)
  }
  return convert(cell, shape, style)
}

function convert(cell: string, shape: ValueShape, style: CellStyle): string {
  const text = cell.trim()
  switch (shape.kind) {
    case 'string':
    case 'bytes':
      return JSON.stringify(cell)
    case 'any':
      return convertUntyped(cell, style)
    case 'union':
      return convertUnion(cell, shape.branches, style)
    case 'boolean':
      if (TRUE.test(text) || FALSE.test(text)) return String(TRUE.test(text))
      throw new CellError('is not true or false', CELL_HINT)
    case 'integer':
      // Avro's times of day are integers in JSON. Their encoder also accepts a time, and that of other integers rejects it.
      return /^\d\d?:/.test(text) ? `"${readTime(text)}"` : toExactNumber(text, shape.kind, style)
    case 'decimal':
      return toExactNumber(text, shape.kind, style)
    case 'float': {
      const [, sign, name] = /^(?:\+|(-))?(nan|inf(?:inity)?)$/i.exec(text) ?? []
      if (name === undefined) return toNumber(text, style)
      return /nan/i.test(name) ? '"NaN"' : `"${sign ?? ''}Infinity"`
    }
    case 'date':
    case 'time':
    case 'timestamp':
    case 'local-timestamp':
      return toTemporal(text, shape.kind, style)
    case 'enum':
      return toSymbol(cell, shape.symbols, style)
    case 'null':
      throw new CellError('is not empty, but the field is always null', CELL_HINT)
    case 'array':
    case 'map':
    case 'record':
      return toJsonCell(text, shape.kind === 'array' ? '["a","b"]' : '{"a":1}')
  }
}

function convertUntyped(cell: string, style: CellStyle): string {
  const text = cell.trim()
  switch (style.type) {
    case 'exported':
      if (/^(?:true|false)$/i.test(text)) return text.toLowerCase()
      if (/^[[{]/.test(text)) return toJsonCell(text, '{"a":1}')
      return isNumber(text) ? toNumber(text, style) : JSON.stringify(cell)
    case 'json':
      return toJsonCell(text, '{"a":1}')
    case 'number': {
      const number = toNumber(text, style)
      if (style.mayHaveLists && number.includes('.') && looksLikeList(text))
        throw new AmbiguousCellError(`can be the number ${number} or a list`, LIST_HINT)
      return number
    }
    case 'boolean':
      return convert(cell, { kind: 'boolean' }, style)
    case 'string':
      return JSON.stringify(cell)
    case 'date':
    case 'timestamp':
      return toTemporal(text, style.type, style)
  }
}

/** Takes a branch other than text only if the cell clearly has that type, so that 00123 stays text if it can. */
function convertUnion(cell: string, branches: readonly ValueShape[], style: CellStyle): string {
  if (style.isExported) return convertUntyped(cell, { ...style, type: 'exported' })
  const text = cell.trim()
  const hasText = branches.some(({ kind }) => kind === 'string')
  const isClear = ({ kind }: ValueShape): boolean => {
    if (kind === 'integer' || kind === 'float' || kind === 'decimal') return !hasText || isNumber(text)
    if (kind === 'boolean') return /^(?:true|false)$/i.test(text)
    if (kind === 'array') return text.startsWith('[')
    if (kind === 'map' || kind === 'record') return text.startsWith('{')
    return kind !== 'null' && kind !== 'string' && kind !== 'bytes'
  }
  let failure: CellError | null = null
  for (const branch of branches.filter(isClear)) {
    try {
      return convert(cell, branch, style)
    } catch (error) {
      if (!(error instanceof CellError) || error instanceof AmbiguousCellError) throw error
      failure ??= error
    }
  }
  if (failure === null || hasText) return JSON.stringify(cell)
  if (branches.some(({ kind }) => kind === 'boolean') && (TRUE.test(text) || FALSE.test(text)))
    return String(TRUE.test(text))
  throw failure
}

function isNumber(text: string): boolean {
  return (readNumber(text, '.', false) ?? readNumber(text, ',', false)) !== null
}

function toNumber(text: string, { decimalSeparator: separator, likelySeparator: likely }: CellStyle): string {
  const number = readNumber(text, separator ?? '.', true)
  if (number !== null && separator !== null) return number
  const other = readNumber(text, separator === ',' ? '.' : ',', true)
  if (number === null && other === null) throw new CellError('is not a number', CELL_HINT)
  if (separator !== null) {
    throw new CellError(
      `is not a number with the decimal separator "${separator}", which the other numbers have`,
      'Write all numbers in the same way, or name their separator with --decimal-separator.',
    )
  }
  if (number === null || other === null || number === other) return (number ?? other)!
  if (likely !== null && text.includes(likely)) return likely === '.' ? number : other
  throw new AmbiguousCellError(`can mean ${number} or ${other}`, SEPARATOR_HINT)
}

function toExactNumber(text: string, kind: 'integer' | 'decimal', style: CellStyle): string {
  if (isShortenedInteger(text)) throw new CellError(SHORTENED_PROBLEM, SHORTENED_HINT)
  const number = withoutExponent(toNumber(text, style))
  if (kind === 'decimal') return `"${number}"`
  const integer = number.replace(/\.0+$/, '')
  if (!integer.includes('.')) return integer
  throw new CellError(
    'is not a whole number',
    'Correct the cell. If it has a thousands separator, add --decimal-separator.',
  )
}

function toTemporal(
  text: string,
  kind: 'date' | 'time' | 'timestamp' | 'local-timestamp',
  style: DateStyle & Pick<CellStyle, 'isExported'>,
): string {
  // The encoder reads ISO 8601's years beyond 9999 itself.
  if (/^[+-]\d{4,}-/.test(text)) return JSON.stringify(text)
  if (kind === 'date') return `"${readDate(text, style)}"`
  if (kind !== 'time') return `"${readTimestamp(text, style, kind === 'local-timestamp')}"`
  return style.isExported && /^-?\d+$/.test(text) ? text : `"${readTime(text)}"`
}

/** Whether an import would reject or rewrite this text of a date or time field. JSON Schema's `format` allows any text. */
export function isIrregularTime(text: string, { kind }: ValueShape): boolean {
  if (kind !== 'date' && kind !== 'time' && kind !== 'timestamp' && kind !== 'local-timestamp') return false
  try {
    return toTemporal(text.trim(), kind, EXPORTED_STYLE) !== JSON.stringify(text)
  } catch (error) {
    if (error instanceof CellError) return true
    throw error
  }
}

function toSymbol(cell: string, symbols: readonly string[], { isExported }: CellStyle): string {
  if (symbols.includes(cell)) return JSON.stringify(cell)
  const text = cell.trim().toLowerCase()
  const matches = symbols.filter((symbol) => symbol.toLowerCase() === text)
  if (matches.length === 1) return JSON.stringify(matches[0])
  // Protobuf prints a number that the enum has no name for.
  if (isExported && /^-?\d+$/.test(text)) return text
  throw new CellError(
    `is not one of ${symbols.slice(0, 20).join(', ')}${symbols.length > 20 ? ', …' : ''}`,
    CELL_HINT,
  )
}

function toJsonCell(text: string, example: string): string {
  if (isJson(text)) return compactJson(text)
  throw new CellError('is not JSON', `Write the cell as JSON, such as ${example}.`)
}
