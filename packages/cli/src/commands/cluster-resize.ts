import { Argument } from 'commander'
import { addWaitOption, awaitBrokers, type WaitOptions } from '../cluster/broker-wait.ts'
import { describeAllTopics, partitionCounts } from '../cluster/hosted-partitions.ts'
import { requireAllTopicsVisible } from '../cluster/topic-visibility.ts'
import { withAdmin } from '../connection/client-session.ts'
import { addMoveOptions, brokerIds, type MoveOptions } from '../options/move-options.ts'
import { addConnectionOptions } from '../options/options.ts'
import { CliError, usageError } from '../program/cli-error.ts'
import { defineCommand, type Invocation } from '../program/command.ts'
import { brokerList } from '../terminal/units.ts'
import { rebalance } from './cluster-rebalance.ts'

interface Options extends WaitOptions, MoveOptions {
  readonly brokers: readonly number[]
}

const HELP = `
For tools that start and stop brokers, such as the Helm chart. Each step can be repeated.

\`prepare\` empties the brokers that are not listed, so that they can be stopped. \`forget\` waits until they have stopped, and unregisters them. \`finish\` waits for the listed brokers, spreads the replicas over them, and then does \`forget\`.`

export default defineCommand<Options>({
  examples: [
    'millrace cluster resize prepare --brokers 0,1,2',
    'millrace cluster resize finish --brokers 0,1,2',
  ],

  configure(command) {
    command
      .addArgument(new Argument('<step>', 'what to do').choices(['prepare', 'finish', 'forget']))
      .requiredOption('--brokers <ids>', 'the brokers that the cluster shall have', brokerIds)
      .addHelpText('after', HELP)
    addWaitOption(addMoveOptions(command))
    addConnectionOptions(command)
  },

  interruptible: true,

  async run(invocation) {
    const {
      args: [step],
      options,
      output,
      signal,
    } = invocation
    if (step === 'finish') {
      await awaitBrokers(invocation, (up) => {
        const down = options.brokers.filter((id) => !up.includes(id))
        return down.length === 0 ? null : `${brokerList(down)} must start`
      })
    }
    const { leaving, loaded } = await leavingBrokers(options)
    // A rebalance needs all listed brokers. Empty brokers can leave without it, as after a failed attempt to grow.
    if (step === 'finish' || (step === 'prepare' && loaded.length > 0))
      await withAdmin(options, (admin) => rebalance(admin, options, output, signal))
    if (step !== 'prepare' && leaving.length > 0) await forget(invocation)
    output.result({ step, leaving }, () => {
      if (leaving.length === 0) return 'no broker has to leave'
      return `${step === 'prepare' ? 'no replica is left on' : 'the cluster has forgotten'} ${brokerList(leaving)}`
    })
  },
})

/** @returns the registered brokers that are not listed, and the unlisted ones that have replicas */
function leavingBrokers(options: Options): Promise<{ leaving: number[]; loaded: number[] }> {
  const isLeaving = (id: number): boolean => !options.brokers.includes(id)
  return withAdmin(options, async (admin) => {
    await requireAllTopicsVisible(admin)
    // Only an active controller describes the quorum. Without one, the brokers' metadata could be out of date.
    const { voters } = await admin.describeQuorum()
    const leaving: number[] = (await admin.listBrokers()).map(({ nodeId }) => nodeId).filter(isLeaving)
    const voter = voters.find(({ id }) => leaving.includes(id))
    if (voter !== undefined)
      throw usageError(
        `broker ${voter.id} is also a controller`,
        'Keep it, or remove it with `millrace broker decommission`, which takes its vote away.',
      )
    const { byBroker } = partitionCounts(await describeAllTopics(admin))
    return { leaving, loaded: [...byBroker.keys()].filter(isLeaving) }
  })
}

async function forget(invocation: Invocation<Options>): Promise<void> {
  const { options } = invocation
  // A running broker would register again.
  await awaitBrokers(invocation, (up) => {
    const running = up.filter((id) => !options.brokers.includes(id))
    return running.length === 0 ? null : `${brokerList(running)} must stop`
  })
  const { leaving, loaded } = await leavingBrokers(options)
  if (loaded.length > 0)
    throw new CliError(
      'BROKERS_DOWN',
      `replicas are left on the stopped ${brokerList(loaded)}`,
      'The step `finish` copies them from the other brokers. If a partition has no other replica, start its broker again.',
    )
  await withAdmin(options, async (admin) => {
    for (const id of leaving) await admin.unregisterBroker(id)
  })
}
