/**
 * A replicated cluster of Millrace (3 controllers + 3 brokers) and one of Apache Kafka (3 combined nodes) under the
 * same load, interleaved in one run on this machine.
 *
 *   node --conditions=source test/bench/versus-kafka-cluster.ts [--rounds 3] [--systems kafka,millrace,millrace-commit,bare-node]
 *     [--partitions 3,48] [--loads REGEXP] [--scale 1] [--seconds 20] [--warm-up-seconds 300]
 *
 * RF 3, min.insync.replicas 2, acks=all. `--loads` chooses among these, by name:
 *
 *   paced 1000/s, paced 10000/s           records of 1 KB for `--seconds`, with a consumer at the end (paced.c)
 *   librdkafka 1024 B, librdkafka 100 B   as fast as librdkafka can, with linger 5 ms (load.c)
 *   light 1024 B, light 100 B             as fast as a very light client can (light.c)
 *
 * `kafka` and `millrace` leave the flush to the system, as Kafka does; `millrace-commit` acknowledges what is on the
 * disks of all in-sync replicas, and `millrace-linger` adds `replica.linger.ms=8` to that.
 * `millrace@COMMIT` and `millrace-commit@COMMIT` are older commits. `bare-node` does only the system
 * calls that a paced load needs (bare-node/). A cluster first repeats each load with each partition count until its rounds stop
 * improving, but starts no round after `--warm-up-seconds`: Kafka's code is slow until it is compiled, and so is ours. All stay
 * up and take turns, and all dirty pages are written between turns. Prints medians with their range, then ratios between the
 * systems, and between the largest and the smallest partition count. Exits with 1 if a system clearly takes more CPU than
 * its older commit in the same run, or has a clearly lower rate or higher median latency.
 *
 * `--save` stores the results, from which `pnpm docs:generate` makes the manual's table and chart.
 */
import { cpus } from 'node:os'
import { requireLinux, syncDisks } from '../rig/system.ts'
import { refuseArguments, scriptArguments } from '../rig/script-arguments.ts'
import { BareCluster } from './bare-node/bare-cluster.ts'
import { type ClusterLoad, measureOnNewTopic, paced, unpaced } from './cluster-loads.ts'
import { startTarget, type Target } from './cluster-target.ts'
import { REPLICATED } from './results/comparisons.ts'
import { requireStoredArguments, saveResults } from './results/stored-results.ts'
import { Samples, short } from './samples.ts'
import { warmUp } from './warm-up.ts'

const SIZES = [
  { bytes: 1024, records: 400_000 },
  { bytes: 100, records: 2_000_000 },
]
const RATES = [1000, 10_000]

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    rounds: { type: 'string', default: '3' },
    save: { type: 'boolean', default: false },
    systems: { type: 'string', default: 'kafka,millrace,millrace-commit,bare-node' },
    partitions: { type: 'string', default: '3,48' },
    loads: { type: 'string', default: '.' },
    scale: { type: 'string', default: '1' },
    seconds: { type: 'string', default: '20' },
    'warm-up-seconds': { type: 'string', default: '300' },
  },
})

interface Row {
  readonly name: string
  readonly load: ClusterLoad
  readonly partitions: number
}

function chosenRows(): readonly Row[] {
  const all = [
    ...RATES.map((rate) => paced(rate, Number(flags.seconds))),
    ...(['librdkafka', 'light'] as const).flatMap((client) =>
      SIZES.map(({ bytes, records }) => unpaced(client, bytes, Math.round(records * Number(flags.scale)))),
    ),
  ]
  const loads = all.filter(({ name }) => new RegExp(flags.loads).test(name))
  if (loads.length === 0)
    refuseArguments(
      import.meta.filename,
      `--loads matches none of: ${all.map(({ name }) => name).join(', ')}`,
    )
  return flags.partitions
    .split(',')
    .map(Number)
    .flatMap((partitions) =>
      loads.map((load) => ({ name: `${load.name}, ${partitions} partitions`, load, partitions })),
    )
}

function printRatios(samples: Samples, rows: readonly Row[], system: string, base: string): void {
  const shared = rows.filter(({ load }) => load.measureBare !== undefined || base !== 'bare-node')
  if (shared.length > 0) console.log(`\n${system} ÷ ${base}`)
  for (const { name, load } of shared) {
    const ratios = load.compared.map((column) => {
      const ratio = samples.median(`${name}, ${system}`, column) / samples.median(`${name}, ${base}`, column)
      return `${column} ${short(ratio)}×`
    })
    console.log(`  ${name}: ${ratios.join(', ')}`)
  }
}

/** What more partitions cost each system. */
function printPartitionRatios(samples: Samples, rows: readonly Row[], systems: readonly string[]): void {
  const counts = rows.map(({ partitions }) => partitions)
  const [fewest, most] = [Math.min(...counts), Math.max(...counts)]
  if (fewest === most) return
  console.log(`\n${most} ÷ ${fewest} partitions, as the median of each round's ratio`)
  for (const { name, load } of rows.filter(({ partitions }) => partitions === most)) {
    const base = rows.find((row) => row.load === load && row.partitions === fewest)!
    for (const system of systems.filter((each) => samples.rows().includes(`${name}, ${each}`))) {
      const ratios = load.compared.map((column) => {
        const ratio = samples.medianRatio(`${name}, ${system}`, `${base.name}, ${system}`, column)
        return `${column} ${short(ratio)}×`
      })
      console.log(`  ${load.name}, ${system}: ${ratios.join(', ')}`)
    }
  }
}

function checkCosts(samples: Samples, rows: readonly Row[], baseline: string): void {
  const [system] = baseline.split('@')
  for (const { name, load } of rows) {
    const [now, before] = [`${name}, ${system}`, `${name}, ${baseline}`]
    for (const column of load.costs) samples.checkCost(now, before, column)
    samples.checkRate(now, before, 'records/s')
  }
}

async function main(): Promise<void> {
  requireLinux()
  if (flags.save) requireStoredArguments(REPLICATED)
  const rows = chosenRows()
  const samples = new Samples()
  const names = flags.systems.split(',')
  await using running = new AsyncDisposableStack()
  const targets = new Map<string, Target>()
  for (const name of names.filter((each) => each !== 'bare-node')) {
    const target = running.use(await startTarget(name))
    targets.set(name, target)
    // The paced loads come last, because other loads make the engines discard compiled code.
    const isPaced = ({ load }: Row): number => Number(load.measureBare !== undefined)
    for (const row of rows.toReversed().toSorted((a, b) => isPaced(a) - isPaced(b)))
      await warmUp(
        `${name}, ${row.name}`,
        row.load.costs,
        () => measureOnNewTopic(target, row.load, row.partitions),
        Number(flags['warm-up-seconds']),
      )
  }
  const bare = names.includes('bare-node') ? running.use(await BareCluster.start()) : null
  for (let round = 0; round < Number(flags.rounds); round++)
    for (const row of rows) {
      for (const [system, target] of targets)
        samples.add(`${row.name}, ${system}`, await measureOnNewTopic(target, row.load, row.partitions))
      if (bare === null || row.load.measureBare === undefined) continue
      await syncDisks()
      samples.add(`${row.name}, bare-node`, await row.load.measureBare(bare, row.partitions))
    }
  samples.print(`acks=all, RF 3, ${cpus().length} cores shared with the client`)
  const [first = '', ...others] = targets.keys()
  for (const name of others) printRatios(samples, rows, name, first)
  if (others.includes('millrace') && names.includes('millrace-commit'))
    printRatios(samples, rows, 'millrace-commit', 'millrace')
  if (bare !== null) for (const name of targets.keys()) printRatios(samples, rows, name, 'bare-node')
  printPartitionRatios(samples, rows, names)
  for (const name of names) if (name.includes('@')) checkCosts(samples, rows, name)
  if (flags.save) saveResults(REPLICATED, samples)
}

await main()
