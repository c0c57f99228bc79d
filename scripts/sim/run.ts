/** One run of the simulator and its outcome, as data that passes between processes. */
import { WORKLOAD_NAMES, type WorkloadName } from '../../test/sim/workloads.ts'
import type { Mutant, RunName } from '../../test/sim/mutants/mutant.ts'
import { type CoreName, CORES } from './core-run.ts'

export interface SeedRun {
  readonly type: 'seed'
  readonly workload: WorkloadName
  readonly seed: number
  /** As `--shards`. Default: the seed decides. */
  readonly shards?: number | undefined
}

export type Run =
  | SeedRun
  | { readonly type: 'scenario'; readonly id: string; readonly shards?: number | undefined }
  | { readonly type: 'replay'; readonly path: string }
  | { readonly type: 'core seed'; readonly core: CoreName; readonly seed: number }
  | { readonly type: 'core scenario'; readonly core: CoreName; readonly id: string }

export interface Outcome {
  readonly run: Run
  readonly violation: { readonly invariant: string; readonly message: string } | null
  /** False if exemptions kept the main check from most records; null if the run has no records. */
  readonly isChecked: boolean | null
  /** What the clients did, and the states that the run reached. */
  readonly counts: Readonly<Record<string, number>>
  /** Only for runs that are drawn as scenarios. */
  readonly trace?: {
    readonly hash: string
    readonly events: number
    readonly virtualMs: number
    readonly faults: Readonly<Record<string, number>>
  }
}

export function seedRuns(workload: WorkloadName, seeds: readonly number[], shards?: number): SeedRun[] {
  return seeds.map((seed) => ({ type: 'seed', workload, seed, shards }))
}

/** The arguments of `pnpm sim` that repeat a run. It can't run a core alone, so such a run gets its name. */
export function argumentsOf(run: Run): string {
  if (run.type === 'replay') return `--replay ${run.path}`
  if (run.type !== 'seed' && run.type !== 'scenario') return nameOf(run)
  const shards = run.shards === undefined ? '' : `--shards=${run.shards} `
  if (run.type === 'scenario') return `${shards}--scripted ${run.id}`
  return `${shards}${run.workload === 'clusters' ? '' : `--${run.workload} `}--seed ${run.seed}`
}

/** The name that pins a planted bug to a run. */
export function nameOf(run: Run): RunName {
  if (run.type === 'replay') throw new Error(`a bug can't be pinned to ${run.path}`)
  if (run.type === 'scenario' || run.type === 'core scenario') return `${run.type} ${run.id}`
  if (run.type === 'core seed' || run.workload === 'clusters') return `${run.type} ${run.seed}`
  return `${run.workload} seed ${run.seed}`
}

/** The inverse of `nameOf`. @throws Error if `foundBy` names no workload, or a core that the bug is not in */
export function pinnedRun(mutant: Mutant): Run {
  const [, prefix = 'clusters', type, id = ''] =
    /^(?:(\w+) )?(seed|scenario) (.*)$/.exec(mutant.foundBy) ?? []
  const core = prefix === 'core' ? coreOf(mutant) : undefined
  if (core !== undefined)
    return type === 'seed'
      ? { type: 'core seed', core, seed: Number(id) }
      : { type: 'core scenario', core, id }
  const workload = WORKLOAD_NAMES.find((name) => name === prefix)
  if (workload === undefined || type === undefined)
    throw new Error(`${mutant.id} can't be found by '${mutant.foundBy}'`)
  return type === 'seed' ? { type: 'seed', workload, seed: Number(id) } : { type: 'scenario', id }
}

/** The core that contains all of the bug's edits, if there is one. */
export function coreOf({ edits }: Mutant): CoreName | undefined {
  return CORES.find((name) => edits.every(({ file }) => file.startsWith(`packages/${name}/`)))
}
