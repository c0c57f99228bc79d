/**
 * Signs and sends one request for each attempt, as Standard Webhooks specifies (standardwebhooks.com).
 *
 * Must not know: retries, order and commits, which are the run's.
 * Invariants: no record influences the URL; no error has a secret, a header's value, or the URL's path or query.
 */
import { createHmac } from 'node:crypto'
import { COMPLETE_RUN_OPTIONS, FAILURE_KIND, messageOf } from '@millrace/base'
import { ConfigError } from '@millrace/client'
import { encodeBody, formatEvent } from './request-body.ts'
import { completeRunOptions } from './run-options.ts'
import { failureKindOf, WebhookError } from './webhook-error.ts'
import { resolveEndpoint } from './webhook-options.ts'
import type { Endpoint, WebhookMessage, WebhookOptions } from './webhook-options.ts'

/** A response is read up to these limits, so that its connection can be used again. Beyond them, the connection is closed. */
const RESPONSE_BYTES_MAX = 64 * 1024
const RESPONSE_WAIT_MS = 1000
const QUOTED_LENGTH_MAX = 300

/**
 * Returns a handler for `consumer.run` that POSTs each message to a URL. Only a 2xx response succeeds, and 410 stops the run.
 * Pass the handler directly, because it changes the run's defaults: `concurrency: 16`, `order: 'key'`, `timeoutMs: 30_000`, ten
 * attempts, dead letters, `Retry-After`, and a circuit breaker.
 *
 * @throws ConfigError for invalid options
 * @example
 * ```ts
 * const secret = process.env['WEBHOOK_SECRET']!
 * await consumer.run('orders', webhook({ url: 'https://shop.example/api/orders', secret })).done
 * ```
 */
export function webhook<Item extends WebhookMessage = WebhookMessage>(
  options: WebhookOptions<Item>,
): (message: Item, attempt: { readonly id: string; readonly signal: AbortSignal }) => Promise<void> {
  const endpoint = resolveEndpoint(options)
  const { body: bodyOf = formatEvent } = options
  let hasRun = false
  const handler = async (
    message: Item,
    { id, signal }: { readonly id: string; readonly signal: AbortSignal },
  ): Promise<void> => {
    if (!hasRun) throw createWrappedError()
    // Only the id's hash is sent, because Standard Webhooks forbids the dots that a topic's name may have.
    await post(
      endpoint,
      `msg_${id.slice(id.lastIndexOf('/') + 1)}`,
      encodeBody(await bodyOf(message)),
      signal,
    )
  }
  const complete: typeof completeRunOptions = (method, given) => {
    hasRun = true
    return completeRunOptions(method, given)
  }
  return Object.assign(handler, { [COMPLETE_RUN_OPTIONS]: complete })
}

function createWrappedError(): Error {
  const text =
    'a webhook that another handler calls has no timeout and no circuit breaker. Pass it directly: run(topic, webhook({ url, secret })). That needs a consumer of the same release'
  return Object.assign(new ConfigError(text), { [FAILURE_KIND]: 'fatal' })
}

/** @throws WebhookError */
async function post(endpoint: Endpoint, id: string, body: Uint8Array, signal: AbortSignal): Promise<void> {
  const { url, keys, secretTexts } = endpoint
  const timestamp = String(Math.floor(Date.now() / 1000))
  const signatures = keys.map((key) =>
    createHmac('sha256', key).update(`${id}.${timestamp}.`).update(body).digest('base64'),
  )
  const headers = {
    ...endpoint.headers,
    'webhook-id': id,
    'webhook-timestamp': timestamp,
    'webhook-signature': signatures.map((signature) => `v1,${signature}`).join(' '),
  }
  const secrets = [...signatures, ...secretTexts]
  const response = await fetch(url, { method: 'POST', headers, body, redirect: 'manual', signal }).catch(
    (error: unknown) => {
      // The error is not kept as the cause, because it may have the whole URL.
      throw new WebhookError(`${url.origin} has not responded: ${quote(describe(error), secrets)}`, null)
    },
  )
  const text = await readStart(response)
  if (response.ok) return
  const { status } = response
  // The other responses say nothing about the message, and one to a failed authentication may quote what it expected.
  const detail = failureKindOf(status) === undefined ? quote(text, secrets) : ''
  const summary = `${url.origin} has responded with status ${status}${detail && `: ${detail}`}`
  throw new WebhookError(summary, status, response.headers)
}

/** Never rejects, because the status has decided the result. */
async function readStart({ body }: Response): Promise<string> {
  const chunks: Uint8Array[] = []
  let bytes = 0
  const collector = new WritableStream<Uint8Array>({
    write(chunk) {
      chunks.push(chunk)
      if ((bytes += chunk.length) > RESPONSE_BYTES_MAX) throw new RangeError('the response is too long')
    },
  })
  await body?.pipeTo(collector, { signal: AbortSignal.timeout(RESPONSE_WAIT_MS) }).catch(() => undefined)
  return Buffer.concat(chunks).toString()
}

/** `fetch` hides the reason in `cause`, which has one error for each address if the host has several. */
function describe(error: unknown): string {
  const { cause = error } = Object(error) as { cause?: unknown }
  const { errors = [cause] } = Object(cause) as { errors?: unknown[] }
  return errors.map((each) => messageOf(each)).join(', ')
}

/** Makes one short line for logs and dead letters. */
function quote(text: string, secrets: readonly string[]): string {
  const cleaned = secrets.reduce((rest, secret) => rest.replaceAll(secret, '[hidden]'), text)
  const line = cleaned.replaceAll(/[\s\p{Cc}]+/gu, ' ').trim()
  return line.length > QUOTED_LENGTH_MAX ? `${line.slice(0, QUOTED_LENGTH_MAX).toWellFormed()}…` : line
}
