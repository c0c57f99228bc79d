/** A cell can't be read. The code that knows the cell's line and column turns this into a `CliError`. */
export class CellError extends Error {
  override readonly name = 'CellError'
  /** The hint, or a function that builds it from the column's name. */
  readonly hint: string | ((column: string) => string)

  /** @param problem continues the sentence "the cell …", such as "is not a number" */
  constructor(problem: string, hint: string | ((column: string) => string)) {
    super(problem)
    this.hint = hint
  }
}

/** Is told that a cell has two readings, and that the file does not prove the one that is stored. */
export type GuessListener = (problem: string, hint: (column: string) => string) => void

const QUOTED_CHARACTERS_MAX = 60

export function quoteCell(cell: string): string {
  return JSON.stringify(
    cell.length > QUOTED_CHARACTERS_MAX ? `${cell.slice(0, QUOTED_CHARACTERS_MAX)}…` : cell,
  )
}
