/** Reads a single record in full, whatever its size. */
import type { Admin, IsolationLevel } from '@millrace/client'
import type { Consumer } from '@millrace/consumer-client'
import { HttpError, type RequestFields } from '@millrace/http'
import type { RawRecord } from '@millrace/operations/search'
import type { RecordLocation } from '../shared/action-view.ts'

const TIMEOUT_MS = 10_000

export function parseRecordLocation(fields: RequestFields): RecordLocation {
  return {
    topic: fields.text('topic'),
    partition: fields.integer('partition'),
    offset: fields.integer('offset'),
  }
}

/** @throws HttpError if the offset holds no record that is visible to a `read_committed` consumer */
export async function readRecord(
  { admin, consumer }: { readonly admin: Admin; readonly consumer: Consumer },
  location: RecordLocation,
): Promise<RawRecord> {
  const { topic, partition, offset } = location
  const endAt = async (isolationLevel: IsolationLevel) => {
    const query = { topic, partition, at: 'latest', skippedFrom: [offset] } as const
    return (await admin.listOffsets([query], { timeoutMs: TIMEOUT_MS, isolationLevel }))[0]!
  }
  const where = `offset ${offset} of ${topic}-${partition}`
  const { offset: stableOffset, skipped } = await endAt('read_committed')
  // Fail early at or beyond the last stable offset, where a consumer would block until its timeout.
  if (offset >= stableOffset) {
    if (offset >= (await endAt('read_uncommitted')).offset)
      throw new HttpError(404, `${where} is not written yet`)
    throw new HttpError(404, `${where} can be read once the open transaction at offset ${stableOffset} ends`)
  }
  const { count, nextOffset } = skipped![0]!
  if (count > 0 && nextOffset > offset)
    throw new HttpError(
      404,
      `${where} holds a transaction’s marker or an aborted record, or its record was removed`,
    )
  const record = await readFirstRecord(consumer, location, offset + 1)
  if (record?.offset === offset) return record
  throw new HttpError(404, `${topic}-${partition} has no record at offset ${offset} any more`)
}

/** Reads the first record at or after `offset`. Compaction and transactions leave gaps in the offsets. */
export async function readFirstRecord(
  consumer: Consumer,
  { topic, partition, offset }: RecordLocation,
  endOffset: number,
): Promise<RawRecord | null> {
  const location = { topic, partition, from: { offset }, until: { offset: endOffset } }
  await using reader = consumer.assign([location], {
    missingTopic: 'error',
    signal: AbortSignal.timeout(TIMEOUT_MS),
  })
  for await (const message of reader) return message
  return null
}
