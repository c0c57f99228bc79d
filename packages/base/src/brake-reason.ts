/** What can hold back a consumer's run. The run notes it in its commits, where brokers and the dashboard read it. */

/** The most serious comes first. */
export const BRAKE_REASONS = ['breaker', 'retry-after', 'rate-limit'] as const

export type BrakeReason = (typeof BRAKE_REASONS)[number]

/** The reason in the field `brake` of a commit's metadata; null if a run has not written one. */
export function brakeIn(metadata: string | null): BrakeReason | null {
  const value = /^(?:topic:[^;]*)?(?:;[^;]*)*?;brake:([^;]*)/.exec(metadata ?? '')?.[1]
  return BRAKE_REASONS.find((reason) => reason === value) ?? null
}
