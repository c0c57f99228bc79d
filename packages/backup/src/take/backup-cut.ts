/**
 * Takes the consistent cut of one backup, and waits until the leaders have uploaded it. `cut-backup.ts` is the leaders' side.
 *
 * Each leader records its end offsets, called the cut. Transaction markers are paused meanwhile, so in the backup a transaction has
 * its marker in all of its partitions or in none. A restore aborts the transactions without markers. `__consumer_offsets` is cut
 * first, so the backup has all records that a group had consumed or produced when it committed its offsets. `_schemas` is cut last,
 * so the backup has the schema of every record.
 *
 * Invariant: a partition for which any of this is in doubt is listed as stale.
 */
import { NO_NODE, NO_OFFSET, type NodeId, type Uuid } from '@millrace/base'
import { type MetadataImage, type PartitionImage, TRANSACTIONS_TOPIC } from '@millrace/metadata'
import { CutStep, type RemoteHead, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { pause } from '@millrace/tiering'
import type { BackupContext, BackupHost } from '../backup-host.ts'
import { BackupError } from '../core/backup-error.ts'
import { type Blocker, nameOf, type StalePartitions } from '../core/stale-partitions.ts'
import { callBroker } from '../store/broker-call.ts'
import type { RemoteState } from '../store/remote-state.ts'

type Request = RequestOf<'CutBackup'>
type Fields = Omit<ResponseInputOf<'CutBackup'>, 'errorCode'>
type Response = { readonly [Name in keyof Fields]-?: NonNullable<Fields[Name]> }
type PartitionReports = Map<string, Response['partitions'][number]>

interface CutDependencies {
  readonly context: BackupContext
  readonly state: RemoteState
  readonly brokers: BackupHost['brokers']
}

export interface CutOptions {
  readonly isFull: boolean
  /** Once this returns true, the backup is cancelled. */
  isUnwanted(): boolean
  /** Called with a description of what the backup is waiting for. */
  onWaiting(what: string): void
}

export interface UploadedCut {
  /** The metadata right after the cut. */
  readonly image: MetadataImage
  /** The heads that end at the cut, by `TOPIC ID/PARTITION`. */
  readonly heads: ReadonlyMap<string, RemoteHead>
}

const POLL_MS = { first: 5, max: 500 }

export class BackupCut {
  readonly #dependencies: CutDependencies
  readonly #options: CutOptions
  readonly #cutId: Uuid
  readonly #stale: StalePartitions
  #leaders: NodeId[] = []

  constructor(dependencies: CutDependencies, options: CutOptions, cutId: Uuid, stale: StalePartitions) {
    this.#dependencies = dependencies
    this.#options = options
    this.#cutId = cutId
    this.#stale = stale
  }

  /** @throws BackupError */
  async run(): Promise<UploadedCut> {
    const { image: before } = this.#dependencies.context.cluster
    const leaders = [...before.topics.values()].flatMap(({ partitions }) =>
      partitions.map(({ leader }) => leader),
    )
    this.#leaders = [...new Set(leaders)].filter((leader) => leader !== NO_NODE)
    this.#stale.giveUpOrRetry(
      findBlockers(before, ({ leader }) => (leader === NO_NODE ? 'it has no leader' : null)),
    )
    const asked = this.#leaders
    try {
      // Every leader must keep its records before any offset is cut. This step also checks that all are reachable. The backup is
      // about to pause transaction markers, and waiting for an unreachable broker would prolong that pause.
      await this.#sendToLeaders(CutStep.prepare)
      const image = await this.#takeConsistentCut()
      const reports = [...(await this.#awaitUploads(image))]
      return {
        image,
        heads: new Map(reports.flatMap(([id, { head }]) => (head ? [[id, toHead(head)]] : []))),
      }
    } finally {
      // Failures are ignored. A broker that misses the cancellation resumes its transaction markers after a timeout.
      void Promise.allSettled(asked.map((broker) => this.#send(broker, CutStep.cancel, {})))
    }
  }

  /** Asks the leaders to upload these partitions again. @returns a `RepairOutcome` by `TOPIC ID/PARTITION`. @throws BackupError */
  async repair(lost: Request['lost']): Promise<Map<string, number>> {
    const { repairs } = await this.#sendToLeaders(CutStep.repair, { lost })
    return new Map(repairs.map((one) => [idOf(one), one.outcome]))
  }

  /** Has all leaders record the end offsets to back up. @returns the metadata image right afterwards */
  async #takeConsistentCut(): Promise<MetadataImage> {
    const { context, state } = this.#dependencies
    const held = await this.#sendToLeaders(CutStep.hold, { listsUnmarked: this.#stale.areAllowed })
    this.#stale.giveUpOrRetry([
      ...held.unmarked.map((one) => ({ ...one, reason: 'it does not take the marker of a transaction' })),
      ...findUnreported(context.cluster.image, [held]).filter(({ topic }) => topic === TRANSACTIONS_TOPIC),
    ])
    const responses: Response[] = []
    for (const step of [CutStep.offsets, CutStep.topics, CutStep.schemas, CutStep.release])
      responses.push(await this.#sendToLeaders(step))
    // Check against fresh metadata: an unchanged leader epoch proves that the end offset came from the true leader.
    const image = await state.awaitLatestImage()
    this.#stale.giveUpOrRetry(findUnreported(image, responses))
    return image
  }

  async #awaitUploads(image: MetadataImage): Promise<PartitionReports> {
    const { context } = this.#dependencies
    /** When each upload problem was first reported, by its partition and its `patienceMs`. */
    let since = new Map<string, number>()
    for (let pauseMs = POLL_MS.first; ; pauseMs = Math.min(1.5 * pauseMs, POLL_MS.max)) {
      const omitted = this.#stale.all.flatMap(({ topic, partition: partitionIndex }) => {
        const topicId = image.topics.byName(topic)?.id
        return topicId === undefined ? [] : { topicId, partitionIndex }
      })
      const response = await this.#sendToLeaders(CutStep.collect, { omitted })
      const { pending, obstacles } = response
      if (pending === 0) return indexByPartition([response])
      const nowMs = context.env.clock.monoMs()
      const before = since
      since = new Map()
      for (const obstacle of obstacles) {
        const key = `${obstacle.partition ? idOf(obstacle.partition) : ''} ${obstacle.patienceMs}`
        since.set(key, before.get(key) ?? nowMs)
        this.#maybeGiveUp(image, obstacle, nowMs - since.get(key)!)
      }
      const waiting = obstacles[0]?.message ?? `${pending} partitions are still being uploaded`
      this.#options.onWaiting(waiting)
      if (this.#options.isUnwanted()) throw new BackupError(waiting)
      await pause(context, pauseMs)
    }
  }

  #maybeGiveUp(image: MetadataImage, obstacle: Response['obstacles'][number], waitedMs: number): void {
    const { message, patienceMs, partition: blocked, isTransaction = false } = obstacle
    const topic = blocked ? image.topics.byId(blocked.topicId)?.name : undefined
    if (topic === undefined) {
      if (waitedMs >= patienceMs) throw new BackupError(message, patienceMs === 0)
      return
    }
    const partition = { topic, partition: blocked!.partitionIndex }
    if (waitedMs < this.#stale.patienceMs(partition, patienceMs, isTransaction)) return
    const rest = message.slice(nameOf(partition).length)
    const reason = rest.startsWith(': ') ? rest.slice(': '.length) : `it${rest}`
    this.#stale.giveUp([{ ...partition, reason }], patienceMs === 0)
  }

  /** If the backup gives up on the partitions of a broker that fails, that broker gets no further steps. */
  async #sendToLeaders(step: number, fields: Partial<Request> = {}): Promise<Response> {
    const send = (broker: NodeId): Promise<ResponseInputOf<'CutBackup'>> =>
      this.#send(broker, step, fields).catch((error: unknown) => {
        if (!(error instanceof BackupError)) throw error
        const { image } = this.#dependencies.context.cluster
        const blockers = findBlockers(image, ({ leader }) => (leader === broker ? error.message : null))
        if (blockers.length === 0) throw error
        this.#stale.giveUpOrRetry(blockers)
        this.#leaders = this.#leaders.filter((leader) => leader !== broker)
        return {}
      })
    const responses = await Promise.all(this.#leaders.map(send))
    return {
      partitions: responses.flatMap(({ partitions = [] }) => partitions),
      pending: responses.reduce((sum, { pending = 0 }) => sum + pending, 0),
      obstacles: responses.flatMap(({ obstacles = [] }) => obstacles),
      unmarked: responses.flatMap(({ unmarked = [] }) => unmarked),
      repairs: responses.flatMap(({ repairs = [] }) => repairs),
    }
  }

  #send(broker: NodeId, step: number, fields: Partial<Request>): Promise<ResponseInputOf<'CutBackup'>> {
    const { isFull } = this.#options
    const request = {
      cutId: this.#cutId,
      step,
      isFull,
      listsUnmarked: false,
      omitted: [],
      lost: [],
      ...fields,
    }
    return callBroker(this.#dependencies, broker, 'CutBackup', request)
  }
}

/** @param reasonOf gets the partition, its `TOPIC ID/PARTITION` and its topic; returns null if nothing is wrong with it */
export function findBlockers(
  { topics }: MetadataImage,
  reasonOf: (partition: PartitionImage, id: string, topic: string) => string | null,
): Blocker[] {
  const blockers: Blocker[] = []
  for (const { name: topic, id, partitions } of topics.values()) {
    for (const [partition, image] of partitions.entries()) {
      const reason = reasonOf(image, `${id}/${partition}`, topic)
      if (reason !== null) blockers.push({ topic, partition, reason })
    }
  }
  return blockers
}

function findUnreported(image: MetadataImage, responses: readonly Response[]): Blocker[] {
  const reported = indexByPartition(responses)
  return findBlockers(image, ({ leaderEpoch, head }, id, topic) => {
    if (reported.get(id)?.leaderEpoch === leaderEpoch) return null
    if (head?.isRestored === true) return 'it is still being restored'
    return topic === TRANSACTIONS_TOPIC
      ? 'it is loading, or has a transaction that lacks a marker'
      : 'it is not served'
  })
}

/** A response from this broker's own shard is not decoded, so its type has optional fields. */
function toHead(head: NonNullable<Response['partitions'][number]['head']>): RemoteHead {
  return {
    ...head,
    staleEndOffset: head.staleEndOffset ?? NO_OFFSET,
    restoredAtMs: head.restoredAtMs ?? -1,
    origin: (head.origin ?? null) as RemoteHead['origin'],
    aborted: [...head.aborted] as RemoteHead['aborted'],
  }
}

/** If two brokers report the same partition, the higher leader epoch wins. */
function indexByPartition(responses: readonly Response[]): PartitionReports {
  const all = responses.flatMap(({ partitions }) => partitions).sort((a, b) => a.leaderEpoch - b.leaderEpoch)
  return new Map(all.map((one) => [idOf(one), one]))
}

export function idOf({ topicId, partitionIndex }: Request['omitted'][number]): string {
  return `${topicId}/${partitionIndex}`
}
