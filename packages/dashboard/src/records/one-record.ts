/** Reads single records, whole and however large. */
import { HttpError } from '@millrace/base/node/http-routes'
import type { Consumer } from '@millrace/consumer-client'
import type { RequestFields } from '../http/request-fields.ts'
import type { RecordPlace } from '../shared/action-view.ts'
import type { RawRecord } from './record-fields.ts'

const TIMEOUT_MS = 10_000

export function parseRecordPlace(fields: RequestFields): RecordPlace {
  return {
    topic: fields.text('topic'),
    partition: fields.integer('partition'),
    offset: fields.integer('offset'),
  }
}

/** @throws HttpError if that offset no longer has a record */
export async function readRecord(consumer: Consumer, place: RecordPlace): Promise<RawRecord> {
  const { topic, partition, offset } = place
  const record = await firstRecord(consumer, place, offset + 1)
  if (record?.offset === offset) return record
  throw new HttpError(404, `${topic}-${partition} has no record at offset ${offset} any more`)
}

/** The first record from this offset on. Compaction and transactions leave offsets without one. */
export async function firstRecord(
  consumer: Consumer,
  { topic, partition, offset }: RecordPlace,
  endOffset: number,
): Promise<RawRecord | null> {
  const place = { topic, partition, from: { offset }, until: { offset: endOffset } }
  await using reader = consumer.assign([place], {
    missingTopic: 'error',
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
  for await (const message of reader) return message
  return null
}
