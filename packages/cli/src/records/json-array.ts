/** Splits a JSON array into its elements as it arrives. Only one element is held at a time; the caller parses it. Pure. */
import { formatBytes } from '../terminal/units.ts'
import { CARRIAGE_RETURN, NEWLINE } from './line-reader.ts'
import { badLineError, RECORD_BYTES_MAX } from './record-line.ts'

export interface ArrayElement {
  /** The line on which the element starts. */
  readonly line: number
  readonly text: Buffer
}

const [QUOTE, BACKSLASH, COMMA, SPACE, OPEN_BRACKET, CLOSE_BRACKET, OPEN_BRACE, CLOSE_BRACE] =
  Buffer.from('"\\, []{}')
const BYTE_ORDER_MARK = Buffer.from('\ufeff')
/** Indentation and base64 make an element larger than its record. */
const ELEMENT_BYTES_MAX = 2 * RECORD_BYTES_MAX

export class JsonArraySplitter {
  #state: 'before' | 'first' | 'next' | 'element' | 'after' = 'before'
  #line = 1
  #previous = 0
  #elementLine = 0
  #depth = 0
  #isInString = false
  #isEscaped = false
  #parts: Buffer[] = []
  #partBytes = 0;

  /** @throws CliError after the elements before the problem */
  *push(chunk: Buffer): Generator<ArrayElement> {
    let start = 0
    for (let at = 0; at < chunk.length; at++) {
      const byte = chunk[at]!
      if (byte === CARRIAGE_RETURN || (byte === NEWLINE && this.#previous !== CARRIAGE_RETURN)) {
        if (this.#isInString) throw badLineError(this.#line, 'is not JSON: a string is not closed')
        this.#line += 1
      }
      this.#previous = byte
      if (this.#state !== 'element') {
        if (!this.#startsElement(byte)) continue
        start = at
      }
      if (!this.#endsElement(byte)) continue
      const text = Buffer.concat([...this.#parts, chunk.subarray(start, at)])
      this.#parts = []
      this.#partBytes = 0
      this.#state = byte === COMMA ? 'next' : 'after'
      yield { line: this.#elementLine, text }
    }
    if (this.#state !== 'element') return
    this.#parts.push(chunk.subarray(start))
    this.#partBytes += chunk.length - start
    if (this.#partBytes > ELEMENT_BYTES_MAX)
      throw badLineError(
        this.#elementLine,
        `starts an element that does not end within ${formatBytes(ELEMENT_BYTES_MAX)}`,
      )
  }

  /** @throws CliError */
  end(): void {
    if (this.#state === 'after' || this.#state === 'before') return
    const line = this.#state === 'element' ? this.#elementLine : this.#line
    throw badLineError(
      line,
      'is in an array that is not closed',
      'The input may be cut off, or a bracket may be missing.',
    )
  }

  #startsElement(byte: number): boolean {
    if (byte === SPACE || byte === 0x09 || byte === NEWLINE || byte === CARRIAGE_RETURN) return false
    if (this.#state === 'after')
      throw badLineError(this.#line, 'has text after the end of the array', 'Give one array at a time.')
    if (this.#state === 'before') {
      if (byte === OPEN_BRACKET) this.#state = 'first'
      else if (!BYTE_ORDER_MARK.includes(byte)) throw this.#notAnArrayError(byte)
      return false
    }
    if (byte === CLOSE_BRACKET && this.#state === 'first') {
      this.#state = 'after'
      return false
    }
    if (byte === CLOSE_BRACKET || byte === COMMA)
      throw badLineError(this.#line, 'is not JSON: the array has a comma too many', 'Remove the comma.')
    this.#state = 'element'
    this.#elementLine = this.#line
    return true
  }

  #endsElement(byte: number): boolean {
    if (this.#isInString) {
      this.#isInString = this.#isEscaped || byte !== QUOTE
      this.#isEscaped = !this.#isEscaped && byte === BACKSLASH
    } else if (byte === QUOTE) this.#isInString = true
    else if (byte === OPEN_BRACKET || byte === OPEN_BRACE) this.#depth += 1
    else if (this.#depth === 0) return byte === COMMA || byte === CLOSE_BRACKET
    else if (byte === CLOSE_BRACKET || byte === CLOSE_BRACE) this.#depth -= 1
    return false
  }

  #notAnArrayError(byte: number): Error {
    return badLineError(
      this.#line,
      `starts with ${JSON.stringify(String.fromCharCode(byte))}, not with the "[" of a JSON array`,
      byte === OPEN_BRACE
        ? 'For one object per line, leave --json-array out. For an array inside an object, use `jq .NAME FILE`.'
        : 'Remove what stands before the array, such as a comment or a code fence.',
    )
  }
}
