import { expect, test } from 'vitest'
import { RequestRotations, spreadEvenly } from '../../src/fetch/request-rotations.ts'

test.each([2, 3, 4])(
  '%i clients that take turns, with keys of one bucket, starve no partition',
  (clients) => {
    const rotations = new RequestRotations(new SharedArrayBuffer(64))
    const keys = Array.from({ length: clients }, (_, at) => at + 1)
    const firsts = keys.map(() => new Set<number>())
    for (let request = 0; request < 30 * clients; request++) {
      const at = request % clients
      firsts[at]!.add(rotations.rotate(keys[at]!, [0, 1, 2, 3, 4])[0]!)
      rotations.onRecordsLeftOut(keys[at]!, spreadEvenly(request))
    }
    expect(firsts.map(({ size }) => size)).toEqual(keys.map(() => 5))
    expect(rotations.rotate(99, [0, 1, 2])).toEqual([0, 1, 2])
  },
)
