import { expect, it } from 'vitest'
import { looping, range, values, watched } from '../watched-rig.ts'

const WAITING = /waiting: flights-0 has a corrupt batch at offset 2, which the broker may still repair$/

/** Stores three batches of two records. @returns a function that flips bits of the second batch, or flips them back */
function threeBatches({ put, cluster }, position, bits) {
  for (let count = 0; count < 3; count++) put(values(2))
  return () => (cluster.partition('flights').batches[1].bytes[position] ^= bits)
}

it.each([
  ['a record', 67, 1],
  ['the length', 9, 1],
  ['the magic byte', 16, 2],
  ['the sign of the last offset delta', 23, 128],
  ['the last offset delta', 24, 1],
])('a reader delivers every record once after corruption in %s is repaired', (_, position, bits) =>
  watched(async (rig) => {
    const flip = threeBatches(rig, position, bits)
    flip()
    const reader = rig.consumer().read('flights', { from: 'earliest', until: 'end' })
    const seen = looping(reader)
    await rig.advance(12_000)
    expect(seen).toEqual([0, 1])
    expect(reader.status().waiting).toMatchObject([{ for: 'leader', partition: 0 }])
    expect(rig.cluster.requests('Fetch').length).toBeLessThan(40)
    rig.expectWarnings(WAITING)
    flip()
    await rig.advance(2000)
    expect([seen, reader.status().waiting]).toEqual([range(6), []])
  }),
)

it('other partitions are read during the wait', () =>
  watched(
    async (rig) => {
      threeBatches(rig, 67, 1)()
      const seen = looping(rig.consumer().read('flights', { from: 'earliest' }))
      await rig.advance(3000)
      rig.put(values(3), { partition: 1 })
      await rig.advance(10)
      expect(seen).toEqual([0, 1, 0, 1, 2])
    },
    { partitions: 2 },
  ))

it.each([67, 24])(
  'corruption that stays at byte %i is reported with the offset of the next batch',
  (position) =>
    watched(async (rig) => {
      threeBatches(rig, position, 1)()
      const startedMs = rig.now()
      const reading = Array.fromAsync(rig.consumer().read('flights', { from: 'earliest' }))
      await expect(rig.until(reading)).rejects.toMatchObject({
        name: 'CorruptBatchError',
        offset: 2,
        nextOffset: 4,
      })
      expect(rig.now() - startedMs).toSatisfy((ms) => ms >= 15_000 && ms < 17_000)
      rig.expectWarnings(WAITING)
    }),
)

it('a reader waits while the broker repairs, and suggests skipping only a lost range', () =>
  watched(async ({ put, consumer, refuseFetches, advance, until, warnings }) => {
    put(values(9))
    refuseFetches('KAFKA_STORAGE_ERROR')
    const reading = Array.fromAsync(consumer().read('flights', { from: 'earliest' })).catch((error) => error)
    await advance(40_000)
    expect(warnings.splice(0)[0]).toMatch('the consumer is waiting')
    refuseFetches('CORRUPT_MESSAGE', { corruptEndOffset: 7 })
    expect(await until(reading)).toMatchObject({ name: 'CorruptBatchError', offset: 0, nextOffset: 7 })
  }))
