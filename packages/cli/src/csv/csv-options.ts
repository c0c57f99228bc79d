/** The options that describe a CSV file. Each one settles something that a file may leave open. */
import { type Command, InvalidArgumentError, Option } from 'commander'
import { integerParser, parseSeparator } from '../options/options.ts'
import type { DecimalSeparator } from './cell-number.ts'

const COLUMN_TYPES = ['string', 'number', 'boolean', 'date', 'timestamp', 'json'] as const
export type ColumnType = (typeof COLUMN_TYPES)[number]
export type DateOrder = 'dmy' | 'mdy'

export const ALL_COLUMNS = ''

interface SkippedLines {
  /** Inclusive ranges of line numbers. */
  readonly ranges: readonly (readonly [first: number, last: number])[]
  readonly hasLastRow: boolean
}

export interface CsvOptions {
  readonly keyColumn?: readonly string[]
  readonly delimiter?: string
  readonly headerLine?: number
  readonly columns?: readonly string[]
  readonly ignoreColumn?: readonly string[]
  readonly columnType?: ReadonlyMap<string, ColumnType>
  readonly skipLines?: SkippedLines
  /** By column; `ALL_COLUMNS` stands for the others. */
  readonly decimalSeparator?: ReadonlyMap<string, DecimalSeparator>
  /** By column; `ALL_COLUMNS` stands for the others. */
  readonly dateOrder?: ReadonlyMap<string, DateOrder>
  readonly quoting?: 'double' | 'none'
  readonly keyText?: 'cell' | 'value'
  readonly twoDigitYearStart?: number
  readonly allowShortRows?: true
  readonly keepSpaces?: true
  readonly null?: string
}

function csvOptions(): Option[] {
  const option = (flags: string, help: string): Option => new Option(flags, help)
  return [
    option(
      '--key-column <name>',
      'the column, or field of --json-values or --json-array, that is the key; repeatable',
    ).argParser(collect),
    option(
      '--key-text <source>',
      "whether a key is the cell as it is written, or the column's typed value",
    ).choices(['cell', 'value']),
    option(
      '--delimiter <character>',
      'between cells (default: detects comma, semicolon, tab and |)',
    ).argParser(parseDelimiter),
    option('--quoting <style>', 'with none, a quote is an ordinary character (default: double)').choices([
      'double',
      'none',
    ]),
    option('--header-line <number>', 'the line with the column names (default: detected)').argParser(
      integerParser(1, 1000),
    ),
    option('--columns <names>', 'column names for a file without a header, such as id,name')
      .argParser((text) => text.split(','))
      .conflicts('headerLine'),
    option('--ignore-column <name>', 'leave this column out; repeatable').argParser(collect),
    option(
      '--column-type <name=type>',
      `for a column without a schema: ${COLUMN_TYPES.join(', ')}; repeatable`,
    ).argParser(collectColumnType),
    option('--skip-lines <list>', 'rows that are not records, such as 2,10-12,last, or none').argParser(
      parseSkippedLines,
    ),
    option(
      '--decimal-separator <[name=]character>',
      '. or , as in the fraction 1.234 or 1,234, for all columns or one; repeatable',
    ).argParser(choiceCollector(['.', ','])),
    option(
      '--date-order <[name=]order>',
      'dmy or mdy, for dates such as 01/02/2024, in all columns or one; repeatable',
    ).argParser(choiceCollector(['dmy', 'mdy'])),
    option('--two-digit-year-start <year>', 'with 1950, 50 is 1950 and 49 is 2049').argParser(
      integerParser(1000, 9900),
    ),
    option('--allow-short-rows', 'cells that are missing at the end of a row are empty'),
    option('--keep-spaces', 'keep the spaces around cells that have no quotes'),
  ]
}

export function addCsvOptions(command: Command): void {
  command.optionsGroup('CSV:')
  for (const option of csvOptions()) command.addOption(option)
}

/** Returns the flags of the CSV options that were given. */
export function givenCsvFlags(options: CsvOptions): string[] {
  return csvOptions()
    .filter((option) => option.attributeName() in options)
    .map((option) => option.long!)
}

/** Formats an option for a hint, so that it can be pasted into a shell. */
export function formatOption(flag: string, value: string): string {
  return `${flag} ${/^[\w.=-]+$/.test(value) ? value : `'${value.replaceAll("'", String.raw`'\''`)}'`}`
}

/** Returns the hint for an option that has two choices, and that applies to all columns or to one. */
export function choiceHint(
  flag: string,
  [first, second]: readonly [string, string],
): (column: string) => string {
  return (column) =>
    `Add ${flag} ${first} or ${flag} ${second} for all columns, or an option such as ${formatOption(flag, `${column}=${first}`)} for this one.`
}

function choiceCollector<Choice extends string>(
  choices: readonly Choice[],
): (text: string, before?: ReadonlyMap<string, Choice>) => Map<string, Choice> {
  return (text, before = new Map()) => {
    const at = text.lastIndexOf('=')
    const choice = choices.find((name) => name === text.slice(at + 1))
    if (choice !== undefined) return new Map([...before, [at < 0 ? ALL_COLUMNS : text.slice(0, at), choice]])
    throw new InvalidArgumentError(
      `Give ${choices.map((name) => `"${name}"`).join(' or ')}, with NAME= before it for one column.`,
    )
  }
}

function collect(text: string, before: readonly string[] = []): string[] {
  return [...before, text]
}

function parseDelimiter(text: string): string {
  const delimiter = text === 'tab' ? '\t' : parseSeparator(text)
  if (/^[^"\r\n]+$/.test(delimiter)) return delimiter
  throw new InvalidArgumentError("Give a character such as ';', or tab.")
}

function collectColumnType(
  text: string,
  before: ReadonlyMap<string, ColumnType> = new Map(),
): Map<string, ColumnType> {
  const at = text.lastIndexOf('=')
  const type = COLUMN_TYPES.find((name) => name === text.slice(at + 1))
  if (at > 0 && type !== undefined) return new Map([...before, [text.slice(0, at), type]])
  throw new InvalidArgumentError(`Give NAME=TYPE, with one of the types ${COLUMN_TYPES.join(', ')}.`)
}

function parseSkippedLines(text: string): SkippedLines {
  const items = text === 'none' ? [] : text.split(',')
  const ranges = items
    .filter((item) => item !== 'last')
    .map((item) => {
      const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(item) ?? []
      if (Number(first) <= Number(last)) return [Number(first), Number(last)] as const
      throw new InvalidArgumentError('Give line numbers, ranges and last, such as 2,10-12,last, or none.')
    })
  return { ranges, hasLastRow: items.includes('last') }
}
