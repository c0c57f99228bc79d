import { NATIVE_CLIENT_NAME } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { clientWorkarounds } from '../src/client-workarounds.ts'

const FOR_NAMELESS = [
  'removeAbortedBatches',
  'assumeOneRequestInFlight',
  'holdMetadata',
  'keepSilentMember',
  'nameLeaderAsReplica',
  'serveReturningConsumer',
  'admitRemovedMember',
]
const FOR_NAMED = [
  'holdMetadata',
  'nameLeaderAsReplica',
  'serveReturningConsumer',
  'refreshStaleLeader',
  'admitRemovedMember',
]

it.for([
  [NATIVE_CLIENT_NAME, 'native', 17, []],
  ['apache-kafka-java', 'kafka', 17, FOR_NAMED],
  ['librdkafka', 'kafka', 12, [...FOR_NAMED, 'allowHeartbeatTimeout']],
  ['confluent-kafka-python', 'kafka', 16, [...FOR_NAMED, 'allowHeartbeatTimeout']],
  ['kgo', 'kafka', 17, [...FOR_NAMED, 'keepSilentMember', 'recallFromDeadFollower']],
  ['platformatic-kafka', 'kafka', 17, ['removeAbortedBatches', ...FOR_NAMED, 'keepSilentMember']],
  ['', 'kafka', 11, [...FOR_NAMELESS, 'hideEmptyBatches', 'stopBeforeWideGap', 'keepOldClientAtLeader']],
  ['', 'kafka', 10, [...FOR_NAMELESS, 'hideEmptyBatches']],
  ['', 'native', 17, ['assumeOneRequestInFlight', 'keepSilentMember', 'admitRemovedMember']],
] as const)(
  '"%s" on the %s wire with Fetch v%i gets only its own workarounds',
  ([clientSoftwareName, wire, apiVersion, expected]) => {
    const applied = Object.entries(clientWorkarounds).filter(
      ([, each]) => 'appliesTo' in each && each.appliesTo({ clientSoftwareName, wire, apiVersion }),
    )
    expect(new Set(applied.map(([name]) => name))).toEqual(new Set(expected))
  },
)

it.for([
  ['v1.9.9', true],
  ['v1.22.3', true],
  ['v1.22.4-0.20261101120000-0123456789ab', true],
  ['unknown', true],
  ['v1.22.4', false],
  ['v1.100.0', false],
] as const)('franz-go %s is recalled from a dead follower: %s', ([clientSoftwareVersion, expected]) => {
  const client = { clientSoftwareName: 'kgo', clientSoftwareVersion, wire: 'kafka', apiVersion: 17 } as const
  expect(clientWorkarounds.recallFromDeadFollower.appliesTo(client)).toBe(expected)
})

it('aiokafka may read from a follower, although its fetches look like those of kafkajs', () => {
  const isKept = (apiVersionsVersion?: number): boolean =>
    clientWorkarounds.keepOldClientAtLeader.appliesTo({ wire: 'kafka', apiVersion: 11, apiVersionsVersion })
  expect([0, 2, undefined].map(isKept)).toEqual([false, true, true])
  const aiokafka = { wire: 'kafka', apiVersion: 11, apiVersionsVersion: 0 } as const
  expect(clientWorkarounds.refreshUnknownFollower.appliesTo(aiokafka)).toBe(true)
})
