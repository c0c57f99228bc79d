/** The scenarios for one broker, as tests of Millrace or of Apache Kafka. */
import { describe, it } from 'vitest'
import type { RawConnection } from '../rig/raw-connection.ts'
import { acceptedDifferences } from './accepted-differences.ts'
import { Comparison } from './comparison.ts'
import { consumerGroupDifferences } from './consumer-group-differences.ts'
import { plain, type Scenario, type World } from './scenario.ts'
import { assignmentIntervals } from './scenarios/assignment-intervals.ts'
import { compaction } from './scenarios/compaction.ts'
import { configs } from './scenarios/configs.ts'
import { decompressedSize } from './scenarios/decompressed-size.ts'
import { doubles } from './scenarios/doubles.ts'
import { features } from './scenarios/features.ts'
import { fetching } from './scenarios/fetch.ts'
import { fetchSessions } from './scenarios/fetch-sessions.ts'
import { groupConfigs } from './scenarios/group-configs.ts'
import { consumerGroups, GROUP_SETTINGS } from './scenarios/groups.ts'
import { CONSUMER_GROUP_SETTINGS, heartbeats } from './scenarios/heartbeats.ts'
import { memberEpochs } from './scenarios/member-epochs.ts'
import { mixedGroups } from './scenarios/mixed-groups.ts'
import { newestVersions } from './scenarios/newest-versions.ts'
import { nodes } from './scenarios/nodes.ts'
import { offsets } from './scenarios/offsets.ts'
import { producing } from './scenarios/produce.ts'
import { quotas } from './scenarios/quotas.ts'
import { shareAcknowledgements } from './scenarios/share-acknowledgements.ts'
import { shareAcquisition } from './scenarios/share-acquisition.ts'
import { shareDeadLetters } from './scenarios/share-dead-letters.ts'
import { SHARE_GROUP_SETTINGS, shareGroups } from './scenarios/share-groups.ts'
import { shareOffsets } from './scenarios/share-offsets.ts'
import { shareSessions } from './scenarios/share-sessions.ts'
import { subscriptions } from './scenarios/subscriptions.ts'
import { topics } from './scenarios/topics.ts'
import { transactionTopicIds } from './scenarios/transaction-topic-ids.ts'
import { TRANSACTION_SETTINGS, transactions } from './scenarios/transactions.ts'
import { users } from './scenarios/users.ts'
import { shareGroupDifferences } from './share-group-differences.ts'
import { transactionDifferences } from './transaction-differences.ts'

const groups: Readonly<Record<string, readonly Scenario[]>> = {
  topics,
  producing,
  fetching,
  'fetch sessions': fetchSessions,
  offsets,
  configs,
  doubles,
  compaction,
  groups: consumerGroups,
  versions: newestVersions,
  transactions,
  'transaction topic ids': transactionTopicIds,
  quotas,
  features,
  nodes,
  'decompressed size': decompressedSize,
  users,
  heartbeats,
  subscriptions,
  'member epochs': memberEpochs,
  'mixed groups': mixedGroups,
  'group configs': groupConfigs,
  'assignment intervals': assignmentIntervals,
  'share groups': shareGroups,
  'share sessions': shareSessions,
  'share acquisition': shareAcquisition,
  'share acknowledgements': shareAcknowledgements,
  'share offsets': shareOffsets,
  'share dead letters': shareDeadLetters,
}
export const keys = Object.entries(groups).flatMap(([group, scenarios]) =>
  scenarios.map(({ name }) => `${group}: ${name}`),
)
export const comparison = new Comparison(
  'broker.json',
  new Map([
    ...acceptedDifferences,
    ...transactionDifferences,
    ...consumerGroupDifferences,
    ...shareGroupDifferences,
  ]),
)

export const HOUR_MS = 3_600_000
export const SETTINGS = {
  // Compacted topics are looked at all the time.
  'log.cleaner.backoff.ms': 100,
  // The records have old timestamps, so a retention check would delete them in the middle of a scenario.
  'log.retention.check.interval.ms': HOUR_MS,
  ...GROUP_SETTINGS,
  ...CONSUMER_GROUP_SETTINGS,
  ...SHARE_GROUP_SETTINGS,
  ...TRANSACTION_SETTINGS,
}

type Connect = () => Promise<RawConnection>

let names = 0
async function observe(scenario: Scenario, connect: Connect): Promise<unknown> {
  const connections: RawConnection[] = []
  const open = async (): Promise<RawConnection> => {
    const connection = await connect()
    connections.push(connection)
    return connection
  }
  const topicName = (hint: string): string => `${hint}-${++names}`
  const world: World = { connection: await open(), open, topicName }
  try {
    return plain(await scenario.run(world))
  } finally {
    for (const connection of connections) connection[Symbol.dispose]()
  }
}

export function brokerCases(side: 'millrace' | 'kafka', connect: Connect): void {
  describe.each(Object.entries(groups))('%s', (group, scenarios) => {
    it.each(scenarios.map((scenario) => [scenario.name, scenario] as const))('%s', async (name, scenario) => {
      comparison[side](`${group}: ${name}`, await observe(scenario, connect))
    })
  })
}
