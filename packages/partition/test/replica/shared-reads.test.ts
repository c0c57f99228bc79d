import { BufferPool, type LeaderEpoch, offset } from '@millrace/base'
import { expect, it } from 'vitest'
import { SharedReads } from '../../src/replica/shared-reads.ts'

const pool = new BufferPool({ maxPooledBytes: 0 })
const range = { offset: offset(10), endOffset: offset(20), maxBytes: 1000 }

function rig() {
  const log = {
    logStartOffset: offset(0),
    compaction: { droppedTombstonesEnd: offset(0) },
    reads: 0,
    releases: 0,
    read() {
      log.reads++
      const release = (): void => void log.releases++
      return { kind: 'ok', records: Buffer.alloc(500), nextOffset: offset(20), release } as const
    },
  }
  const shared = new SharedReads(log)
  function read(asked = range, leaderEpoch = 1) {
    const result = shared.read(leaderEpoch as LeaderEpoch, asked, pool)
    if (result.kind !== 'ok') throw new Error(result.kind)
    return result
  }
  return { log, read }
}

type Rig = ReturnType<typeof rig>

it('reads once for followers at the same offset, and gives the memory back after the last', () => {
  const { log, read } = rig()
  const [first, second] = [read(), read({ ...range, endOffset: offset(30) })]
  expect(second.records).toBe(first.records)
  first.release()
  expect(log).toMatchObject({ reads: 1, releases: 0 })
  second.release()
  expect(log).toMatchObject({ reads: 1, releases: 1 })
})

it('never hands out memory that has gone back to the pool', () => {
  const { log, read } = rig()
  read().release()
  read()
  expect(log.reads).toBe(2)
})

it.each<[string, (rig: Rig) => unknown]>([
  ['at another offset', ({ read }) => read({ ...range, offset: offset(11) })],
  ['up to an earlier end', ({ read }) => read({ ...range, endOffset: offset(19) })],
  ['for fewer bytes', ({ read }) => read({ ...range, maxBytes: 499 })],
  ['in another epoch', ({ read }) => read(range, 2)],
  ['after retention', ({ log, read }) => [(log.logStartOffset = offset(11)), read()]],
  [
    'after tombstones have gone',
    ({ log, read }) => [(log.compaction.droppedTombstonesEnd = offset(15)), read()],
  ],
])('reads anew %s', (_, readAgain) => {
  const made = rig()
  const first = made.read()
  readAgain(made)
  first.release()
  expect(made.log).toMatchObject({ reads: 2, releases: 1 })
})
