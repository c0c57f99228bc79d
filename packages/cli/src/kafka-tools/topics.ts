/** `kafka-topics` and `kafka-get-offsets`. */
import {
  type Admin,
  type ConfigEntry,
  isUnderReplicated,
  MillraceError,
  type OffsetSpec,
} from '@millrace/client'
import type { PartitionDescription, TopicDescription, TopicListing } from '@millrace/client'
import { guardApplications } from '../groups/application-guard.ts'
import { CliError, usageError } from '../program/cli-error.ts'
import type { Output } from '../terminal/output.ts'
import { parseConnection, parseGuardOptions, type KafkaTool, print, withCluster } from './kafka-tool.ts'
import { type ToolArguments, parseTopicPattern, parseWholeNumber } from './tool-arguments.ts'

const FILTERS: Readonly<Record<string, (partition: PartitionDescription, isrMin: number) => boolean>> = {
  'under-replicated-partitions': (partition) => isUnderReplicated(partition),
  'unavailable-partitions': ({ leader }) => leader < 0,
  'under-min-isr-partitions': ({ leader, isr }, isrMin) => leader < 0 || isr.length < isrMin,
  'at-min-isr-partitions': ({ isr }, isrMin) => isr.length === isrMin,
}
const ACTIONS = { list, create, describe, alter, delete: deleteTopics }
const OFFSET_SPEC_BY_TIME: ReadonlyMap<string, OffsetSpec> = new Map([
  ['-1', 'latest'],
  ['latest', 'latest'],
  ['-2', 'earliest'],
  ['earliest', 'earliest'],
  ['-3', 'maxTimestamp'],
  ['max-timestamp', 'maxTimestamp'],
])

export const topics: KafkaTool = {
  options: `list create describe alter delete topic= partitions= replication-factor= replica-assignment= config=
    if-exists if-not-exists force exclude-internal topics-with-overrides ${Object.keys(FILTERS).join(' ')}`,

  async run(args, output) {
    const action = args.requireOneOf('list', 'create', 'describe', 'alter', 'delete')
    if (action !== 'list' && action !== 'describe') args.requireValue('topic')
    if (action !== 'create' && (args.has('config') || args.has('replication-factor')))
      throw usageError(
        '--config and --replication-factor are only for --create',
        'Use kafka-configs or `millrace partition reassign`.',
      )
    if (action === 'alter') args.requireValue('partitions')
    try {
      await withCluster(parseConnection(args), output, (admin) => ACTIONS[action](admin, args, output))
    } catch (error) {
      // Scripts expect this line on stdout. It omits broker addresses, which a script might mistake for a topic name.
      if (error instanceof CliError)
        print(
          `Error while executing topic command : ${error.code === 'TIMEOUT' ? 'Timed out.' : error.message}`,
        )
      throw error
    }
  },
}

export const getOffsets: KafkaTool = {
  options: 'broker-list= topic= partitions= time= exclude-internal-topics',

  async run(args, output) {
    const time = args.value('time') ?? 'latest'
    const at = OFFSET_SPEC_BY_TIME.get(time) ?? { timestamp: parseWholeNumber(time, '--time') }
    const wanted = args
      .value('partitions')
      ?.split(',')
      .map((text) => parseWholeNumber(text, '--partitions'))
    await withCluster(parseConnection(args), output, async (admin) => {
      const queries = (await requireMatchingTopics(admin, args))
        .flatMap(({ name, partitions }) =>
          Array.from({ length: partitions }, (_, partition) => ({ topic: name, partition, at })),
        )
        .filter(({ partition }) => wanted?.includes(partition) ?? true)
      for (const { topic, partition, offset } of await admin.listOffsets(queries, {
        isolationLevel: 'read_uncommitted',
      }))
        if (offset >= 0) print(`${topic}:${partition}:${offset}`)
    })
  },
}

async function list(admin: Admin, args: ToolArguments): Promise<void> {
  const names = (await listMatchingTopics(admin, args)).map(({ name }) => name)
  // Kafka prints an empty line if there is no topic.
  print(names.length > 0 ? names : '')
}

async function create(admin: Admin, args: ToolArguments): Promise<void> {
  const name = args.requireValue('topic')
  const [partitions, replicationFactor] = [
    parseCountOption(args, 'partitions', 100_000),
    parseCountOption(args, 'replication-factor', 32_767),
  ]
  const configs = Object.fromEntries(args.keyValues('config'))
  try {
    await admin.createTopics([
      { name, partitions, replicationFactor, assignments: parseAssignments(args), configs },
    ])
    print(`Created topic ${name}.`)
  } catch (error) {
    if (!(error instanceof MillraceError) || error.code !== 'TOPIC_ALREADY_EXISTS') throw error
    if (!args.has('if-not-exists')) throw new CliError(error.code, `Topic '${name}' already exists.`)
  }
}

async function describe(admin: Admin, args: ToolArguments): Promise<void> {
  const names = (await requireMatchingTopics(admin, args)).map(({ name }) => name)
  if (names.length === 0) return
  const described = await admin.describeConfigs(names.map((name) => ({ type: 'topic', name })))
  const configs = new Map(described.map((topic) => [topic.name, topic.configs]))
  for (const topic of await admin.describeTopics(names))
    print(formatTopicLines(topic, configs.get(topic.name)!, args))
}

function formatTopicLines(
  { name, topicId, partitions }: TopicDescription,
  configs: readonly ConfigEntry[],
  args: ToolArguments,
): string[] {
  const overrides = configs
    .filter(({ source }) => source !== 'default')
    .map((entry) => `${entry.name}=${entry.value}`)
  const head = `Topic: ${name}\tTopicId: ${topicId}\tPartitionCount: ${partitions.length}\tReplicationFactor: ${partitions[0]!.replicas.length}\tConfigs: ${overrides.join()}`
  if (args.has('topics-with-overrides')) return overrides.length > 0 ? [head] : []
  const formatPartitionLine = ({
    partition,
    leader,
    replicas,
    isr,
    eligibleLeaderReplicas,
    lastKnownElr,
  }: PartitionDescription): string =>
    `\tTopic: ${name}\tPartition: ${partition}\tLeader: ${leader < 0 ? 'none' : leader}\tReplicas: ${replicas.join()}\tIsr: ${isr.join()}\tElr: ${eligibleLeaderReplicas?.join() ?? 'N/A'}\tLastKnownElr: ${lastKnownElr?.join() ?? 'N/A'}`
  const filters = Object.entries(FILTERS).filter(([option]) => args.has(option))
  if (filters.length === 0) return [head, ...partitions.map(formatPartitionLine)]
  const isrMin = Number(configs.find((entry) => entry.name === 'min.insync.replicas')?.value)
  return partitions
    .filter((partition) => filters.some(([, fits]) => fits(partition, isrMin)))
    .map(formatPartitionLine)
}

async function alter(admin: Admin, args: ToolArguments, output: Output): Promise<void> {
  const totalPartitions = args.integer('partitions')!
  const found = await requireMatchingTopics(admin, args)
  const changes = found.map(
    ({ name }) => ({ action: 'add-partitions', topic: name, count: totalPartitions }) as const,
  )
  await guardApplications(admin, changes, parseGuardOptions(args), output)
  for (const { name, partitions } of found)
    await admin.createPartitions(
      [{ name, totalPartitions, assignments: parseAssignments(args)?.slice(partitions) }],
      { force: true },
    )
}

async function deleteTopics(admin: Admin, args: ToolArguments, output: Output): Promise<void> {
  const names = (await requireMatchingTopics(admin, args)).map(({ name }) => name)
  const changes = names.map((topic) => ({ action: 'delete', topic }) as const)
  await guardApplications(admin, changes, parseGuardOptions(args), output)
  if (names.length > 0) await admin.deleteTopics(names)
}

function parseCountOption(args: ToolArguments, option: string, max: number): number | undefined {
  const value = args.integer(option)
  if (value !== undefined && (value < 1 || value > max))
    throw usageError(`--${option} must be from 1 to ${max}`)
  return value
}

function parseAssignments(args: ToolArguments): number[][] | undefined {
  const lists = args.value('replica-assignment')?.split(',')
  return lists?.map((ids) =>
    ids.split(':').map((id) => parseWholeNumber(id, 'each broker of --replica-assignment')),
  )
}

async function listMatchingTopics(admin: Admin, args: ToolArguments): Promise<TopicListing[]> {
  const pattern = parseTopicPattern(args.value('topic') ?? '.*')
  const hidesInternal = args.has('exclude-internal') || args.has('exclude-internal-topics')
  return (await admin.listTopics())
    .filter(({ name, isInternal }) => pattern.test(name) && !(isInternal && hidesInternal))
    .toSorted((one, other) => (one.name < other.name ? -1 : 1))
}

async function requireMatchingTopics(admin: Admin, args: ToolArguments): Promise<TopicListing[]> {
  const found = await listMatchingTopics(admin, args)
  if (found.length > 0 || !args.has('topic') || args.has('if-exists')) return found
  throw new CliError(
    'UNKNOWN_TOPIC_OR_PARTITION',
    `Topic '${args.value('topic')}' does not exist as expected`,
  )
}
