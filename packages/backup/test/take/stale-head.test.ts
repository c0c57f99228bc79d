import { expect, test } from 'vitest'
import { abortOpenTransactions, toStaleHead } from '../../src/take/stale-head.ts'
import { Uploads } from '../rig.ts'

test('the transactions that are open at the end of a remote log are aborted, once', async () => {
  const uploads = new Uploads()
  const { store } = uploads
  expect(await abortOpenTransactions(store, uploads.head)).toBe(uploads.head)
  const of = (producerId, isTransactional) => ({
    producerId,
    producerEpoch: 3,
    baseSequence: 0,
    isTransactional,
  })
  await uploads.upload(of(7, true), of(8, false))
  await uploads.upload(of(9, true))
  const earlier = { producerId: 5, producerEpoch: 0, firstOffset: 0, markerOffset: 1 }
  const head = await abortOpenTransactions(store, { ...uploads.head, aborted: [earlier] })
  expect(head.aborted).toEqual([
    earlier,
    { producerId: 7, producerEpoch: 3, firstOffset: 0, markerOffset: 6 },
    { producerId: 9, producerEpoch: 3, firstOffset: 4, markerOffset: 7 },
  ])
  expect(await abortOpenTransactions(store, head)).toBe(head)
  expect(toStaleHead(head)).toEqual({ ...head, isRestored: true, staleEndOffset: 8 })
})
