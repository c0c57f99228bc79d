import { RecordBatchView } from '@millrace/record'
import { describe, expect, it } from 'vitest'
import { FollowerPageEvictor, type Log, newEvictorMemory } from '../../src/index.ts'
import { batch, epoch, flush, offset, openLog, type OpenOptions, simDisk, TestClock, write } from '../rig.ts'

const MIB = 1024 * 1024
const LARGE = batch({ valueBytes: MIB })

/** A follower that keeps three large batches in the cache. */
class Follower {
  readonly disk = simDisk()
  readonly clock = new TestClock()
  readonly log: Log
  readonly drops: [start: number, end: number][] = []

  constructor(config: OpenOptions['config'] = {}, memory = newEvictorMemory()) {
    const drop = (_file: unknown, start: number, length: number) =>
      void this.drops.push([start, start + length])
    const disk = { pages: { ...this.disk.pages, drop } }
    const followerPages = new FollowerPageEvictor({
      disk,
      clock: this.clock,
      keptBytes: 3 * LARGE.length,
      memory,
    })
    this.log = openLog(this.disk, { followerPages, config: { segmentBytes: 2 ** 30, ...config } })
  }

  append(bytes = LARGE): void {
    const view = new RecordBatchView(bytes)
    view.stampBaseOffset(this.log.logEndOffset)
    view.stampLeaderEpoch(epoch(0))
    this.log.appendAsFollower(bytes)
    this.log.writeStaged()
  }

  follow(flushes: number, bytes = LARGE): void {
    for (let i = 0; i < flushes; i++) {
      this.append(bytes)
      expect(flush(this.log, this.disk)).toBeNull()
    }
  }
}

describe("a follower's pages", () => {
  it('are dropped oldest first, from the start of a unit of the cache, and the newest stay', () => {
    const follower = new Follower()
    follower.follow(6)
    expect(follower.drops).toEqual([
      [0, LARGE.length],
      [0, 2 * LARGE.length],
      [2 * MIB, 3 * LARGE.length],
    ])
  })

  it('count only once a sync has covered them', () => {
    const follower = new Follower()
    follower.follow(2)
    follower.append()
    follower.log.flush(() => {})
    follower.append()
    follower.disk.settle()
    expect(follower.drops).toEqual([])
    flush(follower.log, follower.disk)
    expect(follower.drops).toHaveLength(1)
  })

  it('count together with those of the other shards', () => {
    const memory = newEvictorMemory()
    const [first, second] = [new Follower({}, memory), new Follower({}, memory)]
    first.follow(1)
    second.follow(2)
    expect([first.drops, second.drops]).toEqual([[], []])
    first.follow(1)
    expect([first.drops, second.drops]).toEqual([[[0, LARGE.length]], []])
  })

  it('stay under light traffic', () => {
    const follower = new Follower()
    for (let i = 0; i < 6; i++) {
      follower.follow(1)
      follower.clock.monoNow += 1000
    }
    expect(follower.drops).toEqual([])
  })

  it('stay if their flushes are small enough for a journal', () => {
    const follower = new Follower()
    follower.follow(70, batch({ valueBytes: 60_000 }))
    expect(follower.drops).toEqual([])
  })

  it('stay in a compacted log', () => {
    const follower = new Follower({ cleanupPolicy: ['compact'] })
    follower.follow(6)
    expect(follower.drops).toEqual([])
  })

  it('leave out what the replica wrote as leader, and stay once it leads again', () => {
    const follower = new Follower()
    for (let i = 0; i < 4; i++) write(follower.log, LARGE)
    follower.follow(4)
    expect(follower.drops).toEqual([[4 * MIB, 5 * LARGE.length]])
    for (let i = 0; i < 4; i++) {
      write(follower.log, LARGE)
      flush(follower.log, follower.disk)
    }
    expect(follower.drops).toHaveLength(1)
  })

  it('of a segment that is gone are skipped', async () => {
    const follower = new Follower()
    follower.follow(3)
    follower.log.truncateFullyAndStartAt(offset(10))
    await settled(follower)
    follower.follow(3)
    expect(follower.drops).toEqual([])
  })
})

async function settled({ disk, log }: Follower): Promise<void> {
  let isFlushed = false
  log.flush(() => (isFlushed = true))
  for (let round = 0; round < 20; round++) {
    disk.settle()
    await Promise.resolve()
  }
  expect(isFlushed).toBe(true)
}
