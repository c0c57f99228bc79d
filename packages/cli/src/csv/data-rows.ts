/** Selects the rows of a CSV file that are records, and checks their length. Pure. */
import { plural } from '@millrace/base'
import type { Notices } from '../records/notices.ts'
import { badLineError } from '../records/record-line.ts'
import { countLineBreaks } from '../records/text-blocks.ts'
import { quoteCell } from './cell-error.ts'
import { type CsvLayout, kindOf } from './csv-layout.ts'
import type { CsvOptions } from './csv-options.ts'
import { type CsvRow, CsvRowParser, isFilled } from './csv-rows.ts'
import { isExportedHeader } from './exported-cell.ts'

const TOTAL_LABEL =
  /^(?:(?:grand |sub-?)?totals?|sum|summe|gesamt(?:summe|ergebnis)?|totale|totaal|somme|suma|итого|合计|合計)\s?:?$/i

export class DataRows {
  readonly #layout: CsvLayout
  readonly #options: CsvOptions
  readonly #notices: Notices
  readonly #parser: CsvRowParser
  /** The number of columns up to the last one with a name. */
  readonly #namedWidth: number
  readonly #detectsTotals: boolean
  readonly #detectsStrayQuotes: boolean
  /** A row that is not a record if it turns out to be the last one. */
  #held: CsvRow | null = null

  constructor(layout: CsvLayout, options: CsvOptions, notices: Notices) {
    this.#layout = layout
    this.#options = options
    this.#notices = notices
    this.#parser = new CsvRowParser(layout, layout.firstLine)
    this.#namedWidth = layout.names.findLastIndex(isFilled) + 1
    this.#detectsTotals = options.skipLines === undefined && !isExportedHeader(layout.names)
    this.#detectsStrayQuotes =
      options.quoting === undefined && layout.names.length > 1 && !isExportedHeader(layout.names)
  }

  /** @param block whole lines; null at the end of the text @throws CliError after the rows before the problem */
  *read(block: Buffer | null): Generator<CsvRow> {
    const { ranges = [], hasLastRow = false } = this.#options.skipLines ?? {}
    for (const row of block === null ? this.#parser.end() : this.#parser.push(block)) {
      const { line, cells } = row
      if (this.#detectsStrayQuotes) this.#requireNoStrayQuote(row)
      if (line === this.#layout.headerLine || !cells.some(isFilled) || this.#isRepeatedHeader(row)) continue
      if (ranges.some(([first, last]) => line >= first && line <= last)) continue
      if (this.#held !== null) yield this.#checkWidth(this.#held)
      this.#held = hasLastRow || (this.#detectsTotals && isTotal(cells)) ? row : null
      if (this.#held === null) yield this.#checkWidth(row)
    }
    if (this.#parser.error !== null) throw this.#parser.error
    if (block !== null || this.#held === null || hasLastRow) return
    throw totalsError(this.#held.line, `starts with ${quoteCell(this.#held.cells.find(isFilled)!)}`)
  }

  /** In text without quoting, a quote at the start of a cell and one at the end of a later cell join the rows between them. */
  #requireNoStrayQuote({ line, cells }: CsvRow): void {
    const { delimiter, names, rowWidth } = this.#layout
    const index = cells.findIndex(hasLineBreak)
    if (index < 0) return
    const text = cells
      .map((cell) => (hasLineBreak(cell) ? cell : cell.replaceAll(delimiter, '')))
      .join(delimiter)
    if (!isTable(text, delimiter, [names.length, rowWidth])) return
    const column = line === this.#layout.headerLine || !names[index] ? index + 1 : quoteCell(names[index])
    throw badLineError(
      line,
      `has a quote in column ${column}, so the lines up to ${line + countLineBreaks(text)} can be one row or several`,
      'Add --quoting none if quotes are ordinary characters in this file, or else --quoting double.',
    )
  }

  /** Files that were joined with `cat` repeat their header. */
  #isRepeatedHeader({ line, cells }: CsvRow): boolean {
    const { names } = this.#layout
    if (this.#namedWidth < 2 || !names.every((name, index) => cells[index]?.trim() === name)) return false
    this.#notices.warn('repeated header', `line ${line} repeats the header; such lines are skipped`)
    return true
  }

  #checkWidth(row: CsvRow): CsvRow {
    const { line, cells } = row
    const { names, rowWidth, delimiter } = this.#layout
    if (cells.length === names.length) return row
    const problem = `has ${plural(cells.length, 'cell')}, but there ${names.length === 1 ? 'is' : 'are'} ${plural(names.length, 'column')}`
    if (cells.length > names.length) {
      if (cells.length === rowWidth && !cells.slice(names.length).some(isFilled)) return row
      throw badLineError(
        line,
        problem,
        `Put quotes around cells that contain ${JSON.stringify(delimiter)}, or check --delimiter and --header-line.${quoteHint(row)}`,
      )
    }
    if (cells.length >= this.#namedWidth || this.#options.allowShortRows === true) return row
    throw badLineError(
      line,
      `${problem}; it starts with ${quoteCell(cells[0]!)}`,
      `Add --skip-lines ${line} if it is not a record, or --allow-short-rows if its last cells are empty.${quoteHint(row)}`,
    )
  }
}

export function totalsError(line: number, reason: string): Error {
  return badLineError(
    line,
    `${reason}, so it looks like a row of totals`,
    'Add --skip-lines last to leave it out, or --skip-lines none to store it.',
  )
}

function quoteHint({ line, cells }: CsvRow): string {
  const lastLine = line + countLineBreaks(cells.join())
  if (lastLine === line) return ''
  return ` A quote continues this row to line ${lastLine}; if it is an ordinary character, add --quoting none.`
}

function hasLineBreak(cell: string): boolean {
  return cell.includes('\n') || cell.includes('\r')
}

/** Whether each line of the text has a row's number of cells, and those after the first are not all sentences or addresses. */
function isTable(text: string, delimiter: string, widths: readonly number[]): boolean {
  let firstKinds: string[] | undefined
  let hasRow = false
  for (const [line] of text.matchAll(/[^\r\n]+/g)) {
    const cells = line.split(delimiter, Math.max(...widths) + 1)
    if (!widths.includes(cells.length)) {
      if (isFilled(line)) return false
      continue
    }
    const kinds = cells.map((cell) => kindOf(cell.trim()))
    // In prose, a space follows a comma. A number or date below another one still shows a row.
    const isProse = delimiter !== '\t' && cells.slice(1).some((cell) => cell.startsWith(' '))
    if (firstKinds === undefined) firstKinds = kinds
    else hasRow ||= !isProse || kinds.some((kind, at) => kind !== 'text' && kind === firstKinds![at])
  }
  return hasRow
}

/** A row of totals has a label, and otherwise no words. */
function isTotal(cells: readonly string[]): boolean {
  const at = cells.findIndex(isFilled)
  if (cells.length === 1 || !TOTAL_LABEL.test(cells[at]!.trim())) return false
  return cells.slice(at + 1).every((cell) => !/\p{L}{4}/u.test(cell))
}
