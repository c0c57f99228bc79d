import { afterEach, expect, test, vi } from 'vitest'
import { parsePartitionList } from '../../src/options/options.ts'
import { parseStartPosition } from '../../src/records/start-position.ts'

afterEach(() => vi.unstubAllEnvs())

test.each([
  ['earliest', 'earliest'],
  ['latest', 'latest'],
  ['42', { offset: 42 }],
  ['999999999999', { offset: 999_999_999_999 }],
  [String(Date.UTC(2026, 10, 23, 8)), { timestamp: Date.UTC(2026, 10, 23, 8) }],
])('%s is a place to start from', (text, position) => {
  expect(parseStartPosition(text)).toEqual(position)
})

test.each(['America/New_York', 'UTC', 'Asia/Kolkata'])(
  'every spelling of a moment is the same one in %s, UTC where it names no zone',
  (zone) => {
    vi.stubEnv('TZ', zone)
    for (const text of [
      '2026-11-23',
      '2026-11-23T00:00',
      '2026-11-23 00:00',
      '2026-11-23T00:00:00Z',
      '2026-11-23T00:00:00.000Z',
      '2026-11-23T05:30+05:30',
      '2026-11-22T19:00:00.000000-0500',
      '2026-11-23 01:00 +01',
    ]) {
      expect(parseStartPosition(text), text).toEqual({ timestamp: Date.UTC(2026, 10, 23) })
    }
  },
)

test('-15m is fifteen minutes ago', () => {
  const before = Date.now()
  const position = parseStartPosition('-15m') as { timestamp: number }
  expect(position.timestamp).toBeGreaterThanOrEqual(before - 900_000)
  expect(position.timestamp).toBeLessThanOrEqual(Date.now() - 900_000)
})

test.each([
  '',
  'start',
  'beginning',
  'end',
  '1.5',
  '2026-13-45',
  '2026-02-31',
  '2026-02-30T10:00',
  '2026-11-23T25:00Z',
  'yesterday',
])('%j is refused', (text) => {
  expect(() => parseStartPosition(text)).toThrow('Give earliest, latest, an offset')
})

test('partitions are numbers and ranges', () => {
  expect(parsePartitionList('0,2,5-7')).toEqual([0, 2, 5, 6, 7])
  for (const text of ['', 'a', '3-1', '1-', '-1', '0-999999999']) {
    expect(() => parsePartitionList(text), text).toThrow('Give partitions as')
  }
})

test('a negative number is rejected with both of its possible meanings', () => {
  expect(() => parseStartPosition('-15')).toThrow(/--last 15.*-15m/)
})
