/** The warning for a reader that compaction has overtaken. */
import { string, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { FIRST, looping, values, watched } from '../watched-rig.ts'

const HOUR_MS = 3_600_000
const WARNING = /consumer of flights-0 has lagged for more than a day.*delete\.retention\.ms/

/** Writes five batches of one record, of which compaction removes the fourth. */
function putCompacted({ cluster, put }) {
  for (const value of values(5)) put([value])
  cluster.partition('flights').batches.splice(-2, 1)
}

it.each([
  [25, true, [WARNING]],
  [25, false, []],
  [23, true, []],
])('after a pause of %i hours, warns only of a gap beyond a day (gap: %s)', (hours, hasGap, expected) =>
  watched(async (rig) => {
    const { consumer, put, advance, stall, expectWarnings } = rig
    put(['first'])
    const reader = consumer({ partitionMaxBytes: 100 }).read('flights', { from: 'earliest' })
    const seen = looping(reader)
    await advance(100)
    reader.pause([FIRST])
    await advance(1000)
    if (hasGap) putCompacted(rig)
    else for (const value of values(5)) put([value])
    stall(hours * HOUR_MS)
    reader.resume([FIRST])
    await advance(100)
    expect(seen).toEqual(hasGap ? [0, 1, 2, 3, 5] : [0, 1, 2, 3, 4, 5])
    expectWarnings(...expected)
  }),
)

it('warns of a table that was cut off for more than a day', () =>
  watched(async (rig) => {
    const { consumer, put, advance, until, stall, refuseFetches, warnings } = rig
    put([{ key: 'a', value: '1' }])
    await until(consumer().table(topic('flights', { key: string(), value: string() })).caughtUp)
    refuseFetches('LEADER_NOT_AVAILABLE')
    await advance(6000)
    putCompacted(rig)
    stall(25 * HOUR_MS)
    refuseFetches(null)
    await advance(2000)
    expect(warnings.splice(0)).toContainEqual(expect.stringMatching(WARNING))
  }))

it('does not warn a reader that begins, or begins again, in a compacted log', () =>
  watched(async (rig) => {
    const { consumer, advance, stall } = rig
    putCompacted(rig)
    const reader = consumer().read('flights', { from: 'earliest' })
    const seen = looping(reader)
    await advance(100)
    reader.pause([FIRST])
    await advance(1000)
    stall(25 * HOUR_MS)
    reader.seek(FIRST, { offset: 0 })
    reader.resume([FIRST])
    await advance(100)
    expect(seen).toEqual([0, 1, 2, 4, 0, 1, 2, 4])
  }))
