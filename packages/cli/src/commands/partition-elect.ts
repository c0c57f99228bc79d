import { plural } from '@millrace/base'
import { PartialFailureError, partitionName } from '@millrace/client'
import type { Admin, Cluster, ElectionOutcome, TopicPartition } from '@millrace/client'
import { CliError, usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { confirm, isInteractive } from '../terminal/confirm.ts'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { addSelectionOptions, checkSelection, resolveSelection } from '../partitions/selection.ts'
import type { SelectionOptions } from '../partitions/selection.ts'
import type { ElectionPlan } from '../partitions/election-plan.ts'
import { formatGroupsPastEnd } from '../groups/past-end-text.ts'
import { printText } from '../terminal/print-text.ts'

interface Options extends ConnectionOptions, SelectionOptions {
  readonly preferred?: true
  readonly unclean?: true
  readonly yes?: true
  readonly dryRun?: true
}

interface ElectedPartition extends ElectionOutcome {
  readonly leader: number
}

const DATA_LOSS_WARNING = `An unclean election elects the most complete live replica, which may lack acknowledged records. They are lost permanently: replicas that have them are truncated when they come back. If such a replica can be started again, start it instead.`

export default defineCommand<Options>({
  examples: [
    'millrace partition elect --preferred --all',
    'millrace partition elect --preferred --topic flights --partition 0,2-5',
    'millrace partition elect --unclean --all --dry-run',
    'millrace partition elect --unclean --topic flights --partition 3 --yes',
  ],

  configure(command) {
    command
      .option('--preferred', 'make the first replica the leader, if it is in sync')
      .option(
        '--unclean',
        'for partitions without a leader, elect the most complete live replica, which may lack acknowledged records',
      )
      .option('--yes', 'accept that --unclean loses records')
      .option('--dry-run', "with --unclean: only show each replica's log and the loss")
      .addHelpText('after', `\n${DATA_LOSS_WARNING}`)
    addSelectionOptions(command, 'all partitions that need it')
    addConnectionOptions(command)
  },

  async run({ options, output, signal }) {
    const type = electionType(options)
    checkSelection(options)
    const { planElections, formatElectionPlans } = await import('../partitions/election-plan.ts')
    const { withCluster } = await import('../connection/client-session.ts')
    const { checkGroupsAfterElection, fetchPreElectionOffsets } = await import('@millrace/operations/groups')
    await withCluster(options, async (cluster, admin) => {
      const selected = await resolveSelection(admin, options)
      const plans = type === 'unclean' ? await planElections(cluster, selected) : []
      if (options.dryRun === true)
        return output.printResult({ election: type, plans }, () => formatElectionPlans(plans))
      const needsConfirmation = type === 'unclean' && options.yes !== true
      const isShown = output.format === 'text' || (needsConfirmation && isInteractive())
      if (isShown && plans?.length !== 0) printText(process.stderr, `${formatElectionPlans(plans)}\n`)
      if (needsConfirmation) {
        await confirmDataLoss(options, signal)
        requireUnchangedPlans(plans, await planElections(cluster, selected))
      }
      const leaderless = type === 'unclean' ? await findLeaderlessPartitions(cluster, selected) : []
      const before = leaderless.length > 0 ? await fetchPreElectionOffsets(cluster, admin) : new Map()
      const outcomes = await admin.electLeaders(type, selected).catch(async (error: unknown) => {
        if (!(error instanceof PartialFailureError)) throw error
        const others = leaderless.filter(
          (topicPartition) => !error.failures.has(partitionName(topicPartition)),
        )
        if (others.length > 0)
          output.warn(formatGroupsPastEnd(await checkGroupsAfterElection(cluster, admin, others, before)))
        throw error
      })
      const elected = outcomes.filter((each) => each.elected)
      const check =
        type === 'unclean' ? await checkGroupsAfterElection(cluster, admin, elected, before) : null
      const partitions = await fetchNewLeaders(admin, outcomes)
      const advice = check === null || elected.length === 0 ? [] : formatGroupsPastEnd(check)
      output.printResult({ election: type, partitions, ...(check && { plans, ...check }) }, () =>
        [formatOutcomes(type, partitions), ...advice].join('\n'),
      )
    })
  },
})

function electionType({ preferred, unclean, yes, dryRun }: Options): 'preferred' | 'unclean' {
  if (preferred === true && unclean === true) throw usageError('--preferred and --unclean exclude each other')
  if (preferred !== true && unclean !== true)
    throw usageError('which election?', 'Give --preferred or --unclean.')
  if (preferred === true && yes === true)
    throw usageError('--yes is for --unclean: a preferred election loses nothing')
  if (preferred === true && dryRun === true) throw usageError('--dry-run is for --unclean')
  return preferred === true ? 'preferred' : 'unclean'
}

async function confirmDataLoss(options: Options, signal: AbortSignal): Promise<void> {
  if (!isInteractive()) {
    throw new CliError(
      'CONFIRMATION_REQUIRED',
      'an unclean election loses records',
      `${DATA_LOSS_WARNING} --yes accepts that.`,
      2,
    )
  }
  const of =
    options.topic === undefined
      ? 'all partitions without a leader'
      : `leaderless partitions of ${options.topic}`
  await confirm(
    [DATA_LOSS_WARNING, `Elect leaders of ${of}, and lose what they lack?`],
    usageError('nothing was elected'),
    signal,
  )
}

/** Throws if the plans differ from those that the user confirmed. Brokers may stop or start during the prompt. */
function requireUnchangedPlans(
  shown: readonly ElectionPlan[] | null,
  current: readonly ElectionPlan[] | null,
): void {
  const outcome = (plan: ElectionPlan): string => `${partitionName(plan)} ${plan.leader} ${plan.lostOffsets}`
  const accepted = new Set(shown?.map(outcome))
  if (current?.some((plan) => !accepted.has(outcome(plan))) === true)
    throw usageError('nothing was elected, because the replicas have changed', 'Run the command again.')
}

/** Uses a raw Metadata request, so that topic errors don't fail the lookup. @param selected null for all partitions */
async function findLeaderlessPartitions(
  cluster: Cluster,
  selected: readonly TopicPartition[] | null,
): Promise<TopicPartition[]> {
  const names = new Set(selected?.map(partitionName))
  const { topics } = await cluster.retrying('find the leaderless partitions', cluster.scope({}), (signal) =>
    cluster.requestAny('Metadata', { topics: null }, { signal }),
  )
  return topics
    .flatMap(({ name, partitions }) =>
      partitions.flatMap(({ partitionIndex: partition, leaderId }) =>
        leaderId < 0 ? { topic: name!, partition } : [],
      ),
    )
    .filter((topicPartition) => selected === null || names.has(partitionName(topicPartition)))
}

async function fetchNewLeaders(
  admin: Admin,
  outcomes: readonly ElectionOutcome[],
): Promise<ElectedPartition[]> {
  const names = [...new Set(outcomes.map(({ topic }) => topic))]
  const topics = new Map((await admin.describeTopics(names)).map((topic) => [topic.name, topic]))
  return outcomes.map((outcome) => ({
    ...outcome,
    leader: topics.get(outcome.topic)?.partitions[outcome.partition]?.leader ?? -1,
  }))
}

function formatOutcomes(type: string, partitions: readonly ElectedPartition[]): string {
  const elected = partitions.filter((each) => each.elected)
  const unchangedCount = partitions.length - elected.length
  const lines = elected.map(({ topic, partition, leader }) => `${topic}-${partition} is led by ${leader} now`)
  if (unchangedCount > 0) lines.push(`${plural(unchangedCount, 'partition')} needed no ${type} election`)
  if (lines.length === 0) lines.push(`no partition needs ${type === 'unclean' ? 'an' : 'a'} ${type} election`)
  return lines.join('\n')
}
