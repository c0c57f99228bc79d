/**
 * Deletes the committed and pending offsets of deleted topics, so that a new topic of the same name starts without any. Each group
 * keeps one former offset.
 */
import { type Uuid, ZERO_UUID } from '@millrace/base'
import type { GroupStore } from '../group-store.ts'
import type { TopicsView } from '../message.ts'
import type { CommittedOffset, OffsetKey } from '../stored-group.ts'
import type { CoordinatorStep } from '../coordinator-step.ts'
import { matchesTopicId } from './offset-fetch.ts'
import { Tombstones } from './tombstones.ts'

const DELETION_INTERVAL_MS = 10

/** A deleted topic with more offsets than one write can delete. */
interface UnfinishedDeletion {
  readonly topic: string
  readonly topicId: Uuid
  readonly atWallMs: number
}

/**
 * Deletes a topic's offsets only when it sees the metadata change that deletes or replaces the topic. A topic that is
 * merely absent is left alone, because a new leader may not know all topics yet. `OffsetExpiry` catches the deletions
 * that were missed, and the tombstones that could not be written here.
 */
export class DeletedTopics {
  /** When to call `continueDeletions` next. */
  nextMonoMs = Infinity
  readonly #store: GroupStore
  #unfinished: UnfinishedDeletion[] = []

  constructor(store: GroupStore) {
    this.#store = store
  }

  onTopicsChanged(before: TopicsView, now: TopicsView, turn: CoordinatorStep): void {
    const tombstones = new Tombstones()
    const topics = new Set(this.#store.topics())
    for (const { key } of this.#store.pending.all()) topics.add(key.topic)
    for (const topic of topics) {
      const [formerId, topicId] = [before.byName(topic)?.id, now.byName(topic)?.id]
      if (topicId === formerId) continue
      // An offset without a topic id belongs to the topic that had this name when the offset was committed.
      const isDone = this.#deleteStaleOffsets(topic, turn, tombstones, (offset) =>
        formerId === undefined ? !matchesTopicId(offset, topicId) : offset.topicId !== topicId,
      )
      if (!isDone && formerId !== undefined)
        this.#unfinished.push({ topic, topicId: formerId, atWallMs: turn.now.wallMs })
    }
    // Share groups know topics by id, so their state does no harm until `OffsetExpiry` deletes what doesn't fit here.
    for (const group of this.#store.shareGroups())
      tombstones.addDeletedShareTopics(
        group,
        before,
        (id) => now.byId(id) === undefined && before.byId(id) !== undefined,
      )
    this.#writeTombstones(turn, tombstones)
  }

  /** Deletes the next batch of stale offsets. Keeps offsets committed for a new topic of the same name. */
  continueDeletions(turn: CoordinatorStep): void {
    if (turn.now.monoMs < this.nextMonoMs) return
    const tombstones = new Tombstones()
    this.#unfinished = this.#unfinished.filter(
      ({ topic, topicId, atWallMs }) =>
        !this.#deleteStaleOffsets(topic, turn, tombstones, (offset) =>
          offset.topicId === ZERO_UUID ? offset.commitTimestamp < atWallMs : offset.topicId === topicId,
        ),
    )
    this.#writeTombstones(turn, tombstones)
  }

  /** @returns false if the tombstones did not all fit into one write */
  #deleteStaleOffsets(
    topic: string,
    turn: CoordinatorStep,
    tombstones: Tombstones,
    isStale: (offset: CommittedOffset) => boolean,
  ): boolean {
    let markedGroup: string | null = null
    for (const [key, offset] of this.#offsetsOf(topic)) {
      // A tombstone deletes the partition's pending offsets too. So write no tombstone if an open transaction has a pending
      // offset for a new topic of the same name.
      const isDeleted =
        isStale(offset) && this.#store.pending.forPartition(key).every(({ value }) => isStale(value))
      if (!isDeleted) continue
      if (key.group !== markedGroup) tombstones.markTopicDeleted(key.group, topic, turn.now.wallMs)
      markedGroup = key.group
      if (!tombstones.addOffset(key.group, topic, key.partition)) return false
    }
    return true
  }

  /** One offset for each group and partition: the committed offset, or else a pending one. */
  *#offsetsOf(topic: string): Generator<readonly [OffsetKey, CommittedOffset]> {
    const store = this.#store
    for (const group of store.groupsOfTopic(topic)) {
      for (const [partition, offset] of store.get(group)!.offsets.get(topic)!)
        yield [{ group, topic, partition }, offset]
    }
    for (const pending of store.pending.all()) {
      const { key, value } = pending
      if (key.topic !== topic || store.committedOffset(key.group, topic, key.partition) !== undefined)
        continue
      if (store.pending.forPartition(key)[0] === pending) yield [key, value]
    }
  }

  #writeTombstones(turn: CoordinatorStep, { records }: Tombstones): void {
    this.nextMonoMs = this.#unfinished.length > 0 ? turn.now.monoMs + DELETION_INTERVAL_MS : Infinity
    if (records.length > 0)
      turn.write({ records, onAppended: () => {}, onRefused: () => (this.#unfinished = []) })
  }
}
