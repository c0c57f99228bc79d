/** Sends a request of a backup or a restore to a broker, which may be this one. */
import { messageOf, type NodeId } from '@millrace/base'
import { ErrorCode, errorInfo, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import type { BackupHost } from '../backup-host.ts'
import { BackupError } from '../core/backup-error.ts'

const REQUEST_MS = 5000

/** @throws BackupError if the broker does not respond, or responds with an error */
export async function callBroker<Api extends 'CutBackup' | 'RestorePartitions'>(
  { brokers }: Pick<BackupHost, 'brokers'>,
  broker: NodeId,
  api: Api,
  request: RequestOf<Api>,
): Promise<ResponseInputOf<Api>> {
  const response = await brokers.send(broker, api, request, REQUEST_MS).catch((error: unknown) => {
    throw new BackupError(`broker ${broker} does not respond (${messageOf(error)})`)
  })
  const { errorCode = ErrorCode.NONE } = response as { readonly errorCode?: number }
  if (errorCode !== ErrorCode.NONE)
    throw new BackupError(`broker ${broker} responds with ${errorInfo(errorCode).name}`)
  return response
}
