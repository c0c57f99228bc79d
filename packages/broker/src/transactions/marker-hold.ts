/**
 * Delays new transaction markers while a backup records its end offsets. Once the earlier markers are written, each transaction
 * of this shard's coordinators has a marker either in all of its partitions or in none.
 *
 * Invariant: there is one hold at a time, and it expires after `HOLD_TIMEOUT_MS`.
 */
import type { Deadline, Deadlines, Partition } from '@millrace/partition'
import type { MarkerSender } from './marker-sender.ts'

/**
 * A coordinator that has no markers left to pass to the `MarkerSender`: it has passed them for every transaction that it has
 * decided to commit or abort.
 */
export interface SettledCoordinator {
  readonly partition: Partition
  /** The coordinator's state machine. Compared by identity to detect that the coordinator was reloaded. */
  readonly core: object
}

type Sender = Pick<MarkerSender, 'send' | 'isIdle' | 'unmarkedPartitions'>

interface HoldResult {
  /** The partitions of the paused coordinators; empty if the hold has failed. */
  readonly paused: readonly Partition[]
  /** The partitions that still lack an earlier marker. In all others, each transaction has its marker everywhere or nowhere. */
  readonly unmarked: Sender['unmarkedPartitions']
}

interface ActiveHold {
  readonly id: string
  readonly expiry: Deadline
  readonly held: Parameters<MarkerSender['send']>[]
  /** The coordinators whose markers are paused. Empty until all markers sent before the pause are written. */
  coordinators: readonly SettledCoordinator[]
}

const HOLD_TIMEOUT_MS = 2000
/** How long a new hold waits for markers that are already being sent. */
const DRAIN_TIMEOUT_MS = 500

export class MarkerHold {
  readonly #sender: Sender
  readonly #deadlines: Deadlines
  readonly #listSettledCoordinators: () => SettledCoordinator[]
  #hold: ActiveHold | null = null

  constructor(sender: Sender, deadlines: Deadlines, settled: () => SettledCoordinator[]) {
    this.#sender = sender
    this.#deadlines = deadlines
    this.#listSettledCoordinators = settled
  }

  send(...job: Parameters<MarkerSender['send']>): void {
    if (this.#hold === null) this.#sender.send(...job)
    else this.#hold.held.push(job)
  }

  /** Pauses new markers, and waits for pending ones. @param allowsUnmarked whether the hold stays if some remain unwritten */
  async begin(id: string, allowsUnmarked: boolean): Promise<HoldResult> {
    if (this.#hold !== null) return { paused: [], unmarked: [] }
    const coordinators = this.#listSettledCoordinators()
    const hold: ActiveHold = {
      id,
      expiry: this.#deadlines.after(HOLD_TIMEOUT_MS, () => this.end(id)),
      held: [],
      coordinators: [],
    }
    this.#hold = hold
    let isLate = false
    const drain = this.#deadlines.after(DRAIN_TIMEOUT_MS, () => (isLate = true))
    const isWaiting = (): boolean => !this.#sender.isIdle && !isLate && this.#hold === hold
    while (isWaiting()) await new Promise<void>((resolve) => void this.#deadlines.after(1, resolve))
    this.#deadlines.cancel(drain)
    const unmarked = this.#sender.unmarkedPartitions
    if (this.#hold !== hold || (unmarked.length > 0 && !allowsUnmarked))
      return { paused: this.end(id), unmarked }
    hold.coordinators = coordinators
    return { paused: coordinators.map(({ partition }) => partition), unmarked }
  }

  /** Sends the delayed markers. @returns the partitions whose coordinators stayed loaded for the whole hold */
  end(id: string): Partition[] {
    const hold = this.#hold
    if (hold?.id !== id) return []
    this.#hold = null
    this.#deadlines.cancel(hold.expiry)
    for (const job of hold.held) this.#sender.send(...job)
    const cores = new Set(this.#listSettledCoordinators().map(({ core }) => core))
    return hold.coordinators.filter(({ core }) => cores.has(core)).map(({ partition }) => partition)
  }
}
