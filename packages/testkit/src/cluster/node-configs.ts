/** Turns a test's options into the configuration of each node. */
import {
  type ListeningRole,
  nodeSettings,
  ONE_THREAD_SETTINGS,
  type PlannedRole,
  planRoles,
} from '@millrace/base'
import { type LoadedConfig, loadConfig } from '@millrace/server'
import { CLUSTER_OPTIONS, type ClusterOptions } from './cluster-options.ts'

export interface NodeConfig extends ListeningRole {
  readonly settings: Readonly<Record<string, string | number | boolean>>
}

/** Defaults that suit a test: small internal topics, and no waiting for more members of a group. */
const DEFAULTS = {
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  'group.initial.rebalance.delay.ms': 0,
} as const

/** Keys that a test can't set. They include the thread counts, because extra threads would outlive a killed node. */
const RESERVED_KEYS: ReadonlySet<string> = new Set([
  ...Object.keys(ONE_THREAD_SETTINGS),
  'node.id',
  'process.roles',
  'cluster.id',
  'controller.quorum.voters',
  'listeners',
  'http.listeners',
  'schema.registry.listeners',
  'advertised.listeners',
  'log.dirs',
  'log.dir',
  'data.dir',
])

/** Plans the nodes, brokers first. @throws RangeError or TypeError, which names the invalid option */
export function planNodeRoles({
  brokers = CLUSTER_OPTIONS.brokers.default,
  controllers = brokers === 1 ? 0 : 1,
  config = {},
}: ClusterOptions): PlannedRole[] {
  if (brokers > 1 && controllers === 0)
    throw new RangeError('controllers must be 1 or more for several brokers')
  for (const key of Object.keys(config)) {
    if (RESERVED_KEYS.has(key)) throw new TypeError(`config: ${key} is the testkit's own`)
  }
  return planRoles({ brokers, controllers }).toSorted((a, b) => a.id - b.id)
}

/** @param dir the parent of the nodes' data directories */
export function buildNodeConfigs(
  plan: readonly ListeningRole[],
  config: ClusterOptions['config'],
  dir: string,
): NodeConfig[] {
  const shared = {
    ...DEFAULTS,
    // Accept clock jumps at once: tests change the date on purpose, and a single node has no peer to confirm a jump.
    ...(plan.length === 1 && { 'clock.jump.delay.ms': 0 }),
    ...config,
    ...ONE_THREAD_SETTINGS,
  }
  return plan.map((node) => ({
    ...node,
    settings: { ...shared, ...nodeSettings(plan, node.id, shared), 'log.dirs': `${dir}/${node.id}` },
  }))
}

export function nodeIdsWithRole(plan: readonly PlannedRole[], role: PlannedRole['role']): number[] {
  return plan.filter((node) => node.role === role).map(({ id }) => id)
}

/** @throws StartupError CONFIG_INVALID */
export function loadNodeConfig(
  { settings }: NodeConfig,
  { isSimulated = false }: { readonly isSimulated?: boolean } = {},
): Promise<LoadedConfig> {
  return loadConfig({
    isSimulated,
    flags: Object.entries(settings).map(([key, value]) => ({ key, value: String(value), origin: 'config' })),
  })
}
