/**
 * The simulator: whole clusters in virtual time, with faults, by seed.
 *
 *   pnpm sim --seed 7 [--chart]        one seed, the same every time
 *   pnpm sim --seeds 1..500            these seeds
 *   pnpm sim --minutes 10              fresh seeds until the time is up, or Ctrl-C
 *   pnpm sim --replay FILE [--chart]   a saved scenario
 *   pnpm sim --scripted [ID…]          scenarios written by hand
 *   pnpm sim --known                   for the check: saved and scripted scenarios, known seeds of applications, and the first seeds
 *   pnpm sim --check --seeds 1..500    for the long check: 50 seeds twice, planted bugs, handlers, state, pipelines, transactions, security, schemas, queues, tiering, seven shards, and then these seeds
 *   with --rude                        runs misbehaving applications against the consumer (with --seed, --seeds or --minutes)
 *   with --handlers                    the same for applications that use run and runBatches
 *   with --kafkajs                     the same for kafkajs programs
 *   with --state                       the same for applications with stores, timers, windows and joins
 *   with --pipelines                   the same for random pipelines and chains of runs, with default settings
 *   with --transactions                whole clusters with transactional clients (with --seed, --seeds or --minutes)
 *   with --security                    the same for clusters with logins and ACLs that keep changing
 *   with --schemas                     the same for clients of the schema registry
 *   with --queues                      the same for share groups, workers and scheduled messages
 *   with --corruption                  the same for corrupt segments on up to all replicas
 *   with --tiering                     the same for clusters with a bucket, which are lost and restored
 *   with --restores                    the same for clusters on one bucket, whose operator restores, takes over and moves them
 *   with --consumer-protocol           only fresh seeds with groups of KIP-848 (with --minutes; they are the seeds from 3000000000 on)
 *   with --shards N                    gives every broker N shard threads, in all modes but --replay; --shards=-N: up to N, changing at random
 *   with --workers N (2)               worker processes for many seeds
 *   with --keep DIR, --no-shrink       where to save the first violation's shrunken scenario; skip shrinking
 *
 * Exit code: 0 without violations, 1 with some, 2 for invalid arguments.
 */
import { shardsArgument, withShards } from '../test/sim/cluster/shard-plan.ts'
import { drawQueueScenario } from '../test/sim/queues/queue-load.ts'
import { PROTOCOL_SEEDS_FROM } from '../test/sim/run/seed-ranges.ts'
import { drawScenario, drawSchemaScenario } from '../test/sim/run/draw-scenario.ts'
import { runScenario } from '../test/sim/run/run-scenario.ts'
import { runScripted } from '../test/sim/scripted/scripted-cluster.ts'
import type { Scenario } from '../test/sim/run/scenario.ts'
import { scriptedScenarios } from '../test/sim/scripted/scenarios.ts'
import { drawSecurityScenario } from '../test/sim/security/security-load.ts'
import { drawTieringScenario } from '../test/sim/tiering/tiering-load.ts'
import { drawTransactionScenario } from '../test/sim/transactions/transaction-load.ts'
import '../test/rig/disk-platform.ts'
import { scriptArguments } from '../test/rig/script-arguments.ts'
import { countOf, durationOf, seedOf, type SeedRange, seedRangeOf, usageError } from './sim/arguments.ts'
import { combinedHash, lineOf, runBatch, type SeedLine, summary } from './sim/batch.ts'
import { checkKnown, checkRepeatable } from './sim/check-parts.ts'
import { huntSample } from './sim/hunt.ts'
import { keepShrunk, printViolation, readScenario, REGRESSIONS, regressions } from './sim/report.ts'
import {
  type Cast,
  huntRude,
  KNOWN_HANDLER_SEEDS,
  KNOWN_KAFKAJS_SEEDS,
  KNOWN_RUDE_SEEDS,
  PIPELINE_SEEDS,
  KNOWN_STATE_SEEDS,
  seedsOf,
} from './sim/rude.ts'

const SEED_LIMIT = 2 ** 31
const PROTOCOL_SEEDS = 1_000_000_000
const KNOWN_SEEDS: SeedRange = { from: 6000, to: 6029 }
const CHECKED_HANDLER_SEEDS: SeedRange = { from: 100, to: 129 }
const CHECKED_STATE_SEEDS: SeedRange = { from: 100, to: 119 }
const KNOWN_TRANSACTION_SEEDS: SeedRange = { from: 1, to: 3 }
/** A coordinator is still stopping when the faults end. */
const LATE_STOP_SEED: SeedRange = { from: 738_392_417, to: 738_392_417 }
/** The repair of a torn tail has written an aborted transaction, and the log is not yet recovered again. */
const TORN_ABORT_SEED: SeedRange = { from: 1_581_366_160, to: 1_581_366_160 }
const CHECKED_TRANSACTION_SEEDS: SeedRange = { from: 4, to: 24 }
const KNOWN_SECURITY_SEEDS: SeedRange = { from: 1, to: 3 }
const CHECKED_SECURITY_SEEDS: SeedRange = { from: 4, to: 20 }
const KNOWN_SCHEMA_SEEDS: SeedRange = { from: 1, to: 2 }
const CHECKED_SCHEMA_SEEDS: SeedRange = { from: 3, to: 16 }
const KNOWN_QUEUE_SEEDS: SeedRange = { from: 1, to: 2 }
const CHECKED_QUEUE_SEEDS: SeedRange = { from: 3, to: 6 }
const QUEUE_SHARD_SEED: SeedRange = { from: 3, to: 3 }
const CHECKED_CORRUPTION_SEEDS: SeedRange = { from: 1, to: 20 }
const CHECKED_RESTORE_SEEDS: SeedRange = { from: 1, to: 12 }
/** Both restore twice, and take a store over. */
const KNOWN_TIERING_SEEDS: SeedRange = { from: 7, to: 8 }
const CHECKED_TIERING_SEEDS: SeedRange = { from: 9, to: 19 }
/** A rolling change of protocol, a group of only new members, and a mixed one with patterns. */
const KNOWN_PROTOCOL_SEEDS: SeedRange = { from: 3_000_000_001, to: 3_000_000_003 }
const KNOWN_PROTOCOL_TRANSACTION_SEEDS: SeedRange = { from: 3_000_000_001, to: 3_000_000_001 }
const CHECKED_PROTOCOL_SEEDS: SeedRange = { from: 3_000_000_004, to: 3_000_000_011 }
const CHECKED_SHARD_SEEDS: SeedRange = { from: 1, to: 6 }
const FEW_SHARD_SEEDS: SeedRange = { from: 1, to: 2 }
const DRAWS = {
  seeds: drawScenario,
  queues: drawQueueScenario,
  schemas: drawSchemaScenario,
  security: drawSecurityScenario,
  tiering: drawTieringScenario,
  transactions: drawTransactionScenario,
}
type SeedKind = keyof typeof DRAWS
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
    known: { type: 'boolean', default: false },
    check: { type: 'boolean', default: false },
    chart: { type: 'boolean', default: false },
    scripted: { type: 'boolean', default: false },
    rude: { type: 'boolean', default: false },
    handlers: { type: 'boolean', default: false },
    kafkajs: { type: 'boolean', default: false },
    state: { type: 'boolean', default: false },
    pipelines: { type: 'boolean', default: false },
    corruption: { type: 'boolean', default: false },
    restores: { type: 'boolean', default: false },
    transactions: { type: 'boolean', default: false },
    security: { type: 'boolean', default: false },
    schemas: { type: 'boolean', default: false },
    queues: { type: 'boolean', default: false },
    tiering: { type: 'boolean', default: false },
    'consumer-protocol': { type: 'boolean', default: false },
    'no-shrink': { type: 'boolean', default: false },
    keep: { type: 'string', default: REGRESSIONS },
  },
})
const workers = countOf('--workers', values.workers)

const isOk = values.shards === undefined ? main() : withShards(shardCountOf(values.shards), main)
process.exitCode = (await isOk) ? 0 : 1

async function main(): Promise<boolean> {
  const modes = ['seed', 'seeds', 'known', 'minutes', 'replay', 'scripted'] as const
  const asked = modes.filter((mode) => values[mode] !== undefined && values[mode] !== false)
  if (asked.length > 1)
    usageError(`only one of ${asked.map((mode) => `--${mode}`).join(' and ')} can be done`)
  if (positionals.length > 0 && !values.scripted) usageError(`what is ${positionals.join(' ')}?`)
  if (
    values['consumer-protocol'] &&
    (values.minutes === undefined || values.schemas || values.queues || values.tiering)
  )
    usageError(
      `--consumer-protocol goes with --minutes, and not with --schemas, --queues or --tiering; its seeds begin at ${PROTOCOL_SEEDS_FROM}`,
    )
  const range = values.seeds === undefined ? null : seedRangeOf('--seeds', values.seeds)
  const casts = (
    [
      'rude',
      'handlers',
      'kafkajs',
      'state',
      'pipelines',
      'corruption',
      'restores',
      'transactions',
      'security',
      'schemas',
      'queues',
      'tiering',
    ] as const
  ).filter((cast) => values[cast])
  if (casts.length > 1)
    usageError(`only one of ${casts.map((cast) => `--${cast}`).join(' and ')} can be done`)
  if (casts.length > 0 && (values.check || values.known || values.scripted || values.replay !== undefined))
    usageError(`--${casts[0]} goes with --seed, --seeds or --minutes`)
  const kind =
    (['transactions', 'security', 'schemas', 'queues', 'tiering'] as const).find((cast) => values[cast]) ??
    'seeds'
  if (values.kafkajs) return await rude('kafkajs', range)
  if (values.corruption) return await rude('corruption', range)
  if (values.restores) return await rude('restores', range)
  if (values.state) return await rude('state', range)
  if (values.pipelines) return await rude('pipelines', range)
  if (values.rude || values.handlers) return await rude(values.rude ? 'rude' : 'handlers', range)
  if (values.check) return await check(range ?? usageError('--check needs --seeds'))
  if (values.known) return await checkAllKnown()
  if (values.scripted) return await runWritten(positionals)
  if (values.replay !== undefined) return await runOne(readScenario(values.replay), false)
  if (range !== null) return await batch(kind, range)
  const minutes = values.minutes === undefined ? null : durationOf('--minutes', values.minutes)
  if (minutes !== null) return await batch(kind, { from: freshSeed(), seconds: minutes * 60 })
  const seed = values.seed === undefined ? freshSeed() : seedOf('--seed', values.seed)
  return await runOne(DRAWS[kind](seed), !values['no-shrink'])
}

function rude(cast: Cast, range: SeedRange | null): Promise<boolean> {
  if (range !== null) return huntRude(cast, seedsOf(cast, range))
  if (values.minutes !== undefined)
    return huntRude(
      cast,
      seedsOf(cast, { from: freshSeed(), seconds: durationOf('--minutes', values.minutes) * 60 }),
    )
  const seed = values.seed === undefined ? freshSeed() : seedOf('--seed', values.seed)
  return huntRude(cast, seedsOf(cast, { from: seed, to: seed }))
}

async function runOne(scenario: Scenario, shrink: boolean): Promise<boolean> {
  const { seed, config, about } = scenario
  const recording = values.chart
  if (about !== undefined) console.log(about)
  console.log(`seed ${seed} config ${JSON.stringify(config)}`)
  const result = await runScenario(scenario, { recording, stackTraces: true })
  if (recording) console.log(result.chart)
  console.log(`faults ${JSON.stringify(result.faults)} operations ${JSON.stringify(result.outcomes)}`)
  if (result.violation !== null && recording) console.log(result.log)
  const again = values.replay === undefined ? argumentsOf(scenario) : `--replay ${values.replay}`
  printViolation(scenario, result, again)
  if (result.violation !== null && shrink) await keepShrunk(scenario, result, values.keep)
  console.log(`trace ${result.hash}`)
  console.log(summary([lineOf(scenario, result)]))
  return result.violation === null
}

function argumentsOf({ seed, config }: Scenario): string {
  const mode = (['tiering', 'queues', 'schemas', 'security', 'transactions'] as const).find(
    (each) => config[each] !== undefined,
  )
  return `${shardsArgument()}${mode === undefined ? '' : `--${mode} `}--seed ${seed}`
}

async function batch(
  kind: SeedKind,
  range: Partial<SeedRange> & { readonly from: number; readonly seconds?: number },
) {
  console.log(`start seed ${range.from}, ${workers} workers`)
  const startedMs = monoMs()
  const stopping = new AbortController()
  const stop = (): void => stopping.abort()
  // A package manager passes on the signal that the terminal has sent already.
  process.on('SIGINT', stop).on('SIGTERM', stop)
  let [done, minutesTold] = [0, 0]
  const lines = await runBatch({ ...range, kind, stop: stopping.signal }, workers, (line) => {
    if (line.violation !== null) console.log(`seed ${line.seed}: ${line.violation.message.split('\n')[0]}`)
    done += 1
    const minutes = Math.floor((monoMs() - startedMs) / 60_000)
    if (minutes > minutesTold) console.log(`${minutes} min: ${done} seeds`)
    minutesTold = minutes
  })
  process.off('SIGINT', stop).off('SIGTERM', stop)
  await explainFirst(kind, lines)
  const seconds = (monoMs() - startedMs) / 1000
  const virtualSeconds = lines.reduce((sum, { virtualMs }) => sum + virtualMs, 0) / 1000
  const events = lines.reduce((sum, line) => sum + line.events, 0)
  const speed =
    `${seconds.toFixed(1)} s: ${(lines.length / seconds).toFixed(2)} seeds, ${Math.round(events / seconds)} events ` +
    `and ${Math.round(virtualSeconds / seconds)} virtual s a second`
  console.log(`trace ${combinedHash(lines)}`)
  console.log(`${summary(lines)}; ${speed}`)
  return lines.every(({ violation }) => violation === null)
}

async function explainFirst(kind: SeedKind, lines: readonly SeedLine[]): Promise<void> {
  const first = lines.find(({ violation }) => violation !== null)
  if (first === undefined) return
  const scenario = DRAWS[kind](first.seed)
  const result = await runScenario(scenario, { stackTraces: true })
  printViolation(scenario, result, argumentsOf(scenario))
  if (result.violation !== null && !values['no-shrink']) await keepShrunk(scenario, result, values.keep)
}

/** @param ids all when empty */
async function runWritten(ids: readonly string[]): Promise<boolean> {
  const known = scriptedScenarios.map(({ id }) => id)
  const unknown = ids.filter((id) => !known.includes(id))
  if (unknown.length > 0)
    usageError(`there is no scenario ${unknown.join(', ')}; there are ${known.join(', ')}`)
  const chosen = scriptedScenarios.filter(({ id }) => ids.length === 0 || ids.includes(id))
  let failed = 0
  for (const scenario of chosen) {
    try {
      await runScripted(scenario)
    } catch (error) {
      failed += 1
      console.log(`${scenario.id}: ${scenario.title}: ${String(error)}`)
    }
  }
  console.log(`scripted: ${chosen.length} scenarios, ${failed} violations`)
  return failed === 0
}

/** All in this process, because a new one runs at half speed for its first ten seconds. */
async function checkAllKnown(): Promise<boolean> {
  const drawn = (kind: SeedKind, { from, to }: SeedRange): [string, Scenario][] =>
    Array.from({ length: to - from + 1 }, (_, i) => DRAWS[kind](from + i)).map((scenario) => [
      argumentsOf(scenario),
      scenario,
    ])
  return [
    await checkKnown(
      'regressions',
      regressions().map((path) => [`--replay ${path}`, readScenario(path)]),
    ),
    await runWritten([]),
    await checkKnown('seeds', drawn('seeds', KNOWN_SEEDS)),
    await checkKnown('transactions', [
      ...drawn('transactions', KNOWN_TRANSACTION_SEEDS),
      ...drawn('transactions', LATE_STOP_SEED),
      ...drawn('transactions', TORN_ABORT_SEED),
    ]),
    await checkKnown('security', drawn('security', KNOWN_SECURITY_SEEDS)),
    await checkKnown('schemas', drawn('schemas', KNOWN_SCHEMA_SEEDS)),
    await checkKnown('queues', drawn('queues', KNOWN_QUEUE_SEEDS)),
    await checkKnown('tiering', drawn('tiering', KNOWN_TIERING_SEEDS)),
    await checkKnown('consumer protocol', [
      ...drawn('seeds', KNOWN_PROTOCOL_SEEDS),
      ...drawn('transactions', KNOWN_PROTOCOL_TRANSACTION_SEEDS),
    ]),
    await huntRude('rude', KNOWN_RUDE_SEEDS),
    await huntRude('handlers', KNOWN_HANDLER_SEEDS),
    await huntRude('kafkajs', KNOWN_KAFKAJS_SEEDS),
    await huntRude('state', KNOWN_STATE_SEEDS),
  ].every(Boolean)
}

async function check(range: SeedRange): Promise<boolean> {
  const handlers = await huntRude('handlers', seedsOf('handlers', CHECKED_HANDLER_SEEDS))
  const transactions = await batch('transactions', CHECKED_TRANSACTION_SEEDS)
  return [
    handlers,
    transactions,
    await batch('security', CHECKED_SECURITY_SEEDS),
    await batch('schemas', CHECKED_SCHEMA_SEEDS),
    await batch('queues', CHECKED_QUEUE_SEEDS),
    await batch('tiering', CHECKED_TIERING_SEEDS),
    await batch('security', CHECKED_PROTOCOL_SEEDS),
    await batch('transactions', CHECKED_PROTOCOL_SEEDS),
    await huntRude('handlers', seedsOf('handlers', CHECKED_PROTOCOL_SEEDS)),
    await huntRude('state', seedsOf('state', CHECKED_STATE_SEEDS)),
    await huntRude('pipelines', PIPELINE_SEEDS),
    await huntRude('corruption', seedsOf('corruption', CHECKED_CORRUPTION_SEEDS)),
    await huntRude('restores', seedsOf('restores', CHECKED_RESTORE_SEEDS)),
    await withShards(7, checkShards),
    await withShards(-7, checkShards),
    await withShards(-3, () => batch('queues', QUEUE_SHARD_SEED)),
    await checkRepeatable(),
    await huntSample(workers),
    await batch('seeds', range),
  ].every(Boolean)
}

async function checkShards(): Promise<boolean> {
  return [
    await batch('seeds', CHECKED_SHARD_SEEDS),
    await batch('transactions', FEW_SHARD_SEEDS),
    await batch('tiering', FEW_SHARD_SEEDS),
    await huntRude('rude', seedsOf('rude', FEW_SHARD_SEEDS)),
  ].every(Boolean)
}

function freshSeed(): number {
  if (values['consumer-protocol']) return PROTOCOL_SEEDS_FROM + Math.floor(Math.random() * PROTOCOL_SEEDS)
  return Math.floor(Math.random() * SEED_LIMIT)
}

function shardCountOf(text: string): number {
  return text.startsWith('-') ? -countOf('--shards', text.slice(1)) : countOf('--shards', text)
}
