/** What can be configured, with the names and defaults of Kafka's broker configs unless said otherwise. */
export interface GroupCoordinatorConfig {
  /** group.min.session.timeout.ms: 6000 */
  readonly minSessionTimeoutMs: number
  /** group.max.session.timeout.ms: 1800000 */
  readonly maxSessionTimeoutMs: number
  /**
   * group.initial.rebalance.delay.ms: 3000 in Kafka. The first rebalance of an empty group waits for more members; here only
   * until nobody has joined for 500 ms, and this long at most.
   */
  readonly initialRebalanceDelayMs: number
  /**
   * group.reconnect.timeout.ms, no key of Kafka's: 2000. How late the next heartbeat may be after a member's last connection has
   * closed, if its client sends heartbeats in the background.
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
   * No key of Kafka's. Bytes that groups and committed offsets of this partition may take in memory: beyond it there are no new
   * groups (GROUP_MAX_SIZE_REACHED), and no commits but of offsets that are there already (INVALID_COMMIT_OFFSET_SIZE). Members
   * may take as much again.
   */
  readonly stateBytesMax: number
}
