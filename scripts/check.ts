/**
 * The check, the same for a person and for CI. It prints its progress, one line per step, the details of what failed, and as
 * its last line `N passed, N failed`. Each step's whole output is in .cache/check.
 *
 *   pnpm test                  every package's behaviour, once: unit
 *   pnpm test --long           types, format, lint, tidy; all cases: volume; the simulator: simulation, hunt; simulated disks: windows-disk,
 *                              macos-disk; processes: integration, compose, chaos, browser
 *   pnpm test --systems        the simulator: more-seeds, windows-sim, macos-sim; other people's servers and further rigs: systems,
 *                              kubernetes; planted bugs: mutant-sample, mutants
 *   pnpm test --only unit      one step
 *   pnpm test --changed [REF]  what the changes since REF (by default, HEAD) can reach in the first two tiers
 *   pnpm test --verbose        with the output of the steps, which then run one after another
 *
 * Compose and chaos need a Docker engine. Where none answers and none can be started, they say why and count as skipped.
 */
import { join, relative } from 'node:path'
import { styleText } from 'node:util'
import { childrenCpuSeconds } from '../test/rig/children-cpu.ts'
import { refuseArguments, scriptArguments } from '../test/rig/script-arguments.ts'
import { affectedBy, changedSince, importsOf, withPageTests } from './check/affected.ts'
import type { Affected } from './check/affected.ts'
import { Progress } from './check/progress.ts'
import { logOf, root } from './check/step.ts'
import type { Step, StepResult } from './check/step.ts'
import { type Stage, stepsOf, TIERS } from './check/tiers.ts'

const { values, positionals } = scriptArguments(import.meta.filename, {
  allowPositionals: true,
  options: {
    only: { type: 'string' },
    long: { type: 'boolean', default: false },
    systems: { type: 'boolean', default: false },
    changed: { type: 'boolean', default: false },
    verbose: { type: 'boolean', default: false },
  },
})

requireNode()
// Without a cache, each of the simulator's workers would strip and compile a thousand modules anew.
process.env['NODE_COMPILE_CACHE'] ??= join(root, '.cache/compiled')
// The compiler and the linter are Go programs, and need less CPU time if they collect garbage less often.
process.env['GOGC'] ??= '300'
await main()

async function main(): Promise<void> {
  const affected = changes()
  const isChosen = ({ name }: Step): boolean =>
    (values.only ?? name) === name && (affected?.has(name) ?? true)
  const startedMs = performance.now()
  const results: StepResult[] = []
  const progress = new Progress(process.stdout, process.stdout.isTTY && !values.verbose)
  const runAll = async (steps: readonly Step[]): Promise<void> => {
    for (const step of steps) results.push(await run(step, progress, affected?.get(step.name) ?? []))
  }
  for (const stage of stages()) {
    const chosen = stage.lanes.map((steps) => steps.filter(isChosen))
    const lanes = values.verbose ? [chosen.flat()] : chosen
    await Promise.all(lanes.map(runAll))
  }
  progress.stop()
  const [passed, failed, skipped] = (['passed', 'failed', 'skipped'] as const).map((count) =>
    results.reduce((sum, result) => sum + result[count], 0),
  )
  console.log(`\nIn all: ${timesOf(startedMs, childrenCpuSeconds())}`)
  console.log(`${passed} passed, ${failed} failed${skipped === 0 ? '' : `, ${skipped} skipped`}`)
  process.exitCode = failed === 0 ? 0 : 1
}

function stages(): readonly Stage[] {
  const { long, systems, changed, only } = values
  if (!changed && only === undefined)
    return long || systems
      ? [...new Set([...(long ? TIERS.long : []), ...(systems ? TIERS.systems : [])])]
      : TIERS.test
  const all = [...new Set(Object.values(TIERS).flat())]
  const names = stepsOf(all).map(({ name }) => name)
  if (only !== undefined && !names.includes(only))
    refuse(`there is no step '${only}'; there are ${names.join(', ')}`)
  return all
}

/** @returns null without `--changed` */
function changes(): Affected | null {
  const [commit = 'HEAD', other] = positionals
  const unknown = values.changed ? other : positionals[0]
  if (unknown !== undefined) refuse(`what is '${unknown}'?`)
  if (!values.changed) return null
  if (values.long || values.systems || values.only === 'systems' || values.only === 'kubernetes')
    refuse('--changed chooses among the steps of the first two tiers; narrow it with --only STEP')
  let changed: string[]
  try {
    changed = changedSince(root, commit)
  } catch (error) {
    const { stderr, message } = error as Error & { stderr?: string }
    return refuse(`git can't compare with '${commit}': ${(stderr ?? message).trim()}`)
  }
  const affected = affectedBy(withPageTests(root, changed), importsOf(root))
  console.log(`files changed since ${commit}: ${changed.length}; steps: ${[...affected.keys()].join(', ')}`)
  return affected
}

async function run(step: Step, progress: Progress, paths: readonly string[]): Promise<StepResult> {
  const startedMs = performance.now()
  const onProgress = (status: string): void => void progress.running.set(step.name, status)
  onProgress('')
  const result = await step.run({ isVerbose: values.verbose, paths, onProgress })
  progress.running.delete(step.name)
  const { passed, failed, skipped, details, cpuSeconds } = result
  const mark =
    failed > 0 ? styleText('red', '✗') : passed === 0 ? styleText('yellow', '–') : styleText('green', '✓')
  const counts = `${String(passed).padStart(5)} passed ${failed} failed${skipped > 0 ? ` ${skipped} skipped` : ''}`
  progress.print(`${mark} ${step.name.padEnd(13)} ${counts}  ${timesOf(startedMs, cpuSeconds)}`)
  const whole = failed > 0 ? [`The whole output: ${relative(root, logOf(step.name))}`] : []
  for (const detail of [...details, ...whole]) progress.print(detail.replaceAll(/^/gm, '    '))
  return result
}

function timesOf(startedMs: number, cpuSeconds: number | null): string {
  const wall = `${((performance.now() - startedMs) / 1000).toFixed(1)} s`
  return cpuSeconds === null ? wall : `${wall}, CPU ${cpuSeconds.toFixed(1)} s`
}

function refuse(problem: string): never {
  return refuseArguments(import.meta.filename, problem)
}

function requireNode(): void {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number)
  if (major > 24 || (major === 24 && minor >= 11)) return
  console.error(`Node ≥ 24.11 is needed, found ${process.versions.node}. Run it as: npx -y pnpm@12.21.0 test`)
  process.exit(1)
}
