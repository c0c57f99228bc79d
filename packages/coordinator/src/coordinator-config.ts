/** The coordinator's settings. Names and defaults are those of Kafka's broker configs unless noted. */
export interface GroupCoordinatorConfig {
  /** group.min.session.timeout.ms: 6000 */
  readonly minSessionTimeoutMs: number
  /** group.max.session.timeout.ms: 1800000 */
  readonly maxSessionTimeoutMs: number
  /**
   * group.initial.rebalance.delay.ms: 3000 in Kafka. The first rebalance of an empty group waits for more members; here
   * it ends when no member has joined for 500 ms, or after this long.
   */
  readonly initialRebalanceDelayMs: number
  /**
   * group.reconnect.timeout.ms (not in Kafka): 2000. How late the next heartbeat may be after a member's last
   * connection has closed, if its client sends heartbeats in the background.
   */
  readonly reconnectTimeoutMs?: number
  /** group.max.size: 2147483647 */
  readonly groupMaxSize: number
  /** offset.metadata.max.bytes: 4096 */
  readonly offsetMetadataMaxBytes: number
  /** offsets.retention.minutes: 10080 in Kafka, 43200 here */
  readonly offsetsRetentionMs: number
  /** offsets.retention.check.interval.ms: 600000 */
  readonly offsetsRetentionCheckIntervalMs: number
  /**
   * Not in Kafka. Memory limit for the groups and committed offsets of this partition. Past it, new groups are refused
   * (GROUP_MAX_SIZE_REACHED), and only existing offsets can be committed (INVALID_COMMIT_OFFSET_SIZE). Members have a
   * separate limit of the same size.
   */
  readonly stateBytesMax: number
}
