/**
 * Writes the dead letters of a shard's share-partitions (KIP-1191): reads the records to copy, and produces one batch with acks=all to the
 * leader of the dead-letter partition, on any broker and shard.
 *
 * Must not know: when a round is due, and what becomes of its records.
 * Invariants: at most `WRITES_MAX` batches are in memory, and one of them at most is of any one group. So a group whose topic is broken
 * or whose quota is used up delays no other. Nothing is retried here.
 */
import { type Clock, messageOf, type Offset, PrincipalSemaphore, Semaphore } from '@millrace/base'
import {
  brokerConfigSources,
  type ConfigSetter,
  deadLetterPolicy,
  deadLetterSettings,
} from '@millrace/metadata'
import type { DeadLetterSettings, MetadataImage } from '@millrace/metadata'
import { ANONYMOUS, localRequester, type Permissions, type Requester } from '@millrace/net'
import type { Partition } from '@millrace/partition'
import {
  DEAD_LETTER_ENABLE_KEY,
  DEAD_LETTER_TOPIC_KEY,
  ErrorCode,
  errorInfo,
  topicAction,
  withDefaults,
} from '@millrace/protocol'
import type { ShardConfig } from '../config.ts'
import type { BrokerRequests } from '../context/broker-requests.ts'
import { listOtherHosts, onBehalfOf } from '../context/on-behalf.ts'
import type { ClientQuotas } from '../quotas/client-quotas.ts'
import type { RoundOutcome } from './core/dead-letter-rounds.ts'
import { type DeadLetterTarget, decideTarget, type TargetQuestion } from './core/dead-letter-target.ts'
import type { ArchivingRun } from './core/in-flight-records.ts'
import {
  buildDeadLetters,
  type CopySource,
  FetchedCopies,
  missingCopies,
  type Omission,
} from './dead-letter-batch.ts'
import type { DeadLetterCounts, ShareNotices } from './share-notices.ts'
import type { StateKey } from './share-state-client.ts'

export interface DeadLetterWriterOptions {
  readonly config: Pick<ShardConfig, 'nodeId' | 'staticEntries'>
  readonly clock: Clock
  readonly brokers: Pick<BrokerRequests, 'send'>
  readonly permissions: Pick<Permissions, 'authorizerFor' | 'hasAuthorizer' | 'findExtraReader'>
  readonly quotas: Pick<ClientQuotas, 'chargeProduced'>
  readonly notices: ShareNotices
  image(): MetadataImage
  /** @returns LEADER_NOT_AVAILABLE if the topic exists or may exist soon, or else the error */
  createTopic(name: string, requester: Requester, configs: Readonly<Record<string, string>>): Promise<number>
}

/** The share-partition whose dead letters are written. */
interface Source {
  readonly groupId: string
  readonly partition: Partition
  readonly key: StateKey
  readonly isClosed: boolean
  /** Of the member that has fetched last; null if none has, since this leader loaded the share-partition. */
  readonly lastPrincipal: string | null
}

interface Write {
  readonly source: Source
  readonly runs: readonly ArchivingRun[]
  readonly settings: DeadLetterSettings
  readonly counts: DeadLetterCounts
  readonly isSourceDeadLetterTopic: boolean
}

const WRITES_MAX = 8
/** Of the principal that has named the topics, or else of the member. Writes to a broker that hangs would otherwise take all slots. */
const PRINCIPAL_WRITES_MAX = 6
const COUNTED_GROUPS_MAX = 10_000
const READ_BYTES = 1024 * 1024
/** How long a read waits for a download from tiered storage. */
const READ_WAIT_MS = 2000
const PRODUCE_TIMEOUT_MS = 10_000
/** The leader should respond with its own timeout first, because the request's timeout closes a connection that others share. */
const REQUEST_TIMEOUT_MS = PRODUCE_TIMEOUT_MS + 2000
const FAILED: RoundOutcome = { kind: 'failed' }
const NEW_TOPIC_CONFIGS = {
  [DEAD_LETTER_ENABLE_KEY]: 'true',
  'cleanup.policy': 'delete',
  'retention.ms': '-1',
  'retention.bytes': '-1',
  // The group may read any topic later, so this must fit the largest record that a batch can hold, and the headers.
  'max.message.bytes': String(65 * 2 ** 20),
  'message.timestamp.type': 'CreateTime',
}
const OMISSIONS: Readonly<Record<Omission, string>> = {
  deleted: 'the log has deleted the record',
  unreadable: "the record's batch is corrupt, or too large to decompress",
}
const REMEDIES: ReadonlyMap<number, string> = new Map([
  [ErrorCode.MESSAGE_TOO_LARGE, '. Raise its max.message.bytes'],
  [ErrorCode.INVALID_RECORD, '. It must be neither compacted nor validate schemas'],
  [ErrorCode.TOPIC_AUTHORIZATION_FAILED, ". Add the brokers' principals to super.users"],
])

export class DeadLetterWriter {
  /** By group, for the groups that have written last. */
  readonly counts = new Map<string, DeadLetterCounts>()
  readonly #options: DeadLetterWriterOptions
  readonly #slots = new Semaphore(WRITES_MAX)
  readonly #shares = new PrincipalSemaphore(PRINCIPAL_WRITES_MAX)
  /** The last write of each group that has one under way. The next one waits for it. */
  readonly #lastWrites = new Map<string, Promise<RoundOutcome>>()

  constructor(options: DeadLetterWriterOptions) {
    this.#options = options
  }

  async write(source: Source, runs: readonly ArchivingRun[]): Promise<RoundOutcome> {
    const { groupId } = source
    const earlier = this.#lastWrites.get(groupId) ?? Promise.resolve()
    const setter = deadLetterSettings(this.#options.image(), groupId)?.setters?.topic
    const principal = (setter ?? runs[0]!.client)?.principal ?? ANONYMOUS
    const write = earlier.then(() =>
      this.#shares.run(principal, () => this.#slots.run(() => this.#write(source, runs))),
    )
    this.#lastWrites.set(groupId, write)
    const outcome = await write
    if (this.#lastWrites.get(groupId) === write) this.#lastWrites.delete(groupId)
    return outcome
  }

  async #write(source: Source, runs: readonly ArchivingRun[]): Promise<RoundOutcome> {
    const { config, permissions, notices } = this.#options
    const image = this.#options.image()
    const sources = brokerConfigSources(image, config.nodeId, config.staticEntries)
    const { prefix } = deadLetterPolicy(sources)
    const settings = deadLetterSettings(image, source.groupId, prefix)
    if (settings === null || source.isClosed) return FAILED
    // Such a record is in the dead-letter topic already, and its dead letter would be delivered and fail in turn, without end.
    if (source.partition.topic === settings.topic)
      return { kind: 'written', endOffset: runs.at(-1)!.endOffset }
    const counts = this.#countsOf(source.groupId)
    const isSourceDeadLetterTopic = source.partition.topic.startsWith(prefix || 'dlq.')
    const may: TargetQuestion['may'] = (setter, operation, name) =>
      permissions.authorizerFor(onBehalfOf(setter)).allows(topicAction(operation, { name }))
    const writer = locateWriter(image, settings, may)
    const decision = decideTarget({
      image,
      settings,
      writer,
      sources,
      source: source.partition,
      may,
      permissions,
    })
    const result =
      decision.kind === 'blocked'
        ? decision.problem
        : await (decision.kind === 'create'
            ? this.#createTopic(settings.topic, writer, runs[0]?.client?.principal ?? source.lastPrincipal)
            : this.#produce({ source, runs, settings, counts, isSourceDeadLetterTopic }, decision))
    if (typeof result !== 'string') return result
    counts.failures++
    notices.onDeadLettersFailed(source, settings.topic, result)
    return FAILED
  }

  #countsOf(groupId: string): DeadLetterCounts {
    const counts = this.counts.get(groupId) ?? { records: 0, requests: 0, failures: 0 }
    this.counts.delete(groupId)
    if (this.counts.size === COUNTED_GROUPS_MAX) this.counts.delete(this.counts.keys().next().value!)
    this.counts.set(groupId, counts)
    return counts
  }

  /**
   * The default topic is created with the node's rights, but counts against the member's limits. The round is repeated afterwards.
   * @returns the outcome, or the problem
   */
  async #createTopic(
    topic: string,
    setter: ConfigSetter | null,
    member: string | null,
  ): Promise<RoundOutcome | string> {
    const requester =
      setter === null ? { ...localRequester(null, 0), principal: member ?? ANONYMOUS } : onBehalfOf(setter)
    const errorCode = await this.#options.createTopic(topic, requester, NEW_TOPIC_CONFIGS)
    if (errorCode === ErrorCode.LEADER_NOT_AVAILABLE) return FAILED
    const whose = setter === null ? '' : ` for ${setter.principal}, who has named it`
    if (errorCode === ErrorCode.POLICY_VIOLATION)
      return `the brokers have no room for a further topic of ${requester.principal}. Delete topics, add brokers, or raise shard.heap.max.bytes`
    return `the dead-letter topic can't be created${whose}: ${errorInfo(errorCode).name}. Create it with ${DEAD_LETTER_ENABLE_KEY}=true, or name another in the group's ${DEAD_LETTER_TOPIC_KEY}`
  }

  /** @returns the outcome, or the problem */
  async #produce(write: Write, target: DeadLetterTarget): Promise<RoundOutcome | string> {
    const { source, runs, settings, counts, isSourceDeadLetterTopic } = write
    const { clock, quotas, notices } = this.#options
    const { batchBytesMax, copyProblem } = target
    const { client, firstOffset } = runs[0]!
    const payer = onBehalfOf({ host: '', ...(client ?? settings.setters?.topic ?? { principal: ANONYMOUS }) })
    const waitMs = quotas.chargeProduced(payer, 0)
    if (waitMs > 0) return { kind: 'throttled', waitMs }
    const isCopied = settings.copiesRecords && copyProblem === null
    const copies = isCopied ? await this.#read(source, firstOffset) : null
    if (typeof copies === 'string') return copies
    const { groupId, partition } = source
    const timestamp = Math.floor(clock.wallMs())
    const batch = buildDeadLetters({
      groupId,
      source: partition,
      isSourceDeadLetterTopic,
      runs,
      copies,
      batchBytesMax,
      timestamp,
    })
    if (batch.bytes === null) return { kind: 'written', endOffset: batch.endOffset }
    quotas.chargeProduced(payer, batch.bytes.length)
    counts.requests++
    const problem = await this.#send(target, batch.bytes)
    if (problem !== null) return problem
    counts.records += batch.recordCount
    if (copyProblem !== null) notices.onCopyOmitted(source, firstOffset, copyProblem)
    else if (batch.omitted !== null)
      notices.onCopyOmitted(source, batch.omitted.offset, OMISSIONS[batch.omitted.reason])
    return { kind: 'written', endOffset: batch.endOffset }
  }

  /** An ordinary fetch also finds records in tiered storage. @returns the records from `offset` on, or the problem */
  async #read({ partition, key }: Source, offset: number): Promise<CopySource | string> {
    const { brokers, config } = this.#options
    if (offset < partition.logStartOffset) return missingCopies('deleted', partition.logStartOffset)
    const { topicId, leaderEpoch: currentLeaderEpoch } = key
    const position = { partition: key.partition, currentLeaderEpoch, fetchOffset: offset as Offset }
    const topics = [{ topicId, partitions: [{ ...position, partitionMaxBytes: READ_BYTES }] }]
    const request = withDefaults('Fetch', { maxWaitMs: READ_WAIT_MS, minBytes: 1, topics })
    const found = (await brokers.send(config.nodeId, 'Fetch', request, 0)).responses[0]?.partitions[0]
    const errorCode = found?.errorCode ?? ErrorCode.NONE
    if (errorCode === ErrorCode.CORRUPT_MESSAGE) return missingCopies('unreadable', offset + 1)
    // The cast is safe: records are file ranges only in responses that are written to a socket.
    const bytes = (found?.records as Uint8Array | null | undefined) ?? new Uint8Array()
    if (bytes.length > 0) return new FetchedCopies(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length))
    return `they can't be read for now: ${errorInfo(errorCode || ErrorCode.REQUEST_TIMED_OUT).name}`
  }

  /** @returns null once the batch is committed, or the problem */
  async #send(
    { leader, topicId, partition: index }: DeadLetterTarget,
    records: Buffer,
  ): Promise<string | null> {
    const topicData = [{ topicId, partitionData: [{ index, records }] }]
    const request = withDefaults('Produce', { acks: -1, timeoutMs: PRODUCE_TIMEOUT_MS, topicData })
    try {
      const { responses } = await this.#options.brokers.send(leader, 'Produce', request, REQUEST_TIMEOUT_MS)
      const errorCode = responses[0]!.partitionResponses[0]!.errorCode ?? ErrorCode.NONE
      if (errorCode === ErrorCode.NONE) return null
      return `the dead-letter topic rejects them with ${errorInfo(errorCode).name}${REMEDIES.get(errorCode) ?? ''}`
    } catch (error) {
      // The leader may be down. The round is repeated, and by then the metadata names its successor.
      return `broker ${leader}, which leads the dead-letter topic, does not respond: ${messageOf(error)}`
    }
  }
}

/** The topic's setter, at the address from which it may write now. Its right to read is never taken from another address. */
function locateWriter(
  { security }: MetadataImage,
  { topic, setters }: DeadLetterSettings,
  may: TargetQuestion['may'],
): ConfigSetter | null {
  if (setters === null) return null
  const topicSetter = setters.topic
  if (may(topicSetter, 'Write', topic)) return topicSetter
  const moved = listOtherHosts(security, topicSetter, [topic]).map((host) => ({ ...topicSetter, host }))
  return moved.find((setter) => may(setter, 'Write', topic)) ?? topicSetter
}
