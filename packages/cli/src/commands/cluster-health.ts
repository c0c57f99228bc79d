import { escapeControls, plural } from '@millrace/base'
import { type Admin, MillraceError } from '@millrace/client'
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
        "\nExits with 0 if the cluster has no problem. Exits with 1 if it has one, if it is unreachable, or if a check fails. Topics that one lost disk can lose are listed, but don't change the exit code.",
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
    const [verdict, exposed] = await withAdmin(options, async (admin) =>
      checkReplication(admin, await checkHealth(connection, { observeMsMax, onWait })),
    )
    const report = withWarnings(verdict, exposed)
    const results = options.json === true ? new Output('json') : output
    results.printResult(report, () => formatReport(report))
    // A topic's replication may be a choice, and waiting never changes it. So it must not block a script that waits for health.
    const { level } = verdict
    if (level === 'good' || (level === 'warning' && options.ignoreWarnings === true)) return
    throw new CliError(
      'UNHEALTHY',
      level === 'unknown'
        ? 'the health of the cluster is unknown'
        : `the cluster has ${plural(report.problems.length, 'problem')}`,
    )
  },
})

/** Skipped during an outage, when no reassignment could finish. @returns the verdict, and the problems of replication settings */
async function checkReplication(
  admin: Admin,
  verdict: HealthReport,
): Promise<[HealthReport, HealthProblem[]]> {
  if (verdict.level === 'bad') return [verdict, []]
  const { findExposedTopics } = await import('../cluster/exposed-topics.ts')
  try {
    return [verdict, await findExposedTopics(admin)]
  } catch (error) {
    // The rest of the verdict is still of use.
    if (!(error instanceof MillraceError)) throw error
    const failure = `The check of replication settings has failed: ${escapeControls(error.message)}`
    const isUnknown = verdict.level === 'good' && !error.code.endsWith('AUTHORIZATION_FAILED')
    const unknown = { level: 'unknown', summary: 'No problem was found, but a check has failed.' } as const
    return [{ ...verdict, ...(isUnknown && unknown), notChecked: [...verdict.notChecked, failure] }, []]
  }
}

function withWarnings(verdict: HealthReport, warnings: readonly HealthProblem[]): HealthReport {
  const [first] = warnings
  if (first === undefined) return verdict
  const headline = verdict.level === 'good' && ({ level: 'warning', summary: `${first.summary}.` } as const)
  return { ...verdict, ...headline, problems: [...verdict.problems, ...warnings] }
}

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
