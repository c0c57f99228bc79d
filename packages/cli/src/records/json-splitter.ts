/** Splits JSON text into its values as it arrives. Only one value is held at a time; the caller parses it. Pure. */
import { formatBytes } from '../terminal/units.ts'
import { CARRIAGE_RETURN, NEWLINE } from './line-reader.ts'
import { badLineError } from './record-line.ts'
import { countLineBreaks } from './text-blocks.ts'

export interface JsonValue {
  /** The line on which the value starts. */
  readonly line: number
  readonly text: Buffer
}

const [QUOTE, BACKSLASH, COMMA, COLON, SPACE] = [0x22, 0x5c, 0x2c, 0x3a, 0x20]
const [OPEN_BRACKET, CLOSE_BRACKET, OPEN_BRACE, CLOSE_BRACE] = [0x5b, 0x5d, 0x7b, 0x7d]
const BYTE_ORDER_MARK = Buffer.from('\ufeff')

/** Finds the end of one value. Invalid text ends early, so that a value that is cut off does not swallow those after it. */
export class JsonScanner {
  #depth = 0
  #isEscaped = false
  /** The last byte outside of strings that is not a space. */
  #previous = COMMA
  isInString = false

  /** @returns the index after the value; -1 if it continues after the chunk */
  findEnd(chunk: Buffer, start: number): number {
    for (let at = start; at < chunk.length; at++) {
      const byte = chunk[at]!
      if (this.isInString) {
        if (this.#isEscaped) this.#isEscaped = false
        else if (byte === BACKSLASH) this.#isEscaped = true
        else if (byte === QUOTE) this.isInString = false
        else if (byte === NEWLINE) return at
        continue
      }
      if (byte === QUOTE) this.isInString = true
      else if (byte === OPEN_BRACKET || byte === OPEN_BRACE) {
        if (this.#previous !== COMMA && this.#previous !== COLON && this.#previous !== OPEN_BRACKET)
          return at + 1
        this.#depth += 1
      } else if (this.#depth === 0) {
        if (this.#previous !== COMMA && (byte <= SPACE || byte === COMMA || byte === CLOSE_BRACKET)) return at
      } else if ((byte === CLOSE_BRACKET || byte === CLOSE_BRACE) && --this.#depth === 0) return at + 1
      if (byte > SPACE || this.#depth === 0) this.#previous = byte
    }
    return -1
  }
}

export class JsonSplitter {
  readonly #arrays: 'whole' | 'split' | 'required'
  readonly #valueBytesMax: number
  /** What may come next: any value, or in an array that is split, its first element, a further one, or a comma. */
  #expected: 'value' | 'first' | 'element' | 'comma' = 'value'
  #line = 1
  #previous = 0
  /** The value that has begun. */
  #open: { readonly scanner: JsonScanner; readonly parts: Buffer[]; bytes: number } | null = null

  /** @param arrays whether an outermost array is one value or gives its elements, and whether only arrays may be outermost */
  constructor(arrays: 'whole' | 'split' | 'required', valueBytesMax: number) {
    this.#arrays = arrays
    this.#valueBytesMax = valueBytesMax
  }

  /** @throws CliError after the values before the problem */
  *push(chunk: Buffer): Generator<JsonValue> {
    for (let at = 0; at < chunk.length;) {
      if (this.#open === null && !this.#startsValue(chunk[at]!)) {
        at += 1
        continue
      }
      const open = (this.#open ??= { scanner: new JsonScanner(), parts: [], bytes: 0 })
      const end = open.scanner.findEnd(chunk, at)
      open.parts.push(chunk.subarray(at, end < 0 ? chunk.length : end))
      open.bytes += open.parts.at(-1)!.length
      if (open.bytes > this.#valueBytesMax)
        throw badLineError(
          this.#line,
          `starts a value that does not end within ${formatBytes(this.#valueBytesMax)}`,
        )
      if (end < 0) return
      at = end
      yield this.#take(open.parts)
    }
  }

  /** @throws CliError */
  *end(): Generator<JsonValue> {
    if (this.#expected !== 'value')
      throw badLineError(
        this.#line,
        'is in an array that is not closed',
        'The input may be cut off, or a bracket may be missing.',
      )
    if (this.#open !== null) yield this.#take(this.#open.parts)
  }

  #take(parts: readonly Buffer[]): JsonValue {
    const value = { line: this.#line, text: parts.length === 1 ? parts[0]! : Buffer.concat(parts) }
    this.#open = null
    if (value.text.includes(NEWLINE) || value.text.includes(CARRIAGE_RETURN))
      this.#line += countLineBreaks(value.text.toString('latin1'))
    return value
  }

  #startsValue(byte: number): boolean {
    if (byte === CARRIAGE_RETURN || (byte === NEWLINE && this.#previous !== CARRIAGE_RETURN)) this.#line += 1
    this.#previous = byte
    const expected = this.#expected
    // Files that were joined with `cat` may each have a byte order mark.
    if (
      byte === SPACE ||
      (byte >= 0x09 && byte <= CARRIAGE_RETURN) ||
      (expected === 'value' && BYTE_ORDER_MARK.includes(byte))
    )
      return false
    if (expected === 'value' && byte === OPEN_BRACKET && this.#arrays !== 'whole') this.#expected = 'first'
    else if (expected === 'value' && this.#arrays === 'required') throw this.#notAnArrayError(byte)
    else if (byte === CLOSE_BRACKET && (expected === 'first' || expected === 'comma'))
      this.#expected = 'value'
    else if (byte === COMMA && expected === 'comma') this.#expected = 'element'
    else if (expected === 'comma') throw badLineError(this.#line, 'is not JSON: a comma is missing before it')
    else if (byte === COMMA || byte === CLOSE_BRACKET)
      throw badLineError(this.#line, 'is not JSON: there is a comma or a bracket too many', 'Remove it.')
    else {
      if (expected !== 'value') this.#expected = 'comma'
      return true
    }
    return false
  }

  #notAnArrayError(byte: number): Error {
    return badLineError(
      this.#line,
      `has ${JSON.stringify(String.fromCharCode(byte))} outside of a JSON array`,
      byte === OPEN_BRACE
        ? 'To store each object whole, use --json-values instead. For an array inside an object, use `jq .NAME FILE`.'
        : 'Remove what stands around the array, such as a comment or a code fence.',
    )
  }
}
