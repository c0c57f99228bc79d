/** Decides what a change does to a topic that belongs to no application. Pure. */
import { plural } from '@millrace/base'
import type { Backlog } from './backlog.ts'
import { type Harm, rejection } from './change.ts'
import { type PolicyChange, startsCompaction } from './topic-policy.ts'

/** For a change that starts compaction, or retains less. */
export function judgeOrdinaryPolicy(topic: string, change: PolicyChange, records: Backlog): Harm | null {
  if (records.waiting === 0) return null
  // No broker tells whether the topic has ever gained partitions, or whether its keys repeat.
  if (startsCompaction(change))
    return rejection(
      `${topic} has records. Compaction would remove those without a key and all but the last of each key, and keep an outdated one where a key has changed its partition`,
      'To keep them, copy the records into a new compacted topic.',
    )
  if (!change.before.deletes)
    return rejection(
      `${topic} keeps the last record of each key, which retention would delete`,
      'Keep cleanup.policy=compact.',
    )
  return records.expiring === 0
    ? null
    : rejection(
        `the new retention may delete up to ${plural(records.expiring, 'record')} of ${topic} within an hour`,
        'Choose a longer retention.',
      )
}

export function judgeCompactedGrowth(topic: string, records: Backlog): Harm | null {
  if (records.waiting === 0) return null
  return rejection(
    `${topic} is compacted. With more partitions, some keys would move and leave an outdated value behind, and partitions can't be removed`,
    'Copy the records into a new topic with more partitions.',
  )
}

/** For the deletion of `_schemas` or of a broker's internal topic. */
export function judgeInternalDeletion(topic: string, records: Backlog): Harm | null {
  if (records.waiting === 0) return null
  return topic === '_schemas'
    ? rejection(
        `${topic} holds all schemas. Without them, the records of other topics can no longer be decoded`,
        'To remove a schema, use `millrace schema delete`.',
      )
    : rejection(`${topic} is an internal topic, which all clients depend on`, 'Keep it.')
}
