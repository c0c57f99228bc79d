/**
 * Restores a topic under a new id. One change of the metadata creates it, deletes the topic that had its name, and gives the
 * coordinators the groups' offsets. So a crash leaves either all of that or none.
 *
 * The records of a replaced topic are copied behind the restored ones. Most are copied while it still accepts writes. For the
 * rest it is *fenced*: its leaders reject writes with a retriable error. The controller replaces it only while that fence stands.
 */
import { type LeaderEpoch, randomUuid, type Uuid, ZERO_UUID } from '@millrace/base'
import { restoredReplicationFactor, type TopicImage } from '@millrace/metadata'
import { PartitionRestoreAction, type RemoteHead } from '@millrace/protocol'
import { BackupError } from '../../core/backup-error.ts'
import { type RestoredGroups, retagGroups } from '../../core/restore-rules.ts'
import { runOnLeaders } from './leader-calls.ts'
import type { NewTopicPlan, RestoreDependencies } from './restore-plan.ts'
import { removeRestore } from './unfinished-restores.ts'

/** @param renewPin pins the backup again, because a pin lapses if its restore takes long. @throws BackupError, ObjectStoreError */
export async function restoreNewTopic(
  dependencies: RestoreDependencies,
  plan: NewTopicPlan,
  groups: RestoredGroups,
  renewPin: () => Promise<void>,
): Promise<void> {
  const { context, state } = dependencies
  const { name, live } = plan
  const topicId = randomUuid(context.env.entropy)
  if (live === undefined) return commit(dependencies, plan, { topicId, heads: plan.heads, groups })
  // The second round copies what was written during the first, which may have been long.
  let heads = await copyLogs(dependencies, live, plan.heads, null)
  await renewPin()
  heads = await copyLogs(dependencies, live, heads, null)
  try {
    await state.changeStore((store) => {
      // This lifts the fence of another restore, which then can't commit.
      const others = store!.topicRestores.filter((one) => one.name !== name)
      const fence = { name, topicId, fencedId: live.id, removesMembers: false, groups: [] }
      if (context.cluster.image.topics.byName(name)?.id !== live.id) throw topicChangedError(name)
      return { ...store!, topicRestores: [...others, fence] }
    })
    heads = await copyLogs(dependencies, live, heads, topicId)
    await commit(dependencies, plan, { topicId, heads, groups })
  } finally {
    await removeRestore(dependencies, (one) => one.topicId === topicId && one.fencedId !== ZERO_UUID)
  }
}

async function copyLogs(
  dependencies: RestoreDependencies,
  live: TopicImage,
  heads: readonly RemoteHead[],
  fencedFor: Uuid | null,
): Promise<RemoteHead[]> {
  const partitions = live.partitions.map((_, partitionIndex) => {
    const head = heads[partitionIndex]!
    return { partitionIndex, offset: head.origin!.nextOffset, heads: [head] }
  })
  const action = fencedFor === null ? PartitionRestoreAction.copy : PartitionRestoreAction.copyFenced
  const outcomes = await runOnLeaders(dependencies, live, {
    action,
    partitions,
    newTopicId: fencedFor ?? ZERO_UUID,
  })
  return heads.map((head, partition) => (outcomes[partition]?.head as RemoteHead | undefined) ?? head)
}

function commit(
  { context, state }: RestoreDependencies,
  { name, backup, source, later, live, entries }: NewTopicPlan,
  { topicId, heads, groups }: { topicId: Uuid; heads: readonly RemoteHead[]; groups: RestoredGroups },
): Promise<void> {
  const earlier = [source, ...later.map(({ topic }) => topic), ...(live === undefined ? [] : [live])]
  const epochs = earlier.flatMap(({ partitions }) => partitions.map(({ leaderEpoch }) => leaderEpoch))
  const restoredAtMs = Math.floor(context.env.clock.wallMs())
  const topic = {
    ...{ name, topicId, isNew: true },
    replacedId: live?.id ?? ZERO_UUID,
    replicationFactor: restoredReplicationFactor(backup.image, source),
    leaderEpoch: epochs.reduce((max, epoch) => Math.max(max, epoch), 0) as LeaderEpoch,
    configs: [...entries].map(([key, value]) => ({ name: key, value })),
    partitions: heads.map((head, partitionIndex) => ({ partitionIndex, head: { ...head, restoredAtMs } })),
    replacedPartitions: live?.partitions.length ?? 0,
  }
  const restore = {
    name,
    topicId,
    fencedId: ZERO_UUID,
    removesMembers: name === source.name,
    groups: retagGroups(groups, live === undefined ? [source.id] : [source.id, live.id], topicId),
  }
  return state.changeStore(
    (store) => {
      const present = context.cluster.image.topics.byName(name)
      if (present?.id === topicId) return null
      const isFenced = store!.topicRestores.some((one) => one.topicId === topicId)
      const isSame = present?.id === live?.id && present?.partitions.length === live?.partitions.length
      if (!isSame || (live !== undefined && !isFenced)) throw topicChangedError(name)
      return {
        ...store!,
        topicRestores: [...store!.topicRestores.filter((one) => one.name !== name), restore],
      }
    },
    { topic },
  )
}

function topicChangedError(name: string): BackupError {
  return new BackupError(`${name} has changed during its restore`)
}
