/** How many requests readers and members send, and in which order partitions get their turns. */
import { expect, it } from 'vitest'
import { looping, range, values, watched } from '../watched-rig.ts'

const START = { from: 'earliest' }
const partitionCounts = (cluster, api) =>
  cluster.requests(api).map(({ topics }) => topics[0].partitions.length)

it('a member looks up and fetches the partitions of a leader together, and then only waits and sends heartbeats', () =>
  watched(
    async ({ consumer, cluster, advance }) => {
      looping(consumer({ maxWaitMs: 1000 }).subscribe('flights'))
      await advance(100)
      expect([partitionCounts(cluster, 'ListOffsets'), partitionCounts(cluster, 'Fetch')]).toEqual([[3], [3]])
      await advance(1000)
      cluster.seen.length = 0
      await advance(3000)
      const apis = cluster.seen.map(({ request }) => request.api).toSorted()
      expect(apis).toEqual([...Array(3).fill('Fetch'), ...Array(3).fill('Heartbeat')])
    },
    { partitions: 3 },
  ))

it('a reader sends no fetch behind one that waits at a Kafka broker, because it would wait there too', () =>
  watched(
    async ({ consumer, cluster, advance }) => {
      const reader = consumer().read('flights', START)
      reader.pause([1])
      looping(reader)
      await advance(100)
      reader.resume([1])
      await advance(500)
      expect(partitionCounts(cluster, 'Fetch')).toEqual([1, 2])
    },
    { partitions: 2 },
  ))

it('a seek to an offset before the end costs no look-up', () =>
  watched(async ({ consumer, cluster, put, until }) => {
    put(values(3))
    const reader = consumer().read('flights', { from: { offset: 0 }, until: 'end' })
    await until(Array.fromAsync(reader))
    for (const offset of [1, 3]) {
      reader.seek(0, { offset })
      expect(await until(Array.fromAsync(reader))).toHaveLength(3 - offset)
    }
    expect(cluster.requests('ListOffsets')).toHaveLength(1)
  }))

it('with a slow loop, partitions with a backlog take turns of about a second', () =>
  watched(
    async ({ consumer, put, advance, sleep }) => {
      for (const index of range(12)) put(['x'], { partition: index % 2 })
      const turns = []
      looping(consumer({ maxWaitMs: 5000 }).read('flights', START), ({ partition }) => {
        turns.push(partition)
        return sleep(400)
      })
      await advance(5000)
      expect(turns.join('')).toBe('000111000111')
    },
    { partitions: 2 },
  ))

it('a broken connection makes a reader look for a new leader at once', () =>
  watched(async ({ consumer, cluster, put, advance }) => {
    await cluster.startBroker(2)
    cluster.moveLeader('flights', 0, 2)
    const seen = looping(consumer().read('flights', START))
    await advance(100)
    cluster.intercept('Fetch', (_, brokerId) => (brokerId === 2 ? 'drop' : undefined))
    await advance(450)
    cluster.moveLeader('flights', 0, 1)
    put(['x'])
    await advance(300)
    expect(seen).toEqual([0])
  }))

it("while a run's partition is held back, the other fetches wait briefly at first, and then longer", () =>
  watched(
    async ({ consumer, cluster, put, advance, sleep }) => {
      consumer({ prefetchBytes: 4000 }).run('flights', () => sleep(600), { aheadMax: 1 })
      await advance(100)
      cluster.seen.length = 0
      put(range(3).map(() => 'x'.repeat(1000)))
      await advance(400)
      const waitsMs = cluster.requests('Fetch').map(({ maxWaitMs }) => maxWaitMs)
      expect(waitsMs.slice(-4)).toEqual(waitsMs.slice(-4).toSorted((one, other) => one - other))
      expect(Math.min(...waitsMs)).toBeLessThan(20)
      expect(waitsMs.length).toBeLessThan(15)
    },
    { partitions: 2 },
  ))

it('a loop that pauses at every message costs one fetch for each, and fetches ahead again when it stops pausing', () =>
  watched(async ({ consumer, cluster, put, advance, sleep }) => {
    for (let count = 0; count < 100; count++) put(['x'.repeat(1000)])
    const reader = consumer({ partitionMaxBytes: 5000 }).read('flights', START)
    const counts = []
    looping(reader, async () => {
      await sleep(100)
      if (counts.push(cluster.requests('Fetch').length) > 10) return
      reader.pause()
      await sleep(50)
      reader.resume()
    })
    await advance(3000)
    expect(counts[10] - counts[1]).toBe(9)
    expect(counts[16] - counts[10]).toBeGreaterThan(15)
  }))
