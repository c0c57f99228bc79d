/** Finds the delimiter and the header from the start of a CSV file. Where the text leaves them open, it fails. Pure. */
import { CliError } from '../program/cli-error.ts'
import { badLineError } from '../records/record-line.ts'
import { countLineBreaks, firstLines, skipLines } from '../records/text-blocks.ts'
import { looksLikeDate } from './cell-date.ts'
import { quoteCell } from './cell-error.ts'
import { readNumber } from './cell-number.ts'
import type { CsvOptions } from './csv-options.ts'
import { type CsvDialect, type CsvRow, CsvRowParser, followsEmptyRow, isFilled } from './csv-rows.ts'
import { isExportedHeader } from './exported-cell.ts'

export interface CsvLayout extends CsvDialect {
  /** The trimmed column names. A column without a name has the empty string. */
  readonly names: readonly string[]
  /** The line of the header; 0 if the names come from `--columns`. */
  readonly headerLine: number
  /** The line at which parsing starts: that of the header, if there is one. */
  readonly firstLine: number
  /** The usual number of cells in a row. It differs from the header's if only the rows end with a delimiter. */
  readonly rowWidth: number
  /** The first row above the header that has text. */
  readonly title: CsvRow | null
}

interface Candidate {
  readonly delimiter: string
  /** The first rows that are not empty. */
  readonly rows: readonly CsvRow[]
  readonly width: number
  /** The number of rows that have `width` cells. */
  readonly regularRows: number
  readonly error: CliError | null
  readonly isTooWide: boolean
}

const DELIMITERS = [',', ';', '\t', '|']
const SAMPLE_ROWS = 200
const SAMPLE_BYTES = 64 * 1024
const SAMPLE_LINES_MIN = 20
const TITLE_ROWS_MAX = 10
const EMAIL_OR_UUID =
  /^(?:[\w.+-]{1,64}@[\w-]{1,63}\.[\w.-]{2,190}|[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})$/i
const COMMON_NAME =
  /^(?:(?:first|last|full|user)?[ _]?name|id|key|value|code|type|title|status|description|category|e-?mail|phone|address|city|country|company|department|role)$/i

/**
 * @param head whole lines from the start of the file
 * @param isFieldName whether the topic's schema has a field for a column of this name
 * @returns null if the text has no rows
 * @throws CliError
 */
export function detectLayout(
  head: Buffer,
  options: CsvOptions,
  isFieldName: (name: string) => boolean,
): CsvLayout | null {
  const declared = /^"?sep=([^"\r\n])"?[,;\t]*(?:[\r\n]|$)/i.exec(head.toString('utf8', 0, 1024))?.[1]
  const firstLine = options.headerLine ?? (declared === undefined ? 1 : 2)
  const text = skipLines(head, firstLine - 1)
  const sample = sampleOf(text)
  if (options.headerLine === undefined && /^\s*(?:\{\s*"|\[\s*[[{])/.test(sample.toString()))
    throw new CliError(
      'BAD_LINE',
      'the input looks like JSON, not CSV',
      'Use --json-array for an array, and no option for JSON lines.',
    )
  const given = options.delimiter ?? declared
  const hasQuoting = options.quoting !== 'none'
  // The comma stays a candidate, because it is the delimiter of a file with one column.
  const delimiters =
    given === undefined ? DELIMITERS.filter((each) => each === ',' || sample.includes(each)) : [given]
  const table = chooseCandidate(
    delimiters.map((delimiter) =>
      parseSample(sample, { delimiter, keepsSpaces: false, hasQuoting }, firstLine),
    ),
  )
  const { delimiter, rows, width: rowWidth } = table
  // Without a row of several cells before it, a row that is too wide may be the header.
  if (table.error !== null && (rows.length === 0 || (table.isTooWide && rowWidth === 1))) throw table.error
  if (rows.length === 0) return null
  const dialect = { delimiter, keepsSpaces: options.keepSpaces === true, hasQuoting, rowWidth }
  if (options.columns !== undefined)
    return {
      ...dialect,
      names: options.columns.map((name) => name.trim()),
      headerLine: 0,
      firstLine,
      title: null,
    }
  const isFirst = options.headerLine !== undefined || isExportedHeader(rows[0]!.cells)
  const { line, cells } = isFirst ? rows[0]! : findHeader(table, isFieldName)
  const title = line === rows[0]!.line ? null : rows[0]!
  const names = cells.map((name) => name.trim())
  if (!isFirst && title === null && !names.some(isFieldName)) checkTextHeader(rows)
  return { ...dialect, names, headerLine: line, firstLine: line, title }
}

/** Returns the first lines of the text. */
function sampleOf(text: Buffer): Buffer {
  return firstLines(
    text,
    Math.max(SAMPLE_LINES_MIN, countLineBreaks(text.toString('latin1', 0, SAMPLE_BYTES)) + 1),
  )
}

function parseSample(sample: Buffer, dialect: CsvDialect, firstLine: number): Candidate {
  const parser = new CsvRowParser(dialect, firstLine)
  const rows = [...parser.push(sample)].filter(({ cells }) => cells.some(isFilled)).slice(0, SAMPLE_ROWS)
  if (rows.length === 0 && parser.error === null) Array.from(parser.end())
  let [width, regularRows] = [1, 0]
  // The table is the group of rows with the most cells, because a short table can have fewer rows than its title.
  for (const [length, group] of Map.groupBy(rows, ({ cells }) => cells.length))
    if (length * group.length > width * regularRows) [width, regularRows] = [length, group.length]
  const { error, isTooWide } = parser
  return { delimiter: dialect.delimiter, rows, width, regularRows, error, isTooWide }
}

function chooseCandidate(candidates: readonly Candidate[]): Candidate {
  const [best, second] = candidates
    .filter(({ width }) => width > 1)
    .toSorted((a, b) => b.regularRows - a.regularRows || b.width - a.width)
  if (best === undefined)
    return (
      candidates.find(({ isTooWide }) => isTooWide) ??
      candidates.find(({ rows }) => rows[0]?.cells.length !== 1) ??
      candidates[0]!
    )
  // A list in each cell of one column, such as a|b|c, does not make its separator the delimiter of a file with a broken row.
  const [ofFirstRow, other] = candidates.filter(({ rows }) => (rows[0]?.cells.length ?? 0) > 1)
  if (
    other === undefined &&
    ofFirstRow !== undefined &&
    ofFirstRow.error !== null &&
    ofFirstRow.rows.length > 1
  )
    return ofFirstRow
  if (second?.regularRows !== best.regularRows || second.width !== best.width) return best
  const [a, b] = [best, second].map(({ delimiter }) => (delimiter === '\t' ? 'tab' : `'${delimiter}'`))
  throw new CliError(
    'BAD_LINE',
    `both ${a} and ${b} can be the delimiter`,
    `Add --delimiter ${a} or --delimiter ${b}.`,
  )
}

function findHeader({ rows, width }: Candidate, isFieldName: (name: string) => boolean): CsvRow {
  const filledCount = ({ cells }: CsvRow): number => cells.filter(isFilled).length
  const usual = Math.max(...rows.filter(({ cells }) => cells.length === width).map(filledCount))
  const isTitle = (row: CsvRow): boolean =>
    filledCount(row) < usual && filledCount(row) <= Math.max(2, usual / 2)
  const first = rows[0]!
  const at = rows.findIndex((row) => !isTitle(row))
  const matches = rows
    .slice(0, at + 5)
    .map(({ cells }) => cells.filter((cell) => isFieldName(cell.trim())).length)
  if (Math.max(...matches) > 0) return rows[matches.indexOf(Math.max(...matches))]!
  if (at > 0 && isHeaderBelowTitle(rows[at - 1]!, rows[at]!, rows[at + 1])) return rows[at]!
  if (filledCount(first) === 1 && first.cells.length < width) {
    throw badLineError(
      first.line,
      `has one cell, and line ${rows[at]!.line} has ${width}, so it is not clear where the header is`,
      'Name its line with --header-line. If the file has only one column, add --delimiter tab.',
    )
  }
  const rival = rows.slice(0, TITLE_ROWS_MAX).find((_, index) => index > 0 && isRivalHeader(rows, index))
  if (rival !== undefined) {
    throw badLineError(
      rival.line,
      `may be the header, and line ${first.line} a title`,
      `Add --header-line ${rival.line} if it is, or else --header-line ${first.line}.`,
    )
  }
  const value = dataCellOf(first, rows[1]) ?? dataTextOf(first, rows[1])
  if (value === undefined) return first
  throw badLineError(
    first.line,
    `has ${quoteCell(value)}, so it looks like data and not like a header`,
    'Name the columns of a file without a header, as in --columns id,name, or name the header with --header-line.',
  )
}

/** @throws CliError if the rows are only text, and speak against the first one as the header */
function checkTextHeader([header, ...rows]: readonly CsvRow[]): void {
  const [{ line: headerLine, cells: names }, next] = [header!, rows[0]]
  if (next === undefined || next.cells.some((cell) => kindOf(cell) !== 'text')) return
  const hint = `If it is a record, add --columns, and if it is a title, --header-line ${next.line}. Otherwise add --header-line ${headerLine}.`
  const doubtError = (doubt: string): CliError =>
    badLineError(headerLine, `may not be the header: ${doubt}`, hint)
  if (names.some((name) => COMMON_NAME.test(name))) return
  if (next.cells.some((cell) => COMMON_NAME.test(cell)))
    throw doubtError(`line ${next.line} looks more like one`)
  for (const { line, cells } of rows) {
    const repeated = cells.filter((cell, index) => isFilled(cell) && cell === names[index])
    // A row that repeats all names comes from joining files.
    if (repeated.length > 0 && repeated.length < names.filter(isFilled).length)
      throw doubtError(`line ${line} also has ${quoteCell(repeated[0]!)} in the same column`)
  }
}

/** Whether a row looks like the header, although the rows above it have too many cells to be a title for certain. */
function isRivalHeader(rows: readonly CsvRow[], index: number): boolean {
  const [row, above, next] = [rows[index]!, rows.slice(0, index), rows[index + 1]]
  if (next === undefined || !row.cells.every((cell) => isFilled(cell) && kindOf(cell) === 'text'))
    return false
  if (above.every(({ cells }) => cells.filter(isFilled).length < row.cells.length - 1)) return true
  // One empty row sets the title apart, and a column's numbers or dates start only below this row.
  const startsType = (cell: string, column: number): boolean =>
    kindOf(cell) !== 'text' && above.every(({ cells }) => kindOf(cells[column] ?? '') !== kindOf(cell))
  return followsEmptyRow(row, above.at(-1)!) && !followsEmptyRow(next, row) && next.cells.some(startsType)
}

function isHeaderBelowTitle(title: CsvRow, header: CsvRow, next: CsvRow | undefined): boolean {
  if (dataCellOf(header, next) !== undefined) return false
  const isPadded = title.cells.length === header.cells.length && isFilled(title.cells[0]!)
  const hasTypedColumn = next?.cells.some(
    (cell, index) => kindOf(cell) !== 'text' && kindOf(header.cells[index] ?? '') === 'text',
  )
  return header.line > title.line + 1 || isPadded || hasTypedColumn === true
}

/** Returns a number or date that is of the same kind as the cell below it. Years are common as column names. */
function dataCellOf({ cells }: CsvRow, next: CsvRow | undefined): string | undefined {
  return cells.find((cell, index) => {
    const kind = kindOf(cell)
    if (kind === 'text' || (index > 0 && /^(?:19|20)\d\d$/.test(cell))) return false
    return next === undefined || kind === kindOf(next.cells[index] ?? '')
  })
}

/** Returns an email address, UUID or boolean that has another one below it. */
function dataTextOf({ cells }: CsvRow, next: CsvRow | undefined): string | undefined {
  return cells.find((cell, index) =>
    [EMAIL_OR_UUID, /^(?:true|false)$/i].some(
      (form) => form.test(cell) && form.test(next?.cells[index] ?? ''),
    ),
  )
}

export function kindOf(cell: string): 'number' | 'date' | 'text' {
  if ((readNumber(cell, '.', true) ?? readNumber(cell, ',', true)) !== null) return 'number'
  return looksLikeDate(cell) ? 'date' : 'text'
}
