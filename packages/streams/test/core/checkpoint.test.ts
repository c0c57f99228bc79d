import { describe, expect, it } from 'vitest'
import { findAbandonedStores, needsItsStep } from '../../src/core/abandoned-stores.ts'
import {
  checkpointedClock,
  checkpointedOffset,
  createCheckpoint,
  parseCheckpoint,
  resumePosition,
} from '../../src/core/checkpoint.ts'
import { findLayoutMismatch, findStoreMismatch } from '../../src/core/state-mismatch.ts'
import { NEW_CLOCK } from '../../src/core/input-clock.ts'
import { NO_TOTALS } from '../../src/core/row-hash.ts'

const TOTALS = { keys: 1, bytes: 9, checksum: -7 }
const ORDERS = { topic: 'orders', topicId: 'o', offset: 10, sequence: 1 }
const PAYMENTS = { topic: 'payments', topicId: 'p', offset: 20, sequence: 1 }
const LAYOUT = {
  shape: 'a transform',
  inputs: [ORDERS, PAYMENTS],
  partitionCount: 4,
  graceMs: 100,
  stores: [{ name: 'sums', shape: 'a sort', floorShiftMs: 50 }, { name: 'seen' }],
  otherStores: [],
  ttls: [['seen', 60]],
}
const POSITION = {
  offsets: [10, 20],
  partCounts: [0, 0],
  producerTimes: [900, -Infinity],
  floors: [700, -Infinity],
  lateCount: 3,
}

/** The oldest stored format. */
const OLDEST = {
  version: 1,
  sequence: 1,
  shape: 'a transform',
  inputs: [
    { topic: 'orders', topicId: 'o', offset: 10 },
    { topic: 'payments', topicId: 'p', offset: 20 },
  ],
  watermarks: [
    ['orders', 800],
    ['payments', null],
  ],
  floorMs: 700,
  newest: [900, 930],
  lateCount: 3,
  stores: [
    ['sums', TOTALS],
    ['seen', NO_TOTALS],
  ],
  ttls: [['seen', 60]],
}
const CURRENT = {
  ...OLDEST,
  version: 2,
  floors: [
    ['sums', 700],
    ['seen', null],
  ],
  shapes: [['sums', 'a sort']],
  partitionCount: 4,
}

const reread = (checkpoint) => parseCheckpoint(JSON.stringify(checkpoint))

it('writes version 2, and also reads the oldest format', () => {
  const newest = { newestMs: 900, delayMs: 30 }
  expect(reread(createCheckpoint(POSITION, LAYOUT, null, new Map(OLDEST.stores), newest))).toEqual(CURRENT)
  expect(reread(OLDEST)).toEqual(OLDEST)
})

it('keeps the inputs and stores that a deployment has removed, for a rollback', () => {
  const layout = { ...LAYOUT, inputs: [PAYMENTS], stores: [{ name: 'seen' }], ttls: [] }
  const earlier = {
    ...CURRENT,
    ttls: [
      ['sums', 5],
      ['seen', 60],
    ],
  }
  const position = { ...POSITION, offsets: [25], floors: [40] }
  expect(createCheckpoint(position, layout, earlier, new Map([['seen', TOTALS]]), NEW_CLOCK)).toMatchObject({
    sequence: 2,
    inputs: [{ topic: 'payments', offset: 25 }, OLDEST.inputs[0]],
    floors: [
      ['sums', 700],
      ['seen', 40],
    ],
    shapes: CURRENT.shapes,
    stores: [
      ['sums', TOTALS],
      ['seen', TOTALS],
    ],
    ttls: [['sums', 5]],
  })
})

it('rejects a record that is not a checkpoint of its version', () => {
  for (const text of ['', 'null', '7', '{}', '{"version":1']) expect(parseCheckpoint(text)).toBeNull()
  for (const field of ['version', 'inputs', 'watermarks', 'newest', 'stores', 'ttls'])
    expect(reread({ ...CURRENT, [field]: 3 })).toBeNull()
})

it.each([
  ['no checkpoint', null, [-Infinity, -Infinity], 0],
  ['a checkpoint', CURRENT, [700, -Infinity], 3],
  ['a checkpoint that lacks a store', { ...CURRENT, floors: [['seen', 5]] }, [-Infinity, 5], 3],
  ['the released format', OLDEST, [750, 700], 3],
  ['the released format without a floor', { ...OLDEST, floorMs: null }, [-Infinity, -Infinity], 3],
])("resumes each store's floor from %s", (_, checkpoint, floors, lateCount) => {
  expect(resumePosition(checkpoint, LAYOUT, [1, 2])).toEqual({
    offsets: [10, 20],
    partCounts: [0, 0],
    producerTimes: [1, 2],
    floors,
    lateCount,
  })
})

it.each([
  ['orders', [900, 930], { producerMs: 800, newestMs: 800, delayMs: 30 }],
  ['orders', [600, 500], { producerMs: 800, newestMs: 600 }],
  ['orders', [null, 930], {}],
  ['orders', [900, null], {}],
  ['payments', [900, 930], {}],
  ['unknown', [900, 930], {}],
])('resumes the clock of %s from the newest record %j', (topic, newest, expected) => {
  expect(checkpointedClock({ ...OLDEST, newest }, topic)).toEqual({ ...NEW_CLOCK, ...expected })
})

it('starts without a checkpoint only if no offset refers to one', () => {
  expect(findLayoutMismatch(null, LAYOUT)).toEqual({ kind: 'lost' })
  expect(findLayoutMismatch(null, { ...LAYOUT, inputs: [{ ...ORDERS, sequence: null }] })).toBeNull()
  expect([checkpointedClock(null, 'orders'), checkpointedOffset(null, ORDERS)]).toEqual([NEW_CLOCK, -1])
})

it("notices an offset that a topic's restore has taken from before the checkpoint", () => {
  const check = (sequence: number | null) =>
    findLayoutMismatch(
      { ...CURRENT, sequence: 2 },
      { ...LAYOUT, inputs: [{ ...ORDERS, topicId: 'restored', sequence }, PAYMENTS] },
    )
  expect([1, 2, null].map(check)).toEqual([{ kind: 'restored', topic: 'orders' }, null, null])
})

describe('the layout check', () => {
  const rewound = { ...PAYMENTS, offset: 19 }

  it.each([
    ['the same layout', {}],
    ['an offset that a tool has moved forward', { inputs: [{ ...ORDERS, offset: 11, sequence: null }] }],
    ['a recreated topic', { inputs: [{ ...ORDERS, topicId: 'new', offset: -1 }] }],
    ['an added topic', { inputs: [ORDERS, { ...ORDERS, topic: 'new', offset: 0 }] }],
    ['an added step', { stores: [{ name: 'new', shape: 'a deduplication' }, { name: 'sums' }] }],
    ['an empty store in another stage', { otherStores: ['seen'] }],
  ])('accepts %s', (_, change) => {
    expect(findLayoutMismatch(CURRENT, { ...LAYOUT, ...change })).toBeNull()
    expect(findLayoutMismatch(OLDEST, { ...LAYOUT, ...change, partitionCount: 9 })).toBeNull()
  })

  it.each([
    [{ kind: 'shape', stored: 'a transform', wanted: 'a pipeline' }, { shape: 'a pipeline' }],
    [{ kind: 'lost' }, { inputs: [ORDERS, { ...PAYMENTS, sequence: 2 }] }],
    [{ kind: 'topics', stored: ['orders', 'payments'] }, { inputs: [{ ...ORDERS, topic: 'new' }] }],
    [{ kind: 'rewound', input: rewound, offset: 20 }, { inputs: [ORDERS, rewound] }],
    [{ kind: 'partitions', topic: 'orders', count: 5, stored: 4 }, { partitionCount: 5 }],
    [
      { kind: 'shape', stored: 'a sort', wanted: 'a table join', store: 'sums' },
      { stores: [{ name: 'sums', shape: 'a table join' }] },
    ],
    [{ kind: 'moved', store: 'sums' }, { otherStores: ['sums'] }],
  ])('reports %j', (mismatch, change) => {
    expect(findLayoutMismatch(CURRENT, { ...LAYOUT, ...change })).toEqual(mismatch)
  })
})

it.each(['keys', 'bytes', 'checksum'])('reports a restored store that differs in its %s', (field) => {
  const restored = (totals) => [
    { name: 'new', totals: NO_TOTALS },
    { name: 'sums', totals },
  ]
  const found = { ...TOTALS, [field]: 2 }
  expect(findStoreMismatch(CURRENT, restored(TOTALS))).toBeNull()
  expect(findStoreMismatch(CURRENT, restored(found))).toEqual({
    kind: 'store',
    name: 'sums',
    expected: TOTALS,
    found,
  })
  expect(findStoreMismatch(null, restored(found)).expected).toEqual(NO_TOTALS)
})

it.each([
  ['_gone-buffer', 'a sort', 1, false],
  ['_gone-buffer', 'windows of 1 ms', 1, true],
  ['_gone-timers', undefined, 1, true],
  ['_gone', 'windows of 1 ms', 0, false],
  ['_gone', 'a deduplication', 1, false],
  ['_gone', 'a table join', 1, false],
  ['of-the-application', undefined, 1, false],
  ['_kept', 'a sort', 1, false],
  ...['', '-buffer', '-timers', '-clock-timers'].map((suffix) => [`_removed${suffix}`, undefined, 1, false]),
])('the store %s (%s) with %i keys needs its step: %s', (name, shape, keys, isNeeded) => {
  const checkpoint = { ...CURRENT, stores: [[name, { ...TOTALS, keys }]], shapes: shape && [[name, shape]] }
  const layout = { ...LAYOUT, stores: [{ name: '_kept' }] }
  expect(findAbandonedStores(checkpoint, layout).some((store) => needsItsStep(store, ['removed']))).toBe(
    isNeeded,
  )
})

it('resumes inside a pack whose offset a migration has changed, but not after a tool has moved the offset', () => {
  const checkpoint = { ...CURRENT, inputs: [{ ...OLDEST.inputs[0], partCount: 3 }] }
  const partCountAt = (input) =>
    resumePosition(checkpoint, { ...LAYOUT, inputs: [{ ...ORDERS, ...input }] }, [1]).partCounts[0]
  expect(partCountAt({ topicId: 'copy', offset: 4 })).toBe(3)
  expect(partCountAt({ sequence: null })).toBe(3)
  expect(partCountAt({ offset: 11, sequence: null })).toBe(0)
  expect(partCountAt({ offset: 11 })).toBe(0)
})
