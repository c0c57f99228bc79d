/** Figures of several rounds, by row and column; printed as medians with their range, so that noise shows. */
import { judge } from './regression.ts'
import { check } from './verdict.ts'

/** What one round has measured, by column. */
export type Figures = Readonly<Record<string, number>>

export class Samples {
  readonly #cells = new Map<string, Map<string, number[]>>()

  add(row: string, figures: Figures): void {
    const cells = this.#cells.get(row) ?? new Map<string, number[]>()
    this.#cells.set(row, cells)
    for (const [column, value] of Object.entries(figures))
      cells.set(column, [...(cells.get(column) ?? []), value])
  }

  rows(): string[] {
    return [...this.#cells.keys()]
  }

  columns(row: string): string[] {
    return [...(this.#cells.get(row)?.keys() ?? [])]
  }

  median(row: string, column: string): number {
    return medianOf(this.#values(row, column))
  }

  /** The largest round divided by the smallest. */
  spread(row: string, column: string): number {
    const values = this.#values(row, column)
    return Math.max(...values) / Math.min(...values)
  }

  /** Each round's ratio of a row to its baseline. */
  ratios(row: string, baseline: string, column: string): number[] {
    const bases = this.#values(baseline, column)
    return this.#values(row, column).map((value, round) => value / bases[round]!)
  }

  /** The median of each round's ratio. It holds up if the machine's speed drifts between rounds. */
  medianRatio(row: string, baseline: string, column: string): number {
    return medianOf(this.ratios(row, baseline, column))
  }

  /** Fails the benchmark if a row clearly costs more than its baseline. It ignores a row or baseline that was not measured. */
  checkCost(row: string, baseline: string, column: string): void {
    this.#checkRatios(this.ratios(row, baseline, column), row, baseline, column)
  }

  /** Like `checkCost`, for a figure that should be high. */
  checkRate(row: string, baseline: string, column: string): void {
    this.#checkRatios(this.ratios(baseline, row, column), row, baseline, column)
  }

  #checkRatios(ratios: readonly number[], row: string, baseline: string, column: string): void {
    if ([row, baseline].some((each) => this.#values(each, column).length === 0)) return
    const { verdict } = judge(ratios)
    if (verdict === 'undecided')
      console.log(`  UNDECIDED: ${column} of ${row} against ${baseline} needs more rounds`)
    check(verdict !== 'worse', `${column} of ${row} is clearly worse than that of ${baseline}`)
  }

  #values(row: string, column: string): readonly number[] {
    return this.#cells.get(row)?.get(column) ?? []
  }

  /** One line a row: median [min..max] of each figure. */
  print(title: string): void {
    console.log(`\n${title}`)
    const width = Math.max(...[...this.#cells.keys()].map((row) => row.length))
    for (const [row, cells] of this.#cells) {
      const figures = [...cells].map(([column, values]) => {
        const range =
          values.length > 1 ? ` [${short(Math.min(...values))}..${short(Math.max(...values))}]` : ''
        return `${column} ${short(this.median(row, column))}${range}`
      })
      console.log(`  ${row.padEnd(width)}  ${figures.join('   ')}`)
    }
  }
}

function medianOf(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b)
  if (sorted.length === 0) return Number.NaN
  const middle = sorted.length >> 1
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2
}

export function short(value: number): string {
  if (!Number.isFinite(value)) return '–'
  if (Math.abs(value) >= 100_000) return `${(value / 1e6).toFixed(2)}M`
  if (Math.abs(value) >= 100) return value.toFixed(0)
  return value.toPrecision(3)
}
