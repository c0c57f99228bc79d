/** Warns of the fields of a record that no producer reads, such as `header` for `headers`. It runs for every record. */
import { ORIGINAL_MESSAGE } from '@millrace/base'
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

export function warnOfUnknownFields(warnings: Warnings, record: object): void {
  // This loop allocates nothing, and the usual fields take only a comparison.
  for (const name in record) {
    if (name === 'value' || name === 'key' || FIELDS.includes(name)) continue
    // Such a record was read from a topic, or copied from one that was. It is sent on as it is, so its other fields are no mistake.
    if (!('offset' in record || ORIGINAL_MESSAGE in record))
      warnOfUnknownOptions(warnings, 'a record', record, FIELDS)
    return
  }
}
