/**
 * A shard's part in share groups: its sessions, its share-partitions and its links to the other shards. It validates ShareFetch and
 * ShareAcknowledge requests, and finds their session.
 *
 * Must not know: group membership, which is not checked. The coordinator keeps it.
 */
import { type MetadataImage, shareGroupSettings } from '@millrace/metadata'
import type { RequestContext } from '@millrace/net'
import { ErrorCode, type HandlersOf, ShareAcquireMode, ShareSessionEpoch } from '@millrace/protocol'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import { copyByteFields } from '../context/byte-fields.ts'
import { SliceContext } from '../context/slice-context.ts'
import { shareBytesMax } from '../heap-shares.ts'
import type { ShardContext } from '../context/shard-context.ts'
import type { BrokerRequests } from '../context/broker-requests.ts'
import type { UnsentRecords } from '../unsent-records.ts'
import { BatchCache } from './batch-cache.ts'
import { invalidRequest, type ShareError } from './core/acknowledgements.ts'
import { DeadLetterSweep, type DeadLetterSweepOptions } from './dead-letter-sweep.ts'
import { DeadLetterWriter, type DeadLetterWriterOptions } from './dead-letter-writer.ts'
import { shareError } from './share-calls.ts'
import { type ForwardedShareRequest, type SessionApi, type ShareChannel, ShareLink } from './share-link.ts'
import { ShareMemory } from './share-memory.ts'
import { type ShareMetrics, ShareNotices } from './share-notices.ts'
import { SharePartitions } from './share-partitions.ts'
import { serveShareAcknowledge, serveShareFetch, type ShareRequestDependencies } from './share-requests.ts'
import { ShareRouter } from './share-router.ts'
import { sessionKey, type ShareSession } from './share-session.ts'
import { ShareSessions } from './share-sessions.ts'
import { ShareStateClient } from './share-state-client.ts'
import { UnfinishedJobs } from './unfinished-jobs.ts'

export interface ShardShareGroupsOptions
  extends
    Pick<DeadLetterWriterOptions, 'quotas' | 'createTopic'>,
    Pick<DeadLetterSweepOptions, 'archivingGroups'> {
  readonly brokers: BrokerRequests
  readonly unsentRecords: UnsentRecords
  /** Resolves when this shard has received all that the other shard has sent so far. */
  whenCurrent(shard: number): Promise<void>
}

/** The fields that both requests have. */
type SessionRequest = RequestOf<'ShareAcknowledge'>
type SessionResponse = ResponseInputOf<SessionApi>

const MEMBER_ID_LENGTH_MAX = 36
/** A client that is over the session limit gets its error after its own wait or this time, so that it retries slowly. */
const LIMIT_WAIT_MS_MAX = 1000
const NOT_FOUND = shareError(ErrorCode.SHARE_SESSION_NOT_FOUND)
const INVALID_EPOCH = shareError(ErrorCode.INVALID_SHARE_SESSION_EPOCH)

export class ShardShareGroups {
  readonly partitions: SharePartitions
  readonly deadLetterSweep: DeadLetterSweep
  readonly unfinishedJobs: UnfinishedJobs
  readonly handlers: HandlersOf<SessionApi, RequestContext> = {
    ShareFetch: (request, context) =>
      (this.#checkRequest(request) ??
        checkFetch(request) ??
        (request.shareSessionEpoch === ShareSessionEpoch.OPEN
          ? this.#open(request, context)
          : this.#route('ShareFetch', request, context))) as ResponseInputOf<'ShareFetch'>,
    ShareAcknowledge: (request, context) =>
      (this.#checkRequest(request) ??
        (request.shareSessionEpoch === ShareSessionEpoch.OPEN
          ? INVALID_EPOCH
          : this.#route('ShareAcknowledge', request, context))) as ResponseInputOf<'ShareAcknowledge'>,
  }
  readonly #context: ShardContext
  readonly #options: ShardShareGroupsOptions
  readonly #links = new Map<number, ShareLink>()
  readonly #sessions: ShareSessions
  readonly #memory: ShareMemory
  readonly #notices: ShareNotices
  readonly #deadLetters: DeadLetterWriter
  readonly #dependencies: ShareRequestDependencies

  constructor(context: ShardContext, options: ShardShareGroupsOptions) {
    const { env, config, topics, cluster, deadlines, pool, permissions } = context
    const { brokers, unsentRecords, quotas, createTopic, archivingGroups } = options
    const { clock, timers, log: logger } = env
    const { ownShard } = topics
    const bytesMax = shareBytesMax(config.shardHeapBytes ?? Infinity)
    const isDraining = (): boolean => context.isDraining
    const settingsOf: ShareRequestDependencies['settingsOf'] = (groupId) =>
      shareGroupSettings(cluster.image, groupId, config.groups.coordinator.share.defaults)
    this.#context = context
    this.#options = options
    this.#memory = new ShareMemory(bytesMax.sharePartitions)
    this.#notices = new ShareNotices(clock, logger)
    const image = (): MetadataImage => cluster.image
    this.#deadLetters = new DeadLetterWriter({
      ...{ config, clock, brokers, permissions, quotas, image, createTopic },
      notices: this.#notices,
    })
    this.deadLetterSweep = new DeadLetterSweep({
      nodeId: config.nodeId,
      deadlines,
      logger,
      brokers,
      archivingGroups,
    })
    this.unfinishedJobs = new UnfinishedJobs({ timers, deadlines, logger, brokers, image })
    this.partitions = new SharePartitions({
      ...{ nodeId: config.nodeId, clock, timers, deadlines, pool, topics, cluster, brokers, settingsOf },
      batches: new BatchCache(config.bufferPoolBytesMax),
      states: new ShareStateClient({ timers, deadlines, logger, brokers, image }),
      deadLetters: this.#deadLetters,
      memory: this.#memory,
      notices: this.#notices,
      wake: (shard, wake) =>
        shard === ownShard ? sessions.onWoken(wake) : this.#links.get(shard)?.wake(wake),
    })
    const router = new ShareRouter({
      topics,
      ownerOn: (shard) => (shard === ownShard ? this.partitions : this.#links.get(shard)),
    })
    const sessions: ShareSessions = new ShareSessions({
      clock,
      ownShard,
      shardsMax: Math.max(1, config.shards),
      sessionsMax: config.shareSessionsMax,
      counts: context.counts,
      bytesMax: bytesMax.sessions,
      router,
      notices: this.#notices,
      peers: this.#links,
      isDraining,
    })
    this.#sessions = sessions
    this.#dependencies = {
      ...{ clock, deadlines, permissions, cluster, pool },
      ...{ unsentRecords, router, sessions, settingsOf, isDraining },
      responseBytesMax: config.fetchResponseBytesMax,
    }
  }

  get usedBytes(): number {
    return this.#sessions.usedBytes + this.#memory.usedBytes
  }

  metrics(): ShareMetrics {
    const drivers = [...this.partitions.values()]
    return {
      sessions: this.#sessions.size,
      sharePartitions: drivers.length,
      acquiredRecords: drivers.reduce((sum, { acquiredCount }) => sum + acquiredCount, 0),
      counts: { ...this.#notices.counts, acknowledged: [...this.#notices.counts.acknowledged] },
      deadLetters: [...this.#deadLetters.counts].map(([group, counts]) => ({ group, ...counts })),
    }
  }

  /** The previous link to that shard must be closed. */
  link(shard: number, channel: () => ShareChannel): ShareLink {
    const link = new ShareLink({
      partitions: this.partitions,
      sessions: this.#sessions,
      channel,
      serve: (forwarded) => this.#serveForwarded(forwarded),
      onClosed: () => {
        this.#links.delete(shard)
        if (this.#context.isDraining) return
        this.partitions.onShardLost(shard)
        this.#sessions.onShardLost()
      },
    })
    this.#links.set(shard, link)
    return link
  }

  drain(): void {
    this.deadLetterSweep.close()
    this.#sessions.drain()
  }

  #checkRequest({ groupId, memberId }: SessionRequest): ShareError | null {
    if (groupId === null || groupId === '') return invalidRequest('the group id is missing')
    if (memberId === null || memberId === '' || memberId.length > MEMBER_ID_LENGTH_MAX)
      return invalidRequest(`the member id must have 1 to ${MEMBER_ID_LENGTH_MAX} characters`)
    return null
  }

  #open(
    request: RequestOf<'ShareFetch'>,
    context: RequestContext,
  ): SessionResponse | Promise<SessionResponse> {
    const session = this.#sessions.open(
      request.groupId!,
      request.memberId!,
      context.connection!,
      context.requester,
    )
    if (!('errorCode' in session)) return this.#serve('ShareFetch', session, request, context)
    const waitMs = Math.min(Math.max(0, request.maxWaitMs), LIMIT_WAIT_MS_MAX)
    if (waitMs === 0) return session
    return new Promise((resolve) => void this.#context.deadlines.after(waitMs, () => resolve(session)))
  }

  #route(
    api: SessionApi,
    request: RequestOf<SessionApi>,
    context: RequestContext,
    isCurrent = false,
  ): SessionResponse | Promise<SessionResponse> {
    const key = sessionKey(request.groupId!, request.memberId!)
    const session = this.#sessions.get(key)
    if (session !== undefined) return this.#serve(api, session, request, context)
    const link = [...this.#links.values()].find(({ openTimes }) => openTimes.has(key))
    if (link !== undefined)
      return link
        .forward({ api, request, requester: context.requester })
        .then((response) => response ?? NOT_FOUND)
    if (isCurrent || this.#links.size === 0) return NOT_FOUND
    // The response that opened the session may have overtaken its announcement.
    const announced = [...this.#links.keys()].map((shard) => this.#options.whenCurrent(shard))
    return Promise.all(announced).then(() => this.#route(api, request, context, true))
  }

  async #serveForwarded({ api, request, requester }: ForwardedShareRequest): Promise<SessionResponse> {
    const session = this.#sessions.get(sessionKey(request.groupId!, request.memberId!))
    if (session === undefined) return NOT_FOUND
    const context = new SliceContext({ requester, receivedAtMs: this.#context.env.clock.monoMs() }, null)
    const response = await this.#serve(api, session, request, context)
    // Fetched records are in pooled memory, so they must be copied.
    const owned = api === 'ShareFetch' ? copyByteFields(response) : response
    context.release()
    return owned
  }

  #serve(
    api: SessionApi,
    session: ShareSession,
    request: RequestOf<SessionApi>,
    context: RequestContext,
  ): SessionResponse | Promise<SessionResponse> {
    const { shareSessionEpoch: epoch } = request
    if (epoch !== ShareSessionEpoch.CLOSE && !this.#sessions.tryAdvanceEpoch(session, epoch))
      return INVALID_EPOCH
    return api === 'ShareFetch'
      ? serveShareFetch(session, request as RequestOf<'ShareFetch'>, context, this.#dependencies)
      : serveShareAcknowledge(session, request, context, this.#dependencies)
  }
}

function checkFetch(request: RequestOf<'ShareFetch'>): ShareError | null {
  const { shareSessionEpoch, topics, isRenewAck, shareAcquireMode: mode } = request
  const { maxWaitMs, minBytes, maxBytes, maxRecords } = request
  if (mode !== ShareAcquireMode.BATCH_OPTIMIZED && mode !== ShareAcquireMode.RECORD_LIMIT)
    return invalidRequest(`${mode} is not a share acquire mode`)
  if (isRenewAck && (maxWaitMs !== 0 || minBytes !== 0 || maxBytes !== 0 || maxRecords !== 0))
    return invalidRequest('with IsRenewAck, MaxWaitMs, MinBytes, MaxBytes and MaxRecords must be 0')
  const acknowledges = (): boolean =>
    topics.some(({ partitions }) =>
      partitions.some(({ acknowledgementBatches }) => acknowledgementBatches.length > 0),
    )
  if (shareSessionEpoch === ShareSessionEpoch.OPEN && acknowledges())
    return invalidRequest('a request that opens a share session must have no acknowledgements')
  return null
}
