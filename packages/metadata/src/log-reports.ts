/** Definitions that brokers and the controller share for reporting log end positions, which leader elections compare. */
import { type LeaderEpoch, NO_LEADER_EPOCH, type Offset } from '@millrace/base'
import type { LogPosition } from '@millrace/protocol'
import type { BrokerFeature } from './image/brokers-image.ts'

/** Every broker registers this feature, because a controller of 0.6.0 compares only the logs of brokers that have it. */
export const LOG_REPORTS_FEATURE: BrokerFeature = {
  name: 'millrace.log.reports',
  minSupportedVersion: 0,
  maxSupportedVersion: 1,
}

/** Orders by leader epoch, then by offset (KIP-966). If an epoch is unknown, only the offsets count. */
export function comparePositions(a: LogPosition, b: LogPosition): number {
  return (a.epoch >= 0 && b.epoch >= 0 ? a.epoch - b.epoch : 0) || a.endOffset - b.endOffset
}

/** Pairs `endOffset` with the leader epoch of the record before it. */
export function positionAt(
  epochs: readonly { readonly epoch: LeaderEpoch; readonly startOffset: Offset }[],
  endOffset: Offset,
): LogPosition {
  const epoch = epochs.findLast(({ startOffset }) => startOffset < endOffset)?.epoch ?? NO_LEADER_EPOCH
  return { epoch, endOffset }
}
