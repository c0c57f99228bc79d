/**
 * What each consumer group is to one input partition, and so whether the partition's clock waits for that group.
 *
 * Owns: adding writers to the clock and removing them, except that a record adds its own writer.
 * Must not know: how commits are fetched, the texts of warnings.
 * Invariant: unless its records count as a producer's, a writer stays in the clock until all its records have been read.
 */
import { getOrInsert } from '@millrace/base'
import type { InputClock } from './input-clock.ts'
import { IDLE_MS_DEFAULT } from './producer-clock.ts'

export type WriterState =
  /** The group's commits don't name the topic as an output. */
  | 'absent'
  /** The group's outputs are still unknown, because a handler names a topic only by writing to it. */
  | 'possible'
  /** The clock follows the group's watermark. */
  | 'followed'
  /** The group depends on this topic itself. Its records count as a producer's, or time could never advance. */
  | 'cyclic'
  /** The group's time stays far behind what `time` extracts here. Its records count as a producer's too, for good. */
  | 'unrelated'
  /** This client may not describe the group. */
  | 'denied'

/** What a group's commits say about the topic. */
export interface Finding {
  readonly kind: 'absent' | 'possible' | 'writes' | 'cyclic' | 'denied'
}

/** How far the partition has been read. */
export interface ReadProgress {
  readonly monoMs: number
  readonly readOffset: number
  /** Negative if unknown. */
  readonly endOffset: number
  readonly isCaughtUp: boolean
}

/** Why the clock does not wait for a group that seems to write the topic. */
export type WriterWarning = 'unrelated' | 'unseen'

interface Entry {
  state: WriterState
  /** How many of the group's records in a row had a time far ahead of the group's own. */
  farBehindCount: number
  /** The partition's end offset after the group's last record was read. */
  lastEnd: { readonly heardAtMs: number; readonly endOffset: number } | null
}

const UNRELATED_MESSAGES = 10

export class WriterStates {
  readonly #clock: InputClock
  readonly #entries = new Map<string, Entry>()

  constructor(clock: InputClock) {
    this.#clock = clock
  }

  get hasPossible(): boolean {
    return [...this.#entries.values()].some(({ state }) => state === 'possible')
  }

  stateOf(group: string): WriterState {
    return this.#entries.get(group)?.state ?? 'absent'
  }

  countsAsProducer(group: string): boolean {
    const state = this.stateOf(group)
    return state === 'cyclic' || state === 'unrelated'
  }

  /** @param isFarBehind whether the group's time is far behind the one that this run has extracted from the record */
  onRecord(group: string, isFarBehind: boolean): void {
    const entry = getOrInsert(this.#entries, group, newEntry)
    entry.farBehindCount = isFarBehind ? entry.farBehindCount + 1 : 0
    if (entry.farBehindCount >= UNRELATED_MESSAGES) entry.state = 'unrelated'
  }

  onFinding(group: string, { kind }: Finding, progress: ReadProgress): WriterWarning | null {
    const entry = getOrInsert(this.#entries, group, newEntry)
    const writer = this.#clock.findWriter(group)
    entry.state = nextState(entry.state, kind)
    if (entry.state === 'followed') this.#clock.addWriter(group, progress.monoMs)
    else if (kind === 'writes' || kind === 'cyclic') {
      if (writer !== undefined) this.#clock.removeWriter(writer, false)
      return kind === 'writes' ? 'unrelated' : null
    } else if (writer !== undefined) {
      // The headers of a backlog still carry watermarks, and a record can be visible before its commit. So wait for silence.
      const isRead = hasReadAll(entry, writer.heardAtMs, progress)
      const isSilent =
        (kind === 'denied' ? progress.isCaughtUp : isRead) &&
        progress.monoMs - writer.heardAtMs >= IDLE_MS_DEFAULT
      if (isSilent) this.#clock.removeWriter(writer, kind === 'denied')
      if (isSilent || kind === 'denied') return 'unseen'
    } else if (entry.state === 'absent') this.#entries.delete(group)
    return null
  }
}

function newEntry(): Entry {
  return { state: 'followed', farBehindCount: 0, lastEnd: null }
}

function nextState(state: WriterState, kind: Finding['kind']): WriterState {
  if (state === 'unrelated') return state
  if (kind === 'writes') return 'followed'
  return state === 'cyclic' ? state : kind
}

/** Other writers may keep the partition from ever being caught up, so the end of the moment must do. */
function hasReadAll(entry: Entry, heardAtMs: number, { readOffset, endOffset }: ReadProgress): boolean {
  if (endOffset >= 0 && entry.lastEnd?.heardAtMs !== heardAtMs) entry.lastEnd = { heardAtMs, endOffset }
  return readOffset >= (entry.lastEnd?.endOffset ?? Infinity)
}
