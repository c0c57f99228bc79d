/** What a run keeps in memory while its handler is behind. */
import { expect, it } from 'vitest'
import { range, watched } from '../../../reader/test/watched-rig.ts'

it('a large backlog of compressed batches loses nothing, and commits only what is finished', () =>
  watched(async ({ consumer, put, advance, group }) => {
    const large = 'x'.repeat(200_000)
    for (let count = 0; count < 6; count++) put([large, large, large], { compression: 'gzip' })
    const [seen, gate] = [[], Promise.withResolvers()]
    const handler = ({ offset, value }) => seen.push([offset, value.length]) === 2 && gate.promise
    const run = consumer({ prefetchBytes: 64e6, commitIntervalMs: 100 }).run('flights', handler)
    await advance(300)
    expect([group.committed(), run.status().waiting]).toEqual([1, 16])
    gate.resolve()
    await advance(0)
    expect(seen).toEqual(range(18).map((offset) => [offset, large.length]))
  }))

it('with many backlogs, a paused run stays within its memory, and finishes them all after the resume', () =>
  watched(
    async ({ consumer, put, advance }) => {
      for (const partition of range(8))
        for (let count = 0; count < 3; count++) put(['x'.repeat(1000)], { partition })
      const run = consumer({ prefetchBytes: 4000 }).run('flights', () => {}, { aheadMax: 1 })
      run.pause()
      await advance(1000)
      expect(run.status().waiting).toBeLessThanOrEqual(6)
      run.resume()
      await advance(1000)
      expect(run.status()).toMatchObject({ handled: 24, lag: 0 })
    },
    { partitions: 8 },
  ))

it('small messages that wait behind a failing key count with the objects around them', () =>
  watched(async ({ consumer, put, advance }) => {
    put(range(9000).map(() => 'x'))
    let admitted = 0
    const options = { order: () => (admitted++, 'same'), concurrency: 2, retry: { attempts: 50 } }
    consumer({ prefetchBytes: 300_000 }).run('flights', () => Promise.reject(new Error('down')), options)
    await advance(1000)
    expect(admitted).toBeGreaterThan(500)
    expect(admitted).toBeLessThan(1100)
  }))
