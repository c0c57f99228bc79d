import { plural, sumField } from '@millrace/base'
import type { ListedTopic } from '../cluster/listed-topics.ts'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { defineCommand } from '../program/command.ts'
import { type Cell, type Column, formatTable } from '../terminal/table.ts'
import { formatBytes } from '../terminal/units.ts'

interface Options extends ConnectionOptions {
  readonly internal?: true
  readonly all?: true
}

const COLUMNS: readonly Column[] = [
  { title: 'TOPIC' },
  { title: 'PARTITIONS', align: 'right' },
  { title: 'ID' },
  { title: 'REPLICATION', align: 'right' },
  { title: 'SIZE', align: 'right' },
]

export default defineCommand<Options>({
  examples: [
    'millrace topic list',
    'millrace topic list --all',
    "millrace topic list --output json | jq -r '.topics[].name'",
  ],

  configure(command) {
    command
      .option('--all', "list each of an application's own topics, as in a pipe, instead of one line for all")
      .option('--internal', 'include internal topics')
      .addHelpText(
        'after',
        `
An application's own topics, such as its changelog, retry and dead-letter topics, come last, under the name of its group. Those whose group is gone are listed like any other topic. SIZE is what all replicas take on the brokers' disks. It needs the permission Describe on the cluster.`,
      )
    addConnectionOptions(command)
  },

  async run({ options, output }) {
    const { fetchListedTopics } = await import('../cluster/listed-topics.ts')
    const all = await fetchListedTopics(options, (note) => output.info(note))
    const topics = all.filter(({ isInternal }) => !isInternal || options.internal === true)
    if (output.format === 'text' && topics.length === 0) {
      return output.info('no topics yet; create one with `millrace topic create NAME --partitions N`')
    }
    const plain = topics.filter(({ application }) => application === null)
    const owned = topics.filter(({ application }) => application !== null)
    const applications = [...Map.groupBy(owned, ({ application }) => application!)].toSorted(
      ([one], [other]) => (one < other ? -1 : 1),
    )
    // Scripts look for names in the text, so only a terminal gets the folded list.
    const isFolded = owned.length > 0 && process.stdout.isTTY && options.all !== true
    output.printResult({ topics }, () =>
      isFolded
        ? `${formatTopics(plain)}\n\n${formatApplications(applications)}`
        : formatTopics([...plain, ...applications.flatMap(([, own]) => own)]),
    )
    if (isFolded)
      output.info(
        `\`millrace topic list --all\` also lists the ${plural(owned.length, 'topic')} of applications`,
      )
  },
})

function formatTopics(topics: readonly ListedTopic[]): string {
  const hasOwners = topics.some(({ application }) => application !== null)
  return formatTable(
    hasOwners ? [...COLUMNS, { title: 'APPLICATION' }, { title: 'KIND' }] : COLUMNS,
    topics.map((topic): Cell[] => [
      topic.name,
      topic.partitions,
      topic.topicId,
      topic.replicationFactor ?? '?',
      formatSize([topic]),
      ...(topic.application === null ? [] : [topic.application, topic.kind!]),
    ]),
  )
}

function formatApplications(applications: readonly (readonly [string, readonly ListedTopic[]])[]): string {
  return formatTable(
    [
      { title: 'APPLICATION' },
      { title: 'TOPICS', align: 'right' },
      { title: 'PARTITIONS', align: 'right' },
      { title: 'REPLICATION', align: 'right' },
      { title: 'SIZE', align: 'right' },
      { title: 'KINDS' },
    ],
    applications.map(([application, topics]) => [
      application,
      topics.length,
      sumField(topics, 'partitions'),
      [...new Set(topics.map(({ replicationFactor }) => replicationFactor ?? '?'))].join(','),
      formatSize(topics),
      [...new Set(topics.map(({ kind }) => kind!))].toSorted().join(', '),
    ]),
  )
}

function formatSize(topics: readonly ListedTopic[]): string {
  const bytes = topics.reduce((sum, { sizeBytes }) => sum + (sizeBytes ?? Number.NaN), 0)
  return Number.isNaN(bytes) ? '?' : formatBytes(bytes)
}
