/** Derives the result of a health check from the status of `consumer.run`. */
import { applyDefaults, either, int, oneOf, type OptionTable, withDefault } from '@millrace/base'
import type { RunStatus } from '@millrace/consumer-client'

/** The transport's life cycle. `failed` means that the consumer could not start, or has stopped with an error. */
export type TransportState = 'idle' | 'starting' | 'running' | 'closing' | 'closed' | 'failed'

/** The options of the transport's health check. */
export interface HealthOptions {
  /**
   * How long a handler may run, a message may keep failing, or the consumer may be blocked, before the status
   * turns `down`. Default 300,000.
   */
  readonly stuckMs?: number | undefined
}

export const HEALTH_OPTIONS = {
  stuckMs: withDefault(either(int(0, Number.MAX_SAFE_INTEGER), oneOf([Infinity])), 300_000),
} satisfies OptionTable<HealthOptions>

/** The result of a health check, serializable as JSON. It includes the run's `status()` once the transport listens. */
export interface Health extends Partial<RunStatus> {
  readonly status: 'up' | 'down'
  readonly state: TransportState
  /** Why the status is `down`. */
  readonly message?: string
}

export function findHealthProblem(
  { member, oldestMs, failingMs }: RunStatus,
  nowMs: number,
  options: HealthOptions,
): string | null {
  const { stuckMs } = applyDefaults(HEALTH_OPTIONS, options)
  const wait = member?.waiting.find(({ since }) => nowMs - since > stuckMs)
  if (wait !== undefined) return wait.message
  if (member?.joined !== true) return 'the member is not in its group'
  if (oldestMs > stuckMs) return `a handler has been running for ${oldestMs} ms`
  if (failingMs > stuckMs) return `a message has been failing for ${failingMs} ms`
  return null
}
