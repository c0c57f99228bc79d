/** Sends RestorePartitions requests to the brokers, and collects their results. All functions throw `BackupError`. */
import { NO_NODE, randomUuid, type Uuid, ZERO_UUID } from '@millrace/base'
import { isAvailable, type TopicImage } from '@millrace/metadata'
import { pause } from '@millrace/partition'
import { PartitionRestoreAction, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { BackupError } from '../../core/backup-error.ts'
import type { DeletedLog } from '../../core/restore-rules.ts'
import type { BackupDependencies } from '../../store/backup-dependencies.ts'
import { callBroker } from '../../store/broker-call.ts'
import type { PartitionOutcome } from './partition-jobs.ts'

type Request = RequestOf<'RestorePartitions'>

export interface LeaderJob {
  readonly action: number
  readonly partitions: Request['partitions']
  readonly newTopicId?: Uuid
}

const POLL_MS = { first: 2, max: 250 }
const NO_FIELDS = { jobId: ZERO_UUID, topicId: ZERO_UUID, newTopicId: ZERO_UUID, oldestMs: -1 }

/** Has each partition's leader run the job. @returns the outcomes in the order of `job.partitions` */
export async function runOnLeaders(
  dependencies: BackupDependencies,
  { name: topic, id: topicId }: TopicImage,
  job: LeaderJob,
): Promise<PartitionOutcome[]> {
  const { context } = dependencies
  const request = { ...NO_FIELDS, ...job, topic, topicId, jobId: randomUuid(context.env.entropy) }
  const done = new Map<number, PartitionOutcome>()
  for (let pauseMs = POLL_MS.first; ; pauseMs = Math.min(1.5 * pauseMs, POLL_MS.max)) {
    const present = context.cluster.image.topics.byId(topicId)
    if (present === undefined) throw new BackupError(`${topic} was deleted meanwhile`)
    const open = job.partitions.filter(({ partitionIndex }) => !done.has(partitionIndex))
    const byLeader = Map.groupBy(open, ({ partitionIndex }) => present.partitions[partitionIndex]!.leader)
    const polls = [...byLeader].map(async ([leader, partitions]) => {
      const response: ResponseInputOf<'RestorePartitions'> =
        leader === NO_NODE
          ? {}
          : await callBroker(dependencies, leader, 'RestorePartitions', { ...request, partitions })
      const outcomes = new Map(response.partitions?.map((outcome) => [outcome.partitionIndex, outcome]))
      for (const { partitionIndex } of partitions) {
        const outcome = outcomes.get(partitionIndex)
        if (outcome === undefined)
          throw new BackupError(`${topic}-${partitionIndex} has no leader that serves it`)
        const { errorMessage = null, needsOperator, isDone } = outcome
        if (errorMessage !== null)
          throw new BackupError(`${topic}-${partitionIndex}: ${errorMessage}`, needsOperator)
        if (isDone) done.set(partitionIndex, outcome)
      }
    })
    await Promise.all(polls)
    if (done.size === job.partitions.length)
      return job.partitions.map(({ partitionIndex }) => done.get(partitionIndex)!)
    if (context.isDraining) throw new BackupError('the broker is stopping')
    await pause(context, pauseMs)
  }
}

/** Asks the live brokers where the logs of the deleted topics with this name ended. They forget that when they restart. */
export async function describeDeletedLogs(
  dependencies: BackupDependencies,
  topic: string,
): Promise<DeletedLog[]> {
  const brokers = [...dependencies.context.cluster.image.brokers.values()].filter(isAvailable)
  const request = { ...NO_FIELDS, action: PartitionRestoreAction.describeDeleted, topic, partitions: [] }
  const responses = await Promise.all(
    brokers.map(({ id }) => callBroker(dependencies, id, 'RestorePartitions', request)),
  )
  return responses.flatMap(({ deleted = [] }) => deleted)
}
