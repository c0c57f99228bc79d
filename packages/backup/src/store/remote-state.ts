/** Changes the remote storage metadata through the controller, and waits until this shard's image shows the result. */
import { messageOf } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import { pause } from '@millrace/partition'
import { ErrorCode, errorInfo, type RemoteStore, type RequestOf } from '@millrace/protocol'
import type { BackupContext } from '../backup-host.ts'
import { BackupError, PROBLEM_LENGTH_MAX } from '../core/backup-error.ts'

type RemoteStateChange = Partial<RequestOf<'AlterRemoteState'>>

export interface AlterStateResult {
  readonly errorCode: number
  readonly errorMessage: string | null
}

/** The fields that a store starts with, in a new cluster and after a restore. */
export const NO_BACKUPS = {
  pendingStoreIds: [],
  checkpointNumber: 0,
  deletionNumber: 0,
  backupKey: '',
  problem: null,
  taskProblems: [],
  verifiedKey: '',
  partial: null,
  verification: null,
} satisfies Partial<RemoteStore>

const APPLY_TIMEOUT_MS = 5000
const TRIES_MAX = 5
const RETRY_MS = 200

export class RemoteState {
  readonly #context: BackupContext

  constructor(context: BackupContext) {
    this.#context = context
  }

  /** Sends one AlterRemoteState request. Returns REQUEST_TIMED_OUT if this shard's metadata may not show the result yet. */
  async alter(change: RemoteStateChange): Promise<AlterStateResult> {
    const { supervisor, cluster, metadataWaits } = this.#context
    const request = { log: null, store: null, restored: null, topic: null, ...change }
    const response = await supervisor.alterRemoteState(request).catch(timedOutResult)
    const { errorCode = ErrorCode.NONE, errorMessage = null, lastOffset = -1 } = response
    const isApplied = (): boolean => cluster.image.position.lastOffset >= lastOffset
    if (!isApplied())
      await new Promise<void>((resolve) => void metadataWaits.add(APPLY_TIMEOUT_MS, isApplied, resolve))
    return isApplied() ? { errorCode, errorMessage } : timedOutResult('this broker lags behind the metadata')
  }

  /** @returns an image with every change that was acknowledged before the call. @throws BackupError */
  async awaitLatestImage(): Promise<MetadataImage> {
    const outcome = await this.alter({})
    if (outcome.errorCode !== ErrorCode.NONE) throw toBackupError(outcome)
    return this.#context.cluster.image
  }

  /**
   * @param decide gets the current store before each attempt, and returns the new one; null if nothing is left to do
   * @throws BackupError, or what `decide` throws
   */
  async changeStore(
    decide: (store: RemoteStore | null) => RemoteStore | null,
    restore: Pick<RemoteStateChange, 'restored' | 'topic'> = {},
  ): Promise<void> {
    for (let tries = 1; ; tries++) {
      const present = this.#context.cluster.image.remoteStore
      const next = decide(present)
      if (next === null) return
      const store = { ...next, revision: (present?.revision ?? 0) + 1 }
      const outcome = await this.alter({ store, ...restore })
      if (outcome.errorCode === ErrorCode.NONE) return
      const error = toBackupError(outcome)
      if (error.needsOperator || tries === TRIES_MAX) throw error
      if (outcome.errorCode !== ErrorCode.INVALID_UPDATE_VERSION) await pause(this.#context, RETRY_MS)
    }
  }

  /** Publishes a background task's lasting failure in the status and the metrics, or clears it with null. @throws BackupError */
  setTaskProblem(task: string, problem: string | null): Promise<void> {
    const message = problem?.slice(0, PROBLEM_LENGTH_MAX)
    return this.changeStore((store) => {
      if (store === null || store.taskProblems.find((one) => one.task === task)?.message === message)
        return null
      const others = store.taskProblems.filter((one) => one.task !== task)
      return { ...store, taskProblems: message === undefined ? others : [...others, { task, message }] }
    })
  }
}

function timedOutResult(error: unknown): AlterStateResult & { readonly lastOffset?: number } {
  return { errorCode: ErrorCode.REQUEST_TIMED_OUT, errorMessage: messageOf(error) }
}

const PERMANENT_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.UNSUPPORTED_VERSION,
  ErrorCode.INVALID_REQUEST,
  ErrorCode.INVALID_REPLICATION_FACTOR,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
])

function toBackupError({ errorCode, errorMessage }: AlterStateResult): BackupError {
  const message = errorMessage ?? errorInfo(errorCode).name
  return PERMANENT_ERRORS.has(errorCode)
    ? new BackupError(message, true)
    : new BackupError(`no controller responds (${message})`)
}
