/** The comparisons that the manual shows as a table and a chart, and the rows of `Samples` behind their cells. */

export interface Comparison {
  /** The program in test/bench. The stored results and the chart have the same name. */
  readonly program: string
  /** The arguments that give the method which the manual describes. */
  readonly args: readonly string[]
  readonly title: string
  /** The column of `Samples` that has CPU seconds per GB. */
  readonly cpuColumn: string
  /** Maps keys to labels, as `columns` does. A cell's key is its row in `Samples`: `ROW, COLUMN`. */
  readonly rows: Readonly<Record<string, string>>
  readonly columns: Readonly<Record<string, string>>
  /** The other system's cell for the same load. For a cell of that system, it is the cell itself. */
  referenceOf(cell: string): string
}

const kafkaCell = (cell: string): string => cell.replace(/millrace.*/, 'kafka')

export const REPLICATED: Comparison = {
  program: 'versus-kafka-cluster',
  args: ['--loads', 'librdkafka 1024', '--systems', 'kafka,millrace-commit', '--rounds', '7'],
  title: 'Replicated writes, relative to Apache Kafka',
  cpuColumn: 'nodes CPU s/GB',
  rows: {
    'librdkafka 1024 B, 3 partitions': '1 KB, 3 partitions',
    'librdkafka 1024 B, 48 partitions': '1 KB, 48 partitions',
  },
  columns: {
    kafka: 'Kafka, no flush',
    'millrace-commit': 'Millrace, `flush.policy=commit` (default)',
  },
  referenceOf: kafkaCell,
}

export const SINGLE_BROKER: Comparison = {
  program: 'versus-kafka',
  args: ['--client', 'light', '--parts', 'loads,idle'],
  title: 'One broker, relative to Apache Kafka',
  cpuColumn: 'with system',
  rows: {
    'produce 100 B': 'produce 100 B',
    'produce 1024 B': 'produce 1 KB',
  },
  columns: { kafka: 'Kafka', 'millrace os': 'Millrace' },
  referenceOf: kafkaCell,
}

export const NODE_CLIENTS: Comparison = {
  program: 'node-clients',
  args: ['--only', 'millrace|librdkafka'],
  title: "Millrace's clients, relative to librdkafka",
  cpuColumn: 'CPU s/GB',
  rows: {
    'produce librdkafka': 'librdkafka producer',
    'produce millrace sendMany': '`sendMany`',
    'produce millrace send': '`send`',
    'consume librdkafka': 'librdkafka consumer',
    'consume millrace batches': 'consume batches',
    'consume millrace messages': 'consume messages',
    'consume millrace group': 'consume in a group',
  },
  columns: { '100 B': '100 B', '1024 B': '1 KB' },
  referenceOf: (cell) => cell.replace(/millrace \w+/, 'librdkafka'),
}

/** Rates of small records are in millions of records per second. */
export function unitOf(cell: string): 'M/s' | 'MB/s' {
  return cell.includes('100 B') ? 'M/s' : 'MB/s'
}

/** The command as the manual shows it. */
export function commandOf({ program, args }: Comparison): string {
  return ['bench', program, ...args.map((arg) => (/[| ]/.test(arg) ? `'${arg}'` : arg))].join(' ')
}
