/**
 * Keeps two foundings of one cluster id apart. Controllers that all start on empty disks found the cluster again, with the
 * same id and the same first epochs. To Raft, the brokers' logs would only look diverged, and they would drop every topic.
 *
 * Owns: the file that marks a second founding. Must not know: roles, records.
 * Invariants: a fetch from another founding never reaches the core. A replica names its founding only once that is
 * committed, because an uncommitted one may be replaced.
 */
import { type Disk, LogLimiter, type NodeId } from '@millrace/base'
import { ErrorCode, type RequestOf } from '@millrace/protocol'
import type { VoterSet } from '@millrace/raft'
import { replaceFile } from '@millrace/storage'
import type { QuorumEnv } from '../metadata-quorum-options.ts'

type Founding = Pick<RequestOf<'Fetch'>, 'foundedAtMs' | 'voterDirectoryIds'>

interface FoundingGuardOptions {
  readonly env: Pick<QuorumEnv, 'clock' | 'disk' | 'log'>
  readonly clusterId: string
  /** The folder of the metadata log. */
  readonly directory: string
  voters(): VoterSet
  /** Whether the first voter set is known to be committed. */
  isFounded(): boolean
  /** Must stop the node, so that no client writes to the empty cluster. */
  onSecondFounding(error: SecondFoundingError): void
}

/** The error for a fetch from another founding: the log has the same name, but is another one. */
export const OTHER_FOUNDING: number = ErrorCode.INCONSISTENT_TOPIC_ID

const MARK_FILE = 'second-founding'
/** An older cluster may be in use on purpose, and one forgotten folder must not stop it. */
const YOUNG_MS = 600_000
const ERROR_EVERY_MS = 60_000
const RECOVER =
  'Give the controllers their old data folders back, or rebuild one with `millrace quorum recover` (docs/operate/backup.md).'

export class SecondFoundingError extends Error {
  override readonly name = 'SecondFoundingError'
  readonly remedy: string

  constructor(directory: string) {
    super(
      'it started without metadata and founded an empty cluster, but other nodes still have the old cluster',
    )
    this.remedy = `${RECOVER} To give the old cluster up, empty the folders of its nodes, and delete ${directory}/${MARK_FILE}.`
  }
}

/** @throws SecondFoundingError if an earlier process has stopped for that reason */
export function refuseSecondFounding(disk: Disk, directory: string): void {
  if (disk.exists(`${directory}/${MARK_FILE}`)) throw new SecondFoundingError(directory)
}

export class FoundingGuard {
  readonly #options: FoundingGuardOptions
  readonly #logLimiter = new LogLimiter(ERROR_EVERY_MS)
  #isRefused = false
  #isStopping = false

  constructor(options: FoundingGuardOptions) {
    this.#options = options
  }

  /** The reason and the remedy, if the last answer to a fetch came from another founding. */
  get conflict(): string | null {
    if (!this.#isRefused) return null
    return (
      'the controllers have founded the cluster again and lack the metadata of this node, so it keeps its data and does not follow them. ' +
      `${RECOVER} To join the new cluster instead, empty the data folder of this node`
    )
  }

  /** The fields for this node's fetches and registrations. */
  claim(): Founding | null {
    const voters = this.#options.voters()
    return voters.isResolved && this.#options.isFounded() ? foundingOf(voters) : null
  }

  onFetchAnswered(errorCode: number): void {
    this.#isRefused = errorCode === OTHER_FOUNDING
  }

  /** @returns the error code for a fetch or a registration; null if it may go on */
  refusalOf(request: Founding & { readonly clusterId: string | null }, peerId: NodeId): number | null {
    const { env, clusterId } = this.#options
    const voters = this.#options.voters()
    if (request.clusterId !== clusterId || request.voterDirectoryIds.length === 0) return null
    if (!voters.isResolved || isSameFounding(foundingOf(voters), request)) return null
    // Our own founding may still lose against the sender's.
    if (!this.#options.isFounded()) return ErrorCode.NOT_LEADER_OR_FOLLOWER
    const isYoung = env.clock.wallMs() - voters.foundedAtMs < YOUNG_MS
    if (isYoung && request.foundedAtMs < voters.foundedAtMs) this.#stop()
    else if (this.#logLimiter.admits(env.clock.monoMs()))
      env.log.error(
        { peerId },
        `a node with the metadata of another founding of this cluster is refused. Empty its data folder, unless it has the right cluster. ${RECOVER}`,
      )
    return OTHER_FOUNDING
  }

  /** Without the mark, each restart would serve clients until the next such fetch. */
  #stop(): void {
    if (this.#isStopping) return
    this.#isStopping = true
    const { env, directory } = this.#options
    const error = new SecondFoundingError(directory)
    replaceFile(env.disk, directory, MARK_FILE, Buffer.from(`${error.remedy}\n`), (failure) => {
      if (failure !== null) env.log.error({ error: failure }, 'the second founding could not be marked')
      this.#options.onSecondFounding(error)
    })
  }
}

export function foundingOf({ foundedAtMs, voters }: VoterSet): Founding {
  return { foundedAtMs, voterDirectoryIds: voters.map(({ directoryId }) => directoryId) }
}

/** Earlier releases record no time, and drop it from the voter sets that they write. A voter in common then decides. */
export function isSameFounding(one: Founding, other: Founding): boolean {
  if (one.foundedAtMs === other.foundedAtMs) return true
  if (one.foundedAtMs !== 0 && other.foundedAtMs !== 0) return false
  return one.voterDirectoryIds.some((id) => other.voterDirectoryIds.includes(id))
}
