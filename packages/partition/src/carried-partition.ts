import type { Offset } from '@millrace/base'
import type { CarriedLog } from '@millrace/storage'
import type { GraceHistory } from './failover-grace.ts'
import type { CarriedNotifier } from './fetch-notifier.ts'
import type { CarriedRemoteLog } from './remote-log.ts'
import type { CarriedReplica } from './replica/replica-driver-options.ts'
import type { TrackedWrite } from './written-bytes.ts'

/** The timers and the memory that a partition takes along to another shard of the same process. It is cloneable. */
export interface CarriedPartition {
  readonly log: CarriedLog
  readonly replica: CarriedReplica
  readonly grace: GraceHistory
  readonly acknowledgedEndOffset: Offset
  readonly uncommittedWrites: readonly TrackedWrite[]
  readonly notifier: CarriedNotifier
  readonly remote: CarriedRemoteLog | null
}
