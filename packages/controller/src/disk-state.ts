/**
 * Updates the disk-full flag in a broker's registration from the broker's heartbeats. This write is separate from the handling of
 * the heartbeat itself. If the controller shares the full disk, the write may fail, and that failure must not end the broker's
 * session.
 */
import { metadataRecord, type RequestOf } from '@millrace/protocol'
import type { DecidedChanges, DecisionContext } from './decision.ts'

export function recordDiskState(
  { brokerId, brokerEpoch, isDiskFull }: RequestOf<'BrokerHeartbeat'>,
  { image }: Pick<DecisionContext, 'image'>,
): DecidedChanges {
  const broker = image.brokers.get(brokerId)
  const hasChanged = broker?.epoch === brokerEpoch && broker.isDiskFull !== isDiskFull
  if (!hasChanged) return { records: [] }
  const change = { brokerId, brokerEpoch, diskFull: isDiskFull ? 1 : -1 }
  return { records: [metadataRecord('BrokerRegistrationChangeRecord', change)] }
}
