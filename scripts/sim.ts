/**
 * The simulator: whole clusters in virtual time, with faults, by seed.
 *
 *   pnpm sim --seed 7 [--chart]        one seed, the same every time
 *   pnpm sim --seeds 1..500            these seeds
 *   pnpm sim --minutes 10              fresh seeds until the time is up, or Ctrl-C
 *   pnpm sim --replay FILE [--chart]   a saved scenario
 *   pnpm sim --scripted [ID…]          scripted scenarios
 *   pnpm sim --known                   for the check: saved and scripted scenarios, and each workload's known seeds
 *   pnpm sim --check --seeds 1..500    for the check: the seeds that find planted bugs, then these seeds, some of them twice
 *   pnpm sim --more                    for the check's third tier: more seeds of each workload
 *   pnpm sim --workloads               lists the workloads
 *   with --transactions, --state, …    that workload instead of the default one (with --seed, --seeds or --minutes)
 *   with --all                         every workload in turn (with --seeds or --minutes)
 *   with --consumer-protocol           only fresh seeds with groups of KIP-848 (with --minutes; they are the seeds from 3000000000 on)
 *   with --shards N                    gives every broker N shard threads, in all modes but --replay
 *   with --workers N (2)               worker processes for many runs
 *   with --keep DIR, --no-shrink       where to save the first violation's shrunken scenario; skip shrinking
 *
 * Exit code: 0 without violations; 1 with some, or if a workload skipped its main check too often; 2 for invalid arguments.
 */
import '../test/rig/disk-platform.ts'
import { scriptArguments } from '../test/rig/script-arguments.ts'
import { withShards } from '../test/sim/cluster/shard-plan.ts'
import type { Scenario } from '../test/sim/run/scenario.ts'
import { PROTOCOL_SEEDS_FROM } from '../test/sim/run/seed-ranges.ts'
import { WORKLOAD_NAMES, type WorkloadName, WORKLOADS } from '../test/sim/workloads.ts'
import { countOf, durationOf, seedOf, type SeedRange, seedRangeOf, usageError } from './sim/arguments.ts'
import { runBatch } from './sim/batch.ts'
import { checkedRuns, knownRuns, moreRuns, scriptedIds } from './sim/checked-runs.ts'
import { execute, findingsOf } from './sim/execute.ts'
import { keepShrunk, printViolation, readScenario, REGRESSIONS } from './sim/report.ts'
import { argumentsOf, type Outcome, type Run, type SeedRun } from './sim/run.ts'
import { summarize } from './sim/summary.ts'

const SEED_LIMIT = 2 ** 31
const PROTOCOL_SEEDS = 1_000_000_000
/** So many consecutive seeds have every kind of shards. */
const REPEATED_SEEDS = 16
const FLAG = { type: 'boolean', default: false } as const
const monoMs = performance.now.bind(performance)

const { values, positionals } = scriptArguments(import.meta.filename, {
  allowPositionals: true,
  options: {
    seed: { type: 'string' },
    seeds: { type: 'string' },
    minutes: { type: 'string' },
    workers: { type: 'string', default: '2' },
    shards: { type: 'string' },
    replay: { type: 'string' },
    known: FLAG,
    check: FLAG,
    more: FLAG,
    chart: FLAG,
    scripted: FLAG,
    workloads: FLAG,
    all: FLAG,
    ...(Object.fromEntries(WORKLOAD_NAMES.map((name) => [name, FLAG])) as Record<WorkloadName, typeof FLAG>),
    'consumer-protocol': FLAG,
    'no-shrink': FLAG,
    keep: { type: 'string', default: REGRESSIONS },
  },
})
const workers = countOf('--workers', values.workers)
const shards = values.shards === undefined ? undefined : countOf('--shards', values.shards)

process.exitCode = (await main()) ? 0 : 1

async function main(): Promise<boolean> {
  requireOneOf(['seed', 'seeds', 'known', 'more', 'minutes', 'replay', 'scripted', 'workloads'])
  if (positionals.length > 0 && !values.scripted) usageError(`what is ${positionals.join(' ')}?`)
  const workloads = chosenWorkloads()
  const range = values.seeds === undefined ? null : seedRangeOf('--seeds', values.seeds)
  if (values.check) return await check(range ?? usageError('--check needs --seeds'))
  if (values.workloads) return listWorkloads()
  if (values.known) return await batch(await knownRuns(shards))
  if (values.more) return await batch(moreRuns(shards))
  if (values.scripted) return await batch(await scriptedRuns(positionals))
  if (values.replay !== undefined)
    return await runScenarioHere(readScenario(values.replay), { type: 'replay', path: values.replay })
  if (range !== null) return await batch(runsOf(workloads, range))
  if (values.minutes !== undefined) {
    const endMs = monoMs() + durationOf('--minutes', values.minutes) * 60_000
    return await batch(runsOf(workloads, { from: freshSeed(), to: Infinity }, endMs))
  }
  if (values.all) usageError('--all goes with --seeds or --minutes')
  const seed = values.seed === undefined ? freshSeed() : seedOf('--seed', values.seed)
  return await runSeedHere({ type: 'seed', workload: workloads[0]!, seed, shards })
}

/** @returns the one that was given, if any */
function requireOneOf<Name extends keyof typeof values>(names: readonly Name[]): Name | undefined {
  const given = names.filter((name) => values[name] !== undefined && values[name] !== false)
  if (given.length > 1)
    usageError(`only one of ${given.map((name) => `--${name}`).join(' and ')} can be done`)
  return given[0]
}

function chosenWorkloads(): readonly WorkloadName[] {
  const name = requireOneOf([...WORKLOAD_NAMES, 'all'])
  if (
    name !== undefined &&
    (values.check || values.known || values.more || values.scripted || values.replay !== undefined)
  )
    usageError(`--${name} goes with --seed, --seeds or --minutes`)
  if (
    values['consumer-protocol'] &&
    (values.minutes === undefined || values.schemas || values.queues || values.tiering)
  )
    usageError(
      `--consumer-protocol goes with --minutes, and not with --schemas, --queues or --tiering; its seeds begin at ${PROTOCOL_SEEDS_FROM}`,
    )
  return name === 'all' ? WORKLOAD_NAMES : [name ?? 'clusters']
}

function listWorkloads(): boolean {
  for (const name of WORKLOAD_NAMES) console.log(`--${name.padEnd(14)}${WORKLOADS[name].about}`)
  return true
}

function* runsOf(
  workloads: readonly WorkloadName[],
  { from, to }: SeedRange,
  endMs = Infinity,
): Generator<SeedRun> {
  console.log(`start seed ${from}, ${workers} workers`)
  for (let seed = from; seed <= to && monoMs() < endMs; seed++)
    for (const workload of workloads) yield { type: 'seed', workload, seed, shards }
}

/** @param ids all when empty */
async function scriptedRuns(ids: readonly string[]): Promise<Run[]> {
  const known = await scriptedIds()
  const unknown = ids.filter((id) => !known.includes(id))
  if (unknown.length > 0)
    usageError(`there is no scenario ${unknown.join(', ')}; there are ${known.join(', ')}`)
  return (ids.length === 0 ? known : ids).map((id) => ({ type: 'scenario', id, shards }))
}

async function batch(runs: Iterable<Run>): Promise<boolean> {
  const startedMs = monoMs()
  const outcomes = await runBatch(runs, workers)
  const seconds = (monoMs() - startedMs) / 1000
  const failed = outcomes.find(({ run, violation, trace }) => run.type === 'seed' && violation && trace)?.run
  if (failed?.type === 'seed' && !values.known && !values['no-shrink']) await runSeedHere(failed)
  console.log(`${outcomes.length} runs in ${seconds.toFixed(1)} s`)
  return report(outcomes)
}

async function check(range: SeedRange): Promise<boolean> {
  const repeated = [...runsOf(['clusters'], range)]
  const runs = [...checkedRuns(shards), ...repeated]
  const outcomes = await runBatch(runs, workers)
  if (outcomes.length < runs.length) return false
  // Nothing but the seed may decide what happens, not even the runs that a process has had before.
  const again = await runBatch(repeated.slice(0, REPEATED_SEEDS), 1)
  const first = outcomes.slice(-repeated.length)
  const differing = again.filter(({ trace }, i) => trace?.hash !== first[i]!.trace?.hash)
  const hasPassed = report(outcomes)
  for (const { run } of differing)
    console.log(`FAILED: ${argumentsOf(run)} has another trace in another process`)
  console.log(`${again.length} seeds ran twice, and ${differing.length} differ`)
  return hasPassed && differing.length === 0
}

/** In this process, so that a debugger or a preloaded bug applies. */
async function runSeedHere(run: SeedRun): Promise<boolean> {
  const runner = await WORKLOADS[run.workload].load()
  if ('drawScenario' in runner)
    return await withShards(run.shards, () => runScenarioHere(runner.drawScenario(run.seed), run))
  console.log(JSON.stringify(runner.drawPlan(run.seed)))
  const outcome = await execute(run)
  if (outcome.violation !== null) console.log(`pnpm sim ${argumentsOf(run)}: ${outcome.violation.message}`)
  return report([outcome])
}

async function runScenarioHere(scenario: Scenario, run: Run): Promise<boolean> {
  const { runScenario } = await import('../test/sim/run/run-scenario.ts')
  const { seed, config, about } = scenario
  const recording = values.chart
  if (about !== undefined) console.log(about)
  console.log(`seed ${seed} config ${JSON.stringify(config)}`)
  const result = await runScenario(scenario, { recording, stackTraces: true })
  if (recording) console.log(result.chart)
  if (result.violation !== null && recording) console.log(result.log)
  printViolation(scenario, result, argumentsOf(run))
  if (result.violation !== null && run.type === 'seed' && !values['no-shrink'])
    await keepShrunk(scenario, result, values.keep)
  return report([{ run, ...findingsOf(result) }])
}

function report(outcomes: readonly Outcome[]): boolean {
  const { lines, hasPassed } = summarize(outcomes)
  console.log(lines.join('\n'))
  return hasPassed
}

function freshSeed(): number {
  if (values['consumer-protocol']) return PROTOCOL_SEEDS_FROM + Math.floor(Math.random() * PROTOCOL_SEEDS)
  return Math.floor(Math.random() * SEED_LIMIT)
}
