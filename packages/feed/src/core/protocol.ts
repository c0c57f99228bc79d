/**
 * The read side of Durable Streams, and its extensions for a browser's `EventSource`: what a request asks for, and the text of
 * the responses.
 *
 * Invariant: no response repeats text from the request.
 */
import { parseCursor } from './cursor.ts'
import type { Cursor } from './cursor.ts'

export type Start = Cursor | 'earliest' | 'now'
export type ResponseHeaders = Readonly<Record<string, string>>

export interface HttpRequest {
  readonly method: string
  readonly parameter: (name: string) => readonly string[]
  readonly header: (name: string) => string | null
}

export interface FeedRequest {
  readonly mode: 'head' | 'catch-up' | 'long-poll' | 'sse'
  readonly start: Start
  /** The protocol's `Stream-Cursor`. It only makes each poll's URL differ from the last one, for caches. */
  readonly pollNumber: string
}

/** Records for one subscriber. */
export interface Page {
  /** JSON texts without line breaks. */
  readonly items: readonly string[]
  /** The cursor after the items. */
  readonly cursor: string
  readonly isUpToDate: boolean
}

export interface WholeResponse {
  readonly status: number
  readonly headers: ResponseHeaders
  readonly body: string | null
}

/** Why a request gets no more records. The message is for the client, so it has no details of the cluster. */
export class Rejection extends Error {
  readonly status: 400 | 405 | 410 | 500 | 503

  constructor(status: Rejection['status'], message: string) {
    super(message)
    this.status = status
  }
}

/** The id of the `expired` event. `EventSource` sends it back when it reconnects, and then gets a 410, which stops it. */
const EXPIRED_ID = 'expired'
const COMMON_HEADERS = {
  'cache-control': 'private, no-store, no-transform',
  'x-content-type-options': 'nosniff',
}

export const SSE_HEADERS: ResponseHeaders = {
  ...COMMON_HEADERS,
  'content-type': 'text/event-stream',
  'x-accel-buffering': 'no',
}
/** Makes `EventSource` reconnect after a second. */
export const SSE_PREAMBLE = 'retry: 1000\n\n'
export const SSE_HEARTBEAT = ':\n\n'

export function expired(reason: string): Rejection {
  return new Rejection(410, `${reason}. Load the current state again, and continue with offset=now`)
}

export function unavailable(reason: string): Rejection {
  return new Rejection(503, `${reason}. Try again with the same offset`)
}

/** @throws Rejection */
export function parseRequest(request: HttpRequest): FeedRequest {
  if (request.method === 'HEAD') return { mode: 'head', start: 'now', pollNumber: '1' }
  if (request.method !== 'GET') throw new Rejection(405, 'a feed is read-only: use GET')
  const [offset, live, lastPoll] = ['offset', 'live', 'cursor'].map((name) => {
    const [value, ...others] = request.parameter(name)
    if (others.length > 0) throw new Rejection(400, `give the parameter ${name} only once`)
    return value
  })
  if (live !== undefined && live !== 'sse' && live !== 'long-poll')
    throw new Rejection(400, 'live must be sse or long-poll')
  return {
    mode: live ?? (isEventSource(request) ? 'sse' : 'catch-up'),
    // `EventSource` reconnects to the URL that it started with, so only the header has its position.
    start: parseStart(request.header('last-event-id') || (offset ?? '-1')),
    pollNumber: String(/^\d{1,15}$/.test(lastPoll ?? '') ? Number(lastPoll) + 1 : 1),
  }
}

export function pageResponse({ mode, pollNumber }: FeedRequest, page: Page): WholeResponse {
  const isTimeout = mode === 'long-poll' && page.items.length === 0 && page.isUpToDate
  const headers = {
    ...COMMON_HEADERS,
    'content-type': 'application/json',
    'stream-next-offset': page.cursor,
    'stream-cursor': pollNumber,
    ...(page.isUpToDate && { 'stream-up-to-date': 'true' }),
  }
  const body = isTimeout || mode === 'head' ? null : `[${page.items.join(',')}]`
  return { status: isTimeout ? 204 : 200, headers, body }
}

/** Both events have the id, so `EventSource` repeats nothing if the connection breaks between them. */
export function pageEvents({ pollNumber }: FeedRequest, { items, cursor, isUpToDate }: Page): string {
  const control = JSON.stringify({ streamNextOffset: cursor, streamCursor: pollNumber, upToDate: isUpToDate })
  const data = items.length === 0 ? '' : formatEvent('data', cursor, `[${items.join(',')}]`)
  return data + formatEvent('control', cursor, control)
}

/** `EventSource` hides the status from the page, and stops for good after any but 200. So it gets some rejections as events. */
export function rejectionResponse(request: HttpRequest, rejection: Rejection): WholeResponse {
  const { status, message } = rejection
  const isNewlyExpired = status === 410 && request.header('last-event-id') !== EXPIRED_ID
  if (isEventSource(request) && (status >= 500 || isNewlyExpired))
    return { status: 200, headers: SSE_HEADERS, body: SSE_PREAMBLE + rejectionEvent(rejection) }
  const headers = {
    ...COMMON_HEADERS,
    'content-type': 'text/plain; charset=utf-8',
    ...(status === 405 && { allow: 'GET, HEAD' }),
    ...(status >= 500 && { 'retry-after': '1' }),
  }
  return { status, headers, body: request.method === 'HEAD' ? null : `${message}\n` }
}

export function rejectionEvent({ status, message }: Rejection): string {
  return status === 410
    ? formatEvent('expired', EXPIRED_ID, message)
    : `event: unavailable\ndata: ${message}\n\n`
}

function formatEvent(name: string, id: string, data: string): string {
  return `event: ${name}\nid: ${id}\ndata: ${data}\n\n`
}

function isEventSource(request: HttpRequest): boolean {
  return request.method === 'GET' && request.header('accept')?.includes('text/event-stream') === true
}

function parseStart(text: string): Start {
  if (text === 'earliest' || text === '-1') return 'earliest'
  if (text === 'latest' || text === 'now') return 'now'
  if (text === EXPIRED_ID) throw expired('the cursor has expired')
  const cursor = parseCursor(text)
  if (cursor !== null) return cursor
  throw new Rejection(
    400,
    'offset and Last-Event-ID must be earliest, latest, or a cursor that this feed has sent',
  )
}
