/** The generated sections that show the stored results of test/bench/shards.ts, and the sizing page's model. */
import { table } from '../../../docs/.tools/markdown.ts'
import { figure } from './section.ts'
import type { Medians, StoredPart, StoredShards } from './stored-shards.ts'

const LABELS = new Map([
  ['shards=1', 'one shard'],
  ['shards=7', 'seven shards'],
  ['kafka', 'Kafka, no flush'],
  ['bare-node', 'bare Node'],
  ['java', 'Java'],
  ['millrace', 'our client'],
  ['with idle', 'with idle partitions'],
])
/** The model starts from this many shards, which is one less than eight cores. */
const MEASURED_SHARDS = 7
const PREDICTED_CORES = [8, 32]

/** By page, then by the name in the section's marker. */
export function shardSections({ speed, connections, light, idle }: StoredShards) {
  return {
    'docs/reference/benchmarks.md': {
      'shards-speed': partSection(speed!, speedCell),
      'shards-connections': partSection(connections!, connectionsCell),
      'shards-light': partSection(light!, lightCell),
      'shards-idle': partSection(idle!, ({ cores }) => `${coresText(cores!)} cores`),
    },
    'docs/operate/sizing.md': { 'shards-model': modelSection(connections!) },
    'README.md': { 'shards-summary': summary(speed!) },
  }
}

/**
 * The MB/s at which the first thread or all cores are full. More shards divide the busiest thread's work, but not that of the
 * threads which aren't shards.
 */
export function predictedRate(medians: Medians, cores: number): number {
  const busiest = (medians['busiest thread s/GB']! * MEASURED_SHARDS) / (cores - 1)
  return 1000 / Math.max(busiest, medians['busiest non-shard s/GB']!, medians['s/GB']! / cores)
}

/** A row for each load and client, and a column for each system. */
function partSection({ command, machine, rows }: StoredPart, cellOf: (medians: Medians) => string): string {
  const keys = Object.keys(rows).map((key) => key.split(', '))
  const systems = [...new Set(keys.map((words) => words.at(-1)!))]
  const loads = new Set(
    keys.filter((words) => words.at(-1) !== 'bare-node').map((words) => words.slice(0, -1).join(', ')),
  )
  const body = [...loads].map((load) => [
    labelOf(load),
    ...systems.map((system) => {
      // The bare servers have their own client, so their figures stand beside each other client's.
      const medians = rows[`${load}, ${system}`] ?? rows[`${load.split(', ')[0]}, ${system}`]
      return medians === undefined ? '' : cellOf(medians)
    }),
  ])
  return `${table(['', ...systems.map(labelOf)], body)}\n\n\`${command}\` (*${machine}*).`
}

function speedCell(medians: Medians): string {
  const sendfile =
    medians['sendfile %'] === undefined ? [] : [`${Math.floor(medians['sendfile %'])} % by \`sendfile\``]
  return [rateAndCost(medians), memoryText(medians), ...sendfile].join(', ')
}

function connectionsCell(medians: Medians): string {
  return `${rateAndCost(medians)}, busiest thread ${Math.round(medians['busiest thread %']!)} %`
}

function lightCell(medians: Medians): string {
  const latency = medians['ack ms'] === undefined ? [] : [`${figure(medians['ack ms'])} ms`]
  return [`${coresText(medians['cores']!)} cores`, memoryText(medians), ...latency].join(', ')
}

function modelSection({ machine, rows }: StoredPart): string {
  const suffix = `, shards=${MEASURED_SHARDS}`
  const body = Object.entries(rows)
    .filter(([key]) => key.endsWith(suffix))
    .map(([key, medians]) => [
      labelOf(key.slice(0, -suffix.length)),
      ...['busiest thread s/GB', 'busiest non-shard s/GB', 's/GB'].map((column) => figure(medians[column]!)),
      ...PREDICTED_CORES.map((cores) => figure(Number(predictedRate(medians, cores).toPrecision(2)))),
    ])
  const measured = ['busiest thread, s/GB', 'busiest non-shard thread, s/GB', 'all threads, s/GB']
  const predicted = PREDICTED_CORES.map((cores) => `${cores} cores, predicted MB/s`)
  return `${table(['', ...measured, ...predicted], body)}\n\nMeasured on ${machine}.`
}

function summary({ rows }: StoredPart): string {
  const [write, read] = ['write', 'read'].map((load) => {
    const ratios = Object.keys(rows)
      .filter((key) => key.startsWith(load) && key.endsWith('shards=1'))
      .map((key) => rows[key.replace(/1$/, String(MEASURED_SHARDS))]!['s/GB']! / rows[key]!['s/GB']!)
    return `${Math.min(...ratios).toFixed(1)} to ${Math.max(...ratios).toFixed(1)}×`
  })
  return (
    `With [seven shards](docs/reference/benchmarks.md#shards) on the same two cores, replicated writes take ${write} ` +
    `the CPU of one shard, and reads ${read}, depending on the client.`
  )
}

function labelOf(key: string): string {
  return key
    .split(', ')
    .map((word) => LABELS.get(word) ?? word)
    .join(', ')
}

function rateAndCost(medians: Medians): string {
  return `${figure(medians['MB/s']!)} MB/s, ${figure(medians['s/GB']!)} s/GB`
}

function memoryText(medians: Medians): string {
  return `${figure(medians['memory MB']!)} MB`
}

function coresText(cores: number): string {
  return cores < 0.001 ? '< 0.001' : cores.toPrecision(2)
}
