/**
 * The conventions of `consume --output csv`, which `produce --csv` reverses. As in a spreadsheet, a leading apostrophe marks a
 * cell as text. Pure.
 */
import { readNumber } from './cell-number.ts'

/** The columns that hold the parts of a record other than the fields of its value. */
export const RECORD_COLUMNS = {
  key: '__key',
  /** A value that is not an object, or the fields that have no column. */
  value: '__value',
  headers: '__headers',
  timestamp: '__timestamp',
  partition: '__partition',
  offset: '__offset',
} as const

export const TEXT_MARK = "'"
export const BYTES_PREFIX = 'base64:'

const RECORD_COLUMN_NAMES: ReadonlySet<string> = new Set(Object.values(RECORD_COLUMNS))
/** The starts that spreadsheets evaluate, in their full-width forms too, and the text mark itself. */
const FORMULA_START = /^[\t\r\n']|^[\s\p{Cc}\ufeff]*[-=+@＝＋－＠]/u
const NEGATIVE_NUMBER = /^-\d+(?:\.\d+)?(?:[eE][-+]?\d+)?$/

export function isRecordColumn(name: string): boolean {
  return RECORD_COLUMN_NAMES.has(name)
}

/** Only in exported files is an apostrophe a mark. In other files it is a part of the text. */
export function isExportedHeader(names: readonly string[]): boolean {
  return names.includes(RECORD_COLUMNS.value) || names.includes(RECORD_COLUMNS.offset)
}

/** Marks the text if a spreadsheet would evaluate it, or if the caller says that it would be read as something else. */
export function toTextCell(text: string, isAmbiguous: boolean): string {
  return isAmbiguous || (FORMULA_START.test(text) && !NEGATIVE_NUMBER.test(text)) ? TEXT_MARK + text : text
}

export function withoutTextMark(cell: string): string {
  return cell.startsWith(TEXT_MARK) ? cell.slice(1) : cell
}

/** Whether the text, without a mark and without a schema, would be read as another JSON type or as an absent field. */
export function looksTyped(text: string): boolean {
  const trimmed = text.trim()
  return (
    /^(?:true|false|null|)$|^[[{]/i.test(trimmed) ||
    (readNumber(trimmed, '.', false) ?? readNumber(trimmed, ',', false)) !== null
  )
}

/** Joins the names of nested fields with points. */
export function toColumnName(path: readonly string[]): string {
  return toTextCell(path.map((name) => name.replaceAll(/[.\\]/g, '\\$&')).join('.'), false)
}

export function toFieldPath(columnName: string): string[] {
  const names = withoutTextMark(columnName).match(/(?:\\.|[^.])+/gs) ?? [columnName]
  return names.map((name) => name.replaceAll(/\\(.)/gs, '$1'))
}
