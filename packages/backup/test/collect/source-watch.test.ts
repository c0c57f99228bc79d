import { describe, expect, test } from 'vitest'
import { flip } from '../rig.ts'
import { DAY, HOUR, MINUTE, newCluster, NO_TIERS } from '../sweep-rig.ts'

const CLEAN = { problems: [] }

describe('a takeover', () => {
  async function taken() {
    const { bucket, cluster } = newCluster()
    await cluster.upload('u')
    const older = await cluster.step()
    const backup = await cluster.step()
    const next = await cluster.restore(backup, 'b', { takesOver: true })
    expect(await next.sweep(0)).toEqual({ deletedCount: 0, ...CLEAN })
    return { bucket, cluster, next, older, backup }
  }

  test('waits for silence and for a complete backup, and keeps what is still read', async () => {
    const { bucket, next } = await taken()
    await next.step({ isPartial: true })
    expect((await next.sweep(DAY)).deletedCount).toBe(0)
    await next.backUp()
    expect(await next.sweep()).toMatchObject(CLEAN)
    expect(bucket.files('a')).toBe('u0/1.data u0/1.manifest')
  })

  test('deletes nothing until the source has been silent for twice the delay', async () => {
    const { next } = await taken()
    await next.step()
    expect((await next.sweep(2 * HOUR - 2)).deletedCount).toBe(0)
    expect((await next.sweep(0)).deletedCount).toBe(6)
  })

  test("waits for three of the source's intervals, which a jump of the clock doesn't shorten", async () => {
    const { bucket, cluster } = newCluster()
    cluster.policy = { ...NO_TIERS, intervalMs: DAY }
    const next = await cluster.restore(await cluster.step(), 'b', { takesOver: true })
    await next.step()
    await next.sweep(0)
    bucket.wallMs += 30 * DAY
    await next.sweep(3 * DAY - 2)
    expect(bucket.files('a')).toContain('1.backup')
    await next.sweep(0)
    expect(bucket.files('a')).toBe('')
  })

  test.each([
    ['is of a release that recorded no interval', undefined, {}],
    ['has turned backups off', NO_TIERS, { isBackup: false }],
  ])('with a short delay spares a quiet source that %s', async (_, policy, options) => {
    const { bucket, cluster } = newCluster()
    cluster.policy = policy
    const backup = await cluster.step()
    for (let i = 0; i < 5; i++) {
      bucket.pass(30 * MINUTE)
      await cluster.backUp(options)
    }
    const next = await cluster.restore(backup, 'b', { takesOver: true })
    next.policy = { ...NO_TIERS, deleteDelayMs: 2000, intervalMs: 1000 }
    await next.step()
    await next.sweep(0)
    const files = bucket.files('a')
    await next.sweep(90 * MINUTE - 2)
    expect(bucket.files('a')).toBe(files)
    await next.sweep(0)
    expect(bucket.files('a')).toBe('')
  })

  test('releases the pin of a topic that the source had restored, after its other backups', async () => {
    const { bucket, cluster } = newCluster()
    await cluster.pin(await cluster.step(), 'topic')
    const next = await cluster.restore(await cluster.step(), 'b', { takesOver: true })
    next.policy = { ...NO_TIERS, daily: 2 }
    await next.step()
    await next.sweep(0)
    await next.sweep(DAY)
    expect(bucket.files('a')).toContain('1.backup 2.backup topic.pin')
    next.policy = NO_TIERS
    await next.sweep()
    await next.sweep()
    expect(bucket.files('a')).toBe('')
  })

  test("lets the source's backups age out, and keeps its last uploads as long as its last backup", async () => {
    const { bucket, cluster } = newCluster()
    await cluster.step()
    await cluster.step()
    const backup = await cluster.step()
    await cluster.upload()
    const next = await cluster.restore(backup, 'b', { takesOver: true })
    next.policy = { ...NO_TIERS, daily: 2 }
    await next.step()
    await next.sweep(0)
    await next.sweep(DAY - 2)
    expect(bucket.files('a')).toContain('2.backup')
    await next.sweep(0)
    await next.step()
    expect(
      bucket
        .files('a')
        .match(/\d\.(data|backup)/g)
        .join(' '),
    ).toBe('1.backup 3.backup 1.data 3.data 4.data')
    await next.sweep(DAY)
    await next.step()
    await next.sweep()
    expect(bucket.files('a')).toBe('')
  })

  test.each([
    ['has its own', (name) => ({ verifiedKey: name.key })],
    ['stops verifying', () => ({ verification: null })],
  ])("keeps the source's verified backup until it %s", async (_, change) => {
    const { bucket, cluster } = newCluster()
    cluster.remoteStore.verifiedKey = (await cluster.step()).name.key
    const next = await cluster.restore(await cluster.step(), 'b', { takesOver: true })
    const { name } = await next.step()
    next.remoteStore.verification = { checkingKey: '', checkedKey: '' }
    await next.sweep(0)
    await next.sweep(DAY)
    expect(bucket.files('a')).toBe('1.backup t0/1.data t0/1.manifest')
    Object.assign(next.remoteStore, change(name))
    await next.sweep()
    expect(bucket.files('a')).toBe('')
  })

  test('backs off for good when the source makes a backup, and both clusters say so', async () => {
    const { bucket, cluster, next } = await taken()
    await next.step()
    bucket.pass(MINUTE)
    await cluster.backUp()
    const files = bucket.files('a')
    for (let i = 0; i < 3; i++) {
      expect((await next.sweep(30 * DAY)).problems).toEqual([
        expect.stringContaining(`${cluster.id} has run again`),
      ])
      next.restart()
    }
    expect(bucket.files('a')).toBe(files)
    expect((await cluster.sweep()).problems).toEqual([
      expect.stringContaining(`taken over by the cluster ${next.id}`),
    ])
    await bucket.store.delete(bucket.store.keys(`${next.id}/takeovers/`))
    await next.sweep()
    expect(await next.sweep(DAY)).toMatchObject(CLEAN)
    expect(bucket.files('a')).toBe('u0/1.data u0/1.manifest')
  })

  test.each([
    ['an upload', (cluster) => cluster.upload()],
    ['a new topic', (cluster) => cluster.upload(`v`, { partition: cluster.topics.get('v')?.length ?? 0 })],
    [
      'a late backup',
      async (cluster) => {
        cluster.bucket.wallMs -= 30 * DAY
        await cluster.backUp()
        cluster.bucket.wallMs += 30 * DAY
      },
    ],
  ])('waits anew after %s of the source', async (_, write) => {
    const { bucket, cluster, next } = await taken()
    await next.step()
    const problems = [expect.stringContaining(`${cluster.id} has written to the bucket`)]
    for (let i = 0; i < 3; i++) {
      await write(cluster)
      expect(await next.sweep(DAY)).toMatchObject({ problems })
      expect(await next.sweep()).toMatchObject({ problems })
      expect(bucket.files('a')).toContain('1.backup')
    }
    expect(bucket.store.keys(`${next.id}/takeovers/`)).toHaveLength(2)
    expect(await next.sweep()).toMatchObject(CLEAN)
    expect(bucket.files('a')).toBe('u0/1.data u0/1.manifest')
  })

  test('spares what the source writes during a sweep', async () => {
    const { bucket, cluster, next } = await taken()
    await next.step()
    next.meanwhile = () => cluster.upload()
    await next.sweep(DAY)
    expect(bucket.files('a')).toBe('t0/3.data t0/3.manifest u0/1.data u0/1.manifest')
  })

  test('deletes no records if the source makes a backup during a sweep', async () => {
    const { bucket, cluster, next } = await taken()
    await next.step()
    next.meanwhile = () => cluster.backUp()
    await next.sweep(DAY)
    expect(bucket.files('a')).toContain('t0/2.data')
  })

  test('deletes nothing of the source if its record of the takeover is damaged', async () => {
    const { bucket, next } = await taken()
    await next.step()
    flip(bucket.store, bucket.store.keys(`${next.id}/takeovers/`)[0], -1)
    expect((await next.sweep(DAY)).problems).toEqual([expect.stringContaining('.takeover is damaged')])
    expect(bucket.files('a')).toContain('1.backup')
  })

  test('honours a second taker, and the pins of users', async () => {
    const { bucket, cluster, next, older, backup } = await taken()
    const second = await cluster.restore(backup, 'c', { takesOver: true })
    const pin = await cluster.pin(older, 'user')
    await next.upload('u')
    await next.step()
    const files = bucket.files('a')
    await next.sweep(DAY)
    expect(bucket.files('a')).toBe(files)
    await bucket.store.delete([pin.key])
    await second.step()
    expect(await next.sweep()).toMatchObject(CLEAN)
    expect(bucket.files('a')).toBe('u0/1.data u0/1.manifest')
  })

  test('of a taker removes its pins with its last backup', async () => {
    const { bucket, next } = await taken()
    const third = await next.restore(await next.step(), 'c', { takesOver: true })
    await third.step()
    await third.sweep(0)
    expect(await third.sweep(DAY)).toMatchObject(CLEAN)
    expect([bucket.files('a'), bucket.files('b')]).toEqual(['u0/1.data u0/1.manifest', ''])
  })
})
