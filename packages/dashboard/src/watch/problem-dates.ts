/** Since when each problem is there: as the cluster knows, or since it was seen first. Pure. */
import type { ProblemView } from '../page/cluster-view.ts'
import type { Problem } from './problems.ts'

/** Questions to the cluster are not answered all at once. */
const FIRST_LOOK_MS = 5000

export class ProblemDates {
  readonly #since = new Map<string, Pick<ProblemView, 'since' | 'isSinceExact'>>()

  /** After a pause in watching: a problem may have gone and come back meanwhile. */
  clear(): void {
    this.#since.clear()
  }

  /** @param lookingSince what is found within the first moments may be older */
  date(problems: readonly Problem[], now: number, lookingSince: number): ProblemView[] {
    const ids = new Set(problems.map(({ id }) => id))
    for (const id of this.#since.keys()) if (!ids.has(id)) this.#since.delete(id)
    return problems.map((problem) => {
      const isSinceExact =
        problem.isSinceExact ?? (problem.since !== null || now - lookingSince > FIRST_LOOK_MS)
      const dated = this.#since.get(problem.id) ?? { since: Math.round(problem.since ?? now), isSinceExact }
      this.#since.set(problem.id, dated)
      return { ...problem, ...dated }
    })
  }
}
