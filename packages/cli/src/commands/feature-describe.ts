import { defineCommand } from '../program/command.ts'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { formatTable } from '../terminal/table.ts'

export default defineCommand<ConnectionOptions>({
  examples: ['millrace feature describe', 'millrace feature describe --output json'],

  configure: addConnectionOptions,

  async run({ options, output }) {
    const { withAdmin } = await import('../connection/client-session.ts')
    const features = await withAdmin(options, (admin) => admin.describeFeatures())
    output.printResult(features, () =>
      features.length === 0
        ? 'the broker reports no feature levels'
        : formatTable(
            [
              { title: 'FEATURE' },
              { title: 'LEVEL', align: 'right' },
              { title: 'SUPPORTED', align: 'right' },
            ],
            features.map(({ name, level, supportedLevelMax }) => [name, level, supportedLevelMax]),
          ),
    )
  },
})
