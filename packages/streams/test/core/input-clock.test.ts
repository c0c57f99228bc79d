import { describe, expect, it } from 'vitest'
import { InputClock, NEW_CLOCK } from '../../src/core/input-clock.ts'

function started({ idleMs = 10_000, ignoresDelay = false, ...start } = {}) {
  return new InputClock({ ...NEW_CLOCK, ...start }, { idleMs, ignoresDelay }, 0)
}

const IDLE = { wallMs: 100_000, monoMs: 30_000, idleUntilMs: 20_000 }

function tick(clock, given = {}) {
  clock.onTick({
    monoMs: 0,
    wallMs: null,
    readOffset: 0,
    isCaughtUp: true,
    idleUntilMs: null,
    newestOfTopic: null,
    ...given,
  })
  return clock.watermarkMs
}

const produce = (clock, timeMs, timestampMs = timeMs) => clock.onProducerRecord(timeMs, timestampMs, true, 0)

function write(clock, writerTimeMs, { timeMs = writerTimeMs, timestampMs = writerTimeMs, ...stamp } = {}) {
  const defaults = { group: 'a', writerTimeMs, watermarkMs: writerTimeMs, groupWatermarkMs: writerTimeMs }
  return clock.onWriterRecord(timeMs, timestampMs, { ...defaults, ...stamp }, 0)
}

function commit(clock, watermarkMs, group = 'a') {
  const writer = clock.findWriter(group)
  writer.onCommitted(watermarkMs, 0, writer.epoch)
  return tick(clock)
}

it('resumes at the committed watermark, unless it has to ask writers', () => {
  const start = { inputMs: 900, producerMs: 500, newestMs: 500, delayMs: 7 }
  expect(started().watermarkMs).toBe(-Infinity)
  expect(started(start)).toMatchObject({ watermarkMs: 900, newestMs: 500, delayMs: 7, slowestWriter: null })
  expect(started({ ...start, writers: ['a'] })).toMatchObject({
    watermarkMs: -Infinity,
    slowestWriter: { group: 'a' },
    producers: { watermarkMs: 500 },
  })
})

describe('with producers', () => {
  it('follows the newest trusted record', () => {
    const clock = started()
    expect([produce(clock, 500, 530), produce(clock, 400, 600), produce(clock, 500, 700)]).toEqual([
      500, 500, 500,
    ])
    expect(clock.onProducerRecord(9000, 9000, false, 0)).toBe(500)
    expect(clock).toMatchObject({ watermarkMs: 500, newestMs: 500, delayMs: 30 })
    expect(tick(clock, { wallMs: 15_000.5, monoMs: 10_000 })).toBe(4970)
  })

  it.each([
    [{}, 89_970],
    [{ wallMs: 100_000.5 }, 89_970],
    [{ wallMs: null }, 500],
    [{ isCaughtUp: false }, 500],
    [{ idleUntilMs: null }, 500],
    [{ newestOfTopic: { newestMs: 501, delayMs: 1000 } }, 89_000],
    [{ newestOfTopic: { newestMs: 500, delayMs: 1000 } }, 89_970],
  ])("follows the wall clock while idle, less the newest record's delay: %j", (given, watermarkMs) => {
    const clock = started()
    produce(clock, 500, 530)
    expect(tick(clock, { ...IDLE, ...given })).toBe(watermarkMs)
  })

  it.each([
    [true, 50_000],
    [false, 400],
  ])('has no delay for a table, and no negative delay (table: %s)', (ignoresDelay, timestampMs) => {
    const clock = started({ ignoresDelay })
    produce(clock, 500, timestampMs)
    expect(tick(clock, IDLE)).toBe(90_000)
  })

  it('never makes a record late by silence', () => {
    const clock = started({ producerMs: 500, inputMs: 90_000 })
    expect([produce(clock, 600), clock.watermarkMs, tick(clock, { monoMs: 10_000 })]).toEqual([600, 500, 600])
  })

  it.each([
    [[], 900, 500, 30],
    [[], 500, 900, 5],
    [[], 9000, 900, 5],
    [[900], 900, 900, 5],
  ])(
    'undoes a rejected record only if it alone is the newest (%j, %i)',
    (more, rejectedMs, newestMs, delayMs) => {
      const clock = started()
      produce(clock, 500, 530)
      for (const timeMs of [900, ...more]) produce(clock, timeMs, 905)
      clock.onRejected(rejectedMs)
      expect(clock).toMatchObject({ watermarkMs: newestMs, newestMs, delayMs })
    },
  )
})

describe('with writers', () => {
  it('stands at the slowest writer, whatever the wall clock says', () => {
    const clock = started({ writers: ['a', 'b'] })
    expect([commit(clock, 500), commit(clock, 300, 'b'), tick(clock, IDLE)]).toEqual([-Infinity, 300, 300])
    expect([clock.slowestWriter.group, clock.producers.isIdle]).toEqual(['b', false])
    expect([commit(clock, 500, 'b'), clock.slowestWriter.group]).toEqual([500, 'a'])
  })

  it('waits for a new writer, and adds each once', () => {
    const clock = started({ producerMs: 500 })
    expect(clock.addWriter('a', 1)).toBe(clock.addWriter('a', 2))
    expect([clock.watermarkMs, clock.writers.length, clock.findWriter('b')]).toEqual([
      -Infinity,
      1,
      undefined,
    ])
  })

  it("judges a record by its source partition, and advances by the writer's whole group", () => {
    const clock = started()
    expect(write(clock, 500, { watermarkMs: 700, groupWatermarkMs: 300 })).toBe(700)
    write(clock, 100, { watermarkMs: 700 })
    expect(clock.watermarkMs).toBe(300)
    write(clock, 100)
    expect(clock.watermarkMs).toBe(100)
  })

  it.each([
    [30, 1000, { timeMs: 900 }, 900, 100],
    [30, 1000, { timeMs: 500 }, 500, 30],
    [30, 1000, { watermarkMs: 999 }, 969, 30],
    [30, 1000, { timeMs: 1500 }, 1000, 0],
    [30, 1000, { timeMs: 1501 }, 500, 30],
    [0, 1000, { timeMs: 1501 }, 1000, 0],
  ])(
    'learns its delay only from a trusted, newer record (%i, %i, %j)',
    (earlierMs, writerMs, record, newestMs, delayMs) => {
      const clock = started({ newestMs: 500, delayMs: earlierMs })
      write(clock, writerMs, record)
      expect(clock).toMatchObject({ newestMs, delayMs })
    },
  )

  it("moves the writer's watermarks back by the reader's delay, and never forward", () => {
    const clock = started()
    expect([write(clock, 500, { timeMs: 600 }), clock.watermarkMs]).toEqual([500, 500])
    expect([write(clock, 1000, { timeMs: 700 }), clock.watermarkMs]).toEqual([700, 700])
    expect(commit(clock, 90_000)).toBe(89_700)
  })

  it("keeps the largest delays for ten seconds of the writer's time", () => {
    const clock = started()
    for (const [at, delayMs] of [300, 300, 100, 50, 0].entries())
      write(clock, 1000 * at, { timeMs: 1000 * at - delayMs })
    expect([11_000, 11_001, 13_000, 13_001].map((ms) => ms - commit(clock, ms))).toEqual([300, 100, 100, 0])
  })

  it("is not held back by a table's old row", () => {
    const clock = started({ ignoresDelay: true })
    write(clock, 1000, { timeMs: 5 })
    expect(clock.watermarkMs).toBe(1000)
  })

  it.each([
    [100, [900, 2000, 90_000]],
    [15_000, [900, 1000, 85_000]],
    [Infinity, [900, 1000, 1000]],
  ])('waits beyond the newest record for as long as idleMs (%d) exceeds its default', (idleMs, expected) => {
    const clock = started({ idleMs, newestMs: 1000, writers: ['a'] })
    expect([900, 2000, 90_000].map((ms) => commit(clock, ms))).toEqual(expected)
  })

  it('follows the other writers after one is removed', () => {
    const clock = started({ writers: ['a', 'b'] })
    write(clock, 500, { timestampMs: 800 })
    clock.removeWriter(clock.findWriter('b'), true)
    expect(clock).toMatchObject({ watermarkMs: 500, delayMs: 0, producers: { trustedMs: -Infinity } })
  })

  it.each([
    [false, 800, 20],
    [true, 800, 300],
    [true, 500, 20],
  ])(
    'continues from the newest record after the last writer (may still write: %s, timestamp %i)',
    (mayStillWrite, timestampMs, delayMs) => {
      const clock = started()
      write(clock, 520, { timeMs: 500, timestampMs, groupWatermarkMs: 100 })
      clock.removeWriter(clock.findWriter('a'), mayStillWrite)
      expect([clock.watermarkMs, clock.slowestWriter, tick(clock, IDLE)]).toEqual([
        500,
        null,
        90_000 - delayMs,
      ])
    },
  )
})

describe('with writers and producers', () => {
  it('stands at the slower of them, and ignores a suspect producer', () => {
    const clock = started()
    write(clock, 500)
    clock.onProducerRecord(9000, 9000, false, 0)
    expect(clock.watermarkMs).toBe(500)
    produce(clock, 499)
    expect([tick(clock), clock.slowestWriter]).toEqual([499, null])
    produce(clock, 500)
    expect(clock).toMatchObject({ watermarkMs: 500, slowestWriter: { group: 'a' } })
  })

  it('stops waiting for idle producers', () => {
    const clock = started({ writers: ['a'] })
    produce(clock, 100)
    expect([commit(clock, 95_000), tick(clock, IDLE), clock.producers.isIdle]).toEqual([100, 95_000, false])
  })

  it.each([
    [3000, 3000],
    [Infinity, 10_000],
  ])('stops waiting for silent producers beside a busy writer (idleMs: %d)', (idleMs, silenceMs) => {
    const clock = started({ idleMs })
    produce(clock, 100)
    write(clock, 100 + silenceMs)
    expect(clock.watermarkMs).toBe(100)
    write(clock, 101 + silenceMs)
    expect(clock.watermarkMs).toBe(101 + silenceMs)
  })
})
