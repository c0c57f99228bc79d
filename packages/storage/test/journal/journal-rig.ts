/** A shard's logs and their journal on a simulated disk. Nothing completes until the test lets it. */
import { randomBytes } from 'node:crypto'
import type { DiskError, Offset, TimerId, Uuid } from '@millrace/base'
import type { CrashMode, SimDisk } from '@millrace/sim'
import { Journal, LeftoverJournals, type Log, type LogConfig } from '../../src/index.ts'
import { batch, openLog, TestCheckpoints, TestClock, TestLogger, write } from '../rig.ts'

export const DATA = '/data'
/** More than any step takes between two syncs. */
const TURNS_MAX = 12

export class TestShard {
  readonly disk: SimDisk
  readonly logger = new TestLogger()
  readonly clock = new TestClock()
  readonly folderFailures: DiskError[] = []
  /** What the replays have asked the logs to reach, by folder. */
  readonly expectedEnds = new Map<string, { readonly endOffset: Offset; readonly isCertain: boolean }>()
  readonly #journalBytes: number
  readonly #checkpoints = new Map<string, TestCheckpoints>()
  #turnEnd: (() => void)[] = []
  journal: Journal

  constructor(disk: SimDisk, journalBytes = 2 ** 20) {
    this.disk = disk
    this.#journalBytes = journalBytes
    this.journal = this.newJournal()
  }

  open(folder: string, config: Partial<LogConfig> = {}, topicId?: Uuid): Log {
    const checkpoints = this.checkpointsOf(folder)
    const { recoveryPoint, logStartOffset } = checkpoints
    return openLog(this.disk, {
      directory: `${DATA}/${folder}`,
      journal: this.journal,
      checkpoints,
      ...(topicId !== undefined && { topicId }),
      recoveryPoint,
      ...(logStartOffset !== null && { logStartOffset }),
      config: { segmentBytes: 2 ** 30, ...config },
    })
  }

  checkpointsOf(folder: string): TestCheckpoints {
    if (!this.#checkpoints.has(folder)) this.#checkpoints.set(folder, new TestCheckpoints())
    return this.#checkpoints.get(folder)!
  }

  /** Saves the recovery point, as the broker does every few seconds. */
  checkpoint(log: Log): void {
    if (!log.isTruncating) this.checkpointsOf(folderOf(log)).recoveryPoint = log.recoveryPoint
  }

  /** Removes the log, as the broker does when a replica leaves. */
  remove(log: Log): void {
    log.abandon()
    this.#checkpoints.delete(folderOf(log))
    log.remove()
  }

  /** Ends the turn, or else completes one sync. @returns false if nothing was waiting */
  async advance(): Promise<boolean> {
    for (let turn = 0; turn < TURNS_MAX; turn++) await Promise.resolve()
    const due = this.#turnEnd.splice(0)
    for (const callback of due) callback()
    return due.length > 0 || this.disk.completeNext()
  }

  async settle(): Promise<void> {
    while (await this.advance());
  }

  /** Flushes the logs at the same time. @returns each log's answer */
  async flush(logs: readonly Log[]): Promise<(DiskError | null)[]> {
    const answers = logs.map((log) => new Promise<DiskError | null>((resolve) => log.flush(resolve)))
    await this.settle()
    return Promise.all(answers)
  }

  /** Appends a batch to each log and flushes them, `rounds` times. @throws DiskError */
  async produce(logs: readonly Log[], rounds = 1, bytes: () => Buffer = batch, epoch = 0): Promise<void> {
    for (let round = 0; round < rounds; round++) {
      for (const log of logs) write(log, bytes(), epoch)
      for (const error of await this.flush(logs)) if (error !== null) throw error
      for (const log of logs) this.checkpoint(log)
    }
  }

  /** @param mode null ends only the process */
  crash(mode: CrashMode | null): void {
    if (mode === null) this.disk.onProcessDeath()
    else this.disk.crash({ mode })
    this.#turnEnd = []
    this.journal = this.newJournal()
  }

  /** @returns the folders that could not be written */
  async replay(cleanShutdown = false): Promise<string[]> {
    const journals = this.#leftJournals(cleanShutdown)
    await this.settleWith(journals.replay(null))
    return [...this.#checkpoints.keys()].filter((folder) => journals.pendingJournalsFor(folder).length > 0)
  }

  /** What a broker does with its journals after it has closed all logs. */
  async removeJournals(): Promise<void> {
    this.journal.close()
    await this.settleWith(this.#leftJournals().removeAll())
  }

  /** Completes syncs until `work` has ended. */
  async settleWith(work: Promise<void>): Promise<void> {
    const state = { isOver: false }
    const ended = work.finally(() => (state.isOver = true))
    const complete = async (): Promise<void> => {
      while (!state.isOver) await this.advance()
    }
    await Promise.all([ended, complete()])
  }

  #leftJournals(cleanShutdown = false): LeftoverJournals {
    return new LeftoverJournals(
      { disk: this.disk, log: this.logger },
      {
        path: DATA,
        cleanShutdown,
        setOffsets() {},
        setExpectedEndOffset: ({ topic, partition }, endOffset, isCertain) =>
          this.expectedEnds.set(`${topic}-${partition}`, { endOffset, isCertain }),
        checkpoint: (done) => done(null),
      },
      ({ topic, partition }) => this.#checkpoints.has(`${topic}-${partition}`),
    )
  }

  /** A journal such as another shard has. */
  newJournal(): Journal {
    const timers = {
      after: (): TimerId => {
        throw new Error('the journal needs no timer')
      },
      cancel() {},
      endOfTurn: (callback: () => void) => void this.#turnEnd.push(callback),
    }
    const entropy = { bytes: (length: number) => new Uint8Array(randomBytes(length)) }
    return new Journal({
      env: { disk: this.disk, clock: this.clock, log: this.logger, timers, entropy },
      dataDirectory: DATA,
      shard: 0,
      bytes: this.#journalBytes,
      logsMin: 2,
      onFailed: (error) => this.folderFailures.push(error),
    })
  }
}

function folderOf({ directory }: Log): string {
  return directory.slice(DATA.length + 1)
}

export function endOf(log: Log): { readonly end: Offset; readonly isDamaged: boolean } {
  return { end: log.logEndOffset, isDamaged: log.corruption !== null }
}
