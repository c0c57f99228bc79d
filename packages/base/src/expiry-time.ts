import type { Clock } from './env.ts'

/** The wall time by which data may be deleted. While a broker's time is in doubt, it lies before `wallMs`. */
export function expiryMs(clock: Pick<Clock, 'wallMs' | 'earliestMs'>): number {
  return clock.earliestMs?.() ?? clock.wallMs()
}
