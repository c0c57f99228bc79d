import { type Command, Option } from 'commander'
import { plural } from '@millrace/base'
import type { RunStatus } from '@millrace/consumer-client'
import { parseDurationOption } from '../options/duration.ts'
import { integerParser } from '../options/options.ts'
import { addRegistryOptions } from '../options/registry-options.ts'
import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { parseStartPosition } from '../records/start-position.ts'
import type { WebhookCommandOptions } from '../webhook/webhook-run.ts'

export default defineCommand<WebhookCommandOptions>({
  examples: [
    'millrace webhook orders --group billing --url https://shop.example/api/orders --secret-file webhook.key',
    'millrace webhook orders refunds --group crm --url https://crm.example/hook --secret-env WEBHOOK_SECRET --from latest',
  ],

  interruptible: true,

  configure,

  async run(invocation) {
    const { args, options, output } = invocation
    if (args.some((topic) => topic.startsWith('whsec_')))
      throw usageError('a secret is never an argument', 'Give --secret-file or --secret-env.')
    const { runWebhook } = await import('../webhook/webhook-run.ts')
    const { handled, failed, deadLettered }: RunStatus = await runWebhook(invocation)
    output.printResult(
      { group: options.group, delivered: handled, failedAttempts: failed, deadLetters: deadLettered },
      () =>
        `Delivered ${plural(handled, 'message')}, with ${plural(failed, 'failed attempt')} and ${plural(deadLettered, 'dead letter')}.`,
    )
  },
})

function configure(command: Command): void {
  command
    .argument('<topics...>', 'topics to deliver')
    .requiredOption('--group <name>', 'the consumer group that stores the progress; give each URL its own')
    .addOption(new Option('--url <url>', 'where to POST each message').conflicts('urlEnv'))
    .option('--url-env <variable>', 'take the URL from this environment variable, if it has a token')
    .addOption(
      new Option('--secret-file <file>', 'the signing secret; during a rotation, one on each line').conflicts(
        'secretEnv',
      ),
    )
    .option('--secret-env <variable>', 'take the secrets from this environment variable')
    .option('--header-file <file>', 'more request headers, as lines such as "Authorization: Bearer TOKEN"')
    .addOption(
      new Option('--body <content>', 'event: JSON with the topic, key and value. value: only the value')
        .choices(['event', 'value'])
        .default('event'),
    )
    .option('--decode', 'convert keys and values that have a registry schema to JSON')
    .option(
      '--from <position>',
      'where a new group starts: earliest, latest, a time, or how long ago (-15m) (default: earliest)',
      parseStartPosition,
    )
    .option('--concurrency <count>', 'requests at once (default: 16)', integerParser(1, 100_000))
    .addOption(
      new Option('--order <scope>', 'which messages are delivered one after another (default: key)').choices([
        'key',
        'partition',
        'none',
      ]),
    )
    .option(
      '--rate-limit <count>',
      'requests per second of this process (default: no limit)',
      integerParser(1),
    )
    .option(
      '--request-timeout <duration>',
      'how long to wait for a response (default: 30s)',
      parseDurationOption,
    )
    .option(
      '--attempts <count>',
      'how often to try a message, besides outages (default: 10)',
      integerParser(1),
    )
    .option(
      '--retry-delays <durations>',
      'then retry through retry topics, such as 5s,5m,2h, while later messages of the key pass',
      (text: string) => text.split(',').map(parseDurationOption),
    )
    .addOption(
      new Option('--on-failure <action>', 'what follows the last attempt (default: dead-letter)').choices([
        'dead-letter',
        'stop',
      ]),
    )
  addRegistryOptions(command)
}
