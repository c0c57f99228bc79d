/**
 * A planted bug: a text patch of one place in the sources, or of several if more than one check would stop the bug.
 * It is applied while modules load, so production code contains none of it.
 */
import type { WorkloadName } from '../workloads.ts'

/**
 * One run of the simulator.
 *
 * - `seed`: a seed of the default workload. Other workloads put their name in front, as in `state seed 4`.
 * - `core seed`: the random test of the one core that the bug patches: `raft`, `replication` or `coordinator`.
 * - `scenario`: a whole cluster, scripted in `test/sim/scripted`.
 * - `core scenario`: a core, scripted in `test/sim/core` or `test/scenario`.
 */
export type RunName =
  | `${'' | `${WorkloadName} ` | 'core '}seed ${number}`
  | `${'' | 'core '}scenario ${string}`

interface Edit {
  /** Path from the root of the repository. */
  readonly file: string
  /** Must occur exactly once in the file, both before and after the mutant's other edits. */
  readonly find: string
  readonly replace: string
}

export interface Mutant {
  readonly id: string
  /** Row of `docs/internals/traps.md` that describes the bug; 0 if none does. */
  readonly trap: number
  /** A run that fails with the bug and passes without it. `pnpm sim:mutants --pinned` checks that. */
  readonly foundBy: RunName
  readonly title: string
  readonly edits: readonly Edit[]
}

/** @returns the source of the file with the mutant's edits applied. @throws Error unless each edit matches exactly once */
export function mutate({ id, edits }: Pick<Mutant, 'id' | 'edits'>, file: string, source: string): string {
  return edits
    .filter((edit) => edit.file === file)
    .reduce((text, { find, replace }) => {
      const places = text.split(find).length - 1
      if (places !== 1) throw new Error(`mutant ${id} fits ${places} places of ${file}, not one`)
      return text.replace(find, () => replace)
    }, source)
}
