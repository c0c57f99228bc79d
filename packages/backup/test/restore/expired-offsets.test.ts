import { ObjectStoreError } from '@millrace/base'
import { expect, test, vi } from 'vitest'
import { countExpiredOffsets } from '../../src/restore/expired-offsets.ts'
import { backUp } from '../restore-rig.ts'
import { Uploads } from '../rig.ts'

async function counter() {
  const uploads = new Uploads()
  await uploads.upload({ timestamp: 100 }, { timestamp: 200 }, { timestamp: 300 })
  const { store, head } = uploads
  const topics = {
    timed: { ...head, startOffset: 1 },
    untimed: { ...head, startOffset: 1, maxTimestamp: -1 },
    empty: { startOffset: 6, endOffset: 6, maxTimestamp: 1 },
  }
  const backup = await backUp(store, 1, { topics, atMs: 250 })
  const retentions = new Map(Object.keys(topics).map((name) => [name, 1000]))
  const onLost = vi.fn()
  const count = async (nowWallMs) =>
    Object.fromEntries(await countExpiredOffsets(store, backup, { retentions, nowWallMs, onLost }))
  return { store, count, onLost }
}

test("offsets expire by their timestamps, or without any by the backup's time", async () => {
  const { count } = await counter()
  expect(await count(5)).toEqual({ timed: 0, untimed: 0, empty: 0 })
  expect(await count(1250)).toEqual({ timed: 3, untimed: 0, empty: 0 })
  expect(await count(1251)).toEqual({ timed: 3, untimed: 5, empty: 0 })
  expect(await count(2000)).toEqual({ timed: 5, untimed: 5, empty: 0 })
})

test('a lost object is reported and not counted, but an outage fails the count', async () => {
  const { store, count, onLost } = await counter()
  store.objects.clear()
  expect(await count(1250)).toMatchObject({ timed: 0 })
  expect(onLost.mock.calls).toMatchObject([['timed', { failure: 'missing' }]])
  store.get = () => Promise.reject(new ObjectStoreError('unavailable', 'down'))
  await expect(count(1250)).rejects.toThrow('down')
})
