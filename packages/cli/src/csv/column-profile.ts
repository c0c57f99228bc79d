/**
 * Collects what the cells of a column show about its type, its decimal separator and its date order, in constant memory. Pure.
 */
import { type DateFormat, dateFormatOf } from './cell-date.ts'
import {
  type DecimalSeparator,
  isShortenedInteger,
  isUnsafeInteger,
  looksLikeList,
  readNumber,
} from './cell-number.ts'

interface LocatedCell {
  readonly line: number
  readonly cell: string
}

/** With this many more texts than numbers, a column is text, and its other cells need not be read. */
const SETTLED_TEXTS = 1000

export class ColumnProfile {
  readonly #isDeclared: boolean
  #booleans = 0
  #hasUnsafeInteger = false
  #hasOtherFraction = false
  /** The number of digits after the decimal separator: null before the first fraction, and -1 if it varies. */
  #scale: number | null = null
  #hasTrailingZero = false
  #hasBothSeparators = false
  #hasSmallInteger = false
  #hasGroupOfThree = false
  /** The separator of the first cell that has two readings and ends with a zero. */
  #separatorBeforeZero: DecimalSeparator | null = null
  #firstShortened: LocatedCell | null = null
  #sum = 0
  #lineOfSum: number | null = null
  numbers = 0
  texts = 0
  firstText: LocatedCell | null = null
  /** The separator of the first cell that can be read with only one. */
  decimalSeparator: DecimalSeparator | null = null
  /** Whether a cell proves `decimalSeparator`, and can't be a list. */
  provesFractions = false
  /** Whether a cell such as 1.234 needs the decimal separator to be read. */
  needsSeparator = false
  /** The formats of the dates with the year last, by their separator. */
  readonly dateFormats = new Map<string, DateFormat>()

  /** @param isDeclared whether a schema or an option gives the column's type */
  constructor(isDeclared: boolean) {
    this.#isDeclared = isDeclared
  }

  /** @param cell trimmed, and not empty */
  add(cell: string, line: number): void {
    if (!this.#isDeclared && this.texts > this.numbers + SETTLED_TEXTS) return
    const mayBeNumber = /^[-+−(.,\d]/.test(cell)
    const withPoint = mayBeNumber ? readNumber(cell, '.', this.#isDeclared) : null
    const withComma = mayBeNumber ? readNumber(cell, ',', this.#isDeclared) : null
    const number = withPoint ?? withComma
    if (number !== null) {
      if (withPoint === null || withComma === null) {
        const separator = withPoint === null ? ',' : '.'
        this.#hasBothSeparators ||= separator !== (this.decimalSeparator ??= separator)
        this.provesFractions ||= !looksLikeList(cell)
      } else if (withPoint !== withComma) {
        this.needsSeparator = true
        if (cell.endsWith('0')) this.#separatorBeforeZero ??= cell.includes('.') ? '.' : ','
      } else {
        this.#hasSmallInteger ||= cell.length <= 3 && cell !== '0'
      }
      this.#hasGroupOfThree ||= withPoint !== withComma && /[.,]\d{3}(?!\d)/.test(cell)
      this.#addNumber(number, withPoint === withComma || withPoint === null || withComma === null, {
        line,
        cell,
      })
    } else if (/^(?:true|false)$/i.test(cell)) {
      this.#booleans += 1
    } else {
      this.texts += 1
      this.firstText ??= { line, cell }
      if (mayBeNumber) this.#addDate(cell)
    }
  }

  get isEmpty(): boolean {
    return this.numbers + this.texts + this.#booleans === 0
  }

  /** The one type that keeps the meaning of all cells. */
  get type(): 'number' | 'boolean' | 'string' {
    if (this.texts > 0 || this.#booleans > 0 === this.numbers > 0) return 'string'
    if (this.#booleans > 0) return 'boolean'
    // Prices have a fixed number of decimals. Beside 1.9, the cell 1.10 may be a version.
    const mayBeVersions = this.#hasTrailingZero && this.#scale === -1
    return this.#hasUnsafeInteger || this.#hasBothSeparators || mayBeVersions ? 'string' : 'number'
  }

  /** Whether the column shows what three digits after a separator mean, as 0.125 or 1,234.5 does. */
  get provesGroups(): boolean {
    return this.#hasGroupOfThree && this.decimalSeparator !== null
  }

  /** The likely thousands separator of cells such as 1.500 and 250. As fractions, they would be 1.5 and 250, or 1.500 and 250.000. */
  get groupSeparator(): DecimalSeparator | null {
    return this.#hasSmallInteger ? this.#separatorBeforeZero : null
  }

  /** A cell such as 1.23457E+18 in a column without fractions, which suggests ids that have lost digits. */
  get shortenedInteger(): LocatedCell | null {
    return this.#hasOtherFraction ? null : this.#firstShortened
  }

  /** The last line whose number is the sum of the numbers above it. */
  get lineOfSum(): number | null {
    return this.#lineOfSum
  }

  #addDate(cell: string): void {
    const format = dateFormatOf(cell)
    if (format === null) return
    const known = this.dateFormats.get(format.separator) ?? format
    this.dateFormats.set(format.separator, {
      ...known,
      isPadded: known.isPadded ?? format.isPadded,
      order: known.order ?? format.order,
    })
  }

  #addNumber(number: string, isClear: boolean, located: LocatedCell): void {
    const value = Number(number)
    if (this.numbers >= 2 && value !== 0 && Math.abs(value - this.#sum) < 1e-9 * Math.abs(value))
      this.#lineOfSum = located.line
    this.#sum += value
    this.numbers += 1
    this.#hasUnsafeInteger ||= isUnsafeInteger(number)
    const point = number.indexOf('.')
    if (/e/i.test(number)) {
      if (isShortenedInteger(number)) this.#firstShortened ??= located
      else this.#hasOtherFraction = true
    } else if (point >= 0 && isClear) {
      const scale = number.length - point - 1
      this.#hasOtherFraction = true
      this.#hasTrailingZero ||= scale > 1 && number.endsWith('0')
      this.#scale = (this.#scale ?? scale) === scale ? scale : -1
    }
  }
}
