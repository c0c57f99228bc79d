/** One step of the check: a program that runs in silence, and the result that is read from its output. */
import { spawn, type SpawnOptions } from 'node:child_process'
import { once } from 'node:events'
import { createWriteStream, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { finished } from 'node:stream/promises'
import { childrenCpuSeconds } from '../../test/rig/children-cpu.ts'
import { failuresIn } from './failures.ts'

export const root: string = join(import.meta.dirname, '../..')

export interface StepResult {
  readonly passed: number
  readonly failed: number
  readonly skipped: number
  /** What failed, and what could not be tested. */
  readonly details: readonly string[]
  /** Of its processes, without containers; null unless this is Linux. */
  readonly cpuSeconds: number | null
}

interface Conditions {
  /** Its output is printed as it comes. */
  readonly isVerbose: boolean
  /** The files or directories that the step is limited to; empty: all. */
  readonly paths: readonly string[]
  readonly onProgress: (status: string) => void
}

export interface Step {
  readonly name: string
  run(conditions: Conditions): Promise<StepResult>
}

interface Outcome {
  readonly code: number | null
  readonly lines: readonly string[]
  readonly cpuSeconds: number | null
}

interface VitestReport {
  readonly numPassedTests: number
  readonly numFailedTests: number
  readonly testResults: readonly {
    readonly assertionResults: readonly { readonly status: string; readonly tags: readonly string[] }[]
  }[]
}

const OUTPUT = join(root, '.cache/check')
const KEPT_LINES = 40

export function logOf(name: string): string {
  return join(OUTPUT, `${name}.log`)
}

interface CommandOptions {
  /** The exit code by which the program says that it could not run. */
  readonly notTestedCode?: number
  readonly environment?: NodeJS.ProcessEnv
}

/** @param invocation Node's arguments. The files in node_modules/.bin would need a shell on Windows */
export function command(
  name: string,
  invocation: readonly string[],
  { notTestedCode, environment }: CommandOptions = {},
): Step {
  return {
    name,
    async run(conditions) {
      const { code, lines, cpuSeconds } = await execute(
        name,
        [...invocation, ...conditions.paths],
        conditions,
        {
          env: { ...process.env, ...environment },
        },
      )
      if (code === 0) return { passed: 1, failed: 0, skipped: 0, details: [], cpuSeconds }
      const skipped = Number(code === notTestedCode)
      return { passed: 0, failed: 1 - skipped, skipped, details: lines.slice(-KEPT_LINES), cpuSeconds }
    },
  }
}

interface VitestOptions {
  /** By default, the project that has the step's name. */
  readonly projects?: readonly string[]
  /** The files or directories to run; by default, all of the projects. */
  readonly paths?: () => readonly string[]
  /** Runs only the tests with this tag. The others don't count as skipped. */
  readonly tag?: string
  readonly environment?: NodeJS.ProcessEnv
}

export function vitest(
  name: string,
  { projects = [name], paths, tag, environment }: VitestOptions = {},
): Step {
  return {
    name,
    async run(conditions) {
      const report = join(OUTPUT, `${name}.json`)
      rmSync(report, { force: true })
      const flags = projects.map((project) => `--project=${project}`)
      flags.push('--reporter=default', '--reporter=json', `--outputFile.json=${report}`)
      flags.push('--reporter=./scripts/check/progress-reporter.ts')
      if (tag !== undefined) flags.push(`--tags-filter=${tag}`)
      if (conditions.paths.length > 0) flags.push('--passWithNoTests', ...conditions.paths)
      else flags.push(...(paths?.() ?? []))
      const invocation = ['node_modules/vitest/vitest.mjs', 'run', ...flags]
      const outcome = await execute(name, invocation, conditions, {
        env: { ...process.env, ...environment },
        stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      })
      const json = existsSync(report) ? (JSON.parse(readFileSync(report, 'utf8')) as VitestReport) : null
      return resultOf(json, outcome, tag)
    },
  }
}

function resultOf(json: VitestReport | null, { code, lines, cpuSeconds }: Outcome, tag?: string): StepResult {
  const skipped = (json?.testResults ?? [])
    .flatMap(({ assertionResults }) => assertionResults)
    .filter(({ status, tags }) => status === 'skipped' && (tag === undefined || tags.includes(tag))).length
  const details = [...new Set(lines.filter((line) => line.includes('NOT TESTED')))]
  details.push(...failuresIn(lines))
  const failed = json?.numFailedTests ?? 0
  // A crash, a failed hook or an unhandled error fails the run without failing a test.
  const isBroken = code !== 0 && failed === 0
  if (isBroken) details.push(...lines.slice(-KEPT_LINES))
  return {
    passed: json?.numPassedTests ?? 0,
    failed: failed + Number(isBroken),
    skipped,
    details,
    cpuSeconds,
  }
}

async function execute(
  name: string,
  invocation: readonly string[],
  { isVerbose, onProgress }: Conditions,
  options: SpawnOptions,
): Promise<Outcome> {
  mkdirSync(OUTPUT, { recursive: true })
  const log = createWriteStream(logOf(name))
  const child = spawn(process.execPath, invocation, {
    cwd: root,
    stdio: ['ignore', 'pipe', 'pipe'],
    ...options,
  })
  child.on('message', onProgress)
  for (const stream of [child.stdout!, child.stderr!]) {
    stream.pipe(log, { end: false })
    if (isVerbose) stream.pipe(process.stdout, { end: false })
  }
  const [code] = (await once(child, 'close')) as [number | null]
  const cpuSeconds = takeCpuSeconds()
  await finished(log.end())
  return { code, lines: readFileSync(logOf(name), 'utf8').trimEnd().split('\n'), cpuSeconds }
}

let takenCpuSeconds = 0

/** Linux adds a child's CPU time to its parent's count when the child ends. So the increase belongs to the step that just ended. */
function takeCpuSeconds(): number | null {
  const total = childrenCpuSeconds()
  if (total === null) return null
  const increase = total - takenCpuSeconds
  takenCpuSeconds = total
  return increase
}
