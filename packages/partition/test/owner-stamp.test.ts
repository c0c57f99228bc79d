import { readRecords, RecordBatchBuilder, RecordBatchView, validateBatch } from '@millrace/record'
import { expect, it } from 'vitest'
import { stampOwner } from '../src/owner-stamp.job.ts'

const limits = { maxBatchBytes: 1000, maxDecompressedBytes: 100_000 }
const owner = '{"principal":"User:shop","host":"192.0.2.1"}'
const ofSingle = '{"principal":"User:shop"}'
const ownerOfLength = (length: number) => JSON.stringify({ principal: 'o'.repeat(length) })

function batchOf(calls: string[], options = {}, claim: string | null = 'forged'): Buffer {
  const builder = new RecordBatchBuilder({ maxBytes: 100_000 })
  for (const [index, value] of calls.entries())
    builder.tryAppend(5000 - index, `${index}`, null, [
      ...(claim === null ? [] : [{ key: 'millrace.schedule.owner', value: claim }]),
      { key: 'millrace.schedule', value },
    ])
  return builder.build(options)
}

it('keeps the producer, its sequence, the transaction and the records, and replaces only the owner', () => {
  const fields = { producerId: 7, producerEpoch: 2, baseSequence: 40, isTransactional: true, compression: 1 }
  const batch = batchOf(['{"at":1}', '{"cron":"* * * * *"}', '{"sendNow":3}', '{"cancel":true}'], fields)
  const stamped = stampOwner({ batch, owner, limits })
  expect(validateBatch(stamped, 0, stamped.length, limits)).toBeNull()
  const view = new RecordBatchView(stamped)
  for (const [name, value] of Object.entries(fields)) expect(view[name], name).toBe(value)
  const records = Array.from(readRecords(stamped, limits), (record) => [
    record.keyText(),
    record.timestamp,
    record.headerCount,
    record.lastHeaderText('millrace.schedule.owner'),
  ])
  expect(records).toEqual([
    ['0', 5000, 2, ofSingle],
    ['1', 4999, 2, owner],
    ['2', 4998, 2, owner],
    ['3', 4997, 1, null],
  ])
})

it('leaves single messages alone if they claim the right owner, or are anonymous and claim none', () => {
  const stamp = (sender, claim) =>
    stampOwner({ batch: batchOf(['{"at":1}'], {}, claim), owner: sender, limits })
  const anonymous = '{"principal":"User:ANONYMOUS"}'
  expect([stamp(owner, ofSingle), stamp(anonymous, null)]).toEqual([null, null])
  for (const stamped of [stamp(owner, null), stamp(anonymous, ofSingle)])
    expect(stamped).toBeInstanceOf(Buffer)
})

it('lets the headers take a batch beyond max.message.bytes, but not without bound', () => {
  const batch = batchOf(Array.from({ length: 10 }, () => '{"cron":"* * * * *"}'))
  expect(stampOwner({ batch, owner: ownerOfLength(200), limits }).length).toBeGreaterThan(
    limits.maxBatchBytes,
  )
  expect(stampOwner({ batch, owner: ownerOfLength(500), limits })).toMatchObject({ kind: 'too-large' })
})
