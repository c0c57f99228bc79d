import type { LineType } from '@millrace/checker'
import { expect, it } from 'vitest'
import { Ledger } from './ledger.ts'

const RETENTION_MS = 1000

function newLedger(capacity = 100) {
  const clock = { nowMs: 0 }
  const ledger = new Ledger({ capacity, retentionMs: RETENTION_MS, nowMs: () => clock.nowMs })
  const write = (type: LineType, value: number, offset: number | null = null, proc = 'writer'): void =>
    ledger.record({ proc, f: 'send', type, mops: [['s', 't-0', offset, value]] })
  return {
    ledger,
    clock,
    write,
    acknowledge(value: number, offset: number, proc?: string): void {
      write('invoke', value, null, proc)
      write('ok', value, offset, proc)
    },
    read(offset: number, value: number, key = 't-0'): void {
      ledger.record({ proc: 'reader', f: 'poll', type: 'ok', mops: [['p', { [key]: [[offset, value]] }]] })
    },
  }
}

it('accepts reads before and after the acknowledgement, gaps, and writers that interleave', () => {
  const { ledger, write, acknowledge, read } = newLedger()
  acknowledge(1, 3, 'other')
  write('invoke', 2)
  read(0, 2)
  write('ok', 2, 0)
  write('invoke', 3)
  write('fail', 3, 1)
  read(3, 1)
  ledger.finish()
  expect(ledger.problems).toEqual([])
  expect(ledger.counts).toEqual({
    acknowledged: 2,
    read: 2,
    aborted: 1,
    uncertain: 0,
    expired: 0,
    anomalies: 0,
  })
})

it('lets an uncertain record be missing, or arrive late', () => {
  const { ledger, write, acknowledge, read } = newLedger()
  for (const type of ['invoke', 'info'] as const) for (const value of [1, 2]) write(type, value)
  acknowledge(3, 0)
  read(0, 3)
  read(1, 2)
  ledger.finish()
  expect(ledger.problems).toEqual([])
})

it.each(['before', 'after'])('finds a skipped record that is acknowledged %s the reader passes', (when) => {
  const { ledger, write, acknowledge, read } = newLedger()
  write('invoke', 1)
  if (when === 'before') write('ok', 1, 0)
  acknowledge(2, 1)
  read(1, 2)
  if (when === 'after') write('ok', 1, 0)
  expect(ledger.problems).toEqual(['lost: the record 1 at offset 0 of t-0'])
})

it('finds a lost record at the end of the log', () => {
  const { ledger, clock, acknowledge } = newLedger()
  acknowledge(1, 0)
  clock.nowMs = 5 * RETENTION_MS
  expect(ledger.lagMs).toBe(5 * RETENTION_MS)
  ledger.finish()
  expect(ledger.problems).toEqual(['lost: the record 1 at offset 0 of t-0'])
})

it('finds a record that is at another offset than was acknowledged', () => {
  const { ledger, acknowledge, read } = newLedger()
  acknowledge(1, 0)
  read(5, 1)
  expect(ledger.problems).toEqual(['lost: the record 1 at offset 0 of t-0'])
})

it('counts a skipped record that is older than the retention as expired', () => {
  const { ledger, clock, acknowledge, read } = newLedger()
  acknowledge(1, 0)
  clock.nowMs = RETENTION_MS
  acknowledge(2, 1)
  read(1, 2)
  expect([ledger.problems, ledger.counts.expired, ledger.lagMs]).toEqual([[], 1, null])
})

it('finds a duplicate', () => {
  const { ledger, acknowledge, read } = newLedger()
  acknowledge(1, 0)
  read(0, 1)
  read(1, 1)
  expect(ledger.problems).toEqual(['duplicated: the record 1 at offset 1 of t-0'])
})

it("finds a writer's records in the wrong order", () => {
  const { ledger, acknowledge, read } = newLedger()
  acknowledge(1, 1)
  acknowledge(2, 0)
  read(0, 2)
  read(1, 1)
  expect(ledger.problems).toEqual(['reordered: the record 1 at offset 1 of t-0'])
})

it('finds offsets that go backwards', () => {
  const { ledger, write, read } = newLedger()
  for (const value of [1, 2]) write('invoke', value)
  read(1, 1)
  read(0, 2)
  expect(ledger.problems).toEqual(['reordered: the record 2 at offset 0 of t-0'])
})

it.each(['before', 'after'])('finds a record that is read %s its abort', (when) => {
  const { ledger, write, read } = newLedger()
  write('invoke', 1)
  if (when === 'before') read(0, 1)
  write('fail', 1, 0)
  if (when === 'after') read(0, 1)
  expect(ledger.problems).toEqual(['aborted but read: the record 1 at offset 0 of t-0'])
})

it('finds a record in a partition that it was not sent to', () => {
  const { ledger, acknowledge, read } = newLedger()
  acknowledge(1, 0)
  read(0, 1, 't-1')
  expect(ledger.problems).toEqual(['never sent: the record 1 at offset 0 of t-1'])
})

it('forgets the oldest records, and still fails if one of them comes again', () => {
  const { ledger, acknowledge, read } = newLedger(10)
  for (let value = 0; value < 100; value++) {
    acknowledge(value, value, `writer-${value}`)
    read(value, value)
  }
  read(100, 89)
  read(101, 90)
  expect(ledger.problems).toEqual([
    'never sent: the record 89 at offset 100 of t-0',
    'duplicated: the record 90 at offset 101 of t-0',
  ])
})
