/**
 * Names and finds flush journal files and tickets. A ticket is an empty file that marks a log's journal entries as valid.
 *
 * In version 1 of the format, ticket names ended in `.tmp`. Current names avoid that suffix, because backup tools skip such
 * files. A journal's name contains `.v2`, so that releases that know only version 1 ignore the file. Otherwise they would find no
 * tickets for the journal, and would delete it.
 *
 * Must not know: what is in a journal.
 */
import type { Disk } from '@millrace/base'
import { catchDiskError } from '../files/disk-step.ts'
import { parsePartitionDirName } from '../files/file-name.ts'
import { isOutOfSpace } from '../files/out-of-space.ts'

export const JOURNAL_DIR = 'flush-journal'
/** Marks a journal with records that could not be replayed. Only an operator deletes it. */
export const KEPT_SUFFIX = '.kept'

const JOURNAL_NAME = /^shard-(\d+)-([0-9a-f]{16})(?:\.v2)?\.journal(\.kept)?$/
const TICKET_NAME = /^journal-([0-9a-f]{16})-(\d+)\.(ticket|ended|tmp)$/

interface JournalName {
  readonly shard: number
  /** `ID_BYTES` random bytes, in hexadecimal. */
  readonly id: string
}

export interface JournalFile extends JournalName {
  readonly path: string
  readonly isKept: boolean
}

export interface JournalTicketId {
  readonly journalId: string
  /** The ticket's sequence number within its journal. */
  readonly ticket: number
}

export interface JournalTicketFile extends JournalTicketId {
  /** The name of the log's directory. */
  readonly folder: string
  readonly name: string
  readonly isEnded: boolean
}

export function journalFileName({ shard, id }: JournalName): string {
  return `shard-${shard}-${id}.v2.journal`
}

/** @returns null for any other file */
export function parseJournalFileName(name: string): Omit<JournalFile, 'path'> | null {
  const match = JOURNAL_NAME.exec(name)
  return match === null ? null : { shard: Number(match[1]), id: match[2]!, isKept: match[3] !== undefined }
}

export function ticketFileName({ journalId, ticket }: JournalTicketId): string {
  return `journal-${journalId}-${ticket}.ticket`
}

/** Renaming a ticket file to this name invalidates the log's journal entries up to and including that ticket. */
export function endedTicketName({ journalId, ticket }: JournalTicketId): string {
  return `journal-${journalId}-${ticket}.ended`
}

/** @returns null for any other file */
export function parseTicketFileName(name: string): Omit<JournalTicketFile, 'folder'> | null {
  const match = TICKET_NAME.exec(name)
  if (match === null) return null
  return { name, journalId: match[1]!, ticket: Number(match[2]), isEnded: match[3] === 'ended' }
}

/**
 * Creates a ticket's file by renaming that of an ended ticket, if the directory has one of the same journal. The new ticket cancels
 * the earlier ones too. So a log has one file for each journal, however often it is closed and opened. The caller syncs the
 * directory. @throws DiskError
 */
export function createTicketFile(disk: Disk, directory: string, id: JournalTicketId): void {
  const path = `${directory}/${ticketFileName(id)}`
  const ended = disk.list(directory).find(({ name }) => {
    const parsed = parseTicketFileName(name)
    return parsed?.journalId === id.journalId && parsed.isEnded
  })
  if (ended === undefined) disk.close(disk.open(path, 'create'))
  else disk.rename(`${directory}/${ended.name}`, path)
}

/** Renames the ticket file, which invalidates its journal entries. The caller syncs the directory. @throws DiskError */
export function endTicketFile(disk: Disk, path: string, endedPath: string): void {
  const error = catchDiskError(() => disk.rename(path, endedPath))
  if (error === null) return
  if (!isOutOfSpace(error)) throw error
  // The disk is too full for the rename. Delete the ticket file instead, so that retention can go on and free some space. A
  // journal replay will then treat the ticket as lost instead of ended.
  disk.unlink(path)
}

/** @throws DiskError */
export function listJournals(disk: Disk, dataDirectory: string): JournalFile[] {
  const folder = `${dataDirectory}/${JOURNAL_DIR}`
  if (!disk.exists(folder)) return []
  return disk.list(folder).flatMap(({ name }) => {
    const parsed = parseJournalFileName(name)
    return parsed === null ? [] : [{ ...parsed, path: `${folder}/${name}` }]
  })
}

/** The tickets in all partitions' directories. @throws DiskError */
export function listTickets(disk: Disk, dataDirectory: string): JournalTicketFile[] {
  return disk
    .list(dataDirectory)
    .filter(({ name, kind }) => kind === 'directory' && parsePartitionDirName(name) !== null)
    .flatMap(({ name }) => listPartitionTickets(disk, dataDirectory, name))
}

/** @throws DiskError */
export function listPartitionTickets(disk: Disk, dataDirectory: string, folder: string): JournalTicketFile[] {
  const tickets: JournalTicketFile[] = []
  const error = catchDiskError(() => {
    for (const { name } of disk.list(`${dataDirectory}/${folder}`)) {
      const parsed = parseTicketFileName(name)
      if (parsed !== null) tickets.push({ ...parsed, folder })
    }
  })
  // Another shard may have removed the directory just now.
  if (error !== null && error.code !== 'ENOENT') throw error
  return tickets
}
