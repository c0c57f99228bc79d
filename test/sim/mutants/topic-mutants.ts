/** Bugs in the life cycle of topics and logs: deletion, retention, compaction, full disks. */
import type { Mutant } from './mutant.ts'

const LEADER = 'packages/replication/src/roles/leader.ts'
const LENT_RANGES = 'packages/storage/src/segment/in-flight-ranges.ts'

export const topicMutants: readonly Mutant[] = [
  {
    id: 'sent-pages-not-detached',
    trap: 0,
    foundBy: 'scenario answer-outlasts-truncation',
    title: 'A truncation changes the pages that a socket still holds',
    edits: [{ file: LENT_RANGES, find: 'size > 0 && size < this.#sentEnd', replace: 'false' }],
  },
  {
    id: 'unsent-range-not-kept-at-cut',
    trap: 0,
    foundBy: 'scenario answer-outlasts-truncation',
    title: 'The rest of an answer is sent from a file that was cut and written again',
    edits: [{ file: LENT_RANGES, find: 'this.#copyRangesBeyond(size)', replace: '' }],
  },
  {
    id: 'unsent-range-not-kept-at-close',
    trap: 0,
    foundBy: 'scenario answer-outlasts-deletion',
    title: 'An answer refers to a file that was closed',
    edits: [{ file: LENT_RANGES, find: 'this.#copyRangesBeyond(0)', replace: '' }],
  },
  {
    id: 'gap-of-compaction-not-continued',
    trap: 0,
    foundBy: 'scenario deleted-key-stays-deleted',
    title: 'A replica gets stuck if its log ends inside a range that its leader has compacted away',
    edits: [
      {
        file: 'packages/storage/src/log/log-reader.ts',
        find: 'trimEmptyBatchStart(new RecordBatchView(buffer, first), options.offset)\n',
        replace: '',
      },
    ],
  },
  {
    id: 'tombstones-go-without-replicas',
    trap: 38,
    foundBy: 'scenario deleted-key-stays-deleted',
    title: 'A tombstone goes although a replica that is away has yet to get it',
    edits: [
      {
        file: 'packages/broker/src/shard/log-cleaner.ts',
        find: ' && isr.length === replicas.length',
        replace: '',
      },
    ],
  },
  {
    id: 'half-copy-goes-on',
    trap: 38,
    foundBy: 'scenario half-copied-replica-begins-anew',
    title: 'A half copied replica goes on with a leader that has dropped tombstones of what it copied',
    edits: [
      {
        file: 'packages/storage/src/compaction/compaction-history.ts',
        find: 'if (!log.isEmpty && isBehind && localDroppedEnd < leaderDroppedEnd) return false\n',
        replace: '',
      },
    ],
  },
  {
    id: 'smaller-isr-by-old-minimum',
    trap: 23,
    foundBy: 'scenario minimum-raised-unheard',
    title: 'A leader commits with a smaller ISR by a min.insync.replicas that was raised since',
    edits: [
      {
        file: LEADER,
        find: "if (response?.error === 'NONE' && this.isr.confirmed.some((id) => !response.isr.includes(id))) return\n",
        replace: '',
      },
    ],
  },
  {
    id: 'records-of-nobody',
    trap: 0,
    foundBy: 'scenario topic-made-again-after-power-cut',
    title: 'Records that lost their topic id in a power cut are adopted by the current topic of that name',
    edits: [
      {
        file: 'packages/broker/src/supervisor/stray-directories.ts',
        find: ' && !isUnclaimed) {',
        replace: ') {',
      },
      {
        file: 'packages/partition/src/replica/replica-driver.ts',
        find: "if (flushPolicy !== 'os' || (this.#hasRequestedFlush && !this.log.hasUnflushedSegments)) return\n",
        replace: 'return\n',
      },
    ],
  },
  {
    id: 'deletion-forgotten-by-snapshot',
    trap: 0,
    foundBy: 'scenario deleted-while-down-snapshot',
    title: 'A broker that catches up from a snapshot keeps the records of a deleted topic',
    edits: [
      {
        file: 'packages/metadata/src/image/image-records.ts',
        find: '  for (const topicId of image.deletedTopicIds) yield deletedTopicRecord(topicId)\n',
        replace: '',
      },
    ],
  },
  {
    id: 'stray-outlives-its-topic',
    trap: 0,
    foundBy: 'scenario moved-while-down',
    title: 'A stray directory stays after its topic is deleted',
    edits: [
      {
        file: 'packages/broker/src/supervisor/stray-directories.ts',
        find: 'topicId === null || this.#maybeDelete(path, topicId, image)',
        replace: 'topicId === null',
      },
    ],
  },
  {
    id: 'absence-taken-for-deletion',
    trap: 0,
    foundBy: 'scenario directory-of-unknown-topic',
    title: 'A broker deletes a directory only because the metadata lacks its topic',
    edits: [
      {
        file: 'packages/broker/src/supervisor/stray-directories.ts',
        find: '!isTopicDeleted(image, topicId)',
        replace: 'image.topics.byId(topicId) !== undefined',
      },
    ],
  },
  {
    id: 'deleted-active-segment-stays',
    trap: 34,
    foundBy: 'scenario runbook-beside-controller',
    title: 'An active segment whose records are all deleted keeps its space',
    edits: [
      {
        file: 'packages/storage/src/log/log-start.ts',
        find: 'segments.active.endOffset <= this.#offset',
        replace: 'segments.active.endOffset < this.#offset',
      },
    ],
  },
  {
    id: 'full-follower-waits-for-retention',
    trap: 34,
    foundBy: 'scenario runbook-follower',
    title: 'A full follower frees nothing until the next retention check of its leader',
    edits: [
      {
        file: 'packages/broker/src/supervisor/housekeeping.ts',
        find: ' || this.#fullBrokers.length > 0',
        replace: '',
      },
    ],
  },
  {
    id: 'lost-topic-id-forgets-records',
    trap: 32,
    foundBy: 'scenario file-empty',
    title: 'A folder that loses a durable partition.metadata is treated as the remains of a power cut',
    edits: [
      {
        file: 'packages/storage/src/directory/log-directory.ts',
        find: 'const topicId = this.#topicIds.get(partition)\n    if (topicId === null) return null',
        replace: 'const topicId = this.#topicIds.get(partition)\n    if (partition !== null) return null',
      },
    ],
  },
  {
    id: 'empty-disk-leads',
    trap: 22,
    foundBy: 'scenario last-in-sync-replaced',
    title:
      'The last in-sync replica is elected although its disk was replaced, and another replica has records',
    edits: [
      {
        file: 'packages/controller/src/replica-directories.ts',
        find: 'return partition.leader === NO_NODE && !isInRecordedDirectory(partition, id, rules)',
        replace: 'return false',
      },
    ],
  },
  {
    id: 'shard-forgets-proposal',
    trap: 25,
    foundBy: 'core scenario expansion-of-a-dead-shard',
    title: 'A restarted shard does not wait for the replicas that its predecessor proposed for the ISR',
    edits: [
      {
        file: LEADER,
        find: 'new InSyncReplicas(partition, isResumed ? partition.replicas : [])',
        replace: 'new InSyncReplicas(partition)',
      },
    ],
  },
  {
    id: 'deleted-records-come-back',
    trap: 36,
    foundBy: 'scenario deleted-records-stay-deleted',
    title: 'DeleteRecords is answered before the other replicas in sync have followed',
    edits: [
      {
        file: LEADER,
        find: 'if (logStartOffset < start && this.isr.isInMaximalIsr(id)) start = logStartOffset',
        replace: 'void [id, logStartOffset]',
      },
    ],
  },
  {
    id: 'begins-within-batch',
    trap: 0,
    foundBy: 'scenario new-replica-after-deletion',
    title: 'A replica that begins anew where the log starts within a batch takes that batch for an overlap',
    edits: [
      {
        file: 'packages/replication/src/roles/follower.ts',
        find: 'return isAcross && (logStartOffset === logEndOffset',
        replace: 'return isAcross && (logStartOffset > logEndOffset',
      },
    ],
  },
  {
    id: 'parts-where-deleted',
    trap: 0,
    foundBy: 'scenario parted-where-deleted',
    title: 'A former leader refuses a batch across its end, although all that it has was deleted',
    edits: [
      {
        file: 'packages/replication/src/roles/follower.ts',
        find: ' || isDeleted)',
        replace: ')',
      },
      {
        file: 'packages/replication/src/roles/follower.ts',
        find: 'isUnverified && !this.#isKnownToMatch',
        replace: 'false',
      },
    ],
  },
  {
    id: 'deleted-topic-has-high-watermark',
    trap: 0,
    foundBy: 'scenario topic-made-again',
    title: 'A topic that is made again begins with the high watermark of the deleted one of its name',
    edits: [
      {
        file: 'packages/broker/src/shard/log-opener.ts',
        find: 'this.#recoveryCheckpoints.delete(partitionName(identity))\n',
        replace: '',
      },
    ],
  },
  {
    id: 'rolls-while-cut',
    trap: 35,
    foundBy: 'scenario rolled-while-cut',
    title: 'A log starts a segment under the name of one that was cut, and is about to be unlinked',
    edits: [
      {
        file: 'packages/storage/src/log/log.ts',
        find: 'if (!this.#isHealthy || this.#flusher.isPaused || active.sizeBytes === 0) return false',
        replace: 'if (!this.#isHealthy || active.sizeBytes === 0) return false',
      },
    ],
  },
  {
    id: 'producers-need-a-snapshot',
    trap: 45,
    foundBy: 'scenario no-space-for-producers',
    title: 'A log that was closed cleanly, and had no space for a snapshot, has forgotten its producers',
    edits: [
      {
        file: 'packages/storage/src/producer/producer-recovery.ts',
        find: '    segments,\n    snapshots: usable',
        replace: 'segments: input.cleanShutdown && found.length === 0 ? [] : segments,\n snapshots: usable',
      },
    ],
  },
  {
    id: 'followers-keep-segments',
    trap: 0,
    foundBy: 'seed 7',
    title: 'Followers never unlink the segments that their leader dropped',
    edits: [
      {
        file: 'packages/partition/src/partition.ts',
        find: 'this.log.applyRetention(nowWallMs, endOffset, rule)',
        replace: 'if (this.isLed) this.log.applyRetention(nowWallMs, endOffset, rule)',
      },
    ],
  },
  {
    id: 'expires-early',
    trap: 0,
    foundBy: 'seed 3',
    title: 'Records expire in half of `retention.ms`',
    edits: [
      {
        file: 'packages/storage/src/log/retention.ts',
        find: 'nowWallMs - timestampMs > config.retentionMs',
        replace: 'nowWallMs - timestampMs > config.retentionMs / 2',
      },
    ],
  },
  {
    id: 'log-start-told-early',
    trap: 36,
    foundBy: 'core scenario log-start-follows',
    title: 'A follower reports a log start that is not on disk yet, and DeleteRecords is answered',
    edits: [
      {
        file: 'packages/replication/src/roles/follower.ts',
        find: 'if (!log.isStartFlushed && (replica.flushesBeforeAck || this.#mayHaveDiverged)) return\n',
        replace: '',
      },
    ],
  },
  {
    id: 'unopened-replica-leads',
    trap: 34,
    foundBy: 'scenario unopened-log',
    title:
      'A replica that could not open its log on a full disk stays leader, although others have everything',
    edits: [
      {
        file: 'packages/broker/src/shard/unopened-replica.ts',
        find: 'if (leader === nodeId && hasSuccessor)',
        replace: 'if (leader !== leader && hasSuccessor)',
      },
    ],
  },
  {
    id: 'full-broker-leads',
    trap: 34,
    foundBy: 'scenario full-broker',
    title: 'A leader with a full disk goes on leading replicas that have room',
    edits: [
      {
        file: 'packages/replication/src/roles/leader.ts',
        find: 'if (!hasSuccessor) return',
        replace: 'if (hasSuccessor || !hasSuccessor) return',
      },
    ],
  },
  {
    id: 'full-follower-awaited',
    trap: 34,
    foundBy: 'scenario full-broker',
    title: 'Writes wait for a follower with a full disk until its lag time is over',
    edits: [
      {
        file: 'packages/replication/src/follower-progress.ts',
        find: 'return !this.isDiskFull && nowMs',
        replace: 'return nowMs',
      },
    ],
  },
  {
    id: 'reserve-unused',
    trap: 34,
    foundBy: 'scenario start-on-full-disk',
    title: 'A node with a full disk can’t start, so nothing can be deleted',
    edits: [
      {
        file: 'packages/storage/src/space/reserve-file.ts',
        find: 'if (size <= keptBytes) return false',
        replace: 'if (size >= 0) return false',
      },
    ],
  },
  {
    id: 'folder-stays-when-full',
    trap: 34,
    foundBy: 'scenario deleted-on-full-disk',
    title: 'A topic that is deleted while the disk is full keeps its space and its name',
    edits: [
      {
        file: 'packages/broker/src/shard/directory-removals.ts',
        find: 'if (!isOutOfSpace(error as DiskError)) return true',
        replace: 'return true',
      },
    ],
  },
]
