/**
 * Decides what deleting, purging, reconfiguring or restoring one of an application's own topics does to the application. Pure.
 *
 * Invariant: no rule asks whether the application is running. A stopped one loses as much.
 */
import { changelogTopicOf, plural, scheduleTopicOf, shellWord, storeOfTopic } from '@millrace/base'
import type { Application } from './application.ts'
import { type Backlog, EXPIRY_MARGIN_MS } from './backlog.ts'
import { type Harm, rejection, type Restore, warning } from './change.ts'
import { claimsOf, isState, type TopicClaim, type TopicKind } from './topic-kinds.ts'
import { type PolicyChange, retainsLess, startsCompaction } from './topic-policy.ts'

export interface Situation {
  readonly application: Application
  readonly claim: TopicClaim
  /** Set for the scheduler of a job retry topic: the queue whose retries it holds. */
  readonly queue: Application | null
  /** The partition counts of the visible topics. */
  readonly existing: ReadonlyMap<string, number>
  /** The topics that the same command deletes. */
  readonly deleted: ReadonlySet<string>
}

/** One segment of a repartition topic. */
const REPARTITION_BYTES_MIN = 32 * 1024 * 1024

const CONTENTS: Readonly<Record<TopicKind, string>> = {
  changelog: 'state',
  checkpoint: 'the checkpoints',
  repartition: 'the repartitioned records',
  late: 'the late records',
  'late-redrive': 'the redriven late records',
  retry: 'retries',
  'job-retries': 'job retries',
  control: 'the pauses',
  redriven: 'the redrive progress',
  'dead-letters': 'the dead letters',
  schedule: 'the scheduled messages',
}

export function judgeDeletion(situation: Situation, { waiting }: Backlog): Harm | null {
  const { application, claim } = situation
  const { group, target } = application
  if (target !== null && (isState(claim) || claim.kind === 'schedule'))
    return judgeSchedulerDeletion(situation, waiting)
  if (isState(claim)) return judgeStateDeletion(situation, waiting)
  if (waiting === 0) return null
  const remedy = removeRemedy(application, situation)
  if (claim.kind === 'retry' || claim.kind === 'job-retries')
    return rejection(
      `${claim.topic} holds retries of group ${group}, and ${plural(waiting, 'unfinished message')} would be lost`,
      drainRemedy(application, situation),
    )
  if (claim.kind === 'control')
    return rejection(
      `${describe(claim)}, so its workers would resume ${plural(waiting, 'paused topic')}`,
      `If they should, first run \`millrace queue resume ${shellWord(group)} TOPIC\`. ${remedy}`,
    )
  const effect =
    claim.kind === 'redriven'
      ? 'all of its dead letters would count as waiting again'
      : `${plural(waiting, 'record')} would be lost`
  return rejection(`${describe(claim)}, and ${effect}`, remedy)
}

/** For the deletion or purge of a topic whose group is gone, so that nothing tells whether its records are still needed. */
export function judgeLeftover({ topic, kind, group }: TopicClaim, { waiting }: Backlog): Harm | null {
  if (waiting === 0) return null
  return rejection(
    `${topic} may hold ${CONTENTS[kind]} of group ${group}, which does not exist now, and ${plural(waiting, 'record')} would be lost`,
    `\`millrace consume ${topic} --from earliest --exit-at-end\` shows them.`,
  )
}

function judgeStateDeletion({ application, claim }: Situation, waiting: number): Harm | null {
  const { group, removedStores, subscribed, memberCount } = application
  if (removedStores.includes(claim.topic))
    return warning(
      `${describe(claim)} that its last commits don't use. A deploy that uses that store again stops`,
    )
  // The topic of a removed `keyBy` may be deleted once it is drained. Only the members' subscriptions show that it was removed.
  if (isPipelineRepartition(claim) && waiting === 0 && memberCount > 0 && !subscribed.has(claim.topic))
    return null
  return rejection(
    `${describe(claim)}. Without it, the application stops with STATE_MISMATCH`,
    resetRemedy(group),
  )
}

function judgeSchedulerDeletion(situation: Situation, count: number): Harm | null {
  const { application, claim, queue, deleted } = situation
  const { target, topics } = application
  const hasAllStores = topics.filter(isState).every(({ topic }) => deleted.has(topic))
  if (count === 0 && (claim.kind === 'schedule' || hasAllStores)) return null
  const holds = `${claim.topic} belongs to the scheduler of ${target}`
  if (queue !== null && count > 0)
    return rejection(
      `${holds}, which has the only copy of ${plural(count, 'waiting job')} of group ${queue.group}`,
      drainRemedy(queue, situation),
    )
  const effect =
    count > 0
      ? `has the only copy of ${plural(count, 'scheduled message')}`
      : 'would stop with STATE_MISMATCH'
  return rejection(
    `${holds}, which ${effect}`,
    `To remove some messages, use \`millrace schedule cancel\`. To remove all, run \`${deleteCommand(topics.filter((each) => isState(each) || each.kind === 'schedule'))}\`.`,
  )
}

/** An application loses the same with a topic's records as with the topic, but needs no drained repartition topic's. */
export function judgePurge(situation: Situation, backlog: Backlog): Harm | null {
  return situation.claim.kind === 'repartition' && backlog.waiting === 0
    ? null
    : judgeDeletion(situation, backlog)
}

/** @param backlog null unless the topic retains less afterwards */
export function judgePolicy(
  situation: Situation,
  change: PolicyChange,
  backlog: Backlog | null,
): Harm | null {
  const { claim, application } = situation
  const harm = findPolicyHarm(situation, change, backlog)
  return harm && { ...harm, isRejected: !application.removedStores.includes(claim.topic) }
}

function findPolicyHarm(situation: Situation, change: PolicyChange, backlog: Backlog | null): Harm | null {
  const { claim, application } = situation
  const { before, after } = change
  const { kind } = claim
  const holds = describe(claim)
  const isShorter = retainsLess(change)
  const dropRemedy =
    application.target !== null
      ? 'To remove messages, use `millrace schedule cancel`.'
      : isState(claim)
        ? resetRemedy(application.group)
        : ''
  const keep = (configs: string): string => `Keep ${configs}. ${dropRemedy}`.trim()
  if (kind === 'changelog' || kind === 'checkpoint')
    return isShorter || (after.deletes && !before.deletes)
      ? rejection(`${holds}, which retention would delete`, keep('cleanup.policy=compact'))
      : null
  if (kind === 'control')
    return isShorter ? rejection(`${holds}, which retention would end`, keep('cleanup.policy=compact')) : null
  if (startsCompaction(change))
    return rejection(
      `${holds}. Compaction would remove records that have the same key, and reject those without one`,
      keep('cleanup.policy=delete'),
    )
  if (kind === 'schedule' && before.hasBrokerTime && !after.hasBrokerTime)
    return rejection(
      `${holds}, whose delays would depend on the producers' clocks`,
      'Keep message.timestamp.type=LogAppendTime.',
    )
  if (!isShorter) return null
  if (kind === 'schedule' || kind === 'redriven' || isPipelineRepartition(claim))
    return rejection(
      `${holds}, which must not expire. The application would stop using that topic`,
      keep('retention.ms=-1 and retention.bytes=-1'),
    )
  const remedy =
    kind === 'repartition' ? keep('retention.ms=-1 and retention.bytes=-1') : 'Choose a longer retention.'
  // A run can't tell retention from its own purging of a repartition topic.
  const isTooShort =
    kind === 'repartition'
      ? after.retentionMs < EXPIRY_MARGIN_MS || after.retentionBytes < REPARTITION_BYTES_MIN
      : after.retentionMs < claim.delayMs
  if (isTooShort) return rejection(`${holds}, which would expire before they are processed`, remedy)
  const expiring = backlog?.expiring ?? 0
  return expiring === 0
    ? null
    : rejection(`${holds}, and retention would delete ${plural(expiring, 'unfinished message')}`, remedy)
}

export function judgeRestore(situation: Situation, { backupId, isNew, dropsWrites }: Restore): Harm | null {
  const { application, claim } = situation
  const { group, type, removedStores } = application
  if (claim.kind === 'dead-letters' && isNew)
    return warning(`${describe(claim)}. All restored ones count as waiting, even if they were redriven`)
  // A run rejects a repartition topic with a new id, unless its checkpoint topic is new too.
  const isHarmful = claim.kind === 'repartition' ? isNew : dropsWrites
  if (!isState(claim) || isHarmful === false) return null
  return {
    // Without a group, there are no offsets to match.
    isRejected: type !== null && !removedStores.includes(claim.topic),
    problem: `${describe(claim)}. If it alone returns to the backup, it no longer matches the group's offsets and other topics, and the application stops with STATE_MISMATCH`,
    remedy: `To restore all of them, stop the application and run \`millrace group restore ${shellWord(group)} --backup=${backupId}\`.`,
  }
}

/** A pipeline's stages share their changelog and checkpoint topics, which may therefore be larger than any input. */
export function judgeStoreGrowth(situation: Situation, count: number): Harm | null {
  const { application, claim, existing } = situation
  const { group, target, topics, inputs, removedStores } = application
  const isShared = !topics.some(
    ({ kind, topic }) => kind === 'changelog' && topic !== changelogTopicOf(group, '_state'),
  )
  const keyed = topics.find(({ kind }) => kind === 'repartition')?.topic ?? inputs[0] ?? ''
  const isOfSource = storeOfTopic(group, claim.topic) === '_source-checkpoint'
  const isUnused = removedStores.includes(claim.topic)
  if (isShared || isOfSource || isUnused || (target === null && count === existing.get(keyed))) return null
  return {
    isRejected: true,
    problem: `${describe(claim)}, whose keys would not be in the partitions that it reads. It would stop with STATE_MISMATCH, and partitions can't be removed`,
    remedy: target === null ? repartitionRemedy(group) : 'A scheduler always uses four partitions.',
  }
}

export function repartitionRemedy(group: string): string {
  return `Stop the application, copy its input into a new topic with more partitions, run \`millrace group reset ${shellWord(group)} --execute\`, and let it read the copy.`
}

function resetRemedy(group: string): string {
  return `To drop all of its state together with its offsets, stop it and run \`millrace group reset ${shellWord(group)} --execute\`.`
}

function drainRemedy(application: Application, situation: Situation): string {
  const command = application.type === 'share' ? 'queue list' : 'group describe'
  return `Let the application finish them first: \`millrace ${command} ${shellWord(application.group)}\` counts them. ${removeRemedy(application, situation)}`
}

function removeRemedy({ group, topics }: Application, { existing }: Situation): string {
  const schedulers = topics.flatMap(({ kind, topic }) =>
    kind === 'job-retries' ? scheduleTopicOf(topic) : [],
  )
  const ofSchedulers = [...existing.keys()]
    .flatMap(claimsOf)
    .filter((each) => schedulers.includes(each.group))
  return `To remove the application, stop it and run \`millrace group delete ${shellWord(group)} && ${deleteCommand([...topics, ...ofSchedulers])}\`.`
}

function deleteCommand(topics: readonly TopicClaim[]): string {
  return `millrace topic delete ${topics.map(({ topic }) => topic).join(' ')} --force`
}

function isPipelineRepartition({ kind, group, topic }: TopicClaim): boolean {
  return kind === 'repartition' && storeOfTopic(group, topic) !== '_by'
}

function describe({ topic, kind, group }: TopicClaim): string {
  return `${topic} holds ${CONTENTS[kind]} of group ${group}`
}
