/** Says which founding of the cluster the sender's metadata comes from. Not part of Kafka's schema. */
import { array, int64, uuid } from '../schema/field.ts'

export function foundingFields(versions: `${number}+`, firstTag: number) {
  return {
    /** 0 if an earlier release has founded the cluster, or has dropped this time. */
    foundedAtMs: int64({ versions, tag: firstTag, default: 0, ignorable: true }),
    /** The timestamp of an early committed record that the sender has. */
    existedAtMs: int64({ versions, tag: firstTag + 1, default: 0, ignorable: true }),
    /** Empty if the sender names no founding. */
    voterDirectoryIds: array(uuid(), { versions, tag: firstTag + 2, default: [], ignorable: true }),
  }
}
