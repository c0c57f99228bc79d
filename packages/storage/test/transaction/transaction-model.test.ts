// @module-tag volume
/**
 * Random transactions on a leader and a follower, against a plain list of batches: failovers, truncations, power cuts, lost and
 * damaged indexes and snapshots, deleted records, and compactions that a power cut may interrupt at any change of the disk.
 */
import { deepEqual } from 'node:assert/strict'
import { assert, type Rng, seededRng } from '@millrace/base'
import { type CrashMode, SimulatedStop } from '@millrace/sim'
import { expect, test } from 'vitest'
import { runs } from '../../../../test/rig/volume.ts'
import { forSeeds } from '../../../base/test/for-seeds.ts'
import { type Log, type LogConfig, LogDirectory } from '../../src/index.ts'
import { clean, type FoundRecord, keyedBatch, statesOf } from '../compaction/cleaning-rig.ts'
import {
  epoch,
  flush,
  offset,
  pool,
  segmentFiles,
  simDisk,
  SMALL,
  TestClock,
  TestLogger,
  TOPIC_ID,
} from '../rig.ts'
import { marker, readCommitted, transactional } from './transaction-rig.ts'

const SEEDS = runs(150, 5)
const STEPS = 60
const MODES: readonly CrashMode[] = ['none', 'all', 'prefix', 'subset', 'torn', 'zeros', 'random']
const PLAIN = -1

interface Batch {
  readonly baseOffset: number
  readonly endOffset: number
  readonly producerId: number
  readonly records: readonly FoundRecord[]
  readonly marker: 'abort' | 'commit' | null
}

/** The log as a list, searched from the start for every question. */
class Model {
  batches: Batch[] = []

  markerOf({ producerId, baseOffset }: Batch): Batch | undefined {
    return this.batches.find(
      (other) => other.marker !== null && other.producerId === producerId && other.baseOffset > baseOffset,
    )
  }

  /** The first batch from `from` on that belongs to a transaction without a committed marker. */
  firstUnstable(highWatermark: number, from: number): number {
    const isUnstable = (batch: Batch): boolean =>
      batch.producerId !== PLAIN &&
      batch.marker === null &&
      batch.endOffset > from &&
      (this.markerOf(batch)?.baseOffset ?? Infinity) >= highWatermark
    return Math.min(highWatermark, this.batches.find(isUnstable)?.baseOffset ?? Infinity)
  }

  committed(from: number, endOffset: number): FoundRecord[] {
    return this.batches
      .filter((batch) => batch.producerId === PLAIN || this.markerOf(batch)?.marker === 'commit')
      .flatMap(({ records }) =>
        records.filter((record) => record.offset >= from && record.offset < endOffset),
      )
  }
}

class Replica {
  readonly disk: ReturnType<typeof simDisk>
  log!: Log
  #directory!: LogDirectory
  readonly #rng: Rng
  readonly #clock: TestClock
  readonly #config: LogConfig

  constructor(rng: Rng, clock: TestClock, config: LogConfig) {
    this.disk = simDisk({ rng: rng.fork('disk') })
    this.#rng = rng
    this.#clock = clock
    this.#config = config
    this.#open()
  }

  flush(): void {
    expect(flush(this.log, this.disk)).toBeNull()
    if (this.#rng.below(2) === 0) this.#directory.checkpoint(() => undefined)
    this.disk.settle()
  }

  truncateTo(endOffset: number): void {
    this.log.truncateTo(offset(endOffset))
    this.flush()
  }

  crash(): void {
    this.disk.crash({ mode: MODES[this.#rng.below(MODES.length)]! })
    this.#open()
  }

  /** Stops cleanly, and harms some of the files that can be rebuilt. */
  restart(): void {
    this.#directory.close(1, (error) => expect(error).toBeNull())
    this.disk.settle()
    this.disk.crash({ mode: 'none' })
    const { directory } = this.log
    for (const name of ['.txnindex', '.snapshot'].flatMap((suffix) =>
      segmentFiles(this.disk, suffix, directory),
    )) {
      const path = `${directory}/${name}`
      const { length } = this.disk.contentOf(path)
      const dice = this.#rng.below(12)
      if (dice === 0) this.disk.deleteAtRest(path)
      else if (dice === 1 && length > 0) this.disk.flipBit(path, this.#rng.below(length), this.#rng.below(8))
      else if (dice === 2)
        this.disk.replaceAtRest(path, (bytes) => bytes.subarray(0, Math.max(0, length - 34)))
    }
    this.#open()
  }

  #open(): void {
    const options = {
      disk: this.disk,
      clock: this.#clock,
      path: '/data/logs',
      logger: new TestLogger(),
      onFailed: () => {},
    }
    LogDirectory.open(options, (error, directory) => {
      expect(error).toBeNull()
      this.#directory = directory!
    })
    this.disk.settle()
    this.log = this.#directory.openLog({
      topic: 'flights',
      partition: 0,
      topicId: TOPIC_ID,
      config: this.#config,
    })
    expect(this.log.corruption).toBeNull()
  }
}

class Run {
  readonly #rng: Rng
  readonly #clock = new TestClock()
  readonly #model = new Model()
  readonly #isCompacted: boolean
  readonly #deletes: boolean
  #leader: Replica
  #follower: Replica
  #highWatermark = 0
  #epoch = 0

  constructor(seed: number) {
    const rng = seededRng(seed)
    this.#rng = rng.fork('work')
    this.#isCompacted = this.#rng.below(3) > 0
    this.#deletes = this.#rng.below(3) === 0
    const config = (): LogConfig => ({
      ...SMALL,
      segmentBytes: 400 + this.#rng.below(1500),
      cleanupPolicy: [this.#isCompacted ? 'compact' : 'delete'],
      deleteRetentionMs: 300,
      retentionMs: -1,
    })
    this.#leader = new Replica(rng.fork('first'), this.#clock, config())
    this.#follower = new Replica(rng.fork('second'), this.#clock, config())
  }

  async steps(count: number): Promise<void> {
    for (let step = 0; step < count; step++) {
      this.#clock.wallNow += this.#rng.below(200)
      await this.#step(this.#rng.below(2) === 0 ? this.#leader : this.#follower)
      for (const replica of [this.#leader, this.#follower]) this.#compare(replica)
    }
  }

  async #step(replica: Replica): Promise<void> {
    const dice = this.#rng.below(100)
    if (dice < 28) this.#append()
    else if (dice < 43) this.#commit()
    else if (dice < 58) this.#follow()
    else if (dice < 63) this.#failOver()
    else if (dice < 69) this.#crash(replica)
    else if (dice < 75) replica.restart()
    else if (dice < 78) this.#deleteRecords()
    else if (dice < 92) await this.#clean(replica, Infinity)
    else await this.#cleanAndCrash(replica)
  }

  #append(): void {
    const { log } = this.#leader
    for (let left = 1 + this.#rng.below(12); left > 0; left--) {
      const baseOffset = log.logEndOffset
      const producerId = this.#rng.below(4) - 1
      const ends = producerId !== PLAIN && this.#rng.below(2) === 0
      const type = ends ? (this.#rng.below(2) === 0 ? 'abort' : 'commit') : null
      const records = Array.from(
        { length: ends ? 0 : 1 + this.#rng.below(this.#rng.below(10) === 0 ? 30 : 3) },
        (_, at) => ({
          offset: baseOffset + at,
          key: `k${this.#rng.below(at < 3 ? 5 : 40)}`,
          value: this.#rng.below(5) === 0 ? null : `v${this.#rng.u32()}`,
          timestamp: 1000,
        }),
      )
      const data = (): Buffer =>
        producerId === PLAIN ? keyedBatch(records) : transactional(producerId, records)
      log.append(type === null ? data() : marker(producerId, type, this.#rng.below(2)), epoch(this.#epoch))
      this.#model.batches.push({ baseOffset, endOffset: log.logEndOffset, producerId, records, marker: type })
      if (left === 1 || this.#rng.below(2) === 0) log.writeStaged()
    }
  }

  /** The follower may be left behind, as if it were out of sync. */
  #commit(): void {
    this.#leader.flush()
    const ends = this.#model.batches
      .map(({ endOffset }) => endOffset)
      .filter((end) => end > this.#highWatermark)
    this.#highWatermark = ends.at(-1 - this.#rng.below(4)) ?? this.#highWatermark
  }

  #follow(): void {
    const leader = this.#leader.log
    const { log } = this.#follower
    for (let left = 1 + this.#rng.below(20); left > 0 && log.logEndOffset < leader.logEndOffset; left--) {
      if (
        log.logEndOffset < leader.logStartOffset ||
        !log.compaction.tryFollowLeader(leader.compaction.droppedTombstonesEnd)
      ) {
        log.truncateFullyAndStartAt(leader.logStartOffset)
        this.#follower.flush()
        continue
      }
      const read = leader.read({
        offset: log.logEndOffset,
        maxBytes: 300,
        endOffset: leader.logEndOffset,
        atLeastOneBatch: true,
        pool,
      })
      if (read.kind !== 'ok') throw new Error(read.kind)
      log.appendAsFollower(read.records)
      log.writeStaged()
      read.release()
    }
    this.#follower.flush()
  }

  #failOver(): void {
    if (this.#follower.log.logEndOffset < this.#highWatermark) return
    ;[this.#leader, this.#follower] = [this.#follower, this.#leader]
    this.#beginEpoch()
  }

  #crash(replica: Replica): void {
    replica.crash()
    if (replica === this.#leader) this.#beginEpoch()
  }

  #beginEpoch(): void {
    const { log } = this.#leader
    expect(log.logEndOffset).toBeGreaterThanOrEqual(this.#highWatermark)
    log.assignEpochStart(epoch(++this.#epoch))
    this.#leader.flush()
    this.#model.batches = this.#model.batches.filter(({ endOffset }) => endOffset <= log.logEndOffset)
    this.#follower.truncateTo(log.logEndOffset)
  }

  #deleteRecords(): void {
    const starts = this.#model.batches
      .map(({ baseOffset }) => baseOffset)
      .filter((start) => start <= this.#highWatermark)
    if (!this.#deletes || starts.length === 0) return
    const start = offset(starts[this.#rng.below(starts.length)]!)
    for (const { log, disk } of [this.#leader, this.#follower]) {
      if (start <= log.logEndOffset) log.advanceLogStart(start)
      disk.settle()
    }
  }

  async #clean({ log, disk }: Replica, syncs: number): Promise<void> {
    const highWatermark = Math.min(this.#highWatermark, log.logEndOffset)
    const keyMapBytesMax = this.#rng.below(4) === 0 ? 1 : 2 ** 16
    await clean(log, disk, { nowWallMs: this.#clock.wallNow, highWatermark, keyMapBytesMax, syncs })
  }

  async #cleanAndCrash(replica: Replica): Promise<void> {
    const stops = this.#rng.below(2) === 0
    if (stops) replica.disk.stopAfter(this.#rng.below(50))
    try {
      await this.#clean(replica, stops ? Infinity : this.#rng.below(20))
    } catch (error) {
      if (!(error instanceof SimulatedStop)) throw error
    }
    this.#crash(replica)
  }

  #compare({ log }: Replica): void {
    const { logStartOffset: start, logEndOffset } = log
    const highWatermark = Math.min(this.#highWatermark, logEndOffset)
    const stable = log.lastStableOffset(offset(highWatermark))
    // A follower that is behind may have copied some records before the leader's compaction, and some after.
    const isWhole = !this.#isCompacted || highWatermark === this.#highWatermark
    // A replica need not know of a transaction's records below its start. If nothing was deleted, the bounds are equal.
    assert(
      stable >= Math.max(start, this.#model.firstUnstable(highWatermark, 0)),
      'the last stable offset lags',
    )
    if (isWhole)
      assert(
        stable <= Math.max(start, this.#model.firstUnstable(highWatermark, start)),
        'an undecided record is stable',
      )
    for (const from of [start, start + this.#rng.below(stable - start + 1)]) {
      const found = readCommitted(log, highWatermark, from, 100 + this.#rng.below(1500))
      const expected = this.#model.committed(from, stable)
      const offsets = new Set(found.map((record) => record.offset))
      const survivors = this.#isCompacted ? expected.filter((record) => offsets.has(record.offset)) : expected
      deepEqual(textOf(found), textOf(survivors))
      if (isWhole) deepEqual(statesOf(found), statesOf(expected))
    }
  }
}

function textOf(records: readonly FoundRecord[]): string {
  return records.map((record) => `${record.offset} ${record.key}=${record.value}`).join('\n')
}

test(`readers of committed records get what a plain list says, whatever happens to the replicas (${SEEDS} seeds)`, () =>
  forSeeds(SEEDS, (seed) => new Run(seed).steps(STEPS)))
