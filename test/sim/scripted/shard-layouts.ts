/** Runs a client's program against one broker with one shard, or with seven. */
import type { Env } from '@millrace/base'
import { Admin } from '@millrace/client'
import { type ClientConnection, connect, type WireName } from '../../../packages/net/src/index.ts'
import { type ClusterShape, type NodePlan, PORTS } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { runScripted } from './scripted-cluster.ts'

/** Limits and timers must behave the same in both. */
export const SHARD_LAYOUTS = [
  { id: 'one-shard', when: 'with one shard', shards: 1 },
  { id: 'seven-shards', when: 'with seven shards', shards: 7 },
] as const
export type ShardLayout = (typeof SHARD_LAYOUTS)[number]['id']

export interface LayoutOptions {
  readonly settings?: NodePlan['settings'] | undefined
  readonly shape?: Partial<ClusterShape> | undefined
}

const BROKER = 1
const TIME_LIMIT_MS = 200_000

/** The broker, as a client on another machine sees it. */
export class LayoutBroker {
  readonly env: Env
  readonly cluster: SimCluster

  constructor(cluster: SimCluster, env: Env) {
    this.env = env
    this.cluster = cluster
  }

  /** Each connection goes to a random shard. */
  connect(clientId = 'client', wire: WireName = 'kafka'): Promise<ClientConnection> {
    const endpoint = { host: this.cluster.brokers[0]!.plan.name, port: PORTS.broker }
    return connect({ env: this.env, endpoint, wire, clientId, connectTimeoutMs: TIME_LIMIT_MS })
  }

  /** Leaves no connection open. */
  async withAdmin<T>(task: (admin: Admin) => Promise<T>): Promise<T> {
    await using admin = new Admin({ bootstrap: this.cluster.bootstrap, env: this.env })
    return await task(admin)
  }
}

export async function runInLayout<T>(
  layout: ShardLayout,
  { settings = {}, shape }: LayoutOptions,
  program: (broker: LayoutBroker) => Promise<T>,
): Promise<T> {
  const { when, shards } = SHARD_LAYOUTS.find(({ id }) => id === layout)!
  let result: T
  await runScripted({
    id: layout,
    title: when,
    shape: { controllers: 1, shards: [shards], ownSettings: new Map([[BROKER, settings]]), ...shape },
    script(cluster) {
      const machine = cluster.world.addNode('client')
      machine.start(() => {})
      const run = (env: Env): Promise<T> => program(new LayoutBroker(cluster, env))
      result = cluster.world.perform(machine, run, TIME_LIMIT_MS)
    },
  })
  return result!
}
