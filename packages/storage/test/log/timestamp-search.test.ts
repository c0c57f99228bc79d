import { expect, test } from 'vitest'
import { findTimestampInBatch, latestTimestampInBatch } from '../../src/log/timestamp-search.ts'
import { batch, openLog, simDisk, storedBatch, write } from '../rig.ts'

test('searches by time agree with a search of all records, from every offset', () => {
  const log = openLog(simDisk(), { config: { segmentBytes: 500, indexIntervalBytes: 100 } })
  expect(log.maxTimestamp()).toBeNull()
  const records = [50, 99, 10, 90, 80, 20, 70, 10, 30, 60, 60, 40, 5, 8, 0].flatMap(
    (timestamp, leaderEpoch) => {
      const base = write(log, batch({ records: 2, timestamp }), leaderEpoch)
      return [0, 1].map((at) => ({ offset: base + at, timestamp: timestamp + at, leaderEpoch }))
    },
  )
  for (let from = 0; from <= records.length; from++) {
    expect(log.maxTimestamp(from)).toEqual(
      records.slice(from).toSorted((a, b) => b.timestamp - a.timestamp)[0] ?? null,
    )
    const wanted = [0, 31, 61, 71, 100]
    expect(wanted.map((ms) => log.findByTimestamp(ms, from + 3, from))).toEqual(
      wanted.map((ms) => records.slice(from, from + 3).find(({ timestamp }) => timestamp >= ms) ?? null),
    )
  }
})

test('unreadable records count with their first remaining offset and their greatest timestamp', () => {
  const bytes = storedBatch(10).fill(255, 61)
  expect(
    [0, 11].map((logStartOffset) => findTimestampInBatch(bytes, 1001, { logStartOffset, endOffset: 12 })),
  ).toEqual([10, 11].map((offset) => ({ offset, timestamp: 1001, leaderEpoch: 3 })))
  expect([latestTimestampInBatch(bytes, 11), latestTimestampInBatch(storedBatch(10), 12)]).toEqual([1001, -1])
})
