/** The retry options of one job, and the header that carries them to the workers. docs/internals/record-layouts.md has its layout. */
import { messageOf } from '@millrace/base'
import { ConfigError, requireBetween, warnOfUnknownOptions } from '@millrace/client'
import type { Warnings } from '@millrace/client'
import type { RecordHeaderInput } from '@millrace/record'

/** How `consumer.work` retries one job. Each option overrides the worker's `retry` option of the same name, and `attempts` also ends its `delaysMs`. */
export interface JobRetryOptions {
  /** How many times the job is tried before `delaysMs`, including the first attempt. May be `Infinity`. */
  readonly attempts?: number | undefined
  /** The wait before the second attempt; doubles, with jitter. */
  readonly backoffMs?: number | undefined
  /** The maximum backoff between attempts. */
  readonly backoffMaxMs?: number | undefined
  /** Delays for further attempts after `attempts` is used up, one attempt for each. */
  readonly delaysMs?: readonly number[] | undefined
}

const RETRY_HEADER = 'millrace.retry'
const OPTION_NAMES: readonly string[] = Object.keys({
  attempts: true,
  backoffMs: true,
  backoffMaxMs: true,
  delaysMs: true,
} satisfies Record<keyof JobRetryOptions, true>)
/** Stands for `attempts: Infinity`, which JSON can't express. */
const UNLIMITED = 'Infinity'
const INT32_MAX = 2 ** 31 - 1
const DELAYS_MAX = 16
const DELAY_MS_MAX = 366 * 24 * 3_600_000

/**
 * Returns the headers with these options in place of any earlier ones. A record may be the application's own object, whose field
 * `retry` means something else. That causes only a warning.
 * @throws ConfigError for an option with an invalid value
 */
export function withJobRetry(
  headers: readonly RecordHeaderInput[] | undefined,
  retry: JobRetryOptions | null,
  warnings: Pick<Warnings, 'warn'> | undefined,
): readonly RecordHeaderInput[] | undefined {
  if (retry === null) return headers
  if (!isObject(retry)) {
    warnings?.warn('retry:type', "a record's retry must be an object such as { attempts: 5 }, and is ignored")
    return headers
  }
  if (warnings !== undefined) warnOfUnknownOptions(warnings, "a record's retry", retry, OPTION_NAMES)
  const names = Object.keys(retry)
  if (names.length > 0 && !names.some((name) => OPTION_NAMES.includes(name))) return headers
  const options = pickValidOptions(retry)
  const value = JSON.stringify(options.attempts === Infinity ? { ...options, attempts: UNLIMITED } : options)
  return [...(headers ?? []).filter(({ key }) => key !== RETRY_HEADER), { key: RETRY_HEADER, value }]
}

/**
 * Ignores unknown fields, which a newer release may write.
 * @returns only the options that the job sets; null if it has no such header
 * @throws ConfigError if the header is invalid
 */
export function decodeJobRetry(headers: readonly RecordHeaderInput[]): JobRetryOptions | null {
  const header = headers.findLast(({ key }) => key === RETRY_HEADER)
  if (header === undefined) return null
  const { value } = header
  try {
    const text = typeof value === 'string' ? value : Buffer.from(value ?? []).toString()
    const fields = JSON.parse(text) as JobRetryOptions
    if (!isObject(fields)) throw new ConfigError('it is not an object')
    const isUnlimited = (fields.attempts as unknown) === UNLIMITED
    return pickValidOptions(isUnlimited ? { ...fields, attempts: Infinity } : fields)
  } catch (error) {
    throw new ConfigError(`the job's header ${RETRY_HEADER} is invalid: ${messageOf(error)}`)
  }
}

function isObject(value: unknown): boolean {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Leaves out undefined options, so that the result can be spread over the worker's options. */
function pickValidOptions({ attempts, backoffMs, backoffMaxMs, delaysMs }: JobRetryOptions): JobRetryOptions {
  if (attempts !== undefined && attempts !== Infinity)
    requireBetween('retry.attempts', attempts, 1, INT32_MAX)
  if (backoffMs !== undefined) requireBetween('retry.backoffMs', backoffMs, 0, INT32_MAX)
  if (backoffMaxMs !== undefined) requireBetween('retry.backoffMaxMs', backoffMaxMs, 0, INT32_MAX)
  if ((backoffMs ?? 0) > (backoffMaxMs ?? Infinity))
    throw new ConfigError(
      `retry.backoffMs (${backoffMs}) is above retry.backoffMaxMs (${backoffMaxMs}): raise backoffMaxMs, or lower backoffMs`,
    )
  if (delaysMs !== undefined) requireDelays(delaysMs, attempts)
  const entries = Object.entries({ attempts, backoffMs, backoffMaxMs, delaysMs })
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined))
}

function requireDelays(delaysMs: readonly number[], attempts: number | undefined): void {
  if (!Array.isArray(delaysMs as unknown))
    throw new ConfigError('retry.delaysMs must be a list, such as [60_000, 3_600_000]')
  for (const delayMs of delaysMs) requireBetween('each of retry.delaysMs', delayMs, 1, DELAY_MS_MAX)
  if (new Set(delaysMs).size > DELAYS_MAX)
    throw new ConfigError(
      `retry.delaysMs has more than ${DELAYS_MAX} different delays: repeat a delay instead`,
    )
  if (attempts === Infinity && delaysMs.length > 0)
    throw new ConfigError(
      'retry.delaysMs follow the attempts, which never end with attempts: Infinity. Set a number of attempts, or leave out delaysMs',
    )
}
