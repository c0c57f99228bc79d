/** Applies an application's edit to a dead letter. Pure. */
import { isUint8Array } from 'node:util/types'
import { ConfigError } from '@millrace/client'
import type { MessageHeader } from '@millrace/reader'
import { ID_HEADER, messageId } from '../message-id.ts'
import type { RecordCopy } from './copy-writer.ts'
import type { DeadLetter, LetterEdit } from './dead-letter-types.ts'
import { failureHeaders } from './failure-headers.ts'

const EDITABLE_FIELDS = ['key', 'value', 'headers']
const EXAMPLE = "edit: (letter) => ({ value: '…' })"

/** Appends the id and the failure headers, so that an edit can't change the message's identity. @throws ConfigError, or what `edit` throws */
export function applyEdit(
  deadLetter: DeadLetter,
  edit: (deadLetter: DeadLetter) => LetterEdit,
): Omit<RecordCopy, 'partition'> {
  const changes = edit(deadLetter)
  if (Object.prototype.toString.call(changes) !== '[object Object]')
    throw new ConfigError(`edit must not be async, and must return the fields to change, such as ${EXAMPLE}`)
  const unknown = Object.keys(changes).find((name) => !EDITABLE_FIELDS.includes(name))
  if (unknown !== undefined)
    throw new ConfigError(
      `edit can't change ${unknown}: return only key, value or headers, such as ${EXAMPLE}`,
    )
  const { key = deadLetter.key, value = deadLetter.value, headers = deadLetter.originalHeaders } = changes
  const { failure, originalHeaders } = deadLetter
  const timestamp = failure.timestamp ?? deadLetter.timestamp
  const id = messageId({ ...failure.origin, timestamp, raw: deadLetter, headers: originalHeaders })
  const own = encodeHeaders(headers).filter((header) => header.key !== ID_HEADER)
  return {
    key: encodeField('key', key),
    value: encodeField('value', value),
    headers: [...own, { key: ID_HEADER, value: Buffer.from(id) }, ...failureHeaders(failure)],
  }
}

function encodeHeaders(headers: NonNullable<LetterEdit['headers']>): MessageHeader[] {
  const isList: boolean = Array.isArray(headers)
  if (!isList || headers.some((header) => typeof header?.key !== 'string'))
    throw new ConfigError(
      "edited headers must be a list of { key, value }, like the dead letter's originalHeaders",
    )
  return headers.map(({ key, value }) => ({ key, value: encodeField(`header ${key}`, value) }))
}

/** Bytes are copied, because the application may use its buffer again for the next dead letter. */
function encodeField(what: string, field: unknown): Buffer | null {
  if (field === null) return null
  if (typeof field === 'string') return Buffer.from(field)
  if (isUint8Array(field)) return Buffer.from(field)
  throw new ConfigError(
    `the edited ${what} must be text, bytes or null: encode it, such as with JSON.stringify`,
  )
}
