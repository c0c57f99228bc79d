/** `kafka-consumer-groups`. */
import { escapeControls } from '@millrace/base'
import { findCoordinator, formatEndpoint, MillraceError } from '@millrace/client'
import { resetGroupOffsets } from '@millrace/client/group-state'
import type { Admin, Cluster, GroupDescription, GroupListing } from '@millrace/client'
import { fetchGroupProgress } from '@millrace/operations/groups'
import { guardApplications } from '../groups/application-guard.ts'
import { type ResetPlanOptions, planReset } from '../groups/reset-plan.ts'
import { parseTopicChoices } from '../groups/topic-choice.ts'
import { CliError, usageError } from '../program/cli-error.ts'
import { parseDateTime } from '../records/date-time.ts'
import type { Output } from '../terminal/output.ts'
import { parseConnection, parseGuardOptions, type KafkaTool, print, withCluster } from './kafka-tool.ts'
import type { ToolArguments } from './tool-arguments.ts'

type Row = readonly (string | number | null | undefined)[]

const DURATION = /^P(?=.*\d)(?:(\d+)D)?(?:T(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/i
const DURATION_UNITS_MS = [86_400_000, 3_600_000, 60_000, 1000]

export const consumerGroups: KafkaTool = {
  options: `list describe delete reset-offsets group= all-groups offsets members state? type? topic= all-topics to-earliest
    to-latest to-current to-offset= to-datetime= by-duration= shift-by= dry-run execute force timeout=`,

  async run(args, output) {
    const action = args.requireOneOf('list', 'describe', 'delete', 'reset-offsets')
    if (action !== 'list') args.requireOneOf('group', 'all-groups')
    if (action === 'delete' && args.has('topic'))
      throw usageError('--delete removes the whole group, and takes no --topic')
    const plan = action === 'reset-offsets' ? parseResetOptions(args, output) : null
    const connection = parseConnection(args)
    const timeout = args.integer('timeout') ?? connection.timeout
    await withCluster({ ...connection, timeout }, output, async (admin, cluster) => {
      if (action === 'list') return await listGroups(admin, args)
      const groups = args.has('group')
        ? args.allValues('group')
        : (await admin.listGroups())
            .filter(isConsumerGroup)
            .map(({ group }) => group)
            .toSorted()
      if (args.has('group')) for (const group of groups) await rejectShareGroup(admin, group)
      if (plan !== null) return await resetOffsets(admin, groups, plan, args, output)
      if (action === 'delete') {
        const changes = groups.map((group) => ({ action: 'delete-offsets', group, topics: null }) as const)
        await guardApplications(admin, changes, parseGuardOptions(args), output)
        if (groups.length > 0) await admin.deleteGroups(groups)
        return print(`Deletion of requested consumer groups ('${groups.join("', '")}') was successful.`)
      }
      for (const group of groups) {
        const found = await findGroup(admin, group)
        if (found === null) {
          print(['', `Error: Consumer group '${group}' does not exist.`])
          continue
        }
        if (found.members.length === 0) output.info(['', `Consumer group '${group}' has no active members.`])
        if (args.has('state')) await printState(cluster, found)
        else if (args.has('members')) printMembers(found)
        else await printOffsets(admin, group, timeout)
      }
    })
  },
}

async function listGroups(admin: Admin, args: ToolArguments): Promise<void> {
  const fields = (['type', 'state'] as const).filter((field) => args.has(field))
  const groups = (await admin.listGroups())
    .filter(({ protocolType }) => protocolType === 'consumer' || protocolType === '')
    .filter((listing) =>
      fields.every((field) => {
        const wanted = args.value(field)?.toLowerCase()
        return !wanted || wanted.split(',').includes(listing[field].toLowerCase())
      }),
    )
  if (fields.length === 0) return print(groups.map(({ group }) => group))
  const rows = groups.map((listing) => [
    listing.group,
    ...fields.map((field) => listing[field].replace(/^./, (first) => first.toUpperCase())),
  ])
  print(
    formatPaddedTable(
      { GROUP: 25, ...Object.fromEntries(fields.map((field) => [field.toUpperCase(), 20])) },
      rows,
    ),
  )
}

function isConsumerGroup({ type }: GroupListing): boolean {
  return type !== 'share'
}

/** A script that was written for consumer groups must not reset or delete a queue. */
async function rejectShareGroup(admin: Admin, group: string): Promise<void> {
  if ((await findGroup(admin, group))?.type === 'share')
    throw new CliError(
      'GROUP_ID_NOT_FOUND',
      `Group ${group} is not a consumer group.`,
      'It is a share group. The `millrace group` commands work on those.',
    )
}

async function findGroup(admin: Admin, group: string): Promise<GroupDescription | null> {
  try {
    return (await admin.describeGroups([group]))[0]!
  } catch (error) {
    if (error instanceof MillraceError && error.code === 'GROUP_ID_NOT_FOUND') return null
    throw error
  }
}

async function printOffsets(admin: Admin, group: string, timeoutMs: number): Promise<void> {
  const { partitions } = await fetchGroupProgress(admin, group, timeoutMs)
  const widths = {
    GROUP: 15,
    TOPIC: 15,
    PARTITION: 10,
    'CURRENT-OFFSET': 15,
    'LOG-END-OFFSET': 15,
    LAG: 15,
    'CONSUMER-ID': 15,
    HOST: 15,
    'CLIENT-ID': 0,
  }
  const rows = partitions.map(({ topic, partition, offset, endOffset, lag, delayed, member }) => {
    const reader = [member?.memberId, member && `/${member.host}`, member?.clientId]
    // Count delayed retries as lag, because the output of Kafka's tool has no column for them.
    return [group, topic, partition, offset, endOffset, lag === null ? null : lag + delayed, ...reader]
  })
  if (rows.length > 0) print(['', ...formatPaddedTable(widths, rows)])
}

function printMembers({ group, members }: GroupDescription): void {
  const rows = members.map((one) => [
    group,
    one.memberId,
    `/${one.host}`,
    one.clientId,
    one.partitions.length,
  ])
  if (rows.length > 0)
    print([
      '',
      ...formatPaddedTable(
        { GROUP: 15, 'CONSUMER-ID': 15, HOST: 15, 'CLIENT-ID': 15, '#PARTITIONS': 15 },
        rows,
      ),
    ])
}

async function printState(
  cluster: Cluster,
  { group, assignor, state, members }: GroupDescription,
): Promise<void> {
  const broker = await findCoordinator(cluster, group, undefined)
  const row = [
    group,
    `${formatEndpoint(broker)}  (${broker.nodeId})`,
    assignor || null,
    state,
    members.length,
  ]
  print([
    '',
    ...formatPaddedTable(
      { GROUP: 15, 'COORDINATOR (ID)': 25, 'ASSIGNMENT-STRATEGY': 20, STATE: 20, '#MEMBERS': 0 },
      [row],
    ),
  ])
}

function parseResetOptions(args: ToolArguments, output: Output): ResetPlanOptions {
  args.requireOneOf('topic', 'all-topics')
  if (args.has('execute')) args.requireOneOf('execute', 'dry-run')
  else if (!args.has('dry-run')) output.info('WARN: nothing is changed without --execute.')
  const topics = parseTopicChoices(args.allValues('topic'), undefined)
  const target = args.requireOneOf(
    'to-earliest',
    'to-latest',
    'to-current',
    'to-offset',
    'to-datetime',
    'by-duration',
    'shift-by',
  )
  if (target === 'to-earliest') return { topics, to: 'earliest' }
  if (target === 'to-latest') return { topics, to: 'latest' }
  if (target === 'to-offset') return { topics, to: { offset: args.integer(target)! } }
  if (target === 'to-current' || target === 'shift-by')
    return { topics, shiftBy: args.integer('shift-by') ?? 0 }
  const timestamp = (target === 'to-datetime' ? parseDateTime : subtractFromNow)(args.requireValue(target))
  if (timestamp === null)
    throw usageError(
      `write --${target} as ${target === 'to-datetime' ? '2026-11-23T08:00:00.000' : 'P1DT2H30M'}`,
    )
  return { topics, to: { timestamp } }
}

function subtractFromNow(duration: string): number | null {
  const parts = DURATION.exec(duration)
  return (
    parts &&
    DURATION_UNITS_MS.reduce(
      (ms, unitMs, at) => ms - Math.round(Number(parts[at + 1] ?? 0) * unitMs),
      Date.now(),
    )
  )
}

async function resetOffsets(
  admin: Admin,
  groups: readonly string[],
  options: ResetPlanOptions,
  args: ToolArguments,
  output: Output,
): Promise<void> {
  const executes = args.has('execute')
  for (const group of groups) {
    const found = await findGroup(admin, group)
    if (found !== null && found.members.length > 0)
      throw new CliError(
        'NON_EMPTY_GROUP',
        `Assignments can only be reset if the group '${group}' is inactive, but the current state is ${found.state}.`,
      )
    const { changes, offsets } = await planReset(admin, group, options)
    const move = { action: 'move-offsets', group, moves: changes } as const
    await guardApplications(admin, [move], { ...parseGuardOptions(args), dryRun: !executes }, output)
    if (executes) await resetGroupOffsets(admin, group, offsets)
    const rows = offsets.map(({ topic, partition, offset }) => [group, topic, partition, offset])
    print(['', ...formatPaddedTable({ GROUP: 15, TOPIC: 15, PARTITION: 10, 'NEW-OFFSET': 0 }, rows)])
  }
}

/** @param columns maps each column title to its minimum width, or to 0 for no padding */
function formatPaddedTable(columns: Readonly<Record<string, number>>, rows: readonly Row[]): string[] {
  const cells = [
    Object.keys(columns),
    ...rows.map((row) => row.map((cell) => escapeControls(String(cell ?? '-')))),
  ]
  const widths = Object.values(columns).map(
    (least, at) => least && cells.reduce((width, row) => Math.max(width, row[at]!.length), least),
  )
  return cells.map((row) => row.map((cell, at) => cell.padEnd(widths[at]!)).join(' '))
}
