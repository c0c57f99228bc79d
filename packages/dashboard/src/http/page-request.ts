/** Checks that a request comes from the dashboard's own page, and reads its body. */
import type { IncomingMessage } from 'node:http'

/** Pages of other sites can't send a custom header without CORS permission, which is never granted. */
const PAGE_HEADER = 'x-millrace-dashboard'

/** A request that can't be answered. The message is shown to the user. */
export class RequestError extends Error {
  override readonly name = 'RequestError'
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

type Head = Pick<IncomingMessage, 'headers' | 'method'>

/** @throws RequestError */
export function requirePage({ headers, method }: Head): void {
  const site = headers['sec-fetch-site']
  const isOwn = headers[PAGE_HEADER] !== undefined && (site === undefined || site === 'same-origin')
  // Browsers send the origin with every request except GET and HEAD.
  const isSameOrigin = method === 'GET' || isOrigin(headers.origin, headers.host)
  if (!isOwn || !isSameOrigin) throw new RequestError(403, 'only the dashboard’s own page can ask for this')
}

/** A proxy may terminate HTTPS for us, so the scheme is ignored. */
function isOrigin(origin: string | undefined, host: string | undefined): boolean {
  return origin !== undefined && host !== undefined && URL.parse(origin)?.host === host.toLowerCase()
}

/** @throws RequestError */
export async function readJson(request: IncomingMessage, bytesMax: number): Promise<unknown> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length
    if (bytes > bytesMax) throw new RequestError(413, `more than ${bytesMax} bytes can’t be sent from here`)
    chunks.push(chunk)
  }
  try {
    return JSON.parse(Buffer.concat(chunks).toString()) as unknown
  } catch {
    // The parser's message would point at characters that the user has never seen.
    throw new RequestError(400, 'the request is not JSON')
  }
}
