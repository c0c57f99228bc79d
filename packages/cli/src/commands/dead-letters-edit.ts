import { Option } from 'commander'
import { addTopicOption, type LetterTopicOptions, parsePlace } from '../dead-letters/letter-options.ts'
import { readValueFile } from '../dead-letters/value-file.ts'
import { addConnectionOptions, collect, keyValue } from '../options/options.ts'
import { CliError, usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { printedRecord, visibleText } from '../records/record-format.ts'
import { AUTO, encodingName } from '../records/text-stream.ts'
import { plainText } from '../terminal/plain-text.ts'

interface Options extends LetterTopicOptions {
  readonly key?: string
  readonly value?: string
  readonly valueFile?: string
  readonly encoding?: string
  readonly header?: ReadonlyMap<string, string>
  readonly removeHeader?: readonly string[]
  readonly execute?: true
}

export default defineCommand<Options>({
  examples: [
    'millrace dead-letters edit billing 0:17 --value-file order.json',
    'millrace dead-letters edit billing 0:17 --key 42 --header version=2 --execute',
  ],

  configure(command) {
    command
      .argument('<group>', 'name of the group; no other group sees the edit')
      .argument(
        '<partition:offset>',
        'the letter, as `dead-letters list` names it',
        (text) => (parsePlace(text), text),
      )
      .option('--key <text>', 'the new key')
      .addOption(new Option('--value <text>', 'the new value').conflicts('valueFile'))
      .option(
        '--value-file <path>',
        'the new value, without the byte order mark and last line break that editors add',
      )
      .option(
        '--encoding <name>',
        'encoding of the file, or binary for raw bytes (default: UTF-8; UTF-16 is detected)',
        encodingName,
      )
      .option('--header <key=value>', 'add or replace a header; repeatable', keyValue)
      .option('--remove-header <key>', 'leave out a header; repeatable', collect)
      .option('--execute', 'send the message; without this option, only show it')
    addTopicOption(command)
    addConnectionOptions(command)
  },

  async run({ args: [group = '', place = ''], options, output }) {
    const { key, value, valueFile, header, removeHeader, encoding = AUTO } = options
    if ((key ?? value ?? valueFile ?? header ?? removeHeader) === undefined)
      throw usageError('nothing to change', 'Give --key, --value, --value-file, --header or --remove-header.')
    const { withDeadLetters } = await import('../dead-letters/letter-session.ts')
    await withDeadLetters(group, options, output, async (letters) => {
      const at = parsePlace(place)
      const letter = await letters.get(at)
      const closed = new CliError(
        'NO_DEAD_LETTER',
        `letter ${place} does not wait: it was redriven or discarded`,
      )
      if (letter.isRedriven || letter.isDiscarded) throw closed
      const missing = removeHeader?.find((name) => !letter.originalHeaders.some((each) => each.key === name))
      if (missing !== undefined) throw usageError(`letter ${place} has no header ${missing}`)
      const typed = value === undefined ? letter.value : Buffer.from(value)
      const edited = {
        key: key === undefined ? letter.key : Buffer.from(key),
        value: valueFile === undefined ? typed : await readValueFile(valueFile, encoding, letter.value),
        headers: [
          ...letter.originalHeaders.filter(
            (each) => header?.has(each.key) !== true && removeHeader?.includes(each.key) !== true,
          ),
          ...[...(header ?? [])].map(([name, text]) => ({ key: name, value: Buffer.from(text) })),
        ],
      }
      const executed = options.execute === true
      if (executed && (await letters.redrive({ at, edit: () => edited })).sent === 0) throw closed
      const record = printedRecord({ ...edited, offset: letter.offset, timestamp: letter.timestamp })
      output.result({ group, partition: at.partition, ...record, executed }, () =>
        [
          `key     ${visibleText(record.key)}`,
          ...record.headers.map((each) => `header  ${plainText(each.key)}=${visibleText(each.value)}`),
          `value   ${visibleText(record.value)}`,
        ].join('\n'),
      )
      output.note(executed ? `sent this message to group ${group}` : 'nothing was sent: add --execute')
    })
  },
})
