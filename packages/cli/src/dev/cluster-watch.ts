/** Polls a cluster's state about once a second. */
import { setTimeout as delay } from 'node:timers/promises'
import { Admin, type ClientOptions, MillraceError } from '@millrace/client'
import { describeAllTopics, countPartitions } from '@millrace/operations'
import { userTopics } from '@millrace/operations/applications'
import type { ClusterReport } from './cluster-view.ts'

const INTERVAL_MS = 1000
const CALL_TIMEOUT_MS = 900

/** Calls `onReport` until the signal aborts; resolves then. */
export async function watchCluster(
  client: ClientOptions,
  signal: AbortSignal,
  onReport: (report: ClusterReport) => void,
): Promise<void> {
  await using admin = new Admin({
    ...client,
    clientId: 'millrace-dev',
    retryBackoffMs: 50,
    reconnectBackoffMs: 50,
    reconnectBackoffMaxMs: INTERVAL_MS,
  })
  while (!signal.aborted) {
    const report = await fetchClusterReport(admin, signal)
    if (signal.aborted) return
    onReport(report)
    await waitForNextPoll(signal)
  }
}

async function fetchClusterReport(admin: Admin, signal: AbortSignal): Promise<ClusterReport> {
  const options = { timeoutMs: CALL_TIMEOUT_MS, signal }
  const [brokers, quorum, topics, groups] = await Promise.all([
    nullOnFailure(admin.listBrokers(options), signal),
    nullOnFailure(admin.describeQuorum(options), signal),
    nullOnFailure(describeAllTopics(admin, options), signal),
    nullOnFailure(admin.listGroups(options), signal),
  ])
  if (topics === null) return { brokers, quorum, partitions: null }
  const own = countPartitions(userTopics(topics, groups ?? []))
  // Leaders are counted over all topics, because an internal partition without a leader stops an application too.
  const partitions = { ...countPartitions(topics), topics: own.topics, partitions: own.partitions }
  return { brokers, quorum, partitions }
}

async function nullOnFailure<T>(response: Promise<T>, signal: AbortSignal): Promise<T | null> {
  try {
    return await response
  } catch (error) {
    if (error instanceof MillraceError || signal.aborted) return null
    throw error
  }
}

async function waitForNextPoll(signal: AbortSignal): Promise<void> {
  try {
    await delay(INTERVAL_MS, undefined, { signal })
  } catch (error) {
    // Ignore an abort here: the loop in `watchCluster` checks the signal itself.
    if (!signal.aborted) throw error
  }
}
