/** A group as it is stored in the log. Only `GroupStore` changes it, and only by replaying records. */
import type { Offset } from '@millrace/base'
import type { CoordinatorRecordOf } from '@millrace/protocol'
import type { StoredConsumerGroup } from './consumer/stored-consumer-group.ts'
import type { StoredShareGroup } from './share/stored-share-group.ts'

type DecodedMetadata = NonNullable<CoordinatorRecordOf<'GroupMetadata'>['value']>
type DecodedMember = DecodedMetadata['members'][number]

export interface StoredMember extends Omit<DecodedMember, 'subscription' | 'assignment'> {
  readonly subscription: Uint8Array
  readonly assignment: Uint8Array
}

export interface GroupMetadataValue extends Omit<DecodedMetadata, 'members'> {
  readonly members: readonly StoredMember[]
}

export type CommittedOffset = NonNullable<CoordinatorRecordOf<'OffsetCommit'>['value']>

export type FormerOffset = NonNullable<CoordinatorRecordOf<'FormerOffset'>['value']>

export type OffsetKey = CoordinatorRecordOf<'OffsetCommit'>['key']

export interface StoredGroup {
  readonly groupId: string
  /** Set for a classic group. */
  readonly metadata: GroupMetadataValue | null
  /** Set for a consumer-protocol group. This and `metadata` are both null if the group never had members. */
  readonly consumer: StoredConsumerGroup | null
  /** Set for a share group, which has no other metadata and no committed offsets. */
  readonly share: StoredShareGroup | null
  /** Committed offsets by topic and partition, without pending ones. A topic without offsets has no entry. */
  readonly offsets: ReadonlyMap<string, ReadonlyMap<number, CommittedOffset>>
  /** The offset after the group's last record. Responses about the group wait until the log is committed up to here. */
  readonly endOffset: Offset
}
