import { ObjectStoreError } from '@millrace/base'
import { expect, test } from 'vitest'
import { listHeads, VerificationPass } from '../../src/verify/verification-pass.ts'
import { flip, TOPIC } from '../rig.ts'
import { keysOf, spyOn, uploadsOf } from '../verification-rig.ts'

const START = { partitions: 0, offset: 0, lost: [], loss: '' }
const NEVER = 2 ** 50

function backupOf(heads, atMs = 0) {
  const topic = { name: 'orders', id: TOPIC, partitions: heads.map((head) => ({ head })) }
  return { name: { atMs }, image: { topics: { values: () => [topic], byId: () => topic } } }
}

function passOf({ store, head }, options = {}) {
  const defaults = { base: null, progress: START, recheckMs: NEVER, rereadMs: NEVER, admit: async () => {} }
  return new VerificationPass({ store, backup: backupOf([head]), ...defaults, ...options })
}

async function run(uploads, options) {
  const pass = passOf(uploads, options)
  await pass.run()
  return pass.progress
}

test('partitions are listed by topic id, without those that have no head', () => {
  const topics = ['b', 'c', 'a'].map((id) => ({ name: id, id, partitions: [{}, { head: id }] }))
  expect(listHeads({ topics: { values: () => topics } }).map(({ id }) => id)).toEqual(['a/1', 'b/1', 'c/1'])
})

test('a pass reads what its base lacks, and an idle partition costs nothing', async () => {
  const uploads = await uploadsOf(2)
  const base = backupOf([uploads.head])
  const spy = spyOn(uploads.store)
  expect([await run(uploads, { base }), spy.gets]).toEqual([{ ...START, partitions: 1 }, []])
  await uploadsOf(1, uploads)
  const admitted = []
  await run(uploads, { base, admit: async (bytes) => void admitted.push(bytes) })
  expect([spy.read, admitted]).toEqual([keysOf(uploads).slice(2), [0, uploads.head.bytes / 3]])
})

test('an interrupted pass continues at its partition and offset', async () => {
  const uploads = await uploadsOf(3)
  let admitted = 0
  const pass = passOf(uploads, { admit: async () => expect(++admitted).toBeLessThan(4) })
  await expect(pass.run()).rejects.toThrow('less than 4')
  expect(pass.progress).toEqual({ ...START, offset: 4 })
  const spy = spyOn(uploads.store)
  const backup = backupOf([uploads.head, uploads.head, uploads.head])
  expect(await run(uploads, { backup, progress: { ...START, partitions: 1, offset: 4 } })).toEqual({
    ...START,
    partitions: 3,
  })
  const [first, second, third] = keysOf(uploads)
  expect(spy.read.toSorted((a, b) => (a < b ? -1 : 1))).toEqual([first, second, third, third])
})

test('a failure in one partition stops the downloads of the others', async () => {
  const uploads = await uploadsOf(5)
  const spy = spyOn(uploads.store)
  let admitted = 0
  const admit = async () => expect(++admitted).not.toBe(1)
  await expect(run(uploads, { backup: backupOf([uploads.head, uploads.head]), admit })).rejects.toThrow(
    'not to be 1',
  )
  await new Promise((resolve) => setImmediate(resolve))
  expect(spy.read.length).toBeLessThan(2)
})

test.each(['data', 'manifest'])(
  'a pass knows which backups need the %s object that it fails at',
  async (kind) => {
    const uploads = await uploadsOf(2)
    const { store, head } = uploads
    const key = keysOf(uploads, kind).at(-1)
    const pass = passOf(uploads)
    expect(await pass.hasFailedOutside(backupOf([]))).toBe(false)
    const get = store.get.bind(store)
    store.get = (one, range) =>
      one === key ? Promise.reject(new ObjectStoreError('refused', 'no access')) : get(one, range)
    await expect(pass.run()).rejects.toThrow('no access')
    store.get = get
    const later = (await uploadsOf(1, uploads)).head
    const backups = [[head], [later], [{ ...later, startOffset: 4 }], []].map((heads) => backupOf(heads))
    const outside = await Promise.all(backups.map((backup) => pass.hasFailedOutside(backup)))
    expect(outside).toEqual([false, kind === 'manifest', true, true])
  },
)

test('a loss is remembered until everything from there on has been read', async () => {
  const uploads = await uploadsOf(3)
  const [, second, third] = keysOf(uploads)
  for (const key of [second, third]) flip(uploads.store, key, 30)
  let progress = await run(uploads)
  const lostAt = (offset) => ({ lost: [{ topicId: TOPIC, partition: 0, offset }] })
  expect(progress).toMatchObject({ ...lostAt(2), loss: expect.stringMatching(`^orders-0: .*${second}`) })
  const again = () =>
    run(uploads, { base: backupOf([uploads.head]), progress: { ...progress, partitions: 0 } })
  flip(uploads.store, second, 30)
  expect((progress = await again())).toMatchObject(lostAt(4))
  expect(passOf(uploads, { backup: backupOf([]), progress }).progress).toEqual(START)
  expect(passOf(uploads, { progress }).progress).toEqual(progress)
  flip(uploads.store, third, 30)
  const spy = spyOn(uploads.store)
  expect([await again(), spy.read]).toEqual([{ ...START, partitions: 1 }, [third]])
})

test.each([250, 3000, -250])(
  'old objects are read once in a cycle, with %d ms between backups',
  async (stepMs) => {
    const uploads = await uploadsOf(20)
    const spy = spyOn(uploads.store)
    const at = (step) => backupOf([uploads.head], 1e6 + step * stepMs)
    const reads = []
    for (let step = 0; step < 6000 / Math.abs(stepMs); step++) {
      const before = spy.read.length
      await run(uploads, { base: at(step), backup: at(step + 1), recheckMs: 1000, rereadMs: 5500 })
      reads.push(spy.read.length - before)
    }
    expect(spy.read.toSorted((a, b) => (a < b ? -1 : 1))).toEqual(keysOf(uploads))
    expect(Math.max(...reads)).toBeLessThan(20)
    expect(spy.gets.filter((key) => key.endsWith('.manifest'))).toHaveLength(Math.min(6, reads.length))
  },
)

test('partitions take their turns at different times', async () => {
  const uploads = await uploadsOf(1)
  const heads = Array.from({ length: 40 }, () => uploads.head)
  const spy = spyOn(uploads.store)
  await run(uploads, {
    base: backupOf(heads, 0),
    backup: backupOf(heads, 500),
    recheckMs: 1000,
    rereadMs: 1000,
  })
  expect(spy.read.length).toBeGreaterThan(10)
  expect(spy.read.length).toBeLessThan(30)
})
