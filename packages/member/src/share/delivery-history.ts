/**
 * Decides which jobs are suspected of crashing their workers, and which suspects may run together.
 *
 * A broker counts every delivery that ends without an acknowledgement, whatever the cause. So workers tell each other what became of
 * such deliveries, and only the unexplained ones count as crashes. A crash also ends the deliveries of jobs that the worker merely
 * held. A suspect's delivery therefore counts only if its worker has announced the start.
 *
 * Must not know: records, how reports reach other workers.
 */

/** In the order in which they can happen to a delivery. */
export const REPORT_KINDS = ['started', 'survived', 'finished'] as const

/**
 * What a worker knows about one delivery. With `survived`, it has outlived the lock or was shutting down. With `finished`, it has also
 * completed the job, but its acknowledgement came too late.
 */
export interface DeliveryReport {
  readonly kind: (typeof REPORT_KINDS)[number]
  /** Identifies the record among all topics. */
  readonly record: string
  readonly deliveryCount: number
  /** How many of the job's attempts have failed. */
  readonly failures: number
}

/** One crash may have any cause. After two, a job may share a worker with fewer other suspects. */
export const SUSPECT_CRASHES = 2
/** From here on, a job is its worker's only suspect. */
const SOLE_SUSPECT_CRASHES = 3
/** Two more crashes show that the job is the cause. */
export const FATAL_CRASHES = SOLE_SUSPECT_CRASHES + 2
/** A job remembers this many deliveries that don't count yet, because the report of a start may arrive late. */
const UNCOUNTED_MAX = 4
const ENTRIES_MAX = 20_000

export function deliveryId(record: string, deliveryCount: number): string {
  return `${record}#${deliveryCount}`
}

export class DeliveryHistory {
  /** By delivery id, oldest first. */
  readonly #deliveries = new Map<string, Pick<DeliveryReport, 'kind' | 'failures'>>()

  /** Reports may arrive twice, and in any order. */
  add({ kind, record, deliveryCount, failures }: DeliveryReport): void {
    const id = deliveryId(record, deliveryCount)
    const known = this.#deliveries.get(id) ?? { kind, failures }
    const isLater = REPORT_KINDS.indexOf(kind) > REPORT_KINDS.indexOf(known.kind)
    this.#deliveries.set(id, {
      kind: isLater ? kind : known.kind,
      failures: Math.max(failures, known.failures),
    })
    if (this.#deliveries.size > ENTRIES_MAX) this.#deliveries.delete(this.#deliveries.keys().next().value!)
  }

  /**
   * What workers have achieved with a record before they lost its lock. A reset of the group's offsets starts the delivery count again,
   * so it repeats finished jobs.
   * @param ids the record's earlier deliveries
   */
  progressOf(ids: readonly string[]): { readonly failures: number; readonly isFinished: boolean } {
    const reports = ids.flatMap((id) => this.#deliveries.get(id) ?? [])
    const failures = Math.max(0, ...reports.map((report) => report.failures))
    return { failures, isFinished: reports.some(({ kind }) => kind === 'finished') }
  }

  /**
   * @param ids a job's deliveries that ended without an acknowledgement, oldest first
   * @returns how many of them were crashes, and the ids that the job must remember
   */
  judge(ids: readonly string[]): { readonly crashes: number; readonly kept: string[] } {
    const unexplained = ids.filter((id) => (this.#deliveries.get(id)?.kind ?? 'started') === 'started')
    const counted = unexplained.filter((id, index) => index < SUSPECT_CRASHES || this.#deliveries.has(id))
    const recent = unexplained.filter((id) => !counted.includes(id)).slice(-UNCOUNTED_MAX)
    return {
      crashes: counted.length,
      kept: unexplained.filter((id) => counted.includes(id) || recent.includes(id)),
    }
  }
}

/**
 * Whether a worker may start a job beside those that it is running. Jobs that are not suspects never wait. A sole suspect also waits for
 * jobs with one crash, because one of them may be about to cause its second.
 *
 * @param others the crashes of each started job that has any
 */
export function mayStartBeside(crashes: number, others: readonly number[], concurrency: number): boolean {
  if (crashes < SUSPECT_CRASHES) return true
  if (crashes >= SOLE_SUSPECT_CRASHES) return others.length === 0
  const suspects = others.filter((count) => count >= SUSPECT_CRASHES)
  return suspects.every((count) => count < SOLE_SUSPECT_CRASHES) && suspects.length < concurrency / 2
}
