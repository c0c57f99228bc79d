/**
 * The authorized operations that responses report. There are no access rules, so everything is allowed. Bit n stands for
 * Kafka's operation number n.
 */
const CREATE = 1 << 5
const ALTER = 1 << 7
const DESCRIBE = 1 << 8
const DESCRIBE_CONFIGS = 1 << 10
const ALTER_CONFIGS = 1 << 11

/** Read, write, delete, and the common operations above. */
export const ALL_TOPIC_OPERATIONS =
  (1 << 3) | (1 << 4) | (1 << 6) | CREATE | ALTER | DESCRIBE | DESCRIBE_CONFIGS | ALTER_CONFIGS

/** Cluster actions, idempotent writes, and the common operations above. */
export const ALL_CLUSTER_OPERATIONS =
  (1 << 9) | (1 << 12) | CREATE | ALTER | DESCRIBE | DESCRIBE_CONFIGS | ALTER_CONFIGS
