// @module-tag volume
/**
 * Random appends, flushes, truncations and faults on logs that share a journal, with a crash at any disk call, also in a
 * replay. Every acknowledged batch must survive, and nothing that a flushed truncation removed may come back.
 */
import { deepEqual } from 'node:assert/strict'
import { DiskError, seededRng } from '@millrace/base'
import type { Rng } from '@millrace/base'
import { SimulatedStop } from '@millrace/sim'
import { expect, test } from 'vitest'
import { runs } from '../../../../test/rig/volume.ts'
import type { Log } from '../../src/index.ts'
import { listJournals } from '../../src/journal/journal-files.ts'
import { batch, type FoundBatch, offset, readAll, simDisk, write } from '../rig.ts'
import { DATA, TestShard } from './journal-rig.ts'

const SEEDS = runs(150, 15)
const LIVES = 4
const STEPS = 400

/** What a log may hold after a crash. Each batch has one record. */
class ModelLog {
  readonly folder: string
  log!: Log
  /** By offset. While a truncation is not flushed, this still has the removed batches. */
  batches: (FoundBatch | undefined)[] = []
  acknowledgedEnd = 0
  epoch = 0
  isTruncating = false

  constructor(folder: string) {
    this.folder = folder
  }
}

class ModelRun {
  readonly #rng: Rng
  readonly #shard: TestShard
  readonly #segmentBytes: number
  readonly #logs = ['a-0', 'b-0', 'c-0'].map((folder) => new ModelLog(folder))
  /** Lives that ended with records that were only in the journal. */
  savedByJournal = 0

  constructor(seed: number) {
    this.#rng = seededRng(seed)
    const disk = simDisk({ seed, shortOneIn: seed % 3 === 0 ? 10 : 0 })
    this.#shard = new TestShard(disk, [16_384, 32_768, 131_072][this.#rng.below(3)])
    this.#segmentBytes = this.#rng.below(2) === 0 ? 8000 : 2 ** 30
  }

  async run(): Promise<void> {
    const { disk } = this.#shard
    this.#recover()
    for (let life = 0; life < LIVES; life++) {
      for (let step = this.#rng.below(STEPS); step > 0; step--) await this.#step()
      disk.heal()
      this.#shard.crash(this.#rng.below(4) === 0 ? null : 'random')
      await this.#interruptReplay()
      const bytes = this.#segmentsBytes()
      expect(await this.#shard.replay()).toEqual([])
      if (this.#segmentsBytes() > bytes) this.savedByJournal++
      expect(
        this.#shard.logger.lines.filter((line) => /is damaged|is missing|were missing/.test(line)),
      ).toEqual([])
      expect(this.#shard.expectedEnds).toEqual(new Map())
      if (this.#rng.below(4) === 0) this.#shard.crash('random')
      this.#recover()
    }
  }

  #segmentsBytes(): number {
    const { disk } = this.#shard
    const segments = disk.files().filter((path) => path.endsWith('.log'))
    return segments.reduce((sum, path) => sum + disk.contentOf(path).length, 0)
  }

  async #interruptReplay(): Promise<void> {
    const { disk } = this.#shard
    if (listJournals(disk, DATA).length === 0 || this.#rng.below(3) > 0) return
    disk.stopAfter(this.#rng.below(30))
    await this.#shard.replay().catch((error: unknown) => {
      if (!(error instanceof SimulatedStop)) throw error
    })
    this.#shard.crash('random')
  }

  #recover(): void {
    for (const model of this.#logs) {
      const log = this.#shard.open(model.folder, { segmentBytes: this.#segmentBytes })
      expect(log.corruption).toBeNull()
      expect(log.logEndOffset).toBeGreaterThanOrEqual(model.acknowledgedEnd)
      deepEqual(readAll(log), model.batches.slice(log.logStartOffset, log.logEndOffset))
      model.log = log
      model.batches.length = log.logEndOffset
      model.epoch++
      // A replica flushes before it goes on, so what recovery has cut stays away.
      this.#flushCut(model)
    }
  }

  async #step(): Promise<void> {
    const rng = this.#rng
    const model = this.#logs[rng.below(this.#logs.length)]!
    const choice = rng.below(200)
    if (choice < 110) return void (await this.#shard.advance())
    if (model.log.failure !== null || model.isTruncating) return
    if (choice < 180) this.#append(model)
    else if (choice < 192) this.#shard.checkpoint(model.log)
    else if (choice < 195) this.#truncate(model)
    else if (choice < 197) model.log.advanceLogStart(offset(rng.below(model.acknowledgedEnd + 1)))
    else if (rng.below(6) === 0) this.#injectFault()
    // Let the microtasks of this step run, so that none outlives a crash.
    await Promise.resolve()
  }

  #injectFault(): void {
    const rng = this.#rng
    const path = [/\.journal$/, /\.log$/, /-0$/][rng.below(3)]!
    if (rng.below(2) === 0) this.#shard.disk.injectFault({ operation: 'pwritev', code: 'ENOSPC', path })
    else
      this.#shard.disk.injectFault({
        operation: path.source === '-0$' ? 'syncDir' : 'sync',
        code: 'EIO',
        path,
      })
  }

  #append(model: ModelLog): void {
    const { log } = model
    const valueBytes = this.#rng.below(40) === 0 ? 5000 : [100, 100, 700][this.#rng.below(3)]!
    try {
      const at = write(log, batch({ valueBytes, timestamp: this.#rng.below(1e6) }), model.epoch)
      model.batches[at] = readAll(log, at)[0]
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
    }
    const { epoch } = model
    const { logEndOffset } = log
    log.flush((error) => {
      if (error === null && epoch === model.epoch)
        model.acknowledgedEnd = Math.max(model.acknowledgedEnd, logEndOffset)
    })
  }

  #truncate(model: ModelLog): void {
    const { log } = model
    const end = Math.max(log.logStartOffset, log.logEndOffset - 1 - this.#rng.below(8))
    model.acknowledgedEnd = Math.min(model.acknowledgedEnd, end)
    model.epoch++
    log.truncateTo(offset(end))
    this.#flushCut(model)
  }

  #flushCut(model: ModelLog): void {
    const { log } = model
    model.isTruncating = true
    log.flush((error) => {
      if (error !== null) return
      model.isTruncating = false
      model.batches.length = log.logEndOffset
    })
  }
}

test('acknowledged batches survive every crash, and truncated ones stay away', async () => {
  let savedByJournal = 0
  for (let seed = 1; seed <= SEEDS; seed++) {
    const run = new ModelRun(seed)
    await run.run().catch((error: unknown) => {
      throw new Error(`seed ${seed} failed`, { cause: error })
    })
    savedByJournal += run.savedByJournal
  }
  expect(savedByJournal).toBeGreaterThan(SEEDS / 5)
})
