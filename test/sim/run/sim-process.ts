/**
 * Runs the simulator in a child process. Vitest loads modules asynchronously, so a node's `import()` would need real
 * time there.
 */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { FROM_SOURCES } from '../../rig/from-sources.ts'

const SCRIPT = fileURLToPath(new URL('../../../scripts/sim.ts', import.meta.url))
const WITH_MUTANT = fileURLToPath(new URL('../../../scripts/sim/with-mutant.ts', import.meta.url))

interface SimOutcome {
  readonly code: number
  readonly output: string
}

export function sim(...args: readonly string[]): Promise<SimOutcome> {
  return run([SCRIPT, ...args], {})
}

/** Runs it with a planted bug. */
export function simWithMutant(mutant: string, ...args: readonly string[]): Promise<SimOutcome> {
  return run(['--import', WITH_MUTANT, SCRIPT, ...args], { SIM_MUTANT: mutant })
}

function run(args: readonly string[], variables: Readonly<Record<string, string>>): Promise<SimOutcome> {
  const env = { ...process.env, ...variables }
  return new Promise((resolve) => {
    execFile(process.execPath, [...FROM_SOURCES, ...args], { env }, (error, stdout, stderr) => {
      const code = error === null ? 0 : Number(error.code ?? 1)
      resolve({ code, output: stdout + stderr })
    })
  })
}

/** @returns the hash that the run printed */
export function traceOf({ output }: SimOutcome): string {
  return /^trace ([0-9a-f]{16})$/m.exec(output)?.[1] ?? `none in:\n${output}`
}
