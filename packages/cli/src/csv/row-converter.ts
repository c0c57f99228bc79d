/** Turns the rows of a CSV file into records. Pure. */
import type { Notices } from '../records/notices.ts'
import { encodeFirstValid, type RecordEncoders } from '../records/record-encoding.ts'
import {
  badLineError,
  isBase64,
  type LineRecord,
  parseHeaders,
  parseTimestamp,
} from '../records/record-line.ts'
import { compactJson, isJson } from '../records/json-text.ts'
import { readTimestamp } from './cell-date.ts'
import { CellError, quoteCell } from './cell-error.ts'
import { type CellStyle, cellToJson, SHORTENED_PROBLEM } from './cell-json.ts'
import { isShortenedInteger, plainNumber } from './cell-number.ts'
import type { ColumnMapping } from './column-mapping.ts'
import type { CsvOptions } from './csv-options.ts'
import type { CsvRow } from './csv-rows.ts'
import { BYTES_PREFIX, RECORD_COLUMNS, withoutTextMark } from './exported-cell.ts'
import {
  buildObject,
  createRoot,
  type FieldNode,
  type FieldSource,
  hasFields,
  isEmptyNode,
} from './field-tree.ts'

type Part = keyof RecordEncoders

interface ConverterOptions {
  readonly mapping: ColumnMapping
  readonly styles: readonly CellStyle[]
  readonly encoders: RecordEncoders
  readonly nullText: string | undefined
  readonly keyText: CsvOptions['keyText']
  readonly notices: Notices
}

export class RowConverter implements FieldSource {
  readonly #options: ConverterOptions
  /** The columns without a name that the schema has no field for. They must be empty. */
  readonly #unusedColumns: readonly number[]
  readonly #reportedKeys = new Set<number>()
  #row: CsvRow = { line: 0, cells: [] }
  #part: Part = 'value'

  constructor(options: ConverterOptions) {
    this.#options = options
    const { columns, key } = options.mapping
    this.#unusedColumns = columns.flatMap(({ isNamed, isIgnored, shapes }, index) =>
      isNamed || isIgnored || shapes.length > 0 || key?.column === index ? [] : index,
    )
  }

  /** @throws CliError that names the line, the column and the cell */
  convert(row: CsvRow): LineRecord {
    this.#row = row
    const unused = this.#unusedColumns.find((index) => !this.isEmpty(index))
    if (unused !== undefined)
      throw this.#locate(
        unused,
        new CellError('has no name in the header', `Name the column, or add --ignore-column ${unused + 1}.`),
      )
    const { headers, timestamp } = this.#options.mapping.recordColumns
    const record = { key: this.#key(), value: this.#value() }
    if (headers < 0 && timestamp < 0) return record
    return {
      ...record,
      ...(this.isEmpty(headers) ? {} : { headers: this.#headers(headers) }),
      ...(this.isEmpty(timestamp) ? {} : { timestamp: this.#timestamp(timestamp) }),
    }
  }

  isEmpty(column: number): boolean {
    const cell = this.#cell(column)
    return cell === '' || cell === this.#options.nullText
  }

  jsonOf(node: FieldNode): string | undefined {
    const column = node.column!
    const cell = this.#cell(column)
    const { kind } = node.shape
    const style = this.#options.styles[column]!
    const isText =
      kind === 'string' ||
      kind === 'bytes' ||
      (kind === 'any' && style.type !== 'number' && style.type !== 'boolean')
    try {
      if (!this.isEmpty(column) && (isText || cell.trim() !== '')) {
        // Without a schema, `TableProfile` rejects such a cell, but an export may really have that number.
        if (kind === 'string' || (kind === 'any' && style.isExported)) this.#warnIfShortened(column)
        const typed =
          this.#part === 'key' && (kind === 'string' || kind === 'any') ? this.#typedKey(column, kind) : null
        if (typed !== null) return kind === 'any' ? typed.json : JSON.stringify(typed.text)
        return cellToJson(cell, node.shape, style)
      }
      if (!this.#options.mapping.columns[column]!.isNamed && kind === 'any') return undefined
      if (node.isNullable || !node.isRequired || kind === 'any') return this.jsonOfEmpty(node)
      if (cell === '' && (kind === 'string' || kind === 'bytes')) return '""'
      if (cell === '' && (kind === 'array' || kind === 'map')) return kind === 'array' ? '[]' : '{}'
      throw new CellError(
        'is no value, but the field requires one',
        'Fill the cell, or give the field a default.',
      )
    } catch (error) {
      throw this.#locate(column, error)
    }
  }

  jsonOfEmpty(node: FieldNode): string | undefined {
    const { mapping, encoders } = this.#options
    // An export writes `null` for null, except in Avro, which has no absent fields.
    if (mapping.isExported && !node.isRequired && encoders[this.#part]?.schemaType !== 'AVRO')
      return undefined
    const isUntyped = node.shape.kind === 'any' && (node.isRequired || encoders[this.#part] === null)
    return node.isNullable || isUntyped ? 'null' : undefined
  }

  #key(): LineRecord['key'] {
    const { mapping, encoders, notices } = this.#options
    const { key } = mapping
    if (key === null) return null
    this.#part = 'key'
    const isRecordColumn = key.column !== null && mapping.columns[key.column]!.name === RECORD_COLUMNS.key
    if (isEmptyNode(key, this)) {
      if (!isRecordColumn)
        notices.warn('no key', `line ${this.#row.line} has an empty key column; such records get no key`)
      return null
    }
    if (key.column === null) return this.#encode(buildObject(key, this))
    if (encoders.key === null) this.#warnIfShortened(key.column)
    if (isRecordColumn) return this.#wholeCell(key)
    if (encoders.key !== null) return this.#encode(this.jsonOf(key) ?? 'null')
    try {
      return this.#typedKey(key.column, 'string')?.text ?? this.#text(key.column)
    } catch (error) {
      throw this.#locate(key.column, error)
    }
  }

  /**
   * Returns the typed value of a key column, so that the cell 1001.0 of an integer field gives the key that other producers write.
   * @param kind that of the key, or of the key's field
   * @returns null if the cell is the key as it is written
   * @throws CellError
   */
  #typedKey(column: number, kind: 'string' | 'any'): { readonly json: string; readonly text: string } | null {
    const { mapping, keyText, notices } = this.#options
    const { name, valueShape } = mapping.columns[column]!
    const cell = this.#text(column)
    if (keyText === 'cell' || name === RECORD_COLUMNS.key || cell.trim() === '') return null
    // An open field of a key is converted as an open field of the value is.
    if (kind === 'any' && (valueShape?.kind ?? kind) === kind) return null
    const json =
      valueShape === null ? cell : cellToJson(this.#cell(column), valueShape, this.#options.styles[column]!)
    if (/^(?:[[{]|null$)/.test(json)) return null
    const text =
      valueShape !== null && json.startsWith('"') ? (JSON.parse(json) as string) : plainNumber(json)
    if (text === cell) return null
    if (keyText === 'value') return { json, text }
    // Other producers may use a code such as 007 or 20241231 as the key, or a version such as 1.0.
    if (json === cell || /^\+?\d+$/.test(cell))
      throw new CellError(
        `can give the key ${quoteCell(cell)} or ${quoteCell(text)}`,
        'Add --key-text cell for the first, or --key-text value for the second.',
      )
    if (!this.#reportedKeys.has(column)) {
      this.#reportedKeys.add(column)
      const outcome = `gives the key ${quoteCell(text)}, as in the value; --key-text cell keeps it as it is written`
      notices.info(`key ${column}`, `${this.#lineWith(column)} ${outcome}`)
    }
    return { json, text }
  }

  #value(): LineRecord['value'] {
    const { value, recordColumns } = this.#options.mapping
    const column = recordColumns.value
    this.#part = 'value'
    if (this.isEmpty(column))
      return this.#encode(value.column === null ? buildObject(value, this) : (this.jsonOf(value) ?? 'null'))
    const cell = this.#cell(column)
    try {
      if (cell.startsWith('{') && hasFields(value.shape)) {
        if (isJson(cell)) return this.#encode(buildObject(value, this, compactJson(cell)))
        throw new CellError('is not JSON', 'Correct it, or start it with an apostrophe to store it as text.')
      }
      if (!isEmptyNode(value, this))
        throw new CellError(
          "is the record's whole value, but other cells are filled too",
          'Empty this cell or the others.',
        )
    } catch (error) {
      throw this.#locate(column, error)
    }
    return cell === 'null' ? null : this.#wholeCell(createRoot(value.shape, column))
  }

  /** Reads a cell that holds a whole key or value. */
  #wholeCell(node: FieldNode): LineRecord['value'] {
    const column = node.column!
    const cell = this.#cell(column)
    const encoder = this.#options.encoders[this.#part]
    if (!cell.startsWith(BYTES_PREFIX) || !this.#options.mapping.isExported)
      return encoder === null ? this.#text(column) : this.#encode(this.jsonOf(node) ?? 'null')
    const base64 = cell.slice(BYTES_PREFIX.length)
    if (encoder === null && isBase64(base64)) return Buffer.from(base64, 'base64')
    const error =
      encoder === null
        ? new CellError(
            'is not valid base64',
            'Correct it, or start it with an apostrophe to store it as text.',
          )
        : new CellError(
            'is bytes, but the topic has a schema',
            'Export with --decode, or copy the bytes with `consume --output json`.',
          )
    throw this.#locate(column, error)
  }

  #headers(column: number): NonNullable<LineRecord['headers']> {
    const cell = this.#cell(column)
    if (isJson(cell)) return parseHeaders(JSON.parse(cell), cell, this.#row.line)
    throw this.#locate(column, new CellError('is not JSON', 'Write headers as {"name":"value"}.'))
  }

  #timestamp(column: number): number {
    const cell = this.#cell(column)
    try {
      const given = /^\d+$/.test(cell)
        ? Number(cell)
        : readTimestamp(cell, this.#options.styles[column]!, false)
      return parseTimestamp(given, this.#row.line)
    } catch (error) {
      throw this.#locate(column, error)
    }
  }

  #encode(json: string): Uint8Array | string {
    const encoder = this.#options.encoders[this.#part]
    if (encoder === null) return json
    return encodeFirstValid(encoder, [json], (problem, hint) =>
      badLineError(this.#row.line, `has a ${this.#part} that ${problem}`, hint),
    )
  }

  #cell(column: number): string {
    return column < 0 ? '' : (this.#row.cells[column] ?? '')
  }

  #text(column: number): string {
    return this.#options.mapping.isExported ? withoutTextMark(this.#cell(column)) : this.#cell(column)
  }

  #warnIfShortened(column: number): void {
    if (!isShortenedInteger(this.#cell(column))) return
    this.#options.notices.warn('shortened', `${this.#lineWith(column)} ${SHORTENED_PROBLEM}`)
  }

  #lineWith(column: number): string {
    return `line ${this.#row.line} ${this.#describe(column)}`
  }

  #describe(column: number): string {
    return `has ${quoteCell(this.#cell(column))} in column ${quoteCell(this.#options.mapping.columns[column]!.name)}, which`
  }

  #locate(column: number, error: unknown): unknown {
    if (!(error instanceof CellError)) return error
    const hint =
      typeof error.hint === 'string' ? error.hint : error.hint(this.#options.mapping.columns[column]!.name)
    return badLineError(this.#row.line, `${this.#describe(column)} ${error.message}`, hint)
  }
}
