/** Seeds of applications that misbehave, one after the other in this process. */
import { drawRudePlan, runRudeSeed } from '@millrace/sim/cluster'

const monoMs = performance.now.bind(performance)

interface RudeRange {
  readonly from: number
  /** The last seed. */
  readonly to?: number
  readonly seconds?: number
}

/** Prints a line for each broken promise, and a summary. @returns whether nothing broke */
export async function huntRude({ from, to = Infinity, seconds = Infinity }: RudeRange): Promise<boolean> {
  const endMs = monoMs() + seconds * 1000
  const counts = new Map<string, number>()
  let [seed, failed, handled] = [from, 0, 0]
  if (from === to) console.log(JSON.stringify(drawRudePlan(seed)))
  for (; seed <= to && monoMs() < endMs; seed++) {
    let violations: ReadonlyMap<string, string>
    try {
      const judge = await runRudeSeed(seed)
      violations = judge.violations
      handled += judge.handledCount
    } catch (error) {
      violations = new Map([['run', String(error)]])
    }
    if (violations.size > 0) failed += 1
    for (const [promise, text] of violations) {
      counts.set(promise, (counts.get(promise) ?? 0) + 1)
      console.log(`--rude --seed ${seed}: [${promise}] ${text}`)
    }
  }
  const kinds = [...counts]
    .map(([promise, count]) => ` ${promise}: ${count}`)
    .toSorted()
    .join()
  console.log(
    `rude: ${seed - from} seeds from ${from}, ${handled} messages, ${failed} with violations${kinds}`,
  )
  return failed === 0
}
