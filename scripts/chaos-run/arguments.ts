/** Parses the command line. Invalid arguments throw a `UsageError`. */
import { parseArgs, type ParseArgsOptionsConfig } from 'node:util'
import { type FaultKind, FAULTS, isFaultKind } from './fault.ts'

export class UsageError extends Error {
  override readonly name = 'UsageError'
}

const TARGETS = ['local', 'compose', 'kubernetes'] as const
type TargetName = (typeof TARGETS)[number]

export interface ClusterArguments {
  readonly target: TargetName
  /** Null: the brokers' default. */
  readonly shards: number | null
}

export interface RunArguments extends ClusterArguments {
  readonly minutes: number
  /** Null: a new one. */
  readonly seed: number | null
  readonly faults: readonly FaultKind[]
  /** Whether somebody named them. */
  readonly areFaultsChosen: boolean
  readonly replicationFactor: number
  readonly topics: number
  readonly partitions: number
  readonly idempotent: boolean
  readonly withKcat: boolean
  readonly withTransactions: boolean
  /** Null: a new one in the folder for temporary files. */
  readonly history: string | null
}

export interface TrialArguments {
  /** Null: a new one. */
  readonly seed: number | null
  /** The number of trials with damage on one node. */
  readonly oneNode: number
  /** The number of trials with damage on all three replicas. */
  readonly allReplicas: number
  /** A kind of file is damaged if its name contains one of these. */
  readonly kinds: readonly string[]
}

/** What a soak can be made to find: four leaks, and a lost record. */
const PLANTS = ['memory', 'descriptors', 'files', 'series', 'loss'] as const
export type Plant = (typeof PLANTS)[number]

export interface SoakArguments {
  readonly minutes: number
  readonly plants: readonly Plant[]
  /** Whether a soak that passes keeps its samples and logs, too. */
  readonly keeps: boolean
}

/** Faults that need no privileges, and lose nothing if records have several replicas. */
const DEFAULT_FAULTS = 'kill,stop,pause,partition,oneway,slow,restart-all,rolling'
const ALL_FAULTS = Object.keys(FAULTS).join(',')
const PORTS_MAX = 1000
const TRIALS_MAX = 100_000
const SHARDS_MAX = 1024
const CLUSTER_OPTIONS = { target: { type: 'string', default: 'local' }, shards: { type: 'string' } } as const

export function runArguments(args: readonly string[]): RunArguments {
  const values = parse(args, {
    ...CLUSTER_OPTIONS,
    minutes: { type: 'string', default: '1' },
    seed: { type: 'string' },
    faults: { type: 'string' },
    'replication-factor': { type: 'string', default: '3' },
    topics: { type: 'string', default: '1' },
    partitions: { type: 'string', default: '3' },
    'plain-producers': { type: 'boolean', default: false },
    kcat: { type: 'boolean', default: false },
    transactions: { type: 'boolean', default: false },
    history: { type: 'string' },
  })
  const faults = faultsNamed(values.faults ?? DEFAULT_FAULTS)
  const replicationFactor = integer('--replication-factor', values['replication-factor'], 1, 3)
  const lossy = faults.find((kind) => kind === 'wipe' || kind === 'corrupt')
  if (replicationFactor === 1 && lossy !== undefined)
    throw new UsageError(
      `--faults: ${lossy} loses records that have no other replica: --replication-factor 3`,
    )
  return {
    ...clusterOf(values),
    minutes: positive('--minutes', values.minutes),
    seed: seedOf(values.seed),
    faults,
    areFaultsChosen: values.faults !== undefined,
    replicationFactor,
    topics: integer('--topics', values.topics, 1, PORTS_MAX),
    partitions: integer('--partitions', values.partitions, 1, PORTS_MAX),
    idempotent: !values['plain-producers'],
    withKcat: values.kcat,
    withTransactions: values.transactions,
    history: values.history ?? null,
  }
}

export function upArguments(args: readonly string[]): ClusterArguments {
  return clusterOf(parse(args, CLUSTER_OPTIONS))
}

export function trialArguments(args: readonly string[]): TrialArguments {
  const values = parse(args, {
    seed: { type: 'string' },
    'one-node': { type: 'string', default: '200' },
    'all-replicas': { type: 'string' },
    kinds: { type: 'string' },
  })
  const oneNode = integer('--one-node', values['one-node'], 0, TRIALS_MAX)
  const allText = values['all-replicas'] ?? (values.kinds === undefined ? '20' : '0')
  const allReplicas = integer('--all-replicas', allText, 0, TRIALS_MAX)
  if (oneNode + allReplicas === 0) throw new UsageError('--one-node and --all-replicas are both 0')
  return { seed: seedOf(values.seed), oneNode, allReplicas, kinds: (values.kinds ?? '').split(',') }
}

export function soakArguments(args: readonly string[]): SoakArguments {
  const values = parse(args, {
    minutes: { type: 'string', default: '60' },
    plant: { type: 'string' },
    keep: { type: 'boolean', default: false },
  })
  const plants = (values.plant?.split(',') ?? []).map((name) => oneOf('--plant', name, PLANTS))
  return { minutes: positive('--minutes', values.minutes), plants, keeps: values.keep }
}

function clusterOf({
  target,
  shards,
}: {
  readonly target: string
  readonly shards?: string
}): ClusterArguments {
  if (target === 'kubernetes' && shards !== undefined)
    throw new UsageError('--shards: the target kubernetes has the shards of the chart')
  return {
    target: oneOf('--target', target, TARGETS),
    shards: shards === undefined ? null : integer('--shards', shards, 0, SHARDS_MAX),
  }
}

function seedOf(text: string | undefined): number | null {
  return text === undefined ? null : integer('--seed', text, 0, 2 ** 32 - 1)
}

function parse<T extends ParseArgsOptionsConfig>(args: readonly string[], options: T) {
  try {
    return parseArgs({ args: [...args], options }).values
  } catch (error) {
    // Every error of parseArgs says what is wrong with an argument, and how to write it.
    throw new UsageError((error as Error).message.split('. ')[0]!, { cause: error })
  }
}

function oneOf<T extends string>(name: string, text: string, choices: readonly T[]): T {
  const found = choices.find((choice) => choice === text)
  if (found === undefined) throw new UsageError(`${name}: there is no '${text}', only ${choices.join(', ')}`)
  return found
}

function faultsNamed(names: string): FaultKind[] {
  if (names === 'none') return []
  const chosen = (names === 'all' ? ALL_FAULTS : names).split(',').map((name) => {
    // As the command that does it by hand is called.
    if (name === 'fill') return 'full-disk'
    if (isFaultKind(name)) return name
    throw new UsageError(`--faults: there is no fault '${name}'; there are none, all, ${ALL_FAULTS}`)
  })
  return [...new Set(chosen)]
}

function integer(name: string, text: string, least: number, most: number): number {
  const value = Number(text)
  if (text.trim() === '' || !Number.isSafeInteger(value) || value < least || value > most)
    throw new UsageError(`${name}: '${text}' is no whole number from ${least} to ${most}`)
  return value
}

function positive(name: string, text: string): number {
  const value = Number(text)
  if (!(value > 0) || !Number.isFinite(value))
    throw new UsageError(`${name}: '${text}' is no positive number`)
  return value
}
