/** Warns of the fields of a record that no producer reads, such as `header` for `headers`. It runs for every record. */
import { MESSAGE_MARK } from '@millrace/base'
import { type Warnings, warnOfUnknownOptions } from '@millrace/client'
import type { ProducerRecord } from './producer-record.ts'

const FIELDS = Object.keys({
  key: true,
  value: true,
  headers: true,
  partition: true,
  timestamp: true,
  retry: true,
} satisfies Record<keyof ProducerRecord<null, null>, true>)

/** The key under which a record with trace headers refers to the application's own record. */
export const GIVEN_RECORD: unique symbol = Symbol('given record')

/** Warns of a record's unknown fields, and of the fields that a copy of a message has lost. */
export function checkRecordFields(warnings: Warnings, topic: string, sent: object): void {
  const record = (sent as { [GIVEN_RECORD]?: object })[GIVEN_RECORD] ?? sent
  if ((record as { [MESSAGE_MARK]?: unknown })[MESSAGE_MARK] !== undefined) {
    // The missing fields are not restored, because `const { headers, ...rest } = message` makes the same copy, and is meant to drop them.
    const isCopy = Object.getPrototypeOf(record) === Object.prototype
    if (isCopy && !('key' in record && 'value' in record && 'headers' in record))
      warnings.warn(
        `copy:${topic}`,
        `a record for ${topic} is a copy such as { ...message }, which lacks the message's key, value and headers. Name them: { key: message.key, value, headers: message.headers }`,
      )
    return
  }
  // This loop allocates nothing, and the usual fields take only a comparison.
  for (const name in record) {
    if (name === 'value' || name === 'key' || FIELDS.includes(name)) continue
    // A record with an offset was read from a topic. It is sent on as it is, so its other fields are no mistake.
    if (!('offset' in Object(record))) warnOfUnknownOptions(warnings, 'a record', record, FIELDS)
    return
  }
}
