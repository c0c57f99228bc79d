/**
 * After the restore of a partial backup, rewinds the committed offsets that lie beyond the end of a stale partition. New records get
 * those offsets, so the group would skip them. The same goes for expired offsets, and for the state of share-partitions.
 *
 * After any restore, old offsets begin their retention again. Otherwise those of an old backup would expire at once.
 *
 * Invariant: the coordinator serves no request while `isRewinding`.
 */
import { NO_LEADER_EPOCH, type TimestampMs } from '@millrace/base'
import { coordinatorRecord, type CoordinatorRecord } from '@millrace/protocol'
import type { GroupCoordinatorConfig } from '../coordinator-config.ts'
import type { CoordinatorStep } from '../coordinator-step.ts'
import type { GroupStore } from '../group-store.ts'
import type { TopicsView } from '../message.ts'
import { truncateState } from '../share/state-batches.ts'
import { stateRecord, type StoredShareGroup } from '../share/stored-share-group.ts'
import type { OffsetKey } from '../stored-group.ts'

/** The write is rejected until the restored partition has enough in-sync replicas. */
const RETRY_MS = 250
/** An offset is old once this share of its retention has passed: a day by default. */
const OLD_SHARE = 1 / 30
const RENEWALS_PER_WRITE_MAX = 10_000

export class RestoredOffsets {
  /** When to call `rewind` again. */
  nextMonoMs = Infinity
  readonly #store: GroupStore

  constructor(store: GroupStore) {
    this.#store = store
  }

  get isRewinding(): boolean {
    return this.nextMonoMs < Infinity
  }

  /** Call it only while all offsets are from before the restore. */
  rewind(topics: TopicsView, { offsetsRetentionMs }: GroupCoordinatorConfig, turn: CoordinatorStep): void {
    const commitTimestamp = turn.now.wallMs as TimestampMs
    let oldCount = 0
    const records = [...this.#store.shareGroups()].flatMap((group) => [...rewindShareGroup(group, topics)])
    for (const { key, value } of this.#store.former.records()) {
      const rewound = topics.byName(key.topic)?.id === value!.topicId && rewindOffset(topics, key, value!)
      if (rewound) records.push(coordinatorRecord('FormerOffset', key, { ...value!, ...rewound }))
    }
    for (const { groupId: group, offsets } of this.#store.groups()) {
      for (const [topic, ofTopic] of offsets) {
        for (const [partition, committed] of ofTopic) {
          const rewound = rewindOffset(topics, { group, topic, partition }, committed)
          const isOld = commitTimestamp - committed.commitTimestamp > offsetsRetentionMs * OLD_SHARE
          if (rewound === null && (!isOld || ++oldCount > RENEWALS_PER_WRITE_MAX)) continue
          const value = { ...committed, ...rewound, commitTimestamp }
          records.push(coordinatorRecord('OffsetCommit', { group, topic, partition }, value))
        }
      }
    }
    this.nextMonoMs = records.length === 0 ? Infinity : turn.now.monoMs + RETRY_MS
    const afterWriteMonoMs = oldCount > RENEWALS_PER_WRITE_MAX ? turn.now.monoMs + 1 : Infinity
    if (records.length > 0)
      turn.write({ records, onAppended: () => (this.nextMonoMs = afterWriteMonoMs), onRefused: () => {} })
  }
}

/** @returns the fields to replace; null unless the offset lies beyond the end of a stale partition */
function rewindOffset(
  topics: TopicsView,
  { topic, partition }: OffsetKey,
  stored: { readonly offset: number },
) {
  const offset = topics.byName(topic)?.partitions[partition]?.head?.staleEndOffset
  if (offset === undefined || offset < 0 || stored.offset <= offset) return null
  // The epoch and the metadata describe records that are lost.
  return { offset, leaderEpoch: NO_LEADER_EPOCH, metadata: '' }
}

function* rewindShareGroup(group: StoredShareGroup, topics: TopicsView): Generator<CoordinatorRecord> {
  for (const [topicId, { states }] of group.topics) {
    for (const [partition, state] of states) {
      const endOffset = topics.byId(topicId)?.partitions[partition]?.head?.staleEndOffset
      const rewound = endOffset === undefined || endOffset < 0 ? state : truncateState(state, endOffset)
      if (rewound !== state) yield stateRecord(group.groupId, topicId, partition, rewound)
    }
  }
}
