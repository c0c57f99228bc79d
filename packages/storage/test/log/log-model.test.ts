// @module-tag volume
/**
 * Random work on a log in a data folder, with power cuts, and with syncs that fail before the process is started anew,
 * against a model that is a list of batches. What was flushed survives; what comes back is a prefix of what was once written;
 * indexes and epochs are what the batches say.
 */
import { deepEqual } from 'node:assert/strict'
import { assert, type Rng, seededRng } from '@millrace/base'
import { RecordBatchView } from '@millrace/record'
import { type CrashMode, SimDisk, SimulatedStop } from '@millrace/sim'
import { expect, test } from 'vitest'
import { runs } from '../../../../test/rig/volume.ts'
import { forSeeds } from '../../../base/test/for-seeds.ts'
import { type Log, LogDirectory } from '../../src/index.ts'
import {
  batch,
  epoch,
  type FoundBatch,
  offset,
  readAll,
  readBatches,
  SMALL,
  TestClock,
  TestLogger,
  time,
  TOPIC_ID,
} from '../rig.ts'

const SEEDS = runs(400, 40)
const STEPS = 60
const MODES: readonly CrashMode[] = ['none', 'all', 'prefix', 'subset', 'torn', 'zeros', 'random']

interface ModelBatch extends FoundBatch {
  readonly maxTimestamp: number
}

class Run {
  readonly #rng: Rng
  readonly #disk: SimDisk
  readonly #clock = new TestClock()
  readonly #logger = new TestLogger()
  readonly #config: typeof SMALL
  #directory!: LogDirectory
  #log!: Log
  /** What the log should hold, and what lies below its start: a power cut may bring that back while it is not durable. */
  #batches: ModelBatch[] = []
  /** What it held before truncations that may not be durable. */
  #olderBatches: ModelBatch[][] = []
  #ackedEnd = 0
  /** Log start that is durable, and the one that readers see. */
  #durableStart = 0
  #epoch = 0
  #timestamp = 1000
  #truncations = 0

  constructor(seed: number) {
    this.#rng = seededRng(seed).fork('work')
    const rng = seededRng(seed).fork('disk')
    this.#disk = new SimDisk({ rng, shortOneIn: this.#rng.below(3) === 0 ? 3 : 0 })
    this.#disk.mkdir('/data')
    this.#disk.syncDir('/', () => undefined)
    this.#disk.settle()
    this.#config = {
      ...SMALL,
      segmentBytes: 500 + this.#rng.below(4000),
      indexIntervalBytes: this.#rng.below(600),
    }
    this.#open()
  }

  steps(count: number): void {
    for (let step = 0; step < count; step++) this.#step()
    this.#crash()
  }

  #step(): void {
    const dice = this.#rng.below(100)
    if (dice < 45) this.#append()
    else if (dice < 65) this.#flush()
    else if (dice < 75) for (let left = this.#rng.below(4); left > 0; left--) this.#disk.completeNext()
    else if (dice < 80) this.#directory.checkpoint((error) => assert(error === null, 'checkpoint'))
    else if (dice < 84) this.#truncate()
    else if (dice < 87) this.#advanceStart()
    else if (dice < 89) this.#retain()
    else if (dice < 95) this.#compareReads()
    else if (dice < 97) this.#crash()
    else if (dice < 98) this.#failSync()
    else this.#restart()
  }

  #append(): void {
    if (this.#rng.below(8) === 0) this.#epoch++
    for (let left = 1 + this.#rng.below(3); left > 0; left--) {
      const records = 1 + this.#rng.below(3)
      this.#timestamp += this.#rng.below(20) - 4
      const bytes = batch({
        records,
        timestamp: this.#timestamp,
        valueBytes: this.#rng.below(300),
        text: String(this.#rng.u32()),
      })
      const { baseOffset, lastOffset } = this.#log.append(bytes, epoch(this.#epoch))
      const { crc, maxTimestamp } = new RecordBatchView(bytes)
      expect(baseOffset).toBe(this.#end)
      this.#batches.push({ baseOffset, lastOffset, epoch: this.#epoch, crc, maxTimestamp })
    }
    this.#log.writeStaged()
    expect(this.#log.logEndOffset).toBe(this.#end)
  }

  get #end(): number {
    return Math.max((this.#batches.at(-1)?.lastOffset ?? -1) + 1, this.#log.logStartOffset)
  }

  #flush(): void {
    const end = this.#end
    const truncations = this.#truncations
    this.#log.flush((error) => {
      expect(error).toBeNull()
      // What a truncation took back meanwhile is no longer promised.
      if (truncations !== this.#truncations) return
      expect(this.#log.recoveryPoint).toBeGreaterThanOrEqual(end)
      this.#ackedEnd = Math.max(this.#ackedEnd, end)
      this.#olderBatches = []
    })
    if (this.#rng.below(2) === 0) this.#disk.settle()
  }

  /** Cuts the end off, or begins anew behind it; the power may go before a cut is on disk. */
  #truncate(): void {
    const { logStartOffset } = this.#log
    this.#truncations++
    this.#epoch++
    this.#olderBatches.push(this.#batches)
    const isCut = this.#rng.below(4) > 0
    const cut = isCut
      ? logStartOffset + this.#rng.below(this.#end - logStartOffset + 2)
      : this.#end + this.#rng.below(50)
    this.#batches = isCut ? this.#batches.filter(({ lastOffset }) => lastOffset < cut) : []
    if (isCut) this.#log.truncateTo(offset(cut))
    else this.#log.truncateFullyAndStartAt(offset(cut))
    expect(this.#log.logEndOffset).toBe(this.#end)
    this.#ackedEnd = Math.min(this.#ackedEnd, this.#end)
    this.#flush()
    // One that begins anew may look damaged then: it is fetched again.
    if (this.#batches.length === 0 || this.#rng.below(3) > 0) return this.#disk.settle()
    for (let left = this.#rng.below(12); left > 0; left--) this.#disk.completeNext()
    this.#crash()
  }

  #advanceStart(): void {
    const start =
      this.#log.logStartOffset + this.#rng.below(Math.max(1, this.#ackedEnd - this.#log.logStartOffset))
    if (start > this.#ackedEnd) return
    const truncations = this.#truncations
    this.#log.advanceLogStart(offset(start), (error) => {
      expect(error).toBeNull()
      if (truncations === this.#truncations) this.#durableStart = Math.max(this.#durableStart, start)
    })
    if (this.#rng.below(2) === 0) this.#disk.settle()
  }

  #retain(): void {
    this.#log.updateConfig({ ...this.#config, retentionBytes: 1500 })
    this.#clock.monoNow += this.#rng.below(2) * 100_000
    this.#log.applyRetention(0, offset(this.#ackedEnd))
    this.#log.updateConfig(this.#config)
  }

  #crash(): void {
    const mode = MODES[this.#rng.below(MODES.length)]!
    const startBefore = this.#log.logStartOffset
    this.#disk.crash({ mode })
    this.#recover(startBefore, `a power cut (${mode})`)
  }

  /** One of the syncs of a flush and of a checkpoint fails, and the process ends, now and then in its next start as well. */
  #failSync(): void {
    const startBefore = this.#log.logStartOffset
    this.#disk.settle()
    this.#append()
    const operation = this.#rng.below(2) === 0 ? 'sync' : 'syncDir'
    this.#disk.injectFault({ operation, code: 'EIO', path: /logs/, after: this.#rng.below(4) })
    this.#log.flush(() => undefined)
    if (this.#rng.below(2) === 0) this.#directory.checkpoint(() => undefined)
    this.#disk.settle()
    this.#disk.clearFaults()
    this.#disk.onProcessDeath()
    if (this.#rng.below(2) === 0) this.#stopInStart()
    this.#recover(startBefore, `a failed ${operation}`)
    // As a leader would: what the next power cut must not take.
    if (this.#rng.below(4) > 0) this.#flush()
    if (this.#rng.below(2) === 0) this.#directory.checkpoint(() => undefined)
    this.#disk.settle()
    if (this.#rng.below(2) === 0) this.#crash()
  }

  #stopInStart(): void {
    this.#disk.stopAfter(this.#rng.below(40))
    try {
      this.#open()
    } catch (error) {
      if (!(error instanceof SimulatedStop)) throw error
    }
    this.#disk.onProcessDeath()
  }

  #recover(startBefore: number, what: string): void {
    // No leader goes on in its epoch after a restart: that is how batches are known that an earlier crash took back.
    this.#epoch++
    this.#open()
    expect(this.#log.corruption).toBeNull()
    expect(this.#log.logStartOffset).toBeGreaterThanOrEqual(this.#durableStart)
    expect(this.#log.logStartOffset).toBeLessThanOrEqual(Math.max(startBefore, this.#durableStart))
    expect(this.#log.logEndOffset).toBeGreaterThanOrEqual(this.#ackedEnd)
    const found = this.#found()
    const isPrefix = [this.#batches, ...this.#olderBatches].some((version) => isPrefixOf(found, version))
    expect(isPrefix, `after ${what} the log is a prefix of what was written`).toBe(true)
    const acked = this.#batches.filter(
      ({ lastOffset }) => lastOffset < this.#ackedEnd && lastOffset >= this.#log.logStartOffset,
    )
    expect(found.filter(({ lastOffset }) => lastOffset < this.#ackedEnd)).toEqual(acked)
    this.#adopt(found)
  }

  #restart(): void {
    this.#disk.settle()
    let closed = false
    this.#directory.close(1, (error) => (closed = error === null))
    this.#disk.settle()
    expect(closed).toBe(true)
    this.#disk.crash({ mode: 'none' })
    this.#open()
    expect(this.#directory.cleanShutdown).toBe(true)
    expect(this.#log.recoveryPoint).toBe(this.#log.logEndOffset)
    const found = this.#found()
    expect(found).toEqual(this.#batches.filter(({ lastOffset }) => lastOffset >= this.#log.logStartOffset))
    this.#adopt(found)
    this.#ackedEnd = this.#end
  }

  #adopt(found: ModelBatch[]): void {
    this.#batches = found
    this.#olderBatches = []
    this.#compareReads()
    this.#compareIndexes()
  }

  #open(): void {
    let opened: LogDirectory | null = null
    LogDirectory.open(
      { disk: this.#disk, clock: this.#clock, path: '/data/logs', logger: this.#logger, onFailed: () => {} },
      (error, directory) => {
        // Told once this process has ended already.
        if (error instanceof SimulatedStop) return
        expect(error).toBeNull()
        opened = directory
      },
    )
    this.#disk.settle()
    if (opened === null) throw new SimulatedStop('the folder was not opened')
    this.#directory = opened
    this.#log = this.#directory.openLog({
      topic: 'flights',
      partition: 0,
      topicId: TOPIC_ID,
      config: this.#config,
    })
  }

  /** What the log holds, with the timestamps that the model knows. */
  #found(): ModelBatch[] {
    const known = new Map([...this.#olderBatches.flat(), ...this.#batches].map((each) => [each.crc, each]))
    return readAll(this.#log).map((each) => ({
      ...each,
      maxTimestamp: known.get(each.crc)?.maxTimestamp ?? NaN,
    }))
  }

  #compareReads(): void {
    const start = this.#log.logStartOffset
    const at = start + this.#rng.below(this.#end - start + 1)
    const maxBytes = 1 + this.#rng.below(3000)
    const found = readBatches(this.#log, at, { maxBytes })
    const expected = this.#batches.filter(({ lastOffset }) => lastOffset >= at).slice(0, found.length)
    expect(found).toMatchObject(expected.map(({ maxTimestamp: _, ...each }) => each))
    expect(found.length > 0).toBe(at < this.#end)
  }

  /** Indexes and epochs are a replay of the log. */
  #compareIndexes(): void {
    const start = this.#log.logStartOffset
    const inRange = this.#batches.filter(({ baseOffset }) => baseOffset >= start)
    for (const wanted of inRange) {
      const first = inRange.find(({ maxTimestamp }) => maxTimestamp >= wanted.maxTimestamp)!
      const found = this.#log.findByTimestamp(time(wanted.maxTimestamp), this.#log.logEndOffset)
      // A batch that the log start cuts may answer with its rest.
      assert(found!.offset <= first.lastOffset, 'a search by time skips a batch')
      assert(found!.timestamp >= wanted.maxTimestamp, 'a search by time finds an earlier time')
      if (inRange.length === this.#batches.length)
        assert(found!.offset >= first.baseOffset, 'a search by time finds an earlier batch')
      const entry = this.#log.leaderEpochs.findLast(({ startOffset }) => startOffset <= wanted.baseOffset)
      deepEqual(entry?.epoch, wanted.epoch)
    }
  }
}

/** From the first batch that both have. */
function isPrefixOf(found: readonly ModelBatch[], version: readonly ModelBatch[]): boolean {
  if (found.length === 0) return true
  const from = version.findIndex(({ baseOffset }) => baseOffset === found[0]!.baseOffset)
  return from >= 0 && found.every((each, index) => version[from + index]?.crc === each.crc)
}

test(`random work with power cuts and failed syncs loses nothing that was flushed and keeps the log a prefix (${SEEDS} seeds)`, () =>
  forSeeds(SEEDS, (seed) => new Run(seed).steps(STEPS)))
