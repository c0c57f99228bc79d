import { ObjectStoreError } from '@millrace/base'
import { MetadataImage } from '@millrace/metadata'
import { expect, it, vi } from 'vitest'
import { refuse, scripted } from '../../../tiering/test/node/scripted-server.ts'
import { RestoreSafeguards } from '../../src/restore/restore-safeguards.ts'
import { reserveSchemaIds } from '../../src/restore/restored-schema-ids.ts'

const REJECTION = new ObjectStoreError('refused', 'access denied')

function rig(put) {
  const warn = vi.fn()
  const store = {
    put,
    get: () => Promise.reject(REJECTION),
    list: async (prefix, after) => (after === '' ? [`${prefix}0003000000`] : []),
  }
  const context = { env: { log: { warn } }, deadlines: { after: (_ms, resume) => resume() } }
  return { safeguards: new RestoreSafeguards({ store, context }), warn }
}

it('in a read-only bucket, skips the ids of earlier restores, and warns of each missing write', async () => {
  const { safeguards, warn } = rig(() => Promise.reject(REJECTION))
  expect(await reserveSchemaIds(safeguards.storeForSchemaIds(), [MetadataImage.empty('')])).toBe(4_000_000)
  await safeguards.storeForPin('old/7').put('pin', [])
  expect(safeguards.warnings).toEqual([
    expect.stringMatching(/schema ids are not reserved.*access denied/),
    expect.stringMatching(/old\/7 is not pinned.*backup pin.*access denied/),
  ])
  expect(warn).toHaveBeenCalledTimes(2)
})

it('gives up a write for which S3 lacks the permission', async () => {
  const { store } = await scripted([refuse(403, 'AccessDenied')])
  const { safeguards } = rig((key, chunks) => store.put(key, chunks))
  await safeguards.storeForPin('old/7').put('pin', [Buffer.alloc(100_000)])
  expect(safeguards.warnings).toEqual([expect.stringMatching(/not pinned.*s3:PutObject/)])
})

it('does not give up a write that is rejected only briefly', async () => {
  const put = vi.fn().mockRejectedValueOnce(REJECTION).mockRejectedValueOnce(REJECTION).mockResolvedValue()
  const { safeguards } = rig(put)
  await safeguards.storeForPin('old/7').put('pin', [])
  expect([put.mock.calls.length, safeguards.warnings]).toEqual([3, []])
})

it('fails in an outage, and if a read is rejected', async () => {
  const { safeguards } = rig(() => Promise.reject(new ObjectStoreError('unavailable', 'no response')))
  const store = safeguards.storeForPin('old/7')
  await expect(store.put('pin', [])).rejects.toThrow('no response')
  await expect(store.get('checkpoint')).rejects.toBe(REJECTION)
  expect(safeguards.warnings).toEqual([])
})
