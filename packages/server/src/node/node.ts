/**
 * Starts one node's components in dependency order, and always stops them in reverse order. All I/O goes through `env`, so the
 * simulator starts its nodes with this code too.
 */
import { type Endpoint, type Env, formatEndpoint, type NodeId } from '@millrace/base'
import { type Broker, type ListenerConfig, type ShardMetrics, ShutdownWatch } from '@millrace/broker'
import { MetadataQuorum } from '@millrace/metadata-log'
import { type DialNode, routeDialler } from '@millrace/net'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import { BrokerRole } from './broker-role.ts'
import type { LoadedConfig } from '../config/load-config.ts'
import { type NodeConfig, nodeConfig } from '../config/node-config.ts'
import { type ProcessRole, roleNames } from '../config/node-roles.ts'
import { ControllerRole } from '../controller/controller-role.ts'
import { fetchClusterId } from './fetch-cluster-id.ts'
import { minIsrWarning } from './min-isr-warning.ts'
import {
  closeNodeDirectory,
  type NodeDirectory,
  openNodeDirectory,
} from '../data-directory/node-directory.ts'
import { CertificateMonitor } from './certificate-monitor.ts'
import { type NodeCertificates, loadNodeCertificates } from './node-certificates.ts'
import { configWarnings, insecureListenerWarnings, warnHourly } from './config-warnings.ts'
import { type NodeHealth, createNodeHealth } from './node-health.ts'
import { setUpDiskMonitoring } from './disk-monitoring.ts'
import { QuorumMonitor } from './quorum-monitor.ts'
import { SecurityMetadataMonitor } from './security-metadata-monitor.ts'
import { SecurityReport } from './security-report.ts'
import { createSyncProbe, type SyncProbe } from './sync-probe.ts'
import { CleanupStack } from './cleanup-stack.ts'
import { NodeScrub, type ScrubStatus } from '../scrub/node-scrub.ts'
import { StartupError } from '../startup/startup-error.ts'
import { asStartupError } from '../startup/startup-failure.ts'

/** A node that has started. */
export interface RunningNode extends AsyncDisposable {
  readonly nodeId: NodeId
  readonly clusterId: string
  readonly roles: readonly ProcessRole[]
  /** Absolute path. */
  readonly dataDirectory: string
  /** Where clients connect, as `host:port` with the port that was bound; null if the node is not a broker. */
  readonly bootstrap: string | null
  /** Where this controller listens, as `host:port`; null if the node has no controller listener. */
  readonly controllerListener: string | null
  /** Where the node serves HTTP, as `host:port`; null if it has no HTTP listener. */
  readonly httpListener: string | null
  /** The URL of `httpListener`, with `http://` or `https://`. */
  readonly httpUrl: string | null
  /** The URL of its schema registry; null without `schema.registry.listeners`. */
  readonly schemaRegistryUrl: string | null
  /** Number of worker threads; 0 if everything runs on the main thread. */
  readonly shards: number
  /** @unpublished */
  readonly quorum: MetadataQuorum
  /**
   * Resolves with an error if the configured voters turn out to belong to another cluster. The caller should then close the node
   * and report the error. Otherwise the promise stays pending.
   */
  readonly refused: Promise<StartupError>
  /**
   * Hands over leaderships, drains connections, flushes, and records a clean shutdown. It is safe to call again.
   * Rejects if a step hangs for `shutdown.stall.timeout.ms`. The data directory then stays locked until the process ends.
   */
  close(): Promise<void>
}

export interface StartOptions {
  /** Aborts a startup that is still waiting for a controller. */
  readonly signal?: AbortSignal | undefined
  /** Called with the node's metadata replica as soon as it is open, before it joins the quorum. */
  readonly onQuorum?: ((quorum: MetadataQuorum) => void) | undefined
  /** Overrides the heap size from which a shard's memory budgets are computed. Simulations set it. */
  readonly shardHeapBytes?: number | undefined
  /** Whether the node has the process to itself, and so may start threads. */
  readonly ownsProcess?: boolean | undefined
  /** Called as soon as the node's parts are created, before its broker starts. */
  readonly onParts?: ((node: NodeView) => void) | undefined
  /** Called if a shutdown or a failed start has given up a step, which may still write to the data directory. */
  readonly onHung?: (() => void) | undefined
}

/** A read-only view of a node for monitoring, valid from its start until it has stopped. */
export interface NodeView extends NodeHealth {
  readonly nodeId: NodeId
  readonly isBroker: boolean
  readonly isController: boolean
  readonly quorum: MetadataQuorum
  /** Opens a connection to a broker, with the inter-broker security settings. */
  readonly dialNode: DialNode
  /** The node's static config: the keys set in its config file, flags and environment. */
  readonly staticEntries: ReadonlyMap<string, string>
  /** The interval between backups. Null unless the node is a broker with object storage. */
  readonly backupIntervalMs: number | null
  readonly security: SecurityReport
  /** Why the node is not in sync yet, so that a rolling restart must wait; null once it has caught up. */
  readonly syncObstacle: SyncProbe
  shardMetrics(): Promise<ReadonlyMap<number, ShardMetrics>>
  scrubStatus(): Promise<ScrubStatus>
  /** Runs ListOffsets in-process on this node's broker. Resolves to null if there is no broker, or it is not serving. */
  readonly listOffsets: (request: RequestOf<'ListOffsets'>) => Promise<ResponseInputOf<'ListOffsets'> | null>
  readonly describeShareOffsets: Broker['describeShareOffsets']
  readonly readWaitingCalls: Broker['readWaitingCalls']
  readonly callRegistry: Broker['callRegistry']
  /** How far each node's clock is ahead of the cluster's time. Empty on a controller-only node. */
  readonly clockSkewsMs: Broker['clockSkewsMs']
  /** Number of unclean elections that this node made as the active controller. */
  uncleanElections(): number
  /** How many partition leaderships this node has moved away from demoted brokers while it was the active controller. */
  stepDowns(): number
  /** The number of authorization checks that this node denied as a controller. */
  controllerRefusals(): number
}

/**
 * Starts a node. A controller is ready once it listens, even if it has not found the other controllers; a broker is
 * ready once it serves clients.
 * @throws StartupError if the configuration, data directory, address or cluster prevents the start; the signal's reason
 */
export async function startNode(
  baseEnv: Env,
  loaded: LoadedConfig,
  { signal, onQuorum, onParts, onHung, shardHeapBytes, ownsProcess }: StartOptions = {},
): Promise<RunningNode> {
  const certificates = loadNodeCertificates(baseEnv.net, loaded, nodeConfig(loaded, shardHeapBytes))
  const { config } = certificates
  const { nodeId, membership } = config
  const { env, ...disk } = setUpDiskMonitoring(baseEnv, config)
  const dialNode = routeDialler(env, config.security.controllers)
  const cleanup = new CleanupStack(env.log)
  const shutdown = new ShutdownWatch(env, disk.flushes, membership.shutdownStallTimeoutMs)
  cleanup.defer(() => shutdown.throwIfHung(onHung))
  try {
    const security = warnAndWatchCertificates(env, loaded, certificates, cleanup)
    await rejectDuplicateController(dialNode, config)
    const folder = await openNodeDirectory(env, config)
    let isOpenedByBroker = false
    cleanup.defer(() => isOpenedByBroker || closeUnlessHung(folder, shutdown))
    disk.space.start()
    cleanup.defer(() => disk.space.stop())
    const quorum = await openQuorum(env, dialNode, config, folder)
    cleanup.defer(() => shutdown.run('closing the metadata log', quorum.close()))
    onQuorum?.(quorum)
    monitorSecurityMetadata(env, loaded, config, quorum, cleanup)

    const { clusterId } = folder.identity
    const scrub = new NodeScrub({ env, config, quorum, dialNode })
    const parts = { env, config, clusterId, quorum, scrub: scrub.handle }
    const controller = config.roles.isController ? new ControllerRole(parts) : null
    if (controller !== null) cleanup.defer(() => shutdown.run('stopping the controller', controller.stop()))
    const controllerEndpoint = (await controller?.start()) ?? null
    quorum.start()

    const broker =
      config.broker === null
        ? null
        : new BrokerRole({
            ...{ env, dialNode, folder, shutdown, quorum, signal, ...disk },
            config: { ...config.broker, clusterId, ownsProcess },
            localController: controller?.guard ?? null,
            registrationTimeoutMs: membership.registrationTimeoutMs,
            scrub: scrub.handle,
            describeSecurity: () => security.read(),
          })
    const health = createNodeHealth(disk, broker, config.faults)
    scrub.attach(broker, health)
    security.addRoles([controller, broker])
    // Don't wait for a quorum here, because the other controllers may be waiting for this one to become ready.
    onParts?.({
      ...viewFieldsFromConfig(env, loaded, config),
      quorum,
      security,
      ...health,
      syncObstacle: createSyncProbe({ ...config.roles, nodeId, clock: env.clock, quorum, broker }),
      scrubStatus: () => scrub.status(),
      ...viewFieldsFromRoles(broker, controller),
    })
    const refused = watchQuorum(env, { dialNode, nodeId, clusterId, quorum, broker }, cleanup)
    isOpenedByBroker = broker !== null
    const brokerEndpoint = (await broker?.start()) ?? null
    if (broker !== null) cleanup.defer(() => broker.stop())
    const warning = broker && minIsrWarning(quorum.image, nodeId, loaded.explicit)
    if (warning !== null) env.log.warn({}, warning)
    cleanup.adopt(scrub.scrubber, (scrubber) => scrubber.stop()).start()
    cleanup.defer(warnHourly(env, insecureListenerWarnings(loaded, config)))
    return createRunningNode({ config, folder, quorum, refused, controllerEndpoint, brokerEndpoint }, cleanup)
  } catch (error) {
    await closeAfterFailure(env, cleanup)
    throw asStartupError(error, config.dataDirectory, config.broker?.listener ?? config.controllerListener!)
  }
}

/** Marks the directory as cleanly shut down, which it is not if a step of the shutdown has hung. */
async function closeUnlessHung(folder: NodeDirectory, shutdown: ShutdownWatch): Promise<void> {
  if (!shutdown.hasHung) await shutdown.run('closing the data directory', closeNodeDirectory(folder))
}

function viewFieldsFromRoles(
  broker: BrokerRole | null,
  controller: ControllerRole | null,
): Pick<
  NodeView,
  | 'shardMetrics'
  | 'listOffsets'
  | 'describeShareOffsets'
  | 'readWaitingCalls'
  | 'callRegistry'
  | 'uncleanElections'
  | 'stepDowns'
  | 'clockSkewsMs'
  | 'controllerRefusals'
> {
  return {
    shardMetrics: async () => (await broker?.metrics()) ?? new Map<number, ShardMetrics>(),
    listOffsets: async (request) => (await broker?.listOffsets(request)) ?? null,
    readWaitingCalls: async (query) => (await broker?.readWaitingCalls(query)) ?? null,
    describeShareOffsets: async (request) => (await broker?.describeShareOffsets(request)) ?? null,
    callRegistry: async (call) => (await broker?.callRegistry(call)) ?? null,
    clockSkewsMs: () => broker?.clockSkewsMs() ?? new Map<NodeId, number>(),
    uncleanElections: () => controller?.active.uncleanElections ?? 0,
    stepDowns: () => controller?.active.stepDowns ?? 0,
    controllerRefusals: () => controller?.guard.permissions.denialCount ?? 0,
  }
}

function viewFieldsFromConfig(
  env: Env,
  loaded: LoadedConfig,
  config: NodeConfig,
): Pick<
  NodeView,
  'nodeId' | 'isBroker' | 'isController' | 'dialNode' | 'staticEntries' | 'backupIntervalMs'
> {
  return {
    nodeId: config.nodeId,
    isBroker: config.roles.isBroker,
    isController: config.roles.isController,
    dialNode: routeDialler(env, config.security.brokers),
    staticEntries: loaded.explicit,
    backupIntervalMs: config.broker?.remote.bucket ? config.broker.remote.backupIntervalMs : null,
  }
}

/** Logs the configuration warnings, and starts a certificate monitor for each TLS listener. */
function warnAndWatchCertificates(
  env: Env,
  loaded: LoadedConfig,
  certificates: NodeCertificates,
  cleanup: CleanupStack,
): SecurityReport {
  const report = new SecurityReport(certificates.config)
  for (const warning of configWarnings(loaded, certificates)) env.log.warn({}, warning)
  for (const [listener, own] of certificates.tls)
    report.addCertificates(cleanup.adopt(new CertificateMonitor(env, listener, own), (watch) => watch.stop()))
  return report
}

function monitorSecurityMetadata(
  env: Env,
  { values }: LoadedConfig,
  { broker, permissions }: NodeConfig,
  quorum: MetadataQuorum,
  cleanup: CleanupStack,
): void {
  if (broker === null) return
  const hasSaslListener = [broker.listener, ...broker.clientListeners].some(
    ({ security }) => security?.sasl !== undefined,
  )
  if (!hasSaslListener && !permissions.hasAuthorizer) return
  cleanup.adopt(new SecurityMetadataMonitor(env, quorum, values['security.metadata.max.age.ms']), (watch) =>
    watch.stop(),
  )
}

interface WatchedNode {
  readonly dialNode: DialNode
  readonly nodeId: NodeId
  readonly clusterId: string
  readonly quorum: MetadataQuorum
  readonly broker: BrokerRole | null
}

/** @returns a promise that resolves with an error if the voters belong to another cluster (`RunningNode.refused`) */
function watchQuorum(
  env: Env,
  { dialNode, nodeId, clusterId, quorum, broker }: WatchedNode,
  cleanup: CleanupStack,
): Promise<StartupError> {
  const { promise: refused, resolve: reportMismatch } = Promise.withResolvers<StartupError>()
  const watch = new QuorumMonitor({
    env,
    dialNode,
    nodeId,
    clusterId,
    quorum,
    onForeignCluster: (id) => {
      const error = clusterIdMismatchError(clusterId, id)
      broker?.abortStart(error)
      // Stop the node only if its metadata log has no voter set yet. If it has one, this node is in the right cluster, and the
      // other nodes are misconfigured.
      if (!quorum.voters.isResolved) reportMismatch(error)
    },
  })
  watch.start()
  cleanup.defer(() => watch.stop())
  return refused
}

/** Closes the opened parts. Errors are only logged, so that they don't hide why the start failed. */
async function closeAfterFailure(env: Env, cleanup: CleanupStack): Promise<void> {
  try {
    await cleanup.close()
  } catch (error) {
    env.log.error({ error }, 'the node did not start, and could not be closed cleanly')
  }
}

/**
 * Refuses to start if another controller responds at the address that the voter list gives for this node. Two controllers with
 * the same node id would keep replacing each other in the voter set: each time, the quorum would assume that the voter had come
 * back with a new disk. The check runs before this node listens, so the response can't come from this node itself.
 */
async function rejectDuplicateController(
  dialNode: DialNode,
  { controllerListener, roles }: NodeConfig,
): Promise<void> {
  const { ownVoter } = roles
  if (ownVoter === null || controllerListener === null) return
  const { host, port } = controllerListener
  // No check is needed if this node is about to listen at exactly its address in the voter list. If another controller is already
  // there, listening fails with "address in use".
  if (host === ownVoter.host && port === ownVoter.port) return
  if ((await fetchClusterId(dialNode, ownVoter, `controller-${ownVoter.id}`)) === null) return
  const address = formatEndpoint(ownVoter)
  throw new StartupError(
    'NODE_ID_IN_USE',
    `a controller already responds at ${address}, where controller.quorum.voters has node ${ownVoter.id}`,
    'Stop it, or give this one another node.id: two controllers with one number must not vote.',
  )
}

function openQuorum(
  env: Env,
  dialNode: DialNode,
  config: NodeConfig,
  { identity }: NodeDirectory,
): Promise<MetadataQuorum> {
  const { roles, controllerListener, dataDirectory, nodeId, quorum } = config
  const listener = controllerListener === null ? PLACEHOLDER_ENDPOINT : advertisedEndpoint(controllerListener)
  return MetadataQuorum.open({
    env,
    dialNode,
    dataDirectory,
    ...identity,
    canVote: roles.isController,
    bootstrapVoters: roles.voters.length > 0 ? roles.voters : [{ id: nodeId, ...listener }],
    listener: roles.isController ? listener : null,
    config: quorum,
  })
}

/** Placeholder address for a single-node quorum. Nothing ever connects to it. */
const PLACEHOLDER_ENDPOINT: Endpoint = { host: 'localhost', port: 0 }

function advertisedEndpoint({
  port,
  advertisedHost,
  advertisedPort,
  reachableHost,
}: ListenerConfig): Endpoint {
  return { host: advertisedHost ?? reachableHost, port: advertisedPort ?? port }
}

interface NodeParts {
  readonly config: NodeConfig
  readonly folder: NodeDirectory
  readonly quorum: MetadataQuorum
  readonly refused: Promise<StartupError>
  readonly controllerEndpoint: Endpoint | null
  readonly brokerEndpoint: Endpoint | null
}

function createRunningNode(parts: NodeParts, cleanup: CleanupStack): RunningNode {
  const { config, folder, quorum, refused, controllerEndpoint, brokerEndpoint } = parts
  let closing: Promise<void> | null = null
  const close = (): Promise<void> => (closing ??= cleanup.close())
  return {
    nodeId: config.nodeId,
    clusterId: folder.identity.clusterId,
    roles: roleNames(config.roles),
    dataDirectory: config.dataDirectory,
    bootstrap: brokerEndpoint === null ? null : formatEndpoint(brokerEndpoint),
    controllerListener: controllerEndpoint === null ? null : formatEndpoint(controllerEndpoint),
    httpListener: null,
    httpUrl: null,
    schemaRegistryUrl: null,
    shards: config.broker?.shards ?? 0,
    quorum,
    refused,
    close,
    [Symbol.asyncDispose]: close,
  }
}

function clusterIdMismatchError(own: string, theirs: string): StartupError {
  return new StartupError(
    'CLUSTER_ID_MISMATCH',
    `the controllers belong to cluster ${theirs}, but this data directory to cluster ${own}`,
    'Correct controller.quorum.voters, or choose another directory with --data. A new directory takes the id from ' +
      `controller.quorum.voters as it is now; set cluster.id=${theirs} where the voters have changed since.`,
  )
}
