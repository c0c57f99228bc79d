/**
 * The dashboard's verdict without its page, for `millrace cluster health`. It runs the same polls until they have decided.
 *
 * Must not know: the rules that find problems.
 * Invariant: whatever could not be checked is named in the report.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { formatEndpoint, parseBootstrap } from '@millrace/client'
import { Clients, type ClusterConnectionOptions } from './clients.ts'
import type { HealthLevel, ProblemView } from './shared/cluster-view.ts'
import { escapeControls, withoutIsolates } from './shared/plain-text.ts'
import { plural } from './shared/quantities.ts'
import { ClusterWatch, type Observation } from './watch/cluster-watch.ts'
import { isAuthorizationFailure, Permissions } from './watch/permissions.ts'

export interface HealthOptions {
  /** How long to keep polling after the first round, while something is undecided. */
  readonly observeMsMax: number
  /** Called once with the reason, if the first round of polls is not enough. */
  readonly onWait: (reason: string) => void
}

export interface HealthReport {
  readonly clusterId: string | null
  /** `unknown` if no problem was found, but a check has failed. */
  readonly level: HealthLevel
  readonly summary: string
  /** Worst first. */
  readonly problems: readonly HealthProblem[]
  /** One sentence for each thing that the verdict does not cover. */
  readonly notChecked: readonly string[]
}

export interface HealthProblem extends Pick<ProblemView, 'level' | 'help' | 'command' | 'topic'> {
  readonly summary: string
}

const CHECK_INTERVAL_MS = 500
const GROUPS_NAMED_MAX = 3

export async function checkHealth(
  connection: ClusterConnectionOptions,
  { observeMsMax, onWait }: HealthOptions,
): Promise<HealthReport> {
  const clients = new Clients(connection)
  const bootstrap = parseBootstrap(connection.bootstrap).map(formatEndpoint)
  // ACLs can also hide topics from a client that has not authenticated, so always ask for the permissions.
  const watch = new ClusterWatch(
    clients,
    { bootstrap, isReadOnly: true },
    new Permissions(() => clients.cluster),
  )
  watch.addViewer(() => undefined)
  try {
    await watch.pollEverything()
    const endMs = performance.now() + observeMsMax
    let observation = watch.observation()
    for (let isFirst = true; performance.now() < endMs; isFirst = false) {
      const reason = reasonToWait(observation)
      if (reason === null) break
      if (isFirst) onWait(reason)
      await delay(CHECK_INTERVAL_MS)
      observation = watch.observation()
    }
    return toReport(observation)
  } finally {
    await watch.close()
    await clients.close()
  }
}

/** @returns null if further polls can't change the verdict */
function reasonToWait(observation: Observation): string | null {
  const { cluster, undecidedGroups } = observation
  if (cluster.level === 'bad') return null
  if (undecidedGroups.length > 0)
    return `to see whether the lag of ${formatGroups(undecidedGroups)} is a problem`
  const failed = failedChecks(observation)
  return failed.length === 0 ? null : `to repeat the checks that have failed: ${failed.join(', ')}`
}

/** Leaves out checks that ACLs deny, because a user's verdict covers only what the user may see. */
function failedChecks({ failures }: Observation): string[] {
  return [...failures].flatMap(([subject, error]) => (isAuthorizationFailure(error) ? [] : subject))
}

function toReport(observation: Observation): HealthReport {
  const { cluster, undecidedGroups, failures } = observation
  const isUnknown =
    cluster.problems.length === 0 && (!cluster.isComplete || failedChecks(observation).length > 0)
  const notChecked = [
    ...cluster.leftOut,
    ...[...failures].map(
      ([subject, error]) =>
        `The check of ${subject} has failed: ${escapeControls(error instanceof Error ? error.message : String(error))}`,
    ),
    ...(failures.has('queues') ? [] : cluster.queues.problems),
  ]
  if (undecidedGroups.length > 0)
    notChecked.push(
      `The lag of ${formatGroups(undecidedGroups)} was not watched long enough to rule out a stall or growing lag.`,
    )
  let summary = withoutIsolates(cluster.sentence)
  if (isUnknown) summary = 'No problem was found, but some checks have failed.'
  else if (cluster.level === 'good' && undecidedGroups.length > 0) summary = 'No problem was found so far.'
  return {
    clusterId: cluster.clusterId,
    level: isUnknown ? 'unknown' : cluster.level,
    summary,
    problems: cluster.problems.map(({ level, what, help, command, topic }) => ({
      level,
      summary: withoutIsolates(what),
      help: withoutIsolates(help),
      command,
      topic,
    })),
    notChecked,
  }
}

function formatGroups(groups: readonly string[]): string {
  const named = groups.slice(0, GROUPS_NAMED_MAX).map(escapeControls).join(', ')
  const others = groups.length - GROUPS_NAMED_MAX
  return `${groups.length === 1 ? 'group' : 'groups'} ${named}${others > 0 ? ` and ${plural(others, 'other')}` : ''}`
}
