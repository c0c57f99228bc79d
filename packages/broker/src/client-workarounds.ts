/**
 * Workarounds for particular client libraries, and how the broker recognizes each library.
 * docs/reference/client-workarounds.md is generated from this table.
 *
 * Invariant: no other file of the broker compares a software name with that of another project's client.
 */
import type { Requester } from '@millrace/net'
import { NATIVE_CLIENT_NAME } from '@millrace/protocol'

/** What a request says about its client library. The name comes from ApiVersions (KIP-511), and may be empty. */
type ClientInfo = Pick<
  Requester,
  'wire' | 'clientSoftwareName' | 'clientSoftwareVersion' | 'apiVersion' | 'apiVersionsVersion'
>

/** One workaround. Its text fields are Markdown, for the generated reference page. */
interface ClientWorkaround {
  readonly title: string
  readonly problem: string
  readonly remedy: string
  /** A description of the clients that `appliesTo` matches. */
  readonly clients: string
  /** Absent if the workaround is for all clients. */
  readonly appliesTo?: (client: ClientInfo) => boolean
  /** The file that applies the remedy, relative to `packages`. */
  readonly file: string
}

/** The largest offset gap at the end of a log that kafkajs is allowed to cross. It needs one fetch per missing offset. */
export const TAIL_GAP_OFFSETS_MAX = 100

/** In both group protocols, these libraries send heartbeats whatever their application does, and reconnect by themselves. */
const BACKGROUND_HEARTBEAT_CLIENTS = new Set([NATIVE_CLIENT_NAME, 'apache-kafka-java', 'librdkafka'])
/** Confluent's clients for Python, Go, .NET and JavaScript are librdkafka under another name. */
const CONFLUENT_PREFIX = 'confluent-kafka-'

function isThirdPartyClient({ wire, clientSoftwareName }: ClientInfo): boolean {
  return wire !== 'native' && clientSoftwareName !== NATIVE_CLIENT_NAME
}

/** aiokafka gives no name. Unlike the other clients that set a rack, it sends version 0 of ApiVersions on each connection. */
function isAiokafka({ apiVersionsVersion }: ClientInfo): boolean {
  return apiVersionsVersion === 0
}

/** @param version such as `v1.21.5`. One in another form, such as `unknown`, counts as older. */
function isOlderThan(version: string, release: readonly [number, number, number]): boolean {
  const numbers = /^v?(\d+)\.(\d+)\.(\d+)$/.exec(version)?.slice(1).map(Number) ?? [0, 0, 0]
  const index = numbers.findIndex((number, i) => number !== release[i])
  return index >= 0 && numbers[index]! < release[index]!
}

export const clientWorkarounds = {
  removeAbortedBatches: {
    title: 'Aborted records',
    problem:
      'With `read_committed`, kafkajs 2.2 and @platformatic/kafka 2.12 fail to drop some aborted records.',
    remedy:
      'The broker removes aborted batches itself, and sends an empty list of aborted transactions. If the response would end in ' +
      "an aborted batch, an abort marker takes that batch's last offset, and the response can exceed its limit by 10 bytes.",
    clients: '@platformatic/kafka, and clients that give no name',
    appliesTo: ({ wire, clientSoftwareName }: ClientInfo): boolean =>
      wire !== 'native' && (!clientSoftwareName || clientSoftwareName === 'platformatic-kafka'),
    file: 'broker/src/fetch/fetch-read.ts',
  },
  hideEmptyBatches: {
    title: 'Empty batches at the end of a log',
    problem:
      'A log that an earlier release has compacted may end in empty batches. On such a batch, kafka-go goes back to offset 1, ' +
      'kafkajs fetches without a pause, and kafka-python 2.0 throws.',
    remedy:
      "The broker sends the log's last record instead, in a batch that reaches to the log's end. The client drops the record, " +
      "which is before its offset, and moves on. If no such batch can be built, the response says that the log ends at the client's offset.",
    clients: 'clients that use Fetch before version 12',
    appliesTo: ({ apiVersion }: Pick<ClientInfo, 'apiVersion'>): boolean => apiVersion < 12,
    file: 'broker/src/fetch/empty-tail.ts',
  },
  stopBeforeWideGap: {
    title: 'A wide gap at the end of a log',
    problem: 'kafkajs needs one fetch for each offset that is missing from the end of a batch.',
    remedy: `If the empty batches cover more than ${TAIL_GAP_OFFSETS_MAX} offsets, the response says that the log ends at the client's offset.`,
    clients: 'clients that use Fetch version 11, as kafkajs does',
    appliesTo: ({ apiVersion }: Pick<ClientInfo, 'apiVersion'>): boolean => apiVersion === 11,
    file: 'broker/src/fetch/empty-tail.ts',
  },
  keepOldClientAtLeader: {
    title: "A dead follower in the consumer's rack",
    problem:
      'kafkajs and librdkafka 2.0 wait up to five minutes for a dead follower before they ask the leader.',
    remedy: 'The leader names no follower to them, unless `replica.selector.class` is set.',
    clients: 'clients that use Fetch version 11 without a leader epoch, except aiokafka',
    appliesTo: (client: ClientInfo): boolean => client.apiVersion === 11 && !isAiokafka(client),
    file: 'broker/src/fetch/replica-selector.ts',
  },
  recallFromDeadFollower: {
    title: 'A consumer that leaves a dead follower only for a new leader epoch',
    problem: 'franz-go before 1.22.4 waits 30 minutes for a dead follower, unless the leader epoch changes.',
    remedy:
      'When a follower to which it has sent such a client leaves the ISR, the leader starts a new epoch. ' +
      "The partition's other clients refresh their metadata and retry, as after a reassignment.",
    clients: 'franz-go before 1.22.4',
    appliesTo: ({ clientSoftwareName, clientSoftwareVersion = '' }: ClientInfo): boolean =>
      clientSoftwareName === 'kgo' && isOlderThan(clientSoftwareVersion, [1, 22, 4]),
    file: 'broker/src/fetch/replica-selector.ts',
  },
  serveReturningConsumer: {
    title: "A follower that the consumer can't reach",
    problem:
      'The client asks the leader again, with the same rack, and would be sent to the same follower forever.',
    remedy:
      'If the client is back after more than 1 s and has read none of the waiting records, the leader serves it for up to 30 s.',
    clients: "all clients except Millrace's, which leave their rack out instead",
    appliesTo: isThirdPartyClient,
    file: 'broker/src/fetch/replica-selector.ts',
  },
  refreshUnknownFollower: {
    title: 'A follower that the consumer does not know yet',
    problem:
      "kafka-python and aiokafka ignore a follower that is missing from their metadata, such as one that has just restarted. They don't refresh " +
      'the metadata for five minutes.',
    remedy:
      'Before the leader starts to serve such a client, it returns NOT_LEADER_OR_FOLLOWER once, which causes a refresh.',
    clients: 'kafka-python, and aiokafka, which is recognized by its ApiVersions version 0',
    appliesTo: (client: ClientInfo): boolean =>
      client.clientSoftwareName === 'kafka-python' || isAiokafka(client),
    file: 'broker/src/fetch/replica-selector.ts',
  },
  nameLeaderAsReplica: {
    title: 'A follower that can no longer serve a consumer',
    problem:
      'After NOT_LEADER_OR_FOLLOWER, kafkajs and librdkafka 2.0 keep asking the same follower for five minutes. ' +
      "After a follower's OFFSET_OUT_OF_RANGE, kafkajs resets its offset.",
    remedy: 'The follower responds without an error, and names the leader as the preferred replica.',
    clients: "clients in the broker's rack, except Millrace's",
    appliesTo: isThirdPartyClient,
    file: 'broker/src/fetch/replica-selector.ts',
  },
  refreshStaleLeader: {
    title: 'A consumer that mistakes a follower for the leader',
    problem:
      "librdkafka 2.0 sends no leader epoch, so a former leader can't tell that the client's metadata is outdated. " +
      'Only an error makes the client refresh it.',
    remedy: 'One in three responses that would name the leader is NOT_LEADER_OR_FOLLOWER instead.',
    clients: 'clients that give a name, but no leader epoch',
    appliesTo: ({ clientSoftwareName }: ClientInfo): boolean =>
      Boolean(clientSoftwareName) && clientSoftwareName !== NATIVE_CLIENT_NAME,
    file: 'broker/src/fetch/replica-selector.ts',
  },
  assumeOneRequestInFlight: {
    title: 'A producer that the partition does not know',
    problem:
      "The broker rejects an unknown producer's batch once if it might overtake an earlier one. " +
      'kafkajs can lose records if only a part of a request is rejected.',
    remedy:
      'The broker assumes that the client sends one request at a time, as kafkajs does. ' +
      'It rejects such a batch only if it remembers rejecting the one before.',
    clients: 'clients that give no name',
    appliesTo: ({ clientSoftwareName }: ClientInfo): boolean => !clientSoftwareName,
    file: 'broker/src/handlers/produce.ts',
  },
  retrySequenceGap: {
    title: 'A sequence gap after a rejected batch',
    problem:
      'If one batch in flight is rejected, the next has a sequence gap. OUT_OF_ORDER_SEQUENCE_NUMBER is fatal for librdkafka.',
    remedy:
      'For a moment after a rejection, a gap gets a retriable error too. The producer resends both batches in order.',
    clients: 'all clients',
    file: 'partition/src/failover-grace.ts',
  },
  holdMetadata: {
    title: 'Metadata during a failover',
    problem:
      'If Metadata still names a lost leader, librdkafka waits a second before it asks again. If it names no leader, ' +
      'librdkafka backs off exponentially.',
    remedy:
      "While a leader is most likely gone, the response waits briefly for the election. From a connection's second request on, " +
      "a request about other brokers' partitions always waits a few milliseconds, because the client may notice a loss first.",
    clients: "all clients on Kafka's protocol",
    appliesTo: ({ wire }: ClientInfo): boolean => wire === 'kafka',
    file: 'broker/src/handlers/metadata-hold.ts',
  },
  keepSilentMember: {
    title: 'A silent group member without a connection',
    problem:
      'kafkajs sends no heartbeat while a handler runs, and @platformatic/kafka none while the event loop is blocked. ' +
      "So the broker can't tell a crash from a connection that a proxy has closed.",
    remedy:
      'The member stays until its session ends, as with Kafka. It is not removed early by `group.reconnect.timeout.ms`.',
    clients: "all clients except Millrace's, Kafka's Java client, librdkafka and Confluent's clients",
    appliesTo: ({ clientSoftwareName = '' }: Pick<ClientInfo, 'clientSoftwareName'>): boolean =>
      !BACKGROUND_HEARTBEAT_CLIENTS.has(clientSoftwareName) &&
      !clientSoftwareName.startsWith(CONFLUENT_PREFIX),
    file: 'broker/src/coordinator/group-kind.ts',
  },
  admitRemovedMember: {
    title: 'A removed member that still claims partitions',
    problem:
      'After UNKNOWN_MEMBER_ID from JoinGroup, franz-go before 1.22.4 keeps reading its partitions, and claims them in its next ' +
      'JoinGroup. A group with both rebalance protocols would reject it forever.',
    remedy:
      'The group admits it as a new member, as in Kafka. Its next assignment takes away the partitions that others own.',
    clients: "all clients except Millrace's, which get the error and treat their partitions as lost",
    appliesTo: ({ clientSoftwareName }: Pick<ClientInfo, 'clientSoftwareName'>): boolean =>
      clientSoftwareName !== NATIVE_CLIENT_NAME,
    file: 'broker/src/coordinator/group-kind.ts',
  },
  allowHeartbeatTimeout: {
    title: 'A heartbeat that times out',
    problem:
      'With `group.protocol=consumer`, librdkafka waits only one heartbeat interval for a response. Then it closes the ' +
      'connection, and can take many seconds to open another.',
    remedy:
      'Its interval is never shortened. After a slow response, a late heartbeat or a new ' +
      "connection, the member keeps its whole session, with a 5 s interval. On slow brokers, raise the group's `consumer.heartbeat.interval.ms`.",
    clients: "librdkafka and Confluent's clients",
    appliesTo: ({ clientSoftwareName = '' }: Pick<ClientInfo, 'clientSoftwareName'>): boolean =>
      clientSoftwareName === 'librdkafka' || clientSoftwareName.startsWith(CONFLUENT_PREFIX),
    file: 'broker/src/coordinator/group-kind.ts',
  },
  acceptRepeatedNonce: {
    title: 'A repeated SCRAM nonce',
    problem: 'librdkafka before 2.6.1 repeats its own nonce in its final SCRAM message.',
    remedy: "The broker accepts that. It is as safe, because the broker's nonce is still there.",
    clients: 'all clients',
    file: 'login/src/scram/scram-mechanism.ts',
  },
  allowFrequentRenewals: {
    title: 'Frequent re-authentication',
    problem: 'kafkajs renews a session of under 10 s before each request. Kafka allows one renewal a second.',
    remedy: 'The broker has no such limit.',
    clients: 'all clients',
    file: 'login/src/connection-authenticator.ts',
  },
} satisfies Record<string, ClientWorkaround>
