import { AcknowledgeType, ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { AcquisitionLock, ShareSessions } from '../../src/index.ts'

const { ACCEPT, REJECT, RENEW } = AcknowledgeType
const partitionOf = (nodeId) => ({
  key: `id:${nodeId}`,
  topicId: 'id',
  topic: 'jobs',
  partition: nodeId,
  level: 0,
})

/** Broker N leads partition N. */
function rig(brokers = [1]) {
  const ended = []
  const sessions = new ShareSessions(500, (lock, loss) => ended.push([lock.offset, loss]))
  sessions.setPartitions(new Map(brokers.map((nodeId) => [nodeId, [partitionOf(nodeId)]])))
  const respond = (nowMs, { nodeId = 1, offsets = [], errorCode = 0, deliveryCount = 1 } = {}) => {
    const locks = offsets.map(
      (offset) => new AcquisitionLock(nodeId, partitionOf(nodeId), offset, offset, deliveryCount),
    )
    sessions.of(nodeId).onResponse(nowMs, () => errorCode, locks)
    return locks
  }
  const acquire = (offsets, options) => {
    sessions.poll(0, offsets.length)
    return respond(0, { offsets, ...options })
  }
  return { sessions, ended, respond, acquire }
}

const batchesOf = ({ topics }) =>
  topics.flatMap(({ partitions }) =>
    partitions.flatMap(({ acknowledgementBatches }) =>
      acknowledgementBatches.map((batch) => [batch.firstOffset, batch.lastOffset, ...batch.acknowledgeTypes]),
    ),
  )

describe('fetches', () => {
  it('open the session with its partitions, and then name only changes', () => {
    const { sessions, respond } = rig()
    expect(sessions.poll(0, 5)).toMatchObject([
      {
        shareSessionEpoch: 0,
        topics: [{ partitions: [{ partitionIndex: 1 }] }],
        fetch: { maxRecords: 5, maxWaitMs: 500 },
      },
    ])
    expect(sessions.poll(1, 9)).toEqual([])
    respond(500)
    expect(sessions.poll(500, 5)).toMatchObject([{ shareSessionEpoch: 1, topics: [] }])
    respond(1000)
    sessions.setPartitions(new Map([[1, [partitionOf(2)]]]))
    expect(sessions.poll(1000, 5)).toMatchObject([
      {
        topics: [{ partitions: [{ partitionIndex: 2 }] }],
        fetch: { forgottenTopicsData: [{ partitions: [1] }] },
      },
    ])
  })

  it('together ask for no more records than there are places, and give each broker its turn', () => {
    const { sessions, respond } = rig([1, 2, 3])
    const turns = [0, 1, 2, 3].map((step) => {
      const [request, ...others] = sessions.poll(step * 200, 1)
      expect([request.fetch.maxRecords, others, sessions.poll(step * 200, 1)]).toEqual([1, [], []])
      expect(request.fetch.maxWaitMs).toBeLessThanOrEqual(500 / 3)
      respond(step * 200, request)
      return request.nodeId
    })
    expect(turns).toEqual([1, 2, 3, 1])
  })

  it('go to the broker with a backlog, while the others are probed without a wait', () => {
    const { sessions, respond } = rig([1, 2])
    sessions.poll(0, 10)
    respond(1, { offsets: [0] })
    respond(1, { nodeId: 2 })
    expect(sessions.poll(100, 10)).toMatchObject([{ nodeId: 1, fetch: { maxRecords: 10, maxWaitMs: 0 } }])
    respond(101, { offsets: [1] })
    expect(sessions.poll(101, 10)).toMatchObject([
      { nodeId: 2, fetch: { maxRecords: 1, maxWaitMs: 0 } },
      { nodeId: 1, fetch: { maxRecords: 9 } },
    ])
  })

  it('take back the places of a broker that does not respond', () => {
    const { sessions } = rig([1, 2])
    expect(sessions.poll(0, 1)).toMatchObject([{ nodeId: 1 }])
    expect(sessions.wakeAtMs).toBeLessThan(1500)
    expect(sessions.poll(sessions.wakeAtMs, 1)).toMatchObject([{ nodeId: 2 }])
  })

  it('wait only a fraction of the time for which the newest job has run', () => {
    const { sessions, acquire, respond } = rig()
    acquire([0])
    expect(sessions.poll(1, 1)[0].fetch.maxWaitMs).toBe(20)
    respond(400)
    expect(sessions.poll(400, 1)[0].fetch.maxWaitMs).toBe(100)
  })
})

it.each([100, 40_000])(
  'after %i ms without a place, a lower level waits until the higher one has responded',
  (pauseMs) => {
    const { sessions } = rig([])
    const partitions = [0, 1].map((level) => ({ ...partitionOf(level), level }))
    const exchange = (nowMs) =>
      sessions
        .poll(nowMs, 4)
        .map(({ level }) => (sessions.of(1, level).onResponse(nowMs, () => 0, []), level))
    sessions.setPartitions(new Map([[1, partitions]]))
    for (const nowMs of [0, 1, 2]) exchange(nowMs)
    sessions.poll(3, 0)
    expect(exchange(pauseMs)).toEqual([0])
    expect(exchange(pauseMs)).toContain(1)
  },
)

describe('acknowledgements', () => {
  it('are merged into ascending ranges, and confirmed only by the response', () => {
    const { sessions, acquire, respond, ended } = rig()
    const locks = acquire([0, 1, 2, 3, 4])
    for (const at of [4, 1, 0]) sessions.acknowledge(locks[at], ACCEPT, 0)
    sessions.acknowledge(locks[2], REJECT, 0)
    expect(sessions.poll(0, 0)).toEqual([])
    const [request] = sessions.poll(sessions.wakeAtMs, 0)
    expect(batchesOf(request)).toEqual([
      [0, 1, ACCEPT],
      [2, 2, REJECT],
      [4, 4, ACCEPT],
    ])
    expect(ended).toEqual([])
    respond(30)
    expect(ended.toSorted(([one], [other]) => one - other)).toEqual(
      [0, 1, 2, 4].map((offset) => [offset, null]),
    )
  })

  it('wait for more during a backlog, unless the record was delivered before', () => {
    for (const [deliveryCount, sent] of [
      [1, []],
      [2, [[0, 0, ACCEPT]]],
    ]) {
      const { sessions, acquire } = rig()
      sessions.acknowledge(acquire([0], { deliveryCount })[0], ACCEPT, 1)
      expect(batchesOf(sessions.poll(1, 1)[0])).toEqual(sent)
    }
  })

  it('that are rejected together are repeated one by one, so that only the lost lock fails', () => {
    const { sessions, acquire, respond, ended } = rig()
    for (const lock of acquire([0, 1, 2])) sessions.acknowledge(lock, ACCEPT, 0)
    for (let nowMs = 100; ended.length < 3; nowMs++) {
      const hasLost = batchesOf(sessions.poll(nowMs, 0)[0]).some(([first, last]) => first <= 1 && last >= 1)
      respond(nowMs, { errorCode: hasLost ? ErrorCode.INVALID_RECORD_STATE : 0 })
    }
    expect(ended).toEqual([
      [0, null],
      [1, ErrorCode.INVALID_RECORD_STATE],
      [2, null],
    ])
  })

  it('are repeated if the broker could not store them', () => {
    const { sessions, acquire, respond, ended } = rig()
    sessions.acknowledge(acquire([0])[0], ACCEPT, 0)
    sessions.poll(100, 0)
    respond(100, { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE })
    expect(sessions.poll(100, 1)).toEqual([])
    expect(batchesOf(sessions.poll(sessions.wakeAtMs, 0)[0])).toEqual([[0, 0, ACCEPT]])
    respond(300)
    expect(ended).toEqual([[0, null]])
  })
})

describe('a lock', () => {
  it('is renewed after a third of its time, before the next fetch', () => {
    const { sessions, acquire, respond, ended } = rig()
    acquire([7])
    for (const nowMs of [10_000, 20_000, 30_000, 40_000]) {
      sessions.poll(nowMs - 1, 0)
      expect(sessions.wakeAtMs).toBe(nowMs)
      const [request] = sessions.poll(nowMs, 1)
      expect([request.isRenewAck, request.fetch, batchesOf(request)]).toEqual([true, null, [[7, 7, RENEW]]])
      respond(nowMs + 5)
    }
    expect(ended).toEqual([])
  })

  it.each([
    ['expired', ({ sessions }) => sessions.poll(30_000, 0)],
    ['session-ended', ({ sessions }) => sessions.of(1).onEnded(0)],
    ['leader-changed', ({ sessions }) => sessions.setPartitions(new Map([[2, [partitionOf(1)]]]))],
    ['acquired-again', ({ acquire }) => acquire([7])],
    [
      ErrorCode.NOT_LEADER_OR_FOLLOWER,
      ({ sessions }) => sessions.of(1).onFetchError('id:1', ErrorCode.NOT_LEADER_OR_FOLLOWER),
    ],
  ])('is lost with the reason %s, and is then not acknowledged', (loss, lose) => {
    const state = rig()
    const [lock] = state.acquire([7])
    lose(state)
    expect(state.ended).toEqual([[7, loss]])
    state.sessions.acknowledge(lock, ACCEPT, 0)
    expect(state.sessions.poll(1000, 0)).toEqual([])
  })

  it('is lost at once if it comes from a former leader, whose successor may have delivered its record already', () => {
    const { sessions, ended, respond } = rig()
    sessions.poll(0, 1)
    sessions.setPartitions(new Map([[2, [partitionOf(1)]]]))
    respond(8000, { offsets: [7] })
    expect(ended).toEqual([[7, 'leader-changed']])
  })
})
