import { BufferPool, type Offset } from '@millrace/base'
import { silentLog } from '@millrace/base/node'
import type { CoordinatorEffect, CoordinatorEvent, GroupRequest, GroupResponse } from '@millrace/coordinator'
import {
  type CoordinatorRecord,
  coordinatorRecord,
  encodeCoordinatorRecord,
  ErrorCode,
} from '@millrace/protocol'
import { RecordBatchBuilder } from '@millrace/record'
import { expect, test, vi } from 'vitest'
import { IMAGE, PartitionRig } from '../../../../partition/test/partition-rig.ts'
import { batchOf } from '../../../../partition/test/support/batches.ts'
import type { GroupCoordinatorTypes } from '../../../src/coordinator/group-kind.ts'
import { encodeRecordBatches } from '../../../src/coordinator/runtime/coordinator-records.ts'
import { PartitionCoordinator } from '../../../src/coordinator/runtime/partition-coordinator.ts'
import { testGroupKind } from '../../support/group-kind.ts'

const GROUPS = testGroupKind(() => Promise.reject(new Error('no transactions')))
const REQUESTER = { clientId: 'test', clientHost: '/127.0.0.1', connectionId: 1 }
const HEARTBEAT: GroupRequest = {
  api: 'Heartbeat',
  version: 4,
  body: { groupId: 'g', generationId: 1, memberId: 'm', groupInstanceId: null },
}
const DONE: GroupResponse = { errorCode: ErrorCode.NONE }
const recordBatchOf = (records: CoordinatorRecord[], nowMs: number) =>
  encodeRecordBatches(GROUPS.codec, records, nowMs, { maxBatchBytes: Infinity, isAtomic: true })![0]!
const deletion = (group: string) => coordinatorRecord('GroupMetadata', { group }, null)

/** A coordinator with a scripted core, on a log on a simulated disk. */
class Rig {
  readonly events: CoordinatorEvent[][] = []
  /** What the core wants in answer to the next event of a kind. */
  readonly wants = new Map<CoordinatorEvent['kind'], CoordinatorEffect[]>()
  /** The next step throws this. */
  defect: Error | null = null
  readonly warnings: string[] = []
  readonly runTask = vi.fn()
  readonly rig: PartitionRig
  readonly coordinator: PartitionCoordinator<GroupCoordinatorTypes>

  /** @param written what the log has when it is led */
  constructor(written: readonly Buffer[] = []) {
    this.rig = new PartitionRig({ 'flush.policy': 'commit' })
    for (const batch of written) this.rig.partition.own.append(batch, () => [])
    const kind = { ...GROUPS, commitTimeoutMs: 5000, runTask: this.runTask, newCore: () => this.#newCore() }
    this.coordinator = new PartitionCoordinator<GroupCoordinatorTypes>(this.rig.partition, kind, {
      clock: this.rig.time,
      deadlines: this.rig.deadlines,
      logger: { ...silentLog, warn: (_fields, message) => void this.warnings.push(message) },
      pool: new BufferPool({ maxPooledBytes: 1 << 20 }),
      topics: () => ({
        byName: () => undefined,
        byId: () => undefined,
        values: () => [],
        valuesNotIn: () => [],
      }),
      mayHaveNewLeader: () => false,
    })
    this.rig.partition.addObserver(this.coordinator)
    this.coordinator.onLeadershipGained()
  }

  #newCore(): ReturnType<typeof GROUPS.newCore> {
    const events: CoordinatorEvent[] = []
    this.events.push(events)
    return {
      bytes: 0,
      groups: () => [],
      step: (_now, event) => {
        events.push(event)
        const { defect } = this
        this.defect = null
        if (defect !== null) throw defect
        const effects = this.wants.get(event.kind) ?? []
        this.wants.delete(event.kind)
        return effects
      },
    }
  }

  /** @returns where its answer will be */
  ask(): { answer: GroupResponse | null } {
    const result: { answer: GroupResponse | null } = { answer: null }
    this.coordinator
      .handleCall({ request: HEARTBEAT, requester: REQUESTER, memberUuid: '' })
      .whenComplete((answer) => (result.answer = answer))
    return result
  }

  /** Kinds of the events, for each core. */
  get kinds(): string[][] {
    return this.events.map((events) => events.map(({ kind }) => kind))
  }
}

const respond = (committedOffset: number): CoordinatorEffect => ({
  kind: 'respond',
  requestId: 0,
  response: DONE,
  committedOffset: committedOffset as Offset,
})

test('an answer leaves when the records that it tells of are committed', () => {
  const rig = new Rig()
  rig.wants.set('request', [{ kind: 'append', records: [deletion('a'), deletion('b')] }])
  rig.wants.set('appended', [respond(2)])
  const asked = rig.ask()
  expect(rig.events[0]!.at(-1)).toEqual({ kind: 'appended', endOffset: 2 })
  expect(asked.answer).toBeNull()
  rig.rig.flushed()
  expect(asked.answer).toEqual(DONE)
})

test('one that tells of what others wrote waits for them, and one that tells of nothing new does not', () => {
  const rig = new Rig()
  rig.rig.partition.own.append(recordBatchOf([deletion('a')], 0), () => [])
  rig.wants.set('request', [respond(0)])
  expect(rig.ask().answer).toEqual(DONE)
  const second = respond(1)
  rig.wants.set('request', [{ ...second, requestId: 1 } as CoordinatorEffect])
  const asked = rig.ask()
  expect(asked.answer).toBeNull()
  rig.rig.flushed()
  expect(asked.answer).toEqual(DONE)
})

test('the core hears of a refused write before anything else, and goes on', () => {
  const rig = new Rig()
  rig.rig.partition.reconfigure({
    ...rig.rig.settings,
    batchLimits: { ...rig.rig.settings.batchLimits, maxBatchBytes: 10 },
  })
  rig.wants.set('request', [{ kind: 'append', records: [deletion('a')] }])
  rig.wants.set('append-failed', [respond(0)])
  expect(rig.ask().answer).toEqual(DONE)
  expect(rig.events[0]!.at(-1)).toEqual({
    kind: 'append-failed',
    errorCode: ErrorCode.MESSAGE_TOO_LARGE,
    isRefused: true,
  })
})

test('the core begins with all that the log has, and anew with another leader epoch', () => {
  const batches = ['a', 'b', 'c'].map((group) => recordBatchOf([deletion(group)], 0))
  const rig = new Rig(batches)
  const [loaded] = rig.events[0] as Extract<CoordinatorEvent, { kind: 'loaded' }>[]
  expect(loaded!.isLast).toBe(true)
  expect(loaded!.records.map(({ offset, record }) => [offset, record])).toEqual([
    [0, deletion('a')],
    [1, deletion('b')],
    [2, deletion('c')],
  ])
  const waiting = rig.ask()
  rig.rig.partition.update({ ...IMAGE, leaderEpoch: 4 as never, partitionEpoch: 1 })
  expect(waiting.answer).toEqual({ errorCode: ErrorCode.NOT_COORDINATOR })
  expect(rig.kinds).toEqual([['loaded', 'request', 'resign'], ['loaded']])
})

test('a coordinator is not settled while a task of its loaded log waits, although that log is committed', () => {
  const { rig, wants, coordinator, runTask } = new Rig()
  const { partition } = rig
  partition.own.append(recordBatchOf([deletion('a')], 0), () => [])
  vi.spyOn(partition.own, 'whenCommitted').mockImplementationOnce((waiter) =>
    waiter.fail(ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND),
  )
  wants.set('loaded', [{ kind: 'task', committedOffset: 1 } as never])
  partition.update({ ...IMAGE, leaderEpoch: 4 as never, partitionEpoch: 1 })
  rig.flushed()
  expect(partition.highWatermark).toBe(1)
  expect(runTask).not.toHaveBeenCalled()
  expect(coordinator.settled === null).toBe(true)
  rig.time.advance(100)
  expect(runTask).toHaveBeenCalledOnce()
  expect(coordinator.settled === null).toBe(false)
})

test('groups are not served from a log of which a part can not be read, and it is read again later', () => {
  const damaged = new RecordBatchBuilder({ maxBytes: 1000 })
  damaged.tryAppend(0, encodeCoordinatorRecord(deletion('a')).key, Buffer.from([0x7f, 0xff]))
  const rig = new Rig([batchOf(['of a type that nobody knows']), damaged.build()])
  expect(rig.kinds).toEqual([[]])
  rig.rig.time.advance(10_000)
  expect(rig.kinds).toEqual([[], []])
})

test('a core that can not know what was written is replaced by one that reads it', () => {
  const rig = new Rig()
  rig.wants.set('timer', [{ kind: 'reload' }, { kind: 'timer', atMonoMs: 0 }])
  rig.wants.set('request', [{ kind: 'timer', atMonoMs: rig.rig.time.monoMs() + 50 }])
  const waiting = rig.ask()
  rig.rig.time.advance(50)
  expect(rig.kinds).toEqual([['loaded', 'request', 'timer'], ['loaded']])
  expect(waiting.answer).toEqual({ errorCode: ErrorCode.NOT_COORDINATOR })
})

const LONG_DELETIONS = Array.from({ length: 100 }, (_, i) => deletion(String(i).padEnd(30_000, 'g')))

test('a write above max.message.bytes is split if it may be', () => {
  const rig = new Rig()
  rig.wants.set('request', [{ kind: 'append', records: LONG_DELETIONS }])
  rig.ask()
  expect(rig.events[0]!.at(-1)).toEqual({ kind: 'appended', endOffset: 100 })
})

test('a write that may not be split is refused, and the log names the key to raise once', () => {
  const rig = new Rig()
  for (let i = 0; i < 2; i++) {
    rig.wants.set('request', [{ kind: 'append', records: LONG_DELETIONS, isAtomic: true }])
    rig.ask()
    expect(rig.events[0]!.at(-1)).toEqual({
      kind: 'append-failed',
      errorCode: ErrorCode.MESSAGE_TOO_LARGE,
      isRefused: true,
    })
  }
  expect(rig.rig.partition.log.logEndOffset).toBe(0)
  expect(rig.warnings).toEqual([expect.stringContaining('max.message.bytes')])
})

test('a core that throws is replaced, and its clients are told to ask again', () => {
  const rig = new Rig()
  const waiting = rig.ask()
  rig.defect = new RangeError('a defect')
  expect([rig.ask().answer, waiting.answer]).toMatchObject([
    { errorCode: ErrorCode.NOT_COORDINATOR },
    { errorCode: ErrorCode.NOT_COORDINATOR },
  ])
  rig.rig.time.advance(100)
  rig.ask()
  expect(rig.events[1]!.map(({ kind }) => kind)).toEqual(['loaded', 'request'])
})
