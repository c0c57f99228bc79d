/** The keys that a share group can set (KIP-932), and the settings that result from them. */
import { booleanKey, type ConfigKey, enumKey, intKey } from '@millrace/base'
import { DEAD_LETTER_TOPIC_KEY } from '@millrace/protocol'
import { ConfigResourceType } from '../image/configs-image.ts'
import type { MetadataImage } from '../image/metadata-image.ts'
import { ConfigTable } from './config-table.ts'
import { NO_EFFECT } from './topic-config-keys.ts'

/** Where a group starts in a partition for which it has no state. */
export type ShareOffsetReset =
  | { readonly kind: 'earliest' | 'latest' }
  /** At the first record that is at most `durationMs` old. */
  | { readonly kind: 'by-duration'; readonly durationMs: number }

/** The settings whose defaults are broker keys. */
interface InheritedSettings {
  readonly sessionTimeoutMs: number
  readonly heartbeatIntervalMs: number
  readonly assignmentIntervalMs: number
  readonly recordLockDurationMs: number
  readonly deliveryCountLimit: number
  readonly recordLocksMax: number
}

export interface ShareGroupSettings extends InheritedSettings {
  readonly offsetReset: ShareOffsetReset
  readonly isolationLevel: 'read_committed' | 'read_uncommitted'
  readonly isRenewEnabled: boolean
  readonly deadLetterTopic: 'default' | 'named' | 'none'
}

/** The options of a key whose default is the broker's value, for which 0 is a placeholder. */
export const INHERITED_KEY = { default: 0, min: 1, update: 'dynamic' } as const
export const OFFSET_RESET = 'share.auto.offset.reset'
const ASSIGNMENT_INTERVAL = 'share.assignment.interval.ms'

/** These two keys are the same for both types of group (KIP-1263). */
export const assignmentIntervalKey = intKey({
  ...INHERITED_KEY,
  min: 0,
  unit: 'ms',
  text: 'Shortest time between two assignments of partitions. Members that join meanwhile wait for the next one.',
})
export const assignorOffloadKey = booleanKey({ default: true, update: 'dynamic', ...NO_EFFECT })

const offsetResetKey: ConfigKey<string> = {
  type: 'string',
  default: 'latest',
  update: 'dynamic',
  text: 'Where the group starts in a partition that it has not read yet: `latest`, `earliest`, or `by_duration:` and an ISO 8601 duration such as `PT1H`.',
}

export const shareGroupKeys = {
  [ASSIGNMENT_INTERVAL]: assignmentIntervalKey,
  'share.assignor.offload.enable': assignorOffloadKey,
  [OFFSET_RESET]: offsetResetKey,
  'share.delivery.count.limit': intKey({
    ...INHERITED_KEY,
    text: 'How often a record is delivered at most. After that, it becomes a dead letter.',
  }),
  'share.heartbeat.interval.ms': intKey({
    ...INHERITED_KEY,
    unit: 'ms',
    text: "Time between the heartbeats of a share group's member.",
  }),
  'share.isolation.level': enumKey({
    values: ['read_committed', 'read_uncommitted'],
    default: 'read_uncommitted',
    update: 'dynamic',
    text: 'With `read_committed`, records of open and aborted transactions are not delivered.',
  }),
  'share.partition.max.record.locks': intKey({
    ...INHERITED_KEY,
    text: 'The maximum number of in-flight records in one partition.',
  }),
  'share.record.lock.duration.ms': intKey({
    ...INHERITED_KEY,
    unit: 'ms',
    text: 'How long a member holds an acquired record, unless it renews the lock.',
  }),
  'share.renew.acknowledge.enable': booleanKey({
    default: true,
    update: 'dynamic',
    text: 'Whether members may renew their acquisition locks.',
  }),
  'share.session.timeout.ms': intKey({
    ...INHERITED_KEY,
    unit: 'ms',
    text: "A share group's member is removed if it is silent for this long.",
  }),
}

const table = new ConfigTable(shareGroupKeys)
const DEFAULT_VALUES = table.resolve()
/** Config entries are immutable, so each set of them is parsed only once. */
const valuesByEntries = new WeakMap<object, typeof DEFAULT_VALUES>()

/** Returns a share group's effective settings. It is cheap enough to be called for every request. */
export function shareGroupSettings(
  { configs }: Pick<MetadataImage, 'configs'>,
  groupId: string,
  defaults: InheritedSettings,
): ShareGroupSettings {
  const own = configs.forResource(ConfigResourceType.GROUP, groupId)
  let values = own.size === 0 ? DEFAULT_VALUES : valuesByEntries.get(own)
  if (values === undefined) valuesByEntries.set(own, (values = table.resolve(own)))
  const named = own.get(DEAD_LETTER_TOPIC_KEY)?.trim()
  return {
    sessionTimeoutMs: values['share.session.timeout.ms'] || defaults.sessionTimeoutMs,
    heartbeatIntervalMs: values['share.heartbeat.interval.ms'] || defaults.heartbeatIntervalMs,
    assignmentIntervalMs: own.has(ASSIGNMENT_INTERVAL)
      ? values[ASSIGNMENT_INTERVAL]
      : defaults.assignmentIntervalMs,
    recordLockDurationMs: values['share.record.lock.duration.ms'] || defaults.recordLockDurationMs,
    deliveryCountLimit: values['share.delivery.count.limit'] || defaults.deliveryCountLimit,
    recordLocksMax: values['share.partition.max.record.locks'] || defaults.recordLocksMax,
    offsetReset: parseOffsetReset(values[OFFSET_RESET])!,
    isolationLevel: values['share.isolation.level'],
    isRenewEnabled: values['share.renew.acknowledge.enable'],
    deadLetterTopic: named === undefined ? 'default' : named === '' ? 'none' : 'named',
  }
}

/** Days, hours, minutes and seconds, as in Java's `Duration`. Months and years have no fixed length. */
const DURATION = /^P(?=.)(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:[.,]\d{0,9})?)S)?)?$/i
const DURATION_UNITS_MS = [86_400_000, 3_600_000, 60_000, 1000]
const BY_DURATION = 'by_duration:'

/** @returns null if the text is not a valid `share.auto.offset.reset` */
export function parseOffsetReset(text: string): ShareOffsetReset | null {
  if (text === 'earliest' || text === 'latest') return { kind: text }
  const parts = text.startsWith(BY_DURATION) ? DURATION.exec(text.slice(BY_DURATION.length)) : null
  if (parts === null) return null
  const durationMs = Math.round(
    DURATION_UNITS_MS.reduce((sum, unit, i) => sum + unit * Number(parts[i + 1]?.replace(',', '.') ?? 0), 0),
  )
  return Number.isSafeInteger(durationMs) ? { kind: 'by-duration', durationMs } : null
}
