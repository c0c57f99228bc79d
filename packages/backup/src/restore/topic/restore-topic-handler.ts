/**
 * RestoreTopic v0. A failure that needs an operator is INVALID_REQUEST, or KAFKA_STORAGE_ERROR if it comes from object storage.
 * REQUEST_TIMED_OUT may be retried: every attempt plans anew, and does only what is left.
 */
import { mapConcurrent, ObjectStoreError, storeOfTopic } from '@millrace/base'
import type { TopicImage } from '@millrace/metadata'
import { ErrorCode, type RemoteHead, type ResponseInputOf, RestoreTopicStep } from '@millrace/protocol'
import { type CheckpointName, isLostObjectError } from '@millrace/tiering'
import { BackupError, isPermanentError } from '../../core/backup-error.ts'
import { type Checkpoint, readCheckpoint } from '../../store/checkpoint.ts'
import { pinBackup } from '../../store/pins.ts'
import { RestoreSafeguards } from '../restore-safeguards.ts'
import { readGroupBackup } from './group-backup.ts'
import { compareKeys, prependRecords, restoreConfig } from './in-place-restore.ts'
import { restoreNewTopic } from './new-topic-restore.ts'
import { listWarnings, reportPlan } from './plan-report.ts'
import {
  type InPlacePlan,
  type NewTopicPlan,
  planRestore,
  type RestoreDependencies,
  type RestorePlan,
  type RestoreRequest,
} from './restore-plan.ts'
import { readGroups } from './restored-groups.ts'
import { readBackup } from './topic-backups.ts'
import { storeRestoredOffsets } from './unfinished-restores.ts'

type Response = ResponseInputOf<'RestoreTopic'>

const CHECKS_AT_ONCE = 32

export async function handleRestoreTopic(
  dependencies: RestoreDependencies,
  request: RestoreRequest,
): Promise<Response> {
  try {
    if (dependencies.context.config.remote.bucket === null)
      throw new BackupError('The cluster has no bucket. Set remote.storage.url on all brokers.', true)
    if (request.groupId !== null) return await prepareGroup(dependencies, request, request.groupId)
    const plan = await planRestore(dependencies, request)
    if (request.step === RestoreTopicStep.plan) return await describe(dependencies, plan)
    if (request.step !== RestoreTopicStep.prepare && request.step !== RestoreTopicStep.execute)
      throw new BackupError(`The step ${request.step} is unknown.`, true)
    const safeguards = new RestoreSafeguards(dependencies)
    // A restore that changes an existing topic needs a writable bucket anyway, for its backups.
    const store = plan.live === undefined ? safeguards.storeForPin(plan.backup.name.id) : dependencies.store
    await pinSources({ ...dependencies, store }, plan)
    const undo = plan.needsUndo ? await obtainUndoBackup(dependencies, request, [plan.live!]) : null
    const undoBackupId = undo?.name.id ?? null
    if (request.step === RestoreTopicStep.prepare) return { undoBackupId }
    const response = await ('heads' in plan
      ? createTopic(dependencies, plan, undo, safeguards.warnings.length === 0)
      : changeTopic(dependencies, plan, undo))
    const { name: topic, method, backup } = plan
    dependencies.context.env.log.info(
      { topic, method, backup: backup.name.id, undoBackupId },
      'a topic was restored',
    )
    return { ...response, undoBackupId, warnings: safeguards.warnings }
  } catch (error) {
    if (!(error instanceof BackupError || error instanceof ObjectStoreError)) throw error
    const final = error instanceof BackupError ? ErrorCode.INVALID_REQUEST : ErrorCode.KAFKA_STORAGE_ERROR
    return {
      errorCode: isPermanentError(error) ? final : ErrorCode.REQUEST_TIMED_OUT,
      errorMessage: error.message,
    }
  }
}

/** The command deletes the group's topics next, so `prepare` first makes sure that the backup can replace them. */
async function prepareGroup(
  dependencies: RestoreDependencies,
  request: RestoreRequest,
  groupId: string,
): Promise<Response> {
  const { backup, topics, offsets } = await readGroupBackup(dependencies, request, groupId)
  const group = { topics: topics.map(({ name }) => name).sort(), offsets }
  const response = { backupId: backup.name.id, backupAtMs: backup.name.atMs, group }
  if (request.step === RestoreTopicStep.plan) return response
  if (request.step !== RestoreTopicStep.prepare)
    throw new BackupError(`A group has no step ${request.step}.`, true)
  await pin(dependencies, backup, 'topic')
  const heads = topics.flatMap(({ partitions }) => partitions.flatMap(({ head }) => head ?? []))
  await requireHeadObjects(dependencies, heads, 'Choose another backup.')
  const live = [...dependencies.context.cluster.image.topics.values()].filter(
    ({ name }) => storeOfTopic(groupId, name) !== null,
  )
  const undo = live.length === 0 ? null : await obtainUndoBackup(dependencies, request, live)
  return { ...response, undoBackupId: undo?.name.id ?? null }
}

async function describe(dependencies: RestoreDependencies, plan: RestorePlan): Promise<Response> {
  const warnings = await listWarnings(dependencies, plan)
  if ('heads' in plan) {
    const newest = plan.later.findLast(({ topic }) => topic.id === plan.live?.id)
    const withLive = newest === undefined ? null : await readCheckpoint(dependencies.store, newest.name)
    const { groups, stateful } = await readGroups(dependencies, plan, { withLive, isDryRun: true })
    if (plan.live !== undefined && stateful.length > 0)
      warnings.push(
        `stop the stateful groups first (${stateful.join(', ')}). One that reads ${plan.name} during its replacement stops with STATE_MISMATCH`,
      )
    return { ...reportPlan(plan, groups, []), warnings }
  }
  const keys =
    plan.method === 'rewrite' ? await compareKeys(dependencies, plan, { isDryRun: true, undo: null }) : []
  return { ...reportPlan(plan, [], keys), warnings }
}

async function createTopic(
  dependencies: RestoreDependencies,
  plan: NewTopicPlan,
  undo: Checkpoint | null,
  isPinned: boolean,
): Promise<Response> {
  const { groups } = await readGroups(dependencies, plan, { withLive: undo, isDryRun: false })
  await requireObjects(dependencies, plan)
  // A full bucket takes no pin. Objects are deleted only a while after their backup, so look for it just before the commit.
  if (!isPinned) await readBackup(dependencies, plan.backup.name.id)
  await restoreNewTopic(dependencies, plan, groups, () => pinSources(dependencies, plan))
  const created = dependencies.context.cluster.image.topics.byName(plan.name)
  if (created !== undefined) await storeRestoredOffsets(dependencies, created.id)
  return reportPlan(plan, groups, [])
}

async function changeTopic(
  dependencies: RestoreDependencies,
  first: InPlacePlan,
  undo: Checkpoint | null,
): Promise<Response> {
  await storeRestoredOffsets(dependencies, first.live.id)
  await restoreConfig(dependencies, first)
  if (first.method === 'none') return reportPlan(first, [], [])
  // A backup makes the leaders mark their heads as tiered.
  if (first.method === 'prepend') await dependencies.backUp()
  // The wrong retention may have deleted more records until it was changed.
  const request = { ...first.request, backupId: first.backup.name.id, newerWrites: first.newerWrites }
  const plan = await planRestore(dependencies, request)
  if ('heads' in plan || plan.live.id !== first.live.id)
    throw new BackupError(`${first.name} was deleted meanwhile`)
  await pinSources(dependencies, plan)
  await requireObjects(dependencies, plan)
  if (plan.method === 'prepend') await prependRecords(dependencies, plan)
  const keys =
    plan.method === 'rewrite' ? await compareKeys(dependencies, plan, { isDryRun: false, undo }) : []
  return reportPlan({ ...plan, changes: first.changes }, [], keys)
}

/** A missing object would keep the topic offline, or stall its consumers. A copy under another name may take that risk. */
async function requireObjects(dependencies: RestoreDependencies, plan: RestorePlan): Promise<void> {
  if (plan.name !== plan.source.name) return
  const heads = 'heads' in plan ? plan.heads : plan.ranges.flat().map((range) => range.head)
  await requireHeadObjects(dependencies, heads, 'Choose another backup, or restore what is left with --as.')
}

async function requireHeadObjects(
  { remote: { catalog } }: RestoreDependencies,
  heads: readonly RemoteHead[],
  remedy: string,
): Promise<void> {
  try {
    for (const head of heads) {
      const objects = await Array.fromAsync(catalog.listRequiredObjects(head))
      await mapConcurrent(objects, CHECKS_AT_ONCE, ({ key, sizeBytes }) =>
        catalog.requireObject(key, sizeBytes),
      )
    }
  } catch (error) {
    if (!isLostObjectError(error)) throw error
    throw new BackupError(`${error.message}. ${remedy}`, true)
  }
}

async function pinSources(dependencies: RestoreDependencies, plan: RestorePlan): Promise<void> {
  const names: CheckpointName[] =
    'heads' in plan ? [plan.backup.name] : plan.ranges.flat().map(({ name }) => name)
  for (const name of new Map(names.map((one) => [one.id, one])).values())
    await pin(
      dependencies,
      name.id === plan.backup.name.id ? plan.backup : await readCheckpoint(dependencies.store, name),
      'topic',
    )
}

/** The backup stays until a user unpins it, because nobody knows how long it takes to notice a wrong restore. */
async function obtainUndoBackup(
  dependencies: RestoreDependencies,
  request: RestoreRequest,
  topics: readonly TopicImage[],
): Promise<Checkpoint> {
  const findMissing = ({ image, stale = [] }: Checkpoint): TopicImage | undefined =>
    topics.find(
      ({ id, name }) => image.topics.byId(id) === undefined || stale.some(({ topic }) => topic === name),
    )
  const earlier = request.undoBackupId === null ? null : await readBackup(dependencies, request.undoBackupId)
  if (earlier !== null && findMissing(earlier) === undefined) return earlier
  const backup = await readBackup(dependencies, await dependencies.backUp())
  const missing = findMissing(backup)
  if (missing !== undefined)
    throw new BackupError(`${missing.name} could not be backed up first: see \`millrace backup status\``)
  await pin(dependencies, backup, 'user')
  return backup
}

async function pin(
  { context, store }: RestoreDependencies,
  backup: Checkpoint,
  reason: 'topic' | 'user',
): Promise<void> {
  const { env, cluster } = context
  const ownerId = cluster.image.remoteStore!.storeId
  await pinBackup(store, backup, { ownerId, reason, atMs: env.clock.wallMs() }, env.entropy)
}
