/**
 * One relay's life: checks its table and topic, joins the group that elects the active relay, and runs an `ActiveRelay` while it has the
 * checkpoint topic's partition.
 *
 * Once it has joined, only `OUTBOX_MISMATCH` ends it, because it shares its process with an application that can work without it.
 */
import { backoffMs, messageOf } from '@millrace/base'
import { abortable, BaseCluster, ClosedError, delay, isRetriable, MillraceError } from '@millrace/client'
import type { TopicPartition } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { pickClientOptions } from '@millrace/handlers'
import { Producer } from '@millrace/producer-client'
import { FAILURE_BACKOFF } from '../core/relay-core.ts'
import type { Backlog, OutboxTable } from '../outbox-table.ts'
import { ActiveRelay, producerOptionsOf, withinSqlTimeout } from './active-relay.ts'
import type { RelayContext } from './active-relay.ts'
import { CHECKPOINT_TOPIC_PREFIX, CheckpointTopic } from './checkpoint-topic.ts'
import { resolveRelaySettings } from './relay-options.ts'
import type { RelayOptions } from './relay-options.ts'

/** The result of `relay.status`. The numbers come from the database, so all relays report the same ones. */
export interface RelayStatus extends Backlog {
  /** Whether this relay is the one that publishes. */
  readonly isActive: boolean
  /** Why this relay's last attempt has failed, or a standby's warning of old rows; null once it works again. */
  readonly error: Error | null
}

/** How long `close` lets the running batch finish. */
const DRAIN_MS = 5000
/** How long a relay stays out of the group after it has resigned, so that another one gets the partition. */
const REJOIN_MS = 3000
const CLAIM_CHECK_MS = 2000
/** The pause between two checks of the table is this many times `pollIntervalMs`, and at most `STALLED_MS`. */
const POLLS_PER_CHECK = 10
/** A standby warns of rows that are this old. */
const STALLED_MS = 60_000

/** Publishes an outbox's rows. Get it from `outbox.relay`. It retries through outages, and reports them as warnings. */
export class Relay {
  /**
   * Resolves after `close`. Rejects if the relay can't start, for example without its table, and with `OUTBOX_MISMATCH`. If nothing
   * handles that rejection, it ends the process.
   */
  readonly done: Promise<void>
  readonly #name: string
  readonly #context: RelayContext
  readonly #consumer: Consumer
  readonly #closing = new AbortController()
  readonly #drained = new AbortController()
  readonly #ended: Promise<unknown>
  #active: ActiveRelay | null = null
  #error: Error | null = null
  #hasJoined = false

  /** @internal */
  constructor(name: string, table: OutboxTable, options: Omit<RelayOptions, 'pool'>) {
    const settings = resolveRelaySettings(options)
    const clientOptions = pickClientOptions(options)
    const cluster = new BaseCluster({ ...clientOptions, allowAutoTopicCreation: false })
    const { sessionTimeoutMs } = settings
    // Heartbeats go on while the event loop is blocked, so `maxPollIntervalMs` ends such a relay's turn.
    const timeouts = { sessionTimeoutMs, maxPollIntervalMs: 3 * sessionTimeoutMs }
    const group = CHECKPOINT_TOPIC_PREFIX + name
    this.#name = name
    this.#consumer = new Consumer({ ...clientOptions, ...timeouts, group, offsetReset: 'earliest' })
    const topic = new CheckpointTopic(group, cluster, this.#consumer)
    const onProblem = (error: Error | null): void => this.#report(error)
    this.#context = {
      cluster,
      clientOptions,
      settings,
      table,
      topic,
      signal: this.#drained.signal,
      onProblem,
    }
    // This rejects the producer's invalid options now, instead of in each recovery.
    void new Producer(producerOptionsOf(this.#context)).close()
    const running = this.#run()
    this.#ended = Promise.allSettled([running])
    this.done = running.then()
  }

  /** Polls the table now. Call it after a commit to save the wait for the next poll. It does nothing on a standby. */
  wake(): void {
    this.#active?.wake()
  }

  /** Counts the waiting rows. @throws MillraceError `OUTBOX_DATABASE`; ClosedError */
  async status(): Promise<RelayStatus> {
    const context = this.#context
    const backlog = await withinSqlTimeout(context, (signal) => context.table.readBacklog(signal))
    return { ...backlog, isActive: this.#active !== null, error: this.#error }
  }

  /** `status` in Prometheus' text format, for your application's `/metrics`. @throws the errors of `status` */
  async metrics(): Promise<string> {
    const { backlog, oldestAgeMs, deadLetters, isActive } = await this.status()
    const gauge = (name: string, help: string, value: number): string =>
      `# HELP ${name} ${help}\n# TYPE ${name} gauge\n${name}{outbox="${this.#name}"} ${value}\n`
    return [
      gauge('millrace_outbox_oldest_row_seconds', 'Age of the oldest row that waits.', oldestAgeMs / 1000),
      gauge('millrace_outbox_waiting_rows', 'Rows that wait to be published.', backlog),
      gauge('millrace_outbox_dead_letters', 'Rows in the dead-letter table.', deadLetters),
      gauge('millrace_outbox_relay_active', '1 if this relay is the one that publishes.', Number(isActive)),
    ].join('')
  }

  /** Finishes the running batch, for up to 5 seconds, and hands over to another relay. Other rows stay in the table. Never rejects. */
  async close(): Promise<void> {
    const { timers } = this.#context.cluster.env
    this.#closing.abort(new ClosedError('relay'))
    const timer = timers.after(DRAIN_MS, () => this.#drained.abort(new ClosedError('relay')))
    await this.#ended
    timers.cancel(timer)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #run(): Promise<void> {
    const { cluster } = this.#context
    const { signal } = this.#closing
    try {
      for (let failures = 0; !signal.aborted;) {
        let waitMs = REJOIN_MS
        try {
          await this.#takePart()
          failures = 0
        } catch (error) {
          if (signal.aborted) return
          const isMismatch = error instanceof MillraceError && error.code === 'OUTBOX_MISMATCH'
          if (isMismatch || !(this.#hasJoined || isRetriable(error))) throw error
          this.#report(error as Error)
          waitMs = backoffMs(FAILURE_BACKOFF, ++failures, cluster.env.rng.u32())
        }
        // The wait rejects only when the relay closes, which ends the loop.
        await delay(cluster.env.timers, waitMs, signal).catch(() => undefined)
      }
    } finally {
      this.#drained.abort(new ClosedError('relay'))
      cluster.close()
      await this.#consumer.close()
    }
  }

  /** One membership of the group. Resolves when the relay closes, resigns or loses the partition. */
  async #takePart(): Promise<void> {
    const context = this.#context
    const { cluster, table, topic } = context
    const closing = this.#closing.signal
    const { outboxId } = await abortable(
      withinSqlTimeout(context, (signal) => table.readState(signal)),
      closing,
    )
    await topic.ensure(cluster.scope({ signal: closing }))
    // The relay of another database must neither join the group nor fence the rightful relay.
    let isClaimed = await this.#isClaimedBy(outboxId)
    const [elected, deposed] = [new AbortController(), new AbortController()]
    const abortIfOurs = (controller: AbortController) => (partitions: readonly TopicPartition[]) => {
      if (partitions.some(({ partition }) => partition === 0)) controller.abort()
    }
    await using member = this.#consumer.subscribe(topic.name, {
      commit: 'manual',
      onAssigned: abortIfOurs(elected),
      onRevoked: abortIfOurs(deposed),
      onLost: abortIfOurs(deposed),
    })
    // The member only holds the partition, so its loop gets no batch, and ends only with an error.
    member.pause()
    const failures: unknown[] = []
    const onFailure = (error: unknown): void => {
      failures.push(error)
      deposed.abort()
    }
    member.batches().next().catch(onFailure)
    await abortable(member.connect(), closing)
    this.#hasJoined = true
    const ended = AbortSignal.any([closing, deposed.signal])
    const standbyEnded = AbortSignal.any([ended, elected.signal])
    this.#report(null)
    this.#watchTable(outboxId, ended).then(() => deposed.abort(), onFailure)
    try {
      while (!standbyEnded.aborted) {
        // The wait rejects only when the signal aborts, which ends the loop.
        await delay(cluster.env.timers, CLAIM_CHECK_MS, standbyEnded).catch(() => undefined)
        // The relays of two databases can join together, before either has claimed the topic.
        if (!standbyEnded.aborted) isClaimed ||= await this.#isClaimedBy(outboxId)
      }
      if (!ended.aborted) await this.#lead(outboxId, ended)
    } finally {
      deposed.abort()
    }
    if (failures.length > 0) throw failures[0]
  }

  /** Resolves when the membership ends, or the table gets another id. @throws errors that a retry won't cure */
  async #watchTable(outboxId: string, ended: AbortSignal): Promise<void> {
    const context = this.#context
    const { cluster, table, settings } = context
    const pauseMs = Math.min(POLLS_PER_CHECK * settings.pollIntervalMs, STALLED_MS)
    while (!ended.aborted) {
      let problem: Error | null = null
      try {
        await delay(cluster.env.timers, pauseMs, ended)
        const state = await withinSqlTimeout(context, (signal) => table.readState(signal))
        if (state.outboxId !== outboxId) return
        if (state.firstAgeMs > STALLED_MS) {
          const text = `rows wait in ${table.names.rows} while another relay is active. See that relay's log. If it serves a copy of this database, run UPDATE ${table.names.identity} SET id = gen_random_uuid() in the copy`
          problem = new MillraceError('OUTBOX_BLOCKED', text)
        }
      } catch (error) {
        if (!ended.aborted && !isRetriable(error)) throw error
        problem = error as Error
      }
      // The active relay reports its own problems.
      if (this.#active === null && !ended.aborted) this.#report(problem)
    }
  }

  /** @returns false if there is no checkpoint yet @throws MillraceError `OUTBOX_MISMATCH` */
  async #isClaimedBy(outboxId: string): Promise<boolean> {
    const { cluster, topic } = this.#context
    const checkpoint = await topic.peek(cluster.scope({ signal: this.#closing.signal }))
    if (checkpoint !== null && checkpoint.outboxId !== outboxId) throw topic.createMismatchError()
    return checkpoint !== null
  }

  async #lead(outboxId: string, ended: AbortSignal): Promise<void> {
    const active = new ActiveRelay(this.#context, outboxId)
    const stop = (): void => active.stop()
    this.#context.cluster.env.log.info({ outbox: this.#name }, 'this relay is now the active one')
    this.#active = active
    ended.addEventListener('abort', stop)
    try {
      await active.run()
    } finally {
      ended.removeEventListener('abort', stop)
      this.#active = null
    }
  }

  #report(error: Error | null): void {
    const { warnings } = this.#context.cluster
    const causeOf = (each: Error): string => `outbox:${this.#name}:${each.message}`
    if (this.#error !== null && error?.message !== this.#error.message) warnings.clear(causeOf(this.#error))
    this.#error = error
    if (error !== null)
      warnings.warn(causeOf(error), `the relay of outbox ${this.#name} keeps trying: ${messageOf(error)}`, {
        error,
      })
  }
}
