/** Decides from the header which column fills which part of a record. Pure. */
import { nearestName } from '@millrace/base'
import type { ValueShape } from '@millrace/schemas/tools'
import { CliError, usageError } from '../program/cli-error.ts'
import { type RecordEncoders, schemaNameOf } from '../records/record-encoding.ts'
import { quoteCell } from './cell-error.ts'
import { ANY_SHAPE } from './cell-json.ts'
import type { DecimalSeparator } from './cell-number.ts'
import type { CsvLayout } from './csv-layout.ts'
import { ALL_COLUMNS, type ColumnType, type CsvOptions, type DateOrder, formatOption } from './csv-options.ts'
import { isExportedHeader, isRecordColumn, RECORD_COLUMNS, toFieldPath } from './exported-cell.ts'
import {
  addColumn,
  createRoot,
  type FieldNode,
  findField,
  hasFields,
  missingFields,
  nearestField,
  normalizeName,
} from './field-tree.ts'

export interface Column {
  /** A column without a name is called `columnN`, counted from 1. */
  readonly name: string
  readonly isNamed: boolean
  /** The type from `--column-type`. */
  type: ColumnType | null
  /** The separator from `--decimal-separator`. */
  decimalSeparator: DecimalSeparator | null
  /** The order from `--date-order`. */
  dateOrder: DateOrder | null
  /** The shape that the column has in the value, or that `--column-type` gives to a column that is only the key. */
  valueShape: ValueShape | null
  /** The shapes of the fields that the column fills; empty if it fills none. */
  readonly shapes: ValueShape[]
  isIgnored: boolean
}

export class ColumnMapping {
  readonly #layout: CsvLayout
  readonly #encoders: RecordEncoders
  readonly columns: readonly Column[]
  readonly isExported: boolean
  /** The indexes of the columns in `RECORD_COLUMNS`; -1 if absent. */
  readonly recordColumns: { readonly value: number; readonly headers: number; readonly timestamp: number }
  /** Null if the records have no key. */
  readonly key: FieldNode | null
  readonly value: FieldNode

  /** @throws CliError */
  constructor(layout: CsvLayout, options: CsvOptions, encoders: RecordEncoders) {
    this.#layout = layout
    this.#encoders = encoders
    this.isExported = isExportedHeader(layout.names)
    this.columns = layout.names.map((name, index) => ({
      name: name || `column${index + 1}`,
      isNamed: name !== '',
      type: null,
      decimalSeparator: options.decimalSeparator?.get(ALL_COLUMNS) ?? null,
      dateOrder: options.dateOrder?.get(ALL_COLUMNS) ?? null,
      valueShape: null,
      shapes: [],
      isIgnored: false,
    }))
    for (const name of options.ignoreColumn ?? [])
      this.columns[this.#indexOf(name, '--ignore-column')]!.isIgnored = true
    for (const [name, type] of options.columnType ?? [])
      this.columns[this.#indexOf(name, '--column-type')]!.type = type
    for (const [name, separator] of options.decimalSeparator ?? [])
      if (name !== ALL_COLUMNS)
        this.columns[this.#indexOf(name, '--decimal-separator')]!.decimalSeparator = separator
    for (const [name, order] of options.dateOrder ?? [])
      if (name !== ALL_COLUMNS) this.columns[this.#indexOf(name, '--date-order')]!.dateOrder = order
    const find = (wanted: string): number =>
      this.columns.findIndex(({ name, isIgnored }) => name === wanted && !isIgnored)
    const { key, value, headers, timestamp } = RECORD_COLUMNS
    this.recordColumns = { value: find(value), headers: find(headers), timestamp: find(timestamp) }
    const keyColumns =
      options.keyColumn?.map((name) => this.#indexOf(name, '--key-column')) ??
      (find(key) < 0 ? [] : [find(key)])
    this.key = keyColumns.length === 0 ? null : this.#mapKey(keyColumns)
    this.value = this.#mapValue(keyColumns)
    for (const column of keyColumns.map((index) => this.columns[index]!)) {
      if (column.type !== null && column.shapes.length === 0)
        column.shapes.push((column.valueShape = ANY_SHAPE))
    }
    const typed = this.columns.find(
      ({ type, shapes }) => type !== null && shapes.length > 0 && !shapes.some(({ kind }) => kind === 'any'),
    )
    if (typed !== undefined)
      throw usageError(
        `the schema gives the type of column ${quoteCell(typed.name)}`,
        'Leave out its --column-type.',
      )
  }

  /** Finds the column that an option names, by its name or else by its number. */
  #indexOf(wanted: string, flag: string): number {
    const names = this.columns.map(({ name }) => name)
    const similar = names.filter((name) => normalizeName(name) === normalizeName(wanted))
    const name = names.includes(wanted) ? wanted : similar.length === 1 ? similar[0] : undefined
    if (name !== undefined) return names.indexOf(name)
    if (/^[1-9]\d*$/.test(wanted) && Number(wanted) <= names.length) return Number(wanted) - 1
    const meant = nearestName(wanted, names)
    throw usageError(
      `${flag} names ${quoteCell(wanted)}, but there is no such column`,
      meant === null
        ? `The columns are ${names.slice(0, 50).map(quoteCell).join(', ')}.`
        : `Is it ${quoteCell(meant)}?`,
    )
  }

  #mapKey(indexes: readonly number[]): FieldNode {
    const shape = this.#encoders.key?.shape ?? ANY_SHAPE
    const root = createRoot(shape)
    const [first = 0] = indexes
    const isWhole = this.columns[first]!.name === RECORD_COLUMNS.key || root.shape.kind !== 'record'
    if (indexes.length === 1 && isWhole) {
      if (this.#encoders.key !== null) this.columns[first]!.shapes.push(root.shape)
      return createRoot(shape, first)
    }
    const fields = root.shape.kind === 'record' ? [...root.shape.fields] : []
    for (const index of indexes) {
      const steps = fields.length === 1 && indexes.length === 1 ? fields : this.#findField(root, index)
      if (steps === null) {
        const problem = `has the key column ${quoteCell(this.columns[index]!.name)}, but ${this.#schemaName('key')} has no such field`
        throw this.#headerError(problem, 'Give one --key-column for each field of the key.')
      }
      this.#add(root, steps, index)
    }
    this.#requireFields(root, 'key', 'Give one --key-column for each field of the key.')
    return root
  }

  #mapValue(keyColumns: readonly number[]): FieldNode {
    const shape = this.#encoders.value?.shape ?? ANY_SHAPE
    const root = createRoot(shape)
    const indexes = [...this.columns.keys()].filter(
      (index) => !this.columns[index]!.isIgnored && !isRecordColumn(this.columns[index]!.name),
    )
    if (!hasFields(root.shape)) {
      const named = indexes.filter((index) => this.columns[index]!.isNamed)
      const [only, second] = named.length === 1 ? named : named.filter((index) => !keyColumns.includes(index))
      if (only === undefined && this.recordColumns.value >= 0) return root
      if (only === undefined || second !== undefined) {
        const problem = `must have one column for the value, because ${this.#schemaName('value')} is not a record`
        throw this.#headerError(problem, 'Leave the others out with --ignore-column.')
      }
      this.columns[only]!.shapes.push(root.shape)
      this.columns[only]!.valueShape = root.shape
      return createRoot(shape, only)
    }
    const unknown: string[] = []
    for (const index of indexes) {
      const steps = this.#findField(root, index)
      if (steps !== null) this.columns[index]!.valueShape = this.#add(root, steps, index)
      else if (this.columns[index]!.isNamed && !keyColumns.includes(index))
        unknown.push(this.columns[index]!.name)
    }
    if (unknown.length > 0) throw this.#unknownColumnsError(root, unknown)
    if (this.recordColumns.value < 0)
      this.#requireFields(root, 'value', 'Add the column, or give the field a default.')
    return root
  }

  #findField(root: FieldNode, index: number): ReturnType<typeof findField> {
    const { name } = this.columns[index]!
    return findField(root.shape, this.isExported ? toFieldPath(name) : name.split('.'), this.isExported)
  }

  #add(root: FieldNode, steps: NonNullable<ReturnType<typeof findField>>, index: number): ValueShape {
    const node = addColumn(root, steps, index)
    if (node.column !== index) {
      throw this.#headerError(
        `has two columns for the field ${quoteCell(steps.map(([name]) => name).join('.'))}; the second is column ${index + 1}`,
        `Rename one, or add --ignore-column ${index + 1}.`,
      )
    }
    this.columns[index]!.shapes.push(node.shape)
    return node.shape
  }

  #requireFields(root: FieldNode, part: keyof RecordEncoders, hint: string): void {
    const missing = missingFields(root)
    if (missing.length === 0) return
    throw this.#headerError(
      `has no column for ${missing.map(quoteCell).join(', ')}, which ${this.#schemaName(part)} requires`,
      hint,
    )
  }

  #unknownColumnsError(root: FieldNode, names: readonly string[]): CliError {
    const shown = names.slice(0, 10)
    const meant = nearestField(root.shape, names[0]!)
    const flags = shown.map((name) => formatOption('--ignore-column', name)).join(' ')
    return this.#headerError(
      `has ${shown.map(quoteCell).join(', ')}, but ${this.#schemaName('value')} has no such field`,
      root.children.size === 0
        ? 'If this line is not the header, add --header-line or --columns. If its cells are split wrongly, add --delimiter.'
        : `${meant === null ? '' : `Is it ${quoteCell(meant)}? `}Rename the column, or add ${flags}.`,
    )
  }

  #schemaName(part: keyof RecordEncoders): string {
    const encoder = this.#encoders[part]
    return encoder === null ? `the ${part}` : schemaNameOf(encoder)
  }

  #headerError(problem: string, hint: string): CliError {
    const { headerLine } = this.#layout
    return new CliError(
      'BAD_LINE',
      `${headerLine === 0 ? '--columns' : `the header in line ${headerLine}`} ${problem}`,
      hint,
    )
  }
}
