import type { Uuid } from '@millrace/base'
import type { PartitionImage } from '@millrace/metadata'
import type { PartitionState } from '@millrace/replication'
import type { Log } from '@millrace/storage'
import type { TopicSettings } from '../topic-settings.ts'
import type { TopicTraffic } from '../topic-traffic.ts'
import type {
  ReplicaCheckpoint,
  ReplicaDependencies,
  ReplicaEvents,
  ReplicaRecovery,
} from './replica-dependencies.ts'

/** A partition's metadata as the replication state machine needs it, with `addingReplicas` required. */
export type ReplicaImage = PartitionState & Pick<PartitionImage, 'addingReplicas'>

export interface ReplicaDriverOptions {
  readonly topic: string
  readonly topicId: Uuid
  readonly index: number
  readonly log: Log
  readonly image: ReplicaImage
  readonly settings: TopicSettings
  readonly checkpoint: ReplicaCheckpoint
  /** Whether this process has used the log before. See `ReplicaOptions.resumesEpochs`. */
  readonly resumesEpochs: boolean
  readonly dependencies: ReplicaDependencies
  readonly events: ReplicaEvents
  readonly traffic?: TopicTraffic
  readonly recovery?: ReplicaRecovery | undefined
}
