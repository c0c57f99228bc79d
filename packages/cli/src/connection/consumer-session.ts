/** The consumer as commands use it: opened and closed, its errors made readable. */
import type { Consumer, ConsumerOptions } from '@millrace/consumer-client'
import { clientOptions, withClientErrors, withClusterErrors } from './client-session.ts'
import { interruptSignalIfAny } from '../program/interrupt.ts'
import type { ConnectionOptions } from '../options/options.ts'

/** Connects to the cluster first, so that a wrong address fails at once. @throws CliError */
export async function withConsumer<Result>(
  options: ConnectionOptions,
  work: (consumer: Consumer) => Promise<Result>,
  consumerOptions: Pick<ConsumerOptions, 'group' | 'groupProtocol' | 'isolationLevel' | 'log' | 'rack'> = {},
): Promise<Result> {
  const { Consumer } = await import('@millrace/consumer-client')
  return await withClientErrors(options, async () => {
    const { connectTimeoutMs, ...client } = clientOptions(options)
    await using consumer = new Consumer({ ...client, connectTimeoutMs, ...consumerOptions })
    await consumer.connect({ timeoutMs: connectTimeoutMs, signal: interruptSignalIfAny() })
    return await withClusterErrors(options, () => work(consumer))
  })
}
