/** What applications pass to `Consumer.run`, `runBatches` and `work`. */
import { isAsyncFunction } from 'node:util/types'
import {
  abortSignal,
  callback,
  custom,
  either,
  flag,
  int,
  INT_MAX,
  isObject,
  listOf,
  nested,
  oneOf,
  type Option,
  type OptionTable,
  required,
  withDefault,
} from '@millrace/base'
import type { TopicRef } from '@millrace/client'
import { MEMBER_OPTIONS } from '@millrace/reader'
import type { Message, SubscribeOptions } from '@millrace/reader'
import type { Origin } from '../failures/failure-headers.ts'

/** Handles one message. The attempt succeeds if the function returns or resolves, and fails if it throws or rejects. */
export type Handler<Key, Value, Item = Message<Key, Value>> = (message: Item, attempt: Attempt) => unknown

/** Handles a batch, which may span partitions. Messages with the same order key are in offset order. */
export type BatchHandler<Key, Value, Item = Message<Key, Value>> = (
  messages: Item[],
  attempt: BatchAttempt,
) => unknown

/** The second argument of a batch handler. */
export interface BatchAttempt {
  /** The attempt number, from 1, continued across retry topics. It restarts when a failed batch is split in half. */
  readonly number: number
  /**
   * Aborts when the attempt has run for `timeoutMs`, when a rebalance or `close` has waited `drainMs` for it, or when the
   * partition or the job's lock is lost. Pass it to slow calls: an attempt that is still running one second after `timeoutMs` counts as failed, and
   * is abandoned.
   */
  readonly signal: AbortSignal
}

/** The second argument of a handler. */
export interface Attempt extends BatchAttempt {
  /** Where the message was first stored. It stays the same through retries and redrives. A timer has no origin of its own. */
  readonly origin: Origin
  /**
   * Identifies the message or timer, as a key for idempotent side effects. It is the same in every attempt, also after a crash or a
   * redrive, and differs in a recreated topic. A redrive to the source topic creates a new message, with a new id.
   */
  readonly id: string
}

/** The second argument of a worker's handler. */
export interface JobAttempt extends Attempt {
  /**
   * Runs the job again after this long, without using up an attempt. Call it, and then return from the handler. It has no effect if
   * the handler throws.
   */
  readonly postpone: (delayMs: number) => void
}

/** Handles one job. The attempt succeeds if the function returns or resolves, and fails if it throws or rejects. */
export type JobHandler<Key, Value, Item = Message<Key, Value>> = (
  message: Item,
  attempt: JobAttempt,
) => unknown

/** `dead-letter` writes the message to the topic `dlq.GROUP`, and `{ deadLetter }` to the topic of that name. */
export type Disposal = 'skip' | 'dead-letter' | { readonly deadLetter: TopicRef }

/** How often and when a run retries a failed message. */
export interface RetryOptions {
  /**
   * How many times a message is tried before any retry topic, including the first attempt. Meanwhile, only messages with the same
   * order key wait. Default 3.
   */
  readonly attempts?: number | undefined
  /** The wait before the second attempt; doubles, with jitter. Default 200. */
  readonly backoffMs?: number | undefined
  /** The maximum backoff between attempts. Default 30,000. For `work` with a `backoffMs` of at least that and limited `attempts`, 32 times `backoffMs`. */
  readonly backoffMaxMs?: number | undefined
  /** Whether an error is worth another attempt. Default: every error but a `SerdeError`, which is never retried. */
  readonly when?: ((error: unknown) => boolean) | undefined
  /**
   * Delays for further attempts after `attempts` is used up. For each delay, the message waits in the topic `retry.GROUP.DELAY`,
   * and then gets one more attempt. Later messages with the same key don't wait for it, so they may be handled out of order.
   * Default: none.
   */
  readonly delaysMs?: readonly number[] | undefined
  /**
   * Returns the delay that an error requests, as with HTTP's `Retry-After`, or undefined. The whole run pauses for that long, and
   * the failure does not count as an attempt. Called before `when`.
   */
  readonly afterMs?: ((error: unknown) => number | undefined) | undefined
  /**
   * Caps `afterMs` delays. Once a message has been failing for this long, errors with a delay count as attempts
   * too. Default 3,600,000.
   */
  readonly afterMaxMs?: number | undefined
}

/** A promise would count as true, or as no number. */
function syncCallback(example: string): Option<(...args: never[]) => unknown> {
  return custom(
    `a function, and must not be async: ${example}`,
    (value) => typeof value === 'function' && !isAsyncFunction(value),
  )
}

const HOUR_MS = 3_600_000

/** The defaults of the two backoffs depend on each other. */
export const RETRY_OPTIONS = {
  attempts: withDefault(either(int(1, INT_MAX), oneOf([Infinity])), 3),
  backoffMaxMs: int(0, INT_MAX),
  backoffMs: int(0, INT_MAX),
  when: syncCallback('(error) => error.status !== 400'),
  delaysMs: withDefault(listOf(int(1, 366 * 24 * HOUR_MS), 'a list, such as [60_000, 3_600_000]'), []),
  afterMs: syncCallback('(error) => error.retryAfterMs. For a fixed wait, set retry.backoffMs'),
  afterMaxMs: int(1, INT_MAX, HOUR_MS),
} satisfies OptionTable<RetryOptions>

/** Rate limiting: how many messages a run may start. Retries count, and so does each message of a batch. */
export interface RateLimitOptions {
  /** The most messages in any window of `perMs`. Also caps the batch size. */
  readonly max: number
  /** The length of the rate limit's window. */
  readonly perMs: number
}

const RATE_LIMIT_OPTIONS = {
  max: required(int(1, INT_MAX)),
  perMs: required(int(1, 24 * 24 * HOUR_MS)),
} satisfies OptionTable<RateLimitOptions>

/** When a run's circuit breaker opens, and how it finds out that an outage is over. Give either `check` or `outageMaxMs`. */
export interface BreakerOptions {
  /** How many failures in a row open the circuit breaker. Default 5. */
  readonly failures?: number | undefined
  /** The maximum wait between probes. The wait starts at 100 ms and doubles. Default 5,000. */
  readonly probeMaxMs?: number | undefined
  /**
   * A health check of the handler's dependencies. The check fails if it throws, returns false or takes 10 s. By default there is
   * none, and the circuit breaker tests for recovery by running the handler on other messages.
   */
  readonly check?: ((context: { readonly signal: AbortSignal }) => unknown) | undefined
  /**
   * An alternative to `check`. Without a health check, a message that always fails can look like an outage that never ends. So
   * whenever no message has succeeded for this long, one message is treated as bad: its failures count until its attempts are
   * used up. No default.
   */
  readonly outageMaxMs?: number | undefined
}

export const BREAKER_OPTIONS = {
  failures: int(1, 10_000, 5),
  probeMaxMs: int(1, INT_MAX, 5000),
  check: callback("a function, such as () => pool.query('select 1')"),
  outageMaxMs: withDefault(either(int(1, INT_MAX), oneOf([Infinity])), Infinity),
} satisfies OptionTable<BreakerOptions>

/** The options that all kinds of run share. */
export interface HandlerOptions {
  /** How many attempts run at once. A message that waits for a retry does not count. Default 1. */
  readonly concurrency?: number | undefined
  /** Aborts an attempt's `signal` after this long. Default: shortly before the consumer's `maxPollIntervalMs`; for `work`, none unless you change that. */
  readonly timeoutMs?: number | undefined
  /** How often and when a failed message is tried again. Default: three attempts, without retry topics. */
  readonly retry?: RetryOptions | undefined
  /** At most `max` messages start in any `perMs`, in this run. Default: no limit. */
  readonly rateLimit?: RateLimitOptions | undefined
  /** A circuit breaker, which pauses the run while everything fails. Failures during such an outage use up no attempts. Default false. */
  readonly breaker?: false | BreakerOptions | undefined
  /** How long a rebalance or `close` waits for unfinished messages. Default 25,000. */
  readonly drainMs?: number | undefined
}

const HANDLER_OPTIONS = {
  concurrency: int(1, 100_000, 1),
  timeoutMs: int(1, INT_MAX),
  retry: nested(RETRY_OPTIONS, 'an object such as { attempts: 5 }'),
  rateLimit: nested(RATE_LIMIT_OPTIONS, 'an object such as { max: 100, perMs: 1000 }'),
  breaker: either(
    oneOf([false]),
    nested(BREAKER_OPTIONS, "an object such as { check: () => pool.query('select 1') }"),
  ),
  drainMs: int(0, INT_MAX),
} satisfies OptionTable<HandlerOptions>

export const TOPIC_OPTION: Option<TopicRef> = custom(
  'a topic or its name',
  (value) => typeof (isObject(value) ? value['name'] : value) === 'string',
)

const DEAD_LETTER_TOPIC = nested({ deadLetter: required(TOPIC_OPTION) }, "{ deadLetter: 'a topic name' }")

/** Options of `consumer.run`. */
export interface RunOptions<Key, Value, Item = Message<Key, Value>>
  extends HandlerOptions, Omit<SubscribeOptions, 'commit' | 'autoCommit' | 'unfinished'> {
  /**
   * Which messages of a partition are handled sequentially, in offset order: all (`partition`, the default), those with equal
   * keys (`key`), those for which a function returns the same value, or `none`. A null key or a null result leaves the message
   * unordered.
   */
  readonly order?: 'partition' | 'key' | 'none' | ((message: Item) => string | number | null) | undefined
  /**
   * What happens to a message when its retries are used up. `stop`, the default, ends the run and rejects `done`; the
   * message stays uncommitted.
   */
  readonly onFailure?: 'stop' | Disposal | undefined
  /** How many messages a partition may run ahead of its first unfinished message. Default 10,000, or `concurrency` × `batchSize` if that is more. */
  readonly aheadMax?: number | undefined
}

export const RUN_OPTIONS = {
  ...HANDLER_OPTIONS,
  ...MEMBER_OPTIONS,
  order: withDefault(either(oneOf(['partition', 'key', 'none']), callback()), 'partition'),
  onFailure: withDefault(either(oneOf(['stop', 'skip', 'dead-letter']), DEAD_LETTER_TOPIC), 'stop'),
  aheadMax: int(1, INT_MAX),
} satisfies OptionTable<RunOptions<never, never>>

/** Options of `consumer.work`. */
export interface WorkOptions extends HandlerOptions {
  /** What happens to a job when its retries are used up. Default `dead-letter`. */
  readonly onFailure?: Disposal | undefined
  /**
   * Where the group starts in a topic that it has never read. Default `earliest`. With `latest`, partitions that are added
   * later start at their beginning, and so do topics that are created while a worker runs.
   */
  readonly from?: 'earliest' | 'latest' | undefined
  /** Whether the topics are listed from the highest priority to the lowest. A free slot then goes to the first that has a job. Default false. */
  readonly prioritized?: boolean | undefined
  /** Aborting closes the run. */
  readonly signal?: AbortSignal | undefined
}

export const WORK_OPTIONS = {
  ...HANDLER_OPTIONS,
  onFailure: withDefault(either(oneOf(['skip', 'dead-letter']), DEAD_LETTER_TOPIC), 'dead-letter'),
  from: oneOf(['earliest', 'latest']),
  prioritized: flag(),
  signal: abortSignal(),
} satisfies OptionTable<WorkOptions>

/** Options of `consumer.runBatches`. */
export interface RunBatchesOptions<Key, Value, Item = Message<Key, Value>> extends RunOptions<
  Key,
  Value,
  Item
> {
  /** The most messages in one batch. Default 500. */
  readonly batchSize?: number | undefined
  /** How long a batch that is not full waits for more messages. Default 100. */
  readonly batchWaitMs?: number | undefined
}

export const RUN_BATCHES_OPTIONS = {
  ...RUN_OPTIONS,
  batchSize: int(1, 1_000_000, 500),
  batchWaitMs: int(0, INT_MAX, 100),
} satisfies OptionTable<RunBatchesOptions<never, never>>
