import type { Command } from 'commander'
import { formatCount, plural } from '@millrace/base'
import { integerParser } from '../options/options.ts'
import { addDecodingOptions, addRegistryOptions } from '../options/registry-options.ts'
import type { RecordSchemaOptions } from '../options/registry-options.ts'
import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import type { RawMessage } from '../records/raw-message.ts'
import { createCsvPrinter, MessagePrinter, type Printer } from '../records/message-printer.ts'
import { RecordDecoding } from '../records/record-decoding.ts'
import { parseStartPosition, type StartPosition } from '../records/start-position.ts'
import type { OutputFormat } from '../terminal/output.ts'
import { ProgressBar } from '../terminal/progress-bar.ts'

interface Options extends RecordSchemaOptions {
  readonly from?: StartPosition
  readonly partition?: number
  readonly max: number
  readonly output: string
}

/** The upper limit for `--max`, because all matches are sorted in memory. */
const MATCHES_MAX = 10_000

export default defineCommand<Options>({
  examples: [
    'millrace find flights key:SFO',
    "millrace find flights '$.to.city = BOS' --from -1h --output json",
  ],

  interruptible: true,

  printsCsv: true,

  configure,

  async run({ args: [topic = '', filter = ''], options, output, signal }) {
    const [{ FilterError, findRecords, parseFilter }, { withAdmin }, { withConsumer }] = await Promise.all([
      import('@millrace/operations/search'),
      import('../connection/client-session.ts'),
      import('../connection/consumer-session.ts'),
    ])
    try {
      if (parseFilter(filter) === null)
        throw usageError('the filter is empty', '`millrace consume` prints all records.')
    } catch (error) {
      throw error instanceof FilterError ? usageError(error.message) : error
    }
    const printer =
      options.output === 'csv' ? await createCsvPrinter(output, true) : createPrinter(output.format)
    using decoding = new RecordDecoding(options, output)
    const schemas = await decoding.loadSchemas()
    using bar = new ProgressBar('searching', output.format === 'text')
    const print = async (message: RawMessage): Promise<void> => {
      printer.add(message, await decoding.decode(topic, message))
      bar.clear()
      await output.write(printer.takeOutput())
    }
    let [matches, searched] = [0, 0]
    let written = Promise.resolve()
    let hasReachedLimit: boolean
    try {
      hasReachedLimit = await withAdmin(options, (admin) =>
        withConsumer(options, (consumer) =>
          findRecords(
            { admin, consumer, schemas },
            {
              topic,
              filter,
              signal,
              partition: options.partition ?? null,
              from: toStartPoint(options.from),
              limit: options.max,
              onMatch(record) {
                matches += 1
                const message = { ...record, topic, headers: [...record.headers] }
                written = written.then(() => print(message))
                // Avoid an unhandled rejection. A write error is thrown by `await written` once the search has ended.
                void Promise.allSettled([written])
              },
              onProgress(fraction, records) {
                searched = records
                bar.update(fraction, () => `${formatCount(matches)} found`)
              },
            },
          ),
        ),
      )
    } finally {
      await written
      bar.clear()
      if (options.output === 'csv') await output.write(printer.takeOutput(true))
    }
    await decoding.throwIfRegistryFailed()
    output.info(
      `${formatCount(matches)} found in ${plural(searched, 'record')}${hasReachedLimit ? '; raise --max to search on' : ''}`,
    )
  },
})

function createPrinter(outputFormat: OutputFormat): Printer {
  const format = outputFormat === 'json' ? 'json' : 'full'
  return new MessagePrinter({
    format,
    keySeparator: '',
    valueFormat: 'string',
    isTerminal: process.stdout.isTTY,
  })
}

function configure(command: Command): void {
  command
    .argument('<topic>', 'topic to search')
    .argument('<filter>', 'text, key:SFO, header:trace=ab12 or $.price > 10, as in the dashboard')
    .option(
      '--from <position>',
      'search forwards from earliest, an offset, a time, or how long ago (-15m) (default: backwards from the end)',
      parseStartPosition,
    )
    .option('--partition <number>', 'only this partition', integerParser(0, 0x7fffffff))
    .option('--max <count>', 'stop after this many matches', integerParser(1, MATCHES_MAX), 100)
  addRegistryOptions(addDecodingOptions(command))
}

function toStartPoint(
  from: StartPosition = 'latest',
): { kind: 'newest' } | { kind: 'offset'; offset: number } | { kind: 'time'; time: number } {
  if (from === 'latest') return { kind: 'newest' }
  if (from === 'earliest') return { kind: 'offset', offset: 0 }
  return 'offset' in from ? { kind: 'offset', offset: from.offset } : { kind: 'time', time: from.timestamp }
}
