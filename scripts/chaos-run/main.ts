/**
 * Breaks a cluster on purpose, and says what was lost.
 *
 *   scripts/chaos run [--target local|compose|kubernetes] [--minutes 1] [--seed N] [--faults kill,pause,…|all|none]
 *                     [--replication-factor 3] [--topics 1] [--partitions 3] [--shards N] [--history FILE]
 *                     [--kcat] a Kafka client writes, too      [--plain-producers] without idempotence
 *                     [--transactions] transactional clients write, too
 *   scripts/chaos trials [--one-node 200] [--all-replicas 20] [--seed N] [--kinds .txnindex,quorum-state,…]
 *                                     damages every kind of file of three local nodes, and waits for each repair
 *   scripts/chaos soak [--minutes 60] [--keep] [--plant memory,descriptors,files,series,loss]
 *                                     churns clients, groups and topics on three local nodes, with peaks that add shards
 *   scripts/chaos check FILE          judges a history again
 *   scripts/chaos faults              lists the faults
 *   scripts/chaos up [--target …] [--shards N]
 *                                     starts a cluster for manual faults, until Ctrl-C or: scripts/chaos down
 *
 * Manual faults, for a cluster that `up` or `run` has started in another terminal:
 *
 * HAND COMMANDS
 *
 * A run starts three controllers and three brokers, and stops them at the end. The target kubernetes has three pods with
 * both roles, always in the cluster of scripts/kubernetes.
 *
 * Exit code: 0 nothing is wrong, even if the verdict is partial; 1 an acknowledged record was lost, duplicated or reordered,
 * a transaction was torn or did not end, a node exited by itself, a trial failed, or a resource kept growing in a soak;
 * 2 undecided, or invalid arguments; 3 this machine can't run the chosen target.
 */
import { createWriteStream, existsSync, mkdtempSync } from 'node:fs'
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { VerdictCode } from '@millrace/checker'
import { asksForHelp, headerOf } from '../../test/rig/script-arguments.ts'
import { findTool } from '../../test/rig/tool.ts'
import {
  type ClusterArguments,
  runArguments,
  type RunArguments,
  soakArguments,
  type SoakArguments,
  trialArguments,
  type TrialArguments,
  upArguments,
  UsageError,
} from './arguments.ts'
import type { ChaosTarget } from './chaos-target.ts'
import { command } from './control-socket.ts'
import { type FaultKind, FAULTS } from './fault.ts'
import { HAND_COMMANDS, HandError, isHandCommand, requireArguments } from './hand.ts'
import { judgeHistory } from './judge-history.ts'
import { TrackedTarget } from './tracked-target.ts'
import { View } from './view.ts'

const SIGNALS = ['SIGINT', 'SIGTERM'] as const
const SEED_LIMIT = 2 ** 31
/** What a shell says of a program that Ctrl-C ended. */
const INTERRUPTED = 130
const NOT_TESTED = 3
/** Set only in the copy of this script that `repeatInKubernetes` starts. */
const LOADED_IMAGE = process.env['CHAOS_LOADED_IMAGE']

/** What a target needs is missing on this machine. */
class TargetMissing extends Error {
  override readonly name = 'TargetMissing'
}

const view = new View()

// That copy must not outlive the original, and their channel must not keep it alive.
process.once('disconnect', () => process.exit(INTERRUPTED)).channel?.unref()

process.exitCode = await main(process.argv.slice(2))

async function main([name, ...args]: string[]): Promise<number> {
  try {
    if (name === undefined) throw new UsageError('a command is missing')
    if (name === 'help' || asksForHelp([name, ...args])) return list([[usage()]])
    if (name === 'run') return await run(runArguments(args))
    if (name === 'trials') return await trials(trialArguments(args))
    if (name === 'soak') return await soak(soakArguments(args))
    if (name === 'check') return await check(args)
    if (name === 'up') return await up(args)
    if (isHandCommand(name) || name === 'down') return await byHand(name, args)
    if (name === 'faults') return list(Object.entries(FAULTS).map(([kind, { about }]) => [kind, about]))
    throw new UsageError(`there is no command '${name}'`)
  } catch (error) {
    if (error instanceof TargetMissing) {
      process.stderr.write(`NOT TESTED: scripts/chaos: ${error.message}\n`)
      return NOT_TESTED
    }
    if (!(error instanceof UsageError || error instanceof HandError)) throw error
    process.stderr.write(`scripts/chaos: ${error.message}. See scripts/chaos --help\n`)
    return VerdictCode.undecided
  }
}

async function run(options: RunArguments): Promise<number> {
  if (options.target === 'kubernetes' && LOADED_IMAGE === undefined) {
    requireChosenFaults((await import('./kubernetes-target.ts')).NOT_ON_KUBERNETES, options)
    return await repeatInKubernetes()
  }
  const seed = options.seed ?? Math.floor(Math.random() * SEED_LIMIT)
  const historyFile =
    options.history ?? join(mkdtempSync(join(tmpdir(), 'millrace-chaos-')), 'history.ndjson')
  await requireWritable(historyFile)
  const kcat = options.withKcat ? findTool('kcat', 'kcat') : null
  const signal = interruption()
  // Clients take a second to load, which a wrong argument should not wait for.
  const { runChaos } = await import('./run.ts')
  let problems: readonly string[]
  {
    await using target = new TrackedTarget(await bringUp(options, options.faults))
    requireChosenFaults(target.missing, options)
    view.say(`${target.nodes.join(', ')} at ${target.bootstrap}`)
    const durationMs = options.minutes * 60_000
    const how = { ...options, target, seed, durationMs, kcat, historyFile, view, signal }
    const summary = await runChaos(how)
    problems = summary.problems
  }
  view.say(`\nhistory: ${historyFile}\nagain:   ${again(options, seed)}\n`)
  const code = await judge(historyFile)
  for (const problem of problems) view.say(`WRONG: ${problem}`)
  return problems.length > 0 ? VerdictCode.wrong : code
}

async function trials(options: TrialArguments): Promise<number> {
  const seed = options.seed ?? Math.floor(Math.random() * SEED_LIMIT)
  const signal = interruption()
  const { runTrials } = await import('./trials/trials.ts')
  return await runTrials({ ...options, seed, view, signal })
}

async function soak(options: SoakArguments): Promise<never> {
  if (process.platform !== 'linux') throw new TargetMissing('soak: it needs Linux')
  const signal = interruption()
  const { runSoak } = await import('./soak/soak.ts')
  const code = await runSoak({ ...options, view, signal })
  // After a failure, clients still wait for the cluster. On Linux, no output is pending: pipes are written synchronously.
  return process.exit(code)
}

async function up(args: readonly string[]): Promise<number> {
  const options = upArguments(args)
  if (options.target === 'kubernetes' && LOADED_IMAGE === undefined) return await repeatInKubernetes()
  const signal = interruption()
  const { holdUp } = await import('./up.ts')
  await using target = new TrackedTarget(await bringUp(options, Object.keys(FAULTS) as FaultKind[]))
  return (await holdUp(target, view, signal)) ? 0 : VerdictCode.undecided
}

async function byHand(name: string, args: readonly string[]): Promise<number> {
  if (isHandCommand(name)) requireArguments(name, args)
  else if (args.length > 0) throw new HandError(`${name} takes nothing, not '${args.join(' ')}'`)
  const answer = await command([name, ...args])
  if (answer === null) throw new UsageError('nothing is up: scripts/chaos up, or run, in another terminal')
  if (!answer.ok) throw new HandError(answer.text)
  view.say(answer.text)
  return 0
}

async function check([file, ...more]: readonly string[]): Promise<number> {
  if (file === undefined || more.length > 0) throw new UsageError('check takes one history file')
  if (!existsSync(file)) throw new UsageError(`there is no file ${file}`)
  return await judge(file)
}

async function judge(file: string): Promise<number> {
  const { code, text } = await judgeHistory(file)
  view.say(text)
  return code
}

async function bringUp(
  { target: name, shards }: ClusterArguments,
  faults: readonly FaultKind[],
): Promise<ChaosTarget> {
  view.say(`bringing up a cluster (${name})`)
  if (name === 'local') return await (await import('./local-target.ts')).startLocal(faults, shards)
  if (name === 'kubernetes')
    return await (await import('./kubernetes-target.ts')).startKubernetes(LOADED_IMAGE!)
  const compose = await (await import('./compose-target.ts')).startCompose(shards)
  if (typeof compose === 'string') throw new TargetMissing(`--target compose: ${compose}`)
  return compose
}

/** Clients reach pods only from the cluster's network, so the same command runs again in there. @returns its exit code */
async function repeatInKubernetes(): Promise<number> {
  const { forkInKubernetes, openKubernetes } = await import('../../test/rig/kubernetes.ts')
  view.say('preparing Kubernetes and the image')
  const found = await openKubernetes()
  if (typeof found === 'string') throw new TargetMissing(`--target kubernetes: ${found}`)
  await using cluster = found
  const env = { ...process.env, CHAOS_LOADED_IMAGE: cluster.images[0] }
  // In a session of its own, or it would get each Ctrl-C twice.
  const copy = forkInKubernetes(import.meta.filename, process.argv.slice(2), { env, detached: true })
  for (const signal of SIGNALS) process.on(signal, () => copy.kill(signal))
  const [code] = (await once(copy, 'exit')) as [number | null]
  return code ?? INTERRUPTED
}

/** A run leaves out the unsupported ones of the default faults, but it is an error if the user named one. */
function requireChosenFaults(
  missing: ChaosTarget['missing'],
  { faults, areFaultsChosen }: RunArguments,
): void {
  const kind = faults.find((each) => missing.has(each))
  if (areFaultsChosen && kind !== undefined)
    throw new UsageError(`--faults: ${kind} can't be done here: ${missing.get(kind)}`)
}

async function requireWritable(file: string): Promise<void> {
  const stream = createWriteStream(file)
  try {
    await once(stream, 'open')
    stream.end()
  } catch (error) {
    throw new UsageError(`--history: ${(error as Error).message}`, { cause: error })
  }
}

/** The first Ctrl-C shuts down cleanly. The second exits at once. */
function interruption(): AbortSignal {
  const abort = new AbortController()
  for (const signal of SIGNALS)
    process.on(signal, () => {
      if (abort.signal.aborted) process.exit(INTERRUPTED)
      view.say(`${signal}: ending; what was acknowledged until now is judged`)
      abort.abort()
    })
  return abort.signal
}

/** The command of the same run. */
function again(options: RunArguments, seed: number): string {
  const { target, minutes, faults, replicationFactor, topics, partitions, withKcat, idempotent } = options
  const words = [
    `scripts/chaos run --target ${target} --seed ${seed} --minutes ${minutes}`,
    `--faults ${faults.join(',') || 'none'} --replication-factor ${replicationFactor}`,
    `--topics ${topics} --partitions ${partitions}`,
  ]
  if (options.shards !== null) words.push(`--shards ${options.shards}`)
  if (withKcat) words.push('--kcat')
  if (options.withTransactions) words.push('--transactions')
  if (!idempotent) words.push('--plain-producers')
  return words.join(' ')
}

function list(rows: readonly (readonly string[])[]): number {
  for (const [first = '', ...rest] of rows) view.say([first.padEnd(16), ...rest].join(' ').trimEnd())
  return 0
}

function usage(): string {
  const hand = Object.entries(HAND_COMMANDS).map(
    ([name, { takes, about }]) => `  scripts/chaos ${[name, ...takes].join(' ').padEnd(24)} ${about}`,
  )
  return headerOf(import.meta.filename).replace('HAND COMMANDS', hand.join('\n'))
}
