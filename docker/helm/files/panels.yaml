# The Grafana dashboard: one row of figures, then three graphs in each row. An alarm turns red above 0.
figures:
  - title: Brokers up
    query: max(kafka_controller_kafkacontroller_activebrokercount)
  - title: Brokers down
    query: max(kafka_controller_kafkacontroller_fencedbrokercount)
    isAlarm: true
  - title: Active controllers
    query: sum(kafka_controller_kafkacontroller_activecontrollercount)
  - title: Offline partitions
    query: max(kafka_controller_kafkacontroller_offlinepartitionscount)
    isAlarm: true
  - title: Partitions that reject writes
    query: sum(kafka_server_replicamanager_underminisrpartitioncount)
    isAlarm: true
  - title: Under-replicated partitions
    query: sum(kafka_server_replicamanager_underreplicatedpartitions)
    isAlarm: true
graphs:
  - title: Records in
    unit: cps
    query: sum by (topic) (rate(kafka_server_brokertopicmetrics_messagesin_total{topic!=""}[$__rate_interval]))
  - title: Bytes in
    unit: Bps
    query: sum by (topic) (rate(kafka_server_brokertopicmetrics_bytesin_total{topic!=""}[$__rate_interval]))
  - title: Bytes out
    unit: Bps
    query: sum by (topic) (rate(kafka_server_brokertopicmetrics_bytesout_total{topic!=""}[$__rate_interval]))
  - title: Consumer lag
    unit: short
    query: sum by (consumergroup, topic) (kafka_consumergroup_lag)
  - title: Stalled consumers
    unit: s
    query: max by (consumergroup, topic) (millrace_consumergroup_stalled_seconds)
  - title: Waiting messages in queues
    unit: short
    query: sum by (consumergroup, topic) (millrace_queue_waiting_messages)
  - title: Active messages in queues
    unit: short
    query: sum by (consumergroup, topic) (millrace_queue_active_messages)
  - title: Dead letters of queues per hour
    unit: short
    query: sum by (consumergroup) (increase(millrace_queue_dead_letters_total[1h]))
  - title: Discarded messages of queues per hour
    unit: short
    query: sum by (consumergroup, topic) (increase(millrace_queue_discarded_messages_total[1h]))
  - title: Scheduled messages
    unit: short
    query: max by (topic) (millrace_scheduled_messages)
  - title: Overdue scheduled messages
    unit: s
    query: max by (topic) (millrace_scheduled_overdue_seconds)
  - title: Waiting rebalances
    unit: s
    query: max by (consumergroup) (millrace_consumergroup_rebalance_seconds)
  - title: Watermark behind the clock
    unit: s
    query: time() - min by (consumergroup) (millrace_consumergroup_watermark_timestamp_seconds > 0)
  - title: Late records
    unit: short
    query: max by (consumergroup) (millrace_consumergroup_late_records_total)
  - title: State size
    unit: bytes
    query: sum by (consumergroup) (millrace_consumergroup_store_bytes)
  - title: Produce time, 99th percentile
    unit: ms
    query: max by (pod) (kafka_network_requestmetrics_totaltimems{request="Produce",quantile="0.99"})
  - title: Flush time, 99th percentile
    unit: ms
    query: max by (pod) (kafka_log_logflushstats_logflushrateandtimems{quantile="0.99"})
  - title: Stored bytes
    unit: bytes
    query: sum by (pod) (kafka_log_log_size)
  - title: Free disk space
    unit: bytes
    query: min by (pod) (millrace_disk_free_bytes)
  - title: Full disks
    unit: short
    query: max by (pod) (millrace_disk_full)
  - title: Stray directories
    unit: bytes
    query: sum by (pod) (millrace_stray_bytes)
  - title: Leaders
    unit: short
    query: sum by (pod) (kafka_server_replicamanager_leadercount)
  - title: Replication in
    unit: Bps
    query: sum by (pod) (rate(kafka_server_brokertopicmetrics_replicationbytesin_total{topic=""}[$__rate_interval]))
  - title: Requests
    unit: reqps
    query: sum by (request) (rate(kafka_network_requestmetrics_requests_total[$__rate_interval]))
  - title: Connections
    unit: short
    query: sum by (pod) (kafka_server_socketservermetrics_connection_count)
  - title: Failed logins
    unit: cps
    query: sum by (listener) (rate(kafka_server_socketservermetrics_failed_authentication_total[$__rate_interval]))
  - title: CPU cores
    unit: short
    query: sum by (pod) (rate(process_cpu_seconds_total[$__rate_interval]))
  - title: Memory
    unit: bytes
    query: sum by (pod) (process_resident_memory_bytes)
  - title: Event loop delay, 99th percentile
    unit: s
    query: max by (pod) (nodejs_eventloop_lag_seconds{quantile="0.99"})
  - title: Backup age
    unit: s
    query: max by (pod) (millrace_backup_age_seconds)
  - title: Bytes that the newest backup lacks
    unit: bytes
    query: sum by (topic) (millrace_backup_unsaved_bytes{topic!=""})
  - title: Bytes in the bucket
    unit: bytes
    query: sum by (topic) (kafka_server_brokertopicmetrics_remotelogsizebytes{topic!=""})
  - title: Upload lag
    unit: s
    query: max by (topic) (millrace_remote_copy_lag_seconds{topic!=""})
  - title: Partitions that have trouble with the bucket
    unit: short
    query: sum by (pod) (millrace_remote_faulty_partitions{topic=""})
