import { type Command, Option } from 'commander'
import { plural } from '@millrace/base'
import { type Admin, partitionName, type TopicPartition } from '@millrace/client'
import { planReplicationFactor } from '@millrace/operations/placement'
import {
  clearThrottles,
  readClusterState,
  setThrottles,
  toPlacedBroker,
  verifyReassignments,
} from '@millrace/operations/reassignment'
import type { ClearedThrottles, Reassignment, ReassignmentTarget } from '@millrace/operations/reassignment'
import { CliError, usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { addMoveOptions, parseBrokerIds, type MoveOptions } from '../options/move-options.ts'
import { addConnectionOptions, type ConnectionOptions, integerParser } from '../options/options.ts'
import type { Output } from '../terminal/output.ts'
import { readReassignments } from '../partitions/reassignment-file.ts'
import {
  formatReassignments,
  formatAppliedThrottle,
  formatClearedThrottles,
} from '../partitions/reassignment-text.ts'
import { addSelectionOptions, checkSelection, resolveSelection } from '../partitions/selection.ts'
import type { SelectionOptions } from '../partitions/selection.ts'
import { MOVES_CONTINUE_HINT, watchReassignments } from '../partitions/watched-run.ts'

interface Options extends ConnectionOptions, SelectionOptions, MoveOptions {
  readonly replicas?: readonly number[]
  readonly replicationFactor?: number
  readonly file?: string
  readonly cancel?: true
  readonly verify?: true
  readonly wait?: true
}

const THROTTLE_HELP = `--throttle slows only the replicas that are being copied. In-sync replication of the same partitions counts against the limit, so choose a rate above their produce rate. Call the command again to change the rate. The throttle is removed when --wait finishes, and by --cancel and --verify.`

export default defineCommand<Options>({
  examples: [
    'millrace partition reassign --topic flights --partition 0 --replicas 1,2,3 --wait',
    'millrace partition reassign --topic flights --replication-factor 3 --wait',
    'millrace partition reassign --file plan.json --throttle 20MB',
    'millrace partition reassign --file plan.json --verify',
    'millrace partition reassign --cancel --topic flights',
  ],

  configure(command: Command) {
    command
      .option(
        '--replicas <ids>',
        'target brokers of the partitions, the preferred leader first',
        parseBrokerIds,
      )
      .addOption(
        new Option('--replication-factor <n>', 'add or remove replicas until each partition has this many')
          .argParser(integerParser(1, 32_767))
          .conflicts(['replicas', 'file', 'cancel', 'verify']),
      )
      .option(
        '--file <path>',
        "a reassignment plan in Kafka's JSON format, instead of --topic and --replicas",
      )
      .option('--cancel', 'cancel ongoing moves: the partitions stay where they were')
      .option('--verify', 'show the state of the moves, and remove the throttles of finished ones')
      .option('--wait', 'show the progress, and end when all is copied')
    addMoveOptions(command, 'partitions that move at a time with --wait').addHelpText(
      'after',
      `\n${THROTTLE_HELP}`,
    )
    addSelectionOptions(
      command,
      'with --cancel: all that are moving; with --verify or --replication-factor: all partitions',
    )
    addConnectionOptions(command)
  },

  interruptible: true,

  async run({ options, output, signal }) {
    checkOptions(options)
    const { withAdmin } = await import('../connection/client-session.ts')
    await withAdmin(options, async (admin) => {
      if (options.cancel === true) return await cancelSelectedMoves(admin, options, output)
      if (options.verify === true) return await verifyMoves(admin, options, output)
      return await reassign(admin, options, output, signal)
    })
  },
})

function checkOptions(options: Options): void {
  const { file, topic, replicas, cancel: cancels, verify: verifies, all } = options
  if (file !== undefined && (topic !== undefined || replicas !== undefined)) {
    throw usageError('--file takes the place of --topic and --replicas')
  }
  if (cancels === true || verifies === true) {
    checkCancelOrVerifyOptions(options)
    return
  }
  if (options.replicationFactor !== undefined) return checkSelection(options)
  if (all === true) throw usageError('--all is for --cancel, --verify and --replication-factor only')
  if (file !== undefined) return
  if (topic === undefined || replicas === undefined) {
    throw usageError(
      'nothing to reassign',
      'Give --topic with --replicas or --replication-factor, or --file.',
    )
  }
}

function checkCancelOrVerifyOptions(options: Options): void {
  const { file, topic, replicas, cancel: cancels, verify: verifies, wait, throttle } = options
  if (cancels === true && verifies === true) throw usageError('--cancel and --verify exclude each other')
  const name = cancels === true ? '--cancel' : '--verify'
  if (cancels === true && replicas !== undefined) throw usageError('--cancel takes no --replicas')
  if (replicas !== undefined && topic === undefined) throw usageError('--replicas without --topic')
  if (wait === true) throw usageError(`${name} finishes at once: there is nothing to --wait for`)
  if (throttle !== undefined) throw usageError(`${name} removes throttles, and takes no --throttle`)
  if (file === undefined) checkSelection(options)
}

async function reassign(admin: Admin, options: Options, output: Output, signal: AbortSignal): Promise<void> {
  const { concurrency, throttle, wait: completed = false } = options
  const moves =
    options.replicationFactor === undefined
      ? await resolveMoves(admin, options, output)
      : await planResize(admin, options, options.replicationFactor, signal)
  if (moves.length === 0 && options.replicationFactor !== undefined)
    return output.printResult({ reassigned: [], completed, throttledBrokers: [] }, () => 'nothing to change')
  const throttled = throttle === undefined ? [] : await setThrottles(admin, moves, throttle)
  if (throttle !== undefined) output.info(formatAppliedThrottle(throttled, throttle))
  try {
    if (completed) await watchReassignments(admin, moves, { label: 'reassign', concurrency, output, signal })
    else await admin.alterPartitionReassignments(moves)
  } catch (error) {
    if (signal.aborted) output.info(MOVES_CONTINUE_HINT)
    if (throttled.length > 0) output.info(THROTTLE_STAYS_HINT)
    throw error
  }
  if (completed && throttled.length > 0)
    printClearedThrottles(await clearThrottles(admin, topicsOf(moves)), output)
  output.printResult({ reassigned: moves, completed, throttledBrokers: throttled }, () =>
    formatMoves(moves, completed),
  )
  if (completed) return
  output.info('The move continues in the cluster: `millrace partition list --moving` shows its progress.')
  if (throttled.length > 0) output.info(THROTTLE_STAYS_HINT)
}

const THROTTLE_STAYS_HINT =
  'The throttle stays after the copy is done, until `millrace partition reassign --verify --all` removes it.'

function printClearedThrottles(cleared: ClearedThrottles, output: Output): void {
  const text = formatClearedThrottles(cleared)
  if (text !== null) output.info(text)
}

function topicsOf(selected: readonly TopicPartition[]): string[] {
  return [...new Set(selected.map(({ topic }) => topic))]
}

/** Prints the state of the moves and removes finished moves' throttles. With --all, it does so for every topic. */
async function verifyMoves(admin: Admin, options: Options, output: Output): Promise<void> {
  const selected = await partitionsToVerify(admin, options, output)
  const partitions = await verifyReassignments(admin, selected)
  const throttles = await clearThrottles(admin, options.all === true ? null : topicsOf(selected))
  output.printResult({ partitions, throttles }, () => formatReassignments(partitions))
  printClearedThrottles(throttles, output)
}

async function partitionsToVerify(
  admin: Admin,
  options: Options,
  output: Output,
): Promise<ReassignmentTarget[]> {
  const { replicas, file } = options
  if (file !== undefined || replicas !== undefined) return await resolveMoves(admin, options, output)
  return (
    (await resolveSelection(admin, options)) ??
    (await admin.listPartitionReassignments()).map(toTopicPartition)
  )
}

function toTopicPartition({ topic, partition }: TopicPartition): TopicPartition {
  return { topic, partition }
}

async function resolveMoves(admin: Admin, options: Options, output: Output): Promise<Reassignment[]> {
  if (options.file !== undefined) return readReassignments(options.file, (text) => output.warn(text))
  const { replicas = [] } = options
  const selected = (await resolveSelection(admin, options)) ?? []
  return selected.map((topicPartition) => ({ ...topicPartition, replicas }))
}

/** Includes the partitions that are already moving to this factor, so that a repeated call waits for them. */
async function planResize(
  admin: Admin,
  options: Options,
  factor: number,
  signal: AbortSignal,
): Promise<Reassignment[]> {
  const selection = await resolveSelection(admin, options)
  const names = selection && new Set(selection.map(partitionName))
  const { brokers, partitions } = await readClusterState(admin, signal)
  const selected = partitions.filter((each) => names?.has(partitionName(each)) ?? true)
  const moves = planReplicationFactor({ brokers: brokers.map(toPlacedBroker), partitions }, selected, factor)
  if (moves === null)
    throw new CliError(
      'TOO_FEW_BROKERS',
      `too few brokers can take new replicas for a replication factor of ${factor}`,
      '`millrace broker list` shows which are down, full or cordoned.',
    )
  const moving = selected.filter(({ isMoving, replicas }) => isMoving && replicas.length === factor)
  return [...moves, ...moving].map(({ topic, partition, replicas }) => ({ topic, partition, replicas }))
}

/** Cancels only the partitions that are moving, because the cluster would reject the others. */
async function cancelSelectedMoves(admin: Admin, options: Options, output: Output): Promise<void> {
  const selected =
    options.file === undefined
      ? await resolveSelection(admin, options)
      : readReassignments(options.file, (text) => output.warn(text))
  const cancelled = (await admin.listPartitionReassignments(selected)).map(toTopicPartition)
  await admin.alterPartitionReassignments(
    cancelled.map((topicPartition) => ({ ...topicPartition, replicas: null })),
  )
  const throttles = await clearThrottles(admin, topicsOf(cancelled))
  output.printResult({ cancelled }, () => formatCancelledMoves(cancelled))
  printClearedThrottles(throttles, output)
}

function formatCancelledMoves(cancelled: readonly TopicPartition[]): string {
  if (cancelled.length === 0) return 'none of the partitions is moving'
  return cancelled.map(({ topic, partition }) => `${topic}-${partition} stays where it was`).join('\n')
}

const LISTED_MAX = 20

function formatMoves(moves: readonly Reassignment[], completed: boolean): string {
  const verb = completed ? 'is on' : 'moves to'
  const lines = moves
    .slice(0, LISTED_MAX)
    .map(({ topic, partition, replicas }) => `${topic}-${partition} ${verb} ${replicas.join(', ')}`)
  const others = moves.length - LISTED_MAX
  return others > 0 ? [...lines, `and ${plural(others, 'partition')} more`].join('\n') : lines.join('\n')
}
