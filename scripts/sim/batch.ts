/** Runs many seeds in worker processes, and sums up their results. */
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { FROM_SOURCES } from '../../test/rig/from-sources.ts'
import type { RunResult } from '../../test/sim/run/run-scenario.ts'
import type { Scenario } from '../../test/sim/run/scenario.ts'
import type { CoreName } from './core-run.ts'

export interface SeedLine {
  /** 0 for a scripted scenario. */
  readonly seed: number
  /** Name of a scripted or saved scenario. */
  readonly name?: string
  readonly hash: string
  readonly events: number
  readonly virtualMs: number
  readonly faults: Readonly<Record<string, number>>
  /** How the transactions ended; only for such runs. */
  readonly transactions?: Readonly<Record<string, number>>
  /** How many changes and probes there were; only for runs with security. */
  readonly security?: Readonly<Record<string, number>>
  /** What the registry's clients were told; only for runs with schemas. */
  readonly schemas?: Readonly<Record<string, number>>
  /** The states that were reached; only for runs with a bucket. */
  readonly tiering?: Readonly<Record<string, number>>
  /** What share groups and workers did; only for runs with queues. */
  readonly queues?: Readonly<Record<string, number>>
  /** What the coordinators did; only for runs with the consumer protocol. */
  readonly groups?: RunResult['groups']
  readonly violation: {
    readonly message: string
    readonly invariant: string
    readonly step: number
    readonly atMs: number
  } | null
}

/**
 * - `seeds`: whole clusters, by seed.
 * - `scripted`: whole clusters in hand-written scenarios.
 * - `rude`: applications that misbehave, by seed.
 * - `handlers`: the same with `run` and `runBatches`.
 * - `kafkajs`: the same with the kafkajs API.
 * - `state`: applications with stores, timers, windows and joins, by seed.
 * - `transactions`: whole clusters with transactional clients, by seed.
 * - `security`: whole clusters with logins and ACLs, by seed.
 * - `schemas`: whole clusters with clients of the schema registry, by seed.
 * - `queues`: whole clusters with share groups, workers and scheduled messages, by seed.
 * - `tiering`: whole clusters with a bucket, and their restores, by seed.
 * - A core's name: that core alone, in text scenarios and by seed.
 */
export type RunKind =
  | 'seeds'
  | 'scripted'
  | 'rude'
  | 'handlers'
  | 'kafkajs'
  | 'state'
  | 'pipelines'
  | 'restores'
  | 'transactions'
  | 'security'
  | 'schemas'
  | 'queues'
  | 'tiering'
  | CoreName

export function lineOf({ seed, config }: Scenario, result: RunResult): SeedLine {
  const { hash, events, virtualMs, faults, violation, outcomes, groups } = result
  const line = { seed, hash, events, virtualMs, faults, violation, groups }
  if (config.tiering !== undefined) return { ...line, tiering: outcomes }
  if (config.queues !== undefined) return { ...line, queues: outcomes }
  if (config.schemas !== undefined) return { ...line, schemas: outcomes }
  if (config.security !== undefined) return { ...line, security: outcomes }
  return config.transactions === undefined ? line : { ...line, transactions: outcomes }
}

export interface WorkerRange {
  readonly from: number
  readonly step: number
  readonly to?: number
  readonly seconds?: number
  readonly stopAtFirst?: boolean
  /** Stops the worker after its current seed. */
  readonly stop?: AbortSignal
  /** What runs; `seeds` when not given. */
  readonly kind?: RunKind
  /** Runs only the scripted scenarios with this name; '' runs none. Default: all. */
  readonly scenario?: string
  /** Extra environment variables. */
  readonly variables?: Readonly<Record<string, string>>
}

const WORKER = fileURLToPath(new URL('seed-worker.ts', import.meta.url))
/** Node checks each entry against its source, so a planted bug never reaches another run through this cache. */
const COMPILE_CACHE = fileURLToPath(new URL('../../.cache/compiled', import.meta.url))

/** @param onLine called for each finished seed. @returns the worker's exit code. @throws Error if a signal ended it */
export function runWorker(range: WorkerRange, onLine: (line: SeedLine) => void): Promise<number> {
  const { from, step, to, seconds, stopAtFirst = false, stop, kind = 'seeds', variables = {} } = range
  const args = [...FROM_SOURCES, WORKER, '--kind', kind, '--from', String(from), '--step', String(step)]
  if (to !== undefined) args.push('--to', String(to))
  if (seconds !== undefined) args.push('--seconds', String(seconds))
  if (range.scenario !== undefined) args.push('--scenario', range.scenario)
  if (stopAtFirst) args.push('--stop-at-first')
  const child = spawn(process.execPath, args, {
    stdio: ['ignore', 'pipe', 'inherit'],
    env: { NODE_COMPILE_CACHE: COMPILE_CACHE, ...process.env, ...variables },
  })
  stop?.addEventListener('abort', () => child.kill('SIGTERM'))
  createInterface({ input: child.stdout }).on('line', (text) => onLine(JSON.parse(text) as SeedLine))
  return new Promise((resolve, reject) =>
    child.on('close', (code, signal) => {
      if (code === null) reject(new Error(`${signal} has ended the worker ${args.join(' ')}`))
      else resolve(code)
    }),
  )
}

/** The seeds from `from` on, spread over workers. */
export async function runBatch(
  range: Omit<WorkerRange, 'step'>,
  workers: number,
  onLine: (line: SeedLine) => void,
): Promise<SeedLine[]> {
  const lines: SeedLine[] = []
  const codes = await Promise.all(
    Array.from({ length: workers }, (_, i) =>
      runWorker({ ...range, from: range.from + i, step: workers }, (line) => {
        lines.push(line)
        onLine(line)
      }),
    ),
  )
  const failed = codes.find((code) => code !== 0)
  if (failed !== undefined) throw new Error(`a worker ended with code ${failed}`)
  return lines.toSorted((a, b) => a.seed - b.seed)
}

/** One hash for all runs. It stays the same for the same seeds and the same code. */
export function combinedHash(lines: readonly SeedLine[]): string {
  const text = lines.map(({ seed, hash }) => `${seed} ${hash}`).join('\n')
  return createHash('sha256').update(text).digest('hex').slice(0, 16)
}

function countSummary(lines: readonly SeedLine[]): string {
  const totals = new Map<string, number>()
  for (const [name, count] of lines.flatMap(({ groups, tiering, queues }) =>
    Object.entries({ ...groups, ...tiering, ...queues }),
  ))
    totals.set(name, (totals.get(name) ?? 0) + count)
  return [...totals].map(([name, count]) => `${count} ${name}, `).join('')
}

export function summary(lines: readonly SeedLine[]): string {
  const faults = new Map<string, number>()
  let [events, virtualMs] = [0, 0]
  for (const line of lines) {
    events += line.events
    virtualMs += line.virtualMs
    for (const [kind, count] of Object.entries(line.faults)) faults.set(kind, (faults.get(kind) ?? 0) + count)
  }
  const total = (name: string): number =>
    lines.reduce((sum, line) => sum + ((line.transactions ?? line.security ?? line.schemas)?.[name] ?? 0), 0)
  const transactions = lines.some((line) => line.transactions !== undefined)
    ? `${total('ok')} commits, ${total('fail')} aborts, ${total('info')} unknown, ${total('judged')} histories judged, `
    : ''
  const security = lines.some((line) => line.security !== undefined)
    ? `${total('changes')} changes of rights, ${total('allowed')} probes allowed, ${total('refused')} refused, `
    : ''
  const schemas = lines.some((line) => line.schemas !== undefined)
    ? `${total('registered')} schemas registered, ${total('deleted')} deleted, ${total('stored')} records with schemas stored, ` +
      `${total('refused')} refused, ${total('judged')} registries judged, `
    : ''
  const failed = lines.filter(({ violation }) => violation !== null).map(({ seed }) => seed)
  const byKind = [...faults]
    .toSorted(([a], [b]) => a.localeCompare(b))
    .map(([kind, count]) => `${kind} ${count}`)
  return (
    `${lines.length} seeds, ${events} events, ${(virtualMs / 3_600_000).toFixed(2)} virtual hours, ${transactions}${security}${schemas}${countSummary(lines)}` +
    `faults: ${byKind.join(', ') || 'none'}; ${failed.length} violations` +
    (failed.length > 0 ? ` (seeds ${failed.join(', ')})` : '')
  )
}
