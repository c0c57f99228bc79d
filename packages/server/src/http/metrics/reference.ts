/** Generates `docs/reference/metrics.md` from the metric declarations, so that it is never out of date. */
import { metricSections } from './metric-table.ts'
import type { Metric } from './metric.ts'

interface Alert {
  readonly name: string
  readonly expression: string
  /** How long the expression must be true before the alert fires. */
  readonly lasts: string
  readonly text: string
  /** Whether the alert means that requests are failing. The Helm chart gives it the severity `critical`. */
  readonly isOutage?: true
}

/** Prometheus alert rules. Expressions may use only the metrics in `metric-table.ts`, and Prometheus' own `up`. */
export const alerts: readonly Alert[] = [
  {
    name: 'NodeDown',
    // A pod without an address is no scrape target, so it has no `up` series. The controller still knows its broker.
    expression:
      'up{job="millrace"} == 0 or (max(kafka_controller_kafkacontroller_fencedbrokercount) > 0 unless on () up{job="millrace"} == 0)',
    lasts: '2m',
    text: 'A node does not respond or is missing, so the other rules know nothing about it. Start it, or read its log. millrace broker list shows fenced brokers.',
  },
  {
    name: 'OfflinePartitions',
    isOutage: true,
    expression: 'max(kafka_controller_kafkacontroller_offlinepartitionscount) > 0',
    lasts: '1m',
    text: 'Partitions have no leader: nobody can write or read them. Start the brokers that hold them.',
  },
  {
    name: 'NoActiveController',
    isOutage: true,
    // `or vector(0)` is needed because the sum is empty, not 0, when no controller is up.
    expression: '(sum(kafka_controller_kafkacontroller_activecontrollercount) or vector(0)) != 1',
    lasts: '1m',
    text: 'No controller is active: no failover, no new topics. A majority of the controllers must run, and be scraped.',
  },
  {
    name: 'WritesRefused',
    isOutage: true,
    expression: 'sum(kafka_server_replicamanager_underminisrpartitioncount) > 0',
    lasts: '1m',
    text: 'Partitions have too few replicas in sync, and reject writes with acks=all. Start the brokers that hold them.',
  },
  {
    name: 'UnopenedReplicas',
    expression: 'millrace_shard_unopened_replicas > 0',
    lasts: '2m',
    text: 'A broker runs without some of its replicas. Its log says whether it lacks memory or cannot read their files.',
  },
  {
    name: 'ClockSkew',
    expression: 'max by (nodeid) (abs(millrace_clock_skew_seconds)) > 5',
    lasts: '2m',
    text: 'The clock of a node differs from the other nodes, or has jumped. Check its time synchronization. A single node deletes by that clock after clock.jump.delay.ms.',
  },
  {
    name: 'ProducersFillHeap',
    expression: 'millrace_shard_producer_state_bytes > 0.8 * millrace_shard_producer_state_max_bytes',
    lasts: '1m',
    text: 'Soon new idempotent producers are rejected, and time out. Reuse producers, raise shard.heap.max.bytes, or lower producer.id.expiration.ms.',
  },
  {
    name: 'UnderReplicated',
    expression: 'sum(kafka_server_replicamanager_underreplicatedpartitions) > 0',
    lasts: '10m',
    text: 'Replicas stay behind, and one more failure may stop producers. A broker is gone, or its disk or network is slow.',
  },
  {
    name: 'UncleanElection',
    expression: 'sum(increase(kafka_controller_controllerstats_uncleanleaderelections_total[1h])) > 0',
    lasts: '1m',
    text: 'A partition may have lost acknowledged records, and its groups may skip new ones. The log of the active controller names it.',
  },
  {
    name: 'ConsumerPastEnd',
    // A single nonzero sample in the last 15 minutes fires the alert, because the metric does not stay nonzero for long. New
    // records soon move the log end past the committed offset. The metric then returns to 0, although the group still skips those
    // records.
    expression:
      'max by (consumergroup, topic) (max_over_time(millrace_consumergroup_past_end_partitions[15m])) > 0',
    lasts: '1m',
    text: 'A group was past the end of a partition in the last 15 minutes, and may skip new records. Move it back with millrace group reset-offsets.',
  },
  {
    name: 'ConsumerFallsBehind',
    expression:
      'sum by (consumergroup, topic) (kafka_consumergroup_lag) > 1000 and sum by (consumergroup, topic) (deriv(kafka_consumergroup_lag[15m])) > 0',
    lasts: '15m',
    text: 'A group reads more slowly than others write. Add members, up to the number of partitions.',
  },
  {
    name: 'ConsumerStandsStill',
    expression: 'max by (consumergroup, topic) (millrace_consumergroup_stalled_seconds) > 600',
    lasts: '5m',
    text: 'Records are due, but the committed offset of a group does not move. The dashboard links to the first of them. Fix or start its consumers. If it no longer reads the topic, run millrace group delete-offsets.',
  },
  {
    name: 'ScheduledMessagesOverdue',
    // The due times of calls that no worker has read are unknown to the broker, so their waiting counts too.
    expression:
      'max by (topic) (millrace_scheduled_overdue_seconds) > 60 or max by (topic) (millrace_queue_retry_overdue_seconds) > 60 or max by (topic) (millrace_consumergroup_stalled_seconds{topic=~"millrace-schedule[.].+"}) > 60',
    lasts: '2m',
    text: 'Scheduled messages are overdue, or no worker reads new ones. They are sent only while a run or work reads their topic. See millrace queue list.',
  },
  {
    name: 'SchedulesHeld',
    expression: 'sum by (topic, reason) (increase(millrace_scheduled_holds_total[5m])) > 0',
    lasts: '10m',
    text: 'Recurring schedules are paused, or late because of the quota of their owner. See millrace schedule list.',
  },
  {
    name: 'QueueWithoutWorkers',
    expression:
      '(sum by (consumergroup) (millrace_queue_waiting_messages) > 0 or sum by (consumergroup) (millrace_queue_retrying_messages) > 0) and on (consumergroup) max by (consumergroup) (kafka_consumergroup_members) == 0',
    lasts: '5m',
    text: 'Messages wait for a share group that has no members. Start its workers, or delete the group if it is no longer needed.',
  },
  {
    name: 'QueueFallsBehind',
    expression:
      'sum by (consumergroup, topic) (millrace_queue_waiting_messages) > 1000 and sum by (consumergroup, topic) (deriv(millrace_queue_waiting_messages[15m])) > 0',
    lasts: '15m',
    text: 'A share group works more slowly than others write. Add workers, or raise their concurrency. If DeadLettersNotWritten fires too, fix that first.',
  },
  {
    name: 'DeadLettersNotWritten',
    expression:
      'sum by (group) (increase(kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total[2m])) > 0',
    lasts: '5m',
    text: 'A broker fails to write the dead letters of a share group. Their records wait, and too many of them stop the deliveries of a partition. The log of the broker has the cause and the remedy.',
  },
  {
    name: 'QueueDiscardsMessages',
    // As in LateRecords.
    expression:
      'max by (consumergroup, topic) (millrace_queue_discarded_messages_total) > 0 unless max by (consumergroup, topic) (millrace_queue_discarded_messages_total) == max by (consumergroup, topic) (max_over_time(millrace_queue_discarded_messages_total[15m] offset 1h))',
    lasts: '1m',
    text: 'In the last hour, a share group has given up messages without a dead letter: workers skipped them, or the dead letters of the group are turned off. Read the logs of its workers.',
  },
  {
    name: 'WriterHoldsWatermark',
    // The label `writer` is empty while the reader has a backlog, so one recent sample with a writer is enough.
    expression:
      'max by (consumergroup, writer) (max_over_time(millrace_consumergroup_watermark_timestamp_seconds{writer!=""}[5m])) and on (consumergroup) max by (consumergroup) (millrace_consumergroup_watermark_timestamp_seconds) == max by (consumergroup) (millrace_consumergroup_watermark_timestamp_seconds offset 10m)',
    lasts: '5m',
    text: 'The watermark of a group waits for the run that writes its input, so no windows close. Start that writer, or see what it waits for with millrace group describe. If it is retired, remove it with millrace group delete.',
  },
  {
    name: 'LateRecords',
    // `increase` would miss a series that begins above 0. The `max` hides a move of the group to another coordinator.
    expression:
      'max by (consumergroup) (millrace_consumergroup_late_records_total) > 0 unless max by (consumergroup) (millrace_consumergroup_late_records_total) == max by (consumergroup) (max_over_time(millrace_consumergroup_late_records_total[15m] offset 1h))',
    lasts: '1m',
    text: 'A run has left late records out of its results in the last hour. Unless it has onLate, the topic store.GROUP._late keeps them, each with its reason.',
  },
  {
    name: 'RebalanceWaits',
    expression: 'millrace_consumergroup_rebalance_seconds > 120',
    lasts: '1m',
    text: 'A member holds up the rebalance of its group. Find it with millrace group describe.',
  },
  {
    name: 'TransactionHoldsReadersUp',
    expression: 'millrace_partition_open_transaction_seconds > 300',
    lasts: '1m',
    text: 'Readers of committed records wait for an open transaction. Find it with millrace transaction list.',
  },
  {
    name: 'SlowDisk',
    expression: 'kafka_log_logflushstats_logflushrateandtimems{quantile="0.99"} > 200',
    lasts: '10m',
    text: 'Flushes take long, and producers with acks=all wait for them.',
  },
  {
    name: 'FlushStuck',
    expression: 'millrace_flush_stall_seconds > 5',
    lasts: '1m',
    text: 'The disk of a node hangs. Partitions without another in-sync replica take no writes. Repair or replace the disk.',
  },
  {
    name: 'DiskFull',
    // The range covers a disk that fills up again whenever retention has freed a little.
    expression: 'max_over_time(millrace_disk_full[5m]) > 0',
    lasts: '1m',
    text: 'The disk of a node is full. Partitions without another in-sync replica take no writes. Enlarge the disk, or delete topics or records.',
  },
  {
    name: 'RetentionHeld',
    // A broker reports a hold only from its second retention check on, so the range bridges a change of the leader.
    expression:
      'sum by (topic, reason, consumergroup) (max_over_time(millrace_retention_held_bytes[15m])) > 0',
    lasts: '1h',
    text: 'Records are past their retention, but are kept, so disks or the bucket fill up. If the reason is share-group, start or resume its workers, or run millrace group delete. For other reasons, see What holds back retention in the manual.',
  },
  {
    name: 'BrokerDemoted',
    expression: 'max_over_time(millrace_broker_demoted[15m]) > 0',
    lasts: '1m',
    text: 'A broker had to step down as leader in the last 15 minutes, because of its disk, its network or a stall. Its log says which.',
  },
  {
    name: 'ShardOverloaded',
    expression: 'nodejs_eventloop_lag_seconds{thread!="", quantile="0.99"} > 0.2',
    lasts: '10m',
    text: 'A shard has more work than CPU, so all its requests are late. Add cores, shards or brokers, and look for topics with a very low segment.ms.',
  },
  {
    name: 'CorruptionFound',
    // If a node finds corruption before it is first scraped, its counter starts above 0, and `increase` sees no change. The
    // second half of the expression covers that case.
    expression:
      'increase(millrace_corruptions_found_total[1h]) > 0 or (millrace_corruptions_found_total > 0 unless millrace_corruptions_found_total offset 1h)',
    lasts: '1m',
    text: 'A node has found corruption in the last hour. It repairs that by itself, but its disk may be failing. See millrace scrub status.',
  },
  {
    name: 'CorruptionUnrepaired',
    expression: 'millrace_corruptions_unrepaired > 0',
    lasts: '5m',
    text: 'A node cannot repair a corrupt log. Start the nodes that hold the other replicas, and see millrace scrub status.',
  },
  {
    name: 'RecordsLost',
    isOutage: true,
    expression: 'millrace_corruptions_lost > 0',
    lasts: '1m',
    text: 'Corrupt records have no intact copy, and consumers stop at them. millrace scrub status names them and the remedy.',
  },
  {
    name: 'ScrubOverdue',
    expression: 'millrace_scrub_age_seconds > millrace_scrub_interval_seconds + 14 * 86400',
    lasts: '1h',
    text: 'A pass of the scrubber takes over two weeks, so corruption may go unnoticed. Raise log.scrub.bytes.per.second.',
  },
  {
    name: 'ScrubSkipsLogs',
    expression: 'millrace_scrub_skipped_logs > 0',
    lasts: '2h',
    text: 'The scrubber cannot read some logs. Find the reason with millrace scrub status.',
  },
  {
    name: 'CompactionFails',
    expression: 'millrace_log_uncleanable_partitions > 0',
    lasts: '15m',
    text: 'Compaction fails for some replicas, so they keep growing. The dashboard and the log of the broker give the reason.',
  },
  {
    name: 'BackupOverdue',
    // Uses the minimum age, because a broker that is cut off from the controllers doesn't learn of new backups.
    expression: 'min(millrace_backup_age_seconds) > 2 * max(millrace_backup_interval_seconds) + 60',
    lasts: '5m',
    text: 'The newest backup is too old, and a restore would lack all writes since then. See millrace backup status.',
  },
  {
    name: 'BackupFails',
    expression: 'max(millrace_backup_failed) > 0',
    lasts: '10m',
    text: 'Backups keep failing. Find the reason with millrace backup status.',
  },
  {
    name: 'BackupPartial',
    expression: 'max(millrace_backup_stale_partitions) > 0',
    lasts: '10m',
    text: 'The newest backup has some partitions only in an earlier state. millrace backup status lists them, with the reasons.',
  },
  {
    name: 'BackupDamaged',
    expression: 'max(millrace_backup_damaged_partitions) > 0',
    lasts: '15m',
    text: 'Objects of a backup are missing, corrupt or archived, and were not uploaded again. See millrace backup status.',
  },
  {
    name: 'BackupUnverified',
    expression: 'min(millrace_backup_verified_age_seconds) - min(millrace_backup_age_seconds) > 86400',
    lasts: '15m',
    text: 'No backup of the last day has passed verification. See millrace backup status, or raise remote.backup.verify.max.bytes.per.second.',
  },
  {
    name: 'BucketTaskFails',
    expression: 'max(millrace_remote_failing_tasks{task=""}) > 0',
    lasts: '5m',
    text: "Cleanup, verification or a broker's requests to object storage keep failing. Find the reason with millrace backup status.",
  },
  {
    name: 'BucketFails',
    expression: 'sum(millrace_remote_faulty_partitions{topic=""}) > 0',
    lasts: '5m',
    text: 'Uploads to object storage or reads from it fail, so disks may fill up and consumers may wait. Find the reason with millrace backup status.',
  },
  {
    name: 'CertificateExpires',
    expression: 'millrace_certificate_renewal_due_timestamp_seconds < time()',
    lasts: '5m',
    text: 'A certificate, a trusted authority or a revocation list expires soon, or has expired. Replace its file; the node needs no restart.',
  },
  {
    name: 'ClientNeedsTransition',
    expression: 'time() - millrace_security_transition_client_last_seen_timestamp_seconds < 3600',
    lasts: '1m',
    text: 'A client has connected without TLS or without authentication in the last hour. Removing security.transition would lock it out.',
  },
  {
    name: 'TransitionLeftOn',
    expression: 'millrace_security_transition == 1',
    lasts: '1d',
    text: 'A listener still lets everybody in, with all rights. Restart the node without security.transition once no client needs it.',
  },
]

export function metricsReference(): string {
  const sections = metricSections.map(({ title, metrics }) => {
    const rows = Object.values(metrics).map(renderMetricRow)
    return `## ${title}\n\n| metric | type | labels | meaning |\n| --- | --- | --- | --- |\n${rows.join('\n')}\n`
  })
  return `${INTRODUCTION}\n${sections.join('\n')}\n${renderAlerts()}`
}

function renderMetricRow({ name, type, labels, text }: Metric): string {
  return `| \`${name}\` | ${type} | ${labels.join(', ')} | ${text} |`
}

function yamlString(text: string): string {
  return `'${text.replaceAll("'", "''")}'`
}

function renderAlerts(): string {
  const rules = alerts.map(
    ({ name, expression, lasts, text }) =>
      `      - alert: ${name}\n        expr: ${yamlString(expression)}\n        for: ${lasts}\n        annotations: { summary: ${yamlString(text)} }\n`,
  )
  return `## Alerts

Rules for Prometheus. They need the controllers' metrics, so set \`http.listeners\` there, too.

\`\`\`yaml
groups:
  - name: millrace
    rules:
${rules.join('')}\`\`\`
`
}

const INTRODUCTION = `# Metrics and monitoring

<!-- Do not edit: \`pnpm docs:generate\` writes this page from the source. -->

A node with an HTTP listener ([\`http.listeners\`](config.md#httplisteners)) serves its metrics at \`/metrics\`, in Prometheus' format:

\`\`\`yaml
scrape_configs:
  - job_name: millrace
    static_configs: [{ targets: ['127.0.0.1:8092'] }]
\`\`\`

Each node reports only its own metrics, so scrape all of them, controllers too. The names match Apache Kafka's under the usual JMX
exporter configuration, so dashboards made for Kafka work here. Events are counted where they happen, and the counts are
combined at each scrape.

Two more paths are for health checks. \`/healthz\` returns 200 while the process lives. \`/readyz\` returns 200 while the node serves,
and otherwise 503 with the reason in one line, such as a full or hung disk. If a shard dies twice within five minutes, its broker is not ready. It becomes ready
again once that shard has stayed up for at least a minute, and at least twice as long as it ran before it died.
\`/readyz?in-sync\` is the probe for [rolling restarts](../operate/operations.md#rolling-restart).

Programs reach all three paths under any host name, such as that of a Kubernetes service. A browser needs the node's address, or a name that is
advertised or in its certificate. The metrics name all topics and groups:

- With [\`http.metrics.token\`](config.md#httpmetricstoken), \`/metrics\` needs the header \`Authorization: Bearer TOKEN\`.
- Without a token, a secured cluster serves \`/metrics\` only on a loopback listener, unless
  [\`http.metrics.public\`](config.md#httpmetricspublic) is set.
- Where no token is needed, everyone who reaches the port can read them. So can a web page that points one of its own DNS names at the
  node (DNS rebinding).

When you read the values:

- Counters begin at zero when the process starts. A shard that crashes loses its counts.
- A topic metric has one sample for each topic that has had traffic. One more sample, without the label \`topic\`, is the total.
- Two metric names end in \`_count\`, as they do in Kafka. \`promtool check metrics\` warns about these two names, and about nothing else.
- Quantiles of summaries cover the last minute or two, and at least the time since the previous scrape.
`
