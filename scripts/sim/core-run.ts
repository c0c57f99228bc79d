/**
 * Runs one pure core alone, as its own tests do: by seed, and in text scenarios. A seed takes milliseconds here, and
 * reaches states that a whole cluster meets once in many thousands of seeds.
 *
 * Call `loadCore` only after the mutant is installed.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

export const CORES = ['raft', 'replication', 'coordinator'] as const
export type CoreName = (typeof CORES)[number]

interface Schedule {
  readonly nowMs: number
  readonly count: number
}

interface ScriptedCore {
  readonly schedule: Schedule
  execute(command: string): readonly string[]
}

export interface Core {
  readonly Random: new (seed: number) => { readonly schedule: Schedule; run(): void }
  /** For text scenarios; null: there are none. */
  readonly Scripted: (new () => ScriptedCore) | null
  /** Folder of scenarios that check only the invariants; null if there is none. They run first. */
  readonly promised: string | null
  /** Folder of scenarios that must also match their recorded output; null if there is none. */
  readonly recorded: string | null
}

export interface CoreFailure {
  readonly message: string
  readonly atMs: number
  readonly step: number
}

export async function loadCore(name: CoreName): Promise<Core> {
  if (name === 'raft') {
    const { RandomCluster: Random } = await import('../../packages/raft/test/cluster/random-cluster.ts')
    const { ScriptedCluster: Scripted } = await import('../../packages/raft/test/cluster/scripted-cluster.ts')
    return { Random, Scripted, promised: 'test/sim/core', recorded: 'test/scenario/raft' }
  }
  if (name === 'coordinator') {
    const { RandomGroups: Random } = await import('../../packages/coordinator/test/random/random-groups.ts')
    return { Random, Scripted: null, promised: null, recorded: null }
  }
  const { RandomCluster: Random } = await import('../../packages/replication/test/cluster/random-cluster.ts')
  const { ScriptedCluster: Scripted } =
    await import('../../packages/replication/test/cluster/scripted-cluster.ts')
  return { Random, Scripted, promised: null, recorded: 'test/scenario/replication' }
}

/** @returns null if all invariants held */
export function runCoreSeed({ Random }: Core, seed: number): CoreFailure | null {
  const cluster = new Random(seed)
  return attempt(cluster, () => cluster.run())
}

/** The paths of the scenarios in a folder. */
export function coreScenarios(folder: string | null): string[] {
  if (folder === null) return []
  const url = new URL(`../../${folder}/`, import.meta.url)
  return readdirSync(url)
    .filter((name) => name.endsWith('.txt'))
    .toSorted()
    .map((name) => fileURLToPath(new URL(name, url)))
}

/** @returns null if all invariants held and the output matches the recorded one, if there is any */
export function runCoreScenario({ Scripted }: Core, path: string): CoreFailure | null {
  const [script = '', recorded] = readFileSync(path, 'utf8').split('\n----\n')
  const commands = script.split('\n').filter((line) => line !== '' && !line.startsWith('#'))
  if (Scripted === null) throw new Error(`nobody can run ${path}`)
  const cluster = new Scripted()
  return attempt(cluster, () => {
    const happened = commands.map((command) => [`> ${command}`, ...execute(cluster, command)].join('\n'))
    if (recorded === undefined || `${happened.join('\n')}\n` === recorded) return
    throw new Error('the replicas do something else than what is recorded')
  })
}

/** `batches N` limits each fetch response to N batches. */
function execute(cluster: ScriptedCore, command: string): readonly string[] {
  const [verb, count] = command.split(' ')
  if (verb !== 'batches') return cluster.execute(command)
  Object.assign(cluster, { fetchBatchesMax: Number(count) })
  return []
}

function attempt({ schedule }: { readonly schedule: Schedule }, run: () => void): CoreFailure | null {
  try {
    run()
    return null
  } catch (error) {
    return { message: String(error), atMs: schedule.nowMs, step: schedule.count }
  }
}
