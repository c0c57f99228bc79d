/** Repeats a load until a system's compiler has done its work. The JVM needs tens of thousands of requests for that. */
import { short } from './samples.ts'

/** A system is warm after this many rounds in a row that lower none of its best costs by `IMPROVEMENT_MIN`. */
const FLAT_ROUNDS = 3
const IMPROVEMENT_MIN = 0.05

/** @param costs the figures of a round that should fall */
export async function warmUp<Column extends string>(
  title: string,
  costs: readonly Column[],
  round: () => Promise<Readonly<Record<NoInfer<Column>, number>>>,
  secondsMax = 180,
): Promise<void> {
  const deadlineMs = performance.now() + 1000 * secondsMax
  // Only an improvement moves a mark, so that several small steps add up to one.
  const marks = new Map(costs.map((column) => [column, Infinity]))
  let flatRounds = 0
  process.stdout.write(`warming ${title} (${costs.join(', ')}):`)
  while (flatRounds < FLAT_ROUNDS && performance.now() < deadlineMs) {
    const figures = await round()
    const improved = costs.filter((column) => figures[column] < (1 - IMPROVEMENT_MIN) * marks.get(column)!)
    for (const column of improved) marks.set(column, figures[column])
    flatRounds = improved.length > 0 ? 0 : flatRounds + 1
    process.stdout.write(` ${costs.map((column) => short(figures[column])).join(', ')};`)
  }
  console.log(flatRounds < FLAT_ROUNDS ? ` CUT SHORT after ${secondsMax} s` : ' warm')
}
