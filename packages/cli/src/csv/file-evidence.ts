/**
 * Decides the decimal separator and the date order of a column from what the cells of a file prove. Pure.
 *
 * An option counts first, then the column's own cells, and then the cells of the same format in other columns, if they agree.
 * A convention counts last, and only if nothing in the file speaks against it.
 */
import type { DateFormat, DateStyle } from './cell-date.ts'
import type { CellStyle } from './cell-json.ts'
import type { DecimalSeparator } from './cell-number.ts'
import type { ColumnProfile } from './column-profile.ts'
import type { DateOrder } from './csv-options.ts'

type NumberStyle = Pick<CellStyle, 'decimalSeparator' | 'likelySeparator' | 'mayHaveLists'>

/** The decimal separator that spreadsheets write with a delimiter. */
const USUAL_SEPARATORS: ReadonlyMap<string, DecimalSeparator> = new Map([
  [',', '.'],
  [';', ','],
])
const DATE_SEPARATORS = ['/', '-', '.']

export class FileEvidence {
  readonly #usual: DecimalSeparator | null
  readonly #separators: readonly DecimalSeparator[]
  readonly #provesGroups: boolean
  /** The distinct formats that have a proven order. */
  readonly #dateFormats: readonly DateFormat[]

  /** @param profiles those of the columns that are not stored as text */
  constructor(profiles: readonly ColumnProfile[], delimiter: string) {
    this.#usual = USUAL_SEPARATORS.get(delimiter) ?? null
    this.#separators = [...new Set(profiles.flatMap(({ decimalSeparator }) => decimalSeparator ?? []))]
    this.#provesGroups = profiles.some(({ provesGroups }) => provesGroups)
    const formats = profiles
      .flatMap(({ dateFormats }) => [...dateFormats.values()])
      .filter(({ order }) => order !== null)
    this.#dateFormats = [...new Map(formats.map((format) => [JSON.stringify(format), format])).values()]
  }

  /** In a file with both separators, the one that is unusual for its delimiter may belong to versions or lists. */
  hasUnusualSeparator({ decimalSeparator: own }: ColumnProfile, given: DecimalSeparator | null): boolean {
    const expected = given ?? (this.#separators.length < 2 ? null : (this.#usual ?? ','))
    return own !== null && expected !== null && own !== expected
  }

  /** @param isExported whether the numbers are as `consume` prints them, and so have no thousands separators */
  numberStyle(profile: ColumnProfile, given: DecimalSeparator | null, isExported: boolean): NumberStyle {
    const shared = unanimous(this.#separators)
    // Files with decimal commas rarely have commas between their cells. In such a file, 1.234 is a fraction, unless another column
    // has a cell such as "38,40". That may also be a list, so it leaves 1.234 in doubt.
    const likely = this.#usual === '.' ? (shared ?? '.') : null
    const isClear =
      this.#provesGroups ||
      ((likely ?? shared) === this.#usual && (isExported || profile.groupSeparator !== this.#usual))
    return {
      decimalSeparator: given ?? profile.decimalSeparator ?? (isClear && likely !== ',' ? shared : null),
      likelySeparator: isClear ? likely : null,
      mayHaveLists: given === null && this.#usual !== ',' && !profile.provesFractions,
    }
  }

  dateOrders({ dateFormats }: ColumnProfile, given: DateOrder | null): DateStyle['dateOrders'] {
    const hasMonthFirst = this.#dateFormats.some(({ order }) => order === 'mdy')
    return new Map(
      DATE_SEPARATORS.flatMap((separator) => {
        const own = dateFormats.get(separator)
        const similar = this.#dateFormats.filter(
          (other) => other.separator === separator && (own === undefined || isSameFormat(own, other)),
        )
        // Dates with points have the day first, which is in doubt only in a file that also has the other order.
        const usual = separator === '.' && !hasMonthFirst ? 'dmy' : null
        const order = given ?? own?.order ?? unanimous(similar.map((format) => format.order)) ?? usual
        return order === null ? [] : [[separator, order] as const]
      }),
    )
  }
}

function isSameFormat(a: DateFormat, b: DateFormat): boolean {
  return a.yearDigits === b.yearDigits && (a.isPadded ?? b.isPadded) === (b.isPadded ?? a.isPadded)
}

function unanimous<Choice>(choices: readonly Choice[]): Choice | null {
  return new Set(choices).size === 1 ? choices[0]! : null
}
