/**
 * Runs one pure core alone, as its own tests do: by seed, and in text scenarios. A seed takes milliseconds here, and
 * reaches states that a whole cluster meets once in many thousands of seeds.
 *
 * Call `loadCore` only after the mutant is installed.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'

export const CORES = ['raft', 'replication', 'coordinator'] as const
export type CoreName = (typeof CORES)[number]

/** Scenarios in `test/sim/core` check only the invariants. The others must also match their recorded output. */
const SCENARIOS: Readonly<Record<CoreName, readonly string[]>> = {
  raft: ['test/sim/core', 'test/scenario/raft'],
  replication: ['test/scenario/replication'],
  coordinator: [],
}

interface ScriptedCore {
  execute(command: string): readonly string[]
}

interface Core {
  readonly name: CoreName
  readonly Random: new (seed: number) => { run(): void }
  /** For text scenarios, if there are any. */
  readonly Scripted?: new () => ScriptedCore
}

export async function loadCore(name: CoreName): Promise<Core> {
  if (name === 'raft') {
    const { RandomCluster: Random } = await import('../../packages/raft/test/cluster/random-cluster.ts')
    const { ScriptedCluster: Scripted } = await import('../../packages/raft/test/cluster/scripted-cluster.ts')
    return { name, Random, Scripted }
  }
  if (name === 'coordinator') {
    const { RandomGroups: Random } = await import('../../packages/coordinator/test/random/random-groups.ts')
    return { name, Random }
  }
  const { RandomCluster: Random } = await import('../../packages/replication/test/cluster/random-cluster.ts')
  const { ScriptedCluster: Scripted } =
    await import('../../packages/replication/test/cluster/scripted-cluster.ts')
  return { name, Random, Scripted }
}

/** @throws Error if an invariant breaks */
export function runCoreSeed({ Random }: Core, seed: number): void {
  new Random(seed).run()
}

/** The names of a core's scenarios. */
export function coreScenarios(name: CoreName): string[] {
  return scenarioPaths(name).map((path) => basename(path, '.txt'))
}

/** @throws Error if an invariant breaks, or the output differs from the recorded one */
export function runCoreScenario({ name, Scripted }: Core, id: string): void {
  const path = scenarioPaths(name).find((other) => basename(other, '.txt') === id)
  if (path === undefined || Scripted === undefined) throw new Error(`${name} has no scenario ${id}`)
  const [script = '', recorded] = readFileSync(path, 'utf8').split('\n----\n')
  const commands = script.split('\n').filter((line) => line !== '' && !line.startsWith('#'))
  const cluster = new Scripted()
  const happened = commands.map((command) => [`> ${command}`, ...execute(cluster, command)].join('\n'))
  if (recorded !== undefined && `${happened.join('\n')}\n` !== recorded)
    throw new Error('the replicas do something else than what is recorded')
}

function scenarioPaths(name: CoreName): string[] {
  return SCENARIOS[name].flatMap((directory) => {
    const path = join(import.meta.dirname, '../..', directory)
    const files = readdirSync(path).filter((file) => file.endsWith('.txt'))
    return files.toSorted().map((file) => join(path, file))
  })
}

/** `batches N` limits each fetch response to N batches. */
function execute(cluster: ScriptedCore, command: string): readonly string[] {
  const [verb, count] = command.split(' ')
  if (verb !== 'batches') return cluster.execute(command)
  Object.assign(cluster, { fetchBatchesMax: Number(count) })
  return []
}
