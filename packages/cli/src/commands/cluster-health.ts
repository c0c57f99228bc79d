import { plural } from '@millrace/base'
import type { HealthProblem, HealthReport } from '@millrace/dashboard/health'
import { Option } from 'commander'
import { parseDurationOption } from '../options/duration.ts'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { CliError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { Output } from '../terminal/output.ts'
import { colorize } from '../terminal/print-text.ts'

interface Options extends ConnectionOptions {
  /** In ms. */
  readonly observe: number
  readonly ignoreWarnings?: true
  readonly json?: true
}

/** A stall is reported after 30 seconds, by the next poll of the groups. */
const OBSERVE_SECONDS = 45
const LEVEL_COLORS = { good: 'green', warning: 'yellow', bad: 'red', unknown: 'yellow' } as const

export default defineCommand<Options>({
  examples: [
    'millrace cluster health',
    'millrace cluster health --observe 0s --json',
    'millrace cluster health --ignore-warnings && ./deploy',
  ],

  configure(command) {
    command
      .addOption(
        new Option('--observe <time>', 'watch groups with lag at most this long; a stall takes 30s to show')
          .argParser(parseDurationOption)
          .default(OBSERVE_SECONDS * 1000, `${OBSERVE_SECONDS}s`),
      )
      .option('--ignore-warnings', 'exit with 0 if all problems are only warnings')
      .option('--json', 'print the result as JSON; --output json does that for errors too')
      .addHelpText(
        'after',
        '\nExits with 0 if the cluster has no problem. Exits with 1 if it has one, if it is unreachable, or if a check fails.',
      )
    addConnectionOptions(command)
  },

  async run({ options, output }) {
    const { withAdmin } = await import('../connection/client-session.ts')
    const { checkHealth } = await import('@millrace/dashboard/health')
    const { bootstrap, tls, sasl, wire, observe: observeMsMax } = options
    const connection = { bootstrap, tls, sasl, wire }
    const onWait = (reason: string): void =>
      output.info(`watching for up to ${observeMsMax / 1000} s, ${reason}`)
    // The admin client connects first, so that a wrong address or password gives the same error as in every other command.
    const report = await withAdmin(options, () => checkHealth(connection, { observeMsMax, onWait }))
    const results = options.json === true ? new Output('json') : output
    results.printResult(report, () => formatReport(report))
    const { level, problems } = report
    if (level === 'good' || (level === 'warning' && options.ignoreWarnings === true)) return
    throw new CliError(
      'UNHEALTHY',
      level === 'unknown'
        ? 'the health of the cluster is unknown'
        : `the cluster has ${plural(problems.length, 'problem')}`,
    )
  },
})

function formatReport({ level, summary, problems, notChecked }: HealthReport): string {
  const parts = problems.length === 0 ? [colorize(LEVEL_COLORS[level], summary)] : problems.map(formatProblem)
  if (notChecked.length > 0)
    parts.push(['This verdict is partial:', ...notChecked.map((line) => `  ${line}`)].join('\n'))
  return parts.join('\n\n')
}

function formatProblem({ level, summary, help, command }: HealthProblem): string {
  const title = `${colorize(LEVEL_COLORS[level], `${level}:`)} ${summary}.`
  return [title, `  ${help}`, ...(command === null ? [] : [`    ${command}`])].join('\n')
}
