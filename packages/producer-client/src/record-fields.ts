/** Warns of the fields of a record that no producer reads, such as `header` for `headers`. It runs for every record. */
import { type Warnings, warnOfUnknownOptions } from '@millrace/client'
import type { ProducerRecord } from './producer-record.ts'

const FIELDS = Object.keys({
  key: true,
  value: true,
  headers: true,
  partition: true,
  timestamp: true,
  retry: true,
  // A consumed message, or a copy of it, is a valid record too.
  topic: true,
  offset: true,
  raw: true,
  signal: true,
} satisfies Record<keyof ProducerRecord<null, null> | 'topic' | 'offset' | 'raw' | 'signal', true>)

export function warnOfUnknownFields(warnings: Warnings, record: object): void {
  // This loop allocates nothing, and the usual fields take only a comparison.
  for (const name in record) {
    if (name !== 'value' && name !== 'key' && !FIELDS.includes(name))
      return warnOfUnknownOptions(warnings, 'a record', record, FIELDS)
  }
}
