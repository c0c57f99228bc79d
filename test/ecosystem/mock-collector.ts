/** Stands in for Datadog's agent, Sentry's server and New Relic's collector, and keeps what they are sent. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { unzipSync } from 'node:zlib'
import { Unpackr } from 'msgpackr'
import { Authority } from '../rig/certificates.ts'

const unpackr = new Unpackr({ int64AsType: 'string', useRecords: false })

export type Tracer = 'datadog' | 'sentry' | 'newrelic'

export interface Span {
  /** In hex, as in `traceparent`. */
  readonly id: string
  readonly parentId: string | undefined
  readonly name: string
  readonly fields: Readonly<Record<string, unknown>>
}

interface Collected {
  readonly spans: Span[]
  /** Datadog's data streams, and the names of New Relic's metrics about Kafka. */
  readonly extras: Set<string>
}

const hex = (id: string): string => BigInt(id).toString(16).padStart(16, '0')

const READERS: Record<Tracer, (url: string, body: Buffer, into: Collected) => object> = {
  datadog(url, body, { spans, extras }) {
    if (url === '/v0.4/traces')
      for (const { span_id, parent_id, name, resource, service, type, error, meta, metrics } of unpackr
        .unpack(body)
        .flat()) {
        const fields = { resource, service, type, error, ...meta, ...metrics }
        spans.push({ id: hex(span_id), parentId: hex(parent_id), name, fields })
      }
    if (url === '/v0.1/pipeline_stats')
      for (const { Stats, Backlogs } of unpackr.unpack(body).Stats) {
        for (const { EdgeTags } of Stats) extras.add(EdgeTags.join())
        for (const { Tags } of Backlogs) extras.add(Tags.join())
      }
    return {}
  },
  sentry(_url, body, { spans }) {
    const items = String(body)
      .split('\n')
      .filter(Boolean)
      .flatMap((line) => JSON.parse(line).items ?? [])
    for (const { span_id, parent_span_id, name, status, attributes, links } of items) {
      const values = Object.entries<{ value: unknown }>(attributes).map(([key, { value }]) => [key, value])
      const fields = { status, links: links?.length, ...Object.fromEntries(values) }
      spans.push({ id: span_id, parentId: parent_span_id, name, fields })
    }
    return {}
  },
  newrelic(url, body, { spans, extras }) {
    const method = new URLSearchParams(url.split('?')[1]).get('method')
    const payload = JSON.parse(String(body))
    if (method === 'span_event_data')
      for (const [{ guid, parentId, name, ...own }, custom, agent] of payload[2])
        spans.push({ id: guid, parentId, name, fields: { ...own, ...custom, ...agent } })
    if (method === 'metric_data')
      for (const [{ name }] of payload[3])
        if (/^(MessageBroker|Message|OtherTransaction)\//.test(name)) extras.add(name)
    const account = {
      agent_run_id: '1',
      account_id: '1',
      trusted_account_key: '1',
      primary_application_id: '1',
    }
    return { return_value: method === 'connect' ? account : {} }
  },
}

export async function startMockCollector(tracer: Tracer) {
  const collected: Collected = { spans: [], extras: new Set() }
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const sent = await buffer(request)
    const body = /gzip|deflate/.test(request.headers['content-encoding'] ?? '') ? unzipSync(sent) : sent
    response.end(JSON.stringify(READERS[tracer](request.url!, body, collected)))
  }
  const authority = await Authority.create()
  const server =
    tracer === 'newrelic' ? createSecureServer(await authority.issue(['127.0.0.1'])) : createServer()
  server.on('request', (request, response) => void answer(request, response))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  return { collected, port, cert: authority.cert, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() }
}
