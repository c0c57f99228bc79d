/** Bugs in the code that carries out the quorum's effects: durability, snapshots, images, and the storage below. */
import type { Mutant } from './mutant.ts'

const METADATA_LOG = 'packages/metadata-log/src'
const STORAGE = 'packages/storage/src'

export const driverMutants: readonly Mutant[] = [
  {
    id: 'flush-put-off',
    trap: 0,
    foundBy: 'scenario flushed-within-interval',
    title: 'With flush.policy=interval each record puts off the flush of those before it',
    edits: [
      {
        file: 'packages/partition/src/replica/replica-flusher.ts',
        find: 'if (this.#deadline !== null && this.#delayMs <= delayMs) return\n',
        replace: '\n',
      },
    ],
  },
  {
    id: 'messages-overtake-votes',
    trap: 1,
    foundBy: 'scenario slow-voter',
    title: 'Messages are sent before the vote that they depend on is durable (barrier: epoch and vote)',
    edits: [
      {
        file: `${METADATA_LOG}/effect-runner.ts`,
        find: 'if (op === null || !this.#pendingPersistOps.has(op)) return run()',
        replace: 'return run()',
      },
    ],
  },
  {
    id: 'flush-told-early',
    trap: 3,
    foundBy: 'seed 1',
    title: 'A flush is reported when it begins (barrier: log synced → fetch offset, own count)',
    edits: [
      {
        file: `${METADATA_LOG}/log/log-store.ts`,
        find: 'this.#flushDue = true\n    queueMicrotask(() => {',
        replace:
          'this.#flushDue = true\n    queueMicrotask(() => {\n      this.#options.onFlushed(this.#generation, this.log.logEndOffset)',
      },
    ],
  },
  {
    id: 'snapshot-not-synced',
    trap: 9,
    foundBy: 'seed 3',
    title: 'A snapshot takes the place of the log before its bytes are on disk (barrier: snapshot file)',
    edits: [
      {
        file: `${METADATA_LOG}/snapshot/snapshot-writer.ts`,
        find: 'disk.sync(this.#file!, (error) => {',
        replace:
          ';((done: (error: DiskError | null) => void) => queueMicrotask(() => done(null)))((error) => {',
      },
    ],
  },
  {
    id: 'snapshot-name-not-synced',
    trap: 9,
    foundBy: 'scenario power-cut-after-snapshot',
    title: 'A snapshot takes the place of the log before its name is on disk (barrier: snapshot directory)',
    edits: [
      {
        file: `${METADATA_LOG}/snapshot/snapshot-writer.ts`,
        find: 'syncDirectory(disk, directory, known, (nameError) => {',
        replace:
          ';((done: (error: DiskError | null) => void) => queueMicrotask(() => done(null)))((nameError) => {',
      },
    ],
  },
  {
    id: 'snapshot-claims-less',
    trap: 10,
    foundBy: 'seed 2',
    title: 'A snapshot says that it ends one record before it does',
    edits: [
      {
        file: `${METADATA_LOG}/snapshot/snapshot-writer.ts`,
        find: 'endOffset: (lastOffset + 1) as Offset, epoch }',
        replace: 'endOffset: Math.max(1, lastOffset) as Offset, epoch }',
      },
    ],
  },
  {
    id: 'image-misses-records',
    trap: 12,
    foundBy: 'seed 1',
    title: 'Followers apply the first records of a batch only',
    edits: [
      {
        file: `${METADATA_LOG}/commit/commit-applier.ts`,
        find: 'delta.replayAll(batch.records)',
        replace: 'delta.replayAll(batch.records.slice(0, 2))',
      },
    ],
  },
  {
    id: 'names-not-synced',
    trap: 30,
    foundBy: 'seed 2',
    title: 'The directory entry of a new segment is not synced (barrier: directory entry)',
    edits: [
      {
        file: `${STORAGE}/flush/flusher.ts`,
        find: 'for (const path of this.#dirtyDirectories) {',
        replace: 'for (const path of []) {',
      },
    ],
  },
  {
    id: 'epochs-saved-before-names',
    trap: 30,
    foundBy: 'scenario power-cut-in-first-flush',
    title: "The leader epoch checkpoint may be durable before the first segment's name",
    edits: [
      {
        file: `${STORAGE}/flush/flusher.ts`,
        find: 'checkAbandoned, logDirSync)',
        replace: 'checkAbandoned)',
      },
    ],
  },
  {
    id: 'rename-not-synced',
    trap: 30,
    foundBy: 'seed 1',
    title: 'The rename of a replaced file is not synced',
    edits: [
      {
        file: `${STORAGE}/flush/replace-file.ts`,
        find: 'syncDirectory(disk, directory, syncFailuresBefore, done, checkAbandoned)',
        replace: 'queueMicrotask(() => done(null))',
      },
    ],
  },
  {
    id: 'vote-file-not-synced',
    trap: 1,
    foundBy: 'seed 1',
    title: 'The bytes of a replaced file are not synced before its rename',
    edits: [
      {
        file: `${STORAGE}/flush/replace-file.ts`,
        find: 'disk.sync(file, (syncError) => {',
        replace: ';((done: (error: null) => void) => queueMicrotask(() => done(null)))((syncError) => {',
      },
    ],
  },
  {
    id: 'torn-tail-kept',
    trap: 31,
    foundBy: 'scenario power-cut-in-append',
    title: 'A tail is kept after a crash whatever its checksum says',
    edits: [
      {
        file: `${STORAGE}/recovery/survey.ts`,
        find: 'cleanShutdown ? Infinity : recoveryPoint - 1',
        replace: 'Infinity',
      },
    ],
  },
  {
    id: 'killed-log-at-rest',
    trap: 30,
    foundBy: 'scenario power-cut-after-kill',
    title: 'The files that a killed process left count as durable',
    edits: [
      {
        file: `${STORAGE}/log/log.ts`,
        find: 'newMetadataPath === null && isUnchangedSinceClose(cleanShutdown, recovery)',
        replace: 'newMetadataPath === null',
      },
    ],
  },
  {
    id: 'written-log-closed-at-rest',
    trap: 30,
    foundBy: 'scenario power-cut-after-stop',
    title: 'A log that was at rest at its start is closed without a flush, although it was written to',
    edits: [{ file: `${STORAGE}/log/log.ts`, find: '|| !this.#flusher.isUnused ||', replace: '||' }],
  },
  {
    id: 'topic-id-unchecked',
    trap: 32,
    foundBy: 'scenario damaged-topic-id',
    title: 'The topic id of a folder is believed, whatever its checksum says',
    edits: [
      {
        file: `${STORAGE}/files/partition-metadata.ts`,
        find: 'checksum === textChecksum(content!)',
        replace: 'checksum !== content',
      },
    ],
  },
  {
    id: 'damage-read-as-end',
    trap: 32,
    foundBy: 'scenario damaged-voter',
    title: 'Damage below the recovery point is read as the end of the log',
    edits: [
      { file: `${METADATA_LOG}/log/recovered-log.ts`, find: '  return ends\n', replace: '  return []\n' },
      {
        file: `${STORAGE}/recovery/survey.ts`,
        find: 'return this.#input.cleanShutdown || offset < this.#input.recoveryPoint\n',
        replace: 'return offset < 0\n',
      },
      {
        file: `${STORAGE}/recovery/survey.ts`,
        find: 'cleanShutdown ? Infinity : recoveryPoint - 1',
        replace: '0',
      },
      {
        file: `${STORAGE}/recovery/survey.ts`,
        find: 'Math.max(end, logStartOffset) >= recoveryPoint',
        replace: 'true',
      },
    ],
  },
  {
    id: 'sync-error-ignored',
    trap: 33,
    foundBy: 'scenario power-cut-after-failed-sync',
    title: 'A failed sync counts as done',
    edits: [
      {
        file: `${STORAGE}/flush/flusher.ts`,
        find: 'failure ??= error\n      outstanding--',
        replace: 'failure ??= null\n      outstanding--',
      },
    ],
  },
  {
    id: 'failed-sync-forgotten',
    trap: 33,
    foundBy: 'scenario power-cut-after-failed-sync',
    title: 'The next process treats the data of a failed sync as durable',
    edits: [
      {
        file: `${STORAGE}/recovery/apply.ts`,
        find: 'rewriteLogDirectory(this.#disk, directory, recoveryPoint)\n    removeSyncFailedMarker(this.#disk, directory)\n    this.wasInDoubt = true',
        replace: 'removeSyncFailedMarker(this.#disk, directory)',
      },
      {
        file: `${STORAGE}/recovery/recovered-epochs.ts`,
        find: ' && this.hasChecksum && entries.every(isFlushed)',
        replace: '',
      },
    ],
  },
  {
    id: 'appends-after-failure',
    trap: 29,
    foundBy: 'scenario leader-disk-fails',
    title: 'A log takes appends after its disk has failed',
    edits: [
      {
        file: `${STORAGE}/log/log.ts`,
        find: '#onFailure(error: DiskError): void {\n    this.#failure = error\n',
        replace: '#onFailure(error: DiskError): void {\n',
      },
    ],
  },
  {
    id: 'same-offset-twice',
    trap: 29,
    foundBy: 'scenario full-disk',
    title:
      'A batch stays in the log although its index write failed, and the next batch gets the same offset',
    edits: [
      {
        file: `${STORAGE}/log/staged-batches.ts`,
        find: 'const position = segment.writtenBytes\n',
        replace: 'const position = this.#disk.size(segment.file)\n',
      },
      {
        file: `${STORAGE}/log/staged-batches.ts`,
        find: 'if (written < this.#bytes) this.#writeRest(segment, position, written)\n    } catch (error) {\n      if (error instanceof DiskError) this.#undoPartialWrite(segment, position, error)\n',
        replace:
          'if (written < this.#bytes) this.#writeRest(segment, position, written)\n      segment.finalizeIndexes()\n    } catch (error) {\n',
      },
      {
        file: `${STORAGE}/log/log.ts`,
        find: 'if (isCausedByFullDisk(error)) {',
        replace: 'if (error instanceof DiskError) {',
      },
    ],
  },
  {
    id: 'half-a-batch-stays',
    trap: 34,
    foundBy: 'scenario full-disk',
    title: 'The part of a batch that fitted on a full disk stays in the log',
    edits: [
      {
        file: `${STORAGE}/log/staged-batches.ts`,
        find: 'this.#disk.truncate(segment.file, position)\n',
        replace: 'segment.onWritten()\n',
      },
    ],
  },
  {
    id: 'full-disk-kills',
    trap: 34,
    foundBy: 'scenario full-disk',
    title: 'A full disk ends the process',
    edits: [
      {
        file: `${METADATA_LOG}/effect-runner.ts`,
        find: 'if (isOutOfSpace(error) && this.#options.store.log.failure === null) this.#retryLater(effect, error)\n      else this',
        replace: 'this',
      },
    ],
  },
  {
    id: 'segments-dropped-first',
    trap: 35,
    foundBy: 'scenario log-start-crash-in-reset',
    title: 'Segments of a log that a snapshot replaces are dropped before its new start is on disk',
    edits: [
      {
        file: `${STORAGE}/log/log-truncation.ts`,
        find: 'const isForward = offset > start.offset\n    start.resetTo(offset)',
        replace:
          'const isForward = offset > start.offset\n    dropped.unlink(removed, offset)\n    start.resetTo(offset)',
      },
      {
        file: `${STORAGE}/log/log-truncation.ts`,
        find: 'this.#persistStartAndRecoveryPoint(isForward, () => dropped.unlink(removed, offset))',
        replace: 'this.#persistStartAndRecoveryPoint(isForward, () => {})',
      },
    ],
  },
  {
    id: 'log-start-not-saved',
    trap: 36,
    foundBy: 'scenario log-start-stays',
    title:
      'Segments go, and readers are told so, before the new log start is on disk (barrier: log-start checkpoint)',
    edits: [
      {
        file: `${STORAGE}/log/log-start.ts`,
        find: 'options.checkpoints.persistLogStartOffset(log, (error) => {',
        replace: ';((then: DiskCallback) => queueMicrotask(() => then(null)))((error) => {',
      },
    ],
  },
  {
    id: 'clean-mark-stays',
    trap: 31,
    foundBy: 'scenario power-cut-in-append',
    title: 'The mark of a clean stop is still there after the first write (barrier: clean-shutdown mark)',
    edits: [
      {
        file: `${STORAGE}/directory/log-directory.ts`,
        find: 'directory.#removeShutdownMarker()\n',
        replace: '',
      },
    ],
  },
  {
    id: 'follows-second-founding',
    trap: 0,
    foundBy: 'scenario second-founding-running',
    title: 'Brokers follow a controller that has founded the cluster again',
    edits: [
      {
        file: `${METADATA_LOG}/peers/quorum-handlers.ts`,
        find: 'founding.checkPeer(request, request.replicaState.replicaId)',
        replace: 'null',
      },
    ],
  },
  {
    id: 'founding-forgotten-at-start',
    trap: 0,
    foundBy: 'scenario second-founding-restarted',
    title: 'A restarted broker does not name its founding',
    edits: [
      {
        file: `${METADATA_LOG}/log/recovered-log.ts`,
        find: 'firstRecordTimestampMs(tail) ?? ',
        replace: '',
      },
    ],
  },
]
