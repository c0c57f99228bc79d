import { expect, test, vi } from 'vitest'
import { InterruptedError, LocalRetention } from '../../src/index.ts'
import { flip } from '../rig.ts'
import { uploadedLeader } from './rig.ts'

const LEADER_WAIT_MS = 15 * 60_000

/** The offsets below 24 are uploaded, and four more are not. Every segment is past local retention. */
async function expired() {
  const partition = (await uploadedLeader({ localRetention: { retentionMs: 0, retentionBytes: -1 } })).append(
    2,
  )
  const { shard, log, uploader, replica } = partition
  const retention = new LocalRetention(partition, shard.dependencies)
  const keys = await shard.objectKeys()
  const verifyBlock = vi.spyOn(shard.dependencies.catalog, 'verifyBlock')
  return {
    shard,
    log,
    uploader,
    replica,
    settings: partition.settings,
    partition,
    retention,
    keys,
    /** The start offsets of the blocks that were read back. */
    readBack: () => verifyBlock.mock.calls.map(([block]) => block.startOffset).sort((a, b) => a - b),
    lead: (checksAll = false) => retention.verifyAndDelete(uploader, checksAll),
    /** @returns the log start offset afterwards */
    async follow(from, endOffset, checksAll = false) {
      replica.droppedByLeader = { from, endOffset }
      await retention.verifyAndDelete(null, checksAll)
      return log.logStartOffset
    },
  }
}

test('a leader deletes exactly the uploaded segments, after reading all their records back', async () => {
  const { lead, log, readBack, shard } = await expired()
  expect([await lead(), log.logStartOffset, readBack().length]).toEqual([true, 24, 12])
  shard.bucket.gets = []
  expect([await lead(), shard.bucket.gets]).toEqual([true, []])
})

test('a lost object keeps its records on disk, and the leader uploads them again', async () => {
  const { lead, log, keys, shard, retention, partition, readBack } = await expired()
  flip(shard.bucket, keys[1], 0)
  expect(retention.hasFoundLoss).toBe(false)
  await expect(lead()).rejects.toThrow(/is damaged.*The broker tries to upload it again/)
  expect([log.logStartOffset, retention.hasFoundLoss]).toEqual([0, true])
  await expect(lead()).rejects.toThrow('is damaged')
  expect(readBack().filter((offset) => offset === 0)).toHaveLength(1)
  await partition.upload()
  await lead()
  expect([log.logStartOffset, retention.hasFoundLoss]).toEqual([28, false])
})

test('a lost object that begins below the local records is not uploaded again', async () => {
  const { lead, log, keys, shard, uploader, retention, settings } = await expired()
  const requestReupload = vi.spyOn(uploader, 'requestReupload')
  log.advanceLogStart(12)
  shard.bucket.objects.delete(keys[1])
  await expect(lead()).rejects.toThrow(/is missing\. Put the object back/)
  expect(requestReupload).not.toHaveBeenCalled()
  shard.head = { ...shard.head, startOffset: 12 }
  await expect(retention.verifyAndDelete(null, false)).rejects.toThrow('This follower has its records')
  settings.localRetention = { retentionMs: -1, retentionBytes: -1 }
  await lead()
  expect(retention.hasFoundLoss).toBe(false)
})

test('a check of all objects includes the records that stay on disk, and deletes none of them', async () => {
  const { lead, log, settings, readBack, shard } = await expired()
  settings.localRetention = { retentionMs: -1, retentionBytes: -1 }
  await lead()
  shard.head = { ...shard.head, isTiered: false }
  await lead(true)
  expect(readBack()).toEqual([])
  shard.head = { ...shard.head, isTiered: true }
  await lead(true)
  expect([readBack().length, log.logStartOffset]).toEqual([12, 0])
})

test.each([
  ['the topic is no longer tiered', ({ settings }) => (settings.isTiered = false), true],
  ['the head is not tiered yet', ({ shard }) => (shard.head = { ...shard.head, isTiered: false }), true],
  [
    "the bucket may not be the cluster's",
    ({ shard }) => (shard.dependencies.isBucketShared = () => false),
    false,
  ],
])('nothing is deleted if %s', async (_, change, hasChecked) => {
  const rig = await expired()
  change(rig)
  expect([await rig.lead(), rig.log.logStartOffset]).toEqual([hasChecked, 0])
})

test.each([
  ['the leadership ends', true, ({ uploader }) => uploader.stop()],
  ['a full upload begins', true, ({ uploader }) => (uploader.isReplacing = () => true)],
  ['the follower may have diverged', false, ({ replica }) => (replica.mayDropAsFollower = false)],
])('nothing is deleted if %s during the check', async (_, isLeader, change) => {
  const rig = await expired()
  const { bucket } = rig.shard
  const get = bucket.get.bind(bucket)
  bucket.get = (...request) => (change(rig), get(...request))
  const check = () => rig.retention.verifyAndDelete(isLeader ? rig.uploader : null, false)
  await expect(check()).rejects.toThrow(InterruptedError)
  expect(rig.log.logStartOffset).toBe(0)
  rig.settings.isTiered = false
  await expect(check()).rejects.toThrow(InterruptedError)
})

test('records are not read back if they have expired, or if that is switched off', async () => {
  const [expiring, trusting] = [await expired(), await expired()]
  expiring.log.updateConfig({ ...expiring.log.config, retentionMs: 0 })
  expiring.shard.time.wallNowMs += 1
  trusting.shard.dependencies.config.readsBack = false
  await expiring.lead()
  expect([expiring.log.logStartOffset, expiring.readBack()]).toEqual([24, []])
  expect([await trusting.follow(0, 0), trusting.readBack()]).toEqual([24, []])
})

test('a follower reads back only what its leader never had', async () => {
  const { follow, readBack } = await expired()
  expect([await follow(8, 16), readBack()]).toEqual([16, [0, 2, 4, 6]])
  expect([await follow(8, 24), readBack().length]).toEqual([24, 4])
})

test('a follower waits 15 minutes for a leader that makes no progress, and then reads the rest itself', async () => {
  const { follow, readBack, shard } = await expired()
  expect(await follow(0, 8)).toBe(8)
  shard.time.advance(LEADER_WAIT_MS - 1)
  expect(await follow(8, 12)).toBe(12)
  shard.time.advance(1)
  expect([await follow(12, 16), readBack()]).toEqual([24, [16, 18, 20, 22]])
})

test("a follower's wait begins again once the leader has verified what it waited for", async () => {
  const { follow, shard, partition } = await expired()
  await follow(0, 8)
  await partition.upload()
  shard.time.advance(LEADER_WAIT_MS)
  expect(await follow(0, 24)).toBe(24)
  shard.time.advance(LEADER_WAIT_MS)
  expect(await follow(0, 24)).toBe(28)
})

test("a follower that checks all objects doesn't rely on its leader", async () => {
  const { follow, readBack } = await expired()
  expect([await follow(0, 24, true), readBack().length]).toEqual([24, 12])
})
