/** All scenarios that are written by hand. */
import { backupScenarios } from './backup-scenarios.ts'
import { cleanupScenarios } from './cleanup-scenarios.ts'
import { fullBucketScenarios } from './full-bucket-scenarios.ts'
import { bucketDamageScenarios } from './bucket-damage-scenarios.ts'
import { bucketEpochScenarios } from './bucket-epoch-scenarios.ts'
import { bucketLossScenarios } from './bucket-loss-scenarios.ts'
import { bucketMergeScenarios } from './bucket-merge-scenarios.ts'
import { bucketReplicaScenarios } from './bucket-replica-scenarios.ts'
import { bucketWaitScenarios } from './bucket-wait-scenarios.ts'
import { checkpointScenarios } from './checkpoint-scenarios.ts'
import { clockScenarios } from './clock-scenarios.ts'
import { compactionScenarios } from './compaction-scenarios.ts'
import { consumerGroupScenarios } from './consumer-group-scenarios.ts'
import { deadLetterScenarios } from './dead-letter-scenarios.ts'
import { demotionScenarios } from './demotion-scenarios.ts'
import { corruptionScenarios } from './corruption-scenarios.ts'
import { diskScenarios } from './disk-scenarios.ts'
import { divergenceScenarios } from './divergence-scenarios.ts'
import { emptyReturnScenarios } from './empty-return-scenarios.ts'
import { failoverScenarios } from './failover-scenarios.ts'
import { fileScenarios } from './file-scenarios.ts'
import { followerFlushScenarios } from './follower-flush-scenarios.ts'
import { controllerDiskScenarios } from './controller-disk-scenarios.ts'
import { foundingScenarios } from './founding-scenarios.ts'
import { freezeScenarios } from './freeze-scenarios.ts'
import { fullDiskScenarios } from './full-disk-scenarios.ts'
import { groupConfigScenarios } from './group-config-scenarios.ts'
import { groupScenarios } from './group-scenarios.ts'
import { jobRetentionScenarios } from './job-retention-scenarios.ts'
import { jobScenarios } from './job-scenarios.ts'
import { journalScenarios } from './journal-scenarios.ts'
import { logScenarios } from './log-scenarios.ts'
import { outageScenarios } from './outage-scenarios.ts'
import { partialBackupScenarios } from './partial-backup-scenarios.ts'
import { producerScenarios } from './producer-scenarios.ts'
import { queueScenarios } from './queue-scenarios.ts'
import { quorumScenarios } from './quorum-scenarios.ts'
import { rackScenarios } from './rack-scenarios.ts'
import { reassignmentScenarios } from './reassignment-scenarios.ts'
import { repairScenarios } from './repair-scenarios.ts'
import { replicaScenarios } from './replica-scenarios.ts'
import { restScenarios } from './rest-scenarios.ts'
import { schemaScenarios } from './schema-scenarios.ts'
import type { ScriptedScenario } from './scripted-cluster.ts'
import { securityScenarios } from './security-scenarios.ts'
import { sendfileScenarios } from './sendfile-scenarios.ts'
import { shardScenarios } from './shard-scenarios.ts'
import { slowBackupScenarios } from './slow-backup-scenarios.ts'
import { snapshotScenarios } from './snapshot-scenarios.ts'
import { strayScenarios } from './stray-scenarios.ts'
import { stallScenarios } from './stall-scenarios.ts'
import { throttleScenarios } from './throttle-scenarios.ts'
import { tieringScenarios } from './tiering-scenarios.ts'
import { timerScenarios } from './timer-scenarios.ts'
import { topicRestoreScenarios } from './topic-restore-scenarios.ts'
import { transactionScenarios } from './transaction-scenarios.ts'
import { verificationScenarios } from './verification-scenarios.ts'
import { voterScenarios } from './voter-scenarios.ts'
import { workerScenarios } from './worker-scenarios.ts'
import { uploadTimerScenarios } from './upload-timer-scenarios.ts'

export const scriptedScenarios: readonly ScriptedScenario[] = [
  ...quorumScenarios,
  ...voterScenarios,
  ...foundingScenarios,
  ...controllerDiskScenarios,
  ...diskScenarios,
  ...fullDiskScenarios,
  ...strayScenarios,
  ...demotionScenarios,
  ...restScenarios,
  ...journalScenarios,
  ...replicaScenarios,
  ...followerFlushScenarios,
  ...rackScenarios,
  ...reassignmentScenarios,
  ...failoverScenarios,
  ...freezeScenarios,
  ...outageScenarios,
  ...producerScenarios,
  ...logScenarios,
  ...fileScenarios,
  ...sendfileScenarios,
  ...shardScenarios,
  ...timerScenarios,
  ...stallScenarios,
  ...securityScenarios,
  ...snapshotScenarios,
  ...throttleScenarios,
  ...transactionScenarios,
  ...clockScenarios,
  ...checkpointScenarios,
  ...compactionScenarios,
  ...groupScenarios,
  ...consumerGroupScenarios,
  ...groupConfigScenarios,
  ...queueScenarios,
  ...deadLetterScenarios,
  ...workerScenarios,
  ...jobScenarios,
  ...jobRetentionScenarios,
  ...schemaScenarios,
  ...tieringScenarios,
  ...backupScenarios,
  ...cleanupScenarios,
  ...fullBucketScenarios,
  ...slowBackupScenarios,
  ...uploadTimerScenarios,
  ...partialBackupScenarios,
  ...verificationScenarios,
  ...topicRestoreScenarios,
  ...corruptionScenarios,
  ...repairScenarios,
  ...bucketDamageScenarios,
  ...bucketLossScenarios,
  ...bucketMergeScenarios,
  ...bucketReplicaScenarios,
  ...bucketWaitScenarios,
  ...bucketEpochScenarios,
  ...divergenceScenarios,
  ...emptyReturnScenarios,
]
