/** The retry options of one job, and the header that carries them to the workers. docs/internals/record-layouts.md has its layout. */
import {
  either,
  int,
  INT_MAX,
  isObject,
  listOf,
  messageOf,
  nested,
  oneOf,
  type OptionTable,
} from '@millrace/base'
import { checkOptions, ConfigError } from '@millrace/client'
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
/** Stands for `attempts: Infinity`, which JSON can't express. */
const UNLIMITED = 'Infinity'
const DELAYS_MAX = 16

const JOB_RETRY_OPTIONS = {
  attempts: either(int(1, INT_MAX), oneOf([Infinity])),
  backoffMs: int(0, INT_MAX),
  backoffMaxMs: int(0, INT_MAX),
  delaysMs: listOf(int(1, 366 * 24 * 3_600_000), 'a list, such as [60_000, 3_600_000]'),
} satisfies OptionTable<JobRetryOptions>
const RETRY_FIELD = { retry: nested(JOB_RETRY_OPTIONS, 'an object such as { attempts: 5 }') }

/** Returns the headers with these options in place of any earlier ones. @throws ConfigError */
export function withJobRetry(
  headers: readonly RecordHeaderInput[] | undefined,
  retry: JobRetryOptions | null,
): readonly RecordHeaderInput[] | undefined {
  if (retry === null) return headers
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
    if (!isObject(fields as unknown)) throw new ConfigError('it is not an object')
    const { attempts, backoffMs, backoffMaxMs, delaysMs } = fields
    const isUnlimited = (attempts as unknown) === UNLIMITED
    return pickValidOptions({
      attempts: isUnlimited ? Infinity : attempts,
      backoffMs,
      backoffMaxMs,
      delaysMs,
    })
  } catch (error) {
    throw new ConfigError(`the job's header ${RETRY_HEADER} is invalid: ${messageOf(error)}`)
  }
}

/** Leaves out undefined options, so that the result can be spread over the worker's options. */
function pickValidOptions(retry: JobRetryOptions): JobRetryOptions {
  checkOptions('a record', RETRY_FIELD, { retry })
  const { attempts, backoffMs, backoffMaxMs, delaysMs } = retry
  if ((backoffMs ?? 0) > (backoffMaxMs ?? Infinity))
    throw new ConfigError(
      `retry.backoffMs (${backoffMs}) is above retry.backoffMaxMs (${backoffMaxMs}): raise backoffMaxMs, or lower backoffMs`,
    )
  if (delaysMs !== undefined) requireDelays(delaysMs, attempts)
  const entries = Object.entries({ attempts, backoffMs, backoffMaxMs, delaysMs })
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined))
}

function requireDelays(delaysMs: readonly number[], attempts: number | undefined): void {
  if (new Set(delaysMs).size > DELAYS_MAX)
    throw new ConfigError(
      `retry.delaysMs has more than ${DELAYS_MAX} different delays: repeat a delay instead`,
    )
  if (attempts === Infinity && delaysMs.length > 0)
    throw new ConfigError(
      'retry.delaysMs follow the attempts, which never end with attempts: Infinity. Set a number of attempts, or leave out delaysMs',
    )
}
