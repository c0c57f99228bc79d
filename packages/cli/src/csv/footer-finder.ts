/** Finds notes below a table, such as its source. A spreadsheet pads them with empty cells, so they pass for records. Pure. */
import { badLineError } from '../records/record-line.ts'
import { quoteCell } from './cell-error.ts'
import { type CsvRow, followsEmptyRow, isFilled } from './csv-rows.ts'

export class FooterFinder {
  #previous: CsvRow | null = null
  /** The first of the latest rows that have only their first cell, if it has several words and follows an empty row. */
  #start: CsvRow | null = null
  /** False while each row has had an empty row before it. */
  #hasAdjacentRows = false
  /** Whether the table itself has rows with only their first cell. */
  #hasSparseRows = false

  add(row: CsvRow): void {
    const isApart = this.#previous !== null && followsEmptyRow(row, this.#previous)
    this.#hasAdjacentRows ||= this.#previous !== null && !isApart
    this.#previous = row
    if (row.cells.length === 1 || row.cells.findLastIndex(isFilled) > 0) {
      this.#hasSparseRows ||= this.#start !== null
      this.#start = null
    } else if (this.#start === null) {
      if (isApart && this.#hasAdjacentRows && /\p{L}{2}\S* \S/u.test(row.cells[0]!)) this.#start = row
      else this.#hasSparseRows = true
    }
  }

  /** @throws CliError */
  requireNone(): void {
    if (this.#start === null || this.#hasSparseRows) return
    const [{ line, cells }, last] = [this.#start, this.#previous!.line]
    throw badLineError(
      line,
      `has only ${quoteCell(cells[0]!)} and follows an empty row, so it looks like a note below the table`,
      `Add --skip-lines ${line === last ? line : `${line}-${last}`} to leave it out, or --skip-lines none to store it.`,
    )
  }
}
