/**
 * Decides which jobs are suspected of crashing their workers, and which suspects may run together.
 *
 * A broker counts every delivery that ends without an acknowledgement, whatever the cause. So workers tell each other what became of
 * such deliveries, and only the unexplained ones count as crashes. A crash also ends the deliveries of jobs that the worker merely
 * held. A suspect's delivery therefore counts only if its worker has announced the start. Suspects with three crashes start one after
 * another, so that a crash right after a start is blamed on that job alone, and the others need not run one at a time.
 *
 * Must not know: records, how reports reach other workers.
 */

/** In the order in which they can happen to a delivery. */
export const REPORT_KINDS = ['starting', 'started', 'survived', 'finished'] as const

/**
 * What a worker knows about one delivery. With `starting`, the job is its newest suspect. With `survived`, the worker has outlived the lock or
 * was shutting down. With `finished`, it has also completed the job, but its acknowledgement came too late.
 */
export interface DeliveryReport {
  readonly kind: (typeof REPORT_KINDS)[number]
  /** Identifies the record among all topics. */
  readonly record: string
  readonly deliveryCount: number
  /** How many of the job's attempts have failed. */
  readonly failures: number
  /** Identifies the worker, until it is closed. */
  readonly worker: string
  /** The worker's wall time. */
  readonly at: number
}

/** One crash may have any cause. After two, a job may share a worker with fewer other suspects. */
export const SUSPECT_CRASHES = 2
export const GRADUAL_CRASHES = 3
/** With this many, a job is its process's only suspect, so one more crash shows that it is the cause. */
const SOLE_SUSPECT_CRASHES = 4
export const FATAL_CRASHES = SOLE_SUSPECT_CRASHES + 1
/** A reset of the group's offsets starts the delivery counts again, so an old report must not finish a job that is to be repeated. */
const PROGRESS_KEPT_MS = 300_000
/** A job remembers this many deliveries that don't count yet, because the report of a start may arrive late. */
const UNCOUNTED_MAX = 4
const ENTRIES_MAX = 20_000

export function deliveryId(record: string, deliveryCount: number): string {
  return `${record}#${deliveryCount}`
}

export class DeliveryHistory {
  /** By delivery id, oldest first. */
  readonly #deliveries = new Map<string, DeliveryReport>()
  /** The id of the delivery that each worker has started last. */
  readonly #newestByWorker = new Map<string, string>()

  /** A worker's reports may arrive twice, and in any order. A report from another worker is about a later delivery with the same id. */
  add(report: DeliveryReport): void {
    const { kind, worker } = report
    const id = deliveryId(report.record, report.deliveryCount)
    const known = this.#deliveries.get(id)
    const isStart = kind === 'starting' || kind === 'started'
    if (known?.worker !== worker && isStart) setBounded(this.#newestByWorker, worker, id)
    if (known?.worker !== worker || REPORT_KINDS.indexOf(kind) >= REPORT_KINDS.indexOf(known.kind))
      setBounded(this.#deliveries, id, report)
  }

  /** What workers have achieved with a record before they lost its lock. @param ids the record's earlier deliveries */
  progressOf(
    ids: readonly string[],
    wallMs: number,
  ): { readonly failures: number; readonly isFinished: boolean } {
    const reports = ids.flatMap((id) => this.#deliveries.get(id) ?? [])
    const failures = Math.max(0, ...reports.map((report) => report.failures))
    const isFinished = reports.some(({ kind, at }) => kind === 'finished' && wallMs - at < PROGRESS_KEPT_MS)
    return { failures, isFinished }
  }

  /**
   * @param ids a job's deliveries that ended without an acknowledgement, oldest first
   * @returns how many of them were crashes, and the ids that the job must remember
   */
  judge(ids: readonly string[]): { readonly crashes: number; readonly kept: string[] } {
    const unexplained = ids.filter((id) => !this.#isExplained(id, ids))
    const counted = unexplained.filter((id, index) => index < SUSPECT_CRASHES || this.#deliveries.has(id))
    const recent = unexplained.filter((id) => !counted.includes(id)).slice(-UNCOUNTED_MAX)
    return {
      crashes: counted.length,
      kept: unexplained.filter((id) => counted.includes(id) || recent.includes(id)),
    }
  }

  /** @param own the deliveries of the same job, which explain nothing */
  #isExplained(id: string, own: readonly string[]): boolean {
    const report = this.#deliveries.get(id)
    if (report === undefined || report.kind === 'starting') return false
    if (report.kind !== 'started') return true
    const newestId = this.#newestByWorker.get(report.worker) ?? id
    const newest = this.#deliveries.get(newestId)
    return newest?.kind === 'starting' && newest.worker === report.worker && !own.includes(newestId)
  }
}

/**
 * Whether a worker may start a job beside those that it is running. Jobs that are not suspects never wait. A sole suspect also waits for
 * jobs with one crash, because one of them may be about to cause its second.
 *
 * @param own the crashes of each job with any that the worker has started
 * @param all the same for all workers of the process, which crash together
 */
export function mayStartBeside(
  crashes: number,
  own: readonly number[],
  concurrency: number,
  all = own,
): boolean {
  if (crashes < SUSPECT_CRASHES) return true
  if (crashes >= SOLE_SUSPECT_CRASHES) return all.length === 0
  const suspectCount = own.filter((count) => count >= SUSPECT_CRASHES).length
  return all.every((count) => count < SOLE_SUSPECT_CRASHES) && suspectCount < concurrency / 2
}

function setBounded<Value>(map: Map<string, Value>, key: string, value: Value): void {
  map.set(key, value)
  if (map.size > ENTRIES_MAX) map.delete(map.keys().next().value!)
}
