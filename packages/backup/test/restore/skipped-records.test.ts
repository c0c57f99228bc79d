import { expect, test } from 'vitest'
import { describeSkippedRecords } from '../../src/restore/skipped-records.ts'
import { backUp } from '../restore-rig.ts'
import { Uploads } from '../rig.ts'

async function checker(startOffset: number) {
  const uploads = new Uploads()
  await uploads.upload({ timestamp: 100 })
  const { store, head } = uploads
  const topics = { __consumer_offsets: head, data: { startOffset, endOffset: startOffset } }
  const backup = await backUp(store, 1, { topics })
  return { store, check: (monoMs = () => 0) => describeSkippedRecords(store, { monoMs }, backup) }
}

test('offsets that are lost or too slow to read cause a warning, and do not fail the restore', async () => {
  const { store, check } = await checker(1)
  let nowMs = 0
  expect(await check(() => (nowMs += 61_000))).toEqual([expect.stringContaining('takes too long')])
  store.objects.clear()
  expect(await check()).toEqual([expect.stringContaining('not checked')])
})

test('no offsets are read if every partition starts at 0', async () => {
  const { store, check } = await checker(0)
  store.objects.clear()
  expect(await check()).toEqual([])
})
