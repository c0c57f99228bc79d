import { anyObject, anything, flag, int, type Logger, type OptionTable } from '@millrace/base'

/** The size and settings of a cluster to start. */
export interface ClusterOptions {
  /** The number of brokers; default 1. Their ids are 1, 2, … */
  readonly brokers?: number | undefined
  /**
   * The number of controllers, with ids 101, 102, … Default: 1, or 0 for a single broker, which is then its own
   * controller.
   */
  readonly controllers?: number | undefined
  /** Broker settings for every node, such as `{ 'num.partitions': 3 }`. */
  readonly config?: Readonly<Record<string, string | number | boolean>> | undefined
  /** The name that `startEmbeddedServer` has for `config`. If both set a key, this one wins. */
  readonly settings?: ClusterOptions['config']
  /**
   * If true, `startCluster` also serves the schema registry over HTTP, at `schemaRegistryUrl`. `simulate` serves no HTTP, but
   * needs this option for any use of schemas. Default false.
   */
  readonly schemaRegistry?: boolean | undefined
  /** Receives the nodes' log lines. Default: no logging. */
  readonly log?: Logger | undefined
}

const NODES_MAX = 100

export const CLUSTER_OPTIONS = {
  brokers: int(1, NODES_MAX, 1),
  controllers: int(0, NODES_MAX),
  config: anyObject(),
  settings: anyObject(),
  schemaRegistry: flag(),
  log: anything(),
} satisfies OptionTable<ClusterOptions>
