/**
 * Causes that share an error code in Kafka's protocol. Only a marker in the broker's message tells them apart, so the markers
 * are part of the protocol: Apache Kafka and our releases send them, and released clients look for them.
 */
const MARKERS = {
  /** UNSUPPORTED_VERSION: the cluster's feature level is too low. */
  featureLevel: ['millrace.version'],
  /** A replica can't be placed, because a broker is cordoned. */
  cordon: ['cordoned.log.dirs'],
  /** INVALID_RECORD: broker-side schema validation. */
  schemaValidation: ['.schema.validation'],
  /** GROUP_ID_NOT_FOUND: the group is a classic one, not a share group. */
  classicGroup: ['classic'],
  /** INVALID_REPLICATION_FACTOR: the cluster has too few brokers, even with those that are down. */
  tooFewBrokers: ['are registered'],
  /** INVALID_REPLICATION_FACTOR: brokers are down. */
  brokersDown: ['fenced', 'is live'],
  /** REQUEST_TIMED_OUT: a revocation is stored, and only nodes that have left the cluster may lack it. */
  absentNode: ['out of contact with the controller'],
  /** A restore names a backup that the broker's bucket lacks. */
  unknownBackup: ['the bucket has no backup'],
} as const

export function hasErrorCause(message: string | null | undefined, cause: keyof typeof MARKERS): boolean {
  return MARKERS[cause].some((marker) => message?.includes(marker))
}
