/** What the hosting process gives a broker, besides its configuration. */
import type { DialNode } from '@millrace/net'
import type { FlushMonitor, LogDirectory, SpaceWatch } from '@millrace/storage'
import type { NodeSecurityReport, RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { ControllerChannel } from './controller-channel.ts'
import type { BrokerIdentity } from './lifecycle/broker-lifecycle.ts'
import type { ShutdownWatch } from './lifecycle/shutdown-watch.ts'
import type { MetadataPublisher } from './metadata-publisher.ts'
import type { QuorumView } from './quorum-view.ts'

export interface BrokerDependencies {
  readonly dialNode: DialNode
  readonly metadata: MetadataPublisher
  readonly quorum: QuorumView
  /** The controller in this process, if any. While it is the active controller, the broker calls it directly. */
  readonly localController: ControllerChannel | null
  /** The data directory, open; the broker closes it when it stops. */
  readonly directory: LogDirectory
  /** Reports whether the disk is full. If it is left out, the disk never counts as full. */
  readonly space?: Pick<SpaceWatch, 'isFull' | 'onChange' | 'onNoSpace'>
  /** Measures the main thread's fsync calls. If it is omitted, only those of worker threads are measured. */
  readonly flushes?: Pick<FlushMonitor, 'sample' | 'maybeProbe' | 'progress'>
  /** Limits the steps of the node's shutdown. Default: one of the broker's own. */
  readonly shutdown?: ShutdownWatch
  readonly identity: BrokerIdentity
  /** Passes a request to the node's scrubber. */
  readonly scrub?: ((request: RequestOf<'Scrub'>) => Promise<ResponseInputOf<'Scrub'>>) | undefined
  /** Returns the whole node's security report, for DescribeCluster. */
  readonly describeSecurity?: (() => Promise<NodeSecurityReport>) | undefined
}
