import { plural } from '@millrace/base'
import type { Admin } from '@millrace/client'
import { findUnplaceablePartition, planDrain } from '@millrace/operations/placement'
import {
  withMovesApplied,
  formatPartitionNames,
  toPlacedBroker,
  readClusterState,
} from '@millrace/operations/reassignment'
import type { ClusterState, PartitionState, Reassignment } from '@millrace/operations/reassignment'
import { CliError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { cordonAndDrain, undoCordons } from '../cluster/cordon-steps.ts'
import { removeVoter, type VoterStatus, fetchVoterStatus } from '../cluster/voter-removal.ts'
import { requireAllTopicsVisible } from '../cluster/topic-visibility.ts'
import { addConnectionOptions, type ConnectionOptions, integerParser } from '../options/options.ts'
import type { Output } from '../terminal/output.ts'
import { addMoveOptions, type MoveOptions } from '../options/move-options.ts'
import { MOVES_CONTINUE_HINT } from '../partitions/watched-run.ts'
import { MoveBatches } from '../rebalance/move-batches.ts'
import { withRetries, RETRY_TIMEOUT_MS } from '../connection/retries.ts'

interface Options extends ConnectionOptions, MoveOptions {
  readonly force?: true
  readonly dryRun?: true
}

export default defineCommand<Options>({
  examples: [
    'millrace broker decommission 3',
    'millrace broker decommission 3 --dry-run',
    'millrace broker decommission 3 --throttle 50MB',
    'millrace broker decommission 3 --force',
  ],

  configure(command) {
    command
      .argument('<id>', 'id of the broker', (text) => String(integerParser(0, 0x7fffffff)(text)))
      .option('--dry-run', 'show where its replicas would go, and change nothing')
    addMoveOptions(command)
      .option(
        '--force',
        'unregister it at once, even if it runs or has replicas; partitions with no other replica are lost with it',
      )
      .addHelpText(
        'after',
        '\nThis takes three steps: the command moves the replicas to other brokers, you stop the broker, and a second call unregisters it. If the node is also a controller, the command removes it from the voters before you stop it. The broker is cordoned while its replicas move; to keep it empty until it stops, run `millrace broker cordon` first. An interrupted call can be repeated: it continues where it stopped.',
      )
    addConnectionOptions(command)
  },

  interruptible: true,

  async run({ args: [text = ''], options, output, signal }) {
    const id = Number(text)
    const { withAdmin } = await import('../connection/client-session.ts')
    await withAdmin(options, async (admin) => {
      if (options.force !== true) await warnOfHiddenTopics(admin, output, signal)
      if (options.dryRun === true) {
        const moves = planDrainMoves(await readClusterState(admin, signal), id)
        if (moves.length === 0) await requireRegistered(admin, id)
        const voterStatus = await fetchVoterStatus(admin, id)
        if (voterStatus !== 'none') output.info(formatVoterStatus(id, voterStatus, 'would lose'))
        output.printResult({ nodeId: id, moves, ...voterStatusToJson(voterStatus) }, () =>
          formatMoves(id, moves),
        )
        return
      }
      const { concurrency, throttle, force = false } = options
      const hasMoved = !force && (await drainBroker(admin, id, { concurrency, throttle, output, signal }))
      const address = await findLiveAddress(admin, id)
      // Remove the voter while its node is still running. If the quorum has only two voters, stopping the node first would leave
      // no majority to commit the removal.
      const voterStatus = await removeVoter(admin, id)
      if (voterStatus !== 'none') output.info(formatVoterStatus(id, voterStatus, 'has lost'))
      if (address !== null && !force) {
        // A running broker can't be unregistered. If this command has moved replicas or removed the voter, report that progress.
        // Otherwise it has achieved nothing, so it fails.
        if (!hasMoved && voterStatus !== 'removable') throw brokerRunningError(id, address, voterStatus)
        output.printResult(
          { nodeId: id, decommissioned: false, drained: true, ...voterStatusToJson(voterStatus) },
          () =>
            `broker ${id} is empty, and still runs at ${address}. ${stopAdvice(voterStatus)}, then call this again to unregister it.`,
        )
        return
      }
      await admin.unregisterBroker(id)
      output.printResult(
        { nodeId: id, decommissioned: true, ...voterStatusToJson(voterStatus) },
        () => `the cluster has unregistered broker ${id}`,
      )
      // Skip the advice on retiring the node if it is still a voter, because it must keep running.
      if (voterStatus !== 'none' && voterStatus !== 'removable') return
      output.info(
        `if node ${id} is started again with the same configuration, it joins again, and as a voter too if it is a controller. To retire it, disable whatever starts it.`,
      )
    })
  },
})

async function warnOfHiddenTopics(admin: Admin, output: Output, signal: AbortSignal): Promise<void> {
  try {
    await requireAllTopicsVisible(admin, { signal })
  } catch (error) {
    // Only warn, because the user may still see every topic through per-topic ACLs.
    if (!(error instanceof CliError)) throw error
    output.info(
      `warning: this user may not describe all topics. Replicas of hidden topics don't move, and are lost with the broker. ${error.hint}`,
    )
  }
}

interface DrainOptions {
  readonly concurrency: number
  readonly throttle: number | undefined
  readonly output: Output
  readonly signal: AbortSignal
}

/**
 * Moves all replicas off the broker, and returns whether it had any. The broker is cordoned only during the moves, because a
 * script may drain it and then use it again.
 */
async function drainBroker(admin: Admin, id: number, options: DrainOptions): Promise<boolean> {
  const { output, signal } = options
  const state = await readClusterState(admin, signal)
  if (planDrainMoves(state, id).length === 0) return false
  const isRunning = state.brokers.some(({ nodeId, isFenced }) => nodeId === id && !isFenced)
  await cordonAndDrain(
    admin,
    isRunning ? [id] : [],
    { waitMs: RETRY_TIMEOUT_MS, output, signal },
    async (added) => {
      await moveAndCleanUp(admin, id, options)
      await undoCordons(admin, added, output)
      if (added.length > 0)
        output.info(
          `new topics can use broker ${id} again. To keep it empty until it stops, run \`millrace broker cordon ${id}\`, and repeat this command.`,
        )
    },
  )
  return true
}

/** After a failure or Ctrl-C, throttled moves are cancelled, because nothing would remove their throttle later. */
async function moveAndCleanUp(admin: Admin, id: number, options: DrainOptions): Promise<void> {
  const { throttle, output, signal } = options
  const batches = new MoveBatches(admin, { label: `drain broker ${id}`, ...options })
  try {
    await moveAllReplicas(id, batches, options)
    if (throttle !== undefined)
      await withRetries({ waitMs: RETRY_TIMEOUT_MS, output, signal }, () => batches.removeThrottles())
  } catch (error) {
    if (throttle !== undefined) await batches.cancelAndCleanUp()
    else if (signal.aborted) output.info(MOVES_CONTINUE_HINT)
    throw signal.aborted ? signal.reason : error
  }
}

/**
 * Moves replicas away until the broker is empty. That can take several rounds, because topics may be deleted during a
 * move, or created on a broker that has no cordon.
 */
async function moveAllReplicas(
  id: number,
  batches: MoveBatches,
  { output, signal }: DrainOptions,
): Promise<void> {
  await withRetries({ waitMs: RETRY_TIMEOUT_MS, output, signal }, async (onProgress) => {
    for (;;) {
      const moves = planDrainMoves(await batches.readState(), id)
      if (moves.length === 0) return
      output.info(`moving ${plural(moves.length, 'replica')} from broker ${id} to others`)
      await batches.run(moves, onProgress)
    }
  })
  output.info(`broker ${id} has no replicas any more`)
}

/** @throws CliError if too few brokers remain for the replicas, or a partition has no leader to copy from */
function planDrainMoves(state: ClusterState, id: number): readonly Reassignment[] {
  const { partitions } = state
  // Ongoing moves off the broker count too, because they must finish before it can leave.
  const hosted = partitions.filter(({ before, replicas }) => before.includes(id) || replicas.includes(id))
  requireLeaders(hosted, id)
  // Include brokers that hold replicas but are missing from the broker list. Otherwise the planner would drain them too.
  const listed = new Map(state.brokers.map((broker) => [broker.nodeId as number, toPlacedBroker(broker)]))
  const brokers = [...new Set([...listed.keys(), ...partitions.flatMap(({ replicas }) => replicas)])]
    .filter((other) => other !== id)
    .map((other) => listed.get(other) ?? { id: other, rack: null, isClosed: true })
  const unplaceable = findUnplaceablePartition({ brokers, partitions })
  if (unplaceable === undefined) {
    const moves = withMovesApplied(hosted, planDrain({ brokers, partitions }))
    return moves.map(({ topic, partition, replicas }) => ({ topic, partition, replicas }))
  }
  const others = brokers.filter(({ isClosed }) => !isClosed).length
  const hasCordons = state.brokers.some(({ nodeId, isCordoned }) => nodeId !== id && isCordoned === true)
  throw new CliError(
    'TOO_FEW_BROKERS',
    `topic ${unplaceable.topic} has ${plural(unplaceable.replicas.length, 'replica')}, and without broker ${id} there ${others === 1 ? 'is' : 'are'} only ${plural(others, 'live broker')}${state.brokers.some(({ isDiskFull }) => isDiskFull) ? ' with free disk space' : ''}${hasCordons ? ' without a cordon' : ''}`,
    'Start another broker, or cordon this one and give the topic fewer replicas with `millrace partition reassign --replication-factor`. --force gives up its replicas.',
  )
}

/** Fails if a partition has no leader, because a new replica can only copy from the leader. */
function requireLeaders(hosted: readonly PartitionState[], id: number): void {
  const stuck = hosted.filter(({ leader }) => leader < 0)
  if (stuck.length === 0) return
  throw new CliError(
    'PARTITIONS_WITHOUT_LEADER',
    `${plural(stuck.length, 'partition')} of broker ${id} can't be copied without a leader: ${formatPartitionNames(stuck)}`,
    `Start broker ${id} again, or another broker that has them. \`millrace partition elect --unclean\` or --force gives up the records that only this broker has.`,
  )
}

/** Fails with the same error that the cluster returns for unregistering an unknown broker. */
async function requireRegistered(admin: Admin, id: number): Promise<void> {
  if ((await admin.listBrokers()).some(({ nodeId }) => nodeId === id)) return
  throw new CliError(
    'BROKER_ID_NOT_REGISTERED',
    `Broker ID ${id} is not currently registered. (BROKER_ID_NOT_REGISTERED)`,
    'List the brokers with `millrace broker list`.',
  )
}

/** @returns `host:port`; null for a broker that does not run */
async function findLiveAddress(admin: Admin, id: number): Promise<string | null> {
  const listed = (await admin.listBrokers()).find(({ nodeId }) => nodeId === id)
  return listed === undefined || listed.isFenced ? null : `${listed.host}:${listed.port}`
}

function voterStatusToJson(voterStatus: VoterStatus): { readonly losesVote?: boolean } {
  return voterStatus === 'none' ? {} : { losesVote: voterStatus === 'removable' }
}

function formatVoterStatus(id: number, voterStatus: Exclude<VoterStatus, 'none'>, loses: string): string {
  if (voterStatus === 'removable') return `node ${id} is also a controller, and ${loses} its vote`
  if (voterStatus === 'controller') return `node ${id} still runs as a controller, and keeps its vote`
  if (voterStatus === 'fixed')
    return `node ${id} is also a controller, and keeps its vote: this cluster can't change its voters`
  return `node ${id} is the only controller, and keeps its vote: the cluster can't work without it. To retire the node, first add another controller`
}

function stopAdvice(voterStatus: VoterStatus): string {
  return voterStatus === 'last' ? 'Restart it with process.roles=controller' : 'Stop it (SIGTERM)'
}

function brokerRunningError(id: number, address: string, voterStatus: VoterStatus): CliError {
  return new CliError(
    'BROKER_RUNNING',
    `broker ${id} is running at ${address}`,
    `It has no replicas. ${stopAdvice(voterStatus)}, then call this again: a running broker would register again. --force unregisters it anyway.`,
  )
}

function formatMoves(id: number, moves: readonly Reassignment[]): string {
  if (moves.length === 0) return `broker ${id} has no replicas`
  return moves
    .map(({ topic, partition, replicas }) => `${topic}-${partition} would move to ${replicas.join(', ')}`)
    .join('\n')
}
