import { ObjectStoreError } from '@millrace/base'
import { Catalog } from '@millrace/tiering'
import { describe, expect, test } from 'vitest'
import { BackupDeletion } from '../../src/collect/backup-deletion.ts'
import { idOf } from '../rig.ts'
import { Cluster, HOUR, newCluster } from '../sweep-rig.ts'

function deletionOf(cluster) {
  return new BackupDeletion({
    catalog: new Catalog(cluster.bucket.store, 0),
    env: cluster.bucket.env,
    policy: cluster.policy,
    cluster: {
      get image() {
        return cluster.image()
      },
    },
    state: {
      awaitLatestImage: async () => cluster.image(),
      changeStore: async (decide) =>
        void Object.assign(cluster.remoteStore, decide(cluster.image().remoteStore)),
    },
    awaitListings: () => cluster.meanwhile(),
  })
}

/** @returns a function that makes the bucket accept writes again */
function fill(store) {
  store.put = () => Promise.reject(new ObjectStoreError('refused', 'the bucket is full'))
  return () => delete store.put
}

/** Two backups with the topics `t` and `j`. Since then, `t` has replaced its object, and `j` is deleted. */
async function afterTwoBackups() {
  const rig = newCluster()
  const { cluster } = rig
  await cluster.upload('j')
  const backups = [await cluster.step(), await cluster.step()]
  await cluster.upload()
  cluster.deleteTopic('j')
  return { ...rig, backups }
}

const LIVE = 't0/3.data t0/3.manifest'

describe('a deletion of backups', () => {
  test('leaves only what the topics need, in a bucket that accepts no writes', async () => {
    const { bucket, store, cluster, backups } = await afterTwoBackups()
    const { key } = backups[1].name
    const verification = {
      sinceMs: 0,
      checkedKey: key,
      checkingKey: key,
      partitions: 1,
      offset: 1,
      lost: [],
      loss: '',
    }
    Object.assign(cluster.remoteStore, { verifiedKey: key, verification })
    fill(store)
    expect(await deletionOf(cluster).run(null)).toEqual({
      deleted: { backupIds: backups.map(({ name }) => name.id), objects: 8 },
      warnings: [],
    })
    expect(bucket.files('a')).toBe(LIVE)
    expect(cluster.remoteStore).toMatchObject({
      backupKey: '',
      verifiedKey: '',
      verification: { checkedKey: '', checkingKey: '', partitions: 0 },
    })
  })

  test('keeps the later backups whole', async () => {
    const { bucket, cluster, backups } = await afterTwoBackups()
    await deletionOf(cluster).run(backups[0].name.id)
    expect(bucket.files('a')).toBe(`2.backup j0/1.data j0/1.manifest t0/2.data t0/2.manifest ${LIVE}`)
    expect(cluster.remoteStore.backupKey).toBe(backups[1].name.key)
  })

  test('says beforehand what each backup frees, and changes nothing', async () => {
    const { bucket, cluster, backups } = await afterTwoBackups()
    const before = [bucket.files('a'), structuredClone(cluster.remoteStore)]
    expect((await deletionOf(cluster).describe(null)).deletionPlan).toMatchObject({
      upToId: backups[1].name.id,
      backups: [{ freedBytes: 1 }, { freedBytes: 3 }],
      topics: expect.arrayContaining([
        { name: 'j', isDeleted: true, bytes: 1 },
        { name: 't', isDeleted: false, bytes: 2 },
      ]),
      remainingId: null,
    })
    expect((await deletionOf(cluster).describe(backups[0].name.id)).deletionPlan).toMatchObject({
      topics: [{ name: 't', bytes: 1 }],
      remainingId: backups[1].name.id,
    })
    expect([bucket.files('a'), cluster.remoteStore]).toEqual(before)
  })

  test('frees a cluster that has only lists of heads', async () => {
    const { bucket, cluster } = newCluster()
    for (let count = 0; count < 3; count++) await cluster.step({ isBackup: false })
    await deletionOf(cluster).run((await deletionOf(cluster).describe(null)).deletionPlan.upToId)
    expect(bucket.files('a')).toBe(LIVE)
  })

  test.each([0, 1])('is finished by a repetition if its request %i to delete fails', async (failing) => {
    const { bucket, store, cluster } = await afterTwoBackups()
    let count = 0
    const remove = store.delete.bind(store)
    store.delete = (keys) =>
      count++ === failing ? Promise.reject(new ObjectStoreError('unavailable', 'down')) : remove(keys)
    await expect(deletionOf(cluster).run(null)).rejects.toThrow('down')
    expect(cluster.remoteStore.backupKey).toBe('')
    await deletionOf(cluster).run(null)
    expect(bucket.files('a')).toBe(LIVE)
  })

  test('keeps the heads that a running backup may have, and uploads that are not committed yet', async () => {
    const { bucket, cluster } = await afterTwoBackups()
    cluster.meanwhile = async () => {
      await cluster.upload()
      await cluster.upload()
      await cluster.upload('n')
      cluster.topics.delete('n')
    }
    await deletionOf(cluster).run(null)
    expect(bucket.files('a')).toBe(
      `n0/1.data n0/1.manifest ${LIVE} t0/4.data t0/4.manifest t0/5.data t0/5.manifest`,
    )
  })

  test('keeps the objects of a backup that the bucket refuses to delete', async () => {
    const { bucket, store, cluster, backups } = await afterTwoBackups()
    const { key } = backups[1].name
    const remove = store.delete.bind(store)
    store.delete = async (keys) => {
      await remove(keys.filter((one) => one !== key))
      if (keys.includes(key)) throw new ObjectStoreError('refused', 'locked', { protectedKeys: [key] })
    }
    expect(await deletionOf(cluster).run(null)).toMatchObject({
      deleted: { backupIds: [backups[0].name.id] },
      warnings: ['locked'],
    })
    expect(bucket.files('a')).toContain('2.backup j0/1.data j0/1.manifest t0/2.data')
  })

  test("rejects another cluster's backup, a future one, and a store that a clone writes to", async () => {
    const { cluster } = await afterTwoBackups()
    await expect(deletionOf(cluster).run(`${idOf('b')}/1`)).rejects.toThrow('another cluster')
    await expect(deletionOf(cluster).describe(`${cluster.id}/9`)).rejects.toThrow('has no backup')
    await expect(deletionOf(cluster).describe('1')).rejects.toThrow('not the id')
    cluster.remoteStore.checkpointNumber = 1
    await expect(deletionOf(cluster).describe(null)).rejects.toThrow("copy of this cluster's disks")
  })
})

describe('what others need', () => {
  const FIRST = 'j0/1.data j0/1.manifest t0/1.data t0/1.manifest'

  test.each(['user', 'topic', 'cluster'])(
    'a %s pin keeps its backup, which becomes the newest',
    async (reason) => {
      const { bucket, cluster, backups } = await afterTwoBackups()
      await cluster.pin(backups[0], reason, reason === 'cluster' ? idOf('b') : cluster.id)
      expect((await deletionOf(cluster).describe(null)).deletionPlan.backups).toMatchObject([
        { freedBytes: 0, pins: [{ reason }] },
        { freedBytes: 1, pins: [] },
      ])
      await deletionOf(cluster).run(null)
      expect(bucket.files('a')).toMatch(new RegExp(`^1.backup .*${FIRST} ${LIVE}$`))
      expect(cluster.remoteStore.backupKey).toBe(backups[0].name.key)
    },
  )

  test('a pin that is listed late keeps its backup', async () => {
    const { bucket, store, cluster, backups } = await afterTwoBackups()
    const { key } = await cluster.pin(backups[0], 'user')
    const content = store.objects.get(key)
    store.objects.delete(key)
    cluster.meanwhile = async () => void store.objects.set(key, content)
    expect((await deletionOf(cluster).run(null)).deleted.backupIds).toEqual([backups[1].name.id])
    expect(bucket.files('a')).toBe(`1.backup user.pin ${FIRST} ${LIVE}`)
  })

  test("the pin of a topic's restore lapses as it does in garbage collection", async () => {
    const { bucket, cluster, backups } = await afterTwoBackups()
    await cluster.pin(backups[0], 'topic')
    bucket.pass(2 * HOUR)
    await deletionOf(cluster).run(null)
    expect(bucket.files('a')).toContain('topic.pin')
    bucket.pass(1)
    await deletionOf(cluster).run(null)
    expect(bucket.files('a')).toBe(LIVE)
  })

  test('a restored cluster keeps the objects that it reads', async () => {
    const { bucket, cluster, backups } = await afterTwoBackups()
    const restored = await cluster.restore(backups[0], 'b')
    restored.deleteTopic('j')
    await restored.backUp()
    await deletionOf(cluster).run(null)
    expect(bucket.files('a')).toBe(`t0/1.data t0/1.manifest ${LIVE}`)
  })

  test('a cluster that reads the objects of another always keeps a checkpoint that tells it so', async () => {
    const { bucket, store, cluster, backups } = await afterTwoBackups()
    const restored = await cluster.restore(backups[0], 'b', { isPinned: false })
    await restored.backUp()
    await restored.backUp()
    const makeRoom = fill(store)
    expect((await deletionOf(restored).run(null)).warnings).toEqual([expect.stringContaining('/2 stays')])
    expect(bucket.files('b')).toBe('2.backup')
    makeRoom()
    await deletionOf(restored).run(null)
    expect(bucket.files('b')).toBe('4.heads')
    await deletionOf(cluster).run(null)
    expect(bucket.files('a')).toBe(`${FIRST} ${LIVE}`)
  })

  test('after a takeover, a full bucket needs no such checkpoint, unless it has a third cluster', async () => {
    const { bucket, store, cluster, backups } = await afterTwoBackups()
    const restored = await cluster.restore(backups[0], 'b', { takesOver: true })
    await restored.backUp()
    const third = await new Cluster(bucket, 'c').backUp()
    fill(store)
    await deletionOf(restored).run(null)
    expect(bucket.files('b')).toBe('1.backup cluster.pin')
    store.objects.delete(third.name.key)
    await deletionOf(restored).run(null)
    expect(bucket.files('b')).toBe('cluster.pin')
  })
})
