/**
 * What each consumer group is to one input partition, and so whether the partition's clock waits for that group.
 *
 * Owns: adding writers to the clock and removing them, except that a record adds its own writer.
 * Must not know: how commits are fetched, the texts of warnings.
 * Invariants: unless its records count as a producer's, a writer stays in the clock until all its records have been read. Anyone
 * can commit metadata that names a topic, so only a group whose records are in the topic can hold the clock back without a limit.
 */
import { getOrInsert } from '@millrace/base'
import { HoldTimer } from './hold-timer.ts'
import type { ReadProgress } from './hold-timer.ts'
import type { ClockStart, InputClock } from './input-clock.ts'
import { IDLE_MS_DEFAULT } from './producer-clock.ts'
import type { InputSummary, TopicSummary } from './input-summary.ts'
import type { WriterClock } from './writer-clock.ts'

export type WriterState =
  /** The group's commits don't name the topic as an output. */
  | 'absent'
  /** The group's outputs are still unknown, because a handler names a topic only by writing to it. */
  | 'possible'
  /** The group's commits name the topic, but no record does. The clock follows its watermark while that keeps up. */
  | 'claimed'
  /** The claim has held other records back for too long, and counts for nothing until a record proves it. */
  | 'ignored'
  /** The clock follows the group's watermark. */
  | 'followed'
  /** The group has stopped without unread records, and newer records have come from elsewhere. */
  | 'finished'
  /** The group depends on this topic itself. Its records count as a producer's, or time could never advance. */
  | 'cyclic'
  /** The group's time stays far behind what `time` extracts here. Its records count as a producer's too, for good. */
  | 'unrelated'
  /** This client may not describe the group. */
  | 'denied'

/** What a group's commits say about the topic. */
export type Finding = { readonly kind: 'absent' | 'possible' | 'cyclic' | 'denied' } | WritesFinding

export interface WritesFinding {
  readonly kind: 'writes'
  readonly hasMembers: boolean
  /** If the group has stopped without unread records, the highest event time that it has reached. Otherwise Infinity. */
  readonly finishedMs: number
  /** Whether the stopped group would write further results for the records that it has read, as far as is known. */
  readonly mayOweResults: boolean
}

/** Why the clock does not wait for a group that seems to write the topic. */
export type WriterWarning = 'unrelated' | 'unseen' | 'ignored' | 'stopped'

interface Entry {
  state: WriterState
  /** Whether a record in any partition of the topic has named the group. */
  isProven: boolean
  /** How many of the group's records in a row had a time far ahead of the group's own. */
  farBehindCount: number
  /** The partition's end offset after the group's last record was read. */
  lastEnd: { readonly heardAtMs: number; readonly endOffset: number } | null
  readonly hold: HoldTimer
}

const UNRELATED_MESSAGES = 10
/** How long readers give a run to come back after a crash or a deploy. */
export const RECOVERY_MS = 120_000
/** How long a claim may hold other records back. A run rarely shares its output with producers, and is the likely source of an empty topic. */
const CLAIM_WAIT_MS = { withProducers: 30_000, usual: RECOVERY_MS, runningAndEmpty: 3_600_000 }

export class WriterStates {
  readonly #clock: InputClock
  readonly #entries = new Map<string, Entry>()

  constructor(clock: InputClock, { unprovenWriters = [], ignoredWriters = [] }: Partial<ClockStart> = {}) {
    this.#clock = clock
    for (const group of ignoredWriters) this.#entries.set(group, { ...newUnprovenEntry(), state: 'ignored' })
    for (const { group } of clock.writers)
      this.#entries.set(group, newEntry(!unprovenWriters.includes(group)))
  }

  groupsIn(state: WriterState): string[] {
    return [...this.#entries].flatMap(([group, entry]) => (entry.state === state ? group : []))
  }

  stateOf(group: string): WriterState {
    return this.#entries.get(group)?.state ?? 'absent'
  }

  isProven(group: string): boolean {
    return this.#entries.get(group)?.isProven === true
  }

  countsAsProducer(group: string): boolean {
    const state = this.stateOf(group)
    return state === 'cyclic' || state === 'unrelated'
  }

  /** @param isFarBehind whether the group's time is far behind the one that this run has extracted from the record */
  onRecord(group: string, isFarBehind: boolean): void {
    const entry = getOrInsert(this.#entries, group, newUnprovenEntry)
    entry.isProven = true
    entry.farBehindCount = isFarBehind ? entry.farBehindCount + 1 : 0
    entry.state = entry.farBehindCount >= UNRELATED_MESSAGES ? 'unrelated' : 'followed'
  }

  onFinding(
    group: string,
    finding: Finding,
    progress: ReadProgress,
    run: Pick<InputSummary, 'newestMs' | 'presentMs'>,
    topic: TopicSummary,
  ): WriterWarning | null {
    const { kind } = finding
    const entry = getOrInsert(this.#entries, group, newUnprovenEntry)
    const writer = this.#clock.findWriter(group)
    entry.isProven ||= topic.provenWriters.has(group)
    if (finding.kind === 'writes' || kind === 'cyclic') {
      if (entry.state !== 'unrelated')
        entry.state =
          finding.kind === 'writes' ? stateOfWriter(entry, writer, finding, progress, run, topic) : 'cyclic'
      if (entry.state === 'followed' || entry.state === 'claimed')
        this.#clock.addWriter(group, progress.monoMs)
      else if (writer !== undefined) this.#clock.removeWriter(writer, false)
      if (entry.state === 'finished')
        return finding.kind === 'writes' && finding.mayOweResults ? 'stopped' : null
      return entry.state === 'unrelated' || entry.state === 'ignored' ? entry.state : null
    }
    // An ignored group must not get a new wait by taking its claim back for a moment.
    if (!this.countsAsProducer(group) && entry.state !== 'ignored') entry.state = finding.kind
    if (writer === undefined) {
      if (entry.state === 'absent' && !entry.isProven && entry.hold.heldMs === 0) this.#entries.delete(group)
      return null
    }
    // The headers of a backlog still carry watermarks, and a record can be visible before its commit. So wait for silence.
    const isRead = hasReadAll(entry, writer, progress)
    const isSilent =
      (kind === 'denied' ? progress.isCaughtUp : isRead) &&
      progress.monoMs - writer.heardAtMs >= IDLE_MS_DEFAULT
    if (isSilent) this.#clock.removeWriter(writer, kind === 'denied')
    return isSilent || kind === 'denied' ? 'unseen' : null
  }
}

function newEntry(isProven: boolean): Entry {
  const state = isProven ? 'followed' : 'claimed'
  return { state, isProven, farBehindCount: 0, lastEnd: null, hold: new HoldTimer() }
}

function newUnprovenEntry(): Entry {
  return newEntry(false)
}

function stateOfWriter(
  entry: Entry,
  writer: WriterClock | undefined,
  { hasMembers, finishedMs }: WritesFinding,
  progress: ReadProgress,
  run: Pick<InputSummary, 'newestMs' | 'presentMs'>,
  topic: TopicSummary,
): WriterState {
  if (entry.state === 'ignored' && !entry.isProven) return 'ignored'
  if (run.newestMs <= finishedMs) entry.lastEnd = null
  else if (writer === undefined ? entry.state === 'finished' : hasReadAll(entry, writer, progress))
    return 'finished'
  if (entry.isProven) return 'followed'
  entry.hold.observe(progress, writer?.watermarkMs ?? -Infinity, run.presentMs)
  const waitMs = topic.hasProducers
    ? CLAIM_WAIT_MS.withProducers
    : hasMembers && topic.newestMs === -Infinity
      ? CLAIM_WAIT_MS.runningAndEmpty
      : CLAIM_WAIT_MS.usual
  return entry.hold.heldMs < waitMs ? 'claimed' : 'ignored'
}

/** Other writers may keep the partition from ever being caught up, so the end of the moment must do. */
function hasReadAll(
  entry: Entry,
  { heardAtMs }: WriterClock,
  { readOffset, endOffset }: ReadProgress,
): boolean {
  if (endOffset >= 0 && entry.lastEnd?.heardAtMs !== heardAtMs) entry.lastEnd = { heardAtMs, endOffset }
  return readOffset >= (entry.lastEnd?.endOffset ?? Infinity)
}
