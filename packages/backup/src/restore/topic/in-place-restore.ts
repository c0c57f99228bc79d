/**
 * Restores a topic that still exists. It keeps its id and its offsets, and accepts writes throughout, so its clients notice nothing
 * but the records. The config comes first, or a wrong retention would delete the restored records again.
 */
import { type LeaderEpoch, mapConcurrent, type Offset, ZERO_UUID } from '@millrace/base'
import { PartitionRestoreAction, type RemoteHead, type RequestOf } from '@millrace/protocol'
import { BackupError } from '../../core/backup-error.ts'
import { headOf } from '../../core/restore-rules.ts'
import type { Checkpoint } from '../../store/checkpoint.ts'
import { prependToRemoteLog } from '../splice.ts'
import { runOnLeaders } from './leader-calls.ts'
import type { PartitionOutcome } from './partition-jobs.ts'
import type { InPlacePlan, RestoreDependencies } from './restore-plan.ts'

type TopicChange = Partial<NonNullable<RequestOf<'AlterRemoteState'>['topic']>>

const SPLICES_AT_ONCE = 2
/** The leader may upload while a splice is written, which makes the splice void. */
const SPLICE_TRIES_MAX = 10

/** @throws BackupError */
export async function restoreConfig(dependencies: RestoreDependencies, plan: InPlacePlan): Promise<void> {
  const configs = plan.changes.map(({ name, after: value }) => ({ name, value }))
  if (configs.length > 0) await changeTopic(dependencies, plan, { configs }, () => true)
}

/** Puts the deleted records in front of the tiered topic's remote logs. @throws BackupError, ObjectStoreError */
export async function prependRecords(dependencies: RestoreDependencies, plan: InPlacePlan): Promise<void> {
  const wanted = [...plan.ranges.entries()].filter(([, ranges]) => ranges.length > 0)
  await mapConcurrent(wanted, SPLICES_AT_ONCE, async ([partition, ranges]) => {
    const earlier = ranges.map(({ head }) => head)
    for (let tries = 1; !(await tryPrepend(dependencies, plan, partition, earlier)); tries++)
      if (tries === SPLICE_TRIES_MAX) throw new BackupError(`${plan.name}-${partition} changes too often`)
  })
}

/**
 * Counts the keys that differ from the backup, and corrects them unless it is a dry run.
 * @param undo the backup from just before the restore. Writes that it lacks are kept, because they could not be undone.
 */
export function compareKeys(
  dependencies: RestoreDependencies,
  { live, ranges, newerWrites }: InPlacePlan,
  { isDryRun, undo }: { readonly isDryRun: boolean; readonly undo: Checkpoint | null },
): Promise<PartitionOutcome[]> {
  const undone = undo?.image.topics.byId(live.id)
  const partitions = ranges.map((ofPartition, partitionIndex) => {
    const revertedEnd =
      undone === undefined ? Number.MAX_SAFE_INTEGER : headOf(undone, partitionIndex).endOffset
    const offset = (newerWrites === 'revert' ? revertedEnd : 0) as Offset
    return { partitionIndex, offset, heads: ofPartition.map(({ head }) => head) }
  })
  const action = isDryRun ? PartitionRestoreAction.countKeys : PartitionRestoreAction.rewriteKeys
  return runOnLeaders(dependencies, live, { action, partitions })
}

/** @returns false if the head has changed meanwhile */
async function tryPrepend(
  dependencies: RestoreDependencies,
  plan: InPlacePlan,
  partition: number,
  earlier: readonly RemoteHead[],
): Promise<boolean> {
  const { context, remote } = dependencies
  const topicId = plan.live.id
  const currentHead = (): RemoteHead | undefined =>
    context.cluster.image.topics.byId(topicId)?.partitions[partition]?.head
  const live = currentHead()
  if (live?.isTiered !== true) throw new BackupError(`${plan.name}-${partition} is not tiered yet`)
  if (live.startOffset <= earlier[0]!.startOffset) return true
  const { catalog, clock, entropy } = remote
  const logKey = { storeId: remote.store()!.storeId, topicId, partition, number: live.number + 1 }
  const target = { catalog, clock, entropy, logKey, objectBytes: remote.config.objectBytes }
  const head = {
    ...(await prependToRemoteLog(target, earlier, live)),
    restoredAtMs: Math.floor(clock.wallMs()),
  }
  const isPending = (): boolean =>
    currentHead()?.number === live.number && currentHead()?.endOffset === live.endOffset
  await changeTopic(dependencies, plan, { partitions: [{ partitionIndex: partition, head }] }, isPending)
  return (
    (currentHead()?.startOffset ?? Infinity) < live.startOffset ||
    currentHead()?.manifestKey === head.manifestKey
  )
}

function changeTopic(
  { context, state }: RestoreDependencies,
  { name, live }: InPlacePlan,
  change: TopicChange,
  isPending: () => boolean,
): Promise<void> {
  const unused = {
    replacedId: ZERO_UUID,
    replacedPartitions: 0,
    replicationFactor: 0,
    leaderEpoch: 0 as LeaderEpoch,
  }
  const topic = { name, topicId: live.id, isNew: false, configs: [], partitions: [], ...unused, ...change }
  return state.changeStore(
    (store) => {
      if (context.cluster.image.topics.byId(live.id) === undefined)
        throw new BackupError(`${name} was deleted meanwhile`)
      return isPending() ? store : null
    },
    { topic },
  )
}
