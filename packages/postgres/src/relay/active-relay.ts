/** Drives a `RelayCore` for as long as this relay is the active one. Owns the transactional producer. */
import { messageOf, targetOfScheduleTopic } from '@millrace/base'
import { BaseCluster, delay, MillraceError, SerdeError, TimeoutError, withinScope } from '@millrace/client'
import type { ClientOptions, Cluster } from '@millrace/client'
import { isRecordError } from '@millrace/handlers'
import { Producer, SendManyError } from '@millrace/producer-client'
import type { ProducerOptions } from '@millrace/producer-client'
import { ensureScheduleTopic } from '@millrace/producer-client/scheduling'
import type { Checkpoint } from '../core/checkpoint.ts'
import type { Problem, RelayEffect } from '../core/effect.ts'
import type { Failure, RelayEvent } from '../core/event.ts'
import { RelayCore } from '../core/relay-core.ts'
import { toRecord } from '../outbox-row.ts'
import type { StoredRow } from '../outbox-row.ts'
import type { OutboxTable } from '../outbox-table.ts'
import type { CheckpointTopic } from './checkpoint-topic.ts'
import { MESSAGE_BYTES_LIMIT } from './relay-options.ts'
import type { RelaySettings } from './relay-options.ts'

export interface RelayContext {
  readonly cluster: Cluster
  readonly clientOptions: ClientOptions
  readonly settings: RelaySettings
  readonly table: OutboxTable
  readonly topic: CheckpointTopic
  /** Aborts the running effect. */
  readonly signal: AbortSignal
  /** Gets null when the relay works again. */
  readonly onProblem: (error: Error | null) => void
}

type Step = Exclude<RelayEffect<StoredRow>, { kind: 'resign' | 'mismatch' }>

/** If the only relay crashes in a transaction, the readers of its topics wait this long. */
const TRANSACTION_TIMEOUT_MS = 30_000
const READ_AHEAD_FROM_ROWS = 100
const TOPIC_REJECTIONS: ReadonlySet<string> = new Set([
  'TOPIC_AUTHORIZATION_FAILED',
  'UNKNOWN_TOPIC_OR_PARTITION',
])

export function producerOptionsOf({ clientOptions, settings, topic }: RelayContext): ProducerOptions {
  return {
    ...clientOptions,
    transactionalId: topic.name,
    transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
    requestBytesMax: MESSAGE_BYTES_LIMIT,
    compression: settings.compression,
    // It would create a deleted checkpoint topic again, without compaction.
    allowAutoTopicCreation: false,
  }
}

/** Runs one call of the table within `requestTimeoutMs`, so that a frozen database can't hold the relay for good. */
export function withinSqlTimeout<Result>(
  { cluster, table, signal }: RelayContext,
  call: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const timeoutMs = cluster.options.requestTimeoutMs
  const text = `a statement on ${table.names.rows} took over ${timeoutMs} ms (requestTimeoutMs). Check the database, its locks, and that the pool has a free connection`
  const createError = (): Error => new MillraceError('OUTBOX_DATABASE', text, true)
  return withinScope(cluster.env, cluster.scope({ timeoutMs, signal }), createError, call)
}

export class ActiveRelay {
  readonly #context: RelayContext
  readonly #core: RelayCore<StoredRow>
  #producer: Producer | null = null
  /** The rows' topics that have been checked since the last recovery. */
  readonly #checkedTopics = new Set<string>()
  #lastError: Error | null = null
  /** Aborted by `wake`. Replaced before each read, so that a call during the read is not lost. */
  #woken = new AbortController()
  #wait = new AbortController()
  #isStopping = false

  constructor(context: RelayContext, outboxId: string) {
    this.#context = context
    this.#core = new RelayCore({ ...context.settings, outboxId })
  }

  /** Resolves after `stop`, or when the relay resigns. @throws MillraceError `OUTBOX_MISMATCH` */
  async run(): Promise<void> {
    const core = this.#core
    try {
      // A stopping relay still deletes what it has sent, so that the table does not show those rows as waiting.
      while (!this.#isStopping || core.effect.kind === 'delete') {
        const { effect } = core
        if (effect.kind === 'resign') return
        if (effect.kind === 'mismatch') throw this.#context.topic.createMismatchError()
        core.step(await this.#execute(effect).catch((error: unknown) => this.#toFailedEvent(error)))
      }
    } finally {
      await this.#closeProducer()
    }
  }

  wake(): void {
    this.#woken.abort()
  }

  /** Lets the running effect end. */
  stop(): void {
    this.#isStopping = true
    this.#woken.abort()
    this.#wait.abort()
  }

  async #execute(effect: Step): Promise<RelayEvent<StoredRow>> {
    const context = this.#context
    const { cluster, table, topic, onProblem } = context
    switch (effect.kind) {
      case 'fence':
        return { kind: 'fenced', markerOffset: await this.#fence() }
      case 'read-checkpoint': {
        const createError = (): Error =>
          new TimeoutError(`the checkpoint in topic ${topic.name} could not be read in time`)
        const scope = cluster.scope({ signal: context.signal })
        const read = (signal: AbortSignal): Promise<Checkpoint | null> =>
          topic.readLast(effect.markerOffset + 1, signal)
        return {
          kind: 'checkpoint-read',
          checkpoint: await withinScope(cluster.env, scope, createError, read),
        }
      }
      case 'read-rows':
        if (this.#woken.signal.aborted) this.#woken = new AbortController()
        return {
          kind: 'rows-read',
          rows: await withinSqlTimeout(context, (signal) => table.readRows(effect.limit, signal)),
        }
      case 'publish': {
        const reading = this.#maybeReadAhead(effect.rows.length, effect.checkpoint)
        await this.#publish(effect.rows, effect.checkpoint)
        onProblem(null)
        return { kind: 'published', nextRows: await reading }
      }
      case 'delete': {
        const count = await withinSqlTimeout(context, (signal) => table.deleteRows(effect.checkpoint, signal))
        return { kind: 'deleted', count }
      }
      case 'idle':
        onProblem(null)
        return await this.#sleep(effect.delayMs, this.#woken.signal)
      case 'back-off':
        onProblem(this.#describe(effect.problem))
        return await this.#sleep(effect.delayMs, this.#wait.signal)
    }
  }

  async #fence(): Promise<number> {
    const { cluster, topic, signal } = this.#context
    await this.#closeProducer()
    this.#checkedTopics.clear()
    await topic.ensure(cluster.scope({ signal }))
    this.#producer = new Producer(producerOptionsOf(this.#context))
    return (await this.#producer.transaction((transaction) => topic.sendMarker(transaction), { signal }))
      .offset
  }

  /** A large batch suggests a backlog. Never rejects: after a failure the core asks for a read, which reports it. */
  async #maybeReadAhead(rowCount: number, sending: Checkpoint): Promise<readonly StoredRow[]> {
    const { table, settings } = this.#context
    if (rowCount < Math.min(settings.batchSize, READ_AHEAD_FROM_ROWS)) return []
    // The limit grows as the core's does, so a batch that was halved stays small.
    const limit = Math.min(settings.batchSize, 2 * rowCount)
    return await withinSqlTimeout(this.#context, (signal) => table.readAhead(limit, sending, signal)).catch(
      () => [],
    )
  }

  async #publish(rows: readonly StoredRow[], checkpoint: Checkpoint): Promise<void> {
    const { cluster, table, topic, signal } = this.#context
    const byTopic = Map.groupBy(rows, (row) => row.topic)
    await this.#ensureTopics([...byTopic.keys()].filter((name) => !this.#checkedTopics.has(name)))
    await this.#producer!.transaction(
      (transaction) => {
        for (const [name, own] of byTopic) void transaction.sendMany(name, own.map(toRecord))
        void topic.sendCheckpoint(transaction, checkpoint)
      },
      { signal },
    )
    if (checkpoint.rejection === undefined) return
    const text = `the row ${checkpoint.ids[0]} goes to ${table.names.deadLetters}: ${checkpoint.rejection}`
    cluster.warnings.warn(`outbox:dead-letter:${checkpoint.ids[0]}`, text)
  }

  /** Creates missing topics as `Producer.send` and `Producer.schedule` do. */
  async #ensureTopics(names: readonly string[]): Promise<void> {
    if (names.length === 0) return
    const { clientOptions, settings, signal } = this.#context
    const { allowAutoTopicCreation } = settings
    const cluster = new BaseCluster({ ...clientOptions, kind: 'producer', allowAutoTopicCreation })
    try {
      for (const name of names) {
        const [target, scope] = [targetOfScheduleTopic(name), cluster.scope({ signal })]
        if (target === null) await cluster.topic(name, scope)
        else {
          const { retentionProblem } = await ensureScheduleTopic(cluster, target, scope)
          if (retentionProblem !== null) throw new MillraceError('CONFIG', retentionProblem)
        }
        this.#checkedTopics.add(name)
      }
    } finally {
      cluster.close()
    }
  }

  async #sleep(delayMs: number, signal: AbortSignal): Promise<RelayEvent<StoredRow>> {
    // The wait rejects only when it is ended early.
    await delay(this.#context.cluster.env.timers, delayMs, signal).catch(() => undefined)
    return { kind: 'waited' }
  }

  async #closeProducer(): Promise<void> {
    // A transaction that is still running is of no use, and the next recovery finds out how it has ended.
    await this.#producer?.close({ timeoutMs: 1 }).catch(() => undefined)
    this.#producer = null
  }

  #toFailedEvent(error: unknown): RelayEvent<StoredRow> {
    this.#lastError = error as Error
    return { kind: 'failed', failure: { text: messageOf(error), blame: blameFor(error) } }
  }

  #describe(problem: Problem<StoredRow>): Error {
    const { rows } = this.#context.table.names
    const cause = this.#lastError!
    if (problem.kind === 'failed') return cause
    if (problem.kind === 'not-deleted') {
      const text = `sent rows are still in ${rows} after their deletion. If this repeats, look for a trigger or a row-level security policy`
      return new MillraceError('OUTBOX_DATABASE', text, true)
    }
    const { id, topic } = problem.row
    const text = `the row ${id} for topic ${topic} is rejected, and holds up all later rows: ${messageOf(cause)}. Correct that, or drop the message with DELETE FROM ${rows} WHERE id = '${id}'`
    return new MillraceError('OUTBOX_BLOCKED', text, false, cause)
  }
}

function blameFor(error: unknown): Failure['blame'] {
  if (error instanceof SendManyError) return blameFor(error.cause)
  if (isRecordError(error) || error instanceof SerdeError) return 'row'
  return TOPIC_REJECTIONS.has((error as MillraceError).code) ? 'topic' : 'other'
}
