/** Finds the cluster's problems, each with its start time (if the cluster knows it) and advice. Pure. */
import { targetOfScheduleTopic } from '@millrace/base'
import type {
  BrokerDescription,
  OpenTransaction,
  QuorumDescription,
  QuorumReplica,
  ScrubDescription,
  TopicDescription,
} from '@millrace/client'
import type { NodeSecurityView, ProblemView, SubscriptionView, StallView } from '../shared/cluster-view.ts'
import { shellWord } from '../shared/shell-word.ts'
import { bidiIsolate, escapeControls } from '../shared/plain-text.ts'
import { formatCount, plural } from '../shared/quantities.ts'
import { demotionProblem, nodeProblems } from './node-health.ts'
import { securityProblems } from './node-security.ts'
import { transactionProblems } from './transaction-problems.ts'

export interface ObservedCluster {
  readonly now: number
  /** The error of the last request to any broker; null if it succeeded. */
  readonly unreachable: string | null
  readonly addresses: readonly string[]
  readonly brokers: readonly BrokerDescription[]
  /** Null: not known. */
  readonly quorum: QuorumDescription | null
  readonly isQuorumLost: boolean
  readonly topics: ReadonlyMap<string, TopicDescription>
  /** `min.insync.replicas` of each under-replicated topic. */
  readonly minimums: ReadonlyMap<string, number>
  readonly readings: readonly SubscriptionView[]
  /** Consecutive failed polls of the groups, and the last error; null if the last poll worked. */
  readonly groupFailures: { readonly count: number; readonly reason: string } | null
  /** Compaction errors, keyed by a description of the replica. */
  readonly faults: ReadonlyMap<string, string>
  /** The result of `bucketProblems`. */
  readonly bucket?: readonly Problem[]
  /** The result of `queueProblems`. */
  readonly queues?: readonly Problem[]
  readonly transactions: readonly OpenTransaction[]
  readonly health?: ScrubDescription | null
  readonly nodeSecurity?: NodeSecurityView | null
  /** The result of `balanceProblems`, which costs too much to repeat for each view. */
  readonly balance?: readonly Problem[]
  /** True if the user is not an administrator, in which case brokers may hide transactional ids. */
  readonly isRestricted: boolean
}

export interface Problem extends Omit<ProblemView, 'since' | 'isSinceExact'> {
  /** When the problem began, as observed and never estimated. If null, the time of its first detection is used. */
  readonly since: number | null
  /** If omitted, `since` is exact unless the problem was there at the first poll. */
  readonly isSinceExact?: boolean
}

/** A controller that has not fetched from the leader for this long counts as gone. */
const CONTROLLER_SILENCE_MS = 5000
/** Lag and lag growth below these thresholds are ignored, because normal batching causes that much. */
const GROWTH_MIN_PER_SECOND = 0.2
const LAG_MIN = 10
/** Only repeated failures are reported: a single poll may fail because a topic was deleted or a coordinator moved. */
const GROUP_FAILURES_MIN = 3

/** Returns the cluster's problems, most severe first. */
export function findProblems(observed: ObservedCluster): Problem[] {
  if (observed.unreachable !== null) return [unreachableProblem(observed.unreachable, observed.addresses)]
  const fenced = observed.brokers.filter(({ isFenced }) => isFenced)
  const problems = [
    ...(observed.isQuorumLost ? [noControllerProblem()] : []),
    ...(observed.health?.demoted ?? []).map(demotionProblem),
    ...partitionProblems(observed, fenced),
    ...controllerProblems(observed),
    ...transactionProblems(observed.transactions, observed.now, observed.isRestricted),
    ...(observed.health?.nodes ?? []).flatMap(nodeProblems),
    ...compactionProblems(observed.faults),
    ...(observed.bucket ?? []),
    ...groupPollProblems(observed.groupFailures),
    ...observed.readings.flatMap(offsetPastEndProblems),
    ...stuckRebalanceProblems(observed),
    ...stoppedWriterProblems(observed),
    ...(observed.queues ?? []),
    ...observed.readings
      .filter((subscription) => !isIdleQueueGroup(subscription))
      .toSorted(byUrgency)
      .flatMap((subscription) =>
        subscription.standstill === null
          ? growingLagProblems(subscription, observed)
          : [stallProblem(subscription, subscription.standstill)],
      ),
    ...securityProblems(observed.nodeSecurity ?? null, observed.now),
    ...(observed.balance ?? []),
  ]
  return problems.toSorted((one, other) => Number(other.level === 'bad') - Number(one.level === 'bad'))
}

function unreachableProblem(reason: string, addresses: readonly string[]): Problem {
  return {
    ...createProblem('unreachable', 'bad', `No broker responds at ${addresses.join(', ')}`),
    help: `Start one, or look into its log if it runs. The last attempt failed: ${reason}`,
  }
}

function noControllerProblem(): Problem {
  return {
    ...createProblem(
      'controllers',
      'bad',
      'The controllers have no leader: nothing can be created, changed or elected',
    ),
    help: 'More than half of them must run and reach each other. Start those that are down.',
  }
}

interface UnhealthyPartitionCounts {
  readonly leaderless: number
  readonly refusing: number
  readonly thin: number
}

/** Reports one problem per cause, such as a missing broker, however many effects it has. */
function partitionProblems(
  { brokers, topics, minimums, quorum, now, health }: ObservedCluster,
  fenced: readonly BrokerDescription[],
): Problem[] {
  const unhealthy = countUnhealthyPartitions(topics, minimums)
  const effect = describeImpact(unhealthy)
  const level = unhealthy.leaderless + unhealthy.refusing > 0 ? 'bad' : 'warning'
  const full = brokers.filter(({ isDiskFull }) => isDiskFull)
  if (fenced.length === 0) {
    if (full.length > 0) return [diskFullProblem(full, topics, level, effect)]
    if (effect === null) return []
    const help =
      unhealthy.leaderless > 0
        ? 'All brokers respond, so the missing replicas are damaged or on a lost disk: the brokers’ logs say which.'
        : 'Replicas that lag catch up by themselves. If this lasts, look at disk and network of the broker that is behind.'
    return [{ ...createProblem('partitions', level, effect), help }]
  }
  const ids = fenced.map(({ nodeId }) => nodeId as number)
  const who = ids.length === 1 ? `Broker ${ids[0]} is gone` : `Brokers ${ids.join(', ')} are gone`
  const [first] = fenced
  const advice = ids.every((id) => health?.demoted.some(({ nodeId }) => nodeId === id))
    ? 'Fix the cause of the demotion'
    : `Start ${ids.length === 1 ? 'it' : 'them'} again`
  return [
    {
      ...createProblem(
        `brokers ${ids.join(' ')}`,
        level,
        `${who}; ${effect ?? 'every partition has all its replicas elsewhere'}`,
      ),
      since: earliestTime(ids.map((id) => lastMetadataFetchAt(id, quorum, now))),
      help: `${advice}: missing records are copied automatically. If a broker won’t come back, move its replicas to the others:`,
      command: `millrace broker decommission ${first!.nodeId}`,
    },
    ...(full.length > 0 ? [diskFullProblem(full, topics, 'warning', null)] : []),
  ]
}

/**
 * The problem is severe if a broker with a full disk still leads partitions. That means that no other replica could take over, so
 * writes to those partitions fail.
 */
function diskFullProblem(
  full: readonly BrokerDescription[],
  topics: ObservedCluster['topics'],
  level: Problem['level'],
  effect: string | null,
): Problem {
  const ids = full.map(({ nodeId }) => nodeId as number)
  const leads = [...topics.values()].some(({ partitions }) =>
    partitions.some(({ leader }) => ids.includes(leader)),
  )
  const what =
    ids.length === 1
      ? `The disk of broker ${ids[0]} is full`
      : `The disks of brokers ${ids.join(', ')} are full`
  return {
    ...createProblem(
      `disks ${ids.join(' ')}`,
      leads ? 'bad' : level,
      effect === null ? what : `${what}; ${effect}`,
    ),
    help: 'Enlarge the disk, delete a topic, or lower retention.bytes. With a few megabytes free a broker returns by itself.',
  }
}

function countUnhealthyPartitions(
  topics: ObservedCluster['topics'],
  minimums: ObservedCluster['minimums'],
): UnhealthyPartitionCounts {
  let [leaderless, refusing, thin] = [0, 0, 0]
  for (const { name, partitions } of topics.values()) {
    const minimum = minimums.get(name) ?? 1
    for (const { leader, replicas, isr } of partitions) {
      if (leader < 0) leaderless += 1
      else if (isr.length < Math.min(minimum, replicas.length)) refusing += 1
      else if (isr.length < replicas.length) thin += 1
    }
  }
  return { leaderless, refusing, thin }
}

function describeImpact({ leaderless, refusing, thin }: UnhealthyPartitionCounts): string | null {
  const effects: string[] = []
  if (leaderless > 0)
    effects.push(`${plural(leaderless, 'partition')} can’t be read or written without a leader`)
  if (refusing > 0)
    effects.push(
      `${plural(refusing, 'partition')} reject${refusing === 1 ? 's' : ''} writes because too few replicas are in sync`,
    )
  if (effects.length === 0 && thin > 0)
    effects.push(
      `${plural(thin, 'partition')} ${thin === 1 ? 'has' : 'have'} fewer in-sync replicas; reads and writes continue`,
    )
  return effects.length === 0 ? null : effects.join(', and ')
}

/** When a node last fetched the metadata log, according to the quorum's leader. */
function lastMetadataFetchAt(id: number, quorum: QuorumDescription | null, now: number): number | null {
  // After a disk replacement, a node has an entry for each disk.
  const replicas = [...(quorum?.observers ?? []), ...(quorum?.voters ?? [])].filter(
    (other) => other.id === id,
  )
  const agesMs = replicas.flatMap(({ lastFetchAgeMs }) => lastFetchAgeMs ?? [])
  return agesMs.length === 0 ? null : now - Math.min(...agesMs)
}

/** Voters that have stopped fetching from the leader. Omits combined nodes, which are reported as brokers. */
export function unresponsiveControllers(
  { voters, leaderId }: QuorumDescription,
  brokers: readonly BrokerDescription[],
): QuorumReplica[] {
  const known = new Set<number>(brokers.map(({ nodeId }) => nodeId))
  const isSilent = ({ lastFetchAgeMs }: QuorumReplica): boolean =>
    lastFetchAgeMs === null || lastFetchAgeMs > CONTROLLER_SILENCE_MS
  return voters.filter((voter) => voter.id !== leaderId && !known.has(voter.id) && isSilent(voter))
}

function controllerProblems({ quorum, now, brokers }: ObservedCluster): Problem[] {
  const silent = quorum === null ? [] : unresponsiveControllers(quorum, brokers)
  if (quorum === null || silent.length === 0) return []
  const ids = silent.map(({ id }) => id as number)
  const left = quorum.voters.length - silent.length
  const spare = left - (Math.floor(quorum.voters.length / 2) + 1)
  const who = ids.length === 1 ? `Controller ${ids[0]} is gone` : `Controllers ${ids.join(', ')} are gone`
  return [
    {
      ...createProblem(
        `controllers ${ids.join(' ')}`,
        'warning',
        `${who}; the others continue${spare === 0 ? ', but one more failure would stop them' : ''}`,
      ),
      since: earliestTime(ids.map((id) => lastMetadataFetchAt(id, quorum, now))),
      help: 'Start it again with its data directory.',
    },
  ]
}

function compactionProblems(faults: ObservedCluster['faults']): Problem[] {
  const [first] = faults
  if (first === undefined) return []
  const others = faults.size - 1
  const what = `${first[0]} can’t be compacted${others > 0 ? `, nor ${plural(others, 'other replica')}` : ''}`
  return [{ ...createProblem('compaction', 'warning', what), help: first[1] }]
}

/** `queueProblems` reports a share group without members. A scheduler without members matters only once messages are overdue. */
function isIdleQueueGroup({ group, members, isShareGroup }: SubscriptionView): boolean {
  return members === 0 && (isShareGroup === true || targetOfScheduleTopic(group) !== null)
}

/** Whether watching for longer could show that the group is stalled or falls behind. */
export function needsMoreObservation(subscription: SubscriptionView, hasNotMoved: boolean): boolean {
  const { standstill, isShareGroup, lag, lagPerSecond } = subscription
  if (standstill !== null || isIdleQueueGroup(subscription)) return false
  return (hasNotMoved && isShareGroup !== true) || ((lag ?? 0) >= LAG_MIN && lagPerSecond === null)
}

/** Sorts by lag, but groups without members last, so that an abandoned group's huge lag can't hide an active group. */
function byUrgency(one: SubscriptionView, other: SubscriptionView): number {
  return Number(one.members === 0) - Number(other.members === 0) || (other.lag ?? 0) - (one.lag ?? 0)
}

function groupPollProblems(failures: ObservedCluster['groupFailures']): Problem[] {
  if (failures === null || failures.count < GROUP_FAILURES_MIN) return []
  return [
    {
      ...createProblem('groups', 'warning', 'The cluster does not report the offsets of its groups'),
      isSinceExact: false,
      help: `The lag below may be missing or out of date. The last attempt failed: ${failures.reason}`,
    },
  ]
}

function offsetPastEndProblems({ group, topic, pastEnd }: SubscriptionView): Problem[] {
  if (pastEnd === undefined) return []
  const what = `Group ${bidiIsolate(group)} is past the end of ${bidiIsolate(topic)} in ${plural(pastEnd.length, 'partition')}, and may skip new records`
  return [
    {
      ...createProblem(`past-end ${topic} ${group}`, 'warning', what),
      help: 'This follows a loss of records. Stop its consumers, and move it back to a time just before the loss. To see its offsets:',
      command: `millrace group describe ${shellWord(group)}`,
      topic,
    },
  ]
}

/** Warn about rebalances longer than this, which allows enough time for a member to restart or finish a slow batch. */
const REBALANCE_WARNING_MS = 60_000

function stuckRebalanceProblems({ readings, now }: ObservedCluster): Problem[] {
  const byGroup = new Map(readings.map((subscription) => [subscription.group, subscription]))
  return [...byGroup.values()].flatMap(({ group, consumerGroup, waitingFor }) => {
    const waitedForMs = consumerGroup?.waitedForMs ?? 0
    if (waitingFor === undefined || waitedForMs < REBALANCE_WARNING_MS) return []
    return {
      ...createProblem(
        `rebalance ${group}`,
        'warning',
        `A member holds up the rebalance of group ${bidiIsolate(group)}`,
      ),
      since: now - waitedForMs,
      help: `The group is ${escapeControls(waitingFor)}.`,
      command: `millrace group describe ${shellWord(group)} --members`,
    }
  })
}

/** Reports each writer once, however many groups wait for it. Only a group with members waits for a writer. */
function stoppedWriterProblems({ readings }: ObservedCluster): Problem[] {
  const groups = [...new Map(readings.map((subscription) => [subscription.group, subscription])).values()]
  const readersByWriter = Map.groupBy(groups, ({ watermark }) => watermark?.writer)
  return groups.flatMap(({ group, members }) => {
    const [first, ...others] = readersByWriter.get(group) ?? []
    if (members > 0 || first === undefined) return []
    const more = others.length === 0 ? '' : ` and ${plural(others.length, 'other group')}`
    const what = `Group ${bidiIsolate(group)} has no members, and holds back the watermark of group ${bidiIsolate(first.group)}${more}`
    return {
      ...createProblem(`writer ${group}`, 'warning', what),
      help: 'Start it: until then, its readers close no windows and fire no timers in event time. Only if it is retired, delete its group:',
      command: `millrace group delete ${shellWord(group)}`,
      topic: first.watermark!.topic,
    }
  })
}

/** Advice for a group that is paused or rate limited, where adding members or skipping a record would rarely help. */
const THROTTLE_HELP = {
  breaker:
    'Its circuit breaker is open, because its handler keeps failing. Its log has the error. It resumes automatically when its dependency recovers.',
  'retry-after': 'Its handler gets errors that ask it to wait (Retry-After). It resumes automatically.',
  'rate-limit': 'It is at its rateLimit, which applies to each member.',
} as const

/** Why the group is slow, according to its commit metadata. */
function reportedSlowdownReason({ brake, keyedState }: SubscriptionView): string | null {
  if (brake !== null) return THROTTLE_HELP[brake]
  const restore = keyedState?.restore ?? null
  if (restore === null) return null
  return `It is restoring the state of ${plural(restore.partitions, 'partition')}, and the slowest is at ${restore.percent} %. It resumes automatically.`
}

function stallProblem(subscription: SubscriptionView, stall: StallView): Problem {
  const { group, topic, lag, members } = subscription
  const { partition, offset, since, isSinceExact, isStopped, partitions } = stall
  const waiting = `${plural(lag ?? 0, 'record')} wait${lag === 1 ? 's' : ''}`
  const what =
    members === 0
      ? `Nobody reads ${bidiIsolate(topic)} for group ${bidiIsolate(group)}, and ${waiting}`
      : `Group ${bidiIsolate(group)} is stalled on ${bidiIsolate(topic)}: ${waiting}`
  const where = partitions === 1 ? `partition ${partition}` : plural(partitions, 'partition')
  return {
    ...createProblem(`standstill ${topic} ${group} ${partition} ${offset}`, 'warning', what),
    since,
    isSinceExact,
    help:
      members === 0
        ? 'Start its consumers, or delete the group if it is no longer needed.'
        : (reportedSlowdownReason(subscription) ??
          `Its committed offset has not moved in ${where}. A consumer may hang at a record, or fail on it again and again.`),
    command: `millrace group describe ${shellWord(group)} --watch`,
    topic,
    record: { group, partition, offset, isStopped },
  }
}

function growingLagProblems(subscription: SubscriptionView, { topics }: ObservedCluster): Problem[] {
  const { group, topic, lag, lagPerSecond, members } = subscription
  if (lag === null || lag < LAG_MIN || lagPerSecond === null || lagPerSecond < GROWTH_MIN_PER_SECOND)
    return []
  const partitions = topics.get(topic)?.partitions.length ?? 0
  const isIdle = members === 0
  const what = isIdle
    ? `Nobody reads ${bidiIsolate(topic)} for group ${bidiIsolate(group)}, and ${plural(lag, 'record')} wait`
    : `Group ${bidiIsolate(group)} falls behind on ${bidiIsolate(topic)}: ${plural(lag, 'record')} wait`
  const readers = subscription.partitions.filter(({ member }) => member !== null)
  const working = new Set(readers.map(({ member }) => member)).size
  return [
    {
      ...createProblem(`reading ${topic} ${group}`, 'warning', what),
      // The start time is inexact, because a trend becomes visible only some time after it began.
      isSinceExact: false,
      help: isIdle
        ? 'Start its consumers.'
        : (reportedSlowdownReason(subscription) ??
          (subscription.isShareGroup === true
            ? 'Add workers, or raise their concurrency.'
            : adviceForSlowGroup(working, partitions))),
      command: `millrace group describe ${shellWord(group)} --watch`,
      topic,
    },
  ]
}

function adviceForSlowGroup(working: number, partitions: number): string {
  const reads = `${plural(working, 'consumer')} read${working === 1 ? 's' : ''} ${plural(partitions, 'partition')}`
  if (working < partitions)
    return `${reads}: up to ${formatCount(partitions - working)} more can share the work. Or see what keeps them busy:`
  return `${reads}, so more consumers would be idle. Make each faster, or add partitions. To see the assignment:`
}

function createProblem(id: string, level: Problem['level'], what: string): Problem {
  return { id, level, what, since: null, help: '', command: null, topic: null, record: null }
}

function earliestTime(times: readonly (number | null)[]): number | null {
  const known = times.filter((time) => time !== null)
  return known.length === 0 ? null : Math.min(...known)
}
