/** Reads a dead letter's new value from a file, handling the encodings and line endings of editors and shells. */
import { isUtf8 } from 'node:buffer'
import { readFile } from 'node:fs/promises'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { messageOf } from '@millrace/base'
import { withoutUtf8Mark } from '@millrace/credentials'
import { CliError, usageError } from '../program/cli-error.ts'
import { AUTO, BINARY, REPLACEMENT_CHARACTER, transcodeToUtf8 } from '../records/text-stream.ts'

/** Strips a text file's byte order mark, and its final newline unless `old` also ends with one. @throws CliError */
export async function readValueFile(path: string, encoding: string, old: Buffer | null): Promise<Buffer> {
  const bytes = await readFile(path).catch((error: unknown) => {
    throw new CliError('FILE', `${path} can't be read: ${messageOf(error)}`)
  })
  if (encoding === BINARY) return bytes
  if (encoding === AUTO && old !== null && (!isUtf8(old) || old.some((byte) => byte < 0x09)))
    throw usageError(
      "the dead letter's value is binary",
      'Add --encoding binary for raw bytes, or --encoding utf-8 for text.',
    )
  let isConverted = false
  const text = await buffer(transcodeToUtf8(Readable.from([bytes]), encoding, () => (isConverted = true)))
  if (!isUtf8(text) || (isConverted && text.includes(REPLACEMENT_CHARACTER)))
    throw new CliError(
      'INVALID_FILE',
      `${path} is not valid text`,
      'Name its --encoding, such as windows-1252, or binary.',
    )
  const whole = withoutUtf8Mark(text).toString()
  const value = old?.at(-1) === 0x0a ? whole : whole.replace(/\r?\n$/, '')
  if (value === '')
    throw new CliError('INVALID_FILE', `${path} is empty`, "For an empty value, give --value ''.")
  return Buffer.from(value)
}
