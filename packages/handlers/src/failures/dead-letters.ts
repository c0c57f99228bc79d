/** A group's dead letters in one topic: the calls that applications, the command line and the dashboard make. */
import { type AnyOptionTable, getOrInsert, groupTopicName } from '@millrace/base'
import {
  abortable,
  CALL_OPTIONS,
  checkOptions,
  ConfigError,
  resolveOptions,
  topicNameOf,
} from '@millrace/client'
import type { CallOptions } from '@millrace/client'
import { enableBrokerDeadLetters, findConfiguredTopic, findDefaultTopic } from './broker-dead-letters.ts'
import {
  DEAD_LETTERS_OPTIONS,
  DISCARD_OPTIONS,
  ENABLE_OPTIONS,
  LIST_LETTERS_OPTIONS,
  PLACE_OPTION,
  REDRIVE_OPTIONS,
} from './dead-letter-types.ts'
import type {
  DeadLetter,
  DeadLettersOptions,
  DiscardOptions,
  DiscardPlan,
  EnableDeadLettersOptions,
  LetterCount,
  LetterPlace,
  ListLettersOptions,
  RedriveOptions,
  RedrivePlan,
  RedriveResult,
} from './dead-letter-types.ts'
import { discard } from './discard.ts'
import { DeadLetterOperation } from './dead-letter-operation.ts'
import type { DeadLetterHost } from './dead-letter-operation.ts'
import { countDeadLetters } from './dead-letter-count.ts'
import { DeadLetterScan } from './dead-letter-scan.ts'
import { takeSnapshot } from './redrive-progress.ts'
import { planRedrive } from './redrive-plan.ts'
import { redrive } from './redrive.ts'
import { validateRedriveTarget } from './state-guard.ts'
import { requireTopicName } from './topic-names.ts'

/** The latest unfinished redrive or discard, by consumer and group. The next call awaits it, to see its recorded progress. */
const pendingOperations = new WeakMap<DeadLetterHost, Map<string, Promise<unknown>>>()

/**
 * Lists, redrives or discards a group's dead letters. It does not join the group, so it works whether or not the group is
 * running. Each call covers only the dead letters that existed when the call began. Dead letters of other groups in the same
 * topic are left out.
 *
 * Besides the errors of readers and producers, calls can reject with a `MillraceError` that has one of these codes:
 * - `NO_DEAD_LETTER_TOPIC`: the topic does not exist,
 * - `NO_DEAD_LETTER`: the group has no dead letter at the given partition and offset,
 * - `GROUP_HAS_STATE`: the group keeps state, so a redrive and its plan need `to: 'source'`,
 * - `GROUP_HAS_NO_WORKER`: a share group's members are other clients, so a redrive and its plan need `to: 'source'`,
 * - `REDRIVE_PROGRESS_LOST`: it is no longer known which dead letters were redriven.
 *
 * @example
 * ```ts
 * const letters = consumer.deadLetters()
 * for await (const { offset, failure } of letters.list()) console.log(offset, failure.message)
 * await letters.redrive({ filter: ({ failure }) => failure.exception === 'TimeoutError' })
 * ```
 */
export class DeadLetters {
  readonly group: string
  /** The dead-letter topic. Without the option `topic`, the first call may replace it by the one that the group's config names. */
  readonly topic: string
  readonly #host: DeadLetterHost
  readonly #isTopicGiven: boolean
  #isTopicSettled: boolean

  /** @internal Use `Consumer.deadLetters`. @unpublished */
  constructor(host: DeadLetterHost, options: DeadLettersOptions) {
    checkOptions('deadLetters', DEAD_LETTERS_OPTIONS, options)
    const { group = host.options.group } = options
    const topic = topicNameOf(options.topic)
    if (group === undefined || group === '')
      throw new ConfigError("dead letters belong to a group: new Consumer({ bootstrap, group: 'billing' })")
    this.group = group
    this.topic = topic ?? groupTopicName('dlq.', group)
    this.#host = host
    this.#isTopicSettled = this.#isTopicGiven = topic !== undefined
    requireTopicName('the dead-letter topic', this.topic, "Name the topic that has the group's dead letters")
  }

  /**
   * Estimates the number of dead letters from offset ranges. In a topic that groups share, the count includes the other groups'
   * dead letters. Transaction markers before a partition's last 2,000 offsets are counted too. `plan` counts exactly.
   *
   * @returns null if the topic does not exist
   */
  async count(options: CallOptions = {}): Promise<LetterCount | null> {
    checkOptions('count', CALL_OPTIONS, options)
    return await this.#runOperation(options, async (call) => {
      const snapshot = await takeSnapshot(call)
      return snapshot && (await countDeadLetters(call, snapshot))
    })
  }

  /** The dead letters by partition, and within a partition by offset. Leave the loop when you have enough. */
  async *list(options: ListLettersOptions = {}): AsyncGenerator<DeadLetter, void> {
    checkOptions('list', LIST_LETTERS_OPTIONS, options)
    const call = await this.#begin(options)
    try {
      const scan = await DeadLetterScan.start(call, options)
      for await (const verdicts of scan.results())
        for (const verdict of verdicts) if (typeof verdict !== 'string') yield verdict
    } finally {
      call.end()
    }
  }

  /** One dead letter, whether it waits, was redriven or was discarded. The rest of the topic is not read. */
  async get(at: LetterPlace, options: CallOptions = {}): Promise<DeadLetter> {
    checkOptions('get', CALL_OPTIONS, options)
    const { timeoutMs, signal } = options
    if (!PLACE_OPTION.accepts(at))
      throw new ConfigError(`the place of a dead letter must be ${PLACE_OPTION.expected[0]}`)
    for await (const deadLetter of this.list({
      at,
      includeRedriven: true,
      includeDiscarded: true,
      timeoutMs,
      signal,
    }))
      return deadLetter
    // The dead letter was deleted during the read. Call `get` again, which now throws the proper error.
    return await this.get(at, { timeoutMs, signal })
  }

  /** What `redrive` would send, and where. Sends nothing and creates no topic. */
  async plan(options: RedriveOptions = {}): Promise<RedrivePlan> {
    const selection = validateOptions('plan', options, REDRIVE_OPTIONS)
    return await this.#runOperation(options, async (call) => {
      const scan = await DeadLetterScan.start(call, selection)
      if (scan.scanRanges.length > 0) await validateRedriveTarget(call, selection)
      return await planRedrive(scan, selection)
    })
  }

  /**
   * Sends dead letters back to be handled again. They keep their original bytes, and their order within each partition. Progress
   * is recorded in the topic `retry.<group>.redriven`, so later redrives skip these dead letters, with or without a filter. A
   * message that has several waiting dead letters, as after a consumer's crash, is sent once.
   *
   * After an error or an abort, call `redrive` again to send the rest. Dead letters may be sent twice after a crash, or if two
   * processes redrive at the same time.
   *
   * @throws MillraceError `CREATE_FAILED` or `WRITE_FAILED`, with the remedy
   * @throws HeldLettersError if some dead letters name a source topic that the group is not known to read. The others are sent
   *   first.
   */
  async redrive(options: RedriveOptions = {}): Promise<RedriveResult> {
    const selection = validateOptions('redrive', options, REDRIVE_OPTIONS)
    return await this.#runSerially(options, (call) => redrive(call, selection))
  }

  /** What `discard` would do. Changes nothing. */
  async planDiscard(options: DiscardOptions = {}): Promise<DiscardPlan> {
    const selection = validateOptions('planDiscard', options, DISCARD_OPTIONS)
    const plan = await this.#runOperation(options, async (call) =>
      planRedrive(await DeadLetterScan.start(call, selection), selection, 'discard'),
    )
    const { group, topic, letters, errors, otherErrors, unreadable, until } = plan
    return { group, topic, letters, errors, otherErrors, unreadable, until }
  }

  /**
   * Permanently marks waiting dead letters as discarded: they no longer count as waiting, and no redrive sends them. The
   * records stay in the topic. Without a `filter`, it also discards the unreadable records. After an error, call it again for
   * the rest.
   *
   * @throws MillraceError `CREATE_FAILED` or `WRITE_FAILED`, with the remedy
   */
  async discard(options: DiscardOptions = {}): Promise<{ readonly discarded: number }> {
    const selection = validateOptions('discard', options, DISCARD_OPTIONS)
    return { discarded: await this.#runSerially(options, (call) => discard(call, selection)) }
  }

  /**
   * Names this topic as the one to which brokers write a share group's dead letters (KIP-1191), with this client's permissions. Apache
   * Kafka 4.4 writes none without that, and Millrace uses `dlq.GROUP`. It creates the topic if it is missing, and sets the configs of
   * the topic and the group. Without the option `topic`, a group that names a topic already keeps it.
   * @throws ConfigError if the topic is compacted, or would validate the schemas of copied records
   */
  async enable(options: EnableDeadLettersOptions = {}): Promise<{ readonly topic: string }> {
    const { copyRecords } = resolveOptions('enable', ENABLE_OPTIONS, options)
    return await this.#runOperation(options, async (call) => {
      if (!this.#isTopicGiven) call.topic = (await findConfiguredTopic(call)) ?? call.topic
      await enableBrokerDeadLetters(call, copyRecords)
      return { topic: call.topic }
    })
  }

  /** Runs a redrive or discard once this consumer's earlier ones for the same group have finished. */
  async #runSerially<Result>(
    options: CallOptions,
    work: (call: DeadLetterOperation) => Promise<Result>,
  ): Promise<Result> {
    const { group } = this
    const latest = getOrInsert(pendingOperations, this.#host, () => new Map<string, Promise<unknown>>())
    const earlier = latest.get(group) ?? Promise.resolve()
    const result = this.#runOperation(options, async (call) => {
      await abortable(earlier, call.signal)
      return await work(call)
    })
    const ended: Promise<unknown> = Promise.allSettled([earlier, result]).then(
      () => latest.get(group) === ended && latest.delete(group),
    )
    latest.set(group, ended)
    return await result
  }

  async #runOperation<Result>(
    options: CallOptions,
    work: (call: DeadLetterOperation) => Promise<Result>,
  ): Promise<Result> {
    const call = await this.#begin(options)
    try {
      return await work(call)
    } finally {
      call.end()
    }
  }

  async #begin(options: CallOptions): Promise<DeadLetterOperation> {
    const call = new DeadLetterOperation(this.#host, this.group, this.topic, options)
    if (this.#isTopicSettled) return call
    try {
      const topic = await findDefaultTopic(call)
      if (topic !== null && !this.#isTopicSettled) Object.assign(this, { topic })
      this.#isTopicSettled ||= topic !== null
      call.topic = this.topic
      return call
    } catch (error) {
      call.end()
      throw error
    }
  }
}

/** Rejects unknown options, because a call with a misspelled `filter` would select every dead letter. */
function validateOptions(what: string, options: RedriveOptions, table: AnyOptionTable): RedriveOptions {
  // Reject a filter function that is passed instead of the options. It would be ignored, selecting every dead letter.
  if (typeof options !== 'object' || options === null)
    throw new ConfigError(`${what} takes an object of options, such as { filter } or { at }`)
  checkOptions(what, table, options)
  for (const name of options.allowSources ?? [])
    requireTopicName('the source', name, 'Name each topic in full')
  if (options.edit !== undefined && options.to === 'source')
    throw new ConfigError(
      "an edited dead letter goes only to its group: leave out to: 'source', or send a new record with a producer",
    )
  return { ...options }
}
