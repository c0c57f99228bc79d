/** When offsets are committed. The member is a stand-in with one partition. */
import { BrokerError, MillraceError, TimeoutError } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { expect, test, vi } from 'vitest'
import { VirtualWorld } from '../../../net/test/virtual/world.ts'
import { OffsetCommits } from '../../src/consumer/offset-commits.ts'
import { resolveRunSettings } from '../../src/consumer/run-settings.ts'

const PLACE = { topic: 'orders', partition: 0 }

function rig(own = {}, config = {}, start = 'latest') {
  const world = new VirtualWorld()
  const buffer = {
    ...PLACE,
    startOffset: 5,
    storedOffset: 5,
    finishedOffset: 5,
    hasSliceInProgress: false,
    ...own,
  }
  const member = {
    buffers: [buffer],
    identity: {},
    bufferOf: ({ partition }) => (partition === 0 ? buffer : undefined),
    commit: vi.fn(async () => {}),
  }
  const told = []
  const instrumentation = { hasListeners: () => true, emit: () => told.push('event') }
  const logger = { warn: () => told.push('warning') }
  const settings = resolveRunSettings({ instrumentation, logger }, new Map([['orders', start]]), config)
  const commits = new OffsetCommits({ member, settings, env: world, onFatal: () => told.push('crash') })
  return {
    world,
    buffer,
    member,
    commits,
    told,
    sent: () => member.commit.mock.calls.map(([[{ offset }]]) => offset),
  }
}

test('batches that end within 25 ms share one commit, and an idle consumer keeps no timer', async () => {
  const { world, buffer, commits, sent } = rig()
  for (const offset of [6, 7, 8]) {
    buffer.finishedOffset = offset
    commits.onBatchEnd()
    commits.onTick()
  }
  await world.advance(24)
  expect(sent()).toEqual([6])
  await world.advance(26)
  expect([sent(), world.pendingTimers]).toEqual([[6, 8], 0])
})

test('without autoCommit, nothing is committed by itself', async () => {
  const { world, commits, sent } = rig({ finishedOffset: 6 }, { autoCommit: false })
  commits.onBatchEnd()
  await Promise.all([commits.autoCommit(), commits.flush()])
  expect([sent(), world.pendingTimers]).toEqual([[], 0])
})

test.each([
  [{ storedOffset: -1 }, 'latest', [5], []],
  [{ storedOffset: -1, startOffset: 0, finishedOffset: 0 }, 'latest', [0], []],
  [{ storedOffset: -1 }, 'earliest', [], []],
  [{ storedOffset: -1, finishedOffset: -1 }, 'latest', [], []],
  [{ storedOffset: -1, finishedOffset: 7 }, 'latest', [7], ['event']],
  [{ storedOffset: 0, finishedOffset: 0 }, 'latest', [], []],
  [{ finishedOffset: 0 }, 'latest', [0], ['event']],
  [{ finishedOffset: 7, hasSliceInProgress: true }, 'latest', [], []],
])('at rest, a partition with %j that starts at the %s commits %j, once', async (own, start, ...expected) => {
  const { world, commits, sent, told } = rig(own, {}, start)
  for (let tick = 0; tick < 2; tick++) {
    commits.onTick()
    await world.settle()
  }
  expect([sent(), told]).toEqual(expected)
})

test("a tick does not overwrite the program's own commit", async () => {
  const { buffer, commits, sent } = rig()
  buffer.finishedOffset = 7
  await commits.autoCommit()
  await commits.commit([{ ...PLACE, offset: 2, metadata: null }])
  await commits.commitMovedPositions()
  expect(sent()).toEqual([7, 2])
})

test.each([
  [new TimeoutError('late'), ['warning']],
  [new BrokerError(ErrorCode.NOT_COORDINATOR, 'commit'), ['warning']],
  [new MillraceError('PARTITION_LOST', 'lost'), []],
  [new MillraceError('CLOSED', 'closed'), ['warning']],
  [new BrokerError(ErrorCode.GROUP_AUTHORIZATION_FAILED, 'commit'), ['crash']],
])('an automatic commit that fails with %s causes %j, and is repeated', async (error, expected) => {
  const { buffer, member, commits, sent, told } = rig({ finishedOffset: 7 })
  member.commit.mockRejectedValueOnce(error)
  await commits.commitMovedPositions()
  expect([told, commits.isCommitted(buffer)]).toEqual([expected, false])
  await commits.commitMovedPositions()
  expect([sent(), commits.isCommitted(buffer)]).toEqual([[7, 7], true])
})

test('flush waits for a commit that is still on its way', async () => {
  const { world, member, commits, told } = rig({ finishedOffset: 7 })
  const answer = Promise.withResolvers()
  member.commit.mockReturnValueOnce(answer.promise)
  void commits.autoCommit()
  void commits.flush().then(() => told.push('flushed'))
  await world.settle()
  answer.resolve()
  await world.settle()
  expect(told).toEqual(['event', 'flushed'])
})

test("a transaction's offsets count as committed, and those of other members are skipped", () => {
  const { buffer, commits } = rig({ finishedOffset: 7 })
  commits.onTransactionCommitted([
    { topic: 'orders', partitions: [1, 0].map((partition) => ({ partition, offset: '7' })) },
  ])
  expect([commits.uncommittedOffsets(), commits.isCommitted(buffer)]).toEqual([[], true])
})

test('autoCommitInterval counts from the start, and then from the last commit', async () => {
  const { world, commits } = rig({ finishedOffset: 7 }, { autoCommitInterval: 100 })
  const dueAfter = (ms) => world.advance(ms).then(() => commits.isDue)
  expect([await dueAfter(99), await dueAfter(1)]).toEqual([false, true])
  await commits.autoCommit()
  expect([await dueAfter(99), await dueAfter(1)]).toEqual([false, true])
})

test('flush commits at once, also for a partition that a handler has', async () => {
  const { commits, sent } = rig({ finishedOffset: 7, hasSliceInProgress: true })
  const flushed = commits.flush()
  expect(sent()).toEqual([7])
  await flushed
})
