/** A receiver on loopback that verifies each request with the library of Standard Webhooks. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http'
import { text } from 'node:stream/consumers'
import { Webhook } from 'standardwebhooks'
import { onTestFinished } from 'vitest'
import { freePort } from '../../../test/rig/free-port.ts'

export const SECRET = 'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw'
export const NEXT_SECRET = `whsec_${Buffer.alloc(32, 'next+secret?').toString('base64')}`

export interface Received {
  readonly path: string
  readonly headers: IncomingHttpHeaders
  readonly body: string
  /** The verified payload. Throws if the signature is wrong. */
  readonly event: { readonly key: unknown; readonly data: unknown }
  /** What the receiver has returned; undefined while it has not, or if it has written the response itself. */
  status?: number | void
}

type Respond = (request: Received, response: ServerResponse) => number | void | Promise<number | void>

export function verify({ body, headers }: Pick<Received, 'body' | 'headers'>, secret = SECRET): unknown {
  return new Webhook(secret).verify(body, headers as Record<string, string>)
}

/** @param respond returns a status, or nothing if it takes care of the response */
export async function startReceiver(respond: Respond = () => 204) {
  const port = await freePort()
  const requests: Received[] = []
  const server = createServer((message, response) => void handle(message, response))
  async function handle(message: IncomingMessage, response: ServerResponse): Promise<void> {
    const request: Received = {
      path: message.url!,
      headers: message.headers,
      body: await text(message).catch(() => ''),
      get event() {
        return verify(this) as Received['event']
      },
    }
    requests.push(request)
    request.status = await receiver.respond(request, response)
    if (request.status !== undefined) response.writeHead(request.status).end()
  }
  const receiver = {
    url: `http://127.0.0.1:${port}/hook`,
    requests,
    respond,
    /** The `data` of the requests that have got a 2xx. */
    accepted: () => requests.filter(({ status }) => status! < 300).map(({ event }) => event.data),
    start: async () => void (await once(server.listen(port, '127.0.0.1'), 'listening')),
    stop: () => server.close().closeAllConnections(),
  }
  onTestFinished(receiver.stop)
  await receiver.start()
  return receiver
}
