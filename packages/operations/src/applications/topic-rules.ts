/**
 * Decides what deleting, purging, reconfiguring or restoring one of an application's own topics does to the application. Pure.
 *
 * Invariant: a change is rejected only if the application is in use, and the harm is certain. Everything else is at most a warning,
 * because scripts rely on the exit code.
 */
import { changelogTopicOf, plural, scheduleTopicOf, shellWord, storeOfTopic } from '@millrace/base'
import { type Application, hasCheckpointTopic, storeNamesOf } from './application.ts'
import { type Backlog, EXPIRY_MARGIN_MS } from './backlog.ts'
import { type Harm, rejection, type Restore, warning } from './change.ts'
import { claimsOf, isState, type TopicClaim, type TopicKind } from './topic-kinds.ts'
import { type PolicyChange, retainsLess } from './topic-policy.ts'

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

/** False if the topics are leftovers of an application that is gone, or if its inputs are deleted with them. */
export function isInUse({ application, queue, existing, deleted }: Situation): boolean {
  const remains = (topic: string): boolean => !deleted.has(topic)
  const reads = ({ inputs, memberCount }: Application): boolean =>
    inputs.length === 0 ? memberCount > 0 : inputs.some(remains)
  const { target } = application
  // A scheduler's messages outlast its group, whose offsets expire.
  if (target === null) return reads(application)
  return existing.has(target) && remains(target) && (queue === null || reads(queue))
}

export function judgeDeletion(situation: Situation, backlog: Backlog | null): Harm | null {
  const { application, claim, deleted } = situation
  const { topics, group } = application
  if (application.target !== null && (isState(claim) || claim.kind === 'schedule'))
    return judgeSchedulerDeletion(situation, backlog)
  if (isState(claim)) return judgeStateDeletion(situation, backlog)
  const isWhole = topics.length > 1 && topics.every(({ topic }) => deleted.has(topic))
  if (!isInUse(situation) || backlog?.waiting === 0) return null
  if (backlog === null) return warning(`${describe(claim)}, and this command can't tell if any would be lost`)
  if (!isWhole && (claim.kind === 'retry' || claim.kind === 'job-retries'))
    return rejection(
      `${claim.topic} holds retries of group ${group}, and ${plural(backlog.waiting, 'unfinished message')} would be lost`,
      drainRemedy(application, situation),
    )
  if (claim.kind === 'control' && isWhole) return null
  if (claim.kind === 'control')
    return rejection(
      `${describe(claim)}, so its workers would resume ${plural(backlog.waiting, 'paused topic')}`,
      `If they should, first run \`millrace queue resume ${shellWord(group)} TOPIC\`. ${removeRemedy(application, situation)}`,
    )
  return warning(
    claim.kind === 'redriven'
      ? `${describe(claim)}. Without it, all of its dead letters count as waiting again`
      : `${describe(claim)}. Those that it has not processed are lost`,
  )
}

function judgeStateDeletion(situation: Situation, backlog: Backlog | null): Harm | null {
  const { application, claim, deleted } = situation
  const { group, topics, commits, removedStores, subscribed, memberCount } = application
  const remedy = resetRemedy(group)
  if (topics.filter(isState).every(({ topic }) => deleted.has(topic)))
    return isInUse(situation)
      ? warning(`group ${group} loses its state, so its run will refuse to start with its offsets`, remedy)
      : null
  if (removedStores.includes(claim.topic))
    return warning(
      `${describe(claim)} that its last commits don't use. A deploy that uses that store again stops`,
    )
  const problem = `${describe(claim)}. Without it, the rest of the state is unusable, and the application stops with STATE_MISMATCH`
  if (!isInUse(situation) || !hasCheckpointTopic(application)) return warning(problem, remedy)
  // The topic of a removed `keyBy` may be deleted once it is drained.
  if (isPipelineRepartition(claim) && (backlog?.waiting ?? 0) === 0 && !subscribed.has(claim.topic)) {
    if (memberCount > 0 && backlog !== null) return null
    if ((storeNamesOf(commits.filter(({ topic }) => topic === claim.topic)) ?? []).length === 0)
      return warning(`${describe(claim)}. Unless a deploy has removed that keyBy, the pipeline stops`, remedy)
  }
  return rejection(problem, remedy)
}

function judgeSchedulerDeletion(situation: Situation, backlog: Backlog | null): Harm {
  const { application, claim, queue, deleted } = situation
  const { group, target, topics, commits, memberCount } = application
  const stores = topics.filter(isState)
  const hasAllStores = stores.every(({ topic }) => deleted.has(topic))
  const hasGroup = memberCount > 0 || commits.length > 0
  const count = backlog?.waiting ?? 0
  const isHarmful = (): boolean => {
    if (queue !== null && count > 0) return true
    if (hasAllStores && deleted.has(group)) return false
    if (claim.kind === 'schedule') return count > 0
    if (!hasCheckpointTopic(application)) return false
    return hasAllStores ? hasGroup && count > 0 : hasGroup || count > 0
  }
  if (!isInUse(situation) || !isHarmful()) return warnOfScheduleLoss(claim)
  const holds = `${claim.topic} belongs to the scheduler of ${target}`
  if (queue !== null && count > 0)
    return rejection(
      `${holds}, which has the only copy of ${plural(count, 'waiting job')} of group ${queue.group}`,
      drainRemedy(queue, situation),
    )
  const loss = count > 0 ? `, which has the only copy of ${plural(count, 'scheduled message')}` : ''
  const effect =
    claim.kind === 'schedule'
      ? 'Its unread calls would be lost, and its stored messages would still be sent'
      : 'The scheduler would stop with STATE_MISMATCH'
  return rejection(
    `${holds}${loss}. ${effect}`,
    `To remove some messages, use \`millrace schedule cancel\`. To remove all, run \`${deleteCommand(topics.filter((each) => isState(each) || each.kind === 'schedule'))}\`.`,
  )
}

export function warnOfScheduleLoss({ topic }: TopicClaim): Harm {
  return warning(
    `${topic} holds the only copy of scheduled messages, or state that they can't be sent without`,
  )
}

export function judgePurge(situation: Situation, backlog: Backlog | null): Harm | null {
  const { application, claim } = situation
  // Except for its state, an application loses the same with a topic's records as with the topic.
  if (!isState(claim) || application.target !== null) return judgeDeletion(situation, backlog)
  if (backlog?.waiting === 0) return null
  const isUncounted = claim.kind === 'repartition' && backlog === null
  return {
    isRejected: isInUse(situation) && !isUncounted && !application.removedStores.includes(claim.topic),
    problem: `${describe(claim)}. Without these records, the application's state would be incomplete`,
    remedy: resetRemedy(application.group),
  }
}

export function judgePolicy(
  situation: Situation,
  change: PolicyChange,
  backlog: Backlog | null,
): Harm | null {
  const { claim, application } = situation
  const harm = findPolicyHarm(situation, change, backlog)
  const isCertain = isInUse(situation) && !application.removedStores.includes(claim.topic)
  return harm && { ...harm, isRejected: harm.isRejected && isCertain }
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
  if (kind === 'control') {
    const harm = rejection(`${holds}, which retention would end`, keep('cleanup.policy=compact'))
    return isShorter ? { ...harm, isRejected: (backlog?.waiting ?? 0) > 0 } : null
  }
  const isArchive = kind === 'dead-letters' || kind === 'late'
  if (after.compacts && !before.compacts) {
    const problem = `${holds}. Compaction would remove records that have the same key, and reject those without one`
    return { ...rejection(problem, keep('cleanup.policy=delete')), isRejected: !isArchive }
  }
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
  if (!isArchive && backlog !== null && backlog.expiring > 0)
    return rejection(
      `${holds}, and retention would delete ${plural(backlog.expiring, 'unfinished message')}`,
      remedy,
    )
  return warning(`${holds}. Those that are not processed within the shorter retention are lost`)
}

export function judgeRestore(situation: Situation, { backupId, isNew, dropsWrites }: Restore): Harm | null {
  const { application, claim } = situation
  const { group, target, memberCount, commits, removedStores } = application
  if (claim.kind === 'dead-letters' && isNew)
    return warning(`${describe(claim)}. All restored ones count as waiting, even if they were redriven`)
  // A run rejects a repartition topic with a new id, unless its checkpoint topic is new too.
  const isHarmful = claim.kind === 'repartition' ? isNew : dropsWrites
  if (!isState(claim) || isHarmful === false) return null
  const hasGroup = target === null ? isInUse(situation) : memberCount > 0 || commits.length > 0
  return {
    isRejected: isHarmful === true && hasGroup && !removedStores.includes(claim.topic),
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
    isRejected: isInUse(situation),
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
  return `millrace topic delete ${topics.map(({ topic }) => topic).join(' ')}`
}

function isPipelineRepartition({ kind, group, topic }: TopicClaim): boolean {
  return kind === 'repartition' && storeOfTopic(group, topic) !== '_by'
}

function describe({ topic, kind, group }: TopicClaim): string {
  return `${topic} holds ${CONTENTS[kind]} of group ${group}`
}
