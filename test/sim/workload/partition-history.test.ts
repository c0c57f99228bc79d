import { describe, expect, it } from 'vitest'
import { PartitionHistory } from './partition-history.ts'

/** A partition in which `a` and `b` were acknowledged at time 0. */
function partition(given: { isKept?: boolean; retentionMs?: number } = {}) {
  const broken = new Set<string>()
  const clock = { nowMs: 0 }
  const history = new PartitionHistory({
    key: 'data-0',
    nowMs: () => clock.nowMs,
    violate: (invariant) => void broken.add(invariant),
    isKept: () => given.isKept ?? true,
    retentionMs: () => given.retentionMs ?? Infinity,
  })
  for (const [offset, value] of ['a', 'b'].entries()) {
    history.send(value)
    history.acknowledge([offset, value])
  }
  return { history, clock, broken: () => [...broken] }
}

describe('the history of a partition', () => {
  it('reports an offset that changes its value, unless faults may have lost the data', () => {
    for (const isKept of [true, false]) {
      const { history, broken } = partition({ isKept })
      history.send('c')
      history.acknowledge([1, 'c'])
      expect(broken()).toEqual(isKept ? ['record-stays'] : [])
    }
  })

  it('reports a second copy, unless the log was emptied after the first', () => {
    for (const isAll of [true, false]) {
      const { history, broken } = partition()
      history.requestDeletion(2, isAll)
      history.read([2, 'b'])
      expect(broken()).toEqual(isAll ? [] : ['record-once'])
    }
  })

  it('reports a record that is gone before its retention has ended', () => {
    for (const nowMs of [999, 1001]) {
      const { history, clock, broken } = partition({ retentionMs: 1000 })
      history.read([0, 'a'])
      clock.nowMs = nowMs
      history.readFinally([[1, 'b']])
      expect(broken()).toEqual(nowMs < 1000 ? ['acknowledged-record'] : [])
    }
  })

  it('reports a record that outlives its deletion, if that was acknowledged', () => {
    for (const isDone of [true, false]) {
      const { history, broken } = partition()
      history.requestDeletion(2, true)
      if (isDone) history.acknowledgeDeletion(2)
      history.readFinally([[1, 'b']])
      expect(broken()).toEqual(isDone ? ['deleted-record'] : [])
    }
  })
})
