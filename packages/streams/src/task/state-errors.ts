/** The errors that stop a run whose results would be wrong, and the warnings for a run that can continue. */
import { shellWord, changelogTopicOf, targetOfScheduleTopic } from '@millrace/base'
import { MillraceError, partitionName } from '@millrace/client'
import { lateRedriveTopic } from '@millrace/handlers'
import type { OutcomeSinkHost } from '@millrace/handlers'
import { formatResetCommand, type OffsetOutOfRangeError } from '@millrace/reader'
import { findAbandonedStores } from '../core/abandoned-stores.ts'
import type { AbandonedStore } from '../core/abandoned-stores.ts'
import { checkpointedOffset } from '../core/checkpoint.ts'
import type { Checkpoint, StateLayout } from '../core/checkpoint.ts'
import type { StateMismatch } from '../core/state-mismatch.ts'
import type { StateTable } from '../core/state-table.ts'
import type { StoredShape } from '../core/stored-shape.ts'
import type { Stage } from '../steps/stage.ts'
import { toText } from '../steps/stored-form.ts'
import type { StateJob } from './state-job.ts'
import type { LateReport } from './step-attempt.ts'

type WarningContext = Pick<OutcomeSinkHost, 'cluster' | 'group'>

const SHOWN_KEY_LENGTH = 100

function formatResetHint(group: string): string {
  if (targetOfScheduleTopic(group) !== null)
    return `stop the workers, and run millrace group restore ${group} --at TIME. Or run millrace group reset ${group}, which drops the scheduled messages`
  return `millrace group reset ${shellWord(group)} drops the state, which is then computed again from the records that the input still has`
}

/** @param remedy a fix to suggest before a group reset, capitalized and without a full stop */
export function createStateMismatchError(group: string, problem: string, remedy?: string): MillraceError {
  const remedies =
    remedy === undefined ? formatResetHint(group) : `${remedy}. Otherwise, ${formatResetHint(group)}`
  return new MillraceError('STATE_MISMATCH', `group ${group} stops, because ${problem}. ${remedies}`)
}

/** Formats a checkpoint's operator identifier for error messages. The wording may change; the stored identifier must not. */
function describeShape(shape: StoredShape): string {
  if (shape.startsWith('windows ')) return `${shape.includes(' every ') ? 'hopping' : 'tumbling'} ${shape}`
  return shape.replace(/^sessions /, 'session windows ')
}

export function createRestoreError(
  group: string,
  stage: Stage,
  partition: number,
  mismatch: StateMismatch,
): MillraceError {
  switch (mismatch.kind) {
    case 'lost':
      return createStateMismatchError(
        group,
        `the state of partition ${partition} is gone: topics named ${changelogTopicOf(group, '*')} were deleted, or have lost records`,
        'If they are copies, let MirrorMaker complete them. If a deploy has just added by, undo that',
      )
    case 'copied':
      return createStateMismatchError(
        group,
        `it was copied from another cluster, and its offset in ${partitionName({ topic: mismatch.topic, partition })} may not be the one that its state belongs to`,
        `To go on, copy all topics ${changelogTopicOf(group, '*')}, stop MirrorMaker and the workers, and run millrace group migrate ${shellWord(group)} --from OLD_CLUSTER --execute`,
      )
    case 'shape':
      return createStateMismatchError(
        group,
        `${mismatch.store ? `its store ${mismatch.store}` : 'its state'} is that of ${describeShape(mismatch.stored)}, not of ${describeShape(mismatch.wanted)}`,
        'Undo the change, or give this run a new group',
      )
    case 'moved':
      return createStateMismatchError(
        group,
        `a change of keyBy has separated the store ${mismatch.store} from its entries`,
        'Undo the change',
      )
    case 'partitions':
      return createPartitionsAddedError(group, mismatch.topic, mismatch.count, mismatch.stored)
    case 'topics':
      return createStateMismatchError(
        group,
        `its state comes from ${mismatch.stored.join(', ')}`,
        'Give this run a group of its own',
      )
    case 'rewound': {
      const { input, offset } = mismatch
      const name = partitionName({ topic: input.topic, partition })
      const found = input.offset < 0 ? 'has no offset there' : `is at offset ${input.offset}`
      const problem = `its state includes ${name} up to offset ${offset}, but the group ${found}, so messages would count twice`
      return createStateMismatchError(
        group,
        problem,
        `To go on, set the group's offset of ${name} to ${offset}`,
      )
    }
    case 'restored':
      return createStateMismatchError(
        group,
        `${partitionName({ topic: mismatch.topic, partition })} was restored from a backup with an offset that is older than the state, so messages would count twice`,
        'To go on, set the offset behind the last message that was processed, with millrace group reset-offsets',
      )
    case 'store': {
      const { name, expected, found } = mismatch
      const difference =
        found.keys === expected.keys
          ? 'other values than were committed'
          : `${found.keys} keys, but ${expected.keys} were committed`
      const { changelog = name } = stage.stores.find((store) => store.name === name) ?? {}
      const changelogPartition = partitionName({ topic: changelogTopicOf(group, changelog), partition })
      if (changelog !== name)
        return createStateMismatchError(
          group,
          `the store ${name} in ${changelogPartition} has ${difference}: a deploy has changed the keyBy or the first topic before its step, or the topic has lost records or has another writer`,
          'Undo such a change. If the topic is a copy, let MirrorMaker complete it',
        )
      return createStateMismatchError(
        group,
        `${changelogPartition} has ${difference}: the topic was deleted, has lost records, or something else writes to it`,
        'If it is a copy, let MirrorMaker complete it',
      )
    }
  }
}

export function createPartitionsAddedError(
  group: string,
  topic: string,
  count: number,
  stateCount: number,
): MillraceError {
  const problem = `${topic} has ${count} partitions, but its state has ${stateCount}. Keys have moved to partitions that don't have their state`
  return createStateMismatchError(group, problem)
}

/** @param remedy the first remedy that the message suggests, written as the start of a sentence */
export function createDiskError(group: string, problem: string, remedy: string, cause: Error): MillraceError {
  const text = `group ${group} can't keep its state on disk: ${problem}. ${remedy}, name another stateDirectory, or raise stateBytesMax`
  return new MillraceError('STATE_DISK', text, false, cause)
}

/** Warns of a key that the default partitioner would put elsewhere. Not an error, as a custom partitioner may be in use. */
export function warnOfMisplacedKey(
  { cluster, group }: WarningContext,
  job: StateJob,
  defaultPartition: number,
): void {
  const { message } = job
  const key = JSON.stringify(toText(job.stateKey ?? '').slice(0, SHOWN_KEY_LENGTH))
  const text = `group ${group}: the key ${key} is at offset ${message.offset} of ${partitionName(message)}, but the default partitioner chooses partition ${defaultPartition}. A key has a separate state in each partition, so results are wrong if producers differ in their partitioner, or partitions were added. Set partitioner=murmur2_random in librdkafka and kcat. If all producers use the same other one, results are right, and query needs the option partition`
  cluster.warnings.warn(`state:misplaced:${group}:${message.topic}`, text)
}

/** Warns if a store's `ttlMs` has changed, because existing values keep their old expiry. */
export function warnOfChangedTtls(
  { cluster, group }: WarningContext,
  tables: readonly StateTable[],
  layout: StateLayout,
  checkpoint: Checkpoint | null,
): void {
  for (const { name, totals } of tables) {
    const [before, now] = [checkpoint, layout].map((each) => new Map(each?.ttls).get(name))
    if (before === now || totals.keys === 0) continue
    const effect = before === undefined ? 'never expire' : 'still expire at their old times'
    const text = `ttlMs of the store ${name} of group ${group} has changed from ${before ?? 'none'} to ${now ?? 'none'}. The values that it has ${effect}, unless they are set again`
    cluster.warnings.warn(`state:ttl:${group}:${name}`, text)
  }
}

/** Warns of messages and timers that a restored partition will not handle. */
export function warnOfSkippedWork(
  { cluster, group }: WarningContext,
  stage: Stage,
  partition: number,
  layout: StateLayout,
  checkpoint: Checkpoint | null,
): void {
  for (const input of layout.inputs) {
    // Without a checkpoint, the group may have been copied from another cluster without its state.
    const offset =
      checkpoint === null && input.committedTopicId === undefined ? 0 : checkpointedOffset(checkpoint, input)
    if (input.sequence !== null || offset < 0 || input.offset <= offset) continue
    const name = partitionName({ topic: input.topic, partition })
    const text = `the offset of group ${group} in ${name} was moved to ${input.offset}, so its state lacks the messages from offset ${offset} up to there`
    cluster.warnings.warn(`state:moved:${name}`, text)
  }
  if (stage.name === '' && findAbandonedStores(checkpoint, layout).length > 0)
    cluster.warnings.warn(
      'state:timers',
      `group ${group} has timers, which do not fire until its transform has onTimer again`,
    )
}

export function describeAbandonedStore(store: string): [problem: string, remedy: string] {
  return [
    `its store ${store} has open windows, timers or join records, but this member's pipeline lacks that step`,
    "Deploy the step again, or give them up by listing the step's name in the option removedSteps",
  ]
}

export function warnOfDiscardedStore(
  { cluster, group }: WarningContext,
  { name, keys }: AbandonedStore,
  partition: number,
): void {
  const entries = name.endsWith('-timers')
    ? 'keys with timers'
    : 'entries, such as open windows or join records,'
  const text = `group ${group} gives up ${keys} ${entries} in partition ${partition} of its store ${name}, because that step is in removedSteps. They produce no results`
  cluster.warnings.warn(`state:removed:${group}:${name}:${partition}`, text)
}

export function createInputLostError(group: string, error: OffsetOutOfRangeError): MillraceError {
  return createStateMismatchError(
    group,
    `${partitionName(error)} no longer has offset ${error.offset}, which the run has not read. Records or tombstones have expired, or the log was truncated`,
    `To go on without those records, run \`${formatResetCommand(group, error)}\`, or set offsetReset: 'earliest'`,
  )
}

/** Warns once per step and reason. Without a late topic, the log is the only report, so it names every record. */
export function warnOfLateRecord(
  { cluster, group }: WarningContext,
  { record, step, reason, error }: LateReport,
  lateTopic: string | null,
): void {
  const { message, ownId, time } = record
  const what =
    ownId === null
      ? `the message at offset ${message.offset} of ${partitionName(message)}`
      : `the record ${ownId}`
  const [problem, remedy] = {
    late: [
      'is late',
      "Raise graceMs, a window's allowedLatenessMs, or idleMs if the topic was quiet before it",
    ],
    future: ['is too far ahead of the clock', "Correct its producer's clock, or raise futureMaxMs"],
    'no-row': [
      'has no row',
      `Give the table's rows earlier times, or use kind: 'left'. Once the row exists, millrace dead-letters redrive ${shellWord(group)} --topic ${lateTopic} brings the record back, if this client may read ${lateRedriveTopic(group)}`,
    ],
    failed: [`has failed (${error})`, 'Fix that step, or the later one that threw'],
    removed: ['was left behind', 'A deploy has removed that step: send the record again'],
  }[reason]
  const shownTime = new Date(time).toJSON() ?? time
  const text = `group ${group}: ${what} ${problem}${step && ` in the step ${step}`}, with the time ${shownTime}. ${remedy}`
  if (lateTopic === null) cluster.env.log.warn({ group }, `${text}. It is kept only in its input topic`)
  else
    cluster.warnings.warn(
      `state:late:${group}:${step}:${reason}`,
      `${text}. Only the first such record is logged: ${lateTopic} keeps all`,
    )
}
