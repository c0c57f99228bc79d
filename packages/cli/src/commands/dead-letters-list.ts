import { formatCount, plural } from '@millrace/base'
import type { DeadLetter, DeadLetters } from '@millrace/consumer-client'
import type { DeadLetterGroup } from '../dead-letters/dead-letter-groups.ts'
import { addDeadLetterOptions, hasFilterOption, buildSelection } from '../dead-letters/dead-letter-options.ts'
import type { DeadLetterFilterOptions } from '../dead-letters/dead-letter-options.ts'
import { deadLetterToJson, deadLetterToRow, formatDeadLetterTable } from '../dead-letters/dead-letter-text.ts'
import { integerParser } from '../options/options.ts'
import { addDecodingOptions, addRegistryOptions } from '../options/registry-options.ts'
import type { RecordSchemaOptions } from '../options/registry-options.ts'
import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { type DecodedRecord, RecordDecoding } from '../records/record-decoding.ts'
import { formatTimestamp } from '../records/record-format.ts'
import type { Output } from '../terminal/output.ts'
import { formatTable } from '../terminal/table.ts'

interface Options extends DeadLetterFilterOptions, RecordSchemaOptions {
  readonly max?: number
  readonly includeDiscarded?: true
}

const ROWS_DEFAULT = 50
/** Limits table output, which is built in memory. JSON output is streamed and has no limit. */
const ROWS_MAX = 100_000

export default defineCommand<Options>({
  examples: [
    'millrace dead-letters list',
    'millrace dead-letters list billing --error timeout --since -1h',
    'millrace dead-letters list billing --output json > letters.jsonl',
  ],

  configure(command) {
    command
      .argument('[group]', 'name of the group; without it, list the groups that have dead letters')
      .option(
        '--max <count>',
        `stop after this many (default: ${ROWS_DEFAULT}; all in JSON, one on each line)`,
        integerParser(1),
      )
    addDeadLetterOptions(command, 'also list dead letters that were redriven').option(
      '--include-discarded',
      'also list dead letters that were discarded',
    )
    addRegistryOptions(addDecodingOptions(command))
  },

  async run({ args: [group], options, output, signal }) {
    const warnOfUnwritten = async (groups?: readonly string[]): Promise<void> => {
      const [{ withAdmin }, { warnOfUnwrittenDeadLetters }] = await Promise.all([
        import('../connection/client-session.ts'),
        import('../dead-letters/unwritten-dead-letters.ts'),
      ])
      await withAdmin(options, (admin) =>
        warnOfUnwrittenDeadLetters(admin, { options, output, signal }, groups),
      )
    }
    if (group === undefined) {
      await listGroups(options, output)
      return await warnOfUnwritten()
    }
    if (output.format === 'text' && (options.max ?? 0) > ROWS_MAX)
      throw usageError(
        `a table has at most ${formatCount(ROWS_MAX)} dead letters`,
        'Add --output json to get more.',
      )
    const selection = { ...buildSelection(options), includeDiscarded: options.includeDiscarded }
    const { withDeadLetters } = await import('../dead-letters/dead-letter-session.ts')
    using decoding = new RecordDecoding(options, output)
    await withDeadLetters(group, options, output, async (deadLetters) => {
      // Warn first, because the listing fails if the dead-letter topic is missing.
      await warnOfUnwritten([group])
      const listing = decodeEach(deadLetters.list(selection), decoding)
      await (output.format === 'json'
        ? printJsonLines(listing, options.max ?? Infinity, output)
        : printTable(deadLetters, listing, options, output))
    })
  },
})

type DecodedDeadLetters = AsyncIterable<[DeadLetter, DecodedRecord]>

async function* decodeEach(
  deadLetters: AsyncIterable<DeadLetter>,
  decoding: RecordDecoding,
): DecodedDeadLetters {
  for await (const deadLetter of deadLetters)
    yield [deadLetter, await decoding.decode(deadLetter.failure.origin.topic, deadLetter)]
}

async function printJsonLines(listing: DecodedDeadLetters, max: number, output: Output): Promise<void> {
  let count = 0
  let chunk = ''
  try {
    for await (const [deadLetter, decoded] of listing) {
      chunk += `${deadLetterToJson(deadLetter, decoded)}\n`
      if (++count >= max) break
      if (chunk.length < 65_536) continue
      await output.write(chunk)
      chunk = ''
    }
  } finally {
    await output.write(chunk)
  }
}

async function printTable(
  deadLetters: DeadLetters,
  listing: DecodedDeadLetters,
  options: Options,
  output: Output,
): Promise<void> {
  const { max = ROWS_DEFAULT } = options
  const rows: string[][] = []
  for await (const [deadLetter, decoded] of listing)
    if (rows.push(deadLetterToRow(deadLetter, decoded)) > max) break
  if (rows.length > 0) output.printResult(null, () => formatDeadLetterTable(rows.slice(0, max)))
  if (rows.length > max)
    output.info(`these are the first ${plural(max, 'dead letter')}: raise --max, or add a filter`)
  if (rows.length > 0) return
  const what = `dead letter of group ${deadLetters.group} in ${deadLetters.topic}`
  const more =
    options.includeRedriven === true ? '' : '; --include-redriven also lists those that were redriven'
  output.info(`${hasFilterOption(options) ? `no ${what} matches` : `there is no waiting ${what}`}${more}`)
}

async function listGroups(options: Options, output: Output): Promise<void> {
  const { at, max, includeRedriven, topic } = options
  if (hasFilterOption(options) || (at ?? max ?? includeRedriven ?? options.includeDiscarded) !== undefined)
    throw usageError('filters and --max need a group', 'Name one: `millrace dead-letters list GROUP`.')
  const [{ withAdmin }, { withConsumer }, { findDeadLetterGroups }] = await Promise.all([
    import('../connection/client-session.ts'),
    import('../connection/consumer-session.ts'),
    import('../dead-letters/dead-letter-groups.ts'),
  ])
  const topics =
    topic === undefined
      ? (await withAdmin(options, (admin) => admin.listTopics())).flatMap(({ name }) =>
          name.startsWith('dlq.') ? name : [],
        )
      : [topic]
  const groups = await withConsumer(options, async (consumer) => {
    const found: DeadLetterGroup[] = []
    for (const name of topics) found.push(...(await findDeadLetterGroups(consumer, name)))
    return found
  })
  const where = topic ?? 'a topic named dlq.*; --topic looks into another one'
  if (groups.length === 0) output.info(`no group has dead letters in ${where}`)
  if (groups.length === 0 && output.format === 'text') return
  output.printResult({ groups }, () =>
    formatTable(
      [
        { title: 'GROUP' },
        { title: 'TOPIC' },
        { title: 'WAITING', align: 'right' },
        { title: 'TOTAL', align: 'right' },
        { title: 'LAST FAILED' },
      ],
      groups.map((each) => [
        each.group,
        each.topic,
        each.waiting,
        each.total,
        formatTimestamp(each.lastFailedAt),
      ]),
    ),
  )
}
