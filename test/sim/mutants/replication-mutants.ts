/** Bugs in the replication of partitions. */
import type { Mutant } from './mutant.ts'

const REPLICA = 'packages/replication/src/partition-replica.ts'
const IN_SYNC = 'packages/replication/src/in-sync-replicas.ts'
const LEADER = 'packages/replication/src/roles/leader.ts'
const PROGRESS = 'packages/replication/src/follower-progress.ts'
const FOLLOWER = 'packages/replication/src/roles/follower.ts'

export const replicationMutants: readonly Mutant[] = [
  {
    id: 'acknowledged-before-flush',
    trap: 0,
    foundBy: 'core seed 1',
    title: 'A replica counts what it has written, not what it has synced, under flush.policy=commit',
    edits: [
      {
        file: 'packages/replication/src/replica.ts',
        find: 'return this.flushesBeforeAck ? this.log.flushedEndOffset : this.log.logEndOffset',
        replace: 'return this.log.logEndOffset',
      },
    ],
  },
  {
    id: 'follower-acknowledges-early',
    trap: 0,
    foundBy: 'core seed 1',
    title: 'A follower acknowledges what it has not synced, under flush.policy=commit',
    edits: [
      {
        file: FOLLOWER,
        find: 'this.#startInsideBatch ?? replica.acknowledgedEndOffset',
        replace: 'this.#startInsideBatch ?? log.logEndOffset',
      },
    ],
  },
  {
    id: 'written-end-counts',
    trap: 0,
    foundBy: 'core seed 2',
    title: 'A leader counts what a follower has written and not synced',
    edits: [
      {
        file: PROGRESS,
        find: 'this.#updateEndOffset(fetch.fetchOffset, leaderEndOffset, nowMs)',
        replace: 'this.#updateEndOffset(this.#writtenEndOffset, leaderEndOffset, nowMs)',
      },
    ],
  },
  {
    id: 'flush-report-overstates',
    trap: 0,
    foundBy: 'core seed 1',
    title: 'A follower reports records as synced that it wrote after the sync began',
    edits: [
      {
        file: FOLLOWER,
        find: 'minOffset(acknowledgedEndOffset, last.writtenEndOffset)',
        replace: 'last.writtenEndOffset',
      },
    ],
  },
  {
    id: 'written-end-keeps-in-sync',
    trap: 0,
    foundBy: 'scenario follower-disk-hangs',
    title: 'A follower with a hanging disk stays in the ISR, because it fetches everything',
    edits: [
      {
        file: PROGRESS,
        find: 'if (this.endOffset === leaderEndOffset) return true',
        replace: 'if (this.#writtenEndOffset === leaderEndOffset) return true',
      },
    ],
  },
  {
    id: 'fetches-ahead-without-limit',
    trap: 0,
    foundBy: 'scenario follower-disk-hangs',
    title: 'A follower with a hanging disk fetches without a limit',
    edits: [
      {
        file: FOLLOWER,
        find: ' || !this.#unflushed.hasRoom',
        replace: '',
      },
    ],
  },
  {
    id: 'flush-report-waits',
    trap: 0,
    foundBy: 'scenario flush-report-at-once',
    title: 'A flush report is sent only with the next request',
    edits: [
      {
        file: 'packages/partition/src/replica/fetcher/leader-link.ts',
        find: 'this.#fetches.reportFlush(replica, fetch)\n    this.#scheduleSend()',
        replace: 'this.#fetches.reportFlush(replica, fetch)',
      },
    ],
  },
  {
    id: 'linger-outlives-leadership',
    trap: 0,
    foundBy: 'scenario linger-and-handover',
    title: 'A change of the leader overtakes the appends that linger',
    edits: [
      {
        file: 'packages/partition/src/replica/replica-driver.ts',
        find: '!bypassesLinger(event, this.leaderEpoch)',
        replace: 'false',
      },
    ],
  },
  {
    id: 'truncates-to-high-watermark',
    trap: 14,
    foundBy: 'seed 1',
    title: 'A new follower cuts its log to its own high watermark',
    edits: [
      {
        file: FOLLOWER,
        find: 'onEnter(): void {\n    const { log } = this.#replica\n',
        replace:
          "onEnter(): void {\n    const { log } = this.#replica\n    if (!log.isTruncating && log.highWatermark < log.logEndOffset) this.#truncate(log.highWatermark, 'divergence')\n",
      },
    ],
  },
  {
    id: 'divergence-not-compared',
    trap: 15,
    foundBy: 'core seed 4',
    title: 'A leader sends records to a follower with a diverged log',
    edits: [
      {
        file: LEADER,
        find: 'const end = log.findDivergence(readOffsetOf(fetch), fetch.lastFetchedEpoch)',
        replace: 'const end = null as ReturnType<typeof log.findDivergence>',
      },
    ],
  },
  {
    id: 'fetch-epoch-not-compared',
    trap: 16,
    foundBy: 'core seed 84',
    title: 'A leader counts what a follower of another leader epoch fetches',
    edits: [
      {
        file: REPLICA,
        find: 'const error = this.checkLeadership(fetch.leaderEpoch)',
        replace: 'const error = this.checkLeadership(NO_LEADER_EPOCH)',
      },
    ],
  },
  {
    id: 'epoch-start-not-synced',
    trap: 17,
    foundBy: 'core scenario damaged-replica-refuses',
    title: 'Records are acknowledged before the start of their epoch is on disk (barrier: epoch start entry)',
    edits: [
      {
        file: LEADER,
        find: 'if (log.logEndOffset === 0) this.#isEpochStartFlushed = true',
        replace: 'if (log.logEndOffset >= 0) this.#isEpochStartFlushed = true',
      },
    ],
  },
  {
    id: 'resting-epoch-never-synced',
    trap: 17,
    foundBy: 'scenario power-cut-in-new-epoch',
    title:
      'A leader that was at rest acknowledges its first records before the start of their epoch is on disk',
    edits: [
      {
        file: LEADER,
        find: '|| this.#isEpochFlushDeferred) this.#replica.requestFlush()\n    this.#isEpochFlushDeferred = false',
        replace: ') this.#replica.requestFlush()',
      },
    ],
  },
  {
    id: 'unflushed-log-at-rest',
    trap: 17,
    foundBy: 'scenario power-cut-in-new-epoch',
    title: 'A new leader counts as at rest although it has records that are not on disk',
    edits: [
      {
        file: LEADER,
        find: 'else if (log.isFlushed) this.#isEpochFlushDeferred = true',
        replace: 'else if (log.logEndOffset > 0) this.#isEpochFlushDeferred = true',
      },
    ],
  },
  {
    id: 'high-watermark-with-truncation',
    trap: 18,
    foundBy: 'core seed 1',
    title: 'A follower takes its high watermark from the response that makes it truncate',
    edits: [
      {
        file: LEADER,
        find: "{ kind: 'diverging', end, logStartOffset: log.logStartOffset }",
        replace: "{ kind: 'diverging', end, logStartOffset: log.logStartOffset, told: log.highWatermark }",
      },
      {
        file: FOLLOWER,
        find: 'this.#onDiverging(response.end, response.logStartOffset)',
        replace:
          'this.#replica.raiseHighWatermark(minOffset(response.told, this.#replica.acknowledgedEndOffset))\n        this.#onDiverging(response.end, response.logStartOffset)',
      },
    ],
  },
  {
    id: 'restart-keeps-high-watermark',
    trap: 18,
    foundBy: 'core seed 1',
    title: 'The high watermark stays where it was when a log begins anew further on',
    edits: [
      {
        file: 'packages/replication/src/replica-log.ts',
        find: 'if (this.#highWatermark < logStartOffset) this.#highWatermark = logStartOffset\n',
        replace: '',
      },
    ],
  },
  {
    id: 'confirmed-isr-only',
    trap: 19,
    foundBy: 'core seed 6',
    title: 'The high watermark does not wait for a replica that is being taken into the ISR',
    edits: [
      {
        file: LEADER,
        find: 'if (this.isr.isInMaximalIsr(follower.id) || this.#isAboutToJoinIsr(follower)) end = follower.endOffset',
        replace: 'if (this.isr.isConfirmed(follower.id)) end = follower.endOffset',
      },
    ],
  },
  {
    id: 'joins-behind',
    trap: 20,
    foundBy: 'core seed 1',
    title: 'A replica is taken into the ISR before it has what is committed',
    edits: [
      {
        file: LEADER,
        find: 'return follower.endOffset >= this.#startOffset! && this.#isAboutToJoinIsr(follower)',
        replace: 'return this.#isBrokerEligible(follower)',
      },
    ],
  },
  {
    id: 'incomplete-log-leads',
    trap: 22,
    foundBy: 'core scenario damaged-and-shard-restarted',
    title: 'A replica leads although its log ends before what it knows to be committed',
    edits: [
      {
        file: REPLICA,
        find: "return replicas.length === 1 && !flushesBeforeAck ? null : 'incomplete'",
        replace: 'return null',
      },
    ],
  },
  {
    id: 'commits-below-min-isr',
    trap: 23,
    foundBy: 'core seed 2',
    title: 'The high watermark moves while fewer than min.insync.replicas are in sync',
    edits: [
      {
        file: LEADER,
        find: 'this.#isEpochFlushDeferred) || !this.#hasEnoughReplicas) return',
        replace: 'this.#isEpochFlushDeferred)) return',
      },
    ],
  },
  {
    id: 'lost-proposal-waited-for',
    trap: 25,
    foundBy: 'core scenario maximal-isr',
    title: 'A leader goes on waiting for the answer to a change of its ISR that was lost',
    edits: [
      {
        file: LEADER,
        find: 'if (!this.isr.completeProposal(requestId)) return',
        replace: 'if (response === null || !this.isr.completeProposal(requestId)) return',
      },
    ],
  },
  {
    id: 'old-partition-epoch',
    trap: 25,
    foundBy: 'seed 5',
    title:
      'A leader learns of an ISR change only from the response, and keeps the old partition epoch if that is lost',
    edits: [
      {
        file: LEADER,
        find: 'this.#updateFollowers()\n    this.#onIsrConfirmed(partition)',
        replace: 'this.#updateFollowers()',
      },
    ],
  },
  {
    id: 'isr-shrinks-before-answer',
    trap: 26,
    foundBy: 'core seed 2',
    title: 'A leader that was paused takes followers out of its ISR by itself, and acknowledges without them',
    edits: [
      {
        file: IN_SYNC,
        find: 'this.#requestId = requestId\n',
        replace:
          'this.#requestId = requestId\n    this.#confirmed = this.#confirmed.filter((id) => isr.includes(id))\n',
      },
    ],
  },
  {
    id: 'acknowledges-on-leaving',
    trap: 27,
    foundBy: 'core seed 2',
    title: 'Appends that wait when a leader loses its leadership are answered as if they were committed',
    edits: [
      {
        file: LEADER,
        find: 'onLeave(error: AckError): void {\n    this.#failAllWaits(error)',
        replace:
          "onLeave(_error: AckError): void {\n    const waits = this.#appendWaits.takeAll()\n    if (waits.length > 0) this.#replica.emit({ kind: 'release', waits })",
      },
    ],
  },
  {
    id: 'follower-state-survives',
    trap: 28,
    foundBy: 'core seed 1303',
    title: 'A leader keeps the old progress of a replica that was removed and added again',
    edits: [
      {
        file: REPLICA,
        find: 'new Leader(this.#replica, partition, isResumed)',
        replace: 'new Leader(this.#replica, partition, isResumed, this.#former)',
      },
      {
        file: REPLICA,
        find: '#isStopped = false\n',
        replace: '#isStopped = false\n  #former: Leader["followers"] = []\n',
      },
      {
        file: REPLICA,
        find: 'this.#role?.onLeave(error)\n',
        replace: 'this.#former = this.#leader?.followers ?? []\n    this.#role?.onLeave(error)\n',
      },
      {
        file: LEADER,
        find: 'constructor(replica: Replica, partition: PartitionState, isResumed: boolean) {\n',
        replace:
          'constructor(replica: Replica, partition: PartitionState, isResumed: boolean, former: FollowerProgress[]) {\n    this.#followers = former\n',
      },
    ],
  },
  {
    id: 'stale-high-watermark-forgives',
    trap: 22,
    foundBy: 'core scenario damaged-and-shard-restarted',
    title:
      'A damaged replica counts as complete once it reaches the stale high watermark of a restarted shard',
    edits: [
      {
        file: LEADER,
        find: 'const sentHighWatermark = this.#isResumed && !this.isHighWatermarkCurrent ? NO_OFFSET : highWatermark',
        replace: 'const sentHighWatermark = highWatermark',
      },
    ],
  },
  {
    id: 'later-proposal-forgotten',
    trap: 25,
    foundBy: 'core scenario damaged-and-shard-restarted',
    title: 'A restarted shard forgets ISR proposals from partition epochs later than the one that it knows',
    edits: [
      {
        file: IN_SYNC,
        find: 'if (partitionEpoch < this.#certainFromEpoch) this.#addToMaximalIsr(this.#maybeProposed)\n',
        replace: '',
      },
    ],
  },
]
