/** Searches for planted bugs: in whole clusters by seed, in scenarios, and in a pure core alone. */
import type { Mutant, RunName } from '../../test/sim/mutants/mutant.ts'
import {
  catalogue,
  consumerMutants,
  handlerMutants,
  kafkajsMutants,
  pipelineMutants,
  queueMutants,
  schemaMutants,
  securityMutants,
  stateMutants,
  tieringMutants,
  transactionMutants,
} from '../../test/sim/mutants/catalogue.ts'
import { runWorker, type RunKind, type SeedLine, type WorkerRange } from './batch.ts'
import { type CoreName, CORES } from './core-run.ts'

export interface Finding {
  readonly mutant: Mutant
  /** The first run that failed, and the invariant that it broke; null if the bug was missed. */
  readonly found: { readonly run: RunName; readonly invariant: string } | null
  /** How many of the counted seeds found the bug. */
  readonly count: number
  /** How many seeds and scenarios were run. */
  readonly runs: number
}

export interface HuntLimits {
  /** The first so many seeds all run, to count how many find the bug. */
  readonly counted: number
  /** The last seed to try. */
  readonly seeds: number
}

type Runs = Partial<WorkerRange> & { readonly kind: RunKind }

/** A few seeds find these bugs, so a miss shows quickly that the simulator has gone blind. */
const SAMPLE: readonly (readonly [id: string, kind: RunKind])[] = [
  ['vote-file-not-synced', 'seeds'],
  ['flush-told-early', 'seeds'],
  ['answer-before-commit', 'seeds'],
  ['image-misses-records', 'seeds'],
  ['fenced-broker-leads', 'seeds'],
  ['names-not-synced', 'seeds'],
  ['commits-older-epoch', 'raft'],
  ['change-before-epoch-commit', 'raft'],
  ['second-vote', 'raft'],
  ['unclean-by-default', 'seeds'],
  ['producers-not-replicated', 'seeds'],
  ['followers-keep-segments', 'seeds'],
  ['isr-shrinks-before-answer', 'replication'],
  ['writer-watermark-before-records', 'pipelines'],
  ['fast-clock-trusted', 'pipelines'],
  ['late-record-dropped', 'pipelines'],
]
const SAMPLE_SEEDS = 20

/** Counts how many of the first seeds find the bug, and searches on if none does. */
export function hunt(mutant: Mutant, { counted, seeds }: HuntLimits): Promise<Finding> {
  const kind = seedKindOf(mutant)
  return search(mutant, [
    { kind, to: counted, stopAtFirst: false },
    ...otherRuns(mutant, seeds),
    ...(counted < seeds ? [{ kind, from: counted + 1, to: seeds }] : []),
  ])
}

/** Tries the run that is known to find the bug, and searches on only if it passes. */
export function huntQuickly(mutant: Mutant, { counted, seeds }: HuntLimits): Promise<Finding> {
  const kind = seedKindOf(mutant)
  // A change of the code usually only moves the bug to a nearby seed.
  const nearby =
    /^(rude |handlers |kafkajs |state |pipelines |restores |transactions |security |schemas |queues |tiering )?seed/.test(
      mutant.foundBy,
    )
      ? Math.min(counted, seeds)
      : 0
  return search(mutant, [
    runsOf(mutant, mutant.foundBy),
    ...(nearby > 0 ? [{ kind, to: nearby }] : []),
    ...otherRuns(mutant, seeds),
    ...(nearby < seeds ? [{ kind, from: nearby + 1, to: seeds }] : []),
  ])
}

/** Tries only the run that is known to find the bug. */
export async function huntPinned(mutant: Mutant): Promise<Finding> {
  const runs = runsOf(mutant, mutant.foundBy)
  if (runs.kind !== 'scripted') return await search(mutant, [runs])
  // The check already runs every scripted cluster without a bug.
  const lines = await runWith(mutant, runs)
  return { mutant, found: firstFailure(runs.kind, lines), count: 0, runs: lines.length }
}

/** The core that contains all of the bug's edits, if there is one. */
export function coreOf({ edits }: Mutant): CoreName | undefined {
  return CORES.find((name) => edits.every(({ file }) => file.startsWith(`packages/${name}/`)))
}

function seedKindOf(mutant: Mutant): RunKind {
  if (mutant.foundBy.startsWith('restores ')) return 'restores'
  if (transactionMutants.includes(mutant)) return 'transactions'
  if (securityMutants.includes(mutant)) return 'security'
  if (schemaMutants.includes(mutant)) return 'schemas'
  if (queueMutants.includes(mutant)) return 'queues'
  if (tieringMutants.includes(mutant)) return 'tiering'
  if (kafkajsMutants.includes(mutant)) return 'kafkajs'
  if (stateMutants.includes(mutant)) return 'state'
  if (pipelineMutants.includes(mutant)) return 'pipelines'
  if (handlerMutants.includes(mutant)) return 'handlers'
  return consumerMutants.includes(mutant) ? 'rude' : 'seeds'
}

/** The bug's core alone, then the scripted clusters. */
function otherRuns(mutant: Mutant, seeds: number): Runs[] {
  // The coordinator's core runs only groups.
  if (seedKindOf(mutant) === 'transactions') return [{ kind: 'scripted' }]
  const core = coreOf(mutant)
  const runs: Runs[] = core === undefined ? [] : [{ kind: core, to: seeds }]
  return ['seeds', 'security', 'schemas', 'queues', 'tiering'].includes(seedKindOf(mutant))
    ? [...runs, { kind: 'scripted' }]
    : runs
}

async function search(mutant: Mutant, stages: readonly Runs[]): Promise<Finding> {
  let runs = 0
  for (const stage of stages) {
    const lines = await runWith(mutant, stage)
    runs += lines.length
    const found = firstFailure(stage.kind, lines)
    if (found === null) continue
    await requirePassWithoutBug(mutant, found.run)
    return { mutant, found, count: stage.stopAtFirst === false ? lines.filter(isFailing).length : 0, runs }
  }
  return { mutant, found: null, count: 0, runs }
}

/** Runs without any bug. They are cached, because the same few find many bugs. */
const cleanRuns = new Map<string, Promise<SeedLine[]>>()

/** A run that also fails without the bug proves nothing. @throws Error if it does */
async function requirePassWithoutBug(mutant: Mutant, name: RunName): Promise<void> {
  const runs = runsOf(mutant, name)
  const key = `${runs.kind} ${name}`
  const run = cleanRuns.get(key) ?? runWith(null, runs)
  cleanRuns.set(key, run)
  const failed = (await run).find(isFailing)
  if (failed === undefined) return
  throw new Error(`${name}, which found ${mutant.id}, fails without it: ${failed.violation!.message}`)
}

/** @param onFinding called as each hunt ends. @param workers how many hunts run at once */
export async function huntAll(
  mutants: readonly Mutant[],
  huntOne: (mutant: Mutant) => Promise<Finding>,
  onFinding: (finding: Finding) => void,
  workers: number,
): Promise<Finding[]> {
  const queue = [...mutants]
  const findings: Finding[] = []
  const takeOne = async (): Promise<void> => {
    for (let mutant = queue.shift(); mutant !== undefined; mutant = queue.shift()) {
      const finding = await huntOne(mutant)
      findings.push(finding)
      onFinding(finding)
    }
  }
  await Promise.all(Array.from({ length: workers }, takeOne))
  return findings
}

/** Prints one line. @returns whether every bug of the sample was found */
export async function huntSample(workers: number): Promise<boolean> {
  const kinds = new Map(SAMPLE)
  const mutants = catalogue.filter(({ id }) => kinds.has(id))
  if (mutants.length !== kinds.size) throw new Error('the sample names a mutant that does not exist')
  const huntOne = async (mutant: Mutant): Promise<Finding> => {
    const kind = kinds.get(mutant.id)!
    // A seed of pipelines takes seconds, so only the known one runs.
    const runs = kind === 'pipelines' ? runsOf(mutant, mutant.foundBy) : { kind, to: SAMPLE_SEEDS }
    const lines = await runWith(mutant, runs)
    return { mutant, found: firstFailure(kind, lines), count: 0, runs: lines.length }
  }
  const findings = await huntAll(mutants, huntOne, () => {}, workers)
  const missed = findings.filter(({ found }) => found === null).map(({ mutant }) => mutant.id)
  const verdict = missed.length === 0 ? 'all found' : `missed ${missed.join(', ')}`
  console.log(`mutants: ${findings.length} bugs put back, ${verdict}`)
  return missed.length === 0
}

/** @param mutant null runs the sources unchanged */
async function runWith(mutant: Mutant | null, range: Partial<WorkerRange>): Promise<SeedLine[]> {
  const lines: SeedLine[] = []
  const variables = { SIM_MUTANT: mutant?.id ?? '' }
  const code = await runWorker({ from: 1, step: 1, stopAtFirst: true, ...range, variables }, (line) => {
    lines.push(line)
  })
  // A planted bug may crash the worker. The lines that it printed until then still count.
  if (code !== 0 && (lines.length === 0 || mutant === null))
    throw new Error(`the worker with ${mutant?.id ?? 'no bug'} ended with code ${code}`)
  return lines
}

function firstFailure(kind: RunKind, lines: readonly SeedLine[]): Finding['found'] {
  const line = lines.find(isFailing)
  return line === undefined ? null : { run: nameOf(kind, line), invariant: line.violation!.invariant }
}

function nameOf(kind: RunKind, { seed, name }: SeedLine): RunName {
  if (
    kind === 'rude' ||
    kind === 'handlers' ||
    kind === 'kafkajs' ||
    kind === 'state' ||
    kind === 'pipelines' ||
    kind === 'restores' ||
    kind === 'transactions' ||
    kind === 'security' ||
    kind === 'schemas' ||
    kind === 'queues' ||
    kind === 'tiering'
  )
    return `${kind} seed ${seed}`
  const prefix = kind === 'seeds' || kind === 'scripted' ? '' : 'core '
  return name === undefined ? `${prefix}seed ${seed}` : `${prefix}scenario ${name}`
}

/** The inverse of `nameOf`. */
function runsOf(mutant: Mutant, name: RunName): Runs {
  const [, prefix, type, id] =
    /^(?:(core|rude|handlers|kafkajs|state|pipelines|restores|transactions|security|schemas|queues|tiering) )?(seed|scenario) (.*)$/.exec(
      name,
    )!
  const clusterKind = type === 'seed' ? 'seeds' : 'scripted'
  const kind = prefix === 'core' ? coreOf(mutant) : ((prefix as RunKind | undefined) ?? clusterKind)
  if (kind === undefined) throw new Error(`${mutant.id} names ${name}, but its edits are not all in one core`)
  return type === 'seed'
    ? { kind, from: Number(id), to: Number(id), scenario: '' }
    : { kind, to: 0, scenario: id! }
}

function isFailing({ violation }: SeedLine): boolean {
  return violation !== null
}
