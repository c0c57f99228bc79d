// @module-tag volume
/**
 * What a log remembers of producers is what its batches say (trap 45), after any appends, rolls, truncations, failed
 * writes, retention, clean and unclean stops.
 */
import { deepEqual } from 'node:assert/strict'
import { assert, type Rng, seededRng } from '@millrace/base'
import { RecordBatchView } from '@millrace/record'
import { type CrashMode, SimDisk } from '@millrace/sim'
import { describe, expect, test, vi } from 'vitest'
import { runs } from '../../../../test/rig/volume.ts'
import { forSeeds } from '../../../base/test/for-seeds.ts'
import { type Log, LogDirectory, type ProducerEntry } from '../../src/index.ts'
import { fromStoredTime, UNKNOWN_LAST_SEEN } from '../../src/producer/last-seen.ts'
import { nextProducerEntry } from '../../src/producer/producer-entry.ts'
import { replayProducers } from '../../src/producer/producer-replay.ts'
import {
  batch,
  close,
  DIRECTORY,
  diskErrorOf,
  epoch,
  flush,
  offset,
  openLog,
  pool,
  segmentFiles,
  simDisk,
  SMALL,
  TestClock,
  TestCheckpoints,
  TestLogger,
  TOPIC_ID,
  write,
} from '../rig.ts'

const SEEDS = runs(300, 30)
const STEPS = 60
const FOLDER = '/data/logs/flights-0'
const MODES: readonly CrashMode[] = ['none', 'all', 'prefix', 'subset', 'torn', 'zeros', 'random']

type Known = Omit<ProducerEntry, 'lastSeenMs'>

/** Without what depends on the time of opening. */
function known(entries: Iterable<ProducerEntry>): Known[] {
  return [...entries]
    .map(({ lastSeenMs: _, ...entry }) => entry)
    .toSorted((a, b) => a.producerId - b.producerId)
}

function replay(batches: readonly Sent[]): Known[] {
  const entries = new Map<number, ProducerEntry>()
  for (const { bytes } of batches) {
    const view = new RecordBatchView(bytes)
    if (view.producerId < 0) continue
    entries.set(view.producerId, nextProducerEntry(entries.get(view.producerId), view, 0))
  }
  return known(entries.values())
}

interface Sent {
  readonly bytes: Buffer
  readonly lastOffset: number
}

class Run {
  readonly #rng: Rng
  readonly #disk: SimDisk
  readonly #clock = new TestClock()
  #directory!: LogDirectory
  #log!: Log
  /** Every batch of the log as it is, those before its start as well. */
  #batches: Sent[] = []
  /** Snapshots may be missing: what only they told of batches before the log's start is lost in a truncation then. */
  #lacksSnapshots = false
  #epoch = 0
  readonly #sequences = new Map<number, number>()

  constructor(seed: number) {
    this.#rng = seededRng(seed).fork('work')
    this.#disk = new SimDisk({ rng: seededRng(seed).fork('disk') })
    this.#disk.mkdir('/data')
    this.#disk.syncDir('/', () => undefined)
    this.#disk.settle()
    this.#open()
  }

  steps(count: number): void {
    for (let step = 0; step < count; step++) this.#step()
    this.#crash()
  }

  #step(): void {
    const dice = this.#rng.below(100)
    if (dice < 60) this.#append()
    else if (dice < 72) this.#flush()
    else if (dice < 76) this.#directory.checkpoint((error) => assert(error === null, 'checkpoint'))
    else if (dice < 84) this.#truncate()
    else if (dice < 88) this.#retain()
    else if (dice < 90) this.#damageSnapshot()
    else if (dice < 95) this.#crash()
    else this.#restart()
    this.#compare()
  }

  #append(): void {
    const producerId = this.#rng.below(5) - 1
    const records = 1 + this.#rng.below(3)
    const sequence = this.#sequences.get(producerId) ?? 0
    this.#sequences.set(producerId, sequence + records)
    const bytes = batch({
      records,
      valueBytes: this.#rng.below(400),
      ...(producerId >= 0 && { producerId, producerEpoch: this.#rng.below(2), baseSequence: sequence }),
    })
    const { lastOffset } = this.#log.append(bytes, epoch(this.#epoch))
    this.#log.writeStaged()
    this.#batches.push({ bytes, lastOffset })
  }

  #flush(): void {
    this.#log.flush((error) => expect(error).toBeNull())
    if (this.#rng.below(3) > 0) this.#disk.settle()
  }

  #truncate(): void {
    const { logStartOffset, logEndOffset } = this.#log
    const cut = logStartOffset + this.#rng.below(logEndOffset - logStartOffset + 2)
    this.#log.truncateTo(offset(cut))
    this.#batches = this.#batches.filter(({ lastOffset }) => lastOffset < cut)
    // Without any batch there may be none of the log that it was.
    if (this.#log.sizeBytes === 0) this.#lacksSnapshots = true
    this.#epoch++
    this.#flush()
    this.#disk.settle()
  }

  #retain(): void {
    this.#disk.settle()
    this.#log.updateConfig({ ...SMALL, retentionBytes: 1500 })
    this.#clock.monoNow += 100_000
    this.#log.applyRetention(0, this.#log.recoveryPoint)
    this.#log.updateConfig(SMALL)
  }

  #damageSnapshot(): void {
    this.#close()
    const name = segmentFiles(this.#disk, '.snapshot', FOLDER).at(-1)
    if (name === undefined) return this.#open()
    this.#disk.replaceAtRest(`${FOLDER}/${name}`, (bytes) => bytes.subarray(0, bytes.length - 1))
    this.#open()
    this.#lacksSnapshots = true
  }

  #crash(): void {
    const mode = MODES[this.#rng.below(MODES.length)]!
    this.#disk.crash({ mode })
    this.#open()
    this.#batches = this.#batches.filter(({ lastOffset }) => lastOffset < this.#log.logEndOffset)
    this.#lacksSnapshots = true
  }

  #restart(): void {
    this.#close()
    this.#open()
  }

  #close(): void {
    this.#disk.settle()
    let closed = false
    this.#directory.close(1, (error) => (closed = error === null))
    this.#disk.settle()
    expect(closed).toBe(true)
    this.#disk.crash({ mode: 'none' })
  }

  #open(): void {
    let opened: LogDirectory | null = null
    LogDirectory.open(
      {
        disk: this.#disk,
        clock: this.#clock,
        path: '/data/logs',
        logger: new TestLogger(),
        onFailed: () => {},
      },
      (_error, directory) => (opened = directory),
    )
    this.#disk.settle()
    this.#directory = opened!
    this.#log = this.#directory.openLog({ topic: 'flights', partition: 0, topicId: TOPIC_ID, config: SMALL })
  }

  #compare(): void {
    const { logStartOffset } = this.#log
    const found = known(this.#log.producers)
    const whole = replay(this.#batches)
    if (logStartOffset === 0 || !this.#lacksSnapshots) return deepEqual(found, whole)
    const least = replay(this.#batches.filter(({ lastOffset }) => lastOffset >= logStartOffset))
    for (const { producerId, producerEpoch, batches } of least) {
      const entry = found.find((each) => each.producerId === producerId)
      deepEqual(entry?.producerEpoch, producerEpoch)
      deepEqual(entry!.batches.slice(-batches.length), batches)
    }
    for (const { producerId, producerEpoch, batches } of found) {
      const entry = whole.find((each) => each.producerId === producerId)
      deepEqual(entry?.producerEpoch, producerEpoch)
      deepEqual(entry!.batches.slice(-batches.length), batches)
    }
  }
}

test(`what is known of producers is a replay of the log, whatever happens to it (${SEEDS} seeds)`, () =>
  forSeeds(SEEDS, (seed) => new Run(seed).steps(STEPS)))

const sent = (sequence: number, records = 2, valueBytes = 10): Buffer =>
  batch({ records, valueBytes, producerId: 1, producerEpoch: 0, baseSequence: sequence })

const snapshots = (disk: SimDisk): number[] =>
  segmentFiles(disk, '.snapshot').map((name) => parseInt(name, 10))

describe('snapshots', () => {
  test('are made where segments begin, within them and at a clean close, and go with their segments', () => {
    const disk = simDisk()
    const clock = new TestClock()
    const log = openLog(disk, { clock })
    for (let index = 0; index < 12; index++) write(log, sent(2 * index, 2, 600))
    flush(log, disk)
    const bases = segmentFiles(disk).map((name) => parseInt(name, 10))
    expect(bases.length).toBeGreaterThan(2)
    expect(snapshots(disk)).toEqual([...new Set([...bases.slice(1), 22, 24])])
    log.updateConfig({ ...SMALL, retentionBytes: 1 })
    log.applyRetention(clock.wallNow, log.logEndOffset)
    flush(log, disk)
    expect(snapshots(disk)).toEqual([24])
    expect(log.checkProducers(sent(22, 2, 600)).kind).toBe('duplicate')
    write(log, sent(24))
    close(log, disk)
    expect(snapshots(disk)).toEqual([24, 26])
  })

  test('are not made of a log that no batch was written to', () => {
    const disk = simDisk()
    close(openLog(disk), disk)
    expect(segmentFiles(disk, '.snapshot', DIRECTORY)).toEqual([])
    const again = openLog(disk, { cleanShutdown: true })
    write(again, sent(0))
    expect(known(again.producers)).toHaveLength(1)
    close(again, disk)
    expect(segmentFiles(disk, '.snapshot', DIRECTORY)).toHaveLength(1)
  })

  test('spare the next opening a scan, and hold the last five batches of a producer', () => {
    const disk = simDisk()
    const log = openLog(disk)
    for (let index = 0; index < 7; index++) write(log, sent(2 * index))
    close(log, disk)
    const again = openLog(disk, { recoveryPoint: offset(14), cleanShutdown: true })
    expect(again.producers).toEqual(log.producers)
    expect([0, 4, 12].map((sequence) => again.checkProducers(sent(sequence)).kind)).toEqual([
      'refused',
      'duplicate',
      'duplicate',
    ])
  })

  test('that a killed process left without a sync survive a power cut after the next flush', () => {
    const disk = simDisk()
    const log = openLog(disk)
    write(log, sent(0))
    flush(log, disk)
    expect(log.maybeRoll(Number.MAX_SAFE_INTEGER)).toBe(true)
    const checkpoints = new TestCheckpoints()
    const again = openLog(disk, { recoveryPoint: offset(2), checkpoints })
    again.advanceLogStart(offset(2))
    write(again)
    flush(again, disk)
    disk.crash({ mode: 'none' })
    const { recoveryPoint, logStartOffset } = again
    const last = openLog(disk, { recoveryPoint, logStartOffset })
    expect(last.checkProducers(sent(0)).kind).toBe('duplicate')
    expect(last.checkProducers(sent(2)).kind).toBe('append')
  })

  test('that a crash took are there again, durably, before the segments go that told the same', () => {
    const disk = simDisk()
    const log = openLog(disk)
    write(log, sent(0))
    expect(log.maybeRoll(Number.MAX_SAFE_INTEGER)).toBe(true)
    write(log, batch({ records: 2 }))
    flush(log, disk)
    const checkpoints = new TestCheckpoints()
    // The recovery point was not checkpointed: the snapshot at 2 is not believed.
    const again = openLog(disk, { checkpoints })
    expect(snapshots(disk)).toEqual([2])
    again.advanceLogStart(offset(3))
    expect(checkpoints.logStartOffset).toBeNull()
    disk.settle()
    expect(checkpoints.logStartOffset).toBe(3)
    disk.crash({ mode: 'none' })
    const { recoveryPoint, logStartOffset } = again
    const last = openLog(disk, { recoveryPoint, logStartOffset })
    expect(last.checkProducers(sent(0)).kind).toBe('duplicate')
  })

  test.each([
    ['no record', 0],
    ['later records', 1],
  ])('survive a crash after retention has left %s, although the recovery point is older', (_, later) => {
    const disk = simDisk()
    const log = openLog(disk)
    write(log, sent(0))
    expect(log.maybeRoll(Number.MAX_SAFE_INTEGER)).toBe(true)
    if (later > 0) write(log)
    log.advanceLogStart(offset(2))
    flush(log, disk)
    flush(log, disk)
    disk.crash({ mode: 'none' })
    expect(segmentFiles(disk)).toHaveLength(1)
    expect(openLog(disk, { logStartOffset: offset(2) }).checkProducers(sent(0)).kind).toBe('duplicate')
  })

  test('survive a crash before the start that retention has raised is saved', () => {
    const disk = simDisk()
    const log = openLog(disk)
    write(log, sent(0))
    expect(log.maybeRoll(Number.MAX_SAFE_INTEGER)).toBe(true)
    log.advanceLogStart(offset(2))
    flush(log, disk)
    flush(log, disk)
    for (let i = 0; i < 3; i++) {
      write(log)
      expect(log.maybeRoll(Number.MAX_SAFE_INTEGER)).toBe(true)
      log.advanceLogStart(log.logEndOffset)
    }
    disk.crash({ mode: 'all' })
    expect(openLog(disk, { logStartOffset: offset(2) }).checkProducers(sent(0)).kind).toBe('duplicate')
  })

  test.each([
    ['the same start again', false],
    ['a later start', true],
  ])('are flushed before the start is saved, also if %s is set meanwhile', (_, isLater) => {
    const disk = simDisk()
    const checkpoints = new TestCheckpoints()
    const log = openLog(disk, { checkpoints })
    const saves = []
    vi.spyOn(checkpoints, 'persistLogStartOffset').mockImplementation(() => {
      saves.push(log.recoveryPoint >= log.logStartOffset)
    })
    for (const isNew of [true, isLater]) {
      if (isNew) write(log, sent(log.logEndOffset))
      log.maybeRoll(Number.MAX_SAFE_INTEGER)
      log.advanceLogStart(log.logEndOffset)
    }
    const mayBeSavedEarly = log.canCheckpointStart
    disk.settle()
    expect(saves).toEqual([true, true])
    expect([mayBeSavedEarly, log.canCheckpointStart]).toEqual([false, true])
  })

  test('of the old log do not come back after it has started over at their offset', () => {
    const disk = simDisk()
    const checkpoints = new TestCheckpoints()
    const log = openLog(disk, { checkpoints })
    write(log, sent(0))
    expect(log.maybeRoll(Number.MAX_SAFE_INTEGER)).toBe(true)
    log.advanceLogStart(offset(2))
    flush(log, disk)
    flush(log, disk)
    const saved = vi.spyOn(checkpoints, 'persistLogStartOffset')
    log.truncateFullyAndStartAt(offset(2))
    disk.settle()
    expect(saved).toHaveBeenCalled()
    disk.crash({ mode: 'none' })
    const { recoveryPoint, logStartOffset } = log
    expect(openLog(disk, { recoveryPoint, logStartOffset }).producers).toEqual([])
  })

  test('that find no space on the disk are left out, and the log rolls all the same', () => {
    const disk = simDisk()
    const log = openLog(disk, { config: { segmentBytes: 300 } })
    disk.injectFault({ operation: 'pwritev', path: /\.snapshot$/, code: 'ENOSPC' })
    for (let index = 0; index < 4; index++) write(log, sent(2 * index, 2, 60))
    expect(flush(log, disk)).toBeNull()
    expect(log.segmentCount).toBeGreaterThan(1)
    expect(log.failure).toBeNull()
  })

  test('that find no space at a clean close cost the next opening a scan, and no producer', () => {
    const disk = simDisk()
    const log = openLog(disk)
    write(log, sent(0))
    disk.injectFault({ operation: 'pwritev', path: /\.snapshot$/, code: 'ENOSPC' })
    expect(close(log, disk)).toBeNull()
    const again = openLog(disk, { recoveryPoint: offset(2), cleanShutdown: true })
    expect(again.checkProducers(sent(0)).kind).toBe('duplicate')
  })
})

describe('an idle producer', () => {
  test('is forgotten in time after a restart, however long the process before ran', () => {
    const disk = simDisk()
    const former = new TestClock()
    former.monoNow = 100 * 86_400_000
    const log = openLog(disk, { clock: former, config: { segmentBytes: 300 } })
    write(log, sent(0, 2, 60))
    for (let index = 0; index < 4; index++) write(log, batch({ valueBytes: 200 }))
    close(log, disk)
    const clock = new TestClock()
    const again = openLog(disk, { clock, recoveryPoint: log.recoveryPoint, cleanShutdown: true })
    clock.monoNow += 86_400_000 - 1
    again.applyRetention(0, offset(0))
    expect(again.producers).toHaveLength(1)
    clock.monoNow += 1
    again.applyRetention(0, offset(0))
    expect(again.producers).toEqual([])
  })

  const HOUR_MS = 3_600_000

  /** Closes the log, and opens it in a process whose wall clock is `wallJumpMs` later. */
  function restarted(disk: SimDisk, log: Log, clock: TestClock, wallJumpMs = 0): Log {
    close(log, disk)
    clock.monoNow = 0
    clock.wallNow += wallJumpMs
    return openLog(disk, { clock, recoveryPoint: log.recoveryPoint, cleanShutdown: true })
  }

  /** @returns how many producers the log remembers afterwards */
  function pass(log: Log, clock: TestClock, durationMs: number): number {
    clock.monoNow += durationMs
    clock.wallNow += durationMs
    log.applyRetention(0, offset(0))
    return log.producers.length
  }

  test.each([true, false])(
    'is forgotten in time although restarts come sooner; other writes: %s',
    (writes) => {
      const [disk, clock] = [simDisk(), new TestClock()]
      let log = openLog(disk, { clock })
      write(log, sent(0, 2, 60))
      for (let restarts = 0; restarts < 3; restarts++) {
        pass(log, clock, 6 * HOUR_MS)
        if (writes) write(log, batch())
        log = restarted(disk, log, clock)
      }
      expect([pass(log, clock, 6 * HOUR_MS - 1), pass(log, clock, 1)]).toEqual([1, 0])
    },
  )

  test.each([true, false])(
    'is forgotten although the log never stays open for long; clean: %s',
    (isClean) => {
      const [disk, clock] = [simDisk(), new TestClock()]
      let log = openLog(disk, { clock })
      write(log, sent(0, 2, 60))
      flush(log, disk)
      const counts = Array.from({ length: 50 }, () => {
        log = isClean
          ? restarted(disk, log, clock)
          : openLog(disk, { clock, recoveryPoint: log.recoveryPoint })
        return pass(log, clock, HOUR_MS / 2)
      })
      expect(counts.indexOf(0)).toBe(47)
    },
  )

  test.each([
    { jumpMs: 1000 * HOUR_MS, keptMs: 24 * HOUR_MS },
    { jumpMs: -1000 * HOUR_MS, keptMs: 24 * HOUR_MS },
  ])(
    'stays for $keptMs ms after a restart at which the wall clock jumps by $jumpMs ms',
    ({ jumpMs, keptMs }) => {
      const [disk, clock] = [simDisk(), new TestClock()]
      const beforeJumpMs = clock.wallNow
      Object.assign(clock, { settledMs: () => Math.min(beforeJumpMs, clock.wallNow) })
      const former = openLog(disk, { clock })
      write(former, sent(0, 2, 60))
      const log = restarted(disk, former, clock, jumpMs)
      expect([pass(log, clock, keptMs - 1), pass(log, clock, 2)]).toEqual([1, 0])
    },
  )

  test("stays for its whole expiration if a snapshot has an earlier release's monotonic time", () => {
    const clock = new TestClock()
    expect(fromStoredTime(clock)(5)).toBe(clock.monoNow)
  })
})

describe('a damaged log', () => {
  test('knows its producers again once the damage is cut off', () => {
    const disk = simDisk()
    const log = openLog(disk, { config: { segmentBytes: 300 } })
    for (let index = 0; index < 6; index++) write(log, sent(2 * index, 2, 60))
    flush(log, disk)
    disk.crash({ mode: 'none' })
    const recoveryPoint = log.recoveryPoint
    const last = segmentFiles(disk).at(-1)!
    disk.replaceAtRest(`${DIRECTORY}/${last}`, (bytes) => bytes.fill(0))
    const damaged = openLog(disk, { recoveryPoint, config: { segmentBytes: 300 } })
    expect(damaged.corruption).not.toBeNull()
    damaged.truncateTo(damaged.corruption!.offset)
    flush(damaged, disk)
    const known = damaged.logEndOffset
    expect(known).toBeGreaterThan(0)
    expect(damaged.checkProducers(sent(known - 2)).kind).toBe('duplicate')
    expect(damaged.checkProducers(sent(known)).kind).toBe('append')
  })
})

describe('a write that fails', () => {
  test('takes back what was known of its batches', () => {
    const disk = simDisk()
    const log = openLog(disk)
    write(log, sent(0))
    log.append(sent(2), epoch(0))
    expect(log.checkProducers(sent(2)).kind).toBe('duplicate')
    disk.setCapacity(0)
    expect(diskErrorOf(() => log.writeStaged()).code).toBe('ENOSPC')
    disk.setCapacity(null)
    expect(log.checkProducers(sent(2)).kind).toBe('append')
    expect(log.checkProducers(sent(0)).kind).toBe('duplicate')
  })
})

describe('a follower', () => {
  test('takes batches of several epochs in one buffer as they are, and knows their producers', () => {
    const leaderDisk = simDisk()
    const leader = openLog(leaderDisk)
    const batches = [sent(0), sent(2), sent(4)]
    batches.forEach((bytes, index) => write(leader, bytes, index))
    const log = openLog(simDisk())
    const { baseOffset, lastOffset } = log.appendAsFollower(Buffer.concat(batches))
    log.writeStaged()
    expect([baseOffset, lastOffset]).toEqual([0, 5])
    expect(log.leaderEpochs).toEqual(leader.leaderEpochs)
    expect(known(log.producers)).toEqual(known(leader.producers))
  })

  test('that starts anew at an offset knows nobody', () => {
    const disk = simDisk()
    const log = openLog(disk)
    write(log, sent(0))
    log.truncateFullyAndStartAt(offset(50))
    flush(log, disk)
    expect(log.producers).toEqual([])
    expect(segmentFiles(disk, '.snapshot', DIRECTORY)).toEqual([])
  })
})

describe('near the end of a large segment', () => {
  const segmentBytes = 2 ** 20
  const large = (disk: SimDisk, firstTimestamp = 1000): Log => {
    const log = openLog(disk, { config: { segmentBytes } })
    for (let index = 0; index < 90; index++) {
      const producer = { producerId: 1, producerEpoch: 0, baseSequence: 2 * index }
      const timestamp = index === 0 ? firstTimestamp : 1000 + 10 * index
      write(log, batch({ records: 2, valueBytes: 5000, timestamp, ...producer }))
    }
    flush(log, disk)
    return log
  }
  const bytesRead = <T>(disk: SimDisk, run: () => T): { bytes: number; result: T } => {
    const pread = vi.spyOn(disk, 'pread')
    const result = run()
    const bytes = pread.mock.calls.reduce((sum, [, into]) => sum + into.length, 0)
    pread.mockRestore()
    return { bytes, result }
  }

  test.each([
    ['timestamps rise', 1000],
    ['a producer had a clock that was ahead', 1_000_000],
  ])('a truncation reads little of it where %s', (_, firstTimestamp) => {
    const disk = simDisk()
    const log = large(disk, firstTimestamp)
    expect(bytesRead(disk, () => log.truncateTo(offset(178))).bytes).toBeLessThan(segmentBytes / 3)
    const kinds = [168, 176, 178].map((sequence) => log.checkProducers(sent(sequence)).kind)
    expect(kinds).toEqual(['duplicate', 'duplicate', 'append'])
    expect(log.maxTimestamp()?.timestamp).toBe(Math.max(firstTimestamp, 1000 + 10 * 88) + 1)
  })

  test('so does the start after a crash', () => {
    const disk = simDisk()
    const { recoveryPoint, producers } = large(disk)
    const start = (): Log => {
      disk.crash({ mode: 'all' })
      return openLog(disk, { recoveryPoint, config: { segmentBytes } })
    }
    // Writes the indexes, which only large segments have on disk while they grow.
    start()
    const { bytes, result } = bytesRead(disk, start)
    expect(bytes).toBeLessThan(segmentBytes / 3)
    expect(known(result.producers)).toEqual(known(producers))
  })
})

test('an index that lies does not lose a producer', () => {
  const disk = simDisk()
  const log = openLog(disk)
  for (let index = 0; index < 3; index++) write(log, sent(2 * index))
  const { sizeBytes, logEndOffset: endOffset } = log
  const replayed = [7, 10_000].map((position) => {
    const offsetIndex = { floor: () => ({ offset: offset(1), position }) }
    const segments = [{ baseOffset: offset(0), endOffset, sizeBytes, offsetIndex }]
    return replayProducers({ disk, directory: DIRECTORY, pool, segments, snapshots: [], nowMs: 1000 }).entries
  })
  const expected = log.producers.map((entry) => ({ ...entry, lastSeenMs: UNKNOWN_LAST_SEEN }))
  expect(replayed).toEqual([expected, expected])
})

describe('a truncation at or above the end', () => {
  test('drops an epoch that began there without a record, durably', () => {
    const disk = simDisk()
    const checkpoints = new TestCheckpoints()
    const log = openLog(disk, { checkpoints })
    write(log, sent(0), 3)
    log.assignEpochStart(epoch(5))
    flush(log, disk)
    log.truncateTo(log.logEndOffset)
    expect(log.leaderEpochs).toEqual([{ epoch: 3, startOffset: 0 }])
    flush(log, disk)
    disk.crash({ mode: 'none' })
    const again = openLog(disk, { recoveryPoint: log.recoveryPoint })
    expect(again.leaderEpochs).toEqual([{ epoch: 3, startOffset: 0 }])
  })
})

test('a log whose records were all deleted keeps its producers in a power cut just after it rolls', () => {
  const disk = simDisk()
  const log = openLog(disk)
  write(log, sent(0, 2, 60))
  flush(log, disk)
  log.advanceLogStart(offset(2))
  disk.settle()
  log.releaseDeletedRecords(false)
  const rolled = segmentFiles(disk).at(-1)!
  disk.crash({ mode: 'none' })
  // Of what the roll wrote, only the new segment's name has reached the disk.
  disk.close(disk.open(`${DIRECTORY}/${rolled}`, 'create'))
  const recovered = openLog(disk, { recoveryPoint: offset(2), logStartOffset: offset(2) })
  expect([segmentFiles(disk), recovered.checkProducers(sent(0, 2, 60)).kind]).toEqual([[rolled], 'duplicate'])
})
