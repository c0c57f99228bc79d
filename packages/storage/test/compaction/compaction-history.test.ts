import { NO_TIMESTAMP, timestampMs } from '@millrace/base'
import { describe, expect, it } from 'vitest'
import {
  CompactionHistory,
  NEVER_COMPACTED,
  readCompactionState,
} from '../../src/compaction/compaction-history.ts'
import { writeFile } from '../../src/files/transfer.ts'
import { offset, simDisk } from '../rig.ts'

function read(original: Buffer, copy = original) {
  const disk = simDisk()
  writeFile(disk, '/data/compaction-checkpoint', original)
  writeFile(disk, '/data/compaction-checkpoint.copy', copy)
  return readCompactionState(disk, '/data')
}

/** What is asked of a log that has copied up to `endOffset`, with tombstones missing below `droppedEnd`. */
function historyOf(droppedEnd: number): CompactionHistory {
  return new CompactionHistory({ ...NEVER_COMPACTED, droppedTombstonesEnd: offset(droppedEnd) })
}

const log = (endOffset: number) => ({ isEmpty: endOffset === 0, endOffset: offset(endOffset) })

describe('the history of compactions', () => {
  it('is read as it was written', () => {
    const history = historyOf(51)
    expect(read(history.serialize())).toMatchObject({
      compactedAt: NO_TIMESTAMP,
      nextHorizon: NO_TIMESTAMP,
      droppedTombstonesEnd: 51,
    })
    history.onCompacted(timestampMs(1_790_000_000_000), timestampMs(1_800_000_000_000))
    expect(read(history.serialize())).toMatchObject({
      compactedAt: 1_790_000_000_000,
      nextHorizon: 1_800_000_000_000,
      droppedTombstonesEnd: 51,
    })
  })

  it('tells dropped markers from tombstones, except in what it takes from an old file or a leader', () => {
    const history = historyOf(20)
    const reloaded = () => new CompactionHistory(read(history.serialize())).deletedKeysEnd
    expect(reloaded()).toBe(20)
    history.markTombstonesDropped(offset(51), offset(0))
    expect(reloaded()).toBe(20)
    history.markTombstonesDropped(offset(31), offset(31))
    expect(reloaded()).toBe(31)
    history.onBecomeLeader(offset(25))
    expect(reloaded()).toBe(25)
    history.tryFollowLeader(offset(70), log(0))
    expect(reloaded()).toBe(70)
  })

  it("keeps a cleaned segment's size until the segment is resized or truncated", () => {
    const segment = { baseOffset: offset(10), endOffset: offset(60), sizeBytes: 500 }
    const history = historyOf(51)
    const hasGrown = (sizeBytes: number) =>
      new CompactionHistory(read(history.serialize())).hasGrown({ ...segment, sizeBytes })
    history.recordSegmentSizes([segment])
    expect([500, 501].map(hasGrown)).toEqual([false, true])
    history.onResized({ ...segment, sizeBytes: 600 })
    history.onTruncated(offset(60))
    expect([600, 601].map(hasGrown)).toEqual([false, true])
    history.onTruncated(offset(59))
    expect(hasGrown(601)).toBe(false)
  })

  it('comes from the other file if one is corrupt or stale, and is then saved again', () => {
    const history = historyOf(20)
    const stale = history.serialize()
    history.markTombstonesDropped(offset(51))
    const good = history.serialize()
    for (const bad of [stale, good.subarray(0, -1), Buffer.from(String(good).replace(' 51', ' 11'))]) {
      for (const record of [read(bad, good), read(good, bad)])
        expect(new CompactionHistory(record)).toMatchObject({ droppedTombstonesEnd: 51, version: 1 })
    }
    expect(new CompactionHistory(read(good)).version).toBe(0)
  })

  it('comes from a file that an earlier release has rewritten, and is unknown without an intact file', () => {
    const rewritten = Buffer.from('0\n1\ndropped-tombstones-end-offset 70\n')
    expect(read(rewritten, historyOf(51).serialize()).droppedTombstonesEnd).toBe(70)
    expect(read(Buffer.alloc(0))).toMatchObject(NEVER_COMPACTED)
  })
})

describe('a replica may go on with another leader', () => {
  it('that lacks tombstones which the replica has', () => {
    const history = historyOf(0)
    expect(history.tryFollowLeader(offset(51), log(60))).toBe(true)
    expect(history.droppedTombstonesEnd).toBe(0)
  })

  it('but not when it ends before the last that the leader lacks: it may have what that deletes', () => {
    expect(historyOf(0).tryFollowLeader(offset(51), log(30))).toBe(false)
    expect(historyOf(50).tryFollowLeader(offset(51), log(30))).toBe(false)
    expect(historyOf(0).tryFollowLeader(offset(51), log(50))).toBe(false)
    expect(historyOf(0).tryFollowLeader(offset(51), log(51))).toBe(true)
  })

  it('that lacks no more than the one from which it has copied since its log was empty', () => {
    const history = historyOf(0)
    expect(history.tryFollowLeader(offset(51), log(0))).toBe(true)
    expect(history.tryFollowLeader(offset(51), log(30))).toBe(true)
    expect(history.tryFollowLeader(offset(40), log(30))).toBe(true)
    expect(history.tryFollowLeader(offset(51), log(35))).toBe(false)
  })

  it('and back, unless it got records in between that the first has compacted', () => {
    const history = historyOf(0)
    history.tryFollowLeader(offset(51), log(0))
    // This one lacks nothing that is still to come.
    expect(history.tryFollowLeader(offset(0), log(30))).toBe(true)
    expect(history.tryFollowLeader(offset(51), log(40))).toBe(false)
  })

  it('and tells its own followers later that it lacks as much', () => {
    const history = historyOf(0)
    history.tryFollowLeader(offset(51), log(0))
    history.tryFollowLeader(offset(51), log(90))
    expect(history.droppedTombstonesEnd).toBe(51)
  })

  it('after it has led from the middle of a copy, only as one that was never compacted there', () => {
    const history = historyOf(0)
    history.tryFollowLeader(offset(51), log(0))
    history.onBecomeLeader(offset(30))
    expect(history.tryFollowLeader(offset(51), log(45))).toBe(false)
  })
})
