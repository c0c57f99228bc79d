import { DiskError, ObjectStoreError } from '@millrace/base'
import { expect, test } from 'vitest'
import { InterruptedError, UploadQueue } from '../../src/index.ts'
import { TestShard } from './rig.ts'

/** An uploader that has this step due until it succeeds. The test ends each run. */
class FakeUploader {
  partition = { topic: 'orders', index: 0 }
  isStopped = false
  failure = null
  runs = 0
  running = null

  constructor(bytes) {
    this.step = bytes === 'head' ? { kind: 'head' } : { kind: 'object', bytes }
  }

  nextStep() {
    if (this.step instanceof Error) throw this.step
    return this.step
  }

  run() {
    this.runs++
    return (this.running = Promise.withResolvers()).promise
  }

  succeed(nextStep = null) {
    this.step = nextStep
    this.running.resolve()
  }
}

function newBroker() {
  return {
    count: 0,
    tryAdd(max) {
      return this.count < max && ++this.count > 0
    },
    remove() {
      this.count--
    },
  }
}

function started(...sizes) {
  return startedOn(newBroker(), sizes)
}

function startedOn(broker, sizes) {
  const shard = new TestShard()
  // This random number adds no jitter.
  const queue = new UploadQueue(shard.dependencies, 100, () => 2 ** 31, broker)
  const uploaders = sizes.map((bytes) => new FakeUploader(bytes))
  queue.startDueSteps(uploaders)
  /** @returns how often each uploader has run after `ms` */
  const runsAfter = async (ms) => {
    await shard.settle(ms)
    queue.startDueSteps(uploaders)
    return uploaders.map(({ runs }) => runs)
  }
  return { shard, queue, uploaders, runsAfter }
}

const OUTAGE = new ObjectStoreError('unavailable', 'down')

test('uploads start in order within the memory limit, and a change of a head never waits', async () => {
  const { uploaders, runsAfter } = started(60, 40, 60, 500, 1, 'head')
  expect(await runsAfter(0)).toEqual([1, 1, 0, 0, 0, 1])
  uploaders[0].succeed()
  expect(await runsAfter(0)).toEqual([1, 1, 0, 0, 0, 1])
  expect(await runsAfter(1)).toEqual([1, 1, 1, 0, 0, 1])
  uploaders[1].succeed()
  uploaders[2].succeed()
  expect(await runsAfter(1)).toEqual([1, 1, 1, 1, 0, 1])
})

test('at most 16 uploads run, and the end of one starts the next by itself', async () => {
  const { shard, uploaders } = started(...Array.from({ length: 18 }, () => 1))
  expect(uploaders.filter(({ runs }) => runs > 0)).toHaveLength(16)
  uploaders[16].isStopped = true
  uploaders[0].succeed()
  await shard.settle(1)
  expect(uploaders.slice(16).map(({ runs }) => runs)).toEqual([0, 1])
})

test("shards share the broker's 16 uploads, but each may run one", async () => {
  const broker = newBroker()
  const [busy, other] = [16, 3].map((length) =>
    startedOn(
      broker,
      Array.from({ length }, () => 1),
    ),
  )
  expect(await other.runsAfter(0)).toEqual([1, 0, 0])
  for (const uploader of busy.uploaders.slice(0, 2)) uploader.succeed()
  await busy.runsAfter(1)
  expect([await other.runsAfter(0), broker.count]).toEqual([[1, 1, 0], 16])
})

test('a waiting uploader that no longer needs memory leaves the queue', async () => {
  const { uploaders, runsAfter } = started(60, 60, 10)
  uploaders[1].step = null
  expect(await runsAfter(0)).toEqual([1, 0, 1])
})

test('while the bucket fails, one upload at a time tries it, with a growing backoff', async () => {
  const { shard, queue, uploaders, runsAfter } = started(1, 1)
  for (const { running } of uploaders) running.reject(OUTAGE)
  expect(await runsAfter(249)).toEqual([1, 1])
  expect([queue.failure, uploaders[0].failure]).toEqual([OUTAGE, OUTAGE])
  expect(shard.lines[0]).toBe('report: an upload failed: the records stay on disk: down')
  expect(await runsAfter(1)).toEqual([2, 1])
  uploaders[0].running.reject(new ObjectStoreError('refused', 'denied'))
  expect(await runsAfter(499)).toEqual([2, 1])
  expect(await runsAfter(1)).toEqual([2, 2])
  uploaders[1].succeed({ kind: 'object', bytes: 1 })
  expect(await runsAfter(1)).toEqual([3, 3])
  expect([queue.failure, uploaders[1].failure]).toEqual([null, null])
})

test('a successful upload ends the backoff, but a change of a head does not', async () => {
  const { queue, uploaders, runsAfter } = started(1, 1, 'head')
  uploaders[0].running.reject(OUTAGE)
  uploaders[2].succeed()
  expect([await runsAfter(1), queue.failure]).toEqual([[1, 1, 1], OUTAGE])
  uploaders[1].succeed()
  expect(await runsAfter(1)).toEqual([2, 1, 1])
})

test("one partition's failure delays only its own uploads, until one succeeds", async () => {
  const { queue, uploaders, runsAfter } = started(1, 1)
  const [failing, other] = uploaders
  const loss = new ObjectStoreError('missing', 'gone')
  failing.running.reject(loss)
  other.succeed(other.step)
  expect([await runsAfter(249), queue.failure]).toEqual([[1, 2], null])
  expect(await runsAfter(1)).toEqual([2, 2])
  failing.running.reject(loss)
  expect(await runsAfter(499)).toEqual([2, 2])
  failing.step = { kind: 'head' }
  expect(await runsAfter(0)).toEqual([3, 2])
  failing.succeed({ kind: 'object', bytes: 1 })
  expect(await runsAfter(1)).toEqual([4, 2])
  failing.succeed(failing.step)
  await runsAfter(1)
  failing.running.reject(loss)
  expect(await runsAfter(250)).toEqual([6, 2])
})

test.each(['unavailable', 'missing'])(
  'a backup cancels the backoff after the failure %s',
  async (failure) => {
    const { queue, uploaders, runsAfter } = started(1)
    uploaders[0].running.reject(new ObjectStoreError(failure, 'no'))
    await runsAfter(1)
    queue.cancelBackoffs(uploaders)
    expect([queue.failure, uploaders[0].failure, await runsAfter(0)]).toEqual([null, null, [2]])
  },
)

test('an interruption is no failure, a disk error is one until nothing is due, and a bug is thrown', async () => {
  const { shard, queue, uploaders, runsAfter } = started(1)
  const [uploader] = uploaders
  uploader.running.reject(new InterruptedError())
  uploader.isStopped = true
  expect([await runsAfter(1), uploader.failure, shard.lines]).toEqual([[1], null, []])
  Object.assign(uploader, { isStopped: false, step: new DiskError('EIO', '/data', 'read') })
  await runsAfter(0)
  expect(uploader.failure).toBe(uploader.step)
  uploader.step = null
  await runsAfter(0)
  expect(uploader.failure).toBeNull()
  uploader.step = new TypeError('bug')
  expect(() => queue.startDueSteps(uploaders)).toThrow('bug')
})
