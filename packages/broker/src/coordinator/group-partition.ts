/** Where a group's coordinator is, as Kafka's brokers and tools compute it. */

/** The leader of each partition coordinates the groups that are stored in it. */
export const GROUPS_TOPIC = '__consumer_offsets'

/** @param partitions the partition count of `__consumer_offsets` */
export function groupPartition(groupId: string, partitions: number): number {
  return positiveHash(groupId) % partitions
}

/** The absolute value of Java's `String.hashCode`. As in Kafka, the smallest int32 becomes 0. */
function positiveHash(text: string): number {
  let hash = 0
  for (let i = 0; i < text.length; i++) hash = (Math.imul(31, hash) + text.charCodeAt(i)) | 0
  return hash === -0x8000_0000 ? 0 : Math.abs(hash)
}
