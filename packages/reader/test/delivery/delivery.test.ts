/** What a later loop gets after an earlier one has exited, and the spans of loops. */
import { expect, it } from 'vitest'
import { recordSpans } from '../../../../test/rig/recorded-spans.ts'
import { all, fill, numbers, readerRig, take } from '../reader-rig.ts'

const { api, exporter } = recordSpans()
const PLACE = { topic: 'flights', partition: 0 }

async function rig(unfinished, options) {
  const { cluster, consumer } = await readerRig(options)
  fill(cluster, 20)
  return { cluster, reader: consumer.read('flights', { from: 'earliest', until: 'end', unfinished }) }
}

const EXITS = {
  async messages(reader, last) {
    for await (const { offset } of reader) if (offset === last) return
  },
  async batches(reader, last) {
    for await (const batch of reader.batches()) for (const { offset } of batch) if (offset === last) return
  },
}

it.each(
  Object.keys(EXITS).flatMap((loop) =>
    [3, 9, 18].flatMap((last) => [
      [loop, last, 'done', last + 1],
      [loop, last, 'again', loop === 'messages' ? last : last - (last % 10)],
    ]),
  ),
)('after a loop over %s exits at %i, %s goes on at %i', async (loop, last, unfinished, next) => {
  const { cluster, reader } = await rig(unfinished)
  await cluster.until(EXITS[loop](reader, last))
  expect(await cluster.until(all(reader))).toEqual(numbers(next, 20))
})

it('what comes again waits out a pause, and gives way to a seek', async () => {
  const { cluster, reader } = await rig('again')
  await cluster.until(EXITS.batches(reader, 3))
  const loop = reader[Symbol.asyncIterator]()
  expect(await cluster.until(take(loop, 2))).toEqual(['0', '1'])
  reader.pause([PLACE])
  const next = take(loop, 1)
  await expect(cluster.until(next, 100)).rejects.toThrow('not settled')
  reader.resume([PLACE])
  expect(await cluster.until(next)).toEqual(['2'])
  reader.seek(PLACE, { offset: 17 })
  expect(await cluster.until(take(loop, 9))).toEqual(numbers(17, 20))
})

it('the messages that two loops have left come again in order, before the rest', async () => {
  const { cluster, reader } = await rig('again')
  const loops = [reader[Symbol.asyncIterator](), reader[Symbol.asyncIterator]()]
  for (const loop of loops) await cluster.until(take(loop, 2))
  for (const loop of loops.toReversed()) await loop.return()
  expect(await cluster.until(all(reader))).toEqual(['1', ...numbers(3, 20)])
})

it.each([
  [
    'messages',
    1,
    [
      [0, undefined],
      [1, undefined],
    ],
  ],
  [
    'batches',
    99,
    [
      [0, 10],
      [10, 10],
    ],
  ],
])('a loop over %s ends one span for each', async (loop, last, expected) => {
  const { cluster, reader } = await rig('done', { tracing: api })
  await cluster.until(EXITS[loop](reader, last))
  expect(
    exporter
      .getFinishedSpans()
      .map(({ attributes }) => [
        attributes['messaging.kafka.offset'],
        attributes['messaging.batch.message_count'],
      ]),
  ).toEqual(expected)
})

it('after a wait, the next messages of a batch come without another', async () => {
  const { cluster, reader } = await rig()
  const loop = reader[Symbol.asyncIterator]()
  await cluster.until(take(loop, 1))
  expect(await Promise.race([loop.next(), Promise.resolve('later')])).toMatchObject({ value: { offset: 1 } })
})

it.each([
  ['done', [0, 10]],
  ['again', [0, 3, 10]],
])(
  'after an inner loop over a batch exits, the outer loop gets with %s the batches at %j',
  async (unfinished, expected) => {
    const { cluster, reader } = await rig(unfinished)
    const firstOffsets = []
    const loop = async () => {
      for await (const batch of reader.batches()) {
        firstOffsets.push(batch.firstOffset)
        for (const { offset } of batch) if (offset === 3 && firstOffsets.length === 1) break
      }
    }
    await cluster.until(loop())
    expect(firstOffsets).toEqual(expected)
  },
)
