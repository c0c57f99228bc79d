import { expect, it } from 'vitest'
import { ChangeLog, lastWritesByTable } from '../../src/core/change-log.ts'
import { StateTable, StateWrite } from '../../src/core/state-table.ts'

const start = () => ({
  offsets: [5, -1],
  partCounts: [0, 0],
  producerTimes: [100, 200],
  floors: [10, 20],
  lateCount: 1,
})
const job = (given) => ({
  input: -1,
  offset: -1,
  partCount: 0,
  producerMs: 0,
  floors: null,
  lateCount: 0,
  writes: [],
  ...given,
})

function written(table, key, value) {
  const write = new StateWrite(table, key, value, Infinity)
  table.apply(write)
  return write
}

it('ends each change set at the position of its own last job', () => {
  const position = start()
  const log = new ChangeLog(position)
  log.add(job({ input: 0, offset: 5, producerMs: 150, lateCount: 2 }))
  log.add(job({ floors: [10, 30] }))
  const first = log.sealChangeSet()
  log.add(job({ input: 1, offset: 8, producerMs: 190 }))
  const end = {
    offsets: [6, -1],
    partCounts: [0, 0],
    producerTimes: [150, 200],
    floors: [10, 30],
    lateCount: 3,
  }
  expect(first).toEqual({ number: 0, writes: [], bytes: 0, end })
  expect(log.sealChangeSet()).toMatchObject({ number: 1, end: { offsets: [6, 9], floors: [10, 30] } })
  expect([log.offsetOf(1), log.producerTimeOf(1), position]).toEqual([9, 190, start()])
})

it('keeps and counts only the last write of a key in each change set', () => {
  const [log, sums, seen] = [new ChangeLog(start()), new StateTable('sums'), new StateTable('seen')]
  const values = (writes) => writes.map(({ value }) => value)
  log.add(job({ writes: [written(seen, 'a', null), written(sums, 'a', 'first')] }))
  log.add(job({ writes: [written(sums, 'b', 'x'), written(sums, 'a', '22')] }))
  expect([log.openCount, log.openBytes]).toEqual([2, 1206])
  const first = log.sealChangeSet()
  expect([log.openCount, log.openBytes, first.bytes]).toEqual([0, 0, 1206])
  log.add(job({ writes: [written(sums, 'a', '333')] }))
  const second = log.sealChangeSet()
  expect([values(first.writes), values(second.writes)]).toEqual([[null, '22', 'x'], ['333']])
  const last = lastWritesByTable([first, second])
  expect([values(last.get(sums)), values(last.get(seen))]).toEqual([['333', 'x'], [null]])
})

it('asserts that neither an offset nor a floor falls', () => {
  expect(() => new ChangeLog(start()).add(job({ input: 0, offset: 4 }))).toThrow('twice')
  expect(() => new ChangeLog(start()).add(job({ floors: [11, 19] }))).toThrow('open again')
})
