/** Bugs of tiering, backups and restores. The runs of `--tiering` and the scenarios `bucket-*` find them. */
import { mergeMutants } from './merge-mutants.ts'
import type { Mutant } from './mutant.ts'

const CONTROLLER = 'packages/controller/src/alter-remote-state.ts'
const FETCH = 'packages/broker/src/fetch/fetch-read.ts'
const OWN_RECORDS = 'packages/replication/src/log-match.ts'
const FOLLOWER = 'packages/replication/src/roles/follower.ts'
const LOCAL_RETENTION = 'packages/tiering/src/replica/local-retention.ts'
const RECOVERY = 'packages/tiering/src/core/recovery-machine.ts'
const REMOTE_LOG = 'packages/partition/src/remote-log.ts'
const ROUND = 'packages/backup/src/take/backup-round.ts'
const RETENTION = 'packages/backup/src/core/backup-retention.ts'
const SWEEP = 'packages/backup/src/collect/sweep.ts'
const SWEEP_STEPS = 'packages/backup/src/collect/sweep-steps.ts'
const SWEEP_PLAN = 'packages/backup/src/core/sweep-plan.ts'
const UPLOADER = 'packages/tiering/src/core/upload-machine.ts'

export const tieringMutants: readonly Mutant[] = [
  ...mergeMutants,
  {
    id: 'dropped-before-head',
    trap: 0,
    foundBy: 'scenario bucket-outage',
    title: 'Local segments go after the PUT, before the head names their records',
    edits: [
      {
        file: UPLOADER,
        find: 'const isReplaceable =',
        replace: 'this.#partition.putEndOffset = draft.endOffset\n    const isReplaceable =',
      },
      {
        file: LOCAL_RETENTION,
        find: 'Math.min(endOffset, highWatermark)',
        replace: 'Math.min(this.#partition.putEndOffset ?? endOffset, highWatermark)',
      },
    ],
  },
  {
    id: 'dropped-without-look',
    trap: 0,
    foundBy: 'scenario bucket-last-copy',
    title: 'Local segments go although the bucket has lost their objects',
    edits: [{ file: LOCAL_RETENTION, find: 'if (lost === null) {', replace: '{' }],
  },
  {
    id: 'dropped-unread',
    trap: 0,
    foundBy: 'scenario bucket-changed-records',
    title: 'Local segments go although the bucket has changed their bytes',
    edits: [{ file: LOCAL_RETENTION, find: 'if (!config.readsBack) return null', replace: 'return null' }],
  },
  {
    id: 'leader-trusted-for-all',
    trap: 0,
    foundBy: 'scenario bucket-changed-for-follower',
    title: 'A follower counts on its leader to read back records that the leader never had',
    edits: [{ file: LOCAL_RETENTION, find: 'Math.min(endOffset, verifiedByLeader.from)', replace: '0' }],
  },
  {
    id: 'dropped-during-draft',
    trap: 0,
    foundBy: 'scenario bucket-changed-draft',
    title: 'Records leave the disk while unchecked objects replace the checked ones',
    edits: [
      {
        file: LOCAL_RETENTION,
        find: 'uploader?.isReplacing(head) ?? !replica',
        replace: 'uploader === null && !replica',
      },
    ],
  },
  {
    id: 'moved-unread',
    trap: 0,
    foundBy: 'scenario bucket-changed-before-move',
    title: 'A move takes the last copies away without reading their objects',
    edits: [{ file: RECOVERY, find: '!isAnyKept', replace: 'false' }],
  },
  {
    id: 'leader-drops-own',
    trap: 0,
    foundBy: 'scenario bucket-unclean-leader',
    title: 'A leader that begins at the head drops its records without a look',
    edits: [
      {
        file: RECOVERY,
        find: 'head.isTiered && !recovery.isSalvaging',
        replace: 'this.#need.isFollowing && !recovery.isSalvaging',
      },
    ],
  },
  {
    id: 'unclean-high-watermark-trusted',
    trap: 0,
    foundBy: 'scenario replaced-below-start',
    title: 'After an unclean election, a follower takes its committed records for those of its leader',
    edits: [
      {
        file: OWN_RECORDS,
        find: 'isEmpty && partition',
        replace: 'log.highWatermark >= log.logEndOffset || partition',
      },
    ],
  },
  {
    id: 'unclean-follower-not-asked',
    trap: 0,
    foundBy: 'scenario bucket-replaced-below-start',
    title: 'An unclean leader takes a tiered follower into the ISR without an answer',
    edits: [{ file: FOLLOWER, find: 'if (this.#needsResponseToJoinIsr) return NO_OFFSET', replace: '' }],
  },
  {
    id: 'empty-log-trusted',
    trap: 0,
    foundBy: 'scenario empty-above-start',
    title: 'After an unclean election, a follower trusts its log because that is empty',
    edits: [
      {
        file: OWN_RECORDS,
        find: 'log.logEndOffset === 0',
        replace: 'log.logEndOffset === log.logStartOffset',
      },
    ],
  },
  {
    id: 'added-replica-trusted',
    trap: 0,
    foundBy: 'scenario empty-added-again',
    title: 'A replica that is added again trusts the folder from its earlier assignment',
    edits: [{ file: OWN_RECORDS, find: 'addingReplicas?.includes(id) !== true', replace: 'true' }],
  },
  {
    id: 'empty-follower-not-asked',
    trap: 0,
    foundBy: 'scenario empty-above-start',
    title: 'An unclean leader takes an empty follower into the ISR without an answer',
    edits: [{ file: FOLLOWER, find: 'this.#needsResponseToJoinIsr ? NO_OFFSET : ', replace: '' }],
  },
  {
    id: 'local-start-followed',
    trap: 0,
    foundBy: 'scenario bucket-new-leader',
    title: 'Followers drop their records for a leader that began at the head',
    edits: [
      {
        file: FOLLOWER,
        find: 'this.#isLeaderTiered = isTiered',
        replace: 'this.#isLeaderTiered = false',
      },
    ],
  },
  {
    id: 'skipped-without-look',
    trap: 0,
    foundBy: 'scenario bucket-move-tail-1',
    title: 'A new replica skips records although the bucket has lost their objects',
    edits: [
      { file: RECOVERY, find: 'if (lost === null) return this.#download', replace: 'return this.#download' },
    ],
  },
  {
    id: 'deleted-record-not-compared',
    trap: 0,
    foundBy: 'scenario marker-below-start',
    title: 'A leader vouches for any log that ends at its start',
    edits: [
      {
        file: 'packages/replication/src/roles/leader.ts',
        find: 'epochBeforeStart === fetch.lastFetchedEpoch',
        replace: 'true',
      },
    ],
  },
  {
    id: 'uncompared-records-kept',
    trap: 0,
    foundBy: 'scenario bucket-marker-below-start',
    title: 'A follower keeps the producers of records that its leader can no longer compare',
    edits: [
      {
        file: 'packages/tiering/src/core/recovery-need.ts',
        find: 'endOffset === log.logEndOffset && leaderEpoch === epochAt(log, endOffset - 1)',
        replace: 'endOffset === log.logEndOffset',
      },
    ],
  },
  {
    id: 'head-before-put',
    trap: 0,
    foundBy: 'scenario bucket-outage',
    title: "The head is set before its object's PUT is answered",
    edits: [
      {
        file: 'packages/tiering/src/remote-log-draft.ts',
        find: 'await catalog.store.put(key, [...chunks, index, sealedProducers])',
        replace:
          'catalog.store.put(key, [Buffer.concat([...chunks, index, sealedProducers])]).catch(() => {})',
      },
    ],
  },
  {
    id: 'upload-to-log-end',
    trap: 0,
    foundBy: 'tiering seed 1',
    title: 'Records are uploaded before they are committed, or their transaction is decided',
    edits: [
      {
        file: UPLOADER,
        find: 'Math.min(this.#partition.lastStableOffset,',
        replace: 'Math.min(this.#partition.log.logEndOffset,',
      },
    ],
  },
  {
    id: 'head-number-ignored',
    trap: 0,
    foundBy: 'scenario bucket-late-head',
    title: 'The controller takes a head with any number',
    edits: [
      {
        file: CONTROLLER,
        find: 'asked.number === present.number + 1',
        replace: 'asked.number !== present.number',
      },
    ],
  },
  {
    id: 'head-epoch-ignored',
    trap: 0,
    foundBy: 'scenario bucket-unclean-election',
    title: 'The controller takes a head from a deposed leader',
    edits: [{ file: CONTROLLER, find: 'leaderEpoch !== partition.leaderEpoch', replace: 'false' }],
  },
  {
    id: 'sweep-by-newest',
    trap: 0,
    foundBy: 'scenario bucket-hourly-backup',
    title: 'Objects are deleted by the newest checkpoint, although an earlier backup must still stay',
    edits: [
      { file: SWEEP_PLAN, find: 'writtenAtMs + policy.deleteDelayMs < nowMs', replace: 'true' },
      { file: RETENTION, find: ' + policy.deleteDelayMs', replace: '' },
    ],
  },
  {
    id: 'sweep-above-head',
    trap: 0,
    foundBy: 'scenario bucket-hourly-backup',
    title: "Objects are deleted whose number is above that of the checkpoint's head",
    edits: [
      { file: SWEEP_STEPS, find: 'parseLogKey(key)!.number <= numberMax(partitionId)', replace: 'true' },
    ],
  },
  {
    id: 'sweep-lists-pins-at-once',
    trap: 0,
    foundBy: 'scenario bucket-late-pin',
    title: 'Objects are deleted before the listings can show a new pin',
    edits: [{ file: SWEEP, find: 'await this.#options.awaitListings()', replace: '' }],
  },
  {
    id: 'sweep-lists-pins-once',
    trap: 0,
    foundBy: 'scenario bucket-late-pin',
    title: 'The pins are not listed again after the backups were deleted',
    edits: [{ file: SWEEP, find: 'const pins = listing.pins', replace: 'const pins = before.pins' }],
  },
  {
    id: 'pinned-backup-expires',
    trap: 0,
    foundBy: 'scenario bucket-late-pin',
    title: 'A pinned backup expires',
    edits: [{ file: SWEEP_PLAN, find: ' && !pinned.has(name.id)', replace: '' }],
  },
  {
    id: 'hourly-backup-expires',
    trap: 0,
    foundBy: 'scenario bucket-hourly-backup',
    title: 'The first backup of an hour expires like the others',
    edits: [{ file: RETENTION, find: 'keptMs === 0', replace: 'true' }],
  },
  {
    id: 'sweep-marks-from-base',
    trap: 0,
    foundBy: 'scenario bucket-hourly-backup',
    title: 'An hourly backup stays, but the objects that only it needs are deleted',
    edits: [
      {
        file: SWEEP,
        find: 'keptIn(current.storeId)',
        replace: 'keptIn(current.storeId).filter(({ number }) => number >= plan.base.number)',
      },
    ],
  },
  {
    id: 'key-reused',
    trap: 0,
    foundBy: 'tiering seed 1',
    title: 'A second try of an upload writes other bytes under the same key',
    edits: [
      {
        file: 'packages/tiering/src/keys.ts',
        find: "Buffer.from(entropy.bytes(RANDOM_BYTES)).toString('hex')",
        replace: "'00'",
      },
    ],
  },
  {
    id: 'folders-listed-late',
    trap: 0,
    foundBy: 'scenario bucket-topic-after-cut',
    title: "The topics' folders are listed after the cut, so a new topic looks deleted",
    edits: [
      {
        file: ROUND,
        find: 'topicPrefixes.filter(',
        replace: '(await store.folders(topicsPrefix(storeId))).filter(',
      },
      {
        file: 'packages/backup/src/core/sweep-plan.ts',
        find: 'goneTopics.filter((topicId) => !hasTopic(topicId))',
        replace: 'goneTopics',
      },
    ],
  },
  {
    id: 'aborts-with-marker-only',
    trap: 0,
    foundBy: 'scenario bucket-late-abort',
    title: 'An object lists only the aborted transactions whose marker it holds',
    edits: [
      {
        file: 'packages/tiering/src/replica/log-source.ts',
        find: '.abortedTransactions(from, endOffset)',
        replace: '.abortedTransactions(from, endOffset).filter((abort) => abort.lastOffset < endOffset)',
      },
    ],
  },
  {
    id: 'block-not-checked',
    trap: 0,
    foundBy: 'scenario bucket-bad-objects',
    title: 'A download is served without a look at its checksum',
    edits: [
      {
        file: 'packages/tiering/src/catalog.ts',
        find: 'crc32c(bytes, 0, bytes.length) !== crc',
        replace: 'false',
      },
    ],
  },
  {
    id: 'missing-object-skipped',
    trap: 0,
    foundBy: 'scenario bucket-bad-objects',
    title: 'A fetch from a lost object is out of range, so the consumer skips its records',
    edits: [
      {
        file: FETCH,
        find: "case 'failed':\n        return this.#errorResponse(request, ErrorCode.KAFKA_STORAGE_ERROR)",
        replace: "case 'failed':\n        return this.#errorResponse(request, ErrorCode.OFFSET_OUT_OF_RANGE)",
      },
    ],
  },
  {
    id: 'seeded-without-producers',
    trap: 0,
    foundBy: 'scenario bucket-seeded-replica',
    title: 'A new replica begins at the head without its producers',
    edits: [
      {
        file: 'packages/tiering/src/log-download.ts',
        find: 'ProducerTracker.parse(producers)',
        replace: 'undefined',
      },
    ],
  },
  {
    id: 'seeded-producers-not-stored',
    trap: 0,
    foundBy: 'scenario bucket-seeded-replica',
    title: "A new replica keeps the head's producers only in memory",
    edits: [
      {
        file: 'packages/storage/src/producer/log-producers.ts',
        find: 'tracker.transactions)\n    this.#writeSnapshot(offset)',
        replace: 'tracker.transactions)',
      },
    ],
  },
  {
    id: 'one-bad-download-drops-producers',
    trap: 0,
    foundBy: 'scenario bucket-flipped-download',
    title: "One damaged download makes a new leader upload without the head's producers",
    edits: [
      { file: UPLOADER, find: 'CORRUPTION_RETRY_MS = 20_000', replace: 'CORRUPTION_RETRY_MS = -Infinity' },
    ],
  },
  {
    id: 'deletion-before-head',
    trap: 0,
    foundBy: 'scenario bucket-outage',
    title: 'DeleteRecords is answered before the head has the new start',
    edits: [
      {
        file: REMOTE_LOG,
        find: 'uploader.changes.advanceStartOffset(before)',
        replace: 'settle(ErrorCode.NONE)\n      uploader.changes.advanceStartOffset(before)',
      },
    ],
  },
  {
    id: 'uploaded-bytes-count-twice',
    trap: 0,
    foundBy: 'scenario bucket-bounded-size',
    title: 'retention.bytes counts a record on disk and again in the bucket',
    edits: [{ file: REMOTE_LOG, find: 'log.bytesFrom(head.endOffset)', replace: 'log.sizeBytes' }],
  },
  {
    id: 'fetch-waits-for-bucket',
    trap: 0,
    foundBy: 'scenario bucket-outage',
    title: 'A fetch that has local records waits for its remote partition',
    edits: [
      { file: FETCH, find: "case 'pending':", replace: "case 'pending':\n        this.bytes = -(2 ** 20)" },
      {
        file: 'packages/broker/src/fetch/delayed-fetch.ts',
        find: 'const { bytes } = plan',
        replace: 'const bytes = this.#reads.reduce((sum, { read }) => sum + read.bytes, 0)',
      },
    ],
  },
  {
    id: 'upload-below-start',
    trap: 0,
    foundBy: 'scenario bucket-outage',
    title: "A start that passes the head's end leaves that end, so the uploader waits for deleted records",
    edits: [
      {
        file: 'packages/protocol/src/metadata-record/remote-log-record.ts',
        find: 'endOffset: startOffset, bytes: 0',
        replace: 'bytes: 0',
      },
      {
        file: 'packages/tiering/src/replica/upload-plan.ts',
        find: 'endOffset: head.startOffset, bytes: 0',
        replace: 'endOffset: head.endOffset, bytes: 0',
      },
    ],
  },
  {
    id: 'backup-of-newest-heads',
    trap: 0,
    foundBy: 'tiering seed 4',
    title: 'A backup has the newest heads instead of those at its cut',
    edits: [{ file: UPLOADER, find: 'this.backupPoints.nextEndOffset ?? Infinity', replace: 'Infinity' }],
  },
  {
    id: 'store-id-kept',
    trap: 0,
    foundBy: 'tiering seed 1',
    title: "A restored cluster keeps the old cluster's store",
    edits: [
      {
        file: 'packages/backup/src/restore/restore-commit.ts',
        find: 'const storeId = randomUuid(context.env.entropy)',
        replace: 'const { storeId } = backup.name',
      },
    ],
  },
  {
    id: 'restored-transactions-open',
    trap: 0,
    foundBy: 'scenario bucket-commit-at-cut',
    title: 'A restore does not abort the transactions that were open at the cut',
    edits: [
      {
        file: 'packages/tiering/src/core/backup-point.ts',
        find: "head.manifestKey === '' ? [] : this.#openTxnProducers",
        replace: '[]',
      },
    ],
  },
  {
    id: 'markers-not-held',
    trap: 0,
    foundBy: 'scenario bucket-commit-at-cut',
    title: 'Markers are written during a cut',
    edits: [
      {
        file: 'packages/broker/src/transactions/marker-hold.ts',
        find: 'if (this.#hold === null) this.#sender.send(...job)',
        replace: 'if (true) this.#sender.send(...job)',
      },
    ],
  },
  {
    id: 'offsets-cut-last',
    trap: 0,
    foundBy: 'scenario bucket-group-at-cut',
    title: "Groups' offsets are cut after their topics",
    edits: [
      {
        file: 'packages/backup/src/take/backup-cut.ts',
        find: 'CutStep.offsets, CutStep.topics, CutStep.schemas,',
        replace: 'CutStep.topics, CutStep.schemas, CutStep.offsets,',
      },
    ],
  },
  {
    id: 'tombstone-dropped-before-upload',
    trap: 0,
    foundBy: 'scenario bucket-late-tombstone',
    title: 'Compaction drops a tombstone that the bucket lacks',
    edits: [
      {
        file: 'packages/broker/src/shard/log-cleaner.ts',
        find: 'partition.remote?.backedUpEndOffset ?? Infinity',
        replace: 'Infinity',
      },
      {
        file: 'packages/tiering/src/core/reupload.ts',
        find: 'log.compaction.droppedTombstonesEnd > Math.max(endOffset, droppedEnd)',
        replace: 'false',
      },
    ],
  },
  {
    id: 'replaced-filling-goes-on',
    trap: 0,
    foundBy: 'scenario bucket-hangs-for-shortcut',
    title: 'A filling that was given up changes the log when the bucket answers late',
    edits: [
      {
        file: 'packages/tiering/src/replica/remote-log-recovery.ts',
        find: 'if (!this.#machine.isRunning(generation)) throw',
        replace: 'if (false) throw',
      },
      {
        file: RECOVERY,
        find: "this.#emit({ kind: 'end-attempt', generation: event.generation })",
        replace:
          "this.#emit({ kind: event.kind === 'verified' ? 'download' : 'end-attempt', generation: event.generation, head: this.#need.targetHead })",
      },
    ],
  },
  {
    id: 'emptied-log-waits-for-bucket',
    trap: 0,
    foundBy: 'scenario bucket-hangs-for-leaders',
    title: 'A log without objects waits behind fillings that hang',
    edits: [{ file: RECOVERY, find: "isSalvaging || manifestKey === ''", replace: 'isSalvaging' }],
  },
  {
    id: 'bucket-epochs-ignored',
    trap: 0,
    foundBy: 'scenario bucket-loss-at-local-start',
    title: 'A fetch checks its epoch only against the records on disk',
    edits: [
      { file: FETCH, find: 'partition.remote?.epochs?.endOffsetFor(lastFetchedEpoch)', replace: 'null' },
    ],
  },
  {
    id: 'compaction-during-cut',
    trap: 0,
    foundBy: 'scenario bucket-compaction-at-cut',
    title: 'Compaction goes on while a cut waits for its upload',
    edits: [{ file: UPLOADER, find: 'this.backupPoints.nextEndOffset !== null || ', replace: '' }],
  },
]
