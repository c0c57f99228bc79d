/** The kinds of topics that our clients create for an application, and how their names tell the group. Pure. */
import {
  queueControlTopic,
  storeOfTopic,
  targetOfScheduleTopic,
  parseJobRetryTopic,
  parseRetryTopic,
} from '@millrace/base'

export type TopicKind =
  | 'changelog'
  | 'checkpoint'
  | 'repartition'
  | 'late'
  | 'late-redrive'
  | 'retry'
  | 'job-retries'
  | 'control'
  | 'redriven'
  | 'dead-letters'
  | 'schedule'

/** What a topic is if it belongs to the group. A name alone does not prove that: `fitsGroup` checks the group. */
export interface TopicClaim {
  readonly topic: string
  readonly group: string
  readonly kind: TopicKind
  /** In a retry topic, a record is due this long after its timestamp. Otherwise 0. */
  readonly delayMs: number
}

const KIND_BY_STORE: ReadonlyMap<string, TopicKind> = new Map([
  ['_checkpoint', 'checkpoint'],
  ['_source-checkpoint', 'checkpoint'],
  ['_by', 'repartition'],
  ['_late', 'late'],
  ['_redrive', 'late-redrive'],
])

/** Whether topics of this kind are written in the same transactions as the group's offsets, and so are useless without each other. */
export function isState({ kind }: TopicClaim): boolean {
  return kind === 'changelog' || kind === 'checkpoint' || kind === 'repartition'
}

/** A name can fit several groups, because those of groups and topics may contain dots. Job retry topics come first. */
export function claimsOf(topic: string): TopicClaim[] {
  const claims: TopicClaim[] = []
  const add = (group: string, kind: TopicKind, delayMs = 0): boolean => {
    if (group !== '') claims.push({ topic, group, kind, delayMs })
    // This makes `parseJobRetryTopic` go on with the next split.
    return false
  }
  parseJobRetryTopic(topic, (group) => add(group, 'job-retries'))
  const middle = topic.slice(topic.indexOf('.') + 1, topic.lastIndexOf('.'))
  const store = storeOfTopic(middle, topic)
  const retry = parseRetryTopic(topic)
  if (store !== null)
    add(middle, KIND_BY_STORE.get(store) ?? (store.startsWith('_by-') ? 'repartition' : 'changelog'))
  else if (retry !== null) add(retry.group, 'retry', retry.delayMs)
  else if (topic === queueControlTopic(middle)) add(middle, 'control')
  else if (topic === `retry.${middle}.redriven`) add(middle, 'redriven')
  else if (topic.startsWith('dlq.')) add(topic.slice('dlq.'.length), 'dead-letters')
  else if (targetOfScheduleTopic(topic) !== null) add(topic, 'schedule')
  return claims
}

export interface GroupEvidence {
  /** As in `listGroups`; null if the group does not exist. */
  readonly type: string | null
  /** Whether the group has a checkpoint topic, or commits that name a checkpoint. */
  readonly hasState: boolean
}

/** Whether the group is of the sort that has such a topic. A scheduler's topics have a reserved prefix, and need no group. */
export function fitsGroup({ topic, group, kind }: TopicClaim, { type, hasState }: GroupEvidence): boolean {
  if (targetOfScheduleTopic(group) !== null) return true
  if (storeOfTopic(group, topic) !== null) return hasState
  return kind === 'job-retries' || kind === 'control' ? type === 'share' : type !== null
}
