import { ANY_TOPIC, topicHash } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { GroupCommits } from '../../src/core/group-watermark.ts'

const hashes = (...topics) => topics.map((topic) => (topic === ANY_TOPIC ? topic : topicHash(topic)))

function commit(
  topic,
  partition,
  outputMs,
  { partitionCount = 1, inputs = [topic], outputs = [], upstream = [], siblings = [] } = {},
) {
  const lists = { inputs: hashes(...inputs), outputs: hashes(...outputs), upstream: hashes(...upstream) }
  return {
    topic,
    partition,
    watermark: { outputMs, partitionCount, siblings: hashes(...siblings), ...lists },
  }
}

const withoutWatermark = (topic, partition) => ({ topic, partition, watermark: undefined })

it.each([
  ['the lowest of its partitions', [commit('a', 0, 7), commit('a', 2, 5), commit('a', 1, 5)], 5, 1],
  ['unknown while a partition has no commit', [commit('a', 0, 7, { partitionCount: 3 })], -Infinity, 1],
  ['unknown while a commit has none', [commit('a', 0, 7), withoutWatermark('a', 1)], -Infinity, 1],
  [
    'unknown after partitions were added',
    [commit('a', 0, 7), commit('a', 1, 7, { partitionCount: 3 })],
    -Infinity,
    2,
  ],
])("a topic's watermark is %s", (_, commits, watermarkMs, partition) => {
  expect(new GroupCommits(commits).watermarkOf(hashes('a'))).toEqual({
    watermarkMs,
    slowest: { topic: 'a', partition },
  })
})

it('takes the lowest of the given topics, and knows none if one has no commits', () => {
  const group = new GroupCommits([commit('a', 0, 7), commit('b', 0, 5), commit('c', 0, 5), commit('d', 0, 1)])
  expect(group.watermarkOf(hashes('a', 'b', 'c'))).toEqual({
    watermarkMs: 5,
    slowest: { topic: 'b', partition: 0 },
  })
  for (const inputs of [hashes('a', 'missing'), []])
    expect(group.watermarkOf(inputs)).toEqual({ watermarkMs: -Infinity, slowest: null })
  expect(hashes('a', 'missing').map((hash) => group.nameOf(hash))).toEqual(['a', undefined])
})

it('traces an output to the inputs of its own run, and to what those depend on', () => {
  const group = new GroupCommits([
    commit('a', 0, 1, { inputs: ['a', 'b', 'new'], outputs: ['audit', 'out'] }),
    commit('b', 0, 1, { inputs: ['a', 'b', 'new'], upstream: ['raw'] }),
    withoutWatermark('b', 1),
    commit('c', 0, 1, { outputs: ['other'], upstream: ['unrelated'] }),
  ])
  expect(group.lineageOf('out', false)).toEqual({
    inputs: new Set(hashes('a', 'b', 'new')),
    upstream: new Set(hashes('a', 'b', 'new', 'raw')),
  })
  expect(group.lineageOf('unwritten', true)).toBeNull()
})

it('counts a run with too many topics to list only once a record has named it', () => {
  const many = { inputs: [ANY_TOPIC], outputs: [ANY_TOPIC] }
  const group = new GroupCommits([
    commit('a', 0, 7, many),
    commit('b', 0, 5, many),
    commit('c', 0, 1),
    withoutWatermark('d', 0),
  ])
  expect(group.lineageOf('out', false)).toBeNull()
  expect(group.lineageOf('out', true).inputs).toEqual(new Set(hashes('a', 'b')))
  expect([ANY_TOPIC, 'a'].map((topic) => group.watermarkOf(hashes(topic)).watermarkMs)).toEqual([5, 7])
})

it.each([
  ['names only the new one', commit('in', 0, 1, { siblings: ['new'] }), ['new']],
  ['names both', commit('in', 0, 1, { siblings: ['old', 'new'] }), ['old', 'new']],
  ['has too many to list', commit('in', 0, 1, { siblings: [ANY_TOPIC] }), ['old', 'new']],
  ['has no watermark', withoutWatermark('in', 0), ['old', 'new']],
])("ignores a replaced stage only if the run's input proves it gone: the input %s", (_, input, expected) => {
  const stages = ['old', 'new'].map((topic) => commit(topic, 0, 1, { siblings: ['in'], outputs: ['out'] }))
  expect(new GroupCommits([input, ...stages]).lineageOf('out', false).inputs).toEqual(
    new Set(hashes(...expected)),
  )
})
