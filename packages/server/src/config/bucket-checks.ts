/** Checks the keys of the bucket, without a request to it: a node starts while its bucket is down. */
import { bucketProblem } from '@millrace/base'
import { brokerArea } from '@millrace/broker'
import { invalidValue, type LoadedConfig } from './load-config.ts'

/** A controller's values are checked too, because it shows them, and a password in a URL must not be shown. */
export function requireBucket(loaded: LoadedConfig, isBroker: boolean): void {
  const { values } = loaded
  const url = values['remote.storage.url']
  const { bucket } = brokerArea.read({ ...values, 'remote.storage.url': url ?? 's3://unused' }).remote
  const found = bucketProblem(bucket!)
  if (found !== null) throw invalidValue(found.key, loaded, found.problem)
  if (isBroker && url === null && values['remote.log.storage.system.enable'])
    throw invalidValue(
      'remote.log.storage.system.enable',
      loaded,
      "it needs a bucket. Set remote.storage.url to s3://bucket/prefix or file:///folder. Kafka's plug-ins are not used",
    )
}
