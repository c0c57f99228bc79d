/**
 * What more shards cost: clusters with different numbers of them, interleaved in one run on this machine.
 *
 *   node --conditions=source test/bench/shards.ts [--parts speed,connections,light,idle] [--clients librdkafka,java,millrace]
 *     [--systems shards=1,shards=7] [--baseline COMMIT] [--rounds 3] [--scale 1] [--seconds 2] [--warm-up-seconds 12]
 *
 * 3 controllers and 3 brokers with the default flush policy, RF 3, acks=all, linger 5 ms, 48 partitions, records of 1 KB.
 *
 *   speed        one client writes 150 MB × `--scale` at full speed, and reads it back
 *   connections  the same with 14 clients, each of which reads everything; prints each thread's share of a broker's CPU
 *   light        at rest, and at 50 and 300 records/s with one reader, for `--seconds`
 *   idle         one broker without flushes: a consumer of one busy partition, alone and with 5,000 idle ones
 *
 * Each part has its own clusters and default systems. A system is Millrace's settings, such as `shards=7+replica.linger.ms=8` or
 * `shards=1@COMMIT`, or `kafka`. In `light`, it may be `bare-node`: only the sockets, writes and flushes. `--baseline` adds
 * `shards=1@COMMIT` to `speed`.
 *
 * A cluster repeats the load until it stops improving, but starts no round after `--warm-up-seconds` (Kafka: four times as long).
 * Clusters keep running while they wait for their turn, because pausing them would expire their sessions. Their CPU is no part of
 * another's figures, but it can slow that one down, so `waiting cores` shows it. CPU and memory cover all nodes. A thread's s/GB is
 * for the bytes that clients exchange with its broker. Prints medians with their range, then the medians of each round's ratios.
 *
 * `--save` stores each part that ran, with its command. `pnpm docs:generate` makes the manual's tables from them.
 */
import { availableParallelism } from 'node:os'
import { refuseArguments, scriptArguments } from '../rig/script-arguments.ts'
import { requireLinux } from '../rig/system.ts'
import { savePart } from './results/stored-shards.ts'
import { type Samples, short } from './samples.ts'
import { CLIENTS } from './shards/clients.ts'
import { fullSpeed } from './shards/full-speed.ts'
import { BUSY_RATE, IDLE_PARTITIONS, idlePartitions } from './shards/idle-partitions.ts'
import { lightLoad } from './shards/light-load.ts'
import { PARTITIONS, type Plan } from './shards/plan.ts'

const { values: flags, tokens } = scriptArguments(import.meta.filename, {
  tokens: true,
  options: {
    parts: { type: 'string', default: 'speed,connections,light,idle' },
    clients: { type: 'string', default: 'librdkafka,java,millrace' },
    save: { type: 'boolean', default: false },
    systems: { type: 'string' },
    baseline: { type: 'string' },
    rounds: { type: 'string', default: '3' },
    scale: { type: 'string', default: '1' },
    seconds: { type: 'string', default: '2' },
    'warm-up-seconds': { type: 'string', default: '12' },
  },
})

interface Part {
  readonly title: string
  readonly systems: readonly string[]
  readonly compared: readonly string[]
  run(plan: Plan): Promise<Samples>
}

const REPLICATED = `RF 3, acks=all, ${PARTITIONS} partitions, 1 KB`
const PARTS = new Map<string, Part>(
  Object.entries({
    speed: {
      title: `Full speed, ${REPLICATED}`,
      systems: [
        'shards=1',
        'shards=7',
        ...(flags.baseline === undefined ? [] : [`shards=1@${flags.baseline}`]),
      ],
      compared: ['MB/s', 's/GB', 'memory MB'],
      run: (plan: Plan) => fullSpeed(plan, 1),
    },
    connections: {
      title: `Full speed with 14 connections to each broker, ${REPLICATED}`,
      systems: ['shards=7'],
      compared: ['MB/s', 's/GB'],
      run: (plan: Plan) => fullSpeed(plan, 14),
    },
    light: {
      title: `Light loads with one reader, ${REPLICATED}`,
      systems: ['shards=1', 'shards=7', 'kafka', 'bare-node'],
      compared: ['cores', 'memory MB'],
      run: lightLoad,
    },
    idle: {
      title: `One broker, no flush, ${BUSY_RATE} records/s of 1 KB to one partition, ${IDLE_PARTITIONS} idle partitions`,
      systems: ['shards=1', 'shards=7'],
      compared: ['cores'],
      run: idlePartitions,
    },
  }),
)

function chosen<T>(flag: 'parts' | 'clients', known: ReadonlyMap<string, T>): [string, T][] {
  const problem = `--${flag} takes some of ${[...known.keys()].join(',')}`
  return flags[flag]
    .split(',')
    .map((name) => [name, known.get(name) ?? refuseArguments(import.meta.filename, problem)])
}

function numberOf(flag: 'scale' | 'seconds' | 'warm-up-seconds'): number {
  const value = Number(flags[flag])
  if (value > 0 || (value === 0 && flag === 'warm-up-seconds')) return value
  return refuseArguments(import.meta.filename, `--${flag} takes a positive number, not '${flags[flag]}'`)
}

/** A row is `LOAD, [CLIENT, ]SYSTEM`. @returns the rows that it is compared with */
function referencesOf(row: string): string[] {
  const words = row.split(', ')
  const [load, system] = [words[0]!, words.at(-1)!]
  const on = (other: string): string => words.with(-1, other).join(', ')
  if (load === 'with idle') return [words.with(0, 'alone').join(', ')]
  if (system === 'kafka' || system === 'bare-node' || system.includes('@')) return []
  if (system !== 'shards=1') return [on('shards=1'), on('kafka')]
  return [on('kafka'), ...(load === 'at rest' ? [] : [`${load}, bare-node`])]
}

function printRatios(samples: Samples, columns: readonly string[]): void {
  const rows = samples.rows()
  for (const row of rows)
    for (const other of rows) {
      if (!referencesOf(row).includes(other) && !other.startsWith(`${row}@`)) continue
      const ratios = columns.map((column) => `${column} ${short(samples.medianRatio(row, other, column))}×`)
      const difference = other.split(', ').filter((word) => !row.split(', ').includes(word))
      console.log(`  ${row} ÷ ${difference.join(', ')}: ${ratios.join(', ')}`)
    }
}

/** The command that repeats a part's stored figures. */
function commandOf(part: string): string {
  const given = tokens.flatMap((token) =>
    token.kind === 'option' && !['parts', 'baseline', 'save'].includes(token.name)
      ? [token.rawName, token.value]
      : [],
  )
  return ['bench shards --parts', part, ...given].join(' ')
}

requireLinux()
const [parts, clientKinds] = [chosen('parts', PARTS), chosen('clients', CLIENTS)]
const sizes = {
  rounds: Number(flags.rounds),
  scale: numberOf('scale'),
  seconds: numberOf('seconds'),
  warmUpSeconds: numberOf('warm-up-seconds'),
}
await using running = new AsyncDisposableStack()
const clients = new Map(clientKinds.map(([name, start]) => [name, running.use(start())]))
for (const [name, part] of parts) {
  const startMs = performance.now()
  const samples = await part.run({ ...sizes, clients, systems: flags.systems?.split(',') ?? part.systems })
  samples.print(`${part.title}, ${availableParallelism()} cores shared with the clients`)
  console.log()
  printRatios(samples, part.compared)
  if (flags.save) savePart(name, commandOf(name), samples)
  console.log(`\n${name} took ${Math.round((performance.now() - startMs) / 1000)} s\n`)
}
