/**
 * All planted bugs. The simulator must find each; `pnpm sim:mutants` checks that.
 * Most are bugs that other systems have had (docs/internals/traps.md). Some need a scripted scenario, because random faults would take too
 * long to produce the right order of events.
 */
import { existsSync, readFileSync } from 'node:fs'
import type { WorkloadName } from '../workloads.ts'
import { backupMutants } from './backup-mutants.ts'
import { consumerGroupMutants } from './consumer-group-mutants.ts'
import type { Mutant } from './mutant.ts'
import { clusterMutants } from './cluster-mutants.ts'
import { consumerMutants } from './consumer-mutants.ts'
import { corruptionMutants } from './corruption-mutants.ts'
import { defaultMutants } from './default-mutants.ts'
import { demotionMutants } from './demotion-mutants.ts'
import { deletionMutants } from './deletion-mutants.ts'
import { controllerDiskMutants } from './controller-disk-mutants.ts'
import { driverMutants } from './driver-mutants.ts'
import { electionMutants } from './election-mutants.ts'
import { groupConfigMutants } from './group-config-mutants.ts'
import { groupMutants } from './group-mutants.ts'
import { handlerMutants } from './handler-mutants.ts'
import { jobMutants } from './job-mutants.ts'
import { journalMutants } from './journal-mutants.ts'
import { kafkajsMutants } from './kafkajs-mutants.ts'
import { outboxMutants } from './outbox-mutants.ts'
import { pipelineMutants } from './pipeline-mutants.ts'
import { producerMutants } from './producer-mutants.ts'
import { queueMutants } from './queue-mutants.ts'
import { rackMutants } from './rack-mutants.ts'
import { raftMutants } from './raft-mutants.ts'
import { replicationMutants } from './replication-mutants.ts'
import { restoreMutants } from './restore-mutants.ts'
import { schemaMutants } from './schema-mutants.ts'
import { securityMutants } from './security-mutants.ts'
import { shardMutants } from './shard-mutants.ts'
import { stateMutants } from './state-mutants.ts'
import { tieringMutants } from './tiering-mutants.ts'
import { topicMutants } from './topic-mutants.ts'
import { topicRestoreMutants } from './topic-restore-mutants.ts'
import { transactionMutants } from './transaction-mutants.ts'

/** The bugs that each workload is searched for. */
const BY_WORKLOAD: Readonly<Record<WorkloadName, readonly Mutant[]>> = {
  clusters: [
    ...raftMutants,
    ...driverMutants,
    ...controllerDiskMutants,
    ...journalMutants,
    ...clusterMutants,
    ...replicationMutants,
    ...electionMutants,
    ...rackMutants,
    ...shardMutants,
    ...demotionMutants,
    ...producerMutants,
    ...topicMutants,
    ...deletionMutants,
    ...groupMutants,
    ...groupConfigMutants,
    ...consumerGroupMutants,
  ],
  transactions: transactionMutants,
  security: securityMutants,
  schemas: schemaMutants,
  queues: queueMutants,
  jobs: jobMutants,
  tiering: [...tieringMutants, ...backupMutants, ...topicRestoreMutants],
  restores: restoreMutants,
  corruption: corruptionMutants,
  rude: consumerMutants,
  handlers: handlerMutants,
  kafkajs: kafkajsMutants,
  state: stateMutants,
  pipelines: pipelineMutants,
  outbox: outboxMutants,
  defaults: defaultMutants,
}

export const catalogue: readonly Mutant[] = Object.values(BY_WORKLOAD).flat()

/** A few seeds find these bugs, so a miss shows quickly that the simulator has gone blind. */
export const SAMPLE: readonly string[] = [
  'vote-file-not-synced',
  'flush-told-early',
  'answer-before-commit',
  'image-misses-records',
  'fenced-broker-leads',
  'names-not-synced',
  'votes-counted-twice',
  'log-not-compared',
  'second-vote',
  'unclean-by-default',
  'producers-not-replicated',
  'followers-keep-segments',
  'isr-shrinks-before-answer',
  'writer-watermark-before-records',
  'fast-clock-trusted',
  'late-record-dropped',
]

export function workloadOf(mutant: Mutant): WorkloadName {
  const [name] = Object.entries(BY_WORKLOAD).find(([, mutants]) => mutants.includes(mutant))!
  return name as WorkloadName
}

/** The bugs that patch one of these files, or that one of them lists. @param files from the root; they need not exist */
export function mutantsOf(files: readonly string[]): Mutant[] {
  const lists = files
    .filter((file) => /^test\/sim\/mutants\/.*-mutants\.ts$/.test(file))
    .map((file) => new URL(`../../../${file}`, import.meta.url))
    .flatMap((url) => (existsSync(url) ? [readFileSync(url, 'utf8')] : []))
  return catalogue.filter(
    ({ id, edits }) =>
      edits.some(({ file }) => files.includes(file)) || lists.some((text) => text.includes(`'${id}'`)),
  )
}
