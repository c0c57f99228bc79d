/** Opens the two buckets of `cluster restore --from`. Their errors say which of the two they come from. */
import { type ObjectStore, ObjectStoreError } from '@millrace/base'
import type { BackupResponse } from '@millrace/operations/backups'
import { openObjectStore } from '@millrace/tiering/node'
import { withBucket } from './bucket-session.ts'
import type { RestoreOptions } from './restore-options.ts'

/** An error of the cluster's bucket, as opposed to one of the source. */
export class TargetBucketError extends ObjectStoreError {}

const SOURCE_PREFIX = 'SOURCE_'
const CREDENTIAL_VARIABLES = /\bAWS_(?:ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN)\b/g
const SHARED_CREDENTIALS_ADVICE =
  "If the source needs other credentials than the cluster's bucket, set SOURCE_AWS_ACCESS_KEY_ID and SOURCE_AWS_SECRET_ACCESS_KEY"

/** Uses the variables `SOURCE_AWS_*` if any is set, and otherwise `AWS_*`. @throws CliError BUCKET */
export function withSource<Result>(
  options: RestoreOptions,
  work: (source: ObjectStore) => Promise<Result>,
): Promise<Result> {
  const own = Object.entries(process.env).filter(([name, value]) => name.startsWith('SOURCE_AWS_') && value)
  const variables = Object.fromEntries(own.map(([name, value]) => [name.slice(SOURCE_PREFIX.length), value]))
  const label = (message: string): string => {
    const renamed = message.replace(CREDENTIAL_VARIABLES, `${SOURCE_PREFIX}$&`)
    const isAboutShared = own.length === 0 && renamed !== message
    return `in the source, ${isAboutShared ? `${message}. ${SHARED_CREDENTIALS_ADVICE}` : renamed}`
  }
  return withBucket(
    options,
    ({ store }) => work(labelErrors(store, label)),
    own.length > 0 ? variables : undefined,
  )
}

/** @param plan the response to a dry run, which has the brokers' settings */
export function openTarget(options: RestoreOptions, plan: BackupResponse): ObjectStore {
  const { storageClass, encryption, kmsKeyId } = plan
  const bucket = plan.bucket!
  const { targetUrl: url = bucket.url, targetEndpoint, targetCredentials = 'environment' } = options
  const s3Settings = {
    endpoint: targetEndpoint ?? bucket.endpoint,
    isPathStyle: targetEndpoint === undefined ? bucket.isPathStyle : null,
    proxy: options.proxy ?? null,
    storageClass,
    encryption,
    kmsKeyId,
  }
  const store = openObjectStore({
    url,
    region: bucket.region,
    credentials: targetCredentials,
    requestTimeoutMs: options.requestTimeout,
    ...(url.startsWith('file:') ? { endpoint: null, isPathStyle: null } : s3Settings),
  })
  return labelErrors(store, (message) => `in the cluster's bucket, ${message}`, TargetBucketError)
}

function labelErrors(
  store: ObjectStore,
  label: (message: string) => string,
  ErrorClass = ObjectStoreError,
): ObjectStore {
  const relabel = (error: unknown): never => {
    if (!(error instanceof ObjectStoreError)) throw error
    throw new ErrorClass(error.failure, label(error.message), error)
  }
  return {
    ...store,
    put: (key, chunks) => store.put(key, chunks).catch(relabel),
    get: (key, range) => store.get(key, range).catch(relabel),
    list: (prefix, after) => store.list(prefix, after).catch(relabel),
    folders: (prefix) => store.folders(prefix).catch(relabel),
  }
}
