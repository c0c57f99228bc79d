/** From keys as people write them to the typed configuration of a node: the whole of it is checked here, before anything starts. */
import { type NodeId, nodeId } from '@millrace/base'
import type { BrokerConfig, ListenerConfig } from '@millrace/broker'
import type { ControllerConfig } from '@millrace/controller'
import type { QuorumConfig } from '@millrace/metadata-log'
import type { ServerLimits } from '@millrace/net'
import type { LeaderBalanceConfig } from '../controller/leader-balancer.ts'
import { brokerConfig, dataDirectory, serverLimits } from './broker-config.ts'
import { invalidConfig, type LoadedConfig } from './load-config.ts'
import { type NodeRoles, nodeRoles } from './node-roles.ts'
import { nodeListeners } from './node-listeners.ts'
import { configTable } from './server-config.ts'

export interface NodeConfig {
  readonly nodeId: NodeId
  /** `cluster.id`; null: use the id in the data folder, or make a new one. */
  readonly clusterId: string | null
  /** Absolute path. */
  readonly dataDirectory: string
  /** `log.dir.reserve.bytes` */
  readonly reserveBytes: number
  readonly roles: NodeRoles
  readonly quorum: QuorumConfig
  /** Null if the node is no controller, or if no other node has to reach it. */
  readonly controllerListener: ListenerConfig | null
  /** Null if the node is no broker. The cluster id is filled in once the data folder is open. */
  readonly broker: BrokerConfig | null
  readonly decisions: ControllerConfig
  /** Connection limits of the controller listener. A broker's limits go to its shards. */
  readonly limits: Partial<ServerLimits>
  readonly membership: MembershipConfig
  readonly leaderBalance: LeaderBalanceConfig
}

interface MembershipConfig {
  readonly registrationTimeoutMs: number
  readonly sessionTimeoutMs: number
  /** Applies to requests that carry no timeout of their own. */
  readonly propagationTimeoutMs: number
}

/** Longest time that the leader holds an empty fetch; well below its peers' fetch timeout. */
const FETCH_WAIT_MAX_MS = 500

/** @throws StartupError CONFIG_INVALID if values conflict with each other, LISTENER_INSECURE */
export function nodeConfig(loaded: LoadedConfig): NodeConfig {
  const { values, explicit } = loaded
  const roles = nodeRoles(loaded)
  const listeners = nodeListeners(loaded, roles)
  if (roles.isBroker) requireHeartbeatsInSession(loaded)
  const id = nodeId(values['node.id'])
  return {
    nodeId: id,
    clusterId: values['cluster.id'],
    dataDirectory: dataDirectory(loaded),
    reserveBytes: values['log.dir.reserve.bytes'],
    roles,
    quorum: quorumConfig(loaded),
    controllerListener: listeners.controller,
    broker: listeners.broker === null ? null : brokerConfig(loaded, '', listeners.broker),
    limits: serverLimits(loaded),
    decisions: {
      nodeId: id,
      defaultPartitions: values['num.partitions'],
      defaultReplicationFactor: values['default.replication.factor'],
      internalReplicationFactor: values['offsets.topic.replication.factor'],
      partitionsPerRequestMax: values['max.partitions.per.request'],
      brokerKeys: configTable,
      staticEntries: explicit,
    },
    membership: {
      registrationTimeoutMs: values['initial.broker.registration.timeout.ms'],
      sessionTimeoutMs: values['broker.session.timeout.ms'],
      propagationTimeoutMs: values['metadata.propagation.timeout.ms'],
    },
    leaderBalance: {
      isEnabled: values['auto.leader.rebalance.enable'],
      intervalMs: values['leader.imbalance.check.interval.seconds'] * 1000,
      imbalancePercentage: values['leader.imbalance.per.broker.percentage'],
    },
  }
}

/** Otherwise every broker would keep being fenced between two heartbeats. */
function requireHeartbeatsInSession({ values, origins }: LoadedConfig): void {
  const [session, interval] = ['broker.session.timeout.ms', 'broker.heartbeat.interval.ms'] as const
  if (values[session] >= 2 * values[interval]) return
  const place = origins.get(session) ?? origins.get(interval) ?? 'default'
  throw invalidConfig([
    `${place}: ${session} (${values[session]}) must be at least twice ${interval} (${values[interval]})`,
  ])
}

function quorumConfig({ values }: LoadedConfig): QuorumConfig {
  const fetchTimeoutMs = values['controller.quorum.fetch.timeout.ms']
  return {
    fetchTimeoutMs,
    electionTimeoutMs: values['controller.quorum.election.timeout.ms'],
    electionBackoffMaxMs: values['controller.quorum.election.backoff.max.ms'],
    requestTimeoutMs: values['controller.quorum.request.timeout.ms'],
    fetchMaxWaitMs: Math.min(FETCH_WAIT_MAX_MS, Math.floor(fetchTimeoutMs / 2)),
    snapshotBytes: values['metadata.log.max.record.bytes.between.snapshots'],
    snapshotIntervalMs: values['metadata.log.max.snapshot.interval.ms'],
    segmentBytes: values['metadata.log.segment.bytes'],
    autoJoin: values['controller.quorum.auto.join.enable'],
  }
}
