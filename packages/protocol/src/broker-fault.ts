/** Why the active controller has demoted a broker that still sends heartbeats. The numbers are part of the protocol. */
export const BrokerFault = {
  none: 0,
  unreachable: 1,
  slowDisk: 2,
  hungDisk: 3,
  blockedShard: 4,
  stalledMetadata: 5,
} as const

/** Whether a broker with this fault is stuck, so that it can't be relied on to store records or to apply metadata. */
export function isHangFault(fault: number): boolean {
  return (
    fault === BrokerFault.hungDisk ||
    fault === BrokerFault.blockedShard ||
    fault === BrokerFault.stalledMetadata
  )
}

const FAULT_DESCRIPTIONS = new Map<number, string>([
  [BrokerFault.unreachable, "its followers can't reach it"],
  [BrokerFault.slowDisk, "its flushes are far slower than the other brokers'"],
  [BrokerFault.hungDisk, 'its flushes hang'],
  [BrokerFault.blockedShard, 'one of its shards does not respond'],
  [BrokerFault.stalledMetadata, 'it has stopped applying metadata'],
])

/** Returns a clause for messages about the broker, such as "its flushes hang". */
export function describeBrokerFault(fault: number): string {
  return FAULT_DESCRIPTIONS.get(fault) ?? `it has fault ${fault}`
}
