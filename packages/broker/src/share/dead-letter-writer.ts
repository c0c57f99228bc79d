/**
 * Writes the dead letters of a shard's share-partitions (KIP-1191): reads the records to copy, and produces one batch with acks=all to the
 * leader of the dead-letter partition, on any broker and shard.
 *
 * Must not know: when a round is due, and what becomes of its records.
 * Invariants: at most `WRITES_MAX` batches are in memory, and one of them at most is of any one group. So a group whose topic is broken
 * or whose quota is used up delays no other. Nothing is retried here.
 */
import {
  type Clock,
  getOrInsert,
  messageOf,
  type Offset,
  PrincipalSemaphore,
  Semaphore,
} from '@millrace/base'
import { brokerConfigSources, type ConfigSetter, deadLetterSettings } from '@millrace/metadata'
import type { DeadLetterSettings, MetadataImage } from '@millrace/metadata'
import type { Permissions, Requester } from '@millrace/net'
import type { Partition } from '@millrace/partition'
import { DEAD_LETTER_ENABLE_KEY, ErrorCode, errorInfo, topicAction, withDefaults } from '@millrace/protocol'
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
  readonly permissions: Pick<Permissions, 'authorizerFor'>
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
}

interface Write {
  readonly source: Source
  readonly runs: readonly ArchivingRun[]
  readonly settings: DeadLetterSettings
  readonly counts: DeadLetterCounts
}

const WRITES_MAX = 8
/** Of the principal that has named the topics. Writes to a broker that hangs would otherwise take all slots. */
const PRINCIPAL_WRITES_MAX = 6
const READ_BYTES = 1024 * 1024
/** How long a read waits for a download from tiered storage. */
const READ_WAIT_MS = 2000
const PRODUCE_TIMEOUT_MS = 10_000
/** The leader should respond with its own timeout first, because the request's timeout closes a connection that others share. */
const REQUEST_TIMEOUT_MS = PRODUCE_TIMEOUT_MS + 2000
const FAILED: RoundOutcome = { kind: 'failed' }
const NEW_TOPIC_CONFIGS = {
  [DEAD_LETTER_ENABLE_KEY]: 'true',
  'message.timestamp.type': 'CreateTime',
}
const OMISSIONS: Readonly<Record<Omission, string>> = {
  deleted: 'the log has deleted the record',
  unreadable: "the record's batch is corrupt, or too large to decompress",
  'too-large': "the record is too large. Raise the dead-letter topic's max.message.bytes",
}
const REMEDIES: ReadonlyMap<number, string> = new Map([
  [ErrorCode.MESSAGE_TOO_LARGE, '. Raise its max.message.bytes'],
  [ErrorCode.INVALID_RECORD, '. It must be neither compacted nor validate schemas'],
  [ErrorCode.TOPIC_AUTHORIZATION_FAILED, ". Add the brokers' principals to super.users"],
])

export class DeadLetterWriter {
  /** By group. Only groups that have a dead-letter topic are kept. */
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
    const principal = deadLetterSettings(this.#options.image(), groupId)?.topicSetter.principal ?? ''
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
    const settings = deadLetterSettings(image, source.groupId)
    if (settings === null || source.isClosed) return FAILED
    // Such a record is in the dead-letter topic already, and its dead letter would be delivered and fail in turn, without end.
    if (source.partition.topic === settings.topic)
      return { kind: 'written', endOffset: runs.at(-1)!.endOffset }
    const counts = getOrInsert(this.counts, source.groupId, () => ({ records: 0, requests: 0, failures: 0 }))
    const may: TargetQuestion['may'] = (setter, operation, name) =>
      permissions.authorizerFor(onBehalfOf(setter)).allows(topicAction(operation, { name }))
    const writer = locateWriter(image, settings, may)
    const decision = decideTarget({
      image,
      settings,
      writer,
      sources: brokerConfigSources(image, config.nodeId, config.staticEntries),
      source: source.partition,
      may,
    })
    const result =
      decision.kind === 'blocked'
        ? decision.problem
        : await (decision.kind === 'create'
            ? this.#createTopic(settings.topic, writer)
            : this.#produce({ source, runs, settings, counts }, decision))
    if (typeof result !== 'string') return result
    counts.failures++
    notices.onDeadLettersFailed(source, settings.topic, result)
    return FAILED
  }

  /** The round is repeated afterwards. @returns the outcome, or the problem */
  async #createTopic(topic: string, topicSetter: ConfigSetter): Promise<RoundOutcome | string> {
    const errorCode = await this.#options.createTopic(topic, onBehalfOf(topicSetter), NEW_TOPIC_CONFIGS)
    if (errorCode === ErrorCode.LEADER_NOT_AVAILABLE) return FAILED
    return `the dead-letter topic can't be created for ${topicSetter.principal}, who has named it: ${errorInfo(errorCode).name}. Create it with ${DEAD_LETTER_ENABLE_KEY}=true`
  }

  /** @returns the outcome, or the problem */
  async #produce(write: Write, target: DeadLetterTarget): Promise<RoundOutcome | string> {
    const { source, runs, settings, counts } = write
    const { clock, quotas, notices } = this.#options
    const { batchBytesMax, deniedReader } = target
    const { client, firstOffset } = runs[0]!
    const payer = client === null ? onBehalfOf(settings.topicSetter) : onBehalfOf({ ...client, host: '' })
    const waitMs = quotas.chargeProduced(payer, 0)
    if (waitMs > 0) return { kind: 'throttled', waitMs }
    const isCopied = settings.copySetter !== null && deniedReader === null
    const copies = isCopied ? await this.#read(source, firstOffset) : null
    if (typeof copies === 'string') return copies
    const { groupId, partition } = source
    const timestamp = Math.floor(clock.wallMs())
    const batch = buildDeadLetters({ groupId, source: partition, runs, copies, batchBytesMax, timestamp })
    quotas.chargeProduced(payer, batch.bytes.length)
    counts.requests++
    const problem = await this.#send(target, batch.bytes)
    if (problem !== null) return problem
    counts.records += batch.recordCount
    if (deniedReader !== null) {
      const reason = `${deniedReader}, who has configured the group, may not read the record's topic. Allow that, or set the group's errors.deadletterqueue keys again as a user who may`
      notices.onCopyOmitted(source, firstOffset, reason)
    } else if (batch.omitted !== null)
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
  { topic, topicSetter }: DeadLetterSettings,
  may: TargetQuestion['may'],
): ConfigSetter {
  if (may(topicSetter, 'Write', topic)) return topicSetter
  const moved = listOtherHosts(security, topicSetter, [topic]).map((host) => ({ ...topicSetter, host }))
  return moved.find((setter) => may(setter, 'Write', topic)) ?? topicSetter
}
