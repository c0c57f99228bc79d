/**
 * The input of `produce`: a file or standard input as records. A file is checked to its end before its first record is sent, so
 * nothing is stored if any line is bad. A stream is sent as it arrives.
 */
import { isUtf8 } from 'node:buffer'
import { createReadStream, fstatSync, statSync } from 'node:fs'
import type { Readable } from 'node:stream'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'
import { withoutUtf8Mark } from '@millrace/credentials'
import type { CsvOptions } from '../csv/csv-options.ts'
import type { CsvReader } from '../csv/csv-reader.ts'
import { CliError } from '../program/cli-error.ts'
import { createElementParser } from './array-element.ts'
import { InputFile, openInput } from './input-file.ts'
import { requireOneValue, requireText } from './input-format.ts'
import { JsonSplitter, type JsonValue } from './json-splitter.ts'
import { CARRIAGE_RETURN, readLineBatches, NEWLINE } from './line-reader.ts'
import { createNotices, type Notices } from './notices.ts'
import { NO_ENCODERS, schemaNameOf } from './record-encoding.ts'
import {
  badLineError,
  checkRecordSize,
  type LineParser,
  createLineParser,
  type LineRecord,
  invalidUtf8Error,
  RECORD_BYTES_MAX,
} from './record-line.ts'
import { type RecoderOptions, RecordRecoder } from './record-recoder.ts'
import { firstLines, readTextBlocks } from './text-blocks.ts'
import { AUTO, BINARY, REPLACEMENT_CHARACTER, transcodeToUtf8 } from './text-stream.ts'

export interface InputOptions extends CsvOptions {
  readonly file?: string
  readonly keySeparator?: string
  readonly json?: true
  readonly jsonArray?: true
  readonly jsonValues?: true
  readonly lines?: true
  readonly csv?: true
  readonly headers?: ReadonlyMap<string, string>
  readonly partition?: number
  readonly encoding?: string
}

/** The limit on an input line, well above any record that a broker accepts by default. */
const LINE_BYTES_MAX = 128 * 1024 * 1024
const LONG_INPUT_BYTES = 16 * 1024 * 1024
const YOUNG_GENERATION_BYTES = 24 * 1024 * 1024

type Batch = Iterable<LineRecord | Promise<LineRecord>>

/** The state of one pass over the input. */
interface ReadState {
  lineNumber: number
  /** The encoding that the text was converted from; null if it is read as UTF-8. */
  convertedFrom: string | null
}

export class RecordInput {
  readonly #options: InputOptions
  readonly #notices: Notices
  #file: InputFile | null = null
  #encoders = NO_ENCODERS
  #parse: LineParser
  #csv: CsvReader | null = null
  readonly #encoding: string
  #stream: Readable | null = null
  #newline = NEWLINE
  #isValidatingFile = false
  /** Size of the input that has become records so far. For CSV, the size of those records. */
  bytes = 0
  /** Called with the part of the input that the current pass has read, if its size is known. */
  onProgress: (fraction: number) => void = () => {}

  constructor(options: InputOptions, info: (text: string) => void, warn = info) {
    this.#options = options
    this.#notices = createNotices(info, warn)
    this.#encoding = options.encoding ?? AUTO
    this.#parse = this.#createParser()
  }

  setSchemas(schemas: Omit<RecoderOptions, 'notices'>): void {
    this.#encoders = schemas.encoders
    this.#parse = this.#createParser(new RecordRecoder({ ...schemas, notices: this.#notices }))
    for (const part of ['key', 'value'] as const) {
      const encoder = this.#encoders[part]
      if (encoder !== null)
        this.#notices.info(`${part} schema`, `the schema for ${part}s is ${schemaNameOf(encoder)}`)
    }
  }

  #createParser(recoder?: RecordRecoder): LineParser {
    const {
      keySeparator = null,
      json = false,
      null: nullText = null,
      jsonArray,
      jsonValues,
      keyColumn = [],
    } = this.#options
    if ((jsonArray ?? jsonValues) === true && !json) return createElementParser(keyColumn, this.#encoders)
    return createLineParser({
      encoders: this.#encoders,
      ...(recoder === undefined ? {} : { recoder }),
      keySeparator,
      json,
      nullText,
      onUnencoded: (part, lineNumber) =>
        this.#notices.warn(
          `plain ${part}`,
          `line ${lineNumber}: a ${part} that consume printed is copied without the topic's schema; --subject encodes it`,
        ),
    })
  }

  /** Checks every line of a file. Does nothing for input that can be read only once. @throws CliError */
  async validateFile(signal: AbortSignal): Promise<void> {
    const { file, csv } = this.#options
    if (file === undefined || !canBeReadTwice(file)) return
    this.#isValidatingFile = true
    try {
      if (csv === true) {
        await (await this.#loadCsvReader()).check(() => this.#readBlocks(signal))
      } else {
        if (await hasCrLineEndings(file)) this.#newline = CARRIAGE_RETURN
        // Parsing is lazy, so iterate over each batch to check its lines.
        for await (const batch of this.#readBatches(signal))
          for (const record of batch) if (record instanceof Promise) await record
      }
    } catch (failure) {
      const error = toInputError(failure, file, 0)
      if (!(error instanceof CliError) || error.code !== 'BAD_LINE') throw error
      throw new CliError(error.code, `${file}: ${error.message}; nothing was stored`, error.hint)
    } finally {
      this.close()
    }
    this.#isValidatingFile = false
    this.bytes = 0
  }

  async *records(): AsyncGenerator<LineRecord> {
    const { headers, partition, csv } = this.#options
    const shared = partition === undefined ? {} : { partition }
    const commonHeaders = [...(headers ?? [])]
    for await (const batch of this.#readBatches()) {
      for (const parsed of batch) {
        const record = parsed instanceof Promise ? await parsed : parsed
        if (csv === true)
          this.bytes += Buffer.byteLength(record.key ?? '') + Buffer.byteLength(record.value ?? '')
        yield { ...record, headers: [...(record.headers ?? []), ...commonHeaders], ...shared }
      }
    }
  }

  /** Stops reading, because an open input would keep the process alive. */
  close(): void {
    this.#stream?.destroy()
  }

  async #loadCsvReader(): Promise<CsvReader> {
    const { CsvReader } = await import('../csv/csv-reader.ts')
    return (this.#csv ??= new CsvReader(this.#options, this.#encoders, this.#notices))
  }

  async *#readBatches(signal?: AbortSignal): AsyncGenerator<Batch> {
    const { file, csv, json, jsonArray, jsonValues } = this.#options
    const pass: ReadState = { lineNumber: 0, convertedFrom: null }
    try {
      if (csv === true) {
        const isLive = file === undefined || !canBeReadTwice(file)
        return yield* (await this.#loadCsvReader()).read(this.#readBlocks(signal), isLive)
      }
      const text = this.#readText(pass, signal)
      if ((json ?? jsonArray ?? jsonValues) === true) {
        const arrays = jsonArray === true ? 'required' : json === true ? 'split' : 'whole'
        const splitter = new JsonSplitter(arrays, LINE_BYTES_MAX)
        for await (const chunk of text) yield this.#parseValues(splitter.push(chunk), pass)
        return yield this.#parseValues(splitter.end(), pass)
      }
      for await (const group of readLineBatches(text, LINE_BYTES_MAX, this.#newline))
        yield this.#parseLines(group, pass)
    } catch (error) {
      throw toInputError(error, file, pass.lineNumber)
    }
  }

  #readBlocks(signal: AbortSignal | undefined): AsyncIterable<Buffer> {
    const pass: ReadState = { lineNumber: 0, convertedFrom: null }
    return readTextBlocks(this.#readText(pass, signal), RECORD_BYTES_MAX, (block, lineNumber) =>
      this.#normalizeLines(block, { ...pass, lineNumber }),
    )
  }

  #readText(pass: ReadState, signal: AbortSignal | undefined): AsyncGenerator<Buffer> {
    return transcodeToUtf8(
      this.#readBytes(signal),
      this.#encoding,
      (encoding) => (pass.convertedFrom = encoding),
    )
  }

  async *#readBytes(signal: AbortSignal | undefined): AsyncGenerator<Buffer> {
    const { file } = this.#options
    const stats = file === undefined ? fstatSync(0) : statSync(file)
    this.#stream = file === undefined ? process.stdin : openInput(file, stats)
    // The kernel's files have no size, and differ with each read.
    if (this.#isValidatingFile && file !== undefined && stats.size > 0)
      this.#file ??= new InputFile(file, stats.size)
    const chunks: AsyncIterable<Buffer> = this.#file?.verify(this.#stream, stats.size) ?? this.#stream
    let bytes = 0
    for await (const chunk of chunks) {
      signal?.throwIfAborted()
      if (bytes === 0 && this.#encoding !== BINARY && this.#needsText()) requireText(chunk)
      if (bytes >= LONG_INPUT_BYTES) limitYoungGeneration()
      bytes += chunk.length
      if (stats.isFile() && stats.size > 0) this.onProgress(bytes / stats.size)
      yield chunk
    }
  }

  *#parseValues(values: Iterable<JsonValue>, pass: ReadState): Batch {
    for (const { line, text } of values) {
      pass.lineNumber = line
      const record = this.#parseRecord(this.#normalizeLines(text, pass), line)
      if (record !== null) yield record
    }
  }

  *#parseLines(group: readonly Buffer[], pass: ReadState): Batch {
    const { lines, keySeparator } = this.#options
    const isPlain = lines === undefined && keySeparator === undefined && this.#encoding !== BINARY
    const isChecked = this.#file !== null && !this.#isValidatingFile
    for (const bytes of group) {
      pass.lineNumber += 1
      const line = this.#encoding === BINARY ? bytes : this.#normalizeLine(bytes, pass)
      if (isPlain && !isChecked) requireOneValue(line, pass.lineNumber, this.#encoders.value !== null)
      const record = this.#parseRecord(line, pass.lineNumber)
      if (record !== null) yield record
    }
  }

  #parseRecord(text: Buffer, lineNumber: number): ReturnType<LineParser> {
    const record = this.#parse(text, lineNumber)
    if (record === null) return null
    this.bytes += text.length
    return record instanceof Promise
      ? record.then((ready) => checkRecordSize(ready, lineNumber))
      : checkRecordSize(record, lineNumber)
  }

  /** Like `normalizeLine` for several lines. A byte order mark after the first line stays, because it may be in a cell. */
  #normalizeLines(text: Buffer, pass: ReadState): Buffer {
    if (!isUtf8(text) || (pass.convertedFrom !== null && text.includes(REPLACEMENT_CHARACTER))) {
      // One of the lines throws, with its number.
      for (let [rest, lineNumber] = [text, pass.lineNumber]; rest.length > 0; lineNumber++) {
        const line = firstLines(rest, 1)
        this.#normalizeLine(line, { ...pass, lineNumber })
        rest = rest.subarray(line.length)
      }
    }
    return pass.lineNumber === 1 ? withoutUtf8Mark(text) : text
  }

  /** Strips the byte order mark from every line, because concatenated files have it in the middle too. */
  #normalizeLine(line: Buffer, { lineNumber, convertedFrom }: ReadState): Buffer {
    if (convertedFrom !== null && line.includes(REPLACEMENT_CHARACTER)) {
      throw badLineError(lineNumber, `has bytes that are not valid in ${convertedFrom}`)
    }
    if (isUtf8(line)) return withoutUtf8Mark(line)
    const problem = invalidUtf8Error(line, lineNumber)
    if (this.#needsText()) throw problem
    this.#notices.info('bytes', `${problem.message}; its bytes are stored as they are`)
    return line
  }

  /** False for plain lines from a stream, because programs may pipe binary data on purpose. */
  #needsText(): boolean {
    const { json, jsonArray, jsonValues, csv } = this.#options
    const hasFormat = (json ?? jsonArray ?? jsonValues ?? csv) === true
    return this.#isValidatingFile || this.#encoding !== AUTO || hasFormat
  }
}

let isYoungGenerationLimited = false

/**
 * V8 doubles its young generation as long as a process keeps allocating, to 128 MiB, although little data is alive here. It also
 * shrinks it during a pause, and must then be allowed to grow again.
 */
function limitYoungGeneration(): void {
  const size = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')?.space_size ?? 0
  const isLarge = size >= YOUNG_GENERATION_BYTES
  if (isLarge !== isYoungGenerationLimited)
    setFlagsFromString(`--semi-space-growth-factor=${isLarge ? 1 : 2}`)
  isYoungGenerationLimited = isLarge
}

/** False for a pipe. True for a missing file or a directory, so that reading it reports the error. */
function canBeReadTwice(path: string): boolean {
  const stats = statSync(path, { throwIfNoEntry: false })
  return stats === undefined || stats.isFile() || stats.isDirectory()
}

/** Whether lines end with a carriage return alone, as on old Macs. */
async function hasCrLineEndings(path: string): Promise<boolean> {
  let hasReturns = false
  for await (const chunk of createReadStream(path) as AsyncIterable<Buffer>) {
    if (chunk.includes(NEWLINE)) return false
    hasReturns ||= chunk.includes(CARRIAGE_RETURN)
  }
  return hasReturns
}

function toInputError(error: unknown, file: string | undefined, lineNumber: number): unknown {
  if (error instanceof RangeError) return new CliError('BAD_LINE', `line ${lineNumber + 1}: ${error.message}`)
  const { code } = error as NodeJS.ErrnoException
  if (code === 'ENOENT') return new CliError('NO_SUCH_FILE', `${file} does not exist`)
  if (code === 'EISDIR') return new CliError('NOT_A_FILE', `${file} is a directory`)
  if (code === 'EACCES') return new CliError('NOT_READABLE', `${file} may not be read by this user`)
  return error
}
