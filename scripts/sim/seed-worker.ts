/**
 * One worker of a batch. It runs seeds or scenarios and prints a line of JSON for each. SIM_MUTANT names a bug to
 * plant. `--kind raft`, `replication` or `coordinator` runs that core alone: invariant scenarios, seeds, then recorded
 * scenarios.
 *
 *   node --conditions=source scripts/sim/seed-worker.ts --from 1 --step 2 --seconds 60 [--to 100] [--kind raft]
 */
import { basename } from 'node:path'
import { parseArgs } from 'node:util'
import { installMutant, MUTANT_VARIABLE } from '../../test/sim/mutants/mutant-hook.ts'
import { catalogue } from '../../test/sim/mutants/catalogue.ts'
import { lineOf, type SeedLine } from './batch.ts'
import { type CoreFailure, type CoreName, CORES } from './core-run.ts'
import type { Cast } from './rude.ts'

const { values } = parseArgs({
  options: {
    kind: { type: 'string', default: 'seeds' },
    from: { type: 'string', default: '1' },
    step: { type: 'string', default: '1' },
    to: { type: 'string', default: 'Infinity' },
    seconds: { type: 'string', default: 'Infinity' },
    scenario: { type: 'string' },
    'stop-at-first': { type: 'boolean', default: false },
  },
})

const root = new URL('../../', import.meta.url).href
// The mutant must be installed before any file that it patches is imported.
const installed = installMutant(process.env[MUTANT_VARIABLE], catalogue, root)
await import('../../test/rig/disk-platform.ts')

const monoMs = performance.now.bind(performance)
const endMs = monoMs() + Number(values.seconds) * 1000
const lastSeed = Number(values.to)
const NOTHING = { seed: 0, hash: '0', events: 0, virtualMs: 0, faults: {}, violation: null }

const core = CORES.find((name) => name === values.kind)
if (values.kind === 'scripted') await runScenarios()
else if (
  values.kind === 'rude' ||
  values.kind === 'handlers' ||
  values.kind === 'kafkajs' ||
  values.kind === 'state' ||
  values.kind === 'pipelines' ||
  values.kind === 'restores'
)
  await runRude(values.kind)
else if (core !== undefined) await runCore(core)
else await runSeeds()

if (installed !== null && installed.missing().length > 0) {
  console.error(`${installed.missing().join()} was never loaded: the mutant proves nothing`)
  process.exitCode = 3
}

/** @returns whether to go on */
function tell(line: SeedLine): boolean {
  process.stdout.write(`${JSON.stringify(line)}\n`)
  return line.violation === null || !values['stop-at-first']
}

function isChosen(scenario: string): boolean {
  return values.scenario === undefined || values.scenario === scenario
}

function* seeds(): Generator<number> {
  for (let seed = Number(values.from); seed <= lastSeed && monoMs() < endMs; seed += Number(values.step))
    yield seed
}

async function runSeeds(): Promise<void> {
  const { drawScenario, drawSchemaScenario } = await import('../../test/sim/run/draw-scenario.ts')
  const { runScenario } = await import('../../test/sim/run/run-scenario.ts')
  const { drawTransactionScenario } = await import('../../test/sim/transactions/transaction-load.ts')
  const { drawSecurityScenario } = await import('../../test/sim/security/security-load.ts')
  const { drawTieringScenario } = await import('../../test/sim/tiering/tiering-load.ts')
  const { drawQueueScenario } = await import('../../test/sim/queues/queue-load.ts')
  const draw =
    {
      transactions: drawTransactionScenario,
      security: drawSecurityScenario,
      schemas: drawSchemaScenario,
      queues: drawQueueScenario,
      tiering: drawTieringScenario,
    }[values.kind] ?? drawScenario
  let isStopped = false
  // Ctrl-C reaches the workers, too. They finish the current seed first.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => (isStopped = true))
  for (const seed of seeds()) {
    if (isStopped) return
    const line = await orBrokenHarness(seed, async () => {
      const scenario = draw(seed)
      return lineOf(scenario, await runScenario(scenario))
    })
    if (!tell(line)) return
  }
}

/** Reports an error of the simulator itself, or one that escaped from it, as a violation. */
async function orBrokenHarness(seed: number, run: () => Promise<SeedLine>): Promise<SeedLine> {
  try {
    return await run()
  } catch (error) {
    const message = error instanceof Error ? (error.stack ?? error.message) : String(error)
    return { ...NOTHING, seed, violation: { message, invariant: 'harness', step: 0, atMs: 0 } }
  }
}

async function runRude(cast: Cast): Promise<void> {
  const { CASTS } = await import('./rude.ts')
  for (const seed of seeds()) {
    const line = await orBrokenHarness(seed, async () => {
      const broken = [...(await CASTS[cast].run(seed)).violations]
      if (broken.length === 0) return { ...NOTHING, seed }
      const message = broken.map(([promise, text]) => `[${promise}] ${text}`).join('\n')
      const invariant = broken
        .map(([promise]) => promise)
        .toSorted()
        .join(', ')
      return { ...NOTHING, seed, violation: { message, invariant, step: 0, atMs: 0 } }
    })
    if (!tell(line)) return
  }
}

async function runScenarios(): Promise<void> {
  const { runScripted } = await import('../../test/sim/scripted/scripted-cluster.ts')
  const { scriptedScenarios } = await import('../../test/sim/scripted/scenarios.ts')
  for (const scenario of scriptedScenarios.filter(({ id }) => isChosen(id))) {
    const message = await runScripted(scenario).then(
      () => null,
      (error: unknown) => String(error),
    )
    const violation = message === null ? null : { message, invariant: invariantOf(message), step: 0, atMs: 0 }
    if (!tell({ ...NOTHING, name: scenario.id, violation })) return
  }
}

async function runCore(name: CoreName): Promise<void> {
  const { coreScenarios, loadCore, runCoreScenario, runCoreSeed } = await import('./core-run.ts')
  const core = await loadCore(name)
  const runAll = (paths: readonly string[]): boolean =>
    paths.every((path) => {
      const name = basename(path, '.txt')
      return (
        !isChosen(name) || tell({ ...NOTHING, name, violation: asViolation(runCoreScenario(core, path)) })
      )
    })
  if (!runAll(coreScenarios(core.promised))) return
  for (const seed of seeds())
    if (!tell({ ...NOTHING, seed, violation: asViolation(runCoreSeed(core, seed)) })) return
  runAll(coreScenarios(core.recorded))
}

function asViolation(failure: CoreFailure | null): SeedLine['violation'] {
  return failure === null ? null : { ...failure, invariant: 'core' }
}

/** A broken invariant has its name in brackets. Anything else is the scenario's own assertion. */
function invariantOf(message: string): string {
  return /\[([a-z-]+)\]/.exec(message)?.[1] ?? 'guarantee'
}
