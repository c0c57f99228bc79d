/** Splits CSV text into rows with their line numbers, and limits a row's size and cells. `csv-parse` does the parsing. Pure. */
import { type CastingFunction, CsvError, type Options, parse } from 'csv-parse/sync'
import type { CliError } from '../program/cli-error.ts'
import { badLineError, RECORD_BYTES_MAX } from '../records/record-line.ts'
import { countLineBreaks, skipLines } from '../records/text-blocks.ts'
import { formatBytes } from '../terminal/units.ts'

export interface CsvRow {
  /** The line on which the row starts, counted from 1. */
  readonly line: number
  readonly cells: readonly string[]
}

export interface CsvDialect {
  readonly delimiter: string
  readonly keepsSpaces: boolean
  /** False if a quote is an ordinary character. */
  readonly hasQuoting: boolean
}

/** A spreadsheet has this many columns. A delimiter at the end of a row may add one empty cell. */
const CELLS_MAX = 16_384
/** A text above this size has a long row. It is parsed in small batches that count their cells, which is slower but limits memory. */
const ONE_BATCH_BYTES_MAX = 2 * 1024 * 1024
const BATCH_ROWS = 200
/** An unfinished row above this size is parsed again only when it has grown fourfold, which keeps the time linear. */
const EAGER_BYTES_MAX = 16 * 1024
const QUOTE_HINT =
  'If quotes are ordinary characters in this file, add --quoting none. Otherwise put the whole cell in quotes, and double each quote in it: "5"" disk".'

export class CsvRowParser {
  readonly #options: Options
  #line: number
  /** The text from the start of a row whose quoted cell is still open. */
  #pending: Buffer[] = []
  #pendingBytes = 0
  #retryBytes = 0
  /** Set once the text is invalid. The rows before that place are still returned. */
  error: CliError | null = null
  /** Whether `error` is about a row with too many cells. */
  isTooWide = false

  constructor({ delimiter, keepsSpaces, hasQuoting }: CsvDialect, firstLine: number) {
    this.#line = firstLine
    this.#options = {
      delimiter,
      quote: hasQuoting,
      record_delimiter: ['\r\n', '\n', '\r'],
      relax_column_count: true,
      trim: !keepsSpaces,
      // This accepts 5" in a cell without quotes. Only together with `trim` does it still reject text after a closing quote.
      relax_quotes: !keepsSpaces,
    }
  }

  /** @param block whole lines */
  *push(block: Buffer): Generator<CsvRow> {
    this.#pending.push(block)
    this.#pendingBytes += block.length
    if (this.#pendingBytes >= this.#retryBytes) yield* this.#parsePending(false)
  }

  end(): Generator<CsvRow> {
    return this.#parsePending(true)
  }

  *#parsePending(isEnd: boolean): Generator<CsvRow> {
    let text: Buffer = Buffer.concat(this.#pending)
    this.#pending = []
    this.#pendingBytes = this.#retryBytes = 0
    while (text.length > ONE_BATCH_BYTES_MAX) {
      const firstLine = this.#line
      const rows = this.#parse(text, { ...this.#options, cast: countCell, to: BATCH_ROWS }, isEnd)
      yield* rows
      if (rows.length < BATCH_ROWS) return
      text = skipLines(text, this.#line - firstLine)
    }
    yield* this.#parse(text, this.#options, isEnd)
  }

  #parse(text: Buffer, options: Options, isEnd: boolean): CsvRow[] {
    try {
      return this.#numberRows(parse(text, options))
    } catch (error) {
      if (!(error instanceof CsvError)) throw error
      const firstLine = this.#line
      const count = Number(error['records'])
      const rows = count === 0 ? [] : this.#numberRows(parse(text, { ...this.#options, to: count }))
      if (Number(error['index']) > CELLS_MAX) this.#rejectWideRow()
      if (this.isTooWide) return rows
      const rest = skipLines(text, this.#line - firstLine)
      if (error.code !== 'CSV_QUOTE_NOT_CLOSED') {
        const problem = 'has a quote that is not closed, or text after a closing quote'
        this.error = badLineError(
          this.#line,
          problem,
          `${QUOTE_HINT} If the quotes are right, check --delimiter.`,
        )
      } else if (isEnd || rest.length > RECORD_BYTES_MAX) {
        const limit = isEnd ? '' : ` within ${formatBytes(RECORD_BYTES_MAX)}`
        this.error = badLineError(this.#line, `has a quote that is not closed${limit}`, QUOTE_HINT)
      } else {
        this.#pending = [rest]
        this.#pendingBytes = rest.length
        if (rest.length > EAGER_BYTES_MAX) this.#retryBytes = Math.min(4 * rest.length, RECORD_BYTES_MAX + 1)
      }
      return rows
    }
  }

  #numberRows(records: string[][]): CsvRow[] {
    const rows: CsvRow[] = []
    for (const cells of records) {
      if (cells.length > CELLS_MAX + (cells.at(-1) === '' ? 1 : 0)) {
        this.#rejectWideRow()
        break
      }
      rows.push({ line: this.#line++, cells })
      for (const cell of cells) this.#line += countLineBreaks(cell)
    }
    return rows
  }

  #rejectWideRow(): void {
    this.isTooWide = true
    this.error = badLineError(
      this.#line,
      `has more than ${CELLS_MAX} cells`,
      'Check the line breaks and --delimiter, or put quotes around a cell that contains the delimiter.',
    )
  }
}

/** Stops the parser in a row with too many cells. The error has the same position fields as the parser's own. */
const countCell: CastingFunction = (cell, position) => {
  if (position.index <= CELLS_MAX) return cell
  throw new CsvError('CSV_MAX_RECORD_SIZE', 'too many cells', undefined, position)
}

/** @param previous the last row before `row` that has text */
export function followsEmptyRow(row: CsvRow, previous: CsvRow): boolean {
  const distance = row.line - previous.line
  return distance > 1 && distance > 1 + countLineBreaks(previous.cells.join())
}

export function isFilled(cell: string): boolean {
  return cell !== '' && cell.trim() !== ''
}
