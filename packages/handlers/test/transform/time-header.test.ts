import { expect, it } from 'vitest'
import { formatTimeHeader, parseTimeHeader, TIME_HEADER } from '../../src/transform/time-header.ts'

it.each([
  ['1000,5,20,-300,z9,billing', [1000, 1005, 1020, 700], 'billing'],
  ['-7,0,,0,z9,a,b\né', [-7, -7, -Infinity, -7], 'a,b\né'],
  ['8640000000000000,-17280000000000000,0,,z9,g', [8.64e15, -8.64e15, 8.64e15, -Infinity], 'g'],
])('keeps the stored form %j', (text, [timeMs, writerTimeMs, watermarkMs, groupWatermarkMs], group) => {
  const header = { timeMs, writerTimeMs, watermarkMs, groupWatermarkMs, topicHash: 'z9', group }
  expect([TIME_HEADER, formatTimeHeader(header)]).toEqual(['millrace.time', text])
  expect(parseTimeHeader(text)).toEqual(header)
})

it('reads a time alone as a record without a writer', () => {
  expect(parseTimeHeader('1000')).toEqual({
    timeMs: 1000,
    writerTimeMs: 1000,
    watermarkMs: -Infinity,
    groupWatermarkMs: -Infinity,
    topicHash: '',
    group: '',
  })
})

it.each([
  '',
  'now',
  ' 1',
  '1.5',
  '1e3',
  '1\n',
  '9'.repeat(17),
  '1,0',
  '1,,0,0,z,g',
  '1,0,NaN,0,z,g',
  '1,0,0,0,,g',
  '1,0,0,0,z,',
])('rejects the malformed header %j', (text) => {
  expect(parseTimeHeader(text)).toBeNull()
})
