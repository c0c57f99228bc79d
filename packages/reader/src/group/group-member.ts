/** A group member and the reader of its partitions, used by every consumer API. Joins when the reader is first used. */
import { rawTopic, type TopicPartition } from '@millrace/client'
import type { ReaderPlan } from '../read-plan.ts'
import { type GroupReaderStatus, monotonicToWallMs } from '../reader-status.ts'
import { Reader } from '../reader.ts'
import { MemberDriver, type MemberDriverOptions } from './member-driver.ts'
import { appendCause } from './member-errors.ts'

export interface GroupMemberOptions extends MemberDriverOptions {
  readonly open: (plan: ReaderPlan<unknown, unknown>) => Reader<unknown, unknown>
  /** Aborting closes the member. */
  readonly signal?: AbortSignal | undefined
  readonly onClosed?: () => void
}

export class GroupMember {
  readonly driver: MemberDriver
  readonly reader: Reader<unknown, unknown>
  readonly #options: GroupMemberOptions
  /** Whether `close` has finished. */
  isClosed = false
  #closing: Promise<void> | null = null

  constructor(options: GroupMemberOptions) {
    const { open, waitTimeout, subscribe, signal } = options
    this.#options = options
    const source = (this.driver = new MemberDriver(options))
    const plan = { ...rawTopic(''), cursors: [], wholeTopics: null, waitsForTopics: true, signal: undefined }
    this.reader = open({ ...plan, waitTimeout, unfinished: subscribe.unfinished, source })
    if (signal?.aborted === true) this.#onAbort()
    else signal?.addEventListener('abort', this.#onAbort, { once: true })
  }

  /** Each iteration buffers one batch, or with `wholeResponses` all of one partition's batches in a fetch response. */
  transferBatches(wholeResponses: boolean): AsyncIterator<unknown> {
    const { held } = this.#options.work
    return Reader.handBatches(
      this.reader,
      (batch) => held.get(batch.cursor.name)!.push(batch),
      wholeResponses,
    )
  }

  lag(partition?: TopicPartition): number | null {
    const lag = this.reader.lag(partition)
    if (this.#options.work.held.size > 0) return lag
    const { isJoined, waits } = this.driver.status()
    return isJoined && !waits.some((wait) => wait.for === 'rebalance' || wait.for === 'coordinator')
      ? lag
      : null
  }

  status(): GroupReaderStatus {
    const { clock } = this.driver.options.cluster.env
    const reading = this.reader.status()
    const { isJoined, identity, answeredAtMs, committedAtMs, waits } = this.driver.status()
    const toWallTime = (monoMs: number | null): number | null =>
      monoMs === null ? null : monotonicToWallMs(clock, monoMs)
    const waiting = waits.map(({ sinceMs, message, problem, ...wait }) => ({
      ...wait,
      since: monotonicToWallMs(clock, sinceMs),
      message: appendCause(message, problem),
    }))
    const responseTimes = [reading.lastAnswerAt, toWallTime(answeredAtMs)].filter((at) => at !== null)
    return {
      joined: isJoined,
      memberId: identity.memberId === '' ? null : identity.memberId,
      lastAnswerAt: responseTimes.length === 0 ? null : Math.max(...responseTimes),
      lastCommitAt: toWallTime(committedAtMs),
      lag: this.lag(),
      waiting: [...waiting, ...reading.waiting],
      lastReset: reading.lastReset,
    }
  }

  /** @param waitMs how long to wait for the message that is being processed */
  close(waitMs: number): Promise<void> {
    const leaving = this.driver.close(waitMs)
    return (this.#closing ??= this.#closeAfter(leaving))
  }

  async #closeAfter(leaving: Promise<void>): Promise<void> {
    try {
      await leaving
    } finally {
      this.#options.signal?.removeEventListener('abort', this.#onAbort)
      this.#options.onClosed?.()
      await this.reader.close()
      this.isClosed = true
    }
  }

  /**
   * Closes the member when the signal aborts, and waits without a time limit for the application to finish its current message.
   * That can't deadlock, because no application loop awaits this close.
   */
  readonly #onAbort = (): void => {
    // Ignore the rejection: the reader's loop throws the error, and so does `close`.
    this.close(Infinity).catch(() => undefined)
  }
}
