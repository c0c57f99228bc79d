/** Opens and closes a command's consumer, and converts its errors to `CliError`. */
import type { Consumer, ConsumerOptions } from '@millrace/consumer-client'
import { clientOptions, connectEagerly, withClientErrors, withClusterErrors } from './client-session.ts'
import type { ConnectionOptions } from '../options/options.ts'

/** Connects to the cluster first, so that a wrong address fails at once. @throws CliError */
export async function withConsumer<Result>(
  options: ConnectionOptions,
  work: (consumer: Consumer) => Promise<Result>,
  consumerOptions: Pick<
    ConsumerOptions,
    'apiTimeoutMs' | 'group' | 'groupProtocol' | 'isolationLevel' | 'log' | 'onEvent' | 'rack'
  > = {},
): Promise<Result> {
  const { Consumer } = await import('@millrace/consumer-client')
  return await withClientErrors(options, async () => {
    await using consumer = new Consumer({ ...clientOptions(options), ...consumerOptions })
    await connectEagerly(consumer)
    return await withClusterErrors(options, () => work(consumer))
  })
}
