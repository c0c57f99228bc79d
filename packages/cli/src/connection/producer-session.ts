/** Opens and closes a command's producer, and converts its errors to `CliError`. */
import type { Command } from 'commander'
import { Option } from 'commander'
import { formatCount, plural } from '@millrace/base'
import type { Producer, SendManyResult } from '@millrace/producer-client'
import { clientOptions, connectEagerly, withClientErrors, withClusterErrors } from './client-session.ts'
import { interruptSignalIfAny } from '../program/interrupt.ts'
import { type ConnectionOptions, integerParser } from '../options/options.ts'

export interface ProducerCommandOptions extends ConnectionOptions {
  readonly acks: '0' | '1' | 'all'
  readonly compression: 'none' | 'gzip' | 'snappy' | 'lz4' | 'zstd'
  readonly lingerMs: number
  readonly allowAutoTopicCreation?: false
}

/** For commands that send a few records, and have no producer options. */
export const DURABLE_SENDS = { acks: 'all', compression: 'none', lingerMs: 0 } as const

const INTERRUPTED_CLOSE_MS = 2000
/** The default request size. It is raised if a record plus the request's overhead needs more. */
const REQUEST_BYTES = 2 ** 20
/** How long to retry an unknown topic. Apache Kafka reports a topic as unknown while it auto-creates it. */
const UNKNOWN_TOPIC_TIMEOUT_MS = 5000
const BUFFER_BYTES = 2 ** 26
const REQUEST_OVERHEAD_BYTES = 1024

export function addProducerOptions(command: Command): Command {
  return command
    .addOption(
      new Option(
        '--acks <acks>',
        'acknowledgement to wait for: all in-sync replicas, the leader (1), or none (0)',
      )
        .choices(['all', '1', '0'])
        .default('all'),
    )
    .addOption(
      new Option('--compression <codec>', 'how batches are compressed')
        .choices(['none', 'gzip', 'snappy', 'lz4', 'zstd'])
        .default('none'),
    )
    .option('--linger-ms <ms>', 'how long a batch waits for more records', integerParser(0, 60_000), 5)
}

/**
 * Connects to the cluster first, so that a wrong address fails at once.
 * @param recordBytesMax size of the largest record to send; the topic's max.message.bytes still applies
 * @throws CliError
 */
export async function withProducer<Result>(
  options: ProducerCommandOptions,
  recordBytesMax: number,
  work: (producer: Producer) => Promise<Result>,
): Promise<Result> {
  const { Producer } = await import('@millrace/producer-client')
  const requestBytesMax = Math.max(REQUEST_BYTES, recordBytesMax + REQUEST_OVERHEAD_BYTES)
  return await withClientErrors(options, async () => {
    const producer = new Producer({
      ...clientOptions(options),
      unknownTopicTimeoutMs: Math.min(UNKNOWN_TOPIC_TIMEOUT_MS, Math.ceil(options.timeout / 2)),
      acks: options.acks === 'all' ? 'all' : (Number(options.acks) as 0 | 1),
      compression: options.compression,
      lingerMs: options.lingerMs,
      allowAutoTopicCreation: options.allowAutoTopicCreation,
      requestBytesMax,
      bufferBytes: Math.max(BUFFER_BYTES, requestBytesMax),
      deliveryTimeoutMs: options.timeout,
      maxBlockMs: options.timeout,
    })
    try {
      await connectEagerly(producer)
      return await withClusterErrors(options, () => work(producer))
    } finally {
      await closeProducer(producer)
    }
  })
}

/**
 * Runs a `sendMany`. Ctrl-C closes the producer instead of aborting the call, because only then does the call report how
 * many records were stored.
 */
export async function sendUntilInterrupted(
  producer: Producer,
  send: () => Promise<SendManyResult>,
  { signal, warn }: { readonly signal: AbortSignal; readonly warn: (message: string) => void },
): Promise<SendManyResult> {
  const { SendManyError } = await import('@millrace/producer-client')
  signal.throwIfAborted()
  const close = (): void => void closeProducer(producer)
  signal.addEventListener('abort', close)
  try {
    return await send()
  } catch (error) {
    if (!signal.aborted || !(error instanceof SendManyError)) throw error
    const { recordCount } = error.stored
    const unknown =
      error.failedCount === 0 ? '' : `; ${formatCount(error.failedCount)} more may have been stored`
    warn(
      `interrupted after ${plural(recordCount, 'record')} ${recordCount === 1 ? 'was' : 'were'} stored${unknown}`,
    )
    throw signal.reason
  } finally {
    signal.removeEventListener('abort', close)
  }
}

/** Flushes and closes the producer. After Ctrl-C it waits only briefly. */
async function closeProducer(producer: Producer): Promise<void> {
  if (interruptSignalIfAny()?.aborted !== true) return await producer.close()
  // Ignore a failure to close: the exit code already says that the command was interrupted.
  await producer.close({ timeoutMs: INTERRUPTED_CLOSE_MS }).catch(() => undefined)
}
