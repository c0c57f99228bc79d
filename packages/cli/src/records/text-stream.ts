/** Converts a text stream to UTF-8. The encoding is given by the caller, or detected from the first bytes. */
import { TextDecoder } from 'node:util'
import { textEncodingOf } from '@millrace/credentials'
import { InvalidArgumentError } from 'commander'
import { CliError } from '../program/cli-error.ts'

/** Special values of `--encoding`. All others are WHATWG names, such as `windows-1252` and `shift_jis`. */
export const AUTO = 'auto'
/** With `--encoding binary`, the input is not converted. */
export const BINARY = 'binary'

export function parseEncoding(text: string): string {
  if (text === AUTO || text === BINARY) return text
  try {
    return new TextDecoder(text).encoding
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
    throw new InvalidArgumentError('Give auto, binary, or an encoding such as utf-8, utf-16le, windows-1252.')
  }
}

const DETECTION_BYTES = 4

export const REPLACEMENT_CHARACTER = '\ufffd'

/**
 * @param encoding with `auto`, UTF-16 is detected by its first bytes, and any other input is left unchanged
 * @param onConverted called with the encoding before the first chunk, unless it is UTF-8
 */
export async function* transcodeToUtf8(
  stream: AsyncIterable<Buffer>,
  encoding: string,
  onConverted: (encoding: string) => void,
): AsyncGenerator<Buffer> {
  let head: Buffer | null = Buffer.alloc(0)
  let decoder: TextDecoder | null = null
  const initDecoder = (bytes: Buffer): void => {
    decoder = decoderFor(encoding === AUTO ? textEncodingOf(bytes) : encoding)
    if (decoder !== null) onConverted(decoder.encoding)
  }
  const transcodeChunk = (bytes: Buffer): Buffer =>
    decoder === null ? bytes : Buffer.from(decoder.decode(bytes, { stream: true }))
  for await (const chunk of stream) {
    let bytes = chunk
    if (head !== null) {
      bytes = Buffer.concat([head, chunk])
      head = bytes
      // Wait for enough bytes to detect the encoding, unless a short line of interactive input is already complete.
      if (bytes.length < DETECTION_BYTES && bytes.at(-1) !== 0x0a) continue
      initDecoder(bytes)
      head = null
    }
    yield transcodeChunk(bytes)
  }
  if (head !== null) {
    initDecoder(head)
    yield transcodeChunk(head)
  }
  if (decoder !== null) yield Buffer.from((decoder as TextDecoder).decode())
}

function decoderFor(encoding: string): TextDecoder | null {
  if (encoding === 'utf-8' || encoding === BINARY) return null
  if (encoding === 'utf-32') {
    throw new CliError('BAD_ENCODING', 'the input is UTF-32', 'Convert it: `iconv -f UTF-32 -t UTF-8 FILE`.')
  }
  return new TextDecoder(encoding)
}
