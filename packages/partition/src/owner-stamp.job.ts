/**
 * Sets the owner header in a valid batch for a schedule topic. This is the only case in which a broker changes a client's records.
 * The header comes last and readers take the last one, so no client can omit or forge it.
 */
import {
  asBuffer,
  parseScheduleOwner,
  SCHEDULE_CALL_HEADER,
  SCHEDULE_OWNER_HEADER,
  siblingModuleUrl,
} from '@millrace/base'
import type { Job } from '@millrace/base'
import { batchError, isBatchError, readRecords, RecordBatchBuilder, RecordBatchView } from '@millrace/record'
import type { BatchError, BatchLimits, CompressionType, RecordView } from '@millrace/record'

export interface OwnerStampInput {
  readonly batch: Uint8Array
  /** The header's value for a recurring schedule. */
  readonly owner: string
  readonly limits: BatchLimits
}

/** The calls that make a scheduler write more than their own size. JSON can also spell a field's name with escapes. */
const AMPLIFYING_CALL = /cron|sendNow|\\/
const SINGLE_CALL = /"at"/
/** The headers may take a batch beyond `max.message.bytes`, because its producer could not count them. */
const GROWTH_MAX = 4

export const ownerStamp: Job<OwnerStampInput, Uint8Array | BatchError | null> = {
  pool: 'codec',
  module: siblingModuleUrl('owner-stamp.job', import.meta.url),
  run: stampOwner,
}

export default stampOwner

/** @returns the new batch; null if all records have the right owner already */
export function stampOwner({ batch, owner, limits }: OwnerStampInput): Buffer | BatchError | null {
  const view = new RecordBatchView(asBuffer(batch))
  const options = { maxDecompressedBytes: limits.maxDecompressedBytes, checkCrc: false }
  const scanned = readRecords(view.bytes, options)
  if (isBatchError(scanned)) return scanned
  const ownerOf = createOwnerRule(owner)
  const isWrong = (record: RecordView): boolean =>
    record.lastHeaderText(SCHEDULE_OWNER_HEADER) !== ownerOf(record)
  const cursor = scanned.forkCursor()
  let isNeeded = false
  while (!isNeeded && cursor.next()) isNeeded = isWrong(scanned.viewAt(cursor))
  if (!isNeeded) return cursor.error

  const builder = new RecordBatchBuilder({ maxBytes: limits.maxDecompressedBytes })
  const tooLarge = batchError('too-large', 'too many scheduled messages in one batch: send smaller batches')
  for (const copied = scanned.forkCursor(); copied.next() || copied.error !== null;) {
    if (copied.error !== null) return copied.error
    const record = scanned.viewAt(copied)
    const headers = record.headers.filter(({ key }) => key !== SCHEDULE_OWNER_HEADER)
    const value = ownerOf(record)
    const stamp = value === null ? [] : [{ key: SCHEDULE_OWNER_HEADER, value }]
    if (!builder.tryAppend(record.timestamp, record.key, record.value, [...headers, ...stamp]))
      return tooLarge
  }
  const { producerId, producerEpoch, baseSequence, isTransactional } = view
  const compression = view.compression as CompressionType
  const stamped = builder.build({ compression, producerId, producerEpoch, baseSequence, isTransactional })
  return stamped.length > GROWTH_MAX * limits.maxBatchBytes ? tooLarge : stamped
}

/**
 * A single message gets only the principal, and only one whose rights can be revoked. Our producer claims the same for a SASL user,
 * so its batches are not rewritten.
 */
function createOwnerRule(owner: string): (record: RecordView) => string | null {
  const { principal, host } = parseScheduleOwner(owner)!
  const ofSingle = host === undefined ? null : JSON.stringify({ principal })
  return (record) => {
    const call = record.lastHeaderText(SCHEDULE_CALL_HEADER) ?? ''
    if (AMPLIFYING_CALL.test(call)) return owner
    return SINGLE_CALL.test(call) ? ofSingle : null
  }
}
