import { setTimeout as delay } from 'node:timers/promises'
import type { Admin } from '@millrace/client'
import { Option } from 'commander'
import { readStopFacts } from '../cluster/stop-facts.ts'
import { type StopRisk, stopRisks } from '../cluster/stop-risks.ts'
import { requireAllTopicsVisible } from '../cluster/topic-visibility.ts'
import { duration } from '../options/duration.ts'
import { addConnectionOptions, type ConnectionOptions, integer } from '../options/options.ts'
import { CliError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { mayPass } from '../rebalance/patience.ts'
import type { Output } from '../terminal/output.ts'

interface Options extends ConnectionOptions {
  readonly wait?: true
  /** Milliseconds. */
  readonly waitTimeout?: number
  readonly ignoreUnavoidable?: true
}

interface Wait {
  /** On the clock of `performance.now()`. */
  readonly endMs: number
  readonly output: Output
}

const PAUSE_MS = 500
/** A call gets this long even at the end of the wait. */
const CALL_MS_MIN = 5000

export default defineCommand<Options>({
  examples: [
    'millrace broker can-stop 2',
    'millrace broker can-stop 2 --wait && systemctl restart millrace',
    'millrace broker can-stop 2 --wait-timeout 90s --ignore-unavoidable',
  ],

  configure(command) {
    command
      .argument('<id>', 'number of the broker or controller', (text) => String(integer(0, 0x7fffffff)(text)))
      .option('--wait', 'wait until it can stop')
      .addOption(
        new Option('--wait-timeout <time>', 'wait at most this long, such as 90s or 10m')
          .argParser(duration)
          .implies({ wait: true }),
      )
      .option(
        '--ignore-unavoidable',
        "only warn of what waiting can't mend, such as a topic with one replica, or a single controller",
      )
      .addHelpText(
        'after',
        '\nExits with 0 if every partition keeps min.insync.replicas without this node, and the controllers keep their majority. Otherwise it exits with 1, and says why. It reserves nothing, so stop one node at a time.',
      )
    addConnectionOptions(command)
  },

  async run({ args: [text = ''], options, output }) {
    const id = Number(text)
    const { withAdmin } = await import('../connection/client-session.ts')
    const waitMs = options.wait === true ? (options.waitTimeout ?? Infinity) : 0
    const wait = { endMs: performance.now() + waitMs, output }
    const risks = await withAdmin(
      options,
      (admin) => settledRisks(admin, id, options, wait),
      (connect) => repeat(wait, connect, () => ''),
    )
    const obstacles = risks.filter(
      ({ isUnavoidable }) => !isUnavoidable || options.ignoreUnavoidable !== true,
    )
    if (obstacles.length > 0) {
      const hint = obstacles.some(({ isUnavoidable }) => isUnavoidable)
        ? 'Add replicas with `millrace partition reassign`, or add controllers. To accept the outage, add --ignore-unavoidable.'
        : `Start the nodes that are down, and let them catch up${options.wait === true ? '' : ': --wait waits for that'}.`
      throw new CliError('UNSAFE_TO_STOP', `node ${id} can't stop safely: ${textOf(obstacles)}`, hint)
    }
    const warnings = risks.map((risk) => risk.text)
    for (const warning of warnings) output.note(`warning: ${warning}`)
    output.result({ nodeId: id, canStop: true, warnings }, () => `node ${id} can stop`)
  },
})

/** @returns the risks, once waiting can't lessen them or the time is up */
function settledRisks(admin: Admin, id: number, options: Options, wait: Wait): Promise<StopRisk[]> {
  let seesAllTopics = false
  const readRisks = async (): Promise<StopRisk[]> => {
    const leftMs = options.wait === true ? Math.ceil(wait.endMs - performance.now()) : Infinity
    const call = { timeoutMs: Math.min(options.timeout, Math.max(CALL_MS_MIN, leftMs)) }
    if (!seesAllTopics) await requireAllTopicsVisible(admin, call)
    seesAllTopics = true
    return stopRisks(id, await readStopFacts(admin, id, call))
  }
  return repeat(wait, readRisks, (risks) => textOf(risks.filter(({ isUnavoidable }) => !isUnavoidable)))
}

/** @param obstacleOf gives the reason to go on waiting, or an empty text */
async function repeat<Result>(
  { endMs, output }: Wait,
  step: () => Promise<Result>,
  obstacleOf: (result: Result) => string,
): Promise<Result> {
  for (let told = ''; ; await delay(PAUSE_MS)) {
    let reason: string
    try {
      const result = await step()
      reason = obstacleOf(result)
      if (reason === '' || performance.now() >= endMs) return result
    } catch (error) {
      if (!mayPass(error) || performance.now() >= endMs) throw error
      reason = error.message
    }
    if (reason !== told) output.note(`waiting: ${reason}`)
    told = reason
  }
}

function textOf(risks: readonly StopRisk[]): string {
  return risks.map(({ text }) => text).join('; ')
}
