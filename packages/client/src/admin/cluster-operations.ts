/** Describes the cluster (its id, controller and brokers), and unregisters brokers. */
import { nodeId } from '@millrace/base'
import type { NodeId } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { RequestInputOf, ResponseOf } from '@millrace/protocol'
import type { Cluster } from '../cluster/cluster.ts'
import type { BrokerMetadata } from '../cluster/metadata-cache.ts'
import { withVersionFallback } from '../cluster/older-brokers.ts'
import type { CallOptions, CallScope } from '../retry/call-scope.ts'
import { requireSuccess, retryNonIdempotent } from './quorum-operations.ts'

export interface DescribeClusterOptions extends CallOptions {
  /** Also lists fenced brokers, which are starting, stopping or offline. Needs DescribeCluster v2 (KIP-1073). */
  readonly includeFenced?: boolean | undefined
}

/** One broker in the result of `describeCluster`. */
export interface BrokerDescription extends BrokerMetadata {
  /** Registered, but neither leading partitions nor shown to clients. */
  readonly isFenced: boolean
  /** The broker is running, but its disk is full. Always false with Apache Kafka, which does not report it. */
  readonly isDiskFull: boolean
  /**
   * Why the broker had to step down as leader, such as "its flushes hang". Absent unless it is demoted, and always with Apache
   * Kafka and brokers before 0.6.0.
   */
  readonly demotion?: string
}

/** The result of `describeCluster`. */
export interface ClusterDescription {
  readonly clusterId: string
  /** The active controller, or a broker that forwards requests to it; −1 while there is none. */
  readonly controllerId: NodeId
  /** Sorted by id. */
  readonly brokers: readonly BrokerDescription[]
}

export async function describeCluster(
  cluster: Cluster,
  includeFenced: boolean,
  scope: CallScope,
): Promise<ClusterDescription> {
  const what = 'describe the cluster'
  return await cluster.retrying(what, scope, async (signal) => {
    const response = await fetchClusterInfo(cluster, includeFenced, signal)
    requireSuccess(response, what)
    const brokers = response.brokers
      .map(({ brokerId, host, port, rack, isFenced, isDiskFull, demotion }) => ({
        nodeId: brokerId,
        host,
        port,
        rack,
        isFenced,
        isDiskFull,
        ...(Boolean(demotion) && { demotion }),
      }))
      .toSorted((left, right) => left.nodeId - right.nodeId)
    return { clusterId: response.clusterId, controllerId: response.controllerId, brokers }
  })
}

type ClusterResponse = Pick<
  ResponseOf<'DescribeCluster'>,
  'errorCode' | 'errorMessage' | 'clusterId' | 'controllerId' | 'brokers'
>

async function fetchClusterInfo(
  cluster: Cluster,
  includeFenced: boolean,
  signal: AbortSignal,
): Promise<ClusterResponse> {
  const createAttempt = (request: RequestInputOf<'DescribeCluster'>) => (): Promise<ClusterResponse> =>
    cluster.requestAny('DescribeCluster', request, { signal })
  const fallBackToMetadata = (): Promise<ClusterResponse> => describeViaMetadata(cluster, signal)
  if (!includeFenced) return await withVersionFallback(createAttempt({}), fallBackToMetadata)
  // Brokers without DescribeCluster v2 can't list fenced brokers, so fall back to a request without that flag.
  return await withVersionFallback(createAttempt({ includeFencedBrokers: true }), () =>
    withVersionFallback(createAttempt({}), fallBackToMetadata),
  )
}

/** The fallback for Kafka before 2.8, which lacks DescribeCluster. */
async function describeViaMetadata(cluster: Cluster, signal: AbortSignal): Promise<ClusterResponse> {
  const request = { topics: [], allowAutoTopicCreation: false }
  const { brokers, clusterId, controllerId } = await cluster.requestAny('Metadata', request, { signal })
  return {
    errorCode: ErrorCode.NONE,
    errorMessage: null,
    clusterId: clusterId ?? '',
    controllerId,
    brokers: brokers.map(({ nodeId: brokerId, host, port, rack }) => ({
      brokerId,
      host,
      port,
      rack,
      isFenced: false,
      isDiskFull: false,
      demotion: '',
    })),
  }
}

/** If a retry finds the broker unregistered, that counts as success, because the first attempt may have worked. */
export async function unregisterBroker(cluster: Cluster, id: number, scope: CallScope): Promise<void> {
  const what = `unregister broker ${id}`
  await retryNonIdempotent(cluster, what, scope, async (signal, isRepeated) => {
    const response = await cluster.requestController('UnregisterBroker', { brokerId: nodeId(id) }, signal)
    if (response.errorCode === ErrorCode.BROKER_ID_NOT_REGISTERED && isRepeated) return
    requireSuccess(response, what, cluster.needs('alter'))
  })
}
