/** Faults that leave a broker running and in touch with the controller, but unable to do its work. */
import type { Rng } from '@millrace/base'
import type { NodePlan } from '../cluster/node-plan.ts'
import type { FaultEvent } from './fault-event.ts'

export const GRAY_FAULTS = ['hung-disk', 'slow-disk', 'isolated', 'inbound-cut', 'outbound-cut'] as const

export type GrayFault = (typeof GRAY_FAULTS)[number]

export const SLOW_SYNC_MS = 800

/** @param brokers the machines of all brokers. A cut spares the machines that are only controllers. */
export function grayFaultEvent(
  fault: GrayFault,
  node: string,
  brokers: readonly string[],
  time: { readonly atMs: number; readonly durationMs: number },
): FaultEvent {
  switch (fault) {
    case 'hung-disk':
      return { kind: 'hung-disk', node, ...time }
    case 'slow-disk':
      return { kind: 'slow-disk', node, latencyMs: 2 * SLOW_SYNC_MS, latencyMsMin: SLOW_SYNC_MS, ...time }
    case 'isolated':
      return { kind: 'cut', from: [node], to: brokers, ...time }
    case 'inbound-cut':
      return { kind: 'cut-one-way', from: brokers, to: [node], ...time }
    case 'outbound-cut':
      return { kind: 'cut-one-way', from: [node], to: brokers, ...time }
  }
}

/** One or two faults that mostly last long enough for a demotion. */
export function planGrayFaults(rng: Rng, plans: readonly NodePlan[], chaosMs: number): FaultEvent[] {
  const brokers = plans.filter(({ isBroker }) => isBroker).map(({ name }) => name)
  return Array.from({ length: 1 + rng.below(2) }, () =>
    grayFaultEvent(
      GRAY_FAULTS[rng.below(GRAY_FAULTS.length)]!,
      brokers[rng.below(brokers.length)]!,
      brokers,
      {
        atMs: 2000 + rng.below(Math.ceil(chaosMs / 2)),
        durationMs: 4000 + rng.below(12_000),
      },
    ),
  )
}
