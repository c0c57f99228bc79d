/** The configs of a topic that decide which records it keeps and which clock stamps them, before and after a change. */
import { hasRetryRetention } from '@millrace/base'
import type { Admin, ConfigEntry } from '@millrace/client'
import type { ConfigChange } from './change.ts'

export interface Retention {
  /** Infinity if nothing is deleted for its age. */
  readonly retentionMs: number
  /** Infinity if nothing is deleted for the partition's size. */
  readonly retentionBytes: number
}

interface TopicPolicy extends Retention {
  readonly deletes: boolean
  readonly compacts: boolean
  readonly hasBrokerTime: boolean
}

export interface PolicyChange {
  readonly before: TopicPolicy
  readonly after: TopicPolicy
}

/** Kafka's defaults, for brokers that report no other source of a value. */
const DEFAULTS = {
  'cleanup.policy': 'delete',
  'retention.ms': '604800000',
  'retention.bytes': '-1',
  'message.timestamp.type': 'CreateTime',
} as const
const UNITS_MS: ReadonlyMap<string, number> = new Map([
  ['log.retention.minutes', 60_000],
  ['log.retention.hours', 3_600_000],
])

type PolicyKey = keyof typeof DEFAULTS

export function touchesPolicy({ set, remove }: ConfigChange): boolean {
  return [...Object.keys(set), ...remove].some((key) => Object.hasOwn(DEFAULTS, key))
}

/** The limits that a change lowers. The others are Infinity. */
export function loweredLimits({ before, after }: PolicyChange): Retention {
  const lowered = (key: keyof Retention): number => (after[key] < before[key] ? after[key] : Infinity)
  return { retentionMs: lowered('retentionMs'), retentionBytes: lowered('retentionBytes') }
}

export function retainsLess(change: PolicyChange): boolean {
  return Object.values(loweredLimits(change)).some((limit) => limit < Infinity)
}

export function startsCompaction({ before, after }: PolicyChange): boolean {
  return after.compacts && !before.compacts
}

export async function fetchPolicyChange(
  admin: Admin,
  { topic, set, remove }: Pick<ConfigChange, 'topic' | 'set' | 'remove'>,
): Promise<PolicyChange> {
  const [described] = await admin.describeConfigs([{ type: 'topic', name: topic }], {
    names: Object.keys(DEFAULTS),
    includeSynonyms: true,
  })
  const entries = new Map(described!.configs.map((entry) => [entry.name, entry]))
  const present = (key: PolicyKey): string | undefined => entries.get(key)?.value ?? undefined
  // A default retention keeps unfinished jobs of any age, so every limit that replaces it is lower.
  const retention = entries.get('retention.ms')
  const setsFirstLimit =
    set['retention.ms'] !== undefined &&
    !hasRetryRetention(topic, set['retention.ms']) &&
    (retention?.source === 'default' || hasRetryRetention(topic, retention?.value))
  return {
    before: { ...toPolicy(present), ...(setsFirstLimit && { retentionMs: Infinity }) },
    after: toPolicy(
      (key) => set[key] ?? (remove.includes(key) ? inheritedValue(entries.get(key)) : present(key)),
    ),
  }
}

/** The value that applies if the topic has none of its own. */
function inheritedValue(entry: ConfigEntry | undefined): string | undefined {
  if (entry?.source !== 'dynamic-topic') return entry?.value ?? undefined
  const synonym = entry.synonyms?.find(({ source, value }) => source !== 'dynamic-topic' && value !== null)
  if (synonym === undefined) return undefined
  const unitMs = UNITS_MS.get(synonym.name)
  return unitMs === undefined ? synonym.value! : String(Number(synonym.value) * unitMs)
}

/** An invalid number becomes NaN, which is not less than anything. The broker rejects it. */
function toPolicy(valueOf: (key: PolicyKey) => string | undefined): TopicPolicy {
  const textOf = (key: PolicyKey): string => (valueOf(key) ?? DEFAULTS[key]).trim()
  const deletes = textOf('cleanup.policy').includes('delete')
  const limitOf = (key: PolicyKey): number =>
    !deletes || Number(textOf(key)) < 0 ? Infinity : Number(textOf(key))
  return {
    deletes,
    compacts: textOf('cleanup.policy').includes('compact'),
    retentionMs: limitOf('retention.ms'),
    retentionBytes: limitOf('retention.bytes'),
    hasBrokerTime: textOf('message.timestamp.type') === 'LogAppendTime',
  }
}
