/** The metrics of the share-partitions that a broker leads: a section of metric-table.ts. */
import { counter, gauge } from './metric.ts'

export const shareMetrics = {
  sessions: gauge(
    'kafka_server_sharesessioncache_sharesessionscount',
    'Share sessions on this broker. `group.share.max.share.sessions` limits them.',
  ),
  sharePartitions: gauge(
    'millrace_share_partitions',
    'Share-partitions that this broker has loaded, because members fetch from them.',
  ),
  acquiredRecords: gauge(
    'kafka_server_sharepartitionmetrics_inflightmessagecount',
    'Records of those share-partitions that have an acquisition lock. Kafka counts all offsets above the start offset, by group and partition.',
  ),
  acknowledged: counter(
    'kafka_server_sharegroupmetrics_recordacknowledgements_total',
    'Records that members have acknowledged: `Accept`, `Release`, `Reject`, `Renew` or `Gap`.',
    ['acktype'],
  ),
  lockTimeouts: counter(
    'kafka_server_sharepartitionmetrics_acquisitionlocktimeout_total',
    'Records whose acquisition lock has expired.',
  ),
  archived: counter(
    'millrace_share_delivery_limit_records_total',
    'Records that this broker has archived at `share.delivery.count.limit` in groups whose dead letters are turned off. Their group never gets them again.',
  ),
  deadLetters: counter(
    'kafka_server_sharegroupmetrics_deadletterqueuerecordcount_total',
    "Dead letters that this broker has written to a share group's dead-letter topic.",
    ['group'],
  ),
  deadLetterRequests: counter(
    'kafka_server_sharegroupmetrics_deadletterqueuetotalproducerequests_total',
    'Produce requests with such dead letters.',
    ['group'],
  ),
  deadLetterFailures: counter(
    'kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total',
    'Failed attempts to write such dead letters, including those for a missing or disabled topic. The records wait, and the log has the remedy.',
    ['group'],
  ),
} as const
