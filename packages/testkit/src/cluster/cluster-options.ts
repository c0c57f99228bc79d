import type { Logger } from '@millrace/base'

export interface ClusterOptions {
  /** How many; default 1. Their ids are 1, 2, … */
  readonly brokers?: number | undefined
  /** How many; their ids are 101, 102, … Default: one, and none beside a single broker, which then controls itself. */
  readonly controllers?: number | undefined
  /** For every node: keys of the broker's configuration, such as `{ 'num.partitions': 3 }`. */
  readonly config?: Readonly<Record<string, string | number | boolean>> | undefined
  /** What the nodes have to say; silent when left out. */
  readonly log?: Logger | undefined
}
