/** Cuts text into blocks of whole lines, for formats whose records can span lines. A line ends with `\r\n`, `\n` or `\r`. */
import { CARRIAGE_RETURN, NEWLINE } from './line-reader.ts'
import { badLineError } from './record-line.ts'

/**
 * @param normalize checks the encoding of text that starts at the given line, and strips its byte order mark
 * @throws CliError if a line exceeds `lineBytesMax`, so that input without newlines can't exhaust memory
 */
export async function* readTextBlocks(
  stream: AsyncIterable<Buffer>,
  lineBytesMax: number,
  normalize: (text: Buffer, lineNumber: number) => Buffer,
): AsyncGenerator<Buffer> {
  let rest: Buffer[] = []
  let restBytes = 0
  let lineNumber = 1
  for await (const chunk of stream) {
    // A carriage return at the very end may be the first half of a line break.
    const end = Math.max(chunk.lastIndexOf(NEWLINE), chunk.subarray(0, -1).lastIndexOf(CARRIAGE_RETURN)) + 1
    if (end > 0) {
      const block = Buffer.concat([...rest, chunk.subarray(0, end)])
      yield normalize(block, lineNumber)
      lineNumber += countLineBreaks(block.toString('latin1'))
      rest = []
      restBytes = 0
    }
    rest.push(chunk.subarray(end))
    restBytes += chunk.length - end
    if (restBytes > lineBytesMax) throw badLineError(lineNumber, `is longer than ${lineBytesMax} bytes`)
  }
  if (restBytes > 0) yield normalize(Buffer.concat(rest), lineNumber)
}

export function countLineBreaks(text: string): number {
  let count = 0
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) count += 1
  for (let at = text.indexOf('\r'); at >= 0; at = text.indexOf('\r', at + 1))
    if (text[at + 1] !== '\n') count += 1
  return count
}

/** Returns the text after its first `count` lines. */
export function skipLines(text: Buffer, count: number): Buffer {
  let at = 0
  for (let left = count; left > 0 && at < text.length; at++)
    if (text[at] === NEWLINE || (text[at] === CARRIAGE_RETURN && text[at + 1] !== NEWLINE)) left -= 1
  return text.subarray(at)
}

export function firstLines(text: Buffer, count: number): Buffer {
  return text.subarray(0, text.length - skipLines(text, count).length)
}
