/**
 * Watches which of the groups that have a config are missing from this shard's coordinators, and reports them to the controller.
 *
 * Must not know: when a config expires.
 * Invariants: a group is reported as missing only if its loaded coordinator lacks it, and a whole step has passed by the settled
 * time. No group is created while its config is expired.
 */
import { type Env, settledMs } from '@millrace/base'
import {
  groupConfigAge,
  groupConfigStepMs,
  groupConfigStepStartMs,
  groupIdsWithOverrides,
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

/** The pause between checks doubles from here, so that a broker that restarts often makes some too. */
const FIRST_CHECK_MS = 5000
const CHECK_INTERVAL_MS_MAX = 600_000
const CHECKS_PER_STEP_MIN = 4
/** A client may be waiting for the report that its group is in use. */
const USE_REPORT_DELAY_MS = 200
const GROUPS_PER_REPORT_MAX = 1000

export class GroupConfigExpiry {
  readonly #options: GroupConfigExpiryOptions
  readonly #stepMs: number
  #checkIntervalMs = FIRST_CHECK_MS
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
    const { missingMs, isExpired } = groupConfigAge(this.#options.image(), groupId)
    if (missingMs === 0) return true
    const isFirst = this.#used.size === 0
    this.#used.add(groupId)
    if (isFirst && this.#nextCheck !== null) this.#scheduleCheck()
    return !isExpired
  }

  #scheduleCheck(): void {
    const { deadlines } = this.#options
    const usualMs = Math.min(this.#checkIntervalMs, this.#stepMs / CHECKS_PER_STEP_MIN)
    if (this.#nextCheck !== null) deadlines.cancel(this.#nextCheck)
    const delayMs = this.#used.size > 0 ? Math.min(usualMs, USE_REPORT_DELAY_MS) : usualMs
    this.#nextCheck = deadlines.after(delayMs, () => void this.#check())
  }

  async #check(): Promise<void> {
    const { env, retentionMs, send } = this.#options
    this.#nextCheck = null
    this.#checkIntervalMs = Math.min(CHECK_INTERVAL_MS_MAX, 2 * this.#checkIntervalMs)
    const missing = this.#findMissingGroups()
    const used = [...this.#used]
    try {
      while (used.length + missing.length > 0) {
        const usedGroups = used.splice(0, GROUPS_PER_REPORT_MAX)
        const { missingGroups, startedSteps } = this.#findDueSteps(missing.splice(0, GROUPS_PER_REPORT_MAX))
        if (usedGroups.length + missingGroups.length + startedSteps.length > 0)
          await send({ retentionMs, usedGroups, missingGroups, startedSteps })
      }
    } catch (error) {
      // The controller may be down. The next check reports whatever the metadata still lacks.
      env.log.debug({ error }, 'the controller did not get a report of missing groups')
    }
    this.#scheduleCheck()
  }

  /** Also updates the set of used groups. */
  #findMissingGroups(): string[] {
    const image = this.#options.image()
    const missing: string[] = []
    for (const groupId of groupIdsWithOverrides(image)) {
      if (this.#options.presenceOf(groupId)?.exists === true) this.#used.add(groupId)
      else missing.push(groupId)
    }
    for (const groupId of this.#used)
      if (groupConfigAge(image, groupId).missingMs === 0) this.#used.delete(groupId)
    return missing
  }

  /** Looks at each group again, because it may have appeared while an earlier report was under way. */
  #findDueSteps(groupIds: readonly string[]): Pick<Report, 'missingGroups' | 'startedSteps'> {
    const { env, image, presenceOf } = this.#options
    const wallMs = Math.ceil(env.clock.wallMs())
    const missingGroups: Report['missingGroups'][number][] = []
    const startedSteps: Report['startedSteps'][number][] = []
    for (const groupId of groupIds) {
      const presence = presenceOf(groupId)
      if (presence?.exists !== false || this.#used.has(groupId)) continue
      const startMs = groupConfigStepStartMs(image(), groupId)
      // A start in the future is from a wrong clock.
      if (startMs === null || startMs > wallMs + this.#stepMs) startedSteps.push({ groupId, startMs: wallMs })
      else if (settledMs(env.clock) - startMs >= this.#stepMs)
        missingGroups.push({
          groupId,
          coordinatorEpoch: presence.coordinatorEpoch,
          ...groupConfigAge(image(), groupId),
        })
    }
    return { missingGroups, startedSteps }
  }
}
