/**
 * A shard's flush journal. It makes small appends to many logs durable with one sync: it copies the appended bytes into
 * one file, and syncs only that file. After a crash, `journal-replay.ts` writes them into the segments again.
 *
 * The file has two halves. While one fills, the logs with entries in the other sync their segments, a few at a time.
 * The journal may reject any entry, and the log then syncs its segment itself.
 *
 * Owns: the file, and which logs still need each half. Must not know: batches, offsets, when an entry is cancelled
 * (`journal-user.ts`).
 * Invariants: one commit is in flight at a time. A half is overwritten only when no log needs it. After a failed sync
 * nothing more is written. There is no file until `logsMin` logs flush at the same time.
 */
import { queueMicrotask } from '@millrace/base'
import type { DiskError, Env, FileId } from '@millrace/base'
import { catchDiskError, runDiskStep } from '../files/disk-step.ts'
import type { DiskCallback } from '../files/disk-step.ts'
import { isOutOfSpace } from '../files/out-of-space.ts'
import { writeFully } from '../files/transfer.ts'
import { syncFailureCounter, syncDirectory } from '../flush/failed-sync.ts'
import {
  BLOCK_BYTES,
  COMMIT_HEADER_BYTES,
  EXTENT_BYTES,
  ID_BYTES,
  sealCommit,
  roundUpToBlock,
  writeEntryHeader,
} from './journal-format.ts'
import { JOURNAL_DIR, journalFileName } from './journal-files.ts'
import type { JournalTicketId } from './journal-files.ts'

export interface JournalOptions {
  readonly env: Pick<Env, 'disk' | 'clock' | 'timers' | 'entropy' | 'log'>
  readonly dataDirectory: string
  readonly shard: number
  /** The maximum size of the journal file. Values below four blocks are raised to four blocks. */
  readonly bytes: number
  /** The file is created once this many logs flush small appends at the same time. */
  readonly logsMin: number
  /** Called when a sync of the data directory has failed. */
  onFailed(error: DiskError): void
}

export interface JournaledLog {
  /** Asks the log to sync its segment and call `Journal.release`. `done` runs later, even if that fails. */
  syncSegment(done: () => void): void
}

/** Bytes that were appended to a segment. */
export interface JournalWrite {
  readonly log: JournaledLog
  /** Identifies the partition and segment, as encoded by `encodeEntryLabel`. */
  readonly label: Buffer
  readonly position: number
  /** At most `entryBytesMax`. */
  readonly size: number
  /** Fills `into` from the segment. @returns false if that is no longer possible */
  read(into: Buffer): boolean
  /** @param isDurable false if the journal has rejected the entry */
  done(isDurable: boolean): void
}

interface JournalHalf {
  readonly start: number
  /** The sequence number of the first commit in this half of the journal file. */
  firstSequence: number
  /** The logs that have entries in this half of the journal file, and have not fsynced their segments since. */
  readonly logs: Set<JournaledLog>
}

/** Larger appends bypass the journal, because writing them twice would cost more than an fsync of their segment. */
const ENTRY_BYTES_MAX = 64 * 1024
const COMMIT_BYTES_MAX = 2 ** 20
/** Room for the headers of a commit and of one entry with the longest directory name. */
const HEADERS_BYTES_MAX = 512
/** The journal is created only if the disk has this many times its size free. */
const FREE_SPACE_FACTOR = 8
const CREATION_BACKOFF_MS = 10_000
/** By the time one half of the journal file is this full, the other half should be ready for reuse. */
const RECLAIM_BY_FILL_RATIO = 0.75
/** Limits concurrent segment fsyncs, so that one of the shard's three I/O threads stays free for journal commits. */
const SEGMENT_SYNCS_MAX = 2

export class Journal {
  readonly entryBytesMax: number
  readonly #options: JournalOptions
  readonly #halfBytes: number
  readonly #commitBytesMax: number
  #state: 'absent' | 'creating' | 'open' | 'stopped' = 'absent'
  #nextCreateAttemptMs = -Infinity
  #file: { readonly handle: FileId; readonly path: string; readonly id: string } | null = null
  #buffer: Buffer | null = null
  #currentHalf: JournalHalf
  #otherHalf: JournalHalf
  /** Bytes of the current half that hold commits. */
  #usedBytes = 0
  #sequence = 0
  #nextTicket = 0
  /** Writes that wait for the next commit, at most one per log. */
  #queue: JournalWrite[] = []
  #isCommitting = false
  /** The number of in-flight segment fsyncs that are small enough to have used the journal. */
  #smallSyncsInFlight = 0
  /** Logs that must still be asked to fsync before the other half of the journal file can be reused. */
  #logsToSync: JournaledLog[] = []
  #initialSyncCount = 0
  #segmentSyncsInFlight = 0

  constructor(options: JournalOptions) {
    this.#options = options
    this.#halfBytes = Math.max(2, Math.floor(options.bytes / 2 / BLOCK_BYTES)) * BLOCK_BYTES
    this.#commitBytesMax = Math.min(COMMIT_BYTES_MAX, roundUpToBlock(this.#halfBytes / 4))
    this.entryBytesMax = Math.min(ENTRY_BYTES_MAX, this.#commitBytesMax - HEADERS_BYTES_MAX)
    this.#currentHalf = { start: 0, firstSequence: 0, logs: new Set() }
    this.#otherHalf = { start: this.#halfBytes, firstSequence: 0, logs: new Set() }
  }

  get isOpen(): boolean {
    return this.#state === 'open'
  }

  /**
   * Call this when a log starts an fsync that the journal could have avoided. The journal file is created once `logsMin` such
   * fsyncs are running at the same time.
   */
  onSmallSyncBegun(): void {
    this.#smallSyncsInFlight++
    if (this.#state === 'absent' && this.#smallSyncsInFlight >= this.#options.logsMin) this.#maybeCreate()
  }

  onSmallSyncEnded(): void {
    this.#smallSyncsInFlight--
  }

  /** The journal must be open. */
  newTicket(): JournalTicketId {
    return { journalId: this.#file!.id, ticket: this.#nextTicket++ }
  }

  /** Queues a write. Writes from one event loop turn, or that arrive during a commit, are committed together. */
  write(write: JournalWrite): void {
    this.#queue.push(write)
    this.#scheduleCommit()
  }

  /** The log's entries are no longer needed: its segment is synced, or the log is removed. */
  release(log: JournaledLog): void {
    this.#currentHalf.logs.delete(log)
    this.#otherHalf.logs.delete(log)
  }

  /**
   * Records in the journal that a log was removed. The log's ticket files are deleted with it, and if the replica is recreated, a
   * replay must not conclude that those tickets were lost. This is best effort: even without this record, a replay writes only
   * entries that continue the log.
   * @param label the label of the log's last ticket
   */
  recordLogRemoval(label: Buffer): void {
    const log: JournaledLog = { syncSegment: (done) => queueMicrotask(done) }
    this.write({ log, label, position: 0, size: 0, read: () => true, done: () => this.release(log) })
  }

  /** Call this when all logs are closed. The file stays, because a log that failed still needs it. */
  close(): void {
    const { disk, log } = this.#options.env
    const file = this.#file
    this.#state = 'stopped'
    this.#file = null
    const error = file === null ? null : catchDiskError(() => disk.close(file.handle))
    if (error !== null) log.warn({ error }, 'the flush journal could not be closed')
  }

  #maybeCreate(): void {
    const { env, dataDirectory, shard, bytes } = this.#options
    const { disk, clock, entropy } = env
    if (clock.monoMs() < this.#nextCreateAttemptMs) return
    this.#nextCreateAttemptMs = clock.monoMs() + CREATION_BACKOFF_MS
    this.#state = 'creating'
    const dir = `${dataDirectory}/${JOURNAL_DIR}`
    const onEnd: DiskCallback = (error) => this.#onCreated(error)
    runDiskStep(onEnd, () => {
      if (disk.freeBytes(dataDirectory) < FREE_SPACE_FACTOR * bytes) return void (this.#state = 'absent')
      disk.mkdir(dir)
      const syncFailuresBefore = syncFailureCounter(disk, dir)
      const id = Buffer.from(entropy.bytes(ID_BYTES)).toString('hex')
      const path = `${dir}/${journalFileName({ shard, id })}`
      this.#file = { handle: disk.open(path, 'create'), path, id }
      syncDirectory(disk, dir, syncFailuresBefore, (error) => {
        if (error !== null || this.#state !== 'creating') return onEnd(error)
        runDiskStep(onEnd, () => syncDirectory(disk, dataDirectory, 0, onEnd))
      })
    })
  }

  #onCreated(error: DiskError | null): void {
    if (this.#state !== 'creating') return
    if (error === null) this.#state = 'open'
    else if (this.#file === null) {
      this.#state = 'absent'
      this.#options.env.log.warn({ error }, 'the flush journal could not be created: it is tried again later')
    } else {
      this.#stop(error)
      if (error.path === this.#options.dataDirectory) this.#options.onFailed(error)
    }
  }

  #stop(error: DiskError): void {
    if (this.#state === 'stopped') return
    this.#state = 'stopped'
    this.#options.env.log.error(
      { error },
      'the flush journal failed: each partition is flushed on its own until the next start. Check the disk',
    )
  }

  #scheduleCommit(): void {
    if (this.#isCommitting || this.#queue.length === 0) return
    this.#isCommitting = true
    this.#options.env.timers.endOfTurn(() => this.#commit())
  }

  #commit(): void {
    if (this.#state !== 'open' || !this.#switchHalfIfFull())
      return this.#endCommit(this.#queue.splice(0), false)
    const { writes, size, refused } = this.#fillBuffer()
    const error = writes.length === 0 ? null : catchDiskError(() => this.#writeCommit(writes, size))
    // A full disk doesn't stop the journal: the next commit reuses this file position and sequence number.
    if (error !== null && !isOutOfSpace(error)) this.#stop(error)
    for (const write of refused) write.done(false)
    if (writes.length === 0 || error !== null) this.#endCommit(writes, false)
    else this.#paceSegmentSyncs()
  }

  /** Moves as many writes as fit from the queue into the buffer. */
  #fillBuffer(): { writes: JournalWrite[]; size: number; refused: JournalWrite[] } {
    const buffer = (this.#buffer ??= Buffer.allocUnsafeSlow(this.#commitBytesMax))
    const writes: JournalWrite[] = []
    const refused: JournalWrite[] = []
    let size = COMMIT_HEADER_BYTES
    for (const write of this.#queue) {
      const end = size + write.label.length + EXTENT_BYTES + write.size
      if (end > buffer.length) break
      if (write.read(buffer.subarray(writeEntryHeader(buffer, size, write), end))) {
        writes.push(write)
        size = end
      } else refused.push(write)
    }
    this.#queue = this.#queue.slice(writes.length + refused.length)
    return { writes, size, refused }
  }

  /** @throws DiskError */
  #writeCommit(writes: readonly JournalWrite[], size: number): void {
    const { disk } = this.#options.env
    const { handle, path, id } = this.#file!
    const position = this.#currentHalf.start + this.#usedBytes
    const usedBytes = this.#usedBytes + roundUpToBlock(size)
    // Each commit's header names the oldest commit that a replay needs. If the next commit will overwrite the other half of the
    // file, state now that a replay doesn't need that half. Otherwise a torn write there would look like corruption.
    const oldest =
      this.#otherHalf.logs.size > 0 && this.#hasRoomAfter(usedBytes) ? this.#otherHalf : this.#currentHalf
    const header = { id, sequence: this.#sequence, neededFrom: oldest.firstSequence }
    writeFully(disk, handle, path, sealCommit(this.#buffer!, size, header), position)
    this.#sequence++
    this.#usedBytes = usedBytes
    for (const { log } of writes) this.#currentHalf.logs.add(log)
    disk.sync(handle, (error) => {
      if (error !== null) this.#stop(error)
      this.#endCommit(writes, error === null)
    })
  }

  #endCommit(writes: readonly JournalWrite[], isDurable: boolean): void {
    this.#isCommitting = false
    for (const write of writes) write.done(isDurable)
    this.#scheduleCommit()
  }

  #hasRoomAfter(usedBytes: number): boolean {
    return usedBytes + this.#commitBytesMax <= this.#halfBytes
  }

  /** @returns false if the current half of the journal file is full, and logs still need the other half */
  #switchHalfIfFull(): boolean {
    if (this.#hasRoomAfter(this.#usedBytes)) return true
    const full = this.#currentHalf
    if (this.#otherHalf.logs.size > 0) {
      // Ask the remaining logs to fsync again. An earlier attempt may have failed, for example on a full disk.
      if (this.#logsToSync.length === 0 && this.#segmentSyncsInFlight === 0)
        this.#logsToSync = [...this.#otherHalf.logs]
      this.#paceSegmentSyncs()
      return false
    }
    this.#currentHalf = this.#otherHalf
    this.#currentHalf.firstSequence = this.#sequence
    this.#otherHalf = full
    this.#usedBytes = 0
    this.#logsToSync = [...full.logs]
    this.#initialSyncCount = full.logs.size
    return true
  }

  /**
   * Before the full half of the journal file can be reused, the logs with entries in it must fsync their segments. This starts
   * those fsyncs gradually, in proportion to how full the current half is.
   */
  #paceSegmentSyncs(): void {
    const progress = this.#usedBytes / (RECLAIM_BY_FILL_RATIO * (this.#halfBytes - this.#commitBytesMax))
    const deferrableSyncs = Math.max(0, Math.ceil(this.#initialSyncCount * (1 - progress)))
    while (
      this.isOpen &&
      this.#segmentSyncsInFlight < SEGMENT_SYNCS_MAX &&
      this.#logsToSync.length > deferrableSyncs
    ) {
      const log = this.#logsToSync.pop()!
      if (!this.#otherHalf.logs.has(log)) continue
      this.#segmentSyncsInFlight++
      log.syncSegment(() => {
        this.#segmentSyncsInFlight--
        this.#paceSegmentSyncs()
      })
    }
  }
}
