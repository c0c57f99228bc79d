/**
 * One member's ShareFetch and ShareAcknowledge requests, with a line in the group's transcript for each. In a line, `2-4x1`
 * stands for offsets 2 to 4 with delivery count 1. Partitions that carried no acknowledgements and have no news are left out.
 */
import type { Uuid } from '@millrace/base'
import { AcknowledgeType, ErrorCode, type RequestInputOf, type ResponseOf } from '@millrace/protocol'
import { RecordBatchView } from '@millrace/record'
import type { RawConnection } from '../rig/raw-connection.ts'
import { eventually } from './consumer-group-transcript.ts'
import { errorName } from './scenario.ts'

/** The first offset, the last offset, and one type for all offsets or one for each. */
export type Acknowledgement = readonly [number, number, ...number[]]
type Fetched = ResponseOf<'ShareFetch'>
type FetchedPartition = Fetched['responses'][number]['partitions'][number]

interface Target {
  /** Default: that of `t`. */
  readonly topicId?: Uuid
  /** The partitions that the request names. Default: partition 0 */
  readonly partitions?: readonly number[]
  /** For the first of these partitions. */
  readonly acknowledging?: readonly Acknowledgement[]
  readonly version?: number
}
export type FetchChanges = Target & Partial<RequestInputOf<'ShareFetch'>>
export type AcknowledgeChanges = Target & Partial<RequestInputOf<'ShareAcknowledge'>>

interface Transcript {
  readonly groupId: string
  readonly topicId: Uuid
  labelOf(topicId: string): string
  note(what: string, errorCode: number, ...details: readonly unknown[]): void
}

/** How long a fetch waits if it should find nothing. */
const IDLE_MS = 100
const TYPE_NAMES = new Map<number, string>(
  Object.entries(AcknowledgeType).map(([name, type]) => [type, name.toLowerCase()]),
)
/** A request with one of these errors does not use up its epoch. */
const SESSION_ERRORS: readonly number[] = [
  ErrorCode.INVALID_SHARE_SESSION_EPOCH,
  ErrorCode.SHARE_SESSION_NOT_FOUND,
  ErrorCode.SHARE_SESSION_LIMIT_REACHED,
  ErrorCode.INVALID_REQUEST,
]

export class ShareSession {
  connection: RawConnection
  /** Of the next request. */
  epoch = 0
  readonly #transcript: Transcript
  readonly #name: string

  constructor(transcript: Transcript, name: string, connection: RawConnection) {
    this.#transcript = transcript
    this.#name = name
    this.connection = connection
  }

  /** Sends a ShareFetch, and writes no line. */
  async send(changes: FetchChanges = {}): Promise<Fetched> {
    const limits = { maxWaitMs: IDLE_MS, minBytes: 1, maxRecords: 500, batchSize: 500 }
    const request = { ...this.#request(changes), ...limits, ...changes }
    const response = await this.connection.request('ShareFetch', changes.version ?? 2, request)
    this.#advance(request.shareSessionEpoch, response.errorCode)
    return response
  }

  /** One ShareFetch. */
  async fetch(what = 'fetches', changes: FetchChanges = {}): Promise<void> {
    const response = await this.send(changes)
    const { acknowledging = [], partitions = [0] } = changes
    const acknowledged = acknowledging.length > 0 ? partitions[0]! : null
    const label = [this.#name, what, ...acknowledging.map(acknowledgementText)].join(' ')
    this.#transcript.note(label, response.errorCode, ...this.#news(response, acknowledged))
  }

  /** Fetches until there are records or errors. A broker may respond with neither while it loads a share-partition. */
  async untilNews(changes: FetchChanges = {}): Promise<Fetched> {
    return eventually(
      () => this.send(changes),
      (response) => response.errorCode !== ErrorCode.NONE || this.#news(response, null).length > 0,
    )
  }

  /** @returns the acquired ranges */
  async acquire(what = 'acquires', changes: FetchChanges = {}): Promise<FetchedPartition['acquiredRecords']> {
    const response = await this.untilNews(changes)
    this.#transcript.note(`${this.#name} ${what}`, response.errorCode, ...this.#news(response, null))
    return response.responses.flatMap(({ partitions }) => partitions).flatMap(mergedRanges)
  }

  /** One ShareAcknowledge for partition 0 of `t`. */
  acknowledge(...acknowledging: readonly Acknowledgement[]): Promise<void> {
    return this.acknowledgeWith('sends', { acknowledging })
  }

  async acknowledgeWith(what: string, changes: AcknowledgeChanges): Promise<void> {
    const request = { ...this.#request(changes), ...changes }
    const { errorCode, responses } = await this.connection.request(
      'ShareAcknowledge',
      changes.version ?? 2,
      request,
    )
    this.#advance(request.shareSessionEpoch, errorCode)
    const results = responses.flatMap(({ topicId, partitions }) =>
      partitions.map(
        (each) => `${this.#transcript.labelOf(topicId)}:${each.partitionIndex} ${errorName(each.errorCode)}`,
      ),
    )
    const label = [this.#name, what, ...(changes.acknowledging ?? []).map(acknowledgementText)].join(' ')
    this.#transcript.note(label, errorCode, ...results.sort())
  }

  close(...acknowledging: readonly Acknowledgement[]): Promise<void> {
    const partitions = acknowledging.length > 0 ? [0] : []
    return this.acknowledgeWith('closes', { shareSessionEpoch: -1, acknowledging, partitions })
  }

  #request({ topicId = this.#transcript.topicId, partitions = [0], acknowledging = [] }: Target) {
    const batches = acknowledging.map(([firstOffset, lastOffset, ...acknowledgeTypes]) => ({
      firstOffset,
      lastOffset,
      acknowledgeTypes,
    }))
    const named = partitions.map((partitionIndex, index) => ({
      partitionIndex,
      acknowledgementBatches: index === 0 ? batches : [],
    }))
    return {
      groupId: this.#transcript.groupId,
      memberId: this.#name,
      shareSessionEpoch: this.epoch,
      topics: named.length === 0 ? [] : [{ topicId, partitions: named }],
    }
  }

  #advance(sentEpoch: number, errorCode: number): void {
    if (!SESSION_ERRORS.includes(errorCode)) this.epoch = sentEpoch + 1
  }

  #news({ responses }: Fetched, acknowledged: number | null): string[] {
    const lines = responses.flatMap(({ topicId, partitions }) =>
      partitions.flatMap((partition) => {
        const { partitionIndex, errorCode, acknowledgeErrorCode, acquiredRecords } = partition
        const hasResult = partitionIndex === acknowledged || acknowledgeErrorCode !== ErrorCode.NONE
        const words = [
          ...(errorCode === ErrorCode.NONE ? [] : [errorName(errorCode)]),
          ...(hasResult ? [`acknowledged ${errorName(acknowledgeErrorCode)}`] : []),
          ...(acquiredRecords.length === 0 ? [] : [rangesText(partition), 'in', batchesText(partition)]),
        ]
        return words.length === 0
          ? []
          : `${this.#transcript.labelOf(topicId)}:${partitionIndex} ${words.join(' ')}`
      }),
    )
    return lines.sort()
  }
}

function acknowledgementText([firstOffset, lastOffset, ...types]: Acknowledgement): string {
  return `${firstOffset}-${lastOffset}=${types.map((type) => TYPE_NAMES.get(type) ?? type).join()}`
}

/** Adjacent ranges with the same delivery count are merged, because a client treats them alike. */
function mergedRanges({ acquiredRecords }: FetchedPartition): FetchedPartition['acquiredRecords'] {
  const merged: { firstOffset: number; lastOffset: number; deliveryCount: number }[] = []
  for (const range of acquiredRecords) {
    const last = merged.at(-1)
    const continues = last?.lastOffset === range.firstOffset - 1 && last.deliveryCount === range.deliveryCount
    if (continues) last.lastOffset = range.lastOffset
    else merged.push({ ...range })
  }
  return merged
}

function rangesText(partition: FetchedPartition): string {
  return mergedRanges(partition)
    .map((each) => `${each.firstOffset}-${each.lastOffset}x${each.deliveryCount}`)
    .join()
}

function batchesText({ records }: FetchedPartition): string {
  const bytes = Buffer.from(records ?? [])
  const batches: string[] = []
  for (const view = new RecordBatchView(bytes); view.position < bytes.length; view.at(bytes, view.end))
    batches.push(view.isControl ? `marker ${view.baseOffset}` : `${view.baseOffset}-${view.lastOffset}`)
  return `[${batches.join()}]`
}
