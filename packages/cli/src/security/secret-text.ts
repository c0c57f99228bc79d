import { decodeText, SAVE_AS_UTF8, TextEncodingError } from '@millrace/credentials'
import { usageError } from '../program/cli-error.ts'

/** Decodes a UTF-8 or UTF-16 password or token. @throws CliError that names `source` but never quotes the secret */
export function decodeSecret(bytes: Uint8Array, source: string): string {
  try {
    const text = decodeText(bytes)
    // Reject NUL bytes: although valid UTF-8, they indicate a binary file or UTF-16 without a byte order mark.
    if (!text.includes('\0')) return text
  } catch (error) {
    // Don't rethrow a TextEncodingError, because its message quotes the secret.
    if (!(error instanceof TextEncodingError)) throw error
  }
  throw usageError(`${source} is not text in UTF-8 or UTF-16`, SAVE_AS_UTF8)
}
