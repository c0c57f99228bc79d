import { AssertionError } from '@millrace/base'
import { expect, test } from 'vitest'
import {
  toCompleted,
  createEmptyState,
  toOngoing,
  toPrepared,
} from '../../src/transactions/transaction-state.ts'
import { TransactionStore } from '../../src/transactions/transaction-store.ts'
import { TransactionStep } from '../../src/transactions/transaction-step.ts'

const empty = createEmptyState(
  { producerId: 7, producerEpoch: 3, previousProducerId: -1, lastProducerEpoch: -1 },
  1000,
  0,
)
const open = toOngoing(empty, [], 0)
const committing = toPrepared(open, true, 0)

test.each([
  ['a decision without a transaction', empty, committing],
  ['the deletion of an open transaction', open, null],
  ['an end without markers', open, toCompleted(committing, 0)],
  ['another producer in an open transaction', open, { ...committing, producerId: 8 }],
  ['an older epoch in an open transaction', open, { ...committing, producerEpoch: 2 }],
  ['the abort of a decided commit', committing, toCompleted(toPrepared(open, false, 0), 0)],
  ['a new transaction before the markers', committing, open],
])('%s is never written, but can be loaded', (_, before, next) => {
  const store = new TransactionStore()
  store.replay(0 as never, { transactionalId: 'a', value: before })
  const turn = new TransactionStep({ monoMs: 0, wallMs: 0 }, store)
  expect(() => turn.write('a', next)).toThrow(AssertionError)
  expect(turn.records).toEqual([])
  store.replay(1 as never, { transactionalId: 'a', value: next })
  expect(store.get('a')?.state ?? null).toBe(next)
})
