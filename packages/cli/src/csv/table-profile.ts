/** Derives from the rows of a file how each column is read, and notices rows and cells that are probably not data. Pure. */
import type { CliError } from '../program/cli-error.ts'
import { badLineError } from '../records/record-line.ts'
import { quoteCell } from './cell-error.ts'
import { type CellStyle, SHORTENED_HINT, SHORTENED_PROBLEM } from './cell-json.ts'
import type { Column, ColumnMapping } from './column-mapping.ts'
import { ColumnProfile } from './column-profile.ts'
import type { CsvLayout } from './csv-layout.ts'
import { type CsvOptions, formatOption } from './csv-options.ts'
import type { CsvRow } from './csv-rows.ts'
import { totalsError } from './data-rows.ts'
import { FileEvidence } from './file-evidence.ts'
import { FooterFinder } from './footer-finder.ts'

interface ProfiledColumn {
  readonly column: Column
  readonly profile: ColumnProfile
  /** Whether the cells decide the type. */
  readonly isInferred: boolean
  /** Whether the cells are read as text whatever they are, so that they prove nothing about the file's numbers and dates. */
  readonly isText: boolean
}

const SUM_LABEL = /total|\bsum(?:s|m?[ae]n?)?\b|gesamt|^all\b/i
const NO_VALUE = /^(?:n\/?a|null|none|nan|unknown|[-?])$/i

export class TableProfile {
  readonly #options: CsvOptions
  readonly #isExported: boolean
  readonly #delimiter: string
  readonly #columns: readonly ProfiledColumn[]
  #lastRow: CsvRow | null = null
  #rowsWithoutFirstCell = 0
  /** The line of the first row, if that has no digit and no first cell, like a row of units. */
  #bareFirstLine: number | null = null
  readonly #footer = new FooterFinder()
  /** What the cells so far were read with, by the option that would settle it. */
  readonly #choices = new Map<string, string>()

  constructor(layout: CsvLayout, mapping: ColumnMapping, options: CsvOptions) {
    this.#options = options
    this.#isExported = mapping.isExported
    this.#delimiter = layout.delimiter
    this.#columns = mapping.columns.map((column, index) => {
      const isOpen = column.shapes.some(({ kind }) => kind === 'any')
      const isInferred = isOpen && column.type === null
      const isText = isOpen
        ? column.type === 'string'
        : index !== mapping.recordColumns.timestamp &&
          column.shapes.every(({ kind }) => kind === 'string' || kind === 'bytes')
      return { column, profile: new ColumnProfile(!isInferred), isInferred, isText }
    })
  }

  add(row: CsvRow): void {
    const { line, cells } = row
    if (this.#lastRow === null && cells[0] === '' && !cells.some((cell) => /\d/.test(cell)))
      this.#bareFirstLine = line
    this.#lastRow = row
    this.#footer.add(row)
    if (cells[0] === '') this.#rowsWithoutFirstCell += 1
    for (let index = 0; index < this.#columns.length; index++) {
      const { profile, isText } = this.#columns[index]!
      const cell = isText ? '' : (cells[index]?.trim() ?? '')
      if (cell !== '' && cell !== this.#options.null) profile.add(cell, line)
    }
  }

  styles(): CellStyle[] {
    const typed = this.#columns.filter(({ profile, isInferred }) => !isInferred || profile.type === 'number')
    const evidence = new FileEvidence(
      typed.map(({ profile }) => profile),
      this.#delimiter,
    )
    return this.#columns.map(({ column, profile, isInferred }) => {
      const isText = !isInferred || evidence.hasUnusualSeparator(profile, column.decimalSeparator)
      const numbers = evidence.numberStyle(profile, column.decimalSeparator, this.#isExported)
      return {
        type: column.type ?? (this.#isExported ? 'exported' : isText ? 'string' : profile.type),
        ...numbers,
        mayHaveLists: isInferred && numbers.mayHaveLists,
        dateOrders: evidence.dateOrders(profile, column.dateOrder),
        twoDigitYearStart: this.#options.twoDigitYearStart ?? null,
        isExported: this.#isExported,
      }
    })
  }

  /**
   * For a stream, whose earlier rows are stored already. Call it with the styles of each batch of rows.
   * @throws CliError if the new rows show that the earlier ones should have been read differently
   */
  requireUnchanged(styles: readonly CellStyle[]): void {
    for (const [index, { column, profile, isInferred }] of this.#columns.entries()) {
      const { type, decimalSeparator, likelySeparator, dateOrders } = styles[index]!
      const keep = (flag: string, choice: string | null | undefined, form = ''): void => {
        const before = this.#choices.get(`${index}${flag}${form}`)
        if (before !== undefined && before !== choice) throw this.#changeError(column, flag, before)
        if (typeof choice === 'string') this.#choices.set(`${index}${flag}${form}`, choice)
      }
      if (isInferred && !profile.isEmpty) keep('--column-type', type)
      if (profile.needsSeparator && (!isInferred || type !== 'string'))
        keep('--decimal-separator', decimalSeparator ?? likelySeparator)
      if (!isInferred)
        for (const form of profile.dateFormats.keys()) keep('--date-order', dateOrders.get(form), form)
    }
  }

  #changeError({ name }: Column, flag: string, before: string): CliError {
    return badLineError(
      this.#lastRow!.line,
      `or one shortly before it contradicts ${formatOption(flag, `${name}=${before}`)}, with which the earlier rows were read`,
      `Add ${flag} for this column, or use --file, which reads all rows first.`,
    )
  }

  /** @throws CliError for a row of units, names or sums among the numbers, for notes below the table, and for ids that have lost digits */
  requirePlausible(): void {
    if (this.#isExported) return
    if (this.#options.skipLines === undefined) {
      this.#requireNoSums()
      this.#footer.requireNone()
    }
    const inferred = this.#columns.filter(({ isInferred }) => isInferred)
    for (const { column, profile } of inferred) {
      if (profile.shortenedInteger === null) continue
      const { line, cell } = profile.shortenedInteger
      throw badLineError(
        line,
        `has ${quoteCell(cell)} in column ${quoteCell(column.name)}, which ${SHORTENED_PROBLEM}`,
        `${SHORTENED_HINT} If the value is right, add ${formatOption('--column-type', `${column.name}=number`)}.`,
      )
    }
    const numeric = inferred.filter(({ profile }) => profile.numbers > profile.texts)
    const mixed = numeric.filter(({ profile }) => profile.texts === 1)
    const line = mixed[0]?.profile.firstText?.line
    if (line === undefined || this.#options.skipLines !== undefined) return
    const cells = mixed.flatMap(({ profile: { firstText } }) =>
      firstText?.line === line && !/\d/.test(firstText.cell) && !NO_VALUE.test(firstText.cell)
        ? firstText.cell
        : [],
    )
    const cellsMin = line === this.#bareFirstLine && this.#rowsWithoutFirstCell === 1 ? 1 : 2
    if (new Set(cells).size < cellsMin) return
    throw badLineError(
      line,
      `has ${cells.slice(0, 3).map(quoteCell).join(', ')} in columns of numbers, so it looks like units or a second header`,
      `Add --skip-lines ${line} to leave it out, --header-line ${line} if it is the header, or --skip-lines none to store it.`,
    )
  }

  /** Finds totals whose label is missing or unusual. */
  #requireNoSums(): void {
    if (this.#lastRow === null) return
    const {
      line,
      cells: [label = ''],
    } = this.#lastRow
    const isLabel = label === '' ? this.#rowsWithoutFirstCell === 1 : SUM_LABEL.test(label)
    if (isLabel && this.#columns.some(({ profile }) => profile.lineOfSum === line))
      throw totalsError(line, 'has the sum of the rows above it')
  }

  /** Describes the inferred types, and says why a column with numbers is stored as text. */
  describe(styles: readonly CellStyle[]): { readonly types: string[]; readonly warnings: string[] } {
    const [types, warnings]: [string[], string[]] = [[], []]
    for (const [index, { column, profile, isInferred }] of this.#columns.entries()) {
      const { type } = styles[index]!
      if (!isInferred || this.#isExported || (!column.isNamed && profile.isEmpty)) continue
      types.push(`${column.name} (${type})`)
      const { firstText } = profile
      const isCode = firstText !== null && /^[+0]\d+$/.test(firstText.cell)
      if (type !== 'string' || profile.numbers === 0 || profile.numbers < profile.texts || isCode) continue
      const reason =
        firstText === null
          ? 'its cells may be ids or versions'
          : `line ${firstText.line} has ${quoteCell(firstText.cell)}`
      const flag = formatOption('--column-type', `${column.name}=number`)
      warnings.push(
        `column ${quoteCell(column.name)} is stored as text, because ${reason}; ${flag} stores numbers`,
      )
    }
    return { types, warnings }
  }
}
