/** The options for consumer groups. */
import {
  abortSignal,
  applyDefaults,
  callback,
  custom,
  flag,
  int,
  INT_MAX,
  listOf,
  oneOf,
  type Option,
  type OptionTable,
  type OptionValues,
  withDefault,
} from '@millrace/base'
import { ConfigError } from '@millrace/client'
import type { TopicPartition } from '@millrace/client'
import { assignors } from '@millrace/member'
import type { AssignorName } from '@millrace/member'
import { isPosition } from '../position.ts'
import type { Unfinished } from '../delivery/unfinished.ts'
import type { Position } from '../position.ts'

/** Options of a consumer that shares the work of a group. Only `group` is required. */
export interface GroupOptions {
  /** Name of the group (Kafka's `group.id`). Its members share the partitions, and resume at its committed offsets. */
  readonly group?: string | undefined
  /**
   * The rebalance protocol. Default `classic`. With `consumer` (KIP-848), the brokers assign the partitions, and no member waits
   * for the whole group. It needs Millrace or Apache Kafka 4. The brokers then also control the session timeout, the heartbeat
   * interval and the assignor, so the options `sessionTimeoutMs`, `heartbeatIntervalMs` and `assignors` are rejected.
   */
  readonly groupProtocol?: 'classic' | 'consumer' | undefined
  /**
   * The brokers' assignor that this member votes for, such as `uniform` or `range` (Kafka's `group.remote.assignor`).
   * Only with `groupProtocol: 'consumer'`. Default: the brokers' first one, normally `uniform`.
   */
  readonly serverAssignor?: string | undefined
  /**
   * Enables static membership (KIP-345). After a restart within `sessionTimeoutMs`, the member with this id gets the
   * same partitions back without a rebalance. The id must be unique among running members.
   */
  readonly groupInstanceId?: string | undefined
  /** A member loses its partitions after this long without a heartbeat. Default 45,000. */
  readonly sessionTimeoutMs?: number | undefined
  /** Interval between heartbeats, which also tell the member about rebalances. Default 1,000. */
  readonly heartbeatIntervalMs?: number | undefined
  /**
   * How long the application may take for a message, or a batch, before its partitions go to others. Default 300,000.
   * The same limit applies to a process that blocks its event loop.
   */
  readonly maxPollIntervalMs?: number | undefined
  /**
   * Assignment strategies, in order of preference; all members need one in common. Default `cooperative-sticky`: a
   * member keeps reading the partitions that stay with it while others join and leave. In a group with other clients,
   * name their strategies: many default to `range` and `roundrobin`, and kafkajs to `RoundRobinAssigner`.
   */
  readonly assignors?: readonly AssignorName[] | undefined
  /**
   * How often processed messages are committed. The member also commits when it gives up a partition. Default 5,000.
   */
  readonly commitIntervalMs?: number | undefined
  /** `false` makes `commit: 'manual'` the default of `subscribe`. Default true. */
  readonly autoCommit?: boolean | undefined
}

export const GROUP_OPTIONS = {
  group: nonEmptyText("the name of a group: new Consumer({ bootstrap, group: 'billing' })"),
  groupProtocol: oneOf(['classic', 'consumer'], 'classic'),
  serverAssignor: withDefault(nonEmptyText("the name of an assignor, such as 'uniform' or 'range'"), null),
  groupInstanceId: withDefault(nonEmptyText('a string that is not empty'), null),
  sessionTimeoutMs: int(1, INT_MAX, 45_000),
  heartbeatIntervalMs: int(1, INT_MAX, 1_000),
  maxPollIntervalMs: int(1, INT_MAX, 300_000),
  assignors: withDefault(listOf(oneOf(Object.keys(assignors) as AssignorName[])), ['cooperative-sticky']),
  commitIntervalMs: int(1, INT_MAX, 5_000),
  autoCommit: flag(true),
} satisfies OptionTable<GroupOptions>

/** Options of `consumer.subscribe`. */
export interface SubscribeOptions {
  /**
   * Where a partition starts if the group has no offset for it. Default `earliest`, so that a new group skips nothing.
   * With `latest`, topics and partitions that appear while the member runs start at their beginning.
   */
  readonly from?: Position | undefined
  /**
   * `processed`, the default: a message counts as processed when the loop asks for the next one. `manual`: only `commit()`
   * commits.
   */
  readonly commit?: 'processed' | 'manual' | undefined
  /** `false` is another way to say `commit: 'manual'`. */
  readonly autoCommit?: boolean | undefined
  /**
   * Where a new loop continues after a loop has exited by `break` or by an error. `again`: at that loop's message. `done`: after it.
   * Default: the new loop throws, unless you have committed the message.
   */
  readonly unfinished?: Unfinished | undefined
  /** Aborting ends the loop after the current message, commits what was processed, and leaves the group at once. */
  readonly signal?: AbortSignal | undefined
  /** Called when this member gets these partitions. */
  readonly onAssigned?: ((partitions: readonly TopicPartition[]) => void | Promise<void>) | undefined
  /**
   * Called before these partitions go to another member. By then the loop has finished their current messages, and it
   * gets no more messages from them. The member commits after the callback has finished.
   */
  readonly onRevoked?: ((partitions: readonly TopicPartition[]) => void | Promise<void>) | undefined
  /** Called when these partitions may already belong to another member, because this one was silent for too long. */
  readonly onLost?: ((partitions: readonly TopicPartition[]) => void | Promise<void>) | undefined
}

/** The options that `subscribe` and the runs have in common. */
export const MEMBER_OPTIONS = {
  from: { ...custom("'earliest', 'latest', { offset } or { timestamp }", isPosition), showsValue: true },
  signal: abortSignal(),
  onAssigned: callback(),
  onRevoked: callback(),
  onLost: callback(),
}

export const SUBSCRIBE_OPTIONS = {
  ...MEMBER_OPTIONS,
  commit: oneOf(['processed', 'manual']),
  autoCommit: flag(),
  unfinished: oneOf(['done', 'again']),
} satisfies OptionTable<SubscribeOptions>

/** `GroupOptions` with the defaults filled in. */
export type ResolvedGroupOptions = OptionValues<typeof GROUP_OPTIONS, GroupOptions> & {
  readonly group: string
}

/** The options of the classic protocol, and what replaces each in the consumer protocol. */
const CLASSIC_ONLY_OPTIONS = [
  ['sessionTimeoutMs', "the group's config consumer.session.timeout.ms"],
  ['heartbeatIntervalMs', "the group's config consumer.heartbeat.interval.ms"],
  ['assignors', "serverAssignor: 'uniform' or 'range'"],
] as const

export function nonEmptyText(expected: string): Option<string> {
  return custom(expected, (value) => typeof value === 'string' && value !== '')
}

/** Call it after `resolveConsumerOptions`, which checks each option on its own. @throws ConfigError for options that conflict */
export function resolveGroupOptions(options: GroupOptions): ResolvedGroupOptions {
  checkProtocolOptions(options)
  const resolved = applyDefaults(GROUP_OPTIONS, options)
  if (resolved.heartbeatIntervalMs >= resolved.sessionTimeoutMs)
    throw new ConfigError(
      `heartbeatIntervalMs (${resolved.heartbeatIntervalMs}) must be less than sessionTimeoutMs (${resolved.sessionTimeoutMs}), a third of it at most`,
    )
  if (resolved.assignors.length === 0)
    throw new ConfigError(`assignors must be some of ${Object.keys(assignors).join(', ')}`)
  return { ...resolved, group: options.group! }
}

function checkProtocolOptions(options: GroupOptions): void {
  if (options.groupProtocol !== 'consumer') {
    if (options.serverAssignor === undefined) return
    throw new ConfigError(
      "serverAssignor needs groupProtocol: 'consumer'; the classic protocol takes assignors",
    )
  }
  for (const [name, replacement] of CLASSIC_ONLY_OPTIONS)
    if (options[name] !== undefined)
      throw new ConfigError(
        `${name} is only for groupProtocol: 'classic'. With 'consumer', leave it out, and set ${replacement} if the default does not suit`,
      )
}

/** The `commit` option takes precedence, then the subscription's `autoCommit`, then the consumer's. */
export function commitModeOf(group: ResolvedGroupOptions, options: SubscribeOptions): 'processed' | 'manual' {
  return options.commit ?? ((options.autoCommit ?? group.autoCommit) ? 'processed' : 'manual')
}
