/**
 * Compares this checkout with the last release: the figures of the README's table, a broker's start and memory, and the CPU
 * time of our clients. Exits with 1 on a clear loss.
 *
 *   pnpm bench:guard [--only REGEXP] [--commit COMMIT] [--rounds 6] [--minutes 7] [--plant broker|cluster|clients]
 *
 * Both builds run side by side and take short turns, in alternating order, because a machine's speed varies more than
 * the code's. Each load gets `--rounds`, or up to four times as many if its turns are very short. It gets more while one of
 * its figures is undecided and `--minutes` are not over. regression.ts has the rule. A figure that stays undecided is
 * reported as such, and does not change the exit code.
 *
 * `--only` selects figures by name, such as 'backlog' or 'writes.*CPU'. `--commit` replaces the release. `--verbose` prints each turn.
 * `--plant` tests the guard: those processes of this checkout waste a third more CPU time (guard/planted-slowdown.ts).
 * The guard then also measures the size of that slowdown, against this checkout without it.
 *
 * Needs Linux, gcc, librdkafka-dev, and 4 GB of free memory and disk. The first run builds the release, which takes a minute.
 */
import { availableParallelism } from 'node:os'
import { LAST_RELEASE } from '../rig/last-release.ts'
import { hashOf, installedMain } from '../rig/installed-main.ts'
import { refuseArguments, scriptArguments } from '../rig/script-arguments.ts'
import { compiled, requireLinux } from '../rig/system.ts'
import { compare, type FigureResult, type LoadResult } from './guard/comparison.ts'
import { type Plant, PLANTS } from './guard/side.ts'
import { type GuardLoad, type Stage, STAGES } from './guard/stages.ts'
import { JUDGED_ROUNDS_MIN } from './regression.ts'
import { short } from './samples.ts'
import { check } from './verdict.ts'

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    only: { type: 'string', default: '' },
    commit: { type: 'string' },
    rounds: { type: 'string', default: '6' },
    minutes: { type: 'string', default: '7' },
    plant: { type: 'string' },
    verbose: { type: 'boolean', default: false },
  },
})
const plan = { roundsMin: Number(flags.rounds), isVerbose: flags.verbose }

const refuse = (problem: string): never => refuseArguments(import.meta.filename, problem)
const nameOf = (load: GuardLoad, figure: string): string => `${load.name}: ${figure}`
const secondsSince = (startedMs: number): string => ((performance.now() - startedMs) / 1000).toFixed(0)

function chosenStages(): Stage[] {
  let wanted: RegExp
  try {
    wanted = new RegExp(flags.only)
  } catch {
    // An uncaught error would end with the exit code of a loss.
    return refuse(`--only takes a regular expression, not '${flags.only}'`)
  }
  const narrowed = (load: GuardLoad): GuardLoad[] => {
    const figures = Object.entries(load.figures).filter(([figure]) => wanted.test(nameOf(load, figure)))
    return figures.length === 0 ? [] : [{ ...load, figures: Object.fromEntries(figures) }]
  }
  const stages = STAGES.map((stage) => ({ ...stage, loads: stage.loads.flatMap(narrowed) }))
  if (stages.some(({ loads }) => loads.length > 0)) return stages.filter(({ loads }) => loads.length > 0)
  const names = STAGES.flatMap(({ loads }) => loads).flatMap((load) =>
    Object.keys(load.figures).map((figure) => nameOf(load, figure)),
  )
  return refuse(`--only matches none of: ${names.join('; ')}`)
}

function chosenPlant(loads: readonly GuardLoad[]): Plant | undefined {
  if (flags.plant === undefined) return undefined
  const plant =
    PLANTS.find((name) => name === flags.plant) ?? refuse(`--plant takes one of ${PLANTS.join(', ')}`)
  return loads.some((load) => load.plant === plant)
    ? plant
    : refuse(`--plant ${plant} reaches no figure of --only`)
}

function lineOf({ name, before, now, ratio, least, most }: FigureResult): string {
  const medians = `${short(before)} → ${short(now)}`
  return `  ${name.padEnd(24)}${medians.padEnd(18)}cost ${ratio.toFixed(2)}× [${least.toFixed(2)}..${most.toFixed(2)}]`
}

function printResults(results: readonly LoadResult[], line: (figure: FigureResult) => string): void {
  for (const { load, seconds, figures } of results) {
    console.log(`\n${load.name} (${load.settings}): ${figures[0]!.rounds} rounds, ${seconds.toFixed(0)} s`)
    for (const figure of figures) console.log(line(figure))
  }
}

function printVerdict(results: readonly LoadResult[], baseline: string): void {
  const namesOf = (verdict: FigureResult['verdict']): string[] =>
    results.flatMap(({ load, figures }) =>
      figures.filter((figure) => figure.verdict === verdict).map(({ name }) => nameOf(load, name)),
    )
  const [passed, worse, undecided] = [namesOf('passed'), namesOf('worse'), namesOf('undecided')]
  console.log(`\nFigures: ${passed.length} passed, ${worse.length} worse, ${undecided.length} undecided`)
  for (const name of undecided) console.log(`  UNDECIDED: ${name}. Repeat it with --only`)
  for (const name of worse) check(false, `${name} is clearly worse than in ${baseline}`)
}

async function main(): Promise<void> {
  if (plan.roundsMin < JUDGED_ROUNDS_MIN) refuse(`a verdict needs ${JUDGED_ROUNDS_MIN} rounds or more`)
  if (!(Number(flags.minutes) >= 0)) refuse(`--minutes takes a number from 0 on, not '${flags.minutes}'`)
  const stages = chosenStages()
  const loads = stages.flatMap((stage) => stage.loads)
  const plant = chosenPlant(loads)
  const release = LAST_RELEASE
  const commit = hashOf(flags.commit ?? release.commit).slice(0, 10)
  const baseline = flags.commit === undefined ? `release ${release.version}` : commit
  requireLinux()
  for (const program of ['light', 'load', 'paced', 'resident'] as const) compiled(program)
  for (const build of [commit, undefined]) installedMain(build)

  console.log(`${baseline} → this checkout, on ${availableParallelism()} cores shared with the clients.`)
  console.log(
    'Each figure has both medians, and the ratio of the costs with its bounds. A lower rate is a higher cost.',
  )
  const startedMs = performance.now()
  const msPerShare = (60_000 * Number(flags.minutes)) / stages.reduce((sum, each) => sum + each.timeShare, 0)
  const results: LoadResult[] = []
  let deadlineMs = startedMs
  for (const stage of stages) {
    deadlineMs += stage.timeShare * msPerShare
    const ofStage = await compare(stage.loads, { ...plan, before: { commit }, now: { plant }, deadlineMs })
    printResults(ofStage, (figure) => `${lineOf(figure)}  ${figure.verdict}`)
    results.push(...ofStage)
  }
  console.log(`\nThe comparison took ${secondsSince(startedMs)} s.`)
  if (plant !== undefined) {
    console.log(`\nThe size of the planted slowdown: this checkout → this checkout with --plant ${plant}`)
    const reached = loads.filter((load) => load.plant === plant).slice(0, 1)
    printResults(await compare(reached, { ...plan, before: {}, now: { plant }, deadlineMs: 0 }), lineOf)
  }
  printVerdict(results, baseline)
}

await main()
