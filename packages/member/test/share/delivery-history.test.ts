import { describe, expect, it } from 'vitest'
import { DeliveryHistory, deliveryId, mayStartBeside } from '../../src/index.ts'

const ids = (count) => Array.from({ length: count }, (_, index) => deliveryId('r', index + 1))

function historyOf(...reports) {
  const history = new DeliveryHistory()
  for (const [deliveryCount, kind, failures = 0, worker = 'w'] of reports)
    history.add({ record: 'r', deliveryCount, kind, failures, worker, at: 0 })
  return history
}

describe('a delivery without an acknowledgement', () => {
  it('is a crash, unless its worker has survived', () => {
    expect(historyOf().judge(ids(2))).toEqual({ crashes: 2, kept: ids(2) })
    expect(historyOf([1, 'survived']).judge(ids(2))).toEqual({ crashes: 1, kept: ['r#2'] })
  })

  it('of a suspect is a crash only if it was started, and is remembered for a while until that is known', () => {
    expect(historyOf([3, 'started']).judge(ids(9))).toEqual({ crashes: 3, kept: ids(9).toSpliced(3, 2) })
  })

  it.each([
    ['started', 'survived'],
    ['survived', 'started'],
  ])('is no crash if it is reported as %s and %s', (first, second) => {
    expect(historyOf([3, first], [3, second]).judge(ids(3)).crashes).toBe(2)
  })

  it("of a suspect is no crash if its worker's newest suspect had only just started", () => {
    const history = historyOf([3, 'started'])
    const other = { record: 'other', deliveryCount: 1, failures: 0, worker: 'w', at: 0 }
    history.add({ ...other, kind: 'starting' })
    expect(history.judge(ids(3)).crashes).toBe(2)
    expect(history.judge([...ids(2), 'other#1']).crashes).toBe(3)
    expect(history.judge([...ids(3), 'other#1']).crashes).toBe(4)
    history.add({ ...other, kind: 'started' })
    expect(history.judge(ids(3)).crashes).toBe(3)
  })

  it('finishes no job that is delivered again after a reset of the offsets', () => {
    expect(historyOf([1, 'finished']).progressOf(ids(1), 300_000).isFinished).toBe(false)
    expect(historyOf([1, 'finished'], [1, 'survived', 0, 'later']).progressOf(ids(1), 0).isFinished).toBe(
      false,
    )
  })

  it('passes on its failed attempts and its success to later deliveries only', () => {
    const history = historyOf([1, 'survived', 2], [2, 'finished', 1], [2, 'survived'])
    expect(history.progressOf([], 0)).toEqual({ failures: 0, isFinished: false })
    expect(history.progressOf(ids(1), 0)).toEqual({ failures: 2, isFinished: false })
    expect(history.progressOf(ids(2), 0)).toEqual({ failures: 2, isFinished: true })
  })
})

it.each([
  [1, [4, 2, 2], true],
  [2, [1, 1, 2], true],
  [2, [2, 2], false],
  [3, [1, 3], true],
  [2, [4], false],
  [4, [], true],
  [4, [1], false],
])('in four slots, a job with %i crashes may start beside jobs with %j: %s', (crashes, others, expected) => {
  expect(mayStartBeside(crashes, others, 4)).toBe(expected)
})
