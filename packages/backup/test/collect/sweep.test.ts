import { ObjectStoreError } from '@millrace/base'
import { describe, expect, test } from 'vitest'
import { backupExpiries } from '../../src/collect/backup-expiry.ts'
import { Deletions } from '../../src/collect/sweep-deletions.ts'
import { flip, idOf } from '../rig.ts'
import { Cluster, DAY, HOUR, MINUTE, newCluster, NO_TIERS } from '../sweep-rig.ts'

const CLEAN = { problems: [] }

function refuseDeletes(store, isLocked) {
  const remove = store.delete.bind(store)
  const calls = []
  store.delete = async (keys) => {
    calls.push(keys.length)
    if (keys.some(isLocked)) throw new ObjectStoreError('refused', 'it is locked')
    await remove(keys)
  }
  return calls
}

describe('backups and their objects', () => {
  test('a backup goes once its successor is older than the delay, and takes along what only it needs', async () => {
    const { bucket, store, cluster } = newCluster()
    await cluster.step()
    await cluster.step()
    await store.put(`${cluster.id}/topics/notes.txt`, [])
    expect(await cluster.sweep(HOUR - 1)).toEqual({ deletedCount: 0, problems: [] })
    await cluster.step()
    expect(await cluster.sweep(0)).toEqual({ deletedCount: 3, problems: [] })
    expect(bucket.files('a')).toBe(
      `2.backup 3.backup ${cluster.id}/topics/notes.txt t0/2.data t0/2.manifest t0/3.data t0/3.manifest`,
    )
  })

  test("an upload above the base's head stays, although nothing names it yet", async () => {
    const { bucket, cluster } = newCluster()
    const { topics } = await cluster.step()
    await cluster.upload()
    await cluster.upload('u')
    cluster.topics = topics
    expect(await cluster.sweep()).toEqual({ deletedCount: 0, problems: [] })
    await cluster.step()
    expect(await cluster.sweep()).toEqual({ deletedCount: 5, problems: [] })
    expect(bucket.files('a')).toContain('u0/1.data')
  })

  test('a deleted topic goes once the base calls it gone, unless its id is in use again', async () => {
    const { bucket, cluster } = newCluster()
    await cluster.step()
    cluster.deleteTopic('t')
    await cluster.backUp()
    cluster.topics.set('t', [undefined])
    await cluster.sweep()
    expect(bucket.files('a')).toContain('t0/1.data')
    cluster.topics.clear()
    await cluster.sweep()
    expect(bucket.files('a')).toBe('2.backup')
  })

  test.each([
    ['backups are turned off', { isBackup: false }, '3.heads'],
    ['only partial backups follow', { isPartial: true }, '3.partial'],
  ])('the last complete backup stays whole when %s', async (_, options, newest) => {
    const { bucket, cluster } = newCluster()
    await cluster.step()
    await cluster.step(options)
    await cluster.step(options)
    await cluster.sweep(30 * DAY)
    expect(bucket.files('a')).toBe(`1.backup ${newest} t0/1.data t0/1.manifest t0/3.data t0/3.manifest`)
  })

  test('the last verified backup stays until another is verified', async () => {
    const { bucket, cluster } = newCluster()
    cluster.remoteStore.verifiedKey = (await cluster.step()).name.key
    const { name } = await cluster.step()
    expect((await cluster.sweep(30 * DAY)).deletedCount).toBe(0)
    cluster.remoteStore.verifiedKey = name.key
    await cluster.sweep()
    expect(bucket.files('a')).toBe('2.backup t0/2.data t0/2.manifest')
  })

  test('the backups that verification uses stay, and so do those that it may still choose', async () => {
    const { bucket, cluster } = newCluster()
    const keys = []
    for (let i = 0; i < 6; i++) keys.push((await cluster.step()).name.key)
    const verification = { sinceMs: 0, partitions: 0, offset: 0, lost: [], loss: '' }
    cluster.remoteStore.verification = { ...verification, checkedKey: keys[0], checkingKey: keys[2] }
    cluster.remoteStore.backupKey = keys[4]
    await cluster.sweep(30 * DAY)
    expect(bucket.files('a').match(/\d\.backup/g)).toEqual(['1.backup', '3.backup', '5.backup', '6.backup'])
  })

  test('an hourly backup keeps its objects, and waits for later hours to have backups', async () => {
    const { bucket, cluster } = newCluster()
    cluster.policy = { ...NO_TIERS, hourly: 1 }
    for (let i = 0; i < 3; i++) await cluster.step()
    await cluster.sweep(DAY)
    expect(bucket.files('a')).toBe('1.backup 3.backup t0/1.data t0/1.manifest t0/3.data t0/3.manifest')
    await cluster.step()
    await cluster.sweep()
    expect(bucket.files('a')).toBe('4.backup t0/4.data t0/4.manifest')
  })

  test('a backup that was never acknowledged is not kept as an hourly one', async () => {
    const { bucket, cluster } = newCluster()
    cluster.policy = { ...NO_TIERS, hourly: 5 }
    await cluster.step({ isAcknowledged: false })
    await cluster.step()
    await cluster.step()
    await cluster.sweep()
    expect(bucket.files('a')).toMatch(/^2.backup 3.backup t0\/2/)
  })

  test('while all backups are partial, the first of each hour stays', async () => {
    const { bucket, store, cluster } = newCluster()
    cluster.policy = { ...NO_TIERS, hourly: 24 }
    for (let i = 0; i < 8; i++) {
      await cluster.step({ isPartial: true })
      await cluster.sweep(30 * MINUTE)
    }
    expect(
      bucket
        .files('a')
        .match(/\d(?=.partial)/g)
        .join(''),
    ).toBe('13578')
    const tiers = [...(await backupExpiries(store)).values()].map(({ tier }) => tier)
    expect(tiers.join(' ')).toBe('hourly hourly hourly hourly recent')
  })

  test('a partial backup does not vouch for an earlier complete one that was never acknowledged', async () => {
    const { bucket, store, cluster } = newCluster()
    cluster.policy = { ...NO_TIERS, hourly: 5 }
    await cluster.step({ isAcknowledged: false })
    const { name } = await cluster.step({ isPartial: true })
    await cluster.step()
    await cluster.step()
    await store.delete([name.key])
    await cluster.sweep()
    expect(bucket.files('a')).toMatch(/^3.backup 4.backup t0\/3/)
  })

  test('pages are marked for each start offset, and read once', async () => {
    const { bucket, store, cluster } = newCluster()
    await cluster.upload()
    await cluster.upload('t', { appends: true })
    await cluster.upload('t', { appends: true, isPaged: true })
    cluster.topics.get('t')[0].startOffset = 1
    const early = await cluster.backUp()
    await cluster.pin(early, 'user')
    await cluster.upload('t', { appends: true, isPaged: true })
    cluster.topics.get('t')[0].startOffset = 2
    await cluster.backUp()
    await store.delete([early.name.key])
    await cluster.upload('t', { appends: true })
    await cluster.backUp()
    await cluster.sweep()
    expect(
      bucket
        .files('a')
        .match(/\d\.(data|page)/g)
        .sort()
        .join(' '),
    ).toBe('2.data 3.data 3.page 4.data 4.page 5.data')
    store.gets = []
    await cluster.upload('t', { appends: true })
    await cluster.sweep()
    expect(store.gets.filter((key) => /04-.*page$/.test(key))).toHaveLength(2)
  })

  test('a sweep reads nothing if nothing has changed, and only the new backup if no partition has', async () => {
    const { store, cluster } = newCluster()
    cluster.policy = { ...NO_TIERS, daily: 7 }
    for (let partition = 0; partition < 5; partition++) await cluster.upload('t', { partition })
    for (let day = 0; day < 4; day++) {
      await cluster.step()
      await cluster.sweep(DAY)
    }
    store.gets = []
    await cluster.sweep()
    expect(store.gets).toEqual([])
    const { name } = await cluster.backUp()
    await cluster.sweep()
    expect(store.gets).toEqual([name.key])
  })

  test('with a long delay, the backups after the base are safe without being read', async () => {
    const { bucket, store, cluster } = newCluster()
    cluster.policy = { ...NO_TIERS, deleteDelayMs: 5 * HOUR }
    const next = await cluster.restore(await cluster.step(), 'b')
    next.policy = cluster.policy
    for (let i = 0; i < 8; i++) {
      await cluster.step()
      await next.step()
      bucket.pass(HOUR)
    }
    store.gets = []
    await cluster.sweep(0)
    const read = (id) =>
      store.gets.filter((key) => key.startsWith(`${id}/backups`)).map((key) => /0*(\d+)-/.exec(key)[1])
    expect(read(cluster.id).join('')).toBe('1234569')
    expect(read(next.id).join('')).toBe('812345')
    expect(
      bucket
        .files('a')
        .match(/\d(?=.data)/g)
        .join(''),
    ).toBe('56789')
  })

  test('a sweep forgets the checkpoints that are gone', async () => {
    const { store, cluster } = newCluster()
    const { name } = await cluster.step()
    const content = store.objects.get(name.key)
    await cluster.step()
    await cluster.sweep()
    await cluster.sweep()
    await store.put(name.key, [content])
    store.gets = []
    await cluster.sweep()
    expect(store.gets).toEqual([name.key])
  })

  test('nothing is deleted beside a backup that this cluster has not written', async () => {
    const { bucket, cluster } = newCluster()
    await cluster.step()
    await cluster.step()
    cluster.remoteStore.checkpointNumber = 1
    await expect(cluster.sweep()).rejects.toThrow(`another cluster has written the backup ${cluster.id}/2`)
    await cluster.backUp({ isBackup: false })
    await expect(cluster.sweep()).rejects.toThrow('another cluster has written')
    expect(bucket.files('a')).toContain('1.backup')
  })

  test('a cluster that is restored during a sweep deletes no objects', async () => {
    const { bucket, cluster } = newCluster()
    await cluster.step()
    await cluster.step()
    cluster.meanwhile = async () => void (cluster.remoteStore.storeId = idOf('n'))
    await cluster.sweep()
    expect(bucket.files('a')).toContain('t0/1.data')
  })
})

describe('faults', () => {
  test('an unreadable manifest keeps the partitions that it might name, and no others', async () => {
    const { bucket, store, cluster } = newCluster()
    for (let i = 0; i < 2; i++) {
      await cluster.upload('u')
      await cluster.upload('u', { partition: 1 })
      await cluster.step()
    }
    const { manifestKey } = cluster.topics.get('t')[0]
    flip(store, manifestKey, -1)
    const { problems } = await cluster.sweep()
    expect(problems).toEqual([
      expect.stringMatching(`${manifestKey} is damaged.* or delete ${cluster.remoteStore.backupKey}`),
    ])
    expect(bucket.files('a').match(/..\/1.data/g)).toEqual(['t0/1.data', 'u0/1.data'])
    flip(store, manifestKey, -1)
    expect(await cluster.sweep()).toEqual({ deletedCount: 4, problems: [] })
  })

  test('a manifest that is lost after it was summarized still keeps its partition', async () => {
    const { bucket, store, cluster } = newCluster()
    await cluster.step()
    await cluster.sweep()
    const { manifestKey } = cluster.topics.get('t')[0]
    await store.delete([manifestKey])
    expect((await cluster.sweep()).problems).toEqual([expect.stringContaining(manifestKey)])
    expect(bucket.files('a')).toBe('1.backup t0/1.data')
  })

  test('a lost manifest is reported if its head was first seen in the middle of a sweep', async () => {
    const { store, cluster } = newCluster()
    await cluster.step()
    cluster.meanwhile = () => cluster.upload()
    await cluster.sweep()
    cluster.meanwhile = async () => {}
    const { manifestKey } = cluster.topics.get('t')[0]
    await store.delete([manifestKey, store.keys(cluster.id).find((key) => /01-.*data$/.test(key))])
    expect((await cluster.sweep()).problems).toEqual([expect.stringContaining(manifestKey)])
  })

  test.each(['backup', 'pin'])('an unreadable %s keeps all records', async (kind) => {
    const { bucket, store, cluster } = newCluster()
    await cluster.step()
    const backup = await cluster.step()
    const { key } = kind === 'pin' ? await cluster.pin(backup, 'user') : backup.name
    flip(store, key, -1)
    expect((await cluster.sweep()).problems).toEqual([expect.stringContaining(`${key} is damaged`)])
    expect(bucket.files('a')).toContain('t0/1.data')
  })

  test.each([/manifest$/, /backup$/])('an outage while %s is read ends the sweep', async (pattern) => {
    const { bucket, store, cluster } = newCluster()
    await cluster.step()
    await cluster.step()
    const get = store.get.bind(store)
    store.get = (key) =>
      pattern.test(key) ? Promise.reject(new ObjectStoreError('unavailable', 'down')) : get(key)
    await expect(cluster.sweep()).rejects.toThrow('down')
    expect(bucket.files('a')).toContain('t0/1.data')
  })

  test('a locked backup keeps its objects, and a locked object only itself', async () => {
    const { bucket, store, cluster } = newCluster()
    for (let i = 0; i < 4; i++) await cluster.step()
    refuseDeletes(store, (key) => /01-.*backup$|02-.*data$/.test(key))
    expect(await cluster.sweep()).toEqual({ deletedCount: 5, problems: ['it is locked'] })
    expect(bucket.files('a').split(' ').sort().join(' ')).toBe(
      '1.backup 4.backup t0/1.data t0/1.manifest t0/2.data t0/4.data t0/4.manifest',
    )
  })

  test('a batch is not repeated if the bucket names the objects that it protects', async () => {
    const { store } = newCluster()
    const refusal = new ObjectStoreError('refused', 'it is locked', { protectedKeys: ['b'] })
    store.delete = () => Promise.reject(refusal)
    const deletions = new Deletions(store)
    expect([[...(await deletions.delete(['a', 'b', 'c']))], deletions.refusal]).toEqual([['a', 'c'], refusal])
  })

  test('deletions go in batches, and cost few requests if the bucket refuses all of them', async () => {
    const { store } = newCluster()
    let isLocked = false
    const calls = refuseDeletes(store, () => isLocked)
    const keys = Array.from({ length: 2500 }, (_, at) => `key-${at}`)
    const deletions = new Deletions(store)
    await deletions.enqueue(keys.slice(0, 999))
    expect(calls).toEqual([])
    await deletions.enqueue(keys.slice(999))
    await deletions.flush()
    expect(calls).toEqual([1000, 1000, 500])
    isLocked = true
    expect((await deletions.delete(keys)).size).toBe(0)
    expect(calls).toHaveLength(3 + 3 + 200)
    store.delete = () => Promise.reject(new ObjectStoreError('refused', 'locked', { protectedKeys: ['b'] }))
    expect([...(await deletions.delete(['a', 'b', 'c']))]).toEqual(['a', 'c'])
    store.delete = () => Promise.reject(new ObjectStoreError('unavailable', 'down'))
    await expect(deletions.delete(keys)).rejects.toThrow('down')
  })
})

describe('pins', () => {
  test("a user's pin keeps its backup until it is deleted", async () => {
    const { bucket, store, cluster } = newCluster()
    const pin = await cluster.pin(await cluster.step(), 'user')
    bucket.pass(DAY)
    await cluster.step()
    expect((await cluster.sweep(30 * DAY)).deletedCount).toBe(0)
    await store.delete([pin.key])
    await cluster.sweep()
    expect(bucket.files('a')).toBe('2.backup t0/2.data t0/2.manifest')
  })

  test('a pin that the first listing lacked keeps the objects, and gets its backup back', async () => {
    const { bucket, store, cluster } = newCluster()
    const backup = await cluster.step()
    await cluster.step()
    const { key } = await cluster.pin(backup, 'cluster', idOf('b'))
    const content = store.objects.get(key)
    await store.delete([key])
    cluster.meanwhile = async () => {
      expect(bucket.files('a')).not.toContain('1.backup')
      await store.put(key, [content])
    }
    await cluster.sweep()
    expect(bucket.files('a')).toMatch(/^1.backup 2.backup t0\/1.* t0\/1/)
  })

  test('pinning an expired backup fails, and leaves no pin', async () => {
    const { bucket, cluster } = newCluster()
    const backup = await cluster.step()
    await cluster.step()
    await cluster.sweep()
    await expect(cluster.pin(backup, 'user')).rejects.toThrow('is missing')
    expect(bucket.files('a')).not.toContain('pin')
  })

  test('a restored topic keeps its objects in the directory of a deleted topic, after its pin is released', async () => {
    const { bucket, cluster } = newCluster()
    await cluster.upload('u')
    const backup = await cluster.step()
    cluster.deleteTopic('t')
    cluster.deleteTopic('u')
    await cluster.pin(backup, 'topic')
    await cluster.backUp()
    await cluster.sweep()
    expect(bucket.files('a')).toContain('1.backup 2.backup topic.pin')
    cluster.topics.set('v', backup.topics.get('t'))
    await cluster.backUp()
    await cluster.sweep()
    await cluster.sweep()
    expect(bucket.files('a')).toBe('3.backup t0/1.data t0/1.manifest')
    cluster.deleteTopic('v')
    await cluster.backUp()
    await cluster.sweep()
    expect(bucket.files('a')).toBe('4.backup')
  })

  test("a topic's pin on an unrelated cluster stays while the topic needs that cluster's objects", async () => {
    const { bucket, cluster } = newCluster()
    const backup = await cluster.step()
    await cluster.step()
    const other = new Cluster(bucket, 'b')
    await other.pin(backup, 'topic')
    other.topics = backup.topics
    bucket.pass(DAY)
    await other.backUp()
    await other.sweep()
    expect((await cluster.sweep()).deletedCount).toBe(0)
    await other.step()
    await other.sweep()
    expect(bucket.files('b')).not.toContain('pin')
  })

  test('the pin of a restore that never committed goes once the cluster has topics, and time has passed', async () => {
    const { bucket, cluster } = newCluster()
    const other = new Cluster(bucket, 'b', { pendingStoreIds: [idOf('n')] })
    const backup = await cluster.step()
    await other.pin(backup, 'cluster', idOf('n'))
    await other.pin(backup, 'cluster', idOf('m'))
    await other.step()
    await other.sweep()
    expect(bucket.files('n')).toBe('cluster.pin')
    await other.backUp()
    const { topics } = other
    other.topics = new Map()
    await other.sweep()
    expect(bucket.files('n')).toBe('cluster.pin')
    other.topics = topics
    await other.sweep()
    expect([bucket.files('n'), bucket.files('m')]).toEqual(['', 'cluster.pin'])
  })
})

describe('a restored cluster', () => {
  async function restored(options) {
    const { bucket, cluster } = newCluster()
    await cluster.upload('u')
    const next = await cluster.restore(await cluster.step(), 'b', options)
    await cluster.upload('u')
    await cluster.step()
    return { bucket, cluster, next }
  }

  test('keeps the whole backup at first, then what it still reads, and then nothing', async () => {
    const { bucket, cluster, next } = await restored()
    await next.upload('u')
    await next.backUp({ isPartial: true })
    await next.sweep()
    expect(await cluster.sweep()).toEqual({ deletedCount: 0, problems: [] })
    await next.backUp()
    await next.sweep()
    await cluster.sweep()
    expect(bucket.files('a').match(/\S*1\.(data|backup)/g)).toEqual(['t0/1.data'])
    await next.step()
    await next.sweep(MINUTE)
    expect(bucket.files('b')).toContain('cluster.pin')
    await next.sweep()
    expect(bucket.files('b')).not.toContain('pin')
    expect(await cluster.sweep()).toEqual({ deletedCount: 2, problems: [] })
  })

  test("keeps what any of its backups reads, although the source's clock is behind", async () => {
    const { bucket, cluster, next } = await restored()
    const borrowed = structuredClone(next.topics.get('u'))
    next.deleteTopic('u')
    bucket.wallMs += DAY
    await next.backUp()
    next.topics.set('v', borrowed)
    await next.backUp()
    next.deleteTopic('v')
    bucket.pass(MINUTE)
    await next.backUp()
    bucket.wallMs -= DAY
    await cluster.sweep()
    expect(bucket.files('a')).toContain('u0/1.data')
  })

  test('of an earlier release has no pin, and still keeps what it reads', async () => {
    const { bucket, cluster, next } = await restored({ isPinned: false })
    await next.upload('u')
    await next.backUp()
    await cluster.sweep()
    expect(bucket.files('a').match(/\S*1\.(data|backup)/g)).toEqual(['t0/1.data'])
  })

  test("deletes nothing of its source, and reads no unrelated cluster's manifests", async () => {
    const { bucket, next } = await restored()
    const unrelated = new Cluster(bucket, 'x')
    await unrelated.step()
    await bucket.store.delete([unrelated.topics.get('t')[0].manifestKey])
    await next.step()
    for (let i = 0; i < 3; i++) expect(await next.sweep(30 * DAY)).toEqual({ deletedCount: 0, ...CLEAN })
  })
})
