/**
 * Reads CSV as records. A file's types and conventions come from all of its rows. A stream's come from its rows so far, and it
 * fails if later rows contradict them. Memory does not grow with the input.
 */
import { isDeepStrictEqual } from 'node:util'
import { CliError } from '../program/cli-error.ts'
import type { Notices } from '../records/notices.ts'
import type { RecordEncoders } from '../records/record-encoding.ts'
import { checkRecordSize, type LineRecord } from '../records/record-line.ts'
import { skipLines } from '../records/text-blocks.ts'
import { quoteCell } from './cell-error.ts'
import { type CellStyle, withoutNull } from './cell-json.ts'
import { ColumnMapping } from './column-mapping.ts'
import { type CsvLayout, detectLayout } from './csv-layout.ts'
import type { CsvOptions } from './csv-options.ts'
import type { CsvRow } from './csv-rows.ts'
import { DataRows } from './data-rows.ts'
import { declaredField } from './field-tree.ts'
import { RowConverter } from './row-converter.ts'
import { TableProfile } from './table-profile.ts'

interface Table {
  readonly layout: CsvLayout
  readonly mapping: ColumnMapping
  /** The first batch is the head of the text. An invalid row fails after the batch with the rows before it. */
  readonly batches: AsyncIterable<readonly CsvRow[]>
}

const HEAD_BYTES = 1024 * 1024
/** How long the first rows of a slow stream wait for further rows. */
const HEAD_WAIT_MS = 2000
const TYPES_SHOWN_MAX = 50
const IGNORED_NOTICES: Notices = { info() {}, warn() {} }

export class CsvReader {
  readonly #options: CsvOptions
  readonly #encoders: RecordEncoders
  readonly #notices: Notices
  /** The profile of all rows, once a file has been checked. */
  #fileProfile: TableProfile | null = null

  constructor(options: CsvOptions, encoders: RecordEncoders, notices: Notices) {
    this.#options = options
    this.#encoders = encoders
    this.#notices = notices
  }

  /**
   * Checks every row of a file. The rows are converted as the first rows suggest, so that a second pass is needed only if later
   * rows change a type.
   * @param open starts a pass over the file's blocks of whole lines
   * @throws CliError
   */
  async check(open: () => AsyncIterable<Buffer>): Promise<void> {
    const table = await this.#openTable(open(), false)
    if (table === null) return
    const profile = new TableProfile(table.layout, table.mapping, this.#options)
    let styles: CellStyle[] | undefined
    let failure: CliError | null = null
    for await (const rows of table.batches) {
      for (const row of rows) profile.add(row)
      // Later rows may prove what the first ones leave open, so only the pass that stores the records reports on their cells.
      const records = this.#convert(rows, table, (styles ??= profile.styles()), IGNORED_NOTICES)
      failure ??= failureOf(() => Array.from(records))
    }
    profile.requirePlausible()
    this.#fileProfile = profile
    if (isDeepStrictEqual(styles, profile.styles())) {
      if (failure !== null) throw failure
    } else {
      // Conversion is lazy, so iterate over each batch to check its rows.
      for await (const batch of this.read(open(), false)) for (const record of batch) void record
    }
  }

  /** @param isLive whether the text may pause, as a pipe's can @throws CliError */
  async *read(blocks: AsyncIterable<Buffer>, isLive: boolean): AsyncGenerator<Iterable<LineRecord>> {
    const table = await this.#openTable(blocks, isLive)
    if (table === null) return this.#notices.warn('empty', 'the input has no rows')
    const profile = this.#fileProfile ?? new TableProfile(table.layout, table.mapping, this.#options)
    let styles: CellStyle[] | undefined
    for await (const rows of table.batches) {
      const isFirst = styles === undefined
      if (this.#fileProfile === null) {
        for (const row of rows) profile.add(row)
        profile.requirePlausible()
        profile.requireUnchanged((styles = profile.styles()))
      }
      styles ??= profile.styles()
      if (isFirst) this.#reportColumns(profile.describe(styles))
      yield this.#convert(rows, table, styles, this.#notices)
    }
  }

  *#convert(
    rows: readonly CsvRow[],
    { mapping }: Table,
    styles: readonly CellStyle[],
    notices: Notices,
  ): Generator<LineRecord> {
    const [{ null: nullText, keyText }, encoders] = [this.#options, this.#encoders]
    const converter = new RowConverter({ mapping, styles, encoders, nullText, keyText, notices })
    for (const row of rows) yield checkRecordSize(converter.convert(row), row.line)
  }

  async #openTable(blocks: AsyncIterable<Buffer>, isLive: boolean): Promise<Table | null> {
    const options = this.#options
    const { head, rest } = await readHead(blocks, isLive)
    const shape = this.#encoders.value && withoutNull(this.#encoders.value.shape)
    const isFieldName = (name: string): boolean =>
      shape !== null && declaredField(shape, name.split('.')[0]!) !== undefined
    const layout = detectLayout(head, options, isFieldName)
    if (layout === null) {
      for await (const block of rest) {
        if (/[^\s,;|]/.test(block.toString()))
          throw new CliError(
            'BAD_LINE',
            'the input does not start with a header',
            'Remove the empty lines at its start.',
          )
      }
      return null
    }
    const mapping = new ColumnMapping(layout, options, this.#encoders)
    const text = skipLines(head, layout.firstLine - 1)
    this.#reportLayout(layout, mapping)
    const data = new DataRows(layout, options, this.#notices)
    function* batchOf(block: Buffer | null): Generator<CsvRow[]> {
      const rows: CsvRow[] = []
      const failure = failureOf(() => {
        for (const row of data.read(block)) rows.push(row)
      })
      yield rows
      if (failure !== null) throw failure
    }
    async function* batches(): AsyncGenerator<CsvRow[]> {
      yield* batchOf(text)
      for await (const block of rest) yield* batchOf(block)
      yield* batchOf(null)
    }
    return { layout, mapping, batches: batches() }
  }

  #reportColumns({ types, warnings }: ReturnType<TableProfile['describe']>): void {
    const shown = [...types.slice(0, TYPES_SHOWN_MAX), ...(types.length > TYPES_SHOWN_MAX ? ['…'] : [])]
    if (types.length > 0) this.#notices.info('types', `columns: ${shown.join(', ')}`)
    for (const warning of warnings) this.#notices.warn(warning, warning)
  }

  #reportLayout(layout: CsvLayout, mapping: ColumnMapping): void {
    const { title, headerLine } = layout
    if (title !== null) {
      const start = quoteCell(title.cells.join(' ').trim())
      this.#notices.warn(
        'title',
        `the header is in line ${headerLine}, so the text above it is skipped: ${start}`,
      )
    }
    if (mapping.key === null && this.#encoders.key !== null)
      this.#notices.warn(
        'no key',
        'the topic has a schema for keys, but without --key-column the records get no key',
      )
  }
}

function failureOf(work: () => unknown): CliError | null {
  try {
    work()
    return null
  } catch (error) {
    if (error instanceof CliError) return error
    throw error
  }
}

/** Reads the start of the text. A live stream that has delivered a row is given only a limited time for more. */
async function readHead(
  blocks: AsyncIterable<Buffer>,
  isLive: boolean,
): Promise<{ head: Buffer; rest: AsyncIterable<Buffer> }> {
  const iterator = blocks[Symbol.asyncIterator]()
  const parts: Buffer[] = []
  const timeout = Promise.withResolvers<null>()
  let timer: NodeJS.Timeout | undefined
  let pending: Promise<IteratorResult<Buffer>> | null = null
  try {
    for (let bytes = 0; bytes < HEAD_BYTES;) {
      pending = iterator.next()
      const next = await Promise.race([pending, timeout.promise])
      if (next === null || next.done === true) break
      pending = null
      parts.push(next.value)
      bytes += next.value.length
      if (
        isLive &&
        timer === undefined &&
        /\S.*[\r\n]\s*\S/.test(Buffer.concat(parts).toString('utf8', 0, 65_536))
      )
        timer = setTimeout(() => timeout.resolve(null), HEAD_WAIT_MS)
    }
  } finally {
    clearTimeout(timer)
  }
  async function* rest(): AsyncGenerator<Buffer> {
    for (let next = await (pending ?? iterator.next()); next.done !== true; next = await iterator.next())
      yield next.value
  }
  return { head: Buffer.concat(parts), rest: rest() }
}
