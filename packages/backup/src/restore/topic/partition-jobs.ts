/**
 * RestorePartitions v0: one shard's part in the restore of a topic. A request never waits for its work, because it shares its
 * connection with transaction markers.
 *
 * Owns: the running jobs, and the end offsets of recently deleted partitions. Invariant: a job that is not polled any more stops.
 */
import { ObjectStoreError, Semaphore, type Uuid } from '@millrace/base'
import { type Deadline, Partition, pause, type RemoteDependencies } from '@millrace/partition'
import { PartitionRestoreAction as Action, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import type { BackupContext } from '../../backup-host.ts'
import { BackupError, isPermanentError } from '../../core/backup-error.ts'
import type { DeletedLog } from '../../core/restore-rules.ts'
import { rewriteKeys } from './key-rewrite.ts'
import { copyLog } from './log-copy.ts'

type Request = RequestOf<'RestorePartitions'>
type Response = ResponseInputOf<'RestorePartitions'>
export type PartitionOutcome = NonNullable<Response['partitions']>[number]

interface Job {
  outcome: PartitionOutcome
  expiry: Deadline | null
}

const EXPIRY_MS = 15_000
const DELETED_LOGS_MAX = 10_000
/** How long a fenced partition waits for its open transactions and its followers. */
const SETTLE_MS = 1000
const SETTLE_POLL_MS = 5
const COPIES_MAX = 2

export class PartitionJobs {
  readonly #context: BackupContext
  readonly #remote: RemoteDependencies
  readonly #jobs = new Map<string, Job>()
  readonly #copies = new Semaphore(COPIES_MAX)
  /** One at a time, because a rewrite holds many keys in memory. */
  readonly #rewrites = new Semaphore(1)
  /** The oldest comes first. */
  #deleted: (DeletedLog & { readonly topic: string })[] = []

  constructor(context: BackupContext, remote: RemoteDependencies) {
    this.#context = context
    this.#remote = remote
  }

  /** Call it while the topics' partitions are still open. */
  onTopicsDeleted(topicIds: Iterable<Uuid>): void {
    const { topics, cluster, config } = this.#context
    if (cluster.image.remoteStore === null) return
    for (const topicId of topicIds) {
      for (const slot of topics.byId(topicId)?.slots ?? []) {
        if (!(slot instanceof Partition)) continue
        const { topic, index: partitionIndex, image, log } = slot
        const wasLeader = slot.isLed && image.leader === config.nodeId
        const { leaderEpoch } = image
        this.#deleted.push({
          topic,
          topicId,
          partitionIndex,
          leaderEpoch,
          wasLeader,
          endOffset: log.logEndOffset,
        })
      }
    }
    if (this.#deleted.length > DELETED_LOGS_MAX) this.#deleted = this.#deleted.slice(-DELETED_LOGS_MAX)
  }

  handle(request: Request): Response {
    if (request.action === Action.describeDeleted)
      return { deleted: this.#deleted.flatMap(({ topic, ...log }) => (topic === request.topic ? [log] : [])) }
    const slots = this.#context.topics.byId(request.topicId)?.slots
    const partitions = request.partitions.flatMap((asked): PartitionOutcome[] => {
      const { partitionIndex } = asked
      const partition = slots?.[partitionIndex]
      if (!(partition instanceof Partition) || !partition.isLed) return []
      if (request.action !== Action.describe) return [this.#poll(request, asked, partition)]
      return [
        {
          partitionIndex,
          isDone: true,
          startOffset: partition.logStartOffset,
          endOffset: partition.highWatermark,
        },
      ]
    })
    return { partitions }
  }

  /** Starts the job if it is new. */
  #poll(request: Request, asked: Request['partitions'][number], partition: Partition): PartitionOutcome {
    const { deadlines } = this.#context
    const { partitionIndex } = asked
    const key = `${request.jobId}/${partitionIndex}`
    const job = this.#jobs.get(key) ?? { outcome: { partitionIndex, isDone: false }, expiry: null }
    const isNew = job.expiry === null
    if (job.expiry !== null) deadlines.cancel(job.expiry)
    job.expiry = deadlines.after(EXPIRY_MS, () => this.#jobs.delete(key))
    this.#jobs.set(key, job)
    if (!isNew) return job.outcome
    const { leaderEpoch } = partition
    const check = (): void => {
      const isWanted = this.#jobs.get(key) === job && !this.#context.isDraining
      if (!isWanted || !partition.isLed || partition.leaderEpoch !== leaderEpoch)
        throw new BackupError('the leader has changed')
    }
    void this.#run(request, asked, partition, check)
      .catch((error: unknown) => {
        if (!(error instanceof BackupError || error instanceof ObjectStoreError)) throw error
        return { errorMessage: error.message, needsOperator: isPermanentError(error) }
      })
      .then((fields) => (job.outcome = { ...fields, partitionIndex, isDone: true }))
    return job.outcome
  }

  async #run(
    { action, newTopicId }: Request,
    { offset, heads }: Request['partitions'][number],
    partition: Partition,
    check: () => void,
  ): Promise<Partial<PartitionOutcome>> {
    const common = { context: this.#context, remote: this.#remote, partition, check }
    if (action === Action.countKeys || action === Action.rewriteKeys) {
      const isDryRun = action === Action.countKeys
      if (!isDryRun)
        await this.#await(() => partition.lastStableOffset >= offset, check, 'the log has not caught up')
      const { catalog } = this.#remote
      return this.#rewrites.run(() => rewriteKeys({ ...common, catalog, heads, keptFrom: offset, isDryRun }))
    }
    const [base] = heads
    if ((action !== Action.copy && action !== Action.copyFenced) || base === undefined)
      throw new BackupError(`The action ${action} is unknown.`, true)
    if (action === Action.copyFenced) {
      const isFenced = (): boolean =>
        this.#remote
          .store()
          ?.topicRestores.some((one) => one.topicId === newTopicId && one.fencedId === partition.topicId) ===
        true
      await this.#await(isFenced, check, 'the leader lags behind the metadata')
      const isSettled = (): boolean => partition.lastStableOffset === partition.log.logEndOffset
      await this.#await(
        isSettled,
        check,
        'a transaction is open, or too few replicas are in sync. Pause its producers, or restore with --as',
      )
    }
    return { head: await this.#copies.run(() => copyLog({ ...common, base, shift: offset })) }
  }

  async #await(isSo: () => boolean, check: () => void, problem: string): Promise<void> {
    for (let waitedMs = 0; !isSo(); waitedMs += SETTLE_POLL_MS) {
      if (waitedMs >= SETTLE_MS) throw new BackupError(problem)
      await pause(this.#context, SETTLE_POLL_MS)
      check()
    }
  }
}
