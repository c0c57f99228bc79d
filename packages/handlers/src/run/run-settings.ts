/** Checks the options of a run, and fills in their defaults. */
import { applyDefaults, INT_MAX } from '@millrace/base'
import type { AnyOptionTable, BackoffOptions } from '@millrace/base'
import { checkOptions, ConfigError, topicNameOf } from '@millrace/client'
import type { RetryPolicy } from '@millrace/member'
import type { JobRetryOptions } from '@millrace/producer-client'
import type { ResolvedGroupOptions } from '@millrace/reader'
import type { FailureTopic } from '../failures/create-topics.ts'
import {
  deadLetterTopic,
  requireTopicName,
  retryDelayMs,
  retryTopic,
  topicNameProblem,
} from '../failures/topic-names.ts'
import { RETRY_OPTIONS, RUN_BATCHES_OPTIONS, RUN_OPTIONS, WORK_OPTIONS } from './run-options.ts'
import { resolveThrottle } from './throttle-settings.ts'
import type { ThrottleSettings } from './throttle-settings.ts'
import type { RetryOptions, RunBatchesOptions } from './run-options.ts'

export type AnyRunOptions = RunBatchesOptions<unknown, unknown>

export interface RunSettings extends RetryPolicy {
  readonly concurrency: number
  readonly order: NonNullable<AnyRunOptions['order']>
  readonly aheadMax: number
  readonly batchSize: number
  readonly batchWaitMs: number
  /** The timeout of each attempt; Infinity if there is none. */
  readonly timeoutMs: number
  readonly drainMs: number
  readonly backoff: BackoffOptions
  readonly when: RetryOptions['when']
  /** The options as the application has given them. */
  readonly retry: RetryOptions
  readonly throttle: ThrottleSettings | null
  /** Null unless `onFailure` is `dead-letter`. */
  readonly deadLetterTopic: string | null
  /** The retry and dead-letter topics that the run needs. */
  readonly copyTopics: readonly FailureTopic[]
}

/** Other libraries' names for our options. */
const OTHER_NAMES = {
  "from: 'earliest'": 'fromBeginning autoOffsetReset offsetReset',
  concurrency: 'partitionsConsumedConcurrently',
  rateLimit: 'limiter',
  'retry: { attempts }': 'attempts retries',
  'retry: { backoffMs }': 'backoff',
}

const DEFAULT_POLL_INTERVAL_MS = 300_000
const DEFAULT_BACKOFF_MAX_MS = 30_000
const LONG_BACKOFF_FACTOR = 32
/** The most distinct delays. Each needs its own topic. */
const DELAYS_MAX = 16

/** Checks each option on its own. Some options of other methods get a remedy of their own. @throws ConfigError */
export function checkRunOptions(method: string, table: AnyOptionTable, options: AnyRunOptions): void {
  const { commit, autoCommit, order, onFailure, transactionalId } = options as Record<string, unknown>
  if (commit === 'manual' || autoCommit === false)
    throw new ConfigError(
      'a run commits each message when its handler has returned, so it has no manual commits: leave out commit and autoCommit, or use subscribe',
    )
  if (method === 'work' && order !== undefined)
    throw new ConfigError('work handles jobs in no order: leave out order, or use run')
  if (method === 'work' && onFailure === 'stop')
    throw new ConfigError(
      "work can't stop at a failed job, because other workers would get it: set onFailure to 'dead-letter' or 'skip', or use run",
    )
  if (transactionalId !== undefined && 'transactionTimeoutMs' in table)
    throw new ConfigError(
      `${method} makes its own transactional id, which begins with the group's name: leave out transactionalId`,
    )
  checkOptions(method, table, options, { otherNames: OTHER_NAMES })
}

/** @throws ConfigError that names the option and the remedy */
export function resolveRunSettings(
  options: AnyRunOptions,
  group: ResolvedGroupOptions,
  isBatch: boolean,
): RunSettings {
  const sizes = resolveSizes(options, isBatch)
  const { order, onFailure } = applyDefaults(RUN_OPTIONS, options)
  const retry = resolveRetry(options.retry ?? {})
  const disposal = resolveOnFailure(onFailure, group.group)
  const throttle = resolveThrottle(options)
  return {
    ...sizes,
    batchSize: Math.min(sizes.batchSize, throttle?.rateLimit?.max ?? Infinity),
    throttle,
    ...resolveTimeouts(options, group),
    ...retry,
    retry: { ...options.retry },
    ...disposal,
    order,
    copyTopics: listFailureTopics(group.group, retry.delaysMs, disposal.deadLetterTopic),
  }
}

/** @throws ConfigError that names the option and the remedy */
export function resolveWorkSettings(options: AnyRunOptions, group: ResolvedGroupOptions): RunSettings {
  const { onFailure } = applyDefaults(WORK_OPTIONS, options)
  // A worker that may not use job retry topics moves jobs to the redrive topic.
  const name = retryTopic(group.group, 0)
  requireTopicName("the group's retry topic", name, 'Rename the group')
  // Locks are renewed, so no poll interval limits a job. An application that has set one has chosen it as its limit.
  const { maxPollIntervalMs } = group
  const limitMs =
    maxPollIntervalMs === DEFAULT_POLL_INTERVAL_MS ? undefined : Math.ceil(maxPollIntervalMs * 0.9)
  const { timeoutMs = limitMs, drainMs = resolveTimeouts({}, group).drainMs } = options
  const own = { order: 'none' as const, onFailure, timeoutMs, drainMs }
  const settings = resolveRunSettings({ ...options, ...own }, { ...group, maxPollIntervalMs: INT_MAX }, false)
  return {
    ...withJobRetry(settings, {}),
    copyTopics: [...settings.copyTopics.filter((topic) => topic.name !== name), { name, delayMs: 0 }],
  }
}

/** Applies a job's own retry options to those of its worker. Its `attempts` are all that it gets, unless it has `delaysMs` too. */
export function withJobRetry(settings: RunSettings, job: JobRetryOptions): RunSettings {
  const { retry: worker } = settings
  const { attempts = job.delaysMs?.length && worker.attempts === Infinity ? undefined : worker.attempts } =
    job
  const { delaysMs = job.attempts === undefined ? worker.delaysMs : [] } = job
  const { backoffMs = worker.backoffMs && Math.min(worker.backoffMs, job.backoffMaxMs ?? Infinity) } = job
  const initialMs = backoffMs ?? 0
  // The default maximum would keep such a backoff from doubling at all.
  const isLong = initialMs >= DEFAULT_BACKOFF_MAX_MS && attempts !== Infinity
  const defaultMaxMs = isLong ? Math.min(INT_MAX, initialMs * LONG_BACKOFF_FACTOR) : undefined
  const { backoffMaxMs = (worker.backoffMaxMs ?? -1) >= initialMs ? worker.backoffMaxMs : defaultMaxMs } = job
  return { ...settings, ...resolveRetry({ ...worker, attempts, delaysMs, backoffMs, backoffMaxMs }) }
}

function resolveSizes(
  options: AnyRunOptions,
  isBatch: boolean,
): Pick<RunSettings, 'concurrency' | 'aheadMax' | 'batchSize' | 'batchWaitMs'> {
  const { concurrency, ...batch } = applyDefaults(RUN_BATCHES_OPTIONS, options)
  const { batchSize, batchWaitMs } = isBatch ? batch : { batchSize: 1, batchWaitMs: 0 }
  const { aheadMax = Math.min(INT_MAX, Math.max(10_000, concurrency * batchSize)) } = options
  if (options.batchSize !== undefined && batchSize > aheadMax)
    throw new ConfigError(
      `batchSize (${batchSize}) is above aheadMax (${aheadMax}), so a partition could never fill a batch: raise aheadMax, or lower batchSize`,
    )
  return { concurrency, aheadMax, batchSize, batchWaitMs }
}

function resolveTimeouts(
  options: AnyRunOptions,
  { maxPollIntervalMs }: ResolvedGroupOptions,
): Pick<RunSettings, 'timeoutMs' | 'drainMs'> {
  for (const name of ['timeoutMs', 'drainMs'] as const) {
    const ms = options[name]
    if (ms !== undefined && ms > maxPollIntervalMs)
      throw new ConfigError(
        `${name} (${ms}) is above the consumer's maxPollIntervalMs (${maxPollIntervalMs}), after which the member loses its partitions: raise maxPollIntervalMs, or lower ${name}`,
      )
  }
  // The default `drainMs` leaves time for a final commit before `maxPollIntervalMs` expires.
  const { timeoutMs = Infinity, drainMs = Math.min(25_000, Math.floor(maxPollIntervalMs * 0.8)) } = options
  return { timeoutMs, drainMs }
}

function resolveRetry(retry: RetryOptions): Pick<RunSettings, 'attempts' | 'backoff' | 'when' | 'delaysMs'> {
  const { attempts, delaysMs } = applyDefaults(RETRY_OPTIONS, retry)
  const { backoffMs: initialMs = Math.min(200, retry.backoffMaxMs ?? 200) } = retry
  const { backoffMaxMs: maxMs = Math.max(DEFAULT_BACKOFF_MAX_MS, initialMs) } = retry
  if (initialMs > maxMs)
    throw new ConfigError(
      `retry.backoffMs (${initialMs}) is above retry.backoffMaxMs (${maxMs}): raise backoffMaxMs, or lower backoffMs`,
    )
  if (new Set(delaysMs).size > DELAYS_MAX)
    throw new ConfigError(
      `retry.delaysMs has more than ${DELAYS_MAX} different delays, and each is a topic: repeat a delay instead`,
    )
  if (attempts === Infinity && delaysMs.length > 0)
    throw new ConfigError(
      'retry.delaysMs follow the attempts in place, which never end with attempts: Infinity. Set a number of attempts, or leave out delaysMs',
    )
  return { attempts, backoff: { initialMs, maxMs }, when: retry.when, delaysMs: [...delaysMs] }
}

function resolveOnFailure(
  onFailure: NonNullable<AnyRunOptions['onFailure']>,
  group: string,
): Pick<RunSettings, 'onFailure' | 'deadLetterTopic'> {
  if (onFailure === 'stop' || onFailure === 'skip') return { onFailure, deadLetterTopic: null }
  if (onFailure === 'dead-letter') {
    const remedy = "Rename the group, or name the topic yourself: onFailure: { deadLetter: 'dead-orders' }"
    requireTopicName("the group's dead-letter topic", deadLetterTopic(group), remedy)
    return { onFailure, deadLetterTopic: deadLetterTopic(group) }
  }
  const name = topicNameOf(onFailure.deadLetter)
  requireTopicName('the dead-letter topic', name, 'Choose another name')
  if (retryDelayMs(group, name) !== null)
    throw new ConfigError(`the dead-letter topic ${name} is a retry topic of this group: choose another name`)
  return { onFailure: 'dead-letter', deadLetterTopic: name }
}

function listFailureTopics(
  group: string,
  delaysMs: readonly number[],
  deadLetters: string | null,
): FailureTopic[] {
  const topics: FailureTopic[] = [...new Set(delaysMs)].map((delayMs) => ({
    name: retryTopic(group, delayMs),
    delayMs,
  }))
  const remedy = 'Rename the group, or retry in place, with retry.attempts and retry.backoffMaxMs'
  for (const { name } of topics) requireTopicName("the group's retry topic", name, remedy)
  if (deadLetters === null) return topics
  topics.push({ name: deadLetters, delayMs: null })
  // Omit the redrive topic if the group id makes its name invalid. Redrives to the source topic still work.
  const redriven = retryTopic(group, 0)
  if (topicNameProblem(redriven) === null) topics.push({ name: redriven, delayMs: 0 })
  return topics
}
