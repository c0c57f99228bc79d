/** The runs of the check. They are the same every time, so that a failure is the change's doing. */
import { catalogue } from '../../test/sim/mutants/catalogue.ts'
import { WORKLOAD_NAMES, WORKLOADS } from '../../test/sim/workloads.ts'
import { regressions } from './report.ts'
import { pinnedRun, type Run, seedRuns } from './run.ts'

export async function scriptedIds(): Promise<string[]> {
  const { scriptedScenarios } = await import('../../test/sim/scripted/scenarios.ts')
  return scriptedScenarios.map(({ id }) => id)
}

/** What `--known` runs. */
export async function knownRuns(shards?: number): Promise<Run[]> {
  return [
    ...regressions().map((path): Run => ({ type: 'replay', path })),
    ...(await scriptedIds()).map((id): Run => ({ type: 'scenario', id, shards })),
    ...WORKLOAD_NAMES.flatMap((name) => seedRuns(name, WORKLOADS[name].known, shards)),
  ]
}

/** What `--check` runs. It includes the pinned seeds, so the check fails if someone really makes a planted mistake. */
export function checkedRuns(shards?: number): Run[] {
  const pins = catalogue.map(pinnedRun)
  return WORKLOAD_NAMES.flatMap((name) => {
    const { known, checkedWithShards = [] } = WORKLOADS[name]
    const pinned = pins.flatMap((run) => (run.type === 'seed' && run.workload === name ? [run.seed] : []))
    const others = new Set(pinned).difference(new Set(known))
    return [...seedRuns(name, [...others], shards), ...seedRuns(name, checkedWithShards, 7)]
  })
}

/** What `--more` runs. */
export function moreRuns(shards?: number): Run[] {
  return WORKLOAD_NAMES.flatMap((name) => seedRuns(name, WORKLOADS[name].more, shards))
}
