import { Partitioners as Real } from 'kafkajs'
import { expect, test } from 'vitest'
import { Partitioners } from '../../src/index.ts'

const partitionsWith = (leaders) => leaders.map((leader, partitionId) => ({ leader, partitionId }))

test.each(['DefaultPartitioner', 'LegacyPartitioner'])('%s places each key as kafkajs does', (name) => {
  const partitionMetadata = partitionsWith(Array(97).fill(1))
  const keys = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9].map((length) => 'größe-123'.slice(0, length))
  const place = (create) =>
    [...keys, Buffer.of(200, 1, 255), 42].map((key) =>
      create()({ topic: 'a', partitionMetadata, message: { key } }),
    )
  expect(place(Partitioners[name])).toEqual(place(Real[name]))
})

test.each([
  [
    [0, 1, 1],
    [0, 1, 2],
  ],
  [
    [1, -1, 0],
    [0, 2],
  ],
  [[-1, 1, -1], [1]],
  [
    [-1, -1, -1],
    [0, 1, 2],
  ],
])('with the leaders %j, messages without a key go to %j in turn', (leaders, used) => {
  const partitioner = Partitioners.DefaultPartitioner()
  const request = {
    topic: 'a',
    partitionMetadata: partitionsWith(leaders),
    message: { key: null, partition: null },
  }
  const chosen = Array.from({ length: 30 }, () => partitioner(request))
  expect(chosen).toEqual(chosen.map((_, turn) => used[(used.indexOf(chosen[0]) + turn) % used.length]))
})
