/** Own snapshots beside one that is being fetched. */
import { type Offset, seededRng, type TimestampMs } from '@millrace/base'
import { MetadataImage } from '@millrace/metadata'
import type { SnapshotId } from '@millrace/raft'
import { SimDisk } from '@millrace/sim'
import { expect, test } from 'vitest'
import { VirtualWorld } from '../../../net/test/virtual/world.ts'
import { SnapshotStore } from '../../src/snapshot/snapshot-store.ts'

const SNAPSHOT_BYTES = 1000
const empty = MetadataImage.empty('cluster')
const upTo = (endOffset: number): SnapshotId => ({ endOffset: endOffset as Offset, epoch: 1 })

/** What lies on the disk when enough has been applied for a snapshot, while one up to `fetchedEnd` was begun to be fetched. */
async function filesAfter(fetchedEnd: number): Promise<string[]> {
  const world = new VirtualWorld()
  const disk = new SimDisk({ rng: seededRng(1), schedule: (_delayMs, run) => world.schedule(run) })
  disk.mkdir('/data')
  disk.syncDir('/', () => {})
  const image = empty.with({
    position: { lastOffset: 99 as Offset, epoch: 1, timestampMs: 0 as TimestampMs },
    features: new Map([['metadata.version', 25]]),
  })
  const store = new SnapshotStore({
    disk,
    clock: world.clock,
    timers: world.timers,
    logger: world.log,
    directory: '/data',
    empty,
    snapshotBytes: SNAPSHOT_BYTES,
    snapshotIntervalMs: 60_000,
    current: () => ({ image, voters: null, history: [] }),
    onCreated: () => {},
  })
  store.writeChunk(upTo(fetchedEnd), 0, Buffer.alloc(10))
  store.onApplied(SNAPSHOT_BYTES)
  await world.settle()
  return disk.list('/data').map(({ name }) => name)
}

test('a snapshot that a new leader never sent the rest of does not keep this replica from writing its own', async () => {
  expect(await filesAfter(100)).toEqual(['00000000000000000100-0000000001.checkpoint'])
})

test('no own snapshot is written while a later one is fetched', async () => {
  expect(await filesAfter(101)).toEqual(['00000000000000000101-0000000001.checkpoint.part'])
})
