import { type Uuid, ZERO_UUID } from '@millrace/base'
import { expect, it } from 'vitest'
import { formatCommitMetadata, parseCommitMetadata } from '../../src/commit-metadata/codec.ts'
import type { CommitMetadata } from '../../src/commit-metadata/commit-metadata.ts'
import { decodeOffsetRanges, encodeOffsetRanges } from '../../src/commit-metadata/offset-ranges.ts'
import { hasTopicTag, isForOtherTopic, topicTag } from '../../src/commit-metadata/topic-tag.ts'

const ID = '6bOye_n7QpKiMBbOX7Zmwg' as Uuid
const topic = `W7n-5th1:${ID}`

/** Taken from `__consumer_offsets` in test/released/7b65888-retries and 3845457-state. Never change these texts. */
const RELEASED: [string, CommitMetadata][] = [
  ['topic:kxWBMnYv:phPca-oXRWWyqpzuEgWsag', { topic: 'kxWBMnYv:phPca-oXRWWyqpzuEgWsag' }],
  ['topic:kxWBMnYv:phPca-oXRWWyqpzuEgWsag;tries:1', { topic: 'kxWBMnYv:phPca-oXRWWyqpzuEgWsag', tries: 1 }],
  [
    'topic:W7n-5th1:jcH7jNhvQnColn9YRz7YZw;at:3,0,jcH7jNhv;done:b-v_7_-v_7H;failed:0x1',
    {
      topic: 'W7n-5th1:jcH7jNhvQnColn9YRz7YZw',
      at: { offset: 3, leaderEpoch: 0, topicIdPrefix: 'jcH7jNhv' },
      done: 'b-v_7_-v_7H',
      failed: [[0, 1]],
    },
  ],
  [
    'topic:W7n-5th1:6bOye_n7QpKiMBbOX7Zmwg;tries:1;state:0;figures:,0,,_join=0/0',
    {
      topic,
      tries: 1,
      checkpoint: 0,
      statistics: {
        eventTime: null,
        late: 0,
        restorePercent: null,
        stores: [{ name: '_join', keys: 0, bytes: 0 }],
      },
    },
  ],
  [
    'topic:W7n-5th1:6bOye_n7QpKiMBbOX7Zmwg;state:14;figures:1559347399000,0,0,balances=20/255,recent=11/141,_timers=16/733,_clock-timers=20/995',
    {
      topic,
      checkpoint: 14,
      statistics: {
        eventTime: 1_559_347_399_000,
        late: 0,
        restorePercent: 0,
        stores: [
          { name: 'balances', keys: 20, bytes: 255 },
          { name: 'recent', keys: 11, bytes: 141 },
          { name: '_timers', keys: 16, bytes: 733 },
          { name: '_clock-timers', keys: 20, bytes: 995 },
        ],
      },
    },
  ],
]

/** The fields that those data directories lack, in the order in which release 3845457 writes them. */
const OTHERS: [string, CommitMetadata][] = [
  ['', {}],
  [
    ';alone:20 crashes:1;suspects:9x1,8x2;brake:retry-after;stopped:7;at:7,-1,;failed:0x3;state:2',
    {
      checkpoint: 2,
      failed: [[0, 3]],
      at: { offset: 7, leaderEpoch: -1, topicIdPrefix: '' },
      stopped: 7,
      throttle: 'retry-after',
      suspects: [
        [9, 1],
        [8, 2],
      ],
      alone: { endOffset: 20, crashes: 1 },
    },
  ],
  [';brake:breaker;skipped:0;state:1', { throttle: 'breaker', skipped: 0, checkpoint: 1 }],
]

it.each([...RELEASED, ...OTHERS])('reads and writes %j byte for byte', (text, metadata) => {
  expect(parseCommitMetadata(text)).toStrictEqual(metadata)
  expect(formatCommitMetadata(metadata)).toBe(text)
})

it.each([
  ['b-v_7_-v_7H', '4-13 14-23 24-33 34-43 44-53 54-60'],
  ['r1.2r.1.a.', '4-103 104-114'],
])('reads and writes the finished offsets %s', (text, expected) => {
  const ranges = decodeOffsetRanges(text, 3)
  expect(ranges.map((range) => range.join('-')).join(' ')).toBe(expected)
  expect(encodeOffsetRanges(ranges, 3, 2800)).toEqual({ text, isWhole: true })
})

it.each([null, undefined, 'AgAAAXzL', '{"tries":2}', 'tries:2', 'mine;brake:breaker'])(
  "finds no field in another client's metadata %j",
  (text) => expect(parseCommitMetadata(text)).toStrictEqual({}),
)

it.each([
  '',
  'later:1',
  'state:2',
  'tries:',
  'tries:-1',
  'tries:1000',
  'tries=1',
  'alone:9',
  'brake:later',
  'at:1',
  'failed:x',
  'figures:1',
  '__proto__:1',
])('ignores the field %j, but keeps it for a rewrite', (field) => {
  const metadata = parseCommitMetadata(`;state:1;${field}`)
  expect(metadata).toStrictEqual({ checkpoint: 1, unknown: [field] })
  expect(formatCommitMetadata(metadata)).toBe(`;state:1;${field}`)
})

it('a topic tag has the start of the cluster id, and needs a topic id', () => {
  expect([topicTag('W7n-5th1-more', ID), topicTag(null, ID), topicTag('c', ZERO_UUID)]).toEqual([
    topic,
    `:${ID}`,
    undefined,
  ])
  expect([{ topic }, { topic: 'orders' }, {}].map(hasTopicTag)).toEqual([true, false, false])
})

it.each([
  ['W7n-5th1-more', 'jcH7jNhvQnColn9YRz7YZw', true],
  ['W7n-5th1-more', ID, false],
  ['W7n-5th1-more', ZERO_UUID, false],
  ['W7n', 'jcH7jNhvQnColn9YRz7YZw', false],
])('in cluster %s with topic id %s, the offset is for another topic: %s', (clusterId, topicId, expected) => {
  expect(isForOtherTopic({ topic }, clusterId, topicId as Uuid)).toBe(expected)
})

it("leaves out the statistics of the smallest stores, rather than exceed the brokers' default limit", () => {
  const stores = Array.from({ length: 32 }, (_, keys) => ({
    name: `_${keys}`.padEnd(62, 'x'),
    keys,
    bytes: 1e9,
  }))
  const statistics = { stores, eventTime: null, late: 7, restorePercent: null }
  const text = formatCommitMetadata({ topic, statistics, known: 'x'.repeat(2000) })
  expect(text.length).toBeLessThanOrEqual(4096)
  const kept = parseCommitMetadata(text).statistics!
  expect(kept).toEqual({ ...statistics, stores: stores.toReversed().slice(0, kept.stores.length) })
  expect(kept.stores.length).toBeGreaterThan(20)
})
