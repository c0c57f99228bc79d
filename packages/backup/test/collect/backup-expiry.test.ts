import { ObjectStoreError } from '@millrace/base'
import { expect, test } from 'vitest'
import { backupExpiries } from '../../src/collect/backup-expiry.ts'
import { findDependentCheckpoints } from '../../src/collect/dependent-checkpoints.ts'
import { listCheckpoints } from '../../src/store/checkpoint.ts'
import { flip } from '../rig.ts'
import { HOUR, newCluster, NO_TIERS, START } from '../sweep-rig.ts'

/** Such as `a/1 daily 48`, with the expiry in hours. */
async function summary(store, live) {
  return [...(await backupExpiries(store, live))].map(
    ([id, { tier, expiresAtMs }]) =>
      `${id.replace(/(?<=.).*\//, '/')} ${tier} ${expiresAtMs === null ? 'kept' : (expiresAtMs - START) / HOUR}`,
  )
}

async function threeBackups(policy) {
  const { bucket, store, cluster } = newCluster()
  cluster.policy = policy
  const backups = []
  for (let i = 0; i < 3; i++) {
    backups.push(await cluster.step())
    bucket.pass(HOUR)
  }
  return { store, cluster, backups }
}

test("the newest checkpoint's policy applies, unless the running cluster has another", async () => {
  const { store, cluster, backups } = await threeBackups(NO_TIERS)
  cluster.policy = { ...NO_TIERS, daily: 2 }
  await cluster.backUp({ isBackup: false })
  expect(await summary(store)).toEqual(['a/1 daily 48', 'a/2 recent 3', 'a/3 recent kept'])
  const live = { storeId: cluster.id, policy: NO_TIERS, verifiedKey: backups[1].name.key }
  expect(await summary(store, live)).toEqual(['a/1 recent 2', 'a/2 recent kept', 'a/3 recent kept'])
})

test('reads only the newest backup, and those that confirm an hourly, daily or weekly one', async () => {
  const { bucket, store, cluster } = newCluster()
  cluster.policy = { ...NO_TIERS, daily: 2 }
  for (let i = 0; i < 6; i++) {
    await cluster.step({ isAcknowledged: i > 0 })
    bucket.pass(HOUR)
  }
  store.gets = []
  expect((await summary(store)).slice(0, 2)).toEqual(['a/1 recent 2', 'a/2 daily 49'])
  expect(store.gets).toHaveLength(3)
})

test('backups of an earlier release have its default delay', async () => {
  const { store } = await threeBackups(undefined)
  expect(await summary(store)).toEqual(['a/1 recent 2', 'a/2 recent 3', 'a/3 recent kept'])
})

test('says what keeps a backup, and what a partial one lacks', async () => {
  const { store, cluster, backups } = await threeBackups(NO_TIERS)
  const pin = await cluster.pin(backups[0], 'user')
  cluster.remoteStore.verifiedKey = backups[1].name.key
  await cluster.step({ isPartial: true })
  const kept = { expiresAtMs: null, isNewest: false, isVerified: false, pins: [], stale: [] }
  expect([...(await backupExpiries(store)).values()]).toMatchObject([
    { ...kept, pins: [pin], earliestAtMs: START + 2 * HOUR },
    { ...kept, isVerified: true },
    { ...kept, isNewest: true },
    { ...kept, isNewest: true, stale: [{ topic: 't' }] },
  ])
})

test('the backups of a cluster that was taken over expire by the policy of either cluster', async () => {
  const { store, cluster, backups } = await threeBackups({ ...NO_TIERS, daily: 2 })
  cluster.remoteStore.verifiedKey = backups[1].name.key
  const next = await cluster.restore(await cluster.step(), 'b', { takesOver: true })
  next.policy = { ...NO_TIERS, daily: 3 }
  const { name } = await next.step()
  expect(await summary(store)).toEqual([
    'a/1 daily 48',
    'a/2 recent kept',
    'a/3 recent 4',
    'a/4 daily 75',
    'b/1 daily kept',
  ])
  const live = { storeId: next.id, policy: NO_TIERS, verifiedKey: name.key }
  expect((await summary(store, live)).slice(0, 2)).toEqual(['a/1 recent 2', 'a/2 recent 3'])
})

test('a cluster that has run again after a takeover keeps its own policy', async () => {
  const { store, cluster, backups } = await threeBackups({ ...NO_TIERS, daily: 2 })
  const next = await cluster.restore(backups[2], 'b', { takesOver: true })
  await next.step()
  await next.sweep(0)
  expect((await summary(store)).slice(0, 3)).toEqual(['a/1 recent 2', 'a/2 recent 3', 'a/3 recent 4'])
  cluster.bucket.pass(HOUR)
  await cluster.step()
  expect(await summary(store)).toEqual(expect.arrayContaining(['a/1 daily 48', 'a/4 recent kept']))
})

test('a damaged backup is listed, and an outage is not hidden', async () => {
  const { store, backups } = await threeBackups({ ...NO_TIERS, daily: 2 })
  flip(store, backups[2].name.key, -1)
  expect(await summary(store)).toEqual(['a/1 daily 48', 'a/2 recent 3', 'a/3 recent kept'])
  store.get = () => Promise.reject(new ObjectStoreError('unavailable', 'down'))
  await expect(backupExpiries(store)).rejects.toThrow('down')
})

test("a restored cluster's backups depend on its source until it has uploaded everything again", async () => {
  const { store, cluster } = newCluster()
  const next = await cluster.restore(await cluster.step(), 'b')
  await next.backUp()
  await next.upload('t', { appends: true })
  await next.backUp()
  await next.step()
  const dependent = await findDependentCheckpoints(store, await listCheckpoints(store, next.id))
  expect(dependent.map(({ number }) => number)).toEqual([1, 2])
})
