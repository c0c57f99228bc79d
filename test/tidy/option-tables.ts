/**
 * Writes the clients' options as Markdown tables. Names, types and texts come from their interfaces, as the formatter lays them out.
 * Defaults and bounds come from their option tables.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { GENERATED, table } from '../../docs/.tools/markdown.ts'
import type { AnyOption } from '../../packages/base/src/index.ts'
import { SOURCE_TABLES } from './source-tables.ts'
import { root } from './sources.ts'

export interface DeclaredOption {
  readonly name: string
  readonly isRequired: boolean
  readonly type: string
  /** Its comment, on one line. */
  readonly text: string
  /** Its entry in the option table of its interface. */
  readonly rule: AnyOption | undefined
}

const STATE_OPTIONS = 'streams/src/state-options.ts'
const PIPELINE_OPTIONS = 'streams/src/pipeline-options.ts'
const RUN_OPTIONS = 'handlers/src/run/run-options.ts'

/** Heading, interfaces with spaces between them, and their file below packages/. */
const TABLES = [
  ['Every client', 'ClientOptions', 'client/src/client-options.ts'],
  ['`tls`', 'TlsOptions', 'credentials/src/tls-options.ts'],
  ['Producers and consumers', 'TracingOptions', 'client/src/observe/tracing-options.ts'],
  ['`new Producer`', 'ProducerOptions', 'producer-client/src/producer-options.ts'],
  ['`producer.schedule`', 'ScheduleOptions', 'producer-client/src/schedule/schedule-options.ts'],
  ['`retry` of a job', 'JobRetryOptions', 'producer-client/src/job-retry.ts'],
  ['`new Consumer`', 'ConsumerOptions', 'reader/src/consumer-options.ts'],
  ['`new Consumer`, in a group', 'GroupOptions', 'reader/src/group/group-options.ts'],
  ['`scheduler` of a consumer', 'SchedulerOptions', 'reader/src/consumer-options.ts'],
  ['`consumer.run`', 'HandlerOptions RunOptions', RUN_OPTIONS],
  ['`retry` of a run', 'RetryOptions', RUN_OPTIONS],
  ['`rateLimit` of a run', 'RateLimitOptions', RUN_OPTIONS],
  ['`breaker` of a run', 'BreakerOptions', RUN_OPTIONS],
  ['`consumer.runBatches`, besides those of `run`', 'RunBatchesOptions', RUN_OPTIONS],
  ['`consumer.work`', 'HandlerOptions WorkOptions', RUN_OPTIONS],
  ['`consumer.transform`, besides those of `run`', 'OutputOptions', 'handlers/src/transform/output.ts'],
  ['A run with state', 'StateOptions', STATE_OPTIONS],
  ['`consumer.transform`, for state', 'KeyedStateOptions', STATE_OPTIONS],
  ['`consumer.aggregate`', 'Aggregation AggregateOptions WindowedOptions', STATE_OPTIONS],
  ['Every `window`', 'WindowLateness', STATE_OPTIONS],
  ['A calendar `window`', 'CalendarWindow', STATE_OPTIONS],
  ['`consumer.join`', 'JoinOptions WindowedOptions', STATE_OPTIONS],
  ['`consumer.pipeline`', 'PipelineOptions', PIPELINE_OPTIONS],
  ['`stream`', 'SourceOptions', PIPELINE_OPTIONS],
  ['`map` with a name', 'MapOptions', PIPELINE_OPTIONS],
  ['`keyBy` of a stream', 'KeyByOptions', PIPELINE_OPTIONS],
  ['`deduplicate` of a stream', 'DeduplicateOptions', PIPELINE_OPTIONS],
  ['`aggregate` of a stream', 'StreamAggregateOptions', PIPELINE_OPTIONS],
  ['`aggregate` without a window', 'TotalOptions', PIPELINE_OPTIONS],
  ['`join` of a stream', 'StreamJoinOptions', PIPELINE_OPTIONS],
  ['`joinTable` of a stream', 'TableJoinOptions SourceOptions', PIPELINE_OPTIONS],
  ['`process` of a stream', 'ProcessOptions', PIPELINE_OPTIONS],
  ['`run.queryWindows`', 'WindowQueryOptions QueryOptions', 'handlers/src/run/state-access.ts'],
  ['`consumer.subscribe`', 'SubscribeOptions', 'reader/src/group/group-options.ts'],
  ['`consumer.read`', 'ReadOptions', 'reader/src/consumer-options.ts'],
  ['`consumer.table`', 'TableOptions', 'consumer-client/src/table.ts'],
  ['`admin.createTopics`', 'NewTopic', 'client/src/admin/topic-operations.ts'],
  ['`admin.createTopics`, for the call', 'CreateTopicsOptions', 'client/src/admin/admin-options.ts'],
  ['`json`', 'JsonOptions', 'client/src/serde/json.ts'],
  ['One call of a producer or admin client', 'CallOptions', 'client/src/retry/call-scope.ts'],
] as const

export function declaredOptions(): DeclaredOption[] {
  return TABLES.flatMap(([, names, file]) => optionsOfAll(names, file))
}

export function optionsPage(): string {
  const sections = TABLES.map(
    ([heading, names, file]) =>
      `## ${heading}\n\n${table(['option', 'values', 'default', 'meaning'], optionsOfAll(names, file).map(row))}\n`,
  )
  return `# Client options

${GENERATED}

An unknown option or an invalid value causes a \`ConfigError\`. An option's name ends in its unit, such as \`Ms\` or \`Bytes\`. A \`Position\` is \`'earliest'\`, \`'latest'\`, \`{ offset }\` or \`{ timestamp }\`.
A run also takes \`from\`, \`signal\` and the callbacks of [\`subscribe\`](#consumersubscribe). A \`Disposal\` is \`'skip'\`, \`'dead-letter'\` or
\`{ deadLetter: TOPIC }\`, and an \`Item\` is a message. The [API reference](api/README.md) has the other types.
A pipeline also takes the options of [a run with state](#a-run-with-state), except \`time\`. A stream's \`aggregate\` and \`join\` also take
those of the consumer's methods, except \`by\`, \`to\` and \`onLate\`.

${sections.join('\n')}`
}

function row({ name, isRequired, type, text, rule }: DeclaredOption): string[] {
  const values = type === 'number' && rule?.min !== undefined ? describeBounds(rule) : `\`${type}\``
  // A default that depends on other options is explained in the text.
  const byDefault = text.includes('Default:') ? '' : describeDefault(rule?.default)
  const meaning = text.replace(` Default ${byDefault}.`, '')
  return [`\`${name}\``, values, isRequired ? 'required' : byDefault, meaning]
}

function describeBounds({ min, max }: AnyOption): string {
  const from = min!.toLocaleString('en-US')
  return max === Number.MAX_SAFE_INTEGER ? `≥ ${from}` : `${from} … ${max!.toLocaleString('en-US')}`
}

function describeDefault(value: unknown): string {
  if (value === undefined || value === null || value === '') return ''
  if (typeof value === 'number' && Number.isFinite(value)) return value.toLocaleString('en-US')
  if (typeof value === 'boolean') return String(value)
  return `\`${typeof value === 'string' ? value : inspect(value)}\``
}

function optionsOfAll(names: string, file: string): DeclaredOption[] {
  return names.split(' ').flatMap((name) => optionsOf(name, file))
}

export function optionsOf(interfaceName: string, file: string): DeclaredOption[] {
  const source = readFileSync(join(root, 'packages', file), 'utf8')
  const body = new RegExp(`^(?:export )?interface ${interfaceName}\\b.*?\\{\\n(.*?)^\\}`, 'ms').exec(
    source,
  )?.[1]
  if (body === undefined) throw new Error(`${file} has no interface ${interfaceName}`)
  const members = body.split(/^(?= {2}\/\*\*)/m).filter((member) => !member.includes('@unpublished'))
  const tables = SOURCE_TABLES.filter(({ type }) => new RegExp(`\\b${interfaceName}\\b`).test(type))
  return members.map((member) => {
    const [, comment, name, optional, type] =
      /^ {2}\/\*\*(.*?)\*\/\s+readonly (\w+)(\?)?:(.*)$/s.exec(member) ?? []
    if (type === undefined || /^ {2}\w/m.test(type))
      throw new Error(`every member of ${interfaceName} must be readonly and have a comment:\n${member}`)
    return {
      name: name!,
      rule: tables.find((each) => name! in each.table)?.table[name!],
      isRequired: optional === undefined,
      type: oneLine(type)
        .replaceAll(/^\| | \| undefined$|readonly /g, '')
        .replace(/^\((\(.*)\)$/, '$1'),
      text: oneLine(comment!.replaceAll(/^ +\*/gm, '')),
    }
  })
}

function oneLine(text: string): string {
  return text.replaceAll(/\s+/g, ' ').trim()
}
