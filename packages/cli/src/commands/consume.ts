import { type Command, Option } from 'commander'
import { plural } from '@millrace/base'
import type { Consumer, GroupReader, IsolationLevel } from '@millrace/consumer-client'
import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { integerParser, parsePartitionList, parseSeparator } from '../options/options.ts'
import { addDecodingOptions, addRegistryOptions } from '../options/registry-options.ts'
import type { RecordSchemaOptions } from '../options/registry-options.ts'
import type { RawMessage } from '../records/raw-message.ts'
import {
  createCsvPrinter,
  MESSAGE_FORMATS,
  MessagePrinter,
  VALUE_FORMATS,
} from '../records/message-printer.ts'
import type { MessageFormat, Printer, ValueFormat } from '../records/message-printer.ts'
import { RecordDecoding } from '../records/record-decoding.ts'
import { parseStartPosition, type StartPosition } from '../records/start-position.ts'

interface Options extends RecordSchemaOptions {
  readonly from?: StartPosition
  readonly last?: number
  readonly follow?: true
  readonly group?: string
  readonly groupProtocol?: 'classic' | 'consumer'
  readonly partitions?: readonly number[]
  readonly max?: number
  readonly exitAtEnd?: true
  readonly isolationLevel: IsolationLevel
  readonly rack?: string
  readonly output: string
  readonly format?: MessageFormat | 'csv'
  readonly keySeparator: string
  readonly valueFormat?: ValueFormat
}

type MessageWriter = (messages: readonly RawMessage[]) => Promise<void>

/** Output is written after this many messages, or at the end of a batch. */
const CHUNK_MESSAGES = 4096

export default defineCommand<Options>({
  examples: [
    'millrace consume flights --from earliest --exit-at-end',
    'millrace consume flights --last 10',
    'millrace consume flights --from -15m --format key-value',
    'millrace consume flights --max 10 --output json --value-format json | jq .value.price',
    'millrace consume flights --exit-at-end --output csv > flights.csv',
  ],

  interruptible: true,

  printsCsv: true,

  configure,

  async run({ args: [topic = ''], options, output, signal }) {
    const format =
      output.format === 'json' ? 'json' : options.output === 'csv' ? 'csv' : (options.format ?? 'value')
    checkPositionOptions(options)
    if (options.valueFormat === 'json' && format !== 'json') {
      throw usageError('--value-format json is for JSON output', 'Add --output json.')
    }
    // A member of a group commits what it has handed to the printer, so nothing may wait there.
    const canWait = options.group === undefined && stopsAtEnd(options)
    const printer: Printer =
      format === 'csv'
        ? await createCsvPrinter(output, canWait)
        : new MessagePrinter({
            format,
            keySeparator: options.keySeparator,
            valueFormat: options.valueFormat ?? 'string',
            isTerminal: process.stdout.isTTY,
          })
    const { withConsumer } = await import('../connection/consumer-session.ts')
    const isForProgram = options.format !== undefined && !process.stdout.isTTY && options.decode !== true
    const wantsBytes = isForProgram && (format === 'value' || format === 'key-value')
    using decoding = new RecordDecoding(wantsBytes ? { ...options, raw: true } : options, output)
    let printed = 0
    const write: MessageWriter = async (messages) => {
      const decode = await decoding.prepareDecoder(topic, messages, { hasKeys: format !== 'value' })
      for (const message of messages) printer.add(message, decode(message))
      await output.write(printer.takeOutput())
      printed += messages.length
    }
    try {
      await withConsumer(options, (consumer) => printRecords(consumer, topic, options, write, signal), {
        group: options.group,
        groupProtocol: options.groupProtocol,
        isolationLevel: options.isolationLevel,
        rack: options.rack,
      })
      if (printed === 0 && format === 'csv') await output.write(printer.takeOutput(true))
    } finally {
      if (printed > 0 && format === 'csv') await output.write(printer.takeOutput(true))
      output.info(plural(printed, 'record'))
    }
  },
})

function checkPositionOptions(options: Options): void {
  if (options.last !== undefined && options.group !== undefined)
    throw usageError(
      'a member of a group continues from its committed offsets, so it cannot start with --last',
      'Leave out --group. To move a group back, use `millrace group reset-offsets GROUP --shift-by -COUNT`.',
    )
  if (options.group !== undefined && (options.partitions !== undefined || options.exitAtEnd === true))
    throw usageError(
      'a member of a group cannot choose its partitions or stop at their end',
      'Leave out --partitions and --exit-at-end, or --group. --max stops after a number of records.',
    )
  if (options.groupProtocol !== undefined && options.group === undefined)
    throw usageError('--group-protocol is for members of a group', 'Add --group NAME.')
}

function configure(command: Command): void {
  command
    .argument('<topic>', 'topic to read')
    .option(
      '--from <position>',
      'earliest, latest, an offset, a time (2026-11-23T08:00, in UTC, or as printed), or how long ago (-15m) (default: earliest)',
      parseStartPosition,
    )
    .addOption(
      new Option(
        '--last <count>',
        'print the newest records of all partitions together, oldest first, and stop',
      )
        .argParser(integerParser(1))
        .conflicts('from'),
    )
    .addOption(
      new Option(
        '--follow',
        'wait for new records after those of --last; without --last, that is the default',
      ).conflicts('exitAtEnd'),
    )
    .option(
      '--group <name>',
      'share the partitions with the other members of this group, and continue from its committed offsets; --from applies to partitions without one',
    )
    .addOption(
      new Option(
        '--group-protocol <protocol>',
        'consumer: the broker assigns the partitions, as in Kafka 4 (default: classic)',
      ).choices(['classic', 'consumer']),
    )
    .option('--partitions <list>', 'only these, such as 0,2,5-7 (default: all)', parsePartitionList)
    .option('--max <count>', 'stop after this many records', integerParser(1))
    .option('--exit-at-end', 'stop after the records that existed at the start')
    .option('--rack <name>', 'read from replicas on brokers with this broker.rack, where there are any')
    .addOption(
      new Option(
        '--isolation-level <level>',
        'read_uncommitted: also print records of transactions that are still open, or were aborted',
      )
        .choices(['read_committed', 'read_uncommitted'])
        .default('read_committed'),
    )
    .addOption(
      new Option(
        '--format <format>',
        'how to print each record; --output json or csv implies that format (default: value)',
      ).choices([...MESSAGE_FORMATS, 'csv']),
    )
    .addOption(
      new Option(
        '--value-format <format>',
        'json: in JSON output, embed values that are JSON instead of quoting them; `produce --json` reads them back',
      ).choices([...VALUE_FORMATS]),
    )
    .option('--key-separator <text>', 'between key and value with --format key-value', parseSeparator, '\t')
  addDecodingOptions(
    command,
    'also decode into a pipe with --format value or key-value, or with the schema.registry.url in the file of --config',
  )
  addRegistryOptions(command)
}

function stopsAtEnd({ exitAtEnd, last, follow }: Options): boolean {
  return exitAtEnd === true || (last !== undefined && follow !== true)
}

async function* readBatches(
  consumer: Consumer,
  topic: string,
  options: Options,
  signal: AbortSignal,
): AsyncGenerator<Iterable<RawMessage>> {
  const { last, partitions } = options
  let from: StartPosition | ReadonlyMap<number, number> = options.from ?? 'earliest'
  if (last !== undefined) {
    const [{ withAdmin }, { fetchReadableRanges, readLastRecords }] = await Promise.all([
      import('../connection/client-session.ts'),
      import('../records/last-records.ts'),
    ])
    const ranges = await withAdmin(options, (admin) => fetchReadableRanges(admin, topic, options))
    yield* readLastRecords({ consumer, topic, signal }, ranges, last)
    if (stopsAtEnd(options)) return
    from = new Map(ranges.map(({ partition, endOffset }) => [partition, endOffset]))
  }
  const reader = consumer.read(topic, {
    from,
    signal,
    // Fail on a missing topic, so that a misspelt name does not look like an empty topic.
    missingTopic: 'error',
    ...(stopsAtEnd(options) ? { until: 'end' } : {}),
    ...(partitions === undefined ? {} : { partitions }),
  })
  yield* reader.batches()
}

async function printRecords(
  consumer: Consumer,
  topic: string,
  options: Options,
  write: MessageWriter,
  signal: AbortSignal,
): Promise<void> {
  const { from = 'earliest', group, max = Infinity } = options
  if (group !== undefined)
    return await printAsGroupMember(consumer.subscribe(topic, { from, signal }), max, write)
  let total = 0
  for await (const batch of readBatches(consumer, topic, options, signal)) {
    const chunk: RawMessage[] = []
    for (const message of batch) {
      chunk.push(message)
      total += 1
      if (total === max) break
      if (chunk.length === CHUNK_MESSAGES) await write(chunk.splice(0))
    }
    await write(chunk)
    if (total === max) return
  }
}

/** Commits only the offsets of records that were printed. */
async function printAsGroupMember(
  reader: GroupReader<Buffer | null, Buffer | null>,
  max: number,
  write: MessageWriter,
): Promise<void> {
  let total = 0
  for await (const batch of reader.batches()) {
    const chunk: RawMessage[] = []
    for (const message of batch) {
      chunk.push(message)
      total += 1
      if (total < max) continue
      await write(chunk)
      return await reader.commit(message)
    }
    await write(chunk)
  }
}
