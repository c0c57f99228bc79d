/** Executes a run in this process. The product is loaded only then, so that a planted bug can be installed first. */
import { withShards } from '../../test/sim/cluster/shard-plan.ts'
import type { RunResult } from '../../test/sim/run/run-scenario.ts'
import type { Scenario } from '../../test/sim/run/scenario.ts'
import { WORKLOADS } from '../../test/sim/workloads.ts'
import { loadCore, runCoreScenario, runCoreSeed } from './core-run.ts'
import { readScenario } from './report.ts'
import type { Outcome, Run, SeedRun } from './run.ts'

type Findings = Partial<Omit<Outcome, 'run'>>

/** An error during the run is a violation. @throws Error if the code does not load, which proves nothing about it */
export async function execute(run: Run): Promise<Outcome> {
  const start = await load(run)
  const findings = await withShards('shards' in run ? run.shards : undefined, async () => {
    try {
      return await start()
    } catch (error) {
      return { violation: violationOf(error, run.type === 'seed' ? 'harness' : 'guarantee') }
    }
  })
  return { run, violation: null, isChecked: true, counts: {}, ...findings }
}

export function findingsOf(result: RunResult): Omit<Outcome, 'run'> {
  const { hash, events, virtualMs, faults, violation, isChecked, outcomes, groups } = result
  return {
    violation,
    isChecked,
    counts: { ...outcomes, ...groups },
    trace: { hash, events, virtualMs, faults },
  }
}

async function load(run: Run): Promise<() => Promise<Findings | void> | void> {
  if (run.type === 'seed') return await loadSeed(run)
  if (run.type === 'replay') return await loadScenario(() => readScenario(run.path))
  if (run.type === 'scenario') {
    const { runScripted } = await import('../../test/sim/scripted/scripted-cluster.ts')
    const { scriptedScenarios } = await import('../../test/sim/scripted/scenarios.ts')
    const scenario = scriptedScenarios.find(({ id }) => id === run.id)
    if (scenario === undefined) throw new Error(`there is no scenario ${run.id}`)
    return () => runScripted(scenario)
  }
  const core = await loadCore(run.core)
  return () => (run.type === 'core seed' ? runCoreSeed(core, run.seed) : runCoreScenario(core, run.id))
}

async function loadSeed({ workload, seed }: SeedRun): Promise<() => Promise<Findings>> {
  const runner = await WORKLOADS[workload].load()
  if ('drawScenario' in runner) return await loadScenario(() => runner.drawScenario(seed))
  return async () => {
    const { violations, handledCount, isChecked = true } = await runner.run(seed)
    const invariant = [...violations.keys()].toSorted().join(', ')
    const message = [...violations].map(([name, text]) => `[${name}] ${text}`).join('\n')
    const violation = violations.size === 0 ? null : { invariant, message }
    return { violation, isChecked, counts: { messages: handledCount } }
  }
}

async function loadScenario(scenario: () => Scenario): Promise<() => Promise<Findings>> {
  const { runScenario } = await import('../../test/sim/run/run-scenario.ts')
  return async () => findingsOf(await runScenario(scenario()))
}

/** A broken invariant has its name in brackets. */
function violationOf(error: unknown, otherwise: string): Outcome['violation'] {
  const [, invariant = otherwise] = /\[([a-z-]+)\]/.exec(String(error)) ?? []
  const hasStack = invariant === 'harness' && error instanceof Error && error.stack !== undefined
  return { invariant, message: hasStack ? error.stack! : String(error) }
}
