/** Implements `kafka-console-consumer`. In a group, it commits only the offsets of records that were printed. */
import { randomInt } from 'node:crypto'
import type { Consumer, GroupReader, Reader } from '@millrace/consumer-client'
import { withConsumer } from '../connection/consumer-session.ts'
import { usageError } from '../program/cli-error.ts'
import { interruptSignal } from '../program/interrupt.ts'
import type { StartPosition } from '../records/start-position.ts'
import { createConsoleFormatter } from './console-format.ts'
import { awaitBrokers, parseConnection, type KafkaTool, type ToolConnection } from './kafka-tool.ts'
import { parseChoice, type ToolArguments, parseTopicPattern, parseWholeNumber } from './tool-arguments.ts'

type Bytes = Buffer | null

interface ConsumeSource {
  readonly topic: string | RegExp
  readonly partition: number | undefined
  readonly from: StartPosition
  readonly group: string | undefined
  readonly commits: boolean
}

export const consoleConsumer: KafkaTool = {
  options: `topic= include= whitelist= from-beginning group= partition= offset= max-messages= timeout-ms= isolation-level=
    property= formatter-property= formatter= key-deserializer= value-deserializer= consumer-property= command-property=
    consumer.config=`,

  async run(args, output) {
    const connection = parseConnection(args, 'consumer.config')
    const source = parseSource(args, connection)
    const format = createConsoleFormatter(args, output)
    const [max, idleMs] = [args.integer('max-messages'), args.integer('timeout-ms') ?? -1]
    const level =
      args.value('isolation-level') ?? connection.properties.value('isolation.level') ?? 'read_uncommitted'
    const isolationLevel = parseChoice(level, '--isolation-level', ['read_committed', 'read_uncommitted'])
    const rack = connection.properties.value('client.rack')
    const protocol = connection.properties.value('group.protocol')?.toLowerCase() ?? 'classic'
    const groupProtocol =
      source.group === undefined
        ? undefined
        : parseChoice(protocol, 'group.protocol', ['classic', 'consumer'])
    await awaitBrokers(connection, output)

    const idle = new AbortController()
    const signal = AbortSignal.any([interruptSignal(), idle.signal])
    let timer: NodeJS.Timeout | undefined
    const startTimer = (): void => {
      if (idleMs >= 0) timer = setTimeout(() => idle.abort(), Math.min(idleMs, 0x7fffffff))
    }
    let total = 0
    const consume = async (consumer: Consumer): Promise<void> => {
      const reader = openReader(consumer, source, signal)
      startTimer()
      for await (const batch of reader.batches()) {
        // Time spent waiting for a slow reader of the output does not count as idle time.
        clearTimeout(timer)
        const messages = [...batch].slice(0, max === undefined || max < 0 ? undefined : max - total)
        await output.write(Buffer.concat(messages.map(format)))
        total += messages.length
        if (source.commits && 'commit' in reader && messages.length > 0) await reader.commit(messages.at(-1)!)
        if (total === max) return
        startTimer()
      }
    }
    try {
      if (max !== 0)
        await withConsumer(connection, consume, { group: source.group, groupProtocol, isolationLevel, rack })
    } finally {
      clearTimeout(timer)
      if (idle.signal.aborted)
        output.info(`org.apache.kafka.common.errors.TimeoutException: no record for ${idleMs} ms`)
      output.info(`Processed a total of ${total} messages`)
    }
  },
}

function parseSource(args: ToolArguments, { properties }: ToolConnection): ConsumeSource {
  const option = args.requireOneOf('topic', 'include', 'whitelist')
  const partition = args.integer('partition')
  if (partition !== undefined && (option !== 'topic' || args.has('group')))
    throw usageError('--partition needs --topic, and excludes --group')
  if (args.has('offset') && (partition === undefined || args.has('from-beginning')))
    throw usageError('--offset needs --partition, and excludes --from-beginning')
  const start = args.has('from-beginning')
    ? 'earliest'
    : (args.value('offset') ?? properties.value('auto.offset.reset') ?? 'latest')
  const named = partition === undefined ? (args.value('group') ?? properties.value('group.id')) : undefined
  return {
    topic: option === 'topic' ? args.requireValue(option) : parseTopicPattern(args.requireValue(option)),
    partition,
    from:
      start === 'earliest' || start === 'latest'
        ? start
        : { offset: parseWholeNumber(start, 'a start other than earliest and latest') },
    // Subscribing to a topic pattern requires a group, so generate a group id if none is given.
    group: named ?? (option === 'topic' ? undefined : `console-consumer-${randomInt(1e9)}`),
    commits: named !== undefined && properties.value('enable.auto.commit') !== 'false',
  }
}

function openReader(
  consumer: Consumer,
  { topic, partition, from, group, commits }: ConsumeSource,
  signal: AbortSignal,
): Reader<Bytes, Bytes> | GroupReader<Bytes, Bytes> {
  if (group !== undefined || typeof topic !== 'string')
    return consumer.subscribe(topic, { from, signal, commit: commits ? 'processed' : 'manual' })
  return consumer.read(topic, {
    from,
    signal,
    missingTopic: 'wait',
    partitions: partition === undefined ? undefined : [partition],
  })
}
