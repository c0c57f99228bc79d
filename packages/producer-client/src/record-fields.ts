/** Rejects the fields of a record that no producer reads, such as `header` for `headers`. It runs for every record. */
import { anything, findOptionProblem, MESSAGE_MARK, type OptionTable } from '@millrace/base'
import { ConfigError } from '@millrace/client'
import type { ProducerRecord } from './producer-record.ts'

/** The code that encodes a field checks its value. */
const RECORD_FIELDS = {
  key: anything(),
  value: anything(),
  headers: anything(),
  partition: anything(),
  timestamp: anything(),
  retry: anything(),
} satisfies OptionTable<ProducerRecord<null, null>>

const FIELDS = Object.keys(RECORD_FIELDS)

/** The key under which a record with trace headers refers to the application's own record. */
export const GIVEN_RECORD: unique symbol = Symbol('given record')

/** @throws ConfigError for an unknown field, and for a copy of a message that has lost its fields */
export function checkRecordFields(topic: string, sent: object): void {
  const record = (sent as { [GIVEN_RECORD]?: object })[GIVEN_RECORD] ?? sent
  // This loop allocates nothing, and the usual fields take only a comparison.
  for (const name in record) {
    if (name === 'value' || name === 'key' || FIELDS.includes(name)) continue
    // The other fields of a consumed message are its own business. It is sent on as it is.
    if (isMessage(record)) return
    checkOtherField(topic, record as Record<string, unknown>, name)
  }
}

function isMessage(record: object): boolean {
  return MESSAGE_MARK in Object(record) && Object.getPrototypeOf(record) !== Object.prototype
}

function checkOtherField(topic: string, record: Record<string, unknown>, name: string): void {
  if (record[MESSAGE_MARK] !== undefined && !('key' in record && 'value' in record && 'headers' in record))
    // The missing fields are not restored, because `const { headers, ...rest } = message` makes the same copy, and is meant to drop them.
    throw new ConfigError(
      `a record for ${topic} is a copy such as { ...message }, which lacks the message's key, value and headers. Name them: { key: message.key, value, headers: message.headers }`,
    )
  if (name === MESSAGE_MARK || record[name] === undefined || !Object.hasOwn(record, name)) return
  // A plain record that was read from a topic says where it was stored.
  if ((name === 'topic' || name === 'offset') && 'topic' in record && 'offset' in record) return
  const problem = findOptionProblem('a record', RECORD_FIELDS, { [name]: true })
  throw new ConfigError(
    record['value'] === undefined
      ? `${problem}. The data goes into value: send(topic, { value: data })`
      : problem!,
  )
}
