/**
 * Every metric, declared once: `/metrics` and docs/reference/metrics.md come from here. If Kafka has the same metric, we use the
 * name that Prometheus' JMX exporter usually gives it, so that Kafka dashboards and alerts keep working.
 */
import { counter, gauge, type Metric, summary } from './metric.ts'
import { queueMetrics } from './queue-metric-table.ts'
import { shareMetrics } from './share-metric-table.ts'

export interface MetricSection {
  readonly title: string
  readonly metrics: Readonly<Record<string, Metric>>
}

const TOPIC = ['topic']
const PARTITION = ['topic', 'partition']
const REQUEST = ['request']

export const trafficMetrics = {
  recordsIn: counter(
    'kafka_server_brokertopicmetrics_messagesin_total',
    'Records that producers have appended.',
    TOPIC,
  ),
  bytesIn: counter(
    'kafka_server_brokertopicmetrics_bytesin_total',
    'Bytes that producers have appended, after compression.',
    TOPIC,
  ),
  bytesOut: counter(
    'kafka_server_brokertopicmetrics_bytesout_total',
    'Bytes that consumers were sent.',
    TOPIC,
  ),
  followerBytesOut: counter(
    'millrace_follower_read_bytes_total',
    "Bytes that followers on this broker sent to consumers in its rack. They are a part of the topic's bytes out.",
    TOPIC,
  ),
  failedAppends: counter(
    'kafka_server_brokertopicmetrics_failedproducerequests_total',
    'Produced batches that were rejected. Producers retry most of them.',
    TOPIC,
  ),
  replicationBytesIn: counter(
    'kafka_server_brokertopicmetrics_replicationbytesin_total',
    'Bytes that followers on this broker got from their leaders.',
    TOPIC,
  ),
  replicationBytesOut: counter(
    'kafka_server_brokertopicmetrics_replicationbytesout_total',
    'Bytes that leaders on this broker sent to followers.',
    TOPIC,
  ),
} as const

export const requestMetrics = {
  requests: counter('kafka_network_requestmetrics_requests_total', 'Requests received.', REQUEST),
  requestBytes: counter('kafka_network_requestmetrics_requestbytes_total', 'Bytes of requests.', REQUEST),
  responseBytes: counter('kafka_network_requestmetrics_responsebytes_total', 'Bytes of responses.', REQUEST),
  total: summary(
    'kafka_network_requestmetrics_totaltimems',
    'Milliseconds from receiving a complete request to sending its response. For a fetch, this includes the normal wait for new records.',
    REQUEST,
  ),
  local: summary(
    'kafka_network_requestmetrics_localtimems',
    'Milliseconds spent in the handler: what the request costs this broker.',
    REQUEST,
  ),
  remote: summary(
    'kafka_network_requestmetrics_remotetimems',
    'Milliseconds spent waiting: for in-sync replicas and the disk with acks=all, or for new records in a fetch.',
    REQUEST,
  ),
  responseQueue: summary(
    'kafka_network_requestmetrics_responsequeuetimems',
    'Milliseconds spent waiting for the responses to earlier requests of the connection.',
    REQUEST,
  ),
  refusals: counter(
    'millrace_permission_refusals_total',
    'Resources of requests that were denied for lack of a permission. The log names principal, operation and resource.',
  ),
  sentBytes: counter('millrace_network_sent_bytes_total', 'Bytes that the broker has sent in responses.'),
  sendfileBytes: counter(
    'millrace_network_sendfile_bytes_total',
    'The part of those bytes that went from the page cache to the socket without a copy.',
  ),
  connections: gauge(
    'kafka_server_socketservermetrics_connection_count',
    'Connections of clients and other nodes.',
    ['shard'],
  ),
} as const

const LISTENER = ['listener']
const SOCKET_SERVER = 'kafka_server_socketservermetrics'

export const authMetrics = {
  logins: counter(
    `${SOCKET_SERVER}_successful_authentication_total`,
    'Successful SASL authentications.',
    LISTENER,
  ),
  loginsWithoutRenewal: counter(
    `${SOCKET_SERVER}_successful_authentication_no_reauth_total`,
    'Authentications that did not use SaslAuthenticate v1 or later, so their clients are never told to reauthenticate.',
    LISTENER,
  ),
  failedLogins: counter(
    `${SOCKET_SERVER}_failed_authentication_total`,
    'Connections that were closed because their authentication failed or did not finish.',
    LISTENER,
  ),
  renewals: counter(
    `${SOCKET_SERVER}_successful_reauthentication_total`,
    'Successful reauthentications.',
    LISTENER,
  ),
  failedRenewals: counter(
    `${SOCKET_SERVER}_failed_reauthentication_total`,
    'Renewals that failed.',
    LISTENER,
  ),
  expiredSessions: counter(
    `${SOCKET_SERVER}_expired_connections_killed_total`,
    'Connections that were closed because they sent a request after their session had expired.',
    LISTENER,
  ),
} as const

const QUOTA = ['quota', 'user', 'client_id']

export const quotaMetrics = {
  throttledRequests: counter(
    'millrace_quota_throttled_requests_total',
    'Requests that were throttled. The labels name the quota as it was set: `<default>` for a default, empty for a part that it does not have. The sample without labels is the sum.',
    QUOTA,
  ),
  throttledSeconds: counter(
    'millrace_quota_throttled_seconds_total',
    'Time for which those requests muted their connections.',
    QUOTA,
  ),
  mutedConnections: gauge('millrace_quota_muted_connections', 'Connections that a quota has muted now.'),
} as const

export const replicationMetrics = {
  demoted: gauge(
    'millrace_broker_demoted',
    'Why this broker is demoted: 0 it is not, 1 unreachable, 2 slow disk, 3 hung disk, 4 blocked shard, 5 stalled metadata.',
  ),
  partitions: gauge('kafka_server_replicamanager_partitioncount', 'Replicas that this broker has.'),
  leaders: gauge('kafka_server_replicamanager_leadercount', 'Partitions that this broker leads.'),
  underReplicated: gauge(
    'kafka_server_replicamanager_underreplicatedpartitions',
    'Partitions led by this broker that have an out-of-sync replica.',
  ),
  underMinIsr: gauge(
    'kafka_server_replicamanager_underminisrpartitioncount',
    'Partitions led by this broker that have fewer in-sync replicas than `min.insync.replicas`. They reject acks=all.',
  ),
  isrShrinks: counter(
    'kafka_server_replicamanager_isrshrinks_total',
    'Times that a replica left the ISR of a partition that this broker leads.',
  ),
  isrExpands: counter(
    'kafka_server_replicamanager_isrexpands_total',
    'Times that a replica rejoined the ISR of a partition that this broker leads.',
  ),
  elections: counter(
    'millrace_replicamanager_elections_total',
    'Times that this broker was elected leader of a partition.',
  ),
} as const

export const logMetrics = {
  size: gauge('kafka_log_log_size', 'Bytes of a replica on this broker.', PARTITION),
  startOffset: gauge(
    'kafka_log_log_logstartoffset',
    'First offset that clients can read. In a tiered topic, it may be only in object storage.',
    PARTITION,
  ),
  endOffset: gauge('kafka_log_log_logendoffset', 'Offset that the next record of a replica gets.', PARTITION),
  flushes: summary(
    'kafka_log_logflushstats_logflushrateandtimems',
    'Milliseconds that flushes to the disk take. With the policy `commit`, producers with acks=all wait for them.',
  ),
  diskFull: gauge(
    'millrace_disk_full',
    '1 while the disk of the data directory is full, so that this node takes no records.',
  ),
  freeBytes: gauge('millrace_disk_free_bytes', 'Free space on the disk of the data directory.'),
  retentionHeld: gauge(
    'millrace_retention_held_bytes',
    'Bytes that are past their retention or deleted, but kept. `reason` says [what keeps them](../operate/operations.md#what-holds-back-retention), and `consumergroup` names the share group that is furthest behind. Reported by leaders, and by all replicas of tiered topics.',
    ['topic', 'reason', 'consumergroup'],
  ),
  strays: gauge(
    'millrace_stray_directories',
    'Directories that this broker keeps although it has no such replica, because the metadata log shows no deletion of their topic. Updated at each retention check.',
  ),
  strayBytes: gauge('millrace_stray_bytes', 'Size of the stray directories.'),
} as const

export const scrubMetrics = {
  found: counter(
    'millrace_corruptions_found_total',
    'Corruptions that the scrubber or another reader has found. `log` is `partitions` or `metadata`.',
    ['log'],
  ),
  repaired: counter('millrace_corruptions_repaired_total', 'Corruptions that were repaired.', ['log']),
  unrepaired: gauge('millrace_corruptions_unrepaired', 'Corruptions that are not repaired yet.', ['log']),
  lost: gauge('millrace_corruptions_lost', 'Unrepaired ranges of partitions that have no intact copy.'),
  copiedBytes: counter('millrace_repair_copied_bytes_total', 'Bytes that repairs of partitions have copied.'),
  uncleanable: gauge('millrace_log_uncleanable_partitions', 'Replicas for which compaction fails.'),
  bytes: counter('millrace_scrub_bytes_total', 'Bytes that the scrubber has checked.'),
  progress: gauge('millrace_scrub_progress_ratio', 'The finished part of the running pass; 1 while idle.'),
  skipped: gauge('millrace_scrub_skipped_logs', 'Logs that the scrubber could not check at its last try.'),
  age: gauge(
    'millrace_scrub_age_seconds',
    'Time since the last pass that skipped no log, or else since the node started.',
  ),
  interval: gauge('millrace_scrub_interval_seconds', 'Pause between passes; absent if scrubbing is off.'),
} as const

export const remoteMetrics = {
  bytes: gauge(
    'kafka_server_brokertopicmetrics_remotelogsizebytes',
    'Bytes of records in object storage, for the partitions that this broker leads. Only a broker with `remote.storage.url` has the metrics of this section.',
    TOPIC,
  ),
  lagBytes: gauge(
    'kafka_server_brokertopicmetrics_remotecopylagbytes',
    'Bytes of those partitions that are not uploaded yet.',
    TOPIC,
  ),
  lagSeconds: gauge(
    'millrace_remote_copy_lag_seconds',
    'How long the oldest of those bytes have waited. The sample without `topic` is the longest wait.',
    TOPIC,
  ),
  faults: gauge(
    'millrace_remote_faulty_partitions',
    'Replicas on this broker whose uploads or reads fail, or that wait for object storage. `millrace backup status` says why.',
    TOPIC,
  ),
  failingTasks: gauge(
    'millrace_remote_failing_tasks',
    "The cluster's tasks that keep failing to use object storage: `cleanup`, `verification`, or the requests of one shard, such as `broker 2 shard 0`. The sample without `task` counts them.",
    ['task'],
  ),
} as const

export const backupMetrics = {
  age: gauge(
    'millrace_backup_age_seconds',
    'A restore would lack the writes of this many seconds. It counts from the newest complete backup, or from when backups were turned on, and is 0 while the cluster is empty. Brokers have the metrics of this section only while backups are on.',
  ),
  unsavedBytes: gauge(
    'millrace_backup_unsaved_bytes',
    'Bytes that the newest backup lacks, in the partitions that this broker leads.',
    TOPIC,
  ),
  interval: gauge(
    'millrace_backup_interval_seconds',
    'Time from one backup to the next (`remote.backup.interval.ms`).',
  ),
  failed: gauge(
    'millrace_backup_failed',
    "1 if the cluster's last backup failed or is partial. Otherwise 0.",
  ),
  stalePartitions: gauge(
    'millrace_backup_stale_partitions',
    'Partitions that the newest backup has only in an earlier state. 0 if that backup is complete.',
  ),
  verifiedAge: gauge(
    'millrace_backup_verified_age_seconds',
    'Age of the newest complete backup that has passed verification, or the time since verification was turned on. Absent while it is off.',
  ),
  damagedPartitions: gauge(
    'millrace_backup_damaged_partitions',
    'Partitions in which verification has found a missing, corrupt or archived object that is not replaced yet.',
  ),
} as const

export const groupMetrics = {
  groups: gauge(
    'kafka_coordinator_group_groupmetadatamanager_numgroups',
    'Consumer groups that this broker coordinates.',
  ),
  members: gauge('kafka_consumergroup_members', 'Members of each group that this broker coordinates.', [
    'consumergroup',
  ]),
  state: gauge(
    'millrace_consumergroup_state',
    'Always 1, for each group that has members. The type is `classic`, `consumer` or `share`, and the state is as in `millrace group list`.',
    ['consumergroup', 'type', 'state'],
  ),
  rebalance: gauge(
    'millrace_consumergroup_rebalance_seconds',
    'How long a rebalance has waited for members. It starts again with each phase of a classic group, and with each epoch of a group of type `consumer`. 0 for a stable group, and absent without members.',
    ['consumergroup'],
  ),
  lag: gauge(
    'kafka_consumergroup_lag',
    'Due records after the committed offsets of a group, summed over the partitions. Deleted and aborted records, transaction markers, records held back by an open transaction, and retries that are not due do not count.',
    ['consumergroup', 'topic'],
  ),
  stalled: gauge(
    'millrace_consumergroup_stalled_seconds',
    'The longest time for which a partition has had lag while its committed offset has not moved. It counts from the first scrape that saw the lag, and restarts at 0 on a new coordinator.',
    ['consumergroup', 'topic'],
  ),
  pastEnd: gauge(
    'millrace_consumergroup_past_end_partitions',
    'Partitions in which the committed offset is above the high watermark, as after a loss of records. Absent if there are none.',
    ['consumergroup', 'topic'],
  ),
  braked: gauge(
    'millrace_consumergroup_braked_partitions',
    'Partitions in which the latest commit says that a run is paused by its circuit breaker, by Retry-After or by rate limiting. The reason is `breaker`, `retry-after` or `rate-limit`. Absent if there are none, or the group has no members.',
    ['consumergroup', 'topic', 'reason'],
  ),
  storeKeys: gauge(
    'millrace_consumergroup_store_keys',
    "Keys in each store of a stateful run, by its latest commits; at most 32 stores of a group. The run's own stores begin with an underscore.",
    ['consumergroup', 'store'],
  ),
  storeBytes: gauge('millrace_consumergroup_store_bytes', 'The size of those keys and their values.', [
    'consumergroup',
    'store',
  ]),
  eventTime: gauge(
    'millrace_consumergroup_event_timestamp_seconds',
    'The lowest event time of the partitions of a stateful run. Subtract it from `time()` to see how far it is behind the clock. Absent if the run has none.',
    ['consumergroup'],
  ),
  watermark: gauge(
    'millrace_consumergroup_watermark_timestamp_seconds',
    'The lowest watermark of the partitions that a run reads, before any grace period; 0 while one has none. The label `writer` names the group that it waits for, and is empty otherwise. Absent if the group has no members.',
    ['consumergroup', 'writer'],
  ),
  lateRecords: counter(
    'millrace_consumergroup_late_records_total',
    'Records that came too late for a stateful run, since its start or `millrace group reset`.',
    ['consumergroup'],
  ),
  restoring: gauge(
    'millrace_consumergroup_restoring_partitions',
    'Partitions that handle no messages yet, because their new owner restores their state. 0 if the group has no members.',
    ['consumergroup'],
  ),
  restored: gauge(
    'millrace_consumergroup_restore_ratio',
    'How much the slowest of those partitions has restored, from 0 to 1. It is 1 if there is none.',
    ['consumergroup'],
  ),
} as const

export const transactionMetrics = {
  stableLag: gauge(
    'kafka_cluster_partition_laststableoffsetlag',
    'Offsets that `read_committed` readers cannot see yet, because a transaction is open. The leader reports it while the partition has an unfinished transaction.',
    PARTITION,
  ),
  holderAge: gauge(
    'millrace_partition_open_transaction_seconds',
    'How long the oldest open transaction of a partition has held readers up, with its producer id. After a crash, it may start again at 0.',
    [...PARTITION, 'producer'],
  ),
  late: gauge(
    'kafka_server_replicamanager_partitionswithlatetransactionscount',
    'Partitions that this broker leads, in which a transaction has been open for 5 minutes longer than `transaction.max.timeout.ms`. Such a transaction hangs.',
  ),
  openAge: gauge(
    'millrace_transaction_open_seconds',
    'How long each unfinished transaction that this broker coordinates has been open. Reported from 10 seconds on, for the 100 oldest of each shard.',
    ['transactionalid', 'producer'],
  ),
  timeouts: counter(
    'millrace_transaction_timeouts_total',
    'Transactions that this broker has aborted because their timeout had ended. The log names each one.',
  ),
  droppedIds: counter(
    'millrace_transactional_ids_dropped_total',
    'Idle transactional ids that this broker has dropped before their expiration, to make room.',
  ),
  droppedProducers: counter(
    'millrace_transaction_producers_dropped_total',
    'Producers of ended transactions that a replica on this broker has forgotten before their expiration, to make room.',
  ),
} as const

export const controllerMetrics = {
  active: gauge(
    'kafka_controller_kafkacontroller_activecontrollercount',
    '1 on the active controller, otherwise 0. The sum over all controllers should be 1.',
  ),
  activeBrokers: gauge('kafka_controller_kafkacontroller_activebrokercount', 'Brokers that may lead.'),
  fencedBrokers: gauge(
    'kafka_controller_kafkacontroller_fencedbrokercount',
    'Registered brokers that may not lead, because they are gone or not ready.',
  ),
  topics: gauge('kafka_controller_kafkacontroller_globaltopiccount', 'Topics of the cluster.'),
  partitions: gauge('kafka_controller_kafkacontroller_globalpartitioncount', 'Partitions of the cluster.'),
  offline: gauge(
    'kafka_controller_kafkacontroller_offlinepartitionscount',
    'Partitions without a leader: nobody can write or read them.',
  ),
  imbalance: gauge(
    'kafka_controller_kafkacontroller_preferredreplicaimbalancecount',
    'Partitions that are not led by their first replica.',
  ),
  elections: counter(
    'kafka_controller_controllerstats_leaderelectionrateandtimems_count',
    'Elections of partition leaders since this controller became active.',
  ),
  uncleanElections: counter(
    'kafka_controller_controllerstats_uncleanleaderelections_total',
    'Elections that may have lost acknowledged records.',
  ),
  stepDowns: counter(
    'millrace_controller_leader_step_downs_total',
    'Leaderships that this controller has taken from demoted brokers.',
  ),
} as const

export const quorumMetrics = {
  leader: gauge(
    'kafka_server_raftmetrics_current_leader',
    'Id of the active controller, or -1 if this node knows of none.',
  ),
  epoch: gauge('kafka_server_raftmetrics_current_epoch', 'Rises with every election among the controllers.'),
  applied: gauge(
    'kafka_server_brokermetadatametrics_last_applied_record_offset',
    'How far this node has followed the metadata log.',
  ),
  clockSkew: gauge(
    'millrace_clock_skew_seconds',
    "How far a node's clock is ahead of the time by which data expires; negative if it is behind. Each broker reports itself and the controllers.",
    ['nodeid'],
  ),
} as const

export const processMetrics = {
  flushStall: gauge(
    'millrace_flush_stall_seconds',
    'How long the oldest pending flush, or a blocked shard, has been making no progress.',
  ),
  loopDelay: summary(
    'nodejs_eventloop_lag_seconds',
    'How late timers run on a thread. Every request on that thread is delayed by as much. Reported from the second scrape on.',
    ['thread'],
  ),
  residentBytes: gauge('process_resident_memory_bytes', 'Memory of the process.'),
  heapBytes: gauge('nodejs_heap_size_used_bytes', 'Used heap of the main thread.'),
  shards: gauge('millrace_shards', 'Shards that serve.'),
  shardHeapBytes: gauge('millrace_shard_heap_used_bytes', 'Heap of a shard that has its own thread.', [
    'shard',
  ]),
  shardHeapBytesMax: gauge(
    'millrace_shard_heap_max_bytes',
    'Heap limit of a shard: `shard.heap.max.bytes` plus its headroom.',
    ['shard'],
  ),
  groupStateBytes: gauge(
    'millrace_shard_group_state_bytes',
    'Estimated memory of the groups and committed offsets that a shard coordinates.',
    ['shard'],
  ),
  groupStateBytesMax: gauge(
    'millrace_shard_group_state_max_bytes',
    'The size at which the shard rejects new groups and offsets. It falls when producers or unfinished transactions take much of the heap.',
    ['shard'],
  ),
  transactionStateBytes: gauge(
    'millrace_shard_transaction_state_bytes',
    'Estimated memory of the transactional ids that a shard coordinates, with their unfinished transactions.',
    ['shard'],
  ),
  transactionStateBytesMax: gauge(
    'millrace_shard_transaction_state_max_bytes',
    'The size at which new transactional ids must wait. From 90 % of it on, the shard drops idle ids.',
    ['shard'],
  ),
  unopenedReplicas: gauge(
    'millrace_shard_unopened_replicas',
    'Replicas that are offline because the shard has no memory for them, or could not open their logs.',
    ['shard'],
  ),
  producerStateBytes: gauge(
    'millrace_shard_producer_state_bytes',
    'Estimated memory for the state of idempotent producers on a shard. It includes the room that is reserved for follower replicas, but not the producers of ended transactions.',
    ['shard'],
  ),
  producerStateBytesMax: gauge(
    'millrace_shard_producer_state_max_bytes',
    'The size at which the shard rejects new producers. It falls when groups or unfinished transactions take much of the heap.',
    ['shard'],
  ),
  externalBytes: gauge(
    'nodejs_external_memory_bytes',
    'Memory of the main thread outside its heap, such as buffers.',
  ),
  cpuSeconds: counter('process_cpu_seconds_total', 'CPU time of all threads.'),
  openFiles: gauge('process_open_fds', 'Open files and connections. Only on Linux.'),
  filesMax: gauge('process_max_fds', 'Limit on open files and connections.'),
  startTime: gauge('process_start_time_seconds', 'When the process started, in seconds since 1970.'),
} as const

const CERTIFICATE = ['listener', 'kind', 'subject', 'serial']

export const securityMetrics = {
  expiry: gauge(
    'millrace_certificate_expiry_timestamp_seconds',
    "When a certificate in use expires, in seconds since 1970. The `kind` is `certificate` for the node's own chain, `authority` for a trusted one, or `revocation list`.",
    CERTIFICATE,
  ),
  renewal: gauge(
    'millrace_certificate_renewal_due_timestamp_seconds',
    'When the node begins to warn of that expiry: 30 days before it, or in the last fifth of a shorter lifetime.',
    CERTIFICATE,
  ),
  transition: gauge(
    'millrace_security_transition',
    '1 for each listener that `security.transition` keeps open.',
    LISTENER,
  ),
  transitionClient: gauge(
    'millrace_security_transition_client_last_seen_timestamp_seconds',
    'The last request of a client that only `security.transition` let in, for up to 100 clients. It `lacks` `tls`, `login` or `tls+login`.',
    ['listener', 'client_id', 'address', 'lacks'],
  ),
} as const

export const metricSections: readonly MetricSection[] = [
  { title: 'Traffic', metrics: trafficMetrics },
  { title: 'Requests', metrics: requestMetrics },
  { title: 'Authentication', metrics: authMetrics },
  { title: 'Certificates and the move to TLS', metrics: securityMetrics },
  { title: 'Quotas', metrics: quotaMetrics },
  { title: 'Replication', metrics: replicationMetrics },
  { title: 'Logs', metrics: logMetrics },
  { title: 'Corruption, scrubbing and compaction', metrics: scrubMetrics },
  { title: 'Tiered storage', metrics: remoteMetrics },
  { title: 'Backups', metrics: backupMetrics },
  { title: 'Consumer groups', metrics: groupMetrics },
  { title: 'Queues and scheduled messages', metrics: queueMetrics },
  { title: 'Share-partitions', metrics: shareMetrics },
  { title: 'Transactions', metrics: transactionMetrics },
  { title: 'Controllers', metrics: controllerMetrics },
  { title: 'Metadata', metrics: quorumMetrics },
  { title: 'Process', metrics: processMetrics },
]
