/** Derives from the rows of a file how each column is read, and notices rows and cells that are probably not data. Pure. */
import { badLineError } from '../records/record-line.ts'
import { quoteCell } from './cell-error.ts'
import { type CellStyle, SHORTENED_HINT, SHORTENED_PROBLEM } from './cell-json.ts'
import type { Column, ColumnMapping } from './column-mapping.ts'
import { ColumnProfile } from './column-profile.ts'
import type { CsvLayout } from './csv-layout.ts'
import { type CsvOptions, formatOption } from './csv-options.ts'
import type { CsvRow } from './csv-rows.ts'
import { totalsError } from './data-rows.ts'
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
  readonly #isCommaDelimited: boolean
  readonly #columns: readonly ProfiledColumn[]
  #lastRow: CsvRow | null = null
  #rowsWithoutFirstCell = 0
  /** The line of the first row, if that has no digit and no first cell, like a row of units. */
  #bareFirstLine: number | null = null
  readonly #footer = new FooterFinder()

  constructor(layout: CsvLayout, mapping: ColumnMapping, options: CsvOptions) {
    this.#options = options
    this.#isExported = mapping.isExported
    this.#isCommaDelimited = layout.delimiter === ','
    this.#columns = mapping.columns.map((column) => {
      const isOpen = column.shapes.some(({ kind }) => kind === 'any')
      const isInferred = isOpen && column.type === null
      const isText = isOpen
        ? column.type === 'string'
        : column.shapes.every(({ kind }) => kind === 'string' || kind === 'bytes')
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

  /** What a column's own cells prove counts first, and then what the other columns agree on. */
  styles(): CellStyle[] {
    const options = this.#options
    const numeric = this.#columns.filter(
      ({ profile, isInferred }) => !isInferred || profile.type === 'number',
    )
    const separators = new Set(numeric.flatMap(({ profile }) => profile.decimalSeparator ?? []))
    const orders = new Set(
      this.#columns.flatMap(({ profile, isInferred }) => (isInferred ? [] : (profile.dateOrder ?? []))),
    )
    const [separator = null] = separators.size === 1 ? separators : []
    const [order = null] = orders.size === 1 ? orders : []
    // In a file with both separators, the one that is unusual for its delimiter may belong to versions or lists.
    const usual =
      options.decimalSeparator ?? (separators.size < 2 ? null : this.#isCommaDelimited ? '.' : ',')
    // Files with decimal commas rarely have commas between their cells. In such a file, 1.234 is a fraction, unless another column
    // has a cell such as "38,40". That may also be a list, so it leaves 1.234 in doubt.
    const likelySeparator = this.#isCommaDelimited ? (separator ?? '.') : null
    const proven = likelySeparator === ',' ? null : separator
    return this.#columns.map(({ column, profile, isInferred }) => {
      const isUnusual = usual !== null && (profile.decimalSeparator ?? usual) !== usual
      return {
        type:
          column.type ?? (this.#isExported ? 'exported' : !isInferred || isUnusual ? 'string' : profile.type),
        isTypeInferred: isInferred,
        decimalSeparator: options.decimalSeparator ?? profile.decimalSeparator ?? proven,
        dateOrder: options.dateOrder ?? profile.dateOrder ?? order,
        twoDigitYearStart: options.twoDigitYearStart ?? null,
        likelySeparator,
        isExported: this.#isExported,
      }
    })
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
      if (!isInferred || this.#isExported || (!column.isNamed && profile.numbers + profile.texts === 0))
        continue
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
