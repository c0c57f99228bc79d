/** Sends the `Backup` request, which only Millrace knows, and turns its rejections into errors with advice. */
import { BrokerError, type Cluster, MillraceError } from '@millrace/client'
import { BackupAction, ErrorCode, type RequestInputOf, type ResponseOf } from '@millrace/protocol'
import { OperationError } from '../operation-error.ts'

export type BackupResponse = ResponseOf<'Backup'>
export type Bucket = NonNullable<BackupResponse['bucket']>
export type BackupDescription = BackupResponse & { readonly bucket: Bucket }

const ACTION_NAMES: ReadonlyMap<number, string> = new Map([
  [BackupAction.create, 'back up'],
  [BackupAction.restore, 'restore'],
  [BackupAction.delete, 'delete backups'],
])

/** @throws OperationError NO_BUCKET, or UNSUPPORTED_VERSION */
export async function describeBackups(cluster: Cluster, signal?: AbortSignal): Promise<BackupDescription> {
  const request = { action: BackupAction.describe }
  const response = await cluster.retrying('describe backups', cluster.scope({ signal }), (attempt) =>
    checkResponse(cluster, request, cluster.requestAny('Backup', request, { signal: attempt })),
  )
  const { bucket } = response
  if (bucket !== null) return { ...response, bucket }
  throw new OperationError(
    'NO_BUCKET',
    'this cluster has no object storage, so it has no backups',
    'Start all brokers with remote.storage.url=s3://BUCKET/PREFIX, or with file:///DIRECTORY for a directory that they share.',
  )
}

/** Sends the request to one broker, without retries. */
export function sendBackupRequest(
  cluster: Cluster,
  broker: Parameters<Cluster['request']>[0],
  request: RequestInputOf<'Backup'>,
  options: { readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<BackupResponse> {
  // Responses on a connection arrive in order, so this slow request gets its own connection.
  return checkResponse(
    cluster,
    request,
    cluster.request(broker, 'Backup', request, { ...options, lane: 'backup' }),
  )
}

async function checkResponse(
  cluster: Cluster,
  { action }: RequestInputOf<'Backup'>,
  pending: Promise<BackupResponse>,
): Promise<BackupResponse> {
  const response = await pending.catch((error: unknown) => {
    if (!(error instanceof MillraceError) || error.code !== 'UNSUPPORTED_VERSION') throw error
    throw new OperationError(
      error.code,
      'this broker has no backups, because it is not Millrace',
      'Apache Kafka has no such feature.',
    )
  })
  const { errorCode, errorMessage } = response
  // The caller of a restore chooses among the candidates.
  if (errorCode === ErrorCode.NONE || response.candidates.length > 0)
    return { ...response, topics: response.topics.toSorted((a, b) => (a.name < b.name ? -1 : 1)) }
  const what = ACTION_NAMES.get(action) ?? 'describe backups'
  const needs = cluster.needs(action === BackupAction.describe ? 'describe' : 'alter')
  const error = new BrokerError(errorCode, what, errorMessage, needs)
  // Only a timeout is worth a retry. The other errors get no hint, because the broker's message names the remedy.
  throw errorCode === ErrorCode.REQUEST_TIMED_OUT ? error : new OperationError(error.code, error.message)
}
