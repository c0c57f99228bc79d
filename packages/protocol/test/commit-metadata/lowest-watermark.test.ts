import { expect, it } from 'vitest'
import { committedWatermark } from '../../../../test/rig/committed-watermark.ts'
import { findLowestWatermark, topicHash } from '../../src/index.ts'

const [A, U] = ['a', 'u'].map(topicHash)
const waiting = (inputMs, ...writers) => ({ inputMs, reason: 'writer', writers })

it.each([
  ['nothing without watermarks', { a0: undefined }, null],
  ['the lowest input', { a0: { inputMs: 5, outputMs: 1 }, a1: { inputMs: 4 } }, 'a,1,4,producers,'],
  ['the first of equal partitions', { a0: {}, a1: {}, b0: {} }, 'a,0,,producers,'],
  ['the slowest writer in a tie', { a0: { inputMs: 4 }, b0: waiting(4, 'v', 'w') }, 'b,0,4,writer,v'],
  ['no writer that is ahead of the producers', { a0: { writers: ['w'] } }, 'a,0,,producers,'],
  ['a writer without its name', { a0: waiting(4) }, 'a,0,4,writer,'],
  ['the source of a repartition topic', { a0: waiting(1, 'own'), b0: waiting(4, 'w') }, 'b,0,4,writer,w'],
  [
    'a backlog in a repartition topic',
    { a0: { ...waiting(1, 'own'), reason: 'backlog' }, b0: { inputMs: 4 } },
    'a,0,1,backlog,',
  ],
  ['a partition without a member', { a0: { inputMs: 5 }, u0: waiting(4, 'w') }, 'u,0,4,unassigned,'],
  ['a partition without a commit', { a0: { inputMs: -5, partitionCount: 999_999_999 } }, 'a,1,,uncommitted,'],
  ['an input without commits', { a0: { inputs: [topicHash('b')] }, b0: undefined }, 'b,0,,uncommitted,'],
  [
    'no topic that a deploy has removed',
    { a0: { inputs: [A] }, u0: { inputs: [U], siblings: [A] } },
    'a,0,,producers,',
  ],
  [
    'a topic of another stage',
    { a0: { inputs: [A], siblings: [U] }, u0: { inputs: [U], siblings: [A] } },
    'u,0,,unassigned,',
  ],
  ['no topic of another run', { a0: { inputMs: 5 }, b0: undefined }, 'a,0,5,producers,'],
  ['no time that a Date cannot hold', { a0: { inputMs: 9e15 } }, 'a,0,,producers,'],
])('names %s', (_, commits, expected) => {
  const partitions = Object.entries(commits).map(([name, fields]) => ({
    topic: name[0],
    partition: Number(name[1]),
    watermark: fields && committedWatermark(fields),
  }))
  for (const ordered of [partitions, partitions.toReversed()]) {
    const lowest = findLowestWatermark('own', ordered, ({ topic }) => topic !== 'u')
    expect(lowest && Object.values(lowest).join()).toBe(expected)
  }
})
