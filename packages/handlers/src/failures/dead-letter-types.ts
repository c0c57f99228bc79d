/** The option and result types of `consumer.deadLetters` and `consumer.redrive`. */
import {
  callback,
  custom,
  flag,
  isObject,
  listOf,
  oneOf,
  type Option,
  type OptionTable,
  text,
} from '@millrace/base'
import { CALL_OPTIONS } from '@millrace/client'
import type { CallOptions, TopicRef } from '@millrace/client'
import type { Message, MessageHeader } from '@millrace/reader'
import { TOPIC_OPTION } from '../run/run-options.ts'
import type { Failure } from './failure-headers.ts'

/** A record of a dead-letter topic. `topic`, `partition`, `offset` and `timestamp` are the dead letter's, not the original's. */
export interface DeadLetter extends Message<Buffer | null, Buffer | null> {
  /** Where the message came from, and why it failed. */
  readonly failure: Failure
  /** The headers of the original record: `headers` without those of the failure. */
  readonly originalHeaders: readonly MessageHeader[]
  /**
   * False if a broker has written this dead letter without a copy of the record, and the record can't be read from its topic either.
   * Key and value are then null, and no redrive sends it.
   */
  readonly hasRecord: boolean
  /** Whether this dead letter has been redriven. If the message fails again, it becomes a new dead letter. */
  readonly isRedriven: boolean
  /** Whether this dead letter was discarded, which excludes it from every redrive. */
  readonly isDiscarded: boolean
}

/** A partition and offset in the dead-letter topic. */
export interface LetterPlace {
  readonly partition: number
  readonly offset: number
}

/** A dead letter is its own place, so further fields are no mistake. */
export const PLACE_OPTION: Option<LetterPlace> = custom(
  '{ partition, offset }, with whole numbers from 0',
  (place) =>
    isObject(place) &&
    [place['partition'], place['offset']].every((each) => Number.isSafeInteger(each) && Number(each) >= 0),
)

/** Selects the group and topic for `consumer.deadLetters`. */
export interface DeadLettersOptions {
  /** Default: the consumer's `group`. */
  readonly group?: string | undefined
  /** The dead-letter topic. Default `dlq.<group>`, or, if that has no records, the topic that a share group's config names. `store.<group>._late` selects the records that a pipeline's `joinTable` or `map` has reported. */
  readonly topic?: TopicRef | undefined
}

export const DEAD_LETTERS_OPTIONS = {
  group: text(),
  topic: TOPIC_OPTION,
} satisfies OptionTable<DeadLettersOptions>

/**
 * Selects dead letters; by default, all that were neither redriven nor discarded. `timeoutMs` limits the whole call, and has
 * no default.
 */
export interface LetterSelection extends CallOptions {
  /** Only the dead letters for which this returns true. It must not be async. */
  readonly filter?: ((letter: DeadLetter) => boolean) | undefined
  /** Only this dead letter. A redrive or discard also covers its duplicates within 20,000 offsets. */
  readonly at?: LetterPlace | undefined
  /** Includes dead letters that were already redriven, so that a redrive sends them again. Default false. */
  readonly includeRedriven?: boolean | undefined
  /** Each partition's end offset, such as a plan's `until`. Unlisted partitions are skipped. Default: the current end offsets. */
  readonly until?: readonly LetterPlace[] | undefined
}

export interface ListLettersOptions extends LetterSelection {
  /** Continues after this dead letter, for the next page. */
  readonly after?: LetterPlace | undefined
  /** Includes dead letters that were discarded. Default false. */
  readonly includeDiscarded?: boolean | undefined
}

/** Which of the waiting dead letters to discard. By default, all. */
export type DiscardOptions = Omit<LetterSelection, 'includeRedriven'>

export const DISCARD_OPTIONS = {
  ...CALL_OPTIONS,
  filter: callback("a function, such as ({ failure }) => failure.exception === 'TypeError'"),
  at: PLACE_OPTION,
  until: listOf(PLACE_OPTION, "a list of { partition, offset }, such as a plan's until"),
} satisfies OptionTable<DiscardOptions>

export const LIST_LETTERS_OPTIONS = {
  ...DISCARD_OPTIONS,
  includeRedriven: flag(),
  after: PLACE_OPTION,
  includeDiscarded: flag(),
} satisfies OptionTable<ListLettersOptions>

/** What `discard` would do with the same options. */
export type DiscardPlan = Pick<
  RedrivePlan,
  'group' | 'topic' | 'letters' | 'errors' | 'otherErrors' | 'unreadable' | 'until'
>

/**
 * Replacements for a dead letter's key, value or headers in a redrive. A field that you leave out is sent unchanged. Strings are
 * sent as UTF-8.
 */
export interface LetterEdit {
  readonly key?: string | Uint8Array | null | undefined
  readonly value?: string | Uint8Array | null | undefined
  /** Replaces all `originalHeaders`. */
  readonly headers?:
    | readonly { readonly key: string; readonly value: string | Uint8Array | null }[]
    | undefined
}

export interface RedriveOptions extends LetterSelection {
  /**
   * Where to send the dead letters.
   *
   * `group`, the default, sends them to `retry.<group>.0`, which only this group's `run` reads.
   *
   * `source` sends them to their original partition, without the failure headers. Every group that reads the topic then sees the
   * messages again. A group with state must use `source`.
   */
  readonly to?: 'group' | 'source' | undefined
  /**
   * With `to: 'source'`, a dead letter is sent only to a topic in which the group has a committed offset, or to one of these.
   * Name a topic here if the group has lost its offsets.
   */
  readonly allowSources?: readonly string[] | undefined
  /**
   * A function that changes each message before it is sent to the group. The message's origin and the stored dead letter stay as
   * they are. The function must not be async, and can't be combined with `to: 'source'`. `plan` calls it too, so that errors in
   * the function show up before anything is sent.
   */
  readonly edit?: ((letter: DeadLetter) => LetterEdit) | undefined
}

export const REDRIVE_OPTIONS = {
  ...DISCARD_OPTIONS,
  includeRedriven: flag(),
  to: oneOf(['group', 'source']),
  allowSources: listOf(text(), "a list of topics' names, such as ['orders']"),
  edit: callback(),
} satisfies OptionTable<RedriveOptions>

/** Dead letters that a redrive to the source skips, because their headers name a topic that the group is not known to read. */
export interface HeldLetters {
  readonly letters: number
  /** The source topics of the skipped dead letters: the first 10 that have valid names. */
  readonly topics: readonly string[]
  readonly first: LetterPlace
  /** A readable summary, with possible causes. */
  readonly text: string
}

/** How brokers write a share group's dead letters. */
export interface EnableDeadLettersOptions extends CallOptions {
  /** Whether a dead letter contains its record, so that it outlasts the retention of the record's topic. Default true. */
  readonly copyRecords?: boolean | undefined
}

export const ENABLE_OPTIONS = {
  ...CALL_OPTIONS,
  copyRecords: flag(true),
} satisfies OptionTable<EnableDeadLettersOptions>

/** What a redrive has done. */
export interface RedriveResult {
  readonly sent: number
}

/** What a redrive with the same options would send. */
export interface RedrivePlan {
  readonly group: string
  /** The dead-letter topic. */
  readonly topic: string
  readonly to: 'group' | 'source'
  readonly letters: number
  /** How many of the selected dead letters were already redriven; 0 without `includeRedriven`. */
  readonly redriven: number
  /** Dead letters by source topic, with the topic that they would be sent to. The most frequent come first. */
  readonly sources: readonly { readonly topic: string; readonly target: string; readonly letters: number }[]
  /** Dead letters by source topic and error, for the first 1,000 different errors. The most frequent come first. */
  readonly errors: readonly PlannedError[]
  /** Dead letters with an error that is not in `errors`. */
  readonly otherErrors: number
  /** Records that can't be sent, because their headers name no group or origin, or because they lack the message. */
  readonly unreadable: number
  /** Dead letters that repeat a message in `letters`, and would count as redriven with it. Absent if there are none. */
  readonly duplicates?: number
  /** Dead letters that would be skipped, and are not counted in `letters`. Absent if there are none. */
  readonly held?: HeldLetters
  /** The end offsets that the plan covers. Pass them to `redrive` to exclude dead letters that arrive later. */
  readonly until: readonly LetterPlace[]
}

/** The number of dead letters in a redrive's plan that share a source topic and an error. */
export interface PlannedError {
  /** The source topic. */
  readonly topic: string
  readonly exception: string
  readonly message: string
  readonly letters: number
}

/** The total number of dead letters, and how many of them were neither redriven nor discarded. */
export interface LetterCount {
  /** Records in the dead-letter topic. */
  readonly total: number
  /** The number of dead letters that were neither redriven nor discarded. */
  readonly waiting: number
}
