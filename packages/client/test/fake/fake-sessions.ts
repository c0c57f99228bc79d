/** A fake broker's fetch sessions, after Apache Kafka's. The code behind them sees only full requests and gives full responses. */
import { ZERO_UUID } from '@millrace/base'
import type { HandlerResponse } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'

type Request = RequestOf<'Fetch'>
type Topic = Omit<Request['topics'][number], 'partitions'>
type Response = ResponseInputOf<'Fetch'>

interface CachedPartition {
  readonly topic: Topic
  wanted: Request['topics'][number]['partitions'][number]
  /** The offsets of the last response; empty if the next one must list the partition. */
  reported: string
}

interface Session {
  epoch: number
  readonly partitions: Map<string, CachedPartition>
}

export interface SessionFetch {
  readonly request: Request
  readonly toResponse: (response: HandlerResponse) => HandlerResponse
}

export class FakeSessions {
  readonly byId = new Map<number, Session>()
  #nextId = 1

  /** @returns an error code if the request does not fit its session */
  begin(request: Request, mayCreate: boolean): SessionFetch | number {
    const isFull = request.sessionEpoch <= 0
    if (isFull) this.byId.delete(request.sessionId)
    if (isFull && (request.sessionEpoch < 0 || !mayCreate))
      return { request, toResponse: (response) => response }
    const sessionId = isFull ? this.#nextId++ : request.sessionId
    if (isFull) this.byId.set(sessionId, { epoch: 0, partitions: new Map() })
    const session = this.byId.get(sessionId)
    if (session === undefined) return ErrorCode.FETCH_SESSION_ID_NOT_FOUND
    if (session.epoch !== request.sessionEpoch) return ErrorCode.INVALID_FETCH_SESSION_EPOCH
    session.epoch++
    for (const { partitions, ...topic } of request.topics) {
      for (const wanted of partitions) {
        const key = keyOf(topic, wanted.partition)
        session.partitions.set(key, { topic, wanted, reported: session.partitions.get(key)?.reported ?? '' })
      }
    }
    for (const topic of request.forgottenTopicsData)
      for (const partition of topic.partitions) session.partitions.delete(keyOf(topic, partition))
    const byTopic = Map.groupBy(session.partitions.values(), ({ topic }) => keyOf(topic, 0))
    const topics = [...byTopic.values()].map((cached) => ({
      ...cached[0]!.topic,
      partitions: cached.map(({ wanted }) => wanted),
    }))
    return {
      request: { ...request, topics },
      toResponse: (response) => ({ ...omitUnchanged(session, response as Response), sessionId }),
    }
  }
}

function omitUnchanged({ partitions: cache }: Session, response: Response): Response {
  const responses = response.responses.map((topic) => ({
    ...topic,
    partitions: topic.partitions.filter((data) => {
      const key = keyOf(topic, data.partitionIndex)
      const cached = cache.get(key)
      if (cached === undefined) return true
      const before = cached.reported
      cached.reported = data.errorCode
        ? ''
        : `${data.highWatermark} ${data.lastStableOffset} ${data.logStartOffset}`
      const hasRecords = (data.records?.length ?? 0) > 0
      // A partition that has returned records moves to the end, so that the others get their turn.
      if (hasRecords && cache.delete(key)) cache.set(key, cached)
      const isRedirected = (data.preferredReadReplica ?? -1) >= 0 || data.divergingEpoch !== undefined
      return hasRecords || isRedirected || before === '' || before !== cached.reported
    }),
  }))
  return { ...response, responses: responses.filter(({ partitions }) => partitions.length > 0) }
}

function keyOf({ topic, topicId }: Partial<Topic>, partition: number): string {
  return `${topic ?? ''} ${topicId ?? ZERO_UUID} ${partition}`
}
