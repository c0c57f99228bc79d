import { expect, test } from 'vitest'
import { loadSettings } from '../../src/embedded-server.ts'
import { nodeConfig } from '../../src/config/node-config.ts'
import {
  defaultShardHeapBytes,
  ioThreadCount,
  scaleBufferBytes,
  scaleConnections,
  memoryWarning,
  shardCount,
  shardHeapLimitBytes,
} from '../../src/config/shard-sizes.ts'

const MIB = 2 ** 20

test.each([
  [64, 512, 1, 256],
  [64, 4096, 4, 512],
  [8, 16_384, 4, 2048],
  [5, 16_384, 2, 4096],
  [2.5, 16_384, 1, 8192],
  [0.5, 256, 1, 128],
])('%d cores and %d MiB give %d shards with heaps of %d MiB', (cores, memory, shards, heap) => {
  const limits = { cores, memoryBytes: memory * MIB }
  expect([shardCount(-1, -1, limits), defaultShardHeapBytes(shards, limits)]).toEqual([shards, heap * MIB])
  expect(memoryWarning(shards, heap * MIB, limits)).toBeNull()
})

test('shards.max lowers the default number of shards, but never raises it', () => {
  const limits = { cores: 8, memoryBytes: 16_384 * MIB }
  expect([0, 3, 7].map((max) => shardCount(-1, max, limits))).toEqual([1, 3, 4])
})

test('by default, a broker accepts 10,000 connections for each GiB of memory, or each shard', () => {
  const counts = [0.25, 2, 16].map((gib) => {
    const heapBytes = defaultShardHeapBytes(2, { cores: 4, memoryBytes: gib * 1024 * MIB })
    return scaleConnections(10_000, 2, heapBytes, Infinity)
  })
  expect(counts).toEqual([20_000, 20_000, 160_000])
})

test('a large heap does not let connections take the file descriptors of the logs', () => {
  const counts = [20_000, 131_072].map((filesMax) => scaleConnections(10_000, 1, 8192 * MIB, filesMax))
  expect(counts).toEqual([10_000, 65_536])
})

test('a configured connection limit does not grow with the shards', async () => {
  const settings = { shards: 3, 'shard.heap.max.bytes': 64 * MIB, 'max.connections.per.ip': 5 }
  const { broker } = nodeConfig(await loadSettings({ settings }))
  expect(broker.limits).toMatchObject({ connectionsMax: 30_000, connectionsPerIpMax: 5 })
})

test.each([
  [{}, 10_000],
  [{ 'max.connections': 50_000 }, undefined],
])('with %j, the connections of one small heap are limited to %s', async (limit, shardConnectionsMax) => {
  const settings = { shards: 3, 'shard.heap.max.bytes': 64 * MIB, ...limit }
  expect(nodeConfig(await loadSettings({ settings })).broker.shardConnectionsMax).toBe(shardConnectionsMax)
})

test.for([
  [16_384, 64, 160],
  [16_384, undefined, 6144],
  [4096, 1200, 1536],
  [4096, 1800, 1800],
] as const)('with %d MiB, two shards of %s MiB may grow to %d MiB each', ([memory, heap, limit]) => {
  const limits = { cores: 4, memoryBytes: memory * MIB }
  expect(shardHeapLimitBytes(2, heap && heap * MIB, limits)).toBe(limit * MIB)
})

test('each shard gets three I/O threads, from the four that libuv starts by default up to 128', () => {
  expect([1, 7, 1024].map((shards) => ioThreadCount(shards))).toEqual([4, 22, 128])
})

test('a configured number of shards stays, with a warning if their smallest heaps do not fit', () => {
  const limits = { cores: 2, memoryBytes: 512 * MIB }
  expect([shardCount(8, 4, limits), defaultShardHeapBytes(8, limits)]).toEqual([8, 64 * MIB])
  expect(memoryWarning(8, 64 * MIB, limits)).toContain('needs 608 MiB, but it may use only 512 MiB')
})

test('buffers shrink with the memory of a shard, unless their size is configured', async () => {
  const sizes = [8192, 512, 16].map((memory) =>
    scaleBufferBytes(160, 1, { cores: 2, memoryBytes: memory * MIB }),
  )
  expect(sizes).toEqual([160, 40, 10])
  const { broker } = nodeConfig(
    await loadSettings({ settings: { shards: 1024, 'fetch.max.bytes': 50 * MIB } }),
  )
  expect(broker.fetchResponseBytesMax).toBe(50 * MIB)
  expect(broker.limits.requestMemoryBytesMax).toBeLessThan(128 * MIB)
})
