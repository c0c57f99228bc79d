import { CliError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { addConnectionOptions, type ConnectionOptions, integerParser } from '../options/options.ts'

interface Options extends ConnectionOptions {
  readonly level?: number
  readonly dryRun?: true
}

export default defineCommand<Options>({
  examples: [
    'millrace feature upgrade --dry-run',
    'millrace feature upgrade',
    'millrace feature upgrade --level 5',
  ],

  configure(command) {
    command
      .option(
        '--level <n>',
        'the new level (default: the highest that the broker supports)',
        integerParser(0, 0x7fff),
      )
      .option('--dry-run', 'check that every node supports the level, and change nothing')
      .addHelpText(
        'after',
        "\nThe level can't be lowered. Afterwards the cluster rejects versions of Millrace that are too old for it.",
      )
    addConnectionOptions(command)
  },

  async run({ options, output }) {
    const { withAdmin } = await import('../connection/client-session.ts')
    const name = 'millrace.version'
    const dryRun = options.dryRun === true
    const { previousLevel, level } = await withAdmin(options, async (admin) => {
      const feature = (await admin.describeFeatures()).find((each) => each.name === name)
      if (feature === undefined) {
        throw new CliError(
          'UNSUPPORTED_VERSION',
          `the broker does not know ${name}`,
          'For Apache Kafka, use `kafka-features`.',
        )
      }
      const wanted = options.level ?? feature.supportedLevelMax
      await admin.upgradeFeatures([{ name, level: wanted }], { validateOnly: dryRun })
      return { previousLevel: feature.level, level: wanted }
    })
    output.printResult({ name, previousLevel, level, dryRun }, () =>
      level === previousLevel
        ? `${name} is at ${level} already`
        : `${name} ${dryRun ? 'can rise' : 'has risen'} from ${previousLevel} to ${level}`,
    )
  },
})
