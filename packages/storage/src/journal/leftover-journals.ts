/**
 * The flush journals left behind by shards that died, in this process or an earlier one. A journal is replayed before any log
 * that wrote to it is opened.
 *
 * Owns: which directories still wait for a replay, and the deletion of journals. Must not know: which shard has a partition.
 * Invariants: a journal is deleted only after all its tickets (see `journal-user.ts`) have ended. So if an active ticket has no
 * journal, that journal was lost. The file of an ended ticket is deleted only after its journal has been deleted.
 */
import { BufferPool, DiskError } from '@millrace/base'
import type { Disk, Offset } from '@millrace/base'
import { REPAIR_ADVICE } from '../files/corruption.ts'
import { awaitDiskStep } from '../files/disk-step.ts'
import {
  escapedDirName,
  FileSuffix,
  parsePartitionDirName,
  parseSegmentFileName,
  SYNC_FAILED_MARKER,
} from '../files/file-name.ts'
import { withFile } from '../files/transfer.ts'
import { syncFailureCounter, syncDirectory } from '../flush/failed-sync.ts'
import type { LogDirectory, PartitionDirInfo } from '../directory/log-directory.ts'
import { scanBatches } from '../segment/batch-scan.ts'
import { JOURNAL_DIR, listJournals, listTickets, listPartitionTickets } from './journal-files.ts'
import type { JournalFile, JournalTicketFile } from './journal-files.ts'
import { endTicket, preserveJournal, replayJournal } from './journal-replay.ts'
import type { JournalLoss, ReplayEnv } from './journal-replay.ts'

type DataDirectory = Pick<
  LogDirectory,
  'path' | 'cleanShutdown' | 'setOffsets' | 'setExpectedEndOffset' | 'checkpoint'
>
type ReplicaPredicate = (partition: Omit<PartitionDirInfo, 'isUnclaimed'>) => boolean

const JOURNAL_MISSING_MESSAGE = `the flush journal is missing, although these partitions used it: after a power cut, their last acknowledged records may be missing on this broker. Copy a data directory only as a whole. ${REPAIR_ADVICE}`
const STILL_KEPT_MESSAGE =
  'a flush journal with records that could not be replayed is kept: read it with `millrace log dump`, and delete it when you no longer need it'

export class LeftoverJournals {
  readonly #env: ReplayEnv
  readonly #directory: DataDirectory
  readonly #isReplica: ReplicaPredicate
  /** The partition directories whose replay failed, by journal id. A shard retries before it opens such a log. */
  readonly #pendingReplays = new Map<
    string,
    { readonly journal: JournalFile; readonly folders: Set<string> }
  >()

  /** @param isReplica whether the cluster metadata assigns the partition to this broker */
  constructor(env: ReplayEnv, directory: DataDirectory, isReplica: ReplicaPredicate) {
    this.#env = env
    this.#directory = directory
    this.#isReplica = isReplica
  }

  /** @param shard the shard that has died; null at the broker's start. @throws DiskError */
  async replay(shard: number | null): Promise<void> {
    const { disk, log } = this.#env
    const { path, cleanShutdown } = this.#directory
    const journals = listJournals(disk, path).filter(
      (journal) =>
        shard === null ||
        (journal.shard === shard && !journal.isKept && !this.#pendingReplays.has(journal.id)),
    )
    if (journals.length === 0 && shard !== null) return
    // A shutdown deletes the ended tickets without a sync, so they can return.
    if (journals.length === 0 && cleanShutdown) return this.#removeEndedTickets(() => true)
    const tickets = listTickets(disk, path)
    const live = tickets.filter(({ isEnded }) => !isEnded)
    const done = new Set<string>()
    for (const journal of journals) {
      // Replay a `.kept` journal only if it has active tickets again, as after an operator restores a partition's directory.
      const isDue = !journal.isKept || live.some(({ journalId }) => journalId === journal.id)
      if (!isDue) log.warn({ path: journal.path }, STILL_KEPT_MESSAGE)
      if (!isDue || (await this.#replay(journal, tickets))) done.add(journal.id)
    }
    if (shard === null)
      await this.#handleMissingJournals(
        live.filter(({ journalId }) => !journals.some(({ id }) => id === journalId)),
      )
    this.#removeEndedTickets((id) => (shard === null ? !this.#pendingReplays.has(id) : done.has(id)))
  }

  /** The journals that must be replayed before this partition's log is opened. Also matches the escaped directory name. */
  pendingJournalsFor(folder: string): JournalFile[] {
    return [...this.#pendingReplays.values()].flatMap(({ journal, folders }) =>
      folders.has(folder) || folders.has(escapedDirName(parsePartitionDirName(folder)!)) ? [journal] : [],
    )
  }

  /** Call this once all logs are closed cleanly. The caller syncs the data directory. */
  async removeAll(): Promise<void> {
    const { disk, log } = this.#env
    const { path } = this.#directory
    const folder = `${path}/${JOURNAL_DIR}`
    try {
      if (!disk.exists(folder)) return
      for (const journal of listJournals(disk, path).filter(({ isKept }) => !isKept)) {
        if (this.#isNeededByStrayDir(journal)) await preserveJournal(disk, journal)
        else await this.#deleteJournal(journal)
      }
      this.#removeEndedTickets(() => true)
      if (syncFailureCounter(disk, folder) > 0) disk.unlink(`${folder}/${SYNC_FAILED_MARKER}`)
      if (disk.list(folder).length === 0) disk.rmdir(folder)
    } catch (error) {
      // Failing to delete a journal is harmless: the clean shutdown has already invalidated its entries.
      if (!(error instanceof DiskError)) throw error
      log.warn({ error }, 'the directory of the flush journals could not be removed')
    }
  }

  /** @returns false if the replay failed for some partition directory, and must be retried */
  async #replay(journal: JournalFile, tickets: readonly JournalTicketFile[]): Promise<boolean> {
    const { folders, failures, isKept } = await replayJournal(this.#env, {
      dataDirectory: this.#directory.path,
      journal,
      tickets,
      isExpected: (folder, topicId) => this.#isReplica({ ...parsePartitionDirName(folder)!, topicId }),
      noteLosses: (losses) => this.#recordLosses(losses),
    })
    // Force recovery of these partitions: an older release may have shut down cleanly without replaying the journal.
    for (const folder of folders) this.#directory.setOffsets(parsePartitionDirName(folder)!, {})
    if (failures.size > 0) {
      this.#pendingReplays.set(journal.id, { journal, folders: new Set(failures.keys()) })
      return false
    }
    if (isKept) return true
    await this.#deleteJournal(journal)
    if (folders.length > 0)
      this.#env.log.info({ path: journal.path, partitions: folders.length }, 'the flush journal was replayed')
    return true
  }

  async #handleMissingJournals(tickets: readonly JournalTicketFile[]): Promise<void> {
    const { disk, log } = this.#env
    const { path } = this.#directory
    for (const [journalId, own] of Map.groupBy(tickets, (ticket) => ticket.journalId)) {
      const partitions = own.map(({ folder }) => folder)
      log.error({ path: `${path}/${JOURNAL_DIR}`, journalId, partitions }, JOURNAL_MISSING_MESSAGE)
    }
    await this.#recordLosses(tickets.map(({ folder }) => ({ folder, endOffset: null })))
    for (const ticket of tickets) await endTicket(disk, path, ticket)
  }

  /**
   * Checkpoints the end offset that each of these logs should have reached. That keeps a replica that lost records from becoming
   * leader, which would make its followers truncate those records too.
   */
  async #recordLosses(losses: readonly JournalLoss[]): Promise<void> {
    if (losses.length === 0) return
    const directory = this.#directory
    for (const { folder, endOffset } of losses) {
      const least =
        endOffset ?? ((scanLogEndOffset(this.#env.disk, `${directory.path}/${folder}`) + 1) as Offset)
      directory.setExpectedEndOffset(parsePartitionDirName(folder)!, least, endOffset !== null)
    }
    await awaitDiskStep((done) => directory.checkpoint(done))
  }

  /** Whether a partition directory was renamed to `-stray` before the journal could be replayed into it. */
  #isNeededByStrayDir({ id }: JournalFile): boolean {
    const { disk } = this.#env
    const { path } = this.#directory
    if (!this.#pendingReplays.has(id)) return false
    return disk
      .list(path)
      .filter(({ name, kind }) => kind === 'directory' && name.endsWith('-stray'))
      .flatMap(({ name }) => listPartitionTickets(disk, path, name))
      .some(({ journalId, isEnded }) => journalId === id && !isEnded)
  }

  async #deleteJournal({ path }: JournalFile): Promise<void> {
    const { disk } = this.#env
    const folder = `${this.#directory.path}/${JOURNAL_DIR}`
    const syncFailuresBefore = syncFailureCounter(disk, folder)
    disk.unlink(path)
    await awaitDiskStep((done) => syncDirectory(disk, folder, syncFailuresBefore, done))
  }

  /** No fsync is needed, because an ended ticket's file is harmless if it reappears after a crash. */
  #removeEndedTickets(isGone: (journalId: string) => boolean): void {
    const { disk } = this.#env
    const { path } = this.#directory
    for (const { folder, name, journalId, isEnded } of listTickets(disk, path))
      if (isEnded && isGone(journalId)) disk.unlink(`${path}/${folder}/${name}`)
  }
}

/** The offset after the last batch that has an intact header; 0 without segments. */
function scanLogEndOffset(disk: Disk, directory: string): number {
  const last = (disk.exists(directory) ? disk.list(directory) : []).findLast(
    ({ name }) => name.endsWith(FileSuffix.log) && parseSegmentFileName(name) !== null,
  )
  if (last === undefined) return 0
  let end: number = parseSegmentFileName(last.name)!.baseOffset
  withFile(disk, `${directory}/${last.name}`, 'read', (file) => {
    const pool = new BufferPool({ maxPooledBytes: 0 })
    scanBatches(
      { disk, file, pool, from: 0, to: disk.size(file), verifyFrom: Infinity },
      ({ lastOffset }) => {
        end = lastOffset + 1
        return null
      },
    )
  })
  return end
}
