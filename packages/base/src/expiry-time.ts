import type { Clock } from './env.ts'

/** The wall time to use for retention and expiry. It is earlier than `wallMs` while the broker's clock is not trusted. */
export function expiryMs(clock: Pick<Clock, 'wallMs' | 'earliestMs'>): number {
  return clock.earliestMs?.() ?? clock.wallMs()
}

/** The wall time by which the state of clients expires: offsets, transactional ids, producers and the configs of groups. */
export function settledMs(clock: Pick<Clock, 'wallMs' | 'settledMs'>): number {
  return clock.settledMs?.() ?? clock.wallMs()
}
