// @module-tag volume
/**
 * Random work on a compacted log, against a plain map: appends, deletes, transactions, compactions, restarts, changes of policy,
 * and power cuts at any change of the disk while segments are replaced.
 */
import { deepEqual } from 'node:assert/strict'
import { type Rng, seededRng } from '@millrace/base'
import { buildEndTxnBatch, CompressionType } from '@millrace/record'
import { type CrashMode, SimDisk, SimulatedStop } from '@millrace/sim'
import { expect, test } from 'vitest'
import { runs } from '../../../../test/rig/volume.ts'
import { forSeeds } from '../../../base/test/for-seeds.ts'
import { type Log, LogDirectory } from '../../src/index.ts'
import { epoch, SMALL, TestClock, TestLogger, time, TOPIC_ID } from '../rig.ts'
import { clean, type FoundRecord, keyedBatch, readRecordsOf, statesOf } from './cleaning-rig.ts'

const SEEDS = runs(60, 8)
const STEPS = 25
const MODES: readonly CrashMode[] = ['none', 'all', 'prefix', 'subset', 'torn', 'random']
const RETENTION_MS = 1000
const CODECS = [CompressionType.none, CompressionType.none, CompressionType.gzip, CompressionType.lz4]
const PLAIN = { producerId: -1, producerEpoch: -1, isTransactional: false }
const IDEMPOTENT = { producerId: 7, producerEpoch: 0, isTransactional: false }
const TRANSACTIONAL = { producerId: 8, producerEpoch: 0, isTransactional: true }
const PRODUCERS = [PLAIN, PLAIN, IDEMPOTENT, TRANSACTIONAL]

class Run {
  readonly #rng: Rng
  readonly #disk: SimDisk
  readonly #clock = new TestClock()
  readonly #logger = new TestLogger()
  readonly #keys: number
  readonly #config: typeof SMALL
  #directory!: LogDirectory
  #log!: Log
  #isCompacted = true
  /** All that was ever appended. */
  readonly #written: FoundRecord[] = []
  /** Offsets of the records of the open transaction. */
  #undecided: number[] = []
  readonly #aborted = new Set<number>()
  readonly #markers = new Set<number>()
  #endOffset = 0
  #epoch = 0
  readonly #sequences = new Map<number, number>()

  constructor(seed: number) {
    this.#rng = seededRng(seed).fork('work')
    this.#disk = new SimDisk({ rng: seededRng(seed).fork('disk') })
    this.#disk.mkdir('/data')
    this.#disk.syncDir('/', () => undefined)
    this.#disk.settle()
    this.#keys = 2 + this.#rng.below(30)
    this.#config = {
      ...SMALL,
      segmentBytes: 800 + this.#rng.below(3000),
      indexIntervalBytes: this.#rng.below(400),
      deleteRetentionMs: RETENTION_MS,
      retentionMs: -1,
    }
    this.#open()
  }

  async steps(count: number): Promise<void> {
    for (let step = 0; step < count; step++) await this.#step()
    this.#restart()
  }

  async #step(): Promise<void> {
    const dice = this.#rng.below(100)
    this.#clock.wallNow += this.#rng.below(300)
    if (dice < 50) for (let left = 1 + this.#rng.below(12); left > 0; left--) this.#append()
    else if (dice < 70) await this.#clean()
    else if (dice < 85) await this.#cleanAndCrash()
    else if (dice < 92) this.#crash()
    else if (dice < 96) this.#restart()
    else this.#changePolicy()
    this.#compare()
  }

  #append(): void {
    if (this.#rng.below(8) === 0) this.#epoch++
    if (this.#undecided.length > 0 && this.#rng.below(3) === 0) this.#endTransaction()
    // Some batches have more keys than a tight key map holds.
    const length = this.#rng.below(8) === 0 ? 24 : 1 + this.#rng.below(6)
    const records = Array.from({ length }, () => ({
      key: `k${this.#rng.below(this.#keys)}`,
      value: this.#rng.below(4) === 0 ? null : `v${this.#rng.u32()}`,
      timestamp: this.#clock.wallNow - this.#rng.below(50),
    }))
    const producer = PRODUCERS[this.#rng.below(PRODUCERS.length)]!
    const baseSequence = this.#sequences.get(producer.producerId) ?? 0
    const bytes = keyedBatch(records, {
      compression: CODECS[this.#rng.below(CODECS.length)]!,
      ...(producer !== PLAIN && { ...producer, baseSequence }),
    })
    this.#sequences.set(producer.producerId, baseSequence + length)
    const { baseOffset } = this.#log.append(bytes, epoch(this.#epoch))
    this.#log.writeStaged()
    records.forEach((record, index) => this.#written.push({ ...record, offset: baseOffset + index }))
    if (producer.isTransactional) this.#undecided.push(...records.map((_, index) => baseOffset + index))
    this.#endOffset += length
    this.#flush()
  }

  #endTransaction(): void {
    const type = this.#rng.below(2) === 0 ? 'abort' : 'commit'
    const timestamp = time(this.#clock.wallNow)
    this.#log.append(
      buildEndTxnBatch({ ...TRANSACTIONAL, type, coordinatorEpoch: 0, timestamp }),
      epoch(this.#epoch),
    )
    this.#log.writeStaged()
    this.#markers.add(this.#endOffset++)
    if (type === 'abort') for (const offset of this.#undecided) this.#aborted.add(offset)
    this.#undecided = []
  }

  /** The log's records without its markers. */
  #read(): FoundRecord[] {
    return readRecordsOf(this.#log).filter(({ offset }) => !this.#markers.has(offset))
  }

  #committedStatesOf(records: readonly FoundRecord[]): Map<string, string> {
    return statesOf(
      records.filter(({ offset }) => !this.#aborted.has(offset) && !this.#undecided.includes(offset)),
    )
  }

  #flush(): void {
    this.#log.flush((error) => expect(error).toBeNull())
    this.#disk.settle()
  }

  /** Now and then with memory for a few keys only. */
  async #clean(syncs = Infinity): Promise<void> {
    const isTight = this.#rng.below(3) === 0
    // Less than all replicas have: the tombstones behind have to stay.
    const replicatedEndOffset =
      this.#rng.below(4) === 0 ? this.#rng.below(this.#log.logEndOffset + 1) : undefined
    const report = await clean(this.#log, this.#disk, {
      nowWallMs: this.#clock.wallNow,
      syncs,
      ...(replicatedEndOffset !== undefined && { replicatedEndOffset }),
      ...(isTight && { keyMapBytesMax: 1 }),
    })
    if (report === null) return
    const cleaned = this.#read().filter(({ offset }) => offset < report.cleanedEndOffset)
    const keys = cleaned.map(({ key }) => key)
    expect(new Set(keys).size, 'each key is left once').toBe(keys.length)
  }

  async #cleanAndCrash(): Promise<void> {
    const stops = this.#rng.below(2) === 0
    if (stops) this.#disk.stopAfter(this.#rng.below(30))
    try {
      await this.#clean(stops ? Infinity : this.#rng.below(12))
    } catch (error) {
      if (!(error instanceof SimulatedStop)) throw error
    }
    this.#crash()
  }

  #crash(): void {
    this.#disk.crash({ mode: MODES[this.#rng.below(MODES.length)]! })
    this.#epoch++
    this.#open()
    this.#flush()
    if (this.#rng.below(2) === 0) this.#directory.checkpoint(() => undefined)
    this.#disk.settle()
  }

  #restart(): void {
    let closed = false
    this.#directory.close(1, (error) => (closed = error === null))
    this.#disk.settle()
    expect(closed).toBe(true)
    this.#disk.crash({ mode: 'none' })
    this.#epoch++
    this.#open()
    this.#compare()
  }

  #changePolicy(): void {
    this.#isCompacted = !this.#isCompacted
    this.#restart()
  }

  #open(): void {
    let opened: LogDirectory | null = null
    const { disk, clock, logger } = { disk: this.#disk, clock: this.#clock, logger: this.#logger }
    LogDirectory.open({ disk, clock, path: '/data/logs', logger, onFailed: () => {} }, (error, directory) => {
      expect(error).toBeNull()
      opened = directory
    })
    this.#disk.settle()
    this.#directory = opened!
    this.#log = this.#directory.openLog({
      topic: 'flights',
      partition: 0,
      topicId: TOPIC_ID,
      config: { ...this.#config, cleanupPolicy: [this.#isCompacted ? 'compact' : 'delete'] },
    })
    expect(this.#log.corruption).toBeNull()
  }

  #compare(): void {
    const log = this.#log
    expect(log.logEndOffset).toBe(this.#endOffset)
    const found = this.#read()
    const byOffset = new Map(this.#written.map((record) => [record.offset, record]))
    deepEqual(
      found,
      found.map(({ offset }) => byOffset.get(offset)),
    )
    deepEqual(this.#committedStatesOf(found), this.#committedStatesOf(this.#written))
    const lastEpoch = log.leaderEpochs.at(-1)?.epoch ?? 0
    expect(lastEpoch).toBeLessThanOrEqual(this.#epoch)
  }
}

test(`a compacted log says what a plain map says, whatever happens to it (${SEEDS} seeds)`, () =>
  forSeeds(SEEDS, (seed) => new Run(seed).steps(STEPS)))
