/** `kafka-console-producer`: each line of standard input is `[HEADERS\t][KEY\t]VALUE`. */
import { withoutUtf8Mark } from '@millrace/credentials'
import { type ProducerCommandOptions, withProducer } from '../connection/producer-session.ts'
import { CliError } from '../program/cli-error.ts'
import { interruptSignal } from '../program/interrupt.ts'
import { readLineBatches } from '../records/line-reader.ts'
import { type LineRecord, RECORD_BYTES_MAX } from '../records/record-line.ts'
import { AUTO, transcodeToUtf8 } from '../records/text-stream.ts'
import { awaitBrokers, parseConnection, type KafkaTool } from './kafka-tool.ts'
import { parseChoice, warnOfUnknownProperties, type ToolArguments } from './tool-arguments.ts'
import { printText } from '../terminal/print-text.ts'

const DEFAULTS = {
  'parse.key': 'false',
  'key.separator': '\t',
  'parse.headers': 'false',
  'headers.delimiter': '\t',
  'headers.separator': ',',
  'headers.key.separator': ':',
  'ignore.error': 'false',
}

type LineFormat = typeof DEFAULTS & { readonly 'null.marker'?: string }

export const consoleProducer: KafkaTool = {
  options: `broker-list= topic= property= reader-property= producer-property= command-property= producer.config=
    request-required-acks= compression-codec? timeout= sync`,

  async run(args, output) {
    const topic = args.requireValue('topic')
    const given = args.keyValues('property', 'reader-property')
    warnOfUnknownProperties(given, [...Object.keys(DEFAULTS), 'null.marker'], output)
    const options = parseProducerOptions(args)
    await awaitBrokers(options, output)
    const signal = interruptSignal()
    const input = readStdinRecords({ ...DEFAULTS, ...Object.fromEntries(given) })
    await withProducer(options, RECORD_BYTES_MAX, async (producer) => {
      await producer.sendMany(topic, input, { signal })
    }).finally(() => process.stdin.destroy())
  },
}

function parseProducerOptions(args: ToolArguments): ProducerCommandOptions {
  const connection = parseConnection(args, 'producer.config')
  const acks = args.value('request-required-acks') ?? connection.properties.value('acks') ?? 'all'
  const codec = args.value('compression-codec') ?? connection.properties.value('compression.type') ?? 'none'
  return {
    ...connection,
    acks: acks === '-1' ? 'all' : parseChoice(acks, 'acks', ['all', '1', '0']),
    compression: parseChoice(codec || 'gzip', 'the codec', ['none', 'gzip', 'snappy', 'lz4', 'zstd']),
    lingerMs: args.has('sync') ? 0 : (args.integer('timeout') ?? 5),
  }
}

async function* readStdinRecords(format: LineFormat): AsyncGenerator<LineRecord> {
  const prompt = (): boolean => process.stdin.isTTY && printText(process.stdout, '>')
  let lineNumber = 0
  prompt()
  for await (const group of readLineBatches(
    transcodeToUtf8(process.stdin, AUTO, () => {}),
    RECORD_BYTES_MAX,
  )) {
    for (const line of group)
      yield parseLine(lineNumber === 0 ? withoutUtf8Mark(line) : line, ++lineNumber, format)
    prompt()
  }
}

function parseLine(line: Buffer, lineNumber: number, format: LineFormat): LineRecord {
  const isOn = (key: keyof typeof DEFAULTS): boolean => format[key].trim().toLowerCase() === 'true'
  const marker = format['null.marker']
  const orNull = (bytes: Buffer | null): Buffer | null =>
    marker !== undefined && bytes?.toString() === marker ? null : bytes
  const split = (bytes: Buffer, separator: keyof typeof DEFAULTS): [Buffer | null, Buffer] => {
    const at = bytes.indexOf(format[separator])
    if (at >= 0) return [bytes.subarray(0, at), bytes.subarray(at + Buffer.byteLength(format[separator]))]
    if (isOn('ignore.error')) return [null, bytes]
    throw new CliError('BAD_LINE', `No ${separator.replaceAll('.', ' ')} found on line number ${lineNumber}`)
  }
  const [head, rest] = isOn('parse.headers') ? split(line, 'headers.delimiter') : [null, line]
  const [key, value] = isOn('parse.key') ? split(rest, 'key.separator') : [null, rest]
  const headers = splitBytes(orNull(head), format['headers.separator']).map((pair) => {
    const [name, content] = split(pair, 'headers.key.separator')
    return name === null ? ([pair.toString(), null] as const) : ([name.toString(), orNull(content)] as const)
  })
  return { key: orNull(key), value: orNull(value), headers }
}

/** Splits as Latin-1, which keeps bytes that are not UTF-8. */
function splitBytes(bytes: Buffer | null, separator: string): Buffer[] {
  const parts = bytes?.toString('latin1').split(Buffer.from(separator).toString('latin1')) ?? []
  return parts.map((part) => Buffer.from(part, 'latin1'))
}
