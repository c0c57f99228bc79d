/** Builds a node's typed configuration from its keys, and validates it before anything starts. */
import { type ConfigOf, type NodeId, nodeId } from '@millrace/base'
import type { BrokerConfig, ListenerConfig } from '@millrace/broker'
import { isProviderKey } from '@millrace/credentials/node'
import { controllerArea, type ControllerConfig, type FaultDetectorConfig } from '@millrace/controller'
import { FEATURE_LEVEL_MIN, NO_HOLD } from '@millrace/metadata'
import { quorumArea, type QuorumConfig } from '@millrace/metadata-log'
import {
  type NodeSecurity,
  permissionArea,
  type PermissionConfig,
  type ServerLimits,
  serverLimitsArea,
} from '@millrace/net'
import { brokerConfig, dataDirectory } from './broker-config.ts'
import { validateBucketConfig } from './bucket-checks.ts'
import { clusterWaitsArea, leaderBalanceArea } from './cluster-keys.ts'
import { invalidConfigError, type LoadedConfig } from './load-config.ts'
import { getMachineInfo } from './machine-info.ts'
import { type NodeRoles, nodeRoles } from './node-roles.ts'
import { nodeListeners } from './node-listeners.ts'
import { nodeSecurity } from './node-security.ts'
import { validateSuperUsers } from './authorization-checks.ts'
import { type InitialUser, readInitialUser } from './sasl-settings.ts'
import { scrubArea } from './scrub-keys.ts'
import { kafkaKeyRule } from './kafka-keys.ts'
import { configTable } from './server-config.ts'

export interface NodeConfig {
  readonly nodeId: NodeId
  /** `cluster.id`. If it is null, the node uses the id in the data directory, or makes a new id. */
  readonly clusterId: string | null
  /** Absolute path. */
  readonly dataDirectory: string
  /** `log.dir.reserve.bytes` */
  readonly reserveBytes: number
  readonly roles: NodeRoles
  readonly quorum: QuorumConfig
  /** Null if the node is not a controller, or if no other node has to reach it. */
  readonly controllerListener: ListenerConfig | null
  /** Null if the node is not a broker. The cluster id is filled in once the data directory is open. */
  readonly broker: BrokerConfig | null
  readonly security: NodeSecurity
  /** The initial user (`initial.user.name`). Null unless this node is a controller and the key is set. */
  readonly firstUser: InitialUser | null
  readonly decisions: ControllerConfig
  /** Connection limits of the controller listener. A broker's limits go to its shards. */
  readonly limits: Partial<ServerLimits>
  readonly permissions: PermissionConfig
  readonly membership: ConfigOf<typeof clusterWaitsArea> & { readonly sessionTimeoutMs: number }
  readonly faults: FaultDetectorConfig
  readonly scrub: ConfigOf<typeof scrubArea>
  readonly leaderBalance: ConfigOf<typeof leaderBalanceArea>
}

/** @throws StartupError CONFIG_INVALID if values conflict with each other, LISTENER_INSECURE */
export function nodeConfig(loaded: LoadedConfig, shardHeapBytes?: number): NodeConfig {
  const { values, explicit } = loaded
  const roles = nodeRoles(loaded)
  const listeners = nodeListeners(loaded, roles)
  if (roles.isBroker) validateSessionTimeout(loaded)
  validateFeatureLevelHold(loaded)
  validateBucketConfig(loaded, roles.isBroker)
  const security = nodeSecurity(loaded, roles, listeners)
  const id = nodeId(values['node.id'])
  const permissions = permissionArea.read(values)
  validateSuperUsers(loaded, permissions)
  return {
    nodeId: id,
    clusterId: values['cluster.id'],
    dataDirectory: dataDirectory(loaded),
    reserveBytes: values['log.dir.reserve.bytes'],
    roles,
    quorum: quorumArea.read(values),
    controllerListener: listeners.controller,
    broker:
      listeners.broker === null
        ? null
        : {
            ...brokerConfig(loaded, '', listeners.broker),
            security,
            heldFeatureLevel: values['feature.level.hold'],
            ...(shardHeapBytes !== undefined && { shardHeapBytes }),
          },
    security,
    firstUser: roles.isController ? readInitialUser(loaded, security) : null,
    limits: { ...serverLimitsArea.read(values), heapBytes: getMachineInfo(loaded).mainHeapBytes },
    permissions,
    decisions: {
      ...controllerArea.read(values),
      nodeId: id,
      internalReplicationFactor: values['offsets.topic.replication.factor'],
      hasAuthorizer: permissions.hasAuthorizer,
      allowsTopicDeletion: values['delete.topic.enable'],
      transactionsReplicationFactor: values['transaction.state.log.replication.factor'],
      brokerKeys: configTable,
      isKafkaKey: (name) => kafkaKeyRule(name) !== null || isProviderKey(name),
      staticEntries: explicit,
    },
    membership: { ...clusterWaitsArea.read(values), sessionTimeoutMs: values['broker.session.timeout.ms'] },
    faults: {
      faultTimeoutMs: values['broker.fault.timeout.ms'],
      slowFlushMs: values['broker.slow.flush.ms'],
    },
    scrub: scrubArea.read(values),
    leaderBalance: leaderBalanceArea.read(values),
  }
}

/** Every listener that the node opens, except for HTTP. */
export function listenersOf({ broker, controllerListener }: NodeConfig): ListenerConfig[] {
  return [broker?.listener, ...(broker?.clientListeners ?? []), controllerListener].flatMap(
    (one) => one ?? [],
  )
}

/** A session must last at least two heartbeat intervals, or brokers would be fenced between heartbeats. */
function validateSessionTimeout({ values, origins }: LoadedConfig): void {
  const [session, interval] = ['broker.session.timeout.ms', 'broker.heartbeat.interval.ms'] as const
  if (values[session] >= 2 * values[interval]) return
  const origin = origins.get(session) ?? origins.get(interval) ?? 'default'
  throw invalidConfigError([
    `${origin}: ${session} (${values[session]}) must be at least twice ${interval} (${values[interval]})`,
  ])
}

/** The message names `feature upgrade` last, because that command can fail while this node is down. */
function validateFeatureLevelHold({ values, origins }: LoadedConfig): void {
  const key = 'feature.level.hold'
  if (values[key] === NO_HOLD || values[key] >= FEATURE_LEVEL_MIN) return
  throw invalidConfigError([
    `${origins.get(key)}: ${key} (${values[key]}) is below ${FEATURE_LEVEL_MIN}, the lowest feature level of this release. Remove the key or set it to ${FEATURE_LEVEL_MIN}, start the node, and run \`millrace feature upgrade\``,
  ])
}
