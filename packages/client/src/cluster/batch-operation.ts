/**
 * Runs operations whose items succeed or fail independently. Only items with retriable errors are resent. Large batches are split
 * into several sequential requests.
 */
import { KIND } from '@millrace/base'
import { ErrorCode, hasErrorCause } from '@millrace/protocol'
import type { Cluster } from './cluster.ts'
import { splitIntoRequests } from './request-chunks.ts'
import { BrokerError, MillraceError } from '../errors.ts'
import type { RequiredAcls } from '../missing-acl.ts'
import type { CallScope } from '../retry/call-scope.ts'

/** Some items of a batch operation failed; the others succeeded. */
export class PartialFailureError extends MillraceError {
  static override readonly [KIND] = 'PartialFailureError'
  override readonly name = 'PartialFailureError'
  /** The error of each failed item, by its key, such as the topic name. */
  readonly failures: ReadonlyMap<string, BrokerError>

  constructor(what: string, failures: ReadonlyMap<string, BrokerError>, total: number) {
    const messages = [...failures.values()].map((error) => error.message).join('; ')
    super('PARTIAL_FAILURE', `${what}: ${failures.size} of ${total} failed: ${messages}`)
    this.failures = failures
  }
}

export type ItemOutcome<Result> = Result | BrokerError

export interface BatchOperation {
  /** The operation's name in error messages, such as `create topics`. */
  readonly what: string
  /** One key per item, such as a topic name. Outcomes are reported under these keys. */
  readonly keys: readonly string[]
  /**
   * How long to wait for an unknown topic to appear on a broker. The default of 0 suits requests to the controller,
   * because the controller knows every topic that exists.
   */
  readonly unknownTopicTimeoutMs?: number
}

/**
 * @param attempt sends the given items once and returns their outcomes by key
 * @returns the results in the order of the keys
 * @throws BrokerError if the batch has one item, PartialFailureError if it has several
 */
export async function runBatchOperation<Result>(
  cluster: Cluster,
  { what, keys, unknownTopicTimeoutMs = 0 }: BatchOperation,
  scope: CallScope,
  attempt: (
    pending: readonly string[],
    signal: AbortSignal,
  ) => Promise<ReadonlyMap<string, ItemOutcome<Result>>>,
): Promise<Result[]> {
  const settled = new Map<string, ItemOutcome<Result>>()
  if (keys.length === 0) return []
  const knownByMs = cluster.env.clock.monoMs() + unknownTopicTimeoutMs
  await cluster.retrying(what, scope, async (signal) => {
    let retriable: BrokerError | null = null
    for (const part of splitIntoRequests(keys.filter((key) => !settled.has(key)))) {
      const outcomes = await attempt(part, signal)
      const isTopicWaitOver = cluster.env.clock.monoMs() >= knownByMs
      for (const [key, outcome] of outcomes) {
        if (!isWorthRetrying(outcome, isTopicWaitOver)) settled.set(key, outcome)
        // Prefer an error that triggers a metadata refresh: without one, the retry would fail in the same way.
        else if (retriable === null || outcome.refreshMetadata) retriable = outcome
      }
    }
    if (retriable !== null) throw retriable
  })
  return unwrapOutcomes(what, keys, settled)
}

function isWorthRetrying<Result>(
  outcome: ItemOutcome<Result>,
  isTopicWaitOver: boolean,
): outcome is BrokerError {
  if (!(outcome instanceof BrokerError) || !outcome.retriable) return false
  if (hasErrorCause(outcome.message, 'absentNode')) return false
  return !(isTopicWaitOver && outcome.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
}

function unwrapOutcomes<Result>(
  what: string,
  keys: readonly string[],
  settled: ReadonlyMap<string, ItemOutcome<Result>>,
): Result[] {
  const failures = new Map<string, BrokerError>()
  const results: Result[] = []
  for (const key of keys) {
    const outcome = settled.get(key)
    if (outcome === undefined)
      throw new MillraceError('BAD_ANSWER', `${what}: the broker's response lacks ${key}`)
    if (outcome instanceof BrokerError) failures.set(key, outcome)
    else results.push(outcome)
  }
  const [only] = failures.values()
  if (only === undefined) return results
  throw keys.length === 1 ? only : new PartialFailureError(what, failures, keys.length)
}

export function resultOrError<Result>(
  errorCode: number,
  what: string,
  message: string | null | undefined,
  result: () => Result,
  needs?: RequiredAcls,
): ItemOutcome<Result> {
  return errorCode === 0 ? result() : new BrokerError(errorCode, what, message, needs)
}
