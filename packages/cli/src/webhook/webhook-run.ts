/** Runs `millrace webhook` until it is interrupted or its run stops. */
import { FAILURE_KIND, messageOf, parseExactJson } from '@millrace/base'
import { partitionName } from '@millrace/client'
import { HandlerError, MillraceError } from '@millrace/consumer-client'
import type { ConsumerOptions, Handler, RunStatus } from '@millrace/consumer-client'
import { withConsumer } from '../connection/consumer-session.ts'
import type { RegistryOptions } from '../options/registry-options.ts'
import { CliError } from '../program/cli-error.ts'
import type { Invocation } from '../program/command.ts'
import { RecordDecoding } from '../records/record-decoding.ts'
import type { StartPosition } from '../records/start-position.ts'
import type { Output } from '../terminal/output.ts'
import { createWebhook, type WebhookSettings } from './webhook-settings.ts'

export interface WebhookCommandOptions extends RegistryOptions, WebhookSettings {
  readonly group: string
  readonly decode?: true
  readonly from?: StartPosition
  readonly concurrency?: number
  readonly order?: 'key' | 'partition' | 'none'
  readonly rateLimit?: number
  readonly requestTimeout?: number
  readonly attempts?: number
  readonly retryDelays?: readonly number[]
  readonly onFailure?: 'dead-letter' | 'stop'
}

/** @throws CliError */
export async function runWebhook(invocation: Invocation<WebhookCommandOptions>): Promise<RunStatus> {
  const { args: topics, options, output, signal } = invocation
  const { group, from = 'earliest', concurrency, order, rateLimit: max, attempts, onFailure } = options
  const deliver = await createWebhook(options)
  using decoding = new RecordDecoding(options, output)
  const handler = options.decode === true ? withDecoding(deliver, decoding) : deliver
  return await withConsumer(
    options,
    async (consumer) => {
      const run = consumer.run(topics, handler, {
        from,
        concurrency,
        order,
        onFailure,
        signal,
        timeoutMs: options.requestTimeout,
        retry: { attempts, delaysMs: options.retryDelays },
        rateLimit: max === undefined ? undefined : { max, perMs: 1000 },
      })
      output.info(`Delivering ${topics.join(', ')} as group ${group}. Ctrl-C stops.`)
      await run.done.catch((error: unknown) => Promise.reject(explainStop(error)))
      return run.status()
    },
    // Unlike a short command, this one must outlast an outage of the brokers.
    { group, ...reportTo(output), apiTimeoutMs: undefined },
  )
}

/** The result keeps the webhook's properties, which give the run its defaults. */
function withDecoding(
  deliver: Awaited<ReturnType<typeof createWebhook>>,
  decoding: RecordDecoding,
): Handler<Buffer | null, Buffer | null> {
  const handler: Handler<Buffer | null, Buffer | null> = async (message, attempt) => {
    const { topic, partition, offset, timestamp, raw } = message
    const decoded = await decoding.decode(topic, message).catch(stopForRegistry)
    const [key, value] = (['key', 'value'] as const).map((name) => {
      const part = decoded[name]
      if (part?.json === null) throw new Error(part.problem)
      return part === null ? raw[name] : name === 'key' ? parseExactJson(part.json) : Buffer.from(part.json)
    })
    await deliver({ topic, partition, offset, timestamp, raw, key, value }, attempt)
  }
  return Object.assign(handler, deliver)
}

/** `RecordDecoding` never recovers from a failed lookup, so a retry can't succeed. The message is not at fault either. */
function stopForRegistry(error: unknown): never {
  const failure = new MillraceError('REGISTRY_UNAVAILABLE', messageOf(error))
  throw Object.assign(failure, { [FAILURE_KIND]: 'fatal' })
}

/** The run's warnings leave out short pauses, and all dead letters but the first. */
function reportTo(output: Output): Pick<ConsumerOptions, 'log' | 'onEvent'> {
  const warn = (_fields: object, message: string): void => output.warn(message)
  return {
    log: { debug() {}, info() {}, warn, error: warn },
    onEvent(event) {
      if (event.name === 'dead-letter')
        output.warn(
          `dead letter: offset ${event.offset} of ${partitionName(event)}: ${messageOf(event.error)}`,
        )
      if (event.name === 'brake' && event.reason === 'retry-after')
        output.warn(`pausing: ${messageOf(event.error)}`)
    },
  }
}

/** The run's own message names options of the library. */
function explainStop(error: unknown): unknown {
  if (!(error instanceof HandlerError && error.cause instanceof MillraceError)) return error
  const text = `stopped at offset ${error.offset} of ${partitionName(error)}: ${error.cause.message}`
  return new CliError(error.cause.code, text, 'The same command continues with this message.')
}
