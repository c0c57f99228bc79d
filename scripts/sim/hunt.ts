/** Searches for planted bugs: in a workload by seed, in scripted scenarios, and in a pure core alone. */
import { workloadOf } from '../../test/sim/mutants/catalogue.ts'
import type { Mutant, RunName } from '../../test/sim/mutants/mutant.ts'
import { seeds as range, WORKLOADS } from '../../test/sim/workloads.ts'
import { scriptedIds } from './checked-runs.ts'
import { type CoreName, coreScenarios } from './core-run.ts'
import { coreOf, nameOf, type Outcome, pinnedRun, type Run, seedRuns } from './run.ts'
import { WorkerProcess } from './worker-process.ts'

export interface Finding {
  readonly mutant: Mutant
  /** The first run that failed, and the invariant that it broke; null if the bug was missed. */
  readonly found: { readonly run: RunName; readonly invariant: string } | null
  /** How many runs found the bug. It exceeds 1 only where seeds are counted. */
  readonly count: number
  /** How many seeds and scenarios were run. */
  readonly runs: number
}

export interface Search {
  /**
   * `pinned` tries only the bug's `foundBy` run, and `quick` tries it first. `count` begins with all the first seeds.
   * `sample` tries no scenario, so that it notices when random faults no longer find the bug.
   */
  readonly mode: 'pinned' | 'quick' | 'count' | 'sample'
  /** How many seeds are the first ones. */
  readonly counted: number
  /** The last seed to try. */
  readonly seeds: number
}

/** @param onFinding called as each hunt ends. @param workers how many hunts run at once */
export async function huntAll(
  mutants: readonly Mutant[],
  search: Search,
  workers: number,
  onFinding: (finding: Finding) => void,
): Promise<Finding[]> {
  using clean = new CleanRuns()
  const queue = [...mutants]
  const findings: Finding[] = []
  const work = async (): Promise<void> => {
    for (let mutant = queue.shift(); mutant !== undefined; mutant = queue.shift()) {
      const finding = await hunt(mutant, search, clean)
      findings.push(finding)
      onFinding(finding)
    }
  }
  await Promise.all(Array.from({ length: workers }, work))
  return findings
}

async function hunt(mutant: Mutant, search: Search, clean: CleanRuns): Promise<Finding> {
  using worker = new WorkerProcess(mutant.id)
  const failed: Outcome[] = []
  let runs = 0
  for await (const run of runsFor(mutant, search)) {
    const outcome = await worker.execute(run)
    runs += 1
    if (outcome.violation !== null) failed.push(outcome)
    if (failed.length > 0 && (search.mode !== 'count' || runs >= search.counted)) break
  }
  const [first] = failed
  if (first === undefined) return { mutant, found: null, count: 0, runs }
  // The check already runs every scripted scenario without a bug.
  if (first.run.type !== 'scenario') await clean.requirePass(first.run, mutant)
  const found = { run: nameOf(first.run), invariant: first.violation!.invariant }
  return { mutant, found, count: runs > search.counted ? 0 : failed.length, runs }
}

/** The likeliest come first. A change of the code usually only moves a bug to a nearby seed. */
async function* runsFor(mutant: Mutant, { mode, counted, seeds }: Search): AsyncGenerator<Run> {
  const pinned = pinnedRun(mutant)
  if (mode !== 'count' && (mode !== 'sample' || 'seed' in pinned)) yield pinned
  if (mode === 'pinned') return
  const workload = pinned.type === 'seed' ? pinned.workload : workloadOf(mutant)
  const firstSeeds = Math.min(counted, seeds)
  const core = coreOf(mutant)
  if (mode === 'sample' && core !== undefined) yield* coreSeeds(core, firstSeeds)
  yield* seedRuns(workload, range(1, firstSeeds))
  if (mode === 'sample') return
  if (core !== undefined) {
    yield* coreScenarios(core).map((id): Run => ({ type: 'core scenario', core, id }))
    yield* coreSeeds(core, seeds)
  }
  // Scripted scenarios have whole clusters, but few applications.
  if (pinned.type === 'scenario' || 'drawScenario' in (await WORKLOADS[workload].load()))
    yield* (await scriptedIds()).map((id): Run => ({ type: 'scenario', id }))
  yield* seedRuns(workload, range(firstSeeds + 1, seeds))
}

function coreSeeds(core: CoreName, lastSeed: number): Run[] {
  return range(1, lastSeed).map((seed) => ({ type: 'core seed', core, seed }))
}

/** Runs without any bug. They are remembered, because the same few find many bugs. */
class CleanRuns implements Disposable {
  readonly #worker = new WorkerProcess('')
  readonly #outcomes = new Map<string, Promise<Outcome>>()

  /** A run that also fails without the bug proves nothing. @throws Error if it does */
  async requirePass(run: Run, { id }: Mutant): Promise<void> {
    const key = JSON.stringify(run)
    if (!this.#outcomes.has(key)) this.#outcomes.set(key, this.#worker.execute(run))
    const { violation } = await this.#outcomes.get(key)!
    if (violation !== null)
      throw new Error(`${nameOf(run)}, which found ${id}, fails without it: ${violation.message}`)
  }

  [Symbol.dispose](): void {
    this.#worker[Symbol.dispose]()
  }
}
