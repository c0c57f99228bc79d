/**
 * Deletes expired committed offsets, and groups that have nothing left. An offset's retention starts:
 *
 * - in a group without members: at its commit, or when the last member left, if that is later;
 * - in a stable group, if no member subscribes to the topic: at its commit.
 *
 * Nothing expires during a rebalance, or within an hour of a group's last change. A commit with its own retention time (OffsetCommit v2–4) uses that
 * time. An offset stays while an open transaction commits to its partition, and so does the group.
 *
 * What remains of a deleted offset is in `former-offsets.ts`.
 *
 * A share group never expires. Only its state in deleted topics is removed, and it keeps their names.
 *
 * Invariant: all these times are in the log, so a new coordinator neither delays nor hastens an expiry.
 */
import { type Uuid, ZERO_UUID } from '@millrace/base'
import { FIRST_EXPIRY_CHECK_MS } from '../coordinator-config.ts'
import type { LiveGroups } from '../live-groups.ts'
import type { TopicsView } from '../message.ts'
import type { CommittedOffset, FormerOffset, StoredGroup } from '../stored-group.ts'
import type { CoordinatorStep } from '../coordinator-step.ts'
import { matchesTopicId } from './offset-fetch.ts'
import { Tombstones } from './tombstones.ts'

/** The number of committed offsets to check before yielding to other work. */
const OFFSETS_PER_SCAN_BATCH = 10_000
const SCAN_PAUSE_MS = 10
/** A group that has changed within this time, or within the retention if that is shorter, keeps all its offsets. */
const IDLE_MS_MAX = 3_600_000

/** The time at which an offset's retention started; null if it doesn't expire. */
type RetentionStart = (topic: string, offset: CommittedOffset) => number | null

export class OffsetExpiry {
  readonly #live: LiveGroups
  readonly #loadedAtMonoMs: number
  #nextMonoMs: number
  /** The iterator of the scan over all groups, which continues across timer events; null between scans. */
  #scan: IterableIterator<StoredGroup> | null = null
  /** The id of the group to resume with, because its tombstones did not all fit into the last write. */
  #unfinishedGroupId: string | null = null

  constructor(live: LiveGroups, nowMonoMs: number) {
    this.#live = live
    this.#loadedAtMonoMs = nowMonoMs
    const firstMs = this.#isEmpty ? Infinity : FIRST_EXPIRY_CHECK_MS
    this.#nextMonoMs = nowMonoMs + Math.min(firstMs, live.config.offsetsRetentionCheckIntervalMs)
  }

  /** When to call `maybeExpireOffsets` next; null if nothing is stored. */
  get nextMonoMs(): number | null {
    return this.#isEmpty ? null : this.#nextMonoMs
  }

  get #isEmpty(): boolean {
    return this.#live.store.size === 0 && this.#live.store.former.bytes === 0
  }

  maybeExpireOffsets(turn: CoordinatorStep, topics: TopicsView): void {
    const { monoMs } = turn.now
    if (monoMs < this.#nextMonoMs) return
    const tombstones = new Tombstones()
    // Former offsets go first, so that none of their tombstones follows a new former offset of the same partition.
    const mayScan = this.#scan !== null || this.#dropFormerOffsets(turn, tombstones)
    const isScanComplete = mayScan && this.#scanNextGroups(turn, topics, tombstones)
    if (isScanComplete) this.#scan = null
    this.#nextMonoMs =
      monoMs + (isScanComplete ? this.#live.config.offsetsRetentionCheckIntervalMs : SCAN_PAUSE_MS)
    if (tombstones.records.length === 0) return
    // If the write fails, the next scan finds these offsets again.
    turn.write({
      records: tombstones.records,
      onAppended: () => {},
      onRefused: () => (this.#unfinishedGroupId = null),
    })
  }

  /** @returns false if their tombstones did not all fit into this write */
  #dropFormerOffsets({ now }: CoordinatorStep, tombstones: Tombstones): boolean {
    const { store, config, memory } = this.#live
    if (store.former.bytes === 0) return true
    const keptSinceMs = config.keepsExpiredOffsets
      ? -Infinity
      : (now.settledMs ?? now.wallMs) - config.offsetsRetentionMs
    const storedGroup = (groupId: string) => store.get(groupId)
    for (const key of store.former.listObsolete(storedGroup, memory.formerBytesMax(), keptSinceMs))
      if (!tombstones.setFormerOffset(key, null)) return false
    return true
  }

  /** @returns true once the scan has covered all groups */
  #scanNextGroups(turn: CoordinatorStep, topics: TopicsView, tombstones: Tombstones): boolean {
    const { store } = this.#live
    this.#scan ??= store.groups()
    for (let scanned = 0; scanned < OFFSETS_PER_SCAN_BATCH && !tombstones.isFull; scanned++) {
      const unfinished = this.#unfinishedGroupId === null ? undefined : store.get(this.#unfinishedGroupId)
      const group: StoredGroup | undefined = unfinished ?? this.#scan.next().value
      this.#unfinishedGroupId = null
      if (group === undefined) return true
      for (const partitions of group.offsets.values()) scanned += partitions.size
      scanned += group.share?.topics.size ?? 0
      if (!this.#expireGroupOffsets(turn, topics, group, tombstones)) this.#unfinishedGroupId = group.groupId
    }
    return false
  }

  /** @returns false if the group's tombstones did not all fit into this write */
  #expireGroupOffsets(
    turn: CoordinatorStep,
    topics: TopicsView,
    group: StoredGroup,
    tombstones: Tombstones,
  ): boolean {
    const { wallMs, settledMs = wallMs, monoMs } = turn.now
    const { offsetsRetentionMs, keepsExpiredOffsets } = this.#live.config
    const idleMs = Math.min(IDLE_MS_MAX, offsetsRetentionMs)
    // A new coordinator may not know all topics yet, so at first it needs proof that a missing topic was deleted.
    const isDeleted = (missingId: Uuid): boolean =>
      monoMs - this.#loadedAtMonoMs >= idleMs || this.#live.cluster.isTopicDeleted?.(missingId) === true
    if (group.share !== null)
      return tombstones.addDeletedShareTopics(
        group.share,
        topics,
        (id) => topics.byId(id) === undefined && isDeleted(id),
      )
    const start = this.#retentionStart(group, settledMs - idleMs)
    if (start === null) return true
    const { pending } = this.#live.store
    const hasPending = pending.hasGroup(group.groupId)
    let kept = 0
    for (const [topic, partitions] of group.offsets) {
      const topicId = topics.byName(topic)?.id
      let isMarked = false
      for (const [partition, offset] of partitions) {
        const key = { group: group.groupId, topic, partition }
        if (hasPending && pending.forPartition(key).length > 0) continue
        const since = start(topic, offset)
        const endMs = offset.expireTimestamp >= 0 ? offset.expireTimestamp : (since ?? 0) + offsetsRetentionMs
        // Also expire the offsets of deleted topics, in case they were missed when the topic was deleted.
        const isOrphan =
          (topicId === undefined || !matchesTopicId(offset, topicId)) && isDeleted(offset.topicId)
        if (!isOrphan && (since === null || settledMs < endMs)) {
          kept++
          continue
        }
        if (isOrphan && !isMarked) tombstones.markTopicDeleted(group.groupId, topic, wallMs)
        isMarked ||= isOrphan
        if (!isOrphan && keepsExpiredOffsets && offset.expireTimestamp < 0)
          tombstones.setFormerOffset(key, toFormerOffset(offset, topicId))
        if (!tombstones.addOffset(group.groupId, topic, partition)) return false
      }
    }
    const isInUse =
      this.#live.getClassic(group.groupId) !== undefined || this.#live.consumerGroups.has(group.groupId)
    if (kept === 0 && !hasPending && !isInUse) tombstones.addMetadata(group)
    return true
  }

  /** @returns null while none of the group's offsets may expire, for example because it has changed after `idleSinceMs` */
  #retentionStart(stored: StoredGroup, idleSinceMs: number): RetentionStart | null {
    const { groupId, metadata, consumer } = stored
    const hadMembers = metadata !== null && metadata.protocolType !== ''
    const changedAtMs = consumer?.assignedAtMs ?? (hadMembers ? metadata.currentStateTimestamp : -1)
    if (changedAtMs > idleSinceMs) return null
    const group = this.#live.getNonEmptyGroup(groupId)
    if (group === undefined) {
      if (hasCommitAfter(stored, idleSinceMs)) return null
      // Wait until the group's empty state is in the log. Until then, the stored timestamp is from an earlier generation.
      if ((this.#live.getClassic(groupId)?.retryWriteMonoMs ?? Infinity) < Infinity) return null
      return (_topic, { commitTimestamp }) => Math.max(changedAtMs, commitTimestamp)
    }
    const subscribed = group.state === 'Stable' ? group.subscribedTopics() : null
    if (subscribed === null) return null
    return (topic, { commitTimestamp }) => (subscribed.has(topic) ? null : commitTimestamp)
  }
}

/** An offset without a topic id belongs to the current topic, and must not apply to a later one. */
function toFormerOffset(committed: CommittedOffset, currentId: Uuid = ZERO_UUID): FormerOffset {
  const { offset, leaderEpoch, metadata, commitTimestamp, firstPartitionCount } = committed
  const topicId = committed.topicId === ZERO_UUID ? currentId : committed.topicId
  return { offset, leaderEpoch, metadata, commitTimestamp, topicId, firstPartitionCount }
}

function hasCommitAfter({ offsets }: StoredGroup, wallMs: number): boolean {
  for (const partitions of offsets.values())
    for (const { commitTimestamp } of partitions.values()) if (commitTimestamp > wallMs) return true
  return false
}
