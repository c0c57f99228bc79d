/** What a client's connection holds back, and what it leaves behind: timers, listeners and memory. */
import { getEventListeners } from 'node:events'
import { BufferPool } from '@millrace/base'
import { advertisedVersions, apis, encodeKafkaResponse } from '@millrace/protocol'
import { describe, expect, it, vi } from 'vitest'
import { ClientConnection, connect } from '../src/index.ts'
import { KAFKA_WIRE } from '../src/wire.ts'
import { HandConn } from './virtual/hand-conn.ts'
import { ENDPOINT } from './virtual/raw-peer.ts'
import { VirtualWorld } from './virtual/world.ts'

const LIMITS = { timeoutMs: 1000 }

function rig() {
  const world = new VirtualWorld()
  const conn = new HandConn()
  const pool = new BufferPool({ maxPooledBytes: 2 ** 20 })
  const env = { clock: world.clock, timers: world.timers, net: { dial: () => conn } }
  const options = { env, endpoint: ENDPOINT, clientId: null, pool, frameBytesMax: 1000 }
  const connection = new ClientConnection(KAFKA_WIRE, options, () => {})
  connection.useVersions(advertisedVersions('broker'))
  const outcomes: string[] = []
  const ask = (more = {}, method = 'request') =>
    void connection[method]('ListGroups', {}, { ...LIMITS, version: 2, ...more }).then(
      () => outcomes.push('done'),
      (error) => outcomes.push(error.name),
    )
  const response = (id: number, throttleTimeMs = 0) =>
    Buffer.concat(encodeKafkaResponse('ListGroups', 2, id, { errorCode: 0, groups: [], throttleTimeMs }))
  const answer = (id: number, throttleTimeMs = 0) => connection.onData(response(id, throttleTimeMs))
  return { world, conn, pool, connection, outcomes, ask, response, answer }
}

it.each([
  ['is answered', ({ answer, connection }) => (answer(1), connection.close()), 'done'],
  ['times out', ({ world }) => world.advance(1000), 'RequestTimeoutError'],
  ['loses its connection', ({ connection }) => connection.onClose('reset'), 'ConnectionError'],
])('a request that %s leaves no timer, and no listener on a long-lived signal', async (_, end, outcome) => {
  const client = rig()
  const { signal } = new AbortController()
  client.ask({ signal })
  await end(client)
  await client.world.settle()
  expect([client.outcomes, getEventListeners(signal, 'abort'), client.world.pendingTimers]).toEqual([
    [outcome],
    [],
    0,
  ])
})

it('requests share one timer, and each times out at its own time', async () => {
  const { world, ask, answer, outcomes } = rig()
  const after = vi.spyOn(world.timers, 'after')
  ask()
  answer(1)
  await world.advance(400)
  ask()
  expect(after).toHaveBeenCalledOnce()
  ask({ timeoutMs: 100 })
  const counts: number[] = []
  for (const stepMs of [99, 1, 899, 1]) {
    await world.advance(stepMs)
    counts.push(outcomes.length)
  }
  expect([counts, world.pendingTimers]).toEqual([[1, 2, 2, 3], 0])
})

it('a request that was aborted before it began is not sent, and frees its memory', async () => {
  const { world, conn, ask, outcomes } = rig()
  const onWritten = vi.fn()
  ask({ signal: AbortSignal.abort(), onWritten })
  await world.settle()
  expect([outcomes, conn.writes, onWritten.mock.calls]).toEqual([['AbortError'], [], [[]]])
})

it('a request without a response frees its memory, and fails if the connection closed before it left', async () => {
  const { world, connection, ask, outcomes } = rig()
  const onWritten = vi.fn()
  ask({ onWritten }, 'send')
  connection.close()
  await world.settle()
  expect([outcomes, onWritten.mock.calls]).toEqual([['ConnectionError'], [[]]])
})

it("a response's size is reported, unless nobody waits for it any more", async () => {
  const { world, ask, answer, response } = rig()
  const onResponseBytes = vi.fn()
  ask({ onResponseBytes, timeoutMs: 1 })
  ask({ onResponseBytes })
  await world.advance(1)
  answer(1)
  answer(2)
  expect(onResponseBytes.mock.calls).toEqual([[response(2).length - 4]])
})

it('a closed connection keeps its first error, tells each listener once, and holds no memory or request', async () => {
  const { world, conn, pool, connection, ask, response } = rig()
  const reasons: string[] = []
  ask()
  connection.onData(response(1).subarray(0, 6))
  connection.onceClosed(({ reason }) => reasons.push(reason))
  connection.close()
  connection.onClose('reset')
  connection.onceClosed(({ reason }) => reasons.push(reason))
  await world.settle()
  expect([reasons, conn.calls, connection.inFlightRequests]).toEqual([['local', 'local'], ['destroy'], 0])
  expect(pool.pooledBytes).toBeGreaterThan(0)
})

it('a version is used only if both sides have it, and unknown APIs are ignored', () => {
  const { connection } = rig()
  const { key: apiKey, versions } = apis.Fetch
  const agreed = (minVersion: number, maxVersion: number) => {
    connection.useVersions([
      { apiKey: 9999, minVersion, maxVersion },
      { apiKey, minVersion, maxVersion },
    ])
    return connection.versionOf('Fetch')
  }
  const { min, max } = versions
  expect([agreed(0, min - 1), agreed(0, min), agreed(max, 99), agreed(max + 1, 99)]).toEqual([
    null,
    min,
    max,
    null,
  ])
})

describe('a throttled connection', () => {
  it.each(['request', 'requestPooled', 'send'])(
    'holds back %s until the latest throttle time is over',
    async (method) => {
      const { world, conn, ask, answer } = rig()
      for (let i = 0; i < 3; i++) ask()
      answer(1, 100)
      ask({}, method)
      answer(2, 300)
      answer(3, 200)
      expect(world.pendingTimers).toBe(2)
      await world.advance(299)
      expect(conn.writes).toHaveLength(3)
      await world.advance(1)
      expect(conn.writes).toHaveLength(4)
    },
  )

  it('heeds each new throttle time, even in a response that came too late', async () => {
    const { world, conn, ask, answer } = rig()
    for (let id = 1; id <= 2; id++) {
      ask({ timeoutMs: 1 })
      await world.advance(200)
      expect(conn.writes).toHaveLength(id)
      answer(id, 100)
    }
    ask()
    await world.advance(99)
    expect(conn.writes).toHaveLength(2)
  })

  it('does not wait again in versions where the broker has delayed the response', () => {
    const { conn, ask, answer } = rig()
    ask({ version: 1 })
    answer(1, 100)
    ask()
    expect(conn.writes).toHaveLength(2)
  })

  it('fails an aborted request at once, and leaves no timer or listener when it closes', async () => {
    const { world, connection, ask, answer, outcomes } = rig()
    const { signal } = new AbortController()
    ask()
    answer(1, 100)
    ask({ signal: AbortSignal.abort() })
    ask({ signal })
    await world.settle()
    expect(outcomes).toEqual(['done', 'AbortError'])
    connection.close()
    await world.settle()
    expect([outcomes[2], getEventListeners(signal, 'abort'), world.pendingTimers]).toEqual([
      'ConnectionError',
      [],
      0,
    ])
  })

  it('sets no further timer after a response that the throttling had given more time', async () => {
    const { world, ask, answer } = rig()
    ask()
    ask()
    answer(1, 100)
    await world.advance(1050)
    answer(2)
    await world.advance(1000)
    expect(world.pendingTimers).toBe(0)
  })
})

describe('connect', () => {
  function dialling(signal: AbortSignal) {
    const world = new VirtualWorld()
    const dial = vi.fn(() => new HandConn())
    const env = { clock: world.clock, timers: world.timers, net: { dial } }
    const options = { env, endpoint: ENDPOINT, clientId: null, wire: 'kafka', connectTimeoutMs: 1000, signal }
    return { world, dial, outcome: connect(options).catch((error) => error) }
  }

  it('does not dial once its signal is aborted', async () => {
    const { dial, outcome } = dialling(AbortSignal.abort('stop'))
    expect([dial.mock.calls, await outcome]).toEqual([[], 'stop'])
  })

  it.each([
    [0, []],
    [35, ['destroy']],
  ])(
    'leaves no timer or listener of its own after error %i, and closes what it does not return',
    async (errorCode, calls) => {
      const { signal } = new AbortController()
      const { world, dial, outcome } = dialling(signal)
      const events = dial.mock.calls[0][1]
      events.onOpen()
      await world.settle()
      const apiKeys = [{ apiKey: 18, minVersion: 0, maxVersion: 0 }]
      events.onData(
        Buffer.concat(encodeKafkaResponse('ApiVersions', errorCode === 0 ? 4 : 0, 1, { errorCode, apiKeys })),
      )
      await world.settle()
      if (errorCode !== 0)
        events.onData(Buffer.concat(encodeKafkaResponse('ApiVersions', 0, 2, { errorCode, apiKeys })))
      await outcome
      expect([
        dial.mock.results[0].value.calls,
        getEventListeners(signal, 'abort'),
        world.pendingTimers,
      ]).toEqual([calls, [], errorCode === 0 ? 1 : 0])
    },
  )
})

it('the errors of a request name its API and the server', async () => {
  const { world, connection } = rig()
  const late = connection.request('ListGroups', {}, LIMITS).catch((error) => error)
  connection.useVersions([])
  const unknown = connection.request('ListGroups', {}, LIMITS).catch((error) => error)
  await world.advance(1000)
  expect([await late, await unknown]).toMatchObject(Array(2).fill({ api: 'ListGroups', endpoint: ENDPOINT }))
})

it('a response that is read in the turn of its timeout counts', async () => {
  const { world, ask, answer, outcomes } = rig()
  ask({ onProgress: () => outcomes.push('progress') })
  const { endOfTurn } = world.timers
  world.timers.endOfTurn = (callback) => (answer(1), endOfTurn(callback))
  await world.advance(1000)
  expect([outcomes, world.pendingTimers]).toEqual([['done'], 0])
})

it('a listener that was removed from a signal does not keep the response in memory', async () => {
  const { connection, answer } = rig()
  const { signal } = new AbortController()
  const response = connection
    .request('ListGroups', {}, { ...LIMITS, version: 2, signal })
    .then((body) => new WeakRef(body))
  const listeners = getEventListeners(signal, 'abort')
  answer(1)
  await new Promise((resolve) => setImmediate(resolve))
  globalThis.gc!()
  expect([(await response).deref(), listeners.length]).toEqual([undefined, 1])
})
