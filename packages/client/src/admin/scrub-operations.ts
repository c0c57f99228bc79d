/** Starts and describes the scrubbers, which check each node's logs for corruption. Only Millrace has them. */
import { nodeId as toNodeId } from '@millrace/base'
import type { NodeId } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { RequestOf, ResponseOf } from '@millrace/protocol'
import type { Cluster } from '../cluster/cluster.ts'
import type { BrokerMetadata } from '../cluster/metadata-cache.ts'
import { isUnsupportedVersion } from '../cluster/older-brokers.ts'
import type { TopicPartition } from '../cluster/topic-partition.ts'
import { BrokerError, ConnectionError, MillraceError, TimeoutError } from '../errors.ts'
import type { CallScope } from '../retry/call-scope.ts'

/** Offsets of one replica that are corrupt, and not repaired yet. */
export interface CorruptRange extends TopicPartition {
  readonly startOffset: number
  /** Exclusive. */
  readonly endOffset: number
  /** The file on the node. */
  readonly path: string
  readonly reason: string
  /** Neither the other replicas nor remote storage have an intact copy. */
  readonly isLost: boolean
}

/** One node's scrub status and faults. Counters reset when the node, or one of its shards, restarts. */
export interface NodeScrub {
  readonly nodeId: NodeId
  /** When the node started, in ms since 1970. A restart cancels scrubs requested with `startScrub`. */
  readonly startedAtMs: number
  /** The node's `log.scrub.enable` setting. */
  readonly isEnabled: boolean
  /** The node's `log.scrub.interval.ms` setting. */
  readonly intervalMs: number
  /** The node's `log.scrub.bytes.per.second` setting. */
  readonly bytesPerSecond: number
  readonly scrubbedBytes: number
  /** Progress through the partitions; null while the scrubber is idle. */
  readonly pass: { readonly doneBytes: number; readonly totalBytes: number } | null
  /** Whether a requested pass over all logs is unfinished. */
  readonly isPassRequested: boolean
  /** The topics passed to `startScrub` that have not been fully checked yet. */
  readonly requestedTopics: readonly string[]
  /** Whether a pass has ever ended without skipping a log. */
  readonly hasCompletedPass: boolean
  /** The time since the last complete pass or, if there was none, since the node started. */
  readonly ageMs: number
  /** The number of logs that could not be checked. */
  readonly skippedCount: number
  /** Up to 100 of the logs that could not be checked. */
  readonly skipped: readonly (TopicPartition & { readonly reason: string })[]
  /**
   * Counts of the corruption in the node's partitions, whether a scrub or any other read found it. `lost` counts the unrepaired
   * ranges that have no intact copy.
   */
  readonly partitions: Readonly<Record<'found' | 'repaired' | 'unrepaired' | 'lost' | 'copiedBytes', number>>
  /** Corruption in the node's copy of the metadata log. */
  readonly metadata: Readonly<Record<'found' | 'repaired' | 'unrepaired', number>>
  /** Up to 100 unrepaired ranges, lost ones first. */
  readonly ranges: readonly CorruptRange[]
  /** The number of replicas for which compaction fails. */
  readonly uncleanablePartitions: number
  /** How long the oldest unfinished flush has been running; 0 if there is none. */
  readonly pendingFlushMs: number
  /** How far the node's clock is ahead of the cluster's; 0 if that is unknown. */
  readonly clockSkewMs: number
}

/** The result of `startScrub` and `describeScrub`. Nodes are sorted by id. */
export interface ScrubDescription {
  readonly nodes: readonly NodeScrub[]
  /** Nodes that are down. */
  readonly unreachable: readonly { readonly nodeId: NodeId; readonly reason: string }[]
  /** Brokers that had to step down as leaders, such as for a hung disk. They may also be unreachable. */
  readonly demoted: readonly { readonly nodeId: NodeId; readonly reason: string }[]
}

type ScrubAction = Pick<RequestOf<'Scrub'>, 'start' | 'topic'>
type NodeScrubResult = { readonly nodeId: NodeId } & (
  | (ResponseOf<'Scrub'> & { readonly status: object })
  | { readonly error: Error }
)

/** Kept short, so that one unresponsive node does not delay the whole result for long. */
const NODE_TIMEOUT_MS = 5000
export const DESCRIBE_SCRUB: ScrubAction = { start: false, topic: null }

/** @param targetNodeId the node to contact; undefined for all nodes */
export function requestScrub(
  cluster: Cluster,
  action: ScrubAction,
  targetNodeId: number | undefined,
  scope: CallScope,
): Promise<ScrubDescription> {
  return cluster.retrying(describeAction(action), scope, async (signal) => {
    await cluster.refresh()
    const named = cluster.metadata.brokers.filter(({ nodeId }) => nodeId === targetNodeId)
    const brokers = named.length > 0 ? named : cluster.metadata.brokers
    // If the target node is a controller, query the brokers only to find one that can forward the request.
    const isForBrokers = targetNodeId === undefined || named.length > 0
    const direct = await Promise.all(
      brokers.map((broker) =>
        sendScrubRequest(cluster, broker, broker.nodeId, isForBrokers ? action : DESCRIBE_SCRUB, signal),
      ),
    )
    const forwarder = brokers.find((_, index) => 'status' in direct[index]!)
    if (forwarder === undefined)
      throw (
        direct.find((one) => 'error' in one)?.error ??
        new BrokerError(ErrorCode.NETWORK_EXCEPTION, describeAction(action))
      )
    const views = direct.filter((one) => 'status' in one)
    const others = new Set(
      targetNodeId === undefined ? views.flatMap(({ nodeIds }) => nodeIds) : [toNodeId(targetNodeId)],
    )
    for (const { nodeId } of brokers) others.delete(nodeId)
    const forwarded = await Promise.all(
      [...others].map((id) => sendScrubRequest(cluster, forwarder, id, action, signal)),
    )
    const all = [...(isForBrokers ? direct : []), ...forwarded].sort(
      (one, other) => one.nodeId - other.nodeId,
    )
    const skews = new Map(views.flatMap(({ clocks }) => clocks).map(({ nodeId, skewMs }) => [nodeId, skewMs]))
    const demoted = new Map(views.flatMap((view) => view.demoted).map((one) => [one.nodeId, one]))
    return {
      demoted: [...demoted.values()],
      nodes: all.flatMap((one) =>
        'status' in one ? { nodeId: one.nodeId, ...one.status, clockSkewMs: skews.get(one.nodeId) ?? 0 } : [],
      ),
      unreachable: all.flatMap((one) =>
        'error' in one ? { nodeId: one.nodeId, reason: one.error.message } : [],
      ),
    }
  })
}

async function sendScrubRequest(
  cluster: Cluster,
  broker: BrokerMetadata,
  nodeId: NodeId,
  action: ScrubAction,
  signal: AbortSignal,
): Promise<NodeScrubResult> {
  const timeoutMs = Math.min(cluster.options.requestTimeoutMs, NODE_TIMEOUT_MS)
  try {
    const response = await cluster.request(broker, 'Scrub', { ...action, nodeId }, { timeoutMs, signal })
    const { errorCode, errorMessage, status } = response
    if (status !== null) return { ...response, nodeId, status }
    // Other nodes may know the topic, so report the error for this node only. Don't use a BrokerError, because that would be
    // retried.
    if (errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
      return {
        nodeId,
        error: new MillraceError(
          'UNKNOWN_TOPIC_OR_PARTITION',
          `node ${nodeId} knows no topic ${action.topic}`,
        ),
      }
    const error = new BrokerError(
      errorCode,
      describeAction(action),
      errorMessage,
      cluster.needs(action.start ? 'alter' : 'describe'),
    )
    if (errorCode === ErrorCode.NETWORK_EXCEPTION) return { nodeId, error }
    throw error
  } catch (error) {
    // Report an unreachable or outdated node as a per-node error, so that the other nodes' results are still returned.
    if (error instanceof ConnectionError || error instanceof TimeoutError || isUnsupportedVersion(error))
      return { nodeId, error: error as Error }
    throw error
  }
}

function describeAction({ start }: ScrubAction): string {
  return start ? 'start a scrub' : 'describe the scrub'
}
