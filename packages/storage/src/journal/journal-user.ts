/**
 * Connects one log to the flush journal. In each round of the log's `Flusher`, this class makes the active segment durable. If
 * only a few bytes were appended, it writes them as a journal entry. Otherwise it fsyncs the segment.
 *
 * Each journal entry belongs to a *ticket*, and is valid until that ticket ends. A ticket is an empty file in the log's
 * directory. It covers one segment, for as long as that segment is only appended to. So a ticket's entries never become outdated,
 * and can be replayed in any order.
 *
 * The ticket ends when the log is truncated, rolls a new segment or is closed. The ticket file is then renamed instead of
 * deleted, so that a replay can tell an ended ticket from a lost file. The log's next ticket in that journal reuses the file.
 *
 * Must not know: offsets, checkpoints, other logs.
 * Invariants: the ticket file and the segment's directory entry are durable before the first journal entry is written. The
 * segment is fsynced before its ticket ends. The flush after a truncation completes only when the ticket has durably ended; a
 * crash before that may undo the truncation. Calls of `sync` don't overlap, so no sync can hide the failure of another.
 */
import { queueMicrotask } from '@millrace/base'
import type { Disk, DiskError, FileId, Uuid } from '@millrace/base'
import { catchDiskError, runDiskStep } from '../files/disk-step.ts'
import type { DiskCallback } from '../files/disk-step.ts'
import { isOutOfSpace } from '../files/out-of-space.ts'
import { syncDirectory } from '../flush/failed-sync.ts'
import type { Segment } from '../segment/segment.ts'
import type { Journal, JournaledLog } from './journal.ts'
import { createTicketFile, endedTicketName, endTicketFile, ticketFileName } from './journal-files.ts'
import { encodeEntryLabel } from './journal-format.ts'

export interface JournalUserOptions {
  readonly journal: Journal
  readonly disk: Disk
  readonly directory: string
  readonly topicId: Uuid
  /** Requests a flush of the log. */
  request(done: DiskCallback): void
  /** Called before the ticket's file is renamed or deleted. */
  onRemoved(path: string): void
  /** @returns an error if the log was removed, in which case its directory must not be touched; otherwise null */
  obstacle(this: void): DiskError | null
}

interface JournalTicket {
  readonly path: string
  readonly endedPath: string
  readonly label: Buffer
  readonly segment: Segment
  isDurable: boolean
  /** If true, no more journal entries are written under this ticket, and the next flush ends it. */
  isEnding: boolean
  /** A second descriptor for the segment file, in case the log closes or deletes the segment before the next flush. */
  file: FileId | null
}

/**
 * A log starts using the journal only after this many consecutive small flushes, because switching to the journal and back costs
 * two directory fsyncs.
 */
const SMALL_FLUSHES_MIN = 3

export class JournalUser implements JournaledLog {
  readonly #options: JournalUserOptions
  #ticket: JournalTicket | null = null
  /** A ticket whose segment is fsynced, but whose rename to `.ended` is not durable yet. */
  #endingTicket: JournalTicket | null = null
  #lastLabel: Buffer | null = null
  /** The size of the active segment when the last flush began. */
  #flushedBytes = 0
  /** Whether the next flush must fsync the segment itself instead of writing a journal entry. */
  #needsSync = true
  #smallFlushes = 0
  #isClosed = false

  constructor(options: JournalUserOptions) {
    this.#options = options
  }

  /** Whether the log may have valid entries in the journal. If so, every flush must call `sync`. */
  get hasTicket(): boolean {
    return this.#ticket !== null || this.#endingTicket !== null
  }

  /** Whether a replay could still write to one of these segments. */
  hasTicketFor(segments: readonly Segment[]): boolean {
    const ticket = this.#ticket ?? this.#endingTicket
    return ticket !== null && segments.includes(ticket.segment)
  }

  /** Call this after any change to a segment other than an append, because the journal covers only appends. */
  requireSegmentSync(): void {
    this.#needsSync = true
  }

  /**
   * Stops writing journal entries under the current ticket, so that the next flush ends the ticket. Call this before the segment
   * that the ticket covers is truncated, renamed or unlinked.
   * @throws DiskError
   */
  beginEndingTicket(): void {
    const ticket = this.#ticket
    if (ticket === null) return
    ticket.isEnding = true
    ticket.file ??= this.#options.disk.open(ticket.segment.logPath, 'write')
  }

  /** Call this before the log's final flush, which then bypasses the journal. */
  onClosing(): void {
    this.#isClosed = true
  }

  /** Call this after the final flush. If that failed, the journal entries are replayed at the next startup. @throws DiskError */
  close(): void {
    if (this.#ticket !== null) this.#closeFile(this.#ticket)
  }

  /** Releases the journal entries of a log that was removed. @throws DiskError */
  abandon(): void {
    this.#isClosed = true
    this.#options.journal.release(this)
    if (this.#lastLabel !== null) this.#options.journal.recordLogRemoval(this.#lastLabel)
    this.#lastLabel = null
    this.close()
  }

  syncSegment(done: () => void): void {
    if (this.#isClosed) return queueMicrotask(done)
    this.#needsSync = true
    this.#options.request(done)
  }

  /** The segment that the next `sync` makes durable, so the flusher must not sync it too; null if there is none. */
  nextSegmentToSync(active: Segment): Segment | null {
    return this.#endingTicket === null ? (this.#ticket?.segment ?? active) : null
  }

  /** Makes the appended bytes durable, through the journal or a segment fsync. `done` runs later. @throws DiskError */
  sync(active: Segment, done: DiskCallback): void {
    const { journal } = this.#options
    const position = this.#flushedBytes
    const size = active.writtenBytes - position
    const isSmall = !this.#needsSync && !this.#isClosed && size <= journal.entryBytesMax
    this.#flushedBytes = active.writtenBytes
    this.#needsSync = false
    this.#smallFlushes = isSmall ? this.#smallFlushes + 1 : 0
    const ticket = this.#ticket
    if (this.#endingTicket !== null) return this.#finishEndingTicket(this.#endingTicket, done)
    if (ticket === null) return this.#syncWithoutTicket(active, done)
    if (ticket.segment !== active || this.#isClosed) ticket.isEnding = true
    if (!isSmall || ticket.isEnding || !ticket.isDurable) return this.#syncWithTicket(ticket, done)
    if (size === 0) return queueMicrotask(() => done(null))
    journal.write({
      log: this,
      label: ticket.label,
      position,
      size,
      read: (into) => this.#readEntryBytes(ticket, into, position),
      done: (isDurable) =>
        isDurable ? done(null) : runDiskStep(done, () => this.#syncAfterRejection(ticket, done)),
    })
  }

  #readEntryBytes(ticket: JournalTicket, into: Buffer, position: number): boolean {
    const { obstacle } = this.#options
    if (ticket.isEnding || obstacle() !== null) return false
    let read = 0
    // A failed read does not fail the flush. The segment is synced instead, which shows whether the disk works.
    catchDiskError(() => (read = ticket.segment.read(into, position)))
    return read === into.length
  }

  #syncWithoutTicket(active: Segment, done: DiskCallback): void {
    const { disk, journal } = this.#options
    if (this.#smallFlushes < SMALL_FLUSHES_MIN) return disk.sync(active.file, done)
    const ticket = journal.isOpen ? this.#createTicket(active) : null
    if (ticket !== null) return this.#syncWithTicket(ticket, done)
    disk.sync(active.file, (error) => {
      journal.onSmallSyncEnded()
      done(error)
    })
    journal.onSmallSyncBegun()
  }

  /** @returns null if the disk is full. @throws DiskError */
  #createTicket(segment: Segment): JournalTicket | null {
    const { disk, journal, directory, topicId } = this.#options
    const name = journal.newTicket()
    const path = `${directory}/${ticketFileName(name)}`
    const error = catchDiskError(() => createTicketFile(disk, directory, name))
    if (error !== null && !isOutOfSpace(error)) throw error
    if (error !== null) return null
    const folder = directory.slice(directory.lastIndexOf('/') + 1)
    const label = encodeEntryLabel({ ticket: name.ticket, folder, topicId, baseOffset: segment.baseOffset })
    const endedPath = `${directory}/${endedTicketName(name)}`
    this.#lastLabel = label
    this.#ticket = { path, endedPath, label, segment, isDurable: false, isEnding: false, file: null }
    return this.#ticket
  }

  /**
   * Fsyncs the segment after the journal has rejected an entry. This does not end the ticket, even if a truncation has set
   * `isEnding` meanwhile, because that truncation may not have been carried out yet.
   */
  #syncAfterRejection(ticket: JournalTicket, done: DiskCallback): void {
    this.#syncAndReleaseEntries(ticket, done, () => done(null))
  }

  #syncWithTicket(ticket: JournalTicket, done: DiskCallback): void {
    const { disk, directory, obstacle } = this.#options
    const { isEnding } = ticket
    this.#syncAndReleaseEntries(ticket, done, () => {
      if (isEnding) return this.#finishEndingTicket(ticket, done)
      if (ticket.isDurable) return done(null)
      const onSynced: DiskCallback = (error) => {
        ticket.isDurable = error === null
        done(error)
      }
      syncDirectory(disk, directory, 0, onSynced, obstacle)
    })
  }

  /** Fsyncs the ticket's segment, releases the log's journal entries, and then runs `next`. @throws DiskError */
  #syncAndReleaseEntries(ticket: JournalTicket, onError: DiskCallback, next: () => void): void {
    const { disk, journal, obstacle } = this.#options
    const abandonedError = obstacle()
    if (abandonedError !== null) throw abandonedError
    disk.sync(ticket.file ?? ticket.segment.file, (syncError) => {
      const error = syncError ?? obstacle()
      if (error !== null) return onError(error)
      journal.release(this)
      runDiskStep(onError, next)
    })
  }

  /** @throws DiskError */
  #finishEndingTicket(ticket: JournalTicket, done: DiskCallback): void {
    const { disk, directory, obstacle } = this.#options
    this.#ticket = null
    this.#endingTicket = ticket
    this.#closeFile(ticket)
    this.#options.onRemoved(ticket.path)
    if (disk.exists(ticket.path)) endTicketFile(disk, ticket.path, ticket.endedPath)
    const onSynced: DiskCallback = (error) => {
      if (error === null) this.#endingTicket = null
      done(error)
    }
    syncDirectory(disk, directory, 0, onSynced, obstacle)
  }

  #closeFile(ticket: JournalTicket): void {
    const { file } = ticket
    ticket.file = null
    if (file !== null) this.#options.disk.close(file)
  }
}
