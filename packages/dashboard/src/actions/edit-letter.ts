/** Redrives one dead letter to its group, with the user's changes. A field without a change is taken from the stored letter. */
import type { DeadLetter, LetterEdit } from '@millrace/consumer-client'
import { HttpError, RequestFields } from '@millrace/http'
import { RECORD_BYTES_MAX } from '../clients.ts'
import { fieldBytes, isField, isHeader } from '../records/record-fields.ts'
import type { EditRequest, LetterChanges } from '../shared/letter-view.ts'
import { nameIn } from '../shared/plain-text.ts'
import type { Action } from './action.ts'
import { parsePlace, REDRIVE_TIMEOUT_MS } from './letter-actions.ts'

export const editLetter: Action<EditRequest> = {
  // Base64 makes a record a third larger, and JSON adds some more.
  bodyBytesMax: 2 * RECORD_BYTES_MAX,
  parse(body) {
    const fields = new RequestFields(body)
    return {
      group: fields.text('group'),
      at: parsePlace(fields.object('at')),
      timestamp: fields.integer('timestamp', -1),
      changes: parseChanges((body as { readonly changes?: unknown }).changes),
    }
  },
  async run({ consumer }, { group, at, timestamp, changes }) {
    const edit = (letter: DeadLetter): LetterEdit => {
      if (letter.timestamp === timestamp) return editOf(changes)
      throw new HttpError(409, 'nothing was sent, because another letter has taken this place')
    }
    const { sent } = await consumer
      .deadLetters({ group })
      .redrive({ at, edit, timeoutMs: REDRIVE_TIMEOUT_MS })
    if (sent === 0)
      throw new HttpError(
        409,
        'nothing was sent, because the letter was redriven or discarded in the meantime',
      )
    // This text goes to the log, so it names the fields but not their content.
    const edited = Object.keys(changes).join(', ')
    return `Redrove dead letter ${at.partition}:${at.offset} of group ${nameIn(group)} with edited ${edited}`
  },
}

function parseChanges(changes: unknown): LetterChanges {
  const entries = typeof changes === 'object' && changes !== null ? Object.entries(changes) : []
  if (entries.length > 0 && entries.every(isChange)) return changes as LetterChanges
  throw new HttpError(400, 'changes must have a key, a value or headers, as well-formed text, base64 or null')
}

function isChange([name, field]: readonly [string, unknown]): boolean {
  if (name === 'headers') return Array.isArray(field) && field.every(isHeader)
  return (name === 'key' || name === 'value') && isField(field)
}

function editOf({ key, value, headers }: LetterChanges): LetterEdit {
  return {
    key: key === undefined ? undefined : fieldBytes(key),
    value: value === undefined ? undefined : fieldBytes(value),
    headers: headers?.map((header) => ({ key: header.key, value: fieldBytes(header.value) })),
  }
}
