import { describe, expect, it } from 'vitest'
import { TransactionHistory } from './transaction-history.ts'

const EVERYTHING = { hasPartition: () => true, hasWriter: () => true, hasGroup: () => true }

/** Each transaction writes one record, and takes a second. The final reads find only the `stored` ones. */
function historyOf(transactions) {
  let nowMs = 0
  const history = new TransactionHistory(() => nowMs)
  const reads = new Map(
    ['ledger-0', 'ledger-1'].map((key) => [key, { records: [], startOffset: 0, endOffset: 9 }]),
  )
  for (const [
    offset,
    { id, key, type = 'ok', isStored = true, isPolled = false },
  ] of transactions.entries()) {
    const value = 100 + offset
    history.book.writers.set(value, id)
    history.add({ proc: id, f: 'txn', type: 'invoke', mops: [['s', key, null, value]] })
    history.add({ proc: id, f: 'txn', type, mops: [['s', key, offset, value]] })
    if (isPolled)
      history.add({ proc: 'reader', f: 'poll', type: 'ok', mops: [['p', { [key]: [[offset, value]] }]] })
    if (isStored) reads.get(key).records.push([offset, value])
    nowMs += 1000
  }
  const judge = (limits) => {
    const scope = { ...EVERYTHING, ...limits }
    const inScope = new Map([...reads].filter(([key]) => scope.hasPartition(key)))
    history.addFinalReads(inScope, false)
    return history.judge(inScope, scope)?.kind ?? null
  }
  return { history, judge }
}

describe('a history with lost data', () => {
  const oneIsLost = [
    { id: 'a', key: 'ledger-0', isStored: false },
    { id: 'b', key: 'ledger-1' },
    { id: 'b', key: 'ledger-1' },
  ]

  it.each([
    ['its partition', { hasPartition: (key) => key !== 'ledger-0' }, null],
    ['its writer', { hasWriter: (id) => id !== 'a' }, null],
    ['another partition', { hasPartition: (key) => key !== 'ledger-1' }, 'unseen'],
    ['another writer', { hasWriter: (id) => id !== 'b' }, 'unseen'],
  ])('may lack a record only if the exemption covers it: %s', (_, limits, kind) => {
    expect(historyOf(oneIsLost).judge(limits)).toBe(kind)
  })

  it('is still checked up to the fault', () => {
    const { history } = historyOf([
      { id: 'a', key: 'ledger-0' },
      { id: 'a', key: 'ledger-0', type: 'fail', isPolled: true },
    ])
    expect(history.judgeBefore(1000)).toBeNull()
    expect(history.judgeBefore(1001)?.kind).toBe('G1a')
  })

  it('counts as checked unless most of its records are exempt', () => {
    const { history } = historyOf(oneIsLost)
    expect(history.isMostlyIn({ ...EVERYTHING, hasWriter: (id) => id !== 'a' })).toBe(true)
    expect(history.isMostlyIn({ ...EVERYTHING, hasWriter: (id) => id !== 'b' })).toBe(false)
  })
})
