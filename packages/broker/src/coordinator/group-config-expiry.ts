/**
 * Watches which of the groups that have a config are missing from this shard's coordinators, and reports them to the controller.
 *
 * Owns: since when each has been missing, by the monotonic clock. Must not know: when a config expires.
 * Invariants: a group is reported as missing only if one loaded coordinator has lacked it for a whole step, in which no client
 * tried to create it. No group is created while its config is expired.
 */
import type { Env } from '@millrace/base'
import {
  groupConfigAge,
  type GroupConfigAge,
  groupConfigStepMs,
  groupIdsWithOverrides,
  isSameAge,
  type MetadataImage,
} from '@millrace/metadata'
import type { Deadline, Deadlines } from '@millrace/partition'
import type { RequestOf } from '@millrace/protocol'

type Report = RequestOf<'ExpireGroupConfigs'>

export interface GroupPresence {
  readonly exists: boolean
  readonly coordinatorEpoch: number
}

export interface GroupConfigExpiryOptions {
  readonly env: Pick<Env, 'clock' | 'log'>
  readonly deadlines: Pick<Deadlines, 'after' | 'cancel'>
  readonly retentionMs: number
  image(): MetadataImage
  /** @returns null if this shard can't tell, because the group's coordinator is elsewhere or is loading */
  presenceOf(groupId: string): GroupPresence | null
  /** Rejects if no response arrives. */
  readonly send: (report: Report) => Promise<unknown>
}

interface Absence extends GroupConfigAge {
  readonly coordinatorEpoch: number
  readonly sinceMonoMs: number
}

const CHECK_INTERVAL_MS_MAX = 600_000
const CHECKS_PER_STEP_MIN = 4
/** A client may be waiting for the report that its group is in use. */
const USE_REPORT_DELAY_MS = 200
const GROUPS_PER_REPORT_MAX = 1000

export class GroupConfigExpiry {
  readonly #options: GroupConfigExpiryOptions
  readonly #stepMs: number
  #absences = new Map<string, Absence>()
  /** The groups that were in use while their config had an age. They are reported until the metadata shows none. */
  readonly #used = new Set<string>()
  /** Null during a check. */
  #nextCheck: Deadline | null = null

  constructor(options: GroupConfigExpiryOptions) {
    this.#options = options
    this.#stepMs = groupConfigStepMs(options.retentionMs)
    this.#scheduleCheck()
  }

  /** Call this before each request that may create the group. @returns false if the client must retry */
  admitNewGroup(groupId: string): boolean {
    this.#absences.delete(groupId)
    const { missingMs, isExpired } = groupConfigAge(this.#options.image(), groupId)
    if (missingMs === 0) return true
    const isFirst = this.#used.size === 0
    this.#used.add(groupId)
    if (isFirst && this.#nextCheck !== null) this.#scheduleCheck()
    return !isExpired
  }

  #scheduleCheck(): void {
    const { deadlines } = this.#options
    const usualMs = Math.min(CHECK_INTERVAL_MS_MAX, this.#stepMs / CHECKS_PER_STEP_MIN)
    if (this.#nextCheck !== null) deadlines.cancel(this.#nextCheck)
    const delayMs = this.#used.size > 0 ? Math.min(usualMs, USE_REPORT_DELAY_MS) : usualMs
    this.#nextCheck = deadlines.after(delayMs, () => void this.#check())
  }

  async #check(): Promise<void> {
    const { env, retentionMs, send } = this.#options
    this.#nextCheck = null
    const missing = this.#findMissingGroups()
    const used = [...this.#used]
    try {
      while (used.length + missing.length > 0) {
        const usedGroups = used.splice(0, GROUPS_PER_REPORT_MAX)
        const missingGroups = missing
          .splice(0, GROUPS_PER_REPORT_MAX)
          .filter(({ groupId }) => this.#absences.has(groupId))
        await send({ retentionMs, usedGroups, missingGroups })
      }
    } catch (error) {
      // The controller may be down. The next check reports whatever the metadata still lacks.
      env.log.debug({ error }, 'the controller did not get a report of missing groups')
    }
    this.#scheduleCheck()
  }

  /** Also updates the set of used groups. */
  #findMissingGroups(): Report['missingGroups'][number][] {
    const image = this.#options.image()
    const nowMonoMs = this.#options.env.clock.monoMs()
    const absences = new Map<string, Absence>()
    for (const groupId of groupIdsWithOverrides(image)) {
      const presence = this.#options.presenceOf(groupId)
      if (presence?.exists === true) this.#used.add(groupId)
      if (presence === null || this.#used.has(groupId)) continue
      const { coordinatorEpoch } = presence
      const age = groupConfigAge(image, groupId)
      const known = this.#absences.get(groupId)
      const isSame = known?.coordinatorEpoch === coordinatorEpoch && isSameAge(known, age)
      absences.set(groupId, isSame ? known : { ...age, coordinatorEpoch, sinceMonoMs: nowMonoMs })
    }
    this.#absences = absences
    for (const groupId of this.#used)
      if (groupConfigAge(image, groupId).missingMs === 0) this.#used.delete(groupId)
    return [...absences].flatMap(([groupId, { sinceMonoMs, ...absence }]) =>
      nowMonoMs - sinceMonoMs >= this.#stepMs ? { groupId, ...absence } : [],
    )
  }
}
