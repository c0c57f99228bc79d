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

/** A cell has two readings, and neither the file nor an option tells which one is meant. */
export class AmbiguousCellError extends CellError {}

const QUOTED_CHARACTERS_MAX = 60

export function quoteCell(cell: string): string {
  return JSON.stringify(
    cell.length > QUOTED_CHARACTERS_MAX ? `${cell.slice(0, QUOTED_CHARACTERS_MAX)}…` : cell,
  )
}
