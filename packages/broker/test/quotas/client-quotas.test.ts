import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { QuotaRig } from './quota-rig.ts'

/** Each client id may use this much, and save it up for one second. */
async function limited(key: string, value: number, shards = 1): Promise<QuotaRig> {
  const rig = await QuotaRig.start(shards)
  rig.set({ clientId: null }, key, value)
  return rig
}

describe('a producer over its quota', () => {
  it('is answered at once with the throttle time, and is not read until then', async () => {
    const rig = await limited('producer_byte_rate', 1000)
    const peer = rig.connect('a').produce(1, 1000).produce(1, 3000).heartbeat()
    await rig.world.advance(2999)
    expect(peer.throttleTimes).toEqual([0, 3000])
    await rig.world.advance(1)
    expect(peer.throttleTimes).toEqual([0, 3000, 0])
  })

  it('gets its answer late if its version is older than KIP-219', async () => {
    const rig = await limited('producer_byte_rate', 1000)
    const peer = rig.connect('a').produce(1, 4000, { version: 5 })
    await rig.world.advance(2999)
    expect([rig.served.get('a'), peer.throttleTimes]).toEqual([4000, []])
    await rig.world.advance(1)
    expect(peer.throttleTimes).toEqual([3000])
  })

  it.each([0, 1])(
    'with acks=%i shares one budget among its pipelining connections on all shards',
    async (acks) => {
      const rig = await limited('producer_byte_rate', 1000, 3)
      for (const shard of [0, 1, 2, 2]) rig.connect('a', shard).produce(200, 500, { acks })
      rig.connect('b').produce(200, 500, { acks })
      await rig.world.advance(60_000)
      for (const id of ['a', 'b']) expect(rig.served.get(id)! / 60_000).toBeCloseTo(1.02, 1)
    },
  )

  it('is not closed as idle or slow while it is muted, but is afterwards', async () => {
    const rig = await limited('producer_byte_rate', 1000)
    const peer = rig.connect('a').produce(1, 31_000)
    const halfSent = rig.connect('b').produce(1, 31_000)
    halfSent.send(Buffer.from([0, 0, 0, 100, 0]))
    await rig.world.advance(34_000)
    expect([peer.closed, halfSent.closed]).toEqual([null, null])
    await rig.world.advance(3000)
    expect([peer.closed, halfSent.closed]).not.toContain(null)
  })

  it('is muted for five minutes at most', async () => {
    const rig = await limited('producer_byte_rate', 1)
    const peer = rig.connect('a').produce(1, 10_000)
    await rig.world.settle()
    expect(peer.throttleTimes).toEqual([300_000])
  })

  it.each([null, 1_000_000])('is read again as soon as its quota becomes %s', async (rate) => {
    const rig = await limited('producer_byte_rate', 10)
    const peer = rig.connect('a').produce(3, 1000)
    await rig.world.advance(1000)
    rig.set({ clientId: 'other' }, 'producer_byte_rate', 1_000_000)
    await rig.world.settle()
    expect(peer.responses).toHaveLength(1)
    rig.set({ clientId: null }, 'producer_byte_rate', rate)
    await rig.world.settle()
    expect(peer.throttleTimes).toEqual([99_000, 0, 0])
  })

  it('gets its delayed answer when the shard stops', async () => {
    const rig = await limited('producer_byte_rate', 10)
    const peer = rig.connect('a').produce(1, 1000, { version: 5 })
    await rig.world.settle()
    rig.shards[0]!.quotas.drain()
    await rig.world.settle()
    expect(peer.responses).toHaveLength(1)
  })

  it('is counted under the quota that applies, and logged once', async () => {
    const rig = await limited('producer_byte_rate', 1000)
    for (const id of ['a', 'b']) rig.connect(id).produce(1, 3000)
    await rig.world.settle()
    expect(rig.shards[0]!.quotas.metrics()).toMatchObject({
      mutedConnections: 2,
      rules: [{ quota: 'producer_byte_rate', clientId: null, throttledRequests: 2, throttledMs: 4000 }],
    })
    expect(rig.world.lines.filter(({ level }) => level === 'info')).toMatchObject([
      { fields: { clientId: 'a' } },
    ])
  })
})

describe('a new connection of a producer that is in debt', () => {
  const REFUSED = ErrorCode.REQUEST_TIMED_OUT

  async function inDebt(debtMs: number, shards = 1): Promise<QuotaRig> {
    const rig = await limited('producer_byte_rate', 1000, shards)
    rig.connect('a').produce(1, 1000 + debtMs)
    await rig.world.settle()
    rig.produced.length = 0
    return rig
  }

  it('is served when the debt is paid, in order and with its own bytes, and its heartbeat at once', async () => {
    const rig = await inDebt(5000)
    const peer = rig.connect('a').heartbeat().produce(1, 10, { fill: 1 }).produce(1, 10, { fill: 2 })
    rig.connect('b').produce(1, 500, { fill: 3 })
    await rig.world.advance(4999)
    expect([peer.responses.length, rig.produced.length]).toEqual([1, 1])
    await rig.world.advance(100)
    expect(rig.produced.slice(1)).toEqual([Buffer.alloc(10, 1), Buffer.alloc(10, 2)])
  })

  it.each([0, 1])('with acks=%i takes turns with parallel ones on all shards', async (acks) => {
    const rig = await inDebt(1000, 2)
    for (let peer = 0; peer < 10; peer++) rig.connect('a', peer % 2).produce(1, 1000, { acks })
    await rig.world.advance(5500)
    expect(rig.produced).toHaveLength(5)
    await rig.world.advance(5000)
    expect(rig.produced).toHaveLength(10)
  })

  it('earns no large request with a small one', async () => {
    const rig = await inDebt(0)
    const peers = Array.from({ length: 5 }, () => rig.connect('a').produce(1, 1))
    await rig.world.advance(1100)
    for (const peer of peers) peer.produce(1, 3000)
    await rig.world.advance(1000)
    expect(rig.produced.filter(({ length }) => length > 1)).toHaveLength(1)
  })

  it('is told to retry if it would time out, also for the requests behind, and keeps its turn', async () => {
    const rig = await inDebt(4000)
    const peer = rig.connect('a').produce(2, 1000, { timeoutMs: 5000 })
    rig.connect('a').produce(1, 50_000)
    await rig.world.advance(4000)
    peer.produce(1, 1000, { timeoutMs: 5000 })
    await rig.world.settle()
    expect(peer.errorCodes).toEqual([REFUSED, REFUSED, 0])
    expect(peer.throttleTimes).toEqual([4000, 4000, 51_000])
  })

  it('costs nothing if it gives up', async () => {
    const rig = await inDebt(20_000)
    const peer = rig.connect('a').produce(1, 50_000)
    await rig.world.settle()
    peer.conn.destroy()
    await rig.world.advance(19_000)
    rig.connect('a').produce(1, 10)
    await rig.world.advance(1000)
    expect(rig.produced.map(({ length }) => length)).toEqual([10])
  })

  it('is not served if it loses its permission while it waits', async () => {
    const rig = await inDebt(1000)
    const peer = rig.connect('a').produce(1, 10)
    await rig.world.settle()
    rig.isPermitted = false
    await rig.world.advance(1000)
    expect([peer.responses.length, rig.produced]).toEqual([1, []])
  })

  it('owes all of a debt beyond five minutes', async () => {
    const rig = await inDebt(1_000_000)
    await rig.world.advance(900_000)
    const peer = rig.connect('a').produce(1, 10)
    await rig.world.settle()
    expect([peer.errorCodes, peer.throttleTimes]).toEqual([[REFUSED], [100_000]])
  })

  it("can't fill the memory, nor take the room of other budgets", async () => {
    const rig = await inDebt(1000)
    const peers = Array.from({ length: 20 }, () => rig.connect('a').produce(1, 1_000_000, { acks: 0 }))
    const other = [2000, 10].map((bytes) => rig.connect('b').produce(1, bytes))
    await rig.world.advance(1500)
    expect(peers.filter(({ closed }) => closed !== null)).toHaveLength(4)
    expect(other.map(({ errorCodes }) => errorCodes)).toEqual([[0], [0]])
  })

  it.each(['the quota is removed', 'the shard stops'])('is served at once when %s', async (event) => {
    const rig = await inDebt(10_000)
    rig.connect('a').produce(1, 10)
    await rig.world.settle()
    expect(rig.produced).toEqual([])
    if (event === 'the shard stops') rig.shards[0]!.quotas.drain()
    else rig.set({ clientId: null }, 'producer_byte_rate', null)
    await rig.world.settle()
    expect(rig.produced).toHaveLength(1)
  })
})

it('a refused request costs its time, but not its bytes', async () => {
  const rig = await limited('request_percentage', 1)
  rig.set({ clientId: null }, 'producer_byte_rate', 1)
  rig.isPermitted = false
  const peer = rig.connect('a').produce(10, 1000)
  await rig.world.advance(2500)
  // Each second has one request that causes a debt, and one that is muted for it.
  expect(peer.responses).toHaveLength(6)
})

it('a node has no quota', async () => {
  const rig = await limited('producer_byte_rate', 1)
  const peer = rig.connect('node').produce(2, 1000)
  await rig.world.settle()
  expect(peer.throttleTimes).toEqual([0, 0])
})

describe('a consumer over its quota', () => {
  it.each([12, 7])('with Fetch v%i takes turns with the others of its user', async (version) => {
    const rig = await QuotaRig.start(2)
    rig.set({ user: null }, 'consumer_byte_rate', 1000)
    const ids = ['a', 'b', 'c']
    for (const [at, id] of ids.entries()) rig.connect(id, at % 2).fetch(600, version)
    await rig.world.advance(300_000)
    for (const id of ids) expect(rig.served.get(id)! / 100_000).toBeCloseTo(1, 1)
  })

  it('gets batches that are larger than the window, and can send heartbeats on the same connection', async () => {
    const rig = await limited('consumer_byte_rate', 1000)
    rig.batchBytes = 20_000
    const peer = rig.connect('a').fetch(1).heartbeat().fetch(19)
    await rig.world.advance(1000)
    expect(peer.throttleTimes).toEqual([1000, 0, 1000])
    await rig.world.advance(17_999)
    expect(rig.served.get('a')).toBe(20_001)
    await rig.world.advance(1)
    expect(rig.served.get('a')).toBe(40_001)
  })

  it('gets one turn at a time for its new connections', async () => {
    const rig = await limited('consumer_byte_rate', 1000)
    rig.connect('a').fetch(2)
    await rig.world.settle()
    for (let peer = 0; peer < 20; peer++) rig.connect('a').fetch(30)
    await rig.world.advance(5500)
    expect(rig.served.get('a')).toBeLessThanOrEqual(7000)
  })

  it('gains nothing by reconnecting', async () => {
    const rig = await limited('consumer_byte_rate', 1000)
    rig.batchBytes = 20_000
    rig.connect('a').fetch(1)
    await rig.world.advance(5000)
    const again = rig.connect('a').fetch(1)
    await rig.world.settle()
    expect(again.responses).toMatchObject([{ responses: [], throttleTimeMs: 1000 }])
  })
})

describe('request_percentage', () => {
  it('limits the share of time, and delays a request by one window at most', async () => {
    const rig = await limited('request_percentage', 1)
    rig.heartbeatMs = 2
    const peer = rig.connect('a')
    for (let step = 0; step < 3000; step++) {
      if (step % 2 === 0 && rig.served.get('a') === (peer.sentCount || undefined)) peer.heartbeat()
      await rig.world.advance(10)
    }
    // 1 % of 30 s is 300 ms.
    expect((rig.served.get('a')! * rig.heartbeatMs) / 300).toBeCloseTo(1.04, 1)
    expect(Math.max(...peer.throttleTimes)).toBeLessThanOrEqual(1000)
  })

  it("delays a new connection's first answer, but not to a heartbeat", async () => {
    const rig = await limited('request_percentage', 1)
    rig.heartbeatMs = 100
    rig.connect('a').heartbeat()
    await rig.world.settle()
    const peers = [
      rig.connect('a').produce(1, 10),
      rig.connect('a').heartbeat(),
      rig.connect('a').consumerGroupHeartbeat(),
    ]
    await rig.world.advance(999)
    expect(peers.map(({ responses }) => responses.length)).toEqual([0, 1, 1])
    await rig.world.advance(1)
    expect(peers[0]!.responses).toHaveLength(1)
  })

  it('also limits a client that pipelines', async () => {
    const rig = await limited('request_percentage', 1)
    rig.heartbeatMs = 2
    rig.connect('a').heartbeat(1000)
    await rig.world.advance(30_000)
    expect((rig.served.get('a')! * rig.heartbeatMs) / 300).toBeCloseTo(1.04, 1)
  })
})
