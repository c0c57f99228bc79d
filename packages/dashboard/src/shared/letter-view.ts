/** The JSON messages about dead letters between page and server. */
import type { RecordView } from './record-view.ts'

/** A place in the group's dead-letter topic. */
export interface LetterPlace {
  readonly partition: number
  readonly offset: number
}

export interface LetterLine extends LetterPlace {
  /** When the group gave up, in ms since 1970. */
  readonly timestamp: number
  readonly origin: LetterPlace & { readonly topic: string }
  readonly key: RecordView['key']
  readonly exception: string
  readonly message: string
}

/** Waiting letters, by partition and offset. */
export interface LetterPage {
  readonly letters: readonly LetterLine[]
  readonly hasMore: boolean
}

export interface LetterDetails extends LetterLine {
  readonly attempts: number
  readonly stacktrace: string
  readonly isRedriven: boolean
  readonly isDiscarded: boolean
  /** The message as the handler got it. */
  readonly record: RecordView
}

export interface RedriveQuestion {
  readonly group: string
  /** Null: all letters that wait. */
  readonly at: LetterPlace | null
  readonly to: 'group' | 'source'
}

export interface RedriveRequest extends RedriveQuestion {
  /** The plan's ends, so that no letter is sent that arrived after it. */
  readonly until: readonly LetterPlace[]
}

export interface RedrivePlanView extends RedriveRequest {
  readonly letters: number
  /** The topics that get the letters. */
  readonly targets: readonly string[]
  /** The most frequent ones. */
  readonly errors: readonly {
    readonly exception: string
    readonly message: string
    readonly letters: number
  }[]
  /** Records of the topic that can't be sent, because they aren't whole dead letters. */
  readonly unreadable: number
  /** Says which letters stay, because their headers name a topic that the group is not known to read. Null if none do. */
  readonly heldText: string | null
}
