/**
 * One process of a share group that speaks the protocol directly, as other people's clients do. It draws its own wire, version,
 * acquire mode and connections. Until the faults end it also releases, rejects, renews, hoards and forgets records.
 */
import { type Endpoint, type Env, type NodeId, type Offset, type Rng, type Uuid } from '@millrace/base'
import { Cluster, findCoordinator, type Link } from '@millrace/client'
import { AcknowledgeType, ErrorCode, type ResponseOf, ShareSessionEpoch } from '@millrace/protocol'
import { IMPATIENT, pause, unlessFailed } from '../../rig/transactions/transactor.ts'
import { pick } from '../rude/plan.ts'
import { decodeBatches } from '../tiering/batch-list.ts'
import { type GroupPlan, SHARED_TOPICS } from './queue-plan.ts'

export interface ShareMemberOptions {
  readonly env: Env
  readonly bootstrap: string
  readonly group: GroupPlan
  readonly memberId: string
  /** Whether it accepts every record at once. */
  readonly isOrderly: boolean
  /** While this is true, it is no member of the group. */
  readonly mustLeave: () => boolean
}

interface Place {
  readonly topicId: Uuid
  readonly partitionIndex: number
}

interface Held extends Place {
  readonly offset: Offset
  type: number
  /** When it is acknowledged, by the member's clock. */
  dueMs: number
}

interface OwnSession {
  epoch: number
  partitions: Place[]
  held: Held[]
}

const { GAP, ACCEPT, RELEASE, REJECT, RENEW } = AcknowledgeType
const RETRY_MS = 200
/** Members never accept a value that ends like this while faults strike, so it reaches the delivery limit. */
const POISON = '13'

export class ShareMember {
  readonly #options: ShareMemberOptions
  readonly #rng: Rng
  readonly #cluster: Cluster
  readonly #style
  readonly #served = new Set<NodeId>()
  #assigned: readonly Place[] = []

  constructor(options: ShareMemberOptions) {
    const { env, bootstrap, isOrderly } = options
    const rng = env.rng.fork('fate')
    this.#options = options
    this.#rng = rng
    const wire = pick(rng, ['kafka', 'kafka', 'native'] as const)
    this.#cluster = new Cluster({ ...IMPATIENT, env, bootstrap, wire, allowAutoTopicCreation: false })
    const version = wire === 'native' ? 2 : pick(rng, [1, 2, 2])
    this.#style = {
      version,
      shareAcquireMode: version === 1 ? 0 : rng.below(2),
      maxRecords: pick(rng, isOrderly ? [30, 500] : [1, 4, 30, 500]),
      batchSize: pick(rng, [1, 5, 500]),
      maxBytes: pick(rng, isOrderly ? [2 ** 20] : [1, 1000, 2 ** 20, 2 ** 20]),
      /** franz-go acknowledges on a connection of its own. */
      acknowledgeLane: pick(rng, ['fetch', 'acknowledge']),
      isHoarder: !isOrderly && rng.below(5) === 0,
      /** Brokers don't check membership, so a client that has left may keep fetching. */
      fetchesAfterLeaving: rng.below(3) === 0,
    }
  }

  async run(): Promise<never> {
    const { env, mustLeave } = this.#options
    let memberEpoch = 0
    for (;;) {
      await this.#cluster.refreshSoon(SHARED_TOPICS)
      for (const { nodeId } of this.#cluster.metadata.brokers) {
        if (!this.#served.has(nodeId)) void this.#serve(nodeId)
        this.#served.add(nodeId)
      }
      const isLeaving = mustLeave()
      const response = await unlessFailed(this.#heartbeat(isLeaving ? -1 : memberEpoch))
      if (isLeaving && !this.#style.fetchesAfterLeaving) this.#assigned = []
      if (response?.errorCode === ErrorCode.NONE) memberEpoch = Math.max(0, response.memberEpoch)
      else if (response?.errorCode === ErrorCode.UNKNOWN_MEMBER_ID) memberEpoch = 0
      else if (response?.errorCode === ErrorCode.FENCED_MEMBER_EPOCH) memberEpoch = 0
      if (response?.assignment && !isLeaving)
        this.#assigned = response.assignment.topicPartitions.flatMap(({ topicId, partitions }) =>
          partitions.map((partitionIndex) => ({ topicId, partitionIndex })),
        )
      await pause(env, response?.heartbeatIntervalMs || RETRY_MS)
    }
  }

  async #heartbeat(memberEpoch: number): Promise<ResponseOf<'ShareGroupHeartbeat'>> {
    const { group, memberId } = this.#options
    const coordinator = await findCoordinator(this.#cluster, group.name, undefined)
    const subscribedTopicNames = memberEpoch === 0 ? SHARED_TOPICS : null
    const request = { groupId: group.name, memberId, memberEpoch, subscribedTopicNames }
    return await this.#cluster.request(coordinator, 'ShareGroupHeartbeat', request, { lane: 'group' })
  }

  async #serve(broker: NodeId): Promise<never> {
    for (;;) {
      const endpoint = this.#cluster.metadata.broker(broker)
      if (endpoint !== undefined && this.#ledBy(broker).length > 0)
        await unlessFailed(this.#runSession(broker, endpoint))
      await pause(this.#options.env, RETRY_MS)
    }
  }

  #ledBy(broker: NodeId): Place[] {
    const topics = SHARED_TOPICS.map((name) => this.#cluster.metadata.topic(name))
    return this.#assigned.filter(
      ({ topicId, partitionIndex }) =>
        topics.find((topic) => topic?.topicId === topicId)?.partitions[partitionIndex]?.leader === broker,
    )
  }

  /** Ends with an error, a close, a dropped connection, or with nothing, so that the next session replaces this one. */
  async #runSession(broker: NodeId, endpoint: Endpoint): Promise<void> {
    const { env, isOrderly } = this.#options
    const rng = this.#rng
    const fetchLink = await this.#cluster.link(endpoint, { lane: 'fetch' })
    const link = await this.#cluster.link(endpoint, { lane: this.#style.acknowledgeLane })
    const session: OwnSession = { epoch: ShareSessionEpoch.OPEN, partitions: [], held: [] }
    do {
      if (!(await this.#fetch(fetchLink, session, this.#ledBy(broker)))) return
      await pause(env, rng.below(isOrderly ? 10 : 100))
      const isApart = link !== fetchLink || rng.below(3) === 0
      if (isApart && this.#due(session).length > 0 && !(await this.#acknowledge(link, session))) return
    } while (session.partitions.length > 0 && (isOrderly || rng.below(40) !== 0))
    const ending = isOrderly ? 0 : rng.below(3)
    session.epoch = ShareSessionEpoch.CLOSE
    if (ending === 0) await this.#acknowledge(link, session)
    else if (ending === 1) fetchLink.close()
  }

  /** @returns whether the session still exists */
  async #fetch(link: Link, session: OwnSession, partitions: Place[]): Promise<boolean> {
    const { version, shareAcquireMode, maxRecords, batchSize, maxBytes } = this.#style
    const due = this.#due(session)
    const isRenewAck = due.some(({ type }) => type === RENEW)
    const kept = isRenewAck ? session.partitions : partitions
    const forgotten = session.partitions.filter((place) => !kept.some(isAt(place)))
    const added = kept.filter((place) => !session.partitions.some(isAt(place)))
    const sent = due.filter((held) => kept.some(isAt(held)))
    session.partitions = kept
    const response = await link.request(
      'ShareFetch',
      {
        ...this.#header(session, sent, added),
        ...(isRenewAck
          ? { maxWaitMs: 0, minBytes: 0, maxBytes: 0, maxRecords: 0 }
          : { maxWaitMs: pick(this.#rng, [0, 200, 500]), minBytes: 1, maxBytes, maxRecords }),
        batchSize,
        shareAcquireMode,
        forgottenTopicsData: forgotten.map(({ topicId, partitionIndex }) => ({
          topicId,
          partitions: [partitionIndex],
        })),
        handlesDeliveryLimit: this.#options.group.handlesDeliveryLimit,
      },
      { timeoutMs: IMPATIENT.requestTimeoutMs, version },
    )
    session.held = session.held.filter((held) => kept.some(isAt(held)))
    this.#onFetched(session, response)
    return response.errorCode === ErrorCode.NONE
  }

  async #acknowledge(link: Link, session: OwnSession): Promise<boolean> {
    const options = { timeoutMs: IMPATIENT.requestTimeoutMs, version: this.#style.version }
    const request = this.#header(session, this.#due(session), [])
    return (await link.request('ShareAcknowledge', request, options)).errorCode === ErrorCode.NONE
  }

  #due({ held }: OwnSession): Held[] {
    return held.filter(({ dueMs }) => dueMs <= this.#options.env.clock.monoMs())
  }

  /** The fields that both APIs have. It takes the acknowledged records out of the session, apart from renewed ones. */
  #header(session: OwnSession, sent: readonly Held[], added: readonly Place[]) {
    const { group, memberId, env } = this.#options
    const places = [...sent, ...added].filter((place, i, all) => all.findIndex(isAt(place)) === i)
    const topics = [...Map.groupBy(places, ({ topicId }) => topicId)].map(([topicId, ofTopic]) => ({
      topicId,
      partitions: ofTopic.map((place) => ({
        partitionIndex: place.partitionIndex,
        acknowledgementBatches: batchesOf(sent.filter(isAt(place))),
      })),
    }))
    const renewed = sent.filter(({ type }) => type === RENEW)
    session.held = session.held.filter((held) => held.type === RENEW || !sent.includes(held))
    for (const held of renewed) {
      held.type = pick(this.#rng, [ACCEPT, RENEW])
      held.dueMs = env.clock.monoMs() + this.#rng.below(1000)
    }
    const isRenewAck = renewed.length > 0
    return { groupId: group.name, memberId, shareSessionEpoch: session.epoch++, isRenewAck, topics }
  }

  #onFetched(session: OwnSession, { responses, acquisitionLockTimeoutMs }: ResponseOf<'ShareFetch'>): void {
    const nowMs = this.#options.env.clock.monoMs()
    for (const { topicId, partitions } of responses) {
      for (const { partitionIndex, records, acquiredRecords } of partitions) {
        const batches = decodeBatches(Buffer.from(records ?? []))
        // The tap reports a damaged batch.
        if (typeof batches === 'string') continue
        const values = new Map(
          batches.flatMap((batch) => batch.records.map((each) => [each.offset, each.value])),
        )
        const place = { topicId, partitionIndex }
        for (const { firstOffset, lastOffset } of acquiredRecords) {
          session.held = session.held.filter(
            (held) => !isAt(place)(held) || held.offset < firstOffset || held.offset > lastOffset,
          )
          for (let offset = firstOffset; offset <= lastOffset; offset++) {
            const [type, delayMs] = this.#decide(values.get(offset) ?? null, acquisitionLockTimeoutMs)
            if (delayMs < Infinity) session.held.push({ ...place, offset, type, dueMs: nowMs + delayMs })
          }
        }
      }
    }
  }

  #decide(value: string | null, lockMs: number): [type: number, delayMs: number] {
    const rng = this.#rng
    if (value === null) return [GAP, 0]
    if (this.#options.isOrderly) return [ACCEPT, 0]
    if (value.endsWith(POISON)) return [RELEASE, pick(rng, [0, 0, 0, Infinity])]
    if (this.#style.isHoarder) return [pick(rng, [ACCEPT, ACCEPT, RELEASE]), 0.7 * lockMs]
    const fate = rng.below(100)
    if (fate < 10) return [RELEASE, 0]
    if (fate < 14) return [REJECT, 0]
    if (fate < 17) return [ACCEPT, rng.below(1.5 * lockMs)]
    if (fate < 19) return [ACCEPT, Infinity]
    return fate < 23 && this.#style.version > 1 ? [RENEW, rng.below(lockMs)] : [ACCEPT, 0]
  }
}

function isAt({ topicId, partitionIndex }: Place): (other: Place) => boolean {
  return (other) => other.topicId === topicId && other.partitionIndex === partitionIndex
}

/** One batch for each run of offsets, with a single type if they all have the same. */
function batchesOf(held: readonly Held[]) {
  const runs: Held[][] = []
  for (const each of held.toSorted((a, b) => a.offset - b.offset)) {
    if (runs.at(-1)?.at(-1)?.offset === each.offset - 1) runs.at(-1)!.push(each)
    else runs.push([each])
  }
  return runs.map((run) => {
    const types = run.map(({ type }) => type)
    const acknowledgeTypes = new Set(types).size === 1 ? [types[0]!] : types
    return { firstOffset: run[0]!.offset, lastOffset: run.at(-1)!.offset, acknowledgeTypes }
  })
}
