/**
 * Produce v3–13: one record batch v2 per partition, appended in the order of arrival (KIP-98).
 *
 * - acks 0: no response; an error closes the connection, as Kafka does. acks 1: answered after the write. acks −1:
 *   after every in-sync replica has it, which under the flush policy `commit` means flushed.
 * - Batches with a producer id are stored once and in order, however often they are resent (`Log.checkProducers`).
 * - A transaction's first batch in a partition waits for the coordinator (`produce-verification.ts`).
 * - From version 13 on topics are named by id; an unknown one is UNKNOWN_TOPIC_ID.
 * - A follower that can be elected holds batches for a moment instead of rejecting them. The client may have learned of
 *   this follower's election before the follower itself has.
 */
import { NO_OFFSET, targetOfScheduleTopic } from '@millrace/base'
import type { Clock, Uuid } from '@millrace/base'
import { validateTopicName, isInternalTopic } from '@millrace/metadata'
import { produceCloseCause, type RequestContext, type Requester } from '@millrace/net'
import { ErrorCode, DeferredResponse, NO_RESPONSE } from '@millrace/protocol'
import type { Handler, NoResponse, RequestOf, ResponseInputOf } from '@millrace/protocol'
import { batchSizeAt, CompressionType, RECORD_BATCH_HEADER_BYTES, RecordBatchView } from '@millrace/record'
import { Append, ResumedProducers } from '@millrace/partition'
import type { BatchSender, Deadlines, Partition, RequiredAcks } from '@millrace/partition'
import { clientWorkarounds } from '../client-workarounds.ts'
import type { TransactionVerifier } from '../transactions/transaction-verifier.ts'
import { localPartitionOrError } from '../view/topic-table.ts'
import type { ClusterView } from '../view/cluster-view.ts'
import type { TopicEntry, TopicTable } from '../view/topic-table.ts'
import { LeaderHints } from '../fetch/leader-hints.ts'
import { requiresSequenceZero, verifyBatch } from './produce-verification.ts'
import { ownerHeaderOf } from './schedule-owners.ts'

type ProduceResponse = ResponseInputOf<'Produce'>
type PartitionResponse = ProduceResponse['responses'][number]['partitionResponses'][number]

interface ProduceDependencies {
  readonly clock: Clock
  readonly topics: TopicTable
  readonly cluster: ClusterView
  readonly deadlines: Deadlines
  readonly verifier: Pick<TransactionVerifier, 'verify'>
}

export function produceHandler({
  clock,
  topics,
  cluster,
  deadlines,
  verifier,
}: ProduceDependencies): Handler<'Produce', RequestContext> {
  const view = new RecordBatchView(Buffer.alloc(0))
  const resumed = new ResumedProducers(clock)

  /** Describes the transaction of the batch at which `view` is positioned, with a callback that verifies it. */
  const claimedTransaction = (
    transactionalId: string,
    { topic, index }: Partition,
    apiVersion: number,
  ): Append['transaction'] => {
    const { producerId, producerEpoch } = view
    const batch = { transactionalId, producerId, producerEpoch, topic, partition: index }
    return { producerId, producerEpoch, verify: () => verifyBatch(verifier, batch, apiVersion) }
  }

  return (request, context) => {
    const { acks, transactionalId } = request
    const { apiVersion } = context.requester
    if (acks !== -1 && acks !== 0 && acks !== 1)
      return errorForAllPartitions(request, ErrorCode.INVALID_REQUIRED_ACKS)
    const produce = new ProduceProgress(acks, cluster, context.requester)
    const sender = senderOf(context.requester)
    for (const { name, topicId, partitionData } of request.topicData) {
      const topic = topics.find(name, topicId)
      const topicError = topicErrorOf(topic, name, apiVersion)
      const mayExist = topic !== undefined || validateTopicName(name) === null
      const hasSchedules = topic !== undefined && targetOfScheduleTopic(topic.name) !== null
      const owner = hasSchedules ? ownerHeaderOf(context.requester, cluster.image.clusterId) : null
      produce.beginTopic(name, topicId)
      for (const { index, records } of partitionData) {
        const partition = topicError ?? localPartitionOrError(topic, index)
        const append = produce.beginPartition(index, typeof partition === 'number' ? null : partition)
        const problem = checkBatchHeader(view, records, apiVersion, transactionalId)
        if (problem === null && mayExist && mayResumeSequence(view, apiVersion))
          append.sequence = resumed.onArrival(topic?.name ?? name, index, view, sender)
        if (typeof partition === 'number') {
          append.fail(partition, null)
          continue
        }
        if (problem !== null) {
          append.fail(problem.errorCode, problem.message)
          continue
        }
        if (transactionalId !== null && view.isTransactional)
          append.transaction = claimedTransaction(transactionalId, partition, apiVersion)
        append.scheduleOwner = owner
        partition.append(trimToFirstBatch(view, records!), append)
      }
    }
    return produceResponse(produce, request, context, deadlines)
  }
}

function senderOf(requester: Requester): BatchSender {
  const mayPipeline = !clientWorkarounds.assumeOneRequestInFlight.appliesTo(requester)
  return { principal: requester.principal, remote: requester.remote, mayPipeline }
}

function mayResumeSequence(batch: RecordBatchView, apiVersion: number): boolean {
  return batch.producerId >= 0 && !(batch.isTransactional && requiresSequenceZero(apiVersion))
}

/** The error for all partitions of a topic; null if each partition must be looked up separately. */
function topicErrorOf(topic: TopicEntry | undefined, name: string, apiVersion: number): number | null {
  // Native clients send the topic name as well as the id, so they get UNKNOWN_TOPIC_OR_PARTITION instead.
  if (topic === undefined) return apiVersion >= 13 && name === '' ? ErrorCode.UNKNOWN_TOPIC_ID : null
  // Only coordinators write to internal topics.
  return isInternalTopic(topic.name) ? ErrorCode.INVALID_TOPIC_EXCEPTION : null
}

function produceResponse(
  produce: ProduceProgress,
  request: RequestOf<'Produce'>,
  context: RequestContext,
  deadlines: Deadlines,
): ProduceResponse | NoResponse | DeferredResponse<ProduceResponse | NoResponse> {
  const deferred = new DeferredResponse<ProduceResponse | NoResponse>()
  if (request.acks === 0) {
    // No response is sent, but the request counts against its connection's in-flight limit until it is stored.
    produce.whenSettled(() => {
      if (produce.failed) {
        produce.recordFailureMetrics()
        context.connection?.close(
          'a produce request with acks=0 failed',
          produceCloseCause(produce.errorCodes),
        )
      }
      deferred.complete(NO_RESPONSE)
    })
    return deferred
  }
  if (produce.settled) return produce.buildResponse()
  const deadline = request.acks === -1 ? deadlines.after(request.timeoutMs, () => produce.expire()) : null
  produce.whenSettled(() => {
    if (deadline !== null) deadlines.cancel(deadline)
    deferred.complete(produce.buildResponse())
  })
  return deferred
}

/** One produce request in progress: its partitions' appends, in the request's order. */
class ProduceProgress {
  readonly #acks: RequiredAcks
  readonly #cluster: ClusterView
  readonly #requester: Requester
  readonly #topics: {
    readonly name: string
    readonly topicId: Uuid
    readonly partitions: PartitionProgress[]
  }[] = []
  readonly #onAppendSettled = (append: Append): void => {
    if (append.errorCode !== ErrorCode.NONE) this.failed = true
    if (--this.#unsettled === 0) this.#onSettled?.()
  }
  #unsettled = 0
  #onSettled: (() => void) | null = null
  failed = false

  constructor(acks: RequiredAcks, cluster: ClusterView, requester: Requester) {
    this.#acks = acks
    this.#cluster = cluster
    this.#requester = requester
  }

  get settled(): boolean {
    return this.#unsettled === 0
  }

  get errorCodes(): number[] {
    return this.#topics.flatMap(({ partitions }) => partitions.map(({ append }) => append.errorCode))
  }

  beginTopic(name: string, topicId: Uuid): void {
    this.#topics.push({ name, topicId, partitions: [] })
  }

  beginPartition(index: number, partition: Partition | null): Append {
    const append = new Append(this.#acks, this.#onAppendSettled, this.#requester)
    this.#unsettled++
    this.#topics.at(-1)!.partitions.push({ index, partition, append })
    return append
  }

  /** Runs `callback` once every append is settled, which may be immediately. */
  whenSettled(callback: () => void): void {
    if (this.settled) callback()
    else this.#onSettled = callback
  }

  /** Fails all pending appends with REQUEST_TIMED_OUT. Their batches may still end up in the log. */
  expire(): void {
    for (const { partitions } of this.#topics) {
      for (const { append } of partitions) append.fail(ErrorCode.REQUEST_TIMED_OUT, null)
    }
  }

  recordFailureMetrics(): void {
    for (const { partitions } of this.#topics) {
      for (const { partition, append } of partitions)
        if (partition !== null && append.errorCode !== ErrorCode.NONE) partition.traffic.failedAppends++
    }
  }

  buildResponse(): ProduceResponse {
    if (this.failed) this.recordFailureMetrics()
    const hints = this.failed ? new LeaderHints(this.#cluster, this.#requester.listener) : null
    const responses = this.#topics.map(({ name, topicId, partitions }) => ({
      name,
      topicId,
      partitionResponses: partitions.map((partition) => {
        const response = partitionResponse(partition)
        if (hints === null) return response
        return { ...response, ...hints.hintFor(response.errorCode, name, topicId, response.index) }
      }),
    }))
    return hints === null ? { responses } : { responses, nodeEndpoints: hints.endpoints }
  }
}

interface PartitionProgress {
  readonly index: number
  readonly partition: Partition | null
  readonly append: Append
}

function partitionResponse({ index, partition, append }: PartitionProgress): PartitionResponse {
  const { errorCode, baseOffset, logAppendTimeMs, errorMessage, refusedRecords } = append
  return {
    index,
    errorCode,
    baseOffset,
    logAppendTimeMs,
    logStartOffset:
      errorCode === ErrorCode.NONE || append.includesLogStart ? partition?.logStartOffset : undefined,
    recordErrors: refusedRecords.map(({ batchIndex, message }) => ({
      batchIndex,
      batchIndexErrorMessage: message,
    })),
    errorMessage,
  }
}

function errorForAllPartitions(request: RequestOf<'Produce'>, errorCode: number): ProduceResponse {
  return {
    responses: request.topicData.map(({ name, topicId, partitionData }) => ({
      name,
      topicId,
      partitionResponses: partitionData.map(({ index }) => ({ index, errorCode, baseOffset: NO_OFFSET })),
    })),
  }
}

interface BatchRejection {
  readonly errorCode: number
  readonly message: string
}

/** Checks that `records` is one batch, of a kind that this request may carry. The batch's content is validated later. */
function checkBatchHeader(
  view: RecordBatchView,
  records: Buffer | null,
  apiVersion: number,
  transactionalId: string | null,
): BatchRejection | null {
  if (records === null || records.length < RECORD_BATCH_HEADER_BYTES) return NOT_ONE_BATCH
  const size = view.at(records, 0).sizeInBytes
  // A size that is too small for any batch passes here. The validation later reports it as corrupt.
  if (size > records.length || (size >= RECORD_BATCH_HEADER_BYTES && hasBatchAt(records, size)))
    return NOT_ONE_BATCH
  if (apiVersion < 7 && view.compression === CompressionType.zstd) return ZSTD_NEEDS_V7
  return view.isTransactional && transactionalId === null ? NO_TRANSACTIONAL_ID : null
}

/** Whether another whole batch follows; as in Kafka, a partial batch does not count. */
function hasBatchAt(records: Buffer, position: number): boolean {
  const size = batchSizeAt(records, position)
  return size !== null && size <= records.length - position
}

/** Cuts off any bytes after the batch. @param view positioned at the batch */
function trimToFirstBatch(view: RecordBatchView, records: Buffer): Buffer {
  const size = view.sizeInBytes
  return size >= records.length || size < RECORD_BATCH_HEADER_BYTES ? records : records.subarray(0, size)
}

const NOT_ONE_BATCH: BatchRejection = {
  errorCode: ErrorCode.INVALID_RECORD,
  message: 'produce requests must have exactly one record batch per partition',
}
const ZSTD_NEEDS_V7: BatchRejection = {
  errorCode: ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
  message: 'zstd needs Produce version 7 or later',
}
const NO_TRANSACTIONAL_ID: BatchRejection = {
  errorCode: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
  message: 'a request with a transactional batch must name its transactional id',
}
