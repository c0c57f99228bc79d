/** Kafka's feature versions, which clients read to choose their protocols. They are not stored, and can't be changed. */
export const KAFKA_FEATURES: ReadonlyMap<string, number> = new Map([
  // Each transaction has its own epoch (KIP-890).
  ['transaction.version', 2],
  // Groups may use the consumer protocol (KIP-848).
  ['group.version', 1],
  // Share groups (KIP-932), and their dead-letter queues (KIP-1191).
  ['share.version', 2],
])
