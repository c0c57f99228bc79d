import { intKey } from '@millrace/base'
import { expect, test } from 'vitest'
import { parseOffsetReset } from '../../src/config/share-group-config.ts'
import { ConfigTable, shareGroupSettings, validateGroupConfig } from '../../src/index.ts'

const DEFAULTS = {
  sessionTimeoutMs: 45_000,
  heartbeatIntervalMs: 2000,
  recordLockDurationMs: 30_000,
  deliveryCountLimit: 5,
  recordLocksMax: 2000,
}

const settingsOf = (own: Record<string, string>) =>
  shareGroupSettings({ configs: { forResource: () => new Map(Object.entries(own)) } }, 'g', DEFAULTS)

function validate(own: Record<string, string>): string | null {
  const keys = new ConfigTable({
    'group.share.min.delivery.count.limit': intKey({ default: 2, text: '' }),
    'group.share.max.delivery.count.limit': intKey({ default: 10, text: '' }),
  })
  const sources = { broker: new Map(), allBrokers: new Map(), static: new Map() }
  return validateGroupConfig(new Map(Object.entries(own)), { keys, sources })
}

test("a share group has the broker's defaults until it sets its own values", () => {
  expect(settingsOf({})).toEqual({
    ...DEFAULTS,
    offsetReset: { kind: 'latest' },
    isolationLevel: 'read_uncommitted',
    isRenewEnabled: true,
    deadLetterTopic: 'default',
  })
  const own = {
    'share.session.timeout.ms': '1',
    'share.heartbeat.interval.ms': '2',
    'share.record.lock.duration.ms': '3',
    'share.delivery.count.limit': '4',
    'share.partition.max.record.locks': '5',
    'share.auto.offset.reset': ' earliest ',
    'share.isolation.level': 'read_committed',
    'share.renew.acknowledge.enable': 'false',
  }
  expect(settingsOf(own)).toEqual({
    sessionTimeoutMs: 1,
    heartbeatIntervalMs: 2,
    recordLockDurationMs: 3,
    deliveryCountLimit: 4,
    recordLocksMax: 5,
    offsetReset: { kind: 'earliest' },
    isolationLevel: 'read_committed',
    isRenewEnabled: false,
    deadLetterTopic: 'default',
  })
})

test.for([
  ['pt1h', 3_600_000],
  ['P2DT3H4M5.5S', 183_845_500],
  ['PT0S', 0],
  ...['', 'P', 'PT', 'P1M', '-PT1H', '1h', `P${'9'.repeat(20)}D`].map((text) => [text, undefined]),
])('the duration %s is %s ms', ([text, durationMs]) => {
  expect(parseOffsetReset(`by_duration:${text}`)?.durationMs).toBe(durationMs)
})

test('a rejected config names its bound or its valid values', () => {
  expect(validate({ 'share.delivery.count.limit': '10', 'share.auto.offset.reset': 'earliest' })).toBeNull()
  expect(validate({ 'share.delivery.count.limit': '11' })).toContain('group.share.max.delivery.count.limit')
  expect(validate({ 'share.auto.offset.reset': 'none' })).toContain('must be earliest, latest, or')
})
