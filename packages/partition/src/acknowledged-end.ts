/**
 * Tracks records that are acknowledged to producers but not yet readable. With acks=1 a record is acknowledged right after
 * the write, while the high watermark still waits for the disk (under `flush.policy=commit`) and for the followers. A
 * client that then asks for the partition's end waits for the high watermark, so that the end includes its own records.
 *
 * Owns: the acknowledged end offset, and the waits for it. Must not know: the requests.
 * Invariant: every wait has a limit, so a stuck follower or disk can't block a response.
 */
import type { Offset } from '@millrace/base'
import type { Deadline, Deadlines } from './deadlines.ts'

/** Longest wait for the high watermark: more than a replication round trip, but an acceptable response delay. */
const WAIT_MS_MAX = 500
/** Longest wait if the partition has one replica. It then waits only for an fsync, which can take seconds on a busy disk. */
const ONLY_REPLICA_WAIT_MS_MAX = 5000

interface ReadableWaiter {
  readonly endOffset: Offset
  readonly deadline: Deadline
  readonly onReadable: () => void
}

export class AcknowledgedEnd {
  readonly #deadlines: Deadlines
  readonly #onAdvanced: () => void
  readonly #waits = new Set<ReadableWaiter>()
  #endOffset = 0 as Offset

  /** @param onAdvanced runs before a producer gets its response */
  constructor(deadlines: Deadlines, onAdvanced: () => void = () => {}) {
    this.#deadlines = deadlines
    this.#onAdvanced = onAdvanced
  }

  get endOffset(): Offset {
    return this.#endOffset
  }

  onAcknowledged(endOffset: Offset): void {
    if (endOffset <= this.#endOffset) return
    this.#endOffset = endOffset
    this.#onAdvanced()
  }

  /** Resolves when everything acknowledged so far can be read, or on timeout. */
  whenReadable(isOnlyReplica = false): Promise<void> {
    return new Promise((resolve) => {
      const settle = (): void => {
        this.#waits.delete(wait)
        this.#deadlines.cancel(wait.deadline)
        resolve()
      }
      const wait: ReadableWaiter = {
        endOffset: this.#endOffset,
        deadline: this.#deadlines.after(isOnlyReplica ? ONLY_REPLICA_WAIT_MS_MAX : WAIT_MS_MAX, settle),
        onReadable: settle,
      }
      this.#waits.add(wait)
    })
  }

  onHighWatermark(offset: Offset): void {
    for (const { endOffset, onReadable } of this.#waits) if (endOffset <= offset) onReadable()
  }

  /** Ends all waits, because this replica no longer leads. */
  reset(): void {
    this.#endOffset = 0 as Offset
    for (const { onReadable } of this.#waits) onReadable()
  }
}
