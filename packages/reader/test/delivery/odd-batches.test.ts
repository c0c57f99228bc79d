/** Messages in the format before Kafka 0.11, and batches that turn out to be broken in the middle. */
import { crc32 } from 'node:zlib'
import { json, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { batch, range, values, watched } from '../watched-rig.ts'

const CORRUPT = { name: 'CorruptBatchError', topic: 'flights', partition: 0, retriable: false }

/** A message of magic 1 without a key: offset, size, checksum, magic, attributes, time, key and value. */
function oldMessage(offset) {
  const bytes = Buffer.alloc(35)
  bytes.writeUInt32BE(offset, 4)
  bytes.writeUInt32BE(23, 8)
  bytes.writeUInt8(1, 16)
  bytes.writeInt32BE(-1, 26)
  bytes.writeInt32BE(1, 30)
  bytes.write(String(offset), 34)
  bytes.writeUInt32BE(crc32(bytes.subarray(16)), 12)
  return bytes
}

function putOld(cluster, offsets) {
  const bytes = Buffer.concat(offsets.map(oldMessage))
  cluster.partition('flights').batches.push({ bytes, baseOffset: offsets[0], endOffset: offsets.at(-1) + 1 })
  return bytes
}

/** Three records. The last claims more bytes than the batch has. */
function brokenAtLast() {
  const bytes = batch(values(3))
  bytes[batch(values(2)).length] = 120
  return bytes
}

it.each([
  [0, 8, [0, 1, 2, 5, 6, 7]],
  [1, 2, [1]],
  [2, 4, [2]],
  [3, 5, []],
  [5, 7, [5, 6]],
])('old messages and new batches in one log are read from %i up to %i', (from, to, expected) =>
  watched(async ({ consumer, cluster, put, until }) => {
    putOld(cluster, [0, 1, 2, 5])
    put(['6', '7'])
    const reader = consumer().read('flights', { from: { offset: from }, until: { offset: to } })
    const messages = await until(Array.fromAsync(reader))
    expect(messages.map(({ value }) => Number(value))).toEqual(expected)
    expect(reader.position(0)).toBe(to)
  }),
)

it('a reader goes on behind the last old message, and tells their stored size', () =>
  watched(async ({ consumer, cluster, put, until }) => {
    put(['0'])
    const { length } = putOld(cluster, [1, 2])
    const loop = consumer().read('flights', { from: 'earliest' }).batches()
    await until(loop.next())
    expect((await until(loop.next())).value).toMatchObject({
      firstOffset: 1,
      endOffset: 3,
      sizeInBytes: length,
    })
    expect(cluster.requests('Fetch').at(-1).topics[0].partitions[0].fetchOffset).toBe(3)
  }))

it('an old message with a wrong checksum is reported with the offset after it', () =>
  watched(async ({ consumer, cluster, until, expectWarnings }) => {
    putOld(cluster, [5])[34] ^= 1
    const reading = Array.fromAsync(consumer().read('flights', { from: 'earliest' }))
    await expect(until(reading)).rejects.toMatchObject({ name: 'CorruptBatchError', nextOffset: 6 })
    expectWarnings(/may still repair/)
  }))

const slowSchema = { '~standard': { version: 1, vendor: 'test', validate: async (value) => ({ value }) } }

it.each([
  ['bytes', 'flights'],
  ['validated values', topic('flights', { value: json(slowSchema) })],
])('a reader of %s gets the records before a broken one, and then the range of its batch', (_, flights) =>
  watched(async ({ consumer, cluster, until }) => {
    cluster.partition('flights').append(brokenAtLast())
    const loop = consumer({ checkCrc: false }).read(flights, { from: 'earliest' }).messages()
    for (const offset of [0, 1]) expect((await until(loop.next())).value.offset).toBe(offset)
    await expect(until(loop.next())).rejects.toMatchObject({ ...CORRUPT, offset: 0, nextOffset: 3 })
  }),
)

it.each([
  ['batch', true, 3],
  ['record', false, 5],
])('a run finishes and commits what lies before a broken %s, and then stops', (_, checkCrc, count) =>
  watched(
    async ({ consumer, cluster, group, put, until, sleep, expectWarnings }) => {
      put(values(3), { partition: 1 })
      cluster.partition('flights', 1).append(brokenAtLast())
      const handled = []
      const handler = ({ offset }) => sleep(100).then(() => handled.push(offset))
      const run = consumer({ checkCrc }).run('flights', handler)
      await expect(until(run.done)).rejects.toMatchObject({ ...CORRUPT, partition: 1, offset: 3 })
      expect([handled, group.committed(1)]).toEqual([range(count), count])
      expectWarnings(...(checkCrc ? ['may still repair'] : []), 'will stop after its earlier messages')
    },
    { partitions: 2 },
  ),
)

it('a reader stops at an end that lies in a gap before the next batch', () =>
  watched(async ({ consumer, cluster, put, until }) => {
    for (const count of [2, 3, 2]) put(values(count))
    cluster.partition('flights').batches.splice(1, 1)
    const reader = consumer().read('flights', { from: 'earliest', until: { offset: 4 } })
    expect(await until(Array.fromAsync(reader))).toHaveLength(2)
    expect(reader.positions).toEqual([{ topic: 'flights', partition: 0, offset: 4 }])
  }))
