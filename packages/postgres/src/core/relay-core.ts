/**
 * The steps of the active relay. Recovery: fence → read the checkpoint → delete its rows. Then rounds: read rows → publish → delete.
 *
 * Must not know: SQL, records, time, the election. Safety rests on the fencing alone, so two cores may run at once.
 * Invariants: a checkpoint is replaced only after its rows are deleted. Every failed `publish` is followed by a recovery. There is no
 * cursor, because rows don't commit in the order of their numbers.
 */
import { assert, backoffMs } from '@millrace/base'
import { checkpointOf, listsAny } from './checkpoint.ts'
import type { Checkpoint, RowIdentity } from './checkpoint.ts'
import type { Problem, RelayEffect } from './effect.ts'
import type { Failure, RelayEvent } from './event.ts'

export interface RelayCoreConfig {
  readonly outboxId: string
  readonly batchSize: number
  readonly pollIntervalMs: number
  readonly onFailure: 'retry' | 'dead-letter'
}

export const FAILURE_BACKOFF = { initialMs: 200, maxMs: 5000 }
const FIRST_POLL_MS = 10
const FAILURES_BEFORE_RESIGNING = 5

export class RelayCore<Row extends RowIdentity> {
  readonly #config: RelayCoreConfig
  #effect: RelayEffect<Row> = { kind: 'fence' }
  #afterWait: RelayEffect<Row> = { kind: 'fence' }
  /** The last committed checkpoint. Valid from the end of a recovery until a `publish` fails. */
  #checkpoint: Checkpoint
  /** Rows per batch. A failure halves it, which isolates a rejected row, and a success doubles it. */
  #limit: number
  /** The row that goes to the dead-letter table when it is read next. */
  #rejected: { readonly id: string; readonly text: string } | null = null
  /** Rows that were read during the last `publish`. Kept only until its `delete` ends. */
  #nextRows: readonly Row[] = []
  #emptyPolls = 0
  #failures = 0

  constructor(config: RelayCoreConfig) {
    this.#config = config
    this.#checkpoint = checkpointOf(config.outboxId, [])
    this.#limit = config.batchSize
  }

  /** What the driver must do next. */
  get effect(): RelayEffect<Row> {
    return this.#effect
  }

  step(event: RelayEvent<Row>): void {
    this.#effect = this.#decide(event)
  }

  #decide(event: RelayEvent<Row>): RelayEffect<Row> {
    switch (event.kind) {
      case 'fenced':
        return { kind: 'read-checkpoint', markerOffset: event.markerOffset }
      case 'checkpoint-read':
        return this.#onCheckpointRead(event.checkpoint)
      case 'rows-read':
        return this.#onRowsRead(event.rows)
      case 'published':
        return this.#onPublished(event.nextRows)
      case 'deleted':
        return this.#onDeleted(event.count)
      case 'waited':
        return this.#afterWait
      case 'failed':
        return this.#onFailed(event.failure)
    }
  }

  #onCheckpointRead(checkpoint: Checkpoint | null): RelayEffect<Row> {
    const { outboxId } = this.#config
    // An empty checkpoint claims the topic for this database.
    if (checkpoint === null) return { kind: 'publish', rows: [], checkpoint: checkpointOf(outboxId, []) }
    if (checkpoint.outboxId !== outboxId) return { kind: 'mismatch' }
    this.#checkpoint = checkpoint
    return { kind: 'delete', checkpoint }
  }

  #onRowsRead(rows: readonly Row[]): RelayEffect<Row> {
    const { outboxId, pollIntervalMs } = this.#config
    const [first] = rows
    if (first === undefined) {
      this.#failures = 0
      this.#afterWait = this.#effect
      return {
        kind: 'idle',
        delayMs: backoffMs({ initialMs: FIRST_POLL_MS, maxMs: pollIntervalMs }, ++this.#emptyPolls),
      }
    }
    this.#emptyPolls = 0
    // A failover can undo a deletion, and a row-level security policy can silently prevent it.
    if (listsAny(this.#checkpoint, rows))
      return this.#backOff({ kind: 'not-deleted' }, { kind: 'delete', checkpoint: this.#checkpoint })
    const rejected = this.#rejected
    if (rejected?.id !== first.id) return { kind: 'publish', rows, checkpoint: checkpointOf(outboxId, rows) }
    // The move is committed as a checkpoint, so that a fenced relay can't move a row that its successor sends.
    return {
      kind: 'publish',
      rows: [],
      checkpoint: { ...checkpointOf(outboxId, [first]), rejection: rejected.text },
    }
  }

  #onPublished(nextRows: readonly Row[]): RelayEffect<Row> {
    assert(this.#effect.kind === 'publish', 'a relay has published without being asked to')
    this.#checkpoint = this.#effect.checkpoint
    this.#limit = Math.min(this.#config.batchSize, 2 * this.#limit)
    this.#nextRows = nextRows
    this.#rejected = null
    this.#failures = 0
    return { kind: 'delete', checkpoint: this.#checkpoint }
  }

  #onDeleted(count: number): RelayEffect<Row> {
    const rows = this.#nextRows
    this.#nextRows = []
    // If some rows were not deleted, only a new read shows whether they are still there.
    const isComplete = count === this.#checkpoint.ids.length
    return rows.length > 0 && isComplete ? this.#onRowsRead(rows) : { kind: 'read-rows', limit: this.#limit }
  }

  #onFailed({ blame, text }: Failure): RelayEffect<Row> {
    this.#nextRows = []
    const effect = this.#effect
    const recover = { kind: 'fence' } as const
    // The database's steps may simply be repeated.
    if (effect.kind === 'read-rows' || effect.kind === 'delete')
      return this.#backOff({ kind: 'failed' }, effect)
    if (effect.kind !== 'publish' || effect.rows.length === 0)
      return this.#backOff({ kind: 'failed' }, recover)
    this.#limit = Math.ceil(effect.rows.length / 2)
    if (blame === 'other') return this.#backOff({ kind: 'failed' }, recover)
    if (effect.rows.length > 1) return recover
    const row = effect.rows[0]!
    if (blame === 'topic' || this.#config.onFailure === 'retry')
      return this.#backOff({ kind: 'blocked', row }, recover)
    this.#rejected = { id: row.id, text }
    return recover
  }

  #backOff(problem: Problem<Row>, next: RelayEffect<Row>): RelayEffect<Row> {
    const resigns = ++this.#failures >= FAILURES_BEFORE_RESIGNING && problem.kind === 'failed'
    this.#afterWait = resigns ? { kind: 'resign' } : next
    return { kind: 'back-off', delayMs: backoffMs(FAILURE_BACKOFF, this.#failures), problem }
  }
}
