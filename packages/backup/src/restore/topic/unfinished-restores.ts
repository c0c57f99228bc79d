/**
 * Finishes the restores that are listed in the metadata: it has the coordinators store the restored offsets, and lifts fences. The
 * broker that runs a restore does so at once. If that broker has crashed, the others do so after a while.
 */
import { mapConcurrent, messageOf, NO_NODE, type Uuid, ZERO_UUID } from '@millrace/base'
import { GROUPS_TOPIC } from '@millrace/metadata'
import { pause } from '@millrace/partition'
import {
  coordinatorPartitionFor,
  ErrorCode,
  errorInfo,
  type RemoteStore,
  withDefaults,
} from '@millrace/protocol'
import { BackupError } from '../../core/backup-error.ts'
import type { BackupDependencies } from '../../store/backup-dependencies.ts'

type Restore = RemoteStore['topicRestores'][number]

/** Well below the producers' default `delivery.timeout.ms`, so that a forgotten fence fails no write. */
const ABANDONED_AFTER_MS = 15_000
const REQUEST_MS = 5000
const COMMITS_AT_ONCE = 8

export class UnfinishedRestores {
  readonly #dependencies: BackupDependencies
  #isWatching = false

  constructor(dependencies: BackupDependencies) {
    this.#dependencies = dependencies
  }

  onImage(): void {
    if (this.#isWatching || this.#dependencies.context.start.shard !== 0 || this.#restores.length === 0)
      return
    this.#isWatching = true
    void this.#watch()
  }

  get #restores(): readonly Restore[] {
    return this.#dependencies.context.cluster.image.remoteStore?.topicRestores ?? []
  }

  async #watch(): Promise<void> {
    const { context } = this.#dependencies
    while (this.#restores.length > 0 && !context.isDraining) {
      const seen = this.#restores
      await pause(context, ABANDONED_AFTER_MS)
      for (const { name, topicId, fencedId } of seen) {
        try {
          if (fencedId === ZERO_UUID) await storeRestoredOffsets(this.#dependencies, topicId)
          else
            await removeRestore(
              this.#dependencies,
              (one) => one.topicId === topicId && one.fencedId === fencedId,
            )
        } catch (error) {
          if (!(error instanceof BackupError)) throw error
          context.env.log.warn(
            { topic: name, reason: error.message },
            "a topic's restore could not be finished yet",
          )
        }
      }
    }
    this.#isWatching = false
  }
}

/** Does nothing if the offsets are already stored. @throws BackupError */
export async function storeRestoredOffsets(dependencies: BackupDependencies, topicId: Uuid): Promise<void> {
  const { remoteStore, topics } = dependencies.context.cluster.image
  const isOwn = (one: Restore): boolean => one.topicId === topicId && one.fencedId === ZERO_UUID
  const groups =
    topics.byId(topicId) === undefined ? [] : (remoteStore?.topicRestores.find(isOwn)?.groups ?? [])
  const stored = new Set<string>()
  const failures: BackupError[] = []
  await mapConcurrent(groups, COMMITS_AT_ONCE, async (group) => {
    try {
      await storeGroupOffsets(dependencies, topicId, group)
      stored.add(group.groupId)
    } catch (error) {
      if (!(error instanceof BackupError)) throw error
      failures.push(error)
    }
  })
  if (failures.length === 0) return removeRestore(dependencies, isOwn)
  // Drop the groups that are done, or each retry would move them back again.
  const withoutStored = (one: Restore): Restore =>
    isOwn(one) ? { ...one, groups: one.groups.filter(({ groupId }) => !stored.has(groupId)) } : one
  if (stored.size > 0)
    await dependencies.state.changeStore((store) => ({
      ...store!,
      topicRestores: store!.topicRestores.map(withoutStored),
    }))
  throw failures[0]!
}

/** @throws BackupError */
export function removeRestore(
  { state }: BackupDependencies,
  isRemoved: (restore: Restore) => boolean,
): Promise<void> {
  return state.changeStore((store) =>
    store?.topicRestores.some(isRemoved) === true
      ? { ...store, topicRestores: store.topicRestores.filter((one) => !isRemoved(one)) }
      : null,
  )
}

async function storeGroupOffsets(
  { context, brokers }: BackupDependencies,
  topicId: Uuid,
  { groupId, offsets }: Restore['groups'][number],
): Promise<void> {
  const partitions = context.cluster.image.topics.byName(GROUPS_TOPIC)?.partitions
  const coordinator = partitions?.[coordinatorPartitionFor(groupId, partitions.length)]?.leader ?? NO_NODE
  const fail = (reason: string): never => {
    throw new BackupError(`the offsets of group ${groupId} are not stored yet: ${reason}`)
  }
  if (coordinator === NO_NODE) fail('it has no coordinator')
  const asked = offsets.map(({ partition, offset }) => ({
    partitionIndex: partition,
    committedOffset: offset,
    committedMetadata: null,
  }))
  const request = withDefaults('OffsetCommit', {
    groupId,
    isRestore: true,
    topics: [{ topicId, partitions: asked }],
  })
  const response = await brokers
    .send(coordinator, 'OffsetCommit', request, REQUEST_MS)
    .catch((error: unknown) => fail(messageOf(error)))
  for (const { errorCode } of response.topics[0]?.partitions ?? [])
    if (errorCode !== ErrorCode.NONE) fail(errorInfo(errorCode).name)
}
