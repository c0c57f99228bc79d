import type { Command } from 'commander'
import { formatCount, plural } from '@millrace/base'
import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { integerParser, collectKeyValue, parseSeparator } from '../options/options.ts'
import { addEncodingOptions, addRegistryOptions, type EncodingOptions } from '../options/registry-options.ts'
import { addProducerOptions, type ProducerCommandOptions } from '../connection/producer-session.ts'
import { RegistryConnection } from '../connection/registry-connection.ts'
import { addCsvOptions, givenCsvFlags } from '../csv/csv-options.ts'
import { isSchemaRequested, openRecordSchemas, resolveEncoders } from '../records/record-encoding.ts'
import { type InputOptions, RecordInput } from '../records/record-input.ts'
import { RECORD_BYTES_MAX } from '../records/record-line.ts'
import { BINARY, parseEncoding } from '../records/text-stream.ts'
import { ProgressBar } from '../terminal/progress-bar.ts'
import { formatBytes } from '../terminal/units.ts'

interface Options extends ProducerCommandOptions, InputOptions, EncodingOptions {}

/** Below this number of records no rate is shown, because it would mostly measure the time to connect. */
const RATE_RECORDS_MIN = 1000

export default defineCommand<Options>({
  examples: [
    "printf 'ada:42\\nbob:17\\n' | millrace produce scores --key-separator :",
    'millrace produce flights --file flights.ndjson --json --compression zstd',
    'millrace produce orders --file orders.csv --csv --key-column id',
  ],

  interruptible: true,

  configure,

  async run({ args: [topic = ''], options, output, signal }) {
    if (/[/\\]/.test(topic)) {
      throw usageError(`${topic} is not a topic name`, 'Name the topic first, and a file with --file.')
    }
    checkFormatOptions(options)
    if (options.file === undefined && process.stdin.isTTY) {
      output.info('type one record per line; Ctrl-D ends')
    }
    if (/\.[ct]sv$/i.test(options.file ?? '') && (options.csv ?? options.lines) === undefined)
      output.info('each line becomes a record, the header too; --csv stores each row as an object')
    const { sendUntilInterrupted, withProducer } = await import('../connection/producer-session.ts')
    let bar = new ProgressBar('checking', output.format === 'text')
    const printing = (method: 'info' | 'warn') => (remark: string) => {
      bar.clear()
      output[method](remark)
    }
    const input = new RecordInput(options, printing('info'), printing('warn'))
    input.onProgress = (fraction) => bar.update(fraction, () => options.file ?? '')
    using registry = new RegistryConnection(options)
    let schemas: ReturnType<typeof openRecordSchemas> | undefined
    let startedMs = 0
    const result = await withProducer(options, RECORD_BYTES_MAX, async (producer) => {
      input.setSchemas({
        topic,
        encoders: await resolveEncoders(topic, options, { output, signal }),
        isSchemaRequested: isSchemaRequested(options),
        loadSchemas: () => (schemas ??= openRecordSchemas(registry, options)),
      })
      await input.validateFile(signal)
      bar.clear()
      bar = new ProgressBar('producing', output.format === 'text')
      startedMs = performance.now()
      return await sendUntilInterrupted(producer, () => producer.sendMany(topic, input.records()), {
        signal,
        warn: printing('warn'),
      })
    }).finally(() => {
      bar.clear()
      input.close()
    })
    const elapsedMs = performance.now() - startedMs
    const partitions = Map.groupBy(result.ranges, ({ partition }) => partition)
    output.printResult(
      {
        topic,
        records: result.recordCount,
        bytes: input.bytes,
        partitions: [...partitions.keys()].toSorted((a, b) => a - b),
        elapsedMs,
      },
      () => {
        const rate = `${formatCount(result.recordCount / (elapsedMs / 1000))} records/s`
        const where = `${topic} (${plural(partitions.size, 'partition')})`
        return `produced ${plural(result.recordCount, 'record')}, ${formatBytes(input.bytes)}, to ${where}${result.recordCount < RATE_RECORDS_MIN ? '' : `, ${rate}`}`
      },
    )
  },
})

function configure(command: Command): void {
  command
    .argument('<topic>', 'topic to write to')
    .option('--file <path>', 'read this file (default: standard input)')
    .option(
      '--key-separator <text>',
      'each line is KEY, this text, VALUE (default: the line is the value)',
      parseSeparator,
    )
    .option(
      '--json',
      'each JSON object is a record with value, key, headers, partition, timestamp, as consume prints it',
    )
    .option('--json-values', 'the input is JSON objects, indented or not, and each one is a value')
    .option('--lines', 'each line is a value, even if it is only a part of a JSON text')
    .option('--json-array', 'the input is a JSON array, and each element is a value')
    .option('--csv', "the input is CSV; each row becomes an object, with the types of the topic's schema")
    .option('--headers <key=value>', 'header of every record; repeatable', collectKeyValue)
    .option('--null <text>', 'this text, as key, value or CSV cell, stands for null')
    .option(
      '--encoding <name>',
      'encoding of the input, such as windows-1252, or binary for raw bytes (default: UTF-8; UTF-16 is detected)',
      parseEncoding,
    )
    .option('--partition <number>', 'send everything to this partition', integerParser(0, 0x7fffffff))
  addProducerOptions(command)
  addCsvOptions(command)
  addEncodingOptions(command)
  addRegistryOptions(command)
}

function checkFormatOptions(options: Options): void {
  const { json, jsonArray, jsonValues, csv, lines, keySeparator, encoding } = options
  // With --json, an array's elements are records.
  const array = json ? undefined : jsonArray
  const formats = { csv, json, 'json-array': array, 'json-values': jsonValues, lines }
  const [format, second] = Object.entries(formats).flatMap(([flag, isGiven]) => (isGiven ? `--${flag}` : []))
  if (second !== undefined) throw usageError(`${format} and ${second} exclude each other`)
  if (format !== undefined && !lines && keySeparator !== undefined) {
    throw usageError(
      `${format} and --key-separator exclude each other`,
      format === '--json'
        ? 'With --json the key is a field of the object.'
        : 'Name the key with --key-column.',
    )
  }
  if (keySeparator === '') throw usageError('--key-separator must not be empty')
  const hasFields = format === '--json-array' || format === '--json-values'
  const stray = givenCsvFlags(options).find((flag) => flag !== '--key-column' || !hasFields)
  if (stray !== undefined && csv !== true) throw usageError(`${stray} is for CSV`, 'Add --csv.')
  if (encoding === BINARY && (isSchemaRequested(options) || (csv ?? jsonArray ?? jsonValues) === true))
    throw usageError(
      '--encoding binary stores lines as they are',
      'Leave it out to read CSV or JSON values, or to encode with a schema.',
    )
}
