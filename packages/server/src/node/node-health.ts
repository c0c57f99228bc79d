/** A node's own view of its disk and shards, for `/readyz` and `/metrics`. */
import type { Broker, BrokerHealth } from '@millrace/broker'
import { BrokerFault, describeBrokerFault } from '@millrace/protocol'
import type { FlushMonitor, SpaceWatch } from '@millrace/storage'
import type { BrokerRole } from './broker-role.ts'

export interface NodeHealth {
  /** One line that says why the node is not serving; null while it serves. */
  obstacle(): string | null
  health(): BrokerHealth
  /** `strays` is null on a node that is not a broker. */
  diskUsage(): Pick<SpaceWatch, 'isFull' | 'freeBytes'> & { readonly strays: Broker['strayUsage'] | null }
}

/** Each health query also starts a probe flush if the disk is idle, so that a later query can detect a hung disk. */
export function createNodeHealth(
  { space, flushes }: { readonly space: SpaceWatch; readonly flushes: FlushMonitor },
  broker: BrokerRole | null,
  { faultTimeoutMs }: { readonly faultTimeoutMs: number },
): NodeHealth {
  const stalledMs = (): number => {
    const sample = flushes.sample()
    flushes.maybeProbe(faultTimeoutMs)
    return sample.stalledMs
  }
  return {
    obstacle() {
      if (stalledMs() >= faultTimeoutMs)
        return `this node is stuck: ${describeBrokerFault(BrokerFault.hungDisk)}`
      return space.obstacle ?? broker?.obstacle ?? null
    },
    diskUsage: () => ({
      isFull: space.isFull,
      freeBytes: space.freeBytes,
      strays: broker?.strayUsage ?? null,
    }),
    health: () => ({ stalledMs: stalledMs(), demotedFor: BrokerFault.none, ...broker?.health }),
  }
}
