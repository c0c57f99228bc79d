/** How loops share a member, how subscriptions share a consumer, and what a member reports. */
import { ErrorCode } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { FIRST, looping, SECOND, values, watched } from '../watched-rig.ts'

const MANUAL = { commit: 'manual' }
const failAt = (bad) => (message) => (message.offset === bad ? Promise.reject(new Error('no')) : undefined)

it.each([undefined, 'done', 'again'])(
  'with unfinished: %s, no running loop skips a message that ends each loop',
  (unfinished) =>
    watched(async ({ consumer, put, advance }) => {
      const reader = consumer().subscribe('flights', { unfinished })
      const loops = [0, 1, 2].map(() => looping(reader, failAt(0)))
      await advance(100)
      put(values(1))
      await advance(100)
      expect(loops).toEqual(Array(3).fill([0, 'no']))
    }),
)

it('a loop that exits lets a handover go on at once, and the next owner gets its message', () =>
  watched(async ({ consumer, put, until, advance, group }) => {
    put(values(3))
    const reader = consumer().subscribe('flights')
    const loop = reader.messages()
    await until(loop.next())
    await until(loop.next())
    void reader.close()
    await advance(100)
    expect(group.members).toHaveLength(1)
    await loop.return()
    await advance(0)
    expect([group.members, group.committed()]).toEqual([[], 1])
  }))

it.each([
  ['flights', 'flights', true, 'SUPERSEDED'],
  [/^fl/, /ts$/, true, 'SUPERSEDED'],
  ['flights', 'trips', true, 1],
  ['flights', 'flights', false, 1],
])('a subscription to %s, then one to %s; its loop was left: %s; it gets %s', (first, later, isLeft, next) =>
  watched(async ({ consumer, put, until, advance }) => {
    put(values(2))
    const client = consumer()
    const reader = client.subscribe(first, { unfinished: 'done' })
    const loop = reader.messages()
    await until(loop.next())
    if (isLeft) await loop.return()
    client.subscribe(later)
    const seen = looping(reader)
    await advance(0)
    expect(seen).toEqual([next])
    await loop.return()
  }),
)

it("a seek of another member's partition is ignored with a warning, before and after the join", () =>
  watched(
    async ({ consumer, cluster, until, advance, expectWarnings }) => {
      cluster.createTopic('trips')
      const reader = consumer().subscribe(['flights', 'trips'])
      reader.seek(FIRST, { offset: 0 })
      reader.seek({ topic: 'flights', partition: 7 }, 'latest')
      expectWarnings()
      await until(reader.connect())
      expectWarnings('seek of flights-7 is ignored')
      reader.seek(SECOND, 'latest')
      reader.seek({ topic: 'trips', partition: 7 }, 'latest')
      expectWarnings('seek of trips-7 is ignored')
      await advance(0)
      expect(reader.position(SECOND)).toBe(0)
    },
    { partitions: 2 },
  ))

it('a member without partitions has a lag of 0, but none that is known while its group rebalances', () =>
  watched(async ({ consumer, until, advance, sleep, now }) => {
    const options = { assignors: ['range'] }
    const owner = consumer(options).subscribe('flights', { onRevoked: () => sleep(500) })
    looping(owner)
    await advance(0)
    const idle = consumer(options).subscribe('flights')
    looping(idle)
    await advance(3000)
    expect([idle.partitions, idle.lag()]).toEqual([[], 0])
    expect(now() - idle.status().lastAnswerAt).toBeLessThanOrEqual(1000)
    const joining = consumer(options).subscribe('flights').connect()
    const lags = new Set()
    for (let step = 0; step < 15; step++) await advance(100).then(() => lags.add(idle.lag()))
    await until(joining)
    expect(lags).toContain(null)
  }))

it('a subscription with an aborted signal ends without a join', () =>
  watched(async ({ consumer, cluster, until }) => {
    const reader = consumer().subscribe('flights', { signal: AbortSignal.abort() })
    expect([await until(Array.fromAsync(reader)), cluster.requests('JoinGroup')]).toEqual([[], []])
  }))

it('a batch commits up to its end, and `offsets` names what `commit` would store', () =>
  watched(
    async ({ consumer, put, until, group }) => {
      put(values(3))
      const reader = consumer().subscribe('flights', MANUAL)
      const loop = reader.batches()
      const { value: batch } = await until(loop.next())
      const places = (upTo) =>
        reader.offsets(upTo).offsets.map(({ partition, offset }) => [partition, offset])
      expect(Object.fromEntries(places())).toEqual({ 0: 3, 1: 0 })
      const [first] = batch
      expect([places(first), places(batch)]).toEqual([[[0, 1]], [[0, 3]]])
      expect(() => reader.offsets({})).toThrow('takes a message')
      await until(reader.commit(batch))
      expect([group.committed(0), group.committed(1)]).toEqual([3, null])
      reader.batches()
      expect(() => reader.offsets()).toThrow('use one loop')
      await loop.return()
    },
    { partitions: 2 },
  ))

it('a member reports its retries and a refused commit as events', () =>
  watched(async ({ consumer, put, until, advance, group, events, warnings }) => {
    put(values(2))
    const reader = consumer().subscribe('flights', MANUAL)
    looping(reader)
    await advance(100)
    const codes = ['OFFSET_METADATA_TOO_LARGE', 'COORDINATOR_LOAD_IN_PROGRESS']
    group.intercept('OffsetCommit', ({ topics }) => {
      const partitions = [{ partitionIndex: 0, errorCode: ErrorCode[codes.pop()] }]
      return { topics: topics.map((topic) => ({ ...topic, partitions })) }
    })
    await expect(until(reader.commit())).rejects.toMatchObject({ code: 'OFFSET_METADATA_TOO_LARGE' })
    expect(events('commit-error').at(-1)).toMatchObject({
      group: 'billing',
      error: { code: 'OFFSET_METADATA_TOO_LARGE' },
    })
    expect(events('retry')).toMatchObject([{ attempts: 1, error: { code: 'COORDINATOR_LOAD_IN_PROGRESS' } }])
    expect(events('rebalance')).toMatchObject([{ group: 'billing' }])
    warnings.length = 0
  }))

it('a member finds its coordinator again after a broken connection, but not before each request', () =>
  watched(async ({ consumer, cluster, advance, group }) => {
    looping(consumer().subscribe('flights'))
    await advance(2500)
    expect(cluster.requests('FindCoordinator')).toHaveLength(1)
    const answers = ['drop']
    group.intercept('Heartbeat', () => answers.pop())
    await advance(2500)
    expect(cluster.requests('FindCoordinator')).toHaveLength(2)
  }))

it('a join that has timed out can be tried again', () =>
  watched(async ({ consumer, put, until, group, warnings }) => {
    put(values(1))
    group.intercept('JoinGroup', () => 'drop')
    const reader = consumer({ apiTimeoutMs: 1000 }).subscribe('flights')
    await expect(until(reader.connect())).rejects.toMatchObject({ code: 'TIMEOUT' })
    group.intercept('JoinGroup', () => undefined)
    const loop = reader.messages()
    expect((await until(loop.next())).value.offset).toBe(0)
    await loop.return()
    warnings.length = 0
  }))

it('a loop that takes too long for one message loses its partition, although another loop goes on', () =>
  watched(async ({ consumer, put, advance, until, expectWarnings }) => {
    put(values(1))
    const reader = consumer({ maxPollIntervalMs: 3000, heartbeatIntervalMs: 500 }).subscribe('flights')
    const slow = reader.messages()
    const { value: message } = await until(slow.next())
    looping(reader)
    await advance(2900)
    expect(message.signal.aborted).toBe(false)
    await advance(1500)
    expect(message.signal.aborted).toBe(true)
    expectWarnings('maxPollIntervalMs')
    await slow.return()
  }))

it.each([
  ['waits for records', 0],
  ['works through many messages', 6],
])('a loop that %s keeps its partition beyond maxPollIntervalMs', (_, count) =>
  watched(async ({ consumer, cluster, put, advance, sleep }) => {
    if (count > 0) put(values(count))
    const reader = consumer({
      maxPollIntervalMs: 2000,
      heartbeatIntervalMs: 500,
      maxWaitMs: 20_000,
    }).subscribe('flights')
    looping(reader, () => sleep(700))
    await advance(4500)
    expect([reader.partitions, cluster.requests('LeaveGroup')]).toEqual([[FIRST], []])
  }),
)

it('after an outage has ended a loop, the reader connects and reads again', () =>
  watched(async ({ consumer, put, until, advance, group, warnings }) => {
    const reader = consumer({ apiTimeoutMs: 500, heartbeatIntervalMs: 200 }).subscribe('flights')
    const first = looping(reader)
    await advance(100)
    group.intercept('Heartbeat', () => 'drop')
    await advance(1000)
    group.intercept('Heartbeat', () => undefined)
    await advance(500)
    await until(reader.connect())
    const second = looping(reader)
    put(values(1))
    await advance(100)
    expect([first, second]).toEqual([['TIMEOUT'], [0]])
    warnings.length = 0
  }))

it('a new loop needs no `unfinished` after a seek', () =>
  watched(async ({ consumer, put, advance }) => {
    put(values(3))
    const reader = consumer().subscribe('flights')
    looping(reader, failAt(1))
    await advance(100)
    reader.seek(FIRST, { offset: 1 })
    const seen = looping(reader)
    await advance(600)
    expect(seen).toEqual([1, 2])
  }))
