import { formatCount, plural } from '@millrace/base'
import type { Admin, ConfigEntry, TopicDescription } from '@millrace/client'
import { formatStorageTable } from '../backup/storage-table.ts'
import { defineCommand } from '../program/command.ts'
import { formatCompactionTable } from '../partitions/compaction-table.ts'
import {
  formatElr,
  formatFollowerLag,
  MOVES_UNKNOWN_WARNING,
  fetchPartitionRows,
  partitionStateCell,
} from '../partitions/partition-row.ts'
import type { PartitionRow } from '../partitions/partition-row.ts'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { colorize } from '../terminal/print-text.ts'
import type { Output } from '../terminal/output.ts'
import { formatTable } from '../terminal/table.ts'

interface Options extends ConnectionOptions {
  readonly configs?: true
}

interface DescribedPartition extends Omit<PartitionRow, 'topic'> {
  /** First offset that can be read; null if no leader reports it. */
  readonly logStartOffset: number | null
  /** Offset of the next record; null if no leader reports it. */
  readonly endOffset: number | null
}

interface DescribedTopic {
  readonly name: string
  readonly topicId: string
  readonly isInternal: boolean
  readonly partitions: readonly DescribedPartition[]
  /** The topic's config overrides, or all of its configs with --configs. */
  readonly configs: readonly Pick<ConfigEntry, 'name' | 'value' | 'source'>[]
}

export default defineCommand<Options>({
  examples: ['millrace topic describe flights', 'millrace topic describe flights --configs --output json'],

  configure(command) {
    command
      .argument('<topic>', 'name of the topic')
      .option('--configs', 'show all configuration, not only what differs from the default')
    addConnectionOptions(command)
  },

  async run({ args: [name = ''], options, output }) {
    const { withAdmin } = await import('../connection/client-session.ts')
    const description = await withAdmin(options, (admin) => describeTopic(admin, name, options, output))
    output.printResult(description, () => formatTopic(description))
  },
})

async function describeTopic(
  admin: Admin,
  name: string,
  {
    configs: allConfigs = false,
    timeout: timeoutMs,
  }: { readonly configs?: boolean; readonly timeout: number },
  output: Output,
): Promise<DescribedTopic> {
  const [topics, [resource]] = await Promise.all([
    admin.describeTopics([name]),
    admin.describeConfigs([{ type: 'topic', name }]),
  ])
  const topic = topics[0]!
  const configs = resource!.configs.filter(({ source }) => allConfigs || source === 'dynamic-topic')
  return {
    name,
    topicId: topic.topicId,
    isInternal: topic.isInternal,
    partitions: await describePartitions(admin, topic, timeoutMs, output),
    configs: configs.map((entry) => ({ name: entry.name, value: entry.value, source: entry.source })),
  }
}

async function describePartitions(
  admin: Admin,
  topic: TopicDescription,
  timeoutMs: number,
  output: Output,
): Promise<DescribedPartition[]> {
  const { fetchOffsetRanges } = await import('@millrace/operations')
  const rows = await fetchPartitionRows(admin, [topic], [topic.name], () =>
    output.info(MOVES_UNKNOWN_WARNING),
  )
  const serving = rows.filter(({ storage }) => storage?.isFilling !== true)
  const ranges = await fetchOffsetRanges(admin, serving, timeoutMs)
  return rows.map(({ topic: name, ...row }) => {
    const range = ranges.get(`${name}-${row.partition}`)
    return { ...row, logStartOffset: range?.startOffset ?? null, endOffset: range?.endOffset ?? null }
  })
}

function formatTopic({ name, topicId, partitions, configs }: DescribedTopic): string {
  const hasLag = partitions.some(({ lags }) => lags.length > 0)
  const hasElr = partitions.some((each) => formatElr(each) !== '')
  const records = partitions.reduce(
    (sum, each) => sum + ((each.endOffset ?? 0) - (each.logStartOffset ?? 0)),
    0,
  )
  const partialCountSuffix = partitions.some(({ endOffset }) => endOffset === null)
    ? ' in the partitions that responded'
    : ''
  const formatOffset = (offset: number | null): string => (offset === null ? '?' : formatCount(offset))
  const head = `${colorize('bold', name)}  ${plural(partitions.length, 'partition')}, up to ${plural(records, 'record')}${partialCountSuffix}, id ${topicId}`
  const body = formatTable(
    [
      { title: 'PARTITION', align: 'right' },
      { title: 'LEADER', align: 'right' },
      { title: 'EPOCH', align: 'right' },
      { title: 'REPLICAS' },
      { title: 'ISR' },
      ...(hasElr ? [{ title: 'ELR' }] : []),
      ...(hasLag ? [{ title: 'LAG' }] : []),
      { title: 'START', align: 'right' },
      { title: 'END', align: 'right' },
      { title: 'STATE' },
    ],
    partitions.map((each) => [
      each.partition,
      each.leader < 0 ? 'none' : each.leader,
      each.leaderEpoch,
      each.replicas.join(','),
      each.isr.join(','),
      ...(hasElr ? [formatElr(each)] : []),
      ...(hasLag ? [formatFollowerLag(each)] : []),
      formatOffset(each.logStartOffset),
      formatOffset(each.endOffset),
      partitionStateCell(each),
    ]),
  )
  const compaction = formatCompactionTable(partitions)
  const storage = formatStorageTable(partitions)
  const settings = formatTable(
    [{ title: 'CONFIG' }, { title: 'VALUE' }, { title: 'FROM' }],
    configs.map((entry) => [entry.name, entry.value ?? '(hidden)', entry.source]),
  )
  return [
    head,
    body,
    ...(storage === null ? [] : [storage]),
    ...(compaction === null ? [] : [compaction]),
    ...(configs.length === 0 ? [] : [settings]),
  ].join('\n\n')
}
