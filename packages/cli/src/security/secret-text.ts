import { decodeText, SAVE_AS_UTF8, TextEncodingError } from '@millrace/base'
import { usageError } from '../program/cli-error.ts'

/**
 * Decodes a password or a token, in UTF-8 or UTF-16.
 * @param source begins the error's message
 * @throws CliError, which never quotes the secret
 */
export function secretText(bytes: Uint8Array, source: string): string {
  try {
    const text = decodeText(bytes)
    // Zero bytes are valid UTF-8, but they come from UTF-16 without a byte order mark, or from a binary file.
    if (!text.includes('\0')) return text
  } catch (error) {
    // This error's message quotes the text.
    if (!(error instanceof TextEncodingError)) throw error
  }
  throw usageError(`${source} is not text in UTF-8 or UTF-16`, SAVE_AS_UTF8)
}
