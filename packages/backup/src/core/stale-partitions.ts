/**
 * Decides which partitions a backup gives up on, which makes it a partial backup. Does no I/O.
 *
 * Invariant: a partition is given up only if its problem is known to last, or the backup has waited long enough.
 */
import type { Clock } from '@millrace/base'
import type { StalePartition } from '@millrace/protocol'
import { BackupError } from './backup-error.ts'

export type Blocker = Omit<StalePartition, 'atMs'>

/** How long a partition that was stale in the last backup may have an upload problem. Replication alone takes a moment. */
const KNOWN_PROBLEM_MS = 3000
const HURRIED_MS = 1000
/** A second attempt covers a leader that has changed before it could upload. */
const REPAIRS_MAX = 2
const NAMED_MAX = 3

/** What one backup remembers from round to round. */
export class BackupAttempts {
  readonly #clock: Pick<Clock, 'monoMs'>
  readonly #waitMs: number
  readonly #hurryAtMs: number
  readonly #blockers = new Set<string>()
  readonly #repairs = new Map<string, number>()
  #blockedSinceMs = Infinity

  /** @param hurryAtMs when to stop waiting for anything but uploads, because the requester's timeout is near */
  constructor(clock: Pick<Clock, 'monoMs'>, waitMs: number, hurryAtMs = Infinity) {
    this.#clock = clock
    this.#waitMs = waitMs
    this.#hurryAtMs = hurryAtMs
  }

  /** The longest wait for an upload problem, if the backup has a reason not to wait as long as the leader suggests. */
  get waitMsMax(): number {
    return this.isHurried ? Math.min(HURRIED_MS, this.#waitMs) : this.#waitMs
  }

  get isHurried(): boolean {
    return this.#clock.monoMs() >= this.#hurryAtMs
  }

  /**
   * Notes that these partitions block a round. One that blocks for the first time may just be in an election, so it gets another
   * round, unless twice the wait is over.
   * @returns whether the backup has waited long enough for all of them
   */
  onBlocked(names: readonly string[]): boolean {
    const nowMs = this.#clock.monoMs()
    const areKnown = names.every((name) => this.#blockers.has(name))
    for (const name of names) this.#blockers.add(name)
    this.#blockedSinceMs = Math.min(this.#blockedSinceMs, nowMs)
    return this.isHurried || nowMs - this.#blockedSinceMs >= (areKnown ? 1 : 2) * this.#waitMs
  }

  /** Limits the repairs, because a bucket that loses each new object would cause endless uploads. */
  mayRepair(id: string): boolean {
    return (this.#repairs.get(id) ?? 0) < REPAIRS_MAX
  }

  onRepair(id: string): void {
    this.#repairs.set(id, (this.#repairs.get(id) ?? 0) + 1)
  }
}

/** The partitions that one round has given up on. */
export class StalePartitions {
  /** False if the round must fail instead. */
  readonly areAllowed: boolean
  readonly #attempts: BackupAttempts
  readonly #known: ReadonlySet<string>
  readonly #blockers = new Map<string, Blocker>()

  /** @param known the partitions that need no new wait, because they were stale in the last backup */
  constructor(attempts: BackupAttempts, areAllowed: boolean, known: readonly Blocker[]) {
    this.#attempts = attempts
    this.areAllowed = areAllowed
    this.#known = new Set(known.map(nameOf))
  }

  get all(): Blocker[] {
    return [...this.#blockers.values()]
  }

  has(partition: Omit<Blocker, 'reason'>): boolean {
    return this.#blockers.has(nameOf(partition))
  }

  /** Gives up on partitions whose problem may pass. @throws BackupError if the backup should try again instead */
  giveUpOrRetry(blockers: readonly Blocker[]): void {
    const unknown = blockers.filter((one) => !this.has(one) && !this.#known.has(nameOf(one)))
    if (unknown.length > 0 && !this.#attempts.onBlocked(unknown.map(nameOf)))
      throw new BackupError(describeBlocker(unknown[0]!))
    this.giveUp(blockers, false)
  }

  /** @throws BackupError if the backup must not be partial */
  giveUp(blockers: readonly Blocker[], needsOperator: boolean): void {
    for (const blocker of blockers) {
      if (!this.areAllowed) throw new BackupError(describeBlocker(blocker), needsOperator)
      if (!this.has(blocker)) this.#blockers.set(nameOf(blocker), blocker)
    }
  }

  /** How long to wait for an upload problem, given what its leader suggests. */
  patienceMs(partition: Omit<Blocker, 'reason'>, suggestedMs: number, isTransaction: boolean): number {
    // A long transaction is worth a wait while that can give a complete backup. Otherwise it may depend on a stale partition.
    const isWorthIt = isTransaction && this.#blockers.size === 0 && !this.#attempts.isHurried
    if (isWorthIt || !this.areAllowed) return suggestedMs
    const knownMs = this.#known.has(nameOf(partition)) ? KNOWN_PROBLEM_MS : Infinity
    return Math.min(suggestedMs, this.#attempts.waitMsMax, knownMs)
  }
}

/** Says why a backup is partial. */
export function describePartialBackup(id: string, stale: readonly Blocker[]): string {
  const reasons = [...Map.groupBy(stale, ({ reason }) => reason).values()].map(([first, ...others]) =>
    others.length === 0
      ? describeBlocker(first!)
      : `${describeBlocker(first!)} (and so for ${others.length} more)`,
  )
  const more = reasons.length > NAMED_MAX ? '; …' : ''
  return `only the partial backup ${id} could be made, because ${reasons.slice(0, NAMED_MAX).join('; ')}${more}`
}

export function nameOf({ topic, partition }: Omit<Blocker, 'reason'>): string {
  return `${topic}-${partition}`
}

function describeBlocker(blocker: Blocker): string {
  const { reason } = blocker
  return reason.startsWith('it ')
    ? nameOf(blocker) + reason.slice('it'.length)
    : `${nameOf(blocker)}: ${reason}`
}
