/** The options for consumer groups. */
import { ConfigError, requireBetween, withDefaults } from '@millrace/client'
import type { TopicPartition } from '@millrace/client'
import { assignors } from '@millrace/member'
import type { AssignorName } from '@millrace/member'
import { checkUnfinishedOption } from '../delivery/unfinished.ts'
import { parsePosition } from '../position.ts'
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

/** `GroupOptions` with the defaults filled in. */
export interface ResolvedGroupOptions extends Required<
  Omit<
    { readonly [Key in keyof GroupOptions]-?: NonNullable<GroupOptions[Key]> },
    'groupInstanceId' | 'serverAssignor'
  >
> {
  readonly groupInstanceId: string | null
  readonly serverAssignor: string | null
}

const DEFAULTS = {
  groupProtocol: 'classic' as 'classic' | 'consumer',
  sessionTimeoutMs: 45_000,
  heartbeatIntervalMs: 1_000,
  maxPollIntervalMs: 300_000,
  assignors: ['cooperative-sticky'] as readonly AssignorName[],
  commitIntervalMs: 5_000,
  autoCommit: true as boolean,
}

export const GROUP_OPTION_NAMES: readonly string[] = Object.keys({
  group: true,
  groupInstanceId: true,
  serverAssignor: true,
  ...DEFAULTS,
} satisfies Record<keyof GroupOptions, unknown>)

export const SUBSCRIBE_OPTION_NAMES: readonly string[] = Object.keys({
  from: true,
  commit: true,
  autoCommit: true,
  unfinished: true,
  signal: true,
  onAssigned: true,
  onRevoked: true,
  onLost: true,
} satisfies Record<keyof SubscribeOptions, true>)

/** The options of the classic protocol, and what replaces each in the consumer protocol. */
const CLASSIC_ONLY_OPTIONS = [
  ['sessionTimeoutMs', "the group's config consumer.session.timeout.ms"],
  ['heartbeatIntervalMs', "the group's config consumer.heartbeat.interval.ms"],
  ['assignors', "serverAssignor: 'uniform' or 'range'"],
] as const

const INT32_MAX = 2 ** 31 - 1

export function resolveGroupOptions(options: GroupOptions): ResolvedGroupOptions {
  const { group, groupInstanceId } = options
  if (typeof group !== 'string' || group === '')
    throw new ConfigError(
      "a member needs the name of its group: new Consumer({ bootstrap, group: 'billing' })",
    )
  if (groupInstanceId === '') throw new ConfigError('groupInstanceId must not be empty')
  checkProtocolOptions(options)
  const resolved = withDefaults(DEFAULTS, options)
  requireBetween('sessionTimeoutMs', resolved.sessionTimeoutMs, 1, INT32_MAX)
  requireBetween('heartbeatIntervalMs', resolved.heartbeatIntervalMs, 1, INT32_MAX)
  requireBetween('maxPollIntervalMs', resolved.maxPollIntervalMs, 1, INT32_MAX)
  requireBetween('commitIntervalMs', resolved.commitIntervalMs, 1, INT32_MAX)
  if (resolved.heartbeatIntervalMs >= resolved.sessionTimeoutMs)
    throw new ConfigError(
      `heartbeatIntervalMs (${resolved.heartbeatIntervalMs}) must be less than sessionTimeoutMs (${resolved.sessionTimeoutMs}), a third of it at most`,
    )
  const names = Object.keys(assignors)
  const unknown = resolved.assignors.find((name) => !names.includes(name))
  if (resolved.assignors.length === 0 || unknown !== undefined)
    throw new ConfigError(
      `assignors must be some of ${names.join(', ')}, not ${JSON.stringify(unknown ?? [])}`,
    )
  return {
    ...resolved,
    group,
    groupInstanceId: groupInstanceId ?? null,
    serverAssignor: options.serverAssignor ?? null,
  }
}

function checkProtocolOptions(options: GroupOptions): void {
  const { groupProtocol = 'classic', serverAssignor } = options
  if (groupProtocol === 'classic') {
    if (serverAssignor === undefined) return
    throw new ConfigError(
      "serverAssignor needs groupProtocol: 'consumer'; the classic protocol takes assignors",
    )
  }
  if (groupProtocol !== 'consumer')
    throw new ConfigError(
      `groupProtocol must be 'classic' or 'consumer', not ${JSON.stringify(groupProtocol)}`,
    )
  if (serverAssignor !== undefined && (typeof serverAssignor !== 'string' || serverAssignor === ''))
    throw new ConfigError("serverAssignor must be the name of an assignor, such as 'uniform' or 'range'")
  for (const [name, replacement] of CLASSIC_ONLY_OPTIONS)
    if (options[name] !== undefined)
      throw new ConfigError(
        `${name} is only for groupProtocol: 'classic'. With 'consumer', leave it out, and set ${replacement} if the default does not suit`,
      )
}

export function requireSubscribeOptions(options: SubscribeOptions): void {
  if (typeof options === 'function')
    throw new ConfigError("a handler is the second argument of run: consumer.run('orders', handler, options)")
  const { from, commit, unfinished } = options
  checkUnfinishedOption(unfinished)
  if (from !== undefined) parsePosition('from', from)
  if (commit !== undefined && commit !== 'processed' && commit !== 'manual')
    throw new ConfigError(`commit must be 'processed' or 'manual', not ${JSON.stringify(commit)}`)
}

/** The `commit` option takes precedence, then the subscription's `autoCommit`, then the consumer's. */
export function commitModeOf(group: ResolvedGroupOptions, options: SubscribeOptions): 'processed' | 'manual' {
  // Untyped callers may pass any value, and only `false` turns commits off.
  const autoCommit: unknown = options.autoCommit ?? group.autoCommit
  return options.commit ?? (autoCommit === false ? 'manual' : 'processed')
}
