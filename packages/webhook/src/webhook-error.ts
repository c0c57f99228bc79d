/** Decides what a failed request means for the run. */
import { FAILURE_KIND, type FailureKind, KIND } from '@millrace/base'
import { MillraceError } from '@millrace/client'

const FIX_CREDENTIALS = 'Check that the receiver has the same secret, and the headers that it needs'
const FIX_URL = 'Check the URL, and that the receiver is deployed and accepts POST'
/** The statuses besides redirects that describe the endpoint rather than the message, with their remedies. */
const OUTAGES: ReadonlyMap<number, string> = new Map([
  [401, FIX_CREDENTIALS],
  [403, FIX_CREDENTIALS],
  [404, FIX_URL],
  [405, FIX_URL],
  [429, 'Lower the concurrency, or set a rate limit'],
  ...[408, 502, 503, 504].map((status) => [status, 'Check that the receiver is running'] as const),
])
/** The pause after a 429 without `Retry-After`, and the shortest pause. */
const RETRY_AFTER_MS_MIN = 1000

/**
 * A webhook's request has failed. `code` is `WEBHOOK_UNAVAILABLE` for an outage, `WEBHOOK_GONE` for the status 410, and
 * `WEBHOOK_FAILED` if the message may be at fault.
 */
export class WebhookError extends MillraceError {
  static override readonly [KIND] = 'WebhookError'
  override readonly name = 'WebhookError'
  /** The HTTP status; null if there was no response. */
  readonly status: number | null
  /** How long the receiver has asked the sender to pause, with the status 429 or 503. */
  readonly retryAfterMs: number | undefined
  /** @unpublished */
  readonly [FAILURE_KIND]: FailureKind | undefined

  /** @internal @unpublished */
  constructor(text: string, status: number | null, headers?: Headers) {
    const kind = failureKindOf(status)
    const code =
      kind === 'fatal' ? 'WEBHOOK_GONE' : kind === 'outage' ? 'WEBHOOK_UNAVAILABLE' : 'WEBHOOK_FAILED'
    super(code, `${text}. ${remedyFor(status)}`, kind !== 'fatal')
    this.status = status
    this[FAILURE_KIND] = kind
    const retryAfter = headers?.get('retry-after') ?? null
    const asksForPause = status === 429 || (status === 503 && retryAfter !== null)
    this.retryAfterMs = asksForPause ? parseRetryAfter(retryAfter ?? '', receiverTimeOf(headers)) : undefined
  }
}

export function failureKindOf(status: number | null): FailureKind | undefined {
  if (status === 410) return 'fatal'
  return status === null || status < 400 || OUTAGES.has(status) ? 'outage' : undefined
}

function remedyFor(status: number | null): string {
  if (status === null) return 'Check the URL, and that the receiver is running'
  if (status === 410)
    return 'The receiver wants no more messages: remove this webhook, or give it another URL'
  if (status < 400) return 'Redirects are not followed: give the final URL'
  return OUTAGES.get(status) ?? "See the receiver's log"
}

/** The receiver's clock, or this machine's if the response has no valid `Date`. */
function receiverTimeOf(headers: Headers | undefined): number {
  return Date.parse(headers?.get('date') ?? '') || Date.now()
}

/** @param text seconds or a date (RFC 9110, section 10.2.3) */
function parseRetryAfter(text: string, receiverTimeMs: number): number {
  const delayMs = /^[\d.]+$/.test(text) ? Number(text) * 1000 : Date.parse(text) - receiverTimeMs
  return delayMs > RETRY_AFTER_MS_MIN ? delayMs : RETRY_AFTER_MS_MIN
}
