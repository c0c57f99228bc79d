/** A snapshot of a development cluster's state, and what is derived from it. Pure. */
import type { NodeRole } from '@millrace/base'
import type { BrokerDescription, QuorumDescription } from '@millrace/client'
import type { PartitionCounts } from '@millrace/operations'
import { brokerState } from '../cluster/broker-state.ts'

export interface RunningNode {
  readonly id: number
  readonly role: NodeRole
  /** `host:port` */
  readonly listen: string
  /** Null while the node's process is not running. */
  readonly pid: number | null
}

/** The cluster as the brokers report it. A field is null if the request for it failed. */
export interface ClusterReport {
  readonly brokers: readonly BrokerDescription[] | null
  readonly quorum: QuorumDescription | null
  /** Its `topics` and `partitions` count only the topics that hold users' own records. */
  readonly partitions: PartitionCounts | null
}

export type NodeState =
  | 'down'
  | 'starting'
  | 'fenced'
  | 'full'
  | 'demoted'
  | 'up'
  | 'leader'
  | 'voter'
  | 'observer'
  | 'unknown'

export interface NodeStatus extends RunningNode {
  readonly state: NodeState
  /** How many metadata records the node is behind; null if unknown. */
  readonly lag: number | null
  /** Number of partitions that the node leads; null for a controller, or while unknown. */
  readonly leads: number | null
}

export function nodeStatus(node: RunningNode, report: ClusterReport): NodeStatus {
  const { voters = [], observers = [] } = report.quorum ?? {}
  const replica = [...voters, ...observers].find(({ id }) => id === node.id)
  const isBroker = node.role === 'broker'
  return {
    ...node,
    state:
      node.pid === null
        ? 'down'
        : isBroker
          ? reportedBrokerState(node.id, report)
          : controllerState(node.id, report),
    lag: node.pid === null ? null : (replica?.lag ?? null),
    leads:
      isBroker && report.partitions !== null ? (report.partitions.byBroker.get(node.id)?.leads ?? 0) : null,
  }
}

function reportedBrokerState(id: number, { brokers }: ClusterReport): NodeState {
  if (brokers === null) return 'unknown'
  const broker = brokers.find(({ nodeId }) => nodeId === id)
  return broker === undefined ? 'starting' : brokerState(broker)
}

function controllerState(id: number, { quorum }: ClusterReport): NodeState {
  if (quorum === null) return 'unknown'
  if (quorum.leaderId === id) return 'leader'
  if (quorum.voters.some((voter) => voter.id === id)) return 'voter'
  return quorum.observers.some((observer) => observer.id === id) ? 'observer' : 'starting'
}

/** Omits offsets, so that the line changes only when the quorum leader or a node's state changes. */
export function formatClusterSummary(nodes: readonly RunningNode[], report: ClusterReport): string {
  const states = nodes.map((node) => nodeStatus(node, report))
  const brokers = states.filter(({ role }) => role === 'broker')
  const up = brokers.filter(({ state }) => state === 'up').length
  const { quorum } = report
  const led = quorum === null ? 'no leader' : `leader ${quorum.leaderId}, epoch ${quorum.leaderEpoch}`
  const troubled = states.filter(({ state }) => ['down', 'fenced', 'full', 'demoted'].includes(state))
  const troubles = troubled.map(({ role, id, state }) => `, ${role} ${id} ${state}`).join('')
  return `quorum: ${led}; brokers: ${up} of ${brokers.length} up${troubles}`
}
