import { type Admin, BrokerError, PartialFailureError, type TopicDescription } from '@millrace/client'
import { CliError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { describeAllTopics } from '../cluster/hosted-partitions.ts'
import { takeVote, type Vote, voteOf } from '../cluster/leaving-vote.ts'
import { addConnectionOptions, type ConnectionOptions, integer } from '../options/options.ts'
import type { Output } from '../terminal/output.ts'
import { nameOf, planDrain } from '../partitions/drain-plan.ts'
import type { Reassignment } from '../partitions/reassignment-file.ts'
import { watchReassignments } from '../partitions/watched-run.ts'
import { plural } from '../terminal/units.ts'

interface Options extends ConnectionOptions {
  readonly force?: true
  readonly dryRun?: true
  readonly concurrency: number
}

const NAMED_PARTITIONS_MAX = 5

export default defineCommand<Options>({
  examples: [
    'millrace broker decommission 3',
    'millrace broker decommission 3 --dry-run',
    'millrace broker decommission 3 --force',
  ],

  configure(command) {
    command
      .argument('<id>', 'number of the broker', (text) => String(integer(0, 0x7fffffff)(text)))
      .option('--dry-run', 'show where its replicas would go, and change nothing')
      .option('--concurrency <n>', 'partitions that move at a time', integer(1, 100_000), 50)
      .option(
        '--force',
        'unregister it at once, even if it runs or has replicas; partitions with no other replica are lost with it',
      )
      .addHelpText(
        'after',
        '\nThis takes three steps: the command moves the replicas to other brokers, you stop the broker, and a second call unregisters it. If the node is also a controller, the command takes its vote away before you stop it. An interrupted call can be repeated: it continues where it stopped.',
      )
    addConnectionOptions(command)
  },

  interruptible: true,

  async run({ args: [text = ''], options, output, signal }) {
    const id = Number(text)
    const { withAdmin } = await import('../connection/client-session.ts')
    await withAdmin(options, async (admin) => {
      if (options.dryRun === true) {
        const moves = await drainMoves(admin, id)
        if (moves.length === 0) await requireRegistered(admin, id)
        const vote = await voteOf(admin, id)
        if (vote !== 'none') output.note(voteText(id, vote, 'would lose'))
        output.result({ nodeId: id, moves, ...voteField(vote) }, () => movesText(id, moves))
        return
      }
      const { concurrency, force = false } = options
      const hasMoved = !force && (await drain(admin, id, { concurrency, output, signal }))
      const address = await runningAt(admin, id)
      // The vote goes while the node still runs: with two voters, its stop would end the quorum.
      const vote = await takeVote(admin, id)
      if (vote !== 'none') output.note(voteText(id, vote, 'has lost'))
      if (address !== null && !force) {
        // A running broker can be drained, but not unregistered. If it had neither replicas nor a vote to give up, the
        // command has done nothing, so it fails.
        if (!hasMoved && vote !== 'removable') throw stillRunning(id, address, vote)
        output.result(
          { nodeId: id, decommissioned: false, drained: true, ...voteField(vote) },
          () =>
            `broker ${id} is empty, and still runs at ${address}. ${stopAdvice(vote)}, then call this again so that the cluster forgets it.`,
        )
        return
      }
      await admin.unregisterBroker(id)
      output.result(
        { nodeId: id, decommissioned: true, ...voteField(vote) },
        () => `the cluster has forgotten broker ${id}`,
      )
      // A node that keeps its vote must go on running.
      if (vote !== 'none' && vote !== 'removable') return
      output.note(
        `if node ${id} is started again with the same configuration, it joins again, and as a voter too if it is a controller. To retire it, disable whatever starts it.`,
      )
    })
  },
})

interface DrainOptions {
  readonly concurrency: number
  readonly output: Output
  readonly signal: AbortSignal
}

/**
 * Moves replicas away until the broker is empty. That can take several rounds, because topics may be created
 * on the broker, or deleted, during a move.
 * @returns whether the broker had any replicas
 */
async function drain(admin: Admin, id: number, options: DrainOptions): Promise<boolean> {
  const { output } = options
  for (let hadReplicas = false; ; hadReplicas = true) {
    const moves = await drainMoves(admin, id)
    if (moves.length === 0) {
      if (hadReplicas) output.note(`broker ${id} has no replicas any more`)
      return hadReplicas
    }
    output.note(`moving ${plural(moves.length, 'replica')} from broker ${id} to others`)
    try {
      await watchReassignments(admin, moves, { label: `drain broker ${id}`, ...options })
    } catch (error) {
      if (!isTopicGone(error)) throw error
    }
  }
}

/** Whether the error only says that topics were deleted during the move. */
function isTopicGone(error: unknown): boolean {
  const errors = error instanceof PartialFailureError ? [...error.failures.values()] : [error]
  return errors.every((each) => each instanceof BrokerError && each.code === 'UNKNOWN_TOPIC_OR_PARTITION')
}

/**
 * @throws CliError if there are too few brokers for its replicas, or a partition has no leader to copy from
 */
async function drainMoves(admin: Admin, id: number): Promise<readonly Reassignment[]> {
  // List the ongoing reassignments before the topics. Otherwise a replica that leaves the broker between the
  // two requests would be replaced a second time.
  const ongoing = await admin.listPartitionReassignments()
  const [brokers, topics, { replicas }] = await Promise.all([
    admin.listBrokers(),
    describeAllTopics(admin),
    admin.describeReplicas(null),
  ])
  requireLeaders(topics, id)
  const live = brokers.filter(({ isFenced }) => !isFenced)
  const sizes = new Map<string, number>()
  for (const { topic, partition, sizeBytes } of replicas) {
    const name = nameOf(topic, partition)
    sizes.set(name, Math.max(sizes.get(name) ?? 0, sizeBytes ?? 0))
  }
  const plan = planDrain({ leaving: id, brokers: live, topics, ongoing, sizes })
  if (plan.kind === 'moves') return plan.moves
  const others = live.filter(({ nodeId }) => nodeId !== id).length
  throw new CliError(
    'TOO_FEW_BROKERS',
    `topic ${plan.topic} has ${plural(plan.replicas, 'replica')}, and without broker ${id} there ${others === 1 ? 'is' : 'are'} only ${plural(others, 'live broker')}`,
    'Start another broker, or give the topic fewer replicas with `millrace partition reassign`. --force gives up its replicas.',
  )
}

/** A partition can only be copied from its leader. */
function requireLeaders(topics: readonly TopicDescription[], id: number): void {
  const stuck = topics.flatMap(({ name, partitions }) =>
    partitions
      .filter(({ leader, replicas }) => leader < 0 && replicas.some((replica) => replica === id))
      .map(({ partition }) => nameOf(name, partition)),
  )
  if (stuck.length === 0) return
  const named = stuck.slice(0, NAMED_PARTITIONS_MAX).join(', ')
  const others = stuck.length - NAMED_PARTITIONS_MAX
  throw new CliError(
    'PARTITIONS_WITHOUT_LEADER',
    `${plural(stuck.length, 'partition')} of broker ${id} can't be copied without a leader: ${others > 0 ? `${named} and ${others} more` : named}`,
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
async function runningAt(admin: Admin, id: number): Promise<string | null> {
  const listed = (await admin.listBrokers()).find(({ nodeId }) => nodeId === id)
  return listed === undefined || listed.isFenced ? null : `${listed.host}:${listed.port}`
}

function voteField(vote: Vote): { readonly losesVote?: boolean } {
  return vote === 'none' ? {} : { losesVote: vote === 'removable' }
}

function voteText(id: number, vote: Exclude<Vote, 'none'>, loses: string): string {
  if (vote === 'removable') return `node ${id} is also a controller, and ${loses} its vote`
  if (vote === 'controller') return `node ${id} still runs as a controller, and keeps its vote`
  if (vote === 'fixed')
    return `node ${id} is also a controller, and keeps its vote: this cluster can't change its voters`
  return `node ${id} is the only controller, and keeps its vote: the cluster can't work without it. To retire the node, first add another controller`
}

function stopAdvice(vote: Vote): string {
  return vote === 'last' ? 'Restart it with process.roles=controller' : 'Stop it (SIGTERM)'
}

function stillRunning(id: number, address: string, vote: Vote): CliError {
  return new CliError(
    'BROKER_RUNNING',
    `broker ${id} is running at ${address}`,
    `It has no replicas. ${stopAdvice(vote)}, then call this again: a running broker would register again. --force unregisters it anyway.`,
  )
}

function movesText(id: number, moves: readonly Reassignment[]): string {
  if (moves.length === 0) return `broker ${id} has no replicas`
  return moves
    .map(({ topic, partition, replicas }) => `${topic}-${partition} would move to ${replicas.join(', ')}`)
    .join('\n')
}
