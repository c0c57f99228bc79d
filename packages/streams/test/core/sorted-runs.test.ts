import { expect, it } from 'vitest'
import { SortedRuns } from '../../src/core/sorted-runs.ts'
import { StateTable } from '../../src/core/state-table.ts'
import { WriteBuffer } from '../../src/core/write-buffer.ts'
import { forEachSeed } from './core-rig.ts'

/** A record is the text `TIME,NUMBER;`. */
function createBuffer(bytesMax) {
  const table = new StateTable('buffer')
  let [keyCount, writes] = [0, new Map()]
  const runs = new SortedRuns(bytesMax, () => String(keyCount++).padStart(6, '0'))
  const attempt = (work, succeeds = true) => {
    const draft = new WriteBuffer(() => undefined)
    work(draft)
    for (const write of succeeds ? draft.writes : []) {
      table.apply(write)
      writes.set(write.key, write)
    }
  }
  return {
    add: (time, number, succeeds) =>
      attempt((draft) => runs.add({ draft, table }, time, `${time},${number};`), succeeds),
    take() {
      const { key, value } = table.firstDue(Infinity)
      const [first, ...rest] = value.match(/.*?;/g)
      attempt((draft) =>
        rest.length === 0
          ? draft.delete(table, key)
          : draft.set(table, key, rest.join(''), parseInt(rest[0]) + 1),
      )
      return first
    },
    /** @returns the number of entries that have changed */
    commit() {
      const all = [...writes.values()]
      table.totalsAfter(all)
      table.onCommitted(all)
      writes = new Map()
      return all.length
    },
  }
}

it('releases records by time, and then by arrival, across failed attempts and commits', () =>
  forEachSeed(200, (rng) => {
    const buffer = createBuffer(20 + rng.below(200))
    const [disorder, waiting] = [1 + rng.below(60), []]
    for (let number = 0; number < 400; number++) {
      const [time, succeeds] = [(number >> 3) + rng.below(disorder), rng.below(10) > 0]
      buffer.add(time, number, succeeds)
      if (succeeds) waiting.push([time, number])
      if (rng.below(30) === 0) buffer.commit()
      waiting.sort(([one], [other]) => one - other)
      while (waiting.length > 0 && (rng.below(3) === 0 || number === 399))
        expect(buffer.take()).toBe(`${waiting.shift().join()};`)
    }
  }))

it('puts ordered records into one entry, and leaves it alone once it is committed', () => {
  const buffer = createBuffer(1000)
  for (let time = 0; time < 50; time++) buffer.add(time, time, true)
  expect(buffer.commit()).toBe(1)
  buffer.add(50, 50, true)
  buffer.take()
  expect(buffer.commit()).toBe(2)
})
